/* Commands that place orders, and the checks that a new order must pass. */
#include "engine/state/event_kind.h"
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"

uint32_t model_collect_lines(struct model *m, const struct command_line *lines, uint32_t count,
                             int sale, struct model_order *o, uint32_t mention[ORDER_LINES_MAX])
{
    for (uint32_t i = 0; i < count; i++) {
        int sku = model_find_sku(m, lines[i].sku);
        int offer = sku >= 0 ? model_offer_of(m, sale, sku) : -1;
        if (sku < 0 || (offer < 0 && !model_is_catalogue(m, sale))) {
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
            o->lines[at].price =
                offer >= 0 ? m->sales[sale].now.offers[offer].unit_price : lines[i].unit_price;
            mention[at] = i + 1;
        }
        o->lines[at].quantity += lines[i].quantity;
    }
    return 0;
}

/* The user's newest order in the sale that waits for payment. */
static void name_unpaid(const struct model *m, const struct model_order *o,
                        const struct model_order *replaced, struct reply *r)
{
    for (int i = m->orders_count; i-- > 0 && m->format >= 2 && !model_is_catalogue(m, o->sale);) {
        const struct model_order *x = &m->orders[i];
        if (x->sale == o->sale && x->user == o->user && x->status == ORDER_PENDING_PAYMENT &&
            x->pay_by > m->time && x != replaced) {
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

enum result model_check_quantity(const struct model *m, const struct model_order *o, uint32_t line,
                                 const uint32_t *mention, struct reply *r)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    uint32_t max =
        d->catalogue
            ? QUANTITY_MAX
            : d->offers[model_offer_of(m, o->sale, o->lines[line].sku)].units_per_order_max;
    if (o->lines[line].quantity <= max) {
        return RESULT_OK;
    }
    r->detail = max;
    r->line = mention[line];
    return RESULT_QUANTITY_LIMIT;
}

bool model_is_open_to(const struct model *m, const struct model_order *o)
{
    return model_sells(m, o->sale) && may_order(m, o, true) && !model_user_denied(m, o->user);
}

enum result model_check_limits(struct model *m, const struct model_order *o,
                               const struct model_order *replaced, struct reply *r)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    bool own = replaced != NULL && replaced->user == o->user;
    if (d->catalogue) {
        return RESULT_OK;
    }
    if (!model_knows_past(m, o->sale, o->user)) {
        m->reached[PATH_USER_WANTED]++;
        r->detail = ARCHIVED_USER;
        return RESULT_ARCHIVED;
    }
    int member = model_find_member(m, o->sale, o->user);
    uint64_t past_orders = member >= 0 ? m->members[member].past_orders : 0;
    uint64_t past_units = member >= 0 ? m->members[member].past_units : 0;
    m->reached[PATH_PAST_COUNTED] += past_orders > 0;
    if (past_orders + model_member_orders(m, o->sale, o->user) + (own ? 0 : 1) >
        d->orders_per_user_max) {
        r->detail = d->orders_per_user_max;
        r->line = m->format >= 2 ? USER_LIMIT_ORDERS : USER_LIMIT_NONE;
        name_unpaid(m, o, replaced, r);
        return RESULT_ORDER_LIMIT_REACHED;
    }
    uint64_t units = past_units + model_member_units(m, o->sale, o->user) -
                     (own ? model_order_units(replaced) : 0);
    if (d->units_per_user_max != 0 && units + model_order_units(o) > d->units_per_user_max) {
        bool left = m->format >= 2 && units < d->units_per_user_max;
        r->detail = d->units_per_user_max;
        r->line = m->format >= 2 ? USER_LIMIT_UNITS : USER_LIMIT_NONE;
        r->amount = left ? (int64_t)(d->units_per_user_max - units) : 0;
        name_unpaid(m, o, replaced, r);
        return RESULT_ORDER_LIMIT_REACHED;
    }
    return RESULT_OK;
}

enum result model_check_user(struct model *m, const struct model_order *o,
                             const struct model_order *replaced, const uint32_t *mention,
                             struct reply *r)
{
    if (model_user_denied(m, o->user)) {
        r->expires_ms = m->users[o->user].until;
        return RESULT_DENYLISTED;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        if (model_check_quantity(m, o, i, mention, r) != RESULT_OK) {
            return RESULT_QUANTITY_LIMIT;
        }
    }
    if (!may_order(m, o, replaced != NULL)) {
        r->detail = model_granted_by(m, o->sale);
        return RESULT_NOT_ELIGIBLE;
    }
    return model_check_limits(m, o, replaced, r);
}

static enum result check_price(const struct model *m, const struct model_order *o, struct reply *r)
{
    int64_t total = model_goods(o) + model_extras_sum(&o->extras);
    if (total >= 0 && (!o->price.agreed || total <= o->price.amount_max)) {
        return RESULT_OK;
    }
    r->amount = total;
    memcpy(r->currency, o->currency[0] != '\0' ? o->currency : m->sales[o->sale].now.currency, 4);
    return total < 0 ? RESULT_TOTAL_BELOW_ZERO : RESULT_PRICE_CHANGED;
}

/* The units of a part that an order can get besides those that it holds. */
static int64_t free_for(const struct model *m, const struct model_order *o,
                        const struct model_order *replaced, int part, int64_t allowance)
{
    int64_t all = model_available(m, part) + allowance;
    int64_t free = o->has_turn ? all : model_left_by_entries(m, part, all);
    int64_t awaited = o->yields || model_cart_yields(m, o) ? model_units_awaited(m, part) : 0;
    if (!o->yields && !o->has_turn && !o->by_staff && !model_is_catalogue(m, o->sale)) {
        awaited = model_units_awaited_elsewhere(m, part, o->sale);
    }
    if (awaited > 0 && free > model_available(m, part) - awaited) {
        free = model_available(m, part) - awaited;
    }
    if (o->yields && free > model_left_by_sales(m, o, replaced, part) + allowance) {
        free = model_left_by_sales(m, o, replaced, part) + allowance;
    }
    return free < 0 ? 0 : free;
}

/* How many units of the SKU of this order line could be ordered alone. */
static int64_t can_be_ordered(const struct model *m, const struct model_order *o,
                              const struct model_order *replaced, uint32_t line,
                              const struct model_units *held)
{
    int sku = o->lines[line].sku;
    struct model_order alone = {.sale = o->sale, .lines_count = 1, .lines = {{.sku = sku}}};
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < m->skus[sku].parts_count; i++) {
        int part = m->skus[sku].parts[i];
        int64_t free = free_for(m, o, replaced, part, model_allowance(m, &alone, part));
        int64_t made = model_makes(m, sku, part, free + held->of[part]);
        units = made < units ? made : units;
    }
    return units;
}

