/* Calls: reads, status and administration. Each is a frame of its own, found again by its slot.
 *
 * A call is in the list of the node that owes its answer, or in `unsent`; its deadline is in a heap.
 * So thousands that wait at a node for an index cost nothing here.
 *
 * A read that may go to any node goes to the reader, and is looked at after CLIENT_LATE_MS: client.h.
 *
 * id of a request = generation (32 bits), slot (28 bits), ID_CALL (2 bits): an answer to a call
 * that was cancelled or sent again has another generation and is dropped. */
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "net/client/client_internal.h"
#include "proto/node/submit_frame.h"

#define SLOT_BITS 28
_Static_assert(CLIENT_CALLS_MAX <= 1 << SLOT_BITS, "a slot fits its bits of the id");

static uint64_t call_id(const struct client_call *req)
{
    return ((uint64_t)req->generation << SLOT_BITS | req->slot) << 2 | ID_CALL;
}

static void list_enter(struct client *c, struct client_call *req, struct client_node *node)
{
    req->node = node;
    LIST_INSERT_HEAD(node != NULL ? &node->calls : &c->unsent, req, beside);
    if (node != NULL && req->target == CLIENT_TARGET_LEADER) {
        node->leader_calls++;
    }
}

static void list_leave(struct client *c, struct client_call *req)
{
    timer_heap_remove(&c->late_calls, &req->late);
    LIST_REMOVE(req, beside);
    if (req->node != NULL && req->target == CLIENT_TARGET_LEADER) {
        req->node->leader_calls--;
    }
}

static void unlink_call(struct client *c, struct client_call *req)
{
    list_leave(c, req);
    timer_heap_remove(&c->call_deadlines, &req->deadline);
    c->slots[req->slot] = NULL;
    c->generations[req->slot]++;
    c->free_slots[c->free_count++] = req->slot;
    free(req->packed);
    req->packed = NULL;
}

static void finish(struct client *c, struct client_call *req, enum client_outcome outcome,
                   const Holdfast__Response *response)
{
    unlink_call(c, req);
    req->cb(req, outcome, response);
}

static bool asks_reader(uint64_t target)
{
    return target == CLIENT_TARGET_ANY || target == CLIENT_TARGET_OLDER;
}

/* Reads do not go back. */
static void raise_to_shown(Holdfast__Request *request, uint64_t shown_index)
{
    if (request->consistency == HOLDFAST__CONSISTENCY__CONSISTENCY_LOCAL) {
        request->consistency = HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX;
        request->min_index = 0;
    }
    if (request->min_index < shown_index) {
        request->min_index = shown_index;
    }
}

enum client_outcome client_call(struct client *c, struct client_call *req,
                                const Holdfast__Request *request, uint64_t target,
                                uint64_t deadline_ms, client_call_cb cb)
{
    if (c->closing) {
        return CLIENT_CLOSED;
    }
    if (c->replaced && (target == CLIENT_TARGET_LEADER || asks_reader(target))) {
        return CLIENT_NO_LEADER;
    }
    if (c->free_count == 0) {
        return CLIENT_QUEUE_FULL;
    }
    uint64_t now_ms = uv_now(c->loop);
    uint32_t slot = c->free_slots[c->free_count - 1];
    *req = (struct client_call){
        .cb = cb, .target = target, .slot = slot, .generation = c->generations[slot]};
    Holdfast__Request copy = *request;
    Holdfast__Author author = HOLDFAST__AUTHOR__INIT;
    copy.id = call_id(req);
    if (copy.author == NULL && c->has_author) {
        author.person = c->person;
        copy.author = &author;
    }
    req->floor = target == CLIENT_TARGET_ANY ? client_shown_index(c) : 0;
    if (req->floor > 0) {
        raise_to_shown(&copy, req->floor);
    }
    if (copy.timeout_ms == 0) {
        uint64_t left = deadline_ms > now_ms ? deadline_ms - now_ms : 1;
        copy.timeout_ms = left < UINT32_MAX ? (uint32_t)left : UINT32_MAX;
    }
    req->packed_size = holdfast__request__get_packed_size(&copy);
    if (req->packed_size > CLIENT_FRAME_BYTES_MAX) {
        return CLIENT_MALFORMED;
    }
    req->packed = check_malloc(req->packed_size + 1);
    holdfast__request__pack(&copy, req->packed);
    c->free_count--;
    c->slots[slot] = req;
    list_enter(c, req, NULL);
    timer_heap_put(&c->call_deadlines, &req->deadline, deadline_ms);
    c->calls_wait = true;
    client_wake(c);
    return CLIENT_OK;
}

void client_call_cancel(struct client *c, struct client_call *req)
{
    CHECK(c->slots[req->slot] == req);
    unlink_call(c, req);
}

/* It has said since its link is open that it has started, and it is not silent. */
static bool serves(const struct client_node *n, uint64_t now_ms)
{
    return n->open && !n->unverified && n->heard_ms >= n->opened_ms && n->startup_phase == 0 &&
           !client_node_suspect(n, now_ms);
}

