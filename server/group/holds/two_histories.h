/* two_histories: stops a cluster whose nodes were put back to an earlier state, for example from a disk snapshot.
 * docs/internals/design/backups.md
 *
 * What it owns: what the leader does when the persister finds another history in PostgreSQL.
 *
 *     SELLING --another history--> CONFIRMING --a majority still follows--> HELD --an operator--> OVERRULED
 *
 * A deposed leader also sees a database that is ahead of it, but never gets that majority. A new leader begins in HELD if an
 * earlier one has stored the hold (hold.h). In HELD and OVERRULED, the leader records the events that PostgreSQL lacks as
 * strays (stray_writer.h), and reads no orders from there.
 *
 * Failure modes: PostgreSQL does not answer: the cluster sells until it does. */
#ifndef SERVER_GROUP_TWO_HISTORIES_H
#define SERVER_GROUP_TWO_HISTORIES_H

#include "server/group/group.h"

/* A new leader waits this long for the first comparison, unless the cluster was selling within the same time. */
#define TWO_HISTORIES_WAIT_MS 3000

struct two_histories *two_histories_create(struct group *g);
/* Call it after the replica is destroyed. */
void two_histories_destroy(struct two_histories *h);

void two_histories_lead(struct two_histories *h);
void two_histories_follow(struct two_histories *h);
void two_histories_tick(struct two_histories *h, uint64_t now_ms);
/* A batch of the current leader has a later time than the state. During a hold, that means that the hold is ending. */
void two_histories_note_selling(struct two_histories *h);

/* Whether the leader must not propose anything yet. Commands wait in the queue meanwhile. */
bool two_histories_is_undecided(const struct two_histories *h);
void two_histories_put_status(const struct two_histories *h, Holdfast__NodeStatusResult *status);

#endif
