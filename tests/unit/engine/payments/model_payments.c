/* Reports of payments: whether an order takes the money, or why it must go back. */
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"
#include "proto/record/currency.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"

uint64_t model_follow_hand_over(const struct model *m, uint64_t id, uint64_t *unknown)
{
    for (int i = 0, at; m->format >= 5 && i < 16 && (at = model_find_order(m, id)) >= 0; i++) {
        const struct model_order *o = &m->orders[at];
        if (o->status != ORDER_CANCELLED || o->replaced_by == 0) {
            break;
        }
        int next = model_find_order(m, o->replaced_by);
        *unknown = next < 0 ? o->replaced_by : 0;
        if (next < 0 || m->orders[next].user == o->user) {
            break;
        }
        id = o->replaced_by;
    }
    return id;
}

static bool same_report(const struct model *m, const struct model_return *p,
                        const struct command *c)
{
    uint64_t unknown;
    return model_follow_hand_over(m, p->order, &unknown) == c->payment.order &&
           p->amount == c->payment.amount && strcmp(p->currency, c->payment.currency) == 0;
}

bool model_payment_is_corrected(const struct model *m, const struct command *c)
{
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    int known = pays ? model_find_return(m, c->key) : -1;
    const struct model_return *p = &m->returns[known >= 0 ? known : 0];
    bool late = p->why == RESULT_OK,
         timed_anew = c->payment.paid_ms != 0 && c->payment.paid_ms != p->paid;
    int order = known >= 0 && p->why == RESULT_AMOUNT_MISMATCH && m->format >= 5
                    ? model_find_order(m, c->payment.order)
                    : -1;
    const struct model_order *o = &m->orders[order >= 0 ? order : 0];
    bool fits_now = order >= 0 &&
                    (o->status == ORDER_PENDING_PAYMENT || o->status == ORDER_EXPIRED) &&
                    model_payment_fits(m, o, c);
    return known >= 0 && !p->is_debt &&
           (same_report(m, p, c) ? (late && (timed_anew || c->payment.accept_late)) || fits_now
                                 : !late);
}

/* Nothing was to be paid, and nothing was. */
bool model_is_no_money(const struct model *m, const struct command *c)
{
    return m->format >= 2 && c->payment.amount == 0 &&
           strcmp(c->payment.currency, CURRENCY_UNREADABLE) != 0;
}

static bool still_free(const struct model *m, const struct model_order *o)
{
    struct model_units wanted = {0};
    model_units_add_order(m, &wanted, o);
    for (int i = 0; i < wanted.count; i++) {
        int part = wanted.skus[i];
        if (wanted.of[part] > model_available(m, part) + model_allowance(m, o, part)) {
            return false;
        }
    }
    return true;
}

/* Since format 6, money that was sent too late passes neither waiting entries nor the user's limits. */
static bool passes_nobody(struct model *m, const struct model_order *o)
{
    struct model_units wanted = {0};
    struct reply unused = {0};
    model_units_add_order(m, &wanted, o);
    bool sells = model_sells(m, o->sale);
    for (uint32_t i = 0; i < o->lines_count && !model_is_catalogue(m, o->sale); i++) {
        sells = sells && model_offer_of(m, o->sale, o->lines[i].sku) >= 0;
    }
    const uint32_t mention[ORDER_LINES_MAX] = {0};
    sells = sells && model_check_user(m, o, NULL, mention, &unused) == RESULT_OK;
    for (int i = 0; i < wanted.count; i++) {
        int part = wanted.skus[i];
        int64_t free = model_available(m, part) + model_allowance(m, o, part);
        if (sells && wanted.of[part] > model_left_by_entries(m, part, free)) {
            return false;
        }
        if (wanted.of[part] > model_left_by_sales(m, o, NULL, part) + model_allowance(m, o, part)) {
            m->reached[PATH_LEFTOVER_EXCEEDED] += wanted.of[part] <= free;
            return false;
        }
        int64_t awaited = sells && !model_cart_yields(m, o)
                              ? model_units_awaited_elsewhere(m, part, o->sale)
                              : model_units_awaited(m, part);
        if (awaited > 0 && wanted.of[part] + awaited > model_available(m, part)) {
            return false;
        }
    }
    return model_check_limits(m, o, NULL, &unused) == RESULT_OK;
}

