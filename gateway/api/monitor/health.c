/* Owns: what probes and people ask of the process itself. Alive: the loop turns. Ready: orders can
 * be placed through here: a leader is known, and nobody asked us to stop. Time: the cluster's, which
 * decides when sales open. */
#include "gateway/api/handlers/handlers.h"

#include "base/check.h"
#include "base/commit.h"
#include "gateway/api/monitor/board.h"
#include "gateway/api/openapi.h"
#include "gateway/api/request/body.h"
#include "gateway/api/response.h"

static void put_check(struct out *o, bool good, const char *name)
{
    out_format(o, good ? "[+]%s ok\n" : "[-]%s failed\n", name);
}

static const char *phase_name(uint32_t phase)
{
    static const char *const names[] = {"", "loading its checkpoint", "replaying its log",
                                        "installing a checkpoint"};
    return phase < ARRAY_COUNT(names) ? names[phase] : "starting";
}

/* What a node last said of itself, a line for people. No addresses: anyone may ask. */
static void put_node(struct out *o, const struct client_node_info *n)
{
    unsigned long long id = n->id;
    if (n->id == 0) {
        out_format(o, "    node not reached yet\n");
    } else if (!n->connected) {
        out_format(o, "    node %llu not connected\n", id);
    } else if (n->startup_phase == 4) {
        out_format(o, "    node %llu waiting for a cluster to begin\n", id);
    } else if (n->startup_phase != 0) {
        out_format(o, "    node %llu %s: %u %%\n", id, phase_name(n->startup_phase),
                   n->startup_total > 0 ? (unsigned)(n->startup_done * 100 / n->startup_total) : 0);
    } else {
        out_format(o, "    node %llu %s\n", id, n->ready ? "ready" : "not ready");
    }
}

static void answer(struct exchange *x, bool good)
{
    out_str(&x->http.body, good ? STR_LITERAL("ok\n") : STR_LITERAL("not ready\n"));
    x->content_type = "text/plain; charset=utf-8";
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    response_send(x, good ? 200 : 503);
}

void health_live(struct exchange *x)
{
    if (exchange_query(x, "verbose").ptr != NULL) {
        put_check(&x->http.body, true, "loop");
    }
    answer(x, true);
}

void health_ready(struct exchange *x)
{
    struct client_info info;
    client_get_info(x->gateway->client, &info);
    board_report(x->gateway);
    bool leader = board_has_leader(x->gateway->board), serving = !x->gateway->http.draining;
    bool connected = leader; /* this worker may be a replacement that is still connecting */
    for (size_t i = 0; i < info.nodes_count; i++) {
        connected = connected || info.nodes[i].connected;
    }
    const char *revoked = client_revoked(x->gateway->client);
    bool replaced = client_cluster_is_replaced(x->gateway->client);
    if (exchange_query(x, "verbose").ptr != NULL) {
        put_check(&x->http.body, connected, "nodes");
        for (size_t i = 0; i < info.nodes_count; i++) {
            put_node(&x->http.body, &info.nodes[i]);
        }
        if (revoked != NULL) {
            put_check(&x->http.body, false, "credential");
            out_format(&x->http.body, "    credential %s was revoked\n", revoked);
        }
        if (replaced) {
            put_check(&x->http.body, false, "cluster");
            out_format(&x->http.body,
                       "    the cluster has lost its data: see this gateway's log\n");
        }
        put_check(&x->http.body, leader, "leader");
        put_check(&x->http.body, serving, "serving");
    }
    answer(x, connected && revoked == NULL && !replaced && leader && serving);
}

void health_time(struct exchange *x)
{
    int64_t now_ms = client_time_ms(x->gateway->client);
    if (now_ms == 0) {
        problem_send_retry(x, PROBLEM_NO_LEADER,
                           "The cluster time is not available from any node. Try again.", 1000);
        return;
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "time", time, now_ms);
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    body_send(x, &w, 200);
}

void health_version(struct exchange *x)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "program", text, STR_LITERAL("holdfast-gateway"));
    json_put(&w, "version", text, STR_LITERAL(HOLDFAST_VERSION));
    json_put(&w, "api", text, STR_LITERAL("v1"));
    json_put(&w, "commit", text, str_from(program_commit));
    response_field(x, "Cache-Control", STR_LITERAL("no-cache"));
    body_send(x, &w, 200);
}

void health_openapi(struct exchange *x)
{
    out_lend(&x->http.body, openapi_json, openapi_json_size);
    response_field(x, "Cache-Control", STR_LITERAL("public, max-age=300"));
    response_send_versioned(x, 1);
}
