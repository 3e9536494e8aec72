/* Backups: a ticket for a checkpoint, for whoever pulls it chunk by chunk (requests.c serves those,
 * as it does for peers).
 *
 * Happy path: SnapshotOpen{fresh} → the checkpoint driver is asked for one of everything applied by
 * now → it is durable → pinned, the ticket is the answer. When nothing happened since the last one: at
 * once; without fresh any one will do, and only the first is waited for. The loop waits for nothing; the
 * tick looks whether it is there.
 *
 * Failure modes: no checkpoint within the caller's patience (an install is under way, the disk
 * fails): TIMEOUT. All pins in use: BUSY. Nothing was ever applied here: REFUSED. */
#include "server/group/snapshots.h"

#include <stdlib.h>

#include "base/check.h"

struct snapshot_wait {
    struct snapshot_wait *next;
    struct requester *requester;
    uint64_t id, index, deadline_ms; /* index: the checkpoint must reach it */
};

struct snapshots {
    struct group *group;
    struct snapshot_wait *waiting;
    uint32_t count;
};

static void answer(struct group *g, struct requester *to, uint64_t id)
{
    uint8_t ticket[CHECKPOINT_TICKET_SIZE];
    struct checkpoint_meta meta;
    struct checkpoint_stats stats;
    if (!checkpoint_get_meta(g->store, &meta)) {
        group_respond_status(g, to, id, HOLDFAST__STATUS__STATUS_REFUSED,
                             "this node has no checkpoint yet");
        return;
    }
    if (checkpoint_pin(g->store, uv_now(g->loop), NODE_INSTALL_TIMEOUT_MS, ticket, &meta) < 0) {
        group_respond_status(g, to, id, HOLDFAST__STATUS__STATUS_BUSY,
                             "too many checkpoints are already being read");
        return;
    }
    checkpoint_get_stats(g->store, &stats);
    Holdfast__SnapshotOpenResult body = HOLDFAST__SNAPSHOT_OPEN_RESULT__INIT;
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    body.ticket.data = ticket;
    body.ticket.len = sizeof ticket;
    body.index = meta.index;
    body.term = meta.term;
    body.time_ms = meta.time_ms;
    body.digest = meta.digest;
    body.blocks = meta.blocks_count;
    body.bytes = stats.used_size;
    body.cluster_id.data = g->config.cluster_id;
    body.cluster_id.len = sizeof g->config.cluster_id;
    body.position.data = meta.position;
    body.position.len = meta.position_size;
    r.body_case = HOLDFAST__RESPONSE__BODY_SNAPSHOT_OPEN;
    r.snapshot_open = &body;
    group_respond(g, to, id, &r);
}

void snapshots_open(struct snapshots *s, struct requester *from, const Holdfast__Request *request)
{
    struct group *g = s->group;
    if (g->applied_index == 0) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_REFUSED,
                             "this node has no state yet");
        return;
    }
    uint64_t wanted = request->snapshot_open->fresh ? g->applied_index : 1;
    if (checkpoint_driver_reached(&g->checkpoints) >= wanted) {
        answer(g, from, request->id);
        return;
    }
    if (s->count >= NODE_SNAPSHOTS_MAX) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_BUSY, "");
        return;
    }
    struct snapshot_wait *w = check_calloc(1, sizeof *w);
    w->requester = from;
    w->id = request->id;
    w->index = wanted;
    w->deadline_ms = uv_now(g->loop) + group_request_timeout_ms(request);
    w->next = s->waiting;
    s->waiting = w;
    s->count++;
    requester_retain(from);
    checkpoint_driver_ask(&g->checkpoints, w->index);
}

static void forget(struct snapshots *s, struct snapshot_wait **at)
{
    struct snapshot_wait *w = *at;
    *at = w->next;
    s->count--;
    requester_release(w->requester);
    free(w);
}

void snapshots_tick(struct snapshots *s, uint64_t now_ms)
{
    uint64_t reached = s->waiting != NULL ? checkpoint_driver_reached(&s->group->checkpoints) : 0;
    for (struct snapshot_wait **at = &s->waiting; *at != NULL;) {
        struct snapshot_wait *w = *at;
        if (reached >= w->index) {
            answer(s->group, w->requester, w->id);
        } else if (now_ms >= w->deadline_ms) {
            group_respond_status(s->group, w->requester, w->id, HOLDFAST__STATUS__STATUS_TIMEOUT,
                                 "no checkpoint was written in time: see the node's log");
        } else {
            at = &w->next;
            continue;
        }
        forget(s, at);
    }
}

void snapshots_end(struct snapshots *s)
{
    while (s->waiting != NULL) {
        group_respond_status(s->group, s->waiting->requester, s->waiting->id,
                             HOLDFAST__STATUS__STATUS_REFUSED, "this node is stopping");
        forget(s, &s->waiting);
    }
}

struct snapshots *snapshots_create(struct group *g)
{
    struct snapshots *s = check_calloc(1, sizeof *s);
    s->group = g;
    return s;
}

void snapshots_destroy(struct snapshots *s)
{
    free(s);
}
