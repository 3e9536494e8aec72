/* Unit tests of base/config/host_cpus. Files in a directory replace /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ftw.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/config/host_cpus.h"

static char root[] = "/tmp/holdfast-cpus-XXXXXX";

static void put(const char *path, const char *text)
{
    char full[256];
    snprintf(full, sizeof full, "%s%s", root, path);
    for (char *c = full + strlen(root) + 1; *c != '\0'; c++) {
        if (*c == '/') {
            *c = '\0';
            (void)mkdir(full, 0700);
            *c = '/';
        }
    }
    FILE *f = fopen(full, "we");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static int begin(void **state)
{
    (void)state;
    memset(root + strlen(root) - 6, 'X', 6);
    assert_non_null(mkdtemp(root));
    return 0;
}

static int remove_cb(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

static int end(void **state)
{
    (void)state;
    return nftw(root, remove_cb, 8, FTW_DEPTH | FTW_PHYS);
}

/* What the affinity mask leaves of a quota. */
static unsigned at_most(unsigned quota)
{
    cpu_set_t set;
    assert_int_equal(sched_getaffinity(0, sizeof set, &set), 0);
    return (unsigned)CPU_COUNT(&set) < quota ? (unsigned)CPU_COUNT(&set) : quota;
}

static void test_version_2(void **state)
{
    (void)state;
    assert_int_equal(host_cpus(root), at_most(CPU_SETSIZE));
    put("/proc/self/cgroup", "0::/shop/gateway\n");
    put("/sys/fs/cgroup/shop/gateway/cpu.max", "max 100000\n");
    assert_int_equal(host_cpus(root), at_most(CPU_SETSIZE));
    put("/sys/fs/cgroup/shop/gateway/cpu.max", "150000 100000\n");
    assert_int_equal(host_cpus(root), at_most(2));
    put("/sys/fs/cgroup/shop/cpu.max", "100000 100000\n");
    assert_int_equal(host_cpus(root), 1);
}

static void test_version_1_in_a_container(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "5:cpuset:/\n4:cpu,cpuacct:/docker/1234\n");
    put("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    assert_int_equal(host_cpus(root), at_most(CPU_SETSIZE));
    put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "20000\n");
    assert_int_equal(host_cpus(root), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_version_2, begin, end),
        cmocka_unit_test_setup_teardown(test_version_1_in_a_container, begin, end),
    };
    return cmocka_run_group_tests_name("host_cpus", tests, NULL, NULL);
}
