/* sink_health: the state of a webhook or another sink of events, for holdfastctl status and GET /v1/sinks. */
#ifndef NET_CLIENT_SINK_HEALTH_H
#define NET_CLIENT_SINK_HEALTH_H

#include "net/client/cluster_health.h"

#define SINK_CHECKOUT_NAME "checkout"
#define SINK_CHECKOUT_PATH "/events/holdfast"

/* Whether the path of a webhook's URL ends like that of the checkout service. */
bool sink_has_checkout_path(const char *url);

/* The checkout service is recognized by the name and the path of its webhook, because a shop may use either for a receiver
 * of its own. Nodes cannot read URLs, so holdfast.sink_status() applies the same rule for them. */
bool sink_is_checkout(const char *name, const char *url);

bool sink_feeds_checkout(const Holdfast__Sink *s);

struct sink_health {
    const char *state;   /* "delivering", "refusing", "behind", "away" or "disabled" */
    const char *warning; /* words that follow the sink's name; NULL: none is needed */
};

struct sink_health sink_health_of(const Holdfast__Sink *s);

#endif
