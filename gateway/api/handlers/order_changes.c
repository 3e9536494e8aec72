/* Changes of orders: cancelling, replacing, exchanging, extending, refunding, their extras, and what people write about them. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include "gateway/api/request/json_lists.h"
#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/catalogue_check.h"
#include "gateway/api/secrets.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/format.h"

static void put_change(struct json_writer *w, uint64_t order, const struct reply *r)
{
    json_put(w, "order_id", order_id, order);
    json_put(w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
}

/* The order that is there now, in the place of another. */
static void answer_replaced(struct exchange *x, uint64_t replaced, const struct reply *r,
                            int status)
{
    struct json_writer w = body_begin(x);
    put_change(&w, r->order, r);
    json_put(&w, "replaces", order_id, replaced);
    json_put(&w, "amount", int, r->amount);
    json_put(&w, "currency", text, str_from(r->currency));
    json_put(&w, "pay_by", time, r->pay_by_ms);
    response_location_order(x, r->order);
    body_send(x, &w, status);
}

static void cancelled(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r->order != c->order_cancel.order) {
        answer_replaced(x, c->order_cancel.order, r, 200);
        return;
    }
    struct json_writer w = body_begin(x);
    put_change(&w, r->order, r);
    body_send(x, &w, 200);
}

static struct str own_user(const struct exchange *x)
{
    return x->caller.role == ROLE_USER ? str_from(x->caller.name) : (struct str){NULL, 0};
}

/* False after refusing a user's order lines that only a catalogue accepts. The engine checks those of API keys. */
static bool may_send_lines(struct exchange *x, const struct command *c)
{
    return x->caller.role != ROLE_USER || !catalogue_check_refuse(x, c);
}

void orders_cancel(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_CANCEL};
    c.order_cancel.order = x->order_id;
    c.order_cancel.user = own_user(x);
    json_read_lines_or_none(&f, LINES_WITHOUT_PRICES, c.order_cancel.lines,
                            &c.order_cancel.lines_count);
    if (body_is_good(x, &f) && may_send_lines(x, &c)) {
        upstream_submit(x, &c, cancelled);
    }
}

static void replaced(struct exchange *x, const struct command *c, const struct reply *r)
{
    answer_replaced(x, c->order_replace.order, r, 201);
}

void orders_replace(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_REPLACE, .order_replace = {.order = x->order_id}};
    c.order_replace.user = own_user(x);
    json_read_lines(&f, LINES_WITH_PRICES, c.order_replace.lines, &c.order_replace.lines_count);
    json_read_order_texts(&f, c.order_replace.texts);
    json_read_price(&f, &c.order_replace.price);
    if (body_is_good(x, &f) && may_send_lines(x, &c) &&
        orders_may_write(x, c.order_replace.texts)) {
        upstream_submit(x, &c, replaced);
    }
}

/* ---- what refunds and exchanges share ---- */

static void read_unit_fields(struct json_fields *f, struct command *c, bool *restock, bool *shipped)
{
    if (!json_read_bool(f, "restock", false, restock)) {
        c->omitted |= COMMAND_FIELD_RESTOCK;
    }
    if (!json_read_bool(f, "shipped", false, shipped)) {
        c->omitted |= COMMAND_FIELD_SHIPPED;
    }
}

/* The format in force, after the leader was asked for its status. */
static uint32_t read_leader_format(const struct exchange *x, const Holdfast__Response *status)
{
    uint32_t heard = format_max(client_format(x->gateway->client), FORMAT_SERVED);
    return upstream_is_there(status) ? format_max(heard, status->node_status->format) : heard;
}

/* Older formats do not know command.omitted, and the gateway hears of a raise only with its next poll. So it asks the leader
 * before it drops the field, and `again` then handles the request once more. leader_format: 0 until the leader was asked. */
