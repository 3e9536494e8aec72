/* order prune: deletes old orders from PostgreSQL.
 *
 * What it owns: the order of the steps, by which no order is deleted that the cluster may still change
 * (docs/internals/design/postgresql.md). The rows are deleted by functions of the schema
 * (storage/postgres/schema/functions/prune.sql), a batch in each transaction.
 *
 * Happy path: which orders are old enough, and how many can go → the cluster no longer recalls orders of
 * that time → which of them it still has in memory → all others are deleted, shard by shard.
 *
 * No order of a pruned period can be changed, even if its rows remain. In a shop that records shipments, the period
 * therefore ends before the oldest paid order with unshipped units.
 *
 * Failure modes: interrupted at any point, the next run does what is left. Until then orders that are not
 * deleted yet can be read, but no longer changed.
 *
 * Each batch adds its units and revenue to totals per shard, so the audit remains exact. Hiding
 * rows and waiting would not be safe, because a standby or a recall can be delayed for any
 * length of time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/config/options.h"
#include "proto/command/command.h"
#include "proto/record/order_id.h"
#include "tools/ctl/postgres/prune.h"

#define DAY_MS            86400000
#define AGE_MARGIN_MS     600000 /* the time that advice allows between two commands */
#define BATCH_ORDERS      5000
#define BATCH_ORDERS_TEXT "5000"

struct pruning {
    struct ctl *ctl;
    struct ctl_servers servers; /* each has some of the shards */
    char cluster[CTL_CLUSTER_SIZE], moment[PRUNE_MOMENT_SIZE];
    uint64_t before_index; /* only orders that were placed before this log index */
    uint64_t *held;        /* those of them that are in memory, by shard and id */
    size_t held_count, held_max;
    json_int_t orders, stay, to_return; /* counted so far */
    json_int_t unshipped;               /* orders that are old enough, and end the period early */
};

/* ---- orders in memory ---- */

static int by_shard_and_id(const void *x, const void *y)
{
    uint64_t a = *(const uint64_t *)x, b = *(const uint64_t *)y;
    uint32_t p = order_id_shard(a), q = order_id_shard(b);
    return p != q ? (p < q ? -1 : 1) : a < b ? -1 : a > b ? 1 : 0;
}

static void hold(struct pruning *p, uint64_t id)
{
    if (p->held_count == p->held_max) {
        p->held_max = p->held_max == 0 ? CTL_PAGE_ITEMS : 2 * p->held_max;
        p->held = check_realloc(p->held, p->held_max * sizeof p->held[0]);
    }
    p->held[p->held_count++] = id;
}

static enum ctl_exit read_held(struct pruning *p)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {.question = {HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list,
                                           CLIENT_TARGET_LEADER, .redacted = true}};
    list.before_order = order_id_make(p->before_index, 0, 0);
    p->held_count = 0;
    while (ctl_next_page(p->ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            hold(p, ((const Holdfast__Order *)pages.items[i])->id);
        }
    }
    if (p->held_count > 0) {
        qsort(p->held, p->held_count, sizeof p->held[0], by_shard_and_id);
    }
    return pages.rv;
}

/* The next orders of the shard that are in memory, as an array. Returns up to which id these are all. */
static uint64_t put_held(const struct pruning *p, uint32_t shard, uint64_t after, size_t *at,
                         struct text *array)
{
    size_t count = 0;
    while (*at < p->held_count &&
           (order_id_shard(p->held[*at]) < shard ||
            (order_id_shard(p->held[*at]) == shard && p->held[*at] <= after))) {
        ++*at;
    }
    text_clear(array);
    text_append(array, "{", 1);
    for (size_t i = *at; i < p->held_count && order_id_shard(p->held[i]) == shard; i++) {
        if (count++ == BATCH_ORDERS) {
            text_append(array, "}", 1);
            return p->held[i - 1];
        }
        text_appendf(array, "%s%" PRIu64, count > 1 ? "," : "", p->held[i]);
    }
    text_append(array, "}", 1);
    return order_id_make(p->before_index, 0, 0) - 1;
}

/* ---- orders in PostgreSQL ---- */

