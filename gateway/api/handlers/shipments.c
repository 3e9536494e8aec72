/* POST /v1/orders/{order}/ship and /unship.
 *
 * A warehouse key can call these routes, so no response names the buyer, a price or a text of the order.
 *
 * The engine's refusal NOT_ON_HAND has only positions. To name the SKU, the gateway reads the order, and then the kit if the
 * order line is one. If a read fails, the refusal is sent with the positions alone. It is never stored under the key, so its
 * body may vary between retries. */
#include "gateway/api/handlers/handlers.h"

#include <inttypes.h>

#include "base/check.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/json_order.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

#define DETAIL_SIZE 512

static void refuse_with_sku(struct exchange *x, const char *sku)
{
    const struct reply *r = &x->not_on_hand;
    char memory[DETAIL_SIZE];
    struct out detail;
    out_init(&detail, memory, sizeof memory);
    out_format(&detail,
               "The shelf lacks %" PRId64 " %s of %s. Nothing was shipped. If a delivery was not "
               "booked, send {\"delta\": %" PRId64 "} to POST /v1/skus/",
               r->amount, r->amount == 1 ? "unit" : "units", sku, r->amount);
    response_encode(&detail, str_from(sku));
    out_literal(&detail, "/adjustments. If the stock is there for another reason, count the shelf "
                         "with it. Then repeat this request.");
    out_char(&detail, '\0');
    struct json_writer w = problem_begin(x, PROBLEM_NOT_ON_HAND, detail.data);
    out_close(&detail);
    json_put(&w, "sku", text, str_from(sku));
    problem_put_reply_fields(x, &w, r);
    problem_end(x, &w, PROBLEM_NOT_ON_HAND);
}

static void refuse_with_part(struct exchange *x, const Holdfast__Response *response)
{
    const Holdfast__Sku *kit = upstream_is_there(response) ? response->skus->items[0] : NULL;
    uint32_t position = x->not_on_hand.detail;
    if (kit == NULL || position > kit->n_parts) {
        problem_send_reply(x, &x->not_on_hand);
        return;
    }
    refuse_with_sku(x, kit->parts[position - 1]->sku);
}

static void refuse_with_order_line(struct exchange *x, const Holdfast__Response *response)
{
    const Holdfast__Order *order = upstream_is_there(response) ? response->orders->items[0] : NULL;
    uint32_t position = x->not_on_hand.line;
    if (order == NULL || position == 0 || position > order->n_lines) {
        problem_send_reply(x, &x->not_on_hand);
        return;
    }
    Holdfast__GetSku get = HOLDFAST__GET_SKU__INIT;
    get.id = order->lines[position - 1]->sku;
    if (x->not_on_hand.detail == 0) {
        refuse_with_sku(x, get.id);
        return;
    }
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_SKU, &get, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  refuse_with_part);
}

static void respond(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && r->result == RESULT_NOT_ON_HAND) {
        upstream_put_fields(x, c, r);
        x->not_on_hand = *r;
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_ORDER, UPSTREAM_NEWEST | UPSTREAM_ALL,
                     refuse_with_order_line);
        return;
    }
    if (!upstream_succeeded(x, c, r)) {
        return;
    }
    CHECK(r != NULL);
    struct json_writer w = body_begin(x);
    json_put(&w, "order_id", order_id, c->order_ship.order);
    json_put(&w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
    if (c->kind == COMMAND_ORDER_SHIP) {
        json_put(&w, "shipped_now", int, r->moved_units);
    } else {
        json_put(&w, "unshipped_now", int, r->moved_units);
    }
    json_put(&w, "remaining", int, r->unshipped_units);
    body_send(x, &w, 200);
}

static void submit(struct exchange *x, enum command_kind kind)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = kind, .order_ship = {.order = x->order_id}};
    json_read_lines_or_none(&f, LINES_WITHOUT_PRICES, c.order_ship.lines,
                            &c.order_ship.lines_count);
    json_read_bool(&f, "accept_outdated", false, &c.order_ship.accept_outdated);
    if (kind == COMMAND_ORDER_SHIP) {
        json_read_bool(&f, "imported", false, &c.order_ship.is_import);
    }
    if (!body_is_good(x, &f)) {
        return;
    }
    if (c.order_ship.lines_count > 0 && x->key.len == 0) {
        problem_send(x, PROBLEM_IDEMPOTENCY_KEY_MISSING, "header:Idempotency-Key",
                     "`lines` requires an Idempotency-Key, because a retry without one would "
                     "apply to further units.");
        return;
    }
    upstream_submit_how(x, &c, UPSTREAM_ALL, respond);
}

void shipments_ship(struct exchange *x)
{
    submit(x, COMMAND_ORDER_SHIP);
}

void shipments_unship(struct exchange *x)
{
    submit(x, COMMAND_ORDER_UNSHIP);
}
