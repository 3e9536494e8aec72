/* metrics: counters of this process, and /metrics. */
#ifndef GATEWAY_METRICS_H
#define GATEWAY_METRICS_H

#include "gateway/api/exchange.h"

void metrics_init(struct gateway *g);
void metrics_close(struct gateway *g);

#endif
