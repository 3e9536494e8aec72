/* See views.h. */
#include "server/group/reads/views.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views/cheaper_sales.h"
#include "engine/views/holders.h"
#include "proto/command/reply.h"
#include "proto/record/records.h"
#include "proto/record/sale_page.h"
#include "storage/postgres/reader/archive.h"

/* Calls of an engine list for one page: bounds the time of one request. */
#define LIST_ROUNDS_MAX 1024
/* SKUs that one such call looks at for a filter: some 2 ms of the loop for a page without a match. */
#define SKUS_PER_ROUND 32
/* Of the digest that is asked for: some 2 ms of the loop. */
#define DIGEST_BLOCKS_MAX 16384
/* Orders of a user that are looked through for another paid one. Who has more is no person at a page. */
#define BUYER_PAID_MAX 64
_Static_assert(LIST_ROUNDS_MAX > VIEWS_LIST_LIMIT_MAX, "a full page can be reached");

struct answer {
    struct engine *engine;
    const Holdfast__Request *request;
    Holdfast__Response *response;
    struct arena *arena;
};

static void refuse(struct answer *a, Holdfast__Status status, const char *why)
{
    a->response->status = status;
    a->response->message = arena_text(a->arena, str_from(why));
}

/* A page: what List asks for, made whole, and where it stands. */
struct page {
    uint64_t cursor;
    size_t limit, count;
    int rounds;
};

static bool page_open(struct answer *a, const Holdfast__List *list, struct page *p)
{
    *p = (struct page){.limit = list->limit == 0 ? VIEWS_LIST_LIMIT_DEFAULT : list->limit};
    if (p->limit > VIEWS_LIST_LIMIT_MAX) {
        refuse(a, HOLDFAST__STATUS__STATUS_MALFORMED, "limit: 1 to 500");
        return false;
    }
    if (list->cursor != NULL && list->cursor[0] != '\0') {
        char *end;
        p->cursor = strtoull(list->cursor, &end, 16);
        if (*end != '\0' || p->cursor == 0) {
            refuse(a, HOLDFAST__STATUS__STATUS_MALFORMED, "the cursor is not valid");
            return false;
        }
    }
    return true;
}

/* True while the page has room and the list goes on. */
static bool page_more(struct page *p)
{
    bool first = p->rounds++ == 0;
    return p->count < p->limit && (first || p->cursor != 0) && p->rounds <= LIST_ROUNDS_MAX;
}

static void page_close(struct answer *a, const struct page *p)
{
    if (p->cursor != 0) {
        char text[17];
        snprintf(text, sizeof text, "%" PRIx64, p->cursor);
        a->response->next_cursor = arena_text(a->arena, str_from(text));
    }
}

/* ---- resources: one by its id, and pages of them ---- */

union view {
    struct sku_view sku;
    struct sale_view sale;
    struct order_view order;
    struct eligibility_view eligibility;
    struct entry_view entry;
    struct lease_view lease;
    struct denial_view denial;
    struct return_view payment;
    struct revoked_view revoked;
    struct sale_page page;
};

static const struct resource {
    Holdfast__Request__BodyCase get_case, list_case;
    Holdfast__Response__BodyCase body_case;
    const struct record *record;
} resources[] = {
#define RESOURCE(ONE, MANY, record)                                                                \
    {                                                                                              \
        HOLDFAST__REQUEST__BODY_GET_##ONE, HOLDFAST__REQUEST__BODY_LIST_##MANY,                    \
            HOLDFAST__RESPONSE__BODY_##MANY, record                                                \
    }
#define ONLY_LISTED(MANY, record)                                                                  \
    {                                                                                              \
        HOLDFAST__REQUEST__BODY__NOT_SET, HOLDFAST__REQUEST__BODY_LIST_##MANY,                     \
            HOLDFAST__RESPONSE__BODY_##MANY, record                                                \
    }
    RESOURCE(SKU, SKUS, &record_sku),
    RESOURCE(SALE, SALES, &record_sale),
    RESOURCE(ORDER, ORDERS, &record_order),
    RESOURCE(ELIGIBILITY, ELIGIBILITIES, &record_eligibility),
    RESOURCE(LEASE, LEASES, &record_lease),
    RESOURCE(DENIAL, DENIALS, &record_denial),
    ONLY_LISTED(ENTRIES, &record_entry),
    ONLY_LISTED(PAYMENTS, &record_payment),
    ONLY_LISTED(REVOKED, &record_revoked),
    {HOLDFAST__REQUEST__BODY_GET_PAGE, HOLDFAST__REQUEST__BODY__NOT_SET,
     HOLDFAST__RESPONSE__BODY_PAGES, &record_page},
};

