/* What link.c, link_connect.c, link_output.c and link_server.c share. Not for anybody else. */
#ifndef PROTO_LINK_INTERNAL_H
#define PROTO_LINK_INTERNAL_H

#include <sys/queue.h>

#include "base/log.h"
#include "net/link/address.h"
#include "net/link/link.h"
#include "net/link/link_buffer.h"
#include "net/link/link_handshake.h"
#include "net/link/link_tls.h"

/* Life of a link. Every edge names the function that takes it.
 *
 *     CONNECTING --link_connected--> AWAIT_REPLY --link_on_reply--> OPEN
 *     AWAIT_HELLO --link_on_hello--> AWAIT_PROOF --link_on_proof--> OPEN          (accepted)
 *     AWAIT_HELLO, AWAIT_PROOF --link_refuse--> REFUSED --deadline--> CLOSING     (accepted)
 *     any --link_fail--> CLOSING --all handles closed--> freed
 */
enum link_state {
    LINK_CONNECTING,
    LINK_AWAIT_REPLY,
    LINK_AWAIT_HELLO,
    LINK_AWAIT_PROOF,
    LINK_REFUSED, /* says nothing and reads nothing until the deadline: a stranger learns nothing */
    LINK_OPEN,
    LINK_CLOSING,
};

#define LINK_FRAME_HEADER_SIZE 8u
/* Bytes that a frame takes on the wire. */
static inline size_t link_frame_span(size_t payload)
{
    return LINK_FRAME_HEADER_SIZE + ((payload + 7) & ~(size_t)7);
}

struct link {
    uv_tcp_t tcp;
    uv_timer_t timer;   /* handshake deadline, then idle limit */
    uv_prepare_t flush; /* active while output waits: runs right before the loop waits */
    uv_connect_t connect;
    uv_write_t write;
    unsigned handles_open; /* and the look-up of a name, while it runs */
    enum link_state state;

    /* Of link_connect.c: the addresses of a name, and the one that is tried. */
    uv_getaddrinfo_t resolve;
    struct addrinfo *addresses, *next_address;
    struct sockaddr_storage address;
    bool resolving, reopening;
    bool encrypts; /* the peer takes encrypted links: the next connection is one */

    struct link_tls *tls; /* NULL: a plain link, or nobody knows yet */
    bool secured;         /* its handshake is over */

    struct link_identity identity;
    struct link_options options;
    struct link_callbacks callbacks;
    void *ctx;
    struct link_handshake handshake;

    /* Input: bytes [in_start, in.size) are received and not yet consumed; in_start stays a multiple
     * of 8. */
    struct link_buffer in;
    size_t in_start;
    unsigned deadline_checks; /* of this handshake that have passed */
    unsigned idle_checks;     /* in a row without input and without progress of the output */
    uint64_t idle_handed;     /* handed to the kernel as of the last check */

    /* Output: frames gather in `out`; while the kernel takes no more, `writing` belongs to
     * libuv. */
    struct link_buffer out;
    struct link_buffer writing;
    bool write_busy;
    uint64_t given_total; /* bytes that libuv was ever given */
    size_t reserved;      /* payload bytes of the frame under construction */
    bool has_reserved;

    struct link_server *server;     /* of an accepted link, else NULL */
    LIST_ENTRY(link) beside;        /* in the server's list */
    char remote[ADDRESS_HOST_SIZE]; /* of an accepted link: whose it is */
    unsigned successors; /* connections from the same address since this handshake began */
    char refusal[128];
    char reason[128];
};

/* A caller that was refused, as the log knows it: said once, then counted. */
struct link_stranger {
    char remote[ADDRESS_HOST_SIZE];
    char reason[128];
    uint64_t said_ms;
    unsigned count; /* since then */
};
#define LINK_STRANGERS_MAX 8

struct link_server {
    uv_tcp_t tcp;
    struct link_identity identity;
    struct link_options options;
    struct link_callbacks callbacks;
    link_accept_cb accept;
    void *ctx;
    LIST_HEAD(link_list, link) links;
    unsigned connections_max, connections_count;
    unsigned handles_open;                              /* the listener */
    struct link_stranger strangers[LINK_STRANGERS_MAX]; /* the newest ones */
    unsigned strangers_next;
    struct log_repeat other_strangers; /* for which there is no entry */
    bool closing;
    void (*done)(void *ctx);
    void *done_ctx;
};

/* link.c */
struct link *link_create(uv_loop_t *loop, const struct link_identity *identity,
                         const struct link_options *options,
                         const struct link_callbacks *callbacks);
void link_connected(struct link *l);      /* begins the client's side of the handshake */
void link_accepted(struct link *l);       /* begins the server's side of the handshake */
void link_deadline_start(struct link *l); /* the handshake, or this address's part, begins */
void link_part_gone(struct link *l); /* a handle, or the look-up: the last one frees the link */
void link_fail(struct link *l, const char *format, ...) __attribute__((format(printf, 2, 3)));
void link_init_once(void);

/* link_connect.c */
void link_connect_next(struct link *l,
                       const char *why); /* this address failed: the next, or link_fail */
void link_connect_again(struct link *l); /* the same address, with a new socket */
bool link_connect_ends(struct link *l);  /* the link fails; true: its socket closes already */

/* link_output.c */
void link_output_raw(struct link *l, const void *data, size_t size); /* handshake bytes, at once */
void link_output_flush(struct link *l);

/* link_server.c */
void link_server_forget(struct link *l); /* an accepted link is gone */
/* An accepted link fails for l->reason: says so when it is a stranger's. */
void link_server_note_failure(struct link *l);

#endif
