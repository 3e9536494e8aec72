/* Commands: the queue, the frames in flight, every retry of a command.
 *
 *             client_submit            flush               OK: callback
 *     (caller) ──────────────► queued ────────► in flight ──────────────► (caller)
 *                               ▲  ▲               │ NOT_LEADER, link lost, unknown and keyed
 *                               │  └───────────────┤
 *                               └───── later ◄─────┘ BUSY: not before its retry_after
 *
 * In every state the deadline ends it. Invariant: req->frame != NULL iff it is in flight, and then
 * req->frame->requests[req->slot] == req. */
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "net/client/client_internal.h"
#include "proto/command/command.h"
#include "proto/node/submit_frame.h"

static void queue_append(struct client *c, struct client_submit *req)
{
    req->frame = NULL;
    req->not_before_ms = 0;
    TAILQ_INSERT_TAIL(&c->queue, req, beside);
}

static void finish(struct client *c, struct client_submit *req, enum client_outcome outcome,
                   const struct reply *reply)
{
    timer_heap_remove(&c->submit_deadlines, &req->deadline);
    c->drained++;
    c->unknown_total += outcome == CLIENT_UNKNOWN ? 1 : 0;
    c->refused_total += outcome == CLIENT_QUEUE_FULL || outcome == CLIENT_NO_LEADER ? 1 : 0;
    req->frame = NULL;
    req->cb(req, outcome, reply);
}

uint32_t client_retry_ms(uint64_t wait_ms)
{
    return wait_ms < CLIENT_BUSY_RETRY_MIN_MS   ? CLIENT_BUSY_RETRY_MIN_MS
           : wait_ms > CLIENT_BUSY_RETRY_MAX_MS ? CLIENT_BUSY_RETRY_MAX_MS
                                                : (uint32_t)wait_ms;
}

/* When about this many commands will have been answered. */
static uint32_t estimate_wait_ms(const struct client *c, uint64_t commands)
{
    return client_retry_ms(c->drain_per_ms > 0.001 ? (uint64_t)((double)commands / c->drain_per_ms)
                                                   : CLIENT_BUSY_RETRY_MAX_MS);
}

const char *client_refusal(const struct client *c)
{
    return c->refusal;
}

enum client_outcome client_submit(struct client *c, struct client_submit *req, const void *command,
                                  size_t size, uint64_t deadline_ms, client_submit_cb cb)
{
    if (c->closing) {
        return CLIENT_CLOSED;
    }
    if (c->replaced) {
        return CLIENT_NO_LEADER;
    }
    if (size == 0 || size > COMMAND_SIZE_MAX) {
        return CLIENT_MALFORMED;
    }
    if (c->submit_deadlines.count >= c->queue_commands_max) {
        c->refused_total++;
        req->retry_after_ms = estimate_wait_ms(c, c->submit_deadlines.count / 4);
        return CLIENT_QUEUE_FULL;
    }
    *req = (struct client_submit){.cb = cb,
                                  .command = command,
                                  .size = (uint32_t)size,
                                  .keyed = command_has_key(command, size),
                                  .author = c->has_author ? &c->author : NULL};
    timer_heap_put(&c->submit_deadlines, &req->deadline, deadline_ms);
    c->submits_total++;
    queue_append(c, req);
    client_wake(c);
    return CLIENT_OK;
}

/* ---- sending ---- */

static struct client_frame *frame_acquire(struct client *c)
{
    struct client_frame *f = c->spare;
    if (f != NULL) {
        c->spare = f->next;
    } else {
        f = check_malloc(sizeof *f);
    }
    return f;
}

static void frame_release(struct client *c, struct client_frame *f)
{
    f->next = c->spare;
    c->spare = f;
}

/* Each HTTP request has its own copy of its author. */
static bool is_same_author(const struct command_author *a, const struct command_author *b)
{
    return a == b || (a != NULL && b != NULL && str_equal(a->person, b->person) &&
                      str_equal(a->from, b->from) && str_equal(a->credential, b->credential));
}

/* Takes as many queued commands as one frame holds, from the head. Returns how many, and their
 * size. A frame has one author. */
