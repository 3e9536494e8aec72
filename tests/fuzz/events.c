/* See events.h. */
#include "tests/fuzz/events.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "engine/views.h"
#include "proto/record/order_id.h"
#include "tests/fuzz/fuzz.h"

/* Ids of payments, names of API keys. */
static struct str identifier(struct reader *r)
{
    static const char *const identifiers[] = {"a", "evt_2", "key:3@x", "Z", "s|t", "u~5"};
    return str_from(identifiers[reader_u8(r) % ARRAY_COUNT(identifiers)]);
}

/* Ids of SKUs, sales and users, references of orders. */
static struct str name(struct reader *r)
{
    static const char *const names[] = {"a",
                                        "sku-2",
                                        "user:3@x",
                                        "s/t 100%",
                                        "Ann's",
                                        "back\\'\"",
                                        "\xC3\xBC\xE2\x82\xAC",
                                        "\xF0\x9F\x8E\xAB"};
    return str_from(names[reader_u8(r) % ARRAY_COUNT(names)]);
}

static struct str prose(struct reader *r, uint32_t size_max)
{
    struct str s = fuzz_str(r, reader_u8(r) % (size_max + 1u));
    return str_is_utf8(s) ? s : STR_LITERAL("\xC3\xBC '); \"\\\n\x01");
}

static int64_t some_time(struct reader *r)
{
    return (int64_t)(reader_u64(r) % TIME_MS_MAX);
}

/* What formats 5, 6 and 8 add. */
static void make_total(struct reader *r, struct event_view *e)
{
    struct order_view *o = &e->order;
    e->has_extras = reader_u8(r) % 4 != 0;
    o->payment_pending = o->status == ORDER_PENDING_PAYMENT && reader_u8(r) % 2 == 0;
    o->paid_with = e->has_extras && o->status == ORDER_PAID ? reader_u8(r) % 4 : 0;
    o->extras_version = e->has_extras && o->version % 2 == 0 ? o->version : 0;
    o->exchanges_closed = reader_u8(r) % 4 == 1;
    o->goodwill_amount = e->has_extras && o->status == ORDER_PAID ? o->version : 0;
    o->strike_id = e->has_extras && o->status == ORDER_EXPIRED ? o->version : 0;
    o->extras.count = e->has_extras ? reader_u8(r) % (EXTRAS_MAX + 1) : 0;
    for (uint32_t i = 0; i < o->extras.count; i++) {
        o->extras.items[i].label = prose(r, EXTRA_LABEL_SIZE_MAX);
        o->extras.items[i].amount = (int64_t)reader_u32(r) - INT32_MAX;
    }
}

/* False: the order cannot have this event now. */
static bool make_order(struct reader *r, struct events *m, struct event_view *e,
                       enum order_status status)
{
    unsigned which = reader_u8(r) % EVENTS_ORDERS_MAX;
    struct events_order *known = &m->orders[which];
    bool placed = e->kind == EVENT_ORDER_PLACED || e->kind == EVENT_ORDER_EXCHANGE_PLACED;
    if (known->done || (placed && known->version != 0)) {
        return false;
    }
    known->version = placed ? 1 : (known->version != 0 ? known->version : 1) + 1;
    known->placed |= placed;
    known->updated |= e->kind == EVENT_ORDER_UPDATED || e->kind == EVENT_ORDER_EXCHANGED;
    known->done = e->kind == EVENT_ORDER_REFUNDED;
    known->refunded |= known->done || e->kind == EVENT_ORDER_PARTIALLY_REFUNDED ||
                       e->kind == EVENT_ORDER_EXCHANGED;
    e->shard = which % 4;
    e->version = known->version;
    e->status = status;
    e->rehearsal = reader_u8(r) % 4 == 0;
    struct order_view *o = &e->order;
    *o = (struct order_view){.id = order_id_make(100 + which, which, which % 4),
                             .status = status,
                             .version = e->version,
                             .sale = e->sale,
                             .user = e->user,
                             .amount = (int64_t)reader_u32(r),
                             .created_ms = some_time(r),
                             .pay_by_ms = some_time(r),
                             .created_index = 100 + which,
                             .currency = "EUR",
                             .rehearsal = e->rehearsal,
                             .lines_count = 1 + reader_u8(r) % ORDER_LINES_MAX};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        o->lines[i] = (struct line_view){.sku = name(r)};
        o->lines[i].quantity = 1 + reader_u16(r);
        o->lines[i].unit_price = (int64_t)reader_u32(r);
    }
    if (reader_u8(r) % 4 == 0) {
        o->reference = name(r);
        o->replaces = reader_u32(r);
        o->replaced_by = reader_u32(r);
    }
    known->updated |= e->kind == EVENT_ORDER_CANCELLED && o->replaced_by != 0;
    if (reader_u8(r) % 3 == 1) {
        make_total(r, e);
    }
    if (e->kind != EVENT_PAYMENT_REJECTED) {
        known->total = e->has_extras || o->payment_pending;
    }
    return true;
}

