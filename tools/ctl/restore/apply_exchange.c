/* Checks that a repeated exchange will not record a wrong refund. See apply.h.
 *
 * The cluster computes the refund from the sale's present prices, and adds it to the order's earlier refunds. So the prices must
 * differ by as much as in the lost exchange. That includes a waived difference, which lowers the order's later refunds. If the
 * refund is already recorded, the new units must cost what was paid for the old ones.
 *
 * Every exchange is checked, because the operator may have changed a price for another row.
 *
 * An exchange that the cluster will refuse, or has already made, passes the check. Its step reports the outcome. */
#include <inttypes.h>

#include "proto/record/extras.h"
#include "proto/record/records.h"
#include "tools/ctl/restore/apply.h"

#define MANUAL "docs/reference/restore-losses.md"

struct exchange_check {
    const json_t *details;
    const json_t *order;        /* the lost new order */
    const Holdfast__Order *old; /* the order that holds the units now */
    const Holdfast__Sale *sale;
};

static int64_t clamp(int64_t value, int64_t most)
{
    if (value < 0) {
        return 0;
    }
    return value < most ? value : most;
}

/* Returns -1 if the SKU is not on offer. */
static int64_t find_price(const Holdfast__Sale *sale, const char *sku)
{
    for (size_t i = 0; i < sale->n_offers; i++) {
        if (strcmp(sale->offers[i]->sku, sku) == 0) {
            return sale->offers[i]->unit_price;
        }
    }
    return -1;
}

/* An order line that does not grow keeps its price. */
static int64_t count_staying(const struct exchange_check *c, const char *sku)
{
    int64_t wanted = losses_number(losses_find_line(c->order, sku), "quantity");
    return wanted <= losses_number(losses_find_line(c->details, sku), "quantity") ? wanted : 0;
}

/* The units of one order that do not stay. */
struct side {
    int64_t units;
    int64_t price;       /* in that order */
    int64_t price_today; /* in the sale */
    bool is_on_offer;
    bool has_staying; /* the order has further units, which stay */
};

/* The row is a file that anybody can edit, so the limits keep the sums from overflowing. */
static void add_line(const struct exchange_check *c, struct side *side, const char *sku,
                     int64_t quantity, int64_t unit_price)
{
    int64_t units = clamp(quantity, QUANTITY_MAX) - clamp(count_staying(c, sku), QUANTITY_MAX);
    int64_t price_today = find_price(c->sale, sku);
    side->units += units;
    side->has_staying = side->has_staying || count_staying(c, sku) > 0;
    side->price += units * clamp(unit_price, UNIT_PRICE_MAX);
    side->price_today += units * price_today;
    side->is_on_offer = side->is_on_offer && (price_today >= 0 || units == 0);
}

static struct side sum_listed_lines(const struct exchange_check *c, const json_t *owner)
{
    const json_t *lines = json_object_get(owner, "lines");
    struct side side = {.is_on_offer = true};
    for (size_t i = 0; i < json_array_size(lines) && i < OFFERED_LINES_MAX; i++) {
        const json_t *line = json_array_get(lines, i);
        add_line(c, &side, losses_text(line, "sku"), losses_number(line, "quantity"),
                 losses_number(line, "unit_price"));
    }
    return side;
}

static struct side sum_held_lines(const struct exchange_check *c)
{
    struct side side = {.is_on_offer = true};
    for (size_t i = 0; i < c->old->n_lines; i++) {
        const Holdfast__OrderLine *line = c->old->lines[i];
        add_line(c, &side, line->sku, (int64_t)line->quantity - line->refunded, line->unit_price);
    }
    return side;
}

/* Returns by how much the new units are cheaper if the exchange runs now, before discounts. A negative difference is waived.
 * See engine/refunds/exchange_price.c. */
static int64_t compare_prices(struct side given, struct side taken)
{
    int64_t difference = given.price - taken.price_today;
    bool is_even = taken.units > 0 && given.is_on_offer && given.price_today == taken.price_today;
    return is_even || (difference < 0 && taken.has_staying) ? 0 : difference;
}

/* Returns the part of this price of the old units that an earlier exchange has waived. The cluster does not refund it. */
static int64_t find_waived(const Holdfast__Order *old, int64_t price)
{
    __extension__ typedef __int128 wide;
    int64_t goods = record_goods_amount(old);
    for (size_t i = 0; old->paid_with != 0 && goods > 0 && i < old->n_extras; i++) {
        if (strcmp(old->extras[i]->label, EXTRA_LABEL_WAIVED) == 0) {
            int64_t credit = goods + old->extras[i]->amount;
            return price - (int64_t)((wide)price * credit / goods);
        }
    }
    return 0;
}

