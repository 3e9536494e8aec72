/* Money that comes again after it went back: a refund failed at the payment platform, or a dispute was won.
 *
 * The platform says how much of a payment went back until now, in all, and since format 3 when that was so.
 * Of such reports the newest counts, in whichever order they arrive, and its total may be lower than the
 * one before it. What it is lower by is here again:
 *
 *     the payment must go back ──> as much more of it
 *     it went back as a whole ───> it is in the list again, as it was, and as much of it must go back
 *     it paid an order ──────────> the order has given back as much less; since format 10, not if a refund has failed
 *
 * What somebody returned another way stays returned: then the payment has given back more than the platform says.
 *
 * A refund that the shop has recorded is the buyer's claim until the platform executes it. A higher total executes it, unless that
 * total is a dispute: it exceeds what was recorded, or its reason is "chargeback". Since format 6 the claim is kept beside such a
 * total, and is still recorded when the dispute is won. A total with another reason is a refund at the platform, so it joins the
 * claim if a dispute follows. Since format 10, only the reason "refund" has that meaning.
 *
 * Since format 10, an order gets back only what disputes have taken, or what the report calls "chargeback" or "withdrawn". The rest
 * of a fall is a failed refund: the order stays as it is, and failed_refund.c lists the money as owed until the total rises again.
 * A fall that either could explain alone is refused until the report has a reason.
 *
 * From a payment's first failed refund on, all money that comes back and stays recorded is listed, so a dispute covers the debt only
 * until it is won. A debt that the shop marks as returned counts beside the platform's total, until that total includes it.
 *
 * The last total of each payment is kept for that, the newest REFUND_TOTALS_MAX of them. A lower total of a
 * payment that is not among them changes nothing, like one without a time: the shop may have recorded
 * refunds that the platform does not know. */
#include "engine/payments/payment_regain.h"

#include <sys/param.h>

#include "engine/event_queue.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/failed_refund.h"
#include "engine/payments/payment_part.h"
#include "engine/payments/payment_progress.h"
#include "engine/payments/payment_refund.h"
#include "engine/payments/returnable.h"
#include "engine/refunds/order_refund.h"

uint32_t refund_total_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot;
    MAP_FIND(slot, &e->refund_totals, key.low, hash128_equal(refund_total_at(e, slot)->key, key));
    return slot;
}

/* Puts it in the place of the payment's last one, a free one, or that of the oldest. */
static void total_put(struct engine *e, const struct refund_total *t, struct refund_claim claim)
{
    uint32_t slot = refund_total_find(e, t->key);
    if (slot == 0) {
        uint64_t *made = &scalars_edit(e, 0)->refund_totals;
        slot = refund_ring_take(&e->refund_totals, made, REFUND_TOTALS(e->root));
        map_insert(&e->refund_totals, t->key.low, slot);
    }
    *refund_total_edit(e, slot) = *t;
    if (memcmp(refund_claim_at(e, slot), &claim, sizeof claim) != 0) {
        *refund_claim_edit(e, slot) = claim;
    }
}

static struct refund_claim claim_of(const struct engine *e, const struct command *c)
{
    uint32_t total = refund_total_find(e, payment_key(e, c->payment_refunded.payment));
    return *refund_claim_at(e, total);
}

/* What a total comes to for money of which `before` does not count. */
static int64_t part_of(int64_t total, int64_t before, int64_t amount)
{
    int64_t part = total - before;
    return part < 0 ? 0 : part < amount ? part : amount;
}

/* What went back of the payment when the platform says this total. */
static int64_t known_total(const struct refund_total *t, int64_t total)
{
    return total < INT64_MAX - t->beside ? total + t->beside : INT64_MAX;
}

static int64_t refunded_of(const struct engine *e, uint32_t order)
{
    const struct order *o = order_at(e, order);
    return o->status == ORDER_REFUNDED ? o->amount : order_more_at(e, order)->refunded_amount;
}

static bool has_reason(const struct command *c, const char *reason)
{
    return str_equal(c->payment_refunded.reason, str_from(reason));
}

