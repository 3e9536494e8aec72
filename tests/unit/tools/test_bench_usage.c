/* Processor time of the gateways in use, and of no others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/bench/process.h"
#include "tools/bench/usage.h"

#define WORK_NS 200000000ULL
#define TICK_NS 20000000ULL /* the kernel counts in ticks: one at each end */

/* Clock ticks after boot. */
static uint64_t start_of(pid_t pid)
{
    char path[64], line[1024];
    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    assert_non_null(fgets(line, sizeof line, f));
    fclose(f);
    const char *at = strrchr(line, ')');
    for (int field = 3; field <= 22; field++) {
        assert_non_null(at);
        at = strchr(at + 1, ' ');
    }
    return strtoull(at, NULL, 10);
}

/* gateways_open connects to it. */
static int listen_somewhere(uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(fd, 16), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &size), 0);
    *port = ntohs(at.sin_port);
    return fd;
}

/* The gateways of the state file are this process, which works, one that sleeps, and one that has ended. */
enum { WORKS, SLEEPS, ENDED, STRANGE, GATEWAYS };

struct usage_case {
    int used[2]; /* gateways; -1: none */
    bool known;
    uint64_t used_ns;
};

static const struct usage_case cases[] = {
    {{WORKS, -1}, true, WORK_NS},    {{SLEEPS, -1}, true, 0},   {{WORKS, SLEEPS}, true, WORK_NS},
    {{WORKS, WORKS}, true, WORK_NS}, {{STRANGE, -1}, false, 0}, {{SLEEPS, STRANGE}, false, 0},
    {{ENDED, -1}, false, 0},
};

static void check_case(const struct usage_case *c, struct target *t, const char *state_path,
                       const uint16_t ports[static GATEWAYS])
{
    struct option_list urls = {0};
    char texts[2][64];
    for (int i = 0; i < 2 && c->used[i] >= 0; i++) {
        snprintf(texts[i], sizeof texts[i], "http://127.0.0.1:%u", ports[c->used[i]]);
        urls.items[urls.count++] = texts[i];
    }
    struct gateways g = {0};
    struct usage u = {.state_path = state_path, .gateways = &g};
    uint64_t used_ns[USAGE_KINDS] = {0};
    assert_int_equal(gateways_open(&g, t, &urls, 2), 0);
    uint64_t began_ns = process_own_cpu_ns();
    usage_look(&u, 0);
    uint64_t before_ns = process_own_cpu_ns();
    while (process_own_cpu_ns() - before_ns < WORK_NS) {
    }
    usage_look(&u, 1);
    uint64_t worked_ns = process_own_cpu_ns() - began_ns;
    usage_sum(&u, 1, 1, used_ns);
    assert_int_equal(usage_knows_gateways(&u), c->known);
    assert_in_range(used_ns[USAGE_GATEWAYS], c->used_ns - (c->used_ns != 0 ? TICK_NS : 0),
                    c->used_ns != 0 ? worked_ns + TICK_NS : 0);
    gateways_close(&g);
}

static void test_gateways_in_use(void **state)
{
    (void)state;
    char path[] = "/tmp/test_bench_usage.XXXXXX";
    int fds[GATEWAYS], file = mkstemp(path);
    uint16_t ports[GATEWAYS];
    pid_t child = fork();
    if (child == 0) {
        pause();
        _exit(0);
    }
    for (int i = 0; i < GATEWAYS; i++) {
        fds[i] = listen_somewhere(&ports[i]);
    }
    json_t *json = json_pack("{s:{s:i},s:{s:i},s:{s:i},s:{s:{s:i,s:I},s:{s:i,s:I},s:{s:i,s:I}}}",
                             "gateway", "port", ports[WORKS], "gateway-2", "port", ports[SLEEPS],
                             "gateway-3", "port", ports[ENDED], "processes", "gateway", "pid",
                             (int)getpid(), "start", (json_int_t)start_of(getpid()), "gateway-2",
                             "pid", (int)child, "start", (json_int_t)start_of(child), "gateway-3",
                             "pid", (int)child, "start", (json_int_t)1);
    assert_int_equal(json_dumpfd(json, file, 0), 0);
    struct target t = {.loop = uv_default_loop(), .state = json, .timeout_ms = 5000};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        check_case(&cases[i], &t, path, ports);
    }
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    for (int i = 0; i < GATEWAYS; i++) {
        close(fds[i]);
    }
    json_decref(json);
    close(file);
    unlink(path);
}

/* A gateway's workers are its children, and their time counts while they run and after they end. */
static void test_children_count(void **state)
{
    (void)state;
    uint64_t start = start_of(getpid()), before_ns, running_ns = 0, ended_ns = 0;
    assert_true(process_is(getpid(), start, &before_ns));
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        while (process_own_cpu_ns() < WORK_NS) {
        }
        raise(SIGSTOP);
        _exit(0);
    }
    waitpid(child, NULL, WUNTRACED);
    bool found = process_is(getpid(), start, &running_ns);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    assert_true(found && process_is(getpid(), start, &ended_ns));
    assert_true(running_ns >= before_ns + WORK_NS - TICK_NS);
    assert_true(ended_ns >= before_ns + WORK_NS - TICK_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_gateways_in_use),
                                       cmocka_unit_test(test_children_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
