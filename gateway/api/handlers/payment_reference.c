/* Payment events that name the shop's own reference instead of the order: a bank transfer, for instance, has the number that
 * the shop has told its buyer.
 *
 * Happy path: the command waits, encoded, in the exchange → orders with the reference are read, newest first → one fits →
 * the command goes on with its id.
 *
 * Several may have it, for a buyer has ordered again. Then the only one counts that waits for its payment, or of a refund the
 * only one that was paid. Cancelled ones never do: another order may have replaced them. No order, or several: the
 * money is reported without one, so it is to be returned, and the list says for which reference it came.
 *
 * An order that an exchange created stands for the order that has the payment, so together they count once.
 *
 * The platform repeats what it has told, and meanwhile the buyer may have ordered more. So the order that the payment has paid
 * comes before all these rules, and the node names it with the list. A concurrent report may pay after that read. Then the stored
 * answer refuses the report, and the paid orders with the reference are tried, newest first.
 *
 * An event without an order is looked up by its payment ID alone, because the engine forgets that ID after the retention time.
 * So is a report that has an order, lest an old payment pay a second one. Only a report with an order ID and without an old
 * paid_at goes straight to the engine, because the payments of a rush must not depend on PostgreSQL.
 * If any search needs PostgreSQL and that cannot answer, the event gets 503. */
#include "gateway/api/handlers/payment_outcome.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

static bool is_preferred(enum command_kind kind, uint32_t status)
{
    return kind != COMMAND_PAYMENT_REFUNDED
               ? status == ORDER_PENDING_PAYMENT
               : status == ORDER_PAID || status == ORDER_REFUND_DUE || status == ORDER_REFUNDED;
}

static uint64_t paying_order(const Holdfast__Order *o)
{
    return o->paid_with != 0 ? o->paid_with : o->id;
}

static bool is_counted(const Holdfast__Orders *orders, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (paying_order(orders->items[i]) == paying_order(orders->items[at])) {
            return true;
        }
    }
    return false;
}

/* 0: none, or several. *count: how many there are. */
static uint64_t choose(const Holdfast__Orders *orders, enum command_kind kind, size_t *count)
{
    uint64_t only = 0, best = 0;
    size_t preferred = 0;
    *count = 0;
    for (size_t i = 0; i < orders->n_items; i++) {
        const Holdfast__Order *o = orders->items[i];
        if (o->status == ORDER_CANCELLED || is_counted(orders, i)) {
            continue;
        }
        only = paying_order(o);
        (*count)++;
        if (is_preferred(kind, o->status)) {
            best = only;
            preferred++;
        }
    }
    return preferred == 1 ? best : *count == 1 ? only : 0;
}

/* Adds the reference to what the list of money to return shows. */
static struct str describe(struct str unreadable, const char *reference,
                           char out[static KEY_SIZE_MAX + 1])
{
    int len = snprintf(out, KEY_SIZE_MAX + 1, "reference %s%s%.*s", reference,
                       unreadable.len > 0 ? ", " : "", (int)unreadable.len, unreadable.ptr);
    struct str text = {out, len < KEY_SIZE_MAX ? (uint32_t)len : KEY_SIZE_MAX};
    while (!str_is_utf8(text)) { /* cut within a character */
        text.len--;
    }
    return text;
}

static struct str payment_id(const struct command *c)
{
    if (c->kind == COMMAND_PAYMENT_REFUNDED) {
        return c->payment_refunded.payment;
    }
    return c->kind == COMMAND_PAYMENT_PROGRESS ? c->payment_progress.payment : c->key;
}

static void read_orders(struct exchange *x, const struct command *c, exchange_response_cb done)
{
    char payment[KEY_SIZE_MAX + 1];
    Holdfast__List list = HOLDFAST__LIST__INIT;
    CHECK(str_copy(payment, sizeof payment, payment_id(c)));
    list.payment = payment;
    list.reference = x->refusal_memory;
    list.archive = true;
    list.limit = 100;
    upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list, UPSTREAM_NEWEST, done);
}

/* Encodes the command into x->command, where it waits while orders are read. Returns false after responding. */
static bool keep_command(struct exchange *x, const struct command *c)
{
    uint8_t bytes[EXCHANGE_COMMAND_INLINE]; /* The texts of c can point into x->command. */
    x->command.size = command_encode(c, bytes, sizeof bytes);
    if (x->command.size == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "", "The values contradict each other.");
        return false;
    }
    memcpy(x->command.bytes, bytes, x->command.size);
    return true;
}

/* ---- a payment that has paid another order before ---- */

static void applied_or_other(struct exchange *x, const struct command *c, const struct reply *r);

/* x->order_id: that was tried last; 0: none. */
static void found_others(struct exchange *x, const Holdfast__Response *r)
{
    struct command c;
    const Holdfast__Orders *orders = r->orders;
    uint64_t next = 0;
    for (size_t i = 0; i < orders->n_items; i++) {
        const Holdfast__Order *o = orders->items[i];
        uint64_t id = paying_order(o);
        bool is_left = x->order_id == 0 || id < x->order_id;
        if (is_left && id > next && is_preferred(COMMAND_PAYMENT_REFUNDED, o->status)) {
            next = id;
        }
    }
    CHECK(command_decode(&c, x->command.bytes, x->command.size) == 0);
    c.payment.order = x->order_id = next;
    if (next == 0) { /* it is other money: refused once more, and answered so */
        payment_submit_report(x, &c, payment_applied);
    } else {
        x->faults &= (uint16_t) ~(PAYMENT_REFERENCE_UNKNOWN | PAYMENT_REFERENCE_SHARED);
        payment_submit_report(x, &c, applied_or_other);
    }
}

