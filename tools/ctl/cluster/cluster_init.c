/* cluster init: begins a cluster, once (docs/internals/design/replication.md).
 *
 *     ask any node for the list of members → look at each by itself → has PostgreSQL seen this cluster before?
 *     → say what will be done, confirm → migrate its databases → tell a node to begin → wait until one leads and all are ready
 *
 * The nodes may lack the right to migrate, and begin in the newest data format that the schema allows
 * (server/group/beginning.h). So this command does it, with the rights of who runs it.
 *
 * The nodes decide: none begins before it has heard that no member has data. This command looks
 * first, so that it can name every obstacle at once. Run again, from anywhere, it goes on with what
 * was begun, or finds the cluster and succeeds. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/str.h"
#include "net/client/cluster_health.h"
#include "proto/node/cluster_id.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/postgres/servers.h"

#define LOOK_MS     2000 /* for one member: the others should not wait for a dead one */
#define POLL_MS     100
#define PATIENCE_MS 5000 /* for obstacles that go by themselves */

struct looked {
    struct ctl_member member;
    bool answers, ready, leads, starting;
    uint64_t last_index; /* of its log; 1: a cluster begins there */
    uint32_t format;     /* in force there; 0: it has no state */
    bool lacks_database; /* cluster_lacks_database */
    char obstacle[320];  /* to a new cluster; "": none */
};

struct survey {
    struct looked nodes[CTL_NODES_MAX];
    size_t count, ready, starting, obstacles, answer;
    uint64_t leader_id;  /* 0: nobody leads */
    uint64_t last_index; /* the largest */
    uint32_t format;     /* in force at the leader */
    bool lacks_database; /* likewise */
    bool uses_database;  /* some node has a postgres-url */
    uint8_t cluster_id[LINK_CLUSTER_ID_SIZE];
};

/* ---- looking ---- */

/* Over a connection of its own that takes a node of any cluster: a member that belongs elsewhere is
 * found out instead of being silent. NULL: no answer. */
static Holdfast__Response *ask_alone(struct ctl *ctl, const char *address)
{
    struct client_config config = {
        .endpoints = &address, .endpoints_count = 1, .fixed_endpoints = true};
    struct client_sync *session;
    Holdfast__NodeStatus body = HOLDFAST__NODE_STATUS__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    Holdfast__Response *response = NULL;
    request.body_case = HOLDFAST__REQUEST__BODY_NODE_STATUS;
    request.node_status = &body;
    if (link_read_keys(&config.keys, ctl_text(ctl, "cluster-key-file")) != 0 ||
        client_sync_open(&config, &session) != 0) {
        return NULL;
    }
    if (client_sync_call(session, &request, CLIENT_TARGET_ANY, LOOK_MS, &response) != CLIENT_OK) {
        response = NULL;
    }
    client_sync_close(session);
    return response;
}

static void judge(const struct survey *s, struct looked *l, const Holdfast__NodeStatusResult *n)
{
    char cluster[CLUSTER_ID_TEXT_SIZE];
    l->answers = true;
    if (n->id != l->member.id) {
        snprintf(l->obstacle, sizeof l->obstacle, "identifies itself as node %" PRIu64, n->id);
        return;
    }
    if (n->cluster_id.len != LINK_CLUSTER_ID_SIZE ||
        memcmp(n->cluster_id.data, s->cluster_id, LINK_CLUSTER_ID_SIZE) != 0) {
        cluster_id_format(n->cluster_id.data, cluster);
        snprintf(l->obstacle, sizeof l->obstacle, "is configured for another cluster, %s", cluster);
        return;
    }
    l->ready = n->ready;
    l->leads = n->role == 2;
    l->starting = n->startup_phase == 1 || n->startup_phase == 2; /* loads, or replays its log */
    l->last_index = n->last_index;
    l->format = n->format;
    l->lacks_database = cluster_lacks_database(n);
    if (n->last_index > 1) {
        snprintf(l->obstacle, sizeof l->obstacle, "already has data, up to log index %" PRIu64,
                 n->last_index);
    } else if (n->founding == 1) {
        snprintf(l->obstacle, sizeof l->obstacle, "is waiting for %s", n->waiting_for);
    } else if (n->founding == 0 && !n->ready) { /* it has not looked for the others yet */
        l->starting = true;
        snprintf(l->obstacle, sizeof l->obstacle, "is still starting");
    }
}

