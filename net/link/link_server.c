/* The listener of links: accepts, counts, and closes what it accepted.
 *
 * Failure modes: beyond connections_max or LINK_HANDSHAKES_MAX a new connection replaces a handshake
 * of a busier address, or is closed at once (left in the backlog it would keep its peer waiting); done
 * is called only when every handle is gone. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/str.h"
#include "net/link/link_internal.h"

#define LISTEN_BACKLOG      512
#define STRANGER_SILENCE_MS 60000 /* between two lines about the same caller */

static void server_finish(struct link_server *s)
{
    if (!s->closing || s->handles_open > 0 || s->connections_count > 0) {
        return;
    }
    if (s->done != NULL) {
        s->done(s->done_ctx);
    }
    free(s);
}

static void server_handle_closed_cb(uv_handle_t *handle)
{
    struct link_server *s = handle->data;
    s->handles_open--;
    server_finish(s);
}

void link_server_forget(struct link *l)
{
    struct link_server *s = l->server;
    LIST_REMOVE(l, beside);
    s->connections_count--;
    server_finish(s);
}

static struct link_stranger *find_stranger(struct link_server *s, const char *remote,
                                           const char *reason)
{
    for (size_t i = 0; i < LINK_STRANGERS_MAX; i++) {
        struct link_stranger *known = &s->strangers[i];
        if (strcmp(known->remote, remote) == 0 && strcmp(known->reason, reason) == 0) {
            return known;
        }
    }
    return NULL;
}

void link_server_note_failure(struct link *l)
{
    /* Who leaves after our proof did not like it. Who never said a word was a health check. */
    const char *reason = l->state == LINK_REFUSED ? l->refusal
                         : l->state == LINK_AWAIT_PROOF && l->tls == NULL
                             ? "it closed the connection after checking this node's cluster key: "
                               "its own key is different"
                             : NULL;
    struct link_server *s = l->server;
    if ((l->state == LINK_AWAIT_PROOF || l->state == LINK_REFUSED) && l->tls == NULL &&
        l->handshake.peer_version_max >= LINK_VERSION_TLS &&
        l->handshake.version_max >= LINK_VERSION_TLS) {
        return; /* it comes again, encrypted */
    }
    if (reason == NULL || s->closing) {
        return;
    }
    uint64_t now_ms = uv_now(s->tcp.loop);
    struct link_stranger *known = find_stranger(s, l->remote, reason);
    if (known == NULL) {
        known = &s->strangers[s->strangers_next % LINK_STRANGERS_MAX];
        if (known->remote[0] != '\0' && now_ms - known->said_ms < STRANGER_SILENCE_MS) {
            /* Replacing a recent entry would let varying callers write a line per connection. */
            log_repeated(&s->other_strangers, LOG_LEVEL_WARN, "refused a connection from %s: %s",
                         l->remote, reason);
            return;
        }
        s->strangers_next++;
        *known = (struct link_stranger){.said_ms = now_ms};
        (void)str_copy(known->remote, sizeof known->remote, str_from(l->remote));
        (void)str_copy(known->reason, sizeof known->reason, str_from(reason));
        log_warn("refused a connection from %s: %s", l->remote, reason);
    } else if (now_ms - known->said_ms < STRANGER_SILENCE_MS) {
        known->count++;
    } else {
        log_warn("refused %u more connections from %s: %s", known->count + 1, l->remote, reason);
        known->said_ms = now_ms;
        known->count = 0;
    }
}

static void note_remote(struct link *l)
{
    struct sockaddr_storage address;
    int size = sizeof address;
    const struct sockaddr *any = (const struct sockaddr *)(const void *)&address;
    if (uv_tcp_getpeername(&l->tcp, (struct sockaddr *)(void *)&address, &size) != 0 ||
        uv_ip_name(any, l->remote, sizeof l->remote) != 0) {
        (void)str_copy(l->remote, sizeof l->remote, STR_LITERAL("an unknown address"));
    }
    /* A socket for all interfaces reports an IPv4 caller as "::ffff:10.0.0.1". */
    if (strncmp(l->remote, "::ffff:", strlen("::ffff:")) == 0 && strchr(l->remote, '.') != NULL) {
        const char *ipv4 = l->remote + strlen("::ffff:");
        memmove(l->remote, ipv4, strlen(ipv4) + 1);
    }
}

/* Returns whether the newcomer can stay. At a limit it replaces the oldest handshake of the busiest
 * address, unless that is its own. So callers without a key cannot keep other addresses out. */
