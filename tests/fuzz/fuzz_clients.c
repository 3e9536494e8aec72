/* Several clients that compete for the connections, requests and memory of one gateway (gateway/http/), in the world of
 * http_world.h. They use HTTP, HTTPS and HTTP/2, send and read slowly, disappear, and meet a slow cluster or a shutdown.
 *
 * Input: a script, which clients/script.h defines. The seeds are in clients/seeds.c.
 * Asserted after every step: the gateway is within its three limits, and the budget is the sum of its charges. At the end: timeouts
 * close every connection but event streams, a shutdown closes those, responses are well-formed, and nothing is left over. */
#include "gateway/api/gateway.h"
#include "gateway/http/connection.h"
#include "tests/fuzz/clients/frames.h"
#include "tests/fuzz/clients/script.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_world.h"

#define VISITORS      8
#define STEPS_MAX     128 /* including repetitions */
#define ENDING_MAX_MS 3600000

#define ORDER "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}"

static const struct visitor_request requests[REQUESTS] = {
    [GET_LIVENESS] = {.method = "GET", .path = "/livez"},
    [HEAD_SALE] = {.method = "HEAD", .path = "/v1/sales/s"},
    [GET_SKU] = {.method = "GET", .path = "/v1/skus/A", .key = HTTP_WORLD_KEY_VIEWER},
    [GET_EVENTS] = {.method = "GET", .path = "/v1/sales/s/events"},
    [GET_LARGE] = {.method = "GET", .path = "/holdfast-sale.js"},
    [GET_HUGE] = {.method = "GET", .path = "/openapi.json"},
    [POST_ORDER] = {.method = "POST",
                    .path = "/v1/orders",
                    .key = HTTP_WORLD_KEY_BACKEND,
                    .body = ORDER},
    [POST_ORDER_AFTER_CONTINUE] = {.method = "POST",
                                   .path = "/v1/orders",
                                   .key = HTTP_WORLD_KEY_BACKEND,
                                   .body = ORDER,
                                   .expects_continue = true},
    [POST_ANONYMOUS] = {.method = "POST",
                        .path = "/v1/orders",
                        .body = ORDER,
                        .expects_continue = true},
    [POST_PAYMENT] = {.method = "POST", .path = "/v1/payments/events", .body = "{}"},
    [POST_BATCH] = {.method = "POST",
                    .path = "/v1/sales/s/eligibilities/batch",
                    .key = HTTP_WORLD_KEY_BACKEND,
                    .body = "{\"user_ids\":[\"u3\",\"u4\"]}"},
};

/* The addresses are only labels: memory_uv.h opens no socket. */
static const struct {
    const char *address;
    enum listener_kind listener;
} origins[ORIGINS] = {
    [ANN] = {.address = "192.0.2.1"},
    [BOB] = {.address = "192.0.2.2"},
    [CY] = {.address = "2001:db8::1"},
    [CY_AGAIN] = {.address = "2001:db8::2"},
    [TRUSTED_PROXY] = {.address = "198.51.100.1"},
    [HEADER_PROXY] = {.address = "198.51.100.2"},
    [SILENT_PROXY] = {.address = "198.51.100.2"},
    [OPERATOR] = {.address = "127.0.0.1", .listener = LISTENER_ADMIN},
    [REDIRECTED] = {.address = "192.0.2.1", .listener = LISTENER_REDIRECT},
};

struct run {
    struct gateway *gateway;
    struct reader in;
    struct visitor visitors[VISITORS];
    unsigned steps;
    unsigned together;          /* steps that still happen before the gateway runs */
    unsigned admin_connections; /* so far; each may have raised the number beyond connections-max */
};

static struct tls_server *server;

void fuzz_begin(void)
{
    tls_client_fix_random();
    http_world_begin();
    server = tls_client_open_server(fuzz_directory());
    tls_server_offer_http2(server);
    struct gateway *g = http_world_open();
    g->client_field = FIELD_X_FORWARDED_FOR;
    CHECK(networks_add(&g->trusted_proxies, origins[TRUSTED_PROXY].address));
    CHECK(networks_add(&g->header_proxies, origins[HEADER_PROXY].address));
    http_world_close();
}

