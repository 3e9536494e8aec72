/* See returns.h. */
#include "tests/unit/engine/warehouse/returns.h"

#include <sys/param.h>

constexpr int64_t SCRATCH_AMOUNT = 20;

/* ---- the units on hand ---- */

struct on_hand {
    int64_t of[PARTS];
    int64_t missing[PARTS];
};

static struct on_hand read_on_hand(const struct warehouse *w)
{
    struct on_hand on_hand;
    for (int part = 0; part < PARTS; part++) {
        const struct sku_view v = shop_read_sku(&w->shop, part);
        on_hand.of[part] = v.on_hand;
        on_hand.missing[part] = v.missing;
    }
    return on_hand;
}

/* A refund takes nothing off a shelf unless the shop says so. Before the first shipment, the engine cannot know the shelf. */
static void check_on_hand(struct warehouse *w, struct on_hand before, bool states_write_off)
{
    const struct on_hand after = read_on_hand(w);
    for (int part = 0; w->has_shipped && part < PARTS; part++) {
        int64_t least = states_write_off ? MIN(before.of[part], 0) : before.of[part];
        warehouse_require(w, after.of[part] >= least, VIOLATION_WRITTEN_OFF);
    }
}

static bool has_backorders(const struct warehouse *w)
{
    return shop_read_sku(&w->shop, CUP).available < 0 ||
           shop_read_sku(&w->shop, SAUCER).available < 0;
}

/* ---- what the shop records ---- */

/* The units that an order gives back. */
struct given {
    int64_t units;
    struct basket sent;    /* those of them that are with the buyer */
    bool has_two_meanings; /* other units would be given back with the other value of `shipped` */
};

static struct given find_given(const struct parcels *p, struct basket held, struct basket units,
                               bool shipped_first)
{
    struct given given = {.units = basket_units(units)};
    for (int sku = 0; sku < SKUS; sku++) {
        int64_t most = MIN(units.of[sku], p->sent.of[sku]);
        int64_t least = MAX(p->sent.of[sku] - (held.of[sku] - units.of[sku]), 0);
        given.sent.of[sku] = shipped_first ? most : least;
        given.has_two_meanings = given.has_two_meanings || most != least;
    }
    return given;
}

/* doubts: the fields of enum shop_field for which the engine may ask. */
static void check_questions(struct warehouse *w, const struct return_terms *terms, uint8_t doubts)
{
    w->questions += terms->asked != 0 ? 1 : 0;
    warehouse_require(w, (terms->asked & ~(doubts & terms->omitted)) == 0, VIOLATION_QUESTION);
}

static bool states_write_off(const struct return_terms *terms)
{
    return !terms->restock && ((terms->omitted & ~terms->asked) & SHOP_RESTOCK) == 0;
}

/* The unshipped units that the shop has written off were broken, unless they were missing, so it throws them away. It
 * leaves the units that were written off earlier and are no longer on hand, because their order can bring them back. */
static void discard_unshipped(struct warehouse *w, struct on_hand before, struct basket units,
                              struct basket sent)
{
    for (int part = 0; part < PARTS; part++) {
        int64_t unshipped = basket_parts(units, part) - basket_parts(sent, part);
        int64_t broken = MAX(MIN(unshipped - before.missing[part], before.of[part]), 0);
        w->shelves[part].present -= MIN(broken, w->shelves[part].present);
    }
}

/* The shop always says what is new to the engine: that units are back, and that it keeps a fee. */
static void complete_terms(const struct parcels *p, const struct given *given, bool takes_all,
                           int64_t fee, struct return_terms *terms)
{
    uint8_t stated = 0;
    if (terms->restock && basket_units(given->sent) > 0) {
        stated |= SHOP_RESTOCK;
    }
    if (fee > 0) {
        stated |= SHOP_AMOUNT;
    }
    if (!takes_all || p->money.irregularity == IRREGULAR_FEE) {
        stated |= SHOP_LINES;
    }
    terms->omitted &= (uint8_t)~stated;
}

