/* Owns: the way from a stream's frames to a running request.
 *
 * nghttp2 refuses what RFC 9113 calls malformed, such as a line break in a field. The fields are
 * then given to the HTTP/1.1 parser as lines, so both protocols have the same checks and limits.
 * Header blocks cannot be interleaved, so the connection's parser serves all streams.
 *
 * Failure modes: a request that is refused is answered without waiting for its body, and the rest
 * of it is discarded. The connection goes on, because frames show where the next request begins. */
#include "gateway/http/budget.h"
#include "gateway/http/http2_session.h"

/* A request that expects a response of this size waits for others of its kind. Orders and long polls
 * neither wait nor make it wait. */
#define LARGE_ANSWER_SIZE ((size_t)8 * HTTP_ANSWER_SIZE)
/* It also waits while the session holds this much of its own client's responses. */
#define UNSENT_SIZE_MAX (1u << 20)
/* One byte can repeat a large field of the header table. Beyond this size the stream is reset, so that
 * nghttp2 skips the remaining fields without validating them. */
#define FIELDS_SIZE_MAX ((size_t)2 * HTTP2_HEADER_LIST_SIZE_MAX)

/* ---- running ---- */

static void begin_running(struct http2_stream *s)
{
    budget_keep(s->exchange, 0);
    if (s->exchange->answer_size < LARGE_ANSWER_SIZE) {
        s->exchange->answer_size = 0;
    }
    s->session->connection->answers_size += s->exchange->answer_size;
    http2_stream_move(s, STAGE_RUNNING);
}

static void run(struct http2_stream *s)
{
    begin_running(s);
    connection_run(s->exchange);
}

void http2_request_refuse(struct http2_stream *s, int status, const char *header, const char *why)
{
    struct http_server *server = s->exchange->server;
    begin_running(s);
    http_request_discard_body(&s->exchange->request);
    server->requests_refused++;
    server->callbacks->refuse(s->exchange, status, header, why);
}

static void wait_in(struct http2_stream *s, enum http2_stage stage)
{
    budget_keep(s->exchange, budget_exchange_size(s->exchange));
    http2_stream_move(s, stage);
}

static bool is_backed_up(const struct http2 *h, uint64_t client)
{
    size_t unsent_size = 0;
    if (http2_buffered_size(h) < UNSENT_SIZE_MAX) {
        return false;
    }
    for (const struct http2_stream *s = h->streams[STAGE_SENDING].first; s != NULL; s = s->next) {
        unsent_size += s->client.name == client ? s->content_size : 0;
    }
    return unsent_size >= UNSENT_SIZE_MAX;
}

static void request_complete(struct http2_stream *s)
{
    const struct http2 *h = s->session;
    bool is_next = h->streams[STAGE_QUEUED].first == NULL && connection_answers_fit(h->connection);
    if (s->exchange->answer_size < LARGE_ANSWER_SIZE ||
        (is_next && !is_backed_up(h, s->client.name))) {
        run(s);
    } else {
        wait_in(s, STAGE_QUEUED);
    }
}

/* Marks this queued stream and the later ones of its client. */
static void hold_back(struct http2_stream *first)
{
    for (struct http2_stream *s = first; s != NULL; s = s->next) {
        s->is_held_back = s->is_held_back || s->client.name == first->client.name;
    }
}

void http2_request_run_queued(struct http2 *h)
{
    struct http2_stream *s, *next;
    for (s = h->streams[STAGE_QUEUED].first; s != NULL; s = s->next) {
        s->is_held_back = false;
    }
    for (s = h->streams[STAGE_QUEUED].first; s != NULL && connection_answers_fit(h->connection);
         s = next) {
        next = s->next;
        if (!s->is_held_back && is_backed_up(h, s->client.name)) {
            hold_back(s);
        }
        if (!s->is_held_back) {
            run(s);
        }
    }
}

/* ---- the header block ---- */

static struct str text_of(nghttp2_rcbuf *buffer)
{
    nghttp2_vec text = nghttp2_rcbuf_get_buf(buffer);
    return (struct str){(const char *)text.base, (uint32_t)text.len};
}

