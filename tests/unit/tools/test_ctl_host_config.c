/* /etc/holdfast/ctl.ini: what it gives, and who wins over it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "tools/ctl/core/host_config.h"

static int read_text(const char *text)
{
    char path[] = "/tmp/ctl-ini-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    FILE *f = fdopen(fd, "w");
    assert_true(fputs(text, f) >= 0 && fclose(f) == 0);
    int rv = host_config_read(path);
    unlink(path);
    return rv;
}

static void test_values(void **state)
{
    (void)state;
    assert_int_equal(read_text("[holdfastctl]\nendpoints = 10.0.0.1:7101, 10.0.0.2:7101\n"
                               "cluster-key-file = /etc/holdfast/cluster.key\n"),
                     0);
    assert_string_equal(host_config_value("HOLDFAST_ENDPOINTS"), "10.0.0.1:7101,10.0.0.2:7101");
    assert_string_equal(host_config_value("HOLDFAST_CLUSTER_KEY_FILE"),
                        "/etc/holdfast/cluster.key");
    assert_null(host_config_value("HOLDFAST_POSTGRES_URL"));
    setenv("HOLDFAST_ENDPOINTS", "127.0.0.1:1", 1);
    assert_string_equal(host_config_value("HOLDFAST_ENDPOINTS"), "127.0.0.1:1");
    unsetenv("HOLDFAST_ENDPOINTS");
}

/* Further servers are changed together with the database of the URL, so they must belong to it. */
static void test_servers_of_another_url(void **state)
{
    (void)state;
    assert_int_equal(read_text("[holdfastctl]\npostgres-url = postgresql://db1/shop\n"
                               "postgres-servers-file = /etc/holdfast/postgres.servers\n"),
                     0);
    const char *file = "/etc/holdfast/postgres.servers";
    assert_string_equal(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"), file);
    setenv("HOLDFAST_POSTGRES_URL", "postgresql://drill/shop", 1);
    assert_null(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"));
    assert_int_equal(read_text("[holdfastctl]\npostgres-url = postgresql://db1/shop\n"
                               "postgres-servers-file = /etc/holdfast/postgres.servers\n"),
                     0);
    assert_null(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"));
    setenv("HOLDFAST_POSTGRES_URL", "postgresql://db1/shop", 1);
    assert_string_equal(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"), file);
    setenv("HOLDFAST_POSTGRES_URL", "postgresql://drill/shop", 1);
    setenv("HOLDFAST_POSTGRES_SERVERS_FILE", "/root/drill.servers", 1);
    assert_string_equal(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"), "/root/drill.servers");
    unsetenv("HOLDFAST_POSTGRES_URL");
    unsetenv("HOLDFAST_POSTGRES_SERVERS_FILE");
}

/* A demo without PostgreSQL has no URL in its shell, and must not get that of the host's own cluster. */
static void test_the_shell_of_a_demo(void **state)
{
    (void)state;
    assert_int_equal(read_text("[holdfastctl]\npostgres-url = postgresql://db1/shop\n"
                               "postgres-servers-file = /etc/holdfast/postgres.servers\n"),
                     0);
    assert_string_equal(host_config_value("HOLDFAST_POSTGRES_URL"), "postgresql://db1/shop");
    setenv("HOLDFAST_DEMO_DIR", "/tmp/demo", 1);
    assert_null(host_config_value("HOLDFAST_POSTGRES_URL"));
    assert_null(host_config_value("HOLDFAST_POSTGRES_SERVERS_FILE"));
    unsetenv("HOLDFAST_DEMO_DIR");
}

static void test_no_file(void **state)
{
    (void)state;
    assert_int_equal(host_config_read("/nowhere/ctl.ini"), 0);
}

static void test_a_wrong_name(void **state)
{
    (void)state;
    assert_int_equal(read_text("[holdfastctl]\nendpoint = 10.0.0.1:7101\n"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_file),
        cmocka_unit_test(test_values),
        cmocka_unit_test(test_servers_of_another_url),
        cmocka_unit_test(test_the_shell_of_a_demo),
        cmocka_unit_test(test_a_wrong_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