enum result returns_refund(struct warehouse *w, struct parcels *p, struct basket b,
                           struct return_terms terms, int64_t fee)
{
    struct money *money = &p->money;
    struct basket held;
    struct basket shipped;
    bool only_restocks = shop_read_order(&w->shop, p->order, &held, &shipped) == ORDER_REFUNDED;
    const struct given given = find_given(p, held, b, terms.shipped_first);
    fee = money->irregularity == IRREGULAR_NONE && !only_restocks ? fee : 0;
    terms.amount = only_restocks ? 0 : money_due_for(money, b) - fee;
    terms.omitted &= only_restocks ? SHOP_SHIPPED : SHOP_FIELDS;
    complete_terms(p, &given, given.units == basket_units(held), fee, &terms);

    const struct on_hand before = read_on_hand(w);
    bool has_unshipped =
        (w->has_shipped || has_backorders(w)) && basket_units(given.sent) < given.units;
    const struct reply reply = shop_refund(&w->shop, p->order, b, &terms);
    check_questions(w, &terms,
                    (uint8_t)((given.has_two_meanings ? SHOP_SHIPPED : 0) |
                              (has_unshipped ? SHOP_RESTOCK : 0) |
                              (money_is_in_doubt(money) ? SHOP_AMOUNT : 0)));
    if (warehouse_book(w, reply) != RESULT_OK) {
        return (enum result)reply.result;
    }

    check_on_hand(w, before, states_write_off(&terms));
    bool is_known = money->irregularity != IRREGULAR_UNKNOWN;
    warehouse_require(w,
                      is_known ? reply.amount == terms.amount : reply.amount <= money_left(money),
                      VIOLATION_AMOUNT);
    if (!only_restocks) {
        money_record_refund(money, b, reply.amount);
        money->irregularity = fee > 0 ? IRREGULAR_FEE : money->irregularity;
    }
    if (terms.restock || shop_read_order(&w->shop, p->order, &held, &shipped) != ORDER_REFUNDED) {
        warehouse_end_sent(w, p, given.sent, terms.restock);
        if (states_write_off(&terms)) { /* It keeps those of a last refund, which can come back. */
            discard_unshipped(w, before, b, given.sent);
        }
    }
    return RESULT_OK;
}

enum result returns_exchange(struct warehouse *w, struct parcels *p, struct basket wanted,
                             struct return_terms terms)
{
    struct basket held;
    struct basket units;
    (void)shop_read_order(&w->shop, p->order, &held, &units);
    for (int sku = 0; sku < SKUS; sku++) {
        units.of[sku] = MAX(held.of[sku] - wanted.of[sku], 0);
    }
    const struct given given = find_given(p, held, units, terms.shipped_first);
    complete_terms(p, &given, false, 0, &terms);

    const struct on_hand before = read_on_hand(w);
    const struct reply reply = shop_exchange(&w->shop, p->order, wanted, &terms);
    check_questions(w, &terms,
                    (uint8_t)((given.has_two_meanings ? SHOP_SHIPPED : 0) |
                              (basket_units(given.sent) > 0 ? SHOP_RESTOCK : 0)));
    if (warehouse_book(w, reply) != RESULT_OK) {
        return (enum result)reply.result;
    }

    check_on_hand(w, before, states_write_off(&terms));
    warehouse_require(w, reply.refunded_amount <= money_left(&p->money), VIOLATION_AMOUNT);
    p->money.debt += reply.refunded_amount;
    p->money.irregularity = IRREGULAR_UNKNOWN;
    warehouse_end_sent(w, p, given.sent, terms.restock);
    if (states_write_off(&terms)) {
        discard_unshipped(w, before, units, given.sent);
    }
    p->order = reply.order;
    return RESULT_OK;
}

