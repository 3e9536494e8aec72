/* Owns: the turns of the loop for all connections: reading and writing after I/O, time limits by a
 * tick, the end. What happens on one connection: connection.c. */
#include "gateway/http/http_server.h"

#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "gateway/http/connection.h"
#include "gateway/http/peers.h"
#include "gateway/http/socket_batch.h"

#define FLUSH_CONNECTIONS 8u /* with answers: not left until the turn of the loop ends */

const char *http_end_name(enum http_end why)
{
    static const char *const names[HTTP_ENDS] = {
        "caller",  "lost",     "answered",     "idle",    "unread", "displaced",
        "no_room", "stopping", "proxy_header", "buffers", "tls",    "http2"};
    return names[why];
}

static void renew_date(struct http_server *s)
{
    time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm tm;
    gmtime_r(&now, &tm);
    s->date_size = strftime(s->date, sizeof s->date, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &tm);
}

static void tick_cb(uv_timer_t *timer)
{
    struct http_server *s = timer->data;
    uint64_t now = uv_hrtime();
    s->loop_lag_ns = now > s->tick_due_ns ? now - s->tick_due_ns : 0;
    s->tick_due_ns = now + HTTP_TICK_MS * 1000000ull;
    renew_date(s);
    connections_tick(s);
    if (s->tls != NULL) {
        tls_server_tick(s->tls, now / 1000000);
    }
}

/* Requests come first. Handshakes then get as much time as the requests took, and at least one turn,
 * so that neither can starve the other. */
static void check_cb(uv_check_t *handle)
{
    struct http_server *s = handle->data;
    uint64_t began_ns = s->tls != NULL ? uv_hrtime() : 0;
    connections_receive(s);
    connections_flush(s);
    if (http_server_handshakes_waiting(s) > 0) {
        uint64_t now_ns = uv_hrtime();
        connections_shake_hands(s, now_ns + (now_ns - began_ns));
    }
}

static void no_sleep_cb(uv_timer_t *timer)
{
    (void)timer;
}

static void prepare_cb(uv_prepare_t *handle)
{
    struct http_server *s = handle->data;
    connections_flush(s);
    if (http_server_handshakes_waiting(s) > 0) {
        CHECK(uv_timer_start(&s->no_sleep, no_sleep_cb, 0, 0) == 0);
    }
}

void http_server_start(struct http_server *s)
{
    if (s->sockets == nullptr) { /* A worker creates it before it enters its sandbox. */
        s->sockets = socket_batch_create();
    }
    s->peers = peers_create(s->limits.connections_max + HTTP_RESERVE_MAX + 1);
    s->tick_due_ns = uv_hrtime() + HTTP_TICK_MS * 1000000ull;
    renew_date(s);
    handshakes_init(&s->handshakes);
    handshakes_init(&s->priority_handshakes);
    out_init(&s->decrypted, s->tls_memory[0], sizeof s->tls_memory[0]);
    out_init(&s->encrypted, s->tls_memory[1], sizeof s->tls_memory[1]);
    CHECK(uv_timer_init(s->loop, &s->no_sleep) == 0);
    CHECK(uv_check_init(s->loop, &s->check) == 0);
    CHECK(uv_prepare_init(s->loop, &s->prepare) == 0);
    CHECK(uv_timer_init(s->loop, &s->tick) == 0);
    s->check.data = s->prepare.data = s->tick.data = s;
    CHECK(uv_check_start(&s->check, check_cb) == 0);
    CHECK(uv_prepare_start(&s->prepare, prepare_cb) == 0);
    CHECK(uv_timer_start(&s->tick, tick_cb, HTTP_TICK_MS, HTTP_TICK_MS) == 0);
}

void http_server_flush(struct http_server *s)
{
    if (s->dirty_count >= FLUSH_CONNECTIONS) {
        connections_flush(s);
    }
}

void http_server_drain(struct http_server *s)
{
    connections_drain(s);
}

void http_server_close(struct http_server *s)
{
    connections_flush(s);
    connections_close(s);
    uv_close((uv_handle_t *)&s->check, NULL);
    uv_close((uv_handle_t *)&s->prepare, NULL);
    uv_close((uv_handle_t *)&s->tick, NULL);
    uv_close((uv_handle_t *)&s->no_sleep, NULL);
}

void http_server_free(struct http_server *s)
{
    CHECK(s->connections_count == 0 && s->requests_count == 0);
    http_exchange_pool_close(s);
    out_close(&s->decrypted);
    out_close(&s->encrypted);
    peers_destroy(s->peers);
    socket_batch_destroy(s->sockets);
    s->sockets = nullptr;
}
