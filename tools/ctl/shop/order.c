/* order place|pay|cancel|replace|exchange|extend|set|refund. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "proto/command/command.h"
#include "proto/problem/late_refusal.h"
#include "proto/record/currency.h"
#include "proto/record/order_id.h"
#include "proto/record/order_text.h"
#include "proto/recovery/restore_key.h"
#include "tools/ctl/cluster/sinks.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/shop/exchange_lines.h"
#include "tools/ctl/shop/item_options.h"
#include "tools/ctl/shop/payment.h"

#define CHANGED "order_id=ORDER, status, amount:money, currency, pay_by, log_index, replayed"

/* What a reply does not say by itself. */
static json_t *record_of_reply(const struct reply *r)
{
    return json_pack("{s:o}", "order_id", ctl_json_order(r->order));
}

static void say_checkout_refunds(enum refunder refunder, const char *money)
{
    if (refunder == REFUNDER_CHECKOUT) {
        ctl_say("the checkout service refunds %s at Stripe: do not refund it yourself, unless the "
                "order was paid too late or outside the service",
                money);
    } else if (refunder == REFUNDER_UNKNOWN) {
        ctl_say("cannot tell who refunds %s: if the order was paid in time through the checkout "
                "service, do not refund it yourself; otherwise use your payment platform",
                money);
    }
}

/* The checkout service does not execute a refund whose reason begins with the word "manual". */
static bool is_manual(const char *reason)
{
    if (reason == NULL) {
        return false;
    }
    size_t length = strlen("manual");
    reason += strspn(reason, " ");
    return strncasecmp(reason, "manual", length) == 0 && !isalnum((unsigned char)reason[length]) &&
           reason[length] != '_';
}

static void report_deduction(json_t *record, const struct reply *r)
{
    if (r->deducted_amount == 0) {
        return;
    }
    char money[MONEY_TEXT_SIZE];
    const char *detail = deduction_explanation(r->detail);
    json_object_set_new(record, "deduction",
                        json_pack("{s:I, s:s, s:s}", "amount", (json_int_t)r->deducted_amount,
                                  "reason", deduction_code(r->detail), "detail", detail));
    ctl_say("%s was deducted. %s", money_format(r->deducted_amount, r->currency, money), detail);
}

static void print_refund(struct ctl *ctl, const struct reply *r)
{
    /* A reply that format 1 stored under the key has no total: it refunded the whole order. */
    int64_t total = r->refunded_amount != 0 ? r->refunded_amount : r->amount;
    json_t *record = record_of_reply(r);
    json_object_set_new(record, "amount", json_integer(r->amount));
    json_object_set_new(record, "refunded_now", json_integer(r->amount));
    json_object_set_new(record, "refunded_amount", json_integer(total));
    report_deduction(record, r);
    ctl_print_reply(
        ctl,
        "order_id=ORDER, status, refunded_now:money, currency, pay_by, log_index, replayed, "
        "refunded_amount:money=TOTAL REFUNDED",
        record, r);
    if (r->amount > 0 && !is_manual(ctl_text(ctl, "reason"))) {
        char money[MONEY_TEXT_SIZE], currency[CURRENCY_SIZE + 1] = "";
        memcpy(currency, r->currency, CURRENCY_SIZE);
        say_checkout_refunds(sinks_find_refunder(ctl), money_format(r->amount, currency, money));
    }
}

static enum ctl_exit submit(struct ctl *ctl, struct command *command)
{
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, command, &reply);
    if (rv == CTL_OK) {
        ctl_print_reply(ctl, CHANGED, record_of_reply(&reply), &reply);
    }
    return rv;
}

/* The options that are texts of an order. given: which are there, also empty. */
static enum ctl_exit read_texts(struct ctl *ctl, struct str texts[static ORDER_TEXT_COUNT],
                                uint32_t *given)
{
    char why[ORDER_TEXT_WHY_SIZE];
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        const struct order_text_rule *rule = &order_text_rules[i];
        texts[i] = str_from(ctl_text(ctl, rule->name));
        *given |= ctl_given(ctl, rule->name) ? 1u << i : 0;
        if (texts[i].len > 0 && !order_text_take(i, &texts[i], why)) {
            return ctl_usage(ctl, "%s", why);
        }
    }
    return CTL_OK;
}

