/* Unit tests of base/host_memory: the least of the host's free memory and the limits of control groups,
 * and what is said when address space is refused. Files in a directory stand in for /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/host_memory.h"

#define MIB (1024ull * 1024)

static char root[] = "/tmp/holdfast-memory-XXXXXX";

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
    strcpy(root + strlen(root) - 6, "XXXXXX");
    assert_non_null(mkdtemp(root));
    put("/proc/meminfo", "MemTotal: 4194304 kB\nMemFree: 2097152 kB\nCommitLimit: 3145728 kB\n"
                         "Committed_AS: 2097152 kB\n");
    return 0;
}

static int end(void **state)
{
    (void)state;
    char command[64];
    snprintf(command, sizeof command, "rm -r %s", root);
    return system(command);
}

static void test_host(void **state)
{
    (void)state;
    assert_int_equal(host_memory_free(root), 2048 * MIB);
    put("/proc/self/cgroup", "0::/a\n");
    put("/sys/fs/cgroup/a/memory.max", "max\n");
    put("/sys/fs/cgroup/a/memory.current", "1048576\n");
    assert_int_equal(host_memory_free(root), 2048 * MIB);
    assert_int_equal(host_memory_total(root), 4096 * MIB);
    assert_true(host_memory_total("/nowhere") == UINT64_MAX);
}

static void test_version_2(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "0::/pods/node\n");
    put("/sys/fs/cgroup/pods/node/memory.max", "1073741824\n");
    put("/sys/fs/cgroup/pods/node/memory.high", "max\n");
    put("/sys/fs/cgroup/pods/node/memory.current", "536870912\n");
    put("/sys/fs/cgroup/pods/node/memory.stat", "anon 1\ninactive_file 268435456\n");
    assert_int_equal(host_memory_free(root), 768 * MIB); /* the page cache can go */
    assert_int_equal(host_memory_total(root), 1024 * MIB);
    put("/sys/fs/cgroup/pods/node/memory.high", "805306368\n");
    assert_int_equal(host_memory_free(root), 512 * MIB);
    put("/sys/fs/cgroup/pods/memory.max", "104857600\n"); /* the group above */
    assert_int_equal(host_memory_free(root), 100 * MIB);
    assert_int_equal(host_memory_total(root), 100 * MIB);
}

static void test_version_1(void **state)
{
    (void)state;
    /* Within a container the path of the host is not there. */
    put("/proc/self/cgroup", "5:cpu,cpuacct:/docker/0a\n4:memory:/docker/0a\n0::/docker/0a\n");
    put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n");
    put("/sys/fs/cgroup/memory/memory.usage_in_bytes", "1073741824\n");
    put("/sys/fs/cgroup/memory/memory.stat", "total_inactive_file 10485760\n");
    assert_int_equal(host_memory_free(root), 10 * MIB);
    assert_int_equal(host_memory_total(root), 1024 * MIB);
}

static void test_explain(void **state)
{
    (void)state;
    char why[256];
    put("/proc/sys/vm/overcommit_memory", "2\n");
    host_memory_explain(root, 4096 * MIB, why, sizeof why);
    assert_non_null(strstr(why, "4096 MiB"));
    assert_non_null(strstr(why, "leaves 1024 MiB"));
    assert_non_null(strstr(why, "vm.overcommit_ratio"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_host, begin, end),
        cmocka_unit_test_setup_teardown(test_version_2, begin, end),
        cmocka_unit_test_setup_teardown(test_version_1, begin, end),
        cmocka_unit_test_setup_teardown(test_explain, begin, end),
    };
    return cmocka_run_group_tests_name("host_memory", tests, NULL, NULL);
}
