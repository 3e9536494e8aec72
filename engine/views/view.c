/* Reading: views of the state as it is between two applies. Nothing here changes anything. */
#include "engine/event_queue.h"
#include "engine/lease.h"
#include "engine/orders/order.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_strike.h"
#include "engine/orders/order_texts.h"
#include "engine/payments/returnable.h"
#include "engine/refunds/goodwill.h"
#include "engine/refunds/unit_worth.h"
#include "engine/sales/denial.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/state/waiting.h"
#include "engine/turns/turns.h"
#include "engine/views.h"
#include "proto/record/order_id.h"

static void view_sku(const struct engine *e, uint32_t slot, struct sku_view *out)
{
    const struct sku *s = sku_at(e, slot);
    struct stock_figures f = stock_figures_of(e, slot);
    struct shelf_figures shelf = shelf_figures_of(e, slot);
    *out = (struct sku_view){
        .id = sku_id(s),
        .title = {s->title, s->title_size},
        .version = s->version,
        .available = f.available,
        .reserved = f.reserved,
        .sold = f.sold,
        .received = f.received,
        .missing = f.missing,
        .withheld = withheld_units(e, slot),
        .departed = sku_shelf_at(e, slot)->departed,
        .shipped = shelf.shipped,
        .to_restock = shelf.to_restock,
        .on_hand = shelf.on_hand,
        .stock_version = shelf.stock_version,
        .moved_ms = shelf.moved_ms,
        .has_moved = sku_shelf_at(e, slot)->moved_index != 0,
        .floor = sku_shelf_at(e, slot)->floor,
        .low_units = sku_more_at(e, slot)->low_units,
        .oversell_allowance = s->oversell_allowance,
        .parts.count = s->parts_count,
    };
    for (uint32_t i = 0; i < s->parts_count; i++) {
        struct stock_part p = sku_part(e, slot, i);
        out->parts.items[i] = (struct sku_part){sku_id(sku_at(e, p.sku)), p.quantity};
    }
}

/* How many of an offer's free units are kept for the first entry of a waiting line, or left to the entries of idle sales. */
static int64_t units_kept(const struct engine *e, uint32_t sale, uint32_t sku, int64_t free)
{
    int64_t left = free;
    for (uint32_t i = 0;
         rule_in_force(e, RULE_LINE_HOLDS) && left > 0 && i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        if (sku_at(e, p.sku)->waited != 0) {
            left = part_makes(p, turn_spare(turns_find(e, p.sku), left * p.quantity));
        }
        int64_t awaited =
            sale_gives_turns(e, sale) ? turn_units_awaited_elsewhere(e, p.sku, sale) : 0;
        int64_t spare = part_makes(p, sku_at(e, p.sku)->available - awaited);
        if (awaited > 0 && spare < left) {
            left = spare > 0 ? spare : 0;
        }
    }
    return free - left;
}

/* After the first head, each remaining place is kept for one small quantity, so that large requests cannot use them up. */
static void view_line_heads(const struct engine *e, struct rank_key queue, struct offer_view *out)
{
    uint32_t units_max = UINT32_MAX;
    for (uint32_t member; (member = waiting_first(e, queue, units_max)) != 0;) {
        const struct line_entry *x = line_entry_at(e, member);
        out->line_heads[out->line_heads_count++] = (struct line_head_view){x->rank, x->quantity};
        units_max = (x->quantity < LINE_HEADS_MAX ? x->quantity : LINE_HEADS_MAX) - 1;
    }
}

/* The ranks of a draw are public, so its heads would reveal how many units have been given out. */
static bool shows_line_heads(const struct sale_view *s)
{
    return s->waiting > 0 &&
           (s->allocation != ALLOCATION_DRAW || (s->draw_stage == DRAW_DONE && !s->figures_hidden));
}

