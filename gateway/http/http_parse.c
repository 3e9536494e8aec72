/* Owns: the way from bytes to a struct http_request.
 *
 * Happy path: START (empty lines in front are skipped) → HEAD: bytes are gathered up to the empty
 * line, every line is checked, llhttp runs over the whole head → HTTP_HEAD_DONE → BODY: as many
 * bytes as Content-Length says, or chunks, are gathered → HTTP_MESSAGE_DONE.
 *
 * Failure modes, all HTTP_REFUSED: a head or target too long; a line that ends in a bare LF or
 * holds a bare CR; a folded field (obs-fold) or one without a name; Transfer-Encoding beside
 * Content-Length, on HTTP/1.0, or other than exactly "chunked"; a second Content-Length, Host or
 * other single field; no Host on HTTP/1.1; whatever llhttp refuses; chunks that are not well-formed; a
 * body beyond body_limit. */
#include "gateway/http/http_parse.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "base/check.h"

#define NAME(literal)                                                                              \
    {                                                                                              \
        literal, sizeof(literal) - 1                                                               \
    }
static const struct str field_names[FIELD_COUNT] = {
    [FIELD_HOST] = NAME("Host"),
    [FIELD_CONTENT_LENGTH] = NAME("Content-Length"),
    [FIELD_TRANSFER_ENCODING] = NAME("Transfer-Encoding"),
    [FIELD_CONTENT_TYPE] = NAME("Content-Type"),
    [FIELD_CONTENT_ENCODING] = NAME("Content-Encoding"),
    [FIELD_AUTHORIZATION] = NAME("Authorization"),
    [FIELD_EXPECT] = NAME("Expect"),
    [FIELD_IDEMPOTENCY_KEY] = NAME("Idempotency-Key"),
    [FIELD_WEBHOOK_ID] = NAME("webhook-id"),
    [FIELD_WEBHOOK_TIMESTAMP] = NAME("webhook-timestamp"),
    [FIELD_WEBHOOK_SIGNATURE] = NAME("webhook-signature"),
    [FIELD_X_REQUEST_ID] = NAME("X-Request-Id"),
    [FIELD_TRACEPARENT] = NAME("traceparent"),
    [FIELD_LAST_EVENT_ID] = NAME("Last-Event-ID"),
    [FIELD_ORIGIN] = NAME("Origin"),
    [FIELD_ACCESS_CONTROL_REQUEST_METHOD] = NAME("Access-Control-Request-Method"),
    [FIELD_ACCESS_CONTROL_REQUEST_HEADERS] = NAME("Access-Control-Request-Headers"),
    [FIELD_ACCEPT] = NAME("Accept"),
    [FIELD_ACCEPT_ENCODING] = NAME("Accept-Encoding"),
    [FIELD_ACCEPT_LANGUAGE] = NAME("Accept-Language"),
    [FIELD_IF_MATCH] = NAME("If-Match"),
    [FIELD_IF_NONE_MATCH] = NAME("If-None-Match"),
    [FIELD_PREFER] = NAME("Prefer"),
    [FIELD_FIRST_TRY] = NAME("Holdfast-First-Try"),
    [FIELD_FORWARDED] = NAME("Forwarded"),
    [FIELD_X_FORWARDED_FOR] = NAME("X-Forwarded-For"),
};

static enum http_field field_of(const char *name, size_t size)
{
    for (int i = 0; i < FIELD_COUNT; i++) {
        struct str known = field_names[i];
        if (known.len == size && (known.ptr[0] | 0x20) == (name[0] | 0x20) &&
            strncasecmp(known.ptr, name, size) == 0) {
            return (enum http_field)i;
        }
    }
    return FIELD_OTHER;
}

void http_request_init(struct http_request *r)
{
    /* Not what is large, and written before it is read. */
    memset(r, 0, offsetof(struct http_request, repeated));
    out_init(&r->head, r->head_inline, sizeof r->head_inline);
    out_init(&r->content, r->body_inline, sizeof r->body_inline);
    r->body = (struct str){"", 0};
    r->body_limit = HTTP_BODY_SIZE_MAX;
}

void http_request_close(struct http_request *r)
{
    out_close(&r->head);
    out_close(&r->content);
}

