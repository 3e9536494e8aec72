/* Owns: the API's side of the HTTP server: what happens with a request at each stage of its life.
 *
 * Happy path: head_complete → route_check → message_complete → route_run → the route's handler. */
#include "gateway/api/gateway.h"

#include <sodium.h>
#include <stdio.h>

#include "gateway/api/forward/forward_call.h"
#include "gateway/api/forward/forward_page.h"
#include "gateway/api/monitor/access_log.h"
#include "gateway/api/monitor/metrics.h"
#include "gateway/api/monitor/order_history.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/admit.h"
#include "gateway/api/request/redirect.h"
#include "gateway/api/request/route.h"
#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/list_queue.h"
#include "gateway/api/sales/rejections.h"
#include "gateway/api/sales/sale_events.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/cluster_watch.h"
#include "gateway/api/upstream/order_requests.h"
#include "gateway/tls/tls_server.h"

#define OVERLOAD_BODY                                                                              \
    "{\"type\":\"/problems/queue-full\",\"title\":\"Too many requests are waiting\","              \
    "\"status\":503,\"code\":\"QUEUE_FULL\",\"detail\":\"The request was not executed.\","         \
    "\"retry_after_ms\":1000}"
static const char overload_answer[] =
    "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\n"
    "Content-Length: 167\r\nRetry-After: 1\r\nConnection: close\r\n"
    /* It tells nothing, so any page may read it. */
    "Access-Control-Allow-Origin: *\r\nAccess-Control-Expose-Headers: "
    "Retry-After\r\n\r\n" OVERLOAD_BODY;
_Static_assert(sizeof OVERLOAD_BODY - 1 == 167, "as Content-Length says");

static void begin(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    memset((char *)x + offsetof(struct exchange, gateway), 0,
           offsetof(struct exchange, command) - offsetof(struct exchange, gateway));
    x->gateway = container_of(http->server, struct gateway, http);
    x->caller.role = ROLE_ANYONE;
    memcpy(x->client, http->address, sizeof x->client);
    x->command.bytes = x->command_memory;
    x->command.size = 0;
    x->command.on_refusal = NULL;
    x->request_id_size = 0;
}

/* A command goes on without its caller, for it may have happened already; so does a read that an order
 * needs which was answered with 202. Another read, and a wait for something to tell the caller, have no
 * point any more. */
static void abandoned(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    if ((x->http.held & HELD_BY_CALL) != 0 && x->tracked == NULL) {
        client_call_cancel(x->gateway->client, &x->read.call);
        exchange_release(x, HELD_BY_CALL);
    }
    if (x->forward_call != NULL) {
        forward_call_close(x);
    }
    if (x->wait.list != NULL) {
        wait_cancel(x);
    }
}

static void end(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    CHECK(x->tracked == NULL);
    trace_end(x);
    admission_leave(&x->gateway->admission, &x->ticket);
    exchange_free_command(x);
    json_decref(x->document);
    rendering_release(x->rendering);
    if (http->stream != NULL) {
        sale_events_abandon(http->stream);
    }
}

static bool head_complete(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    const struct http_request *r = &http->request;
    if (http->listener->number == LISTENER_REDIRECT) {
        /* The client goes on at another port, so neither a body nor another request is read. */
        http->request.keep_alive = false;
        http->close = true;
        return false;
    }
    route_check(x);
    /* A caller without permission does not get to send a large body. */
    if (x->refusal == PROBLEM_UNAUTHENTICATED || x->refusal == PROBLEM_FORBIDDEN) {
        http->close = r->content_length > HTTP_BODY_SIZE_MAX && r->content_length <= r->body_limit;
    }
    return x->refusal == PROBLEM_NONE;
}

