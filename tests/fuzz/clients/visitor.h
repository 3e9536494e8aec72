/* visitor: one client of the gateway in http_world.h. It writes requests in its protocol, and aborts if a response is malformed. */
#ifndef TESTS_FUZZ_CLIENTS_VISITOR_H
#define TESTS_FUZZ_CLIENTS_VISITOR_H

#include "gateway/http/listener.h"
#include "tests/fuzz/memory_uv.h"
#include "tests/unit/gateway/tls_client.h"

enum visitor_protocol { VISITOR_HTTP, VISITOR_HTTPS, VISITOR_HTTP2, VISITOR_PROTOCOLS };

struct visitor_request {
    const char *method, *path;
    const char *key;  /* an API key, or NULL */
    const char *body; /* of a POST; otherwise NULL */
    bool expects_continue;
};

/* A visitor that is all zero is not connected. */
struct visitor {
    struct memory_uv_peer peer;
    enum visitor_protocol protocol;
    SSL *tls;                          /* NULL for VISITOR_HTTP */
    struct text unsent, responses;     /* both are unencrypted */
    size_t withheld_size;              /* so many bytes stay at the end of unsent */
    size_t head_padding, body_padding; /* bytes that are added to each request */
    uint8_t forwarded_for;             /* the last byte of an address in X-Forwarded-For; 0: none */
    uint16_t stream;                   /* of the latest HTTP/2 request */
    bool has_ended;                    /* it sends nothing more */
};

/* The gateway may close the connection immediately. */
void visitor_connect(struct visitor *v, struct listener *l, const char *address,
                     enum visitor_protocol protocol);
/* Appends a request to unsent. */
void visitor_add_request(struct visitor *v, const struct visitor_request *request,
                         unsigned idempotency_key);
/* Takes what has arrived, and sends what it can. Returns whether it has sent anything. */
bool visitor_transfer(struct visitor *v);
/* Checks the responses after the gateway has closed the connection, and makes the visitor all zero. */
void visitor_finish(struct visitor *v);

#endif
