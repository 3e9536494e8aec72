/* Limits: nothing gives a user more orders or units than the sale allows, on any day. Staff may lower a limit, so a total is
 * checked only when it grows. */
#include "tests/fairness/internal.h"

/* Checks only the totals that have grown. */
static bool is_within(const struct sale_view *sale, struct totals t, struct totals growth)
{
    bool limits_units = growth.units > 0 && sale->units_per_user_max != 0;
    return (growth.orders <= 0 || t.orders <= sale->orders_per_user_max) &&
           (!limits_units || t.units <= sale->units_per_user_max);
}

/* What the user of `after` has more than with `before`, which may be empty or another user's. */
static struct totals growth_of(const struct holding *before, const struct holding *after)
{
    if (before == NULL || !names_equal(&before->user, &after->user)) {
        return (struct totals){.orders = 1, .units = holding_units(after)};
    }
    return (struct totals){.units = holding_units(after) - holding_units(before)};
}

void limits_check_order(struct fairness *f, const struct holding *before,
                        const struct holding *after)
{
    struct sale_view sale;
    struct totals growth = growth_of(before, after);
    if (growth.orders == 0 && growth.units <= 0) {
        return;
    }
    CHECK(engine_get_sale(f->engine, name_str(&after->sale), &sale));
    struct totals in_memory = ledger_count(f, after, LEDGER_IN_MEMORY);
    struct totals t = ledger_count(f, after, LEDGER_BINDING);
    bool needs_history = t.orders > in_memory.orders && is_within(&sale, in_memory, growth);
    require(f, needs_history ? LIMITS_OVER_TIME : LIMITS_EXCEEDED, is_within(&sale, t, growth),
            "%s has %" PRId64 " orders with %" PRId64 " units in sale %s, which allows %u and %u",
            after->user.text, t.orders, t.units, after->sale.text, sale.orders_per_user_max,
            sale.units_per_user_max);
}

bool limits_allow(const struct fairness *f, const struct holding *before,
                  const struct holding *wanted)
{
    struct sale_view sale;
    struct totals growth = growth_of(before, wanted);
    struct totals t = ledger_count(f, wanted, LEDGER_ALL);
    CHECK(engine_get_sale(f->engine, name_str(&wanted->sale), &sale));
    t.orders += growth.orders;
    t.units += growth.units;
    return is_within(&sale, t, (struct totals){.orders = 1, .units = 1});
}
