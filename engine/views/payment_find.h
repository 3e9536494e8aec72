/* payment_find: what memory knows about the orders that a payment ID has paid. */
#ifndef ENGINE_VIEWS_PAYMENT_FIND_H
#define ENGINE_VIEWS_PAYMENT_FIND_H

#include "engine/views.h"

/* A payment is reported under its own ID, or after a correction with a suffix: see payments/payment_refund.c. */
constexpr size_t PAYMENT_SUFFIX_COUNT = 3;
constexpr char PAYMENT_SUFFIXES[PAYMENT_SUFFIX_COUNT][sizeof "-corrected"] = {"", "-corrected",
                                                                              "-again"};

struct payment_orders {
    uint64_t orders[PAYMENT_SUFFIX_COUNT]; /* by suffix; 0: memory knows none */
    bool is_listed;                        /* the payment is still to be returned */
    bool is_incomplete; /* too many old events wait for PostgreSQL to search them all */
};

/* Searches the stored responses, and the events that have outlived theirs in the queue. PostgreSQL has all other payments. */
struct payment_orders engine_find_payment_orders(const struct engine *e, struct str payment);
/* Whether the engine can judge a report of this payment alone: it knows the ID, or the payment is too young to be forgotten. */
bool engine_remembers_payment(const struct engine *e, struct str payment, int64_t paid_ms);

#endif
