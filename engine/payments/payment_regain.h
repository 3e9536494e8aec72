/* payment_regain: refunds that the platform has reversed. */
#ifndef ENGINE_PAYMENT_REGAIN_H
#define ENGINE_PAYMENT_REGAIN_H

#include "engine/state/state.h"

/* COMMAND_PAYMENT_REFUNDED, by the rules of the format in force. */
enum result payment_refund(struct engine *e, const struct command *c, struct reply *r);
/* COMMAND_PAYMENT_REFUNDED since format 3: the newest total counts, also if it is lower. */
enum result payment_refund_dated(struct engine *e, const struct command *c, struct reply *r);
/* COMMAND_PAYMENT_RETURNED. The debt of a failed refund then counts as money that has gone back of its payment. */
enum result payment_mark_returned(struct engine *e, const struct command *c, struct reply *r);
/* The last total that the platform gave for the payment with this key; 0: none. */
uint32_t refund_total_find(const struct engine *e, struct hash128 key);

#endif