/* What one of the nodes that serve had applied CLIENT_BEHIND_MS ago: whoever lacks it is cut off from
 * the others, or catches up after a stop, and answers from an old state. So at least one of them has
 * it. Returns false if none serves. */
static bool find_index(const struct client *c, uint64_t now_ms, uint64_t *index)
{
    bool found = false;
    *index = 0;
    for (size_t i = 0; i < c->nodes_count; i++) {
        const struct client_node *n = &c->nodes[i];
        if (serves(n, now_ms)) {
            found = true;
            *index = n->index_before > *index ? n->index_before : *index;
        }
    }
    return found;
}

static bool answers(const struct client_node *n, uint64_t now_ms)
{
    return serves(n, now_ms) && (n->quit_ms == 0 || n->heard_ms > n->quit_ms);
}

/* Reads go there: it has what others had a second ago, and all that reads waited for. */
static bool is_current(const struct client_node *n, uint64_t index, uint64_t now_ms)
{
    return answers(n, now_ms) && n->applied_index >= index && n->applied_index >= n->lacks;
}

static bool is_leader(const struct client *c, const struct client_node *n)
{
    return c->leader != NULL && !c->detour && n->id == c->leader->id;
}

/* The next one that is current. The leader has enough to do: it is read when no follower can be. */
static struct client_node *find_reader(struct client *c, uint64_t index, uint64_t now_ms)
{
    struct client_node *leader = NULL;
    for (size_t i = 0; i < c->nodes_count; i++) {
        size_t at = (c->turn + i) % c->nodes_count;
        struct client_node *n = &c->nodes[at];
        if (is_current(n, index, now_ms) && !is_leader(c, n)) {
            c->turn = at;
            return n;
        }
        leader = is_current(n, index, now_ms) ? n : leader;
    }
    return leader;
}

/* Nobody is current: nodes start, are frozen or cut off. The one that knows most, else any that may answer yet. */
static struct client_node *find_any(struct client *c, uint64_t now_ms)
{
    struct client_node *best = NULL, *open = c->leader;
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        open = open == NULL && n->open && !n->unverified ? n : open;
        if (answers(n, now_ms) && (best == NULL || n->applied_index > best->applied_index)) {
            best = n;
        }
    }
    return best != NULL ? best : open;
}

static struct client_node *choose_reader(struct client *c)
{
    uint64_t index, now_ms = uv_now(c->loop);
    find_index(c, now_ms, &index);
    bool stays = c->reader != NULL && is_current(c->reader, index, now_ms) &&
                 (!is_leader(c, c->reader) || now_ms - c->reader_ms < CLIENT_RELIEVE_MS);
    if (!stays) {
        c->reader = find_reader(c, index, now_ms);
        c->reader_ms = now_ms;
    }
    return c->reader != NULL ? c->reader : find_any(c, now_ms);
}

static struct client_node *choose_node(struct client *c, const struct client_call *req)
{
    if (req->target == CLIENT_TARGET_LEADER) {
        return c->leader;
    }
    if (asks_reader(req->target)) {
        return choose_reader(c);
    }
    struct client_node *n = client_find_node(c, req->target);
    return n != NULL && n->open ? n : NULL;
}

void client_call_flush(struct client *c)
{
    if (!c->calls_wait) {
        return;
    }
    uint64_t now_ms = uv_now(c->loop);
    c->calls_wait = false;
    for (struct client_call *req = LIST_FIRST(&c->unsent), *next; req != NULL; req = next) {
        next = LIST_NEXT(req, beside);
        struct client_node *n = req->not_before_ms <= now_ms ? choose_node(c, req) : NULL;
        bool round = c->detour && req->target == CLIENT_TARGET_LEADER;
        if (n != NULL && link_send(n->link, req->packed, req->packed_size, REQUEST_PASS_ON,
                                   round ? REQUEST_PASS_ON_SIZE : 0) == 0) {
            list_leave(c, req);
            list_enter(c, req, n);
            req->sent_ms = now_ms;
            if (asks_reader(req->target)) {
                timer_heap_put(&c->late_calls, &req->late, now_ms + CLIENT_LATE_MS);
            }
        }
        /* What still waits is tried again by the next tick. */
    }
}

/* Puts it back to be sent again. */
static void retry(struct client *c, struct client_call *req, uint32_t wait_ms)
{
    list_leave(c, req);
    list_enter(c, req, NULL);
    req->not_before_ms = uv_now(c->loop) + wait_ms;
    c->retries_total++;
    c->calls_wait = true;
}

