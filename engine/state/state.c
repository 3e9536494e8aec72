/* Lays the state out and takes and gives records. */
#include "engine/state/state.h"

#include "base/pages.h"
#include "engine/orders/idempotency.h"
#include "engine/orders/order.h"
#include "engine/parts.h"
#include "engine/payments/payment.h"
#include "engine/sales/line.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"

#define TEXT_SLOT_BITS 30

static const uint32_t text_sizes[TEXT_CLASSES] = {sizeof(struct text_16), sizeof(struct text_32),
                                                  sizeof(struct text_64), sizeof(struct text_136)};
_Static_assert(KEY_SIZE_MAX + 1 <= sizeof(struct text_136) &&
                   REASON_SIZE_MAX + 1 <= sizeof(struct text_136),
               "the largest class holds all");

/* ---- the rows of schema.h ---- */

#define KEPT_ROW(id, NAME, record, per_block, records, since)                                      \
    [id] = {.use = TABLE_IS_KEPT, .format = (since)},
#define SLAB_ROW(id, NAME, record, per_block, records, link_field, since)                          \
    [id] = {.use = TABLE_IS_SLAB, .format = (since), .link = offsetof(struct record, link_field)},
#define SIDE_ROW(id, NAME, record, per_block, BASE, since)                                         \
    [id] = {.use = TABLE_IS_SIDE, .format = (since), .base = TABLE_##BASE},
const struct table_row table_rows[TABLE_COUNT] = {STATE_TABLES(KEPT_ROW, SLAB_ROW, SIDE_ROW)};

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

/* ---- records ---- */

uint32_t table_used(const struct engine *e, enum table_id id)
{
    const struct scalars *s = scalars_at(e, 0);
    switch ((int)table_slots(id)) { /* an int: the others give records back, or keep them all */
    case TABLE_REFUND_NOTE:
        return refund_ring_used(s->refund_notes, REFUND_NOTES(e->root));
    case TABLE_AUDIT_ENTRY:
        return refund_ring_used(s->audit_entries, AUDIT_ENTRIES);
    case TABLE_REVOKED:
        return (uint32_t)s->revoked;
    case TABLE_REFUND_TOTAL:
        return refund_ring_used(s->refund_totals, REFUND_TOTALS(e->root));
    default:
        return slab_of(e, table_slots(id))->used_max;
    }
}

static struct slab *slab_change(struct engine *e, enum table_id id)
{
    return id < ROOT_SLABS ? &e->root->slabs[id] : slab_edit(e, id);
}

bool slab_full(const struct engine *e, enum table_id id)
{
    return slab_live(e, id) == e->tables.table[id].records_allowed - 1;
}

uint32_t slab_take(struct engine *e, enum table_id id)
{
    struct slab *s = slab_change(e, id);
    CHECK(!slab_full(e, id));
    s->live++;
    if (s->free == 0) {
        table_edit(&e->tables.table[id], s->used_max + 1);
        return ++s->used_max;
    }
    uint32_t slot = s->free;
    uint8_t *record = table_edit(&e->tables.table[id], slot);
    uint8_t *link = record + table_rows[id].link;
    memcpy(&s->free, link, sizeof s->free);
    memset(link, 0, sizeof s->free);
    return slot;
}

void sides_clear(struct engine *e, enum table_id base, uint32_t slot)
{
#define KEPT_NOTHING(...)
#define SLAB_NOTHING(...)
#define SIDE_CLEAR(id, NAME, record, per_block, BASE, format)                                      \
    if (base == TABLE_##BASE) {                                                                    \
        table_clear(&e->tables.table[id], slot);                                                   \
    }
    STATE_TABLES(KEPT_NOTHING, SLAB_NOTHING, SIDE_CLEAR)
}

void slab_give(struct engine *e, enum table_id id, uint32_t slot)
{
    struct slab *s = slab_change(e, id);
    CHECK(s->live > 0 && slot != 0 && slot <= s->used_max);
    uint8_t *record = table_edit(&e->tables.table[id], slot);
    memset(record, 0, e->tables.table[id].record_size);
    memcpy(record + table_rows[id].link, &s->free, sizeof s->free);
    s->free = slot;
    s->live--;
    sides_clear(e, id, slot);
}

uint32_t text_put(struct engine *e, struct str text)
{
    if (text.len == 0) {
        return 0;
    }
    unsigned class = 0;
    while (text.len + 1 > text_sizes[class]) {
        class ++;
        CHECK(class < TEXT_CLASSES);
    }
    enum table_id id = (enum table_id)(TABLE_TEXT + class);
    uint32_t slot = slab_take(e, id);
    uint8_t *record = table_edit(&e->tables.table[id], slot);
    record[0] = (uint8_t)text.len;
    memcpy(record + 1, text.ptr, text.len);
    return class << TEXT_SLOT_BITS | slot;
}

struct str text_get(const struct engine *e, uint32_t reference)
{
    if (reference == 0) {
        return (struct str){"", 0};
    }
    const struct table *t = &e->tables.table[TABLE_TEXT + (reference >> TEXT_SLOT_BITS)];
    const char *record = table_at(t, reference & ((1u << TEXT_SLOT_BITS) - 1));
    return (struct str){record + 1, (uint8_t)record[0]};
}

void text_drop(struct engine *e, uint32_t reference)
{
    if (reference != 0) {
        slab_give(e, (enum table_id)(TABLE_TEXT + (reference >> TEXT_SLOT_BITS)),
                  reference & ((1u << TEXT_SLOT_BITS) - 1));
    }
}
