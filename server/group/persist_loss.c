/* See persist_loss.h. */
#include "server/group/persist_loss.h"

#include <inttypes.h>

#include "base/log.h"
#include "engine/state/status.h"
#include "proto/command/command.h"

#define ASK_AGAIN_MS 1000

void persist_loss_forget(struct persist_loss *l)
{
    for (uint32_t i = 0; i < SHARDS_MAX; i++) {
        l->there[i] = SHARD_ELSEWHERE;
    }
    l->asked = false;
}

void persist_loss_open(struct persist_loss *l, const uint64_t *watermarks, uint32_t shards)
{
    for (uint32_t i = 0; i < shards; i++) {
        l->there[i] = watermarks[i];
    }
    l->asked = false;
}

static bool is_ahead(const struct persist_loss *l, const struct engine *e, uint32_t shard)
{
    return l->there[shard] != SHARD_ELSEWHERE && engine_events_acked(e, shard) > l->there[shard];
}

/* Tells the engine what PostgreSQL has of these shards. Returns false when it cannot now. */
static bool ask(const struct persist_loss *l, const struct engine *e, persist_propose_cb propose,
                void *ctx)
{
    struct command c = {.kind = COMMAND_PERSIST_ACK, .scope = STR_LITERAL("sys")};
    struct command_ack *acks = c.persist_ack.acks;
    for (uint32_t i = 0, shards = engine_shards(e); i < shards; i++) {
        if (is_ahead(l, e, i)) {
            acks[c.persist_ack.count++] = (struct command_ack){i, l->there[i]};
        }
        if (c.persist_ack.count == PERSIST_ACKS_MAX ||
            (i + 1 == shards && c.persist_ack.count > 0)) {
            if (!propose(ctx, &c)) {
                return false;
            }
            c.persist_ack.count = 0;
        }
    }
    return true;
}

enum persist_loss_state persist_loss_look(struct persist_loss *l, const struct engine *e,
                                          uint64_t now_ms, persist_propose_cb propose, void *ctx)
{
    uint64_t least = UINT64_MAX, most = 0;
    for (uint32_t i = 0, shards = engine_shards(e); i < shards; i++) {
        if (is_ahead(l, e, i)) {
            uint64_t acked = engine_events_acked(e, i);
            least = l->there[i] < least ? l->there[i] : least;
            most = acked > most ? acked : most;
        }
    }
    if (most == 0) {
        l->asked = false;
        return PERSIST_LOSS_NONE;
    }
    if (least + 1 < engine_events_oldest(e)) {
        return PERSIST_LOSS_GONE;
    }
    if (propose != NULL && (!l->asked || now_ms - l->asked_ms >= ASK_AGAIN_MS)) {
        l->asked = ask(l, e, propose, ctx);
        l->asked_ms = now_ms;
    }
    if (most > l->until) {
        l->events_total += l->events;
        l->events = 0;
        l->counted = least;
        l->until = most;
        l->lost_ms = now_ms;
    }
    return PERSIST_LOSS_BACK;
}

void persist_loss_count(struct persist_loss *l, const struct event_view *events, size_t count,
                        const char *name)
{
    if (l->until == 0) {
        return;
    }
    for (size_t i = 0; i < count && l->counted < l->until; i++) {
        const struct event_view *v = &events[i];
        if (v->sequence > l->counted) {
            l->counted = v->sequence;
            /* Nothing is missing of a shard that lies elsewhere. */
            l->events += v->sequence <= l->until && l->there[v->shard] < v->sequence;
        }
    }
    if (l->counted >= l->until) {
        if (l->events > 0) {
            log_warn("PostgreSQL (%s) had lost %" PRIu64 " events that it had acknowledged, up "
                     "to %" PRIu64 ": they are written again",
                     name, l->events, l->until);
        }
        l->events_total += l->events;
        l->until = l->events = 0;
    }
}