/* Returns by how much the new units must be cheaper than the old ones. */
static int64_t find_wanted_difference(const struct exchange_check *c, struct side given,
                                      struct side taken, bool is_recorded)
{
    if (is_recorded) {
        return taken.has_staying ? 0 : find_waived(c->old, given.price);
    }
    return sum_listed_lines(c, c->details).price - taken.price;
}

static json_t *ask_for_price(const struct exchange_check *c, struct side taken, int64_t price)
{
    if (taken.price_today == price) {
        return json_sprintf("the old units cost as much as the new ones, so the exchange would be "
                            "even: give the old units another price in sale %s first; "
                            "see " MANUAL "#if-an-exchange-is-blocked",
                            c->sale->id);
    }
    return json_sprintf("the new units cost %" PRId64
                        " minor units in total, but must cost %" PRId64
                        ": change their price in sale %s first; "
                        "see " MANUAL "#if-an-exchange-is-blocked",
                        taken.price_today, price, c->sale->id);
}

static json_t *block_second_refund(void)
{
    return json_string(
        "the order's refunds already cover the difference, which would be recorded twice: "
        "give the new units the price of the old ones first; "
        "see " MANUAL "#if-the-refund-is-already-recorded");
}

static json_t *block_return(void)
{
    return json_string("the exchange only gives units back, and would now record another refund: "
                       "leave the row out, and refund those units by hand; "
                       "see " MANUAL "#if-an-exchange-is-blocked");
}

/* refunded: the present total of the order that has the payment. */
static json_t *check_refund(const struct exchange_check *c, const json_t *row, int64_t refunded)
{
    int64_t total = losses_number(c->details, "refunded_total");
    bool is_recorded = total > 0 && refunded >= total;
    if (!json_is_true(json_object_get(c->details, "depends_on_prices"))) {
        return is_recorded ? block_second_refund() : NULL;
    }
    const struct side given = sum_held_lines(c), taken = sum_listed_lines(c, c->order);
    int64_t now = compare_prices(given, taken);
    int64_t wanted = find_wanted_difference(c, given, taken, is_recorded);
    /* An even exchange refunds nothing, although its new units are rounded down or free. */
    bool was_even = wanted > 0 && (wanted < taken.units || taken.price == 0) &&
                    losses_number(row, "amount") == 0;
    /* Several units cannot cost every total, and a higher one is not refunded either. */
    bool is_rounded_up = is_recorded && now < wanted && wanted - now < taken.units;
    if (!taken.is_on_offer || now == wanted || (was_even && now == 0) || is_rounded_up) {
        return NULL;
    }
    if (taken.units == 0) {
        return block_return();
    }
    if (is_recorded && wanted == 0 && now > 0) {
        return block_second_refund();
    }
    return ask_for_price(c, taken, was_even ? given.price : given.price - wanted);
}

json_t *apply_check_exchange(struct ctl *ctl, const struct apply_journal *j, const json_t *row)
{
    struct exchange_check c = {.details = json_object_get(row, "details"),
                               .order = json_object_get(row, "order")};
    const char *listed_id = losses_text(c.details, "replaces");
    const char *new_id = losses_text(j->values, listed_id);
    struct losses l = {.ctl = ctl};
    Holdfast__Response *old = NULL, *first = NULL, *sale = NULL;
    json_t *blocker = NULL;
    enum ctl_exit rv = losses_find_order(&l, new_id[0] != '\0' ? new_id : listed_id, &old);
    rv = rv == CTL_OK ? losses_find_order(&l, losses_text(c.order, "paid_with"), &first) : rv;
    rv = rv == CTL_OK ? losses_find_sale(&l, losses_text(c.order, "sale_id"), &sale) : rv;
    if (rv != CTL_OK) {
        blocker = json_string("its order or sale cannot be read: run the command again");
    } else if (old != NULL && first != NULL && sale != NULL &&
               old->orders->items[0]->replaced_by == 0) {
        c.old = old->orders->items[0];
        c.sale = sale->sales->items[0];
        blocker = check_refund(&c, row, first->orders->items[0]->refunded_amount);
    }
    ctl_free(old);
    ctl_free(first);
    ctl_free(sale);
    return blocker;
}
