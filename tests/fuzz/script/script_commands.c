#include "tests/fuzz/script/script_commands.h"

#include <stdio.h>

#include "engine/cluster/limits.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/format.h"
#include "tests/fuzz/script/script_texts.h"

/* ---- what the engine has ---- */

static struct script_order *remember_order(struct script *s, uint64_t id)
{
    for (uint32_t i = 0; i < SCRIPT_ORDERS; i++) {
        if (s->orders[i].id == id) {
            return &s->orders[i];
        }
    }
    struct script_order *o = &s->orders[s->orders_count++ % SCRIPT_ORDERS];
    *o = (struct script_order){.id = id};
    return o;
}

void script_observe(struct script *s)
{
    struct event_view v;
    uint64_t oldest = engine_events_oldest(s->engine);
    s->next_event = s->next_event > oldest ? s->next_event : oldest;
    for (; engine_read_events(s->engine, s->next_event, &v, 1) == 1; s->next_event++) {
        if (v.order.id == 0) {
            continue;
        }
        struct script_order *o = remember_order(s, v.order.id);
        if (v.kind == EVENT_ORDER_PAID || v.kind == EVENT_ORDER_REFUND_DUE) {
            CHECK(str_copy(o->payment, sizeof o->payment, v.payment));
        }
        struct command c = {.kind = COMMAND_ORDER_RECALL, .order_recall = {1, v.order}};
        c.order_recall.order.payment = str_from(o->payment);
        for (uint32_t i = 0; i < v.order.lines_count; i++) {
            bool consumed =
                v.kind == EVENT_ORDER_REFUNDED && !v.restocked && engine_format(s->engine) >= 5;
            c.order_recall.order.lines[i].consumed = consumed ? (uint32_t)v.refund.quantity[i] : 0;
        }
        o->recall_size = command_encode(&c, o->recall, sizeof o->recall); /* 0: it is unpaid */
    }
}

/* One of the newest orders, in memory or not. If there is none, an order that does not exist. */
static struct order_view pick_order(struct script *s)
{
    uint32_t back = fuzz_below(&s->in, 2 * SCRIPT_ORDERS);
    back = back < SCRIPT_ORDERS ? back % 2 : back % SCRIPT_ORDERS;
    const struct script_order *o = &s->orders[(s->orders_count - 1 - back) % SCRIPT_ORDERS];
    struct order_view view;
    struct command c;
    if (o->id != 0 && engine_get_order(s->engine, o->id, &view)) {
        view.payment = str_from(o->payment);
        return view;
    }
    if (o->recall_size > 0) {
        CHECK(command_decode(&c, o->recall, o->recall_size) == 0);
        return c.order_recall.order;
    }
    return (struct order_view){.id = back % 2 == 0 ? (1ull + back) << 22 : UINT64_MAX - back,
                               .currency = "EUR"};
}

/* These three mostly choose the first one that the engine lists. */

static struct str pick_eligible(struct script *s, struct str sale)
{
    struct eligibility_view v;
    uint64_t cursor = 0;
    bool found = !script_one_in(&s->in, 4) &&
                 engine_list_eligibilities(s->engine, sale, &cursor, &v, 1) == 1;
    return found ? v.user : script_name(&s->in, ID_SIZE_MAX);
}

static struct str pick_waiting(struct script *s, struct str sale)
{
    struct entry_view v;
    uint64_t cursor = 0;
    bool found =
        !script_one_in(&s->in, 4) && engine_list_entries(s->engine, sale, &cursor, &v, 1) == 1;
    return found ? v.user : script_name(&s->in, ID_SIZE_MAX);
}

static struct str pick_returnable(struct script *s)
{
    struct return_view v;
    uint64_t cursor = 0;
    bool found = !script_one_in(&s->in, 4) && engine_list_returns(s->engine, &cursor, &v, 1) == 1;
    return found ? v.payment : script_identifier(&s->in);
}

/* Whether to use a field that came with this format. */
static bool uses(struct script *s, uint32_t format, uint32_t one_in)
{
    return script_one_in(&s->in, one_in) && engine_format(s->engine) >= format;
}

