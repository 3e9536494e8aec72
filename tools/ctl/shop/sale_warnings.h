/* sale_warnings: the consequences of a sale's definition that `sale put` points out. */
#ifndef CTL_SALE_WARNINGS_H
#define CTL_SALE_WARNINGS_H

#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"

/* Called after the sale was put. before: its former definition, zeroed for a new sale. */
void sale_warnings_print(struct ctl *ctl, const struct command_sale *before,
                         const struct command_sale *sale, const struct reply *reply);

#endif