void http_request_discard_body(struct http_request *r)
{
    out_close(&r->content);
    out_init(&r->content, r->body_inline, sizeof r->body_inline);
    r->body = (struct str){"", 0};
    r->discards_body = true;
}

bool http_request_is_head(const struct http_request *r)
{
    static const char word[] = "HEAD ";
    return r->head.size >= sizeof word - 1 && memcmp(r->head.data, word, sizeof word - 1) == 0;
}

bool http_is_word(struct str s, const char *word)
{
    return s.len == strlen(word) && strncasecmp(s.ptr, word, s.len) == 0;
}

struct str http_trim(struct str s)
{
    while (s.len > 0 && (s.ptr[0] == ' ' || s.ptr[0] == '\t')) {
        s.ptr++;
        s.len--;
    }
    while (s.len > 0 && (s.ptr[s.len - 1] == ' ' || s.ptr[s.len - 1] == '\t')) {
        s.len--;
    }
    return s;
}

static bool list_value(struct str value, bool (*each)(void *ctx, struct str element), void *ctx)
{
    uint32_t start = 0;
    bool quoted = false;
    for (uint32_t i = 0; i <= value.len; i++) {
        if (i < value.len && value.ptr[i] == '"') {
            quoted = !quoted;
        }
        if (i == value.len || (value.ptr[i] == ',' && !quoted)) {
            struct str element = http_trim((struct str){value.ptr + start, i - start});
            if (element.len > 0 && !each(ctx, element)) {
                return false;
            }
            start = i + 1;
        }
    }
    return true;
}

void http_field_list(const struct http_request *r, enum http_field field,
                     bool (*each)(void *ctx, struct str element), void *ctx)
{
    if (r->fields[field].ptr == NULL || !list_value(r->fields[field], each, ctx)) {
        return;
    }
    for (size_t i = 0; i < r->repeated_count; i++) {
        if (r->repeated[i].field == field && !list_value(r->repeated[i].value, each, ctx)) {
            return;
        }
    }
}

static int refuse(struct http_parser *p, int status, const char *why)
{
    p->refusal = status;
    p->why = why;
    return -1;
}

/* wrong: the sentence behind the field's name. */
static int refuse_field(struct http_parser *p, int status, enum http_field field, const char *wrong)
{
    p->about = field_names[field].ptr;
    snprintf(p->why_memory, sizeof p->why_memory, "%s %s", p->about, wrong);
    return refuse(p, status, p->why_memory);
}

static int refuse_length(struct http_parser *p)
{
    return refuse_field(p, 400, FIELD_CONTENT_LENGTH,
                        "must be a single number, sent once and without Transfer-Encoding.");
}

/* ---- llhttp's callbacks: the head is in one piece, so each comes once with the whole run ---- */

static struct http_parser *parser_of(llhttp_t *llhttp)
{
    return container_of(llhttp, struct http_parser, llhttp);
}

static int on_url(llhttp_t *llhttp, const char *at, size_t size)
{
    struct http_parser *p = parser_of(llhttp);
    if (size > HTTP_TARGET_SIZE_MAX) {
        return refuse(p, 414, "The request target may have at most 2048 bytes.");
    }
    p->request->target = (struct str){at, (uint32_t)size};
    return 0;
}

static int on_header_field(llhttp_t *llhttp, const char *at, size_t size)
{
    struct http_parser *p = parser_of(llhttp);
    const struct str *fields = p->request->fields;
    p->field = field_of(at, size);
    /* Before llhttp refuses the pair, because its versions blame different fields. */
    if ((p->field == FIELD_CONTENT_LENGTH && fields[FIELD_TRANSFER_ENCODING].ptr != NULL) ||
        (p->field == FIELD_TRANSFER_ENCODING && fields[FIELD_CONTENT_LENGTH].ptr != NULL)) {
        return refuse_length(p);
    }
    return 0;
}

