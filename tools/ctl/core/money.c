/* See money.h. Nothing is rounded or guessed: an amount with too many decimal places, or one that has two readings, is refused. */
#include "tools/ctl/core/money.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum ctl_exit money_find_currency(struct ctl *ctl, char code[static CURRENCY_SIZE + 1])
{
    Holdfast__Response *response;
    bool of_order = parse_find(&ctl->arguments, "ORDER") != NULL;
    enum ctl_exit rv = of_order
                           ? ctl_ask(ctl, ASK(GET_ORDER, NULL, CLIENT_TARGET_LEADER), &response)
                           : ctl_ask(ctl, ASK(GET_SALE, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK) {
        const char *currency =
            of_order ? response->orders->items[0]->currency : response->sales->items[0]->currency;
        (void)str_copy(code, CURRENCY_SIZE + 1, str_from(currency));
    }
    ctl_free(response);
    return rv;
}

static enum ctl_exit resolve_currency(struct ctl *ctl, const char *currency,
                                      char code[static CURRENCY_SIZE + 1])
{
    if (currency == nullptr && parse_find(&ctl->arguments, "currency") != nullptr) {
        currency = ctl_text(ctl, "currency");
    }
    if (currency == nullptr) {
        return money_find_currency(ctl, code);
    }
    if (!currency_normalize(str_from(currency), code)) {
        return ctl_usage(ctl, "the currency '%s' must be a three-letter code such as EUR",
                         currency);
    }
    return CTL_OK;
}

enum ctl_exit money_convert(struct ctl *ctl, const char *text, const char *currency,
                            uint64_t *minor_units)
{
    char code[CURRENCY_SIZE + 1] = "";
    enum ctl_exit rv = resolve_currency(ctl, currency, code);
    if (rv != CTL_OK) {
        return rv;
    }
    const char *mark = strpbrk(text, ".,");
    int decimals = currency_decimals(code);
    int places = (int)strlen(mark + 1);
    if (decimals <= 0) {
        return ctl_usage(ctl, "'%s' must be a whole number: no decimal places are defined for %s",
                         text, code);
    }
    if (places > decimals) {
        return ctl_usage(ctl,
                         "'%s' must have at most %d decimal places in %s, and no thousands "
                         "separator",
                         text, decimals, code);
    }
    if (*mark == ',' && places == 3) {
        return ctl_usage(ctl, "the comma in '%s' could separate thousands: use a decimal point",
                         text);
    }
    *minor_units = 0;
    for (const char *c = text; *c != '\0'; c++) {
        *minor_units = c == mark ? *minor_units : 10 * *minor_units + (uint64_t)(*c - '0');
    }
    for (; places < decimals; places++) {
        *minor_units *= 10;
    }
    return CTL_OK;
}

/* An interactive shell starts a process group for each command. The commands of a script stay in the script's group, even if the
 * script runs at a terminal. Standard output does not matter, because a person may redirect it. */
static bool was_typed(const struct ctl *ctl)
{
    return ctl->output.format == OUTPUT_TABLE && tcgetpgrp(STDIN_FILENO) == getpid() &&
           isatty(STDERR_FILENO);
}

enum ctl_exit money_check_whole(struct ctl *ctl, int64_t number, const char *currency)
{
    if (number == 0 || !was_typed(ctl)) {
        return CTL_OK;
    }
    char code[CURRENCY_SIZE + 1] = "";
    enum ctl_exit rv = resolve_currency(ctl, currency, code);
    if (rv != CTL_OK || currency_decimals(code) <= 0) {
        return rv;
    }
    char minor[MONEY_TEXT_SIZE];
    return ctl_usage(ctl,
                     "the amount %" PRId64 " has two meanings in %s: write %" PRId64
                     ".%0*d or %s. Nothing was changed",
                     number, code, number, currency_decimals(code), 0,
                     money_spell(number, code, minor));
}

const char *money_spell(int64_t amount, const char *currency, char out[static MONEY_TEXT_SIZE])
{
    if (currency == nullptr || strlen(currency) != CURRENCY_SIZE) {
        snprintf(out, MONEY_TEXT_SIZE, "%" PRId64, amount);
        return out;
    }
    (void)money_format(amount, currency, out);
    out[strcspn(out, " ")] = '\0';
    return out;
}

enum ctl_exit money_convert_options(struct ctl *ctl)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < ctl->arguments.count; i++) {
        struct ctl_value *v = &ctl->arguments.values[i];
        if ((v->parameter->flags & CTL_MONEY) == 0 || !v->given) {
            continue;
        }
        if (!parse_is_decimal(v->text)) {
            rv = money_check_whole(ctl, (int64_t)v->u64, nullptr);
            continue;
        }
        rv = money_convert(ctl, v->text, NULL, &v->u64);
        if (rv == CTL_OK && v->u64 < v->parameter->min) {
            rv = ctl_usage(ctl, "'%s' for --%s must be more than 0", v->text, v->parameter->name);
        }
    }
    return rv;
}
