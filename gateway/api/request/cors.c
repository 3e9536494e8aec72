/* Owns: the header fields of the CORS protocol.
 *
 * Happy path: OPTIONS with Origin and Access-Control-Request-Method → 204 that allows them → the
 * request itself → an answer that the page may read.
 *
 * Failure modes: an origin that is not listed gets the same answers without these fields, and the
 * browser keeps them from the page. */
#include "gateway/api/request/cors.h"

#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "gateway/api/exchange.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response_fields.h"

/* How long a browser remembers an answer to OPTIONS; none does for longer than Chromium. */
#define REMEMBER_S "7200"

/* Beyond what every page may read. */
#define READABLE                                                                                   \
    "Accept-Patch, Accept-Post, Age, Allow, Date, ETag, Holdfast-Log-Index, "                      \
    "Holdfast-Order-Status, Holdfast-Origin-Index, Holdfast-Stock, Holdfast-Time, "                \
    "Idempotency-Replayed, Link, Location, Preference-Applied, RateLimit, RateLimit-Policy, "      \
    "Retry-After, WWW-Authenticate, X-Request-Id, traceparent"

/* NULL, or what is wrong with it. */
static const char *origin_trouble(const char *origin)
{
    const char *host = strstr(origin, "://");
    if (strcmp(origin, "*") == 0) {
        return NULL;
    }
    if (host == NULL || host == origin) {
        return "it must be *, or begin with a scheme: https://shop.example";
    }
    host += 3;
    if (host[0] == '\0' || strpbrk(host, "/?#@ ;") != NULL) {
        return "it must end with the host or port, as in https://shop.example";
    }
    if (strchr(host, '*') != NULL &&
        (strncmp(host, "*.", 2) != 0 || strchr(host + 1, '*') != NULL)) {
        return "* is allowed only as the first label of the host, as in https://*.shop.example";
    }
    const char *port = strrchr(host, ':');
    if (port != NULL && ((strncasecmp(origin, "https:", 6) == 0 && strcmp(port, ":443") == 0) ||
                         (strncasecmp(origin, "http:", 5) == 0 && strcmp(port, ":80") == 0))) {
        return "omit the default port of the scheme, as browsers do";
    }
    return NULL;
}

int cors_set(struct cors *c, const struct option_list *origins)
{
    c->any = false;
    c->origins = *origins;
    for (size_t i = 0; i < origins->count; i++) {
        const char *trouble = origin_trouble(origins->items[i]);
        if (trouble != NULL) {
            log_error("'%s' is not an origin: %s", origins->items[i], trouble);
            return -1;
        }
        c->any = c->any || strcmp(origins->items[i], "*") == 0;
    }
    return 0;
}

static bool matches(struct str origin, const char *listed)
{
    const char *star = strchr(listed, '*');
    if (star == NULL) {
        return strlen(listed) == origin.len && strncasecmp(listed, origin.ptr, origin.len) == 0;
    }
    size_t front = (size_t)(star - listed), back = strlen(star + 1);
    return origin.len > front + back && strncasecmp(listed, origin.ptr, front) == 0 &&
           strncasecmp(star + 1, origin.ptr + origin.len - back, back) == 0;
}

bool cors_allows(const struct cors *c, struct str origin)
{
    bool allowed = c->any && origin.len > 0;
    for (size_t i = 0; !allowed && origin.len > 0 && i < c->origins.count; i++) {
        allowed = matches(origin, c->origins.items[i]);
    }
    return allowed;
}

static const struct cors *cors_of(const struct exchange *x)
{
    return &x->gateway->cors[x->http.listener->number];
}

/* Static files hold nothing private, and caches keep them for up to a year: longer than any list
 * of origins, and often without regard to Vary. */
static bool allows_any(const struct exchange *x)
{
    return cors_of(x)->any || (x->route != NULL && (x->route->flags & ROUTE_STATIC) != 0);
}

/* Also where the response is no-store, because a cache can be configured to override that. */
static bool varies_by_caller(const struct exchange *x)
{
    return x->route != NULL && x->route->method == HTTP_GET && (x->route->flags & ROUTE_FILE) == 0;
}

/* Returns false: a page of another origin asks, or none at all. Where any page may read, that is said without
 * being asked, too: a cache gives the same answer to pages later. */
static bool write_origin(struct exchange *x)
{
    bool any = allows_any(x);
    struct str origin = x->http.request.fields[FIELD_ORIGIN];
    struct out *h = &x->http.head;
    if (!any && !cors_allows(cors_of(x), origin)) {
        return false;
    }
    out_literal(h, "Access-Control-Allow-Origin: ");
    out_str(h, any ? STR_LITERAL("*") : origin);
    out_literal(h, "\r\n");
    return true;
}

/* In one line, for some caches read only one. Origin also where there is none: a cache must know. */
static void write_vary(struct exchange *x)
{
    const struct cors *c = cors_of(x);
    const struct {
        bool counts;
        struct str name;
    } fields[] = {{x->varies_by_encoding, STR_LITERAL("Accept-Encoding")},
                  {x->varies_by_language, STR_LITERAL("Accept-Language")},
                  {varies_by_caller(x), STR_LITERAL("Authorization")},
                  {c->origins.count > 0 && !allows_any(x), STR_LITERAL("Origin")}};
    struct out *h = &x->http.head;
    bool any = false;
    for (size_t i = 0; i < ARRAY_COUNT(fields); i++) {
        if (fields[i].counts) {
            out_str(h, any ? STR_LITERAL(", ") : STR_LITERAL("Vary: "));
            out_str(h, fields[i].name);
            any = true;
        }
    }
    if (any) {
        out_literal(h, "\r\n");
    }
}

void cors_write_fields(struct exchange *x)
{
    write_vary(x);
    if (write_origin(x) && x->http.request.method != HTTP_OPTIONS) {
        out_literal(&x->http.head, "Access-Control-Expose-Headers: " READABLE "\r\n");
    }
}

void cors_put_options(struct exchange *x, struct str methods)
{
    const struct str *fields = x->http.request.fields;
    struct str wanted = fields[FIELD_ACCESS_CONTROL_REQUEST_HEADERS];
    response_field(x, "Allow", methods);
    if (fields[FIELD_ACCESS_CONTROL_REQUEST_METHOD].ptr != NULL &&
        cors_allows(cors_of(x), fields[FIELD_ORIGIN])) {
        response_field(x, "Access-Control-Allow-Methods", methods);
        if (wanted.len > 0) { /* what is not known here is read over, so a page may send it */
            response_field(x, "Access-Control-Allow-Headers", wanted);
        }
        response_field(x, "Access-Control-Max-Age", STR_LITERAL(REMEMBER_S));
    }
}
