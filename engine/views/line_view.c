/* Reading the line of a sale: one entry, all by rank, the list of a draw. */
#include "engine/sales/draw.h"
#include "engine/sales/entry.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/state/waiting.h"
#include "engine/turns/turns.h"
#include "engine/views.h"

#define SMALLER_COUNTED_MAX 16 /* entries */

/* The units that entries of at most this size want in a queue, from a position on. Beyond the first few, all entries count,
 * whatever their size. */
static uint64_t sum_smaller(const struct engine *e, struct rank_key from, int64_t units_max)
{
    uint64_t units = 0;
    uint32_t member;
    for (int counted = 0; (member = waiting_first(e, from, units_max)) != 0; counted++) {
        from = waiting_position(e, from.sku, member);
        if (counted == SMALLER_COUNTED_MAX) {
            return units + waiting_from(e, from).units;
        }
        units += line_entry_at(e, member)->quantity;
        from.slot++;
    }
    return units;
}

/* The most units of a SKU that an entry can get if nobody pays. */
static int64_t units_obtainable(const struct engine *e, uint32_t sale, uint32_t sku)
{
    const struct offer *offer = sale_offer(e, sale, sku);
    if (offer == NULL) {
        return 0;
    }
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        const struct stock_part p = sku_part(e, sku, i);
        const struct stock_figures f = stock_figures_of(e, p.sku);
        int64_t made = part_makes(p, f.available + f.reserved - f.missing);
        units = made < units ? made : units;
    }
    units += offer->oversell_allowance;
    return units > 0 ? units : 0;
}

/* The units that the first entries of a queue want, without those entries that cannot be filled. Beyond the first few, all
 * entries count. */
static uint64_t sum_fillable(const struct engine *e, struct rank_key from, struct rank_sum first)
{
    int64_t units_max = units_obtainable(e, from.sale, from.sku);
    int64_t allowed = sale_quantity_max(e, from.sale, from.sku); /* it may have been lowered */
    units_max = allowed < units_max ? allowed : units_max;
    if (first.units - first.count < (uint64_t)units_max) { /* none of them can be too large */
        return first.units;
    }
    uint64_t units = 0;
    uint32_t member;
    for (int counted = 0; (member = waiting_first(e, from, units_max)) != 0; counted++) {
        from = waiting_position(e, from.sku, member);
        const struct rank_sum passed = waiting_before(e, from);
        if (passed.count >= first.count) {
            break;
        }
        if (counted == SMALLER_COUNTED_MAX) {
            return units + first.units - passed.units;
        }
        units += line_entry_at(e, member)->quantity;
        from.slot++;
    }
    return units;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Counts the entry's competitors for one part, in units of its own SKU. The part with the most counts. Returns the units
 * that those ahead of it want and can get. */
static uint64_t view_competitors(const struct engine *e, uint32_t member, struct stock_part p,
                                 struct entry_view *out)
{
    uint32_t own_sku = line_entry_at(e, member)->sku;
    uint64_t people = 0;
    uint64_t ahead = 0;
    uint64_t fillable = 0;
    uint64_t smaller = 0;
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, p.sku, sku)) != 0;) {
        const struct rank_key position = waiting_position(e, sku, member);
        const struct rank_sum before = waiting_before(e, position);
        uint32_t quantity = sku_part_quantity(e, sku, p.sku);
        /* While a kit waits for another part, an entry of any size can pass it. */
        bool any_passes = sku != own_sku && sku_parts_count(e, own_sku) > 1;
        int64_t passes = any_passes ? INT64_MAX : (entry_units(e, member, p.sku) - 1) / quantity;
        people += before.count;
        ahead += before.units * quantity;
        fillable += sum_fillable(e, waiting_queue(sku, position.sale), before) * quantity;
        smaller += sum_smaller(e, position, passes) * quantity;
    }
    out->ahead_people = larger(out->ahead_people, people);
    out->ahead_units = larger(out->ahead_units, (ahead + p.quantity - 1) / p.quantity);
    out->smaller_units = larger(out->smaller_units, (smaller + p.quantity - 1) / p.quantity);
    return (fillable + p.quantity - 1) / p.quantity;
}

static void view_entry(const struct engine *e, uint32_t member, struct entry_view *out)
{
    const struct line_entry *x = line_entry_at(e, member);
    const struct member *m = member_at(e, member);
    *out = (struct entry_view){
        .id = x->id,
        .sale = sale_id(sale_at(e, m->sale)),
        .user = user_id(e, user_at(e, m->user)),
        .sku = sku_id(sku_at(e, x->sku)),
        .state = entry_state_of(e, member),
        .quantity = x->quantity,
        .entered_ms = x->entered_ms,
        .order = x->order,
    };
    out->ranked = out->state == ENTRY_WAITING && (x->trees & ENTRY_HAS_RANK) != 0;
    if (!out->ranked) {
        return;
    }
    out->rank = x->rank;
    uint64_t fillable = 0;
    for (uint32_t i = 0; i < sku_parts_count(e, x->sku); i++) {
        fillable = larger(fillable, view_competitors(e, member, sku_part(e, x->sku, i), out));
    }
    out->unfillable_units = out->ahead_units - fillable;
    uint64_t obtainable = (uint64_t)units_obtainable(e, m->sale, x->sku);
    out->lacking_units = x->quantity > obtainable ? x->quantity - obtainable : 0;
}

