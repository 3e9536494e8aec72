/* The parts of looking at a request's head, in the order of route_check. Each returns false after
 * it has set x->refusal. Within the gateway's routing only. */
#ifndef GATEWAY_ROUTE_PARTS_H
#define GATEWAY_ROUTE_PARTS_H

#include "gateway/api/request/route.h"

/* Keeps the first refusal; always false. field and detail live as long as
 * the exchange. */
static inline bool route_refuse(struct exchange *x, enum problem p, const char *field,
                                const char *detail)
{
    if (x->refusal == PROBLEM_NONE) {
        x->refusal = p;
        x->refusal_field = field;
        x->refusal_detail = detail;
    }
    return false;
}

/* route_target.c; *used counts the bytes taken of x->text. The path is "*" where OPTIONS asks about all. */
bool route_split_target(struct exchange *x, struct str *path, struct str *query);
bool route_read_params(struct exchange *x, const struct str *segments, size_t *used);
bool route_read_query(struct exchange *x, struct str query, size_t *used);

/* route_media.c */
bool route_read_accept(struct exchange *x);
bool route_read_content_type(struct exchange *x);
/* The message is complete: whether a chunked request has a body is known now only. */
void route_settle_content_type(struct exchange *x);
/* Says which bodies are taken: after a refusal of one, and to OPTIONS. */
void route_put_accepted(struct exchange *x);

/* route_condition.c */
bool route_read_precondition(struct exchange *x);
struct route_tags {
    bool given, any, malformed; /* any: "*" */
    bool weak;                  /* W/"…" is among them */
    bool of_stock;              /* the units that an ETag of a SKU names count, too */
    uint64_t version;           /* of a strong one that is ours; 0: none */
    unsigned versions;          /* how many different ones */
    uint64_t present;           /* to be looked for */
    bool found, found_strong;   /* …, by weak and by strong comparison */
    int64_t sold;               /* the lowest in the strong ones that were found; -1: none */
};
struct route_tags route_read_tags(const struct exchange *x, enum http_field field,
                                  uint64_t present);

/* route_head.c */
/* What the Authorization field says. A signature is expensive to verify, so the field is read at most once per request. */
struct route_identity {
    bool is_read;
    const char *wrong; /* NULL: `caller` is valid */
    struct caller caller;
};
bool route_read_caller(struct exchange *x, struct route_identity *who);
bool route_read_key(struct exchange *x);
bool route_read_wait(struct exchange *x);

/* Whether the public listener serves this administration route to the request's caller. True for a bad token, which gets 401. */
bool route_is_open_to_caller(const struct exchange *x, const struct route *r,
                             struct route_identity *who);

#endif
