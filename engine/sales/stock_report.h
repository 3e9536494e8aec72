/* stock_report: reports low and sold-out stock. */
#ifndef ENGINE_STOCK_REPORT_H
#define ENGINE_STOCK_REPORT_H

#include "engine/state/state.h"

/* `available` or `low_units` of a SKU have changed: there may be something to report. */
void stock_watch(struct engine *e, uint32_t sku);
/* The time has come to report it. */
void stock_report(struct engine *e, uint32_t sku);

#endif