bool engine_get_entry(const struct engine *e, struct str sale, struct str user,
                      struct entry_view *out)
{
    uint32_t member = member_look_up(e, sale, user);
    if (member == 0 || line_entry_at(e, member)->id == 0) {
        return false;
    }
    view_entry(e, member, out);
    return true;
}

/* ---- listing ---- */

/* The queues of a sale whose SKUs have the same first part are listed as one waiting line. */
struct listed_line {
    uint32_t part, sale;
};

static uint32_t next_listed_sku(const struct engine *e, struct listed_line line, uint32_t sku)
{
    do {
        sku = waiting_next_sku(e, line.part, sku);
    } while (sku != 0 && sku_part(e, sku, 0).sku != line.part);
    return sku;
}

static uint32_t count_below_rank(const struct engine *e, struct listed_line line, uint64_t rank)
{
    uint32_t count = 0;
    for (uint32_t sku = 0; (sku = next_listed_sku(e, line, sku)) != 0;) {
        count += waiting_before(e, (struct rank_key){sku, line.sale, rank, 0, 0}).count;
    }
    return count;
}

/* Returns the first member from this position on, or 0, and moves the position behind it. */
static uint32_t take_listed(const struct engine *e, struct listed_line line, struct rank_key *from)
{
    uint32_t first = 0;
    for (from->sku = 0; (from->sku = next_listed_sku(e, line, from->sku)) != 0;) {
        first = waiting_earlier(e, first, waiting_first(e, *from, INT64_MAX));
    }
    if (first != 0) {
        *from = waiting_position(e, 0, first);
        from->slot++;
    }
    return first;
}

/* The position behind so many entries, by a binary search for its rank. */
static struct rank_key seek_listed(const struct engine *e, struct listed_line line, uint32_t count)
{
    struct rank_key from = {.sale = line.sale};
    for (uint64_t bit = 1ULL << 63; count > 0 && bit != 0; bit >>= 1) {
        from.rank |= count_below_rank(e, line, from.rank | bit) <= count ? bit : 0;
    }
    uint32_t passed = count_below_rank(e, line, from.rank);
    while (passed < count && take_listed(e, line, &from) != 0) {
        passed++;
    }
    return from;
}

/* Whether no earlier offer has the same waiting line. */
static bool begins_line(const struct engine *e, uint32_t sale, uint32_t offer)
{
    const uint32_t *skus = sale_at(e, sale)->offer_skus;
    for (uint32_t i = 0; i < offer; i++) {
        if (sku_part(e, skus[i], 0).sku == sku_part(e, skus[offer], 0).sku) {
            return false;
        }
    }
    return true;
}

struct page {
    struct entry_view *entries;
    size_t count, max;
    uint32_t at; /* entries of the present waiting line that were listed or passed over */
};

/* These two return whether they have reached the end. */
static bool list_line(const struct engine *e, struct listed_line line, struct page *page)
{
    struct rank_key from = seek_listed(e, line, page->at);
    for (uint32_t member; (member = take_listed(e, line, &from)) != 0; page->at++) {
        if (page->count == page->max) {
            return false;
        }
        view_entry(e, member, &page->entries[page->count++]);
    }
    return true;
}

/* The entries of a sale in the tree of draws. */
struct stretch {
    uint32_t begin, count;
};

static struct stretch find_draw(const struct engine *e, uint32_t sale)
{
    return (struct stretch){rank_tree_before(&e->draws, (struct rank_key){.sale = sale}).count,
                            draw_size(e, sale)};
}

#define PASSED_OVER_MAX 64 /* entries in one call that are not listed */

static bool list_unranked(const struct engine *e, uint32_t sale, struct page *page)
{
    const struct stretch s = find_draw(e, sale);
    for (size_t passed = 0; page->at < s.count; page->at++) {
        if (page->count == page->max || passed == PASSED_OVER_MAX) {
            return false;
        }
        uint32_t member = rank_tree_at(&e->draws, s.begin + page->at);
        const struct line_entry *x = line_entry_at(e, member);
        if (x->state == ENTRY_WAITING && (x->trees & ENTRY_HAS_RANK) == 0) {
            view_entry(e, member, &page->entries[page->count++]);
        } else {
            passed++;
        }
    }
    return true;
}

