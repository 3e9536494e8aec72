/* units: every reserved or sold unit of a part belongs to one order, and what was received follows from the ledger of stock. */
#include "base/check.h"
#include "engine/state/status.h"
#include "tests/sim/books/books.h"

static int64_t units_held(const struct book_order *o)
{
    int64_t units = 0;
    for (uint32_t i = 0; o->status == ORDER_PAID && i < o->lines_count; i++) {
        units += o->lines[i].held;
    }
    return units;
}

/* Adds the units of an order with this status to the stock's figures, or with sign -1 takes them off. */
static void count_parts(struct sim_books *b, const struct book_order *o, enum order_status status,
                        int64_t sign)
{
    for (const struct book_line *l = o->lines; l < o->lines + o->lines_count; l++) {
        for (int part = 0; part < SIM_PLAIN_SKUS; part++) {
            int64_t each = l->kit != NULL ? l->kit->units[part] : l->plain == part;
            b->stock[part].reserved += status == ORDER_PENDING_PAYMENT ? sign * each * l->held : 0;
            b->stock[part].sold += status == ORDER_PAID ? sign * each * l->held : 0;
            b->stock[part].shipped += sign * each * l->shipped;
        }
    }
}

/* The order was paid, or is paid again. */
static void check_given_back(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    bool sold_again = false;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        struct book_line *l = &o->lines[i];
        int64_t units = v->refund.quantity[i];
        l->held -= units;
        BOOKS_REQUIRE(
            b, l->held >= 0 && l->held + v->refund.total_quantity[i] == v->order.lines[i].quantity,
            o->id, "the units that it gave back do not add up");
        BOOKS_REQUIRE(b, l->held == 0 || v->kind == EVENT_ORDER_PARTIALLY_REFUNDED, o->id,
                      "it keeps units after a whole refund or an exchange");
        BOOKS_REQUIRE(b, l->consumed == 0 || units == -l->consumed, o->id,
                      "its money came back, and its units are not sold again");
        BOOKS_REQUIRE(b, units >= 0 || (o->status == ORDER_REFUNDED && !o->restocked), o->id,
                      "units that went on sale count as sold again");
        l->consumed =
            v->kind == EVENT_ORDER_REFUNDED && !v->restocked && b->format >= 5 ? units : 0;
        sold_again = sold_again || units < 0;
        books_count(b, REACHED_KIT_RETURNED, l->kit != NULL && units > 0);
    }
    o->restocked = v->restocked;
    o->restocked_all = v->restocked && v->kind == EVENT_ORDER_REFUNDED && b->format >= 10;
    books_count(b, REACHED_SOLD_AGAIN, sold_again);
    books_count(b, REACHED_SOLD_AGAIN_PAIR, sold_again && o->paid_with != 0);
    books_count(b, REACHED_SOLD_AGAIN_RECALLED, sold_again && o->recalled);
}

/* Only a paid order has shipped units, and no event takes units from it that still count as shipped. */
static void check_shipped(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    bool has_fallen = false;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        struct book_line *l = &o->lines[i];
        if (v->shipment != SHIPMENT_NONE) {
            l->shipped += v->refund.quantity[i];
            has_fallen = has_fallen || v->refund.quantity[i] < 0;
            BOOKS_REQUIRE(b, l->shipped == v->refund.total_quantity[i], o->id,
                          "its shipments do not add up");
        }
        BOOKS_REQUIRE(b, l->shipped <= (v->status == ORDER_PAID ? l->held : 0), o->id,
                      "units that it does not hold count as shipped");
    }
    books_count(b, REACHED_SHIPPED, v->shipment == SHIPMENT_SHIP);
    books_count(b, REACHED_SHIPPED_RECALLED, v->shipment == SHIPMENT_SHIP && o->recalled);
    books_count(b, REACHED_SHIPPED_GIVEN_BACK, has_fallen && v->shipment != SHIPMENT_UNSHIP);
}

void books_take_units(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    count_parts(b, o, o->status, -1);
    if ((books_is_refund(v->kind) || v->kind == EVENT_ORDER_EXCHANGED) &&
        (o->status == ORDER_PAID || v->status == ORDER_PAID)) {
        check_given_back(b, o, v);
    }
    for (uint32_t i = 0; v->status == ORDER_REFUNDED && i < o->lines_count; i++) {
        o->lines[i].held = 0; /* also if its payment was late, and it never held them again */
    }
    for (uint32_t i = 0; v->status == ORDER_REFUND_DUE && i < o->lines_count; i++) {
        /* Its refund may have failed. A corrected report can then still make it paid. */
        o->lines[i].held = v->order.lines[i].quantity;
    }
    check_shipped(b, o, v);
    count_parts(b, o, v->status, 1);
    bool kit = o->status == ORDER_NONE && o->lines[0].kit != NULL;
    books_count(b, REACHED_KIT_ORDERED, kit);
    books_count(b, REACHED_KIT_FROM_LINE, kit && v->order.from_line);
}

/* Whether a recall can have found the order's row to contradict the stock. The simulated database never presents a row as missing
 * or outdated, so that takes an import which has counted unshipped units of one of its parts as shipped. */
