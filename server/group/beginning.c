/* See beginning.h. */
#include "server/group/beginning.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <sodium.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/cluster/format.h"
#include "engine/state/status.h"
#include "proto/command/command.h"
#include "proto/format.h"

#define ENTRY_COMMANDS_MAX 2

struct beginning {
    struct group *group;
    bool waits, proposed; /* in this leadership */
    uint64_t since_ms;    /* it waits */
};

static bool propose(const struct group *g, const struct command *commands, size_t count)
{
    uint8_t encoded[ENTRY_COMMANDS_MAX][COMMAND_SIZE_MAX];
    struct submit_own first[ENTRY_COMMANDS_MAX];
    CHECK(count <= ENTRY_COMMANDS_MAX);
    for (size_t i = 0; i < count; i++) {
        size_t size = command_encode(&commands[i], encoded[i], COMMAND_SIZE_MAX);
        CHECK(size > 0);
        first[i] = (struct submit_own){encoded[i], size};
    }
    return submit_queue_add_first(g->queue, first, count);
}

/* Returns the newest released format that every member reads that was heard. Peers below FORMAT_SERVED are refused. */
static uint32_t choose_format(const struct group *g, bool *all_heard)
{
    struct replica_info info;
    uint32_t format = FORMAT_RELEASED;
    replica_get_info(g->replica, &info);
    *all_heard = true;
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_peer_info *peer = &info.peers[i];
        if (peer->member.id == g->config.id) {
            continue;
        }
        if (peer->formats.newest < FORMAT_SERVED) {
            *all_heard = false;
        } else {
            format = MIN(format, peer->formats.newest);
        }
    }
    return format;
}

static bool begin_cluster(struct beginning *b, uint64_t now_ms)
{
    const struct group *g = b->group;
    if (!b->waits) {
        b->waits = true;
        b->since_ms = now_ms;
    }
    bool all_heard;
    uint32_t format = choose_format(g, &all_heard);
    if (!all_heard && now_ms < b->since_ms + BEGINNING_MEMBERS_MS) {
        return false;
    }
    struct command commands[] = {
        {.kind = COMMAND_INIT,
         .scope = STR_LITERAL("sys"),
         .init = {.shards = g->config.shards, .limits = g->config.limits}},
        {.kind = COMMAND_FORMAT_RAISE, .scope = STR_LITERAL("sys"), .format_raise.format = format},
    };
    memcpy(commands[0].init.cluster_id, g->config.cluster_id, sizeof commands[0].init.cluster_id);
    randombytes_buf(commands[0].init.hash_seed, sizeof commands[0].init.hash_seed);
    if (!propose(g, commands, ARRAY_COUNT(commands))) {
        return false;
    }
    log_info("the cluster begins in data format %" PRIu32, format);
    return true;
}

static bool raise_older_data(const struct group *g)
{
    const struct command commands[] = {
        engine_make_raise(g->engine, FORMAT_SERVED),
        {.kind = COMMAND_HOLD_SET,
         .scope = STR_LITERAL("sys"),
         .hold_set.reason = HOLD_REASON_ROLLBACK},
    };
    if (!propose(g, commands, g->has_history_hold ? 2 : 1)) {
        return false;
    }
    log_warn("raising the data format from %" PRIu64
             " to %u: follow the upgrade notes in docs/operations/upgrade.md",
             engine_format(g->engine), FORMAT_SERVED);
    return true;
}

bool beginning_turn(struct beginning *b, uint64_t now_ms)
{
    const struct group *g = b->group;
    if (!engine_initialized(g->engine)) {
        b->proposed = b->proposed || begin_cluster(b, now_ms);
    } else if (!b->proposed || submit_queue_is_idle(g->queue)) {
        /* Deadlines that were left over run first in the entry. If they took the room for its events, it was refused. */
        b->proposed = raise_older_data(g);
    }
    return b->proposed;
}

void beginning_reset(struct beginning *b)
{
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
    free(b);
}
