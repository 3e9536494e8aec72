/* Owns: the gateway's start and end, the state machine behind it, reading of answers. */
#include "tests/fuzz/http_world.h"

#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "gateway/api/gateway.h"
#include "gateway/api/monitor/board.h"
#include "gateway/api/monitor/order_history.h"
#include "gateway/api/sales/crowd.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/list_queue.h"
#include "gateway/api/sales/rejections.h"
#include "gateway/api/sales/sale_events.h"
#include "gateway/api/upstream/claims.h"
#include "gateway/api/upstream/cluster_watch.h"
#include "gateway/http/connection.h"
#include "gateway/http/socket_batch.h"
#include "gateway/pages/server/pages.h"
#include "net/client/client_shared.h"
#include "proto/format.h"
#include "proto/node/arena.h"
#include "proto/record/order_id.h"
#include "server/group/reads/views.h"
#include "tests/fuzz/commands.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/memory_uv.h"
#include "tests/unit/engine/apply.h"

#define TURNS_MAX 100000 /* of one connection: beyond it nothing ends */

uint32_t http_world_commands, http_world_reads;
bool http_world_delays_replies;

static struct gateway gateway;
static uv_loop_t loop; /* a name only: memory_uv.c has none */
static struct engine *engine;
static uint64_t engine_at;
static struct arena arena;
static char order_text[ORDER_ID_TEXT_SIZE], user_token[512];

/* Wall time stands still: ld's --wrap gives the gateway this one. */
int64_t __wrap_clock_wall_ms(void);
int64_t __wrap_clock_wall_ms(void)
{
    return HTTP_WORLD_TIME_MS;
}

/* ---- sockets: instead of gateway/http/socket_batch.c ---- */

struct socket_batch *socket_batch_create(void)
{
    return NULL;
}

void socket_batch_destroy(struct socket_batch *b)
{
    (void)b;
}

void socket_batch_run(struct socket_batch *b, struct socket_call *calls, unsigned count)
{
    (void)b;
    for (unsigned i = 0; i < count; i++) {
        struct socket_call *c = &calls[i];
        uv_buf_t buffer = uv_buf_init(c->data, (unsigned)c->size);
        c->result = c->send ? uv_try_write((uv_stream_t *)c->socket, &buffer, 1)
                            : memory_uv_receive(c->socket, c->data, c->size);
    }
}

/* ---- the state machine ---- */

static struct reply apply(const void *command, size_t size)
{
    return apply_encoded(engine, ++engine_at, HTTP_WORLD_TIME_MS, command, size);
}

static struct reply apply_example(const struct command *c)
{
    return apply_command(engine, ++engine_at, HTTP_WORLD_TIME_MS, c);
}

/* Only when somebody asks: most inputs never get so far. */
static void need_engine(void)
{
    struct command c;
    if (engine != NULL) {
        return;
    }
    engine = engine_create();
    engine_at = 0;
    for (unsigned i = 0; i < 7; i++) { /* limits, SKUs, stock, sale, right, order */
        CHECK(commands_example(i, &c));
        if (c.kind == COMMAND_SALE_PUT) {
            c.sale_put.opens_ms = HTTP_WORLD_TIME_MS - 1000;
            c.sale_put.closes_ms = HTTP_WORLD_TIME_MS + 1000000;
        }
        struct reply r = apply_example(&c);
        CHECK(r.result == RESULT_OK);
        if (r.order != 0) {
            order_id_format(r.order, order_text);
        }
    }
    CHECK(commands_example(12, &c)); /* lease */
    c.lease.ttl_ms = 100000;
    CHECK(apply_example(&c).result == RESULT_OK);
    CHECK(commands_example(15, &c)); /* denial */
    c.deny.user = STR_LITERAL("u9");
    c.deny.until_ms = 0;
    CHECK(apply_example(&c).result == RESULT_OK);
    c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {.format = FORMAT_NEWEST}};
    CHECK(apply_example(&c).result == RESULT_OK);
}

/* ---- in place of net/client/client.c ---- */

#define PENDING_MAX 256
#define NODE_ID     1