static int on_header_value(llhttp_t *llhttp, const char *at, size_t size)
{
    struct http_parser *p = parser_of(llhttp);
    struct http_request *r = p->request;
    if (p->field == FIELD_OTHER) {
        return 0;
    }
    struct str value = http_trim((struct str){at, (uint32_t)size});
    if (r->fields[p->field].ptr == NULL) {
        r->fields[p->field] = value;
        return 0;
    }
    if (p->field < FIELD_HINT_FIRST) {
        return refuse_field(p, 400, p->field, "may be given only once.");
    }
    if (p->field < FIELD_LIST_FIRST) {
        r->fields[p->field].len = 0;
        return 0;
    }
    if (r->repeated_count == HTTP_REPEATED_MAX) {
        return refuse_field(p, 431, p->field, "is given too often.");
    }
    r->repeated[r->repeated_count].field = p->field;
    r->repeated[r->repeated_count++].value = value;
    return 0;
}

static int on_headers_complete(llhttp_t *llhttp)
{
    struct http_parser *p = parser_of(llhttp);
    struct http_request *r = p->request;
    struct str encoding = r->fields[FIELD_TRANSFER_ENCODING];
    if (llhttp->http_major != 1 || llhttp->http_minor > 1) {
        return refuse(p, 505, "Use HTTP/1.1 or HTTP/1.0.");
    }
    if (llhttp->method == HTTP_CONNECT) { /* its target is no resource */
        return refuse(p, 501, "CONNECT is not supported, because the gateway is not a proxy.");
    }
    r->method = llhttp->method;
    r->minor = llhttp->http_minor;
    r->has_length = r->fields[FIELD_CONTENT_LENGTH].ptr != NULL;
    r->chunked = encoding.ptr != NULL;
    r->content_length = r->has_length ? llhttp->content_length : 0;
    if (r->chunked && (r->has_length || r->minor == 0)) {
        return refuse_field(p, 400, FIELD_TRANSFER_ENCODING,
                            "must not be sent with Content-Length or with HTTP/1.0.");
    }
    if (r->chunked && !http_is_word(encoding, "chunked")) {
        return refuse_field(p, 400, FIELD_TRANSFER_ENCODING, "can only be chunked.");
    }
    if (r->fields[FIELD_HOST].ptr == NULL ? r->minor == 1
                                          : !http_is_authority(r->fields[FIELD_HOST])) {
        return refuse_field(p, 400, FIELD_HOST, "is missing or is not a valid host.");
    }
    struct str expect = r->fields[FIELD_EXPECT];
    if (expect.ptr != NULL) {
        if (!http_is_word(expect, "100-continue")) {
            return refuse_field(p, 417, FIELD_EXPECT, "can only be 100-continue.");
        }
        r->expect_continue = r->minor == 1;
    }
    r->keep_alive = r->minor == 1 && !(llhttp->flags & F_CONNECTION_CLOSE);
    llhttp->upgrade = 0; /* an offer to speak another protocol may be ignored: RFC 9110 §7.8 */
    return 1;            /* llhttp does not see the body */
}

static int on_message_complete(llhttp_t *llhttp)
{
    (void)llhttp;
    return HPE_PAUSED; /* the end of the head */
}

static const llhttp_settings_t settings = {
    .on_url = on_url,
    .on_header_field = on_header_field,
    .on_header_value = on_header_value,
    .on_headers_complete = on_headers_complete,
    .on_message_complete = on_message_complete,
};

void http_parser_begin(struct http_parser *p, struct http_request *r)
{
    llhttp_init(&p->llhttp, HTTP_REQUEST, &settings);
    p->request = r;
    p->phase = HTTP_PHASE_START;
    p->field = FIELD_OTHER;
    p->refusal = 0;
    p->why = NULL;
    p->about = NULL;
}

/* Whether the request line begins with a word that can be a method (RFC 9110 §5.6.2). */
static bool names_a_method(const struct http_request *r)
{
    size_t size = 0;
    while (size < r->head.size && r->head.data[size] != ' ') {
        char c = r->head.data[size++];
        if (!isalnum((unsigned char)c) && (c == '\0' || strchr("!#$%&'*+-.^_`|~", c) == NULL)) {
            return false;
        }
    }
    return size > 0 && size < r->head.size;
}

