/* Owns: the way from an answered exchange, or from an event, to frames.
 *
 * The owner composes every head as HTTP/1.1 text, whose lines become the fields. The body is
 * copied, so a client that does not read holds memory of the budget, but no exchange.
 *
 * Failure modes: the client opens no window → the stream is reset after write_timeout_ms. As in
 * write_watch.h, bytes that are sent postpone that, if they are WRITE_SLOWEST a second or more. */
#include "gateway/http/http2_session.h"

#define FIELDS_MAX 64 /* of a response */
/* A client may acknowledge even the smallest event in the windows of its stream and its connection. */
#define CREDITS_PER_CONTENT 2

/* ---- the body ---- */

static uint64_t full_deadline_ms(const struct http2 *h)
{
    return http2_now_ms(h) + h->connection->server->limits.write_timeout_ms;
}

static uint64_t postponed_ms(const struct http2 *h, uint64_t deadline_ms, size_t sent)
{
    uint64_t from_ms = deadline_ms > http2_now_ms(h) ? deadline_ms : http2_now_ms(h);
    uint64_t earned_ms = from_ms + sent * 1000 / WRITE_SLOWEST;
    return earned_ms < full_deadline_ms(h) ? earned_ms : full_deadline_ms(h);
}

/* The stream has no content yet, and the two parts have at least one byte. */
static void set_content(struct http2_stream *s, struct str first, struct str second)
{
    struct http2 *h = s->session;
    s->content_size = (size_t)first.len + second.len;
    s->content = http2_allocate(h, s->content_size);
    memcpy(s->content, first.ptr, first.len);
    memcpy(s->content + first.len, second.ptr, second.len);
    s->deadline_ms = full_deadline_ms(h);
    if (h->streams[STAGE_SENDING].first == NULL) {
        h->send_deadline_ms = s->deadline_ms;
    }
    http2_stream_move(s, STAGE_SENDING);
}

static void content_sent(struct http2_stream *s)
{
    struct http2 *h = s->session;
    http2_earn(h, CREDITS_PER_CONTENT);
    http2_free(h, s->content);
    s->content = NULL;
    s->content_size = s->content_sent = 0;
    if (s->exchange != NULL) {
        http2_stream_move(s, STAGE_RUNNING);
        connection_part_sent(s->exchange);
        return;
    }
    if (s->events.owner == NULL) {
        http2_stream_finish(s);
        return;
    }
    http2_stream_move(s, STAGE_LISTENING);
    if (s->has_missed_events) {
        s->has_missed_events = false;
        h->connection->server->callbacks->stream_ready(s->events.owner);
    }
}

