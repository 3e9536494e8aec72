/* Commands that place, replace, cancel and extend orders, and give them references. */
#include "engine/state/event_kind.h"
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"

/* The lines of an order, each SKU once. Returns the 1-based line that is not on offer, or 0. */
static uint32_t collect_lines(struct model *m, const struct command_line *lines, uint32_t count,
                              int sale, struct model_order *o, uint32_t mention[ORDER_LINES_MAX])
{
    for (uint32_t i = 0; i < count; i++) {
        int sku = model_find_sku(m, lines[i].sku);
        int offer = sku >= 0 ? model_offer_of(m, sale, sku) : -1;
        if (offer < 0) {
            return i + 1;
        }
        if (i == 0) {
            m->about_sku = sku;
        }
        uint32_t at = 0;
        while (at < o->lines_count && o->lines[at].sku != sku) {
            at++;
        }
        if (at == o->lines_count) {
            o->lines_count++;
            o->lines[at].sku = sku;
            o->lines[at].quantity = 0;
            o->lines[at].price = m->sales[sale].now.offers[offer].unit_price;
            mention[at] = i + 1;
        }
        o->lines[at].quantity += lines[i].quantity;
    }
    return 0;
}

/* The user's newest order in the sale that waits for payment. */
static void name_unpaid(const struct model *m, const struct model_order *o, struct reply *r)
{
    for (int i = m->orders_count; i-- > 0 && m->format >= 2;) {
        const struct model_order *x = &m->orders[i];
        if (x->sale == o->sale && x->user == o->user && x->status == ORDER_PENDING_PAYMENT &&
            x->pay_by > m->time) {
            r->order = x->id;
            r->pay_by_ms = x->pay_by;
            return;
        }
    }
}

/* replaces: an order that was placed in time. */
static bool may_order(const struct model *m, const struct model_order *o, bool replaces)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    if (!d->eligibility_required || (d->open_to_all_ms != 0 && m->time >= d->open_to_all_ms)) {
        return true;
    }
    int member = model_find_member(m, o->sale, o->user);
    const struct model_member *x = member < 0 ? NULL : &m->members[member];
    return x != NULL && x->granted && (replaces || x->use_by == 0 || m->time < x->use_by);
}

static int64_t units_of(const struct model_order *o, int sku)
{
    for (uint32_t i = 0; o != NULL && i < o->lines_count; i++) {
        if (o->lines[i].sku == sku) {
            return o->lines[i].quantity;
        }
    }
    return 0;
}

enum result model_check_user(struct model *m, const struct model_order *o, bool replaces,
                             const uint32_t *mention, struct reply *r)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    if (model_user_denied(m, o->user)) {
        r->expires_ms = m->users[o->user].until;
        return RESULT_DENYLISTED;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t max = d->offers[model_offer_of(m, o->sale, o->lines[i].sku)].units_per_order_max;
        if (o->lines[i].quantity > max) {
            r->detail = max;
            r->line = mention[i];
            return RESULT_QUANTITY_LIMIT;
        }
    }
    if (!may_order(m, o, replaces)) {
        r->detail = model_granted_by(m, o->sale);
        return RESULT_NOT_ELIGIBLE;
    }
    if (model_member_orders(m, o->sale, o->user) + 1 > d->orders_per_user_max) {
        r->detail = d->orders_per_user_max;
        r->line = m->format >= 2 ? USER_LIMIT_ORDERS : USER_LIMIT_NONE;
        name_unpaid(m, o, r);
        return RESULT_ORDER_LIMIT_REACHED;
    }
    uint32_t units = model_member_units(m, o->sale, o->user);
    if (d->units_per_user_max != 0 && units + model_order_units(o) > d->units_per_user_max) {
        bool left = m->format >= 2 && units < d->units_per_user_max;
        r->detail = d->units_per_user_max;
        r->line = m->format >= 2 ? USER_LIMIT_UNITS : USER_LIMIT_NONE;
        r->amount = left ? d->units_per_user_max - units : 0;
        name_unpaid(m, o, r);
        return RESULT_ORDER_LIMIT_REACHED;
    }
    return RESULT_OK;
}

static int64_t amount_of(const struct model_order *o)
{
    int64_t amount = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        amount += o->lines[i].price * (int64_t)o->lines[i].quantity;
    }
    return amount;
}

