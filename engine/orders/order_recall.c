/* Orders that left memory and come back: something happens to them weeks after their sale.
 *
 * The state machine cannot read PostgreSQL, and every replica has to decide from the same bytes. So a
 * command about an order that is not in memory, but may have been, is answered ARCHIVED. The leader
 * reads the order and proposes COMMAND_ORDER_RECALL with what it found; the command is sent again
 * and finds the order in memory, or the note that there is none.
 *
 *     command ──▶ ARCHIVED ──▶ leader reads at index i ──▶ RECALL(i) ──▶ command ──▶ its answer
 *
 * What returns is the record as it was when it left: lines, user, counts. Its units stop counting as
 * sold_retired, for they are those of an order in memory again. No event tells of it, and the key that
 * it was placed under stays forgotten. Then it leaves like any finished order; its retention counts
 * from the recall. It leaves earlier if its room is needed (order_evict.c).
 *
 * A recall may be late: another one was faster, the order changed, and has left again. What this one
 * carries is older then, and would undo the change. So each order that leaves a second time notes the
 * log index, and a recall that was read before that index is answered ARCHIVED: read again. Orders
 * share notes by a part of their id; that a stranger's note is in the way costs one more read.
 *
 * That there is no such order is true for ever, for ids follow from log indexes. So that note is kept
 * until another one needs its place. After an accepted loss it may be dropped earlier (order_outdated.c).
 *
 * Rows of old orders are deleted one day (holdfastctl order prune). An order that came back in the
 * middle of that would be in memory without a row, and its next event could not be written. So orders
 * that were placed before a log index stop coming back first: from then on, those that memory does not
 * have are PostgreSQL's alone. Only orders whose late payment must be returned still come back: their rows
 * are not deleted before that. */
#include "engine/orders/order_recall.h"

#include "engine/cluster/order_evict.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_strike.h"
#include "engine/orders/order_texts.h"
#include "engine/orders/recall_stock.h"
#include "engine/payments/returnable.h"
#include "engine/refunds/goodwill.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/sales/user_past.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "proto/record/order_id.h"

/* Finds the SKUs. If one is unknown, the row was changed by hand. */
static bool resolve_lines(const struct engine *e, const struct order_view *q,
                          struct order_line lines[static ORDER_LINES_MAX])
{
    for (uint32_t i = 0; i < q->lines_count; i++) {
        uint32_t sku = sku_find(e, q->lines[i].sku, hash_str(&e->secret, q->lines[i].sku));
        lines[i] = (struct order_line){sku, q->lines[i].quantity, q->lines[i].unit_price};
        if (sku == 0) {
            return false;
        }
    }
    return true;
}

static bool suits_sale(const struct engine *e, const struct order_view *q, uint32_t sale)
{
    return sale_is_catalogue(e, sale) ? !q->rehearsal : q->lines_count <= OFFERED_LINES_MAX;
}

/* Only a paid order is exchanged, and it gives back all its units. Otherwise the row was changed by hand. */
static bool is_exchange_consistent(const struct engine *e, const struct order_view *q)
{
    bool exchanged = rule_in_force(e, RULE_ORDERS_ARE_EXCHANGED) && q->replaced_by != 0 &&
                     (q->status == ORDER_PAID || q->status == ORDER_REFUNDED);
    for (uint32_t i = 0; exchanged && i < q->lines_count; i++) {
        if (q->status == ORDER_PAID ? q->lines[i].refunded != q->lines[i].quantity
                                    : q->lines[i].consumed != 0) {
            return false;
        }
    }
    return true;
}

/* An order has a successor only if it was cancelled for it, or exchanged. */
static bool is_successor_consistent(const struct engine *e, const struct order_view *q)
{
    bool can_have_one =
        q->status == ORDER_CANCELLED || q->status == ORDER_PAID || q->status == ORDER_REFUNDED;
    return q->replaced_by == 0 || can_have_one || !rule_in_force(e, RULE_RECALL_CHECKS_LINKS);
}

