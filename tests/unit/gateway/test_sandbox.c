/* Unit tests of the sockets that a worker can use in its sandbox. tests/integration/ctl/serve.py covers the files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <liburing.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "gateway/process/options.h"
#include "gateway/process/sandbox.h"

struct given given;

struct listener_address {
    struct sockaddr_storage address;
    socklen_t size;
};

static struct listener_address unix_listener, tcp_listener;

/* The kernel chooses the port, or the name of a Unix socket. */
static struct listener_address listen_at(const void *address, socklen_t size)
{
    struct listener_address bound = {.size = sizeof bound.address};
    int fd = socket(((const struct sockaddr *)address)->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0 && bind(fd, address, size) == 0 && listen(fd, 4) == 0);
    CHECK(getsockname(fd, (struct sockaddr *)&bound.address, &bound.size) == 0);
    return bound;
}

/* Returns 0 or errno, like the next three. */
static int connect_to(const struct listener_address *to)
{
    int fd = socket(to->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return fd >= 0 && connect(fd, (const struct sockaddr *)&to->address, to->size) == 0 ? 0 : errno;
}

static int connect_by_unix_socket(void)
{
    return connect_to(&unix_listener);
}

static int connect_by_tcp(void)
{
    return connect_to(&tcp_listener);
}

static int create_ring(void)
{
    struct io_uring ring;
    return -io_uring_queue_init(1, &ring, 0);
}

/* sandbox: the protected directory, or nullptr. */
static int run_in_worker(const char *sandbox, int (*action)(void))
{
    given.sandbox = sandbox;
    if (!sandbox_check()) {
        skip();
    }
    pid_t pid = fork();
    if (pid == 0) {
        CHECK(sandbox_enter());
        _exit(action());
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void test_only_tcp_connects(void **)
{
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    struct sockaddr_in loopback = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    unix_listener = listen_at(&local, sizeof local.sun_family);
    tcp_listener = listen_at(&loopback, sizeof loopback);
    assert_int_equal(run_in_worker(nullptr, connect_by_unix_socket), 0);
    assert_int_equal(run_in_worker(".", connect_by_unix_socket), EACCES);
    assert_int_equal(run_in_worker(".", connect_by_tcp), 0);
}

static void test_no_new_ring(void **)
{
    assert_int_equal(run_in_worker(".", create_ring), EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_tcp_connects),
        cmocka_unit_test(test_no_new_ring),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
