/* Commands on sales, and on the right to order in them. */
#include "engine/state/event_kind.h"
#include "tests/unit/engine/model_commands.h"

#include "proto/record/shard.h"

enum granted_by model_named(const struct command_sale *d)
{
    bool shop_first = d->open_to_all_ms != 0;
    return d->granted_by == GRANTED_BY_SHOP && !shop_first   ? GRANTED_BY_SHOP
           : d->granted_by == GRANTED_BY_USERS && shop_first ? GRANTED_BY_USERS
                                                             : GRANTED_BY_UNNAMED;
}

/* Without the offers. */
static bool same_terms(const struct command_sale *a, const struct command_sale *b)
{
    bool same = true;
#define COMPARE(kind, member, ...) same = same && a->member == b->member;
    SALE_LATER_OPTIONS(COMPARE)
#undef COMPARE
    return same && str_equal(a->title, b->title) && strcmp(a->currency, b->currency) == 0 &&
           a->eligibility_opens_ms == b->eligibility_opens_ms &&
           a->eligibility_closes_ms == b->eligibility_closes_ms && a->opens_ms == b->opens_ms &&
           a->closes_ms == b->closes_ms && a->payment_timeout_ms == b->payment_timeout_ms &&
           a->late_payment == b->late_payment &&
           a->eligibility_required == b->eligibility_required &&
           a->orders_per_user_max == b->orders_per_user_max &&
           a->units_per_user_max == b->units_per_user_max &&
           a->eligibility_limit == b->eligibility_limit &&
           a->eligibility_ratio_permille == b->eligibility_ratio_permille &&
           a->strikes_max == b->strikes_max && a->denial_ms == b->denial_ms &&
           a->draft == b->draft && a->figures_hidden == b->figures_hidden &&
           a->rehearsal == b->rehearsal && a->open_to_all_ms == b->open_to_all_ms &&
           model_named(a) == model_named(b) && a->allocation == b->allocation &&
           a->line_payment_timeout_ms == b->line_payment_timeout_ms && a->draws_ms == b->draws_ms &&
           command_claims_equal(&a->claims, &b->claims);
}

static bool is_of_user(const struct command *c)
{
    return model_sender(c).len > 0;
}

enum granted_by model_granted_by(const struct model *m, int sale)
{
    const struct command_sale *d = &m->sales[sale].now;
    enum granted_by unnamed = d->open_to_all_ms != 0 ? GRANTED_BY_SHOP : GRANTED_BY_USERS;
    return m->format < 3                         ? GRANTED_BY_UNNAMED
           : d->granted_by == GRANTED_BY_UNNAMED ? unnamed
                                                 : (enum granted_by)d->granted_by;
}

enum result model_check_claims(const struct model *m, int sale, const struct command *c,
                               struct reply *r)
{
    const struct model_sale *s = &m->sales[sale];
    if (s->now.claims.count == 0 || !is_of_user(c) || c->claims_version == s->claims_version) {
        return RESULT_OK;
    }
    r->version = s->claims_version;
    return RESULT_CLAIM_REQUIRED;
}

bool model_same_draw(const struct command_sale *a, const struct command_sale *b)
{
    return a->draws_ms == b->draws_ms && str_equal(a->draw_source, b->draw_source);
}

static bool same_sale(const struct command_sale *a, const struct command_sale *b)
{
    bool same = same_terms(a, b) && model_same_draw(a, b) && a->offers_count == b->offers_count;
    for (int i = 0; same && i < a->offers_count; i++) {
        same = str_equal(a->offers[i].sku, b->offers[i].sku) &&
               a->offers[i].unit_price == b->offers[i].unit_price &&
               a->offers[i].units_per_order_max == b->offers[i].units_per_order_max &&
               a->offers[i].oversell_allowance == b->offers[i].oversell_allowance;
    }
    return same;
}

static void sale_reply(const struct model *m, int sale, struct reply *r)
{
    r->version = m->sales[sale].version;
    r->opens_ms = m->sales[sale].now.opens_ms;
    r->sale_phase = (uint8_t)model_phase(m, sale);
}

