/* The rules of turns since data format 6. docs/internals/design/sales.md.
 *
 * An entry fits if every part of its SKU has enough free units, counting the oversell allowance of its own offer. The earliest
 * entry that fits has its turn; entries of older sales are earlier.
 *
 * A sale with line_hold_ms keeps free units for its first entry that free and unpaid units together could fill. It does so for
 * a kit even if that fits already, because another of its parts may be kept for an earlier entry.
 *
 * The time belongs to the units, not to the entry: it begins when they come back, or when the sale opens or is
 * drawn. Units that have been on sale are not kept again, so nothing that buyers do to the waiting line renews it.
 *
 * Nothing is kept if the sale would close meanwhile, because the units would stay unsold. A kit
 * keeps only the parts for which it is the first entry; otherwise buyers could alternate between
 * two kits and withhold a shared part. Each part has its own time, so that an early hold on a
 * plentiful part cannot shorten that on a scarce one.
 *
 * Since format 7 a paused sale goes on keeping units, and their time stands still. An entry that exceeds limits which
 * were lowered later has no claim on any unit, and its turn only ends it.
 *
 * Since format 10 the entries of an older sale are earlier even while that sale is idle: scheduled, paused or not drawn yet. Only
 * idle sales hold others back in this way, and they give no turns, so no two entries can wait for each other. */
#include "engine/turns/turn.h"

#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/offers.h"
#include "engine/state/waiting.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* ---- the stock of a queue ---- */

enum stock_kind { STOCK_FREE, STOCK_FREE_OR_UNPAID };

/* In units of the part. */
static int64_t units_of_part(const struct engine *e, struct stock_part p, const struct offer *offer,
                             enum stock_kind kind)
{
    const struct sku *s = sku_at(e, p.sku);
    int64_t unpaid = kind == STOCK_FREE_OR_UNPAID ? s->reserved : 0;
    return s->available + unpaid + part_allowance(p, offer->oversell_allowance);
}

/* How many units of a SKU its parts make for this sale; 0 if the sale does not offer it. */
static int64_t units_on_offer(const struct engine *e, uint32_t sku, uint32_t sale,
                              enum stock_kind kind)
{
    const struct offer *offer = sale_offer(e, sale, sku);
    int64_t units = offer != NULL ? INT64_MAX : 0;
    for (uint32_t i = 0; offer != NULL && i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        units = smaller(units, part_makes(p, units_of_part(e, p, offer, kind)));
    }
    return units;
}

/* The largest request in a queue that has a claim on units. */
static int64_t largest_claim(const struct engine *e, uint32_t sku, uint32_t sale)
{
    return rule_in_force(e, RULE_ONLY_FILLABLE_ENTRIES) ? sale_quantity_max(e, sale, sku)
                                                        : INT64_MAX;
}

static int64_t largest_fillable(const struct engine *e, uint32_t sku, uint32_t sale)
{
    return smaller(units_on_offer(e, sku, sale, STOCK_FREE_OR_UNPAID), largest_claim(e, sku, sale));
}

/* The first member of a queue whose request free and unpaid units together could fill; 0: none. */
static uint32_t first_fillable(const struct engine *e, uint32_t sku, uint32_t sale)
{
    return waiting_first(e, waiting_queue(sku, sale), largest_fillable(e, sku, sale));
}

/* The units of a part that the entries for a SKU in a sale want, if each wants at most units_max of the SKU. */
static int64_t units_wanted(const struct engine *e, uint32_t part, uint32_t sku, uint32_t sale,
                            int64_t units_max)
{
    int64_t available = sku_at(e, part)->available;
    uint64_t enough = available > 0 ? (uint64_t)available : 1;
    return (int64_t)waiting_units(e, sku, sale, units_max, enough) *
           sku_part_quantity(e, sku, part);
}

/* ---- the entries of idle sales ---- */

static bool has_ended(const struct engine *e, uint32_t sale)
{
    return sale_phase_at(sale_at(e, sale), e->root->time_ms) == SALE_CLOSED;
}

bool turn_sale_is_idle(const struct engine *e, uint32_t sale)
{
    return rule_in_force(e, RULE_SALES_LEAVE_DRAWN_UNITS) && !has_ended(e, sale) &&
           !sale_gives_turns(e, sale);
}

