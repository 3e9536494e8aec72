/* One gate for units: the sale, the user and the stock are checked here, in the order of enum result. A way to a unit is
 * subject to every rule unless the table below exempts it.
 *
 * A refusal names the buyer's unpaid order, because a buyer who lost a response and retried with a new key would otherwise
 * hold units without knowing it. */
#include "engine/orders/gate.h"

#include "engine/orders/gate_older.h"
#include "engine/sales/denial.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/leftover.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/user_past.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "engine/turns/turns.h"

#define UNPAID_LOOKED_AT_MAX 256 /* orders of one user in one sale */

/* Who may have a few orders, but gave up one after the other: each stays in memory until a day after the
 * sale, and a program could fill it. */
#define ORDERS_TRIED_MAX 128
#define FEW_ORDERS       (ORDERS_TRIED_MAX / 4)

enum gate_rule {
    OPEN_SALE = 1,  /* the sale is open, and the user is eligible in it */
    DENIAL = 2,     /* the user is not denied */
    QUANTITIES = 4, /* the units per order of each offer */
    LIMITS = 8,     /* the orders and units per user */
    TRIES = 16,     /* ORDERS_TRIED_MAX */
    TURNS = 32,     /* entries that fit come first, and so do their holds */
    AWAITED =
        64, /* it leaves enough for all entries, also in sales that are not open yet; since format 6 */
    NEXT_SALE = 128, /* once its sale has stopped, it takes no units that were added since */
    STOCK = 256,     /* the units are free */
    FLOOR =
        512, /* a cart leaves the safety stock, and backorders nothing that entries wait for; since format 9 */
    CART_AWAITED = 1024, /* as AWAITED, but only for a cart; since format 10 */
    /* A drop leaves enough for the entries of other sales that give no turns now; since format 10. */
    DROP_AWAITED = 2048,
};

/* The sale is open for it, so it competes as any order does. */
#define AS_ORDER (AWAITED | NEXT_SALE)
/* The shop decides whom it serves, but it cannot pass an entry that fits. */
#define BY_STAFF (OPEN_SALE | AWAITED | DROP_AWAITED | NEXT_SALE)
/* The order was placed under these rules, and a payment adds no order. */
#define AS_PLACED (OPEN_SALE | DENIAL | QUANTITIES | TRIES)
/* Its claim on the units is older than that of any entry or sale. */
#define AS_FIRST (TURNS | AWAITED | CART_AWAITED | DROP_AWAITED | NEXT_SALE)

static const unsigned exemptions[] = {
    [WAY_ORDER] = AS_ORDER,
    [WAY_REPLACEMENT] = AS_ORDER,
    /* turn.c has chosen this entry. */
    [WAY_TURN] = AS_ORDER | TURNS | DROP_AWAITED,
    /* The units were sold before, so an exchange needs no open sale. */
    [WAY_BUYER_ADDS] = OPEN_SALE,
    /* A user who gets no more than before is not refused by limits that were lowered since. */
    [WAY_BUYER_SWAPS] = OPEN_SALE | LIMITS,
    /* The shop can serve a denied user's order, but cannot give such a user a new one. */
    [WAY_STAFF_ADD] = BY_STAFF | DENIAL,
    [WAY_STAFF_SWAP] = BY_STAFF | DENIAL | LIMITS | TRIES,
    [WAY_HAND_OVER] = BY_STAFF,
    [WAY_LATE_PAYMENT_BY_STAFF] = BY_STAFF | AS_PLACED | CART_AWAITED,
    /* The buyer has done everything right, and only the report is late. Before format 6, this applies to every late payment. */
    [WAY_PAYMENT_IN_TIME] = AS_PLACED | LIMITS | AS_FIRST,
    [WAY_LATE_PAYMENT_AS_ORDER] = AS_PLACED | AS_ORDER,
    /* AWAITED protects the entries that fit too, and leaves the payment what is beyond their needs. */
    [WAY_LATE_PAYMENT] = AS_PLACED | TURNS,
    /* It passed these rules once, in a state that the restore has lost. */
    [WAY_REPEATED_EXCHANGE] = AS_PLACED | LIMITS | AS_FIRST | FLOOR,
    /* Its units were withheld for it, but later losses may have left orders without units. */
    [WAY_BOOKED_EXCHANGE] = AS_PLACED | LIMITS | AS_FIRST | STOCK,
    /* It is replayed before staff can repeat a lost delivery, and its units are missing until then. */
    [WAY_REPEATED_PAYMENT] = AS_PLACED | LIMITS | AS_FIRST | STOCK,
};

