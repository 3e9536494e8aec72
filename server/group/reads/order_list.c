/* See order_list.h.
 *
 * A filter scans a bounded number of rows, because every change would have to update an index on
 * the status. An index by time in memory would slow every order, and an abandoned list would
 * hold a database snapshot open. Lists are merged only on request, because the audit needs
 * memory alone. */
#include "server/group/reads/order_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "engine/views/holders.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"
#include "server/group/reads/views.h"

#define IDS_MAX     4096 /* of a user's orders in memory, or of orders that changed a moment ago */
#define ID_TOP      ((uint64_t)INT64_MAX)
#define ID_TEXT     ((size_t)ORDER_ID_TEXT_SIZE - 1)
#define CURSOR_SIZE 80
_Static_assert(ORDER_PAGE_LINES_MAX >= VIEWS_LIST_LIMIT_MAX * OFFERED_LINES_MAX,
               "only carts shorten a page");

/* ---- the request ---- */

/* The end of a cursor: the units, a dot and the index. */
static bool read_units_left(struct units_left *left, struct str text)
{
    const char *dot = memchr(text.ptr, '.', text.len);
    if (dot == NULL) {
        return false;
    }
    struct str units_text = {text.ptr, (uint32_t)(dot - text.ptr)};
    struct str index_text = {dot + 1, text.len - units_text.len - 1};
    uint64_t units;
    if (!str_to_u64(units_text, &units) || units >= UNITS_UNKNOWN) {
        return false;
    }
    left->units = (int64_t)units;
    return str_to_u64(index_text, &left->index);
}

/* "o", the id below which the page begins, given_from where there is one, and a dot and `left` where that is known. No cursor of
 * other lists begins so: those are hexadecimal numbers. */
static bool read_cursor(struct order_list *l, struct str cursor)
{
    if (cursor.len == 0) {
        return true;
    }
    const char *dot = memchr(cursor.ptr, '.', cursor.len);
    if (dot != NULL) {
        cursor.len = (uint32_t)(dot - cursor.ptr);
        if (!order_filter_selects_units(&l->filter) ||
            !read_units_left(&l->left, str_from(dot + 1))) {
            return false;
        }
    }
    bool pair = cursor.len == 1 + 2 * ID_TEXT;
    if (cursor.ptr[0] != 'o' || (!pair && cursor.len != 1 + ID_TEXT)) {
        return false;
    }
    struct str before = {cursor.ptr + 1, ID_TEXT}, given = {cursor.ptr + 1 + ID_TEXT, ID_TEXT};
    return order_id_parse(before, &l->before) == 0 &&
           (!pair || order_id_parse(given, &l->given_from) == 0);
}

const char *order_list_open(struct order_list *l, const Holdfast__List *request)
{
    *l = (struct order_list){
        .filter = views_order_filter(request),
        .limit = request->limit == 0 ? VIEWS_LIST_LIMIT_DEFAULT : request->limit,
        .given_from = ID_TOP,
        .left.units = UNITS_UNKNOWN,
    };
    struct order_filter *f = &l->filter;
    if (l->limit > VIEWS_LIST_LIMIT_MAX) {
        return "limit: 1 to 500";
    } else if (f->sale.len > ID_SIZE_MAX || f->user.len > ID_SIZE_MAX) {
        return "sale, user: at most 64 bytes";
    } else if (f->sku.len > ID_SIZE_MAX) {
        return "sku: at most 64 bytes";
    } else if (f->reference.len > REFERENCE_SIZE_MAX) {
        return "reference: at most 64 bytes";
    } else if (!str_copy(l->payment, sizeof l->payment, str_from(request->payment))) {
        return "payment: at most 128 bytes";
    } else if (!read_cursor(l, str_from(request->cursor))) {
        return "the cursor is not valid: start again without a cursor";
    }
    struct str *texts[] = {&f->sale, &f->user, &f->reference, &f->sku};
    char *at = l->texts;
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        texts[i]->ptr = memcpy(at, texts[i]->ptr, texts[i]->len);
        at += texts[i]->len;
    }
    l->ids = check_malloc(IDS_MAX * sizeof l->ids[0]);
    return NULL;
}

