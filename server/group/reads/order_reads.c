/* See order_reads.h.
 * Orders and lists of them; the histories are history_reads.c's, the audit log is audit_reads.c's.
 *
 * An order leaves memory only after all its events are in PostgreSQL, as the engine knows it at that
 * moment. So whatever this node's memory lacks, a database that has the events up to there can tell. */
#include "server/group/reads/order_reads.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "engine/views/holders.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"
#include "server/group/reads/order_read.h"
#include "server/group/reads/views.h"

#define ORDER_READS_ROUNDS_MAX 4       /* questions to PostgreSQL for one page */
#define ORDER_READS_SCANS_MAX  64      /* lists for which memory is looked through */
#define ORDER_READS_SCAN_MS    4000    /* for each of them */
#define ORDER_READS_SLICE_NS   1000000 /* of each tick, for all */
#define TOO_MANY_LISTS         "too many order listings are in progress"
#define STOPPING               "this node is stopping"

/* ---- requests that wait ---- */

struct order_read *order_read_create(struct order_reads *reads, struct requester *from,
                                     const Holdfast__Request *request)
{
    struct order_read *r = check_calloc(1, sizeof *r);
    *r = (struct order_read){.owner = reads,
                             .next = reads->first,
                             .requester = from,
                             .id = request->id,
                             .index = engine_index(reads->group->engine),
                             .time_ms = engine_time_ms(reads->group->engine)};
    if (r->next != NULL) {
        r->next->prev = r;
    }
    reads->first = r;
    requester_retain(from);
    return r;
}

void order_read_free(struct order_read *r)
{
    if (r->next != NULL) {
        r->next->prev = r->prev;
    }
    if (r->prev != NULL) {
        r->prev->next = r->next;
    } else {
        r->owner->first = r->next;
    }
    if (r->requester != NULL) {
        requester_release(r->requester);
    }
    r->owner->scans -= r->scan_ends_ms != 0;
    order_list_close(&r->list);
    history_free(r->history);
    missing_free(r->missing);
    free(r->audit);
    free(r);
}

void order_read_respond(struct order_read *r, Holdfast__Response *response)
{
    response->id = r->id;
    response->index = r->index;
    response->time_ms = r->time_ms;
    if (r->requester != NULL) {
        requester_respond(r->requester, response);
    }
}

void order_read_respond_away(struct order_read *r, const char *reason)
{
    char message[384];
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    snprintf(message, sizeof message,
             "PostgreSQL, which stores archived orders and the history of stock and sales, cannot "
             "be read: %s",
             reason);
    response.status = HOLDFAST__STATUS__STATUS_REFUSED;
    response.archive_away = true;
    response.retry_after_ms = ORDER_READS_RETRY_MS;
    response.message = message;
    order_read_respond(r, &response);
}

void order_read_refuse(struct order_read *r, Holdfast__Status status, const char *message)
{
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    response.status = status;
    response.message = (char *)(uintptr_t)message;
    order_read_respond(r, &response);
}

struct archive_skus order_reads_find_kits(struct order_reads *reads, struct str sku)
{
    size_t count =
        engine_find_kits(reads->group->engine, sku, reads->kits, ARRAY_COUNT(reads->kits));
    return (struct archive_skus){reads->kits, count != SIZE_MAX ? count : 0};
}

/* ---- one order ---- */

static void order_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    struct arena *arena = &r->owner->arena;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    if (answer->outcome == ARCHIVE_AWAY) {
        order_read_respond_away(r, answer->reason);
    } else if (answer->outcome == ARCHIVE_ABSENT) {
        response.status = HOLDFAST__STATUS__STATUS_NOT_FOUND;
        response.message = "not found";
        response.may_be_pruned = !r->owner->group->engine_absent &&
                                 engine_may_have_pruned(r->owner->group->engine, r->order);
        response.may_be_lost = !r->owner->group->engine_absent &&
                               engine_may_have_lost(r->owner->group->engine, r->order);
        order_read_respond(r, &response);
    } else {
        const struct order_view *order = &answer->orders[0];
        views_put_orders(&order, 1, &response, arena);
        order_read_respond(r, &response);
    }
    arena_reset(arena);
    archive_answer_free(answer);
    order_read_free(r);
}

static bool take_order(struct order_reads *reads, struct requester *from,
                       const Holdfast__Request *request)
{
    const struct group *g = reads->group;
    struct order_view view;
    uint64_t id = request->get_order->id;
    uint64_t persisted = engine_events_acked(g->engine, order_id_shard(id));
    /* Nothing has left memory of a shard without acknowledged events; and no order is of the future. */
    if (id == 0 || persisted == 0 || engine_has_every_order(g->engine) ||
        order_id_index(id) > engine_index(g->engine) || engine_get_order(g->engine, id, &view)) {
        return false;
    }
    struct order_read *r = order_read_create(reads, from, request);
    r->order = id;
    archive_get_order(g->archive, id, persisted, DETAIL_CONSUMED, order_cb, r);
    return true;
}