/* The checks are inlined, so that those of an ordinary order are chosen by the compiler. */
#define CHECK_INLINE static inline __attribute__((always_inline))

static inline bool applies(enum way way, enum gate_rule rule)
{
    return (exemptions[way] & rule) == 0;
}

const struct order_line *order_request_held(const struct order_request *q, uint32_t sku)
{
    for (uint32_t i = 0; i < q->held_count; i++) {
        if (q->held[i].sku == sku && q->held[i].quantity > 0) {
            return &q->held[i];
        }
    }
    return NULL;
}

/* ---- the sale and the user ---- */

/* Whether this sale sells to this user now. */
static enum result check_sale(const struct engine *e, const struct order_request *q,
                              struct reply *r)
{
    const struct sale *s = sale_at(e, q->sale);
    enum result running = sale_check_running(e, s, r);
    if (running != RESULT_OK) {
        return running;
    }
    if (e->root->time_ms < s->opens_ms) {
        r->sale_phase = (uint8_t)sale_phase_at(s, e->root->time_ms);
        r->opens_ms = s->opens_ms;
        return RESULT_SALE_NOT_OPEN;
    }
    if (draw_is_pending(e, q->sale)) {
        r->opens_ms = sale_line_at(e, q->sale)->draws_ms;
        return RESULT_NOT_DRAWN;
    }
    return RESULT_OK;
}

/* Names the order that this user has still to pay in this sale, if there is one: whoever lost the
 * answer to it, and asks again under another key, needs nothing else. It is among the newest. */
static void name_unpaid(const struct engine *e, const struct order_request *q, struct reply *r)
{
    uint32_t slot = rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS) && q->member != 0 &&
                            !sale_is_catalogue(e, q->sale)
                        ? member_at(e, q->member)->newest_order
                        : 0;
    for (int i = 0; i < UNPAID_LOOKED_AT_MAX && slot != 0; i++, slot = order_at(e, slot)->older) {
        const struct order *o = order_at(e, slot);
        if (o->status == ORDER_PENDING_PAYMENT && o->due_ms > e->root->time_ms &&
            slot != q->replaced) {
            r->order = o->id;
            r->pay_by_ms = o->due_ms;
            return;
        }
    }
}

/* Since format 2 the refusal says which limit it is, and how much of it is left. */
static enum result refuse_limit(const struct engine *e, const struct order_request *q,
                                enum user_limit kind, uint32_t limit, uint32_t left,
                                struct reply *r)
{
    r->detail = limit;
    if (rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS)) {
        r->line = kind;
        r->amount = left;
    }
    name_unpaid(e, q, r);
    return RESULT_ORDER_LIMIT_REACHED;
}

static const struct member *member_of(const struct engine *e, const struct order_request *q)
{
    static const struct member nobody;
    return q->member != 0 ? member_at(e, q->member) : &nobody;
}

static enum result check_tries(const struct engine *e, const struct order_request *q,
                               struct reply *r)
{
    uint32_t count = 0;
    if (rule_in_force(e, RULE_TRIES_ARE_LIMITED) &&
        sale_at(e, q->sale)->orders_per_user_max <= FEW_ORDERS) {
        for (uint32_t o = member_of(e, q)->newest_order; o != 0 && count < ORDERS_TRIED_MAX;
             o = order_at(e, o)->older) {
            count++;
        }
    }
    return count == ORDERS_TRIED_MAX ? refuse_limit(e, q, USER_LIMIT_TRIES, ORDERS_TRIED_MAX, 0, r)
                                     : RESULT_OK;
}

static enum result check_quantities(const struct order_request *q, struct reply *r)
{
    for (uint32_t i = 0; i < q->count; i++) {
        if (q->line[i].quantity > q->units_max[i]) {
            r->detail = q->units_max[i];
            r->line = q->mention[i];
            return RESULT_QUANTITY_LIMIT;
        }
    }
    return RESULT_OK;
}

static enum result want_user(struct engine *e, const struct order_request *q, struct reply *r)
{
    e->wanted_user.sale = sale_id(sale_at(e, q->sale));
    e->wanted_user.user = q->user != 0 ? user_id(e, user_at(e, q->user)) : q->recipient;
    r->detail = ARCHIVED_USER;
    return RESULT_ARCHIVED;
}