/* Why not even the shop can give an expired order its units; LATE_NEXT_SALE: it can. */
static enum late_refusal obstacle_for_shop(struct model *m, const struct model_order *o,
                                           bool sent_in_time)
{
    struct model_units wanted = {0};
    struct reply unused = {0};
    if (!sent_in_time && model_check_limits(m, o, NULL, &unused) != RESULT_OK) {
        return LATE_USER_LIMIT;
    }
    model_units_add_order(m, &wanted, o);
    for (int i = 0; i < wanted.count; i++) {
        int part = wanted.skus[i];
        int64_t free = model_available(m, part) + model_allowance(m, o, part);
        if (wanted.of[part] > model_left_by_entries(m, part, free)) {
            return LATE_SOLD_OUT;
        }
    }
    return LATE_NEXT_SALE;
}

bool model_is_tool_key(const struct model *m, struct str id)
{
    return m->format >= 10 && id.len == 28 && memcmp(id.ptr, "ctl-", 4) == 0;
}

static bool is_unnamed(const struct model *m, const struct command *c)
{
    return model_is_tool_key(m, c->key) || (m->format >= 10 && c->kind == COMMAND_PAYMENT_REPORT &&
                                            str_equal(c->payment.event, c->key));
}

/* The review of a refused payment that has no other reason for one. order: -1 if there is none. */
static enum payment_review review_unnamed(struct model *m, int order, const struct command *c)
{
    bool is_doubtful = is_unnamed(m, c) || (order >= 0 && m->orders[order].is_payment_unnamed);
    m->reached[PATH_REVIEW_UNNAMED] += is_doubtful;
    return is_doubtful ? REVIEW_PAYMENT_UNKNOWN : REVIEW_NONE;
}

static void list_unmatched(struct model *m, const struct command *c, int64_t refunded)
{
    struct model_event *v = model_add_event(m, EVENT_PAYMENT_UNMATCHED, -1, -1);
    v->shard = shard_of_user(c->key, m->shards);
    model_describe_payment(v, c, "NOT_FOUND");
    v->payment_order = c->payment.order;
    v->review = model_review_of_unknown(m, c->payment.order);
    if (v->review == REVIEW_NONE) {
        v->review = review_unnamed(m, -1, c);
    }
    model_return_add(m, c, RESULT_NOT_FOUND, refunded);
}

static enum result pay_no_order(struct model *m, const struct command *c, int known,
                                struct reply *r)
{
    if (m->format < 2) {
        return model_absent_order(m, c->payment.order, r);
    }
    bool nothing = model_is_no_money(m, c);
    int64_t refunded = model_refunded_before(m, c);
    if (model_room(m) < (known >= 0 ? 1 : 0) + (nothing ? 0 : 1) + (refunded > 0 ? 1 : 0)) {
        return RESULT_BACKLOG_FULL;
    }
    if (!nothing && known < 0 && model_returns_full(m)) {
        return model_full(r, LIMIT_RETURNS);
    }
    if (known >= 0) {
        model_return_correct(m, known, 0);
    }
    if (nothing) {
        return model_absent_order(m, c->payment.order, r);
    }
    list_unmatched(m, c, refunded);
    r->flags |= model_payment_flags(m, c);
    return model_absent_order(m, c->payment.order, r);
}

/* Why the order cannot take the payment, and which order could instead. */
static enum result pay_reply(const struct model *m, const struct model_order *o, enum result why,
                             struct reply *r)
{
    model_order_reply(o, r);
    r->token = m->format >= 2 && why == RESULT_ORDER_NOT_PAYABLE ? o->replaced_by : 0;
    return why;
}

