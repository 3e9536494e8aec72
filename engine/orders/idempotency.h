/* idempotency: answers under keys, and which commands are the same. */
#ifndef ENGINE_IDEMPOTENCY_H
#define ENGINE_IDEMPOTENCY_H

#include "engine/state/state.h"

/* ---- idempotency.c ---- */

/* Answers a command whose key is known. Returns false when it is new. */
bool idempotency_answer(struct engine *e, const struct intent *in, struct reply *r);
/* Whether there is room for one more answer. */
bool idempotency_has_room(const struct engine *e, bool of_refused_order);
/* Remembers the answer under the command's key. */
void idempotency_store(struct engine *e, const struct intent *in, const struct reply *r);
/* Forgets an answer, or waits on when the sale it names goes on longer. */
void idempotency_retire(struct engine *e, uint32_t answer);
struct hash128 idempotency_key_hash(const struct engine *e, struct str scope, struct str key);
/* Whether the answer to this payment is known; then also which order it paid, 0 for none. */
bool idempotency_order(const struct engine *e, struct hash128 key, uint64_t *order);
/* The map of keys has the slots of orders, and behind them those of answers. */
struct hash128 idempotency_key_at(const struct engine *e, uint32_t value);
static inline uint32_t answer_value(const struct engine *e, uint32_t slot)
{
    return e->layout.orders_max + slot;
}

/* ---- fingerprint.c ---- */

/* The lines of a command, each SKU once, in their order. */
struct line_sums {
    uint32_t count;
    struct command_line line[ORDER_LINES_MAX]; /* with the units of all lines that name its SKU */
    uint32_t mention[ORDER_LINES_MAX];         /* 1-based line that names it first */
};
void lines_sum(const struct command_line *lines, uint32_t count, struct line_sums *out);

/* Of a command with a key. */
void fingerprint_take(const struct engine *e, struct intent *in);
/* Since format 2: however its lines are written. */
void fingerprint_unite_lines(const struct engine *e, struct intent *in);
/* The line that a reply names, as it is kept, and as whoever repeats the command is told. kept: the
 * fingerprint that it was kept with. */
void fingerprint_keep_line(const struct intent *in, struct reply *r);
void fingerprint_tell_line(const struct intent *in, uint64_t kept, struct reply *r);

#endif
