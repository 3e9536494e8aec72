/* http_server: sockets, connections, and the requests on them. It knows no route, no JSON and no
 * cluster: what a request means is the owner's matter, who is called back.
 *
 *     begin              an exchange was taken for a request whose first bytes have come
 *     head_complete      its head is there: may set request.body_limit and client
 *     message_complete   all of it is there: answer now, or hold the exchange and answer later
 *     refuse             it cannot be read, or there is no memory for it (503): answer it
 *     abandoned          the connection or HTTP/2 stream was closed before the answer was written
 *     end                nobody holds the exchange any more
 *
 * Everything runs on the loop's thread. No callback is made from within a call of the owner's, but
 * for http_server_flush, http_server_close and the release of the last hold. */
#ifndef GATEWAY_HTTP_SERVER_H
#define GATEWAY_HTTP_SERVER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/out.h"
#include "base/str.h"
#include "gateway/http/handshakes.h"

#define HTTP_READ_SIZE      262144 /* shared evenly by those who are read from at once */
#define HTTP_READ_SHARE_MAX 16384  /* of one connection: what cannot run yet is kept in memory */
#define HTTP_RESERVE_MAX    64     /* of all listeners together: listener.h */
#define HTTP_TICK_MS        250    /* resolution of the connections' time limits */

struct connection;
struct http_exchange;
struct http_server;
struct http_stream;
struct listener;
struct peers;
struct socket_batch;
struct tls_server;

/* Why a connection ended. */
enum http_end {
    HTTP_END_CALLER,    /* the caller ended it */
    HTTP_END_LOST,      /* the network did */
    HTTP_END_ANSWERED,  /* after its last answer */
    HTTP_END_IDLE,      /* no request for idle_timeout_ms */
    HTTP_END_UNREAD,    /* its answers were not taken: write_watch.h */
    HTTP_END_DISPLACED, /* idle, and its place was needed */
    HTTP_END_NO_ROOM,   /* no place for it */
    HTTP_END_STOPPING,  /* this process ends */
    HTTP_END_PROXY,     /* it did not begin as the proxy's connections must */
    HTTP_END_BUFFERS,   /* its memory was needed: budget.h */
    HTTP_END_TLS,       /* a TLS error, or a handshake or record that did not arrive in time */
    HTTP_END_HTTP2, /* an HTTP/2 error, a flood, or a header block that did not arrive in time */
    HTTP_ENDS
};
const char *http_end_name(enum http_end why); /* "idle" */

struct http_callbacks {
    size_t exchange_size; /* of the owner's struct, which begins with a struct http_exchange */
    void (*begin)(struct http_exchange *x);
    /* False: the answer is known already, the body is not needed. Who waits for 100 Continue is
     * answered at once, and so is a request for which the owner has set x->close. Any other body is
     * read and discarded, and then message_complete is called. */
    bool (*head_complete)(struct http_exchange *x);
    void (*message_complete)(struct http_exchange *x);
    /* header: the field that is wrong, "Content-Type"; NULL: none. Both texts are lent. */
    void (*refuse)(struct http_exchange *x, int status, const char *header, const char *why);
    void (*abandoned)(struct http_exchange *x);
    void (*end)(struct http_exchange *x);
    /* See http_parts.h. It must not respond. NULL if x->has_more is never set. */
    void (*part_sent)(struct http_exchange *x);
    /* Of answers without an end: http_stream.h. NULL if x->stream is never set. */
    void (*stream_opened)(struct http_stream *opened, void *stream);
    void (*stream_ready)(void *stream);
    void (*stream_closed)(void *stream);
    /* A connection from this address is closed. NULL: nobody wants to know. */
    void (*closed)(struct http_server *s, const uint8_t address[static 16], enum http_end why);
    /* Whether who connects from here to this listener is a proxy that begins with a header of the PROXY
     * protocol (proxy_header.h). NULL: nobody does. */
    bool (*sends_proxy_header)(const struct listener *l, const uint8_t address[static 16]);
    /* Whether this address is one of the operator's HTTP proxies. NULL: there is none. */
    bool (*is_trusted_proxy)(struct http_server *s, const uint8_t address[static 16]);
    /* Whether this address may use plain HTTP at this listener although it serves HTTPS. NULL: nobody may. */
    bool (*admits_plain)(const struct listener *l, const uint8_t address[static 16]);
    /* A complete answer, sent when limits.requests_max are out, or no connection can make room for a
     * new one: nothing composes one then. */
    struct str overload_answer;
};