static int64_t pick_time(struct script *s, int64_t from_ms, int64_t to_ms)
{
    int64_t now_ms = engine_time_ms(s->engine);
    return script_number(&s->in, now_ms + from_ms, now_ms + to_ms, TIME_MS_MAX);
}

static struct str pick_by(struct script *s)
{
    return uses(s, 2, 2) ? script_prose(&s->in, BY_SIZE_MAX) : STR_LITERAL("");
}

static uint64_t pick_version(struct reader *in)
{
    return script_one_in(in, 8) ? fuzz_below(in, 4) : COMMAND_VERSION_ANY;
}

static uint32_t pick_quantity(struct reader *in)
{
    return (uint32_t)script_number(in, 1, 3, QUANTITY_MAX);
}

/* ---- sales ---- */

void script_parts(struct script *s, uint32_t first, struct sku_parts *parts)
{
    struct reader *in = &s->in;
    if (engine_format(s->engine) < 5 || !script_one_in(in, 2)) {
        return;
    }
    parts->count = (uint32_t)script_number(in, 1, 2, SKU_PARTS_MAX);
    for (uint32_t i = 0; i < parts->count; i++) {
        parts->items[i].sku =
            script_one_in(in, 16) ? script_sku(in) : script_sku_at(i == 0 ? 0 : first + i - 1);
        parts->items[i].quantity = (uint32_t)script_number(in, 1, 2, PART_QUANTITY_MAX);
    }
}

static void make_offers(struct reader *in, struct command_sale *d)
{
    int64_t price = script_one_in(in, 8) ? 0 : script_number(in, 100, 400, UNIT_PRICE_MAX);
    uint32_t allowance = (uint32_t)script_number(in, 0, 2, UINT32_MAX);
    uint32_t first = script_one_in(in, 8) ? 1 : 0;
    d->offers_count = script_one_in(in, 4) ? 2 : ORDER_LINES_MAX + 1;
    for (uint32_t i = 0; i < d->offers_count; i++) {
        d->offers[i] = (struct command_offer){script_sku_at(first + i), i == 1 ? price / 2 : price,
                                              i == 1 ? 2 : QUANTITY_MAX, i == 0 ? allowance : 0};
    }
}

static void make_later_sale_options(struct script *s, struct command_sale *d)
{
    struct reader *in = &s->in;
    d->draft = uses(s, 2, 16);
    d->rehearsal = uses(s, 2, 3);
    d->figures_hidden = uses(s, 2, 4);
    d->reopen = uses(s, 2, 2);
    d->open_to_all_ms = uses(s, 2, 8) ? pick_time(s, 0, 2000) : 0;
    d->by = pick_by(s);
    d->granted_by = uses(s, 3, 4) ? (uint8_t)(1 + fuzz_below(in, GRANTED_BY_MAX)) : 0;
#define CHOOSE(kind, member, flag, heading, since, min, max, about)                                \
    if (engine_format(s->engine) >= (since) && script_one_in(in, 2)) {                             \
        d->member = (SALE_TYPE_##kind)script_number(in, min, min, max);                            \
    }
    SALE_LATER_OPTIONS(CHOOSE)
#undef CHOOSE
    if (uses(s, 2, 2)) {
        d->allocation = (uint8_t)(1 + fuzz_below(in, ALLOCATION_MAX));
        d->line_payment_timeout_ms = (uint64_t)script_number(in, 0, 1000, DURATION_MS_MAX);
    }
    if (d->allocation == ALLOCATION_DRAW) {
        d->draws_ms = pick_time(s, 0, 250);
        d->draw_source = script_name(in, DRAW_TEXT_SIZE_MAX);
    }
    d->claims.count = uses(s, 2, 8) ? SALE_CLAIMS_MAX : 0;
    for (uint32_t i = 0; i < d->claims.count; i++) {
        d->claims.items[i].name = i == 0 ? script_name(in, CLAIM_SIZE_MAX) : script_sku_at(i);
    }
}

static void make_sale(struct script *s, struct command_sale *d)
{
    struct reader *in = &s->in;
    d->id = script_sale(in);
    d->title = script_prose(in, TITLE_SIZE_MAX);
    d->expected_version = pick_version(in);
    memcpy(d->currency, script_one_in(in, 16) ? "USD" : "EUR", sizeof d->currency);
    d->opens_ms = script_one_in(in, 8) ? pick_time(s, 0, 250) : 0;
    d->closes_ms = pick_time(s, 1000, 60000);
    d->eligibility_closes_ms = script_one_in(in, 8) ? pick_time(s, 0, 500) : 0;
    d->payment_timeout_ms = (uint64_t)script_number(in, 200, 2000, DURATION_MS_MAX);
    d->late_payment = (uint8_t)fuzz_below(in, 2);
    d->eligibility_required = script_one_in(in, 8);
    d->orders_per_user_max = script_one_in(in, 4) ? 1 + fuzz_below(in, 3) : UINT32_MAX;
    d->units_per_user_max = script_one_in(in, 8) ? 1 + fuzz_below(in, 8) : 0;
    d->eligibility_limit = fuzz_below(in, 4);
    d->eligibility_ratio_permille =
        script_one_in(in, 8) ? (uint32_t)script_number(in, 1, 250, UINT32_MAX) : 0;
    d->strikes_max = fuzz_below(in, 4);
    d->denial_ms = (uint64_t)script_number(in, 0, 1000, DURATION_MS_MAX);
    make_offers(in, d);
    make_later_sale_options(s, d);
}

static void make_page(struct reader *in, struct command *c)
{
    struct sale_page *page = &c->page_set.page;
    c->page_set.sale = script_one_in(in, 4) ? STR_LITERAL("") : script_sale(in);
    page->named = ~(uint32_t)reader_u16(in) & ((1u << PAGE_FIELD_COUNT) - 1);
    struct reader same = *in; /* one choice for all fields, so that all can be at their longest */
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        *in = same;
        page->texts[i] = script_prose(in, page_rules[i].size_max);
    }
}

