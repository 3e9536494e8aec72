/* The tree `turns` has a node for each entry, in its member's slot. Each part also has a list of the SKUs that contain it and
 * have a queue. The sequence of a list depends on how it was built, so no outcome may depend on it. */
#include "engine/state/waiting.h"

#include "engine/state/derived.h"

/* Added to the SKU in the key of an entry without a rank, which thus stands behind all queues. No host has memory for as many SKUs. */
#define UNRANKED (1u << 31)

void waiting_place(struct engine *e, struct memory *memory)
{
    rank_tree_place(&e->turns, memory, e->layout.eligibilities_max);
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

/* The first sale after this one that has a queue for the SKU; 0: none. */
static uint32_t next_sale_of_sku(const struct engine *e, uint32_t sku, uint32_t sale)
{
    uint32_t member = rank_tree_first(&e->turns, waiting_queue(sku, sale + 1), UINT32_MAX);
    const struct rank_key *key = &e->turns.nodes[member].key;
    return key->sku == sku ? key->sale : 0;
}

void waiting_insert(struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    bool is_first = next_sale_of_sku(e, x->sku, 0) == 0;
    for (uint32_t i = 0; is_first && i < sku_parts_count(e, x->sku); i++) {
        uint32_t *first = link_after(e, sku_part(e, x->sku, i).sku, 0);
        e->waited_skus[x->sku].next[i] = *first;
        *first = x->sku;
    }
    rank_tree_insert(&e->turns, waiting_position(e, x->sku, member), x->quantity);
}

void waiting_remove(struct engine *e, uint32_t member)
{
    uint32_t sku = line_entry_at(e, member)->sku;
    rank_tree_remove(&e->turns, member);
    bool was_last = next_sale_of_sku(e, sku, 0) == 0;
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

uint32_t waiting_next_sale(const struct engine *e, uint32_t part, uint32_t sale)
{
    uint32_t next = 0;
    for (uint32_t sku = 0; (sku = waiting_next_sku(e, part, sku)) != 0;) {
        uint32_t found = next_sale_of_sku(e, sku, sale);
        next = found != 0 && (next == 0 || found < next) ? found : next;
    }
    return next;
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
    uint32_t member =
        rank_tree_first(&e->turns, from, units_max < UINT32_MAX ? (uint32_t)units_max : UINT32_MAX);
    const struct rank_key *key = &e->turns.nodes[member].key;
    return key->sku == from.sku && key->sale == from.sale ? member : 0;
}

static struct rank_sum sum_between(const struct engine *e, struct rank_key from, struct rank_key to)
{
    struct rank_sum begin = rank_tree_before(&e->turns, from);
    struct rank_sum end = rank_tree_before(&e->turns, to);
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
    return rank_tree_units(&e->turns, waiting_queue(sku, sale), waiting_queue(sku, sale + 1),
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
