/* Stock counts: reads the held-back units (withheld.h), dates the count (dated_count.h), and submits it.
 *
 * A count of the units on hand is submitted as it is, because the engine knows both the shipped and the withheld units. In the
 * older forms, `sold` dates a count exactly. Without it, an ETag dates it approximately (stock_count_etag.c). A count with
 * neither is not dated. */
#include "gateway/api/handlers/handlers.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/precondition.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/dated_count.h"

static void check_on_hand_is_alone(struct json_fields *f)
{
    static const char *const older[] = {"counted", "unshipped", "sold"};
    for (size_t i = 0; i < ARRAY_COUNT(older); i++) {
        const json_t *value = json_object_get(f->object, older[i]);
        if (value != NULL && !json_is_null(value)) {
            json_fault_set(f->fault, f->path, older[i],
                           "A count with `on_hand` cannot have `counted`, `unshipped` or `sold`.");
        }
    }
}

struct stock_count stock_count_read(struct json_fields *f, struct str sku)
{
    struct stock_count count = {.sku = sku, .unshipped = -1, .sold = -1};
    count.is_on_hand = json_read_int(f, "on_hand", false, 0, STOCK_MAX, &count.counted);
    if (count.is_on_hand) {
        check_on_hand_is_alone(f);
    }
    json_read_int(f, "counted", !count.is_on_hand, 0, STOCK_MAX, &count.counted);
    json_read_int(f, "unshipped", false, 0, STOCK_MAX, &count.unshipped);
    json_read_int(f, "sold", false, 0, STOCK_MAX, &count.sold);
    /* A version that the caller failed to read must not turn the check off. */
    if (json_is_null(json_object_get(f->object, "stock_version"))) {
        json_fault_set(f->fault, f->path, "stock_version",
                       "This field must be an integer, or omitted.");
    }
    json_read_int(f, "stock_version", false, 1, INT64_MAX, &count.stock_version);
    json_read_text(f, "reason", false, REASON_SIZE_MAX, &count.reason);
    return count;
}

bool stock_count_needs_withheld(const struct stock_count *count)
{
    if (count->is_on_hand) {
        return false;
    }
    return count->unshipped < 0 || (count->sold >= 0 && count->unshipped > count->sold);
}

struct command stock_count_undated(const struct stock_count *count)
{
    struct command c = {.kind = COMMAND_STOCK_COUNT,
                        .stock_count = {.sku = count->sku,
                                        .reason = count->reason,
                                        .counted = count->counted,
                                        .unshipped = count->unshipped,
                                        .is_on_hand = count->is_on_hand,
                                        .stock_version = (uint64_t)count->stock_version}};
    (void)withheld_deduct(count->withheld, &c.stock_count.counted, &c.stock_count.unshipped);
    return c;
}

static void explain_unshipped(const struct stock_count *count, int64_t sold,
                              char detail[static STOCK_COUNT_DETAIL_SIZE])
{
    snprintf(detail, STOCK_COUNT_DETAIL_SIZE,
             "Only %" PRId64
             " units of this SKU are sold, and `unshipped` cannot exceed that number.",
             sold + count->withheld);
}

enum problem stock_count_prepare(const struct stock_count *count, struct command *c,
                                 char detail[static STOCK_COUNT_DETAIL_SIZE])
{
    *c = stock_count_undated(count);
    if (c->stock_count.counted < 0) {
        snprintf(detail, STOCK_COUNT_DETAIL_SIZE,
                 "The count is lower than the %" PRId64
                 " units that are held back for lost orders. Set `unshipped` to the number of sold "
                 "units that are still on the shelf.",
                 count->counted - c->stock_count.counted);
        return PROBLEM_INSUFFICIENT_STOCK;
    }
    if (count->sold >= 0 && !dated_count_set_sold(c, count->sold)) {
        explain_unshipped(count, count->sold, detail);
        return PROBLEM_INVALID_REQUEST;
    }
    if (c->stock_count.counted > STOCK_MAX) {
        snprintf(detail, STOCK_COUNT_DETAIL_SIZE,
                 "`counted + sold - unshipped` must be at most %" PRId64 ".", (int64_t)STOCK_MAX);
        return PROBLEM_INSUFFICIENT_STOCK;
    }
    return PROBLEM_NONE;
}

/* ---- POST /v1/skus/{sku}/count ---- */

void stock_count_refuse_unshipped(struct exchange *x, int64_t sold)
{
    explain_unshipped(&x->count, sold, x->refusal_memory);
    problem_send(x, PROBLEM_INVALID_REQUEST, "unshipped", x->refusal_memory);
}

void stock_count_respond(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && r->result == RESULT_INVALID) {
        stock_count_refuse_unshipped(x, r->sold);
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
    if (x->count.is_on_hand) {
        json_put(&w, "missing", int, r->missing_units);
    }
    if (x->count.withheld > 0) {
        json_put(&w, "held_back", int, x->count.withheld);
    }
    response_location(x, "/v1/skus/{sku}/changes", x->params[0], (struct str){"", 0});
    body_send(x, &w, 201);
}

static void date_count(struct exchange *x)
{
    struct command c;
    enum problem problem = stock_count_prepare(&x->count, &c, x->refusal_memory);
    if (problem != PROBLEM_NONE) {
        problem_send(x, problem, problem == PROBLEM_INVALID_REQUEST ? "unshipped" : NULL,
                     x->refusal_memory);
    } else if (x->count.sold < 0 && x->count.unshipped >= 0 && precondition_sold(x) >= 0) {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SKU, UPSTREAM_NEWEST,
                     stock_count_submit_by_etag);
    } else {
        upstream_submit_how(x, &c, UPSTREAM_ALL, stock_count_respond);
    }
}

static void take_withheld(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_there(r)) {
        x->count.withheld = withheld_of_sku(r->skus->items[0]);
        date_count(x);
    } else if (upstream_is_absent(r)) {
        date_count(x); /* The cluster refuses the count, and stores that under its key. */
    } else {
        (void)upstream_found(x, r);
    }
}

static void take_leader_status(struct exchange *x, const Holdfast__Response *r)
{
    enum withheld_source source = withheld_source_of(r->node_status);
    if (source == WITHHELD_IN_SKU) {
        upstream_get(x, HOLDFAST__REQUEST__BODY_GET_SKU, UPSTREAM_NEWEST | UPSTREAM_ALL,
                     take_withheld);
    } else if (source == WITHHELD_NONE || !stock_count_needs_withheld(&x->count)) {
        date_count(x);
    } else {
        problem_send_retry(x, PROBLEM_ARCHIVE_AWAY, STOCK_COUNT_WITHHELD_UNKNOWN, PROBLEM_RETRY_MS);
    }
}

void stock_count_post(struct exchange *x)
{
    struct json_fields f = body_read(x);
    Holdfast__NodeStatus status = HOLDFAST__NODE_STATUS__INIT;
    x->count = stock_count_read(&f, x->params[0]);
    if (!body_is_good(x, &f)) {
        return;
    }
    if (x->count.is_on_hand) {
        date_count(x);
    } else {
        upstream_read(x, HOLDFAST__REQUEST__BODY_NODE_STATUS, &status, UPSTREAM_NEWEST,
                      take_leader_status);
    }
}
