/* persister_pace: when the next window is written that is not full
 * (docs/internals/design/postgresql.md).
 *
 * Each transaction costs PostgreSQL as much as dozens of orders do, so events are gathered while they come fast. A window
 * delays the next one in proportion to its events. Above 1000 / PACE_EVENT_MS events per second, each window is therefore
 * larger than the one before, until a limit is reached. Below that rate they shrink until the delay is the shortest. */
#ifndef STORAGE_PERSISTER_PACE_H
#define STORAGE_PERSISTER_PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PACE_MIN_MS   10  /* from one window to the next; longer with many shards */
#define PACE_MAX_MS   250 /* limits what is lost if all nodes are */
#define PACE_EVENT_MS 2   /* for each event of the previous window */
/* Of all servers together. Lists by status fail while twice as many changes are unwritten (order_list.c). */
#define PACE_EVENTS_MAX 2048

struct pace {
    uint64_t min_ms;
    size_t enough;                /* events: nothing is gained by waiting for more */
    uint64_t earliest_ms, due_ms; /* of the next window */
};

/* For a server that has `held` of the cluster's shards. The first window is due at once. */
void pace_init(struct pace *p, uint32_t shards, uint32_t held);
void pace_note_window(struct pace *p, size_t events, uint64_t now_ms);
/* When the waiting events are to be written. hurry: there is no room to gather more. */
uint64_t pace_due_ms(const struct pace *p, size_t waiting, bool hurry);

#endif
