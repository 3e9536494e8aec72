/* sink_health: the state of a webhook or another sink of events, for holdfastctl status and GET /v1/sinks. */
#ifndef NET_CLIENT_SINK_HEALTH_H
#define NET_CLIENT_SINK_HEALTH_H

#include "net/client/cluster_health.h"

/* The checkout service is recognized by this name of its webhook. */
#define SINK_CHECKOUT_NAME "checkout"

struct sink_health {
    const char *state;   /* "delivering", "refusing", "behind", "away" or "disabled" */
    const char *warning; /* words that follow the sink's name; NULL: none is needed */
};

struct sink_health sink_health_of(const Holdfast__Sink *s);

#endif