static void make_payment(struct reader *r, struct events *m, struct event_view *e)
{
    e->payment = identifier(r);
    e->amount = (int64_t)reader_u32(r);
    memcpy(e->currency, "USD", 4);
    e->paid_ms = reader_u8(r) % 2 == 0 ? some_time(r) : 0;
    e->note = reader_u8(r) % 2 == 0 ? identifier(r) : STR_LITERAL("");
    e->unreadable = reader_u8(r) % 4 == 0 ? prose(r, KEY_SIZE_MAX) : STR_LITERAL("");
    if (e->kind == EVENT_PAYMENT_RETURNED) {
        m->calls[CALL_RETURN_PAYMENT]++;
    } else if (e->kind == EVENT_PAYMENT_PARTIALLY_RETURNED) {
        m->calls[CALL_RETURN_PART]++;
    } else if (e->unreadable.len > 0) {
        m->calls[CALL_KEEP_UNREADABLE]++;
    }
}

/* Of a payment that no order took. */
static void make_returnable(struct reader *r, struct events *m, struct event_view *e)
{
    e->sale = e->user = STR_LITERAL("");
    e->reason = STR_LITERAL("NOT_FOUND");
    e->payment_order = reader_u8(r) % 2 == 0 ? order_id_make(7, 0, 0) : 0;
    bool back = e->kind != EVENT_PAYMENT_UNMATCHED;
    e->reported = back ? 1 + reader_u32(r) : 0;
    e->refund.amount = back ? (int64_t)reader_u32(r) - (int64_t)reader_u32(r) : 0;
    e->refund.total_amount = back ? (int64_t)reader_u32(r) : 0;
    make_payment(r, m, e);
}

static void make_refund(struct reader *r, struct event_view *e)
{
    e->reason = prose(r, REASON_SIZE_MAX);
    e->by = identifier(r);
    e->restocked = reader_u8(r) % 2 == 0;
    e->refund.amount = e->refund.total_amount = (int64_t)reader_u32(r);
    for (uint32_t i = 0; i < e->order.lines_count; i++) {
        e->refund.total_quantity[i] = reader_u8(r);
        e->refund.quantity[i] = (int32_t)e->refund.total_quantity[i] - 8;
    }
}

static bool make_shipment(struct reader *r, struct events *m, struct event_view *e)
{
    if (!make_order(r, m, e, ORDER_PAID)) {
        return false;
    }
    e->shipment = e->kind == EVENT_ORDER_SHIPPED     ? SHIPMENT_SHIP
                  : e->kind == EVENT_ORDER_UNSHIPPED ? SHIPMENT_UNSHIP
                                                     : SHIPMENT_IMPORT;
    e->by = identifier(r);
    for (uint32_t i = 0; i < e->order.lines_count; i++) {
        int32_t units = i == 0 ? 1 : reader_u8(r);
        e->refund.quantity[i] = e->shipment == SHIPMENT_UNSHIP ? -units : units;
        e->refund.total_quantity[i] = reader_u16(r);
    }
    m->calls[CALL_PUT_SHIPMENTS] = 1; /* one for all */
    return true;
}

