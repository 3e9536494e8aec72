/* Unit tests of gateway/http alone, with an owner that knows no route: answers leave in the order of
 * the requests, and an exchange lives as long as somebody holds it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "gateway/http/http_exchange.h"
#include "gateway/http/http_server.h"
#include "gateway/http/http_stream.h"
#include "gateway/http/listener.h"

#define HELD_BY_TEST HTTP_HELD_BY_OWNER

struct own_exchange {
    struct http_exchange http;
    unsigned number; /* in the order of arrival */
};

static uv_loop_t loop;
static struct http_server server;
static struct listener listener;
static struct own_exchange *taken[64]; /* complete and not answered */
static unsigned begun, complete, abandoned, ended;

static void begin(struct http_exchange *x)
{
    ((struct own_exchange *)x)->number = begun++;
}

static bool head_complete(struct http_exchange *x)
{
    return x->request.method == HTTP_GET;
}

static const char large_answer[1 << 20];
static bool answers_at_once;

static void message_complete(struct http_exchange *x)
{
    if (answers_at_once) {
        complete++;
        out_lend(&x->body, large_answer, sizeof large_answer);
        http_answer_begin(x, 200, STR_LITERAL("text/plain"));
        http_answer_end(x);
        return;
    }
    http_exchange_hold(x, HELD_BY_TEST);
    taken[complete++] = (struct own_exchange *)x;
}

static void refuse(struct http_exchange *x, int status, const char *header, const char *why)
{
    (void)header;
    out_str(&x->body, str_from(why));
    http_answer_begin(x, status, STR_LITERAL("text/plain"));
    http_answer_end(x);
}

static void count_abandoned(struct http_exchange *x)
{
    (void)x;
    abandoned++;
}

static void count_ended(struct http_exchange *x)
{
    (void)x;
    ended++;
}

static struct http_stream *stream; /* that is open */
static unsigned streams_ready, streams_closed;

static void stream_opened(struct http_stream *c, void *number)
{
    assert_ptr_equal(number, &streams_ready);
    stream = c;
}

static void stream_ready(void *number)
{
    (*(unsigned *)number)++;
}

static void stream_closed(void *number)
{
    (void)number;
    streams_closed++;
}

static const struct http_callbacks callbacks = {
    .exchange_size = sizeof(struct own_exchange),
    .begin = begin,
    .head_complete = head_complete,
    .message_complete = message_complete,
    .refuse = refuse,
    .abandoned = count_abandoned,
    .end = count_ended,
    .stream_opened = stream_opened,
    .stream_ready = stream_ready,
    .stream_closed = stream_closed,
    .overload_answer = {"HTTP/1.1 503 Busy\r\n\r\n", 21},
};

static void answer(struct own_exchange *x)
{
    out_char(&x->http.body, (char)('0' + x->number));
    http_answer_begin(&x->http, 200, STR_LITERAL("text/plain"));
    http_answer_end(&x->http);
    http_exchange_release(&x->http, HELD_BY_TEST);
}

static int set_up(void **state)
{
    (void)state;
    begun = complete = abandoned = ended = 0;
    answers_at_once = false;
    assert_int_equal(uv_loop_init(&loop), 0);
    server = (struct http_server){.loop = &loop, .callbacks = &callbacks};
    server.limits = (struct http_limits){.connections_max = 4,
                                         .requests_max = 3,
                                         .pipeline_max = 4,
                                         .buffers_max = 64 << 20,
                                         .head_timeout_ms = 60000,
                                         .body_timeout_ms = 60000,
                                         .idle_timeout_ms = 60000,
                                         .write_timeout_ms = 60000};
    http_server_start(&server);
    listener = (struct listener){.server = &server, .name = "test"};
    return listener_open(&listener, "127.0.0.1:0");
}

static int tear_down(void **state)
{
    (void)state;
    listener_close(&listener);
    http_server_close(&server);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(server.buffered_size, 0);
    http_server_free(&server);
    return uv_loop_close(&loop);
}

/* From 127.0.0.host; the server has accepted it on return. */
static int connect_from(unsigned host)
{
    struct sockaddr_storage at;
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7F000000 + host)};
    int size = sizeof at, fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&own, sizeof own), 0);
    assert_int_equal(uv_tcp_getsockname(&listener.tcp, (struct sockaddr *)&at, &size), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, (socklen_t)size), 0);
    uv_run(&loop, UV_RUN_NOWAIT);
    return fd;
}

