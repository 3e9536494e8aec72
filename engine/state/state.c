/* Takes and gives records. layout.c lays the tables out. */
#include "engine/state/state.h"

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

enum result refuse_not_found(struct reply *r, enum reply_subject subject)
{
    r->detail = subject;
    return RESULT_NOT_FOUND;
}

enum result refuse_capacity(struct reply *r, enum engine_limit limit)
{
    r->detail = limit;
    return RESULT_CAPACITY;
}

enum result refuse_invalid(struct reply *r, enum invalid_request why, uint32_t line)
{
    r->detail = why;
    r->line = line;
    return RESULT_INVALID;
}