static json_int_t integer(const json_t *record, const char *name)
{
    return json_integer_value(json_object_get(record, name));
}

static enum ctl_exit prune_shard(struct pruning *p, PGconn *c, uint32_t shard, bool dry)
{
    struct text array = TEXT_INIT;
    uint64_t after = 0, end = order_id_make(p->before_index, 0, 0) - 1;
    size_t held_at = 0;
    enum ctl_exit rv = CTL_OK;
    while (rv == CTL_OK && after < end) {
        char shard_text[12], after_text[24], up_to_text[24];
        uint64_t up_to = put_held(p, shard, after, &held_at, &array);
        snprintf(shard_text, sizeof shard_text, "%u", shard);
        snprintf(after_text, sizeof after_text, "%" PRIu64, after);
        snprintf(up_to_text, sizeof up_to_text, "%" PRIu64, up_to);
        const char *const values[] = {p->cluster,
                                      shard_text,
                                      after_text,
                                      up_to_text,
                                      p->moment,
                                      text_cstring(&array),
                                      dry ? "true" : "false"};
        json_t *batch;
        rv = prune_run(p->ctl, c,
                       "SELECT * FROM holdfast.prune_orders($1::uuid, $2, $3, $4, $5, "
                       "$6::bigint[], " BATCH_ORDERS_TEXT ", $7)",
                       values, ARRAY_COUNT(values), dry, &batch);
        if (rv == CTL_OK) {
            const json_t *last = json_object_get(batch, "last_id");
            p->orders += integer(batch, "orders");
            p->stay += integer(batch, "stay");
            p->to_return += integer(batch, "to_return");
            after = json_is_integer(last) ? (uint64_t)json_integer_value(last) : up_to;
            json_decref(batch);
        }
    }
    text_close(&array);
    return rv;
}

static enum ctl_exit prune_server(struct pruning *p, PGconn *c, bool dry)
{
    json_t *record;
    enum ctl_exit rv = prune_run(p->ctl, c,
                                 "SELECT coalesce(json_agg(shard ORDER BY shard), '[]') AS shards "
                                 "FROM holdfast.watermark",
                                 NULL, 0, true, &record);
    if (rv != CTL_OK) {
        return rv;
    }
    const json_t *shards = json_object_get(record, "shards");
    for (size_t i = 0; rv == CTL_OK && i < json_array_size(shards); i++) {
        rv = prune_shard(p, c, (uint32_t)json_integer_value(json_array_get(shards, i)), dry);
    }
    json_decref(record);
    return rv;
}

static enum ctl_exit prune_servers(struct pruning *p, bool dry)
{
    enum ctl_exit rv = CTL_OK;
    p->orders = p->stay = p->to_return = 0;
    for (size_t i = 0; rv == CTL_OK && i < p->servers.known.count; i++) {
        rv = prune_server(p, p->servers.connections[i], dry);
    }
    if (rv != CTL_OK && !dry && p->orders > 0) {
        ctl_say("%lld orders were deleted before the error; run the same command again to continue",
                (long long)p->orders);
    }
    return rv;
}

/* Up to where orders are old enough. *held_by_outbox: more are, but their events are still there. */
static enum ctl_exit find_bound(struct pruning *p, bool *held_by_outbox)
{
    const char *const values[] = {p->moment};
    enum ctl_exit rv = CTL_OK;
    *held_by_outbox = false;
    for (size_t i = 0; rv == CTL_OK && i < p->servers.known.count; i++) {
        json_t *bound;
        rv = prune_run(p->ctl, p->servers.connections[i],
                       "SELECT * FROM holdfast.prunable_orders($1)", values, ARRAY_COUNT(values),
                       true, &bound);
        if (rv == CTL_OK) {
            uint64_t before = (uint64_t)integer(bound, "before_index");
            p->before_index = before > p->before_index ? before : p->before_index;
            *held_by_outbox =
                *held_by_outbox || json_is_true(json_object_get(bound, "held_by_outbox"));
            json_decref(bound);
        }
    }
    return rv;
}

/* ---- unshipped orders ---- */

