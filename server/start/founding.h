/* founding: how a cluster begins (docs/internals/design/replication.md).
 *
 * A node with an empty data directory does not know whether it is to begin a cluster, to join one,
 * or was a member and lost its disk. Until it does it *waits*: it refills as far as raft/ is
 * concerned (no vote, no election), asks every member of its own list how it is, and says in log,
 * status and metrics what it waits for.
 *
 *     a member has data, or a leader calls   → this node is filled
 *     every member was heard, none has data, and one was told to begin → it founds: its log gets the
 *                                              first entry, and it votes
 *
 * Told by `holdfastctl cluster init` (once, for now or not at all) or by --new-cluster (remembered
 * in DIR/identity until there is a cluster).
 *
 * Failure modes: a member that cannot be reached, or has another list of members, is named and
 * waited for. A crash at any moment: the node waits again, or its log has the first entry. */
#ifndef SERVER_FOUNDING_H
#define SERVER_FOUNDING_H

#include "proto/node/arena.h"
#include "server/node_internal.h"
#include "server/session/session.h"
#include "server/start/identity.h"

struct founding;

/* What the identity means beside the log that was found: an empty log may belong to a node that waits,
 * and one with entries to a node that a leader had begun to fill. Sets log->config.start. Returns 0,
 * or -1 after logging. */
int founding_judge_log(const struct node_options *o, enum identity_state *identity,
                       struct group_state *log);

/* After the replica has started, on a node whose log is empty. */
struct founding *founding_open(struct node *n, enum identity_state state);
void founding_tick(struct founding *f, uint64_t now_ms);
/* A ClusterBegin request. f: NULL on a node that has data. */
void founding_request(struct founding *f, struct session *s, const Holdfast__Request *request);
/* Whether this node waits for a cluster to begin: it knows of none that would fill it. */
bool founding_is_open(const struct founding *f);
void founding_fill_status(const struct founding *f, Holdfast__NodeStatusResult *m,
                          struct arena *arena);
/* The options have another cluster key: the next connections to the members prove it. */
void founding_renew_key(struct founding *f);
/* true: nothing of it is left. Else call again later. */
bool founding_close(struct founding *f);

#endif