static void make_stock(struct reader *r, struct event_view *e)
{
    e->sale = e->user = STR_LITERAL("");
    e->stock = (struct stock_change_view){.sku = name(r),
                                          .by = STR_LITERAL(""),
                                          .reason = STR_LITERAL(""),
                                          .received = (int64_t)reader_u32(r),
                                          .available = (int64_t)reader_u32(r) - INT32_MAX,
                                          .sold = (int64_t)reader_u32(r)};
    if (e->kind == EVENT_STOCK_CHANGED) { /* an entry of the ledger */
        e->stock.kind = (enum stock_change_kind)(STOCK_ADJUSTMENT + reader_u8(r) % STOCK_REFUND);
        e->stock.order = e->stock.kind == STOCK_REFUND ? order_id_make(7, 0, 0) : 0;
        e->stock.change = (int64_t)reader_u64(r);
        e->stock.by = prose(r, BY_SIZE_MAX);
        e->stock.reason = prose(r, REASON_SIZE_MAX);
    }
}

/* before, after: for the terms, SALE_TERMS_MAX each, all 0. */
static void make_sale_change(struct reader *r, struct events *m, struct event_view *e,
                             int64_t *before, int64_t *after)
{
    m->calls[CALL_KEEP_SALE_CHANGE]++;
    bool offer = reader_u8(r) % 2 == 0;
    e->user = STR_LITERAL("");
    e->by = identifier(r);
    e->version = 1 + reader_u32(r);
    for (unsigned i = reader_u8(r) % 8; i > 0; i--) {
        unsigned term = reader_u8(r) % SALE_TERMS_MAX;
        before[term] = (int64_t)reader_u32(r);
        after[term] = (int64_t)reader_u32(r);
    }
    before[TERM_CURRENCY] = 'E' << 16 | 'U' << 8 | 'R';
    after[TERM_CURRENCY] = 'U' << 16 | 'S' << 8 | 'D';
    bool existed = reader_u8(r) % 2 == 0;
    e->sale_change = (struct sale_change_view){
        .existed = existed, .exists = !offer || !existed, .before = before, .after = after};
    if (offer) {
        e->sale_change.sku = name(r);
    } else {
        e->sale_change.title_before = existed ? prose(r, TITLE_SIZE_MAX) : STR_LITERAL("");
        e->sale_change.title_after = prose(r, TITLE_SIZE_MAX);
        if (reader_u8(r) % 4 == 0) {
            e->sale_change.claims_after =
                (struct command_claims){1, {{name(r), reader_u8(r) % 2 == 0 ? 0 : 600000}}};
        }
    }
}

