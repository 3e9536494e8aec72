/* http_exchange: one request and its answer, from the first byte read to the last byte written.
 *
 * It is also the memory that both need: embedded buffers fit the requests of the hot path, so that
 * reading and answering them allocates nothing. The owner of the server (struct http_callbacks) has
 * a struct of its own that begins with this one.
 *
 * Lifetime, one rule: an exchange lives as long as somebody holds it. `held` has one bit for each
 * possible holder. The connection holds it from the first byte until its answer is written or the
 * connection is closed; the owner holds it for what it waits for. The last release gives the memory
 * back to the pool, whether there was an answer or not. */
#ifndef GATEWAY_HTTP_EXCHANGE_H
#define GATEWAY_HTTP_EXCHANGE_H

#include "base/out.h"
#include "gateway/http/http_parse.h"
#include "gateway/http/peers.h"

#define HTTP_STATUSES_MAX 48  /* places in http_statuses */
#define HTTP_ANSWER_SIZE  512 /* of an ordinary answer; --pipeline-max times this may be unread */

struct connection;
struct http2_stream;
struct http_server;
struct listener;

/* Holders. The owner's bits begin at HTTP_HELD_BY_OWNER. */
enum { HTTP_HELD_BY_CONNECTION = 1, HTTP_HELD_BY_OWNER = 2 };

/* Whose share of the budget (budget.h) a connection counts in. */
struct http_client {
    uint64_t name; /* a hash; 0: the connection's address */
    bool is_authenticated;
    bool is_trusted; /* one of the operator's own programs */
};

struct http_exchange {
    struct http_server *server;
    const struct listener *listener;   /* where the request came in */
    struct connection *connection;     /* NULL: it does not hold the exchange any more */
    struct http2_stream *http2_stream; /* valid while `connection` is; NULL: HTTP/1.1 */
    struct http_exchange *next;        /* of the connection's queue, or of the pool */
    unsigned held;
    uint64_t started_ns;
    uint8_t address[PEER_ADDRESS_SIZE]; /* of the connection */
    bool encrypted;                     /* the connection uses TLS */
    struct http_client client;          /* the owner may set it in head_complete */
    size_t body_charge, kept_memory;    /* what the budget counts for it */

    int status;          /* of the answer; 0: none yet */
    size_t status_place; /* in http_statuses */
    bool answered;       /* head and body are complete: they leave when it is their turn */
    bool close;          /* an HTTP/1.1 connection ends after this answer */
    bool head_only;      /* the body is measured, not sent */
    bool endless;        /* set by the owner: the size of `body` is not the Content-Length */
    bool has_more;       /* set by the owner: further parts follow (http_parts.h) */
    struct out head, fields, body;
    size_t written; /* bytes of head and body already handed over */
    void *stream;   /* set by the owner: the answer has no end (http_stream.h) */
    /* What the answer is expected to take, until it is there: the connection runs further requests only
     * while its answers take little. The owner may set it in head_complete. */
    size_t answer_size;

    struct http_request request; /* ends in large memory that is not cleared */
    char head_memory[1024], fields_memory[512], body_memory[2048];
};

/* Takes one from the pool, held by the connection. NULL when limits.requests_max are out. */
struct http_exchange *http_exchange_take(struct http_server *s, struct connection *c);

/* Each holder holds at most once. */
void http_exchange_hold(struct http_exchange *x, unsigned holder);
void http_exchange_release(struct http_exchange *x, unsigned holder);

/* Frees the pool. */
void http_exchange_pool_close(struct http_server *s);

/* ---- answering: each exchange once ---- */

/* Begins the head: status line, Date, and for the body in x->body its type, if given, and length. Whatever the
 * owner then appends to x->head is part of the head. */
void http_answer_begin(struct http_exchange *x, int status, struct str content_type);
/* Adds x->fields, ends the head, and hands head and body to the connection. */
void http_answer_end(struct http_exchange *x);

/* Any other status from 200 to 599 is counted and named as the first of its class. */
struct http_status {
    int code;
    const char *reason; /* "Created" */
};
extern const struct http_status http_statuses[];
extern const size_t http_statuses_count;
/* Where it is in that table; http_statuses_count: it is not. */
size_t http_status_place(int status);

#endif
