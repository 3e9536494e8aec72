/* listener: a listening socket of an HTTP server. */
#ifndef GATEWAY_LISTENER_H
#define GATEWAY_LISTENER_H

#include "gateway/http/http_server.h"

#define LISTEN_BACKLOG 1024

struct listener {
    struct http_server *server;
    unsigned number;  /* the owner's, who may serve more at one than at another */
    const char *name; /* for the log */
    unsigned reserve; /* connections that only this listener may have beyond connections_max */
    bool shared;      /* other processes may listen at this port too; all of them must say so */
    bool plain;       /* it serves plain HTTP even if the server has a certificate */
    bool priority;    /* its TLS handshakes do not wait behind those of other listeners */
    unsigned port;    /* set when it is opened */
    uv_tcp_t tcp;
    bool open;
};

/* Listens at "host:port" (port 0 chooses one). server, number and name are set. Returns 0, or -1
 * after logging. */
int listener_open(struct listener *l, const char *address);
/* The two halves of listener_open for a process without a loop. listener_bind returns a listening socket that does not
 * block, or -1 after logging. listener_announce logs its address. */
int listener_bind(const char *address, bool shared);
void listener_announce(int socket, const char *name);
unsigned listener_port(int socket);

/* Takes those connections that callers consider open, and no further ones. Idempotent. */
void listener_close(struct listener *l);

#endif
