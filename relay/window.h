/* window: the events that were read from the outbox and are not yet part of a sink's progress. It
 * decides which of them may go now, and how far the cursor of each shard may move. Pure: neither
 * I/O nor time; whoever asks owns the events themselves, by slot.
 *
 *                 ┌────────── window_return ──────────┐
 *                 v                                   │
 *     queued → ready ── window_take ──> sent ─────────┤
 *        │                                ├── window_deliver ──> delivered
 *        └──────> behind <─ an earlier ───┴── window_refuse ───> refused
 *                           one refused
 *
 * queued:  an earlier event of the same aggregate is on its way; only one of them is at a time.
 * behind:  an earlier event of the same aggregate was refused: this one must wait in `undelivered`.
 * A cursor passes what is delivered, refused or behind. The last two come out of window_pass then,
 * to be put into `undelivered` in the transaction that moves the cursor.
 *
 * Retried events are those of `undelivered` that are sent again. They belong to no cursor: each
 * comes out of window_pass when it is settled.
 *
 * How many may be under way: one at first, and again after an event was returned (the sink was
 * away); one more with each that is settled, up to all that are allowed. Who just came is not run
 * over. */
#ifndef RELAY_WINDOW_H
#define RELAY_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/limits.h"

#define WINDOW_NONE UINT32_MAX

enum window_state {
    WINDOW_FREE,
    WINDOW_QUEUED,
    WINDOW_READY,
    WINDOW_SENT,
    WINDOW_DELIVERED,
    WINDOW_REFUSED,
    WINDOW_BEHIND,
};

/* Slots are 0 to slots_count - 1. in_flight_max at least 1. */
struct window *window_create(uint32_t slots_count, uint32_t in_flight_max);
void window_destroy(struct window *w);
/* Forgets all events and cursors. */
void window_clear(struct window *w);

/* ---- what is read ---- */

/* A cursor as it is noted. Before anything of the shard is added. */
void window_begin(struct window *w, uint32_t shard, int64_t cursor);
uint32_t window_room(const struct window *w);
/* Up to where the shard was read. */
int64_t window_covered(const struct window *w, uint32_t shard);
/* There is nothing more for this sink up to here. */
void window_cover(struct window *w, uint32_t shard, int64_t sequence);

/* The next event of a shard; there must be room. aggregate: a hash; two aggregates that share one
 * are kept in order as if they were one, which costs time only. blocked: an earlier event of the
 * aggregate stands in `undelivered`. Returns its slot. */
uint32_t window_add(struct window *w, uint32_t shard, int64_t sequence, uint64_t aggregate,
                    bool blocked);
/* An event of `undelivered`, the first of its aggregate there. WINDOW_NONE: not now; it is here
 * already, or another of its aggregate is under way. */
uint32_t window_add_retry(struct window *w, uint32_t shard, int64_t sequence, uint64_t aggregate);

/* ---- what is sent ---- */

/* An event to send now, the oldest first, so that cursors follow closely; WINDOW_NONE: none may go.
 * After an event was returned, and until one is settled, the newest untried event goes first: it
 * shows whether the sink is away or only fails on some events. */
uint32_t window_take(struct window *w);
/* Like window_take, but takes only an untried event. */
uint32_t window_take_untried(struct window *w);
/* Whether the event was never returned and does not come from `undelivered`. */
bool window_is_untried(const struct window *w, uint32_t slot);
uint32_t window_in_flight(const struct window *w);
void window_deliver(struct window *w, uint32_t slot);
void window_refuse(struct window *w, uint32_t slot);
/* Nothing came of it, through no fault of the event: it goes again, after all that are ready now.
 */
void window_return(struct window *w, uint32_t slot);

/* ---- what is noted ---- */

/* The cursor as it is noted. */
int64_t window_noted(const struct window *w, uint32_t shard);
/* Moves the cursor as far as it may: true when it moves, *from where it was noted. The caller notes
 * it, or clears the window. */
bool window_move(struct window *w, uint32_t shard, int64_t *from, int64_t *to);

/* The next event to note: passed by a cursor while refused or behind, or retried and settled.
 * *state says which. Returns its slot, which is free from now on, or WINDOW_NONE. */
uint32_t window_pass(struct window *w, enum window_state *state);

#endif