static bool may_go_on(const struct model *m, int sale, const struct command_sale *d)
{
    const struct model_sale *s = &m->sales[sale];
    bool remembered = s->now.catalogue || (!s->parked && !s->retired && s->due > m->time);
    return m->format >= 2 && remembered && (d->reopen || !s->closed);
}

static void note_change(struct model *m, int sale, const struct command *c, struct str by)
{
    if (m->format >= 2) {
        m->sales[sale].clearing = 0;
        m->sales[sale].changed = m->time;
        m->sales[sale].changed_by = by.len > 0 ? by : c->scope;
        model_look_at_sale(m, sale);
    }
}

/* ---- the history ---- */

static const struct command_offer *offer_in(const struct command_sale *d, struct str sku)
{
    for (int i = 0; i < d->offers_count; i++) {
        if (str_equal(d->offers[i].sku, sku)) {
            return &d->offers[i];
        }
    }
    return NULL;
}

/* SKUs whose offers differ: those on offer now, then those that went. */
static int changed_offers(const struct command_sale *old, const struct command_sale *now,
                          struct str skus[2 * SALE_OFFERS_MAX])
{
    int count = 0;
    for (int i = 0; i < now->offers_count; i++) {
        const struct command_offer *a = offer_in(old, now->offers[i].sku), *b = &now->offers[i];
        if (a == NULL || a->unit_price != b->unit_price ||
            a->units_per_order_max != b->units_per_order_max ||
            a->oversell_allowance != b->oversell_allowance) {
            skus[count++] = b->sku;
        }
    }
    for (int i = 0; i < old->offers_count; i++) {
        if (offer_in(now, old->offers[i].sku) == NULL) {
            skus[count++] = old->offers[i].sku;
        }
    }
    return count;
}

/* One event for each. own: the sale's own fields, or whether it goes on, have changed. */
static void tell(struct model *m, int sale, const struct command_sale *old, bool own, bool existed,
                 const struct command *c, struct str by)
{
    const struct command_sale *now = &m->sales[sale].now;
    struct str skus[2 * SALE_OFFERS_MAX];
    int count = changed_offers(old, now, skus);
    if (m->format < 2 || m->no_database || model_room(m) < 1) {
        return;
    }
    for (int i = own ? -1 : 0; i < count; i++) {
        struct model_event *v = model_add_event(m, EVENT_SALE_CHANGED, sale, -1);
        const struct command_offer *a = i < 0 ? NULL : offer_in(old, skus[i]);
        const struct command_offer *b = i < 0 ? NULL : offer_in(now, skus[i]);
        v->shard = shard_of_user(now->id, m->shards);
        v->version = (uint32_t)m->sales[sale].version;
        v->change.sku = i < 0 ? STR_LITERAL("") : skus[i];
        v->change.by = by.len > 0                                   ? by
                       : str_equal(c->scope, STR_LITERAL("k:test")) ? STR_LITERAL("test")
                                                                    : STR_LITERAL("");
        v->change.existed = i < 0 ? existed : a != NULL;
        v->change.exists = i < 0 || b != NULL;
        v->change.before = i < 0 ? old->closes_ms : a != NULL ? a->unit_price : 0;
        v->change.after = i < 0 ? now->closes_ms : b != NULL ? b->unit_price : 0;
    }
}

/* ---- commands ---- */

static void begin_draw(struct model_sale *s)
{
    s->stage = DRAW_OPEN;
    s->entries = 0;
    s->value = STR_LITERAL("");
}

/* A SKU remembers the largest allowance that an offer has given it, also as a part. */
static void allow_overselling(struct model *m, int sku, uint32_t allowance)
{
    for (int i = 0; i < m->skus_count; i++) {
        uint32_t units = allowance * (i == sku ? 1 : m->skus[sku].takes[i]);
        m->skus[i].allowance = units > m->skus[i].allowance ? units : m->skus[i].allowance;
        m->skus[i].never_offered = m->skus[i].never_offered && m->skus[sku].takes[i] == 0;
    }
}

