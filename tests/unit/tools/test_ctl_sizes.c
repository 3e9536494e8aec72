/* The limits that setup chooses. Usage: test_ctl_sizes docs/operations/sizing.md */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/config/options.h"
#include "base/prng.h"
#include "proto/command/footprint.h"
#include "raft/replica.h"
#include "tools/ctl/setup/sizes.h"

#define KIB    UINT64_C(1024)
#define MIB    (KIB * KIB)
#define GIB    (KIB * MIB)
#define PLENTY (1024 * GIB)

static const char *page_path;
static const unsigned hosts_gb[] = {1, 2, 4, 8, 16, 32};

static uint64_t value_of(const char *lines, const char *name)
{
    char key[32], text[32];
    uint64_t value;
    for (const char *at = lines; *at != '\0'; at = strchr(at, '\n') + 1) {
        assert_int_equal(sscanf(at, "%31s = %31s", key, text), 2);
        if (strcmp(key, name) == 0) {
            assert_true(option_parse_size(text, &value));
            return value;
        }
    }
    fail_msg("no %s in:\n%s", name, lines);
    return 0;
}

static struct footprint node_of(const struct sizes *s)
{
    static const char *const names[] = {"skus-max",          "sales-max",  "users-max",
                                        "eligibilities-max", "orders-max", "idempotency-max",
                                        "leases-max",        "events-max"};
    struct footprint f = {.segment_size = value_of(s->node, "segment-size"),
                          .checkpoint_size = value_of(s->node, "checkpoint-size"),
                          .checkpoint_entries = value_of(s->node, "checkpoint-entries"),
                          .trailing_entries = value_of(s->node, "trailing-entries"),
                          .catch_up_log_size = value_of(s->node, "catch-up-log-size"),
                          .low_space = value_of(s->node, "low-space")};
    for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
        command_limits_set(&f.limits, l, (uint32_t)value_of(s->node, names[l - LIMIT_SKUS]));
    }
    return f;
}

/* The worst case by sizing.md, "Gateways". */
static uint64_t gateway_memory(const char *lines)
{
    return 45 * MIB + (value_of(lines, "workers") - 1) * 16 * MIB +
           value_of(lines, "connections-max") * 16 * KIB +
           value_of(lines, "requests-max") * 13 * KIB + value_of(lines, "buffers-max");
}

static struct sizes chosen(uint64_t memory, uint64_t disk, unsigned cpus)
{
    struct sizes s;
    assert_true(sizes_choose(&(struct machine){memory, disk, cpus}, &s));
    return s;
}

/* A kernel keeps up to a seventh for itself. */
static void test_a_host_reports_less_than_its_name(void **state)
{
    (void)state;
    uint64_t smaller = 0;
    for (size_t i = 0; i < ARRAY_COUNT(hosts_gb); i++) {
        struct sizes whole = chosen(hosts_gb[i] * GIB, PLENTY, 2),
                     less = chosen(hosts_gb[i] * GIB / 7 * 6, PLENTY, 2);
        assert_string_equal(whole.node, less.node);
        assert_true(value_of(whole.node, "orders-max") > smaller);
        smaller = value_of(whole.node, "orders-max");
    }
}

static void test_2_gb_hold_10000_units_for_100000_buyers(void **state)
{
    (void)state;
    struct sizes s = chosen(1900 * MIB, 10 * GIB, 1);
    struct command_limits l = node_of(&s).limits;
    assert_true(l.users_max >= 100000 && l.eligibilities_max >= 100000);
    assert_true(l.idempotency_max >= 4 * 100000);
    assert_true(l.orders_max >= 2 * 10000);
    assert_true(l.events_max >= 3 * 10000);
    assert_string_equal(
        s.summary, "room for 20,000 orders and 110,000 users in memory, and 2,304 connections");
}

static uint64_t number_before(const char *text, const char *words)
{
    const char *at = strstr(text, words);
    assert_non_null(at);
    while (at > text && at[-1] != ' ') {
        at--;
    }
    return strtoull(at, NULL, 10);
}

static void test_a_refusal_names_what_is_enough(void **state)
{
    (void)state;
    struct sizes s;
    assert_false(sizes_choose(&(struct machine){512 * MIB, 100 * MIB, 1}, &s));
    assert_non_null(strstr(s.summary, "but has 512 MiB"));
    assert_non_null(strstr(s.summary, "but has 100 MiB"));
    assert_string_equal(s.node, "");
    uint64_t memory = number_before(s.summary, " MiB of memory") * MIB;
    uint64_t disk = number_before(s.summary, " MiB of free disk") * MIB;
    (void)chosen(memory, disk, 1);
    assert_false(sizes_choose(&(struct machine){memory - MIB, disk, 1}, &s));
    assert_null(strstr(s.summary, "disk"));
    assert_false(sizes_choose(&(struct machine){memory, disk - MIB, 1}, &s));
    assert_null(strstr(s.summary, "memory"));
}

static void test_a_small_disk_is_named(void **state)
{
    (void)state;
    struct sizes small = chosen(16 * GIB, 4 * GIB, 4), large = chosen(16 * GIB, PLENTY, 4);
    struct sizes next =
        chosen(16 * GIB, number_before(small.summary, " GiB of free disk") * GIB, 4);
    assert_true(value_of(next.node, "orders-max") > value_of(small.node, "orders-max"));
    assert_string_equal(small.gateway, large.gateway);
    assert_null(strstr(large.summary, "disk"));
}