enum ctl_exit order_place_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_PLACE};
    command.order_place.sale = ctl_str(ctl, "SALE");
    command.order_place.user = ctl_str(ctl, "user");
    uint32_t given = 0;
    enum ctl_exit rv =
        option_read_lines(ctl, command.order_place.lines, &command.order_place.lines_count);
    rv = rv == CTL_OK ? read_texts(ctl, command.order_place.texts, &given) : rv;
    rv = rv == CTL_OK ? option_read_extras(ctl, &command.order_place.extras) : rv;
    return rv == CTL_OK ? submit(ctl, &command) : rv;
}

static bool is_payable(const Holdfast__Order *o)
{
    return o->status == ORDER_PENDING_PAYMENT || o->status == ORDER_EXPIRED;
}

/* A payment that the order cannot take would be listed as money to return. What a person mistypes
 * never came, so it is refused here, and nothing is recorded. */
static enum ctl_exit check_payment(struct ctl *ctl, const Holdfast__Order *o,
                                   const struct command *command)
{
    struct reply refusal = {
        .order = o->id, .order_status = (uint8_t)o->status, .amount = o->amount};
    str_copy(refusal.currency, sizeof refusal.currency, str_from(o->currency));
    if (command->payment.amount != o->amount ||
        strcmp(command->payment.currency, o->currency) != 0) {
        refusal.result = RESULT_AMOUNT_MISMATCH;
    } else if (!is_payable(o) && !ctl_given(ctl, "idempotency-key") && command->key.len == 0) {
        refusal.result = RESULT_ORDER_NOT_PAYABLE; /* with a key it may be a repetition */
    } else {
        return CTL_OK;
    }
    ctl_refused(ctl, &refusal, command);
    return CTL_REFUSED;
}

/* Looks for a payment in the list of those to return: *found, within pages->page, which is the caller's; NULL: it is not
 * there. */
static enum ctl_exit find_payment(struct ctl *ctl, const char *id, struct ctl_pages *pages,
                                  const Holdfast__Payment **found)
{
    while (*found == NULL && ctl_next_page(ctl, pages)) {
        for (size_t i = 0; i < pages->count; i++) {
            const Holdfast__Payment *p = pages->items[i];
            *found = strcmp(p->id, id) == 0 ? p : *found;
        }
    }
    if (pages->rv != CTL_OK) {
        ctl_say("cannot read the list of payments to refund: %s", pages->wrong);
    }
    return pages->rv;
}

/* Money in the list pays an order whole, or it stays there: a part of it would be lost sight of. What came too
 * late for one order pays no other one, for its own waits until it is returned. */
static enum ctl_exit check_listed(struct ctl *ctl, const Holdfast__Order *o, const char *id,
                                  const Holdfast__Payment *p)
{
    char paid[MONEY_TEXT_SIZE], price[MONEY_TEXT_SIZE], order[ORDER_ID_TEXT_SIZE];
    struct reply refusal = {.result = RESULT_AMOUNT_MISMATCH, .order = o->id, .amount = o->amount};
    bool same_currency = strcmp(p->currency, o->currency) == 0;
    bool fits = same_currency && p->amount == o->amount;
    bool late = strcmp(p->reason, "LATE") == 0 && p->order != o->id;
    if (strcmp(p->currency, CURRENCY_UNREADABLE) == 0 || (fits && !late)) {
        return CTL_OK;
    }
    if (fits) {
        order_id_format(p->order, order);
        ctl_print_problem(ctl, PROBLEM_IDEMPOTENCY_KEY_REUSED);
        ctl_say(
            "refused: payment %s arrived too late for order %s, which is waiting for its refund",
            id, order);
    } else {
        str_copy(refusal.currency, sizeof refusal.currency, str_from(o->currency));
        ctl_print_refusal(ctl, &refusal);
        ctl_say("refused: %s: payment %s is %s, and the order costs %s",
                result_code(RESULT_AMOUNT_MISMATCH), id, money_format(p->amount, p->currency, paid),
                money_format(o->amount, o->currency, price));
    }
    if (same_currency && !fits && is_payable(o) && !ctl_given(ctl, "extra")) {
        ctl_say("if the difference is delivery, tax or a discount, give it with --extra");
    }
    if (same_currency && p->amount - p->refunded_amount >= o->amount) {
        if (sinks_find_refunder(ctl) != REFUNDER_STAFF) {
            ctl_say("if the checkout service took this payment, it refunds all of it: check at "
                    "Stripe before you continue");
        }
        order_id_format(o->id, order);
        ctl_hint("%sholdfastctl payment returned %s, then: holdfastctl order pay %s "
                 "--idempotency-key %s-again",
                 fits ? "" : "refund the difference to the buyer; ", shell_word(id), order,
                 shell_word(id));
    } else {
        ctl_hint("docs/guides/payments.md, A payment that was recorded wrongly");
    }
    return CTL_REFUSED;
}

