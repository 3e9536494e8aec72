/* See command_batch.h. */
#include "gateway/api/upstream/command_batch.h"

#include <stdlib.h>
#include <string.h>

#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/author.h"
#include "gateway/api/upstream/upstream.h"

#define RESULT_SIZE_USUAL 256 /* of a result in the response, besides what its command has */
#define COMMAND_ROOM      ((size_t)EXCHANGE_COMMAND_INLINE * 2)

struct batch_item {
    struct command_batch *batch;
    struct client_submit submit;
    const uint8_t *command; /* in the batch's commands */
    size_t command_size;
    char *refusal_detail; /* owned; NULL unless the gateway has refused the command */
    enum problem refusal;
    enum client_outcome outcome;
    uint64_t retry_after_ms;
    struct reply reply; /* if outcome is CLIENT_OK */
};

struct command_batch {
    struct exchange *exchange;
    const struct command_batch_format *format;
    size_t count, capacity, left;
    bool has_refusals;
    struct out commands; /* encoded, one behind the other */
    char commands_memory[EXCHANGE_COMMAND_INLINE];
    struct batch_item *items;
};

static void begin_problem(struct json_writer *w, enum problem problem)
{
    json_put(w, "status", uint, problem_info(problem)->status);
    json_key(w, STR_LITERAL("problem"));
}

static void write_refusal(const struct exchange *x, struct json_writer *w,
                          const struct command_batch_format *format, const struct reply *r)
{
    enum problem problem = problem_of_result((enum result)r->result);
    const char *detail = format->explain != NULL ? format->explain(r) : NULL;
    begin_problem(w, problem);
    if (detail != NULL) {
        problem_write(w, problem, detail, 0);
    } else {
        problem_write_reply(x, w, r);
    }
}

static void write_result(const struct exchange *x, struct json_writer *w,
                         const struct batch_item *o)
{
    struct command c;
    const struct command_batch_format *format = o->batch->format;
    const struct reply *r = &o->reply;
    command_decode_own(&c, o->command, o->command_size);
    json_object_begin(w);
    format->identify(w, &c);
    if (o->refusal_detail != NULL) {
        begin_problem(w, o->refusal);
        problem_write(w, o->refusal, o->refusal_detail, 0);
    } else if (o->outcome != CLIENT_OK) {
        struct upstream_refusal refusal = upstream_explain(
            x->gateway, o->outcome, o->retry_after_ms, o->command, o->command_size);
        begin_problem(w, refusal.problem);
        problem_write(w, refusal.problem, refusal.detail, refusal.retry_after_ms);
    } else {
        upstream_note_write(x, &c, r);
        if (r->result == RESULT_OK) {
            format->succeed(w, &c, r);
        } else {
            write_refusal(x, w, format, r);
        }
        if ((r->flags & REPLY_REPLAYED) != 0) {
            json_put(w, "replayed", bool, true);
        }
    }
    json_object_end(w);
}

static void answer(const struct command_batch *b)
{
    struct exchange *x = b->exchange;
    struct json_writer w = body_begin(x);
    (void)out_reserve(w.out, b->commands.size + b->count * RESULT_SIZE_USUAL);
    json_key(&w, STR_LITERAL("results"));
    json_array_begin(&w);
    for (size_t i = 0; i < b->count; i++) {
        write_result(x, &w, &b->items[i]);
    }
    json_array_end(&w);
    body_send(x, &w, 200);
}

void command_batch_free(struct command_batch *b)
{
    for (size_t i = 0; b->has_refusals && i < b->count; i++) {
        free(b->items[i].refusal_detail);
    }
    out_close(&b->commands);
    free(b->items);
    free(b);
}

/* One of those that are waited for is done; the last one answers. */
static void settle(struct command_batch *b)
{
    struct exchange *x = b->exchange;
    if (--b->left > 0) {
        return;
    }
    exchange_enter(x, HELD_BY_SUBMIT);
    answer(b);
    command_batch_free(b);
    exchange_leave(x);
}