void returns_refund_scratch(struct warehouse *w, struct parcels *p, bool is_goodwill)
{
    if (p->money.irregularity != IRREGULAR_NONE || money_left(&p->money) <= SCRATCH_AMOUNT) {
        return;
    }
    const struct reply reply = shop_refund_amount(&w->shop, p->order, SCRATCH_AMOUNT, is_goodwill);
    if (reply.result == RESULT_OK) {
        warehouse_require(w, reply.amount == SCRATCH_AMOUNT, VIOLATION_AMOUNT);
        p->money.debt += reply.amount;
        p->money.irregularity = is_goodwill ? IRREGULAR_GOODWILL : IRREGULAR_SCRATCH;
    }
}

/* ---- what the platform reports ---- */

static enum result report(struct warehouse *w, const struct parcels *p, int64_t total,
                          const char *reason)
{
    const struct on_hand before = read_on_hand(w);
    enum result result = warehouse_book(w, shop_report_refunded(&w->shop, p->order, total, reason));
    check_on_hand(w, before, false);
    return result;
}

void returns_advance(struct warehouse *w, struct parcels *p, int sku)
{
    struct money *money = &p->money;
    if (money->irregularity != IRREGULAR_NONE || money->debt > 0 ||
        money_left(money) <= SHOP_UNIT_PRICE) {
        return;
    }
    money->irregularity = IRREGULAR_ADVANCE;
    money->advanced.of[sku] = 1;
    money->had_advance = true;
    money->refunded += SHOP_UNIT_PRICE;
    money->last_refund = 0;
    (void)report(w, p, money->refunded, "refund");
}

void returns_execute(struct warehouse *w, struct parcels *p)
{
    money_execute_debt(&p->money);
    (void)report(w, p, p->money.refunded, "refund");
    warehouse_require(w, shop_read_debt(&w->shop, p->order) == 0, VIOLATION_DEBT);
}

void returns_fail(struct warehouse *w, struct parcels *p)
{
    struct basket held[2];
    struct basket shipped;
    enum order_status status = shop_read_order(&w->shop, p->order, &held[0], &shipped);
    money_fail_last_refund(&p->money);
    (void)report(w, p, p->money.refunded, "refund");
    warehouse_require(w,
                      shop_read_order(&w->shop, p->order, &held[1], &shipped) == status &&
                          basket_units(held[1]) == basket_units(held[0]),
                      VIOLATION_DEBT);
    warehouse_require(w, shop_read_debt(&w->shop, p->order) == p->money.failed, VIOLATION_DEBT);
}

static int64_t count_held(const struct warehouse *w, const struct parcels *p)
{
    struct basket held;
    struct basket shipped;
    (void)shop_read_order(&w->shop, p->order, &held, &shipped);
    return basket_units(held);
}

/* The shop gives a reason only when it is asked for one. A dispute over just the debt thus looks like a refund that then fails. */
static void check_debt_after_dispute(struct warehouse *w, struct parcels *p)
{
    struct money *money = &p->money;
    int64_t listed = shop_read_debt(&w->shop, p->order);
    money->has_failed = money->has_failed || listed > 0;
    int64_t due = money->has_failed ? money->debt : 0;
    warehouse_require(w, listed == due, VIOLATION_DEBT);
    money->failed = listed;
}

enum result returns_dispute(struct warehouse *w, struct parcels *p, bool is_won)
{
    struct money *money = &p->money;
    if (!is_won && money->had_advance && money->debt > 0) {
        /* The advance had no reason, so no total could tell it from the start of this dispute: see "When the refunded amount is
         * wrong after a dispute" in docs/reference/payment-rules.md. */
        return RESULT_OK;
    }
    if (!is_won) {
        money->is_disputed = true;
        money->disputed_units = count_held(w, p);
        return report(w, p, money->paid, "chargeback");
    }
    enum result result = report(w, p, money->refunded, "chargeback");
    if (money->is_disputed && count_held(w, p) != money->disputed_units) {
        money->irregularity = IRREGULAR_UNKNOWN;
    }
    if (money->is_disputed) {
        check_debt_after_dispute(w, p);
    }
    money->is_disputed = false;
    return result;
}
