/* sale_catalogue: what `sale put` and the order commands say about catalogue sales. docs/internals/design/sales.md */
#ifndef TOOLS_CTL_SALE_CATALOGUE_H
#define TOOLS_CTL_SALE_CATALOGUE_H

#include "proto/command/command.h"
#include "proto/record/sale_definition.h"
#include "tools/ctl/core/ctl.h"

/* The name of a flag on the command line that this catalogue cannot have, or NULL. */
const char *sale_catalogue_foreign_flag(const struct ctl *ctl, const struct command_sale *sale);
/* Says that carts can take the units of drops, if the sale is a catalogue or the cluster has one. A failed read is ignored. */
void sale_catalogue_warn(struct ctl *ctl, const struct command_sale *sale);
/* Prices and more than 16 order lines are a usage error if the command's sale or order is known to be no catalogue's. That
 * comes before any refusal by the cluster. */
enum ctl_exit sale_catalogue_check_lines(struct ctl *ctl, const struct command_line *lines,
                                         uint32_t count);

#endif
