/* What the files of the model share. */
#ifndef TESTS_UNIT_ENGINE_MODEL_PARTS_H
#define TESTS_UNIT_ENGINE_MODEL_PARTS_H

#include "engine/state/event_kind.h"
#include "tests/unit/engine/model.h"

uint32_t model_slot_take(struct model_slots *s);
void model_slot_give(struct model_slots *s, uint32_t slot);
uint32_t model_order_units(const struct model_order *o); /* that were not refunded */
int model_find_sku(const struct model *m, struct str id);
int model_find_sale(const struct model *m, struct str id);
int model_find_user(struct model *m, struct str id);
int model_find_member(const struct model *m, int sale, int user);
int model_find_order(const struct model *m, uint64_t id);
struct model_note *model_note_of(struct model *m, uint64_t order);
int model_offer_of(const struct model *m, int sale, int sku);
uint32_t model_live_members(const struct model *m);
void model_user_sync(struct model *m, int user);
int model_member_of(struct model *m, int sale, int user);
int64_t model_room(const struct model *m);
bool model_room_beside_margin(const struct model *m, int64_t events);
struct model_event *model_add_event(struct model *m, enum event_kind kind, int sale, int user);
struct model_event *model_add_order_event(struct model *m, enum event_kind kind, int order);
void model_trim(struct model *m);
int64_t model_retention_end(const struct model *m, int sale, int64_t end);
void model_set_status(struct model *m, int order, enum order_status status);
void model_expire(struct model *m, int order);
/* After every step that may have changed what is available: what came back is missing less, and there may
 * be something to report. */
void model_watch_stock(struct model *m);
struct model_event *model_add_stock_event(struct model *m, enum event_kind kind, int sku);
/* The SKU whose report is due first; -1: none. */
int model_first_report(const struct model *m);
/* Returns false when none is due. */
bool model_report_one(struct model *m);
/* The right of a member is taken away. */
void model_take_right(struct model *m, int member, bool lapsed);
/* An order of the member ended unpaid: its right may be too old to be used again. */
void model_order_ended(struct model *m, int order);
/* It cost nothing and was paid at once, and nothing has happened to it since. */
bool model_is_gift(const struct model *m, const struct model_order *o);

/* It was paid, and gave its units to another order. */
bool model_was_exchanged(const struct model_order *o);

/* ---- model_catalogue.c ---- */

/* sale may be -1. */
bool model_is_catalogue(const struct model *m, int sale);
/* How much of the pool of order lines is in use. */
uint32_t model_line_records(const struct model *m);
/* Whether memory has room for this order and its order lines. */
bool model_order_fits(struct model *m, const struct model_order *o);
void model_count_cart_event(struct model *m, enum event_kind kind, const struct model_order *o);

/* ---- model_kits.c ---- */

/* Units by the SKUs that have stock of their own, which are listed as they were first named. */
struct model_units {
    int count, skus[MODEL_SKUS_MAX];
    int64_t of[MODEL_SKUS_MAX];
    int64_t shipped[MODEL_SKUS_MAX]; /* of those */
};
void model_units_add(const struct model *m, struct model_units *sum, int sku, int64_t units);
/* The same, if some of the units are shipped. */
void model_units_add_shipped(const struct model *m, struct model_units *sum, int sku, int64_t units,
                             int64_t shipped);
/* The most unshipped units of each part that a refund or an exchange can write off. Call it before anything changes. */
struct model_units model_removable(const struct model *m, bool by_platform);
/* Adds what the order has not given back. */
void model_units_add_order(const struct model *m, struct model_units *sum,
                           const struct model_order *o);
/* How many units of a SKU so many units of this part make. */
int64_t model_makes(const struct model *m, int sku, int part, int64_t units);
/* How far an order may oversell a part: as far as each of its offers with that part allows, or a cart as far as the
 * floor does. A safety stock makes it negative. */
int64_t model_allowance(const struct model *m, const struct model_order *o, int part);
/* What the eligibility ratio applies to. */
int64_t model_sale_units(struct model *m, int sale);

/* ---- model_shelf.c ---- */

void model_move_shelf(struct model *m, int sku);
void model_move_all_shelves(struct model *m, int64_t time);
/* Whether the order holds shipped units, or would if its money came back. */
bool model_has_shipped(const struct model_order *o);
/* How many of these units that an order line gives back are shipped ones. */
uint32_t model_shipped_among(const struct model_order *o, uint32_t line, uint32_t units,
                             bool shipped_first);
/* Call it at the raise to format 10. */
void model_find_shipments(struct model *m);
/* Refuses a refund or an exchange that needs a field which it left out. units: what each order line gives back. */
enum result model_check_meaning(struct model *m, const struct command *c,
                                const struct model_order *o, const uint32_t *units,
                                struct reply *r);
/* Raises (sign 1) or lowers (-1) the shipped units of each order line. Returns the event, or NULL if all are 0. */
struct model_event *model_change_shipped(struct model *m, int order, const uint32_t *units,
                                         int sign, enum shipment_cause cause,
                                         const struct command *c);
/* At most so many units of the part no longer wait for a restock. */
void model_end_to_restock(struct model *m, int part, int64_t units);
/* Whether an import has counted units of this order, which has left memory, as shipped. */
bool model_was_imported(const struct model *m, const struct model_order *o);
/* The first of the suspect orders in memory without which that would not be so; -1: they do not have enough units. */
int model_find_rival(const struct model *m, const struct model_order *o);
/* A recalled order leaves memory, unless it is in its grace period or PostgreSQL lacks its last change. */
void model_evict_if_idle(struct model *m, int order);
/* Call it before units of the order are written off. */
void model_date_write_off(struct model *m, int order, bool ends_order);
/* Whether all parts of the SKU were counted since then. */
bool model_was_counted(const struct model *m, const struct model_order *o, int sku);
/* The units of an order that was just paid, and that the shelf does not have for it. */
int64_t model_units_uncovered(struct model *m, const struct model_order *o);

