/* Changing a setting of the whole cluster, because an administrator asked for it: raising the format in
 * force, saying that there is no PostgreSQL, or ending the hold
 * of a restored cluster (hold.h).
 *
 * What it owns: the one request that is under way here, and the rules that need more than the state
 * machine knows: every member and connected service must read the new format, every database
 * must have the migrations that it needs, and a cluster without a database must have none
 * configured. What it refuses: to change anything by itself; format_raise.h has the automatic raise.
 *
 *     asked ──judged──▶ databases asked (a raise) ──▶ command proposed ──applied──▶ OK
 *       └──cannot be────────┴──▶ REFUSED, with the reason
 *
 * Failure modes: leadership is lost, or no majority answers: OUTCOME_UNKNOWN; asking again does no
 * harm. A member that is given an older program after it was asked stops at the log entry that raises
 * the format, and goes on with the newer one. */
#include "server/group/settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/state/status.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "server/group/format_raise.h"
#include "server/group/holds/hold.h"
#include "storage/postgres/schema/schema_look.h"

#define MESSAGE_SIZE 240 /* group_respond_status cuts at 256 */

struct settings {
    struct group *group;
    uint32_t told; /* to the peers, as the format in force */
    /* The request under way: */
    struct requester *requester; /* NULL: none */
    uint64_t id;
    struct command change;
    struct schema_look *look; /* a raise: the databases are being asked; else NULL */
    uint64_t term;            /* in which it was proposed */
    uint64_t deadline_ms;
};

static void finish(struct settings *r, Holdfast__Status status, const char *message)
{
    struct requester *requester = r->requester;
    r->requester = NULL;
    schema_look_close(r->look);
    r->look = NULL;
    group_respond_status(r->group, requester, r->id, status, message);
    requester_release(requester);
}

/* What is refused before anything happens; false: go on. */
static bool refuse_format(const struct settings *r, uint32_t format, char *message, size_t size)
{
    if (format > FORMAT_NEWEST || format == 0) {
        snprintf(message, size, "this program reads formats %u to %u", FORMAT_OLDEST,
                 FORMAT_NEWEST);
        return true;
    }
    return format_raise_find_obstacle(r->group, format, message, size) != RAISE_POSSIBLE;
}

static bool refuse_database(const struct settings *r, bool none, char *message, size_t size)
{
    const struct group *g = r->group;
    const char *why = NULL;
    if (!engine_can_set_database(g->engine, none)) {
        why = none ? "PostgreSQL already stores events and archived orders of this cluster, so the "
                     "cluster can no longer run without it"
                   : "this cluster has run without storing its orders, so a database cannot be "
                     "added now. Start a new cluster with PostgreSQL";
    } else if (none && persist_driver_configured(g->persist)) {
        why = "the leader has a postgres-url: remove it from every node's configuration, restart "
              "the nodes one at a time, then try again";
    }
    snprintf(message, size, "%s", why != NULL ? why : "");
    return why != NULL;
}

/* hold_end makes the command that is proposed for it. */
static bool ends_hold(const struct command *c)
{
    return c->kind == COMMAND_HOLD_SET;
}

static bool is_in_force(const struct group *g, const struct command *c)
{
    if (ends_hold(c)) {
        return !hold_is_on(g);
    }
    return c->kind == COMMAND_FORMAT_RAISE ? group_format(g) >= c->format_raise.format
                                           : engine_has_database(g->engine) != c->database_set.none;
}

/* COMMAND_FORMAT_RAISE is the one command of a format that is not in force yet: all members know its
 * kind. */
static void propose(struct settings *r)
{
    struct group *g = r->group;
    const struct command *c = &r->change;
    bool is_queued = ends_hold(c) ? hold_end(g) : group_propose_own(g, c);
    if (!is_queued) {
        finish(r, HOLDFAST__STATUS__STATUS_BUSY, "");
        return;
    }
    if (c->kind == COMMAND_FORMAT_RAISE) {
        log_info("raising the format from %u to %u", group_format(g), c->format_raise.format);
    } else if (c->kind == COMMAND_DATABASE_SET) {
        log_info("this cluster has %s", c->database_set.none ? "no database" : "a database");
    }
    r->term = g->term;
    r->deadline_ms = uv_now(g->loop) + NODE_REQUEST_TIMEOUT_MS / 2;
}

/* A row of a kind that the schema does not have would stop all writing to PostgreSQL, and later the
 * sales. */
static bool must_ask_databases(const struct group *g, const struct command *c)
{
    return c->kind == COMMAND_FORMAT_RAISE && g->config.postgres->count > 0 &&
           engine_has_database(g->engine);
}

