/* Which orders of memory belong into a list that is newest first. Order ids grow with the log, so the order of
 * ids is that of creation.
 *
 * A user has few orders, and they are chained. For every other list the queue of events tells what PostgreSQL does
 * not have yet, or has in an older state; it has the rest. Only without PostgreSQL all orders in memory are looked
 * at, a part at a time. */
#include "engine/views/order_find.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/payments/returnable.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/record/order_id.h"

#define EVENTS_LOOKED_MAX       16384 /* and the rest of the log entry */
#define BUYER_ORDERS_LOOKED_MAX 1024  /* a buyer with more has ended them one by one */
#define ORDERS_LOOKED_MAX       4096

/* A filter with its texts looked up. */
struct wanted {
    const struct order_filter *filter;
    uint32_t sale, user, sku; /* 0: any */
    bool none;                /* memory knows no such sale, user or SKU */
};

static struct wanted look_up(const struct engine *e, const struct order_filter *f)
{
    struct wanted w = {.filter = f};
    if (!engine_initialized(e)) {
        w.none = true;
        return w;
    }
    if (f->sale.len > 0) {
        w.sale = sale_find(e, f->sale);
        w.none = w.sale == 0;
    }
    if (f->user.len > 0) {
        w.user = user_find(e, f->user, hash_str(&e->secret, f->user));
        w.none = w.none || w.user == 0;
    }
    if (f->sku.len > 0) {
        w.sku = sku_find(e, f->sku, hash_str(&e->secret, f->sku));
        w.none = w.none || w.sku == 0;
    }
    return w;
}

static bool state_matches(const struct order_filter *f, uint64_t id, enum order_status status,
                          int64_t created_ms)
{
    return (f->before == 0 || id < f->before) &&
           (f->statuses == 0 || (f->statuses >> status & 1) != 0) && created_ms >= f->from_ms &&
           (f->to_ms == 0 || created_ms < f->to_ms);
}

static bool is_wanted(const struct engine *e, const struct wanted *w, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    const struct member *m = member_at(e, o->member);
    struct str reference = w->filter->reference;
    return (w->sale == 0 || m->sale == w->sale) && (w->user == 0 || m->user == w->user) &&
           (reference.len == 0 || str_equal(reference, order_reference(e, slot))) &&
           state_matches(w->filter, o->id, (enum order_status)o->status, o->created_ms) &&
           (!order_filter_selects_units(w->filter) ||
            order_has_selected_units(e, slot, w->sku, w->filter));
}

void order_ids_sink(uint64_t *ids, size_t count, size_t at)
{
    for (size_t child; (child = 2 * at + 1) < count; at = child) {
        child += child + 1 < count && ids[child + 1] < ids[child] ? 1 : 0;
        if (ids[at] <= ids[child]) {
            return;
        }
        uint64_t id = ids[at];
        ids[at] = ids[child];
        ids[child] = id;
    }
}

void order_ids_heapify(uint64_t *ids, size_t count)
{
    for (size_t at = count / 2; at-- > 0;) {
        order_ids_sink(ids, count, at);
    }
}

/* A heap sort: the library's qsort may take memory, and the engine takes none. */
void order_ids_sort(uint64_t *ids, size_t count)
{
    order_ids_heapify(ids, count);
    for (size_t left = count; left > 1; left--) { /* the least goes to the end */
        uint64_t id = ids[0];
        ids[0] = ids[left - 1];
        ids[left - 1] = id;
        order_ids_sink(ids, left - 1, 0);
    }
}

void order_ids_keep(uint64_t *ids, size_t *count, size_t max, uint64_t id)
{
    if (*count < max) {
        ids[(*count)++] = id;
        if (*count == max) {
            order_ids_heapify(ids, max);
        }
    } else if (id > ids[0]) { /* the least of those that are kept */
        ids[0] = id;
        order_ids_sink(ids, max, 0);
    }
}

bool order_filter_matches(const struct order_filter *f, const struct order_view *o)
{
    return (f->sale.len == 0 || str_equal(f->sale, o->sale)) &&
           (f->user.len == 0 || str_equal(f->user, o->user)) &&
           (f->reference.len == 0 || str_equal(f->reference, o->reference)) &&
           state_matches(f, o->id, o->status, o->created_ms);
}

bool engine_has_all_orders(const struct engine *e, struct str sale)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, sale) : 0;
    return slot != 0 && sale_orders_left(e, slot) == 0;
}

bool engine_has_every_order(const struct engine *e)
{
    return engine_initialized(e) && e->orders_left == 0;
}

bool engine_order_is_archived(const struct engine *e, uint64_t order)
{
    struct reply unused;
    return engine_initialized(e) && order_is_archived(e, order, &unused);
}

size_t engine_find_user_orders(const struct engine *e, const struct order_filter *f, uint64_t *ids,
                               size_t max)
{
    struct wanted w = look_up(e, f);
    size_t count = 0, looked = 0;
    for (uint32_t m = w.none ? 0 : user_at(e, w.user)->members; m != 0;
         m = member_at(e, m)->user_next) {
        for (uint32_t o = member_at(e, m)->newest_order; o != 0; o = order_at(e, o)->older) {
            if (looked++ == max) {
                return SIZE_MAX;
            }
            if (is_wanted(e, &w, o)) {
                ids[count++] = order_at(e, o)->id;
            }
        }
    }
    order_ids_sort(ids, count);
    return count;
}