static enum result check_price(const struct model *m, const struct model_order *o, struct reply *r)
{
    if (!o->price.agreed || amount_of(o) <= o->price.amount_max) {
        return RESULT_OK;
    }
    r->amount = amount_of(o);
    memcpy(r->currency, m->sales[o->sale].now.currency, 4);
    return RESULT_PRICE_CHANGED;
}

/* What the replaced order holds is free for the new one, not for those who wait. */
static bool others_come_first(struct model *m, struct model_order *replaced, int sku)
{
    if (replaced == NULL) {
        return model_others_first(m, sku);
    }
    enum order_status status = replaced->status;
    replaced->status = ORDER_PENDING_PAYMENT;
    bool first = model_others_first(m, sku);
    replaced->status = status;
    return first;
}

/* replaced: NULL, or the order in whose place it comes. */
static enum result check_order(struct model *m, const struct model_order *o,
                               struct model_order *replaced,
                               const uint32_t mention[ORDER_LINES_MAX], int64_t events,
                               struct reply *r)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    enum sale_phase phase = model_phase(m, o->sale);
    if (phase != SALE_OPEN) {
        r->sale_phase = (uint8_t)phase;
        r->opens_ms = phase == SALE_CLOSED || phase == SALE_PAUSED ? 0 : d->opens_ms;
        return phase == SALE_CLOSED   ? RESULT_SALE_CLOSED
               : phase == SALE_PAUSED ? RESULT_SALE_PAUSED
                                      : RESULT_SALE_NOT_OPEN;
    }
    if (d->allocation == ALLOCATION_DRAW && m->sales[o->sale].stage != DRAW_DONE) {
        r->opens_ms = d->draws_ms;
        return RESULT_NOT_DRAWN;
    }
    enum result refusal = model_check_user(m, o, replaced != NULL, mention, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int sku = o->lines[i].sku;
        int64_t allowance = d->offers[model_offer_of(m, o->sale, sku)].oversell_allowance;
        int64_t held = units_of(replaced, sku);
        bool others_first = !o->has_turn && others_come_first(m, replaced, sku);
        if ((others_first ||
             model_available(m, sku) - (int64_t)o->lines[i].quantity < -allowance) &&
            o->lines[i].quantity > held) {
            m->about_sku = sku;
            r->line = mention[i];
            r->flags |= d->figures_hidden ? REPLY_AVAILABLE_HIDDEN : 0;
            int64_t left = others_first ? 0 : model_available(m, sku) + allowance;
            r->available = left > held ? left : held;
            name_unpaid(m, o, r);
            return RESULT_SOLD_OUT;
        }
    }
    if (check_price(m, o, r) != RESULT_OK) {
        return RESULT_PRICE_CHANGED;
    }
    if (!model_room_beside_margin(m, events)) {
        return RESULT_BACKLOG_FULL;
    }
    if (m->users[o->user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (model_find_member(m, o->sale, o->user) < 0 &&
        model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    if (m->order_slots.live == m->limits.orders_max) {
        return model_full(r, LIMIT_ORDERS);
    }
    return RESULT_OK;
}

static void placed_reply(const struct model_order *o, struct reply *r)
{
    r->order = o->id;
    r->order_status = o->was_free ? ORDER_PAID : ORDER_PENDING_PAYMENT;
    r->amount = o->amount;
    memcpy(r->currency, o->currency, 4);
    r->created_ms = o->created;
    r->pay_by_ms = o->pay_by;
}

static uint64_t next_id(const struct model *m, int user)
{
    return order_id_make(m->index, m->position, shard_of_user(m->users[user].id, m->shards));
}

/* An order that passed all checks; pay_by 0: as the sale says. */
static void place(struct model *m, struct model_order *o, struct reply *r)
{
    model_member_of(m, o->sale, o->user);
    o->id = next_id(m, o->user);
    o->slot = model_slot_take(&m->order_slots);
    o->status = ORDER_PENDING_PAYMENT;
    o->rehearsed = m->sales[o->sale].now.rehearsal;
    o->version = 1;
    o->created = o->changed = m->time;
    if (o->pay_by == 0) {
        const struct command_sale *d = &m->sales[o->sale].now;
        bool own = o->from_line && d->line_payment_timeout_ms != 0;
        o->pay_by = m->time + (int64_t)(own ? d->line_payment_timeout_ms : d->payment_timeout_ms);
    }
    if (o->currency[0] == '\0') {
        memcpy(o->currency, m->sales[o->sale].now.currency, 4);
    }
    o->amount = amount_of(o);
    CHECK(m->orders_count < MODEL_ORDERS_MAX);
    o->was_free = o->amount == 0 && m->format >= 2;
    m->orders[m->orders_count++] = *o;
    model_add_order_event(m, EVENT_ORDER_PLACED, m->orders_count - 1);
    if (o->was_free) {
        model_set_status(m, m->orders_count - 1, ORDER_PAID);
        model_add_order_event(m, EVENT_ORDER_PAID, m->orders_count - 1);
    }
    placed_reply(o, r);
}

/* The user enters the line, unless that is closed. */
static enum result wait_instead(struct model *m, const struct model_order *o,
                                const uint32_t *mention, struct reply *r)
{
    const struct reply sold_out = *r;
    *r = (struct reply){.index = m->index, .origin_index = m->index, .time_ms = m->time};
    if (check_price(m, o, r) != RESULT_OK) {
        return RESULT_PRICE_CHANGED;
    }
    enum result result = model_enter(m, o, mention, r);
    if (result == RESULT_LINE_CLOSED) {
        *r = sold_out;
        return RESULT_SOLD_OUT;
    }
    r->flags |= result == RESULT_OK ? REPLY_ENTERED : 0;
    return result;
}

enum result model_order_place(struct model *m, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID;
    }
    struct model_order o = {.sale = model_find_sale(m, c->order_place.sale),
                            .price = c->order_place.price};
    memcpy(o.texts, c->order_place.texts, sizeof o.texts);
    uint32_t mention[ORDER_LINES_MAX];
    if (o.sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = o.sale;
    if (m->sales[o.sale].now.draft) {
        return model_not_found(r, SUBJECT_SALE);
    }
    r->line =
        collect_lines(m, c->order_place.lines, c->order_place.lines_count, o.sale, &o, mention);
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    o.user = model_find_user(m, c->order_place.user);
    enum result claims = model_check_claims(m, o.sale, c, r);
    if (claims != RESULT_OK) {
        return claims;
    }
    enum result check = check_order(m, &o, NULL, mention, 2, r);
    if (check == RESULT_SOLD_OUT && c->order_place.or_line) {
        return wait_instead(m, &o, mention, r);
    }
    if (check != RESULT_OK) {
        return check;
    }
    place(m, &o, r);
    return RESULT_OK;
}

uint64_t model_place_turn(struct model *m, struct model_order *o)
{
    struct reply r = {.result = 0};
    const uint32_t mention[ORDER_LINES_MAX] = {1};
    int offer = model_offer_of(m, o->sale, o->lines[0].sku);
    o->lines[0].price = m->sales[o->sale].now.offers[offer].unit_price;
    if (check_order(m, o, NULL, mention, 2, &r) != RESULT_OK) {
        return 0;
    }
    place(m, o, &r);
    model_watch_stock(m);
    return r.order;
}

enum result model_line_enter(struct model *m, const struct command *c, struct reply *r)
{
    struct model_order o = {.sale = model_find_sale(m, c->line.sale)};
    uint32_t mention[ORDER_LINES_MAX];
    if (o.sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = o.sale;
    if (m->sales[o.sale].now.draft) {
        return model_not_found(r, SUBJECT_SALE);
    }
    r->line = collect_lines(m, &c->line.wish, 1, o.sale, &o, mention);
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    o.user = model_find_user(m, c->line.user);
    int member = model_find_member(m, o.sale, o.user);
    const struct model_entry *x = &m->members[member >= 0 ? member : 0].entry;
    int turn = member >= 0 && x->order != 0 ? model_find_order(m, x->order) : -1;
    if (turn >= 0 && m->orders[turn].status == ORDER_PENDING_PAYMENT &&
        m->orders[turn].pay_by > m->time && x->sku == o.lines[0].sku &&
        x->quantity == o.lines[0].quantity) {
        r->token = x->id;
        r->created_ms = x->entered;
        r->flags |= REPLY_EXISTED;
        return RESULT_OK;
    }
    bool waits = member >= 0 && model_entry_state(m, member) == ENTRY_WAITING;
    enum result claims = waits ? RESULT_OK : model_check_claims(m, o.sale, c, r);
    return claims != RESULT_OK ? claims : model_enter(m, &o, mention, r);
}

bool model_is_gift(const struct model *m, const struct model_order *o)
{
    bool touched = o->payment.ptr != NULL;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        touched = touched || o->lines[i].refunded > 0;
    }
    return m->format >= 3 && o->status == ORDER_PAID && o->was_free && !touched;
}

/* The order of this user that is not paid yet, or given: a gift may be cancelled as long. Below 0: refused. */
static int find_unpaid(struct model *m, uint64_t id, struct str user, bool given,
                       enum result *refusal, struct reply *r)
{
    int order = model_settle(m, id);
    if (order < 0) {
        *refusal = model_unknown_order(m, id, r);
        return -1;
    }
    const struct model_order *o = &m->orders[order];
    if (user.len > 0 && !str_equal(m->users[o->user].id, user)) {
        *refusal = RESULT_FORBIDDEN;
        return -1;
    }
    given = given && model_is_gift(m, o) && m->time < o->pay_by;
    if (o->status != ORDER_PENDING_PAYMENT && !given) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        *refusal = RESULT_ORDER_NOT_CANCELLABLE;
        return -1;
    }
    return order;
}

void model_give_up(struct model *m, int order, const struct command *c)
{
    model_set_status(m, order, ORDER_CANCELLED);
    model_order_ended(m, order);
    model_watch_stock(m);
    model_add_order_event(m, EVENT_ORDER_CANCELLED, order)->by_key = model_by_key(m, c);
}

/* Puts an order in the place of this one, which is given up. What was missing of its units is again. */
static void place_instead(struct model *m, int old, struct model_order *o, const struct command *c,
                          struct reply *r)
{
    int64_t missing[ORDER_LINES_MAX];
    for (uint32_t i = 0; i < o->lines_count; i++) {
        missing[i] = m->skus[o->lines[i].sku].missing;
    }
    model_give_up(m, old, c);
    o->replaces = m->orders[old].id;
    o->keyless = true;
    place(m, o, r);
    r->created_ms = m->format >= 3 ? r->created_ms : 0;
    model_watch_stock(m);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int64_t below = -model_available(m, o->lines[i].sku);
        int64_t again = missing[i] < below ? missing[i] : below;
        struct model_sku *s = &m->skus[o->lines[i].sku];
        s->missing = again > s->missing ? again : s->missing;
    }
}