static void submit_in_format(struct exchange *x, struct command *c, uint32_t leader_format,
                             exchange_response_cb again, exchange_reply_cb done)
{
    uint32_t format = format_max(client_format(x->gateway->client), leader_format);
    bool drops_field = c->omitted != 0 && command_format(c) > format;
    if (drops_field && leader_format == 0) {
        Holdfast__NodeStatus status = HOLDFAST__NODE_STATUS__INIT;
        upstream_read(x, HOLDFAST__REQUEST__BODY_NODE_STATUS, &status,
                      UPSTREAM_NEWEST | UPSTREAM_ALL, again);
        return;
    }
    if (drops_field) {
        c->omitted = 0;
    }
    upstream_submit(x, c, done);
}

/* ---- other units, or another user ---- */

static void put_deduction(struct json_writer *w, const struct reply *r)
{
    if (r->deducted_amount == 0) {
        return;
    }
    json_key(w, STR_LITERAL("deduction"));
    json_object_begin(w);
    json_put(w, "amount", int, r->deducted_amount);
    json_put(w, "reason", text, str_from(deduction_code(r->detail)));
    json_put(w, "detail", text, str_from(deduction_explanation(r->detail)));
    json_object_end(w);
}

static void exchanged(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r->token == 0) { /* it was unpaid */
        answer_replaced(x, c->order_exchange.order, r, 201);
        return;
    }
    struct json_writer w = body_begin(x);
    put_change(&w, r->order, r);
    json_put(&w, "replaces", order_id, c->order_exchange.order);
    json_put(&w, "amount", int, r->amount);
    json_put(&w, "currency", text, str_from(r->currency));
    json_put(&w, "paid_with", order_id, r->token);
    json_put(&w, "refunded_now", int, r->refunded_amount);
    put_deduction(&w, r);
    response_location_order(x, r->order);
    body_send(x, &w, 201);
}

static void exchange_again(struct exchange *x, const Holdfast__Response *status);

static void exchange_in_format(struct exchange *x, uint32_t leader_format)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_EXCHANGE,
                        .order_exchange = {.order = x->order_id, .restock = true}};
    json_read_lines_or_none(&f, LINES_WITH_PRICES, c.order_exchange.lines,
                            &c.order_exchange.lines_count);
    json_read_user(&f, "user_id", false, &c.order_exchange.user);
    json_read_bool(&f, "waive_difference", false, &c.order_exchange.waive_difference);
    read_unit_fields(&f, &c, &c.order_exchange.restock, &c.order_exchange.shipped_first);
    json_read_bool(&f, "accept_outdated", false, &c.order_exchange.accept_outdated);
    json_read_end(&f);
    if (c.order_exchange.lines_count == 0 && c.order_exchange.user.len == 0) {
        json_fault_set(
            f.fault, "", "lines",
            "Send `lines` (the units of the new order), `user_id` (its owner), or both.");
    }
    if (x->caller.role == ROLE_USER) {
        c.omitted = 0; /* The engine asks buyers nothing. */
    }
    if (body_is_good(x, &f) && may_send_lines(x, &c)) {
        submit_in_format(x, &c, leader_format, exchange_again, exchanged);
    }
}

static void exchange_again(struct exchange *x, const Holdfast__Response *status)
{
    exchange_in_format(x, read_leader_format(x, status));
}

void orders_exchange(struct exchange *x)
{
    exchange_in_format(x, 0);
}

/* ---- a later deadline ---- */

static void extended(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    put_change(&w, c->order_extend.order, r);
    json_put(&w, "pay_by", time, r->pay_by_ms);
    body_send(x, &w, 200);
}

