/* The commands' functions of the model, one for each kind, and what several of them need. */
#ifndef TESTS_UNIT_ENGINE_MODEL_COMMANDS_H
#define TESTS_UNIT_ENGINE_MODEL_COMMANDS_H

#include "tests/unit/engine/model_parts.h"

/* model_stock.c */
enum result model_sku_put(struct model *m, const struct command *c, struct reply *r);
enum result model_stock_adjust(struct model *m, const struct command *c, struct reply *r);
enum result model_stock_count(struct model *m, const struct command *c, struct reply *r);
enum result model_stock_write_off(struct model *m, const struct command *c, struct reply *r);
/* An entry of the ledger: the units have changed. */
struct model_event *model_add_entry(struct model *m, const struct command *c, int sku,
                                    enum stock_change_kind kind, int64_t delta, struct str by,
                                    struct str reason);
/* model_shelf.c */
enum result model_order_ship(struct model *m, const struct command *c, struct reply *r);
enum result model_shipped_import(struct model *m, const struct command *c, struct reply *r);
enum result model_count_on_hand(struct model *m, const struct command *c, int sku, struct reply *r);
/* model_sales.c */
enum result model_sale_put(struct model *m, const struct command *c, struct reply *r);
enum result model_sale_clear(struct model *m, const struct command *c, struct reply *r);
enum result model_sale_control(struct model *m, const struct command *c, struct reply *r);
enum result model_eligibility_grant(struct model *m, const struct command *c, struct reply *r);
enum result model_eligibility_revoke(struct model *m, const struct command *c, struct reply *r);
void model_change_state(struct model *m, int sale, const struct command *c, struct str by);
/* Whether this caller may take part: a user, with a token that was checked for what the sale asks for. */
enum granted_by model_granted_by(const struct model *m, int sale);
enum result model_check_claims(const struct model *m, int sale, const struct command *c,
                               struct reply *r);
bool model_same_draw(const struct command_sale *a, const struct command_sale *b);
/* model_orders.c */
enum result model_order_place(struct model *m, const struct command *c, struct reply *r);
enum result model_line_enter(struct model *m, const struct command *c, struct reply *r);
/* The lines of an order, each SKU once. Returns the 1-based line that is not on offer, or 0. */
uint32_t model_collect_lines(struct model *m, const struct command_line *lines, uint32_t count,
                             int sale, struct model_order *o, uint32_t mention[ORDER_LINES_MAX]);
/* All checks of a new order, and then its parts. replaced: NULL, or the order in whose place it comes. */
enum result model_check_order(struct model *m, const struct model_order *o,
                              const struct model_order *replaced,
                              const uint32_t mention[ORDER_LINES_MAX], struct reply *r);
enum result model_check_user(struct model *m, const struct model_order *o,
                             const struct model_order *replaced, const uint32_t *mention,
                             struct reply *r);
enum result model_check_quantity(const struct model *m, const struct model_order *o, uint32_t line,
                                 const uint32_t *mention, struct reply *r);
/* Whether the sale would take a replacement from the user of this order. */
bool model_is_open_to(const struct model *m, const struct model_order *o);
enum result model_check_limits(struct model *m, const struct model_order *o,
                               const struct model_order *replaced, struct reply *r);
enum result model_check_stock(struct model *m, const struct model_order *o,
                              const struct model_order *replaced, const uint32_t *mention,
                              struct reply *r);
enum result model_check_room(struct model *m, const struct model_order *o, struct reply *r);
uint64_t model_next_id(const struct model *m, int user);
/* Adds an order that passed all checks, unpaid and without an event; pay_by 0: as the sale says. Returns its index. */
int model_store_order(struct model *m, struct model_order *o);
void model_place(struct model *m, struct model_order *next, struct reply *r);
/* The order of an entry that has its turn; 0: it may not order. */
uint64_t model_place_turn(struct model *m, struct model_order *o);
/* model_order_changes.c */
enum result model_order_replace(struct model *m, const struct command *c, struct reply *r);
enum result model_order_cancel(struct model *m, const struct command *c, struct reply *r);
enum result model_order_extend(struct model *m, const struct command *c, struct reply *r);
enum result model_order_describe(struct model *m, const struct command *c, struct reply *r);
/* Puts an order in the place of this unpaid one, which is given up. */
void model_place_instead(struct model *m, int old, struct model_order *o, const struct command *c,
                         struct reply *r);
/* Something but the status is another now. */
void model_update(struct model *m, int order, const struct command *c);
/* model_exchange.c */
enum result model_order_exchange(struct model *m, const struct command *c, struct reply *r);
/* The order that has the payment, and the order that holds the units. They differ only after an exchange. */
struct model_pair {
    int money, units;
};
enum result model_find_pair(struct model *m, int order, struct model_pair *out, struct reply *r);
/* The units of this SKU that the order holds, and if there are any, their price. */
uint32_t model_units_held(const struct model_order *o, int sku, int64_t *price);
/* model_catalogue.c */
enum result model_invalid(struct model *m, enum invalid_request why, uint32_t line,
                          struct reply *r);