static void write_refunded(struct engine *e, const struct order_view *q, uint32_t slot)
{
    uint32_t refunded[ORDER_LINES_MAX];
    bool consumed = false;
    bool exchanged = q->replaced_by != 0 && q->status == ORDER_REFUNDED &&
                     rule_in_force(e, RULE_ORDERS_ARE_EXCHANGED);
    for (uint32_t i = 0; i < q->lines_count; i++) {
        consumed = consumed || q->lines[i].consumed > 0;
    }
    for (uint32_t i = 0; i < q->lines_count;
         i++) { /* a refunded order keeps what it gave back before its last refund */
        refunded[i] = consumed || exchanged ? q->lines[i].quantity - q->lines[i].consumed
                                            : q->lines[i].refunded;
    }
    order_add_refunded(e, slot, q->refunded_amount, refunded);
    order_edit(e, slot)->marks |= consumed ? ORDER_UNITS_CONSUMED : 0;
}

static void write_shipped(struct engine *e, const struct order_view *q, uint32_t slot)
{
    uint32_t shipped[ORDER_LINES_MAX];
    for (uint32_t i = 0; i < q->lines_count; i++) {
        shipped[i] = q->lines[i].shipped + q->lines[i].consumed_shipped; /* One of them is 0. */
    }
    order_set_shipped(e, slot, shipped);
    if (q->written_off_event != 0) {
        order_shelf_edit(e, slot)->written_off_event = q->written_off_event;
    }
}

static void write_order(struct engine *e, const struct order_view *q, uint32_t slot,
                        uint32_t member, const struct order_line *lines)
{
    struct order *o = order_edit(e, slot);
    o->id = q->id;
    o->created_ms = q->created_ms;
    o->pay_by_ms = q->pay_by_ms;
    o->changed_ms = q->changed_ms;
    o->changed_index = q->changed_index;
    o->due_ms = order_limit_stay(
        e, q->id, sale_retention_end(e, member_at(e, member)->sale, e->root->time_ms));
    o->amount = q->amount - extras_sum(&q->extras);
    o->status = (uint8_t)q->status;
    order_set_version(e, slot, q->version);
    memcpy(o->currency, q->currency, sizeof o->currency);
    o->marks |= q->rehearsal ? ORDER_REHEARSED : 0;
    o->marks |= q->from_line ? ORDER_FROM_LINE : 0;
    order_store_lines(e, o, lines, q->lines_count);
    order_extras_set(e, slot, &q->extras);
    if (q->extras_version != 0) {
        order_extras_set_version(e, slot, q->extras_version);
    }
    if (q->paid_with != 0) {
        order_total_edit(e, slot)->paid_with = q->paid_with;
    }
    write_refunded(e, q, slot);
    write_shipped(e, q, slot);
    if (q->has_platform_refund) {
        edit_details(e, slot)->has_platform_refund = 1;
    }
    order_texts_set(e, slot, q->texts);
    order_set_links(e, slot, q->replaces, q->replaced_by);
    if (q->exchanges_closed) {
        edit_details(e, slot)->exchanges_closed = 1;
    }
    order_add_goodwill(e, slot, (int64_t)q->goodwill_amount, q->amount);
    if (q->strike_id != 0) {
        order_set_strike_id(e, slot, (uint32_t)q->strike_id);
    }
    order_link_to_member(e, slot, member);
}

/* The reverse of a paid order's retirement. */
static void count_paid(struct engine *e, uint32_t slot)
{
    struct member *m = member_edit(e, order_at(e, slot)->member);
    struct order_line lines[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, slot, shipped);
    m->orders += order_was_exchanged(e, slot) ? 0 : 1;
    for (uint32_t i = 0, count = order_lines_left(e, slot, lines); i < count; i++) {
        m->units += lines[i].quantity;
        stock_retire(e, lines[i].sku, -(int64_t)lines[i].quantity, -(int64_t)shipped[i]);
    }
    user_past_reset(e, order_at(e, slot)->member);
}