static void message_complete(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    if (http->listener->number == LISTENER_REDIRECT) {
        redirect_respond(x);
        return;
    }
    if (exchange_is_forwarded(x)) {
        admit_request(x);
        forward_run(x);
        return;
    }
    trace_begin(x);
    route_run(x);
    /* The tree of a refused body can be many times its size, and the answer may stay unread. */
    if (x->document != NULL && http->held == HTTP_HELD_BY_CONNECTION) {
        json_decref(x->document);
        x->document = NULL;
    }
}

static enum problem problem_of_status(int status)
{
    switch (status) {
    case 408:
        return PROBLEM_REQUEST_TIMEOUT;
    case 413:
        return PROBLEM_CONTENT_TOO_LARGE;
    case 414:
        return PROBLEM_URI_TOO_LONG;
    case 417:
        return PROBLEM_EXPECTATION_FAILED;
    case 431:
        return PROBLEM_HEADERS_TOO_LARGE;
    case 501:
        return PROBLEM_METHOD_UNKNOWN;
    case 505:
        return PROBLEM_VERSION_NOT_SUPPORTED;
    default:
        return PROBLEM_INVALID_REQUEST;
    }
}

static void refuse(struct http_exchange *http, int status, const char *header, const char *why)
{
    char field[64];
    bool is_failed_upload = status == 408 || status == 413;
    if (exchange_is_forwarded(exchange_of(http)) &&
        (status == 503 || (is_failed_upload && route_asks_for_html(&http->request)))) {
        forward_page_send(exchange_of(http), status);
        return;
    }
    if (status == 503) {
        problem_send_retry(exchange_of(http), PROBLEM_QUEUE_FULL, why, PROBLEM_RETRY_MS);
        return;
    }
    snprintf(field, sizeof field, "header:%s", header != NULL ? header : "");
    problem_send(exchange_of(http), problem_of_status(status), header != NULL ? field : NULL, why);
}

static void closed(struct http_server *s, const uint8_t address[static PEER_ADDRESS_SIZE],
                   enum http_end why)
{
    bool by_us = why == HTTP_END_IDLE || why == HTTP_END_UNREAD || why == HTTP_END_DISPLACED ||
                 why == HTTP_END_NO_ROOM || why == HTTP_END_PROXY || why == HTTP_END_BUFFERS ||
                 why == HTTP_END_TLS || why == HTTP_END_HTTP2;
    if (by_us) {
        access_log_connection(container_of(s, struct gateway, http)->access_log, address,
                              http_end_name(why));
    }
}

static bool sends_proxy_header(const struct listener *l,
                               const uint8_t address[static PEER_ADDRESS_SIZE])
{
    return l->number == LISTENER_PUBLIC &&
           networks_contain(&container_of(l->server, struct gateway, http)->header_proxies,
                            address);
}

static bool is_trusted_proxy(struct http_server *s, const uint8_t address[static PEER_ADDRESS_SIZE])
{
    return networks_contain(&container_of(s, struct gateway, http)->trusted_proxies, address);
}

/* The certificate rarely names the loopback address, and what stays on the host needs no encryption. */
static bool admits_plain(const struct listener *l, const uint8_t address[static PEER_ADDRESS_SIZE])
{
    return l->number != LISTENER_PUBLIC && peer_is_loopback(address);
}

static const struct http_callbacks callbacks = {
    .exchange_size = sizeof(struct exchange),
    .begin = begin,
    .head_complete = head_complete,
    .message_complete = message_complete,
    .refuse = refuse,
    .abandoned = abandoned,
    .end = end,
    .closed = closed,
    .sends_proxy_header = sends_proxy_header,
    .is_trusted_proxy = is_trusted_proxy,
    .admits_plain = admits_plain,
    .part_sent = forward_call_part_sent,
    .stream_opened = sale_events_opened,
    .stream_ready = sale_events_ready,
    .stream_closed = sale_events_closed,
    .overload_answer = {overload_answer, sizeof overload_answer - 1},
};

const char *listener_kind_name(enum listener_kind kind)
{
    static const char *const names[LISTENERS] = {"public", "admin", "monitoring", "redirect"};
    return names[kind];
}

