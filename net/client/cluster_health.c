#include "net/client/cluster_health.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "proto/format.h"

#define LAG_MAX_MS 30000 /* PostgreSQL that is further behind needs somebody */
#define SILENT_MS  2000  /* a write to the log that takes longer has stalled */
#define RETRY_MS   5000 /* events that wait longer after an error show that a retry has not helped */
#define LEADER     2u

/* Holdfast__LimitUse.level */
#define LIMIT_NEAR    1u
#define LIMIT_REACHED 2u

struct judgement {
    cluster_problem_cb tell;
    void *ctx;
    size_t problems;
};

static void add(struct judgement *j, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void add(struct judgement *j, const char *format, ...)
{
    char text[256];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    j->tell(j->ctx, text);
    j->problems++;
}

void cluster_find_leader(struct cluster_view *v)
{
    v->leader = NULL;
    for (size_t i = 0; i < v->count; i++) {
        const Holdfast__NodeStatusResult *s = v->members[i].status;
        if (s != NULL && s->role == LEADER && (v->leader == NULL || s->term >= v->leader->term)) {
            v->leader = s;
        }
    }
}

bool cluster_node_is_outdated(const Holdfast__NodeStatusResult *s,
                              char why[static CLUSTER_OUTDATED_SIZE])
{
    if (s->format_newest != 0 && s->format_newest < FORMAT_SERVED) {
        snprintf(why, CLUSTER_OUTDATED_SIZE,
                 "node %" PRIu64 " runs release 0.6.0 or earlier: stop all nodes, and start them "
                 "with this release (docs/operations/upgrade.md)",
                 s->id);
        return true;
    }
    /* A follower counts too, because it serves reads and passes commands on. A later release does neither in such a format. */
    if (s->format != 0 && s->format < FORMAT_SERVED && s->format_newest == FORMAT_SERVED) {
        snprintf(why, CLUSTER_OUTDATED_SIZE,
                 "node %" PRIu64 " runs release 0.7.0 on data in format %" PRIu32
                 ": restart the nodes with this release (docs/operations/upgrade.md)",
                 s->id, s->format);
        return true;
    }
    return false;
}

static void judge_disk(struct judgement *j, const Holdfast__NodeStatusResult *s)
{
    if (s->disk_low) {
        add(j, "the disk of node %" PRIu64 " is nearly full", s->id);
    }
}

static void judge_node(struct judgement *j, const struct cluster_member *m,
                       const Holdfast__NodeStatusResult *leader)
{
    const Holdfast__NodeStatusResult *s = m->status;
    if (s == NULL && leader != NULL && leader->two_histories) {
        add(j,
            "node %" PRIu64 " does not answer: leave it stopped, as it may have the other history",
            m->id);
        return;
    }
    if (s == NULL) {
        add(j, "node %" PRIu64 " does not answer: start it, or check its address and root key",
            m->id);
        return;
    }
    char why[CLUSTER_OUTDATED_SIZE];
    if (cluster_node_is_outdated(s, why)) {
        add(j, "%s", why);
    }
    if (!s->ready) {
        add(j, "node %" PRIu64 " is not ready", m->id);
    }
    if (s != leader) { /* the leader's comes first: judge_refusals */
        judge_disk(j, s);
    }
    if (s->checkpoint_failures > 0) {
        add(j, "node %" PRIu64 " cannot write checkpoints: see its log", m->id);
    }
    if (s->clock_suspect) {
        add(j, "the clock of node %" PRIu64 " disagrees with the majority's", m->id);
    }
}

/* A program connects to every node, so one report is enough. */
static void judge_programs(struct judgement *j, const struct cluster_view *v)
{
    for (size_t i = 0; i < v->count; i++) {
        const Holdfast__NodeStatusResult *s = v->members[i].status;
        if (s != nullptr && s->refused_program[0] != '\0') {
            add(j, "%s is too old for this cluster, and is refused: upgrade it",
                s->refused_program);
            return;
        }
    }
}

static void judge_time(struct judgement *j, const Holdfast__NodeStatusResult *leader)
{
    int64_t apart_ms = leader != NULL ? leader->clock_apart_ms : 0;
    uint64_t s = ((uint64_t)(apart_ms < 0 ? -apart_ms : apart_ms) + 500) / 1000;
    if (s < CLUSTER_APART_MS / 1000) {
        return;
    }
    uint64_t unit_s = s >= 7200 ? 3600 : s >= 120 ? 60 : 1;
    const char *unit = unit_s == 3600 ? "h" : unit_s == 60 ? "min" : "s";
    add(j,
        "the cluster's time is %" PRIu64
        " %s %s the wall clocks, so sales open %s by the same amount: %s",
        (s + unit_s / 2) / unit_s, unit, apart_ms > 0 ? "behind" : "ahead of",
        apart_ms > 0 ? "late" : "early",
        apart_ms > 0 ? "adjust the sales' times, or stop all nodes and start them again"
                     : "adjust the sales' times");
}

const char *cluster_postgres_state(const struct cluster_view *v)
{
    return v->leader == NULL || !v->leader->persister_configured ? "none"
           : v->persist == NULL                                  ? "configured"
           : v->persist->connected                               ? "connected"
                                                                 : "not connected";
}

static void judge_postgres(struct judgement *j, const struct cluster_view *v)
{
    const Holdfast__PersistStatusResult *p = v->persist;
    if (v->leader == NULL || !v->leader->persister_configured || v->persist_hidden) {
        return;
    }
    if (p == NULL) {
        add(j, "the leader does not tell how PostgreSQL is");
        return;
    }
    if (!p->connected) {
        /* It may be there and refused: another cluster's, or restored to an earlier state. */
        add(j, "%s: events wait in memory%s%s",
            p->error[0] != '\0' ? "nothing is written to PostgreSQL" : "PostgreSQL is away",
            p->error[0] != '\0' ? ": " : "", p->error);
    }
    for (size_t i = 0; i < p->n_attention; i++) {
        add(j, "%s", p->attention[i]);
    }
    if (p->lag_ms > LAG_MAX_MS) {
        add(j, "PostgreSQL is %" PRIu64 " s behind", p->lag_ms / 1000);
    }
}

/* Whether orders are refused because a limit is reached. */
static bool limit_refuses(const Holdfast__NodeStatusResult *leader)
{
    for (size_t i = 0; i < leader->n_limits; i++) {
        if (leader->limits[i]->level == LIMIT_REACHED && leader->limits[i]->refuses_orders) {
            return true;
        }
    }
    return false;
}

/* Limits that are reached: those that refuse orders, or the others. */
static void judge_limits(struct judgement *j, const Holdfast__NodeStatusResult *leader,
                         bool refuse_orders)
{
    for (size_t i = 0; i < leader->n_limits; i++) {
        const Holdfast__LimitUse *l = leader->limits[i];
        if (l->level == LIMIT_REACHED && l->refuses_orders == refuse_orders) {
            add(j, "%s", l->advice);
        }
    }
}

/* Why the leader refuses orders. */
static void judge_refusals(struct judgement *j, const struct cluster_view *v)
{
    const Holdfast__NodeStatusResult *leader = v->leader;
    bool is_adopted = v->persist != NULL && v->persist->connected;
    if (leader->on_hold_since_ms != 0 && !leader->two_histories) {
        add(j,
            "the cluster was restored from a backup and is on hold until its losses are settled: "
            "run %sholdfastctl cluster resume",
            leader->persister_configured && !is_adopted ? "holdfastctl persist adopt, then " : "");
    }
    if (leader->two_histories) {
        add(j, "%s: " ADVICE_TWO_HISTORIES,
            leader->history_hold ? "the cluster is on hold"
                                 : "the hold was overruled, and units can be sold twice");
    }
    if (leader->start_hold) {
        add(j, "the cluster is on hold: " ADVICE_START_HOLD);
    }
    if (leader->unrecorded_strays) {
        add(j, "PostgreSQL has not yet recorded all changes since the rollback: wait until this "
               "line is gone before you stop the nodes");
    }
    judge_disk(j, leader);
    judge_limits(j, leader, true);
}

static bool has_majority(const struct cluster_view *v)
{
    size_t voters = 0, ready = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct cluster_member *m = &v->members[i];
        voters += m->role == MEMBER_VOTER ? 1 : 0;
        ready += m->role == MEMBER_VOTER && m->status != NULL && m->status->ready ? 1 : 0;
    }
    return ready >= voters / 2 + 1;
}