static void send_text(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
}

static int connect_and_send(const char *text)
{
    int fd = connect_from(1);
    send_text(fd, text);
    return fd;
}

/* Everything that is sent until `end` has come so many times. */
static void receive(int fd, char *text, size_t size, const char *end, unsigned times)
{
    size_t used = 0;
    for (unsigned found = 0; found < times;) {
        uv_run(&loop, UV_RUN_NOWAIT);
        ssize_t n = recv(fd, text + used, size - used - 1, MSG_DONTWAIT);
        assert_true(n > 0 || (n < 0 && errno == EAGAIN));
        used += n > 0 ? (size_t)n : 0;
        text[used] = '\0';
        found = 0;
        for (const char *p = text; (p = strstr(p, end)) != NULL; p++) {
            found++;
        }
    }
}

#define GET "GET / HTTP/1.1\r\nHost: h\r\n\r\n"

static void test_order_of_answers(void **state)
{
    char text[2048];
    (void)state;
    int fd = connect_and_send(GET GET GET);
    while (complete < 3) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    answer(taken[2]);
    answer(taken[1]);
    uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(recv(fd, text, sizeof text, MSG_DONTWAIT),
                     -1); /* the first is still missing */
    assert_int_equal(ended, 0);
    answer(taken[0]);
    receive(fd, text, sizeof text, "Content-Length: 1\r\n\r\n", 3);
    const char *first = strstr(text, "\r\n\r\n0HTTP"), *second = strstr(text, "\r\n\r\n1HTTP");
    assert_true(first != NULL && second != NULL && first < second);
    assert_int_equal(ended, 3);
    assert_int_equal(abandoned, 0);
    close(fd);
}