static uint32_t measure_frame(const struct client *c, size_t *commands_size, uint64_t *deadline_ms)
{
    const struct command_author *author = TAILQ_FIRST(&c->queue)->author;
    const size_t size_max = CLIENT_FRAME_BYTES_MAX - SUBMIT_REQUEST_HEAD_MAX -
                            (author != NULL ? REQUEST_AUTHOR_SIZE_MAX : 0);
    uint32_t count = 0;
    *commands_size = 0;
    *deadline_ms = 0;
    const struct client_submit *r;
    TAILQ_FOREACH(r, &c->queue, beside)
    {
        size_t size = submit_request_command_size(r->size);
        if (count == CLIENT_FRAME_COMMANDS_MAX || !is_same_author(r->author, author) ||
            *commands_size + size > size_max) {
            break;
        }
        *commands_size += size;
        *deadline_ms = r->deadline.due > *deadline_ms ? r->deadline.due : *deadline_ms;
        count++;
    }
    return count;
}

static bool send_frame(struct client *c)
{
    size_t commands_size;
    uint64_t deadline_ms, now_ms = uv_now(c->loop);
    uint32_t count = measure_frame(c, &commands_size, &deadline_ms);
    uint64_t patience = deadline_ms > now_ms ? deadline_ms - now_ms : 1;
    uint64_t id = client_next_id(c, ID_FRAME);
    size_t size = submit_request_write_head(
        c->out, id, patience < UINT32_MAX ? (uint32_t)patience : UINT32_MAX, commands_size);
    const struct client_submit *r = TAILQ_FIRST(&c->queue);
    bool traced = false;
    for (uint32_t i = 0; i < count; i++, r = TAILQ_NEXT(r, beside)) {
        size += submit_request_write_command(c->out + size, r->command, r->size);
        traced = traced || r->trace != NULL;
    }
    const struct command_author *author = TAILQ_FIRST(&c->queue)->author;
    if (author != NULL) {
        size += submit_request_write_author(c->out + size, author);
    }
    if (traced) { /* there is room: the head takes less than it may */
        memcpy(c->out + size, REQUEST_TRACED, REQUEST_TRACED_SIZE);
        size += REQUEST_TRACED_SIZE;
    }
    if (link_send(c->leader->link, c->out, size, REQUEST_PASS_ON,
                  c->detour ? REQUEST_PASS_ON_SIZE : 0) < 0) {
        return false; /* its output is full: later */
    }
    struct client_frame *f = frame_acquire(c);
    f->id = id;
    f->node = c->leader;
    f->sent_ms = now_ms;
    f->count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct client_submit *req = TAILQ_FIRST(&c->queue);
        TAILQ_REMOVE(&c->queue, req, beside);
        req->frame = f;
        req->slot = i;
        f->requests[i] = req;
        if (req->trace != NULL) {
            *req->trace = (struct client_trace){.sent_ns = uv_hrtime()};
        }
    }
    f->next = c->frames;
    c->frames = f;
    c->frames_total++;
    return true;
}

void client_submit_flush(struct client *c)
{
    if (TAILQ_EMPTY(&c->queue) || c->leader == NULL) {
        return;
    }
    uint32_t in_flight = 0;
    for (const struct client_frame *f = c->frames; f != NULL; f = f->next) {
        in_flight += f->node == c->leader ? 1 : 0;
    }
    while (in_flight < c->window_frames && !TAILQ_EMPTY(&c->queue) && send_frame(c)) {
        in_flight++;
    }
}

/* ---- answers ---- */

/* Nothing happened at this attempt. */
static void retry(struct client *c, struct client_submit *req)
{
    c->retries_total++;
    queue_append(c, req);
}

static void retry_later(struct client *c, struct client_submit *req, uint32_t wait_ms)
{
    c->retries_total++;
    req->busy = true;
    req->frame = NULL;
    req->not_before_ms = uv_now(c->loop) + wait_ms;
    TAILQ_INSERT_TAIL(&c->later, req, beside);
}

/* This attempt may have happened. */
static void retry_unknown(struct client *c, struct client_submit *req)
{
    req->maybe = true;
    if (req->keyed) {
        retry(c, req);
    } else {
        finish(c, req, CLIENT_UNKNOWN, NULL);
    }
}

