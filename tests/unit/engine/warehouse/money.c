/* See money.h. */
#include "tests/unit/engine/warehouse/money.h"

#include <sys/param.h>

static struct basket advanced_among(const struct money *m, struct basket units)
{
    for (int sku = 0; sku < SKUS; sku++) {
        units.of[sku] = MIN(units.of[sku], m->advanced.of[sku]);
    }
    return units;
}

int64_t money_due_for(const struct money *m, struct basket units)
{
    int64_t unpaid = basket_units(units) - basket_units(advanced_among(m, units));
    return MIN(unpaid * SHOP_UNIT_PRICE, money_left(m));
}

bool money_is_in_doubt(const struct money *m)
{
    return basket_units(m->advanced) > 0 || m->irregularity == IRREGULAR_SCRATCH ||
           m->irregularity == IRREGULAR_UNKNOWN;
}

void money_record_refund(struct money *m, struct basket units, int64_t amount)
{
    const struct basket settled = advanced_among(m, units);
    for (int sku = 0; sku < SKUS; sku++) {
        m->advanced.of[sku] -= settled.of[sku];
    }
    m->debt += amount;
}

void money_execute_debt(struct money *m)
{
    m->refunded += m->debt;
    m->last_refund = m->debt;
    m->debt = 0;
    m->failed = 0;
}

void money_fail_last_refund(struct money *m)
{
    m->refunded -= m->last_refund;
    m->debt += m->last_refund;
    m->failed += m->last_refund;
    m->has_failed = true;
    m->last_refund = 0;
}
