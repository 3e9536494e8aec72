/* hold: the leader's part of the hold that engine/recovery/hold.h describes.
 * docs/internals/design/backups.md#the-hold
 *
 * The cluster is on hold if the state says so (engine_hold), or if this leader has found another history in PostgreSQL
 * (two_histories.h). In the second case the leader acts before the state has the hold. While the hold is on:
 *
 *     commands   only those of staff are accepted, and none that reserves a unit, except an exchange that repeats a lost one
 *     shipments  only those that record a parcel which has already left: imported ones, and repetitions of lost ones
 *     counts     none by the warehouse; after a restore, those of other staff and restocks only once the losses are applied
 *     time       batches carry the time at which the hold began
 *
 * A leader also keeps a hold of its own after a start of the whole cluster, until it has compared the histories. The state never
 * has that hold, so staff can then only pause a sale or revoke a credential.
 *
 * An operator ends the hold with `cluster resume`, which calls hold_end.
 *
 * Failure modes: leadership is lost before the end is committed: the next leader keeps the hold. */
#ifndef SERVER_GROUP_HOLD_H
#define SERVER_GROUP_HOLD_H

#include "proto/command/command.h"
#include "server/group/group.h"

bool hold_is_on(const struct group *g);

/* Whether the leader may queue this command. by_staff: see author_is_staff. */
bool hold_admits(const struct group *g, const struct command *c, bool by_staff);

/* Returns the time for the next batch. now_ms is the time of the cluster's clock. No time passes in a format that must first
 * be raised either, so the raise keeps the hold of such a format, and no deadline is decided by old rules. */
int64_t hold_stamp_ms(const struct group *g, int64_t now_ms);

/* Call it when a hold begins during a leadership. The senders of queued commands are told to send them again. */
void hold_begin(struct group *g);

/* Queues the command that stores the hold after a rollback, for later leaders. Returns false if the queue is full. */
bool hold_store_rollback(struct group *g);

/* Queues the command that ends the hold. Returns false if the queue is full. */
bool hold_end(struct group *g);
/* Whether this leader has called hold_end since the hold began. */
bool hold_is_released(const struct group *g);

#endif