/* What a get_* names. */
static bool get(const struct engine *e, const Holdfast__Request *r, union view *v)
{
    switch ((int)r->body_case) {
    case HOLDFAST__REQUEST__BODY_GET_SKU:
        return engine_get_sku(e, str_from(r->get_sku->id), &v->sku);
    case HOLDFAST__REQUEST__BODY_GET_SALE:
        return engine_get_sale(e, str_from(r->get_sale->id), &v->sale);
    case HOLDFAST__REQUEST__BODY_GET_PAGE:
        return engine_get_page(e, str_from(r->get_page->sale), &v->page);
    case HOLDFAST__REQUEST__BODY_GET_ORDER:
        return engine_get_order(e, r->get_order->id, &v->order);
    case HOLDFAST__REQUEST__BODY_GET_ELIGIBILITY:
        return engine_get_eligibility(e, str_from(r->get_eligibility->sale),
                                      str_from(r->get_eligibility->user), &v->eligibility);
    case HOLDFAST__REQUEST__BODY_GET_LEASE:
        return engine_get_lease(e, str_from(r->get_lease->name), &v->lease);
    case HOLDFAST__REQUEST__BODY_GET_DENIAL:
        return engine_get_denial(e, str_from(r->get_denial->user), &v->denial);
    default:
        CHECK_UNREACHABLE();
    }
}

struct order_filter views_order_filter(const Holdfast__List *list)
{
    struct order_filter f = {.sale = str_from(list->sale),
                             .user = str_from(list->user),
                             .reference = str_from(list->reference),
                             .from_ms = list->from_ms,
                             .to_ms = list->to_ms,
                             .before = list->before_order,
                             .sku = str_from(list->sku),
                             .unshipped = list->unshipped};
    for (size_t i = 0; i < list->n_statuses; i++) {
        f.statuses |= list->statuses[i] <= ORDER_REFUNDED ? 1u << list->statuses[i] : 0;
    }
    return f;
}

static bool next_order(const struct engine *e, const struct order_filter *f, uint64_t *cursor,
                       struct order_view *v)
{
    return engine_list_orders(e, f->sale, f->user, cursor, v, 1) == 1 &&
           order_filter_matches(f, v) && engine_order_has_units(e, f, v);
}

static bool is_at_level(const struct sku_view *sku, enum stock_filter level)
{
    switch (level) {
    case STOCK_FILTER_LOW:
        return sku->available > 0 && sku->available <= sku->low_units;
    case STOCK_FILTER_SOLD_OUT:
        return sku->available <= 0;
    case STOCK_FILTER_MISSING:
        return sku->missing > 0;
    case STOCK_FILTER_NONE:
        break;
    }
    return true;
}

static bool next_sku(const struct engine *e, const Holdfast__List *list, uint64_t *cursor,
                     struct sku_view *v)
{
    struct str prefix = str_from(list->prefix);
    for (int i = 0; i < SKUS_PER_ROUND && (i == 0 || *cursor != 0); i++) {
        if (engine_list_skus(e, cursor, v, 1) == 1 && v->id.len >= prefix.len &&
            memcmp(v->id.ptr, prefix.ptr, prefix.len) == 0 &&
            is_at_level(v, (enum stock_filter)list->level)) {
            return true;
        }
    }
    return false;
}