static enum http_event parse_failed(struct http_parser *p, llhttp_errno_t error)
{
    if (p->refusal == 0) {
        p->refusal = 400;
        p->why = "This is not a well-formed HTTP/1.1 request.";
        if (error == HPE_INVALID_METHOD && names_a_method(p->request)) {
            p->refusal = 501;
            p->why = "No path supports this method. Method names are upper case.";
        }
        /* HPE_OK: the preface of HTTP/2, which goes on after what looks like a head. */
        if (error == HPE_INVALID_VERSION || error == HPE_PAUSED_H2_UPGRADE || error == HPE_OK) {
            p->refusal = 505;
            p->why = "Use HTTP/1.1 or HTTP/1.0.";
        }
        if (error == HPE_INVALID_CONTENT_LENGTH || error == HPE_UNEXPECTED_CONTENT_LENGTH) {
            refuse_length(p);
        }
    }
    return HTTP_REFUSED;
}

/* Exactly two spaces part method, target and version (RFC 9112 §3); llhttp takes more. */
static bool request_line_is_good(struct http_parser *p)
{
    const char *at = p->request->head.data, *end = memchr(at, '\r', p->request->head.size);
    unsigned spaces = 0;
    while (end != NULL && at < end) {
        spaces += *at == ' ';
        if (*at == '\t' || (*at == ' ' && at[1] == ' ')) {
            spaces = 3;
        }
        at++;
    }
    if (spaces > 2) {
        refuse(p, 400, "This is not a well-formed HTTP/1.1 request line.");
        return false;
    }
    return true;
}

/* Every line ends in CRLF, holds no other CR, and none but the first may begin with white space:
 * that would be a folded field, or a line hidden between the request line and the fields. Tabs behind a value
 * become spaces: they mean the same, and llhttp takes only those. */
static bool head_lines_are_good(struct http_parser *p)
{
    char *line = p->request->head.data, *end = line + p->request->head.size;
    while (line < end) {
        char *lf = memchr(line, '\n', (size_t)(end - line));
        if (lf == NULL || lf == line || lf[-1] != '\r' ||
            memchr(line, '\r', (size_t)(lf - line - 1)) != NULL) {
            refuse(p, 400, "A line of the request headers does not end in CRLF.");
            return false;
        }
        if (line[0] == ':') { /* llhttp takes a field without a name */
            refuse(p, 400, "A header field has no name.");
            return false;
        }
        if (line[0] == ' ' || line[0] == '\t') {
            refuse(p, 400, "A header field is folded over two lines.");
            return false;
        }
        for (char *c = lf - 2;
             line != p->request->head.data && c > line && (*c == ' ' || *c == '\t'); c--) {
            *c = ' ';
        }
        line = lf + 1;
    }
    return true;
}

/* Gathers the head; returns true when the empty line that ends it has come. */
static bool gather_head(struct http_parser *p, const char *data, size_t size, size_t *taken)
{
    struct http_request *r = p->request;
    size_t before = r->head.size, room = HTTP_HEAD_SIZE_MAX - before;
    size_t n = size < room ? size : room;
    out_bytes(&r->head, data, n);
    size_t from = r->head_scanned;
    for (;;) {
        const char *lf = memchr(r->head.data + from, '\n', r->head.size - from);
        if (lf == NULL) {
            break;
        }
        size_t at = (size_t)(lf - r->head.data);
        /* A bare LF may end the head too; head_lines_are_good refuses it then. Waiting for a proper
         * end instead would let the rest of the connection pass as this head. */
        bool ends = (at >= 1 && r->head.data[at - 1] == '\n') ||
                    (at >= 2 && r->head.data[at - 1] == '\r' && r->head.data[at - 2] == '\n');
        if (ends) {
            *taken += at + 1 - before;
            r->head.size = at + 1;
            return true;
        }
        from = at + 1;
    }
    r->head_scanned = r->head.size;
    *taken += n;
    return false;
}