void client_call_response(struct client *c, struct client_node *node, uint64_t id, const void *data,
                          size_t size)
{
    uint64_t slot = id >> 2 & ((1u << SLOT_BITS) - 1);
    struct client_call *req = slot < CLIENT_CALLS_MAX ? c->slots[slot] : NULL;
    if (req == NULL || call_id(req) != id || req->node != node) {
        return;
    }
    Holdfast__Response *response = holdfast__response__unpack(&c->arena.allocator, size, data);
    if (response == NULL) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN, "malformed response node=%s", node->address);
        req->maybe = true;
        retry(c, req, CLIENT_BUSY_RETRY_MAX_MS);
    } else if (response->status == HOLDFAST__STATUS__STATUS_BUSY ||
               client_renew_hear(c, node, response->status, response->forbidden)) {
        retry(c, req, client_retry_ms(response->retry_after_ms));
    } else if (response->status == HOLDFAST__STATUS__STATUS_NOT_LEADER &&
               req->target == CLIENT_TARGET_LEADER) {
        client_not_leader(c, node, response->leader_id);
        retry(c, req, 0);
    } else {
        finish(c, req, CLIENT_OK, response);
    }
    arena_reset(&c->arena);
}

void client_call_link_lost(struct client *c, struct client_node *node)
{
    struct client_call *req;
    while ((req = LIST_FIRST(&node->calls)) != NULL) {
        req->maybe = true;
        retry(c, req, 0);
    }
}

/* What was asked of the leader (another one leads now) or of any node (this one is silent, or behind, and what
 * waits there for a log index may wait for long): others can answer. */
static void retry_elsewhere(struct client *c, struct client_node *from, bool of_leader,
                            uint64_t now_ms)
{
    for (struct client_call *req = LIST_FIRST(&from->calls), *next; req != NULL; req = next) {
        next = LIST_NEXT(req, beside);
        bool meant = of_leader ? req->target == CLIENT_TARGET_LEADER : asks_reader(req->target);
        if (meant && now_ms - req->sent_ms >= CLIENT_SUSPECT_MS) {
            req->maybe = true;
            retry(c, req, 0);
        }
    }
}

/* Whether the node is the reason why this read waits. *again_ms: when to look again; 0: no more, for it works on the
 * answer, or nobody has what the read waits for. */
static bool is_stuck(struct client_node *n, const struct client_call *req, uint64_t now_ms,
                     uint64_t *again_ms)
{
    *again_ms = 0;
    if (n->heard_ms > req->sent_ms) {
        if (n->applied_index >= req->floor) {
            return false;
        }
        n->lacks = req->floor > n->lacks ? req->floor : n->lacks;
        return true;
    }
    if (n->quit_ms < n->heard_ms && now_ms - req->sent_ms < CLIENT_SUSPECT_MS) {
        client_hurry(n);
        *again_ms = now_ms + CLIENT_TICK_MS;
        return false;
    }
    n->quit_ms = now_ms;
    return true;
}

/* Reads that are late go to another node, if it is this one that they wait for, and if there is one. */
static void look_after_late(struct client *c, uint64_t now_ms)
{
    struct timer *t;
    while ((t = timer_heap_first(&c->late_calls)) != NULL && t->due <= now_ms) {
        struct client_call *req = container_of(t, struct client_call, late);
        uint64_t again_ms;
        if (!is_stuck(req->node, req, now_ms, &again_ms)) {
            timer_heap_remove(&c->late_calls, t);
        } else if (choose_reader(c) != req->node) {
            retry(c, req, 0);
        } else {
            again_ms = now_ms + CLIENT_LATE_MS;
        }
        if (again_ms != 0) {
            timer_heap_put(&c->late_calls, t, again_ms);
        }
    }
}

static void give_up(struct client *c, struct client_call *req, enum client_outcome unsent)
{
    finish(c, req, req->maybe || req->node != NULL ? CLIENT_UNKNOWN : unsent, NULL);
}

static struct client_call *first_due(const struct client *c, uint64_t now_ms)
{
    struct timer *t = timer_heap_first(&c->call_deadlines);
    return t != NULL && t->due <= now_ms ? container_of(t, struct client_call, deadline) : NULL;
}

void client_call_tick(struct client *c, uint64_t now_ms)
{
    c->calls_wait = c->calls_wait || !LIST_EMPTY(&c->unsent);
    uint64_t index;
    bool any = find_index(c, now_ms, &index);
    for (size_t i = 0; i < c->nodes_count; i++) {
        struct client_node *n = &c->nodes[i];
        if (c->leader != NULL && n->leader_calls > 0 && !client_still_leads(c, n, now_ms)) {
            retry_elsewhere(c, n, true, now_ms);
        }
        if (any && !LIST_EMPTY(&n->calls) && (!serves(n, now_ms) || n->applied_index < index)) {
            retry_elsewhere(c, n, false, now_ms);
        }
    }
    look_after_late(c, now_ms);
    /* So many at the most: a callback may call again, with a deadline that is over already. */
    struct client_call *req;
    for (uint32_t n = c->call_deadlines.count; n > 0 && (req = first_due(c, now_ms)) != NULL; n--) {
        give_up(c, req, CLIENT_NO_LEADER);
    }
}

void client_call_end(struct client *c)
{
    for (struct client_call *req; (req = first_due(c, UINT64_MAX)) != NULL;) {
        give_up(c, req, CLIENT_CLOSED);
    }
    timer_heap_close(&c->call_deadlines);
    timer_heap_close(&c->late_calls);
}