CHECK_INLINE enum result check_limits(struct engine *e, const struct order_request *q, enum way way,
                                      struct reply *r)
{
    const struct sale *s = sale_at(e, q->sale);
    const struct member *m = member_of(e, q);
    uint64_t orders = m->orders - q->held_orders, units = m->units - q->held_units;
    if (!applies(way, OPEN_SALE)) { /* an open sale has all its orders in memory */
        const struct member_past *past = user_past_find(e, q->sale, q->member);
        if (past == NULL) {
            return want_user(e, q, r);
        }
        orders += past->orders;
        units += past->units;
    }
    if (orders >= s->orders_per_user_max) {
        return refuse_limit(e, q, USER_LIMIT_ORDERS, s->orders_per_user_max, 0, r);
    }
    if (applies(way, TRIES) && check_tries(e, q, r) != RESULT_OK) {
        return RESULT_ORDER_LIMIT_REACHED;
    }
    uint32_t units_max = s->units_per_user_max != 0 ? s->units_per_user_max : UINT32_MAX;
    if (units + q->units > units_max) {
        return refuse_limit(e, q, USER_LIMIT_UNITS, units_max,
                            units < units_max ? units_max - (uint32_t)units : 0, r);
    }
    return RESULT_OK;
}

static inline bool is_denied(const struct engine *e, const struct order_request *q)
{
    return q->user != 0 && user_denied(e, user_at(e, q->user));
}

static inline bool is_eligible(const struct engine *e, const struct order_request *q)
{
    if (!sale_needs_right(e, q->sale)) {
        return true;
    }
    bool in_time = q->replaced != 0 || eligibility_in_time(e, q->member); /* else it was used */
    return (member_of(e, q)->flags & MEMBER_GRANTED) != 0 && in_time;
}

CHECK_INLINE enum result check_user(struct engine *e, const struct order_request *q, enum way way,
                                    struct reply *r)
{
    if (applies(way, DENIAL) && is_denied(e, q)) {
        r->expires_ms = user_at(e, q->user)->denied_until_ms;
        return RESULT_DENYLISTED;
    }
    if (applies(way, QUANTITIES) && check_quantities(q, r) != RESULT_OK) {
        return RESULT_QUANTITY_LIMIT;
    }
    if (sale_is_catalogue(e, q->sale)) {
        return RESULT_OK; /* one user ID, such as "guest", may own all its orders */
    }
    if (applies(way, OPEN_SALE) && !is_eligible(e, q)) {
        r->detail = sale_granted_by(e, q->sale);
        return RESULT_NOT_ELIGIBLE;
    }
    if (applies(way, LIMITS)) {
        return check_limits(e, q, way, r);
    }
    return applies(way, TRIES) ? check_tries(e, q, r) : RESULT_OK;
}

enum result gate_check_user(struct engine *e, const struct order_request *q, struct reply *r)
{
    return check_user(e, q, WAY_ORDER, r);
}

bool gate_is_open(const struct engine *e, const struct order_request *q)
{
    return sale_gives_turns(e, q->sale) && is_eligible(e, q) && !is_denied(e, q);
}

/* ---- the stock ---- */

void order_request_demand(const struct engine *e, const struct order_request *q, struct demand *out)
{
    out->count = 0;
    for (uint32_t i = 0; i < q->count; i++) {
        demand_want(e, out, q->line[i], q->allowance[i]);
    }
    for (uint32_t i = 0; i < q->held_count; i++) {
        demand_hold(e, out, q->held[i]);
    }
}

/* False: no entry wants the part, which an ordinary rush learns without reading a further record. */
static inline bool may_have_entries(const struct engine *e, uint32_t part)
{
    return sku_at(e, part)->waited != 0 || e->draws.root != 0;
}

/* The units of a part that a request must leave to entries, whether or not it is their turn. */
static int64_t units_awaited(const struct engine *e, const struct order_request *q, uint32_t part)
{
    if (applies(q->way, AWAITED) && rule_in_force(e, RULE_AWAITED_UNITS_STAY)) {
        return turn_units_awaited(e, part);
    }
    if (!may_have_entries(e, part) || !rule_in_force(e, RULE_SALES_LEAVE_DRAWN_UNITS)) {
        return 0;
    }
    if (sale_is_catalogue(e, q->sale)) {
        return applies(q->way, CART_AWAITED) ? turn_units_awaited(e, part) : 0;
    }
    return applies(q->way, DROP_AWAITED) ? turn_units_awaited_elsewhere(e, part, q->sale) : 0;
}

/* How many of these free units of a part the waiting entries and other sales leave to a request. */
static int64_t units_unclaimed(const struct engine *e, const struct order_request *q, uint32_t part,
                               int64_t allowance, int64_t free)
{
    if (applies(q->way, TURNS) && sku_at(e, part)->waited != 0) {
        free = turns_leave(e, part, free);
    }
    int64_t awaited = units_awaited(e, q, part);
    if (awaited > 0) {
        /* The entries' offers may have no oversell allowance. */
        int64_t spare = sku_at(e, part)->available - awaited;
        free = spare < free ? spare : free;
    }
    if (applies(q->way, NEXT_SALE)) {
        int64_t leftover = leftover_units(e, q->sale, part) + allowance;
        if (leftover < free && (rule_in_force(e, RULE_CLOSED_SALE_GETS_NO_STOCK) ||
                                gate_older_is_claimed(e, q, part))) {
            free = leftover;
        }
    }
    return free;
}