/* The engine forgets a payment's ID after the retention time, and would let it pay a second order. An outage of PostgreSQL must
 * not stop payments, so the ID then counts as new. */
static enum ctl_exit check_unused(struct ctl *ctl, const Holdfast__Order *o, const char *id)
{
    uint64_t paid = payment_look_up_order(ctl, id);
    if (paid == 0 || paid == o->id || paid == o->replaced_by) {
        return CTL_OK;
    }
    char order[ORDER_ID_TEXT_SIZE];
    order_id_format(paid, order);
    ctl_print_problem(ctl, PROBLEM_IDEMPOTENCY_KEY_REUSED);
    ctl_say("refused: %s: payment %s has already paid order %s",
            result_code(RESULT_IDEMPOTENCY_KEY_REUSED), id, order);
    ctl_hint("give another payment an id of its own, or see docs/reference/payment-rules.md, "
             "Move a payment to another order");
    return CTL_REFUSED;
}

/* What is paid: what the options say, else what the order costs. */
static void find_amount(const struct ctl *ctl, const Holdfast__Order *o, struct command *command)
{
    if (ctl_given(ctl, "amount")) {
        command->payment.amount = (int64_t)ctl_value(ctl, "amount")->u64;
        return;
    }
    command->payment.amount = o->amount;
    str_copy(command->payment.currency, sizeof command->payment.currency, str_from(o->currency));
}

/* The extras of a payment replace those of an unpaid order. This changes *o to the total that it then has. */
static enum ctl_exit apply_extras(struct ctl *ctl, Holdfast__Order *o,
                                  const struct command *command)
{
    if (!command->payment.has_extras || !is_payable(o)) {
        return CTL_OK;
    }
    for (size_t i = 0; i < o->n_extras; i++) {
        o->amount -= o->extras[i]->amount;
    }
    o->amount += extras_sum(&command->payment.extras);
    if (o->amount >= 0) {
        return CTL_OK;
    }
    struct reply refusal = {.result = RESULT_TOTAL_BELOW_ZERO, .order = o->id, .amount = o->amount};
    str_copy(refusal.currency, sizeof refusal.currency, str_from(o->currency));
    ctl_refused(ctl, &refusal, command);
    return CTL_REFUSED;
}

/* The order may be payable, and its money is gone: its refund was reported first. */
static void refuse_payment(struct ctl *ctl, const struct reply *r, const struct command *command)
{
    if ((r->flags & REPLY_RETURNED) == 0) {
        ctl_refused(ctl, r, command);
        return;
    }
    ctl_print_refusal(ctl, r);
    ctl_say("refused: %s: payment %.*s was already refunded, so it cannot pay for an order",
            result_code((enum result)r->result), (int)command->key.len, command->key.ptr);
    ctl_hint("if the buyer has paid again, use the id of the new payment");
}

