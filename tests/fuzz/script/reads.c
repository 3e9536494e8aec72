/* See reads.h. Records are compared as the messages that a node would send, so a new field needs no change here. */
#include "tests/fuzz/script/reads.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/record/records.h"
#include "proto/record/sale_page.h"

#define PAGE_MAX   4
#define ORDERS_MAX 256 /* searches are checked if memory has fewer */
#define ANY        STR_LITERAL("")

/* ---- lists ---- */

struct listing {
    const struct engine *engine;
    size_t page_size;
    bool looks_up; /* each listed record is replaced by the one that its name finds */
    struct arena *arena;
    struct text records;
};

static void add_record(struct listing *l, const struct record *record, const void *view)
{
    const ProtobufCMessage *message = record_message(record, view, l->arena);
    uint8_t *packed = arena_alloc(l->arena, protobuf_c_message_get_packed_size(message) + 1);
    text_append(&l->records, packed, protobuf_c_message_pack(message, packed));
}

/* Adds all pages of a list, whose arguments before the cursor follow. visit gets each view before it is added. */
#define ADD_LIST(l, view, record, visit, list, ...)                                                \
    do {                                                                                           \
        static struct view page[PAGE_MAX];                                                         \
        uint64_t cursor = 0;                                                                       \
        do {                                                                                       \
            size_t count = list(__VA_ARGS__, &cursor, page, (l)->page_size);                       \
            CHECK(count <= (l)->page_size);                                                        \
            for (size_t i = 0; i < count; i++) {                                                   \
                visit(l, &page[i]);                                                                \
                add_record(l, &(record), &page[i]);                                                \
            }                                                                                      \
        } while (cursor != 0);                                                                     \
    } while (0)

static void visit_sku(const struct listing *l, struct sku_view *v)
{
    CHECK(!l->looks_up || engine_get_sku(l->engine, v->id, v));
}

static void visit_order(const struct listing *l, struct order_view *v)
{
    CHECK(!l->looks_up || engine_get_order(l->engine, v->id, v));
}

static void visit_eligibility(const struct listing *l, struct eligibility_view *v)
{
    CHECK(!l->looks_up || engine_get_eligibility(l->engine, v->sale, v->user, v));
}

static void visit_entry(const struct listing *l, struct entry_view *v)
{
    CHECK(!l->looks_up || engine_get_entry(l->engine, v->sale, v->user, v));
}

static void visit_lease(const struct listing *l, struct lease_view *v)
{
    CHECK(!l->looks_up || engine_get_lease(l->engine, v->name, v));
}

static void visit_denial(const struct listing *l, struct denial_view *v)
{
    CHECK(!l->looks_up || engine_get_denial(l->engine, v->user, v));
}

static void visit_return(const struct listing *l, const struct return_view *v)
{
    CHECK(v->reported < engine_events_next(l->engine));
}

static void visit_revoked(const struct listing *l, const struct revoked_view *v)
{
    CHECK(engine_is_revoked(l->engine, v->name));
}

static void add_draw(struct listing *l, struct str sale)
{
    struct draw_list_view list;
    uint64_t ids[PAGE_MAX], cursor = 0, total = 0;
    do {
        size_t count = engine_list_draw(l->engine, sale, &cursor, ids, l->page_size);
        text_append(&l->records, ids, count * sizeof ids[0]);
        total += count;
    } while (cursor != 0);
    if (engine_get_draw_list(l->engine, sale, &list)) {
        CHECK(list.is_whole == (total == list.entries));
    }
}

static void visit_sale(struct listing *l, struct sale_view *v)
{
    const struct engine *e = l->engine;
    struct sale_page shown;
    struct reply refusal;
    CHECK(!l->looks_up || engine_get_sale(e, v->id, v));
    CHECK(engine_get_page(e, v->id, &shown));
    add_record(l, &record_page, &shown);
    ADD_LIST(l, order_view, record_order, visit_order, engine_list_orders, e, v->id, ANY);
    ADD_LIST(l, eligibility_view, record_eligibility, visit_eligibility, engine_list_eligibilities,
             e, v->id);
    ADD_LIST(l, entry_view, record_entry, visit_entry, engine_list_entries, e, v->id);
    if (engine_draw_is_settled(e, v->id, &refusal)) {
        ADD_LIST(l, entry_view, record_entry, visit_entry, engine_list_not_drawn, e, v->id);
    }
    add_draw(l, v->id);
    text_appendf(&l->records, "%d", engine_has_all_orders(e, v->id));
}

static void add_state(struct listing *l)
{
    const struct engine *e = l->engine;
    ADD_LIST(l, sku_view, record_sku, visit_sku, engine_list_skus, e);
    ADD_LIST(l, sale_view, record_sale, visit_sale, engine_list_sales, e);
    ADD_LIST(l, lease_view, record_lease, visit_lease, engine_list_leases, e);
    ADD_LIST(l, denial_view, record_denial, visit_denial, engine_list_denials, e);
    ADD_LIST(l, return_view, record_payment, visit_return, engine_list_returns, e);
    ADD_LIST(l, revoked_view, record_revoked, visit_revoked, engine_list_revoked, e);
    for (struct draw_list_view v = {0}; engine_next_draw_list(e, v.cursor, &v);) {
        text_append_str(&l->records, v.sale);
    }
    text_appendf(&l->records, "%lld %d %d", (long long)engine_next_due_ms(e),
                 engine_has_every_order(e), engine_has_rollback_hold(e));
}