static void set_paused(struct model *m, int sale, bool paused)
{
    struct model_sale *s = &m->sales[sale];
    s->paused_total = model_paused_total(m, sale);
    s->paused_at = paused && m->format >= 7 ? m->time : 0;
    s->paused = paused;
}

/* A catalogue without an opening time opens now, unless it has opened before. */
static struct command_sale with_opening(const struct model *m, struct command_sale d)
{
    int sale = model_find_sale(m, d.id);
    if (d.catalogue && d.opens_ms == 0) {
        bool has_opened = sale >= 0 && m->sales[sale].now.opens_ms < m->time;
        d.opens_ms = has_opened ? m->sales[sale].now.opens_ms : m->time;
    }
    return d;
}

static bool tightens(const struct command_sale *old, const struct command_sale *d)
{
    struct command_sale rest = *d;
    rest.late_payment = old->late_payment;
    rest.buyer_exchange_until = old->buyer_exchange_until;
    rest.closes_ms = old->closes_ms;
    rest.eligibility_closes_ms = old->eligibility_closes_ms;
    return !d->reopen && d->closes_ms > d->opens_ms && same_sale(old, &rest) &&
           !same_sale(old, d) &&
           (d->late_payment == old->late_payment || d->late_payment == LATE_PAYMENT_REFUND) &&
           d->buyer_exchange_until <= old->buyer_exchange_until && d->closes_ms <= old->closes_ms &&
           d->eligibility_closes_ms <= old->eligibility_closes_ms;
}

enum result model_sale_put(struct model *m, const struct command *c, struct reply *r)
{
    const struct command_sale terms = with_opening(m, c->sale_put), *d = &terms;
    int sale = model_find_sale(m, d->id);
    m->about_sale = sale;
    if (sale < 0 && model_version_differs(d->expected_version, 0)) {
        return model_not_found(r, SUBJECT_SALE);
    }
    for (int i = 0; i < d->offers_count; i++) {
        if (model_find_sku(m, d->offers[i].sku) < 0) {
            r->line = (uint32_t)i + 1;
            return model_not_found(r, SUBJECT_SKU);
        }
    }
    if (sale >= 0 && model_version_differs(d->expected_version, m->sales[sale].version)) {
        r->version = m->sales[sale].version;
        return RESULT_STALE_VERSION;
    }
    if (sale >= 0 && d->catalogue != model_is_catalogue(m, sale)) {
        return model_invalid(m, INVALID_KIND_IS_FIXED, 0, r);
    }
    bool is_closed = sale >= 0 && model_phase(m, sale) == SALE_CLOSED;
    bool stays_closed = is_closed && m->format >= 8 && tightens(&m->sales[sale].now, d);
    if (!stays_closed && ((is_closed && !may_go_on(m, sale, d)) || d->closes_ms <= m->time)) {
        r->sale_phase = SALE_CLOSED;
        return RESULT_SALE_CLOSED;
    }
    bool drew = sale >= 0 && m->sales[sale].now.allocation == ALLOCATION_DRAW;
    if (!drew && d->allocation == ALLOCATION_DRAW && m->time >= d->draws_ms) {
        r->expires_ms = d->draws_ms;
        return RESULT_LINE_CLOSED;
    }
    if (sale < 0 && (uint32_t)m->sales_count == m->limits.sales_max) {
        return model_full(r, LIMIT_SALES);
    }
    const struct command_sale nothing = {.offers_count = 0};
    const struct command_sale old = sale >= 0 ? m->sales[sale].now : nothing;
    if (old.rehearsal != d->rehearsal && sale >= 0 &&
        (model_granted(m, sale) > 0 || model_orders_placed(m, sale) > 0)) {
        return RESULT_SALE_IN_USE;
    }
    if (sale >= 0 && model_spoils_draw(m, sale, d)) {
        r->detail = 1;
        return RESULT_SALE_IN_USE;
    }
    bool other_draw = !model_same_draw(&old, d);
    struct str skus[2 * SALE_OFFERS_MAX];
    bool own = sale < 0 || m->sales[sale].closed || !same_terms(&old, d) ||
               (other_draw && m->sales[sale].value.len > 0);
    int events = (own ? 1 : 0) + changed_offers(&old, d, skus);
    if (m->format >= 2 && events > 0 && !model_room_beside_margin(m, events)) {
        return RESULT_BACKLOG_FULL;
    }
    if (sale < 0) {
        sale = m->sales_count++;
        m->sales[sale] = (struct model_sale){.version = 0};
    }
    struct model_sale *s = &m->sales[sale];
    bool changed = s->version == 0 || s->closed || !same_sale(&s->now, d);
    if (changed && m->format >= 5) { /* units are not kept for an offer that goes */
        model_look_at_sale(m, sale);
    }
    m->reached[PATH_CATALOGUE_REOPENED] += s->now.catalogue && is_closed && !stays_closed;
    model_note_stop(m, sale, d);
    s->closed = s->closed && stays_closed;
    m->reached[PATH_TIGHTENED] += stays_closed;
    s->paused_total = s->now.opens_ms == d->opens_ms ? s->paused_total : 0;
    s->now = *d;
    if (other_draw) {
        begin_draw(s);
    }
    if (changed) {
        s->version++;
        bool other_claims = !command_claims_equal(&old.claims, &d->claims);
        s->claims_version = d->claims.count == 0 ? 0
                            : other_claims       ? s->version
                                                 : s->claims_version;
        note_change(m, sale, c, d->by);
        tell(m, sale, &old, own, s->version > 1, c, d->by);
    }
    if (!stays_closed || (!s->parked && !s->retired && s->due > m->time)) {
        s->due = model_retention_end(m, sale, 0);
        if (m->format >= 8 && d->closes_ms < old.closes_ms && !d->catalogue) {
            model_request_retention_pass(m);
        }
    }
    for (int i = 0; i < d->offers_count; i++) {
        allow_overselling(m, model_find_sku(m, d->offers[i].sku), d->offers[i].oversell_allowance);
    }
    m->about_sale = sale;
    sale_reply(m, sale, r);
    return RESULT_OK;
}