/* Finds the ID of the payment whose refund an order waits for. It stays empty if there is none. */
static enum ctl_exit find_late_payment(struct ctl *ctl, uint64_t order,
                                       char id[static KEY_SIZE_MAX + 1])
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_PAYMENTS, &list, CLIENT_TARGET_LEADER}};
    while (ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; i < pages.count; i++) {
            const Holdfast__Payment *p = pages.items[i];
            if (p->order == order && strcmp(p->reason, "LATE") == 0) {
                str_copy(id, KEY_SIZE_MAX + 1, str_from(p->id));
            }
        }
    }
    return pages.rv;
}

/* Makes that payment the command's. Any other would be listed as a second payment to refund. given: NULL, or its ID. */
static enum ctl_exit name_late_payment(struct ctl *ctl, const char *given,
                                       char id[static KEY_SIZE_MAX + 1], struct command *command)
{
    enum ctl_exit rv = find_late_payment(ctl, command->payment.order, id);
    if (rv == CTL_OK && given != NULL && id[0] != '\0' && strcmp(given, id) != 0) {
        return ctl_usage(ctl, "the late payment of this order is %s, not %s", id, given);
    }
    command->key = str_from(id);
    return rv;
}

static void explain_late_refusal(const struct reply *r)
{
    char order[ORDER_ID_TEXT_SIZE];
    order_id_format(r->order, order);
    ctl_say("the order is not paid. %s", late_refusal_text(r));
    if ((r->flags & REPLY_RETURNED) != 0) {
        ctl_say("the payment has been refunded since");
    } else if (late_refusal_can_be_overruled(r)) {
        ctl_hint("refund the payment, or accept it: holdfastctl order pay %s --accept-late", order);
    } else if (late_refusal_is_unlisted(r)) {
        ctl_hint("refund any money that you took for the cart");
    } else {
        ctl_hint("refund the payment, which is listed by: holdfastctl payment list");
    }
}

/* Submits it. Whoever mistypes the id of a payment in the list hears that other money was recorded. */
static enum ctl_exit pay(struct ctl *ctl, struct command *command, const char *id, bool is_new)
{
    struct reply reply;
    enum ctl_exit rv = ctl_submit_unless(ctl, command, &reply, RESULT_ORDER_NOT_PAYABLE);
    if (rv == CTL_REFUSED && late_refusal_is_unlisted(&reply)) {
        ctl_print_refusal(ctl, &reply);
        explain_late_refusal(&reply);
    } else if (rv == CTL_REFUSED && reply.result == RESULT_ORDER_NOT_PAYABLE) {
        refuse_payment(ctl, &reply, command);
    }
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *record = record_of_reply(&reply);
    if (reply.missing_units > 0) {
        json_object_set_new(record, "missing", json_integer(reply.missing_units));
        ctl_say("warning: the shelf lacks %zu %s of this order",
                COUNTED(reply.missing_units, "unit"));
    }
    ctl_print_reply(ctl, CHANGED, record, &reply);
    if (is_new && (reply.flags & REPLY_REPLAYED) == 0) {
        ctl_say("payment %s was not in the list of payments to refund: it was recorded as a new "
                "payment",
                id);
    }
    if (reply.order_status == ORDER_REFUND_DUE) {
        explain_late_refusal(&reply);
    }
    return command->payment.accept_late && reply.order_status != ORDER_PAID ? CTL_REFUSED : CTL_OK;
}

/* The payment is refused, but listed for a review, which keeps the order's units from being released. One that is listed already
 * is not reported again, because a different amount would count as a correction. */
static enum ctl_exit pay_lost_order(struct ctl *ctl, struct command *command, const char *id,
                                    struct ctl_pages *pages)
{
    const Holdfast__Payment *listed = NULL;
    enum ctl_exit rv = find_payment(ctl, id, pages, &listed);
    bool is_listed = listed != NULL;
    ctl_free(pages->page);
    if (rv != CTL_OK) {
        return rv;
    }
    if (is_listed) {
        return ctl_refuse_not_found(ctl);
    }
    command->payment.amount = (int64_t)ctl_value(ctl, "amount")->u64;
    return pay(ctl, command, id, false);
}