static void view_offers(const struct engine *e, uint32_t slot, struct sale_view *out)
{
    const struct sale *s = sale_at(e, slot);
    out->sold_out = !sale_is_catalogue(e, slot);
    out->offers_count = s->offers_count;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        const struct offer *o = offer_at(e, slot * SALE_OFFERS_MAX + i);
        const struct sku *k = sku_at(e, s->offer_skus[i]);
        struct stock_figures f = stock_figures_of(e, s->offer_skus[i]);
        int64_t free = stock_free(e, s->offer_skus[i]) + o->oversell_allowance;
        /* To buyers they are reserved. */
        int64_t kept = units_kept(e, slot, s->offer_skus[i], free);
        out->offers[i] = (struct offer_view){
            .sku = sku_id(k),
            .title = {k->title, k->title_size},
            .unit_price = o->unit_price,
            .units_per_order_max = o->units_per_order_max,
            .oversell_allowance = o->oversell_allowance,
            .available = f.available - kept,
            .reserved = f.reserved + kept,
            .sold = f.sold,
            .missing = f.missing,
            .sold_out = free <= kept,
            .has_parts = k->parts_count > 0,
        };
        if (shows_line_heads(out)) {
            view_line_heads(e, waiting_queue(s->offer_skus[i], slot), &out->offers[i]);
        }
        out->sold_out = out->sold_out && out->offers[i].sold_out;
    }
}

static void view_allocation(const struct engine *e, uint32_t slot, struct sale_view *out)
{
    const struct sale_line *l = sale_line_at(e, slot);
    out->waiting = out->phase == SALE_CLOSED ? 0 : l->waiting;
    out->draw_source = (struct str){l->source, l->source_size};
    out->draw_value = (struct str){l->value, l->value_size};
    out->draw_stage = (enum draw_stage)l->stage;
    out->draw_entries = l->stage >= DRAW_SEALED ? l->entries : 0;
    out->draw_seal = l->stage >= DRAW_SEALED ? l->seal : NULL;
}

static void view_options(const struct engine *e, uint32_t slot, struct sale_view *out)
{
    const struct sale *sale = sale_at(e, slot);
    const struct sale_more *more = sale_more_at(e, slot);
    const struct sale_line *line = sale_line_at(e, slot);
    out->cannot_reopen = out->phase == SALE_CLOSED && !sale_can_reopen(e, sale);
    const struct sale_settings *settings = sale_settings_at(e, slot);
#define EARLY(kind, member, record, field, ...) out->member = (SALE_TYPE_##kind)(record)->field;
#define LATER(kind, member, ...)                out->member = (SALE_TYPE_##kind)settings->member;
    SALE_EARLY_OPTIONS(EARLY)
    SALE_LATER_OPTIONS(LATER)
#undef EARLY
#undef LATER
}

static void view_sale(const struct engine *e, uint32_t slot, struct sale_view *out)
{
    const struct sale *s = sale_at(e, slot);
    memset(out, 0, sizeof *out);
    out->id = sale_id(s);
    out->title = (struct str){s->title, s->title_size};
    out->version = s->version;
    out->phase = sale_phase_at(s, e->root->time_ms);
    memcpy(out->currency, s->currency, sizeof out->currency);
    view_options(e, slot, out);
    out->rights_exhausted = !eligibility_rights_left(e, slot);
    out->eligibilities_granted = s->eligibilities_granted;
    out->orders_placed = s->orders_placed;
    out->orders_paid = s->orders_paid;
    out->orders_expired = s->orders_expired;
    out->orders_cancelled = s->orders_cancelled;
    out->orders_replaced = sale_successions_at(e, slot)->replaced;
    out->orders_exchanged = sale_successions_at(e, slot)->exchanged;
    const struct sale_more *more = sale_more_at(e, slot);
    out->granted_by_now = sale_granted_by(e, slot);
    out->changed_ms = more->changed_ms;
    out->changed_by = (struct str){more->by, more->by_size};
    out->claims = sale_claims_read(sale_claims_at(e, slot));
    out->claims_version = s->claims_version;
    view_allocation(e, slot, out);
    view_offers(e, slot, out);
}

