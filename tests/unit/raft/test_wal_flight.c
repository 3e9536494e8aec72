/* A write of the log lands, also if the kernel's mark that it is over gets lost. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "raft/log/wal_flight.h"

static void landed_cb(void *ctx, int result)
{
    assert_int_equal(result, 0);
    ++*(int *)ctx;
}

/* Resets every eventfd of this process. */
static void lose_marks(void)
{
    for (int fd = 3; fd < 100; fd++) {
        char name[32], what[64] = "";
        uint64_t count;
        snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
        if (readlink(name, what, sizeof what - 1) > 0 && strstr(what, "[eventfd]") != NULL) {
            (void)!read(fd, &count, sizeof count);
        }
    }
}

static void a_mark_is_lost(void **state)
{
    (void)state;
    static uint8_t block[WAL_BLOCK_SIZE];
    char path[] = "/tmp/wal-flight-XXXXXX";
    int file = mkstemp(path), landed = 0;
    assert_true(file >= 0);
    unlink(path);
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    struct wal_flight *f = wal_flight_create(&loop, file, landed_cb, &landed);
    if (f == NULL) {
        print_message("SKIPPED: log writes through io_uring: the kernel does not offer it\n");
        skip();
    }
    for (int i = 1; i <= 3; i++) {
        struct wal_write write = {.file = file, .data = block, .size = sizeof block};
        assert_int_equal(wal_flight_start(f, &write), 0);
        for (int ms = 0; ms < 60000 && !wal_flight_is_over(f); ms++) {
            usleep(1000);
        }
        lose_marks();
        while (landed < i) {
            uv_run(&loop, UV_RUN_ONCE);
        }
    }
    wal_flight_destroy(f);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    close(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_mark_is_lost)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