/* An entry counts if this part suffices for it. A kit's other parts may still arrive, and their stock wakes nobody before a draw. */
static int64_t units_in_idle_sale(const struct engine *e, uint32_t part, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    int64_t units = 0;
    for (const uint32_t *sku = s->offer_skus; sku < s->offer_skus + s->offers_count; sku++) {
        const struct stock_part p = {part, sku_part_quantity(e, *sku, part)};
        if (p.quantity == 0) {
            continue;
        }
        int64_t stock = units_of_part(e, p, sale_offer(e, sale, *sku), STOCK_FREE_OR_UNPAID);
        int64_t units_max = smaller(part_makes(p, stock), largest_claim(e, *sku, sale));
        units += units_wanted(e, part, *sku, sale, units_max);
    }
    return units;
}

/* Only the sales in slots below `before` count. A sale that opens when this one has closed is meant to get what this one leaves. */
static int64_t units_in_idle_sales(const struct engine *e, uint32_t part, uint32_t sale,
                                   uint32_t before)
{
    int64_t units = 0;
    struct offers_walk walk = {.part = part};
    for (uint32_t other; (other = offers_next_sale(e, &walk)) != 0;) {
        if (other != sale && other < before && turn_sale_is_idle(e, other) &&
            sale_at(e, other)->opens_ms < sale_at(e, sale)->closes_ms) {
            units += units_in_idle_sale(e, part, other);
        }
    }
    return units;
}

int64_t turn_units_awaited_elsewhere(const struct engine *e, uint32_t part, uint32_t sale)
{
    return units_in_idle_sales(e, part, sale, UINT32_MAX);
}

/* How many units of a SKU the entries of older idle sales leave to an entry of this sale. */
static int64_t units_left_by_older(const struct engine *e, uint32_t sku, uint32_t sale)
{
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        int64_t awaited = units_in_idle_sales(e, p.sku, sale, sale);
        if (awaited > 0) {
            units = smaller(units, part_makes(p, sku_at(e, p.sku)->available - awaited));
        }
    }
    return units;
}

/* ---- keeping units ---- */

/* The free units of a part that may be kept for an entry, and until when. Units that come back during a hold join it. */
static struct turn find_new_units(const struct engine *e, uint32_t part, uint32_t member)
{
    uint32_t sale = member_at(e, member)->sale;
    int64_t now_ms = e->root->time_ms;
    int64_t opens_ms = sale_at(e, sale)->opens_ms;
    int64_t hold_ms = (int64_t)sale_settings_at(e, sale)->line_hold_ms;
    int64_t first_hold_ends_ms = opens_ms + sale_paused_total_ms(e, sale) + hold_ms;
    if (line_entry_at(e, member)->entered_ms < opens_ms && now_ms < first_hold_ends_ms) {
        return (struct turn){.kept_units = INT64_MAX, .kept_until_ms = first_hold_ends_ms};
    }
    const struct sku_kept *last = sku_kept_at(e, part);
    int64_t available = sku_at(e, part)->available;
    struct turn t = {.kept_units = available > last->available ? available - last->available : 0,
                     .kept_until_ms = now_ms + hold_ms};
    if (now_ms < kept_until_ms(e, part)) {
        t.kept_units += last->units;
        t.kept_until_ms = smaller(t.kept_until_ms, kept_until_ms(e, part));
    }
    return t;
}

/* What is kept of a part for the first entry of a sale: at most what it needs, and nothing if the sale would close meanwhile. */
static struct turn keep_for(const struct engine *e, uint32_t part, uint32_t sale, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    const struct stock_part p = {part, sku_part_quantity(e, x->sku, part)};
    int64_t free = units_of_part(e, p, sale_offer(e, sale, x->sku), STOCK_FREE);
    struct turn t = find_new_units(e, part, member);
    t.kept_for = member;
    int64_t new_units = smaller(t.kept_units, free);
    t.kept_units = smaller(new_units, entry_units(e, member, part));
    t.spare_units = free - t.kept_units;
    if (t.kept_units > 0 && sale_holds_are_paused(e, sale)) {
        t.is_paused = true;
        t.kept_units = new_units; /* those beyond its need are still new for the next entry */
        return t;
    }
    bool is_due = sku_parts_count(e, x->sku) == 1 &&
                  x->quantity <= units_on_offer(e, x->sku, sale, STOCK_FREE);
    if (is_due || t.kept_units <= 0 || t.kept_until_ms >= sale_at(e, sale)->closes_ms) {
        return (struct turn){.member = 0};
    }
    return t;
}