static struct pending {
    struct client_submit *submit;
    struct client_call *call;
    struct reply reply;
    Holdfast__Response *response;
} pending[PENDING_MAX];
static size_t pending_count;

enum client_outcome client_submit(struct client *c, struct client_submit *req, const void *command,
                                  size_t size, uint64_t deadline_ms, client_submit_cb cb)
{
    struct command decoded;
    (void)c;
    CHECK(size <= COMMAND_SIZE_MAX && command_decode(&decoded, command, size) == 0);
    CHECK(decoded.scope.len > 0 || decoded.kind == COMMAND_NOTE); /* A note has no key. */
    CHECK(deadline_ms >= memory_uv_now_ms);
    http_world_commands++;
    if (pending_count == PENDING_MAX) {
        req->retry_after_ms = 10;
        return CLIENT_QUEUE_FULL;
    }
    need_engine();
    req->cb = cb;
    pending[pending_count++] = (struct pending){.submit = req, .reply = apply(command, size)};
    return CLIENT_OK;
}

/* Questions that the state machine cannot answer without its node or PostgreSQL. */
static bool needs_node(const Holdfast__Request *request)
{
    switch ((int)request->body_case) {
    case HOLDFAST__REQUEST__BODY_NODE_STATUS:
    case HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY:
    case HOLDFAST__REQUEST__BODY_LIST_STOCK_CHANGES:
    case HOLDFAST__REQUEST__BODY_LIST_SALE_CHANGES:
    case HOLDFAST__REQUEST__BODY_LIST_MISSING:
    case HOLDFAST__REQUEST__BODY_LIST_DRAW:
    case HOLDFAST__REQUEST__BODY_LIST_SINKS:
        return true;
    default:
        return false;
    }
}

enum client_outcome client_call(struct client *c, struct client_call *req,
                                const Holdfast__Request *request, uint64_t target,
                                uint64_t deadline_ms, client_call_cb cb)
{
    (void)c;
    CHECK(target == CLIENT_TARGET_LEADER || target == CLIENT_TARGET_ANY ||
          target == CLIENT_TARGET_OLDER ||
          (target == NODE_ID && request->body_case == HOLDFAST__REQUEST__BODY_NODE_STATUS));
    CHECK(deadline_ms >= memory_uv_now_ms);
    CHECK(holdfast__request__get_packed_size(request) < COMMAND_SIZE_MAX);
    http_world_reads++;
    if (pending_count == PENDING_MAX) {
        return CLIENT_QUEUE_FULL;
    }
    need_engine();
    Holdfast__Response *response = arena_alloc(&arena, sizeof *response);
    holdfast__response__init(response);
    if (request->min_index > engine_index(engine) || needs_node(request)) {
        response->status = HOLDFAST__STATUS__STATUS_TIMEOUT;
    } else {
        CHECK(views_answer(engine, request, response, &arena));
    }
    /* What a real one has passed through. */
    size_t size = holdfast__response__get_packed_size(response);
    uint8_t *packed = arena_alloc(&arena, size + 1);
    CHECK(holdfast__response__pack(response, packed) == size);
    response = holdfast__response__unpack(&arena.allocator, size, packed);
    CHECK(response != NULL);
    req->cb = cb;
    pending[pending_count++] = (struct pending){.call = req, .response = response};
    return CLIENT_OK;
}

void client_call_cancel(struct client *c, struct client_call *req)
{
    (void)c;
    size_t i = 0;
    while (i < pending_count && pending[i].call != req) {
        i++;
    }
    CHECK(i < pending_count);
    pending[i] = pending[--pending_count];
}

void client_get_info(const struct client *c, struct client_info *info)
{
    (void)c;
    *info = (struct client_info){.leader_id = NODE_ID, .term = 1, .nodes_count = 1};
    info->nodes[0] = (struct client_node_info){.id = NODE_ID, .connected = true, .ready = true};
}

static uint64_t shown_index;

void client_show_index(struct client *c, uint64_t index)
{
    (void)c;
    shown_index = index > shown_index ? index : shown_index;
}

