/* payment_refund: money that went back to the buyer. */
#ifndef ENGINE_PAYMENT_REFUND_H
#define ENGINE_PAYMENT_REFUND_H

#include "engine/state/state.h"

/* Where the money is that the platform speaks of. */
struct refunded_money {
    uint32_t listed; /* it must go back, or did; 0: no */
    uint32_t order;  /* that it paid; 0: none */
    uint32_t anew;   /* that it pays since it was reported anew; 0: none */
    int64_t before;  /* of the total: this went back before it did */
};

enum result payment_returned(struct engine *e, const struct command *c, struct reply *r);
/* Of notes and totals the newest are kept: number n in record 1 + n modulo their places. Returns where the next one goes;
 * the one that was there is not in the map any more. */
uint32_t refund_ring_take(struct map *m, uint64_t *made, uint32_t places);
/* The note about the payment with this key; 0: none. */
uint32_t refund_note_find(const struct engine *e, struct hash128 key);
/* What went back of a payment, as far as the platform said so before this report of it; its whole
 * amount at the most. */
int64_t payment_refunded_before(const struct engine *e, const struct intent *in);
/* The order got its payment just now, in time or too late, and `total` of the money went back before.
 * A part needs room for one event beside the margin, and all of it one more for each SKU. A refusal changes nothing. */
enum result payment_refund_paid(struct engine *e, uint32_t order, int64_t total, struct reply *r);
/* RESULT_OK, or RESULT_ARCHIVED. status: what `anew` may be, besides paid. */
enum result payment_find_refunded(struct engine *e, const struct command *c,
                                  enum order_status status, struct refunded_money *out,
                                  struct reply *r);
/* COMMAND_PAYMENT_REFUNDED, whose total can only grow. */
enum result payment_refund_total(struct engine *e, const struct command *c, struct reply *r);
/* The answer about a payment that must go back, or did. */
void payment_listed_reply(const struct returnable *p, struct reply *r);

#endif
