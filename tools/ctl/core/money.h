/* money: amounts on the command line. A whole number is in minor units. A number with a decimal point or comma is in major
 * units, so its value depends on the currency: 149.00 is 14900 in EUR, 149000 in KWD, and refused in JPY.
 *
 * The functions explain a failure before they return it. */
#ifndef TOOLS_CTL_MONEY_H
#define TOOLS_CTL_MONEY_H

#include "tools/ctl/core/ctl.h"

/* Reads the currency of the command's order or sale from the cluster. */
enum ctl_exit money_find_currency(struct ctl *ctl, char code[static CURRENCY_SIZE + 1]);

/* Converts a text for which parse_is_decimal is true. currency: NULL for that of --currency, else of the command's order or
 * sale, which is read from the cluster. */
enum ctl_exit money_convert(struct ctl *ctl, const char *text, const char *currency,
                            uint64_t *minor_units);

/* Sets the value of each CTL_MONEY option that has a decimal amount. Handlers therefore see only minor units. */
enum ctl_exit money_convert_options(struct ctl *ctl);

#endif