void model_change_state(struct model *m, int sale, const struct command *c, struct str by)
{
    m->sales[sale].version++;
    note_change(m, sale, c, by);
    tell(m, sale, &m->sales[sale].now, true, true, c, by);
}

#define CLEAR_STEP 512 /* the engine's */

/* Returns false when there is no room for its event. */
static bool clear_order(struct model *m, int order, const struct command *c)
{
    enum order_status status = m->orders[order].status;
    if (m->orders[order].strike_id != 0) {
        if (!model_room_beside_margin(m, 1)) {
            return false;
        }
        m->orders[order].strike_id = 0;
        model_update(m, order, c);
    }
    model_forgive(m, order);
    if (!model_restock_rehearsed(m, order, c, STR_LITERAL("rehearsal"))) {
        return false;
    }
    if (status == ORDER_CANCELLED || status == ORDER_REFUNDED) {
        return true;
    }
    if (!model_room_beside_margin(m, 2)) {
        return false;
    }
    if (status == ORDER_EXPIRED || status == ORDER_PENDING_PAYMENT) {
        model_give_up(m, order, c);
    } else {
        model_refund_rest(m, order, c, STR_LITERAL("rehearsal"));
    }
    return true;
}

static bool clear_member(struct model *m, int member, const struct command *c, int *steps)
{
    const struct model_member *x = &m->members[member];
    for (int i = m->orders_count; i-- > 0;) { /* newest first */
        const struct model_order *o = &m->orders[i];
        if (o->sale == x->sale && o->user == x->user && !o->gone) {
            ++*steps;
            if (!clear_order(m, i, c)) {
                return false;
            }
            for (int j = 0; m->format >= 4 && j < m->answers_count; j++) {
                m->answers[j].gone |= m->answers[j].order == i;
                m->orders[i].keyless = true;
            }
        }
    }
    ++*steps;
    if (x->granted && !model_room_beside_margin(m, 1)) {
        return false;
    }
    if (x->granted) {
        model_take_right(m, member, false);
    }
    model_entry_forget(m, member);
    return true;
}

