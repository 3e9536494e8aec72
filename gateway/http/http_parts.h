/* http_parts: a response whose body is sent in parts, so that its size does not matter.
 *
 * The owner responds as always, but first sets x->has_more and x->endless, and writes the framing
 * (Content-Length or chunks) itself. After each part_sent callback, it puts the next part into
 * x->body, which is empty again. Only the last part may be empty. The connection holds the exchange
 * until that one is written, so the budget and the write timeout apply to each part. */
#ifndef GATEWAY_HTTP_PARTS_H
#define GATEWAY_HTTP_PARTS_H

#include "gateway/http/http_exchange.h"

/* Both are allowed only after part_sent, and may end the exchange with `abandoned` and `end`. */
void http_parts_send(struct http_exchange *x, bool has_more);
/* Ends the response in a way that the client recognizes as incomplete. */
void http_parts_abort(struct http_exchange *x);

#endif
