/* Payment events: what the payment platform reports, signed per Standard Webhooks.
 *
 * Every event that is signed well and is one JSON object is answered with 200 and what became of it,
 * for a platform repeats everything else for days and then gives the endpoint up. Exception: "try
 * again".
 *
 * The payment's id is the idempotency key: a payment that is reported twice is settled once. */
#include "gateway/api/handlers/handlers.h"

#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "gateway/api/handlers/payment_outcome.h"
#include "gateway/api/request/body.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/reads.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/record/currency.h"

#define REFUND_NEEDS (PAYMENT_ID_MISSING | PAYMENT_REFUND_UNREADABLE | PAYMENT_CURRENCY_UNREADABLE)

static void refuse_time(struct exchange *x, int64_t now_s)
{
    uint64_t signed_s = 0;
    char detail[160];
    (void)str_to_u64(x->http.request.fields[FIELD_WEBHOOK_TIMESTAMP], &signed_s);
    int64_t ahead_s = (int64_t)signed_s - now_s;
    snprintf(detail, sizeof detail,
             "The timestamp is %lld s %s this gateway's clock. The limit is five minutes.",
             (long long)(ahead_s < 0 ? -ahead_s : ahead_s), ahead_s < 0 ? "behind" : "ahead of");
    problem_send(x, PROBLEM_STALE_TIMESTAMP, "header:webhook-timestamp", detail);
}

static bool signature_is_good(struct exchange *x)
{
    switch (x->signature) {
    case WEBHOOK_OK:
        CHECK(!x->ticket.is_anonymous); /* an unset result reads as OK too */
        return true;
    case WEBHOOK_MALFORMED:
        problem_send(x, PROBLEM_INVALID_SIGNATURE, "header:webhook-id",
                     "Send webhook-id (1 to 128 visible ASCII characters), webhook-timestamp (in "
                     "seconds) and webhook-signature, as described by Standard Webhooks.");
        return false;
    case WEBHOOK_STALE_TIMESTAMP:
        refuse_time(x, clock_wall_ms() / 1000);
        return false;
    case WEBHOOK_BAD_SIGNATURE:
        problem_send(x, PROBLEM_INVALID_SIGNATURE, "header:webhook-signature",
                     "No signature in the list matches the raw body.");
        return false;
    }
    CHECK_UNREACHABLE();
}

static void make_report(struct command *c, const struct payment_body *body, struct str event)
{
    c->kind = COMMAND_PAYMENT_REPORT;
    c->key = body->id.len > 0 ? body->id : event;
    c->payment.order = body->order;
    c->payment.amount = body->amount;
    memcpy(c->payment.currency, body->currency, sizeof c->payment.currency);
    c->payment.paid_ms = body->paid_ms;
    /* An event ID that equals the key tells the engine that the event had no payment ID. */
    c->payment.event = str_equal(body->id, event) ? STR_LITERAL("") : event;
    c->payment.unreadable = str_from(body->unreadable);
    c->payment.has_extras = body->has_extras;
    c->payment.extras = body->extras;
    c->payment.order_version = body->order_version;
    if (body->unreadable[0] != '\0') {
        log_warn("payment %.*s has fields that cannot be parsed: %s", (int)c->key.len, c->key.ptr,
                 body->unreadable);
    }
}

/* False: what must be known to record it is not there. */
static bool make_refund(struct command *c, const struct payment_body *body)
{
    c->kind = COMMAND_PAYMENT_REFUNDED;
    c->payment_refunded.payment = body->id;
    c->payment_refunded.order = body->order;
    c->payment_refunded.amount = body->amount;
    c->payment_refunded.as_of_ms = body->as_of_ms;
    c->payment_refunded.reason = body->reason;
    memcpy(c->payment_refunded.currency, body->currency, sizeof c->payment_refunded.currency);
    if ((body->faults & REFUND_NEEDS) != 0) {
        log_warn("cannot record a reported refund: payment %.*s, %s", (int)body->id.len,
                 body->id.len > 0 ? body->id.ptr : "", body->unreadable);
        return false;
    }
    return true;
}