/* Decides the size of the next DATA frame. send_content_cb supplies its bytes. */
static ssize_t measure_content_cb(nghttp2_session *nghttp2, int32_t id, uint8_t *buffer,
                                  size_t size_max, uint32_t *flags, nghttp2_data_source *source,
                                  void *session)
{
    const struct http2_stream *s = source->ptr;
    size_t left = s->content_size - s->content_sent;
    (void)nghttp2;
    (void)id;
    (void)buffer;
    (void)session;
    if (s->stage == STAGE_LISTENING || (s->exchange != NULL && left == 0)) {
        return NGHTTP2_ERR_DEFERRED;
    }
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (left <= size_max && s->events.owner == NULL && s->exchange == NULL) {
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return (ssize_t)(left < size_max ? left : size_max);
}

static int send_content_cb(nghttp2_session *nghttp2, nghttp2_frame *frame, const uint8_t *header,
                           size_t size, nghttp2_data_source *source, void *session)
{
    struct http2 *h = session;
    struct http2_stream *s = source->ptr;
    (void)nghttp2;
    (void)frame;
    out_bytes(h->output, header, HTTP2_FRAME_HEADER_SIZE);
    if (size > 0) {
        out_bytes(h->output, s->content + s->content_sent, size);
        s->content_sent += size;
        s->deadline_ms = postponed_ms(h, s->deadline_ms, size);
        h->send_deadline_ms = postponed_ms(h, h->send_deadline_ms, size);
        http2_credit_content(h, size);
        if (s->content_sent == s->content_size) {
            content_sent(s);
        }
    }
    return h->output->size < h->output_size_max ? 0 : NGHTTP2_ERR_PAUSE;
}

void http2_response_set_callbacks(nghttp2_session_callbacks *callbacks)
{
    nghttp2_session_callbacks_set_send_data_callback(callbacks, send_content_cb);
}

/* ---- the head ---- */

static nghttp2_nv field_of(struct str name, struct str value)
{
    return (nghttp2_nv){.name = (uint8_t *)(uintptr_t)name.ptr,
                        .value = (uint8_t *)(uintptr_t)value.ptr,
                        .namelen = name.len,
                        .valuelen = value.len};
}

/* Removes the first line from text, and returns it without its CRLF. */
static struct str take_line(struct str *text)
{
    const char *end = memchr(text->ptr, '\r', text->len);
    CHECK(end != NULL);
    struct str line = {text->ptr, (uint32_t)(end - text->ptr)};
    *text = (struct str){end + 2, text->len - line.len - 2};
    return line;
}

/* Removes the head from text. nghttp2 converts the names to lower case when it copies them. */
static size_t take_fields(struct str *text, nghttp2_nv fields[static FIELDS_MAX])
{
    struct str status = {take_line(text).ptr + strlen("HTTP/1.1 "), 3};
    size_t count = 0;
    fields[count++] = field_of(STR_LITERAL(":status"), status);
    for (struct str line = take_line(text); line.len > 0; line = take_line(text)) {
        const char *colon = memchr(line.ptr, ':', line.len);
        CHECK(colon != NULL && count < FIELDS_MAX);
        struct str name = {line.ptr, (uint32_t)(colon - line.ptr)};
        struct str value = {colon + 1, line.len - name.len - 1};
        if (!str_equal(name, STR_LITERAL("Connection"))) {
            fields[count++] = field_of(name, http_trim(value));
        }
    }
    return count;
}

void http2_response_submit(struct http2_stream *s, struct str head, struct str body)
{
    nghttp2_nv fields[FIELDS_MAX];
    nghttp2_data_provider content = {.source.ptr = s, .read_callback = measure_content_cb};
    size_t count = take_fields(&head, fields);
    if (head.len > 0 || body.len > 0) {
        set_content(s, head, body);
    } else if (s->events.owner != NULL) {
        http2_stream_move(s, STAGE_LISTENING);
    } else {
        http2_stream_finish(s);
    }
    CHECK(nghttp2_submit_response(s->session->nghttp2, s->id, fields, count,
                                  s->stage != STAGE_DONE ? &content : NULL) == 0);
}

void http2_answered(struct http2_stream *s)
{
    CHECK(s->stage == STAGE_RUNNING);
    http2_stream_move(s, STAGE_ANSWERED);
}

/* A part after the first: http_parts.h. */
static void submit_part(struct http2_stream *s, struct str part)
{
    if (part.len > 0) {
        set_content(s, part, STR_LITERAL(""));
    } else {
        http2_stream_finish(s);
    }
    (void)nghttp2_session_resume_data(s->session->nghttp2, s->id);
}

void http2_response_submit_answered(struct http2 *h)
{
    struct connection *c = h->connection;
    struct http2_stream *s;
    while ((s = h->streams[STAGE_ANSWERED].first) != NULL) {
        struct http_exchange *x = s->exchange;
        CHECK(x != NULL);
        struct str body = {x->body.data, (uint32_t)x->body.size};
        s->events.owner = x->stream;
        x->stream = NULL;
        if (x->head.size > 0) {
            http2_response_submit(s, (struct str){x->head.data, (uint32_t)x->head.size}, body);
        } else {
            submit_part(s, body);
        }
        c->answers_size -= x->answer_size;
        x->answer_size = 0;
        if (x->has_more) {
            continue;
        }
        s->exchange = NULL;
        connection_release(x, true);
        if (s->events.owner != NULL) {
            c->server->callbacks->stream_opened(&s->events, s->events.owner);
        }
    }
}

/* ---- event streams ---- */

static void resume(struct http2_stream *s)
{
    /* It fails if nghttp2 has not deferred the stream, and then nothing needs to be done. */
    (void)nghttp2_session_resume_data(s->session->nghttp2, s->id);
    http2_want_flush(s->session);
}

bool http2_events_write(struct http_stream *events, struct str bytes)
{
    struct http2_stream *s = container_of(events, struct http2_stream, events);
    if (s->stage != STAGE_LISTENING) {
        s->has_missed_events = true;
        return false;
    }
    set_content(s, bytes, STR_LITERAL(""));
    resume(s);
    return true;
}

void http2_events_end(struct http_stream *events)
{
    struct http2_stream *s = container_of(events, struct http2_stream, events);
    void *listener = events->owner;
    events->owner = NULL;
    if (s->stage == STAGE_LISTENING) {
        http2_stream_finish(s);
    }
    resume(s);
    events->connection->server->callbacks->stream_closed(listener);
}
