/* order_extras: the extras of an order, and what its units are worth. */
#ifndef ENGINE_ORDER_EXTRAS_H
#define ENGINE_ORDER_EXTRAS_H

#include "engine/state/state.h"

/* Labels borrow from the state. */
void order_extras_get(const struct engine *e, uint32_t slot, struct extras *out);
bool order_extras_are(const struct engine *e, uint32_t slot, const struct extras *x);
/* Replaces the extras, and changes the order's amount by the difference. The labels may borrow from the state. */
void order_extras_set(struct engine *e, uint32_t slot, const struct extras *x);
/* The same for a change by the shop, which gives the order this version. If an amount differs, earlier checkouts are outdated. */
void order_extras_change(struct engine *e, uint32_t slot, const struct extras *x, uint64_t version);
/* The version of the last such change; 0: there was none. */
uint64_t order_extras_version(const struct engine *e, uint32_t slot);
void order_extras_set_version(struct engine *e, uint32_t slot, uint64_t version);
/* The order leaves memory. */
void order_extras_drop(struct engine *e, uint32_t slot);
/* Whether a payment brings extras that are not outdated, and that add up to its amount with the order lines. */
bool payment_adds_up(const struct engine *e, uint32_t slot, const struct command *c);

/* The event in this slot of the ring keeps the extras that the order has now; it shows them; it leaves memory. */
void event_extras_keep(struct engine *e, struct event *v, uint32_t event, uint32_t order);
void event_extras_get(const struct engine *e, uint32_t event, struct extras *out);
void event_extras_drop(struct engine *e, uint32_t event);

/* What units of the order with this price are worth in the order that has the payment. That is their price, unless an exchange
 * has waived a difference. */
int64_t order_credit_for(const struct engine *e, uint32_t slot, int64_t price);
/* The share of its positive extras, such as delivery and tax, that units of this price carry. */
int64_t order_charges_for(const struct engine *e, uint32_t slot, int64_t price);
/* What was paid for units of this price: the price less its share of the order's discounts. */
int64_t order_paid_for(const struct engine *e, uint32_t slot, int64_t price);

#endif