static void view_order(const struct engine *e, uint32_t slot, struct order_view *out)
{
    const struct order *o = order_at(e, slot);
    const struct member *m = member_at(e, o->member);
    memset(out, 0, ORDER_VIEW_SIZE(0));
    out->id = o->id;
    out->version = order_version(e, slot);
    out->sale = sale_id(sale_at(e, m->sale));
    out->user = user_id(e, user_at(e, m->user));
    order_texts_get(e, slot, out->texts);
    out->replaces = order_details_at(e, slot)->replaces;
    out->replaced_by = order_details_at(e, slot)->replaced_by;
    out->exchanges_closed = order_details_at(e, slot)->exchanges_closed != 0;
    out->paid_with = order_paid_with(e, slot);
    out->payment_pending = order_has_payment_pending(o);
    order_extras_get(e, slot, &out->extras);
    out->extras_version = order_extras_version(e, slot);
    if ((o->marks & ORDER_HAS_DETAILS) != 0) {
        out->goodwill_amount = (uint64_t)order_goodwill(e, slot);
        out->strike_id = order_strike_id(e, slot);
    }
    out->status = (enum order_status)o->status;
    out->rehearsal = (o->marks & ORDER_REHEARSED) != 0;
    out->from_line = (o->marks & ORDER_FROM_LINE) != 0;
    memcpy(out->currency, o->currency, sizeof out->currency);
    out->amount = o->amount;
    out->created_ms = o->created_ms;
    out->pay_by_ms = o->pay_by_ms;
    out->changed_ms = o->changed_ms;
    out->created_index = order_id_index(o->id);
    out->changed_index = o->changed_index;
    struct order_line lines[ORDER_LINES_MAX], left[ORDER_LINES_MAX];
    out->lines_count = order_lines(e, o, lines);
    order_lines_left(e, slot, left);
    bool refunded = o->status == ORDER_REFUNDED;
    out->refunded_amount = o->amount - (refunded ? 0 : order_money_held(e, slot));
    bool restockable =
        (o->marks & ORDER_UNITS_CONSUMED) != 0 && rule_in_force(e, RULE_WRITE_OFFS_CAN_RESTOCK);
    out->has_platform_refund = order_details_at(e, slot)->has_platform_refund != 0;
    out->written_off_event = restockable ? order_shelf_at(e, slot)->written_off_event : 0;
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, slot, shipped);
    for (uint32_t i = 0; i < out->lines_count; i++) {
        out->lines[i] = (struct line_view){
            .sku = sku_id(sku_at(e, lines[i].sku)),
            .quantity = lines[i].quantity,
            .refunded = lines[i].quantity - (refunded ? 0 : left[i].quantity),
            .consumed = restockable ? left[i].quantity : 0,
            .shipped = refunded ? 0 : shipped[i],
            .consumed_shipped = refunded ? shipped[i] : 0,
            .unit_price = lines[i].unit_price,
        };
    }
}

static void view_member(const struct engine *e, uint32_t slot, struct eligibility_view *out)
{
    const struct member *m = member_at(e, slot);
    *out = (struct eligibility_view){
        .sale = sale_id(sale_at(e, m->sale)),
        .user = user_id(e, user_at(e, m->user)),
        .granted_ms = m->granted_ms,
        .granted = (m->flags & MEMBER_GRANTED) != 0,
        .use_by_ms = (m->flags & MEMBER_HAS_END) != 0 ? member_more_at(e, slot)->use_by_ms : 0,
        .orders = m->orders,
        .units = m->units,
    };
}

static void view_lease(const struct engine *e, uint32_t slot, struct lease_view *out)
{
    const struct lease *l = lease_at(e, slot);
    *out = (struct lease_view){
        .name = lease_name(l),
        .owner = {l->owner, l->owner_size},
        .token = l->token,
        .expires_ms = l->expires_ms,
    };
}

static void view_denial(const struct engine *e, uint32_t slot, struct denial_view *out)
{
    const struct user *u = user_at(e, slot);
    *out = (struct denial_view){
        .user = user_id(e, u),
        .reason = text_get(e, u->reason),
        .strikes = u->strikes,
        .until_ms = u->denied_until_ms,
        .denied = user_denied(e, u),
    };
}