/* Each limit has a documented answer: docs/reference/limits.md. */
struct http_limits {
    uint64_t
        connections_max;   /* of all listeners: a further one takes an idle one's place (peers.h) */
    uint64_t requests_max; /* being read, run or answered: overload_answer */
    uint64_t
        pipeline_max; /* of one connection: further requests wait, in the kernel or the client */
    uint64_t buffers_max;     /* bytes held for all clients together: budget.h */
    uint64_t head_timeout_ms; /* from the first byte of a request to the end of its head: 408 */
    uint64_t body_timeout_ms; /* from there to the end of its body: 408 */
    uint64_t idle_timeout_ms; /* between requests: closed */
    uint64_t
        write_timeout_ms; /* since the caller last took bytes, or too few (write_watch.h): closed */
};

/* Connections that wait for the same kind of thing, longest first. The limit is the same for all of
 * a list, so the order of entering is the order of expiry and nothing is sorted. */
enum wait_kind {
    WAIT_IDLE,
    WAIT_HEAD,
    WAIT_BODY,
    WAIT_WRITE,
    WAIT_LINGER,
    WAIT_STREAMS, /* of HTTP/2, which have deadlines of their own */
    WAIT_EVENTS,  /* it carries only event streams, and has no time limit */
    WAIT_KINDS
};
struct wait_list {
    struct connection *first, *last;
};

struct http_server {
    /* set by the owner before http_server_start */
    uv_loop_t *loop;
    struct http_limits limits;
    const struct http_callbacks *callbacks;
    /* NULL: plain HTTP. The owner may replace it between two turns of the loop, and closes it. */
    struct tls_server *tls;
    /* set by the owner when the process is to end: a connection ends when the requests that have come are answered */
    bool draining;

    /* counters, for the owner to read */
    uint64_t connections_count, requests_count;                 /* now */
    uint64_t connections_shed, requests_shed, requests_refused; /* since the start */
    uint64_t ends[HTTP_ENDS];                                   /* of connections */
    uint64_t bytes_in, bytes_out;                               /* without TLS's own */
    uint64_t handshakes_done[2];                                /* full and resumed ones */
    uint64_t buffered_size;                                     /* now, of limits.buffers_max */
    uint64_t bodies_size;  /* the part of buffered_size that running requests have */
    uint64_t buffers_shed; /* requests refused and connections closed for that limit */
    uint64_t loop_lag_ns;  /* how late the last tick was */

    /* private */
    uv_check_t check;     /* after I/O: reads from all, then one write a connection */
    uv_prepare_t prepare; /* after timers: writes */
    uv_timer_t tick;
    uv_timer_t no_sleep; /* due at once while handshakes wait, so that polling does not block */
    struct handshakes handshakes, priority_handshakes; /* by the listener's `priority` */
    struct out decrypted, encrypted; /* lent during one read, and during one batch of writes */
    uint64_t tick_due_ns;
    struct connection *connections, *dirty;
    size_t dirty_count;
    size_t unflushed_size; /* memory of the exchanges answered since the last flush */
    struct connection *readable, *readable_last; /* in the order in which they became so */
    struct peers *peers;
    struct wait_list waits[WAIT_KINDS];
    struct http_exchange *spare; /* pool */
    uint64_t spare_count;
    uint64_t drain_since_ms; /* 0: not yet */
    char date[40];           /* "Date: …\r\n", renewed by the tick */
    size_t date_size;
    struct socket_batch *sockets;
    char tls_memory[2][4096];         /* where decrypted and encrypted begin */
    char read_buffer[HTTP_READ_SIZE]; /* lent during connections_receive */
};

void http_server_start(struct http_server *s);

/* The number of TLS handshakes that wait for CPU time. */
static inline uint64_t http_server_handshakes_waiting(const struct http_server *s)
{
    return s->handshakes.waiting_count + s->priority_handshakes.waiting_count;
}

/* Writes what is ready, if many connections have answers: the first of a crowd need not wait until
 * those of all are composed. Not from within one of the callbacks above. */
void http_server_flush(struct http_server *s);

/* Closes the connections on which nothing is going on any more; the others end with their last answer.
 * Again and again until none is left. */
void http_server_drain(struct http_server *s);

/* Writes what is ready and closes every connection and handle. The loop must run once more. */
void http_server_close(struct http_server *s);
/* Frees the rest, after that. */
void http_server_free(struct http_server *s);

#endif
