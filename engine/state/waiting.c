/* The tree `turns` has a node for each entry, in its member's slot. Each part also has a list of the SKUs that contain it and
 * have a queue. The sequence of a list depends on how it was built, so no outcome may depend on it.
 *
 * The entries of a closed sale stay until it retires. Meanwhile, the queues for its offers are in the tree `closed_turns`, so that
 * the search for a turn does not pass them. */
#include "engine/state/waiting.h"

#include "engine/state/derived.h"

/* Added to the SKU in the key of an entry without a rank, which thus stands behind all queues. No host has memory for as many SKUs. */
#define UNRANKED (1u << 31)

void waiting_place(struct engine *e, struct memory *memory)
{
    rank_tree_place(&e->turns, memory, e->layout.eligibilities_max);
    e->closed_turns = (struct rank_tree){.nodes = e->turns.nodes};
    e->waited_skus = memory_take(memory, (size_t)e->layout.skus_max + 1, sizeof *e->waited_skus);
}

/* Where the list of a part names the SKU after this one, or with SKU 0 the first. */
static uint32_t *link_after(const struct engine *e, uint32_t part, uint32_t sku)
{
    if (sku == 0) {
        return &e->waited_skus[part].first;
    }
    uint32_t i = 0;
    while (sku_part(e, sku, i).sku != part) {
        i++;
    }
    return &e->waited_skus[sku].next[i];
}

static bool is_closed_queue(const struct engine *e, struct rank_key position)
{
    if (sale_is_listed(e, position.sale)) {
        return false;
    }
    const struct sale *s = sale_at(e, position.sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        if (s->offer_skus[i] == position.sku) {
            return true;
        }
    }
    return false;
}

const struct rank_tree *waiting_tree(const struct engine *e, struct rank_key position)
{
    return is_closed_queue(e, position) ? &e->closed_turns : &e->turns;
}

static struct rank_tree *tree_to_edit(struct engine *e, struct rank_key position)
{
    return is_closed_queue(e, position) ? &e->closed_turns : &e->turns;
}

static void move_queues(const struct engine *e, uint32_t sale, const struct sale *s,
                        struct rank_tree *source, struct rank_tree *target)
{
    if (sale_line_at(e, sale)->waiting == 0) {
        return;
    }
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t sku = s->offer_skus[i];
        bool may_have_queue = waiting_next_sku(e, sku_part(e, sku, 0).sku, 0) != 0;
        if (may_have_queue) {
            rank_tree_move(source, waiting_queue(sku, sale), waiting_queue(sku, sale + 1), target);
        }
    }
}

void waiting_close_queues(struct engine *e, uint32_t sale, const struct sale *s)
{
    move_queues(e, sale, s, &e->turns, &e->closed_turns);
}

void waiting_reopen_queues(struct engine *e, uint32_t sale, const struct sale *s)
{
    move_queues(e, sale, s, &e->closed_turns, &e->turns);
}

/* The first sale after this one that has a queue for the SKU in this tree; 0: none. */
static uint32_t next_sale_of_sku(const struct rank_tree *t, uint32_t sku, uint32_t sale)
{
    uint32_t member = rank_tree_first(t, waiting_queue(sku, sale + 1), UINT32_MAX);
    const struct rank_key *key = &t->nodes[member].key;
    return key->sku == sku ? key->sale : 0;
}

static bool has_queue(const struct engine *e, uint32_t sku)
{
    return next_sale_of_sku(&e->turns, sku, 0) != 0 ||
           next_sale_of_sku(&e->closed_turns, sku, 0) != 0;
}

void waiting_insert(struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    bool is_first = !has_queue(e, x->sku);
    for (uint32_t i = 0; is_first && i < sku_parts_count(e, x->sku); i++) {
        uint32_t *first = link_after(e, sku_part(e, x->sku, i).sku, 0);
        e->waited_skus[x->sku].next[i] = *first;
        *first = x->sku;
    }
    const struct rank_key position = waiting_position(e, x->sku, member);
    rank_tree_insert(tree_to_edit(e, position), position, x->quantity);
}

