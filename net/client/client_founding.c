/* Notices a cluster that was founded again under the same id, after all its nodes had lost their data.
 * docs/internals/design/replication.md
 *
 * Each founding draws a random number that is part of the replicated state, and nodes report it as founding_id. It is the
 * same on every node that has any state, however far behind, so a difference is never a matter of timing. The clients of
 * a gateway keep the first one that a leader reports. From then on, requests go only to nodes that have reported it on
 * their present link. A client that acts alone keeps none. */
#include <string.h>

#include "base/log.h"
#include "net/client/client_internal.h"
#include "proto/node/cluster_id.h"

#define ROLE_LEADER 2

static bool is_of_own_cluster(const struct client *c, const Holdfast__NodeStatusResult *s)
{
    return s->cluster_id.len == LINK_CLUSTER_ID_SIZE &&
           memcmp(s->cluster_id.data, c->cluster_id, LINK_CLUSTER_ID_SIZE) == 0;
}

static void report_replaced(struct client *c)
{
    char id[CLUSTER_ID_TEXT_SIZE];
    c->replaced = true;
    cluster_id_format(c->cluster_id, id);
    if (client_shared_note_replaced(c, true) && !c->silent) {
        log_error(
            "cluster %s has lost its data: the nodes have created a new, empty cluster with the "
            "same id, and requests are refused. Stop the nodes, then start them on their original "
            "data directories or restore a backup (docs/operations/backup-and-restore.md). If you "
            "emptied the cluster on purpose, restart this gateway",
            id);
    }
}

bool client_founding_check(struct client *c, struct client_node *n,
                           const Holdfast__NodeStatusResult *s)
{
    bool leads = s->role == ROLE_LEADER && is_of_own_cluster(c, s);
    if (c->founding_id == 0) {
        c->founding_id = client_shared_agree_founding(c, leads ? s->founding_id : 0);
    }
    bool foreign = c->founding_id != 0 && s->founding_id != 0 && s->founding_id != c->founding_id;
    bool verified = c->founding_id == 0 || (!foreign && !s->stateless);
    c->calls_wait = c->calls_wait || (verified && n->unverified);
    n->unverified = !verified;
    if (!verified && c->leader == n) {
        c->leader = NULL;
    }
    if (foreign && leads && c->leader == NULL && !c->replaced) {
        report_replaced(c);
    }
    return !foreign;
}

void client_founding_link_opened(struct client *c, struct client_node *n)
{
    if (c->founding_id == 0) {
        c->founding_id = client_shared_agree_founding(c, 0);
    }
    n->unverified = c->founding_id != 0;
}

void client_founding_found(struct client *c)
{
    if (c->replaced && client_shared_note_replaced(c, false) && !c->silent) {
        log_info("the cluster has its data again: requests are accepted");
    }
    c->replaced = false;
}

bool client_cluster_is_replaced(const struct client *c)
{
    return c->replaced;
}
