/* The reads of order_reads.h that are not of orders: histories, and how far the sinks of events are.
 *
 * A history is made of the events that the state machine has not handed over to PostgreSQL yet, and of what PostgreSQL
 * has. Memory is looked at first and copied: what is handed over meanwhile is in both, and counts once. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "engine/views/holders.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"
#include "server/group/reads/order_read.h"
#include "server/group/reads/views.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/sale_change_json.h"

#define LIMIT_DEFAULT 100
#define LIMIT_MAX     500

#define BACKLOG_MAX 10000 /* events that are looked through for one page */

struct history;
struct kind {
    Holdfast__Request__BodyCase request;
    Holdfast__Response__BodyCase response;
    enum archive_history_kind archive;
    /* The entry that an event is; NULL: it belongs to another list. *changes: see struct recent. */
    void *(*read_event)(struct history *h, const struct event_view *v, uint64_t *changes);
    const char *needs_database; /* what a cluster without one is told */
};

struct recent {
    uint64_t sequence;
    uint64_t changes; /* not 0: no entry, but what came later of the payment with this sequence */
    void *message;
};

struct history {
    const struct kind *kind;
    const struct engine *engine; /* only while memory is looked at */
    struct archive_history question;
    struct arena arena;
    struct recent *recent; /* in memory, oldest first */
    size_t count;
    bool is_known;      /* the order is in memory: it exists, whatever PostgreSQL has */
    uint64_t paid_with; /* of such an order */
};

void history_free(struct history *h)
{
    if (h != NULL) {
        arena_close(&h->arena);
        free(h);
    }
}

/* ---- events ---- */

static void *read_stock(struct history *h, const struct event_view *v, uint64_t *changes)
{
    (void)changes;
    Holdfast__StockChange *m = arena_alloc(&h->arena, sizeof *m);
    holdfast__stock_change__init(m);
    m->sequence = v->sequence;
    m->log_index = v->index;
    m->time_ms = v->time_ms;
    m->kind = (uint32_t)v->stock.kind;
    m->change = v->stock.change;
    m->received = v->stock.received;
    m->available = v->stock.available;
    m->reserved = v->stock.reserved;
    m->sold = v->stock.sold;
    m->missing = v->stock.missing;
    m->order = v->stock.order;
    m->by = arena_text(&h->arena, v->stock.by);
    m->reason = arena_text(&h->arena, v->stock.reason);
    return m;
}

/* By how much the event changes the SKU's `shipped`. */
static int64_t find_shipped_change(const struct history *h, const struct event_view *v)
{
    struct str sku = str_from(h->question.of);
    if (v->kind == EVENT_STOCK_SHIPMENT_IMPORTED) {
        return str_equal(v->stock.sku, sku) ? v->stock.change : 0;
    }
    int64_t change = 0;
    for (uint32_t i = 0; v->shipment != SHIPMENT_NONE && i < v->order.lines_count; i++) {
        change += v->refund.quantity[i] * engine_units_in(h->engine, v->order.lines[i].sku, sku);
    }
    return change;
}

static void *read_shelf(struct history *h, const struct event_view *v, uint64_t *changes)
{
    if (v->kind == EVENT_STOCK_CHANGED) {
        return str_equal(v->stock.sku, str_from(h->question.of)) ? read_stock(h, v, changes) : NULL;
    }
    int64_t change = find_shipped_change(h, v);
    if (change == 0) {
        return NULL;
    }
    bool has_order = v->shipment != SHIPMENT_NONE;
    Holdfast__StockChange *m = arena_alloc(&h->arena, sizeof *m);
    holdfast__stock_change__init(m);
    m->sequence = v->sequence;
    m->log_index = v->index;
    m->time_ms = v->time_ms;
    m->kind = STOCK_SHIPMENT;
    m->shipped_change = change;
    m->order = has_order ? v->order.id : 0;
    m->by = arena_text(&h->arena, has_order ? v->by : v->stock.by);
    m->reason = arena_text(
        &h->arena, str_from(shipment_cause_name(has_order ? v->shipment : SHIPMENT_IMPORT)));
    return m;
}

