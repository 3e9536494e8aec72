/* Owns: the charges, and the choice of the connections and HTTP/2 streams to evict.
 *
 * Happy path: a request arrives in one piece and its answer is written at once, so its connection's
 * charge stays 0.
 *
 * Nothing is kept per client. When the budget is exceeded, all candidates are sorted, and
 * a sixteenth of the budget is freed, so that the next sort is many requests away. */
#include "gateway/http/budget.h"

#include <stdlib.h>

#include "base/log.h"
#include "gateway/http/http2_session.h"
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

static size_t session_size(const struct connection *c)
{
    return c->http2 != NULL ? http2_buffered_size(c->http2) : 0;
}

static size_t connection_size(const struct connection *c)
{
    return c->kept_memory + c->held_size + c->unread_size + c->hello_size + session_size(c) +
           (c->tls != NULL ? tls_session_buffered_size(c->tls) : 0) +
           (c->reading != NULL ? budget_exchange_size(c->reading) : 0);
}

void budget_charge(struct connection *c)
{
    if (c->state == CONNECTION_CLOSING) {
        set_charge(c, 0);
    } else if (!c->dirty) { /* otherwise its answers are about to be written */
        set_charge(c, connection_size(c));
    } else if (session_size(c) > c->charge) { /* a write does not free what waits for a window */
        set_charge(c, session_size(c));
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
    struct http2_stream *stream; /* NULL: the connection, without its streams that are candidates */
    size_t size;
    uint64_t client;
    uint64_t held;  /* by its client, once that has lost all of its larger candidates */
    bool is_spared; /* until no other is left */
};

struct candidates {
    struct candidate *items;
    size_t count;
};

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static bool is_session(const struct candidate *a)
{
    return a->stream == NULL && a->connection->http2 != NULL;
}

/* Each client's candidates together, beginning with the one that it loses last: whole HTTP/2
 * connections, then the smallest, and among equals the newest. */
static int compare_by_client(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->client != b->client) {
        return compare(a->client, b->client);
    }
    if (is_session(a) != is_session(b)) {
        return compare(is_session(b), is_session(a));
    }
    if (a->size != b->size) {
        return compare(a->size, b->size);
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

static void add_candidate(struct candidates *list, struct connection *c,
                          struct http2_stream *stream, size_t size)
{
    struct http_client client = stream != NULL ? stream->client : c->client;
    if (stream == NULL && connection_is_shared(c)) {
        client = (struct http_client){.is_trusted = true}; /* the proxy itself */
    }
    /* During its handshake, a client at a priority listener cannot have shown an API key yet. */
    bool may_be_trusted = c->listener->priority && connection_tls_is_incomplete(c);
    bool is_running = stream != NULL && stream->stage == STAGE_RUNNING; /* it may be an order */
    if (size > 0) {
        list->items[list->count++] = (struct candidate){
            .connection = c,
            .stream = stream,
            .size = size,
            .client = client.name != 0 ? client.name : (uintptr_t)c->peer,
            .is_spared = client.is_trusted || may_be_trusted || is_running,
        };
    }
}

/* A request that is arriving can always be refused alone. A client that does not read loses its
 * connection, unless others share it. */
static void add_session(struct candidates *list, struct connection *c)
{
    int last_stage = connection_is_shared(c) ? STAGE_SENDING : STAGE_BODY;
    http2_response_submit_answered(c->http2);
    set_charge(c, connection_size(c)); /* it is out of date before a flush */
    size_t rest = c->charge;
    for (int stage = STAGE_BODY; stage <= last_stage; stage++) {
        for (struct http2_stream *s = c->http2->streams[stage].first; s != NULL; s = s->next) {
            size_t size = s->content_size + (s->exchange != NULL ? s->exchange->kept_memory : 0);
            add_candidate(list, c, s, size);
            rest -= size < rest ? size : rest;
        }
    }
    add_candidate(list, c, NULL, rest);
}

/* Returns them in the order of eviction. The caller frees the items. */
static struct candidates list_candidates(const struct http_server *s)
{
    size_t capacity = s->connections_count + 1;
    for (const struct connection *c = s->connections; c != NULL; c = c->next) {
        capacity += c->http2 != NULL ? c->http2->streams_count : 0;
    }
    struct candidates list = {.items = check_calloc(capacity, sizeof *list.items)};
    for (struct connection *c = s->connections; c != NULL; c = c->next) {
        if (c->http2 != NULL && c->charge > 0) {
            add_session(&list, c);
        } else {
            add_candidate(&list, c, NULL, c->charge);
        }
    }
    qsort(list.items, list.count, sizeof *list.items, compare_by_client);
    for (size_t i = 0; i < list.count; i++) {
        struct candidate *a = &list.items[i];
        bool is_first = i == 0 || list.items[i - 1].client != a->client;
        a->held = (is_first ? 0 : list.items[i - 1].held) + a->size;
        a->is_spared = a->is_spared && a->held <= s->limits.buffers_max / TRUSTED_PART;
    }
    qsort(list.items, list.count, sizeof *list.items, compare_by_held);
    return list;
}

static void evict(const struct candidate *victim)
{
    struct connection *c = victim->connection;
    if (victim->stream == NULL) {
        set_charge(c, 0);
        connection_evict(c);
    } else if (c->http2 != NULL) { /* otherwise the stream has ended with its connection */
        http2_stream_evict(victim->stream);
        set_charge(c, connection_size(c));
    }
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
    struct candidates list = list_candidates(s);
    for (size_t i = 0; i < list.count && s->buffered_size > max - max / FREED_PART; i++) {
        evict(&list.items[i]);
    }
    free(list.items);
}