static void view_return(const struct engine *e, uint32_t slot, struct return_view *out)
{
    const struct returnable *p = returnable_at(e, slot);
    *out = (struct return_view){
        .payment = {p->id, p->id_size},
        .reason = returnable_reason(p->result),
        .order = p->order,
        .reported = p->reported,
        .shard = p->shard,
        .amount = p->amount,
        .received_ms = p->received_ms,
        .paid_ms = p->paid_ms,
        .refunded_amount = p->refunded,
        .unreadable = payment_note_get(e, p->unreadable),
        .review = str_from(payment_review_code(returnable_review(p->result))),
    };
    memcpy(out->currency, p->currency, sizeof out->currency);
}

static bool has_denial(const struct user *u)
{
    return u->id_size > 0 && (u->denied != 0 || u->strikes > 0);
}

static bool lease_alive(const struct engine *e, uint32_t slot)
{
    const struct lease *l = lease_at(e, slot);
    return l->token != 0 && l->expires_ms > e->root->time_ms;
}

/* More would begin to displace each other from the cache. */
#define PREFETCH_SKUS_MAX 128

void engine_prefetch_skus(const struct engine *e, const struct str *ids, size_t count)
{
    uint64_t hashes[PREFETCH_SKUS_MAX];
    uint32_t slots[PREFETCH_SKUS_MAX];
    count = count < PREFETCH_SKUS_MAX ? count : PREFETCH_SKUS_MAX;
    if (!engine_initialized(e)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        hashes[i] = hash_str(&e->secret, ids[i]);
    }
    /* Each round is a short loop of its own, so that its cache misses overlap. */
    for (size_t i = 0; i < count; i++) {
        map_prefetch(&e->skus, hashes[i]);
    }
    for (size_t i = 0; i < count; i++) {
        struct map_walk walk = map_find(&e->skus, hashes[i]);
        slots[i] = map_next(&walk);
    }
    for (size_t i = 0; i < count; i++) {
        const struct sku *s = sku_at(e, slots[i]);
        prefetch_to_read(s);
        prefetch_to_read(s->id + sizeof(uint64_t));
        prefetch_to_read(s->title + sizeof(uint64_t));
        prefetch_to_read(sku_more_at(e, slots[i]));
        prefetch_to_read(sku_shelf_at(e, slots[i]));
        prefetch_to_read(&sku_shelf_at(e, slots[i])->moved_ms);
    }
}

bool engine_get_sku(const struct engine *e, struct str id, struct sku_view *out)
{
    uint32_t slot = engine_initialized(e) ? sku_find(e, id, hash_str(&e->secret, id)) : 0;
    if (slot != 0) {
        view_sku(e, slot, out);
    }
    return slot != 0;
}

bool engine_get_sale(const struct engine *e, struct str id, struct sale_view *out)
{
    uint32_t slot = engine_initialized(e) ? sale_find(e, id) : 0;
    if (slot != 0) {
        view_sale(e, slot, out);
    }
    return slot != 0;
}

bool engine_has_sale(const struct engine *e, struct str id)
{
    return engine_initialized(e) && sale_find(e, id) != 0;
}

bool engine_get_order(const struct engine *e, uint64_t id, struct order_view *out)
{
    uint32_t slot = engine_initialized(e) ? order_find(e, id) : 0;
    if (slot != 0) {
        view_order(e, slot, out);
    }
    return slot != 0;
}

static uint32_t find_user(const struct engine *e, struct str id)
{
    return engine_initialized(e) ? user_find(e, id, hash_str(&e->secret, id)) : 0;
}

bool engine_get_eligibility(const struct engine *e, struct str sale, struct str user,
                            struct eligibility_view *out)
{
    uint32_t slot = member_look_up(e, sale, user);
    if (slot != 0) {
        view_member(e, slot, out);
    }
    return slot != 0;
}