void gateway_start(struct gateway *g)
{
    uint64_t random;
    randombytes_buf(&random, sizeof random);
    snprintf(g->request_id_prefix, sizeof g->request_id_prefix, "%016llx",
             (unsigned long long)random);
    randombytes_buf(&g->request_id_next, sizeof g->request_id_next);
    for (unsigned i = 0; i < LISTENERS; i++) {
        g->listeners[i].server = &g->http;
        g->listeners[i].number = i;
        g->listeners[i].name = listener_kind_name((enum listener_kind)i);
    }
    g->owns_shared = g->shared == NULL;
    if (g->owns_shared) {
        g->shared = shared_state_create(1);
        g->worker = 0;
        g->workers = 1;
    }
    g->listeners[LISTENER_REDIRECT].plain = true;
    pace_init(&g->pace, random, g->workers);
    /* Who mends things gets in, and who watches. */
    g->listeners[LISTENER_ADMIN].reserve = HTTP_RESERVE_MAX;
    g->listeners[LISTENER_MONITORING].reserve = HTTP_RESERVE_MAX / 2;
    g->listeners[LISTENER_ADMIN].priority = true;
    g->listeners[LISTENER_MONITORING].priority = true;
    g->auth_cache = auth_cache_create();
    admission_init(&g->admission, g->shared->admission, g->worker);
    g->hot_sales = hot_sales_create(g);
    g->list_queue = list_queue_create(g);
    g->rejections = rejections_create(g);
    g->claims = claims_create();
    g->sale_events = sale_events_create(g);
    metrics_init(g);
    g->tracing = tracing_create(g->http.loop);
    g->http.callbacks = &callbacks;
    http_server_start(&g->http);
    waits_start(&g->waits, g->http.loop);
    log_watch_start(&g->log_watch, g->http.loop);
    sale_events_start(g->sale_events);
    list_queue_start(g->list_queue);
    g->cluster_watch = cluster_watch_create(g);
    g->order_history = order_history_create(g);
    order_history_start(g->order_history);
}

void gateway_drain(struct gateway *g)
{
    g->http.draining = true;
    order_requests_wake(g->shared->order_requests);
    sale_events_drain(g->sale_events);
    waiters_wake(&g->log_watch.waiters);
}

#define INDEX_GRACE_MS 1000 /* for a node that is about to apply the requested log index */

void gateway_end_connections(struct gateway *g)
{
    http_server_drain(&g->http);
    sale_events_drain(g->sale_events); /* one may have waited behind another answer */
    if (uv_now(g->http.loop) - g->http.drain_since_ms >= INDEX_GRACE_MS) {
        waiters_wake(&g->index_reads);
        list_queue_drain(g->list_queue);
    }
}

void gateway_close(struct gateway *g)
{
    log_watch_close(&g->log_watch);
    waits_close(&g->waits);
    list_queue_close(g->list_queue);
    sale_events_close(g->sale_events);
    order_history_close(g->order_history);
}

void gateway_free(struct gateway *g)
{
    http_server_free(&g->http);
    tls_server_close(g->http.tls);
    waits_free(&g->waits);
    hot_sales_destroy(g->hot_sales);
    list_queue_destroy(g->list_queue);
    rejections_destroy(g->rejections);
    claims_destroy(g->claims);
    sale_events_destroy(g->sale_events);
    cluster_watch_destroy(g->cluster_watch);
    order_history_destroy(g->order_history);
    auth_cache_destroy(g->auth_cache);
    admission_close(&g->admission);
    metrics_close(g);
    if (g->owns_shared) {
        shared_state_destroy(g->shared);
        g->shared = NULL;
    }
    tracing_close(g->tracing);
    jwks_free(g->tokens.jwks);
    sodium_memzero(&g->tokens, sizeof g->tokens);
    sodium_memzero(&g->payment_secrets, sizeof g->payment_secrets);
    sodium_memzero(&g->checkout, sizeof g->checkout);
}
