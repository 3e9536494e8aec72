/* http2: HTTP/2 on a TLS connection, as a function from decrypted bytes to bytes to encrypt. The
 * connection keeps the socket, the budget and its own time limits. Within http/ only.
 *
 * Each stream carries one exchange through the same callbacks of the owner as an HTTP/1.1 request.
 * A stream that the client resets is abandoned like a request whose connection has closed, so a
 * command that has begun is not cancelled. */
#ifndef GATEWAY_HTTP2_H
#define GATEWAY_HTTP2_H

#include "base/out.h"
#include "gateway/http/http_server.h"

struct http2;
struct http2_stream;
struct http_stream;

struct http2 *http2_create(struct connection *c);
/* Abandons all streams. */
void http2_destroy(struct http2 *h);

/* Consumes all bytes and runs the requests that are complete. */
void http2_receive(struct http2 *h, const char *data, size_t size);
/* The stream's exchange has its response. */
void http2_answered(struct http2_stream *stream);
/* Copies the responses that are ready into the session, and releases their exchanges. */
void http2_response_submit_answered(struct http2 *h);

/* Appends the frames that are ready, until output has size_max bytes or up to one frame more. It
 * releases the exchanges that are answered, and runs no request. */
void http2_send(struct http2 *h, struct out *output, size_t size_max);
/* Appends a GOAWAY frame, unless one has ended the session. Nothing can follow. */
void http2_send_goaway(struct http2 *h, struct out *output);
/* Runs the requests that waited for room, and ends the streams that took too long. Call it when
 * all output is written. */
void http2_advance(struct http2 *h);

enum http2_state {
    HTTP2_OPEN,
    HTTP2_FINISHED, /* after a GOAWAY of either side, all streams have ended */
    HTTP2_FAILED,   /* a protocol error or a flood */
};
enum http2_state http2_state(const struct http2 *h);

/* The time limit that applies to the connection; WAIT_KINDS: none. */
enum wait_kind http2_wait_kind(const struct http2 *h);
/* How long it has waited for a body, if it carries only event streams and anonymous or refused uploads; otherwise 0. */
uint64_t http2_stalled_ms(const struct http2 *h);
/* The memory beyond that of an idle session, without the exchanges. */
size_t http2_buffered_size(const struct http2 *h);

/* See http_stream.h. */
bool http2_events_write(struct http_stream *events, struct str bytes);
void http2_events_end(struct http_stream *events);

#endif