enum result model_order_replace(struct model *m, const struct command *c, struct reply *r)
{
    enum result refusal;
    int old = find_unpaid(m, c->order_replace.order, c->order_replace.user, false, &refusal, r);
    if (old < 0) {
        return refusal;
    }
    struct model_order o = {.sale = m->orders[old].sale,
                            .user = m->orders[old].user,
                            .from_line = m->orders[old].from_line,
                            .price = c->order_replace.price};
    o.pay_by = c->order_replace.user.len > 0 ? m->orders[old].pay_by : 0;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        o.texts[i] =
            c->order_replace.texts[i].len > 0 ? c->order_replace.texts[i] : m->orders[old].texts[i];
    }
    uint32_t mention[ORDER_LINES_MAX];
    if (m->sales[o.sale].now.draft) {
        return model_not_found(r, SUBJECT_SALE);
    }
    r->line =
        collect_lines(m, c->order_replace.lines, c->order_replace.lines_count, o.sale, &o, mention);
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    /* As if the old one were not there, but for its end, which has an event of its own. */
    m->orders[old].status = ORDER_CANCELLED;
    refusal = check_order(m, &o, &m->orders[old], mention, 3, r);
    m->orders[old].status = ORDER_PENDING_PAYMENT;
    if (refusal != RESULT_OK) {
        return refusal;
    }
    m->orders[old].replaced_by = next_id(m, o.user);
    place_instead(m, old, &o, c, r);
    return RESULT_OK;
}

