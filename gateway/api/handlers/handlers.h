/* handlers: one function a route (route_handlers.h is made from definition/routes.py), one file a resource. Each reads
 * what it needs, refuses with a problem or goes upstream, and answers exactly once. */
#ifndef GATEWAY_HANDLERS_H
#define GATEWAY_HANDLERS_H

#include "gateway/api/definition/route_handlers.h"
#include "gateway/api/exchange.h"
#include "proto/record/extras.h"
#include "proto/record/order_text.h"

/* A caller without an API key sees only what is announced, on every listener. */
bool sales_is_public(const struct exchange *x);
/* To those callers, such a sale does not exist. */
static inline bool sale_needs_key(const Holdfast__Sale *s)
{
    return s->draft || s->catalogue;
}
#define SALE_CACHE_CONTROL "public, max-age=1, stale-while-revalidate=5"
#define PAGE_CACHE_CONTROL "public, max-age=60, stale-while-revalidate=600"
/* What the page of a sale shows of the shop; s may be NULL. */
const Holdfast__Page *sale_page_of(const Holdfast__Sale *s);
/* Answers a change of the sale's phase. */
void sales_answer_phase(struct exchange *x, struct str sale, const struct reply *r);

/* s: the sale, for what the user can expect; or NULL. */
void entries_write(struct json_writer *w, const Holdfast__Sale *s, const Holdfast__Entry *e,
                   bool public, int64_t now_ms);

/* What people write about an order: each that is there. */
void orders_put_texts(struct json_writer *w, const struct str texts[static ORDER_TEXT_COUNT]);
/* False after refusing a buyer who gives what only the shop does. */
bool orders_may_write(struct exchange *x, const struct str texts[static ORDER_TEXT_COUNT]);
/* The members that follow `amount`: goods_amount, and the extras if there are any. */
void orders_put_extras(struct json_writer *w, int64_t amount, const struct extras *extras);
/* False after refusing a caller whose role does not decide what an order costs. */
bool orders_may_set_extras(struct exchange *x);
/* Where the buyer pays this order, if the gateway has a checkout. */
void buyers_put_checkout_url(struct exchange *x, struct json_writer *w, const Holdfast__Order *o);
/* Of an order request that became an entry of the line: from what a replay gives again. */
void orders_write_entered(struct json_writer *w, const struct command *c, const struct reply *r);
/* What an order looks like in the answer to its placement: from the command and the parts of the
 * reply that a replay gives again. */
void orders_write_placed(struct json_writer *w, const struct command *c, const struct reply *r);

#endif