/* What the event of this kind has besides; false: it cannot be. */
static bool make_rest(struct reader *r, struct events *m, struct event_view *e, int64_t *before,
                      int64_t *after)
{
    switch (e->kind) {
    case EVENT_ORDER_PLACED:
    case EVENT_ORDER_UPDATED:
        return make_order(r, m, e, ORDER_PENDING_PAYMENT);
    case EVENT_ORDER_EXCHANGE_PLACED:
        return make_order(r, m, e, ORDER_PAID);
    case EVENT_ORDER_EXPIRED:
        return make_order(r, m, e, ORDER_EXPIRED);
    case EVENT_ORDER_CANCELLED:
        e->by = reader_u8(r) % 2 == 0 ? identifier(r) : STR_LITERAL("");
        return make_order(r, m, e, ORDER_CANCELLED);
    case EVENT_ORDER_PAID:
        if (!make_order(r, m, e, ORDER_PAID)) {
            return false;
        }
        if (reader_u8(r) % 4 != 0) { /* else it was free */
            make_payment(r, m, e);
        }
        return true;
    case EVENT_ORDER_REFUND_DUE:
    case EVENT_PAYMENT_REJECTED:
        if (!make_order(r, m, e,
                        e->kind == EVENT_ORDER_REFUND_DUE ? ORDER_REFUND_DUE : ORDER_CANCELLED)) {
            return false;
        }
        make_payment(r, m, e);
        e->reason = e->kind == EVENT_PAYMENT_REJECTED ? STR_LITERAL("LATE") : STR_LITERAL("");
        return true;
    case EVENT_ORDER_EXCHANGED:
    case EVENT_ORDER_REFUNDED:
    case EVENT_ORDER_PARTIALLY_REFUNDED:
        if (!make_order(r, m, e, e->kind == EVENT_ORDER_REFUNDED ? ORDER_REFUNDED : ORDER_PAID)) {
            return false;
        }
        make_refund(r, e);
        return true;
    case EVENT_ORDER_SHIPPED:
    case EVENT_ORDER_UNSHIPPED:
    case EVENT_ORDER_SHIPMENT_IMPORTED:
        return make_shipment(r, m, e);
    case EVENT_STOCK_SHIPMENT_IMPORTED:
        make_stock(r, e);
        e->stock.change = (int64_t)reader_u32(r);
        e->stock.by = prose(r, BY_SIZE_MAX);
        m->calls[CALL_PUT_SHIPMENTS] = 1;
        return true;
    case EVENT_ELIGIBILITY_GRANTED:
        e->use_by_ms = reader_u8(r) % 2 == 0 ? some_time(r) : 0;
        return true;
    case EVENT_ELIGIBILITY_REVOKED:
        e->lapsed = reader_u8(r) % 2 == 0;
        return true;
    case EVENT_PAYMENT_UNMATCHED:
    case EVENT_PAYMENT_RETURNED:
    case EVENT_PAYMENT_PARTIALLY_RETURNED:
        make_returnable(r, m, e);
        return true;
    case EVENT_STOCK_CHANGED:
    case EVENT_STOCK_SOLD_OUT:
    case EVENT_STOCK_AVAILABLE:
    case EVENT_STOCK_LOW:
        make_stock(r, e);
        return true;
    case EVENT_SALE_CHANGED:
        make_sale_change(r, m, e, before, after);
        return true;
    }
    CHECK_UNREACHABLE();
}

static void make_event(struct reader *r, struct events *m)
{
    int64_t before[SALE_TERMS_MAX] = {0}, after[SALE_TERMS_MAX] = {0};
    struct event_view e = {.kind = (enum event_kind)(1 + reader_u8(r) % EVENT_KIND_MAX),
                           .sequence = m->count + 1,
                           .index = 1 + reader_u32(r),
                           .time_ms = some_time(r),
                           .sale = name(r),
                           .user = name(r)};
    if (!make_rest(r, m, &e, before, after)) {
        return;
    }
    size_t size = persister_event_write(&e, m->memory[m->count]);
    CHECK(size <= PERSISTER_EVENT_SIZE_MAX);
    m->events[m->count] = (const struct persister_event *)(const void *)m->memory[m->count];
    CHECK(m->events[m->count]->size == size);
    m->count++;
}

static void count_order_calls(struct events *m)
{
    for (int i = 0; i < EVENTS_ORDERS_MAX; i++) {
        const struct events_order *o = &m->orders[i];
        m->calls[CALL_PUT_DETAILS] += o->updated && !o->placed;
        m->calls[CALL_PUT_REFUND] += o->refunded && (o->placed || !o->done);
        m->calls[CALL_PUT_TOTALS] |= o->total && !o->placed; /* one for all */
    }
}

void events_make(struct events *m, struct reader *r)
{
    m->count = 0;
    memset(m->orders, 0, sizeof m->orders);
    memset(m->calls, 0, sizeof m->calls);
    for (int i = 0; i < EVENTS_MAX && !fuzz_done(r); i++) {
        make_event(r, m);
    }
    count_order_calls(m);
}
