/* forward_call: one request to the service, and its response to the client.
 *
 * Each call has a connection of its own, so a request can never get another one's response, and
 * none is lost on a connection that the service has just closed. */
#ifndef GATEWAY_FORWARD_CALL_H
#define GATEWAY_FORWARD_CALL_H

#include "gateway/api/exchange.h"

/* address is numeric. The first part of the response is due at x->deadline_ms. */
void forward_call_start(struct exchange *x, const char *address, uint16_t port);
/* Closes x->forward_call without responding. */
void forward_call_close(struct exchange *x);
/* The HTTP server's part_sent. */
void forward_call_part_sent(struct http_exchange *http);

/* When a wait for the service that begins now times out. */
uint64_t forward_call_deadline_ms(const struct exchange *x);
void forward_call_log_failure(const struct exchange *x, const char *why);

#endif