enum result model_sale_clear(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->sale_control.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    struct model_sale *s = &m->sales[sale];
    r->version = s->version;
    r->sale_phase = (uint8_t)model_phase(m, sale);
    if (!s->now.rehearsal) {
        return RESULT_NOT_A_REHEARSAL;
    }
    if (s->parked || s->retired || s->due <= m->time) {
        return RESULT_SALE_CLOSED;
    }
    if (!model_room_beside_margin(m, 2)) {
        return RESULT_BACKLOG_FULL;
    }
    if (r->sale_phase != SALE_CLOSED && r->sale_phase != SALE_PAUSED) {
        set_paused(m, sale, true);
        model_change_state(m, sale, c, c->sale_control.by);
    }
    for (int i = 0; i < m->answers_count; i++) {
        m->answers[i].cleared |= m->answers[i].rehearsal == sale;
    }
    int at = s->clearing != 0 ? s->clearing - 1 : m->members_count - 1;
    for (int steps = 0; at >= 0 && steps < CLEAR_STEP; at--) { /* newest first */
        const struct model_member *x = &m->members[at];
        if (x->sale == sale && !x->gone && !clear_member(m, at, c, &steps)) {
            break;
        }
    }
    while (at >= 0 && (m->members[at].sale != sale || m->members[at].gone)) {
        at--;
    }
    s->clearing = at + 1;
    if (at < 0) {
        s->cleared_events = m->events_next - 1;
        begin_draw(s);
    }
    r->detail = at >= 0 ? 1 : 0;
    r->version = s->version;
    r->sale_phase = (uint8_t)model_phase(m, sale);
    return RESULT_OK;
}

enum result model_sale_control(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->sale_control.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    struct model_sale *s = &m->sales[sale];
    if (model_version_differs(c->sale_control.expected_version, s->version)) {
        r->version = s->version;
        return RESULT_STALE_VERSION;
    }
    bool closed = model_phase(m, sale) == SALE_CLOSED, closes = c->kind == COMMAND_SALE_CLOSE;
    if (closed && !closes) {
        r->sale_phase = SALE_CLOSED;
        return RESULT_SALE_CLOSED;
    }
    bool pause = c->kind == COMMAND_SALE_PAUSE;
    if (closes ? !closed : s->paused != pause) {
        if (closes) {
            model_note_stop(m, sale, NULL);
            s->closed = true;
        } else {
            set_paused(m, sale, pause);
        }
        model_change_state(m, sale, c, c->sale_control.by);
    }
    sale_reply(m, sale, r);
    return RESULT_OK;
}

static enum result check_grant_window(struct model *m, int sale, bool invited, struct reply *r)
{
    const struct command_sale *d = &m->sales[sale].now;
    enum sale_phase phase = model_phase(m, sale);
    bool window = d->eligibility_opens_ms != 0 || d->eligibility_closes_ms != 0;
    if (phase == SALE_CLOSED || (window && m->time >= d->eligibility_closes_ms)) {
        r->sale_phase = (uint8_t)phase;
        if (phase != SALE_CLOSED && m->format >= 2) {
            r->opens_ms = d->eligibility_opens_ms;
            r->expires_ms = d->eligibility_closes_ms;
            return RESULT_ELIGIBILITY_CLOSED;
        }
        return RESULT_SALE_CLOSED;
    }
    if (phase == SALE_PAUSED) {
        r->sale_phase = SALE_PAUSED;
        return RESULT_SALE_PAUSED;
    }
    if (window && m->time < d->eligibility_opens_ms && !invited) {
        r->sale_phase = SALE_SCHEDULED;
        r->opens_ms = d->eligibility_opens_ms;
        return RESULT_SALE_NOT_OPEN;
    }
    return RESULT_OK;
}

