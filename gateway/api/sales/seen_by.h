/* seen_by: what users have been told about sales, so that a copy (hot_sales.h) never shows them less.
 *
 * Nodes are not read before they have all that this gateway has shown (client_show_index). The copy of a sale that a
 * crowd looks at is up to 100 ms old, so who has just ordered, or read the sale at a node, is not given an older one.
 *
 * Only hashes are kept: somebody with the same one asks a node, too. Workers use one table without a lock. */
#ifndef GATEWAY_SEEN_BY_H
#define GATEWAY_SEEN_BY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"

#define SEEN_BY_PLACES 1024u /* a power of two; few, so that they stay in the processor's cache */
#define SEEN_BY_AGE_MS 5000u /* longer than a copy lives */

struct seen_by {
    _Atomic uint64_t
        places[SEEN_BY_PLACES]; /* the log index, and in the low 16 bits when it was noted */
};

void seen_by_note(struct seen_by *s, struct str user, uint64_t index, uint64_t now_ms);
/* 0: the user was told nothing lately. */
uint64_t seen_by_index(const struct seen_by *s, struct str user, uint64_t now_ms);

/* The same for one place. covers: raising it would change nothing. */
size_t seen_by_place(struct str user);
void seen_by_raise(_Atomic uint64_t *place, uint64_t index, uint64_t now_ms);
bool seen_by_covers(const _Atomic uint64_t *place, uint64_t index, uint64_t now_ms);
uint64_t seen_by_read(const _Atomic uint64_t *place, uint64_t now_ms);

#endif
