/* Orders: placing and reading. Listing them: order_list.c. Changing them: order_changes.c. What became of an order
 * that was answered with 202: order_request.c.
 *
 * Placing is the hot path: the body is read without a tree, the command is encoded once into the
 * exchange, and the answer is written from that command and the reply, so that a repetition of the
 * key gives the very same bytes. */
#include "gateway/api/handlers/handlers.h"

#include <stdio.h>

#include "gateway/api/request/admit.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/catalogue_check.h"
#include "gateway/api/sales/early_refusal.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/order_requests.h"
#include "gateway/api/upstream/upstream.h"

void orders_put_texts(struct json_writer *w, const struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        if (texts[i].len > 0) {
            json_key(w, str_from(order_text_rules[i].name));
            json_text(w, texts[i]);
        }
    }
}

bool orders_may_write(struct exchange *x, const struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = 0; i < ORDER_TEXT_COUNT && x->caller.role == ROLE_USER; i++) {
        const struct order_text_rule *rule = &order_text_rules[i];
        if (texts[i].len > 0 && !rule->by_buyers) {
            char field[32], detail[80];
            snprintf(field, sizeof field, "/%s", rule->name);
            snprintf(detail, sizeof detail, "Only the shop's back end can set the %s of an order.",
                     rule->name);
            problem_send(x, PROBLEM_FORBIDDEN, field, detail);
            return false;
        }
    }
    return true;
}

void orders_put_extras(struct json_writer *w, int64_t amount, const struct extras *extras)
{
    json_put(w, "goods_amount", int, amount - extras_sum(extras));
    if (extras->count == 0) {
        return;
    }
    json_key(w, STR_LITERAL("extras"));
    json_array_begin(w);
    for (uint32_t i = 0; i < extras->count; i++) {
        json_object_begin(w);
        json_put(w, "label", text, extras->items[i].label);
        json_put(w, "amount", int, extras->items[i].amount);
        json_object_end(w);
    }
    json_array_end(w);
}

bool orders_may_set_extras(struct exchange *x)
{
    if (x->caller.role == ROLE_USER || x->caller.role == ROLE_MANAGER) {
        problem_send(
            x, PROBLEM_FORBIDDEN, "/extras",
            "Only the shop's back end and its support staff can set the extras of an order.");
        return false;
    }
    return true;
}

void orders_write_placed(struct json_writer *w, const struct command *c, const struct reply *r)
{
    json_object_begin(w);
    json_put(w, "order_id", order_id, r->order);
    json_put(w, "sale_id", text, c->order_place.sale);
    json_put(w, "user_id", text, c->order_place.user);
    json_put(w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
    json_key(w, STR_LITERAL("lines"));
    json_array_begin(w);
    for (uint32_t i = 0; i < c->order_place.lines_count; i++) {
        struct str sku = c->order_place.lines[i].sku;
        uint64_t quantity = 0;
        bool first =
            true; /* a SKU that comes twice is summed where it came first, as the engine does */
        for (uint32_t j = 0; j < c->order_place.lines_count; j++) {
            if (j == i || str_equal(c->order_place.lines[j].sku, sku)) {
                quantity += c->order_place.lines[j].quantity;
                first = first && j >= i;
            }
        }
        if (first) {
            json_object_begin(w);
            json_put(w, "sku", text, sku);
            json_put(w, "quantity", uint, quantity);
            if (c->order_place.lines[i].has_price) {
                json_put(w, "unit_price", int, c->order_place.lines[i].unit_price);
            }
            json_object_end(w);
        }
    }
    json_array_end(w);
    json_put(w, "amount", int, r->amount);
    orders_put_extras(w, r->amount, &c->order_place.extras);
    json_put(w, "currency", text, str_from(r->currency));
    json_put(w, "created_at", time, r->created_ms);
    json_put(w, "pay_by", time, r->pay_by_ms);
    orders_put_texts(w, c->order_place.texts);
    json_object_end(w);
}

void orders_write_entered(struct json_writer *w, const struct command *c, const struct reply *r)
{
    const struct command_line *wish = &c->order_place.lines[0];
    json_object_begin(w);
    json_put(w, "entry_id", entry_id, r->token);
    json_put(w, "sale_id", text, c->order_place.sale);
    json_put(w, "user_id", text, c->order_place.user);
    json_put(w, "state", text, str_from(entry_state_name(ENTRY_WAITING)));
    json_put(w, "sku", text, wish->sku);
    json_put(w, "quantity", uint, wish->quantity);
    json_put(w, "entered_at", time, r->created_ms);
    json_object_end(w);
}

/* r: what the order is now; or another outcome of the read. */
static void send_with_status(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_there(r)) {
        response_field(x, "Holdfast-Order-Status",
                       str_from(order_status_name((enum order_status)r->orders->items[0]->status)));
    }
    response_send(x, 201);
}

