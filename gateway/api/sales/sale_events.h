/* sale_events: GET /v1/sales/{sale}/events, for programs that want to hear of changes instead of asking
 * (server-sent events, https://html.spec.whatwg.org/multipage/server-sent-events.html).
 *
 * Each listener gets the sale as the public sees it: at first, and after each change; figures once a second at
 * most. Who takes events slower than they come gets the newest one next, not all of them. */
#ifndef GATEWAY_SALE_EVENTS_H
#define GATEWAY_SALE_EVENTS_H

#include "gateway/api/exchange.h"

struct sale_events;

struct sale_events *sale_events_create(struct gateway *g);
/* Ends all streams: who listens connects again, to another gateway. */
void sale_events_drain(struct sale_events *e);
void sale_events_start(struct sale_events *e);
/* Closes its handles; the loop must run once more before sale_events_destroy. */
void sale_events_close(struct sale_events *e);
/* Nobody listens any more, and nothing is on its way. */
void sale_events_destroy(struct sale_events *e);

uint64_t sale_events_listeners(const struct sale_events *e);

/* An exchange ends whose stream was never opened. */
void sale_events_abandon(void *listener);

/* Callbacks of the HTTP server: gateway/http/http_stream.h. */
void sale_events_opened(struct http_stream *stream, void *listener);
void sale_events_ready(void *listener);
void sale_events_closed(void *listener);

#endif