/* ---- model_extras.c ---- */

int64_t model_goods(const struct model_order *o);
int64_t model_extras_sum(const struct extras *x);
bool model_same_extras(const struct extras *a, const struct extras *b);
void model_set_extras(struct model_order *o, const struct extras *x);
/* The shop has changed extras since the payment's checkout began. paid: the order that the named one has become. */
bool model_buyer_outdates_charges(struct model *m, const struct command *c,
                                  const struct model_order *was, const struct model_order *o);
bool model_is_outdated(const struct model *m, const struct command *c, uint64_t paid);
/* The payment brings extras that add up to its amount with the order lines. */
bool model_brings_extras(const struct model *m, const struct model_order *o,
                         const struct command *c);
bool model_payment_fits(const struct model *m, const struct model_order *o,
                        const struct command *c);
/* What units of this price are worth in the order that has the payment: less, if a difference was waived. */
int64_t model_credit_for(const struct model_order *o, int64_t price);
/* The price less its share of the order's discounts. */
int64_t model_paid_for(const struct model_order *o, int64_t price);
/* What the money order has paid for the units that the holder no longer has. */
int64_t model_paid_for_gone(const struct model *m, const struct model_order *money,
                            const struct model_order *holder);
/* Its refunds other than goodwill, less that figure: unassigned money if positive, and kept money if negative. */
int64_t model_balance(const struct model *m, const struct model_order *money,
                      const struct model_order *holder);
/* What the money order has paid for the units of `given`, a part of the holder, less the refunds that count against them. */
int64_t model_worth(const struct model *m, const struct model_order *money,
                    const struct model_order *holder, const struct model_order *given,
                    bool in_exchange);

/* ---- model_leftover.c ---- */

/* The sale is about to get these terms, or with NULL, to be closed. */
void model_note_stop(struct model *m, int sale, const struct command_sale *next);
/* Units are about to be added. */
void model_note_addition(struct model *m, int part);
/* Call it before a refund or an exchange in this sale restocks the units. */
void model_note_restock(struct model *m, int sale, const struct model_units *units);
/* An order of the sale releases these units (sign 1), or takes them (-1). */
void model_leftover_change(struct model *m, int sale, const struct model_units *units, int sign);
void model_leftover_change_by_order(struct model *m, const struct model_order *o, int sign);
/* The free units of a part that other sales leave to a buyer's exchange or a late payment. */
int64_t model_left_by_sales(const struct model *m, const struct model_order *o,
                            const struct model_order *replaced, int part);

/* ---- model_retire.c ---- */

/* Returns false when nothing is due. */
bool model_retire_one(struct model *m);
int64_t model_retire_due(const struct model *m);
/* A closing time has become earlier, and the next batch lets the records follow. */
void model_request_retention_pass(struct model *m);
void model_retention_pass(struct model *m);

/* ---- model_line.c ---- */

/* Those who wait for it may have their turns. */
void model_look(struct model *m, int sku);
/* Units of it came free: they may be kept again for an entry whose time was up. */
void model_units_returned(struct model *m, int sku);
/* Since format 6, its stock has changed in any way. */
void model_units_moved(struct model *m, int part);
/* The first part of an entry's SKU. */
int model_entry_part(const struct model *m, const struct model_entry *x);
void model_look_at_sale(struct model *m, int sale);
/* A parked sale whose members no order or event needs is due again. */
void model_unpark(struct model *m, int sale);
void model_entry_forget(struct model *m, int member);
/* What is left of these free units for a direct order; it can be below zero. */
int64_t model_left_by_entries(const struct model *m, int part, int64_t free);
/* Format 6 or a later one is about to be in force. */
void model_turns_change_rules(struct model *m);
/* When draws and turns go on. */
int64_t model_line_due(const struct model *m);

/* ---- model_turns.c ---- */

struct model_turn {
    int member, kept_for; /* whose turn it is, or else for whom units are kept; -1: nobody */
    int64_t units, until; /* that are kept */
    int64_t spare;        /* what others can take then */
    bool paused;
};
struct model_turn model_find_turn(const struct model *m, int part);
/* Any entry that an order must not pass, or else the hold. */
struct model_turn model_find_claim(const struct model *m, int part);
/* What a buyer's own exchange must leave. */
int64_t model_units_awaited(const struct model *m, int part);
/* Since format 10: the sale has not ended, and gives no turns now. */
bool model_is_idle(const struct model *m, int sale);
/* What the direct orders of this drop must leave to the entries of idle sales. */
int64_t model_units_awaited_elsewhere(const struct model *m, int part, int sale);
/* Whether the order is a cart that must leave those units. */
bool model_cart_yields(const struct model *m, const struct model_order *o);
/* How long the sale has been paused since its opening. */
int64_t model_paused_total(const struct model *m, int sale);
/* Whether the sale is open, published, and drawn if it is a draw. */
bool model_sells(const struct model *m, int sale);
bool model_allows_quantity(const struct model *m, int sale, int sku, uint32_t quantity);

/* ---- payments/model_strikes.c ---- */

/* An order was not paid: perhaps a denial. */
void model_strike(struct model *m, int order);
/* A recalled order without a strike ID does not know its strike: nothing takes it back. */
void model_strike_stays(struct model *m, int order);
/* Those behind a denial that is another one now, or over; all: also those that count. */
void model_strikes_forget(struct model *m, int user, bool all);

#endif
