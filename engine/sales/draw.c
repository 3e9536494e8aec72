/* Draws: entries close, their list is sealed, a public value ranks them.
 * docs/internals/design/sales.md.
 *
 *     open ──draws_ms──> sealing ──> sealed ──COMMAND_SALE_DRAW──> ranking ──> done
 *
 * Sealing and ranking take DRAW_STEP entries a batch, in the order of their ids. From draws_ms on the
 * tree of draws does not change: who leaves stays in it. Only clearing a rehearsal, and forgetting a
 * sale that is over, take entries out. A sale is forgotten only when the leader has reported that
 * PostgreSQL has its list (server/group/copies/draw_copy.h).
 *
 * The seal is the SHA-256 of the ids of all waiting entries in ascending order, each as 16 hex
 * digits and a line feed. A rank is the first 8 bytes, big-endian, of SHA-256(value, line feed,
 * sale id, line feed, entry id in hex). Ties are ordered by id. An entry id is a prefix of the
 * SHA-256 of the cluster's secret seed and the log position, so users cannot choose it. */
#include "engine/sales/draw.h"

#include <sodium.h>

#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/index.h"
#include "engine/turns/turns.h"

#define DRAW_STEP 512 /* entries */
#define ID_LINE   17  /* bytes of an id in the list: 16 hex digits and a line feed */
_Static_assert(DRAW_STEP *ID_LINE % 64 == 0, "SHA-256 has whole blocks only between two steps");
_Static_assert(sizeof(crypto_hash_sha256_state) == DRAW_HASHING_SIZE, "kept between two steps");

void draw_schedule(struct engine *e, uint32_t sale)
{
    int64_t due_ms = draw_due_ms(sale_line_at(e, sale));
    if (due_ms != 0) {
        due_heap_put(&e->draws_due, sale, due_ms);
    } else if (e->draws_due.place[sale] != 0) {
        due_heap_remove(&e->draws_due, sale);
    }
    indexes_note_draw(e, sale);
}

/* How many entries of other sales are before those of this one. */
static uint32_t others_before(const struct engine *e, uint32_t sale)
{
    return rank_tree_before(&e->draws, (struct rank_key){.sale = sale}).count;
}

/* The entry of the sale with this place in the tree; 0: none. */
static uint32_t find_entry(const struct engine *e, uint32_t sale, uint64_t place)
{
    uint32_t slot = rank_tree_at(&e->draws, (uint32_t)place);
    return slot != 0 && e->draws.nodes[slot].key.sale == sale ? slot : 0;
}

uint32_t draw_size(const struct engine *e, uint32_t sale)
{
    return others_before(e, sale + 1) - others_before(e, sale);
}

uint32_t draw_next_sale(const struct engine *e, uint32_t sale)
{
    uint32_t member = rank_tree_first(&e->draws, (struct rank_key){.sale = sale + 1}, UINT32_MAX);
    return e->draws.nodes[member].key.sale;
}

static void write_id(uint64_t id, char out[static 16])
{
    for (int i = 0; i < 16; i++) {
        out[i] = "0123456789abcdef"[id >> (60 - 4 * i) & 15];
    }
}

static void seal_step(struct engine *e, uint32_t sale)
{
    struct sale_line *l = sale_line_edit(e, sale);
    crypto_hash_sha256_state hash;
    memcpy(&hash, l->hashing, sizeof hash);
    if (l->stage == DRAW_OPEN) {
        crypto_hash_sha256_init(&hash);
        l->stage = DRAW_SEALING;
    }
    uint32_t left = DRAW_STEP, member, begin = others_before(e, sale);
    for (; left > 0 && (member = find_entry(e, sale, begin + l->entries)) != 0; left--) {
        char line[ID_LINE];
        write_id(line_entry_at(e, member)->id, line);
        line[ID_LINE - 1] = '\n';
        crypto_hash_sha256_update(&hash, (const uint8_t *)line, sizeof line);
        l->entries++;
    }
    if (left == 0) {
        memset(hash.buf, 0, sizeof hash.buf); /* no byte of it counts any more */
        memcpy(l->hashing, &hash, sizeof hash);
        return;
    }
    crypto_hash_sha256_final(&hash, l->seal);
    memset(l->hashing, 0, sizeof l->hashing);
    l->stage = DRAW_SEALED;
}

static uint64_t rank_of(const struct engine *e, uint32_t sale, uint64_t id)
{
    const struct sale_line *l = sale_line_at(e, sale);
    struct str name = sale_id(sale_at(e, sale));
    char text[DRAW_TEXT_SIZE_MAX + 1 + ID_SIZE_MAX + 1 + 16], *at = text;
    memcpy(at, l->value, l->value_size);
    at += l->value_size;
    *at++ = '\n';
    memcpy(at, name.ptr, name.len);
    at += name.len;
    *at++ = '\n';
    write_id(id, at);
    at += 16;
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(hash, (const uint8_t *)text, (size_t)(at - text));
    uint64_t rank = 0;
    for (int i = 0; i < 8; i++) {
        rank = rank << 8 | hash[i];
    }
    return rank;
}

static void rank_step(struct engine *e, uint32_t sale)
{
    struct sale_line *l = sale_line_edit(e, sale);
    uint32_t left = DRAW_STEP, member, begin = others_before(e, sale);
    for (; left > 0 && (member = find_entry(e, sale, begin + l->ranked)) != 0; left--) {
        if (line_entry_at(e, member)->state == ENTRY_WAITING) {
            entry_set_rank(e, member, rank_of(e, sale, line_entry_at(e, member)->id));
        }
        l->ranked++;
    }
    if (left > 0) {
        l->stage = DRAW_DONE;
        turns_note_draw(e, sale);
    }
}

void draws_run(struct engine *e)
{
    uint32_t sale = due_heap_first(&e->draws_due);
    (sale_line_at(e, sale)->stage == DRAW_RANKING ? rank_step : seal_step)(e, sale);
    draw_schedule(e, sale);
}

bool draw_awaits_storage(const struct engine *e, uint32_t sale)
{
    const struct sale_line *l = sale_line_at(e, sale);
    return l->draws_ms != 0 && l->is_stored == 0 && has_database(e) &&
           rule_in_force(e, RULE_DRAW_LIST_IS_STORED) && draw_size(e, sale) > 0;
}

/* A report before the end of the retention is ignored, because the draw can still begin again. */
enum result draw_stored(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t sale = sale_find(e, c->draw_stored.sale);
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }

    /* Must succeed from here. */
    if (sale_at(e, sale)->due_ms == SALE_PARKED && draw_awaits_storage(e, sale)) {
        sale_line_edit(e, sale)->is_stored = 1;
        sale_unpark(e, sale);
    }
    return RESULT_OK;
}

void draw_begin_again(struct engine *e, uint32_t sale)
{
    if (sale_line_at(e, sale)->stage != DRAW_OPEN) {
        draw_reset(sale_line_edit(e, sale));
        draw_schedule(e, sale);
    }
}

void draw_reset(struct sale_line *l)
{
    l->entries = l->ranked = 0;
    l->stage = DRAW_OPEN;
    l->value_size = 0;
    memset(l->hashing, 0, sizeof l->hashing);
    memset(l->seal, 0, sizeof l->seal);
    memset(l->value, 0, sizeof l->value);
}