void http2_request_line_clear(struct http2_request_line *line)
{
    nghttp2_rcbuf_decref(line->method);
    nghttp2_rcbuf_decref(line->path);
    nghttp2_rcbuf_decref(line->authority);
    *line = (struct http2_request_line){0};
}

static void keep_pseudo_field(struct http2_request_line *line, struct str name,
                              nghttp2_rcbuf *value)
{
    nghttp2_rcbuf **place = NULL;
    if (str_equal(name, STR_LITERAL(":method"))) {
        place = &line->method;
    } else if (str_equal(name, STR_LITERAL(":path"))) {
        place = &line->path;
    } else if (str_equal(name, STR_LITERAL(":authority"))) {
        place = &line->authority;
    }
    if (place != NULL && *place == NULL) {
        nghttp2_rcbuf_incref(value);
        *place = value;
    }
}

/* Gives the parser the line that consists of these parts, unless it has refused an earlier one. */
static void parse_line(struct http_parser *parser, struct str first, struct str separator,
                       struct str second, struct str end)
{
    char memory[512];
    struct out line;
    size_t taken;
    if (parser->refusal != 0) {
        return;
    }
    out_init(&line, memory, sizeof memory);
    out_str(&line, first);
    out_str(&line, separator);
    out_str(&line, second);
    out_str(&line, end);
    (void)http_parser_feed(parser, line.data, line.size, &taken);
    out_close(&line);
}

static void parse_field(struct http_parser *parser, struct str name, struct str value)
{
    parse_line(parser, name, STR_LITERAL(": "), value, STR_LITERAL("\r\n"));
}

/* CONNECT has no path. nghttp2 resets any other request that lacks a part, but only at the end of
 * its header block. */
static void parse_request_line(struct http2 *h)
{
    struct http2_request_line *line = &h->line;
    struct http_parser *parser = &h->connection->parser;
    nghttp2_rcbuf *target = line->path != NULL ? line->path : line->authority;
    if (line->is_parsed || line->method == NULL || target == NULL) {
        return;
    }
    line->is_parsed = true;
    parse_line(parser, text_of(line->method), STR_LITERAL(" "), text_of(target),
               STR_LITERAL(" HTTP/1.1\r\n"));
    if (line->authority != NULL) {
        parse_field(parser, STR_LITERAL("host"), text_of(line->authority));
    }
}

static int head_begins_cb(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *session)
{
    struct http2 *h = session;
    struct connection *c = h->connection;
    (void)nghttp2;
    h->fields_size = 0;
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST) {
        return 0;
    }
    struct http2_stream *s = http2_stream_create(h, frame->hd.stream_id);
    if (s == NULL) {
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    http2_request_line_clear(&h->line);
    connection_restart_wait(c);
    s->exchange = http_exchange_take(c->server, c);
    if (s->exchange != NULL) {
        s->exchange->http2_stream = s;
        budget_keep(s->exchange, budget_exchange_size(s->exchange));
        http_parser_begin(&c->parser, &s->exchange->request);
    }
    return 0;
}