/* ---- searches for orders ---- */

struct orders {
    const struct engine *engine;
    struct order_view items[ORDERS_MAX]; /* all in memory, newest first */
    size_t count;
};

static int compare_newest_first(const void *left, const void *right)
{
    const struct order_view *a = left, *b = right;
    return (a->id < b->id) - (a->id > b->id);
}

static bool holds_sku(const struct engine *e, const struct order_view *o, struct str sku)
{
    for (const struct line_view *l = o->lines; l < o->lines + o->lines_count; l++) {
        struct sku_view v;
        CHECK(engine_get_sku(e, l->sku, &v));
        bool has_it = str_equal(l->sku, sku);
        for (uint32_t i = 0; i < v.parts.count; i++) {
            has_it = has_it || str_equal(v.parts.items[i].sku, sku);
        }
        if (has_it && l->refunded < l->quantity) {
            return true;
        }
    }
    return false;
}

/* The IDs must be the newest `max` that match the filter, and that hold the SKU if one is given. */
static void check_found(const struct orders *all, const struct order_filter *f, struct str sku,
                        const uint64_t *ids, size_t count, size_t max)
{
    size_t matches = 0;
    for (const struct order_view *o = all->items; o < all->items + all->count && matches < max;
         o++) {
        if (order_filter_matches(f, o) && (sku.len == 0 || holds_sku(all->engine, o, sku))) {
            CHECK(matches < count && ids[matches] == o->id);
            matches++;
        }
    }
    CHECK(matches == count);
}

/* The orders with unacknowledged events are some of those that match. */
static void check_fresh(const struct engine *e, const struct order_filter *f)
{
    uint64_t ids[PAGE_MAX], complete_from;
    size_t count;
    (void)engine_find_fresh_orders(e, f, 0, ids, PAGE_MAX, &count, &complete_from);
    for (size_t i = 0; i < count; i++) {
        struct order_view o;
        CHECK(i == 0 || ids[i] < ids[i - 1]);
        CHECK(engine_get_order(e, ids[i], &o) && order_filter_matches(f, &o));
    }
}

static void check_filter(const struct orders *all, const struct order_filter *f)
{
    const struct engine *e = all->engine;
    uint64_t ids[ORDERS_MAX], cursor = 0;
    size_t count = 0;
    do {
        engine_scan_orders(e, f, &cursor, ids, &count, PAGE_MAX);
    } while (cursor != 0);
    check_found(all, f, ANY, ids, count, PAGE_MAX);
    if (f->user.len > 0) {
        check_found(all, f, ANY, ids, engine_find_user_orders(e, f, ids, ORDERS_MAX), ORDERS_MAX);
    }
    if (f->reference.len > 0) {
        count = engine_find_referring_orders(e, f, ids, ORDERS_MAX);
        check_found(all, f, ANY, ids, count, ORDERS_MAX);
    }
    check_fresh(e, f);
}

/* Searches for orders that have something in common with this one. */
static void check_searches_like(const struct orders *all, const struct order_view *o)
{
    const struct engine *e = all->engine;
    const struct order_filter same_status = {.statuses = 1U << o->status};
    struct order_view best;
    struct sku_view sku;
    check_filter(all, &(struct order_filter){.sale = o->sale, .before = o->id});
    check_filter(all, &(struct order_filter){.user = o->user, .statuses = same_status.statuses});
    check_filter(all, &(struct order_filter){.reference = o->reference, .from_ms = o->created_ms});
    CHECK(engine_get_order(e, engine_find_buyer_order(e, o->sale, o->user), &best));
    CHECK(str_equal(best.sale, o->sale) && str_equal(best.user, o->user));
    CHECK(o->status != ORDER_PENDING_PAYMENT || best.status == ORDER_PENDING_PAYMENT);
    if (o->status == ORDER_PENDING_PAYMENT || o->status == ORDER_PAID) {
        uint64_t ids[PAGE_MAX];
        CHECK(engine_get_sku(e, o->lines[0].sku, &sku));
        struct str part = sku.parts.count > 0 ? sku.parts.items[0].sku : sku.id;
        size_t count = engine_find_holders(e, part, &same_status, ids, PAGE_MAX);
        check_found(all, &same_status, part, ids, count, PAGE_MAX);
    }
}

static void check_searches(const struct engine *e)
{
    static struct orders all;
    uint64_t cursor = 0;
    all.engine = e;
    all.count = engine_list_orders(e, ANY, ANY, &cursor, all.items, ORDERS_MAX);
    if (cursor != 0) {
        return;
    }
    qsort(all.items, all.count, sizeof all.items[0], compare_newest_first);
    for (size_t i = 0; i < all.count; i++) {
        check_searches_like(&all, &all.items[i]);
    }
}

void reads_check(const struct engine *engine, const struct engine *loaded)
{
    struct arena arena;
    arena_init(&arena);
    struct listing a = {.engine = engine, .page_size = PAGE_MAX, .arena = &arena};
    struct listing b = {.engine = loaded, .page_size = 1, .looks_up = true, .arena = &arena};
    add_state(&a);
    add_state(&b);
    CHECK(a.records.len == b.records.len);
    CHECK(memcmp(a.records.data, b.records.data, a.records.len) == 0);
    text_close(&a.records);
    text_close(&b.records);
    arena_close(&arena);
    check_searches(engine);
}
