/* http_stream: an answer without an end, such as server-sent events.
 *
 * The owner answers as always, but sets x->stream before: to what it wants to know the stream by. When the
 * head and the first bytes have left, the exchange is given back and the connection, or its HTTP/2 stream, goes on alone,
 * so that a listener costs a hundredth of a request. Then:
 *
 *     stream_opened   the owner may write from now on
 *     stream_ready    what did not fit the socket has left: it may write again
 *     stream_closed   the stream is gone
 *
 * A stream that never opened leaves x->stream set until the exchange ends. */
#ifndef GATEWAY_HTTP_STREAM_H
#define GATEWAY_HTTP_STREAM_H

#include <stdbool.h>

#include "base/str.h"

struct http_stream;

/* False: the caller has not taken what was written before, and gets nothing of this. Copies the bytes, which must not be empty. */
bool http_stream_write(struct http_stream *stream, struct str bytes);
/* Closes it; stream_closed is called. */
void http_stream_end(struct http_stream *stream);

#endif
