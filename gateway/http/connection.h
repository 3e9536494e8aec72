/* connection: one socket. Reads requests, has them run, writes the answers in the order of the
 * requests, whatever the order in which they become ready. If TLS has negotiated HTTP/2, http2.h
 * has the requests instead. Within http/ only. */
#ifndef GATEWAY_CONNECTION_H
#define GATEWAY_CONNECTION_H

#include "gateway/http/http2.h"
#include "gateway/http/http_exchange.h"
#include "gateway/http/http_server.h"
#include "gateway/http/peers.h"
#include "gateway/http/write_watch.h"
#include "gateway/tls/tls_session.h"

/* With so many connections, each runs more only while its answers take less than this. */
#define CONNECTION_CROWD              1024
#define CONNECTION_CROWD_ANSWERS_SIZE 16384
#define CONNECTION_STALL_MS           1000
#define CONNECTION_LINGER_MS          2000 /* bytes read and thrown away after a last answer */
/* At the end an idle connection stays so long: a proxy may have a request on its way, and would have to say
 * that it failed. It is answered, and the answer says that it is the last one. */
#define CONNECTION_LAST_CHANCE_MS 1000

enum connection_state {
    CONNECTION_OPEN,
    CONNECTION_STREAMING, /* the last answer has no end: http_stream.h */
    CONNECTION_LINGERING, /* the last answer is written: only reading until the caller ends */
    CONNECTION_CLOSING,
};

enum connection_security {
    SECURITY_PLAIN,
    SECURITY_EXPECTED, /* the listener serves HTTPS, and the first byte has not arrived */
    SECURITY_TLS,
    SECURITY_MISSING, /* plain HTTP where HTTPS is required: its first request is refused */
};

/* A response without an end: http_stream.h. */
struct http_stream {
    struct connection *connection;
    void *owner;
};

struct connection {
    uv_tcp_t tcp;
    struct listener *listener;
    struct http_server *server;
    struct connection *prev, *next; /* all of them */
    struct peer *peer;              /* whose it is */
    uint8_t address[PEER_ADDRESS_SIZE];
    struct connection *peer_prev, *peer_next;
    enum connection_state state;
    bool dirty, writing;
    bool feeding; /* bytes are being parsed: further requests may be among them */
    bool last;    /* no request after those queued */
    bool ended;   /* EOF was read */
    struct connection *next_dirty;
    bool readable; /* there is something to receive */
    struct connection *next_readable;
    struct proxy_header *proxy_header; /* that is being read, before the first request; or NULL */
    enum connection_security security;
    struct tls_session *tls; /* NULL until the handshake's first turn */
    char *hello;             /* received bytes that wait for the handshake's next turn */
    size_t hello_size;
    struct handshake_turn turn;
    struct http2 *http2; /* NULL: HTTP/1.1, or the connection is no longer OPEN */
    struct http_parser parser;
    struct http_exchange *reading;      /* the request that is being read; NULL between two */
    struct http_exchange *first, *tail; /* to be answered, in order; reading is not among them */
    unsigned queued;
    size_t answers_size;       /* of those queued, as far as it is known */
    size_t kept_memory;        /* of the queued exchanges: budget_keep */
    size_t charge;             /* its part of the server's buffered_size */
    struct http_client client; /* of its latest request */
    struct http_stream stream; /* while STREAMING */
    char *held; /* bytes not parsed yet: the pipeline is full or an answer waits to be taken */
    size_t held_size;
    size_t writing_size; /* bytes of the write under way, from the buffers of exchanges */
    char *unread; /* or from here: answers that were ready and that the socket did not take */
    size_t unread_size;
    bool paused; /* not reading from the socket */
    enum wait_kind waiting;
    uint64_t waiting_since_ms;
    struct connection *wait_prev, *wait_next;
    uv_write_t write;
    struct write_watch write_watch; /* while writing */
    uv_shutdown_t shutdown;
};

#define CONNECTION_ACCEPTED (-1) /* the one that libuv has accepted for this listener */
/* Takes over a socket, or CONNECTION_ACCEPTED. Returns 0 or a negative libuv error. */
int connection_accept(struct listener *l, int socket);

