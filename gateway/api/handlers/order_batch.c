/* Owns: POST /v1/orders/batch: many orders in one request, each with a key and an answer of its own.
 *
 * A shop that has a queue of its own sends what is in it. One request is parsed, authenticated and answered
 * instead of a thousand, and its commands reach the leader in one frame.
 *
 * Happy path: the whole body is read → each order becomes a command → the last reply → the answer.
 *
 * Failure modes: anything wrong in the body → 400 for all, and nothing happened. What becomes of each order
 * is in its place of the answer, also when it was not executed or its outcome is not known. When the caller
 * vanishes, its orders are placed all the same: the same keys find them again. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include <stdio.h>
#include <stdlib.h>

#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/author.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/record/new_id.h"

#define RESULT_SIZE_USUAL 256 /* of an order in the answer, besides what its command has */

struct batch_order {
    struct order_batch *batch;
    struct client_submit submit;
    const uint8_t *command; /* in the batch's commands */
    size_t command_size;
    enum client_outcome outcome;
    uint64_t retry_after_ms;
    struct reply reply; /* if outcome is CLIENT_OK */
};

struct order_batch {
    struct exchange *exchange;
    size_t count, left;
    struct out commands; /* encoded, one behind the other */
    char commands_memory[EXCHANGE_COMMAND_INLINE];
    struct batch_order orders[];
};

static void write_order(const struct exchange *x, struct json_writer *w,
                        const struct batch_order *o)
{
    struct command c;
    struct upstream_refusal refusal = {PROBLEM_NONE, NULL, 0};
    const struct reply *r = &o->reply;
    command_decode_own(&c, o->command, o->command_size);
    bool placed = o->outcome == CLIENT_OK && r->result == RESULT_OK;
    enum problem problem = PROBLEM_NONE;
    if (o->outcome != CLIENT_OK) {
        refusal = upstream_explain(x->gateway, o->outcome, o->retry_after_ms, o->command,
                                   o->command_size);
        problem = refusal.problem;
    } else if (!placed) {
        problem = problem_of_result((enum result)r->result);
    }
    if (o->outcome == CLIENT_OK) {
        upstream_note_write(x, &c, r);
    }
    json_object_begin(w);
    json_put(w, "key", text, c.key);
    bool entered = placed && (r->flags & REPLY_ENTERED) != 0;
    json_put(w, "status", uint, entered ? 202 : placed ? 201 : problem_info(problem)->status);
    if (entered) {
        json_key(w, STR_LITERAL("entry"));
        orders_write_entered(w, &c, r);
    } else if (placed) {
        json_key(w, STR_LITERAL("order"));
        orders_write_placed(w, &c, r);
    } else {
        json_key(w, STR_LITERAL("problem"));
        if (o->outcome != CLIENT_OK) {
            problem_write(w, problem, refusal.detail, refusal.retry_after_ms);
        } else {
            problem_write_reply(x, w, r);
        }
    }
    if (o->outcome == CLIENT_OK && (r->flags & REPLY_REPLAYED)) {
        json_put(w, "replayed", bool, true);
    }
    json_object_end(w);
}

static void answer(const struct order_batch *b)
{
    struct exchange *x = b->exchange;
    struct json_writer w = body_begin(x);
    (void)out_reserve(w.out, b->commands.size + b->count * RESULT_SIZE_USUAL);
    json_key(&w, STR_LITERAL("results"));
    json_array_begin(&w);
    for (size_t i = 0; i < b->count; i++) {
        write_order(x, &w, &b->orders[i]);
    }
    json_array_end(&w);
    body_send(x, &w, 200);
}

static void batch_free(struct order_batch *b)
{
    out_close(&b->commands);
    free(b);
}

/* One of those that are waited for is done; the last one answers. */
static void settle(struct order_batch *b)
{
    struct exchange *x = b->exchange;
    if (--b->left > 0) {
        return;
    }
    exchange_enter(x, HELD_BY_SUBMIT);
    answer(b);
    batch_free(b);
    exchange_leave(x);
}