/* ---- orders ---- */

static uint8_t make_lines(struct reader *in, struct command_line lines[static ORDER_LINES_MAX])
{
    bool full = script_one_in(in, 4);
    uint8_t count = full ? ORDER_LINES_MAX : script_one_in(in, 4) ? 2 : 1;
    uint32_t quantity = pick_quantity(in);
    for (uint32_t i = 0; i < count; i++) {
        lines[i] =
            (struct command_line){full ? script_sku_at(i) : script_sku(in), full ? 1 : quantity};
    }
    return count;
}

/* Some of the units of an order, or all of them. */
static uint8_t make_part(struct reader *in, const struct order_view *o,
                         struct command_line lines[static ORDER_LINES_MAX])
{
    if (o->lines_count == 0 || script_one_in(in, 8)) {
        return make_lines(in, lines);
    }
    uint8_t count = (uint8_t)(1 + fuzz_below(in, o->lines_count));
    for (uint32_t i = 0; i < count; i++) {
        lines[i] = (struct command_line){o->lines[count - 1 - i].sku, 1};
    }
    return count;
}

static void make_texts(struct script *s, struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        if (uses(s, order_text_rules[i].format, 2)) {
            texts[i] = script_name(&s->in, order_text_rules[i].size_max);
        }
    }
}

static struct command_price make_price(struct script *s)
{
    bool agreed = uses(s, 2, 8);
    return (struct command_price){agreed, agreed ? script_number(&s->in, 0, 2000, INT64_MAX) : 0};
}

/* Charges and discounts; the list may be empty. */
static void make_extras(struct reader *in, struct extras *x)
{
    x->count = (uint32_t)script_number(in, 0, 3, EXTRAS_MAX);
    for (uint32_t i = 0; i < x->count; i++) {
        int64_t amount = script_number(in, 0, 200, EXTRA_AMOUNT_MAX);
        x->items[i].label = script_name(in, EXTRA_LABEL_SIZE_MAX);
        x->items[i].amount = script_one_in(in, 2) ? -amount : amount;
    }
}

/* Whether a command gets extras. Scripts of older formats spend no byte on it. */
static bool uses_extras(struct script *s)
{
    return engine_format(s->engine) >= 5 && script_one_in(&s->in, 2);
}

static struct str pick_owner(struct reader *in, const struct order_view *o)
{
    return script_one_in(in, 2) ? o->user : script_name_or_none(in, ID_SIZE_MAX);
}