void orders_extend(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_EXTEND, .order_extend = {.order = x->order_id}};
    int64_t extend_ms = 0;
    bool to = json_read_time(&f, "pay_by", false, &c.order_extend.pay_by_ms);
    bool by = json_read_int(&f, "extend_ms", false, 1, DURATION_MS_MAX, &extend_ms);
    json_read_end(&f);
    if (to == by) {
        json_fault_set(f.fault, "", "pay_by",
                       "Send either `pay_by` (the new deadline) or `extend_ms` (the time to add to "
                       "the current deadline).");
    }
    c.order_extend.extend_ms = (uint64_t)extend_ms;
    if (!body_is_good(x, &f)) {
        return;
    }
    if (by && x->key.len == 0) {
        problem_send(x, PROBLEM_IDEMPOTENCY_KEY_MISSING, "header:Idempotency-Key",
                     "`extend_ms` requires an Idempotency-Key, because a retry without one would "
                     "extend the deadline again.");
    } else {
        upstream_submit(x, &c, extended);
    }
}

/* ---- extras, and what people write about an order ---- */

/* Ends the answer. now: the order as it is; or no node has told. */
static void send_with_checkout(struct exchange *x, const Holdfast__Response *now)
{
    struct json_writer w = {.out = &x->http.body, .comma = true};
    const Holdfast__Order *o = upstream_is_there(now) ? now->orders->items[0] : NULL;
    if (o != NULL && o->status == ORDER_PENDING_PAYMENT && !o->payment_pending) {
        buyers_put_checkout_url(x, &w, o);
    }
    body_send(x, &w, 200);
}

static void patched(struct exchange *x, const struct command *c, const struct reply *r)
{
    const struct str texts[ORDER_TEXT_COUNT] = {[ORDER_TEXT_REFERENCE] =
                                                    c->order_reference.reference};
    struct json_writer w = body_begin(x);
    put_change(&w, x->order_id, r);
    orders_put_texts(&w, c->kind == COMMAND_ORDER_DESCRIBE ? c->order_describe.texts : texts);
    if (c->kind == COMMAND_ORDER_DESCRIBE && c->order_describe.exchanges_closed) {
        json_put(&w, "exchanges_closed", bool, true);
    }
    bool has_total = c->kind == COMMAND_ORDER_DESCRIBE && c->order_describe.sets_extras;
    if (has_total) {
        json_put(&w, "amount", int, r->amount);
        orders_put_extras(&w, r->amount, &c->order_describe.extras);
        json_put(&w, "currency", text, str_from(r->currency));
    }
    if (has_total && x->gateway->checkout.url != NULL) { /* earlier tokens have the earlier total */
        upstream_read_beside(x, x->order_id, send_with_checkout);
    } else {
        body_send(x, &w, 200);
    }
}

/* The callers who can exchange an order for its buyer. Otherwise it sends the refusal. */
static bool may_set_exchanges(struct exchange *x)
{
    enum role role = x->caller.role;
    const char *why = NULL;
    if (role != ROLE_SHOP && role != ROLE_SUPPORT && role != ROLE_ADMIN) {
        why = "Only a shop, support or admin key can close an order to exchanges, or open it.";
    } else if (role == ROLE_SHOP && x->gateway->credential_kind == CREDENTIAL_GATEWAY) {
        why = "This gateway has a credential gateway/NAME, which does not permit this "
              "field. " SECRETS_SHOP_CURE ".";
    }
    if (why != NULL) {
        problem_send(x, PROBLEM_FORBIDDEN, "/exchanges_closed", why);
    }
    return why == NULL;
}

