/* health: see health.h.
 *
 * Ready means: an order that comes to this node, or through it, can be placed. What needs somebody but
 * does not keep the node from its part (a disk that is nearly full, PostgreSQL away) is marked [!] and
 * leaves the answer 200, so that nobody takes a node out of service that still takes payments. */
#include "server/health/health.h"

#include <errno.h>
#include <string.h>

#include "base/log.h"
#include "engine/state/status.h"
#include "net/client/cluster_health.h"
#include "net/status_http.h"
#include "server/clock/clock.h"
#include "server/clock/clock_watch.h"
#include "server/group/copies/audit_copy.h"
#include "server/group/copies/draw_copy.h"
#include "server/group/install.h"
#include "server/health/disk_guard.h"
#include "server/health/limits_report.h"
#include "server/health/status.h"
#include "server/node_internal.h"
#include "server/start/start.h"

static void put_attention(struct text *lines, bool needed, const char *what)
{
    if (needed) {
        text_appendf(lines, "[!]%s\n", what);
    }
}

/* The shards that lie on no PostgreSQL server, and a stuck copy of the audit log or of a draw's list. */
static void put_rows_missing(const struct group *g, struct text *lines)
{
    struct text missing = TEXT_INIT;
    (void)persist_driver_write_missing(g->persist, &missing);
    (void)audit_copy_write_stuck(g->audit_copy, uv_now(g->loop), &missing);
    (void)draw_copy_write_stuck(g->draw_copy, uv_now(g->loop), &missing);
    const char *line = text_cstring(&missing);
    for (size_t size; (size = strcspn(line, "\n")) > 0; line += size + 1) {
        text_appendf(lines, "[!]%.*s\n", (int)size, line);
    }
    text_close(&missing);
}

/* The PostgreSQL servers that the leader does not write to. */
static void put_servers_away(const struct group *g, struct text *lines)
{
    struct persister_status server;
    bool several = persist_driver_get_status(g->persist, 1, &server);
    for (size_t i = 0;
         g->role == REPLICA_LEADER && persist_driver_get_status(g->persist, i, &server); i++) {
        char what[96];
        snprintf(what, sizeof what, "PostgreSQL%s%s is away: events wait in memory",
                 several ? " server " : "", several ? server.name : "");
        put_attention(lines, !server.connected, what);
    }
}

/* What needs somebody. */
static void put_attentions(const struct node *n, struct text *lines)
{
    const struct group *g = n->group;
    struct disk_guard_info disk;
    disk_guard_get_info(n->disk, &disk);
    put_attention(lines, disk.low, "disk is nearly full: a leader refuses new orders");
    put_attention(lines, disk_guard_silent(n->disk), "the log's disk does not answer");
    put_attention(lines, g->checkpoints.failures > 0, "checkpoints cannot be written");
    int64_t apart_ms = clock_watch_clock(n->clock)->wall_difference_ms;
    put_attention(lines, apart_ms >= CLUSTER_APART_MS || apart_ms <= -CLUSTER_APART_MS,
                  "the cluster's time is not that of the wall clocks: sales open early or late");
    put_servers_away(g, lines);
    put_rows_missing(g, lines);
    put_attention(lines, persist_driver_sinks_suspect(g->persist), CLUSTER_SINKS_SUSPECT);
    limits_report_write_lines(g->engine, lines);
}

const char *health_check(struct node *n, struct text *lines)
{
    const struct group *g = n->group;
    struct text unused = TEXT_INIT;
    struct text *out = lines != NULL ? lines : &unused;
    const char *why = NULL;
    if (!status_http_check(out, !start_is_loading(n->start), "started")) {
        why = "it is starting";
    } else {
        struct replica_info info;
        replica_get_info(g->replica, &info);
        bool leads = g->role == REPLICA_LEADER;
        bool follows = g->role == REPLICA_FOLLOWER && g->leader_id != 0;
        if (!status_http_check(out, leads ? g->ready && !group_awaits_raise(g) : follows,
                               "leader")) {
            why = leads ? "it was elected leader and is still taking over" : "no leader is known";
        }
        if (!status_http_check(out, !info.refilling && !installs_active(g->installs), "filled")) {
            why = "it is being refilled from its peers";
        }
        if (!status_http_check(out, !n->draining, "serving")) {
            why = "it is stopping";
        }
        if (why == NULL && !engine_initialized(g->engine)) {
            (void)status_http_check(out, false, "begun");
            why = "the new cluster is waiting for its members";
        }
        put_attentions(n, out);
    }
    text_close(&unused);
    return why;
}

/* ---- the listener ---- */

static void write_metrics_cb(void *ctx, struct text *t)
{
    metrics_write(ctx, t);
}

static const char *check_ready_cb(void *ctx, struct text *lines)
{
    return health_check(ctx, lines);
}

int health_listen(struct node *n)
{
    const struct node_options *o = n->options;
    const struct status_http_config config = {.loop = n->loop,
                                              .program = "holdfastd",
                                              .host = o->http_host,
                                              .port = o->http_port,
                                              .write_metrics = write_metrics_cb,
                                              .check_ready = check_ready_cb,
                                              .ctx = n};
    if (o->http_host[0] == '\0') {
        return 0;
    }
    n->http = status_http_open(&config);
    if (n->http != NULL) {
        log_info("listening for monitoring address=%s:%u", o->http_host, status_http_port(n->http));
        return 0;
    }
    if (o->http_wanted) {
        log_error("cannot listen on %s:%u (--listen-http): %s", o->http_host, o->http_port,
                  strerror(errno));
        return -1;
    }
    log_info("/metrics is not served: cannot listen on %s:%u: %s; choose another address with "
             "--listen-http",
             o->http_host, o->http_port, strerror(errno));
    return 0;
}
