/* Stock as a warehouse knows it: counts of the shelf, and write-offs with the orders that they hit. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

/* The units have changed: the newest entry of the ledger says how. */
static void answer_changed(struct exchange *x)
{
    response_location(x, "/v1/skus/{sku}/changes", x->params[0], (struct str){"", 0});
    response_send(x, 201);
}

/* ---- counts ---- */

static void counted(struct exchange *x, const struct command *c, const struct reply *r)
{
    /* Of what a count can be refused for as such, only this is not seen here. */
    if (r != NULL && r->result == RESULT_INVALID) {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "Only %" PRId64
                 " units of this SKU are sold, and `unshipped` cannot exceed that number.",
                 r->sold + x->count.deducted);
        problem_send(x, PROBLEM_INVALID_REQUEST, "unshipped", x->refusal_memory);
        return;
    }
    if (!upstream_succeeded(x, c, r)) {
        return;
    }
    struct json_writer w = body_begin(x);
    json_put(&w, "sku", text, c->stock_count.sku);
    json_put(&w, "counted", int, x->count.counted);
    json_put(&w, "change", int, r->amount);
    json_put(&w, "reason", text, c->stock_count.reason);
    if (held_back_units(&x->count.held) > 0) {
        json_put(&w, "held_back", int, held_back_units(&x->count.held));
    }
    json_object_end(&w);
    answer_changed(x);
}

static void submit_count(struct exchange *x)
{
    struct command c = {.kind = COMMAND_STOCK_COUNT,
                        .stock_count = {.sku = x->params[0],
                                        .reason = x->count.reason,
                                        .counted = x->count.counted,
                                        .unshipped = x->count.unshipped}};
    x->count.deducted =
        held_back_deduct(&x->count.held, &c.stock_count.counted, &c.stock_count.unshipped);
    if (c.stock_count.counted < 0) {
        snprintf(x->refusal_memory, sizeof x->refusal_memory,
                 "The count is lower than the %" PRId64
                 " units that are held back for lost orders. Set `unshipped` to the number of sold "
                 "units that are still on the shelf.",
                 x->count.deducted);
        problem_send(x, PROBLEM_INSUFFICIENT_STOCK, NULL, x->refusal_memory);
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
            submit_count(x);
        }
    } else if (r != NULL && (held_back_has_no_ledger(r->status) ||
                             (r->archive_away && x->count.unshipped >= 0))) {
        x->count.held = (struct held_back){0};
        submit_count(x);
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
        submit_count(x);
    }
}

void stock_count_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    Holdfast__NodeStatus status = HOLDFAST__NODE_STATUS__INIT;
    memset(&x->count, 0, sizeof x->count);
    x->count.unshipped = -1;
    json_read_int(&f, "counted", true, 0, STOCK_MAX, &x->count.counted);
    json_read_int(&f, "unshipped", false, 0, STOCK_MAX, &x->count.unshipped);
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &x->count.reason);
    if (body_is_good(x, &f)) {
        upstream_read(x, HOLDFAST__REQUEST__BODY_NODE_STATUS, &status, UPSTREAM_NEWEST,
                      take_leader_status);
    }
}

/* ---- write-offs ---- */

/* The answer goes on behind what written_off has written. Without a list the units are written off all the same: it can
 * be asked for later. */
static void written_off_hits(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = {&x->http.body, true};
    bool there = upstream_is_there(r);
    if (there) {
        json_key(&w, STR_LITERAL("orders"));
        json_array_begin(&w);
        for (size_t i = 0; i < r->missing->n_items; i++) {
            json_record(&w, &record_missing_order, r->missing->items[i], 0);
        }
        json_array_end(&w);
    }
    json_put(&w, "more_orders", bool, !there || r->next_cursor[0] != '\0');
    json_object_end(&w);
    answer_changed(x);
}

static void written_off(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "sku", text, c->stock_write_off.sku);
    json_put(&w, "units", int, c->stock_write_off.units);
    json_put(&w, "reason", text, c->stock_write_off.reason);
    json_put(&w, "missing", int, r->amount);
    if (r->amount == 0) {
        json_object_end(&w);
        answer_changed(x);
        return;
    }
    Holdfast__ListMissing list = HOLDFAST__LIST_MISSING__INIT;
    list.sku = (char *)(uintptr_t)x->params[0].ptr;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_MISSING, &list, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  written_off_hits);
}

void stock_write_off_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_STOCK_WRITE_OFF};
    c.stock_write_off.sku = x->params[0];
    json_read_int(&f, "units", true, 1, STOCK_MAX, &c.stock_write_off.units);
    json_read_text(&f, "reason", false, REASON_SIZE_MAX, &c.stock_write_off.reason);
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, written_off);
    }
}
