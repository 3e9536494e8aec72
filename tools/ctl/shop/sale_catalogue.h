/* sale_catalogue: what `sale put` says about catalogue sales. docs/internals/design/catalogue.md */
#ifndef TOOLS_CTL_SALE_CATALOGUE_H
#define TOOLS_CTL_SALE_CATALOGUE_H

#include "proto/record/sale_definition.h"
#include "tools/ctl/core/ctl.h"

/* The name of a flag on the command line that this catalogue cannot have, or NULL. */
const char *sale_catalogue_foreign_flag(const struct ctl *ctl, const struct command_sale *sale);
/* Says that carts can take the units of drops, if the sale is a catalogue or the cluster has one. A failed read is ignored. */
void sale_catalogue_warn(struct ctl *ctl, const struct command_sale *sale);

#endif
