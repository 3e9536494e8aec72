/* The rules of turns in data formats 2 to 5, which must never change. An entry's SKU has only one part there.
 *
 * In a sale with line_hold_ms, all free units are kept for the first entry while they are too few for it. The time belongs to
 * that entry (struct entry_hold). When it is up, the units pass, and those that come back later are kept again. */
#include "engine/turns/turn_older.h"

#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/waiting.h"

#define ALL_UNITS (INT64_MAX / 2)

/* The units that the entries of a sale can get. If several offers take from the part, the smallest allowance counts. */
static int64_t free_for_sale(const struct engine *e, uint32_t part, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    const struct sku *k = sku_at(e, part);
    int64_t allowance = INT64_MAX;
    for (uint32_t i = 0; k->available + k->oversell_allowance > 0 && i < s->offers_count; i++) {
        struct stock_part p = sku_part(e, s->offer_skus[i], 0);
        if (p.sku == part && sku_parts_count(e, s->offer_skus[i]) == 1) {
            uint32_t own =
                part_allowance(p, offer_at(e, sale * SALE_OFFERS_MAX + i)->oversell_allowance);
            allowance = own < allowance ? own : allowance;
        }
    }
    return allowance != INT64_MAX ? k->available + allowance : 0;
}

/* The first member of a sale that wants no more than so many units of the part; 0: none. */
static uint32_t first_of_sale(const struct engine *e, uint32_t part, uint32_t sale, int64_t units)
{
    uint32_t first = 0;
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
        uint32_t quantity = sku_part_quantity(e, sku, part);
        CHECK(quantity > 0);
        int64_t units_of_sku = units / quantity;
        first = waiting_earlier(e, first, waiting_first(e, waiting_queue(sku, sale), units_of_sku));
    }
    return first;
}

/* Whether units that are kept for this entry now are kept for the full time. */
static bool hold_begins(const struct engine *e, uint32_t part, uint32_t member)
{
    const struct entry_hold *h = entry_hold_at(e, member);
    return h->state == HOLD_NONE ||
           (h->state == HOLD_LAPSED && h->returns != sku_more_at(e, part)->returns);
}

/* Until when the free units are kept for the first entry of a sale; 0: they are not. */
static int64_t kept_until(const struct engine *e, uint32_t part, uint32_t sale, uint32_t first,
                          int64_t free)
{
    int64_t now = e->root->time_ms;
    bool begins = hold_begins(e, part, first);
    if (entry_units(e, first, part) <= free ||
        (!begins && entry_hold_at(e, first)->state == HOLD_LAPSED)) {
        return 0;
    }
    int64_t until_ms = (begins ? now : entry_hold_at(e, first)->since_ms) +
                       (int64_t)sale_settings_at(e, sale)->line_hold_ms;
    return until_ms > now && until_ms < sale_at(e, sale)->closes_ms ? until_ms : 0;
}

struct turn turn_older_find(const struct engine *e, uint32_t part)
{
    for (uint32_t sale = 0; (sale = waiting_next_sale(e, part, sale)) != 0;) {
        int64_t free = sale_gives_turns(e, sale) ? free_for_sale(e, part, sale) : 0;
        if (free <= 0) {
            continue;
        }
        uint32_t first = sale_settings_at(e, sale)->line_hold_ms != 0
                             ? first_of_sale(e, part, sale, ALL_UNITS)
                             : 0;
        int64_t until_ms = first != 0 ? kept_until(e, part, sale, first, free) : 0;
        if (until_ms != 0) {
            return (struct turn){
                .kept_for = first, .kept_units = ALL_UNITS, .kept_until_ms = until_ms};
        }
        uint32_t member = first_of_sale(e, part, sale, free);
        if (member != 0) {
            return (struct turn){.member = member};
        }
    }
    return (struct turn){.member = 0};
}

bool turn_older_is_owed(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t part = sku_part(e, s->offer_skus[i], 0).sku;
        if (first_of_sale(e, part, sale, free_for_sale(e, part, sale)) != 0 &&
            turn_older_find(e, part).kept_for == 0) {
            return true;
        }
    }
    return false;
}

void turn_older_note_holds(struct engine *e, uint32_t part, uint32_t kept_for)
{
    for (uint32_t sale = 0; (sale = waiting_next_of_all_sales(e, part, sale)) != 0;) {
        uint32_t first = first_of_sale(e, part, sale, ALL_UNITS);
        const struct entry_hold *h = entry_hold_at(e, first);
        if (first == kept_for && hold_begins(e, part, first)) {
            *entry_hold_edit(e, first) = (struct entry_hold){e->root->time_ms, 0, HOLD_RUNNING};
        } else if (first != kept_for && h->state == HOLD_RUNNING) {
            *entry_hold_edit(e, first) =
                (struct entry_hold){h->since_ms, sku_more_at(e, part)->returns, HOLD_LAPSED};
        }
    }
}

bool turn_older_hold_is_empty(const struct engine *e, uint32_t part)
{
    for (uint32_t sale = 0; (sale = waiting_next_of_all_sales(e, part, sale)) != 0;) {
        const struct entry_hold *h = entry_hold_at(e, first_of_sale(e, part, sale, ALL_UNITS));
        int64_t ends_ms = h->since_ms + (int64_t)sale_settings_at(e, sale)->line_hold_ms;
        if (h->state == HOLD_RUNNING && free_for_sale(e, part, sale) <= 0 &&
            sku_more_at(e, part)->turns_ms <= ends_ms) {
            return true;
        }
    }
    return false;
}
