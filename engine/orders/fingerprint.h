/* fingerprint: which commands are the same. */
#ifndef ENGINE_FINGERPRINT_H
#define ENGINE_FINGERPRINT_H

#include "engine/state/state.h"

/* The lines of a command, each SKU once, in their order. */
struct line_sums {
    uint32_t count;
    struct command_line line[ORDER_LINES_MAX]; /* with the units of all lines that name its SKU */
    uint32_t mention[ORDER_LINES_MAX];         /* 1-based line that names it first */
    uint8_t by_sku[ORDER_LINES_MAX];           /* positions in `line`, sorted by SKU */
    uint32_t
        second_price; /* the first 1-based line that prices its SKU otherwise than an earlier one; 0: none */
};

struct hash128 idempotency_key_hash(const struct engine *e, struct str scope, struct str key);
void lines_sum(const struct command_line *lines, uint32_t count, struct line_sums *out);
/* Of a command with a key. */
void fingerprint_take(const struct engine *e, struct intent *in);
/* Of a payment that names another order than it was written with. */
void fingerprint_take_payment(const struct engine *e, struct intent *in);
/* Since format 2: however its lines are written. */
void fingerprint_unite_lines(const struct engine *e, struct intent *in);
/* The line that a reply names, as it is kept, and as whoever repeats the command is told. kept: the
 * fingerprint that it was kept with. */
void fingerprint_keep_line(const struct intent *in, struct reply *r);
void fingerprint_tell_line(const struct intent *in, uint64_t kept, struct reply *r);

#endif