/* The next one of a list_*. False: there is none, or the list goes on without one (see engine_list_*). */
static bool get_next(const struct engine *e, const Holdfast__Request *r, uint64_t *cursor,
                     union view *v)
{
    const Holdfast__List *list = r->list_skus; /* every list_* is a List in the same union */
    struct order_filter f;
    switch ((int)r->body_case) {
    case HOLDFAST__REQUEST__BODY_LIST_SKUS:
        return next_sku(e, list, cursor, &v->sku);
    case HOLDFAST__REQUEST__BODY_LIST_SALES:
        if (list->cheaper_than[0] != '\0') {
            return engine_next_cheaper_sale(e, str_from(list->cheaper_than), cursor, &v->sale);
        }
        if (list->open_catalogues) {
            return engine_list_open_catalogues(e, cursor, &v->sale, 1) == 1;
        }
        if (list->skip_closed) {
            return engine_list_unclosed_sales(e, cursor, &v->sale, 1) == 1;
        }
        return engine_list_sales(e, cursor, &v->sale, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_ORDERS:
        f = views_order_filter(list);
        return next_order(e, &f, cursor, &v->order);
    case HOLDFAST__REQUEST__BODY_LIST_ELIGIBILITIES:
        return engine_list_eligibilities(e, str_from(list->sale), cursor, &v->eligibility, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_ENTRIES:
        return (list->not_drawn ? engine_list_not_drawn : engine_list_entries)(
                   e, str_from(list->sale), cursor, &v->entry, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_LEASES:
        return engine_list_leases(e, cursor, &v->lease, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_DENIALS:
        return engine_list_denials(e, cursor, &v->denial, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_PAYMENTS:
        return engine_list_returns(e, cursor, &v->payment, 1) == 1;
    case HOLDFAST__REQUEST__BODY_LIST_REVOKED:
        return engine_list_revoked(e, cursor, &v->revoked, 1) == 1;
    default:
        CHECK_UNREACHABLE();
    }
}

/* ---- their messages ---- */

static void *message_of(const struct record *r, const union view *v, struct arena *arena)
{
    void *message = record_message(r, v, arena);
    if (r == &record_sale && v->sale.draw_seal != NULL) { /* bytes in the state, hex digits here */
        char *seal = ((Holdfast__Sale *)message)->draw_seal = arena_alloc(arena, 2 * 32 + 1);
        for (int i = 0; i < 32; i++) {
            snprintf(seal + 2 * i, 3, "%02x", v->sale.draw_seal[i]);
        }
    }
    return message;
}

static void *item_of(const struct answer *a, const struct record *r, union view *v)
{
    bool wants_heads = a->request->body_case == HOLDFAST__REQUEST__BODY_GET_SALE &&
                       a->request->get_sale->with_line_heads;
    for (uint32_t i = 0; r == &record_sale && !wants_heads && i < v->sale.offers_count; i++) {
        v->sale.offers[i].line_heads_count = 0;
    }
    return message_of(r, v, a->arena);
}

void views_put_list(Holdfast__Response *response, Holdfast__Response__BodyCase body, void **items,
                    size_t count, struct arena *arena)
{
    const ProtobufCMessageDescriptor *list =
        protobuf_c_message_descriptor_get_field(&holdfast__response__descriptor, body)->descriptor;
    /* All lists of node.proto (Skus, Sales, …) begin alike; some have more behind. The body of a Response is a union
     * of pointers to them. */
    Holdfast__Skus *m = arena_alloc(arena, list->sizeof_message);
    protobuf_c_message_init(list, m);
    m->n_items = count;
    m->items = (Holdfast__Sku **)items;
    response->body_case = body;
    response->skus = m;
    if (body == HOLDFAST__RESPONSE__BODY_ORDERS) {
        response->orders->filtered = true;
        response->orders->shelf_filtered = true;
    } else if (body == HOLDFAST__RESPONSE__BODY_SKUS) {
        response->skus->filtered = true;
    } else if (body == HOLDFAST__RESPONSE__BODY_STOCK_CHANGES) {
        response->stock_changes->has_shipments = true;
    }
}

static void answer_one(struct answer *a, const struct resource *r)
{
    union view view;
    if (!get(a->engine, a->request, &view)) {
        refuse(a, HOLDFAST__STATUS__STATUS_NOT_FOUND, "not found");
        if (a->request->body_case == HOLDFAST__REQUEST__BODY_GET_ORDER) {
            uint64_t id = a->request->get_order->id;
            a->response->may_be_forgotten = engine_may_have_forgotten(a->engine, id);
            a->response->may_be_lost = engine_may_have_lost(a->engine, id);
        }
        return;
    }
    void **items = arena_alloc(a->arena, sizeof items[0]);
    items[0] = item_of(a, r->record, &view);
    if (r->record ==
        &record_sale) { /* so that a gateway's copy has all that the sale's page needs */
        Holdfast__Sale *sale = items[0];
        CHECK(engine_get_page(a->engine, str_from(sale->id), &view.page));
        sale->page = record_message(&record_page, &view.page, a->arena);
    }
    views_put_list(a->response, r->body_case, items, 1, a->arena);
}

static void answer_list(struct answer *a, const struct resource *r)
{
    struct page page;
    union view view;
    if (r->record == &record_sku && a->request->list_skus->level > STOCK_FILTER_MISSING) {
        refuse(a, HOLDFAST__STATUS__STATUS_MALFORMED, "level: low, sold out or missing");
        return;
    }
    if (!page_open(a, a->request->list_skus, &page)) {
        return;
    }
    void **items = arena_alloc(a->arena, page.limit * sizeof items[0]);
    uint32_t order_lines = 0;
    while (order_lines < ORDER_PAGE_LINES_MAX && page_more(&page)) {
        if (get_next(a->engine, a->request, &page.cursor, &view)) {
            order_lines += r->record == &record_order ? view.order.lines_count : 0;
            items[page.count++] = item_of(a, r->record, &view);
        }
    }
    page_close(a, &page);
    views_put_list(a->response, r->body_case, items, page.count, a->arena);
}

static void answer_not_drawn(struct answer *a, const struct resource *r)
{
    struct reply refusal;
    if (engine_draw_is_settled(a->engine, str_from(a->request->list_entries->sale), &refusal)) {
        answer_list(a, r);
    } else {
        uint8_t *bytes = arena_alloc(a->arena, REPLY_SIZE);
        reply_encode(&refusal, bytes);
        views_put_list(a->response, r->body_case, NULL, 0, a->arena);
        a->response->entries->refusal = (ProtobufCBinaryData){REPLY_SIZE, bytes};
    }
    if (a->response->body_case == r->body_case) {
        a->response->entries->not_drawn = true;
    }
}

static void answer_placed(struct answer *a)
{
    struct reply reply;
    const Holdfast__GetPlaced *get = a->request->get_placed;
    struct str scope = str_from(get->scope), key = str_from(get->key);
    bool found = get->of_count ? engine_get_answer(a->engine, scope, key, &reply)
                               : engine_get_placed(a->engine, scope, key, &reply);
    if (!found) {
        refuse(a, HOLDFAST__STATUS__STATUS_NOT_FOUND, "no order request has this idempotency key");
        return;
    }
    if (get->of_count && reply.result == RESULT_OK) { /* the key may be another command's */
        reply = (struct reply){.result = RESULT_OK, .amount = reply.amount};
    }
    uint8_t *bytes = arena_alloc(a->arena, REPLY_SIZE);
    reply_encode(&reply, bytes);
    a->response->body_case = HOLDFAST__RESPONSE__BODY_PLACED;
    a->response->placed.data = bytes;
    a->response->placed.len = REPLY_SIZE;
}

static void answer_digest(struct answer *a)
{
    uint64_t digest = 0;
    (void)engine_settle(a->engine, DIGEST_BLOCKS_MAX);
    enum engine_mark mark = engine_get_mark(a->engine, a->request->marked_digest->index, &digest);
    if (mark == ENGINE_MARK_PENDING) {
        refuse(a, HOLDFAST__STATUS__STATUS_BUSY, "the digest is being computed");
        return;
    }
    if (mark == ENGINE_MARK_UNKNOWN) {
        bool passed = engine_index(a->engine) >= a->request->marked_digest->index;
        refuse(a, HOLDFAST__STATUS__STATUS_NOT_FOUND,
               passed ? "no digest is kept for this index" : "this index is not applied yet");
        return;
    }
    a->response->body_case = HOLDFAST__RESPONSE__BODY_DIGEST;
    a->response->digest = digest;
}

static void answer_check(struct answer *a)
{
    char first[256] = "";
    Holdfast__CheckInvariantsResult *m = arena_alloc(a->arena, sizeof *m);
    holdfast__check_invariants_result__init(m);
    m->violations = engine_check(a->engine, first, sizeof first);
    m->first = arena_text(a->arena, str_from(first));
    m->digest = engine_digest(a->engine);
    a->response->body_case = HOLDFAST__RESPONSE__BODY_CHECK_INVARIANTS;
    a->response->check_invariants = m;
}

/* ---- one buyer ---- */

/* Another order of the buyer than this one that is paid and was not exchanged, the newest; 0: none.
 * Who pays one order late may have placed a second one meanwhile, and must hear that the first
 * is paid before paying again. */
static uint64_t find_other_paid(const struct engine *e, const struct buyer_request *b,
                                uint64_t order)
{
    struct order_filter paid = {.sale = b->sale, .user = b->user, .statuses = 1U << ORDER_PAID};
    uint64_t ids[BUYER_PAID_MAX];
    size_t count = engine_find_user_orders(e, &paid, ids, BUYER_PAID_MAX);
    for (size_t i = 0; count != SIZE_MAX && i < count; i++) {
        struct order_view v;
        if (ids[i] != order && engine_get_order(e, ids[i], &v) && v.replaced_by == 0) {
            return ids[i];
        }
    }
    return 0;
}

void views_put_buyer(struct engine *e, const struct buyer_request *b, Holdfast__Order *order,
                     Holdfast__Response *response, struct arena *arena)
{
    union view v;
    Holdfast__Buyer *m = arena_alloc(arena, sizeof *m);
    holdfast__buyer__init(m);
    m->order = order;
    if (!b->without_sale && engine_get_sale(e, b->sale, &v.sale)) {
        m->sale = message_of(&record_sale, &v, arena);
    }
    if (engine_get_eligibility(e, b->sale, b->user, &v.eligibility)) {
        m->eligibility = message_of(&record_eligibility, &v, arena);
        if (order != NULL && v.eligibility.orders > 1) {
            m->paid_order = find_other_paid(e, b, order->id);
        }
    }
    if (engine_get_denial(e, b->user, &v.denial)) {
        m->denial = message_of(&record_denial, &v, arena);
    }
    if (engine_get_entry(e, b->sale, b->user, &v.entry)) {
        m->entry = message_of(&record_entry, &v, arena);
    }
    response->body_case = HOLDFAST__RESPONSE__BODY_BUYER;
    response->buyer = m;
}

static void answer_buyer(struct answer *a)
{
    const Holdfast__GetBuyer *get = a->request->get_buyer;
    struct buyer_request b = {str_from(get->sale), str_from(get->user), get->without_sale};
    struct order_view order;
    if (!engine_has_sale(a->engine, b.sale)) {
        refuse(a, HOLDFAST__STATUS__STATUS_NOT_FOUND, "not found");
        return;
    }
    uint64_t id = engine_find_buyer_order(a->engine, b.sale, b.user);
    bool there = id != 0 && engine_get_order(a->engine, id, &order);
    views_put_buyer(a->engine, &b, there ? record_message(&record_order, &order, a->arena) : NULL,
                    a->response, a->arena);
}

static void answer_skus(struct answer *a)
{
    const Holdfast__GetSkus *get = a->request->get_skus;
    if (get->n_ids > LOOKUP_SKUS_MAX) {
        refuse(a, HOLDFAST__STATUS__STATUS_MALFORMED, "ids: at most 100");
        return;
    }
    struct str ids[LOOKUP_SKUS_MAX];
    for (size_t i = 0; i < get->n_ids; i++) {
        ids[i] = str_from(get->ids[i]);
    }
    engine_prefetch_skus(a->engine, ids, get->n_ids);
    void **items = arena_alloc(a->arena, LOOKUP_SKUS_MAX * sizeof items[0]);
    size_t count = 0;
    for (size_t i = 0; i < get->n_ids; i++) {
        struct sku_view sku;
        if (engine_get_sku(a->engine, ids[i], &sku)) {
            items[count++] = record_message(&record_sku, &sku, a->arena);
        }
    }
    views_put_list(a->response, HOLDFAST__RESPONSE__BODY_SKUS, items, count, a->arena);
}

/* Returns false when the request is none of ours. */
static bool answer(struct answer *a)
{
    for (size_t i = 0; i < ARRAY_COUNT(resources); i++) {
        if (a->request->body_case == resources[i].get_case) {
            answer_one(a, &resources[i]);
            return true;
        }
        if (a->request->body_case == resources[i].list_case) {
            bool not_drawn =
                resources[i].record == &record_entry && a->request->list_entries->not_drawn;
            (not_drawn ? answer_not_drawn : answer_list)(a, &resources[i]);
            return true;
        }
    }
    switch ((int)a->request->body_case) {
    case HOLDFAST__REQUEST__BODY_GET_SKUS:
        answer_skus(a);
        return true;
    case HOLDFAST__REQUEST__BODY_GET_PLACED:
        answer_placed(a);
        return true;
    case HOLDFAST__REQUEST__BODY_GET_BUYER:
        answer_buyer(a);
        return true;
    case HOLDFAST__REQUEST__BODY_MARKED_DIGEST:
        answer_digest(a);
        return true;
    case HOLDFAST__REQUEST__BODY_CHECK_INVARIANTS:
        answer_check(a);
        return true;
    default:
        return false;
    }
}

bool views_answer(struct engine *e, const Holdfast__Request *request, Holdfast__Response *response,
                  struct arena *arena)
{
    struct answer a = {e, request, response, arena};
    if (!answer(&a)) {
        return false;
    }
    response->index = engine_index(e);
    response->time_ms = engine_time_ms(e);
    return true;
}

void views_put_orders(const struct order_view *const *orders, size_t count,
                      Holdfast__Response *response, struct arena *arena)
{
    void **items = arena_alloc(arena, count * sizeof items[0] + 1);
    for (size_t i = 0; i < count; i++) {
        items[i] = record_message(&record_order, orders[i], arena);
    }
    views_put_list(response, HOLDFAST__RESPONSE__BODY_ORDERS, items, count, arena);
}
