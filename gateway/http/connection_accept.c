/* Owns: the beginning of a connection, and making room for it.
 *
 * Failure modes: all places are taken → another connection is closed (peers.h), or else the new one. */
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "gateway/http/connection.h"
#include "gateway/http/listener.h"
#include "gateway/http/proxy_header.h"

/* All places are taken: closes another connection, or else this one, which is refused with a word.
 * Returns whether it stays. */
static bool make_room(struct connection *c)
{
    struct http_server *s = c->server;
    static struct log_repeat repeat;
    struct connection *victim = peers_choose_victim(s->peers, c);
    log_repeated(&repeat, LOG_LEVEL_WARN,
                 "connections-max is reached: %s connections=%llu listener=%s",
                 victim != NULL ? "idle connections are closed to make room for new ones"
                                : "new connections are refused because no connection is idle",
                 (unsigned long long)s->limits.connections_max, c->listener->name);
    if (victim != NULL) {
        connection_close(victim, HTTP_END_DISPLACED);
        return true;
    }
    if (c->security == SECURITY_PLAIN) { /* an encrypted answer would cost a handshake */
        connection_write_constant(c, s->callbacks->overload_answer);
    }
    s->connections_shed++;
    connection_close(c, HTTP_END_NO_ROOM);
    return false;
}

static void enter_peers(struct connection *c)
{
    struct sockaddr_storage from = {0};
    int size = sizeof from;
    (void)uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&from, &size); /* gone already: nobody */
    peer_address((const struct sockaddr *)&from, c->address);
    peers_enter(c->server->peers, c);
}

static int take_socket(struct connection *c, int socket)
{
    if (socket == CONNECTION_ACCEPTED) {
        return uv_accept((uv_stream_t *)&c->listener->tcp, (uv_stream_t *)&c->tcp);
    }
    int result = uv_tcp_open(&c->tcp, socket);
    if (result != 0) {
        close(socket);
    }
    return result;
}

int connection_accept(struct listener *l, int socket)
{
    struct http_server *s = l->server;
    uint64_t places = s->limits.connections_max + l->reserve;
    if (s->connections_count >= places) {
        connections_receive(s); /* process pending EOFs first: they free places */
    }
    struct connection *c = check_calloc(1, sizeof *c);
    int result = uv_tcp_init(s->loop, &c->tcp);
    if (result != 0) {
        free(c);
        if (socket != CONNECTION_ACCEPTED) {
            close(socket);
        }
        return result;
    }
    c->tcp.data = c;
    c->server = s;
    c->listener = l;
    c->waiting = WAIT_KINDS;
    c->paused = true;
    c->security = s->tls != NULL && !l->plain ? SECURITY_EXPECTED : SECURITY_PLAIN;
    c->next = s->connections;
    if (s->connections != NULL) {
        s->connections->prev = c;
    }
    s->connections = c;
    s->connections_count++;
    result = take_socket(c, socket);
    enter_peers(c);
    if (result != 0) {
        connection_close(c, HTTP_END_LOST);
        return result;
    }
    if (s->connections_count > places && !make_room(c)) {
        return 0;
    }
    if (s->callbacks->sends_proxy_header != NULL &&
        s->callbacks->sends_proxy_header(l, c->address)) {
        c->proxy_header = check_calloc(1, sizeof *c->proxy_header);
    }
    uv_tcp_nodelay(&c->tcp, 1);
    connection_resume(c);
    connection_choose_wait(c);
    return 0;
}