static void *read_sale(struct history *h, const struct event_view *v, uint64_t *changes)
{
    (void)changes;
    if (v->kind != EVENT_SALE_CHANGED || !str_equal(v->sale, str_from(h->question.of))) {
        return NULL;
    }
    struct text fields = TEXT_INIT;
    Holdfast__SaleChange *m = arena_alloc(&h->arena, sizeof *m);
    holdfast__sale_change__init(m);
    sale_change_write_fields(&fields, &v->sale_change);
    m->sequence = v->sequence;
    m->log_index = v->index;
    m->version = v->version;
    m->time_ms = v->time_ms;
    m->sku = arena_text(&h->arena, v->sale_change.sku);
    m->by = arena_text(&h->arena, v->by);
    m->fields = arena_text(&h->arena, str_from(text_cstring(&fields)));
    text_close(&fields);
    return m;
}

static void put_payment(Holdfast__Money *m, const struct event_view *v, struct arena *arena)
{
    m->amount = v->amount;
    m->paid_ms = v->paid_ms;
    m->currency = arena_text(arena, str_from(v->currency));
    m->payment = arena_text(arena, v->payment);
    m->outcome = v->kind == EVENT_ORDER_PAID         ? "paid"
                 : v->kind == EVENT_ORDER_REFUND_DUE ? "refund_due"
                                                     : "rejected";
}

static void put_refund(Holdfast__Money *m, const struct event_view *v, struct arena *arena)
{
    struct text units = TEXT_INIT;
    m->is_refund = true;
    m->amount = v->refund.amount;
    m->restocked = v->restocked;
    m->goodwill = v->refund.goodwill;
    m->currency = arena_text(arena, str_from(v->order.currency));
    m->by = arena_text(arena, v->by);
    text_append_str(&units, STR_LITERAL("["));
    for (uint32_t i = 0; i < v->order.lines_count; i++) {
        if (v->refund.quantity[i] != 0) {
            text_appendf(&units, "%s{\"sku\": ", units.len > 1 ? ", " : "");
            persister_append_text(&units, v->order.lines[i].sku);
            text_appendf(&units, ", \"quantity\": %d}", v->refund.quantity[i]);
        }
    }
    text_append_str(&units, STR_LITERAL("]"));
    m->units = arena_text(arena, str_from(text_cstring(&units)));
    text_close(&units);
}

/* Of a payment of the order that must go back, something did, or came again. */
static void put_return(Holdfast__Money *m, const struct event_view *v, struct arena *arena)
{
    bool returned = v->kind == EVENT_PAYMENT_RETURNED;
    bool corrected = returned && str_equal(v->note, STR_LITERAL("corrected"));
    m->returned_ms = returned ? v->time_ms : 0;
    m->refunded_amount = corrected ? 0 : returned ? v->amount : v->refund.total_amount;
    m->by = arena_text(arena, v->note);
}

static void *read_money(struct history *h, const struct event_view *v, uint64_t *changes)
{
    bool returns = v->kind == EVENT_PAYMENT_RETURNED || v->kind == EVENT_PAYMENT_PARTIALLY_RETURNED;
    bool refunds = v->kind == EVENT_ORDER_REFUNDED || v->kind == EVENT_ORDER_PARTIALLY_REFUNDED;
    if ((returns ? v->payment_order : v->order.id) != h->question.order ||
        (!returns && !refunds && v->payment.len == 0)) {
        return NULL;
    }
    Holdfast__Money *m = arena_alloc(&h->arena, sizeof *m);
    holdfast__money__init(m);
    m->time_ms = v->time_ms;
    m->reason = arena_text(&h->arena, v->reason);
    if (returns) {
        *changes = v->reported;
        put_return(m, v, &h->arena);
    } else if (refunds) {
        put_refund(m, v, &h->arena);
    } else {
        put_payment(m, v, &h->arena);
    }
    return m;
}

