/* Reads: answered now, when an index is applied, or when leadership is confirmed.
 *
 *     LOCAL   at once; BUSY while nothing at all is applied
 *     INDEX   when engine_index ≥ min_index; TIMEOUT when that takes too long
 *     STRONG  replica_read: when what is applied reflects every write acknowledged before the call
 *
 * Orders that have left memory are read from PostgreSQL after that: order_reads.h.
 *
 * A waiting read keeps its packed request and is unpacked again when its time has come: it needs no
 * lifetime for an unpacked one. At most NODE_READS_WAITING_MAX wait; more are BUSY, or replace one
 * that waits for a later index.
 *
 * Two heaps know which read is next: the one whose deadline comes first, and the one that waits for
 * the lowest index. So a tick and an apply cost the same however many wait. */
#include "server/group/reads/read_requests.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/timer_heap.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "server/group/reads/order_reads.h"
#include "server/group/reads/views.h"

struct read_wait {
    struct replica_read read;
    struct read_requests *owner;
    struct requester *requester;
    bool strong;           /* in the replica's hands: its callback comes */
    struct timer deadline; /* not in its heap: refused, but the replica still has it */
    struct timer applied;  /* of reads for an index: due is min_index */
    uint64_t id;
    size_t size;
    uint8_t frame[];
};

struct read_requests {
    struct group *group;
    uint32_t count;                        /* all that wait */
    struct timer_heap deadlines, by_index; /* unanswered; of those: for an index */
    struct arena arena;                    /* of a read that waited */
    struct read_figures figures;
};

/* Answers BUSY in a new cluster, or on a new or emptied member, before COMMAND_INIT is applied: then there
 * are no tables, and "there is no such order" could be a lie. So could the figures of a format that must first be raised.
 * Returns whether it did. */
static bool refuse_without_state(struct read_requests *rr, struct requester *to, uint64_t id)
{
    bool refused = engine_format(rr->group->engine) < FORMAT_SERVED;
    if (refused) {
        group_respond_status(rr->group, to, id, HOLDFAST__STATUS__STATUS_BUSY,
                             "this node has no state that it can serve yet");
    }
    return refused;
}

static void respond(struct read_requests *rr, struct requester *to,
                    const Holdfast__Request *request, struct arena *arena)
{
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    rr->figures.reads_total++;
    if (order_reads_take(rr->group->order_reads, to, request)) {
        return;
    }
    CHECK(views_answer(rr->group->engine, request, &r, arena));
    r.id = request->id;
    r.commands_index = MIN(rr->group->commands_index, r.index);
    if (request->body_case == HOLDFAST__REQUEST__BODY_GET_SALE) {
        struct replica_clock clock;
        rr->group->host.clock->read(rr->group->host.clock_ctx, &clock);
        r.clock_ms = (int64_t)(clock.cluster_ns / 1000000);
    }
    if (request->body_case == HOLDFAST__REQUEST__BODY_CHECK_INVARIANTS &&
        r.status == HOLDFAST__STATUS__STATUS_OK) {
        rr->figures.violations_total += r.check_invariants->violations;
    }
    requester_respond(to, &r);
}

static void wait_free(struct read_wait *w)
{
    struct read_requests *rr = w->owner;
    timer_heap_remove(&rr->deadlines, &w->deadline);
    timer_heap_remove(&rr->by_index, &w->applied);
    rr->count--;
    requester_release(w->requester);
    free(w);
}

static struct read_wait *wait_create(struct read_requests *rr, struct requester *from,
                                     const Holdfast__Request *request, const void *frame,
                                     size_t size, bool strong)
{
    struct read_wait *w = check_malloc(sizeof *w + size);
    *w = (struct read_wait){
        .owner = rr, .requester = from, .strong = strong, .id = request->id, .size = size};
    memcpy(w->frame, frame, size);
    timer_heap_put(&rr->deadlines, &w->deadline,
                   uv_now(rr->group->loop) + group_request_timeout_ms(request));
    if (!strong) {
        timer_heap_put(&rr->by_index, &w->applied, request->min_index);
    }
    rr->count++;
    requester_retain(from);
    return w;
}

static bool wait_is_answered(const struct read_wait *w)
{
    return w->deadline.place == 0;
}

/* Answers from what is applied now, and frees. An arena of its own: it may be called while a
 * request is being handled. */
static void wait_answer(struct read_wait *w)
{
    struct arena *arena = &w->owner->arena;
    if (!w->requester->gone && !wait_is_answered(w)) {
        Holdfast__Request *request =
            holdfast__request__unpack(&arena->allocator, w->size, w->frame);
        CHECK(request != NULL); /* it was, once */
        if (!refuse_without_state(w->owner, w->requester, w->id)) {
            respond(w->owner, w->requester, request, arena);
        }
        arena_reset(arena);
    }
    wait_free(w);
}

