/* A TLS connection's whole life (gateway/http/connection_tls.c, connection_write.c, gateway/tls/),
 * with a real OpenSSL client, in the world of http_world.h.
 *
 * Input: the seven bytes of struct script, its garbage, and then what the client sends as data.
 * Asserted: the decrypted responses equal those of a plain connection, however the data is divided
 * into records, the records into reads, and the responses into writes. After garbage they may end
 * early. Nothing but a refusal is sent unencrypted, and all memory is given back to the budget. */
#include <stdio.h>

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_world.h"
#include "tests/unit/gateway/tls_client.h"

#define KEY_UPDATES_MAX 8 /* far from a flood */

enum {
    OLD_VERSION = 1, /* TLS 1.2 */
    END = 2,         /* the client ends its side after the last byte */
    NOTIFY = 4,      /* with END: it sends close_notify first */
    KEY_UPDATES = 8, /* before its first records */
    EAGER = 16,      /* its data may share a read with the end of its handshake */
    RETRY = 32,      /* the server must ask for another key share */
};

/* A size of 0 means no limit. */
struct script {
    uint8_t flags;
    uint8_t record_size, read_size, write_size, drain_size;
    uint8_t garbage_step; /* counts the flights of the handshake, and then the records */
    struct str garbage;   /* a byte has its size. After the handshake, nothing follows it. */
    struct str data;
};

struct caller {
    const struct script *script;
    SSL *client;
    enum tls_result result;
    struct text sent, received, responses;  /* the first two are encrypted */
    size_t sent_at, received_at, data_size; /* how far each has been passed on */
    unsigned step;
    bool established, spoiled, done;
};

static struct tls_server *server;

void fuzz_begin(void)
{
    tls_client_fix_random();
    http_world_begin();
    server = tls_client_open_server(fuzz_directory());
}

/* ---- the client ---- */

static void receive(struct caller *c)
{
    struct str news = {text_cstring(&c->received) + c->received_at,
                       (uint32_t)(c->received.len - c->received_at)};
    c->received_at = c->received.len;
    if (c->result == TLS_OK) {
        c->result = tls_client_give(c->client, news, &c->responses);
    }
}

/* Returns whether this step has garbage. */
static bool begin_step(struct caller *c)
{
    bool has_garbage = c->step++ == c->script->garbage_step && c->script->garbage.len > 0;
    if (has_garbage) {
        text_append_str(&c->sent, c->script->garbage);
        c->spoiled = true;
    }
    return has_garbage;
}

static void send_data(struct caller *c)
{
    const struct script *s = c->script;
    c->done = true;
    for (unsigned records = 0; !begin_step(c); records++) {
        size_t size = s->data.len - c->data_size, written;
        if (size == 0) {
            CHECK((s->flags & (END | NOTIFY)) != (END | NOTIFY) || SSL_shutdown(c->client) == 0);
            tls_client_take(c->client, &c->sent);
            return;
        }
        if ((s->flags & (OLD_VERSION | KEY_UPDATES)) == KEY_UPDATES && records < KEY_UPDATES_MAX) {
            CHECK(SSL_key_update(c->client, SSL_KEY_UPDATE_REQUESTED) == 1);
        }
        size = s->record_size > 0 && s->record_size < size ? s->record_size : size;
        CHECK(SSL_write_ex(c->client, s->data.ptr + c->data_size, size, &written) == 1);
        c->data_size += size;
        tls_client_take(c->client, &c->sent);
    }
}

/* Everything that the client can send before it needs a reply. */
static void send_more(struct caller *c)
{
    receive(c);
    bool has_flight = BIO_pending(SSL_get_wbio(c->client)) > 0;
    if (has_flight) {
        (void)begin_step(c);
        tls_client_take(c->client, &c->sent);
    }
    c->established = c->result == TLS_OK && SSL_is_init_finished(c->client);
    if (c->established && (!has_flight || (c->script->flags & EAGER) != 0)) {
        send_data(c);
    }
}

static struct str next_read(void *ctx)
{
    struct caller *c = ctx;
    if (c->sent_at == c->sent.len && !c->done) {
        send_more(c);
    }
    size_t size = c->sent.len - c->sent_at, most = c->script->read_size;
    struct str piece = {text_cstring(&c->sent) + c->sent_at,
                        (uint32_t)(most > 0 && most < size ? most : size)};
    c->sent_at += piece.len;
    return piece;
}

/* ---- the comparison ---- */

static void check_nothing_is_readable(const struct text *wire)
{
    struct str left = {text_cstring(wire), (uint32_t)wire->len};
    struct http_answer answer;
    if (left.ptr[0] == 'H') {
        CHECK(http_answer_next(&left, &answer) && answer.status == 400);
        CHECK(left.len == 0 && http_world_commands + http_world_reads == 0);
    }
    CHECK(memmem(left.ptr, left.len, "HTTP/1.1 ", 9) == NULL);
}