/* What the oldest sale that keeps units of a part keeps. Sales after last_sale do not count. */
static struct turn find_kept(const struct engine *e, uint32_t part, uint32_t last_sale)
{
    struct turn t = {.member = 0};
    for (uint32_t sale = waiting_next_sale(e, part, 0);
         sale != 0 && sale <= last_sale && t.kept_for == 0;
         sale = waiting_next_sale(e, part, sale)) {
        if (sale_settings_at(e, sale)->line_hold_ms == 0 ||
            !(sale_gives_turns(e, sale) || sale_holds_are_paused(e, sale))) {
            continue;
        }
        uint32_t first = 0;
        for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
            first = waiting_earlier(e, first, first_fillable(e, sku, sale));
        }
        if (first != 0) {
            t = keep_for(e, part, sale, first);
        }
    }
    return t;
}

/* ---- whose turn it is ---- */

/* One search asks for the same part again for each kit that shares it, so it remembers the answers of find_kept that it has
 * used last. */
#define SEARCH_SLOTS 32
struct search {
    const struct engine *engine;
    bool only_claims; /* it skips the entries that exceed largest_claim */
    uint64_t questions;
    struct search_slot {
        uint32_t part, sale;
        uint64_t last_question;
        struct turn kept;
    } slots[SEARCH_SLOTS];
};

static struct turn search_kept(struct search *s, uint32_t part, uint32_t sale)
{
    struct search_slot *oldest = s->slots;
    s->questions++;
    for (struct search_slot *slot = s->slots; slot < s->slots + SEARCH_SLOTS; slot++) {
        if (slot->part == part && slot->sale == sale) {
            slot->last_question = s->questions;
            return slot->kept;
        }
        oldest = slot->last_question < oldest->last_question ? slot : oldest;
    }
    *oldest = (struct search_slot){part, sale, s->questions, find_kept(s->engine, part, sale)};
    return oldest->kept;
}

/* How many units of a SKU the free units make that are not kept for others than this member, which may be 0. */
static int64_t units_not_kept(struct search *s, uint32_t sku, uint32_t sale, uint32_t member)
{
    const struct engine *e = s->engine;
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        struct turn kept = search_kept(s, p.sku, sale);
        int64_t free = units_of_part(e, p, sale_offer(e, sale, sku), STOCK_FREE);
        units =
            smaller(units, part_makes(p, kept.kept_for == member ? free : turn_spare(kept, free)));
    }
    return units;
}

/* An entry without a claim must not wait for the hold of an entry behind it, which would in turn wait for this one. */
static bool ends_despite_hold(const struct engine *e, uint32_t member, uint32_t sale)
{
    const struct line_entry *x = line_entry_at(e, member);
    return sale_settings_at(e, sale)->line_hold_ms != 0 &&
           x->quantity > largest_claim(e, x->sku, sale);
}

/* The first member of a queue whose request fits the free units that are not kept for others; 0: none. */
static uint32_t first_of_queue(struct search *s, uint32_t sku, uint32_t sale)
{
    const struct engine *e = s->engine;
    const struct rank_key queue = waiting_queue(sku, sale);
    int64_t units_max = units_on_offer(e, sku, sale, STOCK_FREE);
    if (units_max > 0 && rule_in_force(e, RULE_SALES_LEAVE_DRAWN_UNITS)) {
        units_max = smaller(units_max, units_left_by_older(e, sku, sale));
    }
    if (s->only_claims) {
        units_max = smaller(units_max, largest_claim(e, sku, sale));
    }
    uint32_t first = waiting_first(e, queue, units_max);
    if (first == 0 || ends_despite_hold(e, first, sale) ||
        line_entry_at(e, first)->quantity <= units_not_kept(s, sku, sale, first)) {
        return first;
    }
    return waiting_first(e, queue, smaller(units_max, units_not_kept(s, sku, sale, 0)));
}

/* The same among all queues for a part. */
static uint32_t first_of_part(struct search *s, uint32_t part)
{
    const struct engine *e = s->engine;
    uint32_t first = 0;
    for (uint32_t sale = waiting_next_sale(e, part, 0); sale != 0 && first == 0;
         sale = waiting_next_sale(e, part, sale)) {
        if (!sale_gives_turns(e, sale)) {
            continue;
        }
        for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
            first = waiting_earlier(e, first, first_of_queue(s, sku, sale));
        }
    }
    return first;
}