/* Whether the connection ends with the answer to x, and the answer must say so. While the process ends, that is the
 * last one of the requests that have come. */
bool connection_ends_with(struct connection *c, const struct http_exchange *x);
/* An exchange of this connection has got its answer. */
void connection_answered(struct connection *c, struct http_exchange *x);

/* Receives what has come, and runs the requests that are complete. In the loop's check phase: the
 * polling before it has only noted who is to be read from. */
void connections_receive(struct http_server *s);
/* Writes all that is ready, and enforces the budget. Once after connections_receive and once before the loop waits. */
void connections_flush(struct http_server *s);
/* Where the TLS handshakes of this connection's listener wait. */
struct handshakes *connection_handshakes(const struct connection *c);
/* Advances one waiting TLS handshake of each kind of listener, and further ones until uv_hrtime reaches until_ns. */
void connections_shake_hands(struct http_server *s, uint64_t until_ns);
/* Ends what took too long. Every HTTP_TICK_MS. */
void connections_tick(struct http_server *s);
/* Closes those on which nothing has been going on for CONNECTION_LAST_CHANCE_MS. */
void connections_drain(struct http_server *s);
/* Closes all, at once. */
void connections_close(struct http_server *s);

/* ---- between the connection's files and budget.c ---- */

void connection_close(struct connection *c, enum http_end why);
/* Whether it carries concurrent requests of a proxy's clients, so that none of them may end it. */
bool connection_is_shared(const struct connection *c);
/* Whether it is a trusted proxy's, and carries only event streams and incomplete anonymous
 * requests, one of which has waited for CONNECTION_STALL_MS. */
bool connection_is_stalled(const struct connection *c);
/* Frees what the connection is charged for: refuses the request that is being read, or closes. */
void connection_evict(struct connection *c);
/* Writes a few last bytes as far as the socket takes them now. No answer may be waiting. */
void connection_write_constant(struct connection *c, struct str bytes);
/* Writes all of "100 Continue", now or later. No answer may be waiting. */
void connection_write_continue(struct connection *c);
/* Sends what HTTP/2 and TLS have left to say, as far as the socket takes it now. Nothing can follow. */
void connection_write_tls_end(struct connection *c);
/* The next flush writes what the connection has, and goes on reading. */
void connection_mark_dirty(struct connection *c);
/* Stops and starts reading from the socket. */
void connection_pause(struct connection *c);
void connection_resume(struct connection *c);
/* Parses plain or decrypted bytes. */
void connection_feed(struct connection *c, const char *data, size_t size);
/* Hands a complete request to the owner, if the budget has room for its body. */
void connection_run(struct http_exchange *x);
/* Whether the responses that are expected or unwritten leave room for another. */
bool connection_answers_fit(const struct connection *c);
/* The client will send nothing more. */
void connection_read_ended(struct connection *c);
/* Takes received bytes of a connection whose security is not SECURITY_PLAIN. */
void connection_tls_receive(struct connection *c, const char *data, size_t size);
/* Whether a handshake or a record has begun and is not complete. */
bool connection_tls_is_incomplete(const struct connection *c);
/* The next time limit starts anew, even if it is of the same kind. */
void connection_restart_wait(struct connection *c);
/* Its requests get no answers any more. */
void connection_abandon(struct connection *c);
/* The last answer is written: reads until the caller has understood, then closes. */
void connection_linger(struct connection *c);
/* Parses the bytes that were held back, if more may run now, and goes on reading. */
void connection_feed_held(struct connection *c);
/* libuv finishes the write that was begun: the caller takes less than there is. */
void connection_write_began(struct connection *c);
/* Chooses the time limit that applies now, and charges the budget for what waits. */
void connection_choose_wait(struct connection *c);
/* A part of x's response has left, and the owner may supply the next: http_parts.h. */
void connection_part_sent(struct http_exchange *x);
/* The connection releases an exchange: its answer is written, or never will be. */
void connection_release(struct http_exchange *x, bool written);

#endif
