/* See format_raise.h. */
#include "server/group/format_raise.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/cluster/format.h"
#include "engine/cluster/limits.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "server/group/holds/hold.h"
#include "storage/postgres/schema/schema_look.h"

/* tests/integration/upgrade compiles this file with a format that is not final, and with a lease that outlasts days. */
#ifndef RAISE_FORMAT
#define RAISE_FORMAT FORMAT_RELEASED
#define LEASE_TTL_MS 3600000
#endif

#define RAISE_WAIT_MS     (INT64_C(7) * 24 * 3600 * 1000)
#define CHECK_MS          1000
#define LEASE_RENEWAL_MS  600000
#define SCHEMA_TIMEOUT_MS 5000
#define SCHEMA_RETRY_MS   5000
#define SCHEMA_VALID_MS   60000

struct format_raise {
    struct group *group;
    uint64_t check_ms; /* when to check next */
    char why[240];     /* the obstacle that the last check found, or "" */

    struct schema_look *look; /* NULL: no server is being asked */
    uint64_t look_ms;         /* when to ask next; 0: they were not asked in this leadership */
    struct schema_seen seen;
};

/* ---- obstacles ---- */

enum raise_obstacle format_raise_find_obstacle(const struct group *g, uint32_t format, char *why,
                                               size_t size)
{
    struct replica_info info;
    uint64_t absent_id = 0;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_peer_info *peer = &info.peers[i];
        if (peer->member.id == g->config.id) {
            continue;
        }
        if (peer->formats.newest != 0 && peer->formats.newest < format) {
            snprintf(why, size,
                     "node %" PRIu64 " reads formats up to %" PRIu32
                     ": upgrade and start it, or remove it (holdfastctl member remove)",
                     peer->member.id, peer->formats.newest);
            return RAISE_OLDER;
        }
        if (!peer->has_link && absent_id == 0) {
            absent_id = peer->member.id;
        }
    }
    char service[128];
    if (g->host.find_older_service(g->host.ctx, format, service, sizeof service)) {
        snprintf(why, size, "%s does not know format %" PRIu32 ": upgrade and restart it", service,
                 format);
        return RAISE_OLDER;
    }
    if (absent_id != 0) {
        snprintf(why, size,
                 "node %" PRIu64 " is not connected: start it with this release, or "
                 "remove it (holdfastctl member remove)",
                 absent_id);
        return RAISE_LATER;
    }
    /* Commands that settle losses could be listed under one format's rules and applied under the next. */
    if (hold_is_on(g)) {
        snprintf(why, size,
                 "the cluster is on hold: finish the recovery that holdfastctl status names");
        return RAISE_LATER;
    }
    return RAISE_POSSIBLE;
}

static bool has_schema(const struct group *g)
{
    return g->config.postgres->count > 0 && engine_has_database(g->engine);
}

static void poll_schema(struct format_raise *r, uint64_t now_ms)
{
    const struct group *g = r->group;
    if (r->look == nullptr && has_schema(g) && now_ms >= r->look_ms) {
        r->look = schema_look_open(g->config.postgres, RAISE_FORMAT, now_ms, SCHEMA_TIMEOUT_MS);
    }
    if (r->look != nullptr && schema_look_tick(r->look, now_ms, &r->seen)) {
        r->look = nullptr;
        r->look_ms = now_ms + (r->seen.why[0] == '\0' ? SCHEMA_VALID_MS : SCHEMA_RETRY_MS);
    }
}

static enum raise_obstacle find_obstacle(struct format_raise *r)
{
    r->why[0] = '\0';
    enum raise_obstacle obstacle =
        format_raise_find_obstacle(r->group, RAISE_FORMAT, r->why, sizeof r->why);
    if (obstacle != RAISE_POSSIBLE || !has_schema(r->group)) {
        return obstacle;
    }
    if (r->look_ms == 0) {
        snprintf(r->why, sizeof r->why, "the leader is checking the schema of PostgreSQL");
        return RAISE_LATER;
    }
    if (r->seen.why[0] != '\0') {
        snprintf(r->why, sizeof r->why, "%s", r->seen.why);
        return r->seen.away ? RAISE_LATER : RAISE_OLDER;
    }
    return RAISE_POSSIBLE;
}

/* ---- the count ---- */

bool format_raise_owns(const struct command *c)
{
    bool is_lease = c->kind == COMMAND_LEASE_ACQUIRE || c->kind == COMMAND_LEASE_RENEW ||
                    c->kind == COMMAND_LEASE_RELEASE;
    return is_lease && str_equal(c->lease.name, STR_LITERAL(FORMAT_RAISE_LEASE));
}

static bool get_lease(const struct group *g, struct lease_view *lease)
{
    return engine_get_lease(g->engine, STR_LITERAL(FORMAT_RAISE_LEASE), lease);
}

