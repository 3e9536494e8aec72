/* Stock counts: reads the held-back units (held_back.h), dates the count (dated_count.h), and submits it.
 *
 * `sold` dates a count exactly. Without it, the count was taken between the reading in its ETag and a second reading that
 * is made here. A count with neither is submitted as it is.
 *
 * The second reading can differ in a retry, whose command then gets IDEMPOTENCY_KEY_REUSED. The stored response tells
 * the total that the first request submitted. That command is submitted again, so that the cluster verifies and replays it. */
#include "gateway/api/handlers/handlers.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/precondition.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/dated_count.h"

/* The count as the request states it, less the held-back units. */
static struct command make_command(struct exchange *x)
{
    struct command c = {.kind = COMMAND_STOCK_COUNT,
                        .stock_count = {.sku = x->params[0],
                                        .reason = x->count.reason,
                                        .counted = x->count.counted,
                                        .unshipped = x->count.unshipped}};
    x->count.deducted =
        held_back_deduct(&x->count.held, &c.stock_count.counted, &c.stock_count.unshipped);
    return c;
}

static void refuse_unshipped(struct exchange *x, int64_t sold)
{
    snprintf(x->refusal_memory, sizeof x->refusal_memory,
             "Only %" PRId64
             " units of this SKU are sold, and `unshipped` cannot exceed that number.",
             sold + x->count.deducted);
    problem_send(x, PROBLEM_INVALID_REQUEST, "unshipped", x->refusal_memory);
}

static void counted(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && r->result == RESULT_INVALID) {
        refuse_unshipped(x, r->sold);
        return;
    }
    if (!upstream_succeeded(x, c, r)) {
        return;
    }
    CHECK(r != NULL);
    struct json_writer w = body_begin(x);
    json_put(&w, "sku", text, c->stock_count.sku);
    json_put(&w, "counted", int, x->count.counted);
    json_put(&w, "change", int, r->amount);
    json_put(&w, "reason", text, c->stock_count.reason);
    if (held_back_units(&x->count.held) > 0) {
        json_put(&w, "held_back", int, held_back_units(&x->count.held));
    }
    response_location(x, "/v1/skus/{sku}/changes", x->params[0], (struct str){"", 0});
    body_send(x, &w, 201);
}

/* ---- counts that only an ETag dates ---- */

/* A gateway of release 0.5.0 or older submits the count undated. */
static void replay_undated(struct exchange *x)
{
    struct command c = make_command(x);
    upstream_submit_how(x, &c, UPSTREAM_ALL, counted);
}

/* Responds, unless the key belongs to another command. Then it prepares the next attempt. */
static bool respond_unless_reused(struct exchange *x, const struct command *c,
                                  const struct reply *r)
{
    if (r != NULL && r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        x->if_version = c->if_version;
        return false;
    }
    counted(x, c, r);
    return true;
}

static void replayed(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (!respond_unless_reused(x, c, r)) {
        replay_undated(x);
    }
}

static void take_stored_answer(struct exchange *x, const Holdfast__Response *r)
{
    struct reply stored;
    if (r != NULL && r->status == HOLDFAST__STATUS__STATUS_NOT_FOUND) {
        replay_undated(x); /* The leader is of release 0.5.0 or older. */
        return;
    }
    if (!upstream_found(x, r)) {
        return;
    }
    CHECK(r != NULL);
    if (reply_decode(&stored, r->placed.data, r->placed.len) < 0) {
        replay_undated(x);
        return;
    }
    struct command c = make_command(x);
    int64_t received = precondition_received(x);
    /* Whatever the second reading was, the change lies between zero and that of the first reading. */
    int64_t first_change = dated_count_total(&c, precondition_sold(x)) - received;
    if (stored.result == RESULT_STALE_VERSION || stored.result == RESULT_INSUFFICIENT_STOCK) {
        counted(x, &c, &stored);
    } else if (stored.amount >= MIN(first_change, 0) && stored.amount <= MAX(first_change, 0)) {
        dated_count_set_total(&c, received + stored.amount);
        upstream_submit_how(x, &c, UPSTREAM_ALL, replayed);
    } else {
        replay_undated(x);
    }
}

