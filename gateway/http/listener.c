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
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"
#include "gateway/http/connection.h"
#include "net/link/address.h"

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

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

static union address address_of(int socket)
{
    union address at = {.v6 = {0}};
    socklen_t size = sizeof at;
    CHECK(getsockname(socket, &at.any, &size) == 0);
    return at;
}

unsigned listener_port(int socket)
{
    union address at = address_of(socket);
    return ntohs(at.any.sa_family == AF_INET ? at.v4.sin_port : at.v6.sin6_port);
}

void listener_announce(int socket, const char *name)
{
    char host[ADDRESS_HOST_SIZE];
    union address at = address_of(socket);
    CHECK(uv_ip_name(&at.any, host, sizeof host) == 0);
    log_info("listening kind=%s address=%s port=%u", name, host, listener_port(socket));
}

static bool set_option(int socket, int level, int name, int value)
{
    return setsockopt(socket, level, name, &value, sizeof value) == 0;
}

int listener_bind(const char *address, bool shared)
{
    char host[ADDRESS_HOST_SIZE], why[256];
    uint16_t port;
    union address at;
    if (address_resolve(address, host, &port, why, sizeof why) != 0) {
        log_error("cannot listen: %s", why);
        return -1;
    }
    CHECK(uv_ip4_addr(host, port, &at.v4) == 0 || uv_ip6_addr(host, port, &at.v6) == 0);
    bool v6 = at.any.sa_family == AF_INET6;
    int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
        (!shared || set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1)) &&
        (!v6 || set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
        bind(fd, &at.any, v6 ? sizeof at.v6 : sizeof at.v4) == 0 &&
        listen(fd, LISTEN_BACKLOG) == 0) {
        return fd;
    }
    log_error("cannot listen at %s: %s", address, uv_strerror(-errno));
    if (fd >= 0) {
        close(fd);
    }
    return -1;
}

int listener_open(struct listener *l, const char *address)
{
    int fd = listener_bind(address, l->shared);
    if (fd < 0) {
        return -1;
    }
    l->port = listener_port(fd);
    listener_announce(fd, l->name);
    CHECK(uv_tcp_init(l->server->loop, &l->tcp) == 0 && uv_tcp_open(&l->tcp, fd) == 0);
    CHECK(uv_listen((uv_stream_t *)&l->tcp, LISTEN_BACKLOG, accept_cb) == 0);
    l->tcp.data = l;
    l->open = true;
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