static void make_order(struct script *s, struct command_order *o)
{
    o->sale = script_sale(&s->in);
    o->user = script_name(&s->in, ID_SIZE_MAX);
    o->lines_count = make_lines(&s->in, o->lines);
    o->or_line = uses(s, 2, 2) && o->lines_count == 1;
    o->price = make_price(s);
    make_texts(s, o->texts);
    if (!o->or_line && uses_extras(s)) {
        make_extras(&s->in, &o->extras);
    }
}

static void make_exchange(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct order_view o = pick_order(s);
    bool hand_over = script_one_in(in, 3);
    c->order_exchange.order = o.id;
    c->order_exchange.user = hand_over ? script_name(in, ID_SIZE_MAX) : STR_LITERAL("");
    c->order_exchange.waive_difference = script_one_in(in, 2);
    c->order_exchange.restock = !script_one_in(in, 3);
    c->order_exchange.by = pick_by(s);
    if (!hand_over || script_one_in(in, 2)) {
        c->order_exchange.lines_count = script_one_in(in, 2)
                                            ? make_part(in, &o, c->order_exchange.lines)
                                            : make_lines(in, c->order_exchange.lines);
    }
}

static void make_refund(struct script *s, struct command *c)
{
    struct order_view o = pick_order(s);
    c->order_refund.order = o.id;
    c->order_refund.reason = script_prose(&s->in, REASON_SIZE_MAX);
    c->order_refund.by = pick_by(s);
    if (uses(s, 2, 4)) {
        c->order_refund.amount = script_number(&s->in, 1, 250, INT64_MAX);
        return;
    }
    c->order_refund.restock = script_one_in(&s->in, 2);
    c->order_refund.lines_count = uses(s, 2, 2) ? make_part(&s->in, &o, c->order_refund.lines) : 0;
}

static void make_order_change(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct order_view o = pick_order(s);
    if (c->kind == COMMAND_ORDER_CANCEL) {
        c->order_cancel.order = o.id;
        c->order_cancel.user = pick_owner(in, &o);
        c->order_cancel.lines_count = uses(s, 2, 2) ? make_part(in, &o, c->order_cancel.lines) : 0;
    } else if (c->kind == COMMAND_ORDER_REPLACE) {
        c->order_replace.order = o.id;
        c->order_replace.user = pick_owner(in, &o);
        c->order_replace.lines_count = make_lines(in, c->order_replace.lines);
        c->order_replace.price = make_price(s);
        make_texts(s, c->order_replace.texts);
    } else if (c->kind == COMMAND_ORDER_EXTEND) {
        bool until = script_one_in(in, 2);
        c->order_extend.order = o.id;
        c->order_extend.pay_by_ms = until ? pick_time(s, 0, 5000) : 0;
        c->order_extend.extend_ms =
            until ? 0 : (uint64_t)script_number(in, 1, 1000, DURATION_MS_MAX);
    } else if (c->kind == COMMAND_ORDER_REFERENCE) {
        c->order_reference.order = o.id;
        c->order_reference.reference = script_name_or_none(in, REFERENCE_SIZE_MAX);
    } else {
        c->order_describe.order = o.id;
        c->order_describe.given = 1 + fuzz_below(in, (1u << ORDER_TEXT_COUNT) - 1);
        make_texts(s, c->order_describe.texts);
        c->order_describe.sets_extras = uses_extras(s);
        if (c->order_describe.sets_extras) {
            make_extras(in, &c->order_describe.extras);
        }
    }
}

/* Mostly the order as it left memory; sometimes its row was deleted, or changed by hand. */
static void make_recall(struct script *s, struct command_recall *recall)
{
    recall->order = pick_order(s);
    recall->read_index = script_one_in(&s->in, 8) ? 1 : engine_index(s->engine);
    if (recall->order.lines_count > 0 && script_one_in(&s->in, 8)) {
        recall->order.status = (enum order_status)fuzz_below(&s->in, ORDER_REFUNDED + 1);
    }
    /* Formats 2 to 4 keep the payment of such a row, which engine_check reports. They are final. */
    bool unpaid = recall->order.status == ORDER_EXPIRED || recall->order.status == ORDER_CANCELLED;
    if (unpaid && engine_format(s->engine) < 5) {
        recall->order.payment = STR_LITERAL("");
    }
}