static enum ctl_exit look(struct ctl *ctl, struct survey *s)
{
    struct ctl_member members[CTL_NODES_MAX];
    Holdfast__Response *response;
    *s = (struct survey){.count = 0};
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_ANY, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    if (response->node_status->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        memcpy(s->cluster_id, response->node_status->cluster_id.data, LINK_CLUSTER_ID_SIZE);
    }
    ctl_free(response);
    rv = ctl_members(ctl, members, &s->count);
    for (size_t i = 0; rv == CTL_OK && i < s->count; i++) {
        struct looked *l = &s->nodes[i];
        *l = (struct looked){.member = members[i]};
        response = ask_alone(ctl, members[i].node_address);
        if (response != NULL && response->node_status != NULL) {
            judge(s, l, response->node_status);
            s->uses_database = s->uses_database || response->node_status->persister_configured;
        } else {
            snprintf(l->obstacle, sizeof l->obstacle,
                     "does not respond: start it, or check its address and root key");
        }
        ctl_free(response);
        s->answer += l->answers ? 1 : 0;
        s->ready += l->ready ? 1 : 0;
        s->starting += l->starting ? 1 : 0;
        s->obstacles += l->obstacle[0] != '\0' ? 1 : 0;
        s->leader_id = l->leads ? l->member.id : s->leader_id;
        s->format = l->leads ? l->format : s->format;
        s->lacks_database = l->leads ? l->lacks_database : s->lacks_database;
        s->last_index = l->last_index > s->last_index ? l->last_index : s->last_index;
    }
    return rv;
}

/* Nodes that were started a moment ago have not found each other, and a cluster that begins right
 * now, by another terminal, has no leader yet. A node that is still starting may take --wait. */
static enum ctl_exit look_patiently(struct ctl *ctl, struct survey *s)
{
    uint64_t begun_ms = clock_monotonic_ms(), patience_ms = PATIENCE_MS;
    uint64_t most_ms = ctl_value(ctl, "wait")->u64;
    for (;;) {
        enum ctl_exit rv = look(ctl, s);
        uint64_t passed_ms = clock_monotonic_ms() - begun_ms;
        if (s->starting > 0) { /* and as long as usual after it has started */
            patience_ms = passed_ms + PATIENCE_MS < most_ms ? passed_ms + PATIENCE_MS : most_ms;
        }
        if (rv != CTL_OK || s->leader_id != 0 || (s->obstacles == 0 && s->last_index == 0) ||
            passed_ms >= patience_ms) {
            return rv;
        }
        clock_sleep_ms(POLL_MS);
    }
}

/* ---- doing ---- */

static enum ctl_exit refuse(const struct survey *s)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct looked *l = &s->nodes[i];
        if (l->obstacle[0] != '\0') {
            ctl_say("node %" PRIu64 " at %s %s", l->member.id, l->member.node_address, l->obstacle);
        }
    }
    if (s->last_index > 1) {
        ctl_say("a cluster already exists but has no leader: no new cluster was created");
        ctl_hint("start the other members, then run holdfastctl endpoint health");
    } else {
        ctl_say("the cluster cannot be created until all %zu members are ready", s->count);
        ctl_hint("fix these problems and run the same command again. If a member will be available "
                 "only later, remove it from the member list on every node and add it afterwards "
                 "with holdfastctl member add");
    }
    return s->last_index <= 1 && s->answer < s->count ? CTL_UNREACHABLE : CTL_REFUSED;
}

static enum ctl_exit confirm(struct ctl *ctl, const struct survey *s, const char *cluster,
                             bool has_database)
{
    struct text what = TEXT_INIT;
    text_appendf(&what, "the empty cluster %s will be created with", cluster);
    for (size_t i = 0; i < s->count; i++) {
        text_appendf(&what, "%s node %" PRIu64 " at %s", i > 0 ? "," : "", s->nodes[i].member.id,
                     s->nodes[i].member.node_address);
    }
    text_appendf(&what, "%s", has_database ? ", and its PostgreSQL schema will be migrated" : "");
    enum ctl_exit rv = ctl_confirm(ctl, "init", "%s", text_cstring(&what));
    text_close(&what);
    return rv;
}

/* One node is enough: the others hear of it. */
static enum ctl_exit begin(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(CLUSTER_BEGIN, NULL, CLIENT_TARGET_ANY), &response);
    if (rv == CTL_OK) {
        ctl_free(response);
    }
    return rv;
}

static void print(struct ctl *ctl, const struct survey *s, bool created)
{
    char cluster[CLUSTER_ID_TEXT_SIZE];
    cluster_id_format(s->cluster_id, cluster);
    ctl_print(ctl, "cluster_id=CLUSTER, created, leader_id=LEADER, nodes, nodes_ready, format",
              json_pack("{s:s, s:b, s:I, s:I, s:I, s:I}", "cluster_id", cluster, "created",
                        (int)created, "leader_id", (json_int_t)s->leader_id, "nodes",
                        (json_int_t)s->count, "nodes_ready", (json_int_t)s->ready, "format",
                        (json_int_t)s->format));
    if (s->lacks_database) {
        ctl_say("the leader has no postgres-url, but the cluster is set to use PostgreSQL: events "
                "will accumulate in memory until new orders are refused");
        ctl_hint("holdfastctl cluster database none, or set postgres-url in each node.ini");
    }
}