uint64_t client_shown_index(const struct client *c)
{
    (void)c;
    return shown_index;
}

uint64_t client_cluster_tag(const struct client *c)
{
    (void)c;
    return 1;
}

const char *client_revoked(const struct client *c)
{
    (void)c;
    return NULL;
}

bool client_cluster_is_replaced(const struct client *c)
{
    (void)c;
    return false;
}

uint32_t client_format(const struct client *c)
{
    (void)c;
    return FORMAT_NEWEST;
}

int64_t client_time_ms(struct client *c)
{
    (void)c;
    return HTTP_WORLD_TIME_MS;
}

/* Answers everything that was asked before now. */
static bool answer_pending(void)
{
    size_t count = pending_count;
    struct pending now[PENDING_MAX];
    memcpy(now, pending, count * sizeof now[0]);
    pending_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (now[i].submit != NULL) {
            now[i].submit->cb(now[i].submit, CLIENT_OK, &now[i].reply);
        } else {
            now[i].call->cb(now[i].call, CLIENT_OK, now[i].response);
        }
    }
    return count > 0;
}

/* ---- start ---- */

static void add_key(const char *name, enum role role, const char *key)
{
    struct api_key *k = &gateway.keys.keys[gateway.keys.count++];
    str_copy(k->name, sizeof k->name, str_from(name));
    k->role = role;
    crypto_hash_sha256(k->digest, (const uint8_t *)key, strlen(key));
}

static int by_digest(const void *a, const void *b)
{
    return memcmp(((const struct api_key *)a)->digest, ((const struct api_key *)b)->digest, 32);
}