/* ---- payments ---- */

/* Mostly all of an amount; else a part of it, or any number. */
static int64_t pick_amount(struct reader *in, int64_t amount, uint32_t other_one_in)
{
    return !script_one_in(in, other_one_in) ? amount
           : script_one_in(in, 2)           ? script_number(in, 0, 250, INT64_MAX)
                                            : amount / (2 + fuzz_below(in, 3));
}

static struct str pick_payment(struct reader *in, const struct order_view *o)
{
    return o->payment.len > 0 && !script_one_in(in, 4) ? o->payment : script_identifier(in);
}

static void make_payment(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct order_view o = pick_order(s);
    c->scope = script_one_in(in, 32) ? c->scope : STR_LITERAL("pay");
    c->key = pick_payment(in, &o);
    c->payment.order = o.id;
    c->payment.amount = pick_amount(in, o.amount, 6);
    memcpy(c->payment.currency, script_one_in(in, 16) ? "XXX" : o.currency, sizeof o.currency);
    if (c->kind == COMMAND_PAYMENT_REPORT) {
        c->payment.order = script_one_in(in, 8) ? 0 : o.id;
        c->payment.paid_ms = script_one_in(in, 2) ? pick_time(s, -1000, 0) : 0;
        c->payment.event = script_one_in(in, 2) ? script_identifier(in) : STR_LITERAL("");
        c->payment.unreadable = script_prose(in, KEY_SIZE_MAX);
        c->payment.has_extras = uses_extras(s);
    }
    if (c->payment.has_extras) { /* which mostly add up */
        make_extras(in, &c->payment.extras);
        int64_t total = o.amount - extras_sum(&o.extras) + extras_sum(&c->payment.extras);
        c->payment.amount = total < 0 || script_one_in(in, 6) ? c->payment.amount : total;
    }
}

static void make_payment_progress(struct script *s, struct command *c)
{
    struct order_view o = pick_order(s);
    c->payment_progress.order = o.id;
    c->payment_progress.payment = pick_payment(&s->in, &o);
    c->payment_progress.failed = script_one_in(&s->in, 3);
}

static void make_payment_refund(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct order_view o = pick_order(s);
    c->payment_refunded.payment = pick_payment(in, &o);
    c->payment_refunded.order = script_one_in(in, 2) ? 0 : o.id;
    c->payment_refunded.amount = pick_amount(in, o.amount, 2);
    memcpy(c->payment_refunded.currency, script_one_in(in, 16) ? "XXX" : o.currency,
           sizeof o.currency);
    c->payment_refunded.reason = script_prose(in, REASON_SIZE_MAX);
    c->payment_refunded.as_of_ms = uses(s, 3, 2) ? pick_time(s, -100, 100) : 0;
}

/* ---- the rest ---- */

static void make_stock_change(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct str sku = script_sku(in), reason = script_prose(in, REASON_SIZE_MAX), by = pick_by(s);
    int64_t units = script_number(in, 1, 12, STOCK_MAX);
    if (c->kind == COMMAND_STOCK_ADJUST) {
        *c = (struct command){
            c->kind, c->scope, c->key,
            .stock_adjust = {sku, reason, script_one_in(in, 3) ? -units : units, by}};
    } else if (c->kind == COMMAND_STOCK_COUNT) {
        *c = (struct command){
            c->kind, c->scope, c->key,
            .stock_count = {sku, reason, by, units - 1, script_number(in, -1, 1, STOCK_MAX)}};
    } else {
        *c = (struct command){c->kind, c->scope, c->key,
                              .stock_write_off = {sku, reason, by, units}};
    }
}

static void make_lease(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    struct lease_view held = {.owner = script_name(in, ID_SIZE_MAX), .token = 1};
    c->lease.name = script_sale(in);
    if (!script_one_in(in, 4)) {
        (void)engine_get_lease(s->engine, c->lease.name, &held);
    }
    c->lease.owner = held.owner;
    c->lease.token = c->kind == COMMAND_LEASE_ACQUIRE ? 0 : held.token;
    c->lease.ttl_ms = c->kind == COMMAND_LEASE_RELEASE
                          ? 0
                          : (uint64_t)script_number(in, 1, 9000, DURATION_MS_MAX);
}

