/* A service whose standard error is not read keeps running, and every line is either written or counted. */
#include <fcntl.h>
#include <pty.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"

#define LINES      20000
#define PATIENCE_S 60
#define STATUS     74

/* Reports the number of dropped lines on `control`, and exits when that is closed. */
_Noreturn static void run_service(int log, int control, enum log_format format)
{
    alarm(PATIENCE_S);
    dup2(log, STDERR_FILENO);
    log_start_service();
    log_set_format(format);
    for (int i = 0; i < LINES; i += 2) {
        log_info("number %d %100s", i, "of the service");
        fprintf(stderr, "number %d of a library\n", i + 1);
    }
    log_error("the last message");
    uint64_t dropped = log_dropped_total();
    bool is_reported = write(control, &dropped, sizeof dropped) > 0;
    log_exit(is_reported && read(control, &dropped, 1) == 0 ? STATUS : 1);
}

static void check_lines(FILE *lines, uint64_t dropped)
{
    char line[512];
    uint64_t next = 0, reported = 0;
    while (fgets(line, sizeof line, lines) != NULL && strstr(line, "the last message") == NULL) {
        const char *notice = strstr(line, "dropped "), *number = strstr(line, "number ");
        if (notice != NULL) {
            uint64_t count = strtoull(notice + strlen("dropped "), NULL, 10);
            reported += count;
            next += count;
        } else if (number != NULL) {
            assert_int_equal(strtoull(number + strlen("number "), NULL, 10), next);
            next++;
        } else {
            fail_msg("a partial line: %s", line);
        }
    }
    assert_non_null(strstr(line, "the last message"));
    assert_int_equal(next, LINES);
    assert_int_equal(reported, dropped);
}

static void check_service(const int ends[static 2], enum log_format format, bool reader_returns)
{
    int control[2], status, flags = fcntl(ends[1], F_GETFL);
    uint64_t dropped;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, control), 0);
    fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        close(control[0]);
        run_service(ends[1], control[1], format);
    }
    close(control[1]);
    assert_int_equal(read(control[0], &dropped, sizeof dropped), sizeof dropped);
    assert_true(dropped > 0);
    assert_int_equal(fcntl(ends[1], F_GETFL), flags);
    close(ends[1]);
    FILE *lines = fdopen(ends[0], "r");
    if (reader_returns) {
        check_lines(lines, dropped);
    }
    close(control[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == STATUS);
    fclose(lines);
}

static void test_pipe(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    check_service(ends, LOG_FORMAT_TEXT, true);
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(fcntl(ends[1], F_SETFL, O_NONBLOCK), 0);
    check_service(ends, LOG_FORMAT_JSON, true);
}

static void test_socket(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    check_service(ends, LOG_FORMAT_JSON, true);
}

static void test_terminal(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(openpty(&ends[0], &ends[1], NULL, NULL, NULL), 0);
    check_service(ends, LOG_FORMAT_TEXT, true);
}

static void test_exit_without_a_reader(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    check_service(ends, LOG_FORMAT_TEXT, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipe),
        cmocka_unit_test(test_socket),
        cmocka_unit_test(test_terminal),
        cmocka_unit_test(test_exit_without_a_reader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