/* An order from an exchange needs the order that has its payment, so it is as old as that one. */
#define UNSHIPPED_SQL                                                                              \
    "SELECT count(*) AS orders, min(least(o.id, o.paid_with)) AS oldest FROM holdfast.orders o"    \
    " WHERE o.status = 'paid' AND NOT o.rehearsal AND least(o.id, o.paid_with) BETWEEN $1 AND $2"  \
    " AND EXISTS (SELECT FROM holdfast.order_lines l WHERE l.order_id = o.id"                      \
    "  AND l.shard = o.shard AND l.quantity > l.refunded + l.shipped)"

static enum ctl_exit find_shipments(struct pruning *p, bool *has_shipments)
{
    enum ctl_exit rv = CTL_OK;
    *has_shipments = false;
    for (size_t i = 0; rv == CTL_OK && !*has_shipments && i < p->servers.known.count; i++) {
        json_t *record = nullptr;
        rv = prune_run(p->ctl, p->servers.connections[i],
                       "SELECT EXISTS (SELECT FROM holdfast.shipments) AS found", nullptr, 0, true,
                       &record);
        *has_shipments = json_is_true(json_object_get(record, "found"));
        json_decref(record);
    }
    return rv;
}

/* Lowers p->before_index to the oldest unshipped order. One from a period that was pruned earlier can never be shipped, so it
 * does not count. */
static enum ctl_exit keep_unshipped(struct pruning *p)
{
    Holdfast__Response *response;
    bool has_shipments;
    enum ctl_exit rv = find_shipments(p, &has_shipments);
    if (rv != CTL_OK || !has_shipments) {
        return rv;
    }
    rv = ctl_read_status(p->ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    char first[24], last[24];
    const char *const values[] = {first, last};
    snprintf(first, sizeof first, "%" PRIu64,
             order_id_make(response->node_status->pruned_before, 0, 0));
    snprintf(last, sizeof last, "%" PRIu64, order_id_make(p->before_index, 0, 0) - 1);
    ctl_free(response);
    for (size_t i = 0; rv == CTL_OK && i < p->servers.known.count; i++) {
        json_t *found = nullptr;
        rv = prune_run(p->ctl, p->servers.connections[i], UNSHIPPED_SQL, values,
                       ARRAY_COUNT(values), true, &found);
        if (integer(found, "orders") > 0) {
            p->unshipped += integer(found, "orders");
            p->before_index =
                MIN(p->before_index, order_id_index((uint64_t)integer(found, "oldest")));
        }
        json_decref(found);
    }
    return rv;
}

static void explain_unshipped(const struct pruning *p)
{
    ctl_say("kept %zu paid %s with unshipped units, and every order after the oldest of them, "
            "because no order of a pruned period can be shipped or refunded",
            COUNTED((size_t)p->unshipped, "order"));
    ctl_hint(
        "holdfastctl order list --unshipped --all, and ship or refund the oldest; if they have "
        "left the warehouse, holdfastctl order ship --paid-before TIME");
}

/* ---- the command ---- */

static enum ctl_exit confirm(struct pruning *p)
{
    return ctl_confirm(p->ctl, "orders",
                       "%lld orders from before %s will be deleted permanently and %lld will be "
                       "kept; no order from that period can be changed afterwards",
                       (long long)p->orders, p->moment, (long long)p->stay);
}

/* From then on no order of that time comes back into memory. */
static enum ctl_exit stop_recalls(struct pruning *p)
{
    struct command c = {.kind = COMMAND_ORDERS_PRUNE,
                        .orders_prune = {.before_index = p->before_index}};
    return ctl_submit(p->ctl, &c, NULL);
}

static void print(struct pruning *p, bool dry)
{
    ctl_print(p->ctl, "orders, older_than, stay, to_return=AWAITING REFUND, pruned, unshipped",
              json_pack("{s:I, s:s, s:I, s:I, s:b, s:I}", "orders", p->orders, "older_than",
                        p->moment, "stay", p->stay, "to_return", p->to_return, "pruned", !dry,
                        "unshipped", p->unshipped));
}

/* With the same age for both, the orders of the seconds between the two commands would be held back each time. */
static void hint_outbox(const struct pruning *p)
{
    const struct ctl_value *given = ctl_value(p->ctl, "older-than");
    uint64_t outbox_ms = given->u64 > 2 * DAY_MS ? given->u64 - DAY_MS : given->u64 / 2;
    outbox_ms = MAX(outbox_ms, given->parameter->min); /* both commands have the same minimum */
    char outbox_age[OPTION_NUMBER_SIZE];
    option_format_number(OPTION_DURATION, outbox_ms, outbox_age);
    if (given->u64 >= outbox_ms + AGE_MARGIN_MS) {
        ctl_hint("holdfastctl outbox prune --older-than %s, then this command again", outbox_age);
        return;
    }
    char order_age[OPTION_NUMBER_SIZE];
    option_format_number(OPTION_DURATION, outbox_ms + AGE_MARGIN_MS, order_age);
    ctl_hint("holdfastctl outbox prune --older-than %s, then this command with --older-than %s",
             outbox_age, order_age);
}

/* Counts the orders of the period whose imported shipment is still in the outbox. */
static enum ctl_exit count_imported(struct pruning *p, PGconn *c, json_int_t *orders)
{
    char end[24];
    const char *const values[] = {end};
    json_t *found = NULL;
    snprintf(end, sizeof end, "%" PRIu64, order_id_make(p->before_index, 0, 0));
    enum ctl_exit rv =
        prune_run(p->ctl, c,
                  "SELECT count(DISTINCT order_id) AS orders FROM holdfast.shipments"
                  " WHERE order_id < $1 AND cause = 'import' AND log_index >="
                  " (SELECT x.log_index FROM holdfast.outbox x ORDER BY x.sequence LIMIT 1)",
                  values, ARRAY_COUNT(values), true, &found);
    *orders += integer(found, "orders");
    json_decref(found);
    return rv;
}

static enum ctl_exit warn_of_imported(struct pruning *p)
{
    json_int_t orders = 0;
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && p->stay > 0 && i < p->servers.known.count; i++) {
        rv = count_imported(p, p->servers.connections[i], &orders);
    }
    if (rv == CTL_OK && orders > 0) {
        ctl_say(
            "warning: the events of imported shipments are still in the outbox, which keeps %zu %s "
            "from that period",
            COUNTED((size_t)orders, "order"));
        ctl_hint("holdfastctl outbox prune with an age that includes the import, once no backup is "
                 "older than that");
    }
    return rv;
}