/* A batch of counts reads a thousand ledgers, which must not each make a view of every waiting event. */
static uint64_t skip_others(const struct history *h, const struct engine *e, uint64_t at,
                            uint64_t end)
{
    return h->question.kind == HISTORY_STOCK
               ? engine_find_stock_change(e, str_from(h->question.of), at, end)
               : at;
}

/* Takes the events that PostgreSQL may not have yet. False: it is too far behind. */
static bool gather(struct history *h, const struct engine *e)
{
    static struct event_view view;
    uint64_t next = engine_events_next(e), at = h->question.persisted + 1;
    at = at > engine_events_first(e) ? at : engine_events_first(e);
    if (h->question.before != 0 && h->question.before < next) {
        next = h->question.before;
    }
    if (next > at + BACKLOG_MAX) {
        return false;
    }
    h->recent = arena_alloc(&h->arena, (next > at ? next - at : 1) * sizeof h->recent[0]);
    for (at = skip_others(h, e, at, next); at < next; at = skip_others(h, e, at + 1, next)) {
        CHECK(engine_read_events(e, at, &view, 1) == 1);
        struct recent *r = &h->recent[h->count];
        *r = (struct recent){.sequence = at};
        r->message = h->kind->read_event(h, &view, &r->changes);
        h->count += r->message != NULL;
    }
    return true;
}

/* ---- the answer ---- */

/* Says in the entry of a payment what came later of it. */
static void apply_change(const struct history *h, const struct archive_answer *rows,
                         const struct recent *change)
{
    const Holdfast__Money *from = change->message;
    Holdfast__Money *to = NULL;
    for (uint32_t i = 0; i < rows->count; i++) {
        to = rows->entries[i].sequence == change->changes ? rows->entries[i].message : to;
    }
    for (size_t i = 0; i < h->count; i++) {
        to = h->recent[i].sequence == change->changes ? h->recent[i].message : to;
    }
    if (to != NULL) {
        to->returned_ms = from->returned_ms;
        to->refunded_amount = from->refunded_amount;
        to->by = from->by;
    }
}

/* What PostgreSQL took over since memory was looked at counts as it stands there. */
static void drop_persisted(struct history *h, uint64_t persisted)
{
    while (h->count > 0 && h->recent[0].sequence <= persisted) {
        h->recent++;
        h->count--;
    }
}

/* Both merged, newest first. With several shards, an event can be in both. *last: the sequence of the last item. */
static size_t merge_entries(const struct history *h, const struct archive_answer *rows,
                            void **items, size_t limit, uint64_t *last)
{
    size_t count = 0;
    size_t left = h->count;
    uint32_t row = 0;
    while (count < limit && (left > 0 || row < rows->count)) {
        uint64_t stored = row < rows->count ? rows->entries[row].sequence : 0;
        if (left == 0 || h->recent[left - 1].sequence < stored) {
            *last = stored;
            items[count++] = rows->entries[row++].message;
            continue;
        }
        const struct recent *x = &h->recent[--left];
        if (x->changes == 0 && x->sequence != stored) {
            *last = x->sequence;
            items[count++] = x->message;
        }
    }
    return count;
}

