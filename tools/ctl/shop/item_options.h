/* item_options: the repeatable options whose values have two parts: --line SKU=UNITS, --price SKU=AMOUNT, --part SKU=UNITS and
 * --extra LABEL=AMOUNT. The last equals sign separates them. Texts borrow from the command line.
 *
 * The command table limits their number. Each function explains a failure before it returns it. */
#ifndef TOOLS_CTL_ITEM_OPTIONS_H
#define TOOLS_CTL_ITEM_OPTIONS_H

#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

/* With their prices, if the command has --price. */
enum ctl_exit option_read_lines(struct ctl *ctl, struct command_line *out, uint8_t *count);
/* The same, but SKU=0 is valid, and gives no order line. */
enum ctl_exit option_read_exchange_lines(struct ctl *ctl, struct command_line *out, uint8_t *count);
/* Whether a --line has this SKU, with any quantity. */
bool option_names_sku(const struct ctl *ctl, struct str sku);
enum ctl_exit option_read_parts(struct ctl *ctl, struct sku_parts *out);
/* A single empty value is the empty list. */
enum ctl_exit option_read_extras(struct ctl *ctl, struct extras *out);

#endif
