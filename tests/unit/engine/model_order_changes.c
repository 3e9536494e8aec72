/* Commands that replace, cancel, extend and describe orders. */
#include "tests/unit/engine/model_commands.h"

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
    const struct model_order *o = &m->orders[order];
    if (o->status == ORDER_PAID) { /* A gift is refunded with restocking. */
        uint32_t shipped[ORDER_LINES_MAX] = {0};
        for (uint32_t i = 0; i < o->lines_count; i++) {
            shipped[i] = o->lines[i].shipped;
            model_move_shelf(m, o->lines[i].sku);
        }
        m->reached[PATH_SHIPPED_GIFT_CANCELLED] += model_has_shipped(o);
        model_change_shipped(m, order, shipped, -1, SHIPMENT_REFUND, c);
    }
    if (m->orders[order].status != ORDER_EXPIRED) { /* a rehearsal is being cleared */
        model_leftover_change_by_order(m, &m->orders[order], 1);
    }
    model_set_status(m, order, ORDER_CANCELLED);
    model_order_ended(m, order);
    model_watch_stock(m);
    model_add_order_event(m, EVENT_ORDER_CANCELLED, order)->by_key = model_by_key(m, c);
}

/* What was missing of its units is again. Charges stay, and discounts if the goods cost the same. */
void model_place_instead(struct model *m, int old, struct model_order *o, const struct command *c,
                         struct reply *r)
{
    struct model_order *was = &m->orders[old];
    struct model_units wanted = {0};
    int64_t missing[MODEL_SKUS_MAX] = {0};
    model_units_add_order(m, &wanted, o);
    for (int i = 0; i < wanted.count; i++) {
        missing[i] = m->skus[wanted.skus[i]].missing;
    }
    const char *currency = o->currency[0] != '\0' ? o->currency : m->sales[o->sale].now.currency;
    bool same_cost = model_goods(o) == model_goods(was) && strcmp(currency, was->currency) == 0;
    m->reached[same_cost ? PATH_EXTRAS_KEPT : PATH_EXTRAS_DROPPED] += was->extras.count > 0;
    for (uint32_t i = 0; strcmp(currency, was->currency) == 0 && i < was->extras.count; i++) {
        if (same_cost || was->extras.items[i].amount >= 0) {
            o->extras.items[o->extras.count++] = was->extras.items[i];
        }
    }
    was->replaced_by = model_next_id(m, o->user);
    if (m->format >= 7) {
        bool loses_extras = o->extras.count < was->extras.count;
        o->version = was->version + (loses_extras ? 1 : 0);
        o->extras_version = loses_extras ? o->version : was->extras_version;
        o->had_extras = o->extras_version != 0;
        m->reached[PATH_VERSION_CONTINUED] += o->had_extras;
    }
    o->instant = was->instant;
    model_give_up(m, old, c);
    model_leftover_change_by_order(m, o, -1);
    o->replaces = was->id;
    o->exchanges_closed = was->exchanges_closed;
    o->keyless = true;
    model_place(m, o, r);
    r->created_ms = m->format >= 3 ? r->created_ms : 0;
    model_watch_stock(m);
    for (int i = 0; i < wanted.count; i++) {
        int64_t below = -model_available(m, wanted.skus[i]);
        int64_t again = missing[i] < below ? missing[i] : below;
        struct model_sku *s = &m->skus[wanted.skus[i]];
        s->missing = again > s->missing ? again : s->missing;
    }
}

