/* Counts that only an ETag dates: they were taken between the reading in the ETag and a second reading.
 *
 * The second reading can differ in a retry, whose command then gets IDEMPOTENCY_KEY_REUSED. The gateway then submits the
 * totals that the first request may have had. The cluster replays the right one and refuses the others. They come from:
 *
 *     the stored response   It has the change that the first request made, or was refused for.
 *     the SKU               It still has that total unless its stock was changed again.
 *     the ledger            It needs PostgreSQL, and also has the sold units at the time of each count.
 *
 * A total is tried only if this count could have led to it, so another count under the same key is still refused. The
 * exception is an unreadable ledger, after sales since the ETag: unknown refunds could then explain another count. */
#include "gateway/api/handlers/stock_count.h"

#include <sys/param.h>

#include "gateway/api/request/precondition.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/dated_count.h"
#include "proto/recovery/held_back.h"

#define LEDGER_ENTRIES 500 /* the newest ones, in which a retry looks for its count */

static void try_next_total(struct exchange *x);

static void add_total(struct stock_retry *retry, int64_t total)
{
    for (unsigned i = 0; i < retry->totals_count; i++) {
        if (retry->totals[i] == total) {
            return;
        }
    }
    if (retry->totals_count < STOCK_RETRY_TOTALS_MAX) {
        retry->totals[retry->totals_count++] = total;
    }
}

/* Adds a total if the count implies it for some number between the ETag's sold units and `sold`. */
static void add_if_possible(struct exchange *x, int64_t total, int64_t sold)
{
    struct command c = stock_count_undated(&x->count);
    if (dated_count_nearest_total(&c, precondition_sold(x), sold, total) == total) {
        add_total(&x->count_retry, total);
    }
}

/* Later orders and refunds can hide what the first request has read. It is taken to be at least `sold_least`. A reading above
 * the ETag's only moved the change towards zero. */
static void add_stored_for_any_reading(struct exchange *x, int64_t sold_least)
{
    struct command c = stock_count_undated(&x->count);
    int64_t received = precondition_received(x);
    int64_t least = MIN(dated_count_total(&c, sold_least), received);
    int64_t most = MAX(dated_count_total(&c, precondition_sold(x)), received);
    int64_t total = x->count_retry.stored_total;
    if (total >= 0 && total >= least && total <= most) {
        add_total(&x->count_retry, total);
    }
}

static void add_from_entry(struct exchange *x, const Holdfast__StockChange *entry)
{
    if (entry->kind != STOCK_COUNT) {
        return;
    }
    struct command c = stock_count_undated(&x->count);
    bool follows_etag = entry->received - entry->change == precondition_received(x);
    /* The second case also finds the count if the caller got a new ETag for the retry. */
    if (follows_etag || entry->received == dated_count_total(&c, entry->sold)) {
        add_if_possible(x, entry->received, entry->sold);
    }
}

static void add_from_ledger(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_there(r)) {
        for (size_t i = 0; i < r->stock_changes->n_items; i++) {
            add_from_entry(x, r->stock_changes->items[i]);
        }
    } else if (r == NULL || !(r->archive_away || held_back_has_no_ledger(r->status))) {
        (void)upstream_found(x, r);
        return;
    } else if (x->count_retry.sold_now != precondition_sold(x)) {
        add_stored_for_any_reading(x, 0);
    }
    try_next_total(x);
}

/* Responds, unless the key belongs to another command. Then it prepares the next attempt. */
static bool respond_unless_reused(struct exchange *x, const struct command *c,
                                  const struct reply *r)
{
    if (r != NULL && r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        x->if_version = c->if_version;
        return false;
    }
    stock_count_respond(x, c, r);
    return true;
}

static void tried_total(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (!respond_unless_reused(x, c, r)) {
        try_next_total(x);
    }
}