static void submit_cb(struct client_submit *submit, enum client_outcome outcome,
                      const struct reply *reply)
{
    struct batch_item *o = container_of(submit, struct batch_item, submit);
    struct exchange *x = o->batch->exchange;
    struct gateway *g = x->gateway;
    o->outcome = outcome;
    o->retry_after_ms = submit->retry_after_ms;
    if (outcome == CLIENT_OK) {
        o->reply = *reply;
        x->log_index = reply->index > x->log_index ? reply->index : x->log_index;
        if (command_kind_of(o->command, o->command_size) == COMMAND_ORDER_PLACE &&
            reply->result < ARRAY_COUNT(g->orders)) {
            g->orders[reply->result]++;
        }
        g->idempotency_replays += (reply->flags & REPLY_REPLAYED) != 0;
    }
    settle(o->batch);
    http_server_flush(&g->http);
}

struct command_batch *command_batch_create(struct exchange *x, size_t count,
                                           const struct command_batch_format *format)
{
    struct command_batch *b = check_malloc(sizeof *b);
    b->capacity = count > 0 ? count : 1;
    b->items = check_malloc(b->capacity * sizeof b->items[0]);
    b->exchange = x;
    b->format = format;
    b->count = 0;
    b->has_refusals = false;
    out_init(&b->commands, b->commands_memory, sizeof b->commands_memory);
    return b;
}

/* All are encoded before the first is submitted, for the memory moves while it grows. */
void command_batch_add(struct command_batch *b, const struct command *c)
{
    if (b->count == b->capacity) {
        b->capacity *= 2;
        b->items = check_realloc(b->items, b->capacity * sizeof b->items[0]);
    }
    struct batch_item *item = &b->items[b->count++];
    item->batch = b;
    item->refusal_detail = NULL;
    item->command_size = command_encode(c, out_reserve(&b->commands, COMMAND_ROOM), COMMAND_ROOM);
    if (item->command_size == 0) { /* a long cart */
        item->command_size =
            command_encode(c, out_reserve(&b->commands, COMMAND_SIZE_MAX), COMMAND_SIZE_MAX);
    }
    CHECK(item->command_size > 0);
    out_grow(&b->commands, item->command_size);
}

void command_batch_add_refused(struct command_batch *b, const struct command *c,
                               enum problem problem, const char *detail)
{
    command_batch_add(b, c);
    struct batch_item *item = &b->items[b->count - 1];
    item->refusal = problem;
    item->refusal_detail = strdup(detail);
    CHECK(item->refusal_detail != NULL);
    b->has_refusals = true;
}

void command_batch_submit(struct command_batch *b)
{
    struct exchange *x = b->exchange;
    size_t count = b->count;
    const struct command_author *author = author_of(x);
    const uint8_t *command = (const uint8_t *)b->commands.data;
    b->left = count;
    if (count > 0 && count < b->capacity) {
        b->items = check_realloc(b->items, count * sizeof b->items[0]);
        b->capacity = count;
    }
    for (size_t i = 0; i < count; i++) {
        struct batch_item *o = &b->items[i];
        o->command = command;
        command += o->command_size;
        if (o->refusal_detail != NULL) {
            b->left--;
            continue;
        }
        o->submit.retry_after_ms = 0;
        o->outcome = client_submit(x->gateway->client, &o->submit, o->command, o->command_size,
                                   x->deadline_ms, submit_cb);
        client_submit_author(&o->submit, author);
        if (o->outcome != CLIENT_OK) {
            o->retry_after_ms = o->submit.retry_after_ms;
            b->left--;
        }
    }
    if (b->left > 0) {
        exchange_hold(x, HELD_BY_SUBMIT);
    } else { /* Nothing was submitted. */
        answer(b);
        command_batch_free(b);
    }
}
