/* Reading the line of a sale: one entry, all by rank, the list of a draw. */
#include "engine/sales/draw.h"
#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/sales/turns.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/views.h"

#define SMALLER_COUNTED_MAX 16 /* entries */

/* The units that smaller entries behind this one want. Beyond the first few, all entries count, whatever their size. */
static uint64_t smaller_units_behind(const struct rank_tree *turns, uint32_t member)
{
    const struct rank_node *own = &turns->nodes[member];
    struct rank_key from = own->key;
    uint64_t units = 0;
    for (int counted = 0; own->quantity > 1; counted++) {
        uint32_t slot = rank_tree_first(turns, from, own->quantity - 1);
        from = turns->nodes[slot].key;
        if (slot == 0 || from.sku != own->key.sku || from.sale != own->key.sale) {
            break;
        }
        if (counted == SMALLER_COUNTED_MAX) {
            struct rank_key end = {.sku = from.sku, .sale = from.sale + 1};
            return units + rank_tree_before(turns, end).units - rank_tree_before(turns, from).units;
        }
        units += turns->nodes[slot].quantity;
        from.slot++;
    }
    return units;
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
    if (out->ranked) {
        struct stock_part p = sku_part(e, x->sku, 0);
        const struct rank_key first = {.sku = p.sku, .sale = m->sale};
        struct rank_sum line = rank_tree_before(&e->turns, first);
        struct rank_sum ahead = rank_tree_before(&e->turns, e->turns.nodes[member].key);
        out->ahead_people = ahead.count - line.count;
        out->ahead_units =
            (ahead.units - line.units + p.quantity - 1) / p.quantity; /* of its own SKU */
        out->smaller_units =
            (smaller_units_behind(&e->turns, member) + p.quantity - 1) / p.quantity;
    }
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

/* Entries of a tree with this SKU and sale. */
struct stretch {
    const struct rank_tree *tree;
    uint32_t begin, count;
};

static struct stretch find_stretch(const struct rank_tree *tree, uint32_t sku, uint32_t sale)
{
    uint32_t begin = rank_tree_before(tree, (struct rank_key){.sku = sku, .sale = sale}).count;
    uint32_t end = rank_tree_before(tree, (struct rank_key){.sku = sku, .sale = sale + 1}).count;
    return (struct stretch){tree, begin, end - begin};
}

/* Of an offer; empty if an earlier offer has the same waiting line. */
static struct stretch stretch_of_offer(const struct engine *e, uint32_t sale, uint32_t offer)
{
    const uint32_t *skus = sale_at(e, sale)->offer_skus;
    uint32_t part = sku_part(e, skus[offer], 0).sku;
    for (uint32_t i = 0; i < offer; i++) {
        if (sku_part(e, skus[i], 0).sku == part) {
            return (struct stretch){&e->turns, 0, 0};
        }
    }
    return find_stretch(&e->turns, part, sale);
}

#define PASSED_OVER_MAX                                                                            \
    64 /* entries in one call that have a rank already: they were given before */

/* The cursor: offer, and entries of its SKU that were given; behind the last offer those of a draw that
 * have no rank yet. */
size_t engine_list_entries(const struct engine *e, struct str sale, uint64_t *cursor,
                           struct entry_view *out, size_t max)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    if (slot == 0) {
        *cursor = 0;
        return 0;
    }
    uint32_t offers = sale_at(e, slot)->offers_count;
    bool drawn = sale_at(e, slot)->allocation != ALLOCATION_DRAW || draw_is_done(e, slot);
    uint32_t offer = (uint32_t)(*cursor >> 32), at = (uint32_t)*cursor;
    size_t count = 0, passed = 0;
    *cursor = 0;
    for (uint32_t last = drawn ? offers : offers + 1; offer < last; offer++, at = 0) {
        struct stretch s =
            offer < offers ? stretch_of_offer(e, slot, offer) : find_stretch(&e->draws, 0, slot);
        for (; at < s.count; at++) {
            if (count == max || passed == PASSED_OVER_MAX) {
                *cursor = (uint64_t)offer << 32 | at;
                return count;
            }
            uint32_t member = rank_tree_at(s.tree, s.begin + at);
            const struct line_entry *x = line_entry_at(e, member);
            bool given = offer == offers && (x->trees & ENTRY_HAS_RANK) != 0; /* among the others */
            if (x->state == ENTRY_WAITING && !given) {
                view_entry(e, member, &out[count++]);
            } else {
                passed++;
            }
        }
    }
    return count;
}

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

size_t engine_list_draw(const struct engine *e, struct str sale, uint64_t *cursor, uint64_t *ids,
                        size_t max)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    struct stretch s =
        slot != 0 ? find_stretch(&e->draws, 0, slot) : (struct stretch){&e->draws, 0, 0};
    size_t count = 0;
    for (; count < max && *cursor < s.count; ++*cursor) {
        uint32_t member = rank_tree_at(s.tree, s.begin + (uint32_t)*cursor);
        ids[count++] = line_entry_at(e, member)->id;
    }
    *cursor = *cursor < s.count ? *cursor : 0;
    return count;
}