void order_list_close(struct order_list *l)
{
    free(l->ids);
}

/* ---- what memory has ---- */

/* Nothing that the list could have has left memory. That one shard has no acknowledged event does not tell: with
 * several PostgreSQL servers, orders of the others may have left. */
static bool is_all_in_memory(const struct order_list *l, const struct engine *e)
{
    uint32_t shards = engine_shards(e);
    return shards == 0 || engine_events_first(e) == 1 ||
           (l->filter.user.len > 0 &&
            engine_events_acked(e, shard_of_user(l->filter.user, shards)) == 0);
}

/* By the counts of the sale, or of all sales. Without a database, what has left memory is forgotten: there is nothing
 * else to list. */
static bool has_left_nothing(const struct order_list *l, const struct engine *e)
{
    return engine_has_every_order(e) || !engine_has_database(e) ||
           (l->filter.sale.len > 0 && engine_has_all_orders(e, l->filter.sale));
}

/* Up to which event PostgreSQL has all: of the user's shard, or of every shard. */
static uint64_t find_persisted(const struct order_list *l, const struct engine *e)
{
    uint32_t shards = engine_shards(e);
    if (is_all_in_memory(l, e)) {
        return 0;
    } else if (l->filter.user.len > 0) {
        return engine_events_acked(e, shard_of_user(l->filter.user, shards));
    }
    uint64_t persisted = UINT64_MAX;
    for (uint32_t shard = 0; shard < shards; shard++) {
        uint64_t acked = engine_events_acked(e, shard);
        persisted = acked < persisted ? acked : persisted;
    }
    return persisted;
}

/* Up to which event a database must have all to know every order that has left memory. */
static uint64_t find_needed(const struct order_list *l, const struct engine *e)
{
    uint64_t left = engine_left_event(e);
    if (l->filter.user.len > 0 && engine_shards(e) > 0) {
        uint64_t acked = engine_events_acked(e, shard_of_user(l->filter.user, engine_shards(e)));
        return acked < left ? acked : left;
    }
    return left;
}

/* A page is of one moment: later orders are not in it. Else it could have one and lack another that came before. */
static void set_top(struct order_list *l, const struct engine *e)
{
    uint64_t next = order_id_make(engine_index(e) + 1, 0, 0);
    l->filter.before = l->before != 0 && l->before < next ? l->before : next;
}

/* All of the user, or with the reference: these are chained. False: neither is asked for, or there are too many. */
static bool find_chained(struct order_list *l, const struct engine *e)
{
    const struct order_filter *f = &l->filter;
    if (f->user.len == 0 && f->reference.len == 0) {
        return false;
    }
    l->count = f->reference.len > 0 ? engine_find_referring_orders(e, f, l->ids, IDS_MAX)
                                    : engine_find_user_orders(e, f, l->ids, IDS_MAX);
    l->has_all = l->count != SIZE_MAX;
    return l->has_all;
}

/* A node that is behind the one that made the cursor cannot tell which orders have changed, and begins with its own figures. A
 * buyer's list has no bound, because its cursor would show the shop's figures. */
static void find_units_left(struct order_list *l, const struct engine *e)
{
    if (order_filter_searches_units(&l->filter) &&
        (l->left.index == 0 || l->left.index > engine_index(e))) {
        l->left = (struct units_left){engine_units_selected_max(e, &l->filter), engine_index(e)};
    }
}