enum ctl_exit order_pay_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_PAYMENT_APPLY, .scope = STR_LITERAL("pay")};
    command.payment.order = ctl_value(ctl, "ORDER")->u64;
    const char *currency = ctl_text(ctl, "currency"), *id = ctl_text(ctl, "idempotency-key");
    if (ctl_given(ctl, "amount") != (currency != NULL)) {
        return ctl_usage(ctl,
                         "give both --amount and --currency, or neither to pay the order total");
    }
    if (currency != NULL && !currency_normalize(str_from(currency), command.payment.currency)) {
        return ctl_usage(ctl, "'%s' for --currency must be a three-letter code such as EUR",
                         currency);
    }
    if (ctl_given(ctl, "extra")) {
        command.kind = COMMAND_PAYMENT_REPORT;
        command.payment.has_extras = true;
    }
    if (ctl_given(ctl, "accept-late")) {
        command.kind = COMMAND_PAYMENT_REPORT;
        command.payment.accept_late = true;
    }
    Holdfast__Response *response;
    const Holdfast__Payment *listed = NULL;
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_PAYMENTS, &list, CLIENT_TARGET_LEADER},
        .quiet = true};
    enum ctl_exit rv = option_read_extras(ctl, &command.payment.extras);
    rv = rv == CTL_OK ? ctl_find(ctl, ASK(GET_ORDER, NULL, CLIENT_TARGET_LEADER), &response) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    if (response == NULL) {
        return ctl->order_is_lost && currency != NULL && id != NULL
                   ? pay_lost_order(ctl, &command, id, &pages)
                   : ctl_refuse_not_found(ctl);
    }
    Holdfast__Order *o = response->orders->items[0];
    if (command.payment.has_extras) { /* the operator states them for the order as it is now */
        command.payment.order_version = o->version;
    }
    rv = apply_extras(ctl, o, &command);
    find_amount(ctl, o, &command);
    char late_id[KEY_SIZE_MAX + 1] = "";
    bool overrules = command.payment.accept_late && o->status == ORDER_REFUND_DUE;
    if (rv == CTL_OK && overrules) {
        rv = name_late_payment(ctl, id, late_id, &command);
    }
    rv = rv == CTL_OK && id != NULL ? find_payment(ctl, id, &pages, &listed) : rv;
    rv = rv == CTL_OK && listed != NULL ? check_listed(ctl, o, id, listed) : rv;
    rv = rv == CTL_OK ? check_payment(ctl, o, &command) : rv;
    rv = rv == CTL_OK && id != nullptr && listed == nullptr ? check_unused(ctl, o, id) : rv;
    bool is_new = id != NULL && listed == NULL && is_payable(o);
    ctl_free(pages.page);
    ctl_free(response);
    rv = rv == CTL_OK ? pay(ctl, &command, id, is_new) : rv;
    if (rv == CTL_OK && overrules && sinks_find_refunder(ctl) != REFUNDER_STAFF) {
        ctl_say("a service that refunds late payments by itself may have begun to refund this one: "
                "check at your payment platform before you ship");
    }
    return rv;
}

enum ctl_exit order_cancel_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_CANCEL};
    command.order_cancel.order = ctl_value(ctl, "ORDER")->u64;
    command.order_cancel.user = ctl_str(ctl, "user");
    enum ctl_exit rv =
        option_read_lines(ctl, command.order_cancel.lines, &command.order_cancel.lines_count);
    return rv == CTL_OK ? submit(ctl, &command) : rv;
}

enum ctl_exit order_replace_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_REPLACE};
    command.order_replace.order = ctl_value(ctl, "ORDER")->u64;
    command.order_replace.user = ctl_str(ctl, "user");
    uint32_t given = 0;
    enum ctl_exit rv =
        option_read_lines(ctl, command.order_replace.lines, &command.order_replace.lines_count);
    rv = rv == CTL_OK ? read_texts(ctl, command.order_replace.texts, &given) : rv;
    return rv == CTL_OK ? submit(ctl, &command) : rv;
}

