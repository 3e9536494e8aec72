/* money: every cent of an order is explained by its order lines, its extras, its payment and its refunds. */
#include "tests/sim/books/books.h"

#include "proto/format_rules.h"

#define DIFFERENCE_UNKNOWN (-1)

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* What `price` is worth if `paid` was paid for `goods`. */
static int64_t worth(int64_t price, int64_t paid, int64_t goods)
{
    return paid >= goods ? price : paid <= 0 ? 0 : price * paid / goods;
}

static void check_total(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    const struct extras *extras = &v->order.extras;
    bool is_new = o->status == ORDER_NONE;
    bool pays = v->kind == EVENT_ORDER_PAID || v->kind == EVENT_ORDER_REFUND_DUE;
    bool changed = !is_new && v->order.amount != o->amount;
    o->amount = v->order.amount;
    BOOKS_REQUIRE(b, o->amount >= 0 && o->amount == o->goods + extras_sum(extras), o->id,
                  "its amount is not the sum of its order lines and extras");
    BOOKS_REQUIRE(b, !changed || pays || v->status == ORDER_PENDING_PAYMENT, o->id,
                  "its amount changed when it was no longer unpaid");
    bool has_version = changed && !pays && b->format >= 6 && !b->is_raising;
    BOOKS_REQUIRE(b, !has_version || v->order.extras_version == v->version, o->id,
                  "its extras changed, and earlier checkouts are not outdated");
    BOOKS_REQUIRE(b, !pays || v->amount == o->amount, o->id, "its payment has another amount");
    BOOKS_REQUIRE(b, o->paid_with == 0 || o->amount == 0, o->id, "an exchange has an amount");
    o->discounts = 0;
    for (uint32_t i = 0; i < extras->count; i++) {
        o->discounts -= smaller(extras->items[i].amount, 0);
    }
    books_count(b, REACHED_EXTRAS_PLACED, v->kind == EVENT_ORDER_PLACED && extras->count > 0);
    books_count(b, pays ? REACHED_EXTRAS_PAID : REACHED_EXTRAS_CHANGED, changed);
}

static void check_refund(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    o->refunded += v->refund.amount;
    BOOKS_REQUIRE(b, o->refunded == v->refund.total_amount, o->id, "its refunds do not add up");
    BOOKS_REQUIRE(b, o->refunded >= 0 && o->refunded <= o->amount, o->id,
                  "it refunded more than was paid, or less than nothing");
    BOOKS_REQUIRE(b, v->status != ORDER_REFUNDED || o->refunded == o->amount, o->id,
                  "it is refunded, and money is left");
}

/* How many units of an order line stay in the exchange that created this order. Before format 6, none do. */
static int64_t units_staying(const struct sim_books *b, const struct book_order *o,
                             const struct book_line *line, uint64_t format)
{
    int64_t units[2] = {0, 0};
    const struct book_line *sides[2] = {b->given, o->lines};
    for (int side = 0; format >= 6 && side < 2; side++) {
        for (const struct book_line *l = sides[side]; l < sides[side] + BOOK_LINES_MAX; l++) {
            units[side] += l->kit == line->kit && l->plain == line->plain ? l->held : 0;
        }
    }
    return units[1] <= units[0] ? units[1] : 0;
}

/* What the units that do not stay cost now; -1: they are not all on offer. */
static int64_t price_changing(struct sim_books *b, const struct book_order *o, struct str sale,
                              const struct book_line *lines, uint64_t format)
{
    int64_t sum = 0;
    for (const struct book_line *l = lines; l < lines + BOOK_LINES_MAX; l++) {
        int64_t units = l->held > 0 ? l->held - units_staying(b, o, l, format) : 0;
        if (units > 0 && books_price_today(b, sale, l) < 0) {
            return -1;
        }
        sum += units > 0 ? units * books_price_today(b, sale, l) : 0;
    }
    return sum;
}

struct settlement {
    int64_t credit, surplus;
    bool may_be_rounding; /* events do not show whether a waiver has lowered a cart's prices */
};

/* The old units pay for the new ones. A difference that was waived never becomes money, and stays with its units. Nothing is
 * refunded if both cost the same now, or if the new ones have taken over the price of the old ones. */
