/* The warnings go to standard error. The sale has been saved by then, so a failed read does not change the exit status. */
#include "tools/ctl/shop/sale_warnings.h"

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/shell.h"

#define LONG_SALE_MS    (90 * INT64_C(86400000))
#define NAMED_SALES_MAX 10

static void warn_of_far_closing(const char *id, const struct command_sale *sale, int64_t now_ms)
{
    int64_t from_ms = sale->opens_ms > now_ms ? sale->opens_ms : now_ms;
    if (sale->closes_ms - from_ms <= LONG_SALE_MS) {
        return;
    }
    char closes[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(sale->closes_ms, closes);
    ctl_say("warning: all orders of %s stay in memory and count against orders-max until after "
            "%s, even if you close it by hand; choose an earlier --closes, which you can extend "
            "later, or sell all year with --catalogue",
            id, closes);
}

static void name_cheaper_sale(const Holdfast__Sale *cheaper, int64_t now_ms)
{
    bool accepts = cheaper->late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    bool exchanges = cheaper->buyer_exchange_until > now_ms;
    ctl_say("warning: buyers of the closed sale %s can still get SKUs of this sale at a lower "
            "price; to end that, run: holdfastctl sale put%s%s -- %s",
            cheaper->id, accepts ? " --late-payment refund" : "",
            exchanges ? " --reset buyer-exchange-until" : "", shell_word(cheaper->id));
}

static void warn_of_cheaper_sales(struct ctl *ctl, const char *id)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    Holdfast__Response *response = NULL;
    const char *wrong = NULL;
    list.cheaper_than = ctl_lend(id);
    list.limit = NAMED_SALES_MAX + 1;
    if (ctl_ask_quietly(ctl, ASK(LIST_SALES, &list, CLIENT_TARGET_LEADER), &response, &wrong) !=
        CTL_OK) {
        ctl_say("warning: cannot check whether closed sales have these SKUs for less: %s", wrong);
        ctl_free(response);
        return;
    }
    for (size_t i = 0; i < response->sales->n_items && i < NAMED_SALES_MAX; i++) {
        name_cheaper_sale(response->sales->items[i], response->time_ms);
    }
    if (response->sales->n_items > NAMED_SALES_MAX) {
        ctl_say("warning: so can buyers of older sales; to see the next ones afterwards, run: "
                "holdfastctl sale put -- %s",
                shell_word(id));
    }
    ctl_free(response);
}

void sale_warnings_print(struct ctl *ctl, const struct command_sale *before,
                         const struct command_sale *sale, const struct reply *reply)
{
    char id[ID_SIZE_MAX + 1];
    CHECK(str_copy(id, sizeof id, sale->id));
    bool is_closed = reply->sale_phase == SALE_CLOSED;
    bool has_new_closing = sale->closes_ms != before->closes_ms;
    if (is_closed && has_new_closing && sale->closes_ms > reply->time_ms) {
        ctl_say("the sale stays closed; to continue selling, run: holdfastctl sale reopen -- %s",
                shell_word(id));
    }
    if (sale->catalogue) {
        return;
    }
    if (has_new_closing) {
        warn_of_far_closing(id, sale, reply->time_ms);
    }
    if (!is_closed) {
        warn_of_cheaper_sales(ctl, id);
    }
}
