/* payments: what a payment platform reports: payments, their progress, refunds and disputes. */
#include <string.h>
#include <sys/param.h>

#include "engine/checkpoint.h"
#include "engine/state/status.h"
#include "proto/record/order_id.h"
#include "tests/generator/internal.h"

static void use_payment_scope(struct generator *g, struct command *c)
{
    if (!is_hostile(g) || !one_in(g, 8)) {
        c->scope = STR_LITERAL("pay");
    }
}

/* ---- payments ---- */

/* Under format 1 the ID is one that later payments rarely repeat, because of a known fault of formats 2 to 5. The engine
 * does not remember which payment paid an order under format 1. If that payment is reported again after the answer has expired,
 * it is listed as one to return. Once the order has been recalled, engine_check reports this. In format 6, repeat_payment does so.
 * The same happens if one ID is used in two scopes, which no gateway does. */
void pay_order(struct generator *g, const struct order_view *o, struct command *c)
{
    bool repeatable = g->format >= 2 && str_equal(c->scope, STR_LITERAL("pay"));
    c->key = repeatable ? usual_payment(g, o->id) : new_key(g);
    c->payment.order = o->id;
    c->payment.amount = o->amount;
    memcpy(c->payment.currency, o->currency, sizeof o->currency);
}

/* The payment includes extras. The report mostly names them, and they mostly add up. */
static void pay_extras(struct generator *g, const struct order_view *o, struct command *c)
{
    struct extras *x = &c->payment.extras;
    if (!one_in(g, 8)) {
        make_extras(g, x);
    }
    int64_t total = goods_amount(o) + extras_sum(x);
    if (total >= 0 && !one_in(g, 5)) {
        c->payment.amount = total;
    }
    c->payment.has_extras = !one_in(g, 4);
    if (!c->payment.has_extras) {
        x->count = 0;
    } else if (g->format >= 6 && o->version > 0 && !one_in(g, 4)) {
        c->payment.order_version = one_in(g, 3) ? o->version : 1;
    }
}

/* A payment that was late or had the wrong amount is reported again, perhaps now with its time or its extras. */
static void report_again(struct generator *g, struct command *c)
{
    struct return_view rejected;
    struct order_view o;
    if (!find_return(g, &rejected)) {
        return;
    }
    c->key = rejected.payment;
    c->payment.order = rejected.order;
    c->payment.amount = rejected.amount;
    memcpy(c->payment.currency, rejected.currency, sizeof rejected.currency);
    if (c->payment.extras.count == 1 && read_order(g, rejected.order, &o)) {
        c->payment.extras.items[0].amount = rejected.amount - goods_amount(&o);
    }
}

/* The fields that PAYMENT_REPORT has, and PAYMENT_APPLY lacks. */
static void make_report(struct generator *g, const struct order_view *o, struct command *c)
{
    if (one_in(g, 12)) {
        c->payment.order = below(g, 3);
    } else if (g->index >= RESTORE_GAP_MIN && one_in(g, 6)) {
        c->payment.order = order_id_make(RESTORE_GAP_MIN, 0, 0); /* it was lost */
    }
    if (one_in(g, 2)) {
        c->payment.paid_ms = some_time(g, -(int64_t)g->population.timeout_ms, 20);
    }
    c->payment.event = one_in(g, 3) ? used_key(g) : NO_TEXT;
    c->payment.unreadable = one_in(g, 5) ? some_prose(g, KEY_SIZE_MAX) : NO_TEXT;
    if (uses_format_5(g, 2)) {
        pay_extras(g, o, c);
    }
    if (one_in(g, 6)) {
        report_again(g, c);
    } else if (one_in(g, 8)) {
        c->key = some_payment(g); /* a correction */
    }
    if (uses(g, 8, 6)) {
        accept_late_payment(g, c);
    }
    if (g->format >= 10 && c->payment.event.len > 0 && c->payment.paid_ms == 0) {
        c->payment.event = c->key; /* it had no payment ID */
    }
}

static bool has_changed_extras(const struct order_view *o)
{
    return o->extras_version != 0;
}