/* Mostly of all events; sometimes of fewer, even fewer than before. */
static void make_ack(struct script *s, struct command *c)
{
    uint64_t last = engine_events_next(s->engine) - 1;
    uint64_t back = script_one_in(&s->in, 2) ? fuzz_below(&s->in, 32) : 0;
    c->persist_ack.count = script_one_in(&s->in, 8) ? 1 : engine_shards(s->engine);
    for (uint32_t i = 0; i < c->persist_ack.count; i++) {
        c->persist_ack.acks[i] = (struct command_ack){i, back < last ? last - back : 0};
    }
}

static void make_note(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    c->note.action = (uint8_t)script_number(in, 1, 200, UINT8_MAX);
    c->note.outcome = reader_u8(in);
    c->note.about = script_prose(in, KEY_SIZE_MAX);
    c->note.user = script_name_or_none(in, ID_SIZE_MAX);
    c->note.reason = script_prose(in, REASON_SIZE_MAX);
    c->note.order = pick_order(s).id;
    c->note.amount = script_number(in, -9, 9, INT64_MAX);
}

/* The compiler warns of a kind that is missing here. */
static void make_body(struct script *s, struct command *c)
{
    struct reader *in = &s->in;
    switch (c->kind) {
    case COMMAND_INIT: /* refused: a second one */
        c->init.shards = 1;
        engine_get_limits(s->engine, &c->init.limits);
        return;
    case COMMAND_SKU_PUT:
        c->sku_put.sku = script_sku(in);
        c->sku_put.title = script_prose(in, TITLE_SIZE_MAX);
        c->sku_put.expected_version = pick_version(in);
        c->sku_put.sets_low_units = uses(s, 2, 2);
        c->sku_put.low_units = c->sku_put.sets_low_units ? script_number(in, 0, 9, STOCK_MAX) : 0;
        script_parts(s, 3, &c->sku_put.parts);
        return;
    case COMMAND_STOCK_ADJUST:
    case COMMAND_STOCK_COUNT:
    case COMMAND_STOCK_WRITE_OFF:
        make_stock_change(s, c);
        return;
    case COMMAND_SALE_PUT:
        make_sale(s, &c->sale_put);
        return;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
    case COMMAND_SALE_CLEAR:
        c->sale_control.sale = script_sale(in);
        c->sale_control.expected_version = pick_version(in);
        c->sale_control.by = pick_by(s);
        return;
    case COMMAND_SALE_DRAW:
        c->sale_draw.sale = script_sale(in);
        c->sale_draw.value = script_name(in, DRAW_TEXT_SIZE_MAX);
        c->sale_draw.by = pick_by(s);
        return;
    case COMMAND_ORDER_EXCHANGE:
        make_exchange(s, c);
        return;
    case COMMAND_PAYMENT_PROGRESS:
        make_payment_progress(s, c);
        return;
    case COMMAND_PAGE_SET:
        make_page(in, c);
        return;
    case COMMAND_ELIGIBILITY_GRANT:
        c->eligibility.use_by_ms = uses(s, 2, 2) ? pick_time(s, 0, 2000) : 0;
        __attribute__((fallthrough));
    case COMMAND_ELIGIBILITY_REVOKE:
        c->eligibility.sale = script_sale(in);
        c->eligibility.user = c->kind == COMMAND_ELIGIBILITY_GRANT
                                  ? script_name(in, ID_SIZE_MAX)
                                  : pick_eligible(s, c->eligibility.sale);
        return;
    case COMMAND_LINE_ENTER:
        c->line.wish.sku = script_sku(in);
        c->line.wish.quantity = pick_quantity(in);
        __attribute__((fallthrough));
    case COMMAND_LINE_LEAVE:
        c->line.sale = script_sale(in);
        c->line.user = c->kind == COMMAND_LINE_ENTER ? script_name(in, ID_SIZE_MAX)
                                                     : pick_waiting(s, c->line.sale);
        return;
    case COMMAND_ORDER_PLACE:
        make_order(s, &c->order_place);
        return;
    case COMMAND_ORDER_CANCEL:
    case COMMAND_ORDER_REPLACE:
    case COMMAND_ORDER_EXTEND:
    case COMMAND_ORDER_REFERENCE:
    case COMMAND_ORDER_DESCRIBE:
        make_order_change(s, c);
        return;
    case COMMAND_ORDER_REFUND:
        make_refund(s, c);
        return;
    case COMMAND_ORDER_RECALL:
        make_recall(s, &c->order_recall);
        return;
    case COMMAND_ORDERS_PRUNE:
        c->orders_prune.before_index = 1 + fuzz_below(in, 16);
        return;
    case COMMAND_PAYMENT_APPLY:
    case COMMAND_PAYMENT_REPORT:
        make_payment(s, c);
        return;
    case COMMAND_PAYMENT_REFUNDED:
        make_payment_refund(s, c);
        return;
    case COMMAND_PAYMENT_RETURNED:
        c->payment_returned.payment = pick_returnable(s);
        c->payment_returned.by = script_one_in(in, 2) ? script_identifier(in) : STR_LITERAL("");
        return;
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        make_lease(s, c);
        return;
    case COMMAND_DENY_PUT:
        c->deny.reason = script_prose(in, REASON_SIZE_MAX);
        c->deny.until_ms = script_one_in(in, 4) ? 0 : pick_time(s, 0, 2000);
        __attribute__((fallthrough));
    case COMMAND_DENY_REMOVE:
        c->deny.user = script_name(in, ID_SIZE_MAX);
        return;
    case COMMAND_PERSIST_ACK:
        make_ack(s, c);
        return;
    case COMMAND_DIGEST_MARK:
        return;
    case COMMAND_FORMAT_RAISE:
        c->format_raise.format =
            FORMAT_INITIAL + 1 + fuzz_below(in, FORMAT_NEWEST - FORMAT_INITIAL);
        return;
    case COMMAND_LIMITS_RAISE:
        engine_get_limits(s->engine, &c->limits_raise);
        for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_RAISABLE_MAX; i++) {
            command_limits_set(&c->limits_raise, i,
                               command_limits_get(&c->limits_raise, i) + fuzz_below(in, 3));
        }
        return;
    case COMMAND_DATABASE_SET:
        c->database_set.none = script_one_in(in, 2);
        return;
    case COMMAND_NOTE:
        make_note(s, c);
        return;
    case COMMAND_CREDENTIAL_REVOKE:
        c->credential_revoke.name = script_credential(in);
        return;
    case COMMAND_AUTHOR_ERASE:
        c->author_erase.person = script_name(in, BY_SIZE_MAX);
        c->author_erase.pseudonym = script_name(in, BY_SIZE_MAX);
        c->author_erase.as = (uint8_t)(1 + fuzz_below(in, PERSON_STAFF | PERSON_BUYER));
        return;
    }
}