/* The first order line, from 1, that prices its SKU otherwise than an earlier one; 0: none. */
uint32_t model_second_price(const struct command_line *lines, uint32_t count);
/* Whether the sender and the order lines suit the kind of this sale. */
enum result model_check_request(struct model *m, int sale, const struct command *c,
                                struct reply *r);
/* The same for a command that names an order, or needs a sale with offers. */
enum result model_check_kind_of_sale(struct model *m, const struct command *c, struct reply *r);
/* If o is a cart, sets the prices of the order lines that it has so far. It takes the place of `old`. */
enum result model_price_cart(struct model *m, const struct command *c,
                             const struct model_order *old, struct model_order *o,
                             const uint32_t *mention, struct reply *r);
/* payments/model_progress.c */
bool model_end_hold(struct model *m, uint64_t order, struct str payment);
enum result model_payment_progress(struct model *m, const struct command *c, struct reply *r);
/* Refuses to change an order for which a payment is under way. */
enum result model_check_not_held(const struct model_order *o, struct reply *r);
/* model_kits.c */
/* sku: the one that the command defines; -1: it is new. */
enum result model_check_parts(const struct model *m, const struct command *c, int sku,
                              struct reply *r);
void model_set_parts(struct model *m, int sku, const struct sku_parts *named);
enum result model_has_no_stock(struct reply *r);
/* model_line.c */
enum result model_enter(struct model *m, const struct model_order *o, const uint32_t *mention,
                        struct reply *r);
enum result model_line_leave(struct model *m, const struct command *c, struct reply *r);
enum result model_sale_draw(struct model *m, const struct command *c, struct reply *r);
enum result model_withheld_import(struct model *m, const struct command *c, struct reply *r);
enum result model_draw_stored(struct model *m, const struct command *c, struct reply *r);
enum result model_page_set(struct model *m, const struct command *c, struct reply *r);
/* Another definition would take the draw away from those who take part. */
bool model_spoils_draw(const struct model *m, int sale, const struct command_sale *next);
/* payments/model_payments.c */
enum result model_payment_apply(struct model *m, const struct command *c, struct reply *r);
bool model_payment_is_corrected(const struct model *m, const struct command *c);
/* The report of a charge of which no money was taken, or of a basket that costs nothing. */
bool model_is_no_money(const struct model *m, const struct command *c);
/* Whether holdfastctl has made this payment ID up; since format 10. */
bool model_is_tool_key(const struct model *m, struct str id);
/* payments/model_returns.c */
bool model_returns_full(const struct model *m);
enum result model_payment_returned(struct model *m, const struct command *c, struct reply *r);
int model_find_payment(const struct model *m, struct str id); /* to return, or returned; -1: none */
int model_find_return(const struct model *m, struct str id);  /* still to return; -1: none */
uint8_t model_payment_flags(const struct model *m, const struct command *c);
void model_describe_payment(struct model_event *v, const struct command *c, const char *reason);
/* The newest event tells of money that must go back. */
void model_return_add(struct model *m, const struct command *c, enum result why, int64_t refunded);
/* The payment was listed by mistake. paid: the order that it pays; 0: none. */
void model_return_correct(struct model *m, int payment, uint64_t paid);
/* A recalled order had this payment; empty: none. */
/* Whether the order's row names a payment that is to be returned although it paid that order. */
bool model_is_listed_by_mistake(const struct model *m, int order, struct str id);
void model_payment_recalled(struct model *m, int order, struct str id);
/* The payment that came too late for this order, and is still to be returned; -1: none. */
int model_return_of(const struct model *m, int order);
/* total: what went back of it. */
void model_return_settle(struct model *m, int payment, const char *by, int64_t total);
/* So much of the payment went back, in all, and not all of it. */
void model_part_returned(struct model *m, int payment, int64_t total);
/* The entry of the list for the failed refunds of this payment; -1: none. */
int model_find_debt(const struct model *m, struct str payment);
bool model_had_debt(const struct model *m, struct str payment);
void model_list_debt(struct model *m, struct str payment, int order, int64_t amount,
                     int64_t covered);
/* Of parts that went back before format 3. */
uint32_t model_parts(const struct model *m);
void model_parts_tell(struct model *m);
/* model_refunds.c */
enum result model_order_refund(struct model *m, const struct command *c, struct reply *r);
/* A paid order gives back so much money, or what it has left, and stays paid. Returns the amount. */
int64_t model_refund_money(struct model *m, int order, int64_t amount, const struct command *c,
                           struct str reason);
/* Units that this order has just given back leave the stock. */
void model_consume(struct model *m, const struct command *c, const struct model_units *units,
                   const struct model_units *removable, uint64_t order, struct str by,
                   struct str reason);
