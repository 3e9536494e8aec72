/* money: amounts on the command line. A number with a decimal point or comma is in major units, so its value depends on the
 * currency: 149.00 is 14900 in EUR, 149000 in KWD, and refused in JPY. In a script, a whole number is in minor units. A person
 * may mean either unit, so a whole number that was typed is refused.
 *
 * The functions explain a failure before they return it. */
#ifndef TOOLS_CTL_MONEY_H
#define TOOLS_CTL_MONEY_H

#include "proto/record/currency.h"
#include "tools/ctl/core/ctl.h"

/* Reads the currency of the command's order or sale from the cluster. */
enum ctl_exit money_find_currency(struct ctl *ctl, char code[static CURRENCY_SIZE + 1]);

/* Converts a text for which parse_is_decimal is true. currency: NULL for that of --currency, else of the command's order or
 * sale, which is read from the cluster. */
enum ctl_exit money_convert(struct ctl *ctl, const char *text, const char *currency,
                            uint64_t *minor_units);

/* Refuses a whole number that a person has typed, unless it is the same amount in both units. currency: as above. */
[[nodiscard]] enum ctl_exit money_check_whole(struct ctl *ctl, int64_t number,
                                              const char *currency);

/* Writes an amount for an option of a command that a person may paste: 149.00. With a currency of nullptr, it writes the minor
 * units, for a program. */
const char *money_spell(int64_t amount, const char *currency, char out[static MONEY_TEXT_SIZE]);

/* Sets the value of each CTL_MONEY option that has a decimal amount, and checks the others. Handlers
 * therefore see only minor units. */
enum ctl_exit money_convert_options(struct ctl *ctl);

#endif