static void test_caller_vanishes(void **state)
{
    struct linger reset = {.l_onoff = 1};
    (void)state;
    int fd = connect_and_send(GET);
    while (complete < 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
    close(fd);
    while (abandoned < 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(ended, 0); /* it is still held */
    assert_int_equal(server.requests_count, 1);
    answer(taken[0]);
    assert_int_equal(ended, 1);
    assert_int_equal(server.requests_count, 0);
}

static void test_overload(void **state)
{
    char text[2048];
    (void)state;
    int first = connect_and_send(GET GET GET);
    while (complete < 3) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    int second = connect_and_send(GET);
    receive(second, text, sizeof text, "\r\n\r\n", 1);
    assert_string_equal(text, callbacks.overload_answer.ptr);
    assert_int_equal(server.requests_shed, 1);
    for (int i = 0; i < 3; i++) {
        answer(taken[i]);
    }
    close(first);
    close(second);
}

static void test_unreadable(void **state)
{
    char text[2048];
    (void)state;
    int fd = connect_and_send("GET / HTTP/1.1\r\nno colon\r\n\r\n");
    receive(fd, text, sizeof text, "request.", 1);
    assert_non_null(strstr(text, "HTTP/1.1 400 Bad Request\r\n"));
    assert_non_null(strstr(text, "Connection: close\r\n"));
    assert_int_equal(complete, 0);
    assert_int_equal(ended, 1);
    close(fd);
}

/* Whether the server has ended it. */
static bool is_closed(int fd)
{
    char byte;
    return recv(fd, &byte, 1, MSG_DONTWAIT | MSG_PEEK) == 0;
}

static void test_who_has_most_makes_room(void **state)
{
    int many[4], few[4];
    (void)state;
    for (int i = 0; i < 4; i++) {
        many[i] = connect_from(2);
    }
    few[0] = connect_from(3);
    few[1] = connect_from(3);
    assert_true(is_closed(many[0]) && is_closed(many[1]));
    few[2] = connect_from(3); /* has most now: its own oldest goes */
    assert_true(is_closed(few[0]));
    assert_false(is_closed(few[1]) || is_closed(few[2]) || is_closed(many[2]) ||
                 is_closed(many[3]));
    few[3] = connect_from(4);
    assert_false(is_closed(few[3]));
    assert_int_equal(server.connections_count, 4);
    assert_int_equal(server.ends[HTTP_END_DISPLACED], 4);
    for (int i = 0; i < 4; i++) {
        close(many[i]);
        close(few[i]);
    }
}

static void test_who_is_served_stays(void **state)
{
    char text[2048];
    int busy[4];
    (void)state;
    server.limits.requests_max = 4;
    for (unsigned i = 0; i < 4; i++) {
        busy[i] = connect_and_send(GET);
        while (complete <= i) {
            uv_run(&loop, UV_RUN_ONCE);
        }
    }
    int further = connect_from(2);
    receive(further, text, sizeof text, "\r\n\r\n", 1);
    assert_string_equal(text, callbacks.overload_answer.ptr);
    assert_int_equal(server.connections_shed, 1);
    listener.reserve = 1;
    int reserved = connect_from(2);
    assert_false(is_closed(reserved));
    for (int i = 0; i < 4; i++) {
        assert_false(is_closed(busy[i]));
        answer(taken[i]);
        close(busy[i]);
    }
    close(further);
    close(reserved);
}

/* Requests whose answers nobody reads are not run: they wait as bytes. None is lost. */
static void test_answers_are_not_piled_up(void **state)
{
    static char requests[64 * (sizeof GET - 1) + 1], received[1 << 16];
    size_t total = 0, expected = 64 * sizeof large_answer;
    (void)state;
    for (size_t i = 0; i < 64; i++) {
        memcpy(requests + i * (sizeof GET - 1), GET, sizeof GET - 1);
    }
    server.limits.requests_max = server.limits.pipeline_max = 64;
    answers_at_once = true;
    int fd = connect_and_send(requests);
    for (int turn = 0; turn < 200; turn++) {
        uv_run(&loop, UV_RUN_NOWAIT);
        assert_true(server.requests_count <= 1);
    }
    assert_true(complete > 0 && complete < 64);
    while (total < expected) {
        uv_run(&loop, UV_RUN_NOWAIT);
        ssize_t n = recv(fd, received, sizeof received, MSG_DONTWAIT);
        assert_true(n > 0 || (n < 0 && errno == EAGAIN));
        total += n > 0 ? (size_t)n : 0;
    }
    assert_int_equal(complete, 64);
    close(fd);
}

/* An answer without an end gives its exchange back; who does not read holds one rest, not a pile. */
static void test_stream(void **state)
{
    static char text[1 << 16];
    struct str large = {large_answer, sizeof large_answer};
    unsigned accepted = 0, total = 0;
    (void)state;
    stream = NULL;
    streams_ready = streams_closed = 0;
    int fd = connect_and_send(GET GET GET);
    while (complete < 3) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    taken[1]->http.stream = &streams_ready;
    answer(taken[2]); /* never sent: the client would take it for a part of the stream */
    answer(taken[1]);
    uv_run(&loop, UV_RUN_NOWAIT);
    assert_null(stream); /* the first answer comes first */
    answer(taken[0]);
    receive(fd, text, sizeof text, "\r\n\r\n", 2);
    assert_non_null(stream);
    assert_int_equal(server.requests_count, 0);
    assert_null(strstr(strstr(text, "\r\n\r\n") + 4, "Content-Length"));
    assert_int_equal(abandoned, 1);
    while (http_stream_write(stream, large)) {
        accepted++;
    }
    assert_true(accepted > 0 && accepted < 64);
    assert_int_equal(streams_ready, 0);
    while (total < accepted * sizeof large_answer) {
        uv_run(&loop, UV_RUN_NOWAIT);
        ssize_t n = recv(fd, text, sizeof text, MSG_DONTWAIT);
        assert_true(n > 0 || (n < 0 && errno == EAGAIN));
        total += n > 0 ? (unsigned)n : 0;
    }
    while (streams_ready == 0) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_true(http_stream_write(stream, STR_LITERAL("again")));
    close(fd);
    while (streams_closed == 0) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(server.connections_count, 0);
}

/* Whether they came before the end began or after it; only the last answer says that the connection ends. */
static void test_end_answers_what_has_come(void **state)
{
    char text[2048];
    (void)state;
    for (unsigned i = 0; i < 6; i += 3) {
        int fd = connect_and_send(GET GET GET);
        while (complete < i + 3) {
            uv_run(&loop, UV_RUN_ONCE);
        }
        server.draining = true;
        answer(taken[i]);
        uv_run(&loop, UV_RUN_NOWAIT);
        answer(taken[i + 2]);
        answer(taken[i + 1]);
        receive(fd, text, sizeof text, "Content-Length: 1\r\n", 3);
        const char *second = strstr(text + 1, "HTTP/1.1"), *third = strstr(second + 1, "HTTP/1.1");
        assert_ptr_equal(strstr(text, "Connection: close"), strstr(third, "Connection: close"));
        assert_non_null(strstr(third, "Connection: close"));
        while (recv(fd, text, sizeof text, MSG_DONTWAIT) != 0) {
            uv_run(&loop, UV_RUN_NOWAIT);
        }
        close(fd);
    }
}

/* Returns when the server has received all of it. */
static void send_all(int fd, const char *data, size_t size)
{
    uint64_t until = server.bytes_in + size;
    while (server.bytes_in < until) {
        ssize_t n = send(fd, data, size, MSG_NOSIGNAL | MSG_DONTWAIT);
        assert_true(n >= 0 || errno == EAGAIN);
        data += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
        uv_run(&loop, UV_RUN_NOWAIT);
    }
}

/* A request with a body of 65536 bytes, of which so many are sent. */
static int send_body_from(unsigned host, size_t size)
{
    static const char head[] = "GET / HTTP/1.1\r\nHost: h\r\nContent-Length: 65536\r\n\r\n";
    int fd = connect_from(host);
    send_all(fd, head, sizeof head - 1);
    send_all(fd, large_answer, size);
    return fd;
}

static void expect_status(int fd, const char *status)
{
    char text[2048];
    receive(fd, text, sizeof text, "\r\n\r\n", 1);
    assert_memory_equal(text + strlen("HTTP/1.1 "), status, 3);
}

/* The oldest and largest request stays, because another client holds more in all. */
static void test_who_holds_most_is_evicted(void **state)
{
    (void)state;
    server.limits.requests_max = 4;
    int single = send_body_from(2, 65535);
    int many[3] = {send_body_from(3, 30000), send_body_from(3, 16000), send_body_from(3, 16000)};
    assert_int_equal(server.buffers_shed, 0);
    server.limits.buffers_max = server.buffered_size - 1;
    expect_status(many[0], "503");
    send_all(single, " ", 1);
    assert_int_equal(complete, 1);
    answer(taken[0]);
    expect_status(single, "200");
    assert_int_equal(server.buffers_shed, 1);
    close(single);
    for (int i = 0; i < 3; i++) {
        close(many[i]);
    }
}

static void test_running_bodies_have_half_of_the_budget(void **state)
{
    (void)state;
    server.limits.buffers_max = 4 * 65536;
    int fds[4] = {send_body_from(1, 65536), send_body_from(1, 65536), send_body_from(1, 65536)};
    expect_status(fds[2], "503");
    assert_int_equal(complete, 2);
    answer(taken[0]);
    fds[3] = send_body_from(1, 65536);
    assert_int_equal(complete, 3);
    answer(taken[1]);
    answer(taken[2]);
    for (int i = 0; i < 4; i++) {
        close(fds[i]);
    }
}

static void test_unread_answers_are_evicted(void **state)
{
    int fds[2];
    (void)state;
    server.limits.buffers_max = sizeof large_answer * 3 / 2;
    answers_at_once = true;
    for (unsigned i = 0; i < 2; i++) {
        fds[i] = connect_from(2 + i);
        for (int request = 0; request < 64; request++) {
            send_text(fds[i], GET);
        }
    }
    while (server.ends[HTTP_END_BUFFERS] == 0) {
        uv_run(&loop, UV_RUN_ONCE);
        assert_true(server.buffered_size <= server.limits.buffers_max);
    }
    assert_int_equal(server.connections_count, 1);
    assert_int_equal(server.requests_count, 1);
    close(fds[0]);
    close(fds[1]);
}

static void test_unread_streams_are_evicted(void **state)
{
    char text[2048];
    (void)state;
    server.limits.buffers_max = 1;
    streams_closed = 0;
    int fd = connect_and_send(GET);
    while (complete < 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    taken[0]->http.stream = &streams_ready;
    answer(taken[0]);
    receive(fd, text, sizeof text, "\r\n\r\n", 1);
    while (streams_closed == 0) {
        (void)http_stream_write(stream, (struct str){large_answer, sizeof large_answer});
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(server.ends[HTTP_END_BUFFERS], 1);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_order_of_answers, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_caller_vanishes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_overload, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_unreadable, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_has_most_makes_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_is_served_stays, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_answers_are_not_piled_up, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_stream, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_end_answers_what_has_come, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_holds_most_is_evicted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_running_bodies_have_half_of_the_budget, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_unread_answers_are_evicted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_unread_streams_are_evicted, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