/* If money of this order comes again: whose units count as sold again, and how many events tell of it all. */
enum result model_plan_regain(struct model *m, int order, int *holder, int *events,
                              struct reply *r);
void model_regain(struct model *m, int order, int64_t amount, const struct command *c);
/* model_condition.c */
/* Whether the thing that the command is about is as it expects. */
bool model_condition_holds(struct model *m, const struct command *c, struct reply *r);

/* model_payment_refund.c */
enum result model_payment_refund(struct model *m, const struct command *c, struct reply *r);
enum result model_mark_returned(struct model *m, const struct command *c, struct reply *r);
/* What went back of the payment that the command reports, as far as that was said before. */
/* The payment was returned, pays another order, or was refunded by as much as this order costs. */
bool model_payment_is_gone(struct model *m, struct str payment, const struct model_order *o);
int64_t model_refunded_before(struct model *m, const struct command *c);
enum result model_refund_paid(struct model *m, int order, int64_t total, struct reply *r);
/* Before the limit of what is remembered of refunds goes up. */
void model_refunds_forget(struct model *m);
/* model_archive.c */
/* Whether the engine knows what the user has bought by orders that are not in memory. */
bool model_knows_past(const struct model *m, int sale, int user);
enum result model_user_recall(struct model *m, const struct command *c, struct reply *r);
enum result model_order_recall(struct model *m, const struct command *c, struct reply *r);
enum result model_database_set(struct model *m, const struct command *c);
enum result model_orders_prune(struct model *m, const struct command *c);
enum result model_loss_record(struct model *m, const struct command *c);
/* Whether the order was placed before an accepted loss; and whether it has also been recalled. */
bool model_predates_loss(const struct model *m, uint64_t id);
bool model_row_is_suspect(const struct model *m, const struct model_order *o);
enum result model_refuse_outdated(struct model *m, const struct model_order *o, struct reply *r);
/* The refusal of an order that PostgreSQL does not have either. */
enum result model_absent_order(const struct model *m, uint64_t id, struct reply *r);
/* model_locks.c */
enum result model_lease(struct model *m, const struct command *c, struct reply *r);
/* ---- model_audit.c ---- */

void model_audit_add(struct model *m, const struct command *c, const struct reply *r);
enum result model_credential_revoke(struct model *m, const struct command *c, struct reply *r);
enum result model_author_erase(struct model *m, const struct command *c, struct reply *r);

enum result model_deny(struct model *m, const struct command *c, struct reply *r);

/* Refusals: put the detail into the reply and return the result. */
enum result model_not_found(struct reply *r, enum reply_subject subject);
enum result model_full(struct reply *r, enum engine_limit limit);
/* No such order in memory: it does not exist, or PostgreSQL may have it. */
enum payment_review model_review_of_unknown(struct model *m, uint64_t id);
enum result model_unknown_order(struct model *m, uint64_t id, struct reply *r);
enum result model_unknown_late_order(struct model *m, uint64_t id, struct reply *r);

/* Whether the answer to the payment's report is known; then also which order it paid, 0 for none. */
bool model_payment_answer(const struct model *m, struct str payment, uint64_t *order);
bool model_version_differs(uint64_t expected, uint64_t is);
/* Events of format 2 name the API key; the generator has one. */
bool model_by_key(const struct model *m, const struct command *c);
/* The user in whose scope the command runs; empty: it is the shop's. */
struct str model_sender(const struct command *c);
/* The order a command is about, expired if its time is over; -1 when there is none. */
int model_settle(struct model *m, uint64_t id);
void model_order_reply(const struct model_order *o, struct reply *r);

/* The units of all lines that name the SKU of this one; 0 if an earlier line names it. */
uint32_t model_line_units(const struct command_line *lines, uint32_t count, uint32_t line);

/* An unpaid order ends because its user, or somebody else, says so. */
void model_give_up(struct model *m, int order, const struct command *c);
/* Before these units of each order line leave the stock. ends_order: with the refund that ends the order. */
void model_note_write_off(struct model *m, int order, const uint32_t *units, bool ends_order);
/* Restocks what the order of a rehearsal wrote off. Returns false if there is no room for the events. */
bool model_restock_rehearsed(struct model *m, int order, const struct command *c,
                             struct str reason);
/* All that is left of an order goes back, its units on sale. */
void model_refund_rest(struct model *m, int order, const struct command *c, struct str reason);
/* The strike for an order that was not paid is taken back. */
void model_forgive(struct model *m, int order);
/* After a refund or an exchange that returned so much less than was paid. */
void model_report_deduction(struct model *m, const struct model_order *money, int64_t amount,
                            struct reply *r);

/* An unpaid order that moved to another user takes its payment events along. unknown: a later order that is not in memory. */
uint64_t model_follow_hand_over(const struct model *m, uint64_t id, uint64_t *unknown);

#endif