/* Reads --restock and --shipped, and their opposites. If neither of a pair is given, its value stays. */
static enum ctl_exit read_unit_options(struct ctl *ctl, struct command *c, bool *restock,
                                       bool *shipped)
{
    if (ctl_given(ctl, "restock") && ctl_given(ctl, "no-restock")) {
        return ctl_usage(ctl, "give either --restock or --no-restock");
    }
    if (ctl_given(ctl, "shipped") && ctl_given(ctl, "unshipped")) {
        return ctl_usage(ctl, "give either --shipped or --unshipped");
    }
    if (ctl_given(ctl, "restock") || ctl_given(ctl, "no-restock")) {
        *restock = ctl_given(ctl, "restock");
    } else {
        c->omitted |= COMMAND_FIELD_RESTOCK;
    }
    if (ctl_given(ctl, "shipped") || ctl_given(ctl, "unshipped")) {
        *shipped = ctl_given(ctl, "shipped");
    } else {
        c->omitted |= COMMAND_FIELD_SHIPPED;
    }
    return CTL_OK;
}

/* Older formats do not know command.omitted. The leader is asked, because another node may not have applied a raise yet. */
static enum ctl_exit fit_to_format(struct ctl *ctl, struct command *c)
{
    if (c->omitted == 0) {
        return CTL_OK;
    }
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv == CTL_OK && command_format(c) > response->node_status->format) {
        c->omitted = 0;
    }
    ctl_free(response);
    return rv;
}

static void say_who_refunds_difference(struct ctl *ctl, const char *money, bool replayed)
{
    enum refunder refunder = sinks_find_refunder(ctl);
    if (refunder == REFUNDER_CHECKOUT) {
        say_checkout_refunds(refunder, money);
        return;
    }
    ctl_say("the new units cost less: refund %s to the buyer through your payment platform%s%s",
            money, replayed ? ", unless you already have" : "",
            refunder == REFUNDER_UNKNOWN ? "; if you use the checkout service, leave that to it"
                                         : "");
}

static void print_exchange(struct ctl *ctl, uint64_t old, const struct reply *r)
{
    char money[MONEY_TEXT_SIZE], first[ORDER_ID_TEXT_SIZE], currency[CURRENCY_SIZE + 1] = "";
    bool paid = r->order_status == ORDER_PAID;
    json_t *record = record_of_reply(r);
    json_object_set_new(record, "replaces", ctl_json_order(old));
    json_object_set_new(record, "paid_with", paid ? ctl_json_order(r->token) : json_null());
    json_object_set_new(record, "refunded_now", json_integer(paid ? r->refunded_amount : 0));
    report_deduction(record, r);
    ctl_print_reply(ctl, CHANGED ", replaces, paid_with, refunded_now:money=TO REFUND", record, r);
    if (paid && r->refunded_amount > 0) {
        memcpy(currency, r->currency, CURRENCY_SIZE);
        order_id_format(r->token, first);
        say_who_refunds_difference(ctl, money_format(r->refunded_amount, currency, money),
                                   (r->flags & REPLY_REPLAYED) != 0);
        ctl_hint("holdfastctl order payments %s shows the payment", first);
    }
}

/* Appends " SKU=UNITS" for the units that an order holds beyond those in `wanted`. */
static void append_units_beyond(struct text *t, const Holdfast__Order *o,
                                const struct command_line *wanted, size_t wanted_count)
{
    for (size_t i = 0; i < o->n_lines; i++) {
        int64_t units = (int64_t)o->lines[i]->quantity - o->lines[i]->refunded;
        for (size_t k = 0; k < wanted_count; k++) {
            units -= str_equal(wanted[k].sku, str_from(o->lines[i]->sku)) ? wanted[k].quantity : 0;
        }
        if (units > 0) {
            text_appendf(t, " ");
            output_append_harmless(t, o->lines[i]->sku);
            text_appendf(t, "=%" PRId64, units);
        }
    }
}

/* A hand-over takes all units from their owner, also those that --line omits. It asks no question, because scripts
 * run at terminals too. The cluster explains what cannot be exchanged. */