/* What the replaced order holds is free for the new one, not for those who wait. */
enum result model_check_stock(struct model *m, const struct model_order *o,
                              const struct model_order *replaced, const uint32_t *mention,
                              struct reply *r)
{
    struct model_units wanted = {0}, held = {0};
    model_units_add_order(m, &wanted, o);
    if (replaced != NULL) {
        model_units_add_order(m, &held, replaced);
    }
    for (uint32_t line = 0; line < o->lines_count; line++) {
        const struct model_sku *s = &m->skus[o->lines[line].sku];
        for (uint32_t i = 0; i < s->parts_count; i++) {
            int part = s->parts[i];
            int64_t free =
                held.of[part] + free_for(m, o, replaced, part, model_allowance(m, o, part));
            if (wanted.of[part] <= free) {
                m->reached[PATH_CART_BACKORDERED] +=
                    model_is_catalogue(m, o->sale) && wanted.of[part] > held.of[part] &&
                    wanted.of[part] > held.of[part] + model_available(m, part);
                m->reached[PATH_PARTS_OVERSOLD] +=
                    s->has_parts && wanted.of[part] > held.of[part] + model_available(m, part);
                continue;
            }
            m->reached[PATH_PARTS_SHARED] +=
                (int64_t)o->lines[line].quantity * s->takes[part] <= free;
            m->reached[PATH_LEFTOVER_EXCEEDED] +=
                o->yields && wanted.of[part] <= held.of[part] + model_available(m, part) &&
                wanted.of[part] > held.of[part] + model_left_by_sales(m, o, replaced, part) +
                                      model_allowance(m, o, part);
            m->reached[PATH_LEFT_TO_IDLE_SALE] +=
                wanted.of[part] <= model_available(m, part) && !model_is_catalogue(m, o->sale) &&
                model_units_awaited_elsewhere(m, part, o->sale) > 0;
            m->reached[PATH_PARTS_MISSING] += s->has_parts && m->skus[part].missing > 0;
            m->reached[m->skus[part].floor > 0 ? PATH_CART_LEAVES_FLOOR : PATH_CART_YIELDS] +=
                model_is_catalogue(m, o->sale) &&
                wanted.of[part] <= held.of[part] + model_available(m, part);
            m->about_sku = o->lines[line].sku;
            r->line = mention[line];
            r->flags |= m->sales[o->sale].now.figures_hidden ? REPLY_AVAILABLE_HIDDEN : 0;
            r->available = can_be_ordered(m, o, replaced, line, &held);
            name_unpaid(m, o, replaced, r);
            return RESULT_SOLD_OUT;
        }
    }
    return RESULT_OK;
}

