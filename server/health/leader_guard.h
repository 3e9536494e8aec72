/* leader_guard: a leader that is cut off from PostgreSQL or short of CPU time hands over to a voter that is not.
 *
 * Such a leader still sends heartbeats, so Raft does not replace it. It asks its peers for their status (peer_survey.h),
 * and hands over only to one that shows that it does not have the same problem (postgres_reach.h, slowness.h). So a
 * problem of all nodes causes no election.
 *
 * Leadership does not come straight back either: the successor must have disk space (disk_guard.h), and a leader that
 * writes to PostgreSQL never hands over to a node that cannot.
 *
 * The same survey tells a leader that has just started whether a peer has kept running (two_histories.h).
 *
 * Everything runs on the loop's thread. */
#ifndef SERVER_LEADER_GUARD_H
#define SERVER_LEADER_GUARD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "proto/node.pb-c.h"

struct group;

struct leader_guard *leader_guard_create(struct group *group);
/* is_leaving: this node hands over anyway. */
void leader_guard_tick(struct leader_guard *g, uint64_t now_ms, bool is_leaving);
/* The leader asks this node to find out whether it can write to PostgreSQL. */
void leader_guard_request_probe(struct leader_guard *g);

void leader_guard_fill_status(const struct leader_guard *g, Holdfast__NodeStatusResult *m);
void leader_guard_write_metrics(const struct leader_guard *g, struct text *t);

void leader_guard_renew_key(struct leader_guard *g);
/* Returns true when the guard is freed. Call it again until then. */
bool leader_guard_close(struct leader_guard *g);

#endif
