/* Reading the line of a sale: one entry, all by rank, the list of a draw. */
#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/views.h"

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