static bool exhausted(struct model *m, int sale)
{
    const struct command_sale *d = &m->sales[sale].now;
    uint64_t next = model_granted(m, sale) + 1;
    int64_t units = model_sale_units(m, sale);
    return (d->eligibility_limit != 0 && next > d->eligibility_limit) ||
           (d->eligibility_ratio_permille != 0 &&
            next * 1000 > (uint64_t)units * d->eligibility_ratio_permille);
}

static void grant_event(struct model *m, int member, int64_t use_by)
{
    struct model_member *x = &m->members[member];
    struct model_event *v = model_add_event(m, EVENT_ELIGIBILITY_GRANTED, x->sale, x->user);
    v->use_by = x->use_by = x->ends = use_by;
    v->rehearsal = m->sales[x->sale].now.rehearsal;
    x->last_event = m->events_next - 1;
}

enum result model_eligibility_grant(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->eligibility.sale);
    int64_t use_by = c->eligibility.use_by_ms;
    if (use_by != 0 && use_by <= m->time) {
        return RESULT_INVALID;
    }
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    bool invited = m->format >= 3 && !is_of_user(c);
    if (m->sales[sale].now.draft && !invited) {
        return model_not_found(r, SUBJECT_SALE);
    }
    int user = model_find_user(m, c->eligibility.user);
    int member = model_find_member(m, sale, user);
    if (member >= 0 && m->members[member].use_by != 0 && m->members[member].use_by <= m->time &&
        model_member_orders(m, sale, user) == 0) {
        if (!model_room_beside_margin(m, 1)) {
            return RESULT_BACKLOG_FULL;
        }
        model_take_right(m, member, true);
    }
    if (member >= 0 && m->members[member].granted) {
        struct model_member *x = &m->members[member];
        if (use_by != 0 && use_by != x->use_by) {
            if (!model_room_beside_margin(m, 1)) {
                return RESULT_BACKLOG_FULL;
            }
            grant_event(m, member, use_by);
        }
        r->flags |= REPLY_EXISTED;
        r->created_ms = x->granted_ms;
        r->expires_ms = x->use_by;
        return RESULT_OK;
    }
    if (!invited && model_granted_by(m, sale) == GRANTED_BY_SHOP) {
        r->detail = GRANTED_BY_SHOP;
        return RESULT_NOT_ELIGIBLE;
    }
    enum result claims = model_check_claims(m, sale, c, r);
    if (claims != RESULT_OK) {
        return claims;
    }
    enum result window = check_grant_window(m, sale, invited, r);
    if (window != RESULT_OK) {
        return window;
    }
    if (model_user_denied(m, user)) {
        r->expires_ms = m->users[user].until;
        return RESULT_DENYLISTED;
    }
    if (exhausted(m, sale)) {
        return RESULT_ELIGIBILITY_EXHAUSTED;
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (m->users[user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (member < 0 && model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    member = model_member_of(m, sale, user);
    struct model_member *x = &m->members[member];
    x->granted = true;
    x->ever = true;
    x->granted_ms = m->time;
    grant_event(m, member, use_by);
    r->created_ms = m->time;
    r->expires_ms = use_by;
    return RESULT_OK;
}

enum result model_eligibility_revoke(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->eligibility.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = sale;
    int user = model_find_user(m, c->eligibility.user);
    int member = model_find_member(m, sale, user);
    if (member < 0 || !m->members[member].granted) {
        return model_not_found(r, SUBJECT_ELIGIBILITY);
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    model_take_right(m, member, false);
    r->created_ms = m->members[member].granted_ms;
    return RESULT_OK;
}

enum result model_page_set(struct model *m, const struct command *c, struct reply *r)
{
    int sale = c->page_set.sale.len > 0 ? model_find_sale(m, c->page_set.sale) : -1;
    if (c->page_set.sale.len > 0 && sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        if ((c->page_set.page.named >> i & 1) != 0) {
            m->pages[sale + 1].texts[i] = c->page_set.page.texts[i];
        }
    }
    return RESULT_OK;
}
