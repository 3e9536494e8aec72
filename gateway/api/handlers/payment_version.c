/* A payment whose order_version is older than the replacement that it pays.
 *
 * Since format 7, a replacement continues the versions of its predecessor, and the engine ignores the extras of a payment with
 * an older one. Programs of release 0.4.0 report version 1 for every new order. The gateway therefore submits the current
 * version instead, unless the payment has more discount than the order or would undo a change that the shop made. It decides
 * before it submits, because a rejected payment is listed for refund immediately.
 *
 * Happy path: the command waits in the exchange → hand-overs are followed to the order that takes the payment → its predecessors
 * are read, back to the reported version → the command is submitted. An order that replaced none takes one read.
 *
 * Failure modes: a read fails → 503, and nothing is recorded. An order is missing, or the chain is too long → the payment is
 * submitted as it came. The shop changes the extras meanwhile → the engine finds the substituted version outdated too. */
#include "gateway/api/handlers/payment_outcome.h"

#include <string.h>

#include "base/check.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

#define READS_MAX 64

static void load_payment(const struct exchange *x, struct command *c)
{
    CHECK(command_decode(c, x->command.bytes, x->command.size) == 0);
}

static void submit_unchanged(struct exchange *x)
{
    struct command c;
    load_payment(x, &c);
    upstream_submit_how(x, &c, UPSTREAM_ALL, x->command.done);
}

/* The engine identifies a payment by the order that takes it, so naming that order keeps a retry idempotent. */
static void submit_as_current(struct exchange *x)
{
    struct command c;
    load_payment(x, &c);
    c.payment.order = x->version_check.order;
    c.payment.order_version = x->version_check.extras_version;
    upstream_submit_how(x, &c, UPSTREAM_ALL, x->command.done);
}

static void read_order(struct exchange *x, uint64_t id, exchange_response_cb done)
{
    if (x->version_check.reads++ == READS_MAX) {
        submit_unchanged(x);
        return;
    }
    Holdfast__GetOrder get = HOLDFAST__GET_ORDER__INIT;
    get.id = id;
    upstream_read(x, HOLDFAST__REQUEST__BODY_GET_ORDER, &get, UPSTREAM_NEWEST | UPSTREAM_ALL, done);
}

/* Returns NULL after submitting the payment or responding with a problem. */
static const Holdfast__Order *order_in(struct exchange *x, const Holdfast__Response *r)
{
    if (upstream_is_absent(r)) {
        submit_unchanged(x);
        return NULL;
    }
    return upstream_found(x, r) ? r->orders->items[0] : NULL;
}

static int64_t goods_amount(const Holdfast__Order *o)
{
    int64_t amount = o->amount;
    for (size_t i = 0; i < o->n_extras; i++) {
        amount -= o->extras[i]->amount;
    }
    return amount;
}

static void remember(struct version_check *v, const Holdfast__Order *o)
{
    (void)str_copy(v->user, sizeof v->user, str_from(o->user));
    (void)str_copy(v->currency, sizeof v->currency, str_from(o->currency));
    v->goods_amount = goods_amount(o);
    v->extras_count = o->n_extras < EXTRAS_MAX ? o->n_extras : EXTRAS_MAX;
    for (size_t i = 0; i < v->extras_count; i++) {
        v->extras[i] = o->extras[i]->amount;
    }
}

/* Whether the remembered order still has the amounts that the engine's inherit_extras gave it. Versions cannot tell: a lost
 * discount and the shop's first change get the same number. */
static bool has_inherited_extras(const struct version_check *v, const Holdfast__Order *predecessor)
{
    bool same_currency = strcmp(v->currency, predecessor->currency) == 0;
    bool same_price = v->goods_amount == goods_amount(predecessor);
    size_t kept = 0;
    for (size_t i = 0; same_currency && i < predecessor->n_extras; i++) {
        int64_t amount = predecessor->extras[i]->amount;
        if (amount < 0 && !same_price) {
            continue;
        }
        if (kept == v->extras_count || v->extras[kept] != amount) {
            return false;
        }
        kept++;
    }
    return kept == v->extras_count;
}

static bool has_more_discount(const struct extras *payment, const Holdfast__Order *o)
{
    int64_t excess = 0;
    for (uint32_t i = 0; i < payment->count; i++) {
        excess -= payment->items[i].amount < 0 ? payment->items[i].amount : 0;
    }
    for (size_t i = 0; i < o->n_extras; i++) {
        excess += o->extras[i]->amount < 0 ? o->extras[i]->amount : 0;
    }
    return excess > 0;
}

static void walk_back_cb(struct exchange *x, const Holdfast__Response *r);

/* The shop has changed no extras after those of this order. */
static void walk_back(struct exchange *x, const Holdfast__Order *o)
{
    struct version_check *v = &x->version_check;
    v->reached_named = v->reached_named || o->id == v->named_order;
    if (v->reached_named && o->extras_version <= v->named_version) {
        submit_as_current(x);
    } else if (o->replaces == 0) {
        submit_unchanged(x);
    } else {
        remember(v, o);
        read_order(x, o->replaces, walk_back_cb);
    }
}

static void walk_back_cb(struct exchange *x, const Holdfast__Response *r)
{
    const struct version_check *v = &x->version_check;
    const Holdfast__Order *predecessor = order_in(x, r);
    if (predecessor == NULL) {
        return;
    }
    if (!has_inherited_extras(v, predecessor)) {
        submit_unchanged(x);
    } else if (v->reached_named && v->covers_total) {
        /* Any change by the shop is older than the named order, and the buyer saves nothing. */
        submit_as_current(x);
    } else {
        walk_back(x, predecessor);
    }
}

static void follow_hand_over_cb(struct exchange *x, const Holdfast__Response *r)
{
    struct version_check *v = &x->version_check;
    const Holdfast__Order *o = order_in(x, r);
    if (o == NULL) {
        return;
    }
    if (o->id != v->named_order && strcmp(o->user, v->user) == 0) {
        submit_unchanged(x); /* A payment does not follow a replacement for the same user. */
        return;
    }
    if (o->status == ORDER_CANCELLED && o->replaced_by != 0) {
        remember(v, o);
        read_order(x, o->replaced_by, follow_hand_over_cb);
        return;
    }
    struct command c;
    load_payment(x, &c);
    if (o->extras_version == 0 || o->status == ORDER_PAID ||
        has_more_discount(&c.payment.extras, o)) {
        submit_unchanged(x);
        return;
    }
    v->order = o->id;
    v->extras_version = o->extras_version;
    v->covers_total = c.payment.amount >= o->amount;
    walk_back(x, o);
}

void payment_submit(struct exchange *x, struct command *c, exchange_reply_cb done)
{
    payment_fit_version(x, c);
    if (c->payment.order == 0 || !c->payment.has_extras || c->payment.order_version == 0) {
        upstream_submit_how(x, c, UPSTREAM_ALL, done);
        return;
    }
    x->version_check = (struct version_check){.named_order = c->payment.order,
                                              .named_version = c->payment.order_version};
    x->command.done = done;
    if (payment_keep(x, c)) {
        read_order(x, c->payment.order, follow_hand_over_cb);
    }
}