uint32_t model_line_units(const struct command_line *lines, uint32_t count, uint32_t line)
{
    uint32_t units = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool same = str_equal(lines[i].sku, lines[line].sku);
        if (same && i < line) {
            return 0;
        }
        units += same ? lines[i].quantity : 0;
    }
    return units;
}

enum result model_order_cancel(struct model *m, const struct command *c, struct reply *r)
{
    enum result refusal;
    int old = find_unpaid(m, c->order_cancel.order, c->order_cancel.user,
                          c->order_cancel.lines_count == 0, &refusal, r);
    if (old < 0) {
        return refusal;
    }
    const struct model_order *was = &m->orders[old];
    struct model_order left = *was,
                       rest = {.sale = was->sale, .user = was->user, .from_line = was->from_line};
    memcpy(rest.texts, was->texts, sizeof rest.texts);
    for (uint32_t i = 0; i < c->order_cancel.lines_count; i++) {
        const struct command_line *l = &c->order_cancel.lines[i];
        uint32_t at = 0;
        while (at < left.lines_count && !str_equal(m->skus[left.lines[at].sku].id, l->sku)) {
            at++;
        }
        uint32_t units = model_line_units(c->order_cancel.lines, c->order_cancel.lines_count, i);
        r->line = i + 1;
        if (at == left.lines_count) {
            return model_not_found(r, SUBJECT_ORDER_SKU);
        }
        if (units > left.lines[at].quantity) {
            r->detail = left.lines[at].quantity;
            return RESULT_CANCEL_TOO_LARGE;
        }
        left.lines[at].quantity -= units;
    }
    r->line = 0;
    for (uint32_t i = 0; i < left.lines_count && c->order_cancel.lines_count > 0; i++) {
        if (left.lines[i].quantity > 0) {
            rest.lines[rest.lines_count++] = left.lines[i];
        }
    }
    if ((rest.lines_count > 0 && !model_room_beside_margin(m, 2)) ||
        (was->status == ORDER_PAID && !model_room_beside_margin(m, 1))) {
        return RESULT_BACKLOG_FULL;
    }
    if (rest.lines_count > 0 && m->order_slots.live == m->limits.orders_max) {
        return model_full(r, LIMIT_ORDERS);
    }
    m->orders[old].replaced_by = rest.lines_count > 0 ? next_id(m, rest.user) : 0;
    if (rest.lines_count == 0) {
        model_give_up(m, old, c);
        model_order_reply(was, r);
        return RESULT_OK;
    }
    rest.pay_by = was->pay_by;
    memcpy(rest.currency, was->currency, 4);
    place_instead(m, old, &rest, c, r);
    return RESULT_OK;
}

