/* exchange_lines: refuses an `order exchange` whose --line options may have forgotten SKUs that the buyer is to keep.
 *
 * --line lists all units of the new order, but a person tends to name only what changes. The two readings differ if the list
 * leaves out more SKUs or more units than it adds. Each SKU that is left out must then be named as SKU=0. */
#ifndef TOOLS_CTL_EXCHANGE_LINES_H
#define TOOLS_CTL_EXCHANGE_LINES_H

#include "tools/ctl/core/ctl.h"

/* o: the order that the command exchanges. Returns CTL_OK, or CTL_USAGE after showing a command for each reading. */
[[nodiscard]] enum ctl_exit exchange_lines_check(const struct ctl *ctl, const Holdfast__Order *o,
                                                 const struct command *c);

#endif
