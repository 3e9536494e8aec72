/* Owns: writing to HTTP/1.1 connections whose answer has no end. HTTP/2: http2_response.c.
 *
 * Failure modes: the socket is full → the rest is kept and libuv writes it; nothing more is taken meanwhile. The
 * caller does not go on taking it → closed (write_watch.h). A broken connection is noticed by reading. */
#include "gateway/http/http_stream.h"

#include <stdlib.h>

#include "gateway/http/connection.h"

static void rest_written_cb(uv_write_t *request, int status)
{
    struct connection *c = request->data;
    c->writing = false;
    free(c->held);
    c->held = NULL;
    c->held_size = 0;
    if (c->state == CONNECTION_CLOSING) {
        return;
    }
    if (status != 0) {
        connection_close(c, HTTP_END_LOST);
        return;
    }
    connection_choose_wait(c);
    c->server->callbacks->stream_ready(c->stream.owner);
}

static void send_bytes(struct connection *c, struct str bytes)
{
    uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)bytes.ptr, bytes.len);
    int sent = uv_try_write((uv_stream_t *)&c->tcp, &buffer, 1);
    if (sent < 0 && sent != UV_EAGAIN) {
        return;
    }
    uint32_t size = sent > 0 ? (uint32_t)sent : 0;
    if (size < bytes.len) {
        c->held_size = bytes.len - size;
        c->held = check_malloc(c->held_size);
        memcpy(c->held, bytes.ptr + size, c->held_size);
        buffer = uv_buf_init(c->held, (unsigned)c->held_size);
        c->write.data = c;
        if (uv_write(&c->write, (uv_stream_t *)&c->tcp, &buffer, 1, rest_written_cb) == 0) {
            connection_write_began(c);
        }
        connection_choose_wait(c);
    }
}

bool http_stream_write(struct http_stream *stream, struct str bytes)
{
    struct connection *c = stream->connection;
    if (c->http2 != NULL) {
        return http2_events_write(stream, bytes);
    }
    CHECK(c->state == CONNECTION_STREAMING);
    if (c->writing) {
        return false;
    }
    c->server->bytes_out += bytes.len;
    if (c->tls == NULL) {
        send_bytes(c, bytes);
        return true;
    }
    char memory[2048];
    struct out wire;
    out_init(&wire, memory, sizeof memory);
    if (tls_session_write(c->tls, bytes, &wire)) {
        send_bytes(c, (struct str){wire.data, (uint32_t)wire.size});
    }
    out_close(&wire);
    return true;
}

void http_stream_end(struct http_stream *stream)
{
    if (stream->connection->http2 != NULL) {
        http2_events_end(stream);
    } else {
        connection_close(stream->connection, HTTP_END_STOPPING);
    }
}
