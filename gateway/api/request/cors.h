/* cors: which web pages may call the API from a browser, and read its answers (Fetch, "CORS protocol").
 * Each listener has origins of its own; without any, browsers keep pages of other origins out.
 * Static files (ROUTE_STATIC) are the exception: every page may load them.
 *
 * Cookies and other credentials of the browser are never allowed: the gateway knows callers by the
 * token that a page sends itself. */
#ifndef GATEWAY_CORS_H
#define GATEWAY_CORS_H

#include <stdbool.h>

#include "base/config/options.h"
#include "base/str.h"

struct exchange;

struct cors {
    struct option_list origins; /* "https://shop.example", all names in a domain, or "*" */
    bool any;                   /* "*" is among them */
};

/* Returns 0, or -1 after logging which origin is none. The texts are lent for good. */
int cors_set(struct cors *c, const struct option_list *origins);

/* Whether an origin is among them. */
bool cors_allows(const struct cors *c, struct str origin);

/* Vary, and what any answer to a page of an allowed origin says. */
void cors_write_fields(struct exchange *x);

/* For the answer to OPTIONS: the methods of a path and, for a page that may use them, what a browser asks first. */
void cors_put_options(struct exchange *x, struct str methods);

#endif