enum result model_order_replace(struct model *m, const struct command *c, struct reply *r)
{
    enum result refusal;
    int old = find_unpaid(m, c->order_replace.order, c->order_replace.user, false, &refusal, r);
    if (old < 0 || (refusal = model_check_not_held(&m->orders[old], r)) != RESULT_OK) {
        return refusal;
    }
    struct model_order o = {.sale = m->orders[old].sale,
                            .user = m->orders[old].user,
                            .from_line = m->orders[old].from_line,
                            .price = c->order_replace.price};
    o.pay_by = c->order_replace.user.len > 0 ? m->orders[old].pay_by : 0;
    if (model_is_catalogue(m, o.sale)) {
        int64_t left = m->orders[old].pay_by - m->time;
        if (o.pay_by == 0 && left > (int64_t)m->sales[o.sale].now.payment_timeout_ms) {
            m->reached[PATH_CART_DEADLINE_KEPT]++;
            o.pay_by = m->orders[old].pay_by;
        }
        memcpy(o.currency, m->orders[old].currency, sizeof o.currency);
    }
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        o.texts[i] =
            c->order_replace.texts[i].len > 0 ? c->order_replace.texts[i] : m->orders[old].texts[i];
    }
    uint32_t mention[ORDER_LINES_MAX];
    if (m->sales[o.sale].now.draft) {
        return model_not_found(r, SUBJECT_SALE);
    }
    r->line = model_collect_lines(m, c->order_replace.lines, c->order_replace.lines_count, o.sale,
                                  &o, mention);
    if (model_price_cart(m, c, &m->orders[old], &o, mention, r) != RESULT_OK) {
        return RESULT_INVALID;
    }
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    if (model_buyer_outdates_charges(m, c, &m->orders[old], &o)) {
        r->detail = FORBIDDEN_CHARGES;
        return RESULT_FORBIDDEN;
    }
    refusal = model_check_order(m, &o, &m->orders[old], mention, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    model_place_instead(m, old, &o, c, r);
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
    if (m->format >= 7 && was->status == ORDER_PAID &&
        (was->exchanges_closed || model_has_shipped(was)) && model_sender(c).len > 0) {
        model_order_reply(was, r);
        r->detail = CANCEL_ORDER_CLOSED;
        return RESULT_ORDER_NOT_CANCELLABLE;
    }
    bool shop_ends_it = model_sender(c).len == 0 && c->order_cancel.lines_count == 0;
    if (!shop_ends_it && model_check_not_held(was, r) != RESULT_OK) {
        return RESULT_PAYMENT_PENDING;
    }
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
    memcpy(rest.currency, was->currency, 4);
    if (rest.lines_count > 0 && model_buyer_outdates_charges(m, c, was, &rest)) {
        r->detail = FORBIDDEN_CHARGES;
        return RESULT_FORBIDDEN;
    }
    if ((rest.lines_count > 0 && !model_room_beside_margin(m, 2)) ||
        (was->status == ORDER_PAID && !model_room_beside_margin(m, 1 + model_has_shipped(was)))) {
        return RESULT_BACKLOG_FULL;
    }
    if (rest.lines_count > 0 && !model_order_fits(m, &rest)) {
        return model_full(r, LIMIT_ORDERS);
    }
    if (rest.lines_count == 0) {
        model_give_up(m, old, c);
        model_order_reply(was, r);
        return RESULT_OK;
    }
    rest.pay_by = was->pay_by;
    model_place_instead(m, old, &rest, c, r);
    return RESULT_OK;
}

void model_update(struct model *m, int order, const struct command *c)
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
        o->own_pay_by =
            c->order_extend.extend_ms != 0 ? o->own_pay_by + pay_by - o->pay_by : pay_by;
        o->pay_by = pay_by;
        m->reached[PATH_HOLD_EXTENDED] += o->held;
        model_update(m, order, c);
    }
    model_order_reply(o, r);
    r->pay_by_ms = pay_by;
    return RESULT_OK;
}

static bool same_amounts(const struct extras *a, const struct extras *b)
{
    uint32_t i = 0;
    while (i < a->count && i < b->count && a->items[i].amount == b->items[i].amount) {
        i++;
    }
    return i == a->count && i == b->count;
}

static enum result check_extras(const struct model_order *o, const struct extras *x,
                                struct reply *r)
{
    int64_t total = model_goods(o) + model_extras_sum(x);
    if (o->status != ORDER_PENDING_PAYMENT) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        return RESULT_EXTRAS_FINAL;
    }
    if (total < 0) {
        model_order_reply(o, r);
        r->amount = total;
        return RESULT_TOTAL_BELOW_ZERO;
    }
    return RESULT_OK;
}

enum result model_order_describe(struct model *m, const struct command *c, struct reply *r)
{
    bool all = c->kind == COMMAND_ORDER_DESCRIBE;
    uint64_t id = all ? c->order_describe.order : c->order_reference.order;
    uint32_t given = all ? c->order_describe.given : 1u << ORDER_TEXT_REFERENCE;
    int order = model_settle(m, id);
    if (order < 0) {
        return model_unknown_order(m, id, r);
    }
    struct model_order *o = &m->orders[order];
    const struct extras *extras =
        all && c->order_describe.sets_extras ? &c->order_describe.extras : &o->extras;
    bool other_extras = !model_same_extras(extras, &o->extras), changes = other_extras;
    enum result refusal = other_extras ? check_extras(o, extras, r) : RESULT_OK;
    if (refusal != RESULT_OK) {
        return refusal;
    }
    bool closed = o->exchanges_closed;
    if (all && c->order_describe.sets_exchanges) {
        if (o->replaced_by != 0) {
            model_order_reply(o, r);
            r->token = o->replaced_by;
            return RESULT_ORDER_NOT_EXCHANGEABLE;
        }
        closed = c->order_describe.exchanges_closed;
        changes = changes || closed != o->exchanges_closed;
    }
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
        m->reached[PATH_EXTRAS_CHANGED] += other_extras;
        if (m->format >= 6 && !same_amounts(extras, &o->extras)) {
            o->extras_version = o->version + 1;
        }
        model_set_extras(o, extras);
        o->exchanges_closed = closed;
        model_update(m, order, c);
    }
    model_order_reply(o, r);
    return RESULT_OK;
}
