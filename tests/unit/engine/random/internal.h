/* What the files of the generator share: the few names that commands use, and the makers of their parts. */
#ifndef TESTS_UNIT_ENGINE_RANDOM_INTERNAL_H
#define TESTS_UNIT_ENGINE_RANDOM_INTERNAL_H

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tests/unit/engine/model_parts.h"
#include "tests/unit/engine/random/commands.h"

static const char *const skus[] = {"A", "B", "C", "sku:with:a:longer:name:than:the:others", "X"};
static const char *const kits[] = {"K1", "K2", "K3"};
static const char *const sales[] = {"s", "t", "v", "x"};
static const char *const users[] = {
    "u1",
    "u2",
    "u3",
    "user-with-an-id-of-forty-bytes-0123456789",
    "user-with-an-id-of-sixty-four-bytes-0123456789012345678901234567",
    "w"};
static const char *const names[] = {"L", "M", "N"};
static const char *const titles[] = {"", "title", "another title"};
static const char longest_reason[] = "a reason that is about as long as a reason may be: one "
                                     "hundred and twenty bytes, more or less, "
                                     "with nothing in it";
static const char *const reasons[] = {
    "", "why not", "a reason that takes more than one of the small classes of texts",
    longest_reason};
static const char *const people[] = {
    "", "ann", "a name as long as it may be: sixty-four bytes, and not one more"};
static const char *const credentials[] = {"gateway/g1", "warehouse/ann", "admin/u1", "gateway/ann"};
static const char *const references[] = {"", "cart 1", "R/2", "größer"};
static const char *const values[] = {"drand 4711: 5f", "77", "größer"};
static const char *const claims[] = {"captcha_at", "https://shop.example/phone.verified"};
#define AGAIN "-again"
extern char keys[1024][KEY_SIZE_MAX + 1];

#define PICK(run, list) str_from((list)[prng_below(&(run)->prng, ARRAY_COUNT(list))])

static inline uint32_t below(struct random_commands *r, uint32_t bound)
{
    return (uint32_t)prng_below(&r->prng, bound);
}

static inline bool one_in(struct random_commands *r, uint32_t n)
{
    return prng_one_in(&r->prng, n);
}

static inline uint64_t some_version(struct random_commands *r)
{
    return one_in(r, 4) ? below(r, 4) : COMMAND_VERSION_ANY;
}

/* Whether to use a field of format 5: one time in n, and much more rarely while it is refused. */
static inline bool uses_format_5(struct random_commands *r, uint32_t n)
{
    return one_in(r, r->model->format >= 5 ? n : 40);
}

/* kits.c */
void make_sku(struct random_commands *r, struct command *c);
void make_kit(struct random_commands *r, struct command *c, struct str id);
/* For a change of stock: mostly a SKU that has some. */
struct str some_stock(struct random_commands *r);
/* Offers some of the SKUs with parts, besides or in place of the others. */
void offer_kits(struct random_commands *r, struct command_sale *d);

/* exchanges.c */
void make_exchange(struct random_commands *r, struct command *c);
/* The command is sent with a user's token: mostly that of the order's owner. */
void let_buyer_send(struct random_commands *r, struct command *c, uint64_t order);

/* sales.c */
void make_sale(struct random_commands *r, struct command_sale *d);
struct str some_sale(struct random_commands *r);
struct str some_user(struct random_commands *r, struct str sale);
void make_wish(struct random_commands *r, struct command *c);
void make_draw(struct random_commands *r, struct command *c);
void make_page(struct random_commands *r, struct command *c);

/* orders.c */
uint64_t some_order(struct random_commands *r);
/* Mostly one with this status, if there is one. */
uint64_t some_order_that(struct random_commands *r, enum order_status status);
/* Also one that has left memory; NULL: there is none. */
const struct model_order *order_with_id(const struct model *m, uint64_t id);
void make_extras(struct random_commands *r, struct extras *x);
void make_description(struct random_commands *r, struct command *c);
void make_texts(struct random_commands *r, struct str texts[static ORDER_TEXT_COUNT]);
void make_order(struct random_commands *r, struct command *c);
uint8_t some_lines(struct random_commands *r, uint64_t order, struct command_line *lines);
void make_part(struct random_commands *r, struct command *c);
void make_replacement(struct random_commands *r, struct command *c);
void make_extension(struct random_commands *r, struct command *c);
/* id 0: of any order. */
void make_recall(struct random_commands *r, struct command *c, uint64_t id);

/* payments.c */
void make_payment(struct random_commands *r, struct command *c);
void make_report(struct random_commands *r, struct command *c);
void make_progress(struct random_commands *r, struct command *c);
void make_dispute(struct random_commands *r, struct command *c);
void report_again(struct random_commands *r, struct command *c);
struct str some_payment(struct random_commands *r);
void make_returned(struct random_commands *r, struct command *c);
void date_refund(struct random_commands *r, struct command *c);
void make_platform_refund(struct random_commands *r, struct command *c);
const struct model_order *some_late_order(const struct model *m);
void resell(struct random_commands *r, struct command *c);

/* body.c */
void make_body(struct random_commands *r, struct command *c);

#endif