static void placed(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = json_writer_init(&x->http.body);
    if (r->flags & REPLY_ENTERED) {
        orders_write_entered(&w, c, r);
        response_location(x, "/v1/sales/{sale}/entries/{user}", c->order_place.sale,
                          c->order_place.user);
        response_send(x, 202);
        return;
    }
    orders_write_placed(&w, c, r);
    response_location_order(x, r->order);
    if (x->replayed) { /* the body is that of the first answer, and the order may have expired since */
        upstream_read_beside(x, r->order, send_with_status);
    } else {
        response_send(x, 201);
    }
}

/* For an order whose outcome is kept: with 202 it was answered already. */
static void placed_async(struct exchange *x, const struct command *c, const struct reply *r)
{
    order_requests_finish(x, x->command.outcome, r);
    if (!x->http.answered && upstream_succeeded(x, c, r)) {
        placed(x, c, r);
    }
}

static void answer_accepted(struct exchange *x)
{
    if (x->http.answered) {
        return; /* the outcome was faster */
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "key", text, x->key);
    json_put(&w, "state", text, STR_LITERAL("pending"));
    int64_t now_ms = client_time_ms(x->gateway->client);
    if (now_ms != 0) {
        int64_t left_ms = (int64_t)(x->deadline_ms - uv_now(x->gateway->http.loop));
        int64_t until_ms = now_ms + (left_ms > 0 ? left_ms : 0);
        order_requests_promise(x, until_ms);
        json_put(&w, "until", time, until_ms);
    }
    response_location(x, "/v1/order-requests/{key}", x->key, (struct str){"", 0});
    response_field(x, "Preference-Applied", STR_LITERAL("respond-async"));
    body_send(x, &w, 202);
}

static void submit_async(struct exchange *x, struct command *c)
{
    uint64_t wait_ms = x->wait_given ? x->wait_ms : 0;
    enum order_tracking tracking = order_requests_track(x);
    if (tracking == ORDER_KEY_HAS_OTHER) {
        x->deadline_ms = uv_now(x->gateway->http.loop) + x->gateway->wait_ms;
        claims_submit(x, c, 0, placed);
        return;
    }
    if (tracking == ORDER_TOO_MANY_PENDING) {
        problem_send_retry(x, PROBLEM_QUEUE_FULL,
                           "The request was not executed. Try again with the same key.", 1000);
        return;
    }
    x->deadline_ms = uv_now(x->gateway->http.loop) + x->gateway->wait_max_ms;
    claims_submit(x, c, UPSTREAM_ALL, placed_async);
    if (x->tracked != NULL && x->http.answered) { /* it was no command */
        order_requests_finish(x, CLIENT_MALFORMED, NULL);
    }
    if (x->http.answered) {
        return; /* refused at once */
    }
    if (wait_ms == 0) {
        answer_accepted(x);
    } else {
        wait_begin(x, uv_now(x->gateway->http.loop) + wait_ms, NULL, answer_accepted);
    }
}

void orders_place(struct exchange *x)
{
    struct command c;
    struct command_order *o = &c.order_place;
    struct str body = x->http.request.body;
    x->fault.set = false;
    if (!json_order_read_plain(body, o) && !json_order_read(body, &x->document, o, &x->fault)) {
        problem_send_fault(x, &x->fault);
        return;
    }
    if (command_lines_need_catalogue(o->lines, o->lines_count) && !catalogue_check_order(x, o)) {
        return;
    }
    if (!body_settle_user(x, &o->user, "Users can only order for themselves.")) {
        return;
    }
    if (!orders_may_write(x, o->texts) || (o->extras.count > 0 && !orders_may_set_extras(x)) ||
        refuse_early(x, o) || !admit_sale(x, o->sale)) {
        return;
    }
    /* Only the head is cleared, because the body has room for 100 order lines. */
    memset(&c, 0, offsetof(struct command, order_place));
    c.kind = COMMAND_ORDER_PLACE;
    if (x->respond_async) {
        submit_async(x, &c);
    } else {
        claims_submit(x, &c, 0, placed);
    }
}

/* ---- reading ---- */

static void got(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Order *o = r->orders->items[0];
    if (x->caller.role == ROLE_USER && strcmp(o->user, x->caller.name) != 0) {
        problem_send(x, PROBLEM_FORBIDDEN, NULL, "The order belongs to another user.");
        return;
    }
    struct json_writer w = json_writer_init(&x->http.body);
    json_record(&w, &record_order, o, 0);
    response_field(x, "Cache-Control", STR_LITERAL("private, no-cache"));
    response_send_versioned(x, o->version);
}

void orders_get(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_ORDER, 0, got);
}