void script_command(struct script *s, enum command_kind kind, struct command *c)
{
    struct reader *in = &s->in;
    memset(c, 0, sizeof *c);
    c->kind = kind;
    c->scope = script_scope(in);
    if (script_one_in(in, 8)) {
        c->key = script_identifier(in); /* perhaps one that was used */
    } else if (!script_one_in(in, command_kind_is(kind, KIND_MOVES_STOCK) ? 16 : 2)) {
        snprintf(s->key, sizeof s->key, "k%u", ++s->keys);
        c->key = str_from(s->key);
    }
    make_body(s, c);
    if (command_kind_is(kind, KIND_TAKES_PART) && uses(s, 2, 8)) {
        c->claims_version = 1 + fuzz_below(in, 3);
    }
    if (command_kind_is(kind, KIND_TAKES_CONDITION) && uses(s, 3, 8)) {
        c->if_version =
            script_one_in(in, 2) ? COMMAND_IF_PRESENT - fuzz_below(in, 2) : 1 + fuzz_below(in, 3);
    }
    if (uses(s, 4, 2)) {
        c->author.credential = script_one_in(in, 8) ? STR_LITERAL("") : script_credential(in);
        c->author.person = script_name_or_none(in, BY_SIZE_MAX);
        c->author.from = script_name(in, AUTHOR_FROM_SIZE_MAX);
    }
}