/* An entry for a kit must be first for all its parts. Returns the earliest entry that it would otherwise pass, or itself. */
static uint32_t first_of_rivals(struct search *s, uint32_t member)
{
    const struct engine *e = s->engine;
    uint32_t sku = line_entry_at(e, member)->sku;
    uint32_t first = member;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        first = waiting_earlier(e, first, first_of_part(s, sku_part(e, sku, i).sku));
    }
    return first;
}

struct turn turn_find(const struct engine *e, uint32_t part)
{
    struct search search = {.engine = e};
    uint32_t member = first_of_part(&search, part);
    if (member == 0) {
        return find_kept(e, part, UINT32_MAX);
    }
    uint32_t settled = 0;
    while (member != settled && sku_parts_count(e, line_entry_at(e, member)->sku) > 1) {
        settled = member;
        member = first_of_rivals(&search, member);
    }
    return (struct turn){.member = member};
}

struct turn turn_find_claim(const struct engine *e, uint32_t part)
{
    struct search search = {.engine = e, .only_claims = true};
    uint32_t member = first_of_part(&search, part);
    if (member == 0) {
        return find_kept(e, part, UINT32_MAX);
    }
    return (struct turn){.member = member};
}

bool turn_is_owed(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    struct search search = {.engine = e};
    for (uint32_t i = 0; i < s->offers_count; i++) {
        if (first_of_queue(&search, s->offer_skus[i], sale) != 0) {
            return true;
        }
    }
    return false;
}

/* ---- what entries wait for ---- */

/* Before format 7, each entry of a draw is assumed to want the most of this part, whatever its SKU. */
static int64_t units_in_older_draw(const struct engine *e, uint32_t part, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    uint32_t most = 0;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t quantity = sku_part_quantity(e, s->offer_skus[i], part);
        most = quantity > most ? quantity : most;
    }
    uint64_t units = rank_tree_before(&e->draws, (struct rank_key){.sale = sale + 1}).units -
                     rank_tree_before(&e->draws, (struct rank_key){.sale = sale}).units;
    return (int64_t)units * most;
}

/* The units of a part that the entries for a SKU in a sale want. Before format 7, one that can be filled makes all count. */
static int64_t units_in_queue(const struct engine *e, uint32_t part, uint32_t sku, uint32_t sale)
{
    int64_t units_max = largest_fillable(e, sku, sale);
    if (!rule_in_force(e, RULE_ONLY_FILLABLE_ENTRIES) && first_fillable(e, sku, sale) != 0) {
        units_max = UINT32_MAX;
    }
    return units_wanted(e, part, sku, sale, units_max);
}

static int64_t units_in_draw(const struct engine *e, uint32_t part, uint32_t sale)
{
    if (!rule_in_force(e, RULE_ONLY_FILLABLE_ENTRIES)) {
        return units_in_older_draw(e, part, sale);
    }
    const struct sale *s = sale_at(e, sale);
    int64_t units = 0;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        if (sku_part_quantity(e, s->offer_skus[i], part) > 0) {
            units += units_in_queue(e, part, s->offer_skus[i], sale);
        }
    }
    return units;
}

int64_t turn_units_awaited(const struct engine *e, uint32_t part)
{
    int64_t units = 0;
    struct offers_walk walk = {.part = part};
    for (uint32_t sale; (sale = offers_next_sale(e, &walk)) != 0;) {
        units += draw_is_pending(e, sale) && !has_ended(e, sale) ? units_in_draw(e, part, sale) : 0;
    }
    for (uint32_t sale = 0; (sale = waiting_next_sale(e, part, sale)) != 0;) {
        if (draw_is_pending(e, sale) || has_ended(e, sale)) {
            continue;
        }
        for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
            units += units_in_queue(e, part, sku, sale);
        }
    }
    return units;
}

bool turn_awaits_draw(const struct engine *e, uint32_t part)
{
    struct offers_walk walk = {.part = part};
    for (uint32_t sale; (sale = offers_next_sale(e, &walk)) != 0;) {
        if (!draw_is_pending(e, sale) || has_ended(e, sale)) {
            continue;
        }
        const struct sale *s = sale_at(e, sale);
        for (const uint32_t *sku = s->offer_skus; sku < s->offer_skus + s->offers_count; sku++) {
            if (sku_part_quantity(e, *sku, part) > 0 &&
                waiting_units(e, *sku, sale, UINT32_MAX, 1) > 0) {
                return true;
            }
        }
    }
    return false;
}
