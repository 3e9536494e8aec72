/* Which of the two connections to a peer carries the messages of each direction.
 *
 * The receiver decides. It delivers the messages of one connection, its source, and keeps that
 * source until it is closed. It then sends MESSAGE_INVITE on the other connection, or on the next
 * one that opens. The sender uses the connection on which it was invited last, its target. The two
 * directions choose independently, so they may share a connection or use one each.
 *
 * This keeps the order of messages without numbering them, even if a node restarts:
 *
 *     1. A node sends an invitation only after it has closed its previous source.
 *     2. A node sends on a connection only after the invitation has arrived.
 *
 * Every message from the new source was therefore sent after every message that the previous
 * source delivered. */
#include "raft/transport_internal.h"

bool peer_bind(struct peer *p, struct connection *in)
{
    if (p->in != NULL && p->in->accepted_at > in->accepted_at) {
        link_close(in->link);
        return false;
    }
    if (p->in != NULL) {
        p->in->peer = NULL;
        link_close(p->in->link);
    }
    in->peer = p;
    p->in = in;
    return true;
}

/* Returns whether the peer is going to send on this connection. */
static bool invite(struct connection *c)
{
    if (!connection_is_open(c) || !c->has_hello) {
        return false;
    }
    if (!connection_send(c, &(struct message_out){.kind = MESSAGE_INVITE})) {
        link_close(c->link); /* Its queue is full, and an invitation is never repeated. */
        return false;
    }
    return true;
}

static struct connection *choose_source(struct peer *p)
{
    if (connection_is_open(p->source)) {
        return p->source;
    }
    return invite(p->in) ? p->in : invite(p->out) ? p->out : NULL;
}

/* If we were invited on both connections, the peer has closed one of them. That is usually the one
 * with the earlier invitation. Otherwise messages are lost until we notice, but never reordered. */
static struct connection *choose_target(const struct peer *p)
{
    uint64_t in_at = connection_is_open(p->in) ? p->in->invited_at : 0;
    uint64_t out_at = connection_is_open(p->out) ? p->out->invited_at : 0;
    return in_at > out_at ? p->in : out_at > 0 ? p->out : NULL;
}

static void report(struct peer *p, bool connected)
{
    struct transport *t = p->transport;
    if (connected == p->connected) {
        return;
    }
    p->connected = connected;
    if (!t->closing) {
        (connected ? t->callbacks.peer_connected : t->callbacks.peer_disconnected)(t->ctx, p->id);
    }
}

void peer_update(struct peer *p)
{
    bool welcome = !p->removed && !p->refused;
    if (!welcome && p->source != NULL) {
        link_close(p->source->link);
    }
    struct connection *source = welcome ? choose_source(p) : NULL;
    struct connection *target = welcome ? choose_target(p) : NULL;
    bool changed = source != p->source || target != p->target;
    p->source = source;
    p->target = target;
    if (changed) {
        /* Messages may be lost, and the driver sends some only once for each connection. */
        report(p, false);
    }
    report(p,
           source != NULL && target != NULL && !p->removed); /* The driver may have removed it. */
    peer_free_if_gone(p);
}