bool cluster_takes_orders(const struct cluster_view *v)
{
    return v->leader != NULL && has_majority(v) && v->leader->on_hold_since_ms == 0 &&
           !v->leader->history_hold && !v->leader->start_hold && !v->leader->disk_low &&
           !limit_refuses(v->leader);
}

static uint64_t room_of(const struct cluster_member *m, const char *limit)
{
    for (size_t i = 0; m->status != NULL && i < m->status->n_limits; i++) {
        if (strcmp(m->status->limits[i]->name, limit) == 0) {
            return m->status->limits[i]->room;
        }
    }
    return 0;
}

/* "node 2, node 3": who has less room. Empty: nobody. */
static void name_smaller(const struct cluster_view *v, const char *limit, uint64_t room, char *out,
                         size_t size)
{
    size_t used = 0;
    out[0] = '\0';
    for (size_t i = 0; i < v->count && used < size; i++) {
        const struct cluster_member *m = &v->members[i];
        if (m->role != MEMBER_SPARE && room_of(m, limit) < room) {
            used += (size_t)snprintf(out + used, size - used, "%snode %" PRIu64,
                                     used > 0 ? ", " : "", m->id);
        }
    }
}

/* Some nodes were restarted with a larger limit, and it is not in force yet. */
static void warn_raise(const struct cluster_view *v, const Holdfast__LimitUse *l,
                       cluster_problem_cb tell, void *ctx)
{
    char smaller[128], text[288], name[32];
    uint64_t room = 0;
    for (size_t i = 0; i < v->count; i++) {
        uint64_t of_member = room_of(&v->members[i], l->name);
        room = of_member > room ? of_member : room;
    }
    if (room <= l->max || l->room == 0) {
        return;
    }
    snprintf(name, sizeof name, "%s", l->name);
    for (char *at = name; (at = strchr(at, '_')) != NULL;) {
        *at = '-';
    }
    name_smaller(v, l->name, room, smaller, sizeof smaller);
    if (smaller[0] == '\0') {
        return; /* it is about to be */
    }
    snprintf(text, sizeof text,
             "%s goes up from %" PRIu64 " to %" PRIu64
             " once these were restarted with it, too: %s",
             name, l->max, room, smaller);
    tell(ctx, text);
}

