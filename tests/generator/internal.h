/* What the files of the generator share. C does not fix the order in which arguments, operands and initializers are evaluated,
 * so an expression may make two choices only if &&, || or ?: separates them. */
#ifndef TESTS_GENERATOR_INTERNAL_H
#define TESTS_GENERATOR_INTERNAL_H

#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/generator/generator.h"

#define NO_TEXT     STR_LITERAL("")
#define UNKNOWN_SKU STR_LITERAL("X") /* which no command creates */

#define PAYMENT_ATTEMPTS 7 /* payments under way for one order; more than it remembers */

/* Sets of statuses. */
#define UNPAID     (1u << ORDER_PENDING_PAYMENT)
#define PAID       (1u << ORDER_PAID)
#define EXPIRED    (1u << ORDER_EXPIRED)
#define REFUNDED   (1u << ORDER_REFUNDED)
#define ANY_STATUS UINT32_MAX

static inline uint32_t below(struct generator *g, uint32_t bound)
{
    return generator_below(g, bound);
}

static inline bool one_in(struct generator *g, uint32_t n)
{
    return generator_one_in(g, n);
}

/* ---- choices.c ---- */

bool is_hostile(struct generator *g);
/* Whether to use a field that came with this format: one time in n once it is in force. */
bool uses(struct generator *g, uint32_t format, uint32_t n);
/* The same for a field of format 5 that the engine itself refuses or ignores in earlier formats. */
bool uses_format_5(struct generator *g, uint32_t n);
/* From 1 ms to about the population's timeout. */
uint64_t some_duration(struct generator *g);
/* A time between these two distances from now. */
int64_t some_time(struct generator *g, int64_t from_ms, int64_t to_ms);
uint32_t some_quantity(struct generator *g, uint32_t usual);
uint64_t some_version(struct generator *g);

/* ---- texts.c ---- */

/* Copies a text that is borrowed from the engine or from an order. */
struct str keep(struct generator *g, struct str text);
struct str join(struct generator *g, struct str first, struct str second);
struct str some_of(struct generator *g, struct generator_names names);
struct str some_name(struct generator *g, uint32_t size_max);  /* see str_is_name */
struct str some_prose(struct generator *g, uint32_t size_max); /* any UTF-8, or nothing */
struct str longest_prose(uint32_t size_max);
struct str some_user(struct generator *g);
struct str some_person(struct generator *g);
/* Who gives a command; often empty. */
struct str some_by(struct generator *g);
struct str some_credential(struct generator *g);
struct str some_scope(struct generator *g);
struct str new_key(struct generator *g);
struct str used_key(struct generator *g);
/* The ID that most payments for this order have. */
struct str usual_payment(struct generator *g, uint64_t order);

/* ---- existing.c: these mostly choose something that exists ---- */

struct str some_sku(struct generator *g);
struct str some_sale(struct generator *g);
/* A SKU that the sale offers, preferably at this price; -1: at any. */
struct str some_offer(struct generator *g, struct str sale, int64_t price);
struct str some_eligible_user(struct generator *g, struct str sale);
struct str some_waiting_user(struct generator *g, struct str sale);
/* These return false if there is none. accepts may be NULL. find_sale finds only sales with offers. */
bool find_sale(struct generator *g, bool (*accepts)(const struct sale_view *),
               struct sale_view *out);
bool find_order(struct generator *g, uint32_t statuses, bool archived,
                bool (*accepts)(const struct order_view *), struct order_view *out);
bool find_return(struct generator *g, struct return_view *out);
bool read_order(struct generator *g, uint64_t id, struct order_view *out);
bool is_not_closed(const struct sale_view *sale);
bool was_exchanged(const struct order_view *o);
/* An order that preferably has one of these statuses. One that does not exist has ORDER_NONE and no order lines. */
struct order_view some_order(struct generator *g, uint32_t statuses);
uint64_t unknown_order(struct generator *g);
struct str some_payment(struct generator *g);

/* ---- catalogue.c ---- */

/* Whether the population has a catalogue, and the format allows it. */
bool has_catalogue(const struct generator *g);
struct str some_cart_sku(struct generator *g);
/* Gives a cart's command its order lines and prices, and a few others what only a cart may have. It requires has_catalogue. */
void adapt_to_catalogue(struct generator *g, struct command *c);

/* ---- steps.c ---- */

/* Writes the command. If its order has left memory, the recalls of that order and of its partner in an exchange mostly precede
 * it. Returns how many commands there are. */
uint32_t add_with_recalls(struct generator *g, const struct command *c, struct command *out);

