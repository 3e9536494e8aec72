/* routes: one table of everything that is served: method, pattern, who may, what is read, who handles. It is made from
 * definition/routes.py, as openapi.json is.
 *
 * Patterns are literal segments and {names}: {order} is an order id, {key} an idempotency key, {payment} a payment's id,
 * any other name an id. */
#ifndef GATEWAY_ROUTES_H
#define GATEWAY_ROUTES_H

#include "gateway/api/exchange.h"

#define ROUTE_SEGMENTS_MAX 5

#define ROUTE_BODY_LARGE_SIZE (1u << 20)

enum route_flag {
    ROUTE_BODY = 1,          /* a JSON body is needed */
    ROUTE_BODY_OPTIONAL = 2, /* a JSON body; none means {} */
    ROUTE_BODY_RAW = 4,      /* the handler verifies the raw bytes before anything reads them */
    ROUTE_KEY = 8,           /* Idempotency-Key is needed */
    ROUTE_KEY_OPTIONAL = 16,
    ROUTE_IF_MATCH = 32,    /* If-Match, or If-None-Match: *, is needed */
    ROUTE_BY_FIELD = 64,    /* the handler puts x->expected_version into its command */
    ROUTE_BODY_LARGE = 128, /* up to ROUTE_BODY_LARGE_SIZE instead of HTTP_BODY_SIZE_MAX */
    ROUTE_FILE = 256,       /* for browsers: Authorization, Accept and the query do not matter */
    ROUTE_STATIC = 512,     /* pages of every origin may read it, whatever allow-origin says */
    ROUTE_READ = 1024,      /* it changes nothing: every GET, and a POST whose body is a query */
};

#define ON_PUBLIC     1u /* bits by enum listener_kind */
#define ON_ADMIN      2u
#define ON_MONITORING 4u

/* What the preconditions of a write are about. */
enum precondition_subject {
    ABOUT_PLACE, /* a collection, or an action: always there, and without an ETag */
    /* a version, and so an ETag */
    ABOUT_SKU,
    ABOUT_STOCK, /* a SKU and its units, as far as people changed them */
    ABOUT_SALE,
    ABOUT_ORDER,
    /* there or not, without an ETag: `*` alone can hold */
    ABOUT_DENIAL,
    ABOUT_RIGHT,
    ABOUT_ENTRY,
    ABOUT_LEASE,
};

struct route {
    uint8_t method; /* llhttp_method_t; GET serves HEAD too */
    const char *pattern;
    struct str segments[ROUTE_SEGMENTS_MAX]; /* of the pattern */
    unsigned segments_count;
    unsigned listeners;    /* ON_* */
    unsigned roles;        /* enum role bits */
    unsigned public_roles; /* without ON_PUBLIC: the roles to which that listener serves it */
    unsigned flags;        /* enum route_flag */
    enum precondition_subject subject;
    const char *query; /* names of the parameters it takes, between spaces */
    const char *media; /* type of the answer */
    void (*handle)(struct exchange *x);
    Holdfast__Request__BodyCase asks; /* of a read: what a node is asked for, if that is all */
};

extern const struct route routes[];
extern const size_t routes_count;

/* Index of a route in the table; routes_count for none. */
static inline size_t route_number(const struct route *r)
{
    return r != NULL ? (size_t)(r - routes) : routes_count;
}

/* Forwarded requests are counted under a number of their own, which is the highest. */
#define ROUTE_NUMBER_FORWARD (routes_count + 1)

/* Whether the listener serves the route to callers with this role. */
static inline bool route_is_served(const struct route *r, unsigned listener, enum role role)
{
    return (r->listeners & 1u << listener) != 0 ||
           (1u << listener == ON_PUBLIC && (r->public_roles & (unsigned)role) != 0);
}

static inline bool route_is_read(const struct route *r)
{
    return (r->flags & ROUTE_READ) != 0;
}

/* Whether such a resource has an ETag. */
static inline bool route_has_version(enum precondition_subject about)
{
    return about == ABOUT_SKU || about == ABOUT_STOCK || about == ABOUT_SALE ||
           about == ABOUT_ORDER;
}

#endif