static void check_limits(const struct run *r)
{
    const struct http_server *s = &r->gateway->http;
    uint64_t charges = s->bodies_size, connected = 0;
    for (const struct connection *c = s->connections; c != NULL; c = c->next) {
        charges += c->charge;
    }
    for (size_t i = 0; i < VISITORS; i++) {
        connected += r->visitors[i].peer.tcp != NULL;
    }
    CHECK(charges == s->buffered_size);
    CHECK(charges <= s->limits.buffers_max);
    CHECK(s->bodies_size <= s->limits.buffers_max / 2);
    CHECK(connected == s->connections_count);
    CHECK(connected <= s->limits.connections_max + r->admin_connections);
    CHECK(s->requests_count <= s->limits.requests_max);
}

static bool transfer(struct run *r)
{
    bool has_sent = false;
    for (size_t i = 0; i < VISITORS; i++) {
        has_sent = visitor_transfer(&r->visitors[i]) || has_sent;
    }
    return has_sent;
}

static void settle(struct run *r)
{
    (void)transfer(r);
    do {
        http_world_settle();
        check_limits(r);
    } while (transfer(r));
}

static void pass_time(struct run *r, uint64_t duration_ms)
{
    memory_uv_now_ms += duration_ms;
    if (r->gateway->http.draining) {
        gateway_end_connections(r->gateway);
    }
    settle(r);
}

static void connect_visitor(struct run *r, struct visitor *v, uint8_t value)
{
    static const char header[] = "PROXY TCP4 192.0.2.1 198.51.100.9 1 443\r\n";
    unsigned origin = value / VISITOR_PROTOCOLS % ORIGINS;
    struct listener *l = &r->gateway->listeners[origins[origin].listener];
    enum visitor_protocol protocol = (enum visitor_protocol)(value % VISITOR_PROTOCOLS);
    if (r->gateway->http.tls == NULL || l->plain) {
        protocol = VISITOR_HTTP;
    }
    visitor_finish(v);
    visitor_connect(v, l, origins[origin].address, protocol);
    r->admin_connections += origin == OPERATOR;
    if (origin == HEADER_PROXY && v->peer.tcp != NULL) {
        memory_uv_give(v->peer.tcp, header, sizeof header - 1);
    }
}

static void run_http2_step(struct visitor *v, struct step s)
{
    if (s.action == INITIAL_WINDOW) {
        const char setting[] = {0, NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 0, 0, 0, (char)s.value};
        frames_add(&v->unsent, NGHTTP2_SETTINGS, 0, 0, (struct str){setting, sizeof setting});
    } else if (s.action == OPEN_WINDOW) {
        const struct str increment = {(const char[]){0, (char)s.value, 0, 0}, 4};
        frames_add(&v->unsent, NGHTTP2_WINDOW_UPDATE, 0, 0, increment);
        frames_add(&v->unsent, NGHTTP2_WINDOW_UPDATE, 0, v->stream, increment);
    } else if (s.action == CANCEL) {
        uint16_t stream = (uint16_t)(v->stream - 2 * s.value);
        frames_add(&v->unsent, NGHTTP2_RST_STREAM, 0, stream, STR_LITERAL("\0\0\0\x08"));
    } else if (s.action == PING) {
        for (unsigned i = 0; i < 8U * s.value; i++) {
            frames_add(&v->unsent, NGHTTP2_PING, 0, 0, STR_LITERAL("12345678"));
        }
    }
}