static void wait_refuse(struct read_wait *w, Holdfast__Status status, const char *why)
{
    if (!wait_is_answered(w)) {
        timer_heap_remove(&w->owner->deadlines, &w->deadline);
        group_respond_status(w->owner->group, w->requester, w->id, status, why);
    }
}

static void read_cb(struct replica_read *req, enum replica_status status)
{
    struct read_wait *w = container_of(req, struct read_wait, read);
    if (status == REPLICA_OK) {
        wait_answer(w);
    } else {
        wait_refuse(w, HOLDFAST__STATUS__STATUS_NOT_LEADER, "");
        wait_free(w);
    }
}

/* Any visitor can ask for an index that is never reached, so such reads must not keep out the others.
 * The last entry of the heap is a leaf, and thus waits for one of the later indexes. */
static bool make_room(struct read_requests *rr, uint64_t min_index)
{
    const struct timer_heap *h = &rr->by_index;
    if (h->count == 0 || h->entries[h->count - 1].due <= min_index) {
        return false;
    }
    struct read_wait *w = container_of(h->entries[h->count - 1].timer, struct read_wait, applied);
    wait_refuse(w, HOLDFAST__STATUS__STATUS_BUSY, "too many reads are waiting");
    wait_free(w);
    return true;
}

void read_requests_take(struct read_requests *rr, struct requester *from,
                        const Holdfast__Request *request, const void *frame, size_t size,
                        struct arena *arena)
{
    struct group *g = rr->group;
    bool strong = request->consistency == HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG;
    bool index = request->consistency == HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
    if (g->engine_absent) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_BUSY,
                             "this node is loading a checkpoint from its peers");
        return;
    }
    if (!strong && refuse_without_state(rr, from, request->id)) {
        return;
    }
    if (!strong && !(index && engine_index(g->engine) < request->min_index)) {
        respond(rr, from, request, arena);
        return;
    }
    if (rr->count >= NODE_READS_WAITING_MAX && !make_room(rr, strong ? 0 : request->min_index)) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_BUSY,
                             "too many reads are waiting");
        return;
    }
    struct read_wait *w = wait_create(rr, from, request, frame, size, strong);
    if (!strong) {
        return;
    }
    enum replica_status status = replica_read(g->replica, &w->read, read_cb);
    if (status != REPLICA_OK) {
        wait_refuse(w,
                    status == REPLICA_BUSY ? HOLDFAST__STATUS__STATUS_BUSY
                                           : HOLDFAST__STATUS__STATUS_NOT_LEADER,
                    "");
        wait_free(w);
    }
}

void read_requests_applied(struct read_requests *rr)
{
    uint64_t index = engine_index(rr->group->engine);
    for (struct timer *t; (t = timer_heap_first(&rr->by_index)) != NULL && t->due <= index;) {
        wait_answer(container_of(t, struct read_wait, applied));
    }
}

/* Refuses it and frees it, unless the replica has it: that one's callback does. */
static void wait_end(struct read_wait *w, Holdfast__Status status, const char *why)
{
    wait_refuse(w, status, why);
    if (!w->strong) {
        wait_free(w);
    }
}

void read_requests_tick(struct read_requests *rr, uint64_t now_ms)
{
    for (struct timer *t; (t = timer_heap_first(&rr->deadlines)) != NULL && t->due <= now_ms;) {
        struct read_wait *w = container_of(t, struct read_wait, deadline);
        wait_end(w, HOLDFAST__STATUS__STATUS_TIMEOUT,
                 w->strong ? "leadership was not confirmed in time" : "min_index not reached");
    }
}

void read_requests_end(struct read_requests *rr)
{
    for (struct timer *t; (t = timer_heap_first(&rr->deadlines)) != NULL;) {
        wait_end(container_of(t, struct read_wait, deadline), HOLDFAST__STATUS__STATUS_REFUSED,
                 "this node is stopping");
    }
}

const struct read_figures *read_requests_figures(const struct read_requests *rr)
{
    return &rr->figures;
}

struct read_requests *read_requests_create(struct group *g)
{
    struct read_requests *rr = check_calloc(1, sizeof *rr);
    rr->group = g;
    arena_init(&rr->arena);
    return rr;
}

void read_requests_destroy(struct read_requests *rr)
{
    timer_heap_close(&rr->deadlines);
    timer_heap_close(&rr->by_index);
    arena_close(&rr->arena);
    free(rr);
}
