/* An HTTP/2 connection's whole life (gateway/http/http2*.c), in the world of http_world.h.
 *
 * Input: the four bytes of struct script, and then the frames that follow the client's preface.
 * Asserted: the gateway sends whole frames; its header blocks decode, begin with a status, and have
 * no field that HTTP/2 forbids; all exchanges end, and all memory is given back to the budget. */
#include "tests/fuzz/clients/frames.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_world.h"
#include "tests/unit/gateway/tls_client.h"

/* A size of 0 means no limit. */
struct script {
    uint8_t ends; /* odd: the client ends its side after the last byte */
    uint8_t record_size, write_size, drain_size;
};

struct caller {
    SSL *client;
    size_t record_size, received_at;
    struct str left;
    struct text sent, received, frames; /* the first two are encrypted */
    bool has_sent_preface;
};

static struct tls_server *server;

void fuzz_begin(void)
{
    tls_client_fix_random();
    http_world_begin();
    server = tls_client_open_server(fuzz_directory());
    tls_server_offer_http2(server);
}

/* ---- the client ---- */

static enum tls_result receive(struct caller *c)
{
    struct str news = {text_cstring(&c->received) + c->received_at,
                       (uint32_t)(c->received.len - c->received_at)};
    c->received_at = c->received.len;
    return tls_client_give(c->client, news, &c->frames);
}

static struct str next_read(void *ctx)
{
    struct caller *c = ctx;
    size_t size = c->record_size > 0 && c->record_size < c->left.len ? c->record_size : c->left.len;
    c->sent.len = 0;
    if (receive(c) == TLS_OK && SSL_is_init_finished(c->client)) {
        CHECK(c->has_sent_preface ||
              SSL_write(c->client, FRAMES_PREFACE, sizeof FRAMES_PREFACE - 1) > 0);
        CHECK(size == 0 || SSL_write(c->client, c->left.ptr, (int)size) > 0);
        c->has_sent_preface = true;
        c->left = (struct str){c->left.ptr + size, c->left.len - (uint32_t)size};
    }
    tls_client_take(c->client, &c->sent);
    return (struct str){text_cstring(&c->sent), (uint32_t)c->sent.len};
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct reader r = reader_init(data, size);
    struct script s;
    s.ends = reader_u8(&r);
    s.record_size = reader_u8(&r);
    s.write_size = reader_u8(&r);
    s.drain_size = reader_u8(&r);

    tls_client_fix_random();
    struct caller c = {.client = tls_client_create(TLS1_3_VERSION),
                       .record_size = s.record_size,
                       .left = fuzz_rest(&r)};
    CHECK(SSL_set_alpn_protos(c.client, (const uint8_t *)"\x02h2", 3) == 0);
    const struct http_world_input in = {
        .end = s.ends % 2 != 0,
        .write_size = s.write_size > 0 ? (size_t)s.write_size * s.write_size : SIZE_MAX,
        .drain_size = s.drain_size * (size_t)200,
        .tls = server,
        .next = next_read,
        .ctx = &c};
    http_world_run(&in, NULL, 0, &c.received);
    CHECK(receive(&c) != TLS_FAILED && c.has_sent_preface);
    frames_check(&c.frames, s.write_size > 0);
    SSL_free(c.client);
    text_close(&c.sent);
    text_close(&c.received);
    text_close(&c.frames);
}

/* ---- seeds ---- */

#define KEY   "authorization\nBearer " HTTP_WORLD_KEY_BACKEND "\n"
#define ORDER KEY "idempotency-key\nk\ncontent-type\napplication/json\n"
#define BODY  "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"lines\":[{\"sku\":\"A\",\"quantity\":2}]}"

static void add_order(struct text *t, uint8_t stream, const char *fields)
{
    frames_add_head(t, stream, "POST", "/v1/orders", fields);
    frames_add(t, NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream, STR_LITERAL(BODY));
}

/* Empties frames. */
static void seed(const char *name, struct script s, struct text *frames)
{
    struct text t = TEXT_INIT;
    text_append(&t, &s, sizeof s);
    text_append(&t, frames->data, frames->len);
    fuzz_seed(name, t.data, t.len);
    text_close(&t);
    frames->len = 0;
}

void fuzz_seeds(void)
{
    const struct str cancel = STR_LITERAL("\0\0\0\x08"), window = STR_LITERAL("\0\x10\0\0");
    struct text t = TEXT_INIT;
    add_order(&t, 1, ORDER "content-length\n65\n");
    frames_add_head(&t, 3, "HEAD", "/v1/sales/s", "");
    add_order(&t, 5, ORDER "expect\n100-continue\n");
    add_order(&t, 7, "");
    seed("orders", (struct script){.record_size = 40}, &t);

    add_order(&t, 1, ORDER);
    frames_add(&t, NGHTTP2_RST_STREAM, 0, 1, cancel);
    frames_add_head(&t, 3, "POST", "/v1/orders", ORDER);
    frames_add(&t, NGHTTP2_PING, 0, 0, STR_LITERAL("12345678"));
    seed("unfinished", (struct script){0}, &t);

    frames_add_head(&t, 1, "GET", "/openapi.json", "");
    frames_add_head(&t, 3, "GET", "/holdfast-sale.js", "accept-encoding\ngzip\n");
    frames_add(&t, NGHTTP2_WINDOW_UPDATE, 0, 0, window);
    frames_add(&t, NGHTTP2_WINDOW_UPDATE, 0, 1, window);
    frames_add(&t, NGHTTP2_GOAWAY, 0, 0, STR_LITERAL("\0\0\0\0\0\0\0\0"));
    seed("large", (struct script){.write_size = 100, .drain_size = 30}, &t);

    frames_add(&t, NGHTTP2_SETTINGS, 0, 0, STR_LITERAL("\0\x04\0\0\0\x10")); /* a small window */
    frames_add_head(&t, 1, "GET", "/v1/sales/s/events", "accept\ntext/event-stream\n");
    frames_add_head(&t, 3, "GET", "/v1/sales/s/events", "accept\ntext/event-stream\n");
    frames_add(&t, NGHTTP2_WINDOW_UPDATE, 0, 1, window);
    add_order(&t, 5, ORDER);
    frames_add(&t, NGHTTP2_RST_STREAM, 0, 3, cancel);
    seed("events", (struct script){.record_size = 90}, &t);

    for (uint8_t stream = 1; stream < 24; stream += 2) {
        frames_add_head(&t, stream, "GET", "/v1/skus/A", KEY);
    }
    seed("too-many", (struct script){.ends = 1, .write_size = 8}, &t);
    text_close(&t);
}