static void announce_hand_over(struct ctl *ctl, const Holdfast__Order *o, const struct command *c)
{
    const char *taker = ctl_text(ctl, "user");
    struct text lost = TEXT_INIT, omitted = TEXT_INIT;
    if (strcmp(o->user, taker) != 0 &&
        (o->status == ORDER_PAID || o->status == ORDER_PENDING_PAYMENT)) {
        append_units_beyond(&lost, o, NULL, 0);
        append_units_beyond(&omitted, o, c->order_exchange.lines, c->order_exchange.lines_count);
    }
    if (lost.len > 0) {
        ctl_say("a hand-over takes all units of the order from %s:%s", o->user,
                text_cstring(&lost));
    }
    if (omitted.len > 0 && c->order_exchange.lines_count > 0) {
        bool restocks = c->order_exchange.restock || o->status != ORDER_PAID;
        ctl_say("warning: %s does not get these units, which would %s:%s", taker,
                restocks ? "go on sale again" : "leave the stock", text_cstring(&omitted));
    }
    text_close(&lost);
    text_close(&omitted);
}

/* A command from a list of losses repeats a change whose meaning was settled when it was first made. */
static bool repeats_lost_change(const struct ctl *ctl)
{
    return restore_key_has_prefix(&(struct command){.key = ctl_str(ctl, "idempotency-key")});
}

/* The cluster explains an unknown order, and refuses a credential that cannot read orders. */
static enum ctl_exit compare_with_order(struct ctl *ctl, const struct command *c)
{
    if (repeats_lost_change(ctl) || !ctl_may(ctl, CREDENTIAL_READS_ORDERS)) {
        return CTL_OK;
    }
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_ORDER, nullptr, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK || response == nullptr) {
        return rv;
    }
    rv = exchange_lines_check(ctl, response->orders->items[0], c);
    if (rv == CTL_OK && ctl_given(ctl, "user")) {
        announce_hand_over(ctl, response->orders->items[0], c);
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit order_exchange_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_EXCHANGE};
    command.order_exchange.order = ctl_value(ctl, "ORDER")->u64;
    command.order_exchange.user = ctl_str(ctl, "user");
    command.order_exchange.waive_difference = ctl_given(ctl, "waive-difference");
    command.order_exchange.restock = true;
    command.order_exchange.accept_outdated = ctl_given(ctl, "accept-outdated");
    if (!ctl_given(ctl, "line") && !ctl_given(ctl, "user")) {
        return ctl_usage(ctl, "give the new units with --line, the new owner with --user, or both");
    }
    struct reply reply;
    enum ctl_exit rv = option_read_exchange_lines(ctl, command.order_exchange.lines,
                                                  &command.order_exchange.lines_count);
    if (rv == CTL_OK) {
        rv = read_unit_options(ctl, &command, &command.order_exchange.restock,
                               &command.order_exchange.shipped_first);
    }
    rv = rv == CTL_OK ? ctl_open(ctl) : rv;
    rv = rv == CTL_OK ? fit_to_format(ctl, &command) : rv;
    rv = rv == CTL_OK ? compare_with_order(ctl, &command) : rv;
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv == CTL_OK) {
        print_exchange(ctl, command.order_exchange.order, &reply);
    }
    return rv;
}

enum ctl_exit order_extend_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_EXTEND};
    command.order_extend.order = ctl_value(ctl, "ORDER")->u64;
    if (ctl_given(ctl, "for") == ctl_given(ctl, "until")) {
        return ctl_usage(ctl, "give either --for or --until");
    }
    if (ctl_given(ctl, "for")) {
        command.order_extend.extend_ms = ctl_value(ctl, "for")->u64;
    }
    enum ctl_exit rv =
        ctl_resolve_time(ctl, ctl_value(ctl, "until"), &command.order_extend.pay_by_ms);
    return rv == CTL_OK ? submit(ctl, &command) : rv;
}

