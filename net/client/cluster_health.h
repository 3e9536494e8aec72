/* cluster_health: how a cluster is, in words: what its nodes say of themselves → what needs somebody, and a verdict.
 * holdfastctl status and the gateway's GET /v1/cluster say the same of the nodes, for both ask here. */
#ifndef PROTO_CLUSTER_HEALTH_H
#define PROTO_CLUSTER_HEALTH_H

#include "net/client/client.h"

/* The cluster's time from the wall clocks, either way: somebody must look, because sales open early or late. */
#define CLUSTER_APART_MS 10000

#define CLUSTER_SINKS_SUSPECT                                                                      \
    "PostgreSQL has lost data, so webhooks may be missing or outdated: check holdfastctl webhook " \
    "list, add the missing ones with --from-start, then run holdfastctl webhook clear-warning"

/* Holdfast__Member.role. A spare is only in the list of members: it gets no log and need not run, so nothing is asked of
 * it. */
enum member_role { MEMBER_SPARE, MEMBER_STANDBY, MEMBER_VOTER };

struct cluster_member {
    uint64_t id;
    uint32_t role;                            /* enum member_role */
    const Holdfast__NodeStatusResult *status; /* NULL: it does not answer */
};

struct cluster_view {
    struct cluster_member members[CLIENT_NODES_MAX];
    size_t count;
    const Holdfast__NodeStatusResult *leader;     /* of the latest term; NULL: none */
    const Holdfast__PersistStatusResult *persist; /* as the leader says; NULL: it was not told */
    bool persist_hidden; /* the credential of whoever asks does not allow it: no trouble */
};

/* Finds the leader among the members. */
void cluster_find_leader(struct cluster_view *v);

/* "none", "configured", "connected", "not connected". */
const char *cluster_postgres_state(const struct cluster_view *v);

/* Whether anybody can order now. */
bool cluster_takes_orders(const struct cluster_view *v);

/* The cluster has no PostgreSQL and was not told so: its events gather in memory until orders are refused. */
bool cluster_lacks_database(const Holdfast__NodeStatusResult *leader);

/* Tells each problem as a sentence (lent until return) that says what to do, first why no orders are taken, and returns the
 * verdict: "healthy", "degraded: …", "at risk: …", "no leader: …". */
typedef void (*cluster_problem_cb)(void *ctx, const char *problem);
const char *cluster_judge(const struct cluster_view *v, cluster_problem_cb tell, void *ctx);
/* Tells what will need somebody soon, in the same way: the cluster is as healthy as it was. */
void cluster_warn(const struct cluster_view *v, cluster_problem_cb tell, void *ctx);

/* Whether the node's release cannot serve this program. If so, it writes the reason and the step to take. */
#define CLUSTER_OUTDATED_SIZE 160
bool cluster_node_is_outdated(const Holdfast__NodeStatusResult *s,
                              char why[static CLUSTER_OUTDATED_SIZE]);

#endif