/* The platform repeats the payment that an order has, under whichever format it paid. */
static bool repeat_payment(struct generator *g, struct command *c)
{
    struct order_view o;
    if (!find_order(g, PAID | REFUNDED, one_in(g, 3), NULL, &o) || o.payment.len == 0) {
        return false;
    }
    c->scope = STR_LITERAL("pay");
    pay_order(g, &o, c);
    c->key = o.payment;
    return true;
}

void make_payment(struct generator *g, struct command *c)
{
    if (g->format >= 6 && one_in(g, 12) && repeat_payment(g, c)) {
        return;
    }
    struct order_view o;
    if (!uses(g, 6, 2) || !find_order(g, UNPAID | EXPIRED, false, has_changed_extras, &o)) {
        o = some_order(g, one_in(g, 5) ? UNPAID | EXPIRED : UNPAID);
    }
    use_payment_scope(g, c);
    pay_order(g, &o, c);
    if (one_in(g, o.status == ORDER_PENDING_PAYMENT ? 8 : 2)) {
        c->key = one_in(g, 6) ? used_key(g) : new_key(g);
    } else if (one_in(g, 8)) { /* refunds also find it by the ID without this suffix */
        c->key = join(g, c->key, one_in(g, 2) ? STR_LITERAL("-again") : STR_LITERAL("-corrected"));
    }
    if (one_in(g, 8)) {
        c->payment.amount = one_in(g, 4) ? 0 : generator_number(g, 0, 100, INT64_MAX);
    } else if (one_in(g, 30)) {
        memcpy(c->payment.currency, "XXX", sizeof c->payment.currency);
    }
    if (c->kind == COMMAND_PAYMENT_REPORT) {
        make_report(g, &o, c);
    }
}

static bool has_payment_pending(const struct order_view *o)
{
    return o->payment_pending;
}

/* It is often about an order that already has a payment under way, which then mostly fails. */
void make_progress(struct generator *g, struct command *c)
{
    struct order_view o;
    if (!one_in(g, 2) || !find_order(g, UNPAID, false, has_payment_pending, &o)) {
        o = some_order(g, UNPAID);
    }
    use_payment_scope(g, c);
    c->key = is_hostile(g) ? c->key : NO_TEXT;
    c->payment_progress.order = o.id;
    c->payment_progress.payment =
        usual_payment(g, one_in(g, 4) ? below(g, PAYMENT_ATTEMPTS) : o.id);
    c->payment_progress.failed = o.payment_pending ? !one_in(g, 3) : one_in(g, 6);
}

void make_returned(struct generator *g, struct command *c)
{
    c->payment_returned.payment = some_payment(g);
    c->payment_returned.by = one_in(g, 2) ? used_key(g) : NO_TEXT;
}

/* ---- refunds that begin at the platform ---- */

/* Names the payment of an order, and mostly also one order of its exchanges. Returns the order that has the payment. */
static struct order_view name_payment(struct generator *g, const struct order_view *o,
                                      struct command *c)
{
    struct order_view first;
    if (!read_order(g, o->paid_with, &first)) {
        first = *o;
    }
    bool by_own_id = first.payment.len > 0 && !one_in(g, 4);
    c->payment_refunded.payment = by_own_id ? first.payment : usual_payment(g, first.id);
    c->payment_refunded.order = o->replaced_by != 0 && one_in(g, 2) ? o->replaced_by : o->id;
    if (one_in(g, 5)) {
        c->payment_refunded.order = 0;
    }
    memcpy(c->payment_refunded.currency, first.currency, sizeof first.currency);
    return first;
}

/* The bank takes all the money back. If it has done so before, the shop mostly wins the dispute. */
static void make_dispute(struct generator *g, struct command *c)
{
    struct order_view o;
    uint32_t statuses = one_in(g, 2) ? REFUNDED : PAID | REFUNDED;
    if (!one_in(g, 2) || !find_order(g, statuses, one_in(g, 2), was_exchanged, &o)) {
        o = some_order(g, statuses);
    }
    struct order_view first = name_payment(g, &o, c);
    bool won = first.status == ORDER_REFUNDED && !one_in(g, 4);
    c->payment_refunded.amount = won ? below(g, 2) : first.amount;
    c->payment_refunded.reason = STR_LITERAL("dispute");
    if (g->format >= 6 && one_in(g, 2)) {
        c->payment_refunded.reason = one_in(g, 2) ? STR_LITERAL("chargeback") : STR_LITERAL("");
    }
    if (g->format >= 10 &&
        one_in(g, 3)) { /* It is a refund instead, which fails or is withdrawn. */
        c->payment_refunded.reason =
            one_in(g, 4) ? STR_LITERAL("withdrawn") : STR_LITERAL("refund");
    }
    c->payment_refunded.as_of_ms = g->now_ms + 20;
}

