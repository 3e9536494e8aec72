/* hold_older: the leader's part of the hold in data formats 1 to 8, whose engine has no command for it. Only hold.c uses it.
 *
 *     a rollback is stored   as a lease of one millisecond, which lasts exactly as long as time stands still
 *     turns are stopped      by filling every batch up, which leaves no order IDs for a waiting line
 *     the hold ends          with the first batch that has a later time
 *
 * Failure modes: the table of leases is full: the rollback is not stored, and the next leader must find it itself. */
#ifndef SERVER_GROUP_HOLD_OLDER_H
#define SERVER_GROUP_HOLD_OLDER_H

#include "server/group/group.h"

/* These return false if the queue is full. */
bool hold_older_store_rollback(struct group *g);
bool hold_older_end(struct group *g);

bool hold_older_has_stored_rollback(const struct group *g);

/* Tells the queue whether to fill batches up. No entry can join a waiting line during the hold. */
void hold_older_stop_turns(struct group *g, bool stops);

/* The time between two idle batches during the hold. */
uint64_t hold_older_idle_ms(const struct group *g);

#endif