static void applied_or_other(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r != NULL && r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        read_orders(x, c, found_others);
    } else {
        payment_applied(x, c, r);
    }
}

/* ---- the payment ID alone ---- */

/* A younger payment is not looked up at all. For an older one, the node decides by the retention time. */
constexpr int64_t RECENT_PAYMENT_MS = 5 * 60 * INT64_C(1000);

static bool is_recent(const struct command *c)
{
    return c->payment.paid_ms > clock_wall_ms() - RECENT_PAYMENT_MS;
}

/* Reads the waiting command, and the order that its payment has paid or 0. Returns false after responding. */
static bool read_search(struct exchange *x, const Holdfast__Response *r, struct command *c,
                        uint64_t *order)
{
    /* A leader of release 0.7.0 cannot search, so the engine decides by what it remembers. */
    bool is_unsupported = r != nullptr && r->status == HOLDFAST__STATUS__STATUS_MALFORMED;
    if (!is_unsupported && !upstream_found(x, r)) {
        return false;
    }
    *order = is_unsupported ? 0 : r->orders->paid_order;
    CHECK(command_decode(c, x->command.bytes, x->command.size) == 0);
    return true;
}

static void search_by_id(struct exchange *x, const struct command *c, exchange_response_cb done)
{
    char payment[KEY_SIZE_MAX + 1];
    Holdfast__List list = HOLDFAST__LIST__INIT;
    CHECK(str_copy(payment, sizeof payment, payment_id(c)));
    list.payment = payment;
    list.archive = true;
    if (c->kind == COMMAND_PAYMENT_REPORT && c->payment.order != 0) {
        list.from_ms = c->payment.paid_ms > 0 ? c->payment.paid_ms : 1;
    }
    if (keep_command(x, c)) {
        upstream_read(x, HOLDFAST__REQUEST__BODY_LIST_ORDERS, &list, UPSTREAM_NEWEST | UPSTREAM_ALL,
                      done);
    }
}

/* x->refusal_memory has the event's reference, or is empty. */
static void found_by_id(struct exchange *x, const Holdfast__Response *r)
{
    struct command c;
    uint64_t order = 0;
    if (!read_search(x, r, &c, &order)) {
        return;
    }
    if (c.kind == COMMAND_PAYMENT_REFUNDED) {
        if (order != 0) {
            c.payment_refunded.order = order;
        }
        payment_submit_refund(x, &c);
    } else if (order != 0 && order != c.payment.order) {
        payment_ignore_reused(x, &c);
    } else {
        payment_submit_report(x, &c,
                              x->refusal_memory[0] != '\0' ? applied_or_other : payment_applied);
    }
}

void payment_find_by_id(struct exchange *x, struct command *c)
{
    x->refusal_memory[0] = '\0';
    search_by_id(x, c, found_by_id);
}

static void found_for_order(struct exchange *x, const Holdfast__Response *r)
{
    struct command c;
    uint64_t order = 0;
    if (!read_search(x, r, &c, &order)) {
        return;
    }
    if (order == 0 || order == c.payment.order) {
        payment_submit_report(x, &c, x->command.done);
        return;
    }
    /* The engine would have refused it so within the retention time. */
    x->command.done(x, &c,
                    &(struct reply){.result = RESULT_IDEMPOTENCY_KEY_REUSED, .index = r->index});
}

void payment_submit_once(struct exchange *x, struct command *c, exchange_reply_cb done)
{
    if (c->payment.paid_ms == 0 || is_recent(c)) {
        payment_submit_report(x, c, done);
        return;
    }
    x->command.done = done;
    search_by_id(x, c, found_for_order);
}

/* ---- the order that fits ---- */

static void found(struct exchange *x, const Holdfast__Response *r)
{
    struct command c;
    char text[KEY_SIZE_MAX + 1];
    size_t count = 0;
    CHECK(command_decode(&c, x->command.bytes, x->command.size) == 0);
    uint64_t order = r->orders->paid_order;
    if (order == 0) {
        order = choose(r->orders, c.kind, &count);
    }
    if (c.kind == COMMAND_PAYMENT_REFUNDED) {
        c.payment_refunded.order = order;
        if (r->orders->paid_order != 0) {
            payment_submit_refund(x, &c);
        } else { /* the payment may have paid an order with another reference */
            search_by_id(x, &c, found_by_id);
        }
        return;
    }
    if (order == 0) {
        x->faults |= count == 0 ? PAYMENT_REFERENCE_UNKNOWN : PAYMENT_REFERENCE_SHARED;
    }
    if (c.kind == COMMAND_PAYMENT_PROGRESS) {
        c.payment_progress.order = order;
        payment_submit_progress(x, &c);
        return;
    }
    c.payment.order = order;
    if (order == 0) {
        c.payment.unreadable = describe(c.payment.unreadable, x->refusal_memory, text);
    }
    if (r->orders->paid_order != 0) {
        payment_submit_report(x, &c, payment_applied);
    } else if (order != 0 && is_recent(&c)) {
        payment_submit_report(x, &c, applied_or_other);
    } else { /* the payment may have paid an order with another reference */
        search_by_id(x, &c, found_by_id);
    }
}

void payment_find_order(struct exchange *x, struct command *c, struct str reference)
{
    if (!keep_command(x, c)) {
        return;
    }
    CHECK(str_copy(x->refusal_memory, sizeof x->refusal_memory, reference));
    read_orders(x, c, found);
}
