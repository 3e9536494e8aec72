/* payment: money that came, must go back, or went. */
#ifndef ENGINE_PAYMENT_H
#define ENGINE_PAYMENT_H

#include "engine/state/state.h"

enum result order_pay(struct engine *e, const struct intent *in, struct reply *r);
enum result payment_returned(struct engine *e, const struct command *c, struct reply *r);
enum result payment_refund(struct engine *e, const struct command *c, struct reply *r);

/* ---- payment.c ---- */

static inline bool command_reports_payment(const struct command *c)
{
    return c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
}
/* Why a payment is to be returned: "LATE", or a refusal's code. */
static inline struct str returnable_reason(uint8_t result)
{
    return result == RESULT_OK ? STR_LITERAL("LATE") : str_from(result_code((enum result)result));
}
/* The payment with this key that is to be returned, or was; 0: none. */
uint32_t payment_find(const struct engine *e, struct hash128 key);
/* Only one that is still to be returned. */
uint32_t returnable_find(const struct engine *e, struct hash128 key);
/* REPLY_RETURNED, if the command reports a payment whose money was returned. */
uint8_t payment_flags(const struct engine *e, const struct intent *in);
/* The command reports a payment, which is still to be returned, with another order, amount or
 * currency than before: it is judged anew. */
bool payment_is_corrected(const struct engine *e, const struct intent *in);
/* The command reports that no money came, and pays nothing. Nothing happened, so its answer is not kept:
 * the same payment may be reported again when there is money. */
bool payment_is_none(const struct engine *e, const struct intent *in, enum result result);
/* The order that the payment paid after its report had been corrected; 0: none, or not known. */
uint64_t payment_corrected_order(const struct engine *e, struct hash128 key);
/* That of an order that is to be refunded. Once the order is: payment_refunded, one event more. */
uint32_t payment_to_return(const struct engine *e, uint32_t order);
void payment_refunded(struct engine *e, uint32_t returnable, struct str by);
/* The order that waits for the refund of this payment because it came too late, or did; 0: none. RESULT_OK, or RESULT_ARCHIVED
 * if it can come back into memory. */
enum result payment_find_late(struct engine *e, const struct returnable *p, uint32_t *order,
                              struct reply *r);
/* The strike for an order that expired is taken back. */
void payment_forgive(struct engine *e, uint32_t order);
bool payment_list_is_full(const struct engine *e);
/* An order that came back had this payment. */
void payment_recalled(struct engine *e, uint32_t order, struct str id);

/* ---- payment_part.c ---- */

/* Adds an event about a payment that is in the list of those to return, or was. Returns what stands beside it. */
struct event_payment *payment_event_add(struct engine *e, enum event_kind kind,
                                        uint32_t returnable);
/* So much of the payment went back until now, in all, and not all of it. It is in the list, or is again. The caller has
 * made sure of room there, and for an event. */
void payment_part_returned(struct engine *e, uint32_t returnable, int64_t total);
/* How many payments to return went back in part, and an event for each. */
uint32_t payment_parts(const struct engine *e);
void payment_parts_tell(struct engine *e);

/* ---- payment_refund.c ---- */

struct hash128 payment_key(const struct engine *e, struct str id);
/* Of notes and totals the newest are kept: number n in record 1 + n modulo their places. Returns where the next one goes;
 * the one that was there is not in the map any more. */
uint32_t refund_ring_take(struct map *m, uint64_t *made, uint32_t places);
static inline uint32_t refund_ring_used(uint64_t made, uint32_t places)
{
    return made < places ? (uint32_t)made : places;
}
/* The note about the payment with this key; 0: none. */
uint32_t refund_note_find(const struct engine *e, struct hash128 key);

/* What went back of a payment, as far as the platform said so before this report of it; its whole
 * amount at the most. */
int64_t payment_refunded_before(const struct engine *e, const struct intent *in);
/* The order got its payment just now, in time or too late, and `total` of the money went back before.
 * There is room for an event beside the margin. */
void payment_refund_paid(struct engine *e, uint32_t order, int64_t total);

/* Where the money is that the platform speaks of. */
struct refunded_money {
    uint32_t listed; /* it must go back, or did; 0: no */
    uint32_t order;  /* that it paid; 0: none */
    uint32_t anew;   /* that it pays since it was reported anew; 0: none */
    int64_t before;  /* of the total: this went back before it did */
};
/* RESULT_OK, or RESULT_ARCHIVED. status: what `anew` may be, besides paid. */
enum result payment_find_refunded(struct engine *e, const struct command *c,
                                  enum order_status status, struct refunded_money *out,
                                  struct reply *r);
/* COMMAND_PAYMENT_REFUNDED, whose total can only grow. */
enum result payment_refund_total(struct engine *e, const struct command *c, struct reply *r);
/* The answer about a payment that must go back, or did. */
void payment_listed_reply(const struct returnable *p, struct reply *r);

/* ---- payment_regain.c ---- */

/* COMMAND_PAYMENT_REFUNDED since format 3: the newest total counts, also if it is lower. */
enum result payment_refund_dated(struct engine *e, const struct command *c, struct reply *r);
/* The last total that the platform gave for the payment with this key; 0: none. */
uint32_t refund_total_find(const struct engine *e, struct hash128 key);

#endif