/* ---- commands.c ---- */

uint8_t default_weight(enum command_kind kind);

/* ---- the bodies of commands; c has its kind, scope and key ---- */

/* stock.c */
void make_sku(struct generator *g, struct command *c);
void make_adjustment(struct generator *g, struct command *c);
void make_count(struct generator *g, struct command *c);
void make_write_off(struct generator *g, struct command *c);
/* Mostly a SKU that has stock of its own. */
struct str some_stock(struct generator *g);

/* shipments.c */
void make_shipment(struct generator *g, struct command *c);
void make_shipped_import(struct generator *g, struct command *c);
bool has_shipped_units(const struct order_view *o);

/* sales.c */
void make_sale(struct generator *g, struct command *c);
void make_sale_control(struct generator *g, struct command *c);
void make_eligibility(struct generator *g, struct command *c);
void make_line_entry(struct generator *g, struct command *c);
void make_line_exit(struct generator *g, struct command *c);
void make_draw(struct generator *g, struct command *c);
void make_draw_stored(struct generator *g, struct command *c);
void make_page(struct generator *g, struct command *c);
bool awaits_draw(const struct sale_view *sale);

/* orders.c */
void make_order(struct generator *g, struct command *c);
void make_cancellation(struct generator *g, struct command *c);
void make_replacement(struct generator *g, struct command *c);
void make_extension(struct generator *g, struct command *c);
void make_reference(struct generator *g, struct command *c);
void make_description(struct generator *g, struct command *c);
void make_refund(struct generator *g, struct command *c);
void make_exchange(struct generator *g, struct command *c);
void make_extras(struct generator *g, struct extras *x);
uint8_t own_lines(struct generator *g, const struct order_view *o, struct command_line *lines);
int64_t goods_amount(const struct order_view *o);

/* payments.c */
void make_payment(struct generator *g, struct command *c);
void make_progress(struct generator *g, struct command *c);
void make_returned(struct generator *g, struct command *c);
void make_platform_refund(struct generator *g, struct command *c);
/* A story: the refund of an order fails, and a dispute or the shop pays the debt. Returns how many commands it made. */
uint32_t tell_debt(struct generator *g, struct command out[static GENERATOR_STEP_MAX]);
/* Makes the command pay exactly this order. */
void pay_order(struct generator *g, const struct order_view *o, struct command *c);

/* closed_sales.c */
/* The change mostly tightens the sale. False: no sale is closed. */
bool change_closed_sale(struct generator *g, struct command_sale *d);
void accept_late_payment(struct generator *g, struct command *c);

/* cluster.c */
void make_init(struct generator *g, struct command *c);
void make_format_raise(struct generator *g, struct command *c);
void make_limits(struct generator *g, struct command *c);
void make_ack(struct generator *g, struct command *c);
void make_database(struct generator *g, struct command *c);
void make_hold(struct generator *g, struct command *c);
void make_withheld_import(struct generator *g, struct command *c);
void make_user_recall(struct generator *g, struct command *c);
void make_recall(struct generator *g, struct command *c);
void make_pruning(struct generator *g, struct command *c);
void make_loss(struct generator *g, struct command *c);
void make_lease(struct generator *g, struct command *c);
void make_denial(struct generator *g, struct command *c);
void make_note(struct generator *g, struct command *c);
void make_revocation(struct generator *g, struct command *c);
void make_erasure(struct generator *g, struct command *c);

/* ---- the greedy profile; these return how many commands they made, or 0 if the state does not allow the move ---- */

struct greedy_move {
    uint8_t weight;
    uint32_t needs; /* a set of enum greedy_feature */
    uint32_t (*make)(struct generator *g, uint32_t features, struct command *out);
};
uint32_t make_greedy_move(struct generator *g, uint32_t features, const struct greedy_move *moves,
                          size_t count, struct command *out);

/* greedy_staff.c */
uint32_t make_staff_move(struct generator *g, uint32_t features, struct command *out);

/* greedy_buyer.c */
bool holds_units(const struct order_view *o);
/* As find_order. With GREEDY_RETENTION it often chooses an order that has left memory. */
bool find_greedy_order(struct generator *g, uint32_t features, uint32_t statuses,
                       struct order_view *out);
/* The order line's own price if the sale does not offer it. */
int64_t offer_price(const struct sale_view *sale, const struct line_view *line);
/* Order lines to exchange the order for. Returns how many there are. */
uint8_t bargain_lines(struct generator *g, const struct order_view *o, struct command_line *lines);

#endif
