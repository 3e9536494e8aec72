#include "server/health/limits_raise.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/cluster/limits.h"
#include "engine/state/status.h"
#include "proto/command/command.h"
#include "server/group/group.h"
#include "server/health/peer_survey.h"

#define PROPOSE_AGAIN_MS 5000

struct room {
    uint64_t id;
    struct command_limits limits; /* 0: not told */
};

struct limits_raise {
    struct group *group;
    struct peer_survey *survey;
    struct room rooms[REPLICA_MEMBERS_MAX]; /* that were told in this round */
    size_t rooms_count;
    uint64_t proposed_ms;
    struct log_repeat waiting;
};

bool limits_raise_plan(const struct command_limits *in_force, const struct command_limits *rooms,
                       size_t count, struct command_limits *out)
{
    struct command_limits least = count > 0 ? rooms[0] : *in_force;
    for (size_t i = 1; i < count; i++) {
        for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
            uint32_t room = command_limits_get(&rooms[i], l);
            if (room < command_limits_get(&least, l)) {
                command_limits_set(&least, l, room);
            }
        }
    }
    *out = *in_force;
    return command_limits_raise(out, &least);
}

/* ---- what the others have room for ---- */

static void peer_told_cb(void *ctx, uint64_t id, const Holdfast__NodeStatusResult *m)
{
    struct limits_raise *r = ctx;
    struct room room = {.id = id};
    for (size_t i = 0; i < m->n_limits; i++) {
        for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
            if (strcmp(m->limits[i]->name, engine_limit_name(l)) == 0) {
                command_limits_set(&room.limits, l, (uint32_t)m->limits[i]->room);
            }
        }
    }
    if (r->rooms_count < ARRAY_COUNT(r->rooms)) {
        r->rooms[r->rooms_count++] = room;
    }
}

static const struct room *find_room(const struct limits_raise *r, uint64_t id)
{
    for (size_t i = 0; i < r->rooms_count; i++) {
        if (r->rooms[i].id == id) {
            return &r->rooms[i];
        }
    }
    return NULL;
}

/* Of every member that has the state, this node's first. One that was not heard has no room. */
static size_t gather_rooms(const struct limits_raise *r,
                           struct command_limits out[static REPLICA_MEMBERS_MAX])
{
    const struct group *g = r->group;
    struct replica_info info;
    size_t count = 0;
    engine_get_room(g->engine, &out[count++]);
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_member *m = &info.peers[i].member;
        if (m->id != g->config.id && m->role != REPLICA_SPARE && count < REPLICA_MEMBERS_MAX) {
            const struct room *room = find_room(r, m->id);
            out[count++] = room != NULL ? room->limits : (struct command_limits){.skus_max = 0};
        }
    }
    return count;
}

/* ---- the leader ---- */

/* "users_max from 1000 to 2000, …" */
static void describe(const struct command_limits *from, const struct command_limits *to, char *text,
                     size_t size)
{
    size_t used = 0;
    text[0] = '\0';
    for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS && used < size; l++) {
        uint32_t before = command_limits_get(from, l), after = command_limits_get(to, l);
        if (after > before) {
            used += (size_t)snprintf(text + used, size - used, "%s%s from %" PRIu32 " to %" PRIu32,
                                     used > 0 ? ", " : "", engine_limit_name(l), before, after);
        }
    }
}

static void propose(struct limits_raise *r, const struct command_limits *limits, uint64_t now_ms)
{
    struct group *g = r->group;
    uint8_t encoded[256];
    struct command c = {.kind = COMMAND_LIMITS_RAISE, .scope = STR_LITERAL("sys")};
    c.limits_raise = *limits;
    size_t size = command_encode(&c, encoded, sizeof encoded);
    CHECK(size > 0);
    r->proposed_ms = now_ms;
    (void)submit_queue_add_own(g->queue, encoded, size);
}

static void round_over(struct limits_raise *r, uint64_t now_ms)
{
    struct command_limits in_force, next, rooms[REPLICA_MEMBERS_MAX];
    char text[256];
    size_t count = gather_rooms(r, rooms);
    r->rooms_count = 0;
    engine_get_limits(r->group->engine, &in_force);
    if (limits_raise_plan(&in_force, rooms, count, &next)) {
        describe(&in_force, &next, text, sizeof text);
        log_info("every member allows higher limits: raising %s", text);
        propose(r, &next, now_ms);
        return;
    }
    (void)limits_raise_plan(&in_force, rooms, 1, &next);
    describe(&in_force, &next, text, sizeof text);
    log_repeated(&r->waiting, LOG_LEVEL_INFO,
                 "this node is configured to raise %s: waiting until every member is restarted "
                 "with at least these limits (holdfastctl status)",
                 text);
}

/* There is something to raise, as far as this node knows, and it may. */
static bool is_wanted(const struct group *g)
{
    struct command_limits in_force, room, next;
    if (g->role != REPLICA_LEADER || !g->ready || !engine_initialized(g->engine)) {
        return false;
    }
    engine_get_limits(g->engine, &in_force);
    engine_get_room(g->engine, &room);
    return limits_raise_plan(&in_force, &room, 1, &next);
}

void limits_raise_tick(struct limits_raise *r, uint64_t now_ms, bool draining)
{
    if (draining || !is_wanted(r->group)) {
        peer_survey_rest(r->survey);
        r->rooms_count = 0;
    } else if ((r->proposed_ms == 0 || now_ms - r->proposed_ms >= PROPOSE_AGAIN_MS) &&
               peer_survey_tick(r->survey, now_ms)) {
        round_over(r, now_ms);
    }
}

/* ---- life ---- */

struct limits_raise *limits_raise_create(struct group *g)
{
    struct limits_raise *r = check_calloc(1, sizeof *r);
    r->group = g;
    r->survey = peer_survey_create(g, peer_told_cb, r);
    return r;
}

void limits_raise_renew_key(struct limits_raise *r)
{
    peer_survey_renew_key(r->survey);
}

bool limits_raise_close(struct limits_raise *r)
{
    if (!peer_survey_close(r->survey)) {
        return false;
    }
    free(r);
    return true;
}