static bool row_may_contradict(const struct sim_books *b, const struct book_order *o)
{
    for (const struct book_line *l = o->lines; l < o->lines + o->lines_count; l++) {
        for (int part = 0; part < SIM_PLAIN_SKUS; part++) {
            bool has_part = l->kit != NULL ? l->kit->units[part] > 0 : l->plain == part;
            if (has_part && b->stock[part].has_import && o->status == ORDER_PAID &&
                l->held > l->shipped) {
                return true;
            }
        }
    }
    return false;
}

/* Only the newest order of a chain holds units. It shares the fate of the money, unless it was pruned or lost, or a
 * rehearsal is being cleared order by order. */
void books_check_chain(struct sim_books *b, const struct engine *e, const struct book_order *o)
{
    const struct book_order *first = o->paid_with != 0 ? books_order(b, o->paid_with) : o;
    if (first->replaced_by == 0 || books_order(b, first->replaced_by)->paid_with == 0) {
        BOOKS_REQUIRE(b, o == first, o->id, "the order with its payment names no exchange");
        return;
    }
    struct book_order *newest = books_order(b, first->replaced_by);
    BOOKS_REQUIRE(b, newest->replaced_by == 0, first->id, "it does not name the newest order");
    for (const struct book_order *at = newest; at != first;) {
        BOOKS_REQUIRE(b, at->paid_with == first->id, at->id, "it is in another order's chain");
        at = books_order(b, at->replaces);
        BOOKS_REQUIRE(b, units_held(at) == 0, at->id, "it was exchanged, and holds units");
    }
    struct order_view in_memory;
    if (engine_order_predates_loss(e, newest->id) && !engine_get_order(e, newest->id, &in_memory) &&
        row_may_contradict(b, newest)) {
        newest->may_be_lost = true;
    }
    BOOKS_REQUIRE(b, first->rehearsal || !first->restocked_all || units_held(newest) == 0,
                  newest->id, "it holds units that a refund of its chain has restocked");
    if (first->rehearsal || engine_may_have_pruned(e, newest->id) || newest->may_be_lost) {
        return;
    }
    bool keeps_fee =
        engine_format(e) >= 6 && newest->status == ORDER_PAID && first->refunded < first->amount;
    BOOKS_REQUIRE(b, keeps_fee || (newest->status == ORDER_PAID) == (units_held(newest) > 0),
                  newest->id, "it is paid, and no order of its chain holds units");
    BOOKS_REQUIRE(b, first->status == ORDER_PAID || newest->status != ORDER_PAID, newest->id,
                  "it holds units, and the money went back");
    for (uint32_t i = 0; first->status == ORDER_PAID && i < newest->lines_count; i++) {
        BOOKS_REQUIRE(b, newest->lines[i].consumed == 0, newest->id,
                      "the money came back, and its units are not sold again");
    }
}

void books_take_stock(struct sim_books *b, const struct event_view *v)
{
    int part = sim_plain_sku(v->stock.sku);
    CHECK(part >= 0); /* a kit has no stock of its own */
    struct book_stock *s = &b->stock[part];
    if (v->kind == EVENT_STOCK_SHIPMENT_IMPORTED) {
        s->shipped += v->stock.change;
        s->has_import = true;
        return;
    }
    s->received = s->has_entry ? s->received + v->stock.change : v->stock.received;
    s->has_entry = true;
}

void books_check_stock(struct sim_books *b, const struct engine *e)
{
    int parts = sim_workload_catalogue ? SIM_PLAIN_SKUS : SIM_OFFERED_SKUS;
    for (int part = 0; part < parts; part++) {
        const struct book_stock *s = &b->stock[part];
        struct sku_view v;
        if (engine_get_sku(e, str_from(sim_plain_skus[part]), &v) &&
            (v.reserved != s->reserved || v.sold != s->sold || v.shipped != s->shipped ||
             (s->has_entry && v.received != s->received) ||
             v.available + v.reserved + v.sold != v.received + v.missing)) {
            sim_violation(b->sim,
                          "after event %llu, %s has %lld reserved, %lld sold, %lld shipped and "
                          "%lld received; "
                          "the events explain %lld, %lld, %lld and %lld",
                          (unsigned long long)b->events, sim_plain_skus[part],
                          (long long)v.reserved, (long long)v.sold, (long long)v.shipped,
                          (long long)v.received, (long long)s->reserved, (long long)s->sold,
                          (long long)s->shipped, (long long)s->received);
        }
    }
}

/* Units that are kept for the waiting line are shown as reserved, and are not on sale. Before format 6, all are kept. */
static void check_kept(struct sim_books *b, const struct engine *e, const struct offer_view *offer)
{
    struct sku_view sku;
    if (!engine_get_sku(e, offer->sku, &sku) || offer->reserved < sku.reserved ||
        offer->available + offer->reserved != sku.available + sku.reserved ||
        (offer->reserved > sku.reserved && !offer->sold_out && b->format < 6)) {
        sim_violation(b->sim, "after event %llu, an offer of %.*s does not show the SKU's units",
                      (unsigned long long)b->events, (int)offer->sku.len, offer->sku.ptr);
    }
    books_count(b, REACHED_UNITS_KEPT, offer->reserved > sku.reserved);
}

void books_check_offers(struct sim_books *b, const struct engine *e)
{
    static struct sale_view sale;
    uint64_t cursor = 0;
    do {
        bool found = engine_list_sales(e, &cursor, &sale, 1) == 1;
        for (uint32_t i = 0; found && i < sale.offers_count; i++) {
            check_kept(b, e, &sale.offers[i]);
        }
    } while (cursor != 0);
}
