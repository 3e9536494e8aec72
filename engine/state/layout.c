/* Lays out tables, maps and queues in memory, for the limits in force or for larger ones.
 * engine/cluster/limits.c explains why they can differ. */
#include "engine/state/layout.h"

#include "engine/state/index.h"

/* The root has them as struct command_limits has. */
#define CAPACITIES_SIZE (offsetof(struct command_limits, expiries_per_batch_max) + sizeof(uint32_t))
_Static_assert(offsetof(struct root, expiries_per_batch_max) - offsetof(struct root, skus_max) ==
                   offsetof(struct command_limits, expiries_per_batch_max),
               "no other field between them");

void limits_read(const struct root *r, struct command_limits *l)
{
    memcpy(l, (const char *)r + offsetof(struct root, skus_max), CAPACITIES_SIZE);
    l->idempotency_retention_ms = r->idempotency_retention_ms;
}

void limits_write(struct root *r, const struct command_limits *l)
{
    memcpy((char *)r + offsetof(struct root, skus_max), l, CAPACITIES_SIZE);
    r->idempotency_retention_ms = l->idempotency_retention_ms;
}

void limits_choose_layout(struct engine *e)
{
    struct command_limits limits;
    limits_read(e->root, &limits);
    (void)command_limits_raise(&limits, &e->room);
    e->layout = *e->root;
    limits_write(&e->layout, &limits);
}

void limits_put_in_force(struct engine *e)
{
    const struct root *r = e->root;
    struct table *tables = e->tables.table;
#define KEPT_ALLOW(id, NAME, record, per_block, records, format)                                   \
    tables[id].records_allowed = (records);
#define SLAB_ALLOW(id, NAME, record, per_block, records, link, format)                             \
    tables[id].records_allowed = (records);
#define SIDE_ALLOW(id, NAME, record, per_block, BASE, format)                                      \
    tables[id].records_allowed = tables[TABLE_##BASE].records_allowed;
    STATE_TABLES(KEPT_ALLOW, SLAB_ALLOW, SIDE_ALLOW)
}

/* The tables of format 1 and the later ones each have a reservation of their own, so that those
 * that are empty stay out of what is filled with memory ahead of time. */
static void tables_place(struct engine *e, struct memory *first, struct memory *later)
{
    const struct root *r = &e->layout;
    struct tables *ts = &e->tables;
#define KEPT_PLACE(id, NAME, record, per_block, records, format)                                   \
    if ((id) != TABLE_ROOT) {                                                                      \
        table_place(ts, (format) == 1 ? first : later, id, sizeof(struct record), per_block,       \
                    records);                                                                      \
    }
#define SLAB_PLACE(id, NAME, record, per_block, records, link, format)                             \
    KEPT_PLACE(id, NAME, record, per_block, records, format)
#define SIDE_PLACE(id, NAME, record, per_block, BASE, format)                                      \
    table_place(ts, later, id, sizeof(struct record), per_block,                                   \
                ts->table[TABLE_##BASE].records_max);
    STATE_TABLES(KEPT_PLACE, SLAB_PLACE, SIDE_PLACE)
}

void state_place(struct engine *e)
{
    CHECK(e->memory.base == NULL);
    limits_choose_layout(e);
    tables_place(e, &e->memory, &e->later_memory);
    indexes_place(e, &e->memory, &e->later_memory);
    memory_reserve(&e->memory);
    memory_reserve(&e->later_memory); /* now, so that raising the format cannot fail */
    tables_place(e, &e->memory, &e->later_memory);
    indexes_place(e, &e->memory, &e->later_memory);
    hash_secret_init(&e->secret, e->root->hash_seed);
    limits_put_in_force(e);
}

void state_place_again(struct engine *e)
{
    struct memory memory = e->memory, later_memory = e->later_memory;
    struct table before[TABLE_COUNT];
    uint64_t left_event = e->left_event;
    memcpy(before, e->tables.table, sizeof before);
    e->memory = e->later_memory = (struct memory){NULL, 0};
    state_place(e);
    for (unsigned id = TABLE_ROOT + 1; id < TABLE_COUNT; id++) {
        table_take_over(&e->tables.table[id], &before[id]);
    }
    memory_retire(&memory, &e->retired_memory);
    memory_retire(&later_memory, &e->retired_memory);
    for (unsigned part = 0; part < ENGINE_LOAD_PARTS; part++) {
        indexes_fill(e, part);
    }
    e->left_event = left_event;
}