static void counted_between(struct exchange *x, const struct command *c, const struct reply *r)
{
    char scope[SCOPE_SIZE_MAX + 1];
    char key[KEY_SIZE_MAX + 1];
    if (respond_unless_reused(x, c, r)) {
        return;
    }
    (void)str_copy(scope, sizeof scope, c->scope);
    (void)str_copy(key, sizeof key, c->key);
    Holdfast__GetPlaced get = HOLDFAST__GET_PLACED__INIT;
    get.scope = scope;
    get.key = key;
    get.of_count = true;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_PLACED, &get, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  take_stored_answer);
}

static void take_second_reading(struct exchange *x, const Holdfast__Response *r)
{
    const Holdfast__Sku *sku = r->skus->items[0];
    struct command c = make_command(x);
    int64_t sold_before = precondition_sold(x);
    int64_t sold_most = MAX(sold_before, sku->sold);
    bool is_current = x->expected_version == command_if_stock(sku->version, sku->received);
    if (is_current && sku->n_parts == 0 && c.stock_count.unshipped > sold_most) {
        refuse_unshipped(x, sold_most);
        return;
    }
    /* A retry must start from the ETag's total, because the first request has changed the SKU's. */
    int64_t received = precondition_received(x);
    dated_count_set_total(&c, dated_count_nearest_total(&c, sold_before, sku->sold, received));
    upstream_submit_how(x, &c, UPSTREAM_ALL, counted_between);
}

/* ---- all counts ---- */

static void date_count(struct exchange *x)
{
    struct command c = make_command(x);
    if (c.stock_count.counted < 0) {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "The count is lower than the %" PRId64
                 " units that are held back for lost orders. Set `unshipped` to the number of sold "
                 "units that are still on the shelf.",
                 x->count.deducted);
        problem_send(x, PROBLEM_INSUFFICIENT_STOCK, NULL, x->refusal_memory);
        return;
    }
    if (x->count.sold < 0 && x->count.unshipped >= 0 && precondition_sold(x) >= 0) {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SKU, UPSTREAM_NEWEST, take_second_reading);
        return;
    }
    if (x->count.sold >= 0 && !dated_count_set_sold(&c, x->count.sold)) {
        refuse_unshipped(x, x->count.sold);
        return;
    }
    upstream_submit_how(x, &c, UPSTREAM_ALL, counted);
}

static void read_ledger(struct exchange *x, const char *cursor);

static void take_ledger_page(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_there(r)) {
        if (held_back_add_page(&x->count.held, r)) {
            read_ledger(x, r->next_cursor);
        } else {
            date_count(x);
        }
    } else if (r != NULL && (held_back_has_no_ledger(r->status) ||
                             (r->archive_away && x->count.unshipped >= 0))) {
        x->count.held = (struct held_back){0};
        date_count(x);
    } else {
        (void)upstream_found(x, r);
    }
}

static void read_ledger(struct exchange *x, const char *cursor)
{
    Holdfast__ListStockChanges list = HOLDFAST__LIST_STOCK_CHANGES__INIT;
    list.sku = (char *)(uintptr_t)x->params[0].ptr;
    list.cursor = (char *)(uintptr_t)cursor;
    list.limit = HELD_BACK_PAGE_ITEMS;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, &list,
                  UPSTREAM_NEWEST | UPSTREAM_ALL, take_ledger_page);
}

/* Only a restored cluster can have units that are held back for lost orders. */
static void take_leader_status(struct exchange *x, const Holdfast__Response *r)
{
    if (held_back_is_possible(r->node_status)) {
        read_ledger(x, "");
    } else {
        date_count(x);
    }
}

void stock_count_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    Holdfast__NodeStatus status = HOLDFAST__NODE_STATUS__INIT;
    memset(&x->count, 0, sizeof x->count);
    x->count.unshipped = -1;
    x->count.sold = -1;
    json_read_int(&f, "counted", true, 0, STOCK_MAX, &x->count.counted);
    json_read_int(&f, "unshipped", false, 0, STOCK_MAX, &x->count.unshipped);
    json_read_int(&f, "sold", false, 0, STOCK_MAX, &x->count.sold);
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &x->count.reason);
    if (body_is_good(x, &f)) {
        upstream_read(x, HOLDFAST__REQUEST__BODY_NODE_STATUS, &status, UPSTREAM_NEWEST,
                      take_leader_status);
    }
}
