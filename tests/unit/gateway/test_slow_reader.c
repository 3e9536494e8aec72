/* How slowly an answer may be read: whoever goes on reading gets all of it, whoever holds a place for
 * next to nothing is cut off. The sockets are played and the clock is an argument
 * (tests/fuzz/memory_uv.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "gateway/http/connection.h"
#include "gateway/http/http_exchange.h"
#include "gateway/http/http_server.h"
#include "gateway/http/listener.h"
#include "gateway/http/socket_batch.h"
#include "tests/fuzz/memory_uv.h"

#define ANSWER_SIZE 200000
#define TIMEOUT_MS  10000u
#define STEP_MS     250u

static uv_loop_t loop; /* a name only */
static struct http_server server;
static struct listener listener;
static const char content[ANSWER_SIZE];
static size_t answer_size;
static unsigned answers;

/* ---- instead of gateway/http/socket_batch.c ---- */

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

/* ---- an owner that answers everything with the same ---- */

static void ignore(struct http_exchange *x)
{
    (void)x;
}

static bool head_complete(struct http_exchange *x)
{
    (void)x;
    return true;
}

static void message_complete(struct http_exchange *x)
{
    answers++;
    out_lend(&x->body, content, answer_size);
    http_answer_begin(x, 200, STR_LITERAL("text/plain"));
    http_answer_end(x);
}

static void refuse(struct http_exchange *x, int status, const char *header, const char *why)
{
    (void)header;
    (void)x, (void)status;
    fail_msg("%s", why);
}

static const struct http_callbacks callbacks = {
    .exchange_size = sizeof(struct http_exchange),
    .begin = ignore,
    .head_complete = head_complete,
    .message_complete = message_complete,
    .refuse = refuse,
    .abandoned = ignore,
    .end = ignore,
};

static int set_up(void **state)
{
    (void)state;
    memory_uv_reset();
    answer_size = sizeof content;
    server = (struct http_server){.loop = &loop, .callbacks = &callbacks};
    server.limits = (struct http_limits){.connections_max = 4,
                                         .requests_max = 4,
                                         .pipeline_max = 4,
                                         .buffers_max = 64 << 20,
                                         .head_timeout_ms = 60000,
                                         .body_timeout_ms = 60000,
                                         .idle_timeout_ms = 600000,
                                         .write_timeout_ms = TIMEOUT_MS};
    http_server_start(&server);
    listener = (struct listener){.server = &server, .name = "test"};
    return listener_open(&listener, "127.0.0.1:0");
}

static int tear_down(void **state)
{
    (void)state;
    listener_close(&listener);
    http_server_close(&server);
    while (memory_uv_turn()) {
    }
    http_server_free(&server);
    return memory_uv_handles() == 0 ? 0 : -1;
}

/* A caller asks, and its kernel takes a first part at once. */
static uv_tcp_t *ask(void)
{
    static const char get[] = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
    memory_uv_limit_writes(1000);
    memory_uv_limit_drain(0);
    memory_uv_connect(&listener.tcp);
    uv_tcp_t *caller = &server.connections->tcp;
    memory_uv_give(caller, get, sizeof get - 1);
    while (memory_uv_written(caller)->len == 0) {
        (void)memory_uv_turn();
    }
    return caller;
}

/* For ms the caller takes so many bytes in each interval. Returns when it was cut off, from now; 0: it was
 * not. */
static uint64_t take(size_t size, uint64_t interval_ms, uint64_t ms)
{
    uint64_t begin_ms = memory_uv_now_ms;
    while (memory_uv_now_ms < begin_ms + ms) {
        memory_uv_now_ms += STEP_MS;
        memory_uv_limit_drain((memory_uv_now_ms - begin_ms) % interval_ms == 0 ? size : 0);
        (void)memory_uv_turn();
        if (server.connections_count == 0) {
            return memory_uv_now_ms - begin_ms;
        }
    }
    return 0;
}

static void test_who_goes_on_gets_all(void **state)
{
    (void)state;
    uv_tcp_t *caller = ask();
    assert_int_equal(take(3000, STEP_MS, 16000), 0); /* 12 kB/s */
    assert_true(memory_uv_written(caller)->len < ANSWER_SIZE);
    assert_int_equal(take(3000, STEP_MS, 4000), 0);
    assert_true(memory_uv_written(caller)->len > ANSWER_SIZE);
    assert_int_equal(server.requests_count, 0);
}

/* A radio hole of nine seconds, again and again. */
static void test_pauses_are_no_fault(void **state)
{
    (void)state;
    uv_tcp_t *caller = ask();
    assert_int_equal(take(20000, 9000, 99000), 0);
    assert_true(memory_uv_written(caller)->len > ANSWER_SIZE);
}

static void test_who_stops_is_cut_off(void **state)
{
    (void)state;
    (void)ask();
    assert_int_equal(take(3000, STEP_MS, 12000), 0);
    assert_in_range(take(0, STEP_MS, 60000), TIMEOUT_MS - STEP_MS,
                    TIMEOUT_MS * 5 / 4 + 2 * STEP_MS);
    assert_int_equal(server.ends[HTTP_END_UNREAD], 1);
}

/* Always some progress, and never an end. */
static void test_a_few_bytes_hold_no_place(void **state)
{
    (void)state;
    (void)ask();
    assert_in_range(take(10, 1000, 60000), TIMEOUT_MS, TIMEOUT_MS * 3 / 2);
    (void)ask();
    assert_in_range(take(500, 1000, 60000), TIMEOUT_MS,
                    TIMEOUT_MS * 3); /* half of the lowest rate */
    assert_int_equal(server.ends[HTTP_END_UNREAD], 2);
}

/* Every read ends in the middle of a pipelined request, for much longer than one request may take. */
static void test_each_request_has_its_own_time(void **state)
{
    (void)state;
    static const char *const halves[][2] = {
        {"GET / HTTP/1.1\r\nHo", "st: h\r\n\r\n"},
        {"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\n{", "}"}};
    answer_size = 1; /* a write that has to wait would begin another time limit */
    for (size_t i = 0; i < ARRAY_COUNT(halves); i++) {
        answers = 0;
        memory_uv_connect(&listener.tcp);
        uv_tcp_t *caller = &server.connections->tcp;
        for (int round = 0; round < 5; round++) {
            char bytes[128];
            int size =
                snprintf(bytes, sizeof bytes, "%s%s", round > 0 ? halves[i][1] : "", halves[i][0]);
            memory_uv_give(caller, bytes, (size_t)size);
            (void)memory_uv_turn();
            memory_uv_now_ms += server.limits.head_timeout_ms / 2;
            (void)memory_uv_turn();
        }
        assert_int_equal(answers, 4);
        connection_close(server.connections, HTTP_END_STOPPING);
        while (memory_uv_turn() && server.connections_count > 0) {
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_who_goes_on_gets_all, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_pauses_are_no_fault, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_stops_is_cut_off, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_few_bytes_hold_no_place, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_each_request_has_its_own_time, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