enum result model_check_room(struct model *m, const struct model_order *o, struct reply *r)
{
    if (!model_room_beside_margin(m, 2)) {
        return RESULT_BACKLOG_FULL;
    }
    if (m->users[o->user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (model_find_member(m, o->sale, o->user) < 0 &&
        model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    if (!model_order_fits(m, o)) {
        return model_full(r, LIMIT_ORDERS);
    }
    return RESULT_OK;
}

enum result model_check_order(struct model *m, const struct model_order *o,
                              const struct model_order *replaced,
                              const uint32_t mention[ORDER_LINES_MAX], struct reply *r)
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
    enum result refusal = model_check_user(m, o, replaced, mention, r);
    if (refusal != RESULT_OK ||
        (refusal = model_check_stock(m, o, replaced, mention, r)) != RESULT_OK ||
        (refusal = check_price(m, o, r)) != RESULT_OK) {
        return refusal;
    }
    return model_check_room(m, o, r);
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

uint64_t model_next_id(const struct model *m, int user)
{
    return order_id_make(m->index, m->position, shard_of_user(m->users[user].id, m->shards));
}

int model_store_order(struct model *m, struct model_order *o)
{
    model_member_of(m, o->sale, o->user);
    o->id = model_next_id(m, o->user);
    o->slot = model_slot_take(&m->order_slots);
    o->status = ORDER_PENDING_PAYMENT;
    o->rehearsed = m->sales[o->sale].now.rehearsal;
    o->version = o->version != 0 ? o->version : 1;
    o->created = o->changed = m->time;
    if (o->pay_by == 0) {
        const struct command_sale *d = &m->sales[o->sale].now;
        bool own = o->from_line && d->line_payment_timeout_ms != 0;
        o->pay_by = m->time + (int64_t)(own ? d->line_payment_timeout_ms : d->payment_timeout_ms);
    }
    if (o->currency[0] == '\0') {
        memcpy(o->currency, m->sales[o->sale].now.currency, 4);
    }
    model_set_extras(o, &o->extras);
    CHECK(m->orders_count < MODEL_ORDERS_MAX);
    m->orders[m->orders_count] = *o;
    return m->orders_count++;
}

void model_place(struct model *m, struct model_order *next, struct reply *r)
{
    int order = model_store_order(m, next);
    struct model_order *o = &m->orders[order];
    bool is_free = o->amount == 0 && m->format >= 2 && (o->replaces == 0 || o->extras.count == 0);
    o->was_free =
        is_free && !m->sales[o->sale].now.free_orders_wait && !model_is_catalogue(m, o->sale);
    m->reached[PATH_FREE_ORDER_WAITS] += is_free && !o->was_free;
    model_add_order_event(m, EVENT_ORDER_PLACED, order);
    if (o->was_free) {
        model_set_status(m, order, ORDER_PAID);
        model_add_order_event(m, EVENT_ORDER_PAID, order);
    }
    placed_reply(o, r);
}

/* The user enters the line, unless nobody can. */
static enum result wait_instead(struct model *m, const struct model_order *o,
                                const uint32_t *mention, struct reply *r)
{
    const struct reply sold_out = *r;
    *r = (struct reply){.index = m->index, .origin_index = m->index, .time_ms = m->time};
    if (check_price(m, o, r) != RESULT_OK) {
        return RESULT_PRICE_CHANGED;
    }
    enum result result = model_enter(m, o, mention, r);
    if (result == RESULT_LINE_CLOSED || result == RESULT_SKU_HAS_PARTS) {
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
                            .price = c->order_place.price,
                            .extras = c->order_place.extras};
    memcpy(o.texts, c->order_place.texts, sizeof o.texts);
    uint32_t mention[ORDER_LINES_MAX];
    if (o.sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    m->about_sale = o.sale;
    if (m->sales[o.sale].now.draft) {
        return model_not_found(r, SUBJECT_SALE);
    }
    enum result unsuited = model_check_request(m, o.sale, c, r);
    if (unsuited != RESULT_OK) {
        return unsuited;
    }
    r->line = model_collect_lines(m, c->order_place.lines, c->order_place.lines_count, o.sale, &o,
                                  mention);
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    o.user = model_find_user(m, c->order_place.user);
    enum result claims = model_check_claims(m, o.sale, c, r);
    if (claims != RESULT_OK) {
        return claims;
    }
    enum result check = model_check_order(m, &o, NULL, mention, r);
    if (check == RESULT_SOLD_OUT && c->order_place.or_line) {
        return wait_instead(m, &o, mention, r);
    }
    if (check != RESULT_OK) {
        return check;
    }
    m->reached[PATH_EXTRAS_PLACED] += o.extras.count > 0;
    model_place(m, &o, r);
    return RESULT_OK;
}

uint64_t model_place_turn(struct model *m, struct model_order *o)
{
    struct reply r = {.result = 0};
    const uint32_t mention[ORDER_LINES_MAX] = {1};
    int offer = model_offer_of(m, o->sale, o->lines[0].sku);
    if (offer < 0) { /* another offer has the same part */
        return 0;
    }
    o->lines[0].price = m->sales[o->sale].now.offers[offer].unit_price;
    if (model_check_order(m, o, NULL, mention, &r) != RESULT_OK) {
        return 0;
    }
    model_place(m, o, &r);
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
    r->line = model_collect_lines(m, &c->line.wish, 1, o.sale, &o, mention);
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
