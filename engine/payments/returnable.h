/* returnable: the list of payments to return. */
#ifndef ENGINE_RETURNABLE_H
#define ENGINE_RETURNABLE_H

#include "engine/state/state.h"

static inline bool command_reports_payment(const struct command *c)
{
    return c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
}

/* In returnable.result and event.result: see failed_refund.c. A storage value. */
constexpr uint8_t RETURNABLE_REFUND_FAILED = 239;
_Static_assert(RESULT_MAX < RETURNABLE_REFUND_FAILED &&
                   RETURNABLE_REFUND_FAILED < RETURNABLE_REVIEW,
               "one byte holds any of them");

/* REVIEW_PAYMENT_UNKNOWN with another refusal than the one that it implies. Storage values; since format 10. */
constexpr uint8_t RETURNABLE_UNNAMED_NOT_FOUND = 250;
constexpr uint8_t RETURNABLE_UNNAMED_MISMATCH = 251;

/* The next three functions read returnable.result, and event.result of an event about such a payment. */
static inline enum payment_review returnable_review(uint8_t why)
{
    if (why == RETURNABLE_UNNAMED_NOT_FOUND || why == RETURNABLE_UNNAMED_MISMATCH) {
        return REVIEW_PAYMENT_UNKNOWN;
    }
    if (why == RETURNABLE_REFUND_FAILED) {
        return REVIEW_REFUND_FAILED;
    }
    bool has_review = why > RETURNABLE_REVIEW && why != RETURNABLE_SPENT;
    return has_review ? (enum payment_review)(why - RETURNABLE_REVIEW) : REVIEW_NONE;
}

static inline enum result returnable_result(uint8_t why)
{
    if (why == RETURNABLE_REFUND_FAILED) {
        return RESULT_ORDER_NOT_PAYABLE;
    }
    if (why == RETURNABLE_UNNAMED_NOT_FOUND) {
        return RESULT_NOT_FOUND;
    }
    if (why == RETURNABLE_UNNAMED_MISMATCH) {
        return RESULT_AMOUNT_MISMATCH;
    }
    enum payment_review review = returnable_review(why);
    if (review == REVIEW_NONE) {
        return (enum result)why;
    }
    return review == REVIEW_PAYMENT_UNKNOWN ? RESULT_ORDER_NOT_PAYABLE : RESULT_NOT_FOUND;
}

/* "LATE", "REFUND_FAILED", or a refusal's code. */
static inline struct str returnable_reason(uint8_t why)
{
    if (why == RETURNABLE_REFUND_FAILED) {
        return STR_LITERAL("REFUND_FAILED");
    }
    return why == RESULT_OK ? STR_LITERAL("LATE") : str_from(result_code(returnable_result(why)));
}

static inline bool is_listed(const struct engine *e)
{
    return rule_in_force(e, RULE_PAYMENTS_ARE_LISTED);
}

/* Also one that paid an order after all. */
static inline uint32_t record_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot;
    MAP_FIND(slot, &e->returns, key.low, hash128_equal(returnable_at(e, slot)->key, key));
    return slot;
}

static inline bool is_spent(const struct engine *e, uint32_t slot)
{
    return slot != 0 && returnable_at(e, slot)->result == RETURNABLE_SPENT;
}

static inline struct hash128 key_of_order(const struct engine *e, uint32_t slot)
{
    return order_payment_at(e, slot)->key;
}

bool is_same_report(const struct engine *e, const struct returnable *p, const struct command *c);
/* The payment with this key that is to be returned, or was; 0: none. */
uint32_t payment_find(const struct engine *e, struct hash128 key);
/* Only one that is still to be returned. */
uint32_t returnable_find(const struct engine *e, struct hash128 key);
/* REPLY_RETURNED, if the command reports a payment whose money was returned. */
uint8_t payment_flags(const struct engine *e, const struct intent *in);
/* The command reports a payment, which is still to be returned, with another order, amount or
 * currency than before: it is judged anew. */
bool payment_is_corrected(const struct engine *e, const struct intent *in);
/* Whether the amount and currency of a payment are those of this order, with its extras or with those of the payment. */
bool payment_fits(const struct engine *e, uint32_t order, const struct command *c);
/* The order that the payment paid after its report had been corrected; 0: none, or not known. */
uint64_t payment_corrected_order(const struct engine *e, struct hash128 key);
/* That of an order that is to be refunded. Once the order is: payment_refunded, one event more. */
uint32_t payment_to_return(const struct engine *e, uint32_t order);
void payment_refunded(struct engine *e, uint32_t returnable, struct str by);
/* The order that waits for the refund of this payment because it came too late, or did; 0: none. RESULT_OK, or RESULT_ARCHIVED
 * if it can come back into memory. */
enum result payment_find_late(struct engine *e, const struct returnable *p, uint32_t *order,
                              struct reply *r);
/* How many more payments can be listed. */
uint32_t payment_list_room(const struct engine *e);
bool payment_list_is_full(const struct engine *e);
/* Frees the record of a payment that has left the list. */
void payment_forget(struct engine *e, uint32_t slot);
/* Whether an order can come back with the payment that its row names: RESULT_OK, RESULT_BACKLOG_FULL, or RESULT_INVALID if
 * the list contradicts the row. */
enum result payment_check_recall(const struct engine *e, const struct order_view *row);
/* Records that the order has the payment of this command. */
void payment_attach(struct engine *e, uint32_t order, const struct intent *in);
/* An order that came back had this payment. */
void payment_recalled(struct engine *e, uint32_t order, struct str id);
/* What to store as the reason of a payment that gets this result: the result, or a reason for review in its place. order: 0 if
 * there is none. */
uint8_t returnable_why(const struct engine *e, uint32_t order, const struct command *c,
                       enum result result);
struct hash128 payment_key(const struct engine *e, struct str id);
/* It leaves the list: one event. total: what went back of it. */
void returnable_settle(struct engine *e, uint32_t slot, struct str by, int64_t total);
/* Lists the payment of this command, of which the newest event tells. What went back of it is
 * `refunded`: all of it, and it needs no attention any more. */
void returnable_add(struct engine *e, const struct intent *in, uint8_t why, int64_t refunded);
/* The payment is reported anew: the first report is over, and what went back of it counts for the new one.
 * paid: the order that it pays now, or 0. */
void returnable_correct(struct engine *e, uint32_t slot, uint64_t paid);
/* What came too late was in time, perhaps: now the report says when it was sent. */
bool payment_is_retimed(const struct returnable *p, const struct command *c);

#endif