static void base64(char *out, size_t size, const void *data, size_t data_size)
{
    sodium_bin2base64(out, size, data, data_size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static void make_user_token(void)
{
    static const char head[] = "{\"alg\":\"HS256\"}",
                      claims[] = "{\"sub\":\"u1\",\"exp\":253402300799}";
    char a[64], b[128], c[64], part[256];
    uint8_t mac[32];
    crypto_auth_hmacsha256_state s;
    base64(a, sizeof a, head, sizeof head - 1);
    base64(b, sizeof b, claims, sizeof claims - 1);
    int n = snprintf(part, sizeof part, "%s.%s", a, b);
    CHECK(n > 0 && (size_t)n < sizeof part);
    crypto_auth_hmacsha256_init(&s, gateway.tokens.secrets[0].bytes,
                                gateway.tokens.secrets[0].size);
    crypto_auth_hmacsha256_update(&s, (const uint8_t *)part, (unsigned long long)n);
    crypto_auth_hmacsha256_final(&s, mac);
    base64(c, sizeof c, mac, sizeof mac);
    snprintf(user_token, sizeof user_token, "%s.%s", part, c);
}

/* Whatever can be done now. */
static void settle(struct gateway *g)
{
    unsigned turns = 0;
    for (bool any = true; any;) {
        any = !http_world_delays_replies && answer_pending();
        connections_flush(&g->http);
        any = memory_uv_turn() || any;
        connections_flush(&g->http);
        any = (!http_world_delays_replies && pending_count > 0) || any;
        CHECK(++turns < TURNS_MAX);
    }
}

/* As at the end of the process, but only what a start makes anew is freed. */
static void end_handles(struct gateway *g)
{
    gateway_close(g);
    http_server_close(&g->http);
    settle(g);
    http_server_free(&g->http);
    memory_uv_reset();
}

void http_world_begin(void)
{
    struct gateway *g = &gateway;
    g->http.loop = &loop;
    g->http.limits = (struct http_limits){.connections_max = 4,
                                          .requests_max = 32,
                                          .pipeline_max = 8,
                                          .buffers_max = 64 << 20,
                                          .head_timeout_ms = 10000,
                                          .body_timeout_ms = 10000,
                                          .idle_timeout_ms = 75000,
                                          .write_timeout_ms = 10000};
    g->admission.places = 28;
    g->wait_ms = 5000;
    g->wait_max_ms = 60000;
    add_key("ops", ROLE_ADMIN, HTTP_WORLD_KEY_ADMIN);
    add_key("shop", ROLE_BACKEND, HTTP_WORLD_KEY_BACKEND);
    add_key("eye", ROLE_VIEWER, HTTP_WORLD_KEY_VIEWER);
    qsort(g->keys.keys, g->keys.count, sizeof g->keys.keys[0], by_digest);
    memset(g->tokens.secrets[0].bytes, 's', USER_SECRET_SIZE_MIN);
    g->tokens.secrets[0].size = USER_SECRET_SIZE_MIN;
    g->payment_secrets.count = 1;
    g->payment_secrets.secrets[0].size = 32;
    memset(g->payment_secrets.secrets[0].bytes, 'p', 32);
    make_user_token();
    arena_init(&arena);
    g->pages = pages_create(NULL, &(const struct option_list){{"https://shop.example"}, 1}, NULL);
    gateway_start(g);
    end_handles(g);
    snprintf(g->request_id_prefix, sizeof g->request_id_prefix, "0123456789abcdef");
    need_engine();
    engine_destroy(engine);
    engine = NULL;
}

void http_world_sign(const char *id, const char *timestamp, const char *body, char out[64])
{
    uint8_t mac[32];
    crypto_auth_hmacsha256_state s;
    crypto_auth_hmacsha256_init(&s, gateway.payment_secrets.secrets[0].bytes, 32);
    const char *const parts[] = {id, ".", timestamp, ".", body};
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        crypto_auth_hmacsha256_update(&s, (const uint8_t *)parts[i], strlen(parts[i]));
    }
    crypto_auth_hmacsha256_final(&s, mac);
    memcpy(out, "v1,", 3);
    sodium_bin2base64(out + 3, 61, mac, sizeof mac, sodium_base64_VARIANT_ORIGINAL);
}

const char *http_world_order(void)
{
    return order_text;
}

const char *http_world_user_token(void)
{
    return user_token;
}

/* ---- one connection ---- */

/* The next run has a new state machine, and its clock starts again. Nothing that was learned from this one may be left. */
static void forget_cluster(struct gateway *g)
{
    hot_sales_destroy(g->hot_sales);
    rejections_destroy(g->rejections);
    claims_destroy(g->claims);
    cluster_watch_destroy(g->cluster_watch);
    admission_close(&g->admission);
    shared_state_destroy(g->shared);
    g->shared = shared_state_create(1);
    admission_init(&g->admission, g->shared->admission, g->worker);
    g->cluster_watch = cluster_watch_create(g);
    g->claims = claims_create();
    g->rejections = rejections_create(g);
    g->hot_sales = hot_sales_create(g);
}

/* GET /v1/cluster shows this history, which grows with time even in a run without a state machine. */
static void forget_order_history(struct gateway *g)
{
    board_destroy(g->board);
    g->board = board_create(1, g);
    g->stats = g->board->slots[0].stats;
    memset(g->orders, 0, sizeof g->orders);
}

struct gateway *http_world_open(void)
{
    struct gateway *g = &gateway;
    g->http.draining = false;
    g->http.drain_since_ms = 0;
    g->request_id_next = 0;
    pace_init(&g->pace, 1, g->workers);
    memset(g->shared->crowd, 0, sizeof *g->shared->crowd);
    memset(g->catalogues, 0, sizeof g->catalogues);
    *g->shared->lists_paid_until_us = 0;
    shown_index = 0;
    http_world_commands = http_world_reads = 0;
    g->log_watch = (struct log_watch){.index = 0};
    http_server_start(&g->http);
    waits_start(&g->waits, g->http.loop);
    log_watch_start(&g->log_watch, g->http.loop);
    sale_events_start(g->sale_events);
    list_queue_start(g->list_queue);
    order_history_start(g->order_history);
    return g;
}

void http_world_settle(void)
{
    settle(&gateway);
}

void http_world_close(void)
{
    struct gateway *g = &gateway;
    CHECK(pending_count == 0);
    CHECK(g->waits.heap.count == 0 && g->http.dirty == NULL && g->http.connections == NULL);
    CHECK(g->http.buffered_size == 0 && g->http.bodies_size == 0);
    CHECK(http_server_handshakes_waiting(&g->http) == 0);
    end_handles(g);
    arena_reset(&arena);
    forget_order_history(g);
    if (engine != NULL) {
        char text[256];
        CHECK(engine_check(engine, text, sizeof text) == 0);
        engine_destroy(engine);
        engine = NULL;
        forget_cluster(g);
    }
}

void http_world_run(const struct http_world_input *in, const void *data, size_t size,
                    struct text *answer)
{
    struct gateway *g = http_world_open();
    struct listener *l = &g->listeners[in->admin ? LISTENER_ADMIN : LISTENER_PUBLIC];
    memory_uv_tap(answer);
    memory_uv_limit_writes(in->write_size);
    memory_uv_limit_drain(in->drain_size > 0 ? in->drain_size : SIZE_MAX);
    g->http.tls = in->tls;
    const char *rule = in->respond != NULL ? "/shop/ http://127.0.0.1:1" : NULL;
    CHECK(forward_parse_rule(&g->forward.rule, rule) == 0);
    memory_uv_offer();
    CHECK(connection_accept(l, CONNECTION_ACCEPTED) == 0);
    uv_tcp_t *tcp = memory_uv_tcp(0);
    CHECK(tcp != NULL);
    for (size_t at = 0; at < size && memory_uv_tcp(0) == tcp;) {
        size_t piece = in->piece != NULL ? in->piece(in->ctx, size - at) : size;
        piece = piece < size - at ? piece : size - at;
        memory_uv_give(tcp, (const char *)data + at, piece);
        at += piece;
        settle(g);
    }
    for (struct str piece;
         in->next != NULL && memory_uv_tcp(0) == tcp && (piece = in->next(in->ctx)).len > 0;) {
        memory_uv_give(tcp, piece.ptr, piece.len);
        settle(g);
    }
    while (in->respond != NULL && memory_uv_tcp(1) != NULL) {
        struct str piece = in->respond(in->ctx);
        memory_uv_give(memory_uv_tcp(1), piece.ptr, piece.len);
        settle(g);
        CHECK(piece.len > 0 || memory_uv_tcp(1) == NULL);
    }
    if (in->end && memory_uv_tcp(0) == tcp) {
        memory_uv_give(tcp, NULL, 0);
    }
    settle(g);
    /* Time goes on until everything has its answer or its limit. */
    for (unsigned i = 0; g->http.connections_count > 0 || g->http.requests_count > 0; i++) {
        CHECK(i < 4000);
        if (i == 3000 && g->http.connections != NULL &&
            (g->http.connections->state == CONNECTION_STREAMING ||
             g->http.connections->http2 != NULL)) {
            memory_uv_give(tcp, NULL, 0); /* a stream has no limit */
        }
        memory_uv_now_ms += HTTP_TICK_MS;
        settle(g);
    }
    http_world_close();
}

/* ---- answers ---- */

static bool holds(struct str sent, const char *word)
{
    return sent.len > 0 && memmem(sent.ptr, sent.len, word, strlen(word)) != NULL;
}

/* Figures of the process are of its moment; 100 Continue depends on what was there already, and
 * what becomes of an order that was answered with 202 on who asks sooner. */
bool http_world_is_repeatable(struct str sent)
{
    return !holds(sent, "metrics") && !holds(sent, "xpect") && !holds(sent, "order-req");
}

/* What answers may differ in: numbers that count answers of the process, and the index that answers
 * which are not of the state carry, the newest one seen. */
static void mask(struct text *t, const char *field)
{
    size_t size = strlen(field);
    for (size_t i = 0; i + size < t->len; i++) {
        if (memcmp(t->data + i, field, size) == 0) {
            for (i += size; i < t->len && t->data[i] != '\r'; i++) {
                t->data[i] = '#';
            }
        }
    }
}

void http_answers_mask(struct text *t)
{
    mask(t, "\nX-Request-Id: 0123456789abcdef");
    mask(t, "\ntraceparent: 00-0123456789abcdef");
    size_t len = 0;
    for (size_t i = 0; i < t->len; i++) { /* of any number of digits */
        static const char field[] = "\nHoldfast-Log-Index: ";
        if (t->len - i > sizeof field && memcmp(t->data + i, field, sizeof field - 1) == 0) {
            while (i < t->len && t->data[i] != '\r') {
                i++;
            }
        }
        t->data[len++] = t->data[i];
    }
    t->len = len;
}

static struct str field_of(struct str head, const char *name)
{
    size_t size = strlen(name);
    for (uint32_t i = 0; i + size + 2 < head.len; i++) {
        if (head.ptr[i] == '\n' && memcmp(head.ptr + i + 1, name, size) == 0) {
            const char *start = head.ptr + i + 1 + size,
                       *cr = memchr(start, '\r', head.len - i - 1 - size);
            CHECK(cr != NULL);
            return (struct str){start, (uint32_t)(cr - start)};
        }
    }
    return (struct str){NULL, 0};
}

static void check_head(struct str head)
{
    CHECK(head.len > 15 && memcmp(head.ptr, "HTTP/1.1 ", 9) == 0 && head.ptr[12] == ' ');
    for (uint32_t i = 0; i < head.len; i++) {
        unsigned char c = (unsigned char)head.ptr[i];
        if (c == '\r') {
            CHECK(i + 1 < head.len && head.ptr[i + 1] == '\n');
        } else if (c == '\n') {
            CHECK(i > 0 && head.ptr[i - 1] == '\r');
        } else {
            CHECK((c >= 0x20 && c != 0x7F) || c == '\t');
        }
    }
}

static void check_body(const struct http_answer *a)
{
    if (!a->json) {
        return;
    }
    json_t *root = json_loadb(a->body.ptr, a->body.len, JSON_REJECT_DUPLICATES, NULL);
    CHECK(root != NULL && json_is_object(root));
    if (a->problem) {
        CHECK((unsigned)json_integer_value(json_object_get(root, "status")) == a->status);
        CHECK(json_is_string(json_object_get(root, "code")));
        CHECK(json_is_string(json_object_get(root, "type")));
        CHECK(json_is_string(json_object_get(root, "title")));
    }
    json_decref(root);
}

bool http_answer_next(struct str *text, struct http_answer *out)
{
    if (text->len == 0) {
        return false;
    }
    const char *end = memmem(text->ptr, text->len, "\r\n\r\n", 4);
    CHECK(end != NULL);
    *out = (struct http_answer){.head = {text->ptr, (uint32_t)(end + 4 - text->ptr)}};
    check_head(out->head);
    out->status = (unsigned)strtoul(out->head.ptr + 9, NULL, 10);
    struct str rest = {end + 4, text->len - out->head.len};
    struct str length = field_of(out->head, "Content-Length: "),
               type = field_of(out->head, "Content-Type: ");
    unsigned long size = length.ptr != NULL ? strtoul(length.ptr, NULL, 10) : 0;
    /* No body of ours begins so: what does is the answer behind one to HEAD. */
    bool absent = rest.len == 0 || (rest.len >= 9 && memcmp(rest.ptr, "HTTP/1.1 ", 9) == 0);
    bool has_events = out->status == 200 && str_equal(type, STR_LITERAL("text/event-stream"));
    if (has_events && length.ptr == NULL) {
        CHECK(absent || holds(out->head, "\nConnection: close\r"));
        size = rest.len;
    } else {
        CHECK(length.ptr != NULL || out->status == 100 || out->status == 204 || out->status == 304);
    }
    if (!absent) {
        CHECK(size <= rest.len);
        out->body = (struct str){rest.ptr, (uint32_t)size};
        out->problem = type.len == 24 && memcmp(type.ptr, "application/problem+json", 24) == 0;
        out->json =
            out->problem || (type.len >= 16 && memcmp(type.ptr, "application/json", 16) == 0);
        out->json = out->json && size > 0;
        check_body(out);
    }
    CHECK(out->status < 400 || absent || out->problem || type.ptr == NULL || out->status == 503);
    uint32_t used = out->head.len + out->body.len;
    *text = (struct str){text->ptr + used, text->len - used};
    return true;
}