/* The cursor has an offer and page.at. Behind the last offer come the entries of a draw that have no rank yet. */
size_t engine_list_entries(const struct engine *e, struct str sale, uint64_t *cursor,
                           struct entry_view *out, size_t max)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    uint32_t offer = (uint32_t)(*cursor >> 32);
    struct page page = {.entries = out, .max = max, .at = (uint32_t)*cursor};
    *cursor = 0;
    if (slot == 0) {
        return 0;
    }
    const struct sale *s = sale_at(e, slot);
    for (; offer < s->offers_count; offer++, page.at = 0) {
        const struct listed_line line = {sku_part(e, s->offer_skus[offer], 0).sku, slot};
        if (begins_line(e, slot, offer) && !list_line(e, line, &page)) {
            *cursor = (uint64_t)offer << 32 | page.at;
            return page.count;
        }
    }
    if (offer == s->offers_count && draw_is_pending(e, slot) && !list_unranked(e, slot, &page)) {
        *cursor = (uint64_t)offer << 32 | page.at;
    }
    return page.count;
}

/* ---- draws ---- */

bool engine_draw_is_settled(const struct engine *e, struct str sale, struct reply *refusal)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    *refusal = (struct reply){.result = RESULT_NOT_FOUND, .detail = SUBJECT_SALE};
    if (slot == 0) {
        return false;
    }
    const struct sale *s = sale_at(e, slot);
    const struct sale_line *l = sale_line_at(e, slot);
    if (s->allocation != ALLOCATION_DRAW) {
        refusal->detail = SUBJECT_DRAW;
        return false;
    }
    if (draw_size(e, slot) <
        l->entries) { /* they are leaving memory: the list would be incomplete */
        refusal->detail = SUBJECT_ENTRY;
        return false;
    }
    *refusal = (struct reply){.result = RESULT_NOT_DRAWN, .opens_ms = l->draws_ms};
    return draw_is_done(e, slot) && (sale_phase_at(s, e->root->time_ms) == SALE_CLOSED ||
                                     (e->root->time_ms >= s->opens_ms && !turns_are_owed(e, slot)));
}

size_t engine_list_not_drawn(const struct engine *e, struct str sale, uint64_t *cursor,
                             struct entry_view *out, size_t max)
{
    uint32_t slot = sale_find(e, sale);
    struct rank_key from = {.sale = slot, .rank = *cursor};
    size_t count = 0, passed = 0;
    *cursor = 0;
    for (uint32_t member; (member = rank_tree_first(&e->draws, from, UINT32_MAX)) != 0;
         from.slot++) {
        const struct line_entry *x = line_entry_at(e, member);
        from = e->draws.nodes[member].key;
        if (from.sale != slot) {
            break;
        }
        if (count == max || passed == PASSED_OVER_MAX) {
            *cursor = x->id;
            break;
        }
        if (x->state == ENTRY_WAITING || x->state == ENTRY_OVER) {
            view_entry(e, member, &out[count++]);
        } else {
            passed++;
        }
    }
    return count;
}

static bool view_draw_list(const struct engine *e, uint32_t sale, struct draw_list_view *out)
{
    const struct sale_line *l = sale_line_at(e, sale);
    if (l->stage == DRAW_OPEN || l->stage == DRAW_SEALING) {
        return false;
    }
    *out = (struct draw_list_view){
        .cursor = sale,
        .sale = sale_id(sale_at(e, sale)),
        .seal = l->seal,
        .entries = l->entries,
        .is_whole = draw_size(e, sale) == l->entries,
        .is_due = sale_at(e, sale)->due_ms == SALE_PARKED && draw_awaits_storage(e, sale),
    };
    return true;
}

bool engine_get_draw_list(const struct engine *e, struct str sale, struct draw_list_view *out)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    return slot != 0 && view_draw_list(e, slot, out);
}

bool engine_next_draw_list(const struct engine *e, uint32_t cursor, struct draw_list_view *out)
{
    struct rank_key from = {.slot = cursor + 1};
    for (uint32_t sale;
         engine_initialized(e) && (sale = rank_tree_first(&e->draw_lists, from, UINT32_MAX)) != 0;
         from.slot = sale + 1) {
        if (sale_at(e, sale)->members != 0 && view_draw_list(e, sale, out)) {
            return true;
        }
    }
    return false;
}

size_t engine_list_draw(const struct engine *e, struct str sale, uint64_t *cursor, uint64_t *ids,
                        size_t max)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    struct stretch s = slot != 0 ? find_draw(e, slot) : (struct stretch){0, 0};
    size_t count = 0;
    for (; count < max && *cursor < s.count; ++*cursor) {
        uint32_t member = rank_tree_at(&e->draws, s.begin + (uint32_t)*cursor);
        ids[count++] = line_entry_at(e, member)->id;
    }
    *cursor = *cursor < s.count ? *cursor : 0;
    return count;
}
