/* The leftover of a closed sale: the units that were free when it closed, and those that its orders have released since. Its
 * buyers keep access to them when further stock arrives, and get no others (gate.c). Since format 7.
 *
 * The same holds for a sale that has stopped selling a part in another way: it has withdrawn the offer, or waits for a second
 * opening. A pause does not count, because stock that arrives during it is usually meant for that sale.
 *
 * A sale can close by time alone, so nothing is recorded then. Instead, each part remembers how many units were free before its
 * last additions. The leftover is the smallest of these figures since the closing, so other sales use up the added units first.
 * When an order of a closed sale releases or takes units, the figures since that closing change as if it had done so then.
 *
 * When the list is full, two additions become one if neither the last withdrawal nor the closing of a sale that still offers the
 * part lies between them. Failing that, the two oldest do. A sale that closed between them is then limited by later ones only. */
#include "engine/sales/leftover.h"

#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/offers.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool is_running(const struct engine *e, const struct sale *s)
{
    return s->closed == 0 && e->root->time_ms >= s->opens_ms && e->root->time_ms < s->closes_ms;
}

/* The functions first_... return a position in the list of a part's additions, or ADDITIONS_MAX if there is no such addition. */
static uint32_t first_after(const struct engine *e, uint32_t part, uint32_t earlier)
{
    bool exists = earlier < ADDITIONS_MAX && sku_additions_at(e, part)->items[earlier].place != 0;
    return exists ? earlier : ADDITIONS_MAX;
}

static uint32_t first_since_withdrawal(const struct engine *e, uint32_t part)
{
    uint64_t place = sku_additions_at(e, part)->withdrawn_place;
    return first_after(e, part, additions_before(e, part, place, 0));
}

/* s: the present or the former record of the sale. */
static uint32_t first_since_closing(const struct engine *e, uint32_t sale, const struct sale *s,
                                    uint32_t part)
{
    if (is_running(e, s)) {
        return ADDITIONS_MAX;
    }
    return first_after(e, part, additions_before_closing(e, sale, s, part));
}

static uint32_t first_since_stop(const struct engine *e, uint32_t sale, uint32_t part)
{
    if (sale_is_catalogue(e, sale)) {
        return ADDITIONS_MAX; /* all stock is meant for it */
    }
    uint32_t first = first_since_closing(e, sale, sale_at(e, sale), part);
    return sale_offers_part(e, sale, part)
               ? first
               : (uint32_t)smaller(first, first_since_withdrawal(e, part));
}

/* If the sale had closed before, the withdrawal dates from then. */
static void note_withdrawal(struct engine *e, uint32_t sale, const struct sale *old, uint32_t part)
{
    struct sku_additions *additions = sku_additions_edit(e, part);
    uint32_t first = first_since_closing(e, sale, old, part);
    uint64_t place = first < ADDITIONS_MAX ? additions->items[first].place - 1 : command_place(e);
    if (place > additions->withdrawn_place) {
        additions->withdrawn_place = place;
    }
}

void leftover_note_terms(struct engine *e, uint32_t sale, const struct sale *old)
{
    const struct sale *s = sale_at(e, sale);
    if (!rule_in_force(e, RULE_NEXT_SALE_KEEPS_STOCK) || s->orders_placed == 0) {
        return;
    }
    for (const uint32_t *sku = old->offer_skus; sku < old->offer_skus + old->offers_count; sku++) {
        for (uint32_t i = 0; i < sku_parts_count(e, *sku); i++) {
            uint32_t part = sku_part(e, *sku, i).sku;
            if (!sale_offers_part(e, sale, part)) {
                note_withdrawal(e, sale, old, part);
            }
        }
    }
    if (sale_has_run_out(e, old)) {
        sale_course_edit(e, sale)->stopped_ms = old->closes_ms;
    } else if (is_running(e, old) && !is_running(e, s)) {
        sale_course_edit(e, sale)->stopped_place = command_place(e);
    }
}

int64_t leftover_units(const struct engine *e, uint32_t sale, uint32_t part)
{
    const struct addition *additions = sku_additions_at(e, part)->items;
    int64_t units = sku_at(e, part)->available;
    for (uint32_t i = first_since_stop(e, sale, part); i < ADDITIONS_MAX && additions[i].place != 0;
         i++) {
        units = smaller(units, additions[i].older_units);
    }
    return units;
}

/* Frees the last place of a full list. */
static void merge_two(struct engine *e, uint32_t part,
                      struct addition additions[static ADDITIONS_MAX])
{
    bool follows_stop[ADDITIONS_MAX + 1] = {false};
    struct offers_walk walk = {.part = part};
    for (uint32_t sale; (sale = offers_next_sale(e, &walk)) != 0;) {
        follows_stop[first_since_closing(e, sale, sale_at(e, sale), part)] = true;
    }
    if (offers_count_sales(e, part) < sale_used(e)) { /* else every withdrawal was undone */
        follows_stop[first_since_withdrawal(e, part)] = true;
    }
    uint32_t second = ADDITIONS_MAX - 1;
    while (second > 1 && (follows_stop[second] || offers_closed_before(e, part, second))) {
        second--;
    }
    struct addition *first = &additions[second - 1];
    first->older_units = smaller(first->older_units, additions[second].older_units);
    memmove(&additions[second], &additions[second + 1],
            (ADDITIONS_MAX - 1 - second) * sizeof additions[0]);
    offers_note_merge(e, part, second);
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
        merge_two(e, part, additions);
        at--;
    }
    additions[at] =
        (struct addition){command_place(e), e->root->time_ms, sku_at(e, part)->available};
}

void leftover_note_restock(struct engine *e, uint32_t sale, uint32_t part)
{
    if (rule_in_force(e, RULE_CLOSED_SALE_GETS_NO_STOCK) && sale_is_catalogue(e, sale)) {
        leftover_note_addition(e, part);
    }
}

/* How far the offers of a sale may oversell a part. */
static int64_t allowance_of(const struct engine *e, uint32_t sale, uint32_t part)
{
    const struct sale *s = sale_at(e, sale);
    uint32_t most = 0;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        const struct stock_part p = {part, sku_part_quantity(e, s->offer_skus[i], part)};
        uint32_t units =
            part_allowance(p, offer_at(e, sale * SALE_OFFERS_MAX + i)->oversell_allowance);
        most = units > most ? units : most;
    }
    return most;
}

static void change_part(struct engine *e, uint32_t sale, uint32_t part, int64_t units)
{
    const struct addition *additions = sku_additions_at(e, part)->items;
    for (uint32_t i = first_since_stop(e, sale, part); i < ADDITIONS_MAX && additions[i].place != 0;
         i++) {
        int64_t *older_units = &sku_additions_edit(e, part)->items[i].older_units;
        /* An order that was allowed to take added units leaves no debt. */
        int64_t lowest = smaller(*older_units, -allowance_of(e, sale, part));
        *older_units = *older_units + units > lowest ? *older_units + units : lowest;
    }
}

void leftover_change(struct engine *e, uint32_t sale, uint32_t sku, int64_t units)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        change_part(e, sale, p.sku, units * p.quantity);
    }
}