static enum result check_room(const struct engine *e, const struct order_view *q, uint32_t user,
                              uint32_t member, struct reply *r)
{
    uint32_t units = 0;
    for (uint32_t i = 0; i < q->lines_count; i++) {
        units += q->lines[i].quantity;
    }
    enum result refusal = member_check_room(e, user, member, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    bool fits = order_has_room(e, q->lines_count) && member_can_count(e, member, units);
    return fits ? RESULT_OK : refuse_capacity(r, LIMIT_ORDERS);
}

static enum result note_absent(struct engine *e, uint64_t id)
{
    recall_note_edit(e, note_slot(id))->absent = id;
    return RESULT_OK;
}

static enum result check_row(struct engine *e, const struct order_view *q, uint32_t sale,
                             struct order_line lines[static ORDER_LINES_MAX], struct reply *r)
{
    if (sale == 0 || !suits_sale(e, q, sale) || !resolve_lines(e, q, lines) ||
        !is_exchange_consistent(e, q) || !is_successor_consistent(e, q)) {
        return RESULT_INVALID;
    }
    enum result refusal = recall_stock_check(e, q, lines, r);
    return refusal != RESULT_OK ? refusal : payment_check_recall(e, q);
}

enum result order_recall(struct engine *e, const struct command *c, struct reply *r)
{
    const struct order_view *q = &c->order_recall.order;
    struct order_line lines[ORDER_LINES_MAX];
    r->order = q->id;
    if (!can_exist(e, q->id)) {
        return RESULT_INVALID;
    }
    if (order_find(e, q->id) != 0) {
        return RESULT_OK; /* another recall was faster */
    }
    if (recall_note_at(e, note_slot(q->id))->left_index > c->order_recall.read_index) {
        return RESULT_ARCHIVED;
    }
    /* Pruned since it was read: the command that comes again is told so. */
    bool pruned = engine_may_have_pruned(e, q->id) && q->status != ORDER_REFUND_DUE;
    if (q->status == ORDER_NONE || pruned) {
        return note_absent(e, q->id);
    }
    uint32_t sale = sale_find(e, q->sale);
    enum result refusal = check_row(e, q, sale, lines, r);
    if (refusal == RESULT_INVALID && engine_order_predates_loss(e, q->id)) {
        return note_absent(e, q->id); /* The events that would correct the row are lost. */
    }
    if (refusal != RESULT_OK) {
        return refusal;
    }
    uint64_t user_hash = hash_str(&e->secret, q->user);
    uint32_t user = user_find(e, q->user, user_hash);
    uint32_t member = user != 0 ? member_find(e, sale, user) : 0;
    enum result room = check_room(e, q, user, member, r);
    if (room != RESULT_OK) {
        return room;
    }

    /* Must succeed from here. */
    if (member == 0) {
        member = member_add(e, sale, &user, q->user, user_hash);
    }
    uint32_t slot = slab_take(e, TABLE_ORDER);
    write_order(e, q, slot, member, lines);
    const struct order *o = order_at(e, slot);
    if (o->status == ORDER_PAID) {
        count_paid(e, slot);
    }
    /* An order that ended unpaid has a payment only if its row was changed by hand. */
    bool unpaid = o->status == ORDER_EXPIRED || o->status == ORDER_CANCELLED;
    if (q->payment.len > 0 && !(unpaid && rule_in_force(e, RULE_UNPAID_ROW_HAS_NO_PAYMENT))) {
        payment_recalled(e, slot, q->payment);
    }
    sale_count_recalled(e, sale);
    map_insert(&e->orders, order_hash(e, o->id), slot);
    due_heap_put(&e->retiring, slot, o->due_ms);
    if (rule_in_force(e, RULE_RECALLED_ORDERS_MAKE_ROOM)) {
        order_evict_enqueue(e, slot);
    }
    return RESULT_OK;
}

enum result orders_prune(struct engine *e, const struct command *c, struct reply *r)
{
    (void)r;
    uint64_t before = c->orders_prune.before_index;
    if (!has_database(e) || before > e->root->index) {
        return RESULT_INVALID;
    }
    if (before > scalars_at(e, 0)->pruned_before) {
        scalars_edit(e, 0)->pruned_before = before;
    }
    return RESULT_OK;
}
