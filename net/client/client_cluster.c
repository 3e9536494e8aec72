/* Which cluster a client belongs to.
 *
 * Unless it was told one, it joins the cluster of the first node that it reaches. From then on nodes
 * of another cluster do not count: they may be a copy of an old backup, and orders placed there would
 * be lost.
 *
 * A cluster that was restored from a backup has a new id, often at the old addresses. The client
 * changes over to it when nobody leads the old one, and more than half of the addresses that it knows
 * belong to the new one: the old cluster has no majority there any more. Until then the log says what
 * it waits for. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "net/client/client_internal.h"
#include "proto/node/cluster_id.h"

static const uint8_t unknown[LINK_CLUSTER_ID_SIZE];

static bool is_same(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, LINK_CLUSTER_ID_SIZE) == 0;
}

/* Nothing that is known of another cluster's state holds: log indexes, terms and the format of a restored
 * one may be lower. */
static void join(struct client *c, const uint8_t id[static LINK_CLUSTER_ID_SIZE])
{
    memcpy(c->cluster_id, id, LINK_CLUSTER_ID_SIZE);
    c->founding_id = 0;
    c->shown_index = 0;
    c->told_ms = 0;
    c->term = 0;
    c->format = 0;
    c->reader = NULL;
}

static bool has_taken_over(const struct client *c, const uint8_t id[static LINK_CLUSTER_ID_SIZE])
{
    size_t known = 0, theirs = 0;
    for (size_t i = 0; i < c->nodes_count; i++) {
        const struct client_node *n = &c->nodes[i];
        if (!client_node_forgotten(c, n)) {
            known++;
            theirs += is_same(n->other_cluster, id);
        }
    }
    return c->leader == NULL && 2 * theirs > known;
}

/* Ends what is left of the old one. The others are called again at once. */
static void change_over(struct client *c, const struct client_node *first,
                        const uint8_t id[static LINK_CLUSTER_ID_SIZE])
{
    char from[CLUSTER_ID_TEXT_SIZE], to[CLUSTER_ID_TEXT_SIZE];
    cluster_id_format(c->cluster_id, from);
    cluster_id_format(id, to);
    if (!c->silent) {
        log_warn("cluster %s has replaced cluster %s: most nodes now belong to it", to, from);
    }
    join(c, id);
    client_shared_agree(c, true);
    client_founding_found(c);
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        n->next_connect_ms = n->backoff_ms = 0;
        n->applied_index = n->index_before = n->index_mark = n->mark_ms = 0;
        n->lacks = n->quit_ms = 0;
        if (n != first && n->open) {
            link_close(n->link);
        }
    }
}

bool client_cluster_admits(struct client *c, struct client_node *n,
                           const uint8_t id[static LINK_CLUSTER_ID_SIZE])
{
    if (is_same(c->cluster_id, unknown)) {
        join(c, id);
        client_shared_agree(c, false);
    }
    n->is_refused = !is_same(c->cluster_id, id);
    memcpy(n->other_cluster, n->is_refused ? id : unknown, sizeof n->other_cluster);
    if (n->is_refused && has_taken_over(c, id)) {
        change_over(c, n, id);
        n->is_refused = false;
    }
    return !n->is_refused;
}

const char *client_cluster_trouble(struct client_node *n, const char *reason,
                                   char text[static CLIENT_TROUBLE_SIZE])
{
    char id[CLUSTER_ID_TEXT_SIZE];
    if (!n->is_refused) { /* who is there now is not known */
        memset(n->other_cluster, 0, sizeof n->other_cluster);
        return reason;
    }
    n->is_refused = false;
    cluster_id_format(n->other_cluster, id);
    snprintf(text, CLIENT_TROUBLE_SIZE,
             "it belongs to cluster %s. This program switches to that cluster once most nodes "
             "belong to it",
             id);
    return text;
}
