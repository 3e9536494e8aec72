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

#include <stdio.h>

#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/catalogue_check.h"
#include "gateway/api/upstream/command_batch.h"
#include "proto/record/new_id.h"

static void write_key(struct json_writer *w, const struct command *c)
{
    json_put(w, "key", text, c->key);
}

static void write_order(struct json_writer *w, const struct command *c, const struct reply *r)
{
    bool entered = (r->flags & REPLY_ENTERED) != 0;
    json_put(w, "status", uint, entered ? 202 : 201);
    if (entered) {
        json_key(w, STR_LITERAL("entry"));
        orders_write_entered(w, c, r);
    } else {
        json_key(w, STR_LITERAL("order"));
        orders_write_placed(w, c, r);
    }
}

/* The orders that were read so far. */
struct reading {
    struct order_sink sink;
    struct exchange *exchange;
    struct command_batch *batch;
    struct json_fault bad_id; /* a user or key that nothing new can have */
    json_t *unchecked;        /* catalogue_check.h */
};

static void add_order(struct order_sink *sink)
{
    struct reading *r = container_of(sink, struct reading, sink);
    const struct command_order *o = &sink->command.order_place;
    char path[32];
    bool good_user = new_id_is_good(o->user);
    if (!good_user || !new_id_is_good(sink->command.key)) {
        snprintf(path, sizeof path, "/orders/%zu", sink->count);
        json_fault_set(&r->bad_id, path, good_user ? "key" : "user_id",
                       "Choose another ID: " NEW_ID_RULE ".");
        return;
    }
    if (command_lines_need_catalogue(o->lines, o->lines_count)) {
        snprintf(path, sizeof path, "/orders/%zu", sink->count);
        catalogue_check_add(r->exchange, &r->unchecked, o, path);
    }
    command_batch_add(r->batch, &sink->command);
}

static void reading_begin(struct reading *r, struct exchange *x)
{
    static const struct command_batch_format format = {write_key, write_order, NULL};
    *r = (struct reading){
        .sink = {.command = {.kind = COMMAND_ORDER_PLACE, .scope = x->scope}, .add = add_order},
        .exchange = x,
        .batch = command_batch_create(x, 1, &format),
    };
}

static void reading_discard(struct reading *r)
{
    command_batch_free(r->batch);
    json_decref(r->unchecked);
}

void orders_batch(struct exchange *x)
{
    struct str body = x->http.request.body;
    struct reading r;
    reading_begin(&r, x);
    x->fault.set = false;
    if (!json_orders_read_plain(body, &x->document, &r.sink)) {
        reading_discard(&r);
        reading_begin(&r, x);
        (void)json_orders_read(body, &x->document, &r.sink, &x->fault);
    }
    if (x->fault.set || r.bad_id.set) {
        reading_discard(&r);
        problem_send_fault(x, x->fault.set ? &x->fault : &r.bad_id);
    } else if (r.unchecked != NULL) {
        command_batch_free(r.batch);
        catalogue_check_begin(x, r.unchecked);
    } else {
        command_batch_submit(r.batch);
    }
}
