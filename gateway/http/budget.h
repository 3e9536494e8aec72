/* budget: one limit, limits.buffers_max, for the memory that the server holds on behalf of clients.
 *
 * A connection is charged for what waits on its client: the request that is being read, bytes that
 * are not parsed yet, an incomplete TLS handshake or record, answers that could not be written,
 * and whatever an HTTP/2 session holds beyond an idle one.
 * The owner limits how many requests run, so a running one is charged only for a head or body that outgrew its exchange. Such bodies
 * can use half of the budget, since closing their connections would not free them.
 *
 * Charging only counts, so it is safe anywhere. budget_enforce evicts connections, and is called
 * between two connections' turns. Within http/ only. */
#ifndef GATEWAY_HTTP_BUDGET_H
#define GATEWAY_HTTP_BUDGET_H

#include "gateway/http/connection.h"

/* Answers are charged after an attempt to write them, which is made at the latest when they take
 * this much memory. */
#define BUDGET_UNFLUSHED_MAX (4u << 20)

/* The memory of an exchange, including the buffers that outgrew it or are lent to it. */
size_t budget_exchange_size(const struct http_exchange *x);

/* A queued exchange counts with this size from now on, until its connection releases it. */
static inline void budget_keep(struct http_exchange *x, size_t size)
{
    x->connection->kept_memory += size - x->kept_memory;
    x->kept_memory = size;
}

/* Brings the connection's charge up to date. */
void budget_charge(struct connection *c);

/* Whether more than half of the budget is in use. */
static inline bool budget_is_tight(const struct http_server *s)
{
    return s->buffered_size > s->limits.buffers_max / 2;
}

/* Whether there is room for this complete request to keep its body while it runs. */
bool budget_admits_body(const struct http_exchange *x);
/* Charges the body, if the owner holds the exchange; budget_release_body ends that. */
void budget_charge_body(struct http_exchange *x);
void budget_release_body(struct http_exchange *x);

/* If the budget is exceeded, evicts the largest streams and connections of the clients that hold the most. */
void budget_enforce(struct http_server *s);

#endif