/* ---- pages of orders ---- */

static void page_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    const struct engine *e = r->owner->group->engine;
    if (r->owner->group->engine_absent) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_BUSY, LOADING);
        order_read_free(r);
    } else if (answer->outcome == ARCHIVE_AWAY) {
        r->give_up(r, answer->reason);
    } else if (order_list_is_current(&r->list, e, answer)) {
        r->take_page(r, ORDER_LIST_ARCHIVE, answer);
    } else if (r->requester != NULL && ++r->rounds < ORDER_READS_ROUNDS_MAX) {
        order_read_gather(r);
    } else {
        r->give_up(r, "some archived orders are missing from it");
    }
    archive_answer_free(answer);
}

void order_read_gather(struct order_read *r)
{
    const struct group *g = r->owner->group;
    enum order_list_source source = order_list_gather(&r->list, g->engine);
    if (source == ORDER_LIST_MEMORY) {
        r->take_page(r, source, NULL);
    } else if (source == ORDER_LIST_BEHIND) {
        r->give_up(r, "it is too far behind to list orders by status");
    } else if (g->archive == NULL) {
        r->give_up(r, "this node has no postgres-url");
    } else {
        struct archive_list question = order_list_question(&r->list, g->engine);
        question.with_consumed = true;
        if (order_filter_searches_units(
                &r->list.filter)) { /* The node can filter a few rows itself. */
            question.skus = order_reads_find_kits(r->owner, r->list.filter.sku);
        }
        archive_list_orders(g->archive, &question, page_cb, r);
    }
}

/* ---- lists ---- */

static void answer_list(struct order_read *r, enum order_list_source source,
                        const struct archive_answer *rows)
{
    struct group *g = r->owner->group;
    struct arena *arena = &r->owner->arena;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    if (order_list_answer(&r->list, g->engine, source, rows, &response, arena)) {
        order_read_respond(r, &response);
    } else {
        order_read_respond_away(r, r->reason);
    }
    arena_reset(arena);
    order_read_free(r);
}

/* Whether this node can ask a database for what has left memory. */
static bool has_archive(const struct order_reads *reads)
{
    return reads->group->archive != NULL && engine_has_database(reads->group->engine);
}

/* Memory was not looked through. away: why PostgreSQL was not read, if there is one. */
static void give_up_scan(struct order_read *r, const char *away, const char *reason)
{
    if (has_archive(r->owner)) {
        order_read_respond_away(r, away);
    } else {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_BUSY, reason);
    }
    order_read_free(r);
}

/* PostgreSQL does not have the answer: the page is what memory has. */
static void scan_list(struct order_read *r, const char *reason)
{
    struct order_reads *reads = r->owner;
    enum order_list_source source;
    str_copy(r->reason, sizeof r->reason, str_from(reason));
    if (r->requester == NULL) {
        order_read_free(r);
    } else if (order_list_scan_begin(&r->list, reads->group->engine, &source)) {
        answer_list(r, source, NULL);
    } else if (reads->scans == ORDER_READS_SCANS_MAX) {
        give_up_scan(r, r->reason, TOO_MANY_LISTS);
    } else {
        reads->scans++;
        r->scan_ends_ms = uv_now(reads->group->loop) + ORDER_READS_SCAN_MS;
    }
}

static void take_list(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request)
{
    struct order_read *r = order_read_create(reads, from, request);
    const char *wrong = order_list_open(&r->list, request->list_orders);
    r->take_page = answer_list;
    r->give_up = scan_list;
    if (wrong != NULL) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_MALFORMED, wrong);
        order_read_free(r);
    } else if (r->list.payment[0] != '\0' && r->list.filter.reference.len == 0) {
        payment_reads_take(r);
    } else if (has_archive(reads)) {
        order_read_gather(r);
    } else {
        scan_list(r, "this node has no postgres-url");
    }
}

/* The one that waits for the longest time. */
static struct order_read *find_scan(const struct order_reads *reads)
{
    struct order_read *oldest = NULL;
    for (struct order_read *r = reads->first; r != NULL; r = r->next) {
        oldest = r->scan_ends_ms != 0 ? r : oldest;
    }
    return oldest;
}

