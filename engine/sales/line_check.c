/* What must be true of lines and draws, by a full scan: a part of engine_check. */
#include "engine/sales/line_check.h"

#include "engine/sales/parts.h"
#include "engine/state/derived.h"
#include "engine/state/waiting.h"
#include "engine/turns/turn_older.h"
#include "engine/turns/turns.h"

/* A node sums up its subtrees, and is where its key belongs. */
static bool node_is_right(const struct rank_tree *t, uint32_t slot, uint32_t quantity)
{
    const struct rank_node *n = &t->nodes[slot];
    const struct rank_node *l = &t->nodes[n->left], *r = &t->nodes[n->right];
    uint32_t least = n->quantity;
    least = n->left != 0 && l->least < least ? l->least : least;
    least = n->right != 0 && r->least < least ? r->least : least;
    uint32_t most = l->most > r->most ? l->most : r->most;
    most = n->quantity > most ? n->quantity : most;
    return n->key.slot == slot && n->quantity == quantity && n->count == 1 + l->count + r->count &&
           n->units == n->quantity + l->units + r->units && n->least == least && n->most == most &&
           rank_tree_at(t, rank_tree_before(t, n->key).count) == slot;
}

static bool is_listed(const struct engine *e, uint32_t part, uint32_t sku)
{
    uint32_t found = waiting_next_sku(e, part, 0);
    while (found != 0 && found != sku) {
        found = waiting_next_sku(e, part, found);
    }
    return found != 0;
}

static const char *check_entry(const struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    const struct member *m = member_at(e, member);
    bool ranked = (x->trees & ENTRY_HAS_RANK) != 0, draws = (x->trees & ENTRY_IN_DRAW) != 0;
    if (x->id == 0 || m->sale == 0) {
        return x->id == 0 && x->state == 0 && x->trees == 0 ? NULL : "nobody has an entry";
    }
    if (x->state < ENTRY_WAITING || x->state > ENTRY_OVER || x->quantity == 0 ||
        (x->state == ENTRY_ORDERED) != (x->order != 0)) {
        return "the state of an entry";
    }
    if ((ranked && x->state != ENTRY_WAITING) || (x->state == ENTRY_WAITING && !ranked && !draws)) {
        return "an entry waits in no tree, or is in one and does not wait";
    }
    if (ranked &&
        (!node_is_right(waiting_tree(e, waiting_queue(x->sku, m->sale)), member, x->quantity) ||
         e->turns.nodes[member].key.sku != x->sku || e->turns.nodes[member].key.sale != m->sale ||
         e->turns.nodes[member].key.rank != x->rank)) {
        return "the place of an entry in its line";
    }
    for (uint32_t i = 0; ranked && i < sku_parts_count(e, x->sku); i++) {
        if (!is_listed(e, sku_part(e, x->sku, i).sku, x->sku)) {
            return "a part does not lead to an entry that waits for it";
        }
    }
    if (draws &&
        (!node_is_right(&e->draws, member, x->quantity) ||
         e->draws.nodes[member].key.sale != m->sale || e->draws.nodes[member].key.rank != x->id)) {
        return "the place of an entry in its draw";
    }
    return NULL;
}

static const char *check_sku(const struct engine *e, uint32_t sku)
{
    const struct sku_more *more = sku_more_at(e, sku);
    bool waited = waiting_next_of_all_sales(e, sku, 0) != 0;
    if (waited != (waiting_next_sku(e, sku, 0) != 0)) {
        return "a part leads to a SKU that nobody waits for";
    }
    if ((sku_at(e, sku)->waited != 0) != (more->has_turns != 0) ||
        (more->has_turns != 0 && !waited) ||
        (more->has_turns != 0) != (e->turns_due.place[sku] != 0)) {
        return "whether somebody waits for a SKU";
    }
    return NULL;
}

const char *line_check(const struct engine *e)
{
    uint64_t waiting = 0, drawing = 0, counted = 0;
    const char *found = NULL;
    for (uint32_t i = 1; found == NULL && i <= member_used(e); i++) {
        const struct line_entry *x = line_entry_at(e, i);
        found = check_entry(e, i);
        waiting += x->state == ENTRY_WAITING ? 1 : 0;
        drawing += (x->trees & ENTRY_IN_DRAW) != 0 ? 1 : 0;
    }
    for (uint32_t i = 1; found == NULL && i <= sku_used(e); i++) {
        found = check_sku(e, i);
    }
    for (uint32_t i = 1; i <= sale_used(e); i++) {
        counted += sale_line_at(e, i)->waiting;
    }
    uint32_t in_trees =
        e->turns.nodes[e->turns.root].count + e->turns.nodes[e->closed_turns.root].count;
    bool adds_up =
        waiting == counted && waiting == in_trees && drawing == e->draws.nodes[e->draws.root].count;
    return found == NULL && !adds_up ? "the number of entries" : found;
}

/* ---- turns ---- */

static bool is_due(const struct engine *e, uint32_t part)
{
    const struct sku_more *more = sku_more_at(e, part);
    return more->has_turns != 0 && more->turns_ms <= e->root->time_ms;
}

/* A kit gets its turn through any of its parts. They stay due while there is no room for orders, or a batch has done its share. */
static bool is_any_part_due(const struct engine *e, uint32_t part)
{
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
        for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
            if (is_due(e, sku_part(e, sku, i).sku)) {
                return true;
            }
        }
    }
    return false;
}

static const char *check_turns(const struct engine *e, uint32_t part)
{
    const struct sku_more *more = sku_more_at(e, part);
    if (is_due(e, part) || (!rule_in_force(e, RULE_TURNS_BY_PART) && more->has_turns != 0 &&
                            turn_older_hold_is_empty(e, part))) {
        return NULL;
    }
    struct turn next = turns_find(e, part);
    bool is_recorded = rule_in_force(e, RULE_TURNS_BY_PART)
                           ? kept_until_ms(e, part) == next.kept_until_ms
                           : entry_hold_at(e, next.kept_for)->state == HOLD_RUNNING;
    if (next.kept_for != 0 && (!is_recorded || more->turns_ms > turns_change_ms(e, part, next))) {
        return "units are kept for an entry, and nothing will end that";
    }
    return next.member != 0 && !is_any_part_due(e, part)
               ? "units are free, and an entry waits that wants no more"
               : NULL;
}

const char *line_check_turns(const struct engine *e)
{
    const char *found = NULL;
    for (uint32_t i = 1; found == NULL && i <= sku_used(e); i++) {
        found = check_turns(e, i);
    }
    return found;
}