/* What a lower total means for an order. */
struct fall {
    int64_t regained;  /* the order has given back so much less */
    int64_t failed;    /* so much of its refunds has failed */
    int64_t covered;   /* so much more has failed, but disputes keep the total above its amount */
    int64_t owed;      /* its listed debt grows by so much */
    bool is_ambiguous; /* all of `regained` can just as well have failed */
};

/* Sets all but `covered` and `owed`. */
static struct fall attribute_fall(const struct engine *e, const struct command *c, uint32_t slot,
                                  int64_t was, int64_t before)
{
    const struct refund_claim claim = claim_of(e, c);
    int64_t reported = part_of(was, before, order_at(e, slot)->amount);
    int64_t total = part_of(c->payment_refunded.amount, before, order_at(e, slot)->amount);
    int64_t again = part_of(reported, MAX(total, claim.amount), refunded_of(e, slot));
    if (!rule_in_force(e, RULE_FAILED_REFUND_STAYS_OWED) || has_reason(c, "chargeback") ||
        has_reason(c, "withdrawn")) {
        return (struct fall){.regained = again};
    }
    bool refunds_cover_it = total >= claim.disputed;
    if (refunds_cover_it && (has_reason(c, "refund") || again > claim.disputed)) {
        return (struct fall){.failed = part_of(reported, total, refunded_of(e, slot))};
    }
    int64_t won = MIN(again, claim.disputed);
    return (struct fall){
        .regained = won, .failed = again - won, .is_ambiguous = refunds_cover_it && won > 0};
}

/* was: the total before this one, which is lower. */
static struct fall divide_fall(const struct engine *e, const struct command *c, uint32_t slot,
                               int64_t was, int64_t before)
{
    struct fall fall = attribute_fall(e, c, slot, was, before);
    if (!rule_in_force(e, RULE_FAILED_REFUND_STAYS_OWED)) {
        return fall;
    }
    int64_t amount = order_at(e, slot)->amount;
    int64_t recorded = refunded_of(e, slot);
    int64_t total = part_of(c->payment_refunded.amount, before, INT64_MAX);
    if (has_reason(c, "refund")) {
        int64_t by_shop = part_of(recorded, claim_of(e, c).disputed + fall.failed, amount);
        fall.covered = part_of(was - before, MAX(total, amount), by_shop);
    }
    if (fall.failed > 0 || failed_refund_is_known(e, c->payment_refunded.payment)) {
        fall.owed = part_of(part_of(was, before, amount), total, recorded) - fall.regained;
    }
    return fall;
}

/* How many events tell of the new debt, not counting that of an entry which it replaces. */
static int64_t count_debt_events(struct fall fall)
{
    if (fall.covered > 0) {
        return 2;
    }
    return fall.owed > 0 ? 1 : 0;
}

static enum result refuse_fall(struct reply *r)
{
    r->detail = AMBIGUOUS_FALL;
    return RESULT_AMBIGUOUS_REQUEST;
}

