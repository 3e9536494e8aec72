/* sales_shown: what the responses of all workers have told about sales, so that no copy (hot_sales.h) shows less or
 * refuses an order against it. It is in shared memory. */
#ifndef GATEWAY_SALES_SHOWN_H
#define GATEWAY_SALES_SHOWN_H

#include "gateway/api/sales/seen_by.h"
#include "net/shared_lock.h"

#define OUTLINE_UNKNOWN 0 /* differs from every sale_outline_hash */

struct sales_shown {
    struct seen_by seen_by;        /* users */
    struct seen_by changed_by;     /* users, by the last thing that they did */
    struct seen_by sales_seen;     /* by sale: no older copy is given to anybody */
    _Atomic uint64_t units_return; /* as a place of seen_by: units have returned to some SKU */

    /* By sale. Every state that was shown has `outline` and is no newer than `newest`, or is no newer than `before`. */
    _Atomic uint64_t outline[SEEN_BY_PLACES];
    struct seen_by newest, before;
    struct shared_lock lock; /* to change these three */
};

/* A response shows that the sale had this outline (sale_outline.h) at this log index. */
void sales_shown_note(struct sales_shown *s, struct str sale, uint64_t outline, uint64_t index,
                      uint64_t now_ms);
/* Whether a response may have shown a newer state of the sale with another outline. */
bool sales_shown_contradict(const struct sales_shown *s, struct str sale, uint64_t outline,
                            uint64_t index, uint64_t now_ms);

#endif