static void expect_fits(const struct machine *m, const struct sizes *s)
{
    const uint64_t others =
        384 * MIB; /* the system, PostgreSQL, the relay and the backup service */
    struct footprint node = node_of(s);
    assert_true(footprint_memory(&node, FILLING_LARGEST) +
                    footprint_state(&node.limits, FILLING_LARGEST) + gateway_memory(s->gateway) +
                    value_of(s->gateway, "connections-max") * 16 * KIB + /* HTTP/2 */
                    gateway_memory(s->admin) + others <=
                m->memory_bytes);
    assert_true(footprint_disk(&node, FILLING_LARGEST) <= m->disk_bytes / 2);
    assert_null(footprint_judge(&node, true, RESOURCE_MEMORY, m->memory_bytes).cure);
    assert_null(footprint_judge(&node, true, RESOURCE_DISK, m->disk_bytes).cure);
    assert_true(node.trailing_entries >= REPLICA_IN_FLIGHT_MAX); /* a node keeps no fewer */
    /* disks.md, "Choose --low-space" */
    assert_true(node.low_space >= 7 * node.segment_size + 2 * node.checkpoint_size);
    assert_true(node.limits.events_max >= node.limits.orders_max);

    uint64_t workers = value_of(s->gateway, "workers");
    assert_in_range(workers, 1, m->cpus);
    assert_true(value_of(s->gateway, "buffers-max") >= workers * 8 * MIB);
    assert_true(value_of(s->gateway, "connections-max") < workers * 65536);
}

static uint64_t random_size(struct prng *prng)
{
    return prng_below(prng, (256 * MIB) << prng_below(prng, 14));
}

static void test_random_machines(void **state)
{
    (void)state;
    struct prng prng = prng_init(38);
    unsigned accepted = 0;
    for (int round = 0; round < 3000; round++) {
        struct machine m = {0};
        m.memory_bytes = random_size(&prng);
        m.disk_bytes = random_size(&prng);
        m.cpus = 1 + (unsigned)prng_below(&prng, 200);
        struct sizes s, other;
        if (!sizes_choose(&m, &s)) {
            assert_true(m.memory_bytes < GIB || m.disk_bytes < 3 * GIB);
            assert_non_null(strstr(s.summary, "it needs"));
            continue;
        }
        accepted++;
        expect_fits(&m, &s);

        struct machine least = sizes_needed(&m);
        least.cpus = m.cpus;
        assert_true(least.memory_bytes <= m.memory_bytes && least.disk_bytes <= m.disk_bytes);
        assert_true(sizes_choose(&least, &other));
        assert_string_equal(other.node, s.node);
        assert_string_equal(other.gateway, s.gateway);

        struct machine twin = {m.memory_bytes, m.disk_bytes, 1};
        assert_true(sizes_choose(&twin, &other));
        expect_fits(&twin, &other);
        assert_string_equal(s.node, other.node);

        m.memory_bytes += random_size(&prng);
        m.disk_bytes += random_size(&prng);
        assert_true(sizes_choose(&m, &other));
        struct command_limits before = node_of(&s).limits, after = node_of(&other).limits;
        assert_false(command_limits_raise(&after, &before));
        assert_true(after.events_max >= before.events_max);
    }
    assert_in_range(accepted, 1000, 2900);
}

static void test_measuring_a_directory_that_does_not_exist(void **state)
{
    (void)state;
    static const char *const paths[] = {"/tmp/not/there/", "not/there", "."};
    for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
        struct machine m;
        machine_measure(paths[i], &m);
        assert_true(m.disk_bytes > 0 && m.cpus > 0);
        assert_in_range(m.memory_bytes, 1, UINT64_MAX - 1);
    }
    struct machine m;
    machine_measure("/proc/not/there", &m); /* the nearest directory counts, not the root */
    assert_int_equal(m.disk_bytes, 0);
}

static void write_row(unsigned gb, char *row, size_t size)
{
    struct sizes s = chosen(gb * GIB, PLENTY, 64), less;
    struct command_limits l = node_of(&s).limits;
    unsigned disk_gib = 1;
    while (!sizes_choose(&(struct machine){gb * GIB, disk_gib * GIB, 64}, &less) ||
           strcmp(less.node, s.node) != 0) {
        disk_gib++;
    }
    snprintf(row, size, "| %u GB | %u GiB | %u | %u | %u | %u | %u | %" PRIu64 " | %" PRIu64 " |\n",
             gb, disk_gib, l.orders_max, l.users_max, l.events_max, l.skus_max, l.sales_max,
             value_of(s.gateway, "connections-max"), value_of(s.gateway, "workers"));
}

static void test_the_manual_has_the_table(void **state)
{
    (void)state;
    static char page[1 << 16];
    size_t size = 0;
    FILE *f = fopen(page_path, "re");
    assert_non_null(f);
    for (int c; (c = fgetc(f)) != EOF && size < sizeof page - 1;) {
        page[size] = (char)c;
        size += c != ','; /* it writes 50,000 */
    }
    fclose(f);
    bool complete = true;
    for (size_t i = 0; i < ARRAY_COUNT(hosts_gb); i++) {
        char row[256];
        write_row(hosts_gb[i], row, sizeof row);
        if (strstr(page, row) == NULL) {
            print_error("%s lacks %s", page_path, row);
            complete = false;
        }
    }
    assert_true(complete);
}

int main(int argc, char **argv)
{
    CHECK(argc == 2);
    page_path = argv[1];
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_host_reports_less_than_its_name),
        cmocka_unit_test(test_2_gb_hold_10000_units_for_100000_buyers),
        cmocka_unit_test(test_a_refusal_names_what_is_enough),
        cmocka_unit_test(test_a_small_disk_is_named),
        cmocka_unit_test(test_random_machines),
        cmocka_unit_test(test_measuring_a_directory_that_does_not_exist),
        cmocka_unit_test(test_the_manual_has_the_table),
    };
    return cmocka_run_group_tests_name("sizes", tests, NULL, NULL);
}