/* How far a cart can take the `available` of a part's record below 0. The floor applies to the figure that is shown, so missing
 * units do not use up the backorders. While entries wait there are none, because a backorder would get the next free unit. */
static int64_t cart_allowance(const struct engine *e, const struct order_request *q, uint32_t part)
{
    int64_t floor = rule_in_force(e, RULE_SHELF_IS_KNOWN) ? sku_shelf_at(e, part)->floor : 0;
    bool yields = applies(q->way, FLOOR);
    if (floor >= 0) {
        return yields ? -floor : 0;
    }
    return yields && turns_are_awaited(e, part) ? 0 : sku_more_at(e, part)->missing - floor;
}

/* The units of a part that this request can take. */
static inline int64_t units_free(const struct engine *e, const struct order_request *q,
                                 uint32_t part, uint32_t offer_allowance)
{
    int64_t allowance =
        sale_is_catalogue(e, q->sale) ? cart_allowance(e, q, part) : offer_allowance;
    int64_t free = sku_at(e, part)->available + allowance;
    bool is_contested = q->way != WAY_ORDER || may_have_entries(e, part);
    if (free > 0 && is_contested) {
        free = units_unclaimed(e, q, part, allowance, free);
    }
    return free > 0 ? free : 0;
}

/* The units that the replaced order holds are free for this one, also if they are missing, for then it is no worse than
 * before. */
static bool is_short(const struct engine *e, const struct order_request *q,
                     const struct demand_item *item)
{
    return item->wanted > item->held &&
           item->wanted - item->held > units_free(e, q, item->sku, item->allowance);
}

/* How many units of an order line's SKU can still be ordered, if nothing else is. */
static int64_t units_to_order(const struct engine *e, const struct order_request *q,
                              struct demand *d, uint32_t line)
{
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, q->line[line].sku); i++) {
        struct stock_part p = sku_part(e, q->line[line].sku, i);
        int64_t free = units_free(e, q, p.sku, part_allowance(p, q->allowance[line]));
        int64_t made = part_makes(p, free + demand_item(d, p.sku)->held);
        units = made < units ? made : units;
    }
    return units;
}

static enum result refuse_sold_out(struct engine *e, const struct order_request *q,
                                   struct demand *d, uint32_t line, struct reply *r)
{
    e->about.sku = q->line[line].sku;
    r->line = q->mention[line];
    r->flags |= sale_more_at(e, q->sale)->figures_hidden != 0 ? REPLY_AVAILABLE_HIDDEN : 0;
    if (rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS)) { /* format 1 tells the witness */
        r->available = units_to_order(e, q, d, line);
        name_unpaid(e, q, r);
    }
    return RESULT_SOLD_OUT;
}

static enum result check_stock(struct engine *e, const struct order_request *q, struct reply *r)
{
    /* The order of a rush needs no sums. */
    const struct demand_item only = {
        .sku = q->line[0].sku, .allowance = q->allowance[0], .wanted = q->line[0].quantity};
    if (q->count == 1 && !sku_has_parts(e, only.sku) && !is_short(e, q, &only)) {
        return RESULT_OK;
    }
    struct demand d;
    order_request_demand(e, q, &d);
    for (uint32_t line = 0; line < q->count; line++) {
        for (uint32_t i = 0; i < sku_parts_count(e, q->line[line].sku); i++) {
            if (is_short(e, q, demand_item(&d, sku_part(e, q->line[line].sku, i).sku))) {
                return refuse_sold_out(e, q, &d, line, r);
            }
        }
    }
    return RESULT_OK;
}

CHECK_INLINE enum result check_all(struct engine *e, const struct order_request *q, enum way way,
                                   struct reply *r)
{
    enum result refusal = applies(way, OPEN_SALE) ? check_sale(e, q, r) : RESULT_OK;
    if (refusal != RESULT_OK || (refusal = check_user(e, q, way, r)) != RESULT_OK) {
        return refusal;
    }
    return applies(way, STOCK) ? check_stock(e, q, r) : RESULT_OK;
}

enum result gate_check(struct engine *e, const struct order_request *q, struct reply *r)
{
    return q->way == WAY_ORDER ? check_all(e, q, WAY_ORDER, r) : check_all(e, q, q->way, r);
}
