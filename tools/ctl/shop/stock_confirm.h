/* stock_confirm: asks a person at a terminal before a command takes the last available units of a SKU off sale.
 *
 * Unlike other confirmations, this one is never required: without a terminal, or with --yes, -o json or -o plain, nothing
 * is read and nothing is asked. It guards against a typo and reserves nothing, so the stock may change while the person
 * answers. */
#ifndef TOOLS_CTL_STOCK_CONFIRM_H
#define TOOLS_CTL_STOCK_CONFIRM_H

#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

/* Whether a change of the received units removes some and leaves none available. */
bool stock_is_emptied(int64_t available, int64_t change);

/* For a command that empties the SKU `id` and `others` further ones. Returns CTL_OK to go on. */
enum ctl_exit stock_confirm_emptied(struct ctl *ctl, const char *id, size_t others);

/* The same for an adjustment, count or write-off of the operand SKU, if it empties that SKU. A command that the engine
 * would refuse needs no confirmation. */
enum ctl_exit stock_confirm_command(struct ctl *ctl, const struct command *command);

#endif