static void take_extras(struct model *m, struct model_order *o, const struct command *c)
{
    if (model_brings_extras(m, o, c)) {
        m->reached[PATH_EXTRAS_PAID]++;
        model_set_extras(o, &c->payment.extras);
    } else {
        m->reached[PATH_EXTRAS_IGNORED] +=
            c->kind == COMMAND_PAYMENT_REPORT && c->payment.has_extras;
    }
}

/* It got its money under format 1. */
static bool lacks_payment_id(const struct model *m, const struct model_order *o)
{
    bool has_money =
        o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE || o->status == ORDER_REFUNDED;
    if (model_row_is_suspect(m, o)) {
        return o->status == ORDER_EXPIRED || (has_money && o->payment.ptr == NULL);
    }
    return has_money && o->payment.ptr == NULL && order_id_index(o->id) < m->raised;
}

static enum result pay(struct model *m, const struct command *c, struct reply *r)
{
    int order = model_settle(m, c->payment.order);
    int known = model_find_payment(m, c->key);
    r->flags |= model_payment_flags(m, c);
    bool spent = known >= 0 && m->returns[known].spent;
    bool corrected = model_payment_is_corrected(m, c);
    bool timed_anew = corrected && m->returns[known].why == RESULT_OK; /* it came too late */
    if (known >= 0 && !spent && !same_report(m, &m->returns[known], c) &&
        (m->returns[known].why == RESULT_OK || m->returns[known].gone ||
         m->returns[known].is_debt)) {
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    if (order < 0 && c->payment.order != 0 &&
        (timed_anew ? model_unknown_late_order : model_unknown_order)(m, c->payment.order, r) ==
            RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (spent && (order < 0 || m->orders[order].payment.ptr == NULL ||
                  !str_equal(m->orders[order].payment, c->key))) {
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    if (known >= 0 && !spent && (!corrected || (timed_anew && order < 0)) &&
        same_report(m, &m->returns[known], c)) { /* its answer was forgotten */
        return order >= 0 ? pay_reply(m, &m->orders[order], m->returns[known].why, r)
                          : model_absent_order(m, c->payment.order, r);
    }
    if (order < 0) {
        return pay_no_order(m, c, known, r);
    }
    struct model_order *o = &m->orders[order];
    if (!timed_anew && o->payment.ptr != NULL && str_equal(o->payment, c->key)) {
        int64_t told_before = model_refunded_before(m, c); /* without the order */
        if (m->format >= 8 &&
            (c->payment.amount != o->amount || strcmp(c->payment.currency, o->currency) != 0)) {
            return RESULT_IDEMPOTENCY_KEY_REUSED;
        }
        bool listed_again = known >= 0 && !spent && o->status != ORDER_REFUND_DUE && m->format >= 8;
        const struct model_return *listed = &m->returns[listed_again ? known : 0];
        if (listed_again && strcmp(listed->currency, CURRENCY_UNREADABLE) != 0 &&
            (listed->amount != o->amount || strcmp(listed->currency, o->currency) != 0)) {
            model_order_reply(o, r);
            return RESULT_OK;
        }
        if ((listed_again && model_room(m) < 1) ||
            (told_before > 0 && !model_room_beside_margin(m, listed_again ? 4 : 3))) {
            return RESULT_BACKLOG_FULL;
        }
        enum result told = model_refund_paid(m, order, told_before, r);
        if (told == RESULT_BACKLOG_FULL || told == RESULT_ARCHIVED) {
            return told;
        }
        if (listed_again) {
            model_return_correct(m, known, o->id);
        }
        model_order_reply(o, r);
        return RESULT_OK;
    }
    bool gift = model_is_gift(m, o);
    bool pending = o->status == ORDER_PENDING_PAYMENT || gift;
    bool expired = o->status == ORDER_EXPIRED || timed_anew;
    bool matches = model_payment_fits(m, o, c);
    enum result refusal = !pending && !expired ? RESULT_ORDER_NOT_PAYABLE
                          : !matches           ? RESULT_AMOUNT_MISMATCH
                                               : RESULT_OK;
    if (refusal == RESULT_OK && o->status == ORDER_EXPIRED && model_row_is_suspect(m, o)) {
        refusal = RESULT_ORDER_NOT_PAYABLE;
    }
    const struct model_order *first = o;
    for (int i = 0, at; i < 15 && (at = model_find_order(m, first->replaces)) >= 0; i++) {
        first = &m->orders[at];
    }
    bool believed = c->payment.paid_ms != 0 && c->payment.paid_ms >= first->created - 300000 &&
                    c->payment.paid_ms <= m->time;
    bool sent_in_time = m->format >= 2 && believed && c->payment.paid_ms < o->pay_by;
    int64_t refunded = model_refunded_before(m, c);
    bool only_overrules =
        timed_anew && (c->payment.paid_ms == 0 || c->payment.paid_ms == m->returns[known].paid);
    if (only_overrules && (refunded > 0 || o->status != ORDER_REFUND_DUE)) {
        r->detail = LATE_BEING_REFUNDED;
        return pay_reply(m, o, RESULT_OK, r);
    }
    bool shop_accepts = c->payment.accept_late && refunded == 0;
    bool takes_late =
        shop_accepts || m->sales[o->sale].now.late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    bool policy = takes_late && (m->format < 6 || passes_nobody(m, o));
    bool accepted =
        refusal == RESULT_OK && (pending || ((policy || sent_in_time) && still_free(m, o)));
    enum late_refusal late = LATE_REASON_UNKNOWN;
    if (m->format >= 8 && refusal == RESULT_OK && !accepted) {
        late =
            takes_late || sent_in_time ? obstacle_for_shop(m, o, sent_in_time) : LATE_SALE_REFUNDS;
        accepted = shop_accepts && late == LATE_NEXT_SALE;
    }
    if (refunded > 0 && refunded == c->payment.amount && refusal == RESULT_OK) {
        refusal = RESULT_ORDER_NOT_PAYABLE;
        accepted = false;
    }
    if (refusal == RESULT_OK && expired && !sent_in_time && takes_late &&
        !model_knows_past(m, o->sale, o->user)) {
        r->order = o->id;
        r->detail = ARCHIVED_USER;
        return RESULT_ARCHIVED;
    }
    if (only_overrules && !accepted) {
        r->detail = late;
        return pay_reply(m, o, RESULT_OK, r);
    }
    bool stays_expired = false;
    if (refusal == RESULT_OK && !accepted && c->payment.amount == 0 &&
        model_is_catalogue(m, o->sale)) {
        m->reached[PATH_CART_NOTHING_DUE]++;
        stays_expired = true;
        refusal = RESULT_ORDER_NOT_PAYABLE;
    }
    if (refunded > 0 && !model_room_beside_margin(m, m->format >= 3 ? 4 : 3)) {
        return RESULT_BACKLOG_FULL;
    }
    bool nothing = refusal != RESULT_OK && model_is_no_money(m, c);
    int64_t room = ((pending && accepted) || nothing ? 0 : 1) + (known >= 0 ? 1 : 0);
    bool updates = refusal == RESULT_AMOUNT_MISMATCH && !nothing && o->strike_id != 0;
    room += updates;
    if (room > 0 && model_room(m) < room) {
        return RESULT_BACKLOG_FULL;
    }
    if (!accepted && !nothing && known < 0 && model_returns_full(m)) {
        return model_full(r, LIMIT_RETURNS);
    }
    if (known >= 0) {
        m->reached[PATH_EXTRAS_FIT_NOW] += !timed_anew && same_report(m, &m->returns[known], c);
        model_return_correct(m, known, accepted ? o->id : 0);
    }
    m->reached[PATH_LATE_ACCEPTED] += only_overrules;
    if (m->format >= 8 && (refusal == RESULT_OK || stays_expired) && !accepted) {
        r->detail = refunded > 0 ? LATE_BEING_REFUNDED : late;
    }
    if (refusal == RESULT_AMOUNT_MISMATCH && c->payment.is_outdated) {
        m->reached[PATH_EXTRAS_OUTDATED]++;
        r->detail = MISMATCH_OUTDATED;
    }
    if (nothing) {
        return pay_reply(m, o, refusal, r);
    }
    if (gift && refusal == RESULT_OK) { /* it was told of when it was placed */
        o->payment = c->key;
        o->is_payment_unnamed = is_unnamed(m, c);
        if (refunded > 0) {
            CHECK(model_refund_paid(m, order, refunded, r) == RESULT_OK);
        }
        r->missing_units = model_units_uncovered(m, o);
        return pay_reply(m, o, refusal, r);
    }
    if (refusal == RESULT_OK) {
        take_extras(m, o, c);
        if (accepted && expired) {
            model_leftover_change_by_order(m, o, -1);
        }
        model_set_status(m, order, accepted ? ORDER_PAID : ORDER_REFUND_DUE);
        o->payment = m->format >= 2 ? c->key : o->payment;
        o->row_payment = c->key;
        o->is_payment_unnamed = is_unnamed(m, c);
    }
    if (updates) {
        o->strike_id = 0;
        model_update(m, order, c);
    }
    enum event_kind kind = refusal != RESULT_OK ? EVENT_PAYMENT_REJECTED
                           : accepted           ? EVENT_ORDER_PAID
                                                : EVENT_ORDER_REFUND_DUE;
    struct model_event *v = model_add_order_event(m, kind, order);
    model_describe_payment(v, c, refusal != RESULT_OK ? result_code(refusal) : "");
    if (m->format >= 6 && refusal == RESULT_ORDER_NOT_PAYABLE && matches &&
        lacks_payment_id(m, o)) {
        m->reached[PATH_REVIEW_UNKNOWN]++;
        v->review = REVIEW_PAYMENT_UNKNOWN;
    } else if (refusal != RESULT_OK) {
        v->review = review_unnamed(m, order, c);
    }
    bool spared = refusal == RESULT_AMOUNT_MISMATCH && m->format >= 5; /* the buyer did pay */
    o->spared = o->spared || spared;
    if (spared || (refusal == RESULT_OK && expired && (accepted || sent_in_time))) {
        v->strike_id = o->strike_id = 0;
        model_forgive(m, order);
    }
    if (!accepted) {
        model_return_add(m, c, refusal, refunded);
        r->flags |= model_payment_flags(m, c);
    }
    if (refunded > 0 && refusal == RESULT_OK) {
        CHECK(model_refund_paid(m, order, refunded, r) == RESULT_OK);
    }
    r->missing_units = accepted ? model_units_uncovered(m, o) : 0;
    return pay_reply(m, o, refusal, r);
}

enum result model_payment_apply(struct model *m, const struct command *c, struct reply *r)
{
    int known = model_find_payment(m, c->key);
    uint64_t first_order = known >= 0 ? m->returns[known].order : 0;
    enum result result = pay(m, c, r);
    if (result_is_try_again(result) || result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        return result;
    }
    int listed = model_find_return(m, c->key);
    if (listed >= 0) {
        r->flags |= (uint8_t)(m->returns[listed].review << REPLY_REVIEW_SHIFT);
    }
    if (model_is_no_money(m, c) && model_predates_loss(m, c->payment.order)) {
        int order = model_find_order(m, c->payment.order);
        enum payment_review review = REVIEW_NONE;
        if (result == RESULT_NOT_FOUND) {
            review = model_review_of_unknown(m, c->payment.order);
        } else if (result == RESULT_ORDER_NOT_PAYABLE && lacks_payment_id(m, &m->orders[order]) &&
                   model_payment_fits(m, &m->orders[order], c)) {
            review = REVIEW_PAYMENT_UNKNOWN;
        }
        if (review == REVIEW_NONE && result != RESULT_OK) {
            review = review_unnamed(m, order, c);
        }
        r->flags |= (uint8_t)(review << REPLY_REVIEW_SHIFT);
    }
    model_end_hold(m, first_order, c->key);
    if (model_end_hold(m, c->payment.order, c->key)) {
        r->order_status = (uint8_t)m->orders[model_find_order(m, c->payment.order)].status;
    }
    return result;
}
