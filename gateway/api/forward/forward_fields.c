/* See forward_fields.h. */
#include "gateway/api/forward/forward_fields.h"

#include <ctype.h>
#include <strings.h>

/* Each list ends with NULL. */
static const char *const of_connection[] = {
    "Connection",        "Content-Length", "Keep-Alive", "Proxy-Connection", "TE", "Trailer",
    "Transfer-Encoding", "Upgrade",        NULL};
static const char *const replaced_in_request[] = {"Cookie", "Expect", "Forwarded", "X-Real-IP",
                                                  NULL};
static const char *const replaced_in_response[] = {"Date", "Strict-Transport-Security",
                                                   "X-Request-Id", NULL};

static bool is_among(struct str name, const char *const *list)
{
    while (*list != NULL && !http_is_word(name, *list)) {
        list++;
    }
    return *list != NULL;
}

/* Unusual names are dropped, because some servers read X_Forwarded_For as X-Forwarded-For. */
static bool is_end_to_end(struct str name)
{
    for (uint32_t i = 0; i < name.len; i++) {
        if (!isalnum((unsigned char)name.ptr[i]) && name.ptr[i] != '-') {
            return false;
        }
    }
    return name.len > 0 && !is_among(name, of_connection);
}

bool forward_fields_pass_response(struct str name)
{
    return is_end_to_end(name) && !is_among(name, replaced_in_response);
}

static bool passes_request(struct str name)
{
    const struct str of_proxy = STR_LITERAL("X-Forwarded-");
    return is_end_to_end(name) && !is_among(name, replaced_in_request) &&
           (name.len < of_proxy.len || strncasecmp(name.ptr, of_proxy.ptr, of_proxy.len) != 0);
}

struct field {
    struct str name, value;
};

/* Moves to the next line of a head that the parser has validated. False: that is the empty one. */
static bool next_field(const struct out *head, const char **line, struct field *field)
{
    const char *end = head->data + head->size;
    *line = (const char *)memchr(*line, '\n', (size_t)(end - *line)) + 1;
    const char *line_end = memchr(*line, '\r', (size_t)(end - *line));
    const char *colon = memchr(*line, ':', (size_t)(line_end - *line));
    if (colon == NULL) {
        return false;
    }
    field->name = (struct str){*line, (uint32_t)(colon - *line)};
    field->value = http_trim((struct str){colon + 1, (uint32_t)(line_end - colon - 1)});
    return true;
}

/* An HTTP/2 client may send a field for each cookie: RFC 9113 §8.2.3. */
static void write_cookies(struct out *head, const struct http_request *r)
{
    struct field field;
    bool has_cookies = false;
    for (const char *line = r->head.data; next_field(&r->head, &line, &field);) {
        if (http_is_word(field.name, "Cookie")) {
            out_str(head, str_from(has_cookies ? "; " : "Cookie: "));
            out_str(head, field.value);
            has_cookies = true;
        }
    }
    if (has_cookies) {
        out_literal(head, "\r\n");
    }
}

void forward_fields_write_request(struct out *head, const struct exchange *x)
{
    const struct http_request *r = &x->http.request;
    char client[PEER_ADDRESS_TEXT_SIZE];
    struct field field;
    out_format(head, "%s %.*s HTTP/1.1\r\n", llhttp_method_name((llhttp_method_t)r->method),
               (int)r->target.len, r->target.ptr);
    for (const char *line = r->head.data; next_field(&r->head, &line, &field);) {
        if (passes_request(field.name)) {
            out_str(head, field.name);
            out_literal(head, ": ");
            out_str(head, field.value);
            out_literal(head, "\r\n");
        }
    }
    write_cookies(head, r);
    if (r->has_length || r->chunked) {
        out_format(head, "Content-Length: %u\r\n", r->body.len);
    }
    out_format(head, "X-Forwarded-For: %s\r\nConnection: close\r\n\r\n",
               peer_address_text(x->client, client));
}
