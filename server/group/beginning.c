#include "server/group/beginning.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/check.h"
#include "base/log.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "storage/postgres/schema/schema_look.h"

/* tests/first_format builds a program that begins clusters as the first release did. */
#ifndef BEGINNING_FORMAT
#define BEGINNING_FORMAT FORMAT_RELEASED
#endif

#define LOOK_AGAIN_MS 250

struct beginning {
    struct group *group;
    bool waits, proposed; /* in this leadership */
    uint64_t since_ms;    /* it waits */
    struct schema_look *look;
    uint64_t look_ms; /* when to look next */
    bool looked;
    struct schema_seen seen; /* by the last look */
};

/* What is in the way of BEGINNING_FORMAT. */
struct choice {
    uint32_t format;
    char why[240];
};

/* ---- the members ---- */

/* The newest format that every member reads that was heard. */
static void ask_members(const struct group *g, struct choice *c, bool *all_heard)
{
    struct replica_info info;
    replica_get_info(g->replica, &info);
    *all_heard = true;
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_peer_info *p = &info.peers[i];
        if (p->member.id == g->config.id) {
            continue;
        }
        if (p->formats.newest == 0) {
            *all_heard = false;
        } else if (p->formats.newest < c->format) {
            c->format = p->formats.newest;
            snprintf(c->why, sizeof c->why,
                     "node %" PRIu64 " reads formats up to %" PRIu32 ": upgrade it", p->member.id,
                     p->formats.newest);
        }
    }
}

/* ---- the databases ---- */

/* False: wait. */
static bool ask_databases(struct beginning *b, struct choice *c, uint64_t now_ms)
{
    const struct postgres_servers *servers = b->group->config.postgres;
    uint64_t end_ms = b->since_ms + BEGINNING_DATABASE_MS;
    if (servers->count == 0 || c->format == FORMAT_INITIAL) {
        return true;
    }
    if (b->look == NULL && !b->looked && now_ms >= b->look_ms) {
        b->look =
            schema_look_open(servers, c->format, now_ms, end_ms > now_ms ? end_ms - now_ms : 0);
    }
    struct schema_seen seen;
    if (b->look != NULL && schema_look_tick(b->look, now_ms, &seen)) {
        b->look = NULL;
        bool knew = b->seen.format != 0 && !b->seen.away;
        b->seen = seen.away && knew ? b->seen : seen; /* the last look may lack the time */
        b->looked = b->seen.why[0] == '\0' || now_ms >= end_ms;
        if (!b->looked && b->look_ms == 0) {
            log_warn(
                "a new cluster begins when its database is ready, or in %u s at the latest: %s",
                BEGINNING_DATABASE_MS / 1000, b->seen.why);
        }
        b->look_ms = now_ms + LOOK_AGAIN_MS;
    }
    if (b->looked && b->seen.format < c->format) {
        c->format = b->seen.format;
        memcpy(c->why, b->seen.why, sizeof b->seen.why);
    }
    return b->looked;
}

/* ---- the entry ---- */

static struct submit_own encode(const struct command *c, uint8_t out[static COMMAND_SIZE_MAX])
{
    size_t size = command_encode(c, out, COMMAND_SIZE_MAX);
    CHECK(size > 0);
    return (struct submit_own){out, size};
}

static bool propose(const struct group *g, uint32_t format)
{
    struct command init = {.kind = COMMAND_INIT, .scope = STR_LITERAL("sys")};
    struct command raise = {.kind = COMMAND_FORMAT_RAISE, .scope = STR_LITERAL("sys")};
    uint8_t encoded[2][COMMAND_SIZE_MAX];
    memcpy(init.init.cluster_id, g->config.cluster_id, sizeof init.init.cluster_id);
    randombytes_buf(init.init.hash_seed, sizeof init.init.hash_seed);
    init.init.shards = g->config.shards;
    init.init.limits = g->config.limits;
    raise.format_raise.format = format;
    struct submit_own first[2] = {encode(&init, encoded[0])};
    size_t count = 1;
    if (format > FORMAT_INITIAL) {
        first[count++] = encode(&raise, encoded[1]);
    }
    return submit_queue_add_first(g->queue, first, count);
}

bool beginning_turn(struct beginning *b, uint64_t now_ms)
{
    struct choice c = {.format = BEGINNING_FORMAT};
    bool all_heard;
    if (b->proposed) {
        return true;
    }
    if (!b->waits) {
        b->waits = true;
        b->since_ms = now_ms;
    }
    ask_members(b->group, &c, &all_heard);
    if ((!all_heard && now_ms < b->since_ms + BEGINNING_MEMBERS_MS) ||
        !ask_databases(b, &c, now_ms) || !propose(b->group, c.format)) {
        return false;
    }
    b->proposed = true;
    if (c.format == BEGINNING_FORMAT) {
        log_info("the cluster begins in data format %" PRIu32, c.format);
    } else {
        log_warn("the cluster begins in data format %" PRIu32
                 ", not %u: %s. Then run holdfastctl cluster "
                 "format raise --to %u",
                 c.format, BEGINNING_FORMAT, c.why, BEGINNING_FORMAT);
    }
    return true;
}

void beginning_reset(struct beginning *b)
{
    schema_look_close(b->look);
    *b = (struct beginning){.group = b->group};
}

struct beginning *beginning_create(struct group *g)
{
    struct beginning *b = check_calloc(1, sizeof *b);
    b->group = g;
    return b;
}

void beginning_destroy(struct beginning *b)
{
    schema_look_close(b->look);
    free(b);
}
