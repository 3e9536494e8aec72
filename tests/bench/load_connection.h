/* load_connection: one connection of http_load, with HTTP/1.1 or HTTP/2. Any failure ends the
 * process with a message, because it makes a measurement worthless. */
#ifndef TESTS_BENCH_LOAD_CONNECTION_H
#define TESTS_BENCH_LOAD_CONNECTION_H

#include <openssl/ssl.h>
#include <uv.h>

#include "base/text.h"
#include "tools/bench/http/http_reply.h"

struct load_server {
    struct sockaddr_in address;
    SSL_CTX *tls; /* NULL: plain HTTP */
    bool is_http2;
};

struct load_request {
    struct str text; /* in the syntax of HTTP/1.1; lent until answered */
    /* The reply has only a status and a body, and is lent until the callback returns. */
    void (*answered)(struct load_request *r, const struct http_reply *reply);
    /* The rest belongs to the connection. */
    struct str body_left;
    unsigned status;
    struct text response;
};

struct load_connection;
typedef void (*load_connected_cb)(void *ctx, bool is_resumed);

/* url: http://127.0.0.1:PORT or https://127.0.0.1:PORT. SSL_CERT_FILE names the authority. */
void load_server_init(struct load_server *s, const char *url, bool is_http2);

/* session: the one to resume, or NULL. */
struct load_connection *load_connection_open(const struct load_server *s, SSL_SESSION *session,
                                             load_connected_cb connected, void *ctx);
/* Once it is connected. HTTP/1.1 takes one request at a time. */
void load_connection_send(struct load_connection *c, struct load_request *r);
/* No request may be under way. If the server has sent a ticket, it replaces *session. */
void load_connection_close(struct load_connection *c, SSL_SESSION **session);

#endif
