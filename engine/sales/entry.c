/* Entries of the line: users enter it with a wish, wait, and leave it.
 * docs/internals/design/sales.md.
 *
 *     enter ──> waiting ──its turn (turns.c)──> ordered
 *                  ├──leave──> left
 *                  └──it may not order when its turn comes──> over
 *
 * A waiting entry is in the tree of turns, where SKU, sale and rank order it. That of a draw is in the
 * tree of draws too, ordered by id, and joins its queue when it has a rank (draw.c).
 *
 * An entry whose sale is over, or does not offer its SKU any more, stays as it is and is shown as over:
 * if the sale goes on, it waits again. */
#include "engine/sales/entry.h"

#include "engine/sales/sale.h"
#include "engine/state/index.h"
#include "engine/state/waiting.h"
#include "engine/turns/turns.h"

static void turns_remove(struct engine *e, uint32_t member)
{
    line_entry_edit(e, member)->trees &= (uint8_t)~ENTRY_HAS_RANK;
    waiting_remove(e, member);
    turns_note_departure(e, member);
}

static void draw_remove(struct engine *e, uint32_t member)
{
    line_entry_edit(e, member)->trees &= (uint8_t)~ENTRY_IN_DRAW;
    rank_tree_remove(&e->draws, member);
    indexes_note_draw(e, member_at(e, member)->sale);
}

void entry_set_rank(struct engine *e, uint32_t member, uint64_t rank)
{
    struct line_entry *x = line_entry_edit(e, member);
    if ((x->trees & ENTRY_IN_DRAW) != 0) {
        waiting_remove_unranked(e, member);
    }
    x->rank = rank;
    x->trees |= ENTRY_HAS_RANK;
    waiting_insert(e, member);
    turns_wake(e, x->sku);
}

void entry_end(struct engine *e, uint32_t member, enum entry_state state)
{
    uint32_t sale = member_at(e, member)->sale;
    uint8_t trees = line_entry_at(e, member)->trees;
    line_entry_edit(e, member)->state = (uint8_t)state;
    sale_line_edit(e, sale)->waiting--;
    if ((trees & ENTRY_HAS_RANK) != 0) {
        turns_remove(e, member);
    } else {
        waiting_remove_unranked(e, member);
    }
    turns_note_end(e, member);
    if ((trees & ENTRY_IN_DRAW) != 0 && !draw_is_closed(e, sale)) { /* else it is in the list */
        draw_remove(e, member);
    }
}

void entry_forget(struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    if (x->id == 0) {
        return;
    }
    if (x->state == ENTRY_WAITING) {
        entry_end(e, member, ENTRY_LEFT);
    }
    if ((x->trees & ENTRY_IN_DRAW) != 0) {
        draw_remove(e, member);
    }
    *line_entry_edit(e, member) = (struct line_entry){.id = 0};
}

enum entry_state entry_state_of(const struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    if (x->state != ENTRY_WAITING) {
        return (enum entry_state)x->state;
    }
    uint32_t sale = member_at(e, member)->sale;
    bool sells = sale_phase_at(sale_at(e, sale), e->root->time_ms) != SALE_CLOSED &&
                 sale_offer(e, sale, x->sku) != NULL;
    return sells ? ENTRY_WAITING : ENTRY_OVER;
}