/* Something but the status is another now. */
static void update(struct model *m, int order, const struct command *c)
{
    struct model_order *o = &m->orders[order];
    int64_t due = o->due;
    model_set_status(m, order, o->status);
    o->due = o->status == ORDER_PENDING_PAYMENT ? due : o->due;
    model_add_order_event(m, EVENT_ORDER_UPDATED, order)->by_key = model_by_key(m, c);
}

enum result model_order_extend(struct model *m, const struct command *c, struct reply *r)
{
    if (c->order_extend.extend_ms > 0 && c->key.len == 0) {
        return RESULT_INVALID;
    }
    int order = model_settle(m, c->order_extend.order);
    if (order < 0) {
        return model_unknown_order(m, c->order_extend.order, r);
    }
    struct model_order *o = &m->orders[order];
    int64_t pay_by = c->order_extend.extend_ms > 0 ? o->pay_by + (int64_t)c->order_extend.extend_ms
                                                   : c->order_extend.pay_by_ms;
    bool pending = o->status == ORDER_PENDING_PAYMENT;
    int64_t latest = m->time + DURATION_MS_MAX;
    if (!pending || pay_by < o->pay_by || pay_by > latest) {
        r->order = o->id;
        r->order_status = (uint8_t)o->status;
        r->pay_by_ms = pending ? o->pay_by : 0;
        r->expires_ms = pending ? latest : 0;
        r->token = o->replaced_by;
        return RESULT_ORDER_NOT_EXTENDABLE;
    }
    if (pay_by > o->pay_by) {
        if (!model_room_beside_margin(m, 1)) {
            return RESULT_BACKLOG_FULL;
        }
        o->pay_by = pay_by;
        update(m, order, c);
    }
    model_order_reply(o, r);
    r->pay_by_ms = pay_by;
    return RESULT_OK;
}

enum result model_order_describe(struct model *m, const struct command *c, struct reply *r)
{
    bool all = c->kind == COMMAND_ORDER_DESCRIBE;
    uint64_t id = all ? c->order_describe.order : c->order_reference.order;
    uint32_t given = all ? c->order_describe.given : 1u << ORDER_TEXT_REFERENCE;
    int order = model_settle(m, id);
    bool changes = false;
    if (order < 0) {
        return model_unknown_order(m, id, r);
    }
    struct model_order *o = &m->orders[order];
    struct str texts[ORDER_TEXT_COUNT];
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        texts[i] = (given >> i & 1) == 0 ? o->texts[i]
                   : all                 ? c->order_describe.texts[i]
                                         : c->order_reference.reference;
        changes = changes || !str_equal(texts[i], o->texts[i]);
    }
    if (changes && !model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (changes) {
        memcpy(o->texts, texts, sizeof texts);
        update(m, order, c);
    }
    model_order_reply(o, r);
    return RESULT_OK;
}