enum order_list_source order_list_gather(struct order_list *l, const struct engine *e)
{
    const struct order_filter *f = &l->filter;
    set_top(l, e);
    find_units_left(l, e);
    if (l->left.units == 0 && l->payment[0] == '\0') {
        l->count = 0;
        l->has_all = true;
        return ORDER_LIST_MEMORY;
    }
    l->persisted = find_persisted(l, e);
    bool in_memory = is_all_in_memory(l, e);
    bool all = in_memory || has_left_nothing(l, e);
    if (find_chained(l, e)) {
        return all ? ORDER_LIST_MEMORY : ORDER_LIST_ARCHIVE;
    }
    size_t max = order_filter_changes(f) ? IDS_MAX : l->limit;
    enum fresh_orders fresh =
        engine_find_fresh_orders(e, f, l->persisted, l->ids, max, &l->count, &l->complete_from);
    if (fresh == FRESH_TOO_MANY) {
        return ORDER_LIST_BEHIND;
    }
    if (fresh == FRESH_ALL && in_memory) {
        l->complete_from = 0;
        return ORDER_LIST_MEMORY;
    }
    bool is_full = l->count >= l->limit && l->ids[l->limit - 1] >= l->complete_from;
    return fresh == FRESH_SOME || is_full ? ORDER_LIST_MEMORY : ORDER_LIST_ARCHIVE;
}

struct archive_list order_list_question(const struct order_list *l, const struct engine *e)
{
    uint64_t needed = find_needed(l, e);
    return (struct archive_list){
        .filter = &l->filter,
        .limit = l->limit,
        .shards = engine_shards(e),
        .user_shard = l->filter.user.len > 0 ? shard_of_user(l->filter.user, engine_shards(e)) : 0,
        .persisted = l->persisted > needed ? l->persisted : needed,
        .payment = str_from(l->payment),
    };
}

bool order_list_is_current(const struct order_list *l, const struct engine *e,
                           const struct archive_answer *rows)
{
    return rows->persisted >= find_needed(l, e);
}

/* ---- without PostgreSQL ---- */

static uint64_t count_recalls(const struct engine *e)
{
    struct engine_stats stats;
    engine_get_stats(e, &stats);
    return stats.commands[COMMAND_ORDER_RECALL];
}

bool order_list_scan_begin(struct order_list *l, const struct engine *e,
                           enum order_list_source *source)
{
    set_top(l, e);
    if (find_chained(l, e)) {
        *source = has_left_nothing(l, e) ? ORDER_LIST_MEMORY : ORDER_LIST_ARCHIVE;
        return true;
    }
    l->count = 0;
    l->cursor = 0;
    l->recalls = count_recalls(e);
    l->is_whole = has_left_nothing(l, e);
    return order_list_scan(l, e, source);
}

bool order_list_scan(struct order_list *l, const struct engine *e, enum order_list_source *source)
{
    struct order_filter f = l->filter;
    f.before = l->given_from < f.before ? l->given_from : f.before;
    engine_scan_orders(e, &f, &l->cursor, l->ids, &l->count, l->limit + 1);
    if (l->cursor != 0) {
        return false;
    }
    l->has_all = true;
    /* Meanwhile one may have left and come back to where it was not seen. */
    bool is_whole = l->is_whole && has_left_nothing(l, e) && count_recalls(e) == l->recalls;
    *source = is_whole ? ORDER_LIST_MEMORY : ORDER_LIST_ARCHIVE;
    return true;
}

/* ---- the page ---- */

/* Merges both, the largest id first, as far down as both are complete. Returns the id at which it ends, if there may be
 * more below it; else 0. */
static uint64_t fill_page(const struct order_list *l, const struct engine *e,
                          const struct archive_answer *rows, uint64_t complete_from,
                          struct order_page *p, struct arena *arena)
{
    size_t i = 0;
    uint32_t k = 0, lines = 0, rows_count = rows != NULL ? rows->count : 0;
    uint64_t last = 0;
    struct order_view view;
    p->orders = arena_alloc(arena, l->limit * sizeof p->orders[0]);
    while (i < l->count || k < rows_count) {
        uint64_t known = i < l->count ? l->ids[i] : 0;
        const struct order_view *row = k < rows_count ? &rows->orders[k] : NULL;
        uint64_t id = row != NULL && row->id > known ? row->id : known;
        if (id < complete_from) {
            return 0;
        } else if (p->count == l->limit || lines >= ORDER_PAGE_LINES_MAX) {
            return last;
        }
        i += id == known;
        k += row != NULL && row->id == id;
        if (engine_get_order(e, id, &view)) {
            if (id >= l->given_from || !order_filter_matches(&l->filter, &view) ||
                !engine_order_has_units(e, &l->filter, &view)) {
                continue;
            }
            struct order_view *copy = arena_alloc(arena, ORDER_VIEW_SIZE(view.lines_count));
            memcpy(copy, &view, ORDER_VIEW_SIZE(view.lines_count));
            p->orders[p->count++] = copy;
        } else if (row != NULL && row->id == id && engine_order_has_units(e, &l->filter, row)) {
            p->orders[p->count++] = row;
        } else {
            continue; /* it has left memory since, or PostgreSQL could not check its SKUs */
        }
        lines += p->orders[p->count - 1]->lines_count;
        last = id;
    }
    return 0;
}

