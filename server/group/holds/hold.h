/* hold: a restored cluster sells nothing until its losses are settled, nor does one that was rolled back
 * (two_histories.h).
 * docs/internals/design/backups.md
 *
 * What it owns: what the leader of a cluster that is on hold may put into the log. What it refuses:
 * to change any rule of the state machine, so that the hold works in every data format.
 *
 *     commands   only those of staff, and none that reserves a unit; no exchange, unless it repeats a lost one
 *     time       every batch carries the time at which the hold began, so nothing expires and no sale opens
 *     turns      batches are filled up, which leaves no order ids for a waiting line
 *
 * The first batch with a later time ends the hold. A leader proposes it after hold_release.
 *
 * Failure modes: leadership is lost before that batch is committed: the next leader keeps the hold. */
#ifndef SERVER_GROUP_HOLD_H
#define SERVER_GROUP_HOLD_H

#include "proto/command/command.h"
#include "server/group/group.h"

bool hold_is_on(const struct group *g);

/* Call it when a hold begins during a leadership. The senders of queued commands are told to send them again. */
void hold_begin(struct group *g);

/* Whether the leader may queue this command. by_staff: see author_is_staff. */
bool hold_admits(const struct group *g, const struct command *c, bool by_staff);

/* Returns the time for the next batch. now_ms is the time of the cluster's clock. */
int64_t hold_stamp_ms(const struct group *g, int64_t now_ms);

/* Tells the queue whether batches must be filled up. Call it when this node begins to lead, and when the hold has ended.
 * No entry can join a waiting line in between. */
void hold_update_queue(struct group *g);

/* Whether a leader whose last batch is idle_ms old should propose an empty one. */
bool hold_wants_idle_batch(const struct group *g, uint64_t idle_ms);

/* Lets the next batch of this leader's term end the hold. */
void hold_release(struct group *g);
bool hold_is_released(const struct group *g);

#endif