/* Of an order that is described the reply does not say it. Without the right to read orders it stays unknown. */
static void find_pay_by(struct ctl *ctl, struct reply *r)
{
    Holdfast__GetOrder body = HOLDFAST__GET_ORDER__INIT;
    Holdfast__Response *response;
    const char *wrong;
    body.id = r->order;
    if (r->pay_by_ms == 0 && r->order_status == ORDER_PENDING_PAYMENT &&
        ctl_may(ctl, CREDENTIAL_READS_ORDERS) &&
        ctl_ask_quietly(ctl, ASK(GET_ORDER, &body, CLIENT_TARGET_LEADER), &response, &wrong) ==
            CTL_OK) {
        r->pay_by_ms = response->orders->items[0]->pay_by_ms;
        ctl_free(response);
    }
}

enum ctl_exit order_set_run(struct ctl *ctl)
{
    uint64_t order = ctl_value(ctl, "ORDER")->u64;
    struct command command = {.kind = COMMAND_ORDER_DESCRIBE, .order_describe = {.order = order}};
    enum ctl_exit rv = read_texts(ctl, command.order_describe.texts, &command.order_describe.given);
    bool sets_extras = command.order_describe.sets_extras = ctl_given(ctl, "extra");
    rv = rv == CTL_OK ? option_read_extras(ctl, &command.order_describe.extras) : rv;
    command.order_describe.sets_exchanges = ctl_given(ctl, "exchanges");
    command.order_describe.exchanges_closed =
        str_equal(ctl_str(ctl, "exchanges"), STR_LITERAL("closed"));
    bool texts_only = !sets_extras && !command.order_describe.sets_exchanges;
    if (rv == CTL_OK && command.order_describe.given == 0 && texts_only) {
        return ctl_usage(ctl, "nothing to change: give at least one option, such as --note");
    }
    /* A retry under the same key must be the same command, and release 0.7.0 submits this one. */
    if (texts_only && command.order_describe.given == 1u << ORDER_TEXT_REFERENCE) {
        struct str reference = command.order_describe.reference;
        command = (struct command){.kind = COMMAND_ORDER_REFERENCE,
                                   .order_reference = {.order = order, .reference = reference}};
    }
    struct reply reply;
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv == CTL_OK) {
        find_pay_by(ctl, &reply);
        ctl_print_reply(ctl, CHANGED, record_of_reply(&reply), &reply);
    }
    return rv;
}

enum ctl_exit order_refund_run(struct ctl *ctl)
{
    struct command command = {.kind = COMMAND_ORDER_REFUND};
    command.order_refund.order = ctl_value(ctl, "ORDER")->u64;
    command.order_refund.reason = ctl_str(ctl, "reason");
    command.order_refund.goodwill = ctl_given(ctl, "goodwill");
    command.order_refund.accept_outdated = ctl_given(ctl, "accept-outdated");
    if (read_unit_options(ctl, &command, &command.order_refund.restock,
                          &command.order_refund.shipped_first) != CTL_OK) {
        return CTL_USAGE;
    }
    if (command.order_refund.goodwill && (!ctl_given(ctl, "amount") || ctl_given(ctl, "line"))) {
        return ctl_usage(ctl, "--goodwill needs --amount, and cannot be combined with --line");
    }
    if (ctl_given(ctl, "amount")) {
        command.order_refund.amount = (int64_t)ctl_value(ctl, "amount")->u64;
        command.order_refund.no_money = command.order_refund.amount == 0;
        if (!ctl_given(ctl, "line") &&
            (command.order_refund.restock || command.order_refund.no_money)) {
            return ctl_usage(ctl,
                             "--amount 0, and --amount with --restock, need the units as --line");
        }
        if (!ctl_given(ctl, "line") && !ctl_given(ctl, "additional") && !repeats_lost_change(ctl)) {
            command.omitted |= COMMAND_FIELD_ADDITIONAL;
        }
    }
    enum ctl_exit rv =
        option_read_lines(ctl, command.order_refund.lines, &command.order_refund.lines_count);
    struct reply reply;
    rv = rv == CTL_OK ? fit_to_format(ctl, &command) : rv;
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv == CTL_OK) {
        print_refund(ctl, &reply);
    }
    return rv;
}