/* Returns the time at which the wait ends, or 0 if the owner is no time. */
static int64_t read_due_ms(const struct lease_view *lease)
{
    uint64_t since_ms;
    if (!str_to_u64(lease->owner, &since_ms) || since_ms > TIME_MS_MAX) {
        return 0;
    }
    return (int64_t)since_ms + RAISE_WAIT_MS;
}

/* If the queue is full, the next check tries again. */
static void propose_lease(struct group *g, enum command_kind kind, struct str owner, uint64_t token)
{
    const struct command c = {
        .kind = kind,
        .scope = STR_LITERAL("sys"),
        .lease = {.name = STR_LITERAL(FORMAT_RAISE_LEASE),
                  .owner = owner,
                  .token = token,
                  .ttl_ms = kind == COMMAND_LEASE_RELEASE ? 0 : LEASE_TTL_MS}};
    (void)group_propose_own(g, &c);
}

static bool has_room_for_lease(const struct engine *e)
{
    struct limit_use uses[LIMITS_COUNT];
    engine_read_limits(e, uses);
    return uses[LIMIT_LEASES - LIMIT_SKUS].level != LIMIT_LEVEL_REACHED;
}

static void begin_count(struct format_raise *r, int64_t time_ms)
{
    if (!has_room_for_lease(r->group->engine)) {
        snprintf(r->why, sizeof r->why,
                 "the count needs a lease, and leases-max is reached: raise that limit, or run "
                 "holdfastctl cluster format raise");
        return;
    }
    char owner[24];
    snprintf(owner, sizeof owner, "%" PRId64, time_ms);
    propose_lease(r->group, COMMAND_LEASE_ACQUIRE, str_from(owner), 0);
}

static void check(struct format_raise *r, int64_t time_ms)
{
    struct group *g = r->group;
    struct lease_view lease;
    enum raise_obstacle obstacle = find_obstacle(r);
    if (!get_lease(g, &lease)) {
        if (obstacle == RAISE_POSSIBLE) {
            begin_count(r, time_ms);
        }
        return;
    }
    int64_t due_ms = read_due_ms(&lease);
    bool has_expired = lease.expires_ms <= time_ms; /* before the first batch after a shutdown */
    if (obstacle == RAISE_OLDER || due_ms == 0) {
        propose_lease(g, COMMAND_LEASE_RELEASE, lease.owner, lease.token);
    } else if (obstacle == RAISE_POSSIBLE && time_ms >= due_ms && !has_expired) {
        const struct command raise = engine_make_raise(g->engine, RAISE_FORMAT);
        log_info("every node and service has run this release long enough: raising the format "
                 "from %" PRIu32 " to %u",
                 group_format(g), RAISE_FORMAT);
        (void)group_propose_own(g, &raise);
    } else if (lease.expires_ms - engine_time_ms(g->engine) <= LEASE_TTL_MS - LEASE_RENEWAL_MS) {
        propose_lease(g, COMMAND_LEASE_RENEW, lease.owner, lease.token);
    }
}

static bool leads(const struct group *g)
{
    return g->role == REPLICA_LEADER && g->ready && engine_format(g->engine) >= FORMAT_SERVED &&
           g->host.clock->ready(g->host.clock_ctx);
}

static bool is_wanted(const struct group *g)
{
    return leads(g) && group_format(g) < RAISE_FORMAT;
}

void format_raise_tick(struct format_raise *r, uint64_t now_ms)
{
    struct group *g = r->group;
    struct lease_view lease;
    if (is_wanted(g)) {
        poll_schema(r, now_ms);
    } else {
        schema_look_close(r->look);
        r->look = nullptr;
        r->look_ms = 0;
        r->why[0] = '\0';
    }
    if (!leads(g) || now_ms < r->check_ms) {
        return;
    }
    r->check_ms = now_ms + CHECK_MS;
    if (is_wanted(g)) {
        check(r, g->host.clock->now_ms(g->host.clock_ctx));
    } else if (get_lease(g, &lease)) {
        propose_lease(g, COMMAND_LEASE_RELEASE, lease.owner, lease.token);
    }
}

void format_raise_put_status(struct format_raise *r, Holdfast__NodeStatusResult *status)
{
    struct lease_view lease;
    if (is_wanted(r->group)) {
        status->raise_to = RAISE_FORMAT;
        status->raise_due_ms = get_lease(r->group, &lease) ? read_due_ms(&lease) : 0;
        status->raise_obstacle = r->why;
    }
}

struct format_raise *format_raise_create(struct group *g)
{
    struct format_raise *r = check_calloc(1, sizeof *r);
    r->group = g;
    return r;
}

void format_raise_destroy(struct format_raise *r)
{
    schema_look_close(r->look);
    free(r);
}
