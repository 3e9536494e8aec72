/* sale_list: the command that lists sales. */
#ifndef CTL_SALE_LIST_H
#define CTL_SALE_LIST_H

#include "tools/ctl/core/ctl.h"

ctl_handler sale_list_run;

#endif