static void respond(struct order_read *r, const struct archive_answer *rows)
{
    struct history *h = r->history;
    struct arena *arena = &r->owner->arena;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    drop_persisted(h, rows->persisted);
    size_t limit = h->question.limit != 0 ? h->question.limit : h->count + rows->count;
    void **items = arena_alloc(arena, (limit + 1) * sizeof items[0]);
    uint64_t last = 0;
    for (size_t i = 0; i < h->count; i++) {
        if (h->recent[i].changes != 0) {
            apply_change(h, rows, &h->recent[i]);
        }
    }
    size_t count = merge_entries(h, rows, items, limit, &last);
    if (h->question.limit != 0 && count == limit) {
        response.next_cursor = arena_alloc(arena, 24);
        snprintf(response.next_cursor, 24, "%" PRIu64, last);
    }
    for (size_t i = 0; h->question.kind == HISTORY_MONEY && i < count / 2; i++) { /* oldest first */
        void *newer = items[i];
        items[i] = items[count - 1 - i];
        items[count - 1 - i] = newer;
    }
    views_put_list(&response, h->kind->response, items, count, arena);
    if (h->question.kind == HISTORY_MONEY) {
        response.order_money->paid_with = h->is_known ? h->paid_with : rows->paid_with;
    }
    order_read_respond(r, &response);
    arena_reset(arena);
}

static void history_cb(void *ctx, struct archive_answer *answer)
{
    struct order_read *r = ctx;
    if (answer->outcome == ARCHIVE_AWAY) {
        order_read_respond_away(r, answer->reason);
    } else if (answer->outcome == ARCHIVE_ABSENT && !r->history->is_known) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_NOT_FOUND, "not found");
    } else {
        respond(r, answer);
    }
    archive_answer_free(answer);
    order_read_free(r);
}

/* ---- the request ---- */

#define STOCK_NEEDS_DATABASE                                                                       \
    "the stock history is stored in PostgreSQL, and this cluster has no database"
#define TOO_MANY_KITS "shipments cannot be listed for a SKU that is a part of more than 10000 kits"
_Static_assert(ARCHIVE_KITS_MAX == 10000, "as the message says");

static const struct kind kinds[] = {
    {HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES, HOLDFAST__RESPONSE__BODY_STOCK_CHANGES,
     HISTORY_STOCK, read_stock, STOCK_NEEDS_DATABASE},
    {HOLDFAST__REQUEST__BODY_LIST_SALE_CHANGES, HOLDFAST__RESPONSE__BODY_SALE_CHANGES, HISTORY_SALE,
     read_sale, "the history of a sale is stored in PostgreSQL, and this cluster has no database"},
    {HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY, HOLDFAST__RESPONSE__BODY_ORDER_MONEY, HISTORY_MONEY,
     read_money,
     "payments and refunds of orders are stored in PostgreSQL, and this cluster has no database"},
    {HOLDFAST__REQUEST__BODY_LIST_SINKS, HOLDFAST__RESPONSE__BODY_SINKS, HISTORY_SINKS, NULL, NULL},
};

static const struct kind with_shipments = {
    .request = HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES,
    .response = HOLDFAST__RESPONSE__BODY_STOCK_CHANGES,
    .archive = HISTORY_SHELF,
    .read_event = read_shelf,
    .needs_database = STOCK_NEEDS_DATABASE,
};

/* Of a list of changes; ListSaleChanges begins with the same fields. Returns NULL, or what is wrong. */
static const char *read_page(struct archive_history *q, const Holdfast__ListStockChanges *list)
{
    q->limit = list->limit != 0 ? list->limit : LIMIT_DEFAULT;
    return q->limit > LIMIT_MAX                                  ? "limit must be at most 500"
           : !str_copy(q->of, sizeof q->of, str_from(list->sku)) ? "the ID is too long"
           : list->cursor[0] != '\0' && !str_to_u64(str_from(list->cursor), &q->before)
               ? "the cursor is not valid for this list"
               : NULL;
}

static bool exists(const struct archive_history *q, const struct engine *e)
{
    struct sku_view sku;
    bool of_sku = q->kind == HISTORY_STOCK || q->kind == HISTORY_SHELF;
    return of_sku                     ? engine_get_sku(e, str_from(q->of), &sku)
           : q->kind == HISTORY_SALE  ? engine_has_sale(e, str_from(q->of))
           : q->kind == HISTORY_MONEY ? q->order != 0 && order_id_shard(q->order) < engine_shards(e)
                                      : true;
}

