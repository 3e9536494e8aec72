/* payment returned|refunded: money that goes back to the buyers. */
#include "tools/ctl/shop/payment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/command.h"
#include "proto/record/currency.h"
#include "tools/ctl/core/ctl.h"

#define CLOCK_DIFFERENCE_MS 60000 /* that is tolerated between this host and the cluster */

void ctl_put_decimals(json_t *record, const char *currency)
{
    bool known = strlen(currency) == CURRENCY_SIZE && strcmp(currency, CURRENCY_UNREADABLE) != 0;
    int decimals = known ? currency_decimals(currency) : -1;
    if (decimals >= 0) {
        json_object_set_new(record, "currency_decimals", json_integer(decimals));
    }
}

void ctl_put_money(json_t *record, int64_t amount, const char *currency)
{
    bool known = strcmp(currency, CURRENCY_UNREADABLE) != 0;
    json_object_set_new(record, "amount", known ? json_integer((json_int_t)amount) : json_null());
    json_object_set_new(record, "currency", known ? json_string(currency) : json_null());
    ctl_put_decimals(record, currency);
}

/* Who runs this: what the history shows. */
static struct str who_am_i(char out[static KEY_SIZE_MAX + 1])
{
    snprintf(out, KEY_SIZE_MAX + 1, "holdfastctl:%s", ctl_user());
    if (!str_is_identifier(str_from(out), KEY_SIZE_MAX)) {
        snprintf(out, KEY_SIZE_MAX + 1, "holdfastctl:%lu", (unsigned long)geteuid());
    }
    return str_from(out);
}

enum ctl_exit payment_returned_run(struct ctl *ctl)
{
    char who[KEY_SIZE_MAX + 1], currency[CURRENCY_SIZE + 1] = "";
    const char *payment = ctl_text(ctl, "PAYMENT");
    struct command command = {.kind = COMMAND_PAYMENT_RETURNED};
    if (!str_is_identifier(str_from(payment), KEY_SIZE_MAX)) {
        ctl_say("'%s' is not a valid payment id", payment);
        ctl_hint("holdfastctl payment list");
        return CTL_USAGE;
    }
    command.payment_returned.payment = str_from(payment);
    command.payment_returned.by = who_am_i(who);
    struct reply reply;
    enum ctl_exit rv = ctl_submit(ctl, &command, &reply);
    if (rv != CTL_OK) {
        return rv;
    }
    memcpy(currency, reply.currency, CURRENCY_SIZE);
    json_t *record =
        json_pack("{s:s, s:s, s:o, s:I}", "payment_id", payment, "state", "returned", "order_id",
                  reply.order != 0 ? ctl_json_order(reply.order) : json_null(), "log_index",
                  (json_int_t)reply.index);
    ctl_put_money(record, reply.amount, currency);
    ctl_print(ctl, "payment_id=PAYMENT, state, amount:money, currency, order_id=ORDER, log_index",
              record);
    return CTL_OK;
}

static Holdfast__List list_of_payment(const char *payment)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    list.archive = true;
    list.payment = ctl_lend(payment);
    return list;
}

uint64_t payment_look_up_order(struct ctl *ctl, const char *payment)
{
    Holdfast__List list = list_of_payment(payment);
    list.from_ms = 1; /* the payment may be of any age */
    Holdfast__Response *response;
    const char *wrong;
    enum ctl_exit rv =
        ctl_ask_quietly(ctl, ASK(LIST_ORDERS, &list, CLIENT_TARGET_LEADER), &response, &wrong);
    uint64_t order = rv == CTL_OK ? response->orders->paid_order : 0;
    ctl_free(response);
    return order;
}

/* Finds the order that a payment has paid, which the engine forgets after the retention time. *order stays 0 if there is none. */
static enum ctl_exit find_paid_order(struct ctl *ctl, const char *payment, uint64_t *order)
{
    Holdfast__List list = list_of_payment(payment);
    const struct ctl_question *question = ASK(LIST_ORDERS, &list, CLIENT_TARGET_LEADER);
    Holdfast__Response *response;
    const char *wrong;
    enum ctl_exit rv = ctl_ask_quietly(ctl, question, &response, &wrong);
    if (response != nullptr && response->status == HOLDFAST__STATUS__STATUS_MALFORMED) {
        ctl_free(response); /* a leader of release 0.7.0 cannot search */
        return CTL_OK;
    }
    if (rv != CTL_OK && ctl->session != nullptr) { /* once more, with the reason if it fails */
        ctl_free(response);
        rv = ctl_ask(ctl, question, &response);
    }
    if (rv == CTL_OK) {
        *order = response->orders->paid_order;
    }
    ctl_free(response);
    return rv;
}

enum ctl_exit payment_refunded_run(struct ctl *ctl)
{
    const char *payment = ctl_text(ctl, "PAYMENT"), *currency = ctl_text(ctl, "currency");
    struct command command = {.kind = COMMAND_PAYMENT_REFUNDED,
                              .payment_refunded = {.payment = str_from(payment),
                                                   .order = ctl_value(ctl, "order")->u64,
                                                   .amount = (int64_t)ctl_value(ctl, "total")->u64,
                                                   .reason = ctl_str(ctl, "reason")}};
    if (!currency_normalize(str_from(currency), command.payment_refunded.currency)) {
        return ctl_usage(ctl, "'%s' for --currency must be a three-letter code such as EUR",
                         currency);
    }
    if (command.payment_refunded.amount == 0 && !ctl_given(ctl, "as-of")) {
        return ctl_usage(ctl, "--total 0 needs --as-of");
    }
    if (str_equal(command.payment_refunded.reason, STR_LITERAL("withdrawn")) &&
        !ctl_given(ctl, "as-of")) {
        return ctl_usage(ctl, "--reason withdrawn needs --as-of");
    }
    struct reply reply;
    enum ctl_exit rv =
        ctl_resolve_time(ctl, ctl_value(ctl, "as-of"), &command.payment_refunded.as_of_ms);
    int64_t now_ms = ctl->now_ms != 0 ? ctl->now_ms : clock_wall_ms(); /* the cluster's, if known */
    if (rv == CTL_OK && command.payment_refunded.as_of_ms > now_ms + CLOCK_DIFFERENCE_MS) {
        return ctl_usage(ctl, "--as-of must not be in the future, because holdfast would ignore "
                              "the platform's reports until then");
    }
    if (rv == CTL_OK && command.payment_refunded.order == 0) {
        rv = find_paid_order(ctl, payment, &command.payment_refunded.order);
    }
    rv = rv == CTL_OK ? ctl_submit(ctl, &command, &reply) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    if (!ctl_given(ctl, "as-of") && command.payment_refunded.amount < reply.refunded_amount) {
        ctl_say("this total is lower than the recorded one, which stays. If money has come back, "
                "report both totals with --as-of");
    }
    if (reply.failed_amount > 0) {
        char money[MONEY_TEXT_SIZE];
        ctl_say("a refund of %s has failed. It stays recorded, and 'payment list' shows the debt",
                money_format(reply.failed_amount, reply.currency, money));
    }
    json_t *record = json_pack("{s:s, s:o, s:I}", "payment_id", payment, "order_id",
                               reply.order != 0 ? ctl_json_order(reply.order) : json_null(),
                               "refunded_amount", (json_int_t)reply.refunded_amount);
    ctl_print_reply(ctl,
                    "payment_id=PAYMENT, order_id=ORDER, refunded_amount:money=TOTAL REFUNDED, "
                    "currency, log_index",
                    record, &reply);
    return CTL_OK;
}
