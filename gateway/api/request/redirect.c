/* Owns: the responses of the redirect listener. See redirect.h.
 *
 * Happy path: Host and target → 308, which keeps the method and the body of a request.
 *
 * Refuses: a host that is not a plain name or address; any file but a small regular one whose name is
 * a token. Files are read on the event loop, so acme-dir belongs on a local file system. */
#include "gateway/api/request/redirect.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "gateway/api/request/route_parts.h"
#include "gateway/api/response.h"

#define CHALLENGES "/.well-known/acme-challenge/"
#define HTTPS_PORT 443

/* Whether the text is not empty, and has only letters, digits and these other characters. */
static bool consists_of(struct str text, const char *others)
{
    for (uint32_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (!isalnum((unsigned char)c) && (c == '\0' || strchr(others, c) == NULL)) {
            return false;
        }
    }
    return text.len > 0;
}

/* ---- challenges ---- */

/* Appends the file to body. Returns NULL, or why it cannot be served, which is empty if there is no
 * such file. */
static const char *read_challenge(const char *path, struct out *body)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? "" : errno == ELOOP ? "it is a symbolic link" : strerror(errno);
    }
    struct stat status;
    char content[ACME_FILE_SIZE_MAX + 1];
    bool regular = fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    ssize_t size = regular ? read(fd, content, sizeof content) : -1;
    (void)close(fd);
    if (size < 0 || size > ACME_FILE_SIZE_MAX) {
        return "it is not a small regular file";
    }
    out_bytes(body, content, (size_t)size);
    return NULL;
}

static void send_challenge(struct exchange *x, struct str token)
{
    char path[PATH_MAX];
    const char *error = "";
    if (token.len <= ACME_TOKEN_SIZE_MAX && consists_of(token, "-_") &&
        snprintf(path, sizeof path, "%s" CHALLENGES "%.*s", x->gateway->acme_dir, (int)token.len,
                 token.ptr) < (int)sizeof path) {
        error = read_challenge(path, &x->http.body);
    }
    if (error == NULL) {
        x->content_type = "application/octet-stream";
        response_field(x, "Cache-Control", STR_LITERAL("no-store"));
        response_send(x, 200);
        return;
    }
    if (error[0] != '\0') {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN, "cannot serve the ACME challenge %s: %s", path,
                     error);
    }
    problem_send(x, PROBLEM_NOT_FOUND, NULL, "There is no such challenge.");
}

/* ---- redirects ---- */

/* Returns the Host header without its port, or an empty text if a URL should not contain it. The
 * parser has checked its syntax, but RFC 3986 allows much that no host name has. */
static struct str find_host(struct str field)
{
    if (field.len == 0) {
        return field;
    }
    bool is_ipv6 = field.ptr[0] == '[';
    const char *end = memchr(field.ptr, is_ipv6 ? ']' : ':', field.len);
    if (end != NULL) {
        field.len = (uint32_t)(end - field.ptr) + (is_ipv6 ? 1 : 0);
    }
    return consists_of(field, is_ipv6 ? "[]:." : "-._") ? field : STR_LITERAL("");
}

/* Percent-encodes what is not printable ASCII. */
static void write_printable(struct out *o, struct str text)
{
    for (uint32_t i = 0; i < text.len; i++) {
        unsigned char c = (unsigned char)text.ptr[i];
        if (c > ' ' && c <= '~') {
            out_char(o, (char)c);
        } else {
            out_format(o, "%%%02X", c);
        }
    }
}

static void send_redirect(struct exchange *x, struct str path, struct str query)
{
    struct str host = find_host(x->http.request.fields[FIELD_HOST]);
    if (host.len == 0) {
        problem_send(x, PROBLEM_INVALID_REQUEST, "header:Host",
                     "A redirect to HTTPS needs a host name or an address in the Host header.");
        return;
    }
    struct out *o = &x->http.fields;
    unsigned port = x->gateway->listeners[LISTENER_PUBLIC].port;
    out_literal(o, "Location: https://");
    out_str(o, host);
    if (port != HTTPS_PORT) {
        out_format(o, ":%u", port);
    }
    write_printable(o, path.len > 0 && path.ptr[0] == '/' ? path : STR_LITERAL("/"));
    if (query.len > 0) {
        out_char(o, '?');
        write_printable(o, query);
    }
    out_literal(o, "\r\n");
    response_send(x, 308);
}

void redirect_respond(struct exchange *x)
{
    const struct str prefix = STR_LITERAL(CHALLENGES);
    uint8_t method = x->http.request.method;
    struct str path, query;
    if (!route_split_target(x, &path, &query)) {
        problem_send(x, x->refusal, x->refusal_field, x->refusal_detail);
    } else if (x->gateway->acme_dir != NULL && (method == HTTP_GET || method == HTTP_HEAD) &&
               path.len >= prefix.len && memcmp(path.ptr, prefix.ptr, prefix.len) == 0) {
        send_challenge(x, (struct str){path.ptr + prefix.len, path.len - prefix.len});
    } else {
        send_redirect(x, path, query);
    }
}
