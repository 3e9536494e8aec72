/* Owns: listening. What is accepted belongs to connection.c from the first moment.
 *
 * Several processes can share a port (SO_REUSEPORT): the kernel spreads new connections among them.
 *
 * Failure modes: the address is taken → the process does not start; so it is when only one of two
 * processes asks to share it. Too many connections → accepted
 * and closed at once, so that the caller hears it now rather than when its patience ends. Out of
 * file descriptors → libuv keeps one in reserve for exactly this and drops the connection. */
#include "gateway/http/listener.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/log.h"
#include "gateway/http/connection.h"
#include "net/link/address.h"

#define LISTEN_BACKLOG 1024

static void accept_cb(uv_stream_t *server, int status)
{
    struct listener *l = server->data;
    if (status == 0) {
        status = connection_accept(l, CONNECTION_ACCEPTED);
    }
    if (status != 0) {
        static struct log_repeat repeat;
        log_repeated(&repeat, LOG_LEVEL_WARN, "cannot accept a connection: %s",
                     uv_strerror(status));
    }
}

/* The port it listens at. */
static unsigned port_of(const struct listener *l)
{
    struct sockaddr_storage name;
    int size = sizeof name;
    if (uv_tcp_getsockname(&l->tcp, (struct sockaddr *)&name, &size) != 0) {
        return 0;
    }
    /* The port stands at the same place in both families. */
    const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)&name;
    return (unsigned)((in->sin_port & 0xFF) << 8 | in->sin_port >> 8);
}

static int share_port(struct listener *l)
{
    int fd, on = 1;
    int result = uv_fileno((uv_handle_t *)&l->tcp, &fd);
    if (result == 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0) {
        result = -errno;
    }
    return result;
}

int listener_open(struct listener *l, const char *address)
{
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } at;
    char why[256];
    if (address_resolve(address, host, &port, why, sizeof why) != 0) {
        log_error("cannot listen: %s", why);
        return -1;
    }
    CHECK(uv_ip4_addr(host, port, &at.v4) == 0 || uv_ip6_addr(host, port, &at.v6) == 0);
    int result = uv_tcp_init_ex(l->server->loop, &l->tcp, at.any.sa_family);
    if (result != 0) {
        log_error("cannot listen at %s: %s", address, uv_strerror(result));
        return -1;
    }
    l->tcp.data = l;
    l->open = true;
    result = l->shared ? share_port(l) : 0;
    if (result == 0) {
        result = uv_tcp_bind(&l->tcp, &at.any, 0);
    }
    if (result == 0) {
        result = uv_listen((uv_stream_t *)&l->tcp, LISTEN_BACKLOG, accept_cb);
    }
    if (result != 0) {
        log_error("cannot listen at %s: %s", address, uv_strerror(result));
        l->open = false;
        uv_close((uv_handle_t *)&l->tcp, NULL);
        return -1;
    }
    l->port = port_of(l);
    log_info("listening kind=%s address=%s port=%u", l->name, host, l->port);
    return 0;
}

/* The kernel has completed their connections; closing the socket would reset them. */
static void accept_waiting(struct listener *l)
{
    int listening, waiting;
    if (uv_fileno((uv_handle_t *)&l->tcp, &listening) != 0) {
        return;
    }
    while ((waiting = accept4(listening, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0) {
        (void)connection_accept(l, waiting);
    }
}

void listener_close(struct listener *l)
{
    if (l->open) {
        l->open = false;
        accept_waiting(l);
        uv_close((uv_handle_t *)&l->tcp, NULL);
    }
}