/* Returns false after saying why if the database has a schema whose cluster ID cannot be read. */
static bool read_writer(PGconn *c, char writer[static CTL_CLUSTER_SIZE])
{
    static const char exists_sql[] =
        "SELECT FROM pg_catalog.pg_tables WHERE schemaname = 'holdfast' AND tablename = 'cluster'";
    writer[0] = '\0';
    int rows = postgres_value(c, exists_sql, nullptr, nullptr, 0);
    if (rows > 0) {
        rows = postgres_value(c, "SELECT cluster_id FROM holdfast.cluster", nullptr, writer,
                              CTL_CLUSTER_SIZE);
    }
    if (rows < 0) {
        ctl_say("cannot read holdfast.cluster: %s", postgres_error(c));
    }
    return rows >= 0;
}

static enum ctl_exit refuse_unchecked(enum ctl_exit status)
{
    ctl_say("only PostgreSQL can tell whether this cluster has existed before: no new cluster was "
            "created");
    ctl_hint("the same command with a --postgres-url that can read the nodes' database. For a "
             "cluster without a database, remove postgres-url from every node");
    return status;
}

/* Only a cluster that has begun writes its id into a database, so an interrupted init leaves none there. */
static enum ctl_exit check_written(struct ctl *ctl, const struct survey *s,
                                   const struct ctl_servers *databases, const char *cluster,
                                   bool *has_written)
{
    if (databases->known.count == 0 && s->uses_database) {
        return refuse_unchecked(CTL_USAGE);
    }
    for (size_t i = 0; i < databases->known.count && !*has_written; i++) {
        char writer[CTL_CLUSTER_SIZE];
        PGconn *c = postgres_connect(ctl, databases->known.items[i].url, CONNECT_READ);
        if (c == nullptr) {
            return refuse_unchecked(CTL_UNREACHABLE);
        }
        bool is_read = read_writer(c, writer);
        PQfinish(c);
        if (!is_read) {
            return refuse_unchecked(CTL_REFUSED);
        }
        *has_written = strcmp(writer, cluster) == 0;
    }
    return CTL_OK;
}

/* The nodes were empty, and PostgreSQL knows the cluster. CTL_OK: another terminal has begun it since. */
static enum ctl_exit refuse_unless_begun(struct ctl *ctl, const char *cluster)
{
    struct survey now;
    enum ctl_exit rv = look(ctl, &now);
    if (rv != CTL_OK || now.last_index > 1) {
        return rv;
    }
    ctl_say("PostgreSQL holds the history of cluster %s, but the nodes have no data: they have "
            "lost it, or their volumes are missing. No new cluster was created",
            cluster);
    ctl_hint(
        "start the nodes with their existing data, or restore a backup with holdfastctl snapshot "
        "restore (docs/operations/backup-and-restore.md). To start over, use an empty database");
    return CTL_REFUSED;
}

static enum ctl_exit prepare_and_begin(struct ctl *ctl, const struct survey *s)
{
    char cluster[CLUSTER_ID_TEXT_SIZE];
    struct ctl_servers databases;
    cluster_id_format(s->cluster_id, cluster);
    enum ctl_exit rv = servers_given(ctl, false, &databases);
    if (rv != CTL_OK) {
        return rv;
    }
    bool has_written = false;
    rv = check_written(ctl, s, &databases, cluster, &has_written);
    if (rv == CTL_OK && has_written) {
        rv = refuse_unless_begun(ctl, cluster);
    } else if (rv == CTL_OK &&
               (rv = confirm(ctl, s, cluster, databases.known.count > 0)) == CTL_OK) {
        migrations_prepare(ctl, &databases, cluster);
        rv = begin(ctl);
    }
    servers_release(&databases);
    return rv;
}

enum ctl_exit cluster_init(struct ctl *ctl)
{
    struct survey s;
    enum ctl_exit rv = look_patiently(ctl, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    if (s.leader_id != 0) {
        ctl_say("the cluster already exists, and node %" PRIu64
                " is its leader: nothing was changed",
                s.leader_id);
        print(ctl, &s, false);
        return CTL_OK;
    }
    if (s.obstacles > 0) {
        return refuse(&s);
    }
    rv = prepare_and_begin(ctl, &s);
    uint64_t deadline_ms = clock_monotonic_ms() + ctl_value(ctl, "wait")->u64;
    while (rv == CTL_OK && (rv = look(ctl, &s)) == CTL_OK && s.ready < s.count) {
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say("the cluster was created, but only %zu of %zu nodes are ready", s.ready,
                    s.count);
            ctl_hint("holdfastctl endpoint health");
            rv = CTL_FAILURE;
            break;
        }
        clock_sleep_ms(POLL_MS);
    }
    if (rv == CTL_OK) {
        print(ctl, &s, true);
    }
    return rv;
}