static void settle(struct client *c, struct client_submit *req, uint32_t status, const void *data,
                   size_t size, uint32_t retry_after_ms)
{
    struct reply reply;
    switch (status) {
    case HOLDFAST__STATUS__STATUS_OK:
        if (reply_decode(&reply, data, size) < 0) {
            static struct log_repeat repeat;
            log_repeated(&repeat, LOG_LEVEL_ERROR, "a node sent a malformed reply to a command");
            finish(c, req, CLIENT_UNKNOWN, NULL); /* A retry would get the same reply. */
            return;
        }
        finish(c, req, CLIENT_OK, &reply);
        return;
    case HOLDFAST__STATUS__STATUS_NOT_LEADER:
    case HOLDFAST__STATUS__STATUS_REFUSED:
        retry(c, req);
        return;
    case HOLDFAST__STATUS__STATUS_BUSY:
        req->retry_after_ms = retry_after_ms;
        retry_later(c, req, client_retry_ms(retry_after_ms));
        return;
    case HOLDFAST__STATUS__STATUS_LOW_SPACE: /* lasts: the caller shall know at once */
        req->retry_after_ms = retry_after_ms;
        finish(c, req, req->maybe ? CLIENT_UNKNOWN : CLIENT_LOW_SPACE, NULL);
        return;
    case HOLDFAST__STATUS__STATUS_ON_HOLD:
        finish(c, req, req->maybe ? CLIENT_UNKNOWN : CLIENT_ON_HOLD, NULL);
        return;
    case HOLDFAST__STATUS__STATUS_MALFORMED:
        finish(c, req, req->maybe ? CLIENT_UNKNOWN : CLIENT_MALFORMED, NULL);
        return;
    case HOLDFAST__STATUS__STATUS_UNSUPPORTED:
        finish(c, req, req->maybe ? CLIENT_UNKNOWN : CLIENT_UNSUPPORTED, NULL);
        return;
    case HOLDFAST__STATUS__STATUS_FORBIDDEN:
        finish(c, req, req->maybe ? CLIENT_UNKNOWN : CLIENT_FORBIDDEN, NULL);
        return;
    default:
        retry_unknown(c, req);
        return;
    }
}

static struct client_frame *frame_take(struct client *c, uint64_t id)
{
    for (struct client_frame **at = &c->frames; *at != NULL; at = &(*at)->next) {
        struct client_frame *f = *at;
        if (f->id == id) {
            *at = f->next;
            return f;
        }
    }
    return NULL;
}

static void note_answer(struct client_trace *trace, struct str times)
{
    trace->answered_ns = uv_hrtime();
    if (times.len > 0 && submit_times_read(&trace->node, times.ptr, times.len) < 0) {
        trace->node = (struct submit_times){0};
    }
}

void client_submit_response(struct client *c, struct client_node *node, uint64_t id,
                            const void *data, size_t size)
{
    struct submit_response r;
    CHECK(submit_response_open(&r, data, size) == 0); /* it was, once */
    struct client_frame *f = frame_take(c, id);
    if (f == NULL) {
        return; /* given up before */
    }
    if (r.status == HOLDFAST__STATUS__STATUS_NOT_LEADER) {
        client_not_leader(c, node, r.leader_id);
    }
    if (client_renew_hear(c, node, r.status, r.forbidden)) {
        r.status = HOLDFAST__STATUS__STATUS_BUSY; /* nothing happened, and the next link will do */
    }
    bool forbidden = r.status == HOLDFAST__STATUS__STATUS_FORBIDDEN;
    (void)str_copy(c->refusal, sizeof c->refusal, forbidden ? r.message : STR_LITERAL(""));
    bool not_leader = false;
    for (uint32_t i = 0; i < f->count; i++) {
        uint32_t status = r.status;
        const void *reply = NULL;
        size_t reply_size = 0;
        if (status == HOLDFAST__STATUS__STATUS_OK &&
            (!r.has_outcomes || submit_response_next(&r, &status, &reply, &reply_size) <= 0)) {
            r.has_outcomes = false; /* fewer outcomes than commands: what is missing is unknown */
            status = HOLDFAST__STATUS__STATUS_OUTCOME_UNKNOWN;
        }
        not_leader = not_leader || status == HOLDFAST__STATUS__STATUS_NOT_LEADER;
        struct client_submit *req = f->requests[i];
        if (req != NULL) {
            f->requests[i] = NULL;
            if (req->trace != NULL) {
                note_answer(req->trace, r.times);
            }
            settle(c, req, status, reply, reply_size, r.retry_after_ms);
        }
    }
    if (not_leader && r.status == HOLDFAST__STATUS__STATUS_OK) {
        client_not_leader(c, node, 0);
    }
    frame_release(c, f);
}

