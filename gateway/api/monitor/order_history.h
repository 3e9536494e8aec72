/* order_history: what became of orders here in the last ten minutes, in steps, and who led the cluster. It costs the
 * orders nothing: a timer looks at the counters that there are. */
#ifndef GATEWAY_ORDER_HISTORY_H
#define GATEWAY_ORDER_HISTORY_H

#include "gateway/api/gateway.h"
#include "proto/json/json_write.h"

#define HISTORY_STEP_MS 5000
#define HISTORY_STEPS   120

/* The steps are on the board. A supervisor adds one every HISTORY_STEP_MS; a single process has a timer for it. */
struct order_steps *order_steps_create(void);
void order_steps_destroy(struct order_steps *s);
void order_steps_add(struct board *b);

struct order_history *order_history_create(struct gateway *g);
void order_history_start(struct order_history *h);
void order_history_close(struct order_history *h);
void order_history_destroy(struct order_history *h);

/* An object with a list for each figure, oldest step first. */
void order_history_write(const struct order_history *h, struct json_writer *w);

#endif