void waiting_remove(struct engine *e, uint32_t member)
{
    uint32_t sku = line_entry_at(e, member)->sku;
    rank_tree_remove(tree_to_edit(e, waiting_position(e, sku, member)), member);
    bool was_last = !has_queue(e, sku);
    for (uint32_t i = 0; was_last && i < sku_parts_count(e, sku); i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        uint32_t *link = link_after(e, part, 0);
        while (*link != sku) {
            link = link_after(e, part, *link);
        }
        *link = e->waited_skus[sku].next[i];
    }
}

void waiting_insert_unranked(struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    rank_tree_insert(&e->turns, waiting_position(e, UNRANKED + x->sku, member), x->quantity);
}

void waiting_remove_unranked(struct engine *e, uint32_t member)
{
    rank_tree_remove(&e->turns, member);
}

uint32_t waiting_next_sku(const struct engine *e, uint32_t part, uint32_t sku)
{
    return *link_after(e, part, sku);
}

/* Either can be 0. */
static uint32_t older_sale(uint32_t a, uint32_t b)
{
    return a != 0 && (b == 0 || a < b) ? a : b;
}

static uint32_t next_sale_of_part(const struct engine *e, const struct rank_tree *t, uint32_t part,
                                  uint32_t sale)
{
    uint32_t next = 0;
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
        next = older_sale(next, next_sale_of_sku(t, sku, sale));
    }
    return next;
}

uint32_t waiting_next_sale(const struct engine *e, uint32_t part, uint32_t sale)
{
    return next_sale_of_part(e, &e->turns, part, sale);
}

uint32_t waiting_next_of_all_sales(const struct engine *e, uint32_t part, uint32_t sale)
{
    return older_sale(waiting_next_sale(e, part, sale),
                      next_sale_of_part(e, &e->closed_turns, part, sale));
}

struct rank_key waiting_position(const struct engine *e, uint32_t sku, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    return (struct rank_key){sku, member_at(e, member)->sale, x->rank, x->id, member};
}

uint32_t waiting_first(const struct engine *e, struct rank_key from, int64_t units_max)
{
    if (units_max <= 0) {
        return 0;
    }
    uint32_t member = rank_tree_first(waiting_tree(e, from), from,
                                      units_max < UINT32_MAX ? (uint32_t)units_max : UINT32_MAX);
    const struct rank_key *key = &e->turns.nodes[member].key;
    return key->sku == from.sku && key->sale == from.sale ? member : 0;
}

static struct rank_sum sum_between(const struct engine *e, struct rank_key from, struct rank_key to)
{
    const struct rank_tree *t = waiting_tree(e, from);
    struct rank_sum begin = rank_tree_before(t, from);
    struct rank_sum end = rank_tree_before(t, to);
    return (struct rank_sum){end.count - begin.count, end.units - begin.units};
}

struct rank_sum waiting_before(const struct engine *e, struct rank_key position)
{
    return sum_between(e, waiting_queue(position.sku, position.sale), position);
}

struct rank_sum waiting_from(const struct engine *e, struct rank_key position)
{
    return sum_between(e, position, waiting_queue(position.sku, position.sale + 1));
}

static uint64_t units_of_queue(const struct engine *e, uint32_t sku, uint32_t sale,
                               int64_t units_max, uint64_t enough)
{
    const struct rank_key queue = waiting_queue(sku, sale);
    return rank_tree_units(waiting_tree(e, queue), queue, waiting_queue(sku, sale + 1),
                           units_max < UINT32_MAX ? (uint32_t)units_max : UINT32_MAX, enough);
}

uint64_t waiting_units(const struct engine *e, uint32_t sku, uint32_t sale, int64_t units_max,
                       uint64_t enough)
{
    if (units_max <= 0) {
        return 0;
    }
    uint64_t ranked = units_of_queue(e, sku, sale, units_max, enough);
    return ranked + units_of_queue(e, UNRANKED + sku, sale, units_max, enough - ranked);
}

uint32_t waiting_earlier(const struct engine *e, uint32_t a, uint32_t b)
{
    if (a == 0 || b == 0) {
        return a != 0 ? a : b;
    }
    const struct rank_key first = waiting_position(e, 0, a);
    const struct rank_key second = waiting_position(e, 0, b);
    return rank_key_is_before(&first, &second) ? a : b;
}