/* The total may be any, because refunds can fail. The refund may also arrive before its payment. */
static void make_refund_total(struct generator *g, struct command *c)
{
    struct order_view o = some_order(g, one_in(g, 6) ? UNPAID : PAID);
    int64_t paid = name_payment(g, &o, c).amount;
    if (one_in(g, 3)) { /* mostly a payment that paid no order */
        c->payment_refunded.payment = some_payment(g);
        c->payment_refunded.order = one_in(g, 3) ? o.id : 0;
        paid = 100;
    }
    int64_t usual = paid < 10 || paid > UINT16_MAX || one_in(g, 2) ? 10 : paid + 9;
    c->payment_refunded.amount = generator_number(g, 1, usual, INT64_MAX);
    if (paid > 0 && one_in(g, 5)) {
        c->payment_refunded.amount = paid;
    }
    if (one_in(g, 12)) {
        memcpy(c->payment_refunded.currency, "XXX", sizeof c->payment_refunded.currency);
    }
    c->payment_refunded.reason = some_prose(g, REASON_SIZE_MAX);
    if (g->format >= 3 && !one_in(g, 3)) {
        c->payment_refunded.as_of_ms = some_time(g, -60, 40);
        c->payment_refunded.amount = one_in(g, 4) ? 0 : c->payment_refunded.amount;
    }
}

void make_platform_refund(struct generator *g, struct command *c)
{
    use_payment_scope(g, c);
    c->key = is_hostile(g) ? c->key : NO_TEXT;
    if (g->format >= 3 && !one_in(g, g->population.lenient ? 3 : 2)) {
        make_dispute(g, c);
    } else {
        make_refund_total(g, c);
    }
}

uint32_t tell_debt(struct generator *g, struct command out[static GENERATOR_STEP_MAX])
{
    /* A total is so many halves of the payment. Without a reason, the shop marks the debt as returned instead. */
    static const struct step {
        int64_t halves;
        const char *reason;
    } plots[][GENERATOR_STEP_MAX] = {
        {{1, "refund"}, {0, "refund"}, {2, "chargeback"}, {0, "chargeback"}},
        {{1, "refund"}, {3, "chargeback"}, {2, "refund"}, {0, "chargeback"}},
        {{1, "refund"}, {0, "refund"}, {}, {1, "refund"}},
        {{1, "refund"}, {0, "refund"}, {}, {1, "chargeback"}},
    };
    struct order_view o;
    if (!find_order(g, PAID, false, nullptr, &o)) {
        return 0;
    }
    struct command report;
    generator_command(g, COMMAND_PAYMENT_REFUNDED, &report);
    int64_t half = name_payment(g, &o, &report).amount / 2;
    const struct str suffix = STR_LITERAL("-failed");
    const struct str payment =
        str_utf8_prefix(report.payment_refunded.payment, KEY_SIZE_MAX - suffix.len);
    const struct step *plot = plots[below(g, sizeof plots / sizeof plots[0])];
    for (uint32_t i = 0; i < GENERATOR_STEP_MAX; i++) {
        if (plot[i].reason == nullptr) {
            generator_command(g, COMMAND_PAYMENT_RETURNED, &out[i]);
            out[i].payment_returned.payment = join(g, payment, suffix);
            continue;
        }
        out[i] = report;
        out[i].payment_refunded.amount = plot[i].halves * MIN(half, INT64_MAX / 3);
        out[i].payment_refunded.reason = str_from(plot[i].reason);
        out[i].payment_refunded.as_of_ms = g->now_ms + 20 + i;
    }
    return GENERATOR_STEP_MAX;
}