static bool make_room(struct link_server *s, const struct link *newcomer)
{
    static struct log_repeat repeat;
    unsigned links = 0, handshakes = 0, own = 0;
    struct link *l, *victim = NULL;
    LIST_FOREACH(l, &s->links, beside) /* from the newest to the oldest */
    {
        if (l == newcomer || l->state == LINK_CLOSING) {
            continue;
        }
        links++;
        if (l->state == LINK_OPEN) {
            continue;
        }
        handshakes++;
        if (strcmp(l->remote, newcomer->remote) == 0) {
            l->successors++;
            own++;
        } else if (victim == NULL || l->successors >= victim->successors) {
            victim = l;
        }
    }
    if (links < s->connections_max && handshakes < LINK_HANDSHAKES_MAX) {
        return true;
    }
    log_repeated(&repeat, LOG_LEVEL_WARN,
                 "too many connections port=%u connections=%u handshakes=%u from=%s",
                 link_server_port(s), links, handshakes, newcomer->remote);
    if (victim == NULL || victim->successors < own) {
        return false;
    }
    link_fail(victim, "closed during the handshake to make room for another connection");
    return true;
}

/* Of a link that the owner was never given. */
static void unseen_closed_cb(struct link *l, void *ctx, const char *reason)
{
    (void)l;
    (void)ctx;
    (void)reason;
}

static void link_listen_cb(uv_stream_t *stream, int status)
{
    struct link_server *s = stream->data;
    if (s->closing) {
        return;
    }
    if (status < 0) {
        /* A process that gives up shuts its sockets (raft/log/wal.c). Its last words are said, and
         * libuv calls again and again until it is gone. */
        if (status != UV_EINVAL) {
            static struct log_repeat repeat;
            log_repeated(&repeat, LOG_LEVEL_WARN, "cannot accept a connection: %s",
                         uv_strerror(status));
        }
        return;
    }
    static const struct link_callbacks unseen = {.closed = unseen_closed_cb};
    struct link *l = link_create(stream->loop, &s->identity, &s->options, &unseen);
    l->server = s;
    LIST_INSERT_HEAD(&s->links, l, beside);
    s->connections_count++;
    l->state = LINK_AWAIT_HELLO;
    int rv = uv_accept(stream, (uv_stream_t *)&l->tcp);
    if (rv < 0) {
        link_fail(l, "accept: %s", uv_strerror(rv));
        return;
    }
    note_remote(l);
    if (!make_room(s, l)) {
        link_fail(l, "too many connections");
        return;
    }
    l->callbacks = s->callbacks;
    l->ctx = s->accept(s->ctx, l);
    if (l->state != LINK_CLOSING) {
        link_accepted(l);
    }
}

int link_listen(uv_loop_t *loop, const char *host, uint16_t port, unsigned connections_max,
                const struct link_identity *identity, const struct link_options *options,
                const struct link_callbacks *callbacks, link_accept_cb accept, void *server_ctx,
                struct link_server **server)
{
    struct sockaddr_storage address;
    if (uv_ip4_addr(host, port, (struct sockaddr_in *)(void *)&address) != 0 &&
        uv_ip6_addr(host, port, (struct sockaddr_in6 *)(void *)&address) != 0) {
        return UV_EINVAL;
    }
    link_init_once();
    struct link_server *s = check_calloc(1, sizeof *s);
    s->identity = *identity;
    s->options = *options;
    s->callbacks = *callbacks;
    s->accept = accept;
    s->ctx = server_ctx;
    s->connections_max = connections_max;
    int rv = uv_tcp_init(loop, &s->tcp);
    if (rv < 0) {
        free(s);
        return rv;
    }
    s->tcp.data = s;
    s->handles_open = 1;
    rv = uv_tcp_bind(&s->tcp, (const struct sockaddr *)(const void *)&address, 0);
    if (rv == 0) {
        rv = uv_listen((uv_stream_t *)&s->tcp, LISTEN_BACKLOG, link_listen_cb);
    }
    if (rv < 0) {
        s->closing = true;
        uv_close((uv_handle_t *)&s->tcp, server_handle_closed_cb);
        return rv;
    }
    *server = s;
    return 0;
}

void link_server_set_key(struct link_server *s, const struct link_keys *keys)
{
    s->identity.keys = *keys;
}

uint16_t link_server_port(const struct link_server *s)
{
    struct sockaddr_storage address;
    int size = sizeof address;
    CHECK(uv_tcp_getsockname(&s->tcp, (struct sockaddr *)(void *)&address, &size) == 0);
    return ntohs(address.ss_family == AF_INET6
                     ? ((struct sockaddr_in6 *)(void *)&address)->sin6_port
                     : ((struct sockaddr_in *)(void *)&address)->sin_port);
}

void link_server_close(struct link_server *s, void (*done)(void *ctx), void *ctx)
{
    CHECK(!s->closing);
    s->closing = true;
    s->done = done;
    s->done_ctx = ctx;
    /* link_close never calls back from within, so the list stands while we walk. */
    struct link *l;
    LIST_FOREACH(l, &s->links, beside)
    {
        link_close(l);
    }
    uv_close((uv_handle_t *)&s->tcp, server_handle_closed_cb);
}