/* An order that was exchanged matters no more than one that was cancelled. */
static unsigned weight_for_buyer(const struct engine *e, uint32_t slot)
{
    return order_was_exchanged(e, slot)
               ? 0
               : order_weight((enum order_status)order_at(e, slot)->status);
}

uint64_t engine_find_buyer_order(const struct engine *e, struct str sale, struct str user)
{
    uint32_t member = member_look_up(e, sale, user);
    uint32_t slot = member != 0 ? member_at(e, member)->newest_order : 0, best = slot;
    for (int i = 0; slot != 0 && i < BUYER_ORDERS_LOOKED_MAX;
         slot = order_at(e, slot)->older, i++) {
        if (weight_for_buyer(e, slot) > weight_for_buyer(e, best)) {
            best = slot;
        }
    }
    return best != 0 ? order_at(e, best)->id : 0;
}

size_t engine_find_referring_orders(const struct engine *e, const struct order_filter *f,
                                    uint64_t *ids, size_t max)
{
    struct wanted w = look_up(e, f);
    size_t count = 0, looked = 0;
    for (uint32_t o = w.none ? 0 : order_find_reference(e, f->reference); o != 0;
         o = order_details_at(e, o)->older) {
        if (looked++ == max) {
            return SIZE_MAX;
        }
        if (is_wanted(e, &w, o)) {
            ids[count++] = order_at(e, o)->id;
        }
    }
    order_ids_sort(ids, count);
    return count;
}

uint64_t engine_find_paid_order(const struct engine *e, struct str reference, struct str payment)
{
    struct hash128 key = payment_key(e, payment);
    uint32_t slot = order_find_reference(e, reference);
    for (int i = 0; slot != 0 && i < ORDERS_LOOKED_MAX; i++) {
        uint64_t paid_with = order_paid_with(e, slot);
        uint32_t paid = paid_with != 0 ? order_find(e, paid_with) : slot;
        if (paid != 0 && hash128_equal(key_of_order(e, paid), key)) {
            return order_at(e, paid)->id;
        }
        slot = order_details_at(e, slot)->older;
    }
    return 0;
}

/* The first event of a later log entry than this one. */
static uint64_t event_after(const struct engine *e, uint64_t index)
{
    uint64_t low = e->root->event_first, high = e->root->event_next;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (event_at(e, event_slot(e, middle))->index <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

enum fresh_orders engine_find_fresh_orders(const struct engine *e, const struct order_filter *f,
                                           uint64_t persisted, uint64_t *ids, size_t max,
                                           size_t *count, uint64_t *complete_from)
{
    struct wanted w = look_up(e, f);
    uint64_t first = e->root->event_first, next = e->root->event_next;
    first = persisted >= first ? persisted + 1 : first;
    *count = 0;
    *complete_from = f->before != 0 ? f->before : UINT64_MAX;
    bool changes = order_filter_changes(f);
    if (!changes && f->before != 0) { /* newer events only place newer orders */
        next = event_after(e, order_id_index(f->before));
    }
    uint64_t index = 0; /* of the last event looked at */
    for (uint64_t looked = 0; next > first; looked++) {
        const struct event *v = event_at(e, event_slot(e, next - 1));
        /* Stops between two log entries, whose orders have ids of their own: so the next page gets on. */
        if (*count == max || (looked >= EVENTS_LOOKED_MAX && v->index != index)) {
            *complete_from = *count == max ? *complete_from : order_id_make(index, 0, 0);
            order_ids_sort(ids, *count);
            return changes ? FRESH_TOO_MANY : FRESH_SOME;
        }
        next--;
        index = v->index;
        const struct order *o = v->order != 0 ? order_at(e, v->order) : NULL;
        bool placed = v->kind == EVENT_ORDER_PLACED || v->kind == EVENT_ORDER_EXCHANGE_PLACED;
        if (placed && o->id < *complete_from) {
            *complete_from = o->id;
        }
        /* Each order once: at the event that placed it, or at its last. */
        bool counts = o != NULL && (changes ? o->last_event == next : placed);
        if (counts && !w.none && is_wanted(e, &w, v->order)) {
            ids[(*count)++] = o->id;
        }
    }
    order_ids_sort(ids, *count);
    return FRESH_ALL;
}

/* Newer orders tend to have higher slots. Beginning there fills the page early, and most other orders fail on their ID alone. */
void engine_scan_orders(const struct engine *e, const struct order_filter *f, uint64_t *cursor,
                        uint64_t *ids, size_t *count, size_t max)
{
    struct wanted w = look_up(e, f);
    uint64_t used = w.none ? 0 : order_used(e);
    uint64_t first = *cursor != 0 && *cursor < used ? *cursor : used;
    uint64_t end = first > ORDERS_LOOKED_MAX ? first - ORDERS_LOOKED_MAX : 0;
    uint64_t before = f->before != 0 ? f->before : UINT64_MAX;
    for (uint64_t slot = first; slot > end; slot--) {
        uint64_t id = order_at(e, (uint32_t)slot)->id;
        bool is_full = *count == max;
        if (id != 0 && id < before && (!is_full || id > ids[0]) &&
            is_wanted(e, &w, (uint32_t)slot)) {
            order_ids_keep(ids, count, max, id);
        }
    }
    *cursor = end;
    if (*cursor == 0) {
        order_ids_sort(ids, *count);
    }
}

uint64_t engine_left_event(const struct engine *e)
{
    return e->left_event;
}