static struct settlement settle(struct sim_books *b, const struct book_order *o,
                                const struct order_view *v, uint64_t format)
{
    const struct book_order *old = books_order(b, o->replaces);
    bool any_stays = false, any_is_new = false, takes_over = false;
    int64_t new_units = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        bool stays = units_staying(b, o, &o->lines[i], format) > 0;
        any_stays = any_stays || stays;
        any_is_new = any_is_new || !stays;
        new_units += stays ? 0 : o->lines[i].held;
        takes_over = takes_over || (!stays && v->lines[i].unit_price !=
                                                  books_price_today(b, v->sale, &o->lines[i]));
    }
    int64_t needed =
        any_stays && old->paid_with != 0 ? worth(o->goods, old->credit, old->goods) : o->goods;
    int64_t credit = smaller(b->given_back, needed);
    int64_t today = price_changing(b, o, v->sale, b->given, format);
    bool even =
        any_is_new && today >= 0 && today == price_changing(b, o, v->sale, o->lines, format);
    return (struct settlement){
        credit, even || (format >= 6 && takes_over) ? 0 : b->given_back - credit,
        books_is_catalogue(v->sale) && any_stays && b->given_back - credit < new_units};
}

static void check_credit(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    const struct book_order *first = books_order(b, o->paid_with);
    const struct settlement expected = settle(b, o, &v->order, b->format);
    BOOKS_REQUIRE(b, v->order.extras.count > 0, o->id, "it has no credit");
    o->credit = -v->order.extras.items[0].amount;
    if (b->is_raising) { /* the events do not show which format has decided */
        b->difference = DIFFERENCE_UNKNOWN;
        return;
    }
    BOOKS_REQUIRE(b, o->credit == expected.credit, o->id,
                  "its credit is not what the old units were worth");
    b->difference = smaller(worth(expected.surplus, first->goods - first->discounts, first->goods),
                            first->amount - first->refunded);
    /* What earlier refunds have returned beyond the units that are gone is not refunded again; before format 10, only a price cut. */
    if (format_has_rule(b->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        int64_t gone =
            worth(first->goods - b->given_back, first->goods - first->discounts, first->goods);
        b->difference_refunded = first->refunded - smaller(first->refunded, gone);
    } else if (format_has_rule(b->format, RULE_ONLY_HELD_MONEY_BUYS)) {
        b->difference_refunded = smaller(first->refunded, b->price_cut);
    }
    if (expected.may_be_rounding) {
        b->difference_refunded = b->difference;
    }
    books_count(b, REACHED_EXCHANGED_CHEAPER, b->difference > 0);
    books_count(b, REACHED_EXCHANGED_DEARER, o->credit < o->goods);
}

static void check_difference(struct sim_books *b, const struct event_view *v)
{
    bool is_it = books_is_refund(v->kind) && str_equal(v->reason, STR_LITERAL("exchange"));
    int64_t refund = is_it ? v->refund.amount : 0;
    bool is_right = refund <= b->difference && refund >= b->difference - b->difference_refunded;
    BOOKS_REQUIRE(b, b->difference == DIFFERENCE_UNKNOWN || is_right, v->order.id,
                  "the difference of the last exchange was not refunded to the cent");
    b->difference_refunded = 0;
    b->difference = 0;
}

/* How much cheaper the order's units are today. A unit that is no longer on offer counts with its whole price. */
static int64_t sum_price_cuts(struct sim_books *b, const struct book_order *o,
                              const struct order_view *v)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int64_t price = v->lines[i].unit_price;
        int64_t today = books_price_today(b, v->sale, &o->lines[i]);
        sum += o->lines[i].held * (today < 0 ? price : price - smaller(today, price));
    }
    return sum;
}

void books_take_money(struct sim_books *b, struct book_order *o, const struct event_view *v)
{
    if (v->shipment == SHIPMENT_NONE) { /* Such an event can precede the refund of an exchange. */
        check_difference(b, v);
    }
    check_total(b, o, v);
    if (books_is_refund(v->kind)) {
        check_refund(b, o, v);
    } else if (v->kind == EVENT_ORDER_EXCHANGE_PLACED) {
        check_credit(b, o, v);
    } else if (v->kind == EVENT_ORDER_EXCHANGED) {
        int64_t price = 0;
        for (uint32_t i = 0; i < o->lines_count; i++) {
            price += o->lines[i].held * v->order.lines[i].unit_price;
        }
        BOOKS_REQUIRE(b, v->refund.amount == 0, o->id, "an exchange moves money");
        memcpy(b->given, o->lines, sizeof b->given);
        b->given_back = o->paid_with != 0 ? worth(price, o->credit, o->goods) : price;
        b->price_cut = sum_price_cuts(b, o, &v->order);
    }
}