static void run_visitor_step(struct run *r, struct visitor *v, struct step s, struct str bytes)
{
    switch (s.action) {
    case REQUEST:
        visitor_add_request(v, &requests[s.value % REQUESTS], r->steps);
        break;
    case SEND:
        text_append_str(&v->unsent, bytes);
        break;
    case PAD_HEAD:
        v->head_padding = s.value * (size_t)48;
        break;
    case PAD_BODY:
        v->body_padding = s.value * (size_t)300;
        break;
    case FORWARD_FOR:
        v->forwarded_for = s.value;
        break;
    case WITHHOLD:
        v->withheld_size = s.value;
        break;
    case READ_SOME:
        v->peer.window = (size_t)s.value * s.value;
        break;
    case READ_ALL:
        v->peer.window = SIZE_MAX;
        break;
    case END:
        (void)visitor_transfer(v);
        memory_uv_give(v->peer.tcp, NULL, 0);
        v->has_ended = true;
        break;
    case RESET:
        v->peer.is_reset = true;
        break;
    default:
        if (v->protocol == VISITOR_HTTP2) {
            run_http2_step(v, s);
        }
    }
}

static void run_step(struct run *r, struct step s, struct str bytes)
{
    struct visitor *v = &r->visitors[s.visitor];
    if (s.action == WAIT) {
        pass_time(r, (uint64_t)s.value * HTTP_TICK_MS);
    } else if (s.action == DELAY_REPLIES) {
        http_world_delays_replies = s.value % 2 != 0;
    } else if (s.action == TOGETHER) {
        r->together = s.value;
    } else if (s.action == DRAIN) {
        gateway_drain(r->gateway);
    } else if (v->peer.tcp != NULL) {
        run_visitor_step(r, v, s, bytes);
    } else if (s.action == CONNECT) {
        connect_visitor(r, v, s.value);
    }
    r->steps++;
    if (r->together > 0) {
        r->together--;
    } else {
        settle(r);
    }
}

static void run_steps(struct run *r)
{
    for (unsigned times = 1; !fuzz_done(&r->in);) {
        struct step s;
        s.action = (uint8_t)fuzz_below(&r->in, ACTIONS);
        s.visitor = (uint8_t)fuzz_below(&r->in, VISITORS);
        s.value = reader_u8(&r->in);
        if (s.action == REPEAT) {
            times = s.value;
            continue;
        }
        struct str bytes = fuzz_str(&r->in, s.action == SEND ? s.value : 0);
        for (; times > 0 && r->steps < STEPS_MAX; times--) {
            run_step(r, s, bytes);
        }
        times = 1;
    }
}

/* Event streams have no timeout, and end only with a shutdown. */
static bool has_work(const struct http_server *s)
{
    for (const struct connection *c = s->connections; c != NULL; c = c->next) {
        if (s->draining || c->waiting != WAIT_EVENTS) {
            return true;
        }
    }
    return s->requests_count > 0;
}

static void await_timeouts(struct run *r)
{
    const uint64_t step_ms = 2500;
    for (uint64_t waited_ms = 0; has_work(&r->gateway->http); waited_ms += step_ms) {
        CHECK(waited_ms < ENDING_MAX_MS);
        pass_time(r, step_ms);
    }
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct run r = {.gateway = http_world_open(), .in = reader_init(data, size)};
    struct http_server *s = &r.gateway->http;
    struct setup setup;
    setup.serves_https = reader_u8(&r.in);
    setup.buffers_16_kb = reader_u8(&r.in);
    setup.requests_max = reader_u8(&r.in);
    s->tls = setup.serves_https % 2 != 0 ? server : NULL;
    s->limits.buffers_max = setup.buffers_16_kb > 0 ? setup.buffers_16_kb * 16384U : 64U << 20;
    s->limits.requests_max = setup.requests_max > 0 ? setup.requests_max : 32;
    tls_client_fix_random();

    run_steps(&r);
    http_world_delays_replies = false;
    settle(&r);
    await_timeouts(&r);
    gateway_drain(r.gateway);
    await_timeouts(&r);
    settle(&r);
    for (size_t i = 0; i < VISITORS; i++) {
        visitor_finish(&r.visitors[i]);
    }
    http_world_close();
}
