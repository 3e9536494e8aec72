/* The leftover of a closed sale: the units that were free when it closed, and those that its orders have released since. Its
 * buyers keep access to them when the stock of the next sale arrives (gate.c). Since format 7.
 *
 * A sale can close by time alone, so nothing is recorded then. Instead, each part remembers how many units were free before its
 * last additions. The leftover is the smallest of these figures since the closing, so other sales use up the added units first.
 * When an order of a closed sale releases or takes units, the figures since that closing change as if it had done so then.
 *
 * When the list is full, two additions between which no sale has closed become one, which changes no leftover. If there are none,
 * the two oldest do, and a sale that closed between them is then limited only by the later ones. */
#include "engine/sales/leftover.h"

#include "engine/sales/sale.h"
#include "engine/state/derived.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool is_after_closing(const struct engine *e, uint32_t sale, const struct addition *a)
{
    const struct sale *s = sale_at(e, sale);
    if (a->place == 0) {
        return false;
    }
    return s->closed != 0 ? a->place > sale_course_at(e, sale)->closed_place
                          : a->time_ms >= s->closes_ms;
}

int64_t leftover_units(const struct engine *e, uint32_t sale, uint32_t part)
{
    const struct addition *additions = sku_additions_at(e, part)->items;
    int64_t units = sku_at(e, part)->available;
    for (uint32_t i = 0; i < ADDITIONS_MAX; i++) {
        if (is_after_closing(e, sale, &additions[i])) {
            units = smaller(units, additions[i].older_units);
        }
    }
    return units;
}

static bool is_closing_between(const struct engine *e, const struct addition *first,
                               const struct addition *second)
{
    for (uint32_t sale = 1; sale <= sale_used(e); sale++) {
        if (is_after_closing(e, sale, second) && !is_after_closing(e, sale, first)) {
            return true;
        }
    }
    return false;
}

/* Frees the last place of a full list. */
static void merge_two(const struct engine *e, struct addition additions[static ADDITIONS_MAX])
{
    uint32_t second = ADDITIONS_MAX - 1;
    while (second > 1 && is_closing_between(e, &additions[second - 1], &additions[second])) {
        second--;
    }
    struct addition *first = &additions[second - 1];
    first->older_units = smaller(first->older_units, additions[second].older_units);
    memmove(&additions[second], &additions[second + 1],
            (ADDITIONS_MAX - 1 - second) * sizeof additions[0]);
}

void leftover_note_offer(struct engine *e, uint32_t sku)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        if (sku_more_at(e, part)->never_offered != 0) {
            sku_more_edit(e, part)->never_offered = 0;
        }
    }
}

void leftover_note_addition(struct engine *e, uint32_t part)
{
    if (!rule_in_force(e, RULE_NEXT_SALE_KEEPS_STOCK) || sku_more_at(e, part)->never_offered != 0) {
        return;
    }
    struct addition *additions = sku_additions_edit(e, part)->items;
    uint32_t at = 0;
    while (at < ADDITIONS_MAX && additions[at].place != 0) {
        at++;
    }
    if (at == ADDITIONS_MAX) {
        merge_two(e, additions);
        at--;
    }
    additions[at] =
        (struct addition){command_place(e), e->root->time_ms, sku_at(e, part)->available};
}

static void change_part(struct engine *e, uint32_t sale, uint32_t part, int64_t units)
{
    for (uint32_t i = 0; i < ADDITIONS_MAX; i++) {
        if (!is_after_closing(e, sale, &sku_additions_at(e, part)->items[i])) {
            continue;
        }
        int64_t *older_units = &sku_additions_edit(e, part)->items[i].older_units;
        /* An order that was allowed to take added units leaves no debt. */
        int64_t lowest = smaller(*older_units, -(int64_t)sku_at(e, part)->oversell_allowance);
        *older_units = *older_units + units > lowest ? *older_units + units : lowest;
    }
}

void leftover_change(struct engine *e, uint32_t sale, uint32_t sku, int64_t units)
{
    if (sale_phase_at(sale_at(e, sale), e->root->time_ms) != SALE_CLOSED) {
        return;
    }
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        change_part(e, sale, p.sku, units * p.quantity);
    }
}
