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
 * After a start of the whole cluster, only PostgreSQL can tell whether the disks are current:
 *
 *     UNVERIFIED --no comparison in time--> START_HOLD
 *     either of them --the same history, a peer that kept running, or an operator--> SELLING
 *     either of them --another history--> CONFIRMING
 *
 * A leader begins in UNVERIFIED unless its process has seen the cluster sell. That knowledge is never stored, so no disk image
 * contains it, and the hold needs no log entry: every other node of that start would begin in UNVERIFIED too.
 *
 * Failure modes: PostgreSQL does not answer after a failover: the cluster sells until it does. */
#ifndef SERVER_GROUP_TWO_HISTORIES_H
#define SERVER_GROUP_TWO_HISTORIES_H

#include "server/group/group.h"

/* A new leader waits this long for the first comparison, unless the cluster was selling within the same time. Commands
 * are queued meanwhile, so an ordinary start refuses none. */
#define TWO_HISTORIES_WAIT_MS 3000

struct two_histories *two_histories_create(struct group *g);
/* Call it after the replica is destroyed. */
void two_histories_destroy(struct two_histories *h);

void two_histories_lead(struct two_histories *h);
void two_histories_follow(struct two_histories *h);
void two_histories_tick(struct two_histories *h, uint64_t now_ms);
/* A batch of the current leader has a later time than the state. During a hold, that means that the hold is ending. */
void two_histories_note_selling(struct two_histories *h, uint64_t index);

/* Whether this leader needs to know if a peer has kept running. Pass each peer's status to two_histories_note_peer. */
bool two_histories_needs_peers(const struct two_histories *h);
void two_histories_note_peer(struct two_histories *h, const Holdfast__NodeStatusResult *peer);

/* Whether the leader must not propose anything yet. Commands wait in the queue meanwhile. */
bool two_histories_is_undecided(const struct two_histories *h);
void two_histories_put_status(const struct two_histories *h, Holdfast__NodeStatusResult *status);

#endif