bool engine_get_lease(const struct engine *e, struct str name, struct lease_view *out)
{
    uint32_t slot = engine_initialized(e) ? lease_find(e, name) : 0;
    if (slot == 0 || !lease_alive(e, slot)) {
        return false;
    }
    view_lease(e, slot, out);
    return true;
}

bool engine_get_denial(const struct engine *e, struct str user, struct denial_view *out)
{
    uint32_t slot = find_user(e, user);
    if (slot == 0 || !has_denial(user_at(e, slot))) {
        return false;
    }
    view_denial(e, slot, out);
    return true;
}

/* ---- lists: slot order, the cursor is the next slot to look at ---- */

#define LIST_SCAN_MAX 4096

struct scan {
    uint64_t *cursor;
    uint32_t slot; /* to look at */
    uint32_t end, used_max;
    size_t count, max; /* found */
};

static struct scan scan_begin(const struct engine *e, enum table_id id, uint64_t *cursor,
                              size_t max)
{
    uint32_t used_max = engine_initialized(e) ? table_used(e, id) : 0;
    uint64_t slot = *cursor > 0 ? *cursor : 1;
    slot = slot <= used_max ? slot : (uint64_t)used_max + 1;
    uint64_t end = slot + LIST_SCAN_MAX <= used_max ? slot + LIST_SCAN_MAX : (uint64_t)used_max + 1;
    return (struct scan){cursor, (uint32_t)slot - 1, (uint32_t)end, used_max, 0, max};
}

static bool scan_next(struct scan *s)
{
    s->slot++;
    if (s->slot < s->end && s->count < s->max) {
        return true;
    }
    *s->cursor = s->slot <= s->used_max ? s->slot : 0;
    return false;
}

size_t engine_list_skus(const struct engine *e, uint64_t *cursor, struct sku_view *out, size_t max)
{
    struct scan s = scan_begin(e, TABLE_SKU, cursor, max);
    while (scan_next(&s)) {
        view_sku(e, s.slot, &out[s.count++]);
    }
    return s.count;
}

size_t engine_list_sales(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                         size_t max)
{
    struct scan s = scan_begin(e, TABLE_SALE, cursor, max);
    while (scan_next(&s)) {
        view_sale(e, s.slot, &out[s.count++]);
    }
    return s.count;
}