static enum http_event feed_head(struct http_parser *p, const char *data, size_t size,
                                 size_t *taken)
{
    struct http_request *r = p->request;
    /* The inline memory is tried first: what follows a short head must not move it to the heap. */
    size_t fits = r->head.size < HTTP_HEAD_INLINE ? HTTP_HEAD_INLINE - r->head.size : 0;
    size_t first = size < fits ? size : fits;
    if (!gather_head(p, data, first, taken) && !gather_head(p, data + first, size - first, taken)) {
        if (r->head.size < HTTP_HEAD_SIZE_MAX) {
            return HTTP_MORE;
        }
        bool in_line = memchr(r->head.data, '\n', r->head.size) == NULL;
        refuse(p, in_line ? 414 : 431,
               in_line ? "The request target may have at most 2048 bytes."
                       : "The request line and headers may have at most 8192 bytes.");
        return HTTP_REFUSED;
    }
    if (!head_lines_are_good(p) || !request_line_is_good(p)) {
        return HTTP_REFUSED;
    }
    llhttp_errno_t error = llhttp_execute(&p->llhttp, r->head.data, r->head.size);
    if (error != HPE_PAUSED || p->refusal != 0) {
        return parse_failed(p, error);
    }
    p->phase = r->chunked || r->content_length > 0 ? HTTP_PHASE_BODY : HTTP_PHASE_COMPLETE;
    http_chunked_begin(&p->chunked);
    return HTTP_HEAD_DONE;
}

/* ---- the body ---- */

void http_request_append_body(struct http_request *r, const char *data, size_t size)
{
    r->body_received += size;
    if (!r->discards_body) {
        out_bytes(&r->content, data, size);
        r->body = (struct str){r->content.data, (uint32_t)r->content.size};
    }
}

static enum http_event refuse_body(struct http_parser *p, int status, const char *why)
{
    refuse(p, status, why);
    return HTTP_REFUSED;
}

static enum http_event feed_chunked(struct http_parser *p, const char *data, size_t size,
                                    size_t *taken)
{
    struct http_request *r = p->request;
    for (;;) {
        struct str piece;
        size_t n;
        enum http_chunked_event event =
            http_chunked_feed(&p->chunked, data + *taken, size - *taken, &n, &piece);
        *taken += n;
        switch (event) {
        case HTTP_CHUNKED_MORE:
            return HTTP_MORE;
        case HTTP_CHUNKED_SIZE:
            if (p->chunked.left > r->body_limit - r->body_received) {
                return refuse_body(p, 413, HTTP_BODY_TOO_LARGE);
            }
            break;
        case HTTP_CHUNKED_DATA:
            http_request_append_body(r, piece.ptr, piece.len);
            break;
        case HTTP_CHUNKED_END:
            p->phase = HTTP_PHASE_COMPLETE;
            return HTTP_MESSAGE_DONE;
        case HTTP_CHUNKED_BAD:
            return refuse_body(p, 400,
                               "The chunked body is malformed. Each line must end in CRLF, and "
                               "each chunk must begin with its size in hexadecimal.");
        case HTTP_CHUNKED_TOO_LONG:
            return refuse_body(p, 431,
                               "The chunk extensions and trailer fields of a body may have at most "
                               "4096 bytes together.");
        }
    }
}

static enum http_event feed_body(struct http_parser *p, const char *data, size_t size,
                                 size_t *taken)
{
    struct http_request *r = p->request;
    if (r->has_length && r->content_length > r->body_limit) {
        refuse(p, 413, HTTP_BODY_TOO_LARGE);
        return HTTP_REFUSED;
    }
    if (r->chunked) {
        return feed_chunked(p, data, size, taken);
    }
    size_t left = (size_t)r->content_length - r->body_received;
    size_t n = size < left ? size : left;
    http_request_append_body(r, data, n);
    *taken += n;
    if (n < left) {
        return HTTP_MORE;
    }
    p->phase = HTTP_PHASE_COMPLETE;
    return HTTP_MESSAGE_DONE;
}

enum http_event http_parser_feed(struct http_parser *p, const char *data, size_t size,
                                 size_t *taken)
{
    *taken = 0;
    switch (p->phase) {
    case HTTP_PHASE_START:
        /* RFC 9112 §2.2: empty lines in front of a request are read over. */
        while (*taken < size && (data[*taken] == '\r' || data[*taken] == '\n')) {
            ++*taken;
        }
        if (*taken == size) {
            return HTTP_MORE;
        }
        p->phase = HTTP_PHASE_HEAD;
        return feed_head(p, data + *taken, size - *taken, taken);
    case HTTP_PHASE_HEAD:
        return feed_head(p, data, size, taken);
    case HTTP_PHASE_BODY:
        return feed_body(p, data, size, taken);
    case HTTP_PHASE_COMPLETE:
        return HTTP_MESSAGE_DONE;
    }
    CHECK_UNREACHABLE();
}
