/* The commands that enter and leave a waiting line. entry.c describes the states of an entry.
 *
 * This module and order_place.c need each other: an entry is described as an order is, and an
 * order for units that are sold out can enter the waiting line instead. */
#include "engine/sales/line.h"

#include <sodium.h>

#include "base/bytes.h"
#include "engine/orders/gate.h"
#include "engine/orders/order.h"
#include "engine/orders/order_place.h"
#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"
#include "engine/state/index.h"

/* Tells neither who it is nor when it came, and its user cannot choose it. */
static uint64_t make_id(const struct engine *e)
{
    uint8_t text[sizeof e->root->hash_seed + sizeof(uint64_t)], hash[crypto_hash_sha256_BYTES];
    memcpy(text, e->root->hash_seed, sizeof e->root->hash_seed);
    store_u64(text + sizeof e->root->hash_seed, command_place(e));
    crypto_hash_sha256(hash, text, sizeof text);
    uint64_t id = load_u64(hash);
    return id != 0 ? id : 1;
}

/* Whether the line is open to this user. */
static enum result check_entry(struct engine *e, const struct order_request *q, struct reply *r)
{
    const struct sale *s = sale_at(e, q->sale);
    enum result running = sale_check_running(e, s, r);
    if (running != RESULT_OK) {
        return running;
    }
    if (s->allocation == ALLOCATION_FIRST_COME && e->root->time_ms < s->opens_ms) {
        r->sale_phase = (uint8_t)sale_phase_at(s, e->root->time_ms);
        r->opens_ms = s->opens_ms;
        return RESULT_SALE_NOT_OPEN;
    }
    if (s->allocation == ALLOCATION_DRAW && draw_is_closed(e, q->sale)) {
        r->expires_ms = sale_line_at(e, q->sale)->draws_ms;
        return RESULT_LINE_CLOSED;
    }
    if (sku_parts_count(e, q->line[0].sku) > 1 && !rule_in_force(e, RULE_TURNS_BY_PART)) {
        r->detail = HAS_PARTS_NO_LINE;
        return RESULT_SKU_HAS_PARTS;
    }
    enum result refusal = gate_check_user(e, q, r);
    return refusal != RESULT_OK ? refusal : member_check_room(e, q->user, q->member, r);
}

enum result entry_make(struct engine *e, struct order_request *q, struct str user,
                       uint64_t user_hash, struct reply *r)
{
    const struct line_entry *old = line_entry_at(e, q->member);
    if (q->member != 0 && entry_state_of(e, q->member) == ENTRY_WAITING) {
        bool same = old->sku == q->line[0].sku && old->quantity == q->line[0].quantity;
        r->token = old->id;
        r->created_ms = old->entered_ms;
        r->flags |= same ? REPLY_EXISTED : 0;
        return same ? RESULT_OK : RESULT_IN_LINE;
    }
    enum result refusal = check_entry(e, q, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }

    /* Must succeed from here. */
    if (q->member == 0) {
        q->member = member_add(e, q->sale, &q->user, user, user_hash);
    }
    entry_forget(e, q->member);
    struct line_entry *x = line_entry_edit(e, q->member);
    x->id = make_id(e);
    x->entered_ms = e->root->time_ms;
    x->sku = q->line[0].sku;
    x->quantity = q->line[0].quantity;
    x->state = ENTRY_WAITING;
    sale_line_edit(e, q->sale)->waiting++;
    if (sale_at(e, q->sale)->allocation == ALLOCATION_DRAW) {
        x->trees = ENTRY_IN_DRAW;
        entry_place(e, q->member);
    } else {
        entry_set_rank(e, q->member, command_place(e));
    }
    r->token = x->id;
    r->created_ms = x->entered_ms;
    return RESULT_OK;
}

/* The entry has become an order that waits for payment. Who says the same again has lost the answer, and
 * wants no second one. */
static bool has_order_to_pay(const struct engine *e, uint32_t member, const struct order_line *wish)
{
    const struct line_entry *x = line_entry_at(e, member);
    uint32_t slot = x->order != 0 ? order_find(e, x->order) : 0;
    const struct order *o = order_at(e, slot);
    return slot != 0 && o->status == ORDER_PENDING_PAYMENT && o->pay_by_ms > e->root->time_ms &&
           x->sku == wish->sku && x->quantity == wish->quantity;
}

enum result line_enter(struct engine *e, const struct command *c, struct reply *r)
{
    struct order_request q;
    order_request_begin(&q);
    q.sale = sale_find(e, c->line.sale);
    if (q.sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = q.sale;
    if (sale_is_draft(e, q.sale)) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    uint32_t sku = sku_find(e, c->line.wish.sku, hash_str(&e->secret, c->line.wish.sku));
    enum result found = order_request_line(e, &c->line.wish, 0, sku, &q, r);
    if (found != RESULT_OK) {
        return found;
    }
    uint64_t user_hash = hash_str(&e->secret, c->line.user);
    q.user = user_find(e, c->line.user, user_hash);
    q.member = q.user != 0 ? member_find(e, q.sale, q.user) : 0;
    if (q.member != 0 && has_order_to_pay(e, q.member, &q.line[0])) {
        r->token = line_entry_at(e, q.member)->id;
        r->created_ms = line_entry_at(e, q.member)->entered_ms;
        r->flags |= REPLY_EXISTED;
        return RESULT_OK;
    }
    bool waits = q.member != 0 && entry_state_of(e, q.member) == ENTRY_WAITING;
    enum result refusal = waits ? RESULT_OK : sale_check_claims(e, q.sale, c, r);
    return refusal != RESULT_OK ? refusal : entry_make(e, &q, c->line.user, user_hash, r);
}

enum result line_leave(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t sale = sale_find(e, c->line.sale);
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = sale;
    uint32_t member = member_look_up(e, c->line.sale, c->line.user);
    const struct line_entry *x = line_entry_at(e, member);
    if (member == 0 || (x->state != ENTRY_WAITING && x->state != ENTRY_LEFT)) {
        r->order = x->order; /* which may be cancelled */
        return refuse_not_found(r, SUBJECT_ENTRY);
    }

    /* Must succeed from here. */
    if (x->state == ENTRY_WAITING) {
        entry_end(e, member, ENTRY_LEFT);
    }
    r->token = x->id;
    r->created_ms = x->entered_ms;
    return RESULT_OK;
}
