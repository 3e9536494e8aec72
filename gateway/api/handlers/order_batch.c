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
#include <stdlib.h>

#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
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

static void submit(struct exchange *x, const struct keyed_order *orders, size_t count)
{
    static const struct command_batch_format format = {write_key, write_order, NULL};
    struct command_batch *b = command_batch_create(x, count, &format);
    struct command c = {.kind = COMMAND_ORDER_PLACE, .scope = x->scope};
    for (size_t i = 0; i < count; i++) {
        c.key = orders[i].key;
        c.order_place = orders[i].order;
        command_batch_add(b, &c);
    }
    command_batch_submit(b);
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
                           "Choose another ID: " NEW_ID_RULE ".");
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
