/* payment_outcome: how payment events are recorded and answered. */
#ifndef GATEWAY_HANDLERS_PAYMENT_OUTCOME_H
#define GATEWAY_HANDLERS_PAYMENT_OUTCOME_H

#include "gateway/api/exchange.h"
#include "gateway/api/gateway.h"
#include "gateway/api/request/json_payment.h"
#include "proto/json/json_write.h"

#define PAYMENT_DETAIL_SIZE 640

/* Begins the answer with outcome, reason (NULL: none) and detail: what is wrong with the event's
 * fields, and the given sentence (NULL: none). */
struct json_writer payment_outcome_begin(struct exchange *x, enum payment_outcome outcome,
                                         const char *reason, const char *detail);
void payment_outcome_end(struct exchange *x, struct json_writer *w);
/* Adds review_reason, if the reply to a payment has one. */
void payment_put_review(struct json_writer *w, const struct reply *r);
/* The whole answer: nothing was recorded. */
void payment_ignore(struct exchange *x, const char *reason, const char *detail);
/* A sentence on why an AMOUNT_MISMATCH was rejected whatever its extras add up to; NULL: it was not. */
const char *payment_explain_mismatch(const struct reply *r);

/* payment_report.c: money came, COMMAND_PAYMENT_REPORT. done is payment_applied, or calls it. */
void payment_submit_report(struct exchange *x, struct command *c, exchange_reply_cb done);
void payment_applied(struct exchange *x, const struct command *c, const struct reply *r);
/* The whole answer to a report whose payment ID is in use. */
void payment_ignore_reused(struct exchange *x, const struct command *c);
/* payment_refund.c: money went back at the platform, COMMAND_PAYMENT_REFUNDED. */
void payment_submit_refund(struct exchange *x, struct command *c);
/* payment_progress.c: a payment is under way, or has failed, COMMAND_PAYMENT_PROGRESS. */
void payment_submit_progress(struct exchange *x, struct command *c);

/* payment_reference.c. Puts the order into one of these commands, if exactly one has the reference, and submits it; else a
 * fault says why there is none. */
void payment_find_order(struct exchange *x, struct command *c, struct str reference);
/* The same for a report or a refund that names no order: finds the order that its payment ID has paid. */
void payment_find_by_id(struct exchange *x, struct command *c);
/* As payment_submit_report, but an old payment that has paid another order is refused, although the engine has forgotten it. */
void payment_submit_once(struct exchange *x, struct command *c, exchange_reply_cb done);

#endif
