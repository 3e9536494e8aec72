/* sku_list: `sku list` and `sku changes`. */
#ifndef TOOLS_CTL_SKU_LIST_H
#define TOOLS_CTL_SKU_LIST_H

#include "tools/ctl/core/ctl.h"

ctl_handler sku_list, sku_changes;

#endif