/* Whether a running member and the leader do not hear each other. */
static bool is_cut_off(const struct cluster_view *v, const Holdfast__NodeStatusResult *s)
{
    if (v->leader == NULL || s == v->leader || s->stateless) {
        return false;
    }
    for (size_t i = 0; i < v->leader->n_members; i++) {
        if (v->leader->members[i]->id == s->id && !v->leader->members[i]->connected) {
            return true;
        }
    }
    return !s->ready && s->leader_id == 0;
}

/* Faults in a node's surroundings, which the cluster survives. */
static void warn_node(struct judgement *j, const struct cluster_view *v,
                      const Holdfast__NodeStatusResult *s)
{
    if (is_cut_off(v, s)) {
        add(j, "node %" PRIu64 " is cut off from the leader: check the network between the nodes",
            s->id);
    }
    if (s->postgres_cut_off) {
        add(j, "node %" PRIu64 " cannot reach PostgreSQL and gave up leadership: see its log",
            s->id);
    }
    if (s->log_write_age_ms >= SILENT_MS) {
        add(j, "the disk of node %" PRIu64 " has not responded for %" PRIu64 " s", s->id,
            s->log_write_age_ms / 1000);
    } else if (s->slow_log_write_ms > 0) {
        add(j, "the disk of node %" PRIu64 " is slow: a write to its log takes %" PRIu64 " ms",
            s->id, s->slow_log_write_ms);
    }
    if (s->cpu_starved) {
        add(j,
            "node %" PRIu64 " is short of CPU time: check its CPU limit, and the load and memory "
            "of its host",
            s->id);
    }
    if (s->stderr_blocked) {
        add(j,
            "the log output of node %" PRIu64 " is blocked, so lines may be dropped: check the "
            "program that reads its standard error",
            s->id);
    }
}

bool cluster_lacks_database(const Holdfast__NodeStatusResult *leader)
{
    return leader->ready && !leader->persister_configured && !leader->no_database;
}