/* Gives up every frame sent to node that is older than age_ms. */
static void abandon_frames(struct client *c, const struct client_node *node, uint64_t now_ms,
                           uint64_t age_ms)
{
    struct client_frame *taken = NULL;
    for (struct client_frame **at = &c->frames; *at != NULL;) {
        struct client_frame *f = *at;
        if (f->node == node && now_ms - f->sent_ms >= age_ms) {
            *at = f->next;
            f->next = taken;
            taken = f; /* the oldest comes to stand first */
        } else {
            at = &f->next;
        }
    }
    while (taken != NULL) {
        struct client_frame *f = taken;
        taken = f->next;
        for (uint32_t i = 0; i < f->count; i++) {
            if (f->requests[i] != NULL) {
                retry_unknown(c, f->requests[i]);
            }
        }
        frame_release(c, f);
    }
}

/* The leader may have taken these commands, and only we do not hear it: what has a key is sent again another way,
 * the rest waits for the answer. */
static void repeat_keyed(struct client *c, const struct client_node *node, uint64_t now_ms)
{
    for (struct client_frame *f = c->frames; f != NULL; f = f->next) {
        for (uint32_t i = 0;
             f->node == node && now_ms - f->sent_ms >= CLIENT_SUSPECT_MS && i < f->count; i++) {
            struct client_submit *req = f->requests[i];
            if (req != NULL && req->keyed) {
                f->requests[i] = NULL;
                req->maybe = true;
                retry(c, req);
            }
        }
    }
}

void client_submit_link_lost(struct client *c, struct client_node *node)
{
    abandon_frames(c, node, uv_now(c->loop), 0);
}

/* ---- time ---- */

/* Wherever it is: in a frame, or in one of the lists. */
static void give_up(struct client *c, struct client_submit *req, enum client_outcome unsent)
{
    bool maybe = req->frame != NULL || req->maybe;
    if (req->frame != NULL) {
        req->frame->requests[req->slot] = NULL;
    } else {
        struct submit_list *list = req->not_before_ms != 0 ? &c->later : &c->queue;
        TAILQ_REMOVE(list, req, beside);
    }
    finish(c, req, maybe ? CLIENT_UNKNOWN : unsent, NULL);
}

static struct client_submit *first_due(const struct client *c, uint64_t now_ms)
{
    struct timer *t = timer_heap_first(&c->submit_deadlines);
    return t != NULL && t->due <= now_ms ? container_of(t, struct client_submit, deadline) : NULL;
}

static void wake_later(struct client *c, uint64_t now_ms)
{
    for (struct client_submit *r = TAILQ_FIRST(&c->later), *next; r != NULL; r = next) {
        next = TAILQ_NEXT(r, beside);
        if (r->not_before_ms <= now_ms) {
            TAILQ_REMOVE(&c->later, r, beside);
            queue_append(c, r);
        }
    }
}

void client_submit_tick(struct client *c, uint64_t now_ms)
{
    double rate = (double)c->drained / CLIENT_TICK_MS;
    c->drain_per_ms += (rate - c->drain_per_ms) / 16;
    c->drained = 0;
    for (size_t i = 0; i < c->nodes_count && c->leader != NULL; i++) {
        struct client_node *n = &c->nodes[i];
        if (client_still_leads(c, n, now_ms)) {
            continue;
        }
        if (c->detour || n->id == c->leader->id) {
            repeat_keyed(c, n, now_ms);
        } else {
            abandon_frames(c, n, now_ms, CLIENT_SUSPECT_MS);
        }
    }
    wake_later(c, now_ms);
    /* So many at the most: a callback may submit again, with a deadline that is over already. */
    struct client_submit *req;
    for (uint32_t n = c->submit_deadlines.count; n > 0 && (req = first_due(c, now_ms)) != NULL;
         n--) {
        if (req->retry_after_ms == 0) {
            req->retry_after_ms = estimate_wait_ms(c, c->submit_deadlines.count / 4);
        }
        give_up(c, req, req->busy ? CLIENT_QUEUE_FULL : CLIENT_NO_LEADER);
    }
}

bool client_submit_suspects(const struct client *c, uint64_t now_ms)
{
    for (const struct client_frame *f = c->frames; f != NULL; f = f->next) {
        if (now_ms - f->sent_ms >= CLIENT_SUSPECT_MS) {
            return true;
        }
    }
    return false;
}

/* Also from a callback, while the frame of that request is gone through. */
void client_submit_end(struct client *c)
{
    for (struct client_submit *req; (req = first_due(c, UINT64_MAX)) != NULL;) {
        give_up(c, req, CLIENT_CLOSED);
    }
    while (c->frames != NULL) {
        struct client_frame *f = c->frames;
        c->frames = f->next;
        frame_release(c, f);
    }
    timer_heap_close(&c->submit_deadlines);
}