static void submit_cb(struct client_submit *submit, enum client_outcome outcome,
                      const struct reply *reply)
{
    struct batch_order *o = container_of(submit, struct batch_order, submit);
    struct exchange *x = o->batch->exchange;
    struct gateway *g = x->gateway;
    o->outcome = outcome;
    o->retry_after_ms = submit->retry_after_ms;
    if (outcome == CLIENT_OK) {
        o->reply = *reply;
        x->log_index = reply->index > x->log_index ? reply->index : x->log_index;
        if (reply->result < ARRAY_COUNT(g->orders)) {
            g->orders[reply->result]++;
        }
        g->idempotency_replays += (reply->flags & REPLY_REPLAYED) != 0;
    }
    settle(o->batch);
    http_server_flush(&g->http);
}

/* All are encoded before the first is submitted, for the memory moves while it grows. */
static struct order_batch *batch_create(struct exchange *x, const struct keyed_order *orders,
                                        size_t count)
{
    struct order_batch *b = check_malloc(sizeof *b + count * sizeof b->orders[0]);
    struct command c = {.kind = COMMAND_ORDER_PLACE, .scope = x->scope};
    b->exchange = x;
    b->count = count;
    out_init(&b->commands, b->commands_memory, sizeof b->commands_memory);
    for (size_t i = 0; i < count; i++) {
        const size_t room = (size_t)EXCHANGE_COMMAND_INLINE * 2;
        c.key = orders[i].key;
        c.order_place = orders[i].order;
        size_t size = command_encode(&c, out_reserve(&b->commands, room), room);
        CHECK(size > 0);
        out_grow(&b->commands, size);
        b->orders[i].batch = b;
        b->orders[i].command_size = size;
    }
    return b;
}

static void submit(struct exchange *x, const struct keyed_order *orders, size_t count)
{
    struct order_batch *b = batch_create(x, orders, count);
    const struct command_author *author = author_of(x);
    const uint8_t *command = (const uint8_t *)b->commands.data;
    b->left = count + 1; /* this function, too: nothing is answered before all are on their way */
    exchange_hold(x, HELD_BY_SUBMIT);
    for (size_t i = 0; i < count; i++) {
        struct batch_order *o = &b->orders[i];
        o->command = command;
        command += o->command_size;
        o->submit.retry_after_ms = 0;
        o->outcome = client_submit(x->gateway->client, &o->submit, o->command, o->command_size,
                                   x->deadline_ms, submit_cb);
        client_submit_author(&o->submit, author);
        if (o->outcome != CLIENT_OK) {
            o->retry_after_ms = o->submit.retry_after_ms;
            b->left--;
        }
    }
    settle(b);
}

/* Returns false after naming a user or key that nothing new can have. */
static bool check_new(const struct keyed_order *orders, size_t count, struct json_fault *fault)
{
    for (size_t i = 0; i < count; i++) {
        bool good_user = new_id_is_good(orders[i].order.user);
        if (!good_user || !new_id_is_good(orders[i].key)) {
            char path[32];
            snprintf(path, sizeof path, "/orders/%zu", i);
            json_fault_set(fault, path, good_user ? "key" : "user_id",
                           "Choose another id: " NEW_ID_RULE ".");
            return false;
        }
    }
    return true;
}

void orders_batch(struct exchange *x)
{
    size_t count;
    struct str body = x->http.request.body;
    struct keyed_order *orders = malloc(ORDERS_BATCH_MAX * sizeof *orders);
    CHECK(orders != NULL);
    x->fault.set = false;
    if ((json_orders_read_plain(body, &x->document, orders, &count) ||
         json_orders_read(body, &x->document, orders, &count, &x->fault)) &&
        check_new(orders, count, &x->fault)) {
        submit(x, orders, count);
    } else {
        problem_send_fault(x, &x->fault);
    }
    free(orders);
}