static void try_next_total(struct exchange *x)
{
    struct stock_retry *retry = &x->count_retry;
    if (retry->totals_tried < retry->totals_count) {
        struct command c = stock_count_undated(&x->count);
        dated_count_set_total(&c, retry->totals[retry->totals_tried++]);
        upstream_submit_how(x, &c, UPSTREAM_ALL, tried_total);
    } else if (!retry->has_read_ledger) {
        Holdfast__ListStockChanges list = HOLDFAST__LIST_STOCK_CHANGES__INIT;
        list.sku = (char *)(uintptr_t)x->count.sku.ptr;
        list.limit = LEDGER_ENTRIES;
        retry->has_read_ledger = true;
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, &list,
                      UPSTREAM_NEWEST | UPSTREAM_ALL, add_from_ledger);
    } else {
        problem_send_reply(x, &(struct reply){.result = RESULT_IDEMPOTENCY_KEY_REUSED});
    }
}

/* The key is known to the cluster. r has its stored response, if that is a count's. */
static void begin_retry(struct exchange *x, const Holdfast__Response *r)
{
    struct stock_retry *retry = &x->count_retry;
    struct reply stored;
    if (!upstream_is_absent(r) && !upstream_found(x, r)) {
        return;
    }
    if (upstream_is_there(r) && reply_decode(&stored, r->placed.data, r->placed.len) == 0) {
        if (stored.result == RESULT_STALE_VERSION) {
            struct command c = stock_count_undated(&x->count);
            stock_count_respond(x, &c, &stored);
            return;
        }
        if (stored.result == RESULT_INSUFFICIENT_STOCK) { /* The ledger has no refusals. */
            retry->stored_total = precondition_received(x) - stored.amount;
            add_stored_for_any_reading(x, MIN(precondition_sold(x), retry->sold_now));
        } else if (stored.result == RESULT_OK) {
            retry->stored_total = precondition_received(x) + stored.amount;
            add_if_possible(x, retry->stored_total, retry->sold_now);
        }
    }
    add_if_possible(x, retry->received_now, retry->sold_now);
    try_next_total(x);
}

static void read_stored_response(struct exchange *x, exchange_response_cb done)
{
    char scope[SCOPE_SIZE_MAX + 1];
    char key[KEY_SIZE_MAX + 1];
    (void)str_copy(scope, sizeof scope, x->scope);
    (void)str_copy(key, sizeof key, x->key);
    Holdfast__GetPlaced get = HOLDFAST__GET_PLACED__INIT;
    get.scope = scope;
    get.key = key;
    get.of_count = true;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_PLACED, &get, UPSTREAM_NEWEST | UPSTREAM_ALL,
                  done);
}

static void submitted(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (!respond_unless_reused(x, c, r)) {
        read_stored_response(x, begin_retry);
    }
}

/* The count has too many unshipped units now, but it may have been accepted before a refund. */
static void refuse_unless_retry(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_absent(r)) {
        stock_count_refuse_unshipped(x, MAX(precondition_sold(x), x->count_retry.sold_now));
    } else {
        begin_retry(x, r);
    }
}

void stock_count_submit_by_etag(struct exchange *x, const Holdfast__Response *reading)
{
    const Holdfast__Sku *sku = reading->skus->items[0];
    struct command c = stock_count_undated(&x->count);
    int64_t sold_before = precondition_sold(x);
    /* If refunds have lowered `sold`, only the later reading counts: the earlier one could hide a loss. */
    int64_t sold_least = MIN(sold_before, sku->sold);
    /* A retry must start from the ETag's total, because the first request has changed the SKU's. */
    int64_t total = dated_count_nearest_total(&c, sold_least, sku->sold, precondition_received(x));
    if (sku->n_parts > 0 || total > STOCK_MAX) { /* The cluster refuses it. */
        upstream_submit_how(x, &c, UPSTREAM_ALL, stock_count_respond);
        return;
    }
    x->count_retry = (struct stock_retry){
        .sold_now = sku->sold, .received_now = sku->received, .stored_total = -1};
    bool is_current = x->expected_version == command_if_stock(sku->version, sku->received);
    if (is_current && c.stock_count.unshipped > MAX(sold_before, sku->sold)) {
        read_stored_response(x, refuse_unless_retry);
        return;
    }
    dated_count_set_total(&c, total);
    upstream_submit_how(x, &c, UPSTREAM_ALL, submitted);
}
