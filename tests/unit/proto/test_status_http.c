/* The monitoring listener of nodes and relays: what one caller can take of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "net/status_http.h"

#define LIVE "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n"

static int set_up(void **state)
{
    *state = status_http_open(&(struct status_http_config){.program = "test", .host = "127.0.0.1"});
    return *state != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
    status_http_close(*state, NULL, NULL);
    return 0;
}

/* From 127.0.0.host. */
static int send_from(const struct status_http *s, unsigned host, const char *text)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7F000000 + host)};
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(status_http_port(s)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&own, sizeof own), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    (void)send(fd, text, strlen(text), MSG_NOSIGNAL); /* it may be closed already */
    return fd;
}

/* line: empty if the connection is to be closed without a response. */
static void expect_status(int fd, const char *line)
{
    char got[sizeof "HTTP/1.1 200"] = "";
    (void)recv(fd, got, sizeof got - 1, MSG_WAITALL);
    assert_string_equal(got, line);
    close(fd);
}

static void test_one_address_leaves_room(void **state)
{
    int held[STATUS_HTTP_ADDRESS_MAX];
    for (size_t i = 0; i < ARRAY_COUNT(held); i++) {
        held[i] = send_from(*state, 2, "GET /");
    }
    expect_status(send_from(*state, 2, LIVE), "");
    expect_status(send_from(*state, 3, LIVE), "HTTP/1.1 200");
    for (size_t i = 0; i < ARRAY_COUNT(held); i++) {
        close(held[i]);
    }
}

static void test_large_requests_are_refused(void **state)
{
    static char head[STATUS_HTTP_REQUEST_SIZE_MAX + 1] = "GET /livez HTTP/1.1\r\nPadding: ";
    size_t start = strlen(head);
    memset(head + start, 'x', sizeof head - 1 - start);
    expect_status(send_from(*state, 1, head), "HTTP/1.1 431");
    expect_status(
        send_from(*state, 1,
                  "POST /livez HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000000\r\n\r\n"),
        "HTTP/1.1 405");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_one_address_leaves_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_large_requests_are_refused, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