static int field_cb(nghttp2_session *nghttp2, const nghttp2_frame *frame,
                    nghttp2_rcbuf *name_buffer, nghttp2_rcbuf *value_buffer, uint8_t flags,
                    void *session)
{
    struct http2 *h = session;
    struct http2_stream *s = http2_stream_find(h, frame->hd.stream_id);
    struct http_parser *parser = &h->connection->parser;
    struct str name = text_of(name_buffer), value = text_of(value_buffer);
    (void)nghttp2;
    (void)flags;
    if (s == NULL) {
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    h->fields_size += name.len + strlen(": ") + value.len;
    if (h->fields_size > FIELDS_SIZE_MAX) {
        http2_stream_reset(s, NGHTTP2_ENHANCE_YOUR_CALM);
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    if (s->stage == STAGE_BODY && h->fields_size > HTTP_CHUNK_EXTRAS_SIZE_MAX) {
        http2_request_refuse(s, 431, NULL, "The trailer fields may have at most 4096 bytes.");
    }
    if (s->stage != STAGE_HEAD) {
        return 0; /* trailer fields are discarded */
    }
    if (name.ptr[0] == ':') {
        keep_pseudo_field(&h->line, name, value_buffer);
        return 0;
    }
    /* :authority takes precedence: RFC 9113 §8.3.1. */
    bool is_overridden = h->line.authority != NULL && str_equal(name, STR_LITERAL("host"));
    if (s->exchange != NULL && parser->refusal == 0 && !is_overridden) {
        parse_request_line(h);
        parse_field(parser, name, value);
        budget_keep(s->exchange, budget_exchange_size(s->exchange));
    }
    return 0;
}

/* No exchange was available, so the response is a constant. */
static void shed(struct http2_stream *s)
{
    struct http2 *h = s->session;
    struct http_server *server = h->connection->server;
    struct str response = server->callbacks->overload_answer;
    if (str_equal(text_of(h->line.method), STR_LITERAL("HEAD"))) {
        const char *end = memmem(response.ptr, response.len, "\r\n\r\n", 4);
        response.len = (uint32_t)(end + 4 - response.ptr);
    }
    server->requests_shed++;
    http2_response_submit(s, response, STR_LITERAL(""));
}

static void await_body(struct http2_stream *s)
{
    static const nghttp2_nv status = {.name = (uint8_t *)(uintptr_t) ":status",
                                      .value = (uint8_t *)(uintptr_t) "100",
                                      .namelen = 7,
                                      .valuelen = 3};
    struct http2 *h = s->session;
    if (s->exchange->request.expect_continue) {
        CHECK(nghttp2_submit_headers(h->nghttp2, NGHTTP2_FLAG_NONE, s->id, NULL, &status, 1,
                                     NULL) == 0);
    }
    s->deadline_ms = http2_now_ms(h) + h->connection->server->limits.body_timeout_ms;
    wait_in(s, STAGE_BODY);
}

static void head_complete(struct http2_stream *s, bool has_body)
{
    struct connection *c = s->session->connection;
    struct http_exchange *x = s->exchange;
    struct http_parser *parser = &c->parser;
    size_t taken;
    parse_request_line(s->session);
    if (parser->refusal != 0 || http_parser_feed(parser, "\r\n", 2, &taken) != HTTP_HEAD_DONE) {
        CHECK(parser->refusal != 0);
        http2_request_refuse(s, parser->refusal, parser->about, parser->why);
        return;
    }
    x->request.chunked = has_body && !x->request.has_length; /* of unknown length */
    bool wants_body = c->server->callbacks->head_complete(x);
    c->client = s->client = x->client;
    if (x->request.content_length > x->request.body_limit) {
        http2_request_refuse(s, 413, NULL, HTTP_BODY_TOO_LARGE);
    } else if (!wants_body) {
        http_request_discard_body(&x->request);
        x->request.is_unfinished = has_body;
        run(s);
    } else if (has_body) {
        await_body(s);
    } else {
        request_complete(s);
    }
}

/* ---- the body ---- */

static int body_cb(nghttp2_session *nghttp2, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t size, void *session)
{
    struct http2_stream *s = http2_stream_find(session, id);
    (void)nghttp2;
    (void)flags;
    if (s == NULL) {
        return 0;
    }
    http2_credit_content(session, size); /* the body of a refused request is no flood either */
    if (s->stage != STAGE_BODY) {
        return 0;
    }
    struct http_request *r = &s->exchange->request;
    if (size > r->body_limit - r->body_received) {
        http2_request_refuse(s, 413, NULL, HTTP_BODY_TOO_LARGE);
        return 0;
    }
    http_request_append_body(r, (const char *)data, size);
    budget_keep(s->exchange, budget_exchange_size(s->exchange));
    return 0;
}

static int frame_received_cb(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *session)
{
    struct http2 *h = session;
    (void)nghttp2;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) {
        return 0;
    }
    struct http2_stream *s = http2_stream_find(h, frame->hd.stream_id);
    bool is_last = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (s != NULL && s->stage == STAGE_HEAD) {
        if (s->exchange == NULL) {
            shed(s);
        } else {
            head_complete(s, !is_last);
        }
        http2_request_line_clear(&h->line);
    } else if (s != NULL && s->stage == STAGE_BODY && is_last) {
        request_complete(s);
    }
    return 0;
}

void http2_request_set_callbacks(nghttp2_session_callbacks *callbacks)
{
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, head_begins_cb);
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, field_cb);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, body_cb);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, frame_received_cb);
}