/* Checks the room for a fall with a failed refund. */
static enum result check_room(const struct engine *e, const struct command *c, uint32_t slot,
                              struct fall fall, struct reply *r)
{
    int64_t events = 0;
    if (fall.regained > 0 && order_regain_events(e, slot, &events, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    events += count_debt_events(fall);
    return failed_refund_check_room(e, c->payment_refunded.payment, events, r);
}

static enum result regain_of_order(struct engine *e, const struct command *c, uint32_t slot,
                                   int64_t was, int64_t before, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    if (memcmp(o->currency, c->payment_refunded.currency, CURRENCY_SIZE) != 0) {
        order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    const struct fall fall = divide_fall(e, c, slot, was, before);
    if (fall.is_ambiguous) {
        return refuse_fall(r);
    }
    int64_t refunded = refunded_of(e, slot);
    bool lists = count_debt_events(fall) > 0;
    enum result result = lists ? check_room(e, c, slot, fall, r) : RESULT_OK;
    if (result == RESULT_OK && fall.regained > 0) {
        result = order_regain_paid(e, slot, fall.regained, c->payment_refunded.reason, r);
    }
    if (result != RESULT_OK) {
        return result;
    }
    if (lists) {
        failed_refund_list(e, c->payment_refunded.payment, slot, fall.owed, fall.covered);
    }
    order_reply(o, r);
    r->amount = -fall.regained;
    r->failed_amount = fall.owed;
    r->refunded_amount = refunded - fall.regained;
    return RESULT_OK;
}

/* Of a payment that must go back, or did. part: of the totals, so much is of it. events: that the caller will add,
 * besides. */
static enum result regain_of_listed(struct engine *e, const struct command *c, uint32_t slot,
                                    struct refund_total *t, int64_t part, int64_t events,
                                    struct reply *r)
{
    const struct returnable *p = returnable_at(e, slot);
    bool gone = p->returned != 0;
    int64_t back = gone ? p->amount : p->refunded;
    int64_t known = part_of(known_total(t, t->amount), 0, part);
    int64_t again = known - part_of(c->payment_refunded.amount, 0, part);
    again = again < back ? again : back;
    uint32_t order;
    if (again == 0) {
        return RESULT_OK;
    }
    if (payment_find_late(e, p, &order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    uint8_t status = order_at(e, order)->status;
    order = status == ORDER_REFUND_DUE || status == ORDER_REFUNDED ? order : 0;
    if (!event_room_for(e, (order != 0 ? 2 : 1) + events)) {
        return RESULT_BACKLOG_FULL;
    }
    if (gone && payment_list_is_full(e)) {
        return refuse_capacity(r, LIMIT_RETURNS);
    }

    /* Must succeed from here. */
    int64_t of_order = order != 0 ? refunded_of(e, order) : 0;
    of_order = again < of_order ? again : of_order;
    if (of_order > 0) {
        order_regain(e, order, of_order, c->payment_refunded.reason, true);
    }
    if (gone) {
        t->beside += p->amount - (known > p->refunded ? known : p->refunded);
    }
    payment_part_returned(e, slot, back - again);
    return RESULT_OK;
}

/* The money was reported anew, and pays another order. What the platform gave back before that is of the payment as it was
 * reported first. */
static enum result regain_of_anew(struct engine *e, const struct command *c,
                                  const struct refunded_money *money, struct refund_total *t,
                                  struct reply *r)
{
    int64_t was = known_total(t, t->amount);
    const char *currency = order_at(e, money->anew)->currency;
    bool both = money->listed != 0 && c->payment_refunded.amount < money->before &&
                memcmp(currency, c->payment_refunded.currency, CURRENCY_SIZE) == 0 &&
                memcmp(currency, returnable_at(e, money->listed)->currency, CURRENCY_SIZE) == 0;
    const struct fall fall = divide_fall(e, c, money->anew, was, money->before);
    if (both && fall.is_ambiguous) {
        return refuse_fall(r);
    }
    int64_t events = 0;
    enum result result = both ? order_regain_events(e, money->anew, &events, r) : RESULT_OK;
    if (both && result == RESULT_OK && count_debt_events(fall) > 0) {
        events += 1 + count_debt_events(fall);
        result = payment_list_room(e) < 2 ? refuse_capacity(r, LIMIT_RETURNS) : RESULT_OK;
    }
    if (both && result == RESULT_OK) {
        result = regain_of_listed(e, c, money->listed, t, money->before, events, r);
    }
    if (result != RESULT_OK) {
        return result;
    }
    result = regain_of_order(e, c, money->anew, was, money->before, r);
    if (both && r->amount == 0) {
        payment_listed_reply(returnable_at(e, money->listed), r);
    }
    return result;
}

/* Its total is lower than the one before it, *t. */
static enum result regain(struct engine *e, const struct command *c, struct refund_total *t,
                          struct reply *r)
{
    struct refunded_money money;
    if (payment_find_refunded(e, c, ORDER_REFUNDED, &money, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (money.anew != 0) {
        return regain_of_anew(e, c, &money, t, r);
    }
    if (money.listed == 0 && money.order != 0) {
        return regain_of_order(e, c, money.order, known_total(t, t->amount), 0, r);
    }
    if (money.listed == 0) {
        return refuse_not_found(r, SUBJECT_PAYMENT);
    }
    const struct returnable *p = returnable_at(e, money.listed);
    bool comparable = memcmp(p->currency, c->payment_refunded.currency, CURRENCY_SIZE) == 0;
    enum result result = comparable ? regain_of_listed(e, c, money.listed, t, p->amount, 0, r)
                                    : RESULT_AMOUNT_MISMATCH;
    if (result == RESULT_OK || result == RESULT_AMOUNT_MISMATCH) {
        payment_listed_reply(p, r);
    }
    return result;
}

/* A refund that was told before its payment counts for that, should it be reported again. */
static void lower_note(struct engine *e, struct hash128 key, int64_t total)
{
    uint32_t note = refund_note_find(e, key);
    if (note != 0 && refund_note_at(e, note)->amount > total) {
        refund_note_edit(e, note)->amount = total;
    }
}

/* The order that a total is about. */
struct paid_order {
    uint32_t slot;  /* 0: none */
    int64_t before; /* so much of the total is not about it */
};

static struct paid_order find_paid_order(struct engine *e, const struct command *c, int64_t was)
{
    struct refunded_money money;
    struct reply unused = e->blank;
    enum order_status status = c->payment_refunded.amount < was ? ORDER_REFUNDED : ORDER_PAID;
    (void)payment_find_refunded(e, c, status, &money, &unused);
    if (money.anew != 0) {
        return (struct paid_order){money.anew, money.before};
    }
    return (struct paid_order){money.order, 0};
}

/* The buyer's claim after a total that is lower by `fallen`. */
static struct refund_claim lower_claim(struct refund_claim claim, struct fall fall, int64_t fallen,
                                       int64_t total, int64_t recorded)
{
    if (fall.covered > 0) { /* Only the dispute stands for that refund now. */
        claim.amount = part_of(recorded, claim.disputed, INT64_MAX);
    }
    /* A failed refund stays recorded without the claim, and ends no dispute. */
    claim.amount = part_of(claim.amount, fall.failed, INT64_MAX);
    claim.disputed = part_of(claim.disputed, fallen - fall.failed, INT64_MAX);
    bool is_over = fallen > fall.failed && total <= claim.amount; /* only the claim is left */
    return is_over ? (struct refund_claim){} : claim;
}

/* The buyer's claim once the total of c has replaced *t. It must be called before the order changes. */
static struct refund_claim next_claim(struct engine *e, const struct command *c,
                                      const struct refund_total *t)
{
    struct refund_claim claim = claim_of(e, c);
    int64_t was = known_total(t, t->amount);
    const struct paid_order paid = find_paid_order(e, c, was);
    uint32_t slot = paid.slot;
    int64_t before = paid.before;
    if (slot == 0) {
        return claim;
    }
    int64_t reported = part_of(was, before, order_at(e, slot)->amount);
    int64_t total = part_of(c->payment_refunded.amount, before, order_at(e, slot)->amount);
    int64_t recorded = refunded_of(e, slot);
    if (c->payment_refunded.amount < was) {
        return lower_claim(claim, divide_fall(e, c, slot, was, before), reported - total, total,
                           recorded);
    }
    bool is_chargeback = has_reason(c, "chargeback");
    if (total == reported || (total <= recorded && !is_chargeback)) {
        return claim;
    }
    int64_t by_shop = part_of(recorded, claim.disputed, INT64_MAX);
    claim.amount = recorded > reported ? by_shop : claim.amount;
    bool is_platform_refund = rule_in_force(e, RULE_FAILED_REFUND_STAYS_OWED)
                                  ? has_reason(c, "refund")
                                  : !is_chargeback && c->payment_refunded.reason.len > 0;
    if (!is_platform_refund || claim.disputed > 0) {
        claim.disputed = (total > recorded ? total : recorded) - by_shop;
    }
    return claim;
}

/* Applies a total that has not fallen. It lowers the debt of failed refunds to what the order has recorded beyond that total. */
static enum result apply_rise(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t debt = failed_refund_find(e, c->payment_refunded.payment);
    if (debt == 0) {
        return payment_refund_total(e, c, r);
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    const struct paid_order paid = find_paid_order(e, c, 0);
    enum result result = payment_refund_total(e, c, r);
    /* If the refund has taken the last room of a tiny queue, the next report lowers the debt. */
    if (result == RESULT_OK && paid.slot != 0 && event_room(e) > 0) {
        int64_t total = part_of(c->payment_refunded.amount, paid.before, INT64_MAX);
        failed_refund_lower(e, debt, refunded_of(e, paid.slot) - total);
    }
    return result;
}

/* Returns how much of t->beside the platform's own total includes. The shop may have marked a debt after repeating the refund at
 * the platform, or may add what it paid by other means to its reports. A refund that nothing recorded explains is that money. */
static int64_t find_included(struct engine *e, const struct command *c,
                             const struct refund_total *t, int64_t total)
{
    if (t->beside == 0 || total <= t->amount || has_reason(c, "chargeback") ||
        !failed_refund_is_known(e, c->payment_refunded.payment)) {
        return 0;
    }
    const struct paid_order paid = find_paid_order(e, c, 0);
    if (paid.slot == 0) {
        return 0;
    }
    int64_t known = part_of(known_total(t, total), paid.before, INT64_MAX);
    return part_of(known, refunded_of(e, paid.slot), MIN(t->beside, total - t->amount));
}

enum result payment_refund_dated(struct engine *e, const struct command *c, struct reply *r)
{
    struct hash128 key = payment_key(e, c->payment_refunded.payment);
    struct refund_total t = *refund_total_at(e, refund_total_find(e, key));
    struct command now = *c;
    int64_t total = c->payment_refunded.amount, as_of_ms = c->payment_refunded.as_of_ms;
    bool counts = as_of_ms > t.as_of_ms || (as_of_ms == t.as_of_ms && total > t.amount);
    if (as_of_ms != 0 && !counts) {
        total = t.amount;
    }
    int64_t included = find_included(e, c, &t, total);
    now.payment_refunded.amount = known_total(&t, total) - included;
    struct refund_claim claim = {0};
    if (as_of_ms != 0 && rule_in_force(e, RULE_DISPUTE_KEEPS_REFUNDS)) {
        claim = next_claim(e, &now, &t);
    }
    bool lower = as_of_ms != 0 && total < t.amount;
    enum result result = lower ? regain(e, &now, &t, r) : apply_rise(e, &now, r);
    if (as_of_ms != 0 && counts && (result == RESULT_OK || result == RESULT_NOT_FOUND)) {
        t = (struct refund_total){key, total, as_of_ms, t.beside - included};
        total_put(e, &t, claim);
        lower_note(e, key, total);
    }
    return result;
}

/* Counts money that the shop has sent for a failed refund as having gone back of the payment. */
static void add_beside(struct engine *e, struct str payment, int64_t amount)
{
    uint32_t slot = refund_total_find(e, payment_key(e, payment));
    if (slot == 0) {
        return;
    }
    struct refund_total t = *refund_total_at(e, slot);
    struct refund_claim claim = *refund_claim_at(e, slot);
    t.beside = known_total(&t, amount);
    if (claim.amount > 0) { /* A refund that failed during the dispute rejoins the claim. */
        claim.amount += part_of(known_total(&t, t.amount) - claim.disputed, claim.amount, amount);
    }
    total_put(e, &t, claim);
}

enum result payment_mark_returned(struct engine *e, const struct command *c, struct reply *r)
{
    const struct returnable p =
        *returnable_at(e, returnable_find(e, payment_key(e, c->payment_returned.payment)));
    enum result result = payment_returned(e, c, r);
    if (result == RESULT_OK && p.result == RETURNABLE_REFUND_FAILED) {
        add_beside(e, failed_refund_payment(&p), p.amount - p.refunded);
    }
    return result;
}

enum result payment_refund(struct engine *e, const struct command *c, struct reply *r)
{
    enum result result = rule_in_force(e, RULE_REFUNDS_CAN_FAIL) ? payment_refund_dated(e, c, r)
                                                                 : payment_refund_total(e, c, r);
    if (!result_is_try_again(result)) {
        payment_end_hold(e, c->payment_refunded.order, c->payment_refunded.payment);
    }
    return result;
}
