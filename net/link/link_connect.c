/* The client's way to a connection: look a name up, connect to its addresses in turn.
 *
 *     link_connect → [link_resolved_cb] → link_connect_begin → link_connect_cb → link_connected (link.c)
 *                                               ^------ link_connect_next: a further address
 *
 * Names are looked up at each link_connect, on a thread of libuv: a machine that comes back may have
 * another address. The look-up counts as a part of the link until it returns, even when the link has
 * failed meanwhile; so a name server that does not answer holds one look-up for each link at most.
 *
 * Failure modes: each ends in link_fail, with the reason of the last address. Each address has the
 * whole handshake's time to answer. */
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "net/link/address.h"
#include "net/link/link_internal.h"

static void link_connect_cb(uv_connect_t *req, int status)
{
    struct link *l = container_of(req, struct link, connect);
    if (l->state == LINK_CLOSING || l->reopening) {
        return;
    }
    if (status < 0) {
        link_connect_next(l, uv_strerror(status));
        return;
    }
    link_connected(l);
}

/* uv_tcp_connect reports some errors at once; `closed` must not run inside the caller's call. link_fail
 * closes handles, and libuv calls back from the loop: that is late enough. */
static void link_connect_begin(struct link *l)
{
    const struct sockaddr *address = (const struct sockaddr *)(const void *)&l->address;
    link_deadline_start(l);
    int rv = uv_tcp_connect(&l->connect, &l->tcp, address, link_connect_cb);
    if (rv < 0) {
        link_connect_next(l, uv_strerror(rv));
    }
}

static void link_reopen_cb(uv_handle_t *handle)
{
    struct link *l = handle->data;
    l->reopening = false;
    if (l->state == LINK_CLOSING) {
        link_part_gone(l);
        return;
    }
    CHECK(uv_tcp_init(handle->loop, &l->tcp) == 0);
    l->tcp.data = l;
    link_connect_begin(l);
}

void link_connect_again(struct link *l)
{
    uv_timer_stop(&l->timer);
    l->reopening = true;
    l->state = LINK_CONNECTING;
    uv_close((uv_handle_t *)&l->tcp, link_reopen_cb);
}

static void choose_address(struct link *l)
{
    memcpy(&l->address, l->next_address->ai_addr, l->next_address->ai_addrlen);
}

void link_connect_next(struct link *l, const char *why)
{
    l->next_address = l->next_address != NULL ? l->next_address->ai_next : NULL;
    if (l->next_address == NULL) {
        link_fail(l, "connect: %s", why);
        return;
    }
    choose_address(l);
    link_connect_again(l); /* a socket that failed to connect is of no use any more */
}

bool link_connect_ends(struct link *l)
{
    if (l->resolving) {
        (void)uv_cancel((uv_req_t *)&l->resolve); /* unless a thread is at it */
    }
    return l->reopening; /* link_reopen_cb counts the socket */
}

static void link_resolved_cb(uv_getaddrinfo_t *req, int status, struct addrinfo *found)
{
    struct link *l = container_of(req, struct link, resolve);
    l->resolving = false;
    l->addresses = found;
    if (l->state != LINK_CLOSING && status < 0) {
        link_fail(l, "cannot resolve the name: %s", uv_strerror(status));
    } else if (l->state != LINK_CLOSING) {
        l->next_address = found;
        choose_address(l);
        link_connect_begin(l);
    }
    link_part_gone(l);
}

struct link *link_connect(uv_loop_t *loop, const char *host, uint16_t port,
                          const struct link_identity *identity, const struct link_options *options,
                          const struct link_callbacks *callbacks, void *ctx)
{
    struct link *l = link_create(loop, identity, options, callbacks);
    l->ctx = ctx;
    l->state = LINK_CONNECTING;
    if (uv_ip4_addr(host, port, (struct sockaddr_in *)(void *)&l->address) == 0 ||
        uv_ip6_addr(host, port, (struct sockaddr_in6 *)(void *)&l->address) == 0) {
        link_connect_begin(l);
        return l;
    }
    char service[8];
    snprintf(service, sizeof service, "%u", port);
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    int rv = uv_getaddrinfo(loop, &l->resolve, link_resolved_cb, host, service, &hints);
    if (rv < 0) {
        link_fail(l, "cannot resolve the name: %s", uv_strerror(rv));
        return l;
    }
    uv_timer_stop(&l->timer); /* the system's own limits hold for the look-up */
    l->resolving = true;
    l->handles_open++;
    return l;
}