void orders_patch(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_DESCRIBE, .order_describe = {.order = x->order_id}};
    c.order_describe.given = json_read_order_texts(&f, c.order_describe.texts);
    bool sets_extras = json_read_extras(&f, &c.order_describe.extras);
    c.order_describe.sets_extras = sets_extras;
    json_read_bool(&f, "exchanges_closed", false, &c.order_describe.exchanges_closed);
    bool sets_exchanges = json_object_get(f.object, "exchanges_closed") != NULL; /* null opens */
    c.order_describe.sets_exchanges = sets_exchanges;
    if (json_object_get(f.object, "pay_by") != NULL) {
        json_fault_set(f.fault, "", "pay_by",
                       "To change the payment deadline, use POST /v1/orders/{order}/extend.");
    }
    json_read_end(&f);
    if (json_object_size(f.object) == 0) {
        json_fault_set(
            f.fault, "", "reference",
            "Send at least one field to change, such as this one. null removes a value.");
    }
    /* A retry must be the same command at every gateway, and release 0.7.0 submits this one. */
    if (c.order_describe.given == 1u << ORDER_TEXT_REFERENCE && !sets_extras && !sets_exchanges) {
        struct str reference = c.order_describe.reference;
        c = (struct command){.kind = COMMAND_ORDER_REFERENCE,
                             .order_reference = {.order = x->order_id, .reference = reference}};
    }
    if (body_is_good(x, &f) && (!sets_extras || orders_may_set_extras(x)) &&
        (!sets_exchanges || may_set_exchanges(x))) {
        upstream_submit(x, &c, patched);
    }
}

/* ---- refunds ---- */

static void refunded(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    put_change(&w, c->order_refund.order, r);
    json_put(&w, "refunded_now", int, r->amount);
    /* A reply that format 1 stored under the key has no total: it refunded the whole order. */
    json_put(&w, "refunded_amount", int, r->refunded_amount != 0 ? r->refunded_amount : r->amount);
    json_put(&w, "currency", text, str_from(r->currency));
    put_deduction(&w, r);
    body_send(x, &w, 200);
}

static void read_refund(struct json_fields *f, struct command *c)
{
    json_read_lines_or_none(f, LINES_WITHOUT_PRICES, c->order_refund.lines,
                            &c->order_refund.lines_count);
    bool has_lines = c->order_refund.lines_count > 0;
    bool has_amount =
        json_read_int(f, "amount", false, has_lines ? 0 : 1, INT64_MAX, &c->order_refund.amount);
    c->order_refund.no_money = has_amount && c->order_refund.amount == 0;
    read_unit_fields(f, c, &c->order_refund.restock, &c->order_refund.shipped_first);
    json_read_bool(f, "goodwill", false, &c->order_refund.goodwill);
    bool is_additional = false;
    json_read_bool(f, "additional", false, &is_additional);
    if (has_amount && !has_lines && !is_additional) {
        c->omitted |= COMMAND_FIELD_ADDITIONAL;
    }
    json_read_bool(f, "accept_outdated", false, &c->order_refund.accept_outdated);
    json_read_text(f, "reason", false, REASON_SIZE_MAX, &c->order_refund.reason);
    json_read_end(f);
    if (has_amount && !has_lines && c->order_refund.restock) {
        json_fault_set(f->fault, "", "restock",
                       "`amount` alone refunds no units. Send `lines` to put units back on sale.");
    }
    if (c->order_refund.goodwill && (!has_amount || has_lines)) {
        json_fault_set(f->fault, "", "goodwill",
                       "A goodwill refund needs `amount`, and cannot have `lines`.");
    }
}

static void refund_again(struct exchange *x, const Holdfast__Response *status);

static void refund_in_format(struct exchange *x, uint32_t leader_format)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_ORDER_REFUND, .order_refund = {.order = x->order_id}};
    read_refund(&f, &c);
    if (!body_is_good(x, &f)) {
        return;
    }
    bool is_partial = c.order_refund.lines_count > 0 || c.order_refund.amount > 0;
    if (is_partial && x->key.len == 0) {
        problem_send(x, PROBLEM_IDEMPOTENCY_KEY_MISSING, "header:Idempotency-Key",
                     "A partial refund requires an Idempotency-Key, because a retry without one "
                     "would refund again.");
    } else {
        submit_in_format(x, &c, leader_format, refund_again, refunded);
    }
}

static void refund_again(struct exchange *x, const Holdfast__Response *status)
{
    refund_in_format(x, read_leader_format(x, status));
}

void orders_refund(struct exchange *x)
{
    refund_in_format(x, 0);
}