static enum ctl_exit prune(struct pruning *p, bool dry)
{
    bool held_by_outbox = false;
    enum ctl_exit rv = find_bound(p, &held_by_outbox);
    if (rv == CTL_OK && p->before_index > 0) {
        rv = keep_unshipped(p);
        rv = rv == CTL_OK ? read_held(p) : rv;
        rv = rv == CTL_OK ? prune_servers(p, true) : rv;
    }
    if (rv == CTL_OK && !dry && p->orders > 0) {
        rv = confirm(p);
        rv = rv == CTL_OK ? stop_recalls(p) : rv;
        rv = rv == CTL_OK ? read_held(p) : rv; /* some may have come back since the first time */
        rv = rv == CTL_OK ? prune_servers(p, false) : rv;
    }
    if (rv != CTL_OK) {
        return rv;
    }
    print(p, dry);
    if (p->unshipped > 0) {
        explain_unshipped(p);
        return CTL_FAILURE;
    }
    if (held_by_outbox) {
        ctl_say("more orders are old enough, but they are kept because their events are still in "
                "the outbox");
        hint_outbox(p);
        return CTL_FAILURE;
    }
    return warn_of_imported(p);
}

enum ctl_exit order_prune(struct ctl *ctl)
{
    struct pruning p = {.ctl = ctl};
    enum ctl_exit rv = prune_begin(ctl, NULL, NULL, &p.servers, p.moment);
    rv = rv == CTL_OK ? ctl_read_cluster(ctl, p.cluster) : rv;
    rv = rv == CTL_OK ? prune(&p, ctl_given(ctl, "dry-run")) : rv;
    servers_release(&p.servers);
    free(p.held);
    return rv;
}