/* Shipments are in the shards of their orders. Some shards may have events that memory has not seen, while others lack earlier
 * ones, so the page ends with the newest event in memory. */
static void ask_all_shards(struct archive_history *q, const struct engine *e)
{
    for (uint32_t shard = 0; shard < q->shards; shard++) {
        uint64_t acked = engine_events_acked(e, shard);
        q->persisted = acked < q->persisted ? acked : q->persisted;
    }
    if (q->before == 0 || q->before > engine_events_next(e)) {
        q->before = engine_events_next(e);
    }
}

/* False: the SKU is a part of too many kits. */
static bool find_kits(struct order_read *r)
{
    struct archive_history *q = &r->history->question;
    q->skus = order_reads_find_kits(r->owner, str_from(q->of));
    return q->skus.count > 0;
}

/* What memory has, and which events PostgreSQL must have. False: it is too far behind. */
static bool look_into_memory(struct history *h, const struct engine *e)
{
    static struct order_view order;
    struct archive_history *q = &h->question;
    q->shards = engine_shards(e);
    if (q->kind == HISTORY_SINKS) {
        return true;
    }
    h->is_known = engine_get_order(e, q->order, &order);
    h->paid_with = h->is_known ? order.paid_with : 0;
    q->shard = q->kind == HISTORY_MONEY ? order_id_shard(q->order)
                                        : shard_of_user(str_from(q->of), q->shards);
    q->persisted = engine_events_acked(e, q->shard);
    if (q->kind == HISTORY_SHELF) {
        ask_all_shards(q, e);
    }
    h->engine = e;
    return gather(h, e);
}

static void take(struct order_read *r, const struct kind *kind, const Holdfast__Request *request)
{
    const struct group *g = r->owner->group;
    const struct engine *e = g->engine;
    struct history *h = r->history = check_calloc(1, sizeof *h);
    h->kind = kind;
    h->question.kind = kind->archive;
    arena_init(&h->arena);
    const char *wrong = NULL;
    if (kind->archive == HISTORY_MONEY) {
        h->question.order = request->get_order_money->order;
    } else if (kind->archive != HISTORY_SINKS) {
        wrong = read_page(&h->question, request->list_stock_changes);
        h->question.held_back =
            kind->archive == HISTORY_STOCK && request->list_stock_changes->held_back;
    }
    if (wrong != NULL) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_MALFORMED, wrong);
    } else if (!exists(&h->question, e)) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_NOT_FOUND, "not found");
    } else if (!engine_has_database(e) && kind->needs_database != NULL) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_UNSUPPORTED, kind->needs_database);
    } else if (!engine_has_database(e) && kind->archive == HISTORY_SINKS) {
        respond(r, &(struct archive_answer){.count = 0}); /* no events, so nobody gets any */
    } else if (kind->archive == HISTORY_SHELF && !find_kits(r)) {
        order_read_refuse(r, HOLDFAST__STATUS__STATUS_UNSUPPORTED, TOO_MANY_KITS);
    } else if (g->archive == NULL) {
        order_read_respond_away(r, "this node has no postgres-url");
    } else if (!look_into_memory(h, e)) {
        order_read_respond_away(r, "it is too far behind");
    } else {
        archive_list_history(g->archive, &h->question, history_cb, r);
        return;
    }
    order_read_free(r);
}

bool history_reads_take(struct order_reads *reads, struct requester *from,
                        const Holdfast__Request *request)
{
    if (request->body_case == with_shipments.request &&
        request->list_stock_changes->with_shipments) {
        take(order_read_create(reads, from, request), &with_shipments, request);
        return true;
    }
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if (request->body_case == kinds[i].request) {
            take(order_read_create(reads, from, request), &kinds[i], request);
            return true;
        }
    }
    return false;
}