static void compare_with_plain(struct caller *c, bool end)
{
    struct text plain = TEXT_INIT, *got = &c->responses;
    struct str data = {c->script->data.ptr, (uint32_t)c->data_size};
    uint32_t commands = http_world_commands;
    http_world_run(&(struct http_world_input){.end = end, .write_size = SIZE_MAX}, data.ptr,
                   data.len, &plain);
    CHECK(c->spoiled ? commands <= http_world_commands : commands == http_world_commands);
    while (c->spoiled && got->len > 0 && got->data[got->len - 1] != '\n') {
        got->len--; /* a field that was cut off cannot be masked */
    }
    http_answers_mask(&plain);
    http_answers_mask(got);
    bool same = (c->spoiled ? got->len <= plain.len : got->len == plain.len) &&
                memcmp(text_cstring(got), text_cstring(&plain), got->len) == 0;
    if (!same && http_world_is_repeatable(data)) {
        fprintf(stderr, "plain:\n%s\ndecrypted:\n%s\n", text_cstring(&plain), text_cstring(got));
        CHECK_UNREACHABLE();
    }
    text_close(&plain);
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct reader r = reader_init(data, size);
    struct script s;
    s.flags = reader_u8(&r);
    s.record_size = reader_u8(&r);
    s.read_size = reader_u8(&r);
    s.write_size = reader_u8(&r);
    s.drain_size = reader_u8(&r);
    s.garbage_step = reader_u8(&r);
    s.garbage = fuzz_str(&r, reader_u8(&r));
    s.data = fuzz_rest(&r);

    tls_client_fix_random();
    int version = (s.flags & OLD_VERSION) != 0 ? TLS1_2_VERSION : TLS1_3_VERSION;
    struct caller c = {.script = &s, .client = tls_client_create(version)};
    CHECK((s.flags & RETRY) == 0 || SSL_set1_groups_list(c.client, "P-521:P-256") == 1);
    struct http_world_input in = {
        .end = (s.flags & END) != 0,
        .write_size = s.write_size > 0 ? (size_t)s.write_size * s.write_size : SIZE_MAX,
        .drain_size = s.drain_size * (size_t)200,
        .tls = server,
        .next = next_read,
        .ctx = &c};
    http_world_run(&in, NULL, 0, &c.received);
    receive(&c);
    CHECK(c.spoiled || (c.established && c.result != TLS_FAILED));
    check_nothing_is_readable(&c.received);
    compare_with_plain(&c, in.end);
    SSL_free(c.client);
    text_close(&c.sent);
    text_close(&c.received);
    text_close(&c.responses);
}

/* ---- seeds ---- */

#define GET(path) "GET " path " HTTP/1.1\r\nHost: h\r\n\r\n"
#define ORDER                                                                                      \
    "POST /v1/orders HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer " HTTP_WORLD_KEY_BACKEND "\r\n"  \
    "Idempotency-Key: k\r\nContent-Type: application/json\r\nContent-Length: 65\r\n\r\n"           \
    "{\"sale_id\":\"s\",\"user_id\":\"u2\",\"lines\":[{\"sku\":\"A\",\"quantity\":2}]}"
#define LAST "GET /version HTTP/1.0\r\n\r\n"

static void seed(const char *name, struct script s, const char *data)
{
    struct text t = TEXT_INIT;
    const uint8_t head[] = {s.flags,      s.record_size,  s.read_size,           s.write_size,
                            s.drain_size, s.garbage_step, (uint8_t)s.garbage.len};
    text_append(&t, head, sizeof head);
    text_append(&t, s.garbage.len > 0 ? s.garbage.ptr : "", s.garbage.len);
    text_append_str(&t, str_from(data));
    fuzz_seed(name, t.data, t.len);
    text_close(&t);
}

static void seed_garbage(const char *name, uint8_t step, struct str garbage)
{
    struct script s = {
        .record_size = 60, .read_size = 80, .garbage_step = step, .garbage = garbage};
    seed(name, s, GET("/livez") ORDER);
}

void fuzz_seeds(void)
{
    const char *mixed = ORDER GET("/livez") GET("/v1/sales/s") ORDER GET("/nothing");
    const char *large = GET("/livez") GET("/openapi.json") ORDER LAST;
    seed("order", (struct script){.flags = END | NOTIFY | EAGER}, ORDER);
    seed("bytes", (struct script){.flags = OLD_VERSION | END, .record_size = 1, .read_size = 1},
         ORDER);
    seed("key-updates", (struct script){.flags = KEY_UPDATES, .record_size = 50, .read_size = 99},
         mixed);
    seed("short-writes", (struct script){.flags = END, .write_size = 3, .drain_size = 1}, mixed);
    seed("last", (struct script){.flags = OLD_VERSION, .write_size = 10}, GET("/livez") LAST ORDER);
    seed("large", (struct script){.write_size = 150, .drain_size = 30}, large);
    seed("half", (struct script){.flags = END | NOTIFY | RETRY},
         GET("/livez") "GET /v1/sales/s HT");
    seed("stream", (struct script){.write_size = 5},
         "GET /v1/sales/s/events HTTP/1.1\r\nHost: h\r\nAccept: text/event-stream\r\n\r\n");
    seed("expect", (struct script){.record_size = 20, .read_size = 42, .write_size = 2},
         "POST /v1/leases HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer " HTTP_WORLD_KEY_BACKEND
         "\r\nExpect: 100-continue\r\nIdempotency-Key: y\r\nContent-Type: application/json\r\n"
         "Content-Length: 38\r\n\r\n{\"name\":\"n\",\"owner\":\"o\",\"ttl_ms\":5000}");
    seed_garbage("plain-http", 0, STR_LITERAL(GET("/v1/sales/s")));
    seed_garbage("garbage-first", 0, STR_LITERAL("\x16\x03\x01\x00\x04\x01\x00\x00\x00"));
    seed_garbage("garbage-in-handshake", 1, STR_LITERAL("\x15\x03\x03\x00\x02\x01\x00"));
    seed_garbage("garbage-record", 4,
                 STR_LITERAL("\x17\x03\x03\x00\x14"
                             "01234567890123456789"));
    seed_garbage("incomplete-record", 4,
                 STR_LITERAL("\x17\x03\x03\x40\x00"
                             "0123"));
}