void order_reads_tick(struct order_reads *reads, uint64_t now_ms)
{
    if (!reads->group->engine_absent) {
        engine_index_kits(reads->group->engine);
    }
    uint64_t end_ns = clock_monotonic_ns() + ORDER_READS_SLICE_NS;
    while (reads->scans > 0 && clock_monotonic_ns() < end_ns) {
        struct order_read *r = find_scan(reads);
        enum order_list_source source = ORDER_LIST_ARCHIVE;
        if (reads->group->engine_absent) {
            order_read_refuse(r, HOLDFAST__STATUS__STATUS_BUSY, LOADING);
            order_read_free(r);
        } else if (now_ms >= r->scan_ends_ms) {
            give_up_scan(r, r->reason, TOO_MANY_LISTS);
        } else if (order_list_scan(&r->list, reads->group->engine, &source)) {
            answer_list(r, source, NULL);
        }
    }
}

/* ---- a buyer whose order may have left memory ---- */

/* As in engine_find_buyer_order, an order that was exchanged matters no more than one that was cancelled. */
static unsigned weight_for_buyer(const Holdfast__Order *o)
{
    return o->status == ORDER_PAID && o->replaced_by != 0 ? 0 : order_weight(o->status);
}

static void answer_buyer(struct order_read *r, enum order_list_source source,
                         const struct archive_answer *rows)
{
    struct engine *e = r->owner->group->engine;
    struct arena *arena = &r->owner->arena;
    struct buyer_request b = {r->list.filter.sale, r->list.filter.user, r->without_sale};
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    Holdfast__Order *best = NULL;
    CHECK(order_list_answer(&r->list, e, source, rows, &response, arena));
    for (size_t i = 0; i < response.orders->n_items; i++) {
        Holdfast__Order *o = response.orders->items[i];
        if (best == NULL || weight_for_buyer(o) > weight_for_buyer(best)) {
            best = o;
        }
    }
    response.next_cursor = (char *)(uintptr_t) "";
    views_put_buyer(e, &b, best, &response, arena);
    order_read_respond(r, &response);
    arena_reset(arena);
    order_read_free(r);
}

static void refuse_buyer(struct order_read *r, const char *reason)
{
    order_read_respond_away(r, reason);
    order_read_free(r);
}

/* Orders leave memory a day after the sale, and whoever comes back then still wants to see theirs. */
static bool take_buyer(struct order_reads *reads, struct requester *from,
                       const Holdfast__Request *request)
{
    const struct engine *e = reads->group->engine;
    const Holdfast__GetBuyer *get = request->get_buyer;
    struct str sale = str_from(get->sale);
    Holdfast__List list = HOLDFAST__LIST__INIT;
    if (!engine_has_sale(e, sale) || engine_has_all_orders(e, sale)) {
        return false;
    }
    struct order_read *r = order_read_create(reads, from, request);
    r->without_sale = get->without_sale;
    list.sale = get->sale;
    list.user = get->user;
    r->take_page = answer_buyer;
    r->give_up = refuse_buyer;
    if (order_list_open(&r->list, &list) != NULL) {
        order_read_free(r);
        return false;
    }
    order_read_gather(r);
    return true;
}

/* ---- all ---- */

bool order_reads_take(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request)
{
    if (history_reads_take(reads, from, request)) {
        return true;
    } else if (request->body_case == HOLDFAST__REQUEST__BODY_LIST_MISSING) {
        missing_reads_take(reads, from, request);
        return true;
    } else if (request->body_case == HOLDFAST__REQUEST__BODY_LIST_AUDIT_LOG) {
        audit_reads_take(reads, from, request);
        return true;
    } else if (request->body_case == HOLDFAST__REQUEST__BODY_LIST_DRAW) {
        draw_reads_take(reads, from, request);
        return true;
    } else if (request->body_case == HOLDFAST__REQUEST__BODY_LIST_ORDERS &&
               request->list_orders->archive) {
        take_list(reads, from, request);
        return true;
    } else if (!has_archive(reads)) {
        return false;
    }
    if (request->body_case == HOLDFAST__REQUEST__BODY_GET_BUYER) {
        return take_buyer(reads, from, request);
    }
    return request->body_case == HOLDFAST__REQUEST__BODY_GET_ORDER &&
           take_order(reads, from, request);
}

void order_reads_end(struct order_reads *reads)
{
    for (struct order_read *r = reads->first, *next; r != NULL; r = next) {
        next = r->next;
        if (r->scan_ends_ms != 0) { /* no answer is to come */
            give_up_scan(r, STOPPING, STOPPING);
        } else if (r->requester != NULL) {
            order_read_respond_away(r, STOPPING);
            requester_release(r->requester);
            r->requester = NULL;
        }
    }
}

struct order_reads *order_reads_create(struct group *g)
{
    struct order_reads *reads = check_calloc(1, sizeof *reads);
    reads->group = g;
    arena_init(&reads->arena);
    return reads;
}

void order_reads_destroy(struct order_reads *reads)
{
    CHECK(reads->first == NULL);
    arena_close(&reads->arena);
    free(reads);
}
