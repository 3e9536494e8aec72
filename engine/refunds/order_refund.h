/* order_refund: refunds an order. */
#ifndef ENGINE_ORDER_REFUND_H
#define ENGINE_ORDER_REFUND_H

#include "engine/orders/demand.h"
#include "engine/refunds/refund_plan.h"
#include "engine/sales/stock_change.h"
#include "engine/state/state.h"

enum result order_refund(struct engine *e, const struct command *c, struct reply *r);
/* The same for the payment platform, which knows nothing about units. Those that are on the shelf stay on hand. */
enum result order_refund_by_platform(struct engine *e, const struct command *c, struct reply *r);
/* Carries out a plan for one order. The caller has made sure of room for its event and its entries in the ledger. */
void order_apply_refund(struct engine *e, uint32_t slot, const struct plan *p,
                        const struct command *c);
/* How many SKUs with stock the refund that ended the order wrote off. 0 also if a limit has no room for these units. */
uint32_t order_count_restorable(const struct engine *e, uint32_t slot);
/* These units count as sold again, and the order is paid, but no money comes back: one event, and one for each of the SKUs. */
void order_reopen(struct engine *e, uint32_t slot, const struct command *c);
/* These units of the order, which its last refund wrote off, are back in the stock, and so no longer wait for a restock. */
void order_end_to_restock(struct engine *e, uint32_t slot, const struct plan *p);
/* So much of what the order gave back is here again; at most all of that. The caller has made sure of room for an event.
 * An order that was refunded is paid then. Units that went on sale stay there. late: its payment came
 * too late, so it waits for its refund again. */
void order_regain(struct engine *e, uint32_t slot, int64_t amount, struct str reason, bool late);
/* The same for an order that was paid, with the order that holds its units after an exchange. It checks the room itself. Returns
 * RESULT_OK, or a refusal that means "try again". */
enum result order_regain_paid(struct engine *e, uint32_t slot, int64_t amount, struct str reason,
                              struct reply *r);
/* How many events that takes. Returns RESULT_OK or RESULT_ARCHIVED. */
enum result order_regain_events(const struct engine *e, uint32_t slot, int64_t *events,
                                struct reply *r);
/* A paid order gives back so much money, or what it has left, and stays paid: at most one event. Returns the amount. */
int64_t order_refund_money(struct engine *e, uint32_t slot, int64_t amount, struct str scope,
                           struct str reason);
/* The held units of the item leave the stock with this entry in the ledger. removable: see stock_count_absent. */
void order_consume_units(struct engine *e, const struct demand_item *item, int64_t removable,
                         struct stock_entry entry, const struct command *c);
/* What the event that was just added gives back. paid: the order was, and held its units. */
void event_describe_refund(struct engine *e, uint32_t slot, const struct plan *p, bool paid);
/* Since format 3: it cost nothing, so it was paid at once, and nothing has happened to it since.
 * Programs that treat it like any new order still can: pay it, or cancel it. */
bool order_is_gift(const struct engine *e, uint32_t slot);
/* Cancels such an order. */
void order_give_back(struct engine *e, uint32_t slot, const struct command *c);
/* Everything that is left of a paid order, or one in refund_due, goes back, and its units on sale. */
void order_refund_rest(struct engine *e, uint32_t slot, struct str scope, struct str reason);
/* The money of an order that was paid too late went back. Its units were on sale again already. */
void order_refund_late(struct engine *e, uint32_t slot, const struct command *c);
/* The order_refund.amount of an order in refund_due went back, and it is not all: one event. */
void order_refund_late_part(struct engine *e, uint32_t slot, const struct command *c);

#endif