static void ask_databases(struct settings *r, uint64_t now_ms)
{
    const struct group *g = r->group;
    struct schema_seen seen;
    if (g->role != REPLICA_LEADER || !g->ready) {
        finish(r, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
    } else if (schema_look_tick(r->look, now_ms, &seen)) {
        uint32_t format = r->change.format_raise.format;
        char message[MESSAGE_SIZE];
        r->look = NULL;
        if (seen.why[0] != '\0') {
            finish(r, HOLDFAST__STATUS__STATUS_REFUSED, seen.why);
        } else if (refuse_format(r, format, message, sizeof message)) { /* a new member */
            finish(r, HOLDFAST__STATUS__STATUS_REFUSED, message);
        } else {
            propose(r);
        }
    }
}

static struct command command_of(const Holdfast__Request *request)
{
    struct command c = {.scope = STR_LITERAL("sys")};
    if (request->body_case == HOLDFAST__REQUEST__BODY_FORMAT_RAISE) {
        c.kind = COMMAND_FORMAT_RAISE;
        c.format_raise.format = request->format_raise->format;
    } else if (request->body_case == HOLDFAST__REQUEST__BODY_CLUSTER_RESUME) {
        c.kind = COMMAND_HOLD_SET;
    } else {
        c.kind = COMMAND_DATABASE_SET;
        c.database_set.none = request->database_set->none;
    }
    return c;
}

void settings_request(struct settings *r, struct requester *from, const Holdfast__Request *request)
{
    struct group *g = r->group;
    const struct command c = command_of(request);
    bool raise = c.kind == COMMAND_FORMAT_RAISE;
    char message[MESSAGE_SIZE] = "";
    if (g->role != REPLICA_LEADER || !g->ready) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        return;
    }
    if (group_awaits_raise(g)) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_BUSY, "");
        return;
    }
    if (is_in_force(g, &c) && !(raise && c.format_raise.format == 0)) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_OK, "");
        return;
    }
    Holdfast__Status status = HOLDFAST__STATUS__STATUS_OK;
    if (raise
            ? refuse_format(r, c.format_raise.format, message, sizeof message)
            : !ends_hold(&c) && refuse_database(r, c.database_set.none, message, sizeof message)) {
        status = HOLDFAST__STATUS__STATUS_REFUSED;
    } else if (ends_hold(&c) && g->has_history_hold && !request->cluster_resume->overrule) {
        snprintf(message, sizeof message, "PostgreSQL has another history of this cluster");
        status = HOLDFAST__STATUS__STATUS_REFUSED;
    } else if (r->requester != NULL) {
        status = HOLDFAST__STATUS__STATUS_BUSY;
    }
    if (status != HOLDFAST__STATUS__STATUS_OK) {
        group_respond_status(g, from, request->id, status, message);
        return;
    }
    r->requester = from;
    r->id = request->id;
    r->change = c;
    requester_retain(from);
    if (must_ask_databases(g, &c)) {
        r->look = schema_look_open(g->config.postgres, c.format_raise.format, uv_now(g->loop),
                                   group_request_timeout_ms(request) / 2);
    } else {
        propose(r);
    }
}

/* Peers learn what this node needs from now on: an older program is refused when it connects. */
static void tell_peers(struct settings *r)
{
    uint32_t format = group_format(r->group);
    if (r->told != format) {
        r->told = format;
        replica_set_formats(r->group->replica, (struct format_range){format, FORMAT_NEWEST});
    }
}

void settings_tick(struct settings *r, uint64_t now_ms)
{
    const struct group *g = r->group;
    tell_peers(r);
    if (r->requester == NULL) {
        return;
    }
    if (r->look != NULL) {
        ask_databases(r, now_ms);
    } else if (is_in_force(g, &r->change)) {
        finish(r, HOLDFAST__STATUS__STATUS_OK, "");
    } else if (g->role != REPLICA_LEADER || g->term != r->term) {
        finish(r, HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN,
               "leadership was lost during the change; it is safe to try again");
    } else if (now_ms >= r->deadline_ms) {
        finish(r, HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN,
               "the change did not finish in time: no majority responded, or PostgreSQL is far "
               "behind; it is safe to try again");
    }
}

void settings_end(struct settings *r)
{
    if (r->requester != NULL) {
        finish(r,
               r->look != NULL ? HOLDFAST__STATUS__STATUS_NOT_LEADER
                               : HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN,
               "this node is stopping");
    }
}

struct settings *settings_create(struct group *g)
{
    struct settings *r = check_calloc(1, sizeof *r);
    r->group = g;
    return r;
}

void settings_destroy(struct settings *r)
{
    free(r);
}