static void record(struct exchange *x, const struct payment_body *body, struct str event)
{
    struct command c = {.scope = STR_LITERAL("pay")};
    x->faults = body->faults;
    x->fault = body->extras_fault;
    if (!body->refunded) {
        make_report(&c, body, event);
    } else if (!make_refund(&c, body)) {
        payment_ignore(x, "UNREADABLE", NULL);
        return;
    }
    if (body->reference.len > 0) {
        payment_find_order(x, &c, body->reference);
    } else if (body->order == 0 && body->id.len > 0) {
        payment_find_by_id(x, &c);
    } else if (body->refunded) {
        payment_submit_refund(x, &c);
    } else {
        payment_submit_once(x, &c, payment_applied);
    }
}

static void record_progress(struct exchange *x, const struct payment_body *body)
{
    struct command c = {.kind = COMMAND_PAYMENT_PROGRESS,
                        .scope = STR_LITERAL("pay"),
                        .payment_progress = {body->order, body->id, body->failed}};
    x->faults = body->faults;
    if (body->faults != 0) {
        payment_ignore(x, "NO_PAYMENT", NULL);
    } else if (body->reference.len > 0) {
        c.payment_progress.order = UINT64_MAX; /* until it is found: the command needs one */
        payment_find_order(x, &c, body->reference);
    } else {
        payment_submit_progress(x, &c);
    }
}

void payments_event(struct exchange *x)
{
    json_t *root;
    struct json_fault fault;
    struct payment_body body;
    char event_text[PAYMENT_ID_SIZE];
    if (!signature_is_good(x)) {
        return;
    }
    struct str event = json_payment_keep_id(x->http.request.fields[FIELD_WEBHOOK_ID], event_text);
    FAILPOINT("gateway/payment", "a payment event came, signed well; nothing is done about it");
    if (!json_payment_read(x->http.request.body, &root, &body, &fault)) {
        problem_send_fault(x, &fault);
    } else if (body.succeeded || body.refunded) {
        record(x, &body, event);
    } else if (body.pending || body.failed) {
        record_progress(x, &body);
    } else if (body.type.ptr != NULL) {
        x->faults = 0;
        payment_ignore(x, "NO_PAYMENT",
                       "Only events of the types payment.succeeded, payment.refunded, "
                       "payment.pending and payment.failed are recorded.");
    } else {
        payment_ignore(
            x, "NO_PAYMENT",
            "type is missing. Send a type such as payment.succeeded or payment.refunded.");
    }
    json_decref(root);
}

/* ---- money to return ---- */

/* An amount that nobody can read is none. */
static void put_money(struct json_writer *w, int64_t amount, const char *currency)
{
    if (strcmp(currency, CURRENCY_UNREADABLE) != 0) {
        json_put(w, "amount", int, amount);
        json_put_currency(w, currency);
    }
}

static void listed(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = reads_page_begin(x);
    for (size_t i = 0; i < r->payments->n_items; i++) {
        const Holdfast__Payment *p = r->payments->items[i];
        json_object_begin(&w);
        json_put_fields(&w, &record_payment, p, 0);
        json_put(&w, "state", text, STR_LITERAL("to_return"));
        put_money(&w, p->amount, p->currency);
        json_object_end(&w);
    }
    reads_page_end(x, &w, r);
}

void payments_list(struct exchange *x)
{
    /* From the leader, unless the caller says otherwise: a node that is behind would list money that was returned
     * meanwhile, and the shop would send it back a second time. */
    bool newest =
        exchange_query(x, "consistency").ptr == NULL && exchange_query(x, "min_index").ptr == NULL;
    if (!str_equal(exchange_query(x, "state"), STR_LITERAL("to_return"))) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "query:state",
                     "state must be to_return. Query PostgreSQL for all other payments.");
    } else {
        reads_list(x, newest ? UPSTREAM_NEWEST : 0, listed);
    }
}

static void returned(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "payment_id", text, c->payment_returned.payment);
    json_put(&w, "state", text, STR_LITERAL("returned"));
    put_money(&w, r->amount, r->currency);
    if (r->order != 0) {
        json_put(&w, "order_id", order_id, r->order);
    }
    body_send(x, &w, 200);
}

void payments_returned(struct exchange *x)
{
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_PAYMENT_RETURNED};
    c.payment_returned.payment = x->params[0];
    c.payment_returned.by = str_from(x->caller.name);
    if (body_is_good(x, &f)) {
        upstream_submit(x, &c, returned);
    }
}
