/* cluster_watch: what the nodes say of themselves, for the dashboard and GET /v1/cluster. Nodes are asked when somebody
 * wants to know, at most once in WATCH_FRESH_MS however many ask, and all of them at once. */
#ifndef GATEWAY_CLUSTER_WATCH_H
#define GATEWAY_CLUSTER_WATCH_H

#include "gateway/api/exchange.h"
#include "net/client/cluster_health.h"

#define WATCH_FRESH_MS 1000

struct cluster_watch *cluster_watch_create(struct gateway *g);
void cluster_watch_destroy(struct cluster_watch *w);

/* Calls done as soon as the view is fresh; x is held until then. */
void cluster_watch_ask(struct exchange *x, void (*done)(struct exchange *x));

/* For done: valid until it returns. */
const struct cluster_view *cluster_watch_view(const struct cluster_watch *w);

#endif
