/* Owns: the charges, and the choice of the connections to evict.
 *
 * Happy path: a request arrives in one piece and its answer is written at once, so its connection's
 * charge stays 0.
 *
 * Nothing is kept per client. When the budget is exceeded, all charged connections are sorted, and
 * a sixteenth of the budget is freed, so that the next sort is many requests away. */
#include "gateway/http/budget.h"

#include <stdlib.h>

#include "base/log.h"
#include "gateway/http/listener.h"

#define FREED_PART   16 /* of the budget */
#define TRUSTED_PART 4  /* of the budget, which a trusted client loses last */

static size_t outside_size(const struct out *o, const char *embedded)
{
    return o->data != embedded ? o->capacity : 0;
}

static size_t body_size(const struct http_exchange *x)
{
    return outside_size(&x->request.content, x->request.body_inline);
}

size_t budget_exchange_size(const struct http_exchange *x)
{
    return x->server->callbacks->exchange_size + body_size(x) +
           outside_size(&x->request.head, x->request.head_inline) +
           outside_size(&x->head, x->head_memory) + outside_size(&x->fields, x->fields_memory) +
           outside_size(&x->body, x->body_memory);
}

static void set_charge(struct connection *c, size_t size)
{
    c->server->buffered_size = c->server->buffered_size - c->charge + size;
    c->charge = size;
}

void budget_charge(struct connection *c)
{
    size_t session = c->http2 != NULL ? http2_buffered_size(c->http2) : 0;
    if (c->state == CONNECTION_CLOSING) {
        set_charge(c, 0);
    } else if (!c->dirty) { /* otherwise its answers are about to be written */
        set_charge(c, c->kept_memory + c->held_size + c->unread_size + c->hello_size + session +
                          (c->tls != NULL ? tls_session_buffered_size(c->tls) : 0) +
                          (c->reading != NULL ? budget_exchange_size(c->reading) : 0));
    } else if (session > c->charge) { /* a write does not free what waits for a window */
        set_charge(c, session);
    }
}

/* ---- bodies of running requests ---- */

bool budget_admits_body(const struct http_exchange *x)
{
    const struct http_server *s = x->server;
    return s->bodies_size + body_size(x) <= s->limits.buffers_max / 2;
}

void budget_charge_body(struct http_exchange *x)
{
    if (x->held != HTTP_HELD_BY_CONNECTION) {
        x->body_charge = body_size(x);
        x->server->bodies_size += x->body_charge;
        x->server->buffered_size += x->body_charge;
    }
}

void budget_release_body(struct http_exchange *x)
{
    x->server->bodies_size -= x->body_charge;
    x->server->buffered_size -= x->body_charge;
    x->body_charge = 0;
}

/* ---- eviction ---- */

struct candidate {
    struct connection *connection;
    uint64_t client;
    uint64_t held;  /* by its client, once that has lost all of its larger connections */
    bool is_spared; /* until no other is left */
};

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* Each client's connections together: the smallest first, and among equals the newest. */
static int compare_by_client(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->client != b->client) {
        return compare(a->client, b->client);
    }
    if (a->connection->charge != b->connection->charge) {
        return compare(a->connection->charge, b->connection->charge);
    }
    return compare(b->connection->waiting_since_ms, a->connection->waiting_since_ms);
}

/* In the order of eviction. */
static int compare_by_held(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->is_spared != b->is_spared) {
        return compare(a->is_spared, b->is_spared);
    }
    if (a->held != b->held) {
        return compare(b->held, a->held);
    }
    return compare(a->connection->waiting_since_ms, b->connection->waiting_since_ms);
}

/* During its handshake, a client at a priority listener cannot have shown an API key yet. */
static bool is_preferred(const struct connection *c)
{
    return c->client.is_trusted || (c->listener->priority && connection_tls_is_incomplete(c));
}

/* Lists the charged connections in the order of eviction, and returns their number. */
static size_t list_candidates(const struct http_server *s, struct candidate *list)
{
    size_t count = 0;
    for (struct connection *c = s->connections; c != NULL; c = c->next) {
        if (c->charge > 0) {
            uint64_t client = c->client.name != 0 ? c->client.name : (uintptr_t)c->peer;
            list[count++] = (struct candidate){.connection = c, .client = client};
        }
    }
    qsort(list, count, sizeof *list, compare_by_client);
    for (size_t i = 0; i < count; i++) {
        const struct connection *c = list[i].connection;
        bool is_first = i == 0 || list[i - 1].client != list[i].client;
        list[i].held = (is_first ? 0 : list[i - 1].held) + c->charge;
        list[i].is_spared = is_preferred(c) && list[i].held <= s->limits.buffers_max / TRUSTED_PART;
    }
    qsort(list, count, sizeof *list, compare_by_held);
    return count;
}

void budget_enforce(struct http_server *s)
{
    static struct log_repeat repeat;
    uint64_t max = s->limits.buffers_max;
    if (s->buffered_size <= max) {
        return;
    }
    log_repeated(&repeat, LOG_LEVEL_WARN,
                 "buffers-max is reached: closing connections of the clients that use the most "
                 "memory bytes=%llu",
                 (unsigned long long)max);
    struct candidate *list = check_calloc(s->connections_count + 1, sizeof *list);
    size_t count = list_candidates(s, list);
    for (size_t i = 0; i < count && s->buffered_size > max - max / FREED_PART; i++) {
        set_charge(list[i].connection, 0);
        connection_evict(list[i].connection);
    }
    free(list);
}