static bool any_has_database(const struct cluster_view *v)
{
    for (size_t i = 0; i < v->count; i++) {
        if (v->members[i].status != NULL && v->members[i].status->persister_configured) {
            return true;
        }
    }
    return false;
}

void cluster_warn(const struct cluster_view *v, cluster_problem_cb tell, void *ctx)
{
    bool lacks_database = v->leader != NULL && cluster_lacks_database(v->leader);
    if (lacks_database && any_has_database(v)) {
        tell(ctx, "the leader has no postgres-url, so events accumulate in memory until new orders "
                  "are refused: other nodes have one, so run holdfastctl member move-leader");
    } else if (lacks_database) {
        tell(ctx, "the leader has no postgres-url, so events accumulate in memory until new orders "
                  "are refused: set postgres-url or, to run without PostgreSQL, run holdfastctl "
                  "cluster database none");
    }
    for (size_t i = 0; v->leader != NULL && i < v->leader->n_limits; i++) {
        const Holdfast__LimitUse *l = v->leader->limits[i];
        if (l->level == LIMIT_NEAR) {
            tell(ctx, l->advice);
        }
        warn_raise(v, l, tell, ctx);
    }
    for (size_t i = 0; i < v->count; i++) {
        const Holdfast__NodeStatusResult *n = v->members[i].status;
        if (n != NULL && n->shared_key_links > 0) {
            char text[256];
            snprintf(text, sizeof text,
                     "node %" PRIu64 " has %u connections that use the old cluster key, one from "
                     "%s: give each program a credential",
                     n->id, n->shared_key_links, n->shared_key_from);
            tell(ctx, text);
        }
    }
    if (v->persist != NULL && v->persist->schema_warning[0] != '\0') {
        tell(ctx, v->persist->schema_warning);
    }
    if (v->persist != NULL && v->persist->sinks_suspect) {
        tell(ctx, CLUSTER_SINKS_SUSPECT);
    }
    if (v->persist != NULL && v->persist->events_rewritten > 0) {
        char text[256];
        snprintf(text, sizeof text,
                 "PostgreSQL had lost %" PRIu64 " events that it had acknowledged; they were "
                 "written again. Synchronous replication prevents this",
                 v->persist->events_rewritten);
        tell(ctx, text);
    }
    struct judgement j = {tell, ctx, 0};
    const Holdfast__PersistStatusResult *p = v->persist;
    /* If only the writes fail, the leader is connected during each retry. */
    if (p != NULL && p->connected && p->error[0] != '\0' && p->lag_ms >= RETRY_MS) {
        add(&j, "the last attempt to write to PostgreSQL failed: %s", p->error);
    }
    for (size_t i = 0; i < v->count; i++) {
        if (v->members[i].status != NULL && v->members[i].role != MEMBER_SPARE) {
            warn_node(&j, v, v->members[i].status);
        }
    }
}

const char *cluster_judge(const struct cluster_view *v, cluster_problem_cb tell, void *ctx)
{
    struct judgement j = {tell, ctx, 0};
    size_t missing = 0;
    if (v->leader != NULL) {
        judge_refusals(&j, v);
    }
    for (size_t i = 0; i < v->count; i++) {
        const struct cluster_member *m = &v->members[i];
        if (m->role != MEMBER_SPARE) {
            judge_node(&j, m, v->leader);
            missing += m->status != NULL && m->status->ready ? 0 : 1;
        }
    }
    judge_programs(&j, v);
    judge_time(&j, v->leader);
    judge_postgres(&j, v);
    if (v->leader != NULL) {
        judge_limits(&j, v->leader, false);
    }
    return v->leader == NULL  ? "no leader: nothing can be ordered"
           : !has_majority(v) ? "at risk: no majority is ready"
           : j.problems == 0  ? "healthy"
           : v->leader->on_hold_since_ms != 0
               ? "degraded: on hold after a restore, new orders are refused"
           : v->leader->history_hold ? "degraded: on hold after a rollback, new orders are refused"
           : v->leader->start_hold
               ? "degraded: on hold until PostgreSQL can be compared, new orders are refused"
           : v->leader->disk_low
               ? "degraded: the leader's disk is nearly full, new orders are refused"
           : limit_refuses(v->leader) ? "degraded: a limit is reached, new orders are refused"
           : missing > 0              ? "degraded: a node is down or not ready"
                                      : "degraded: orders are taken, and something needs attention";
}
