/* Checks that a repeated exchange will not record a wrong refund. See apply.h.
 *
 * The cluster computes the refund from the sale's present prices, and adds it to the order's earlier refunds. So the prices must be
 * those of the lost exchange or, if its refund is already recorded, such that no refund results.
 *
 * An exchange that the cluster will refuse, or has already made, passes the check. Its step reports the outcome. */
#include "tools/ctl/restore/apply.h"

#define MANUAL "docs/reference/restore-losses.md"

struct exchange_check {
    const json_t *rows, *details;
    const json_t *order;        /* the lost new order */
    const Holdfast__Order *old; /* the order that holds the units now */
    const Holdfast__Sale *sale;
};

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

/* Returns the present price of the new units, or -1 if one of them is not on offer. */
static int64_t price_new_units(const struct exchange_check *c)
{
    const json_t *lines = json_object_get(c->order, "lines");
    int64_t sum = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        const char *sku = losses_text(line, "sku");
        int64_t units = losses_number(line, "quantity") - count_staying(c, sku), price;
        if (__builtin_mul_overflow(units, find_price(c->sale, sku), &price) || price < 0 ||
            __builtin_add_overflow(sum, price, &sum)) {
            return -1;
        }
    }
    return sum;
}

/* Whether new units of this price leave nothing to refund: engine/refunds/exchange_price.c. */
static bool refunds_nothing(const struct exchange_check *c, int64_t new_price)
{
    int64_t paid = 0, today = 0;
    bool is_on_offer = true;
    for (size_t i = 0; i < c->old->n_lines; i++) {
        const Holdfast__OrderLine *line = c->old->lines[i];
        int64_t units = (int64_t)line->quantity - line->refunded - count_staying(c, line->sku);
        int64_t price = find_price(c->sale, line->sku);
        paid += units * line->unit_price;
        today += units * price;
        is_on_offer = is_on_offer && (price >= 0 || units == 0);
    }
    return new_price >= paid || (is_on_offer && new_price == today);
}

/* Returns a SKU's price at the exchange, or NULL if the list has no change of it. The row names only the prices that differ from
 * the latest ones, but one of those may have been replaced for another row. */
static const json_t *find_earlier_price(const struct exchange_check *c, const char *sku)
{
    const json_t *price = json_object_get(json_object_get(c->details, "earlier_prices"), sku);
    for (size_t i = json_array_size(c->rows); price == NULL && i-- > 0;) {
        const json_t *row = json_array_get(c->rows, i);
        if (strcmp(losses_text(row, "id"), c->sale->id) == 0) {
            const json_t *offers = json_object_get(json_object_get(row, "details"), "offers");
            price = json_object_get(json_object_get(offers, sku), "unit_price");
        }
    }
    return price;
}

static json_t *check_prices(const struct exchange_check *c, const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *sku = losses_text(json_array_get(lines, i), "sku");
        const json_t *earlier = find_earlier_price(c, sku);
        int64_t price = find_price(c->sale, sku);
        if (json_is_null(earlier) && price >= 0) {
            return json_sprintf(
                "SKU %s was not on offer at the exchange: remove it from sale %s first; "
                "see " MANUAL "#if-a-price-changed-after-the-exchange",
                sku, c->sale->id);
        }
        if (json_is_integer(earlier) && json_integer_value(earlier) != price) {
            return json_sprintf(
                "SKU %s cost %lld minor units at the exchange: set that price in sale %s first; "
                "see " MANUAL "#if-a-price-changed-after-the-exchange",
                sku, json_integer_value(earlier), c->sale->id);
        }
    }
    return NULL;
}

/* refunded: the present total of the order that has the payment. */
static json_t *check_refund(const struct exchange_check *c, const struct apply_job *job,
                            int64_t refunded)
{
    int64_t total = losses_number(c->details, "refunded_total");
    bool is_recorded = total > 0 && refunded >= total;
    bool is_due = losses_number(job->row, "amount") > 0 && !is_recorded;
    bool depends_on_prices = json_is_true(json_object_get(c->details, "depends_on_prices"));
    int64_t new_price = price_new_units(c);
    if (depends_on_prices && (new_price < 0 || (!is_due && refunds_nothing(c, new_price)))) {
        return NULL;
    }
    if (is_recorded) {
        return json_string(
            "the order's refunds already cover the difference, which would be recorded twice: "
            "give the new units the price of the old ones first; "
            "see " MANUAL "#if-the-refund-is-already-recorded");
    }
    if (!depends_on_prices || job->steps != json_object_get(job->row, "deferred_steps")) {
        return NULL;
    }
    json_t *blocker = check_prices(c, json_object_get(c->order, "lines"));
    return blocker != NULL ? blocker : check_prices(c, json_object_get(c->details, "lines"));
}

json_t *apply_check_exchange(struct ctl *ctl, const struct apply_journal *j, const json_t *rows,
                             const struct apply_job *job)
{
    struct exchange_check c = {.rows = rows,
                               .details = json_object_get(job->row, "details"),
                               .order = json_object_get(job->row, "order")};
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
        blocker = check_refund(&c, job, first->orders->items[0]->refunded_amount);
    }
    ctl_free(old);
    ctl_free(first);
    ctl_free(sale);
    return blocker;
}
