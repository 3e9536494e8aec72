/* See http_parts.h. */
#include "gateway/http/http_parts.h"

#include "gateway/http/http2_session.h"

void connection_part_sent(struct http_exchange *x)
{
    x->connection->answers_size -= x->answer_size;
    x->answer_size = 0;
    x->head.size = 0;
    x->body.size = 0;
    x->written = 0;
    x->answered = false;
    x->server->callbacks->part_sent(x);
}

void http_parts_send(struct http_exchange *x, bool has_more)
{
    CHECK(x->has_more && !x->answered);
    x->has_more = has_more;
    x->answered = true;
    if (x->body.size == 0 && x->http2_stream == NULL) {
        /* A body without framing ends with its connection. */
        connection_close(x->connection, HTTP_END_ANSWERED);
    } else {
        connection_answered(x->connection, x);
    }
}

void http_parts_abort(struct http_exchange *x)
{
    CHECK(x->has_more && !x->answered);
    if (x->http2_stream != NULL) {
        http2_stream_reset(x->http2_stream, NGHTTP2_INTERNAL_ERROR);
        return;
    }
    /* A reset, because an HTTP/1.0 client would take an orderly close for the end of the body. */
    const struct linger reset = {.l_onoff = 1};
    int fd;
    if (uv_fileno((uv_handle_t *)&x->connection->tcp, &fd) == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    }
    connection_close(x->connection, HTTP_END_LOST);
}
