/* persister_merge: what becomes of each order and eligibility over the events of one transaction,
 * so that each is written once, as it is at the end. */
#ifndef STORAGE_PERSISTER_MERGE_H
#define STORAGE_PERSISTER_MERGE_H

#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/persister_event.h"

#define MERGE_SLOTS (2 * PERSISTER_BATCH_EVENTS_MAX)
_Static_assert((MERGE_SLOTS & (MERGE_SLOTS - 1)) == 0, "slots are masked");

/* What becomes of one order: the event that placed it (if in this batch), the last that changed it,
 * the last that refunded it or a part of it, and the last that did so or exchanged it; whether its details changed.
 * Of one eligibility: the last event only. */
struct merged {
    const struct persister_event *placed, *last, *refunded, *gave_back;
    bool updated;
    bool regained; /* A refund was taken back, which can have removed the order's goodwill. */
};

/* The refunded amount and units must be written. Of an existing order that is refunded in full, change_orders knows them. */
static inline bool merged_needs_refund(const struct merged *m)
{
    return m->gave_back != NULL && (m->last->status != ORDER_REFUNDED || m->placed != NULL);
}

/* The deadline, the texts or the successor of an existing row must be written. */
static inline bool merged_needs_details(const struct merged *m)
{
    return m->updated && m->placed == NULL;
}

struct persister_merge {
    struct merged orders[PERSISTER_BATCH_EVENTS_MAX]; /* in order of first mention */
    struct merged eligibilities[PERSISTER_BATCH_EVENTS_MAX];
    size_t orders_count, eligibilities_count;
    uint32_t order_slots[MERGE_SLOTS], eligibility_slots[MERGE_SLOTS]; /* 1 + position; 0: free */
};

/* Merges anew. events: at most PERSISTER_BATCH_EVENTS_MAX, those of one order or eligibility in
 * order of their sequence; borrowed as long as the result is used. */
void persister_merge_events(struct persister_merge *m, const struct persister_event *const *events,
                            size_t count);

#endif