size_t engine_list_unclosed_sales(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                                  size_t max)
{
    struct scan s = scan_begin(e, TABLE_SALE, cursor, max);
    while (scan_next(&s)) {
        if (sale_phase_at(sale_at(e, s.slot), e->root->time_ms) != SALE_CLOSED) {
            view_sale(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

size_t engine_list_open_catalogues(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                                   size_t max)
{
    struct scan s = scan_begin(e, TABLE_SALE, cursor, max);
    while (scan_next(&s)) {
        if (sale_is_catalogue(e, s.slot) &&
            sale_phase_at(sale_at(e, s.slot), e->root->time_ms) != SALE_CLOSED) {
            view_sale(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

size_t engine_list_leases(const struct engine *e, uint64_t *cursor, struct lease_view *out,
                          size_t max)
{
    struct scan s = scan_begin(e, TABLE_LEASE, cursor, max);
    while (scan_next(&s)) {
        if (lease_alive(e, s.slot)) {
            view_lease(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

size_t engine_list_denials(const struct engine *e, uint64_t *cursor, struct denial_view *out,
                           size_t max)
{
    struct scan s = scan_begin(e, TABLE_USER, cursor, max);
    while (scan_next(&s)) {
        if (has_denial(user_at(e, s.slot))) {
            view_denial(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

size_t engine_list_returns(const struct engine *e, uint64_t *cursor, struct return_view *out,
                           size_t max)
{
    struct scan s = scan_begin(e, TABLE_RETURNABLE, cursor, max);
    while (scan_next(&s)) {
        const struct returnable *p = returnable_at(e, s.slot);
        if (p->id_size > 0 && p->returned == 0) {
            view_return(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

size_t engine_list_eligibilities(const struct engine *e, struct str sale, uint64_t *cursor,
                                 struct eligibility_view *out, size_t max)
{
    uint32_t only = sale.len > 0 && engine_initialized(e) ? sale_find(e, sale) : 0;
    if (sale.len > 0 && only == 0) {
        *cursor = 0;
        return 0;
    }
    struct scan s = scan_begin(e, TABLE_MEMBER, cursor, max);
    while (scan_next(&s)) {
        const struct member *m = member_at(e, s.slot);
        if (m->sale != 0 && (m->flags & MEMBER_EVER_GRANTED) != 0 &&
            (only == 0 || m->sale == only)) {
            view_member(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

/* The order after `slot` of one user: down the chain of its member, then the user's next member. */
static uint32_t next_of_user(const struct engine *e, uint32_t slot, uint32_t only_sale,
                             uint32_t member)
{
    if (slot != 0) {
        member = order_at(e, slot)->member;
        if (order_at(e, slot)->older != 0) {
            return order_at(e, slot)->older;
        }
        member = member_at(e, member)->user_next;
    }
    for (; member != 0; member = member_at(e, member)->user_next) {
        const struct member *m = member_at(e, member);
        if (m->newest_order != 0 && (only_sale == 0 || m->sale == only_sale)) {
            return m->newest_order;
        }
    }
    return 0;
}

/* A user's own orders, newest first within a sale. The cursor is the id of the last one given: if
 * that has left memory in between, the list ends. */
static size_t list_user_orders(const struct engine *e, uint32_t sale, uint32_t user,
                               uint64_t *cursor, struct order_view *out, size_t max)
{
    uint32_t slot = *cursor != 0 ? order_find(e, *cursor) : 0;
    bool lost =
        *cursor != 0 && (slot == 0 || member_at(e, order_at(e, slot)->member)->user != user);
    size_t count = 0;
    if (!lost) {
        slot = next_of_user(e, slot, sale, user_at(e, user)->members);
        while (slot != 0 && count < max && count < LIST_SCAN_MAX) {
            view_order(e, slot, &out[count++]);
            slot = next_of_user(e, slot, sale, 0);
        }
    }
    *cursor = !lost && slot != 0 && count > 0 ? out[count - 1].id : 0;
    return count;
}

size_t engine_list_orders(const struct engine *e, struct str sale, struct str user,
                          uint64_t *cursor, struct order_view *out, size_t max)
{
    uint32_t sale_slot = sale.len > 0 && engine_initialized(e) ? sale_find(e, sale) : 0;
    uint32_t user_slot = user.len > 0 ? find_user(e, user) : 0;
    if ((sale.len > 0 && sale_slot == 0) || (user.len > 0 && user_slot == 0) || max == 0) {
        *cursor = 0;
        return 0;
    }
    if (user_slot != 0) {
        return list_user_orders(e, sale_slot, user_slot, cursor, out, max);
    }
    struct scan s = scan_begin(e, TABLE_ORDER, cursor, max);
    while (scan_next(&s)) {
        const struct order *o = order_at(e, s.slot);
        if (o->id != 0 && (sale_slot == 0 || member_at(e, o->member)->sale == sale_slot)) {
            view_order(e, s.slot, &out[s.count++]);
        }
    }
    return s.count;
}

void engine_get_stats(const struct engine *e, struct engine_stats *out)
{
    *out = e->stats;
    out->skus = slab_live(e, TABLE_SKU);
    out->sales = slab_live(e, TABLE_SALE);
    out->users = slab_live(e, TABLE_USER);
    out->eligibilities = slab_live(e, TABLE_MEMBER);
    out->orders = slab_live(e, TABLE_ORDER);
    out->orders_pending = e->root->orders_pending;
    out->idempotency_keys = slab_live(e, TABLE_ANSWER);
    out->leases = slab_live(e, TABLE_LEASE);
    out->denials = e->denied_users;
    out->events = e->root->event_next - e->root->event_first;
}
