/* The cluster as a whole: how it is, what needs somebody, and who leads. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/monitor/order_history.h"
#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/cluster_watch.h"
#include "gateway/api/upstream/upstream.h"
#include "net/client/backup_health.h"

static const char *role_name(const struct cluster_member *m)
{
    static const char *const members[] = {"spare", "standby"};
    static const char *const voters[] = {"follower", "candidate", "leader"};
    return m->role < ARRAY_COUNT(members)                               ? members[m->role]
           : m->status != NULL && m->status->role < ARRAY_COUNT(voters) ? voters[m->status->role]
                                                                        : "voter";
}

static void write_node(struct json_writer *w, const struct cluster_view *v,
                       const struct cluster_member *m)
{
    const Holdfast__NodeStatusResult *s = m->status;
    json_object_begin(w);
    json_put(w, "id", uint, m->id);
    json_put(w, "role", text, str_from(role_name(m)));
    json_put(w, "answers", bool, s != NULL);
    if (s != NULL) {
        uint64_t newest = v->leader != NULL ? v->leader->commit_index : s->commit_index;
        uint64_t behind = newest > s->applied_index ? newest - s->applied_index : 0;
        json_put(w, "ready", bool, s->ready);
        json_put(w, "entries_behind", uint, behind);
        json_put(w, "disk_free_bytes", uint, s->disk_free_bytes);
        json_put(w, "disk_low", bool, s->disk_low);
        json_put(w, "clock_offset_ms", int, s->clock_offset_ms);
        json_put(w, "version", text, str_from(s->version));
    }
    json_object_end(w);
}

static void write_postgres(struct json_writer *w, const struct cluster_view *v)
{
    json_object_begin(w);
    json_put(w, "state", text, str_from(cluster_postgres_state(v)));
    json_put(w, "events_pending", uint, v->leader != NULL ? v->leader->events_pending : 0);
    json_put(w, "lag_ms", uint, v->persist != NULL ? v->persist->lag_ms : 0);
    json_key(w, STR_LITERAL("servers"));
    json_array_begin(w);
    for (size_t i = 0; v->persist != NULL && i < v->persist->n_servers; i++) {
        const Holdfast__PersistServer *s = v->persist->servers[i];
        json_object_begin(w);
        json_put(w, "name", text, str_from(s->name));
        json_put(w, "connected", bool, s->connected);
        json_put(w, "shards", uint, s->shards);
        json_object_end(w);
    }
    json_array_end(w);
    json_object_end(w);
}

static void write_backup(struct json_writer *w, const struct cluster_view *v)
{
    struct backup_health backup = backup_health_of(v);
    json_object_begin(w);
    json_put(w, "state", text, str_from(backup.state));
    if (backup.report != NULL) {
        json_put(w, "age_ms", uint, backup.report->age_ms);
    }
    if (backup.report != NULL && backup.report->verified_ms != 0) {
        json_put(w, "verified_at", time, backup.report->verified_ms);
    }
    if (backup.warning != NULL) {
        json_put(w, "warning", text, str_from(backup.warning));
    }
    json_object_end(w);
}

static void write_problem(void *ctx, const char *problem)
{
    json_text(ctx, str_from(problem));
}

static void write_limits(struct json_writer *w, const struct cluster_view *v)
{
    json_key(w, STR_LITERAL("limits"));
    json_array_begin(w);
    for (size_t i = 0; v->leader != NULL && i < v->leader->n_limits; i++) {
        const Holdfast__LimitUse *l = v->leader->limits[i];
        json_object_begin(w);
        json_put(w, "name", text, str_from(l->name));
        json_put(w, "used", uint, l->used);
        json_put(w, "max", uint, l->max);
        json_object_end(w);
    }
    json_array_end(w);
}

static void answer(struct exchange *x)
{
    const struct cluster_view *v = cluster_watch_view(x->gateway->cluster_watch);
    struct json_writer w = body_begin(x);
    json_key(&w, STR_LITERAL("problems"));
    json_array_begin(&w);
    bool replaced = client_cluster_is_replaced(x->gateway->client);
    if (replaced) {
        write_problem(&w, "the cluster has lost its data, and an empty cluster has started with "
                          "the same ID: stop the nodes and restore a backup");
    }
    const char *verdict = cluster_judge(v, write_problem, &w);
    verdict = replaced ? "degraded: the cluster has lost its data, requests are refused" : verdict;
    json_array_end(&w);
    json_put(&w, "status", text, str_from(verdict));
    json_put(&w, "takes_orders", bool, !replaced && cluster_takes_orders(v));
    json_key(&w, STR_LITERAL("warnings"));
    json_array_begin(&w);
    cluster_warn(v, write_problem, &w);
    json_array_end(&w);
    write_limits(&w, v);
    if (v->leader != NULL) {
        json_put(&w, "leader_id", uint, v->leader->id);
        json_put(&w, "time", time, v->leader->time_ms);
        json_put(&w, "orders_in_memory", uint, v->leader->orders);
    }
    json_key(&w, STR_LITERAL("nodes"));
    json_array_begin(&w);
    for (size_t i = 0; i < v->count; i++) {
        write_node(&w, v, &v->members[i]);
    }
    json_array_end(&w);
    json_key(&w, STR_LITERAL("postgres"));
    write_postgres(&w, v);
    json_key(&w, STR_LITERAL("orders"));
    order_history_write(x->gateway->order_history, &w);
    json_key(&w, STR_LITERAL("backup"));
    write_backup(&w, v);
    response_field(x, "Cache-Control", STR_LITERAL("no-store"));
    body_send(x, &w, 200);
}

void cluster_get(struct exchange *x)
{
    cluster_watch_ask(x, answer);
}

/* ---- who leads ---- */

static void moved(struct exchange *x, const Holdfast__Response *response)
{
    (void)response;
    response_send(x, 202);
}

static void move(struct exchange *x)
{
    const struct cluster_view *v = cluster_watch_view(x->gateway->cluster_watch);
    uint64_t to = (uint64_t)json_integer_value(json_object_get(x->document, "node_id"));
    bool can = false;
    for (size_t i = 0; i < v->count; i++) {
        const struct cluster_member *m = &v->members[i];
        can = can || (m->id == to && m->role == 2 && m->status != NULL && m->status->ready);
    }
    if (!can) {
        problem_send(
            x, PROBLEM_INVALID_REQUEST, "node_id",
            "This node cannot become the leader: it is not a voting member, or it is not ready.");
        return;
    }
    Holdfast__MoveLeader body = HOLDFAST__MOVE_LEADER__INIT;
    body.to_id = to;
    if (v->leader != NULL && v->leader->id == to) {
        response_send(x, 202);
    } else {
        upstream_read(x, HOLDFAST__REQUEST__BODY_MOVE_LEADER, &body, UPSTREAM_NEWEST, moved);
    }
}

void cluster_lead(struct exchange *x)
{
    struct json_fields f = body_read(x);
    int64_t id;
    json_read_int(&f, "node_id", true, 1, INT64_MAX, &id);
    if (body_is_good(x, &f)) {
        cluster_watch_ask(x, move);
    }
}