static void subtract_units(const struct order_list *l, const struct engine *e,
                           struct order_page *page)
{
    for (uint32_t i = 0; i < page->count; i++) {
        const struct order_view *order = page->orders[i];
        /* An order that is being pruned can count as shipped, although its row does not say so. */
        if (order->changed_index <= page->left.index && !engine_may_have_pruned(e, order->id)) {
            page->left.units -= engine_units_selected(e, &l->filter, order);
        }
    }
    if (page->left.units == 0) {
        page->next = 0;
    } else if (page->left.units < 0) { /* The rows do not match the figures. */
        page->left.units = UNITS_UNKNOWN;
    }
}

bool order_list_page(const struct order_list *l, const struct engine *e,
                     enum order_list_source source, const struct archive_answer *rows,
                     struct order_page *page, struct arena *arena)
{
    uint64_t top = l->filter.before;
    bool partial = source == ORDER_LIST_ARCHIVE && rows == NULL;
    uint64_t complete_from = rows != NULL ? rows->complete_from : l->has_all ? 0 : l->complete_from;
    *page = (struct order_page){.given = l->given_from, .left = l->left};
    page->next = fill_page(l, e, rows, complete_from, page, arena);
    if (partial && l->has_all) {
        /* Orders that only PostgreSQL has may stand between these: the next pages begin above them. */
        page->given = page->next != 0 ? page->next : 1;
        page->next = top;
    } else if (page->next == 0 && complete_from != 0) {
        page->next = complete_from < top ? complete_from : top;
    }
    if (page->given != ID_TOP) { /* An order that leaves memory can be on two pages. */
        page->left.units = UNITS_UNKNOWN;
    } else if (page->left.units != UNITS_UNKNOWN) {
        subtract_units(l, e, page);
    }
    return !partial || page->count > 0;
}

static uint64_t find_paid_order(const struct order_list *l, const struct engine *e,
                                const struct archive_answer *rows)
{
    if (l->payment[0] == '\0') {
        return 0;
    }
    uint64_t id = engine_find_paid_order(e, l->filter.reference, str_from(l->payment));
    return id == 0 && rows != NULL ? rows->paid_order : id;
}

bool order_list_answer(const struct order_list *l, const struct engine *e,
                       enum order_list_source source, const struct archive_answer *rows,
                       Holdfast__Response *response, struct arena *arena)
{
    struct order_page p;
    if (!order_list_page(l, e, source, rows, &p, arena)) {
        return false;
    }
    uint64_t paid_order = find_paid_order(l, e, rows);
    bool is_partial = source == ORDER_LIST_ARCHIVE && rows == nullptr;
    if (is_partial && l->payment[0] != '\0' && paid_order == 0) {
        return false; /* the payment may belong to an older order with the same reference */
    }
    views_put_orders(p.orders, p.count, response, arena);
    response->orders->paid_order = paid_order;
    if (p.next != 0) {
        char *cursor = response->next_cursor = arena_alloc(arena, CURSOR_SIZE);
        cursor[0] = 'o';
        order_id_format(p.next, cursor + 1);
        if (p.given != ID_TOP) {
            order_id_format(p.given, cursor + 1 + ID_TEXT);
        } else if (p.left.units != UNITS_UNKNOWN) {
            snprintf(cursor + 1 + ID_TEXT, CURSOR_SIZE - 1 - ID_TEXT, ".%" PRId64 ".%" PRIu64,
                     p.left.units, p.left.index);
        }
    }
    return true;
}
