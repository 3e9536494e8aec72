/* Unit tests of server/group/beginning: the first entry of a new cluster's log, with the real queue and the real
 * state machine. Members, databases and the log are played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "server/group/beginning.h"
#include "storage/postgres/schema/schema_look.h"

#define BEGUN_MS 5000

/* ---- what is played ---- */

static struct replica_info info;

void replica_get_info(const struct replica *r, struct replica_info *out)
{
    (void)r;
    *out = info;
}

static struct {
    bool silent;
    uint32_t format; /* that the databases can hold */
    unsigned opened, open;
} databases;

struct schema_look *schema_look_open(const struct postgres_servers *servers, uint32_t format,
                                     uint64_t now_ms, uint64_t timeout_ms)
{
    static uint64_t end_ms;
    assert_int_equal(servers->count, 1);
    assert_int_equal(format, FORMAT_RELEASED);
    end_ms = now_ms + timeout_ms;
    databases.opened++;
    databases.open++;
    return (struct schema_look *)(void *)&end_ms;
}

bool schema_look_tick(struct schema_look *l, uint64_t now_ms, struct schema_seen *seen)
{
    if (databases.silent && now_ms < *(const uint64_t *)(const void *)l) {
        return false;
    }
    *seen = (struct schema_seen){.format = databases.silent ? 1 : databases.format,
                                 .away = databases.silent};
    snprintf(seen->why, sizeof seen->why, "%s",
             databases.silent                 ? "PostgreSQL is silent"
             : seen->format < FORMAT_RELEASED ? "run holdfastctl migrate up"
                                              : "");
    databases.open--;
    return true;
}

void schema_look_close(struct schema_look *l)
{
    databases.open -= l != NULL;
}

/* ---- the log: what a successor may find of it ---- */

#define ENTRIES_MAX 4

struct entry {
    uint8_t data[BATCH_SIZE_MAX];
    size_t size;
    struct replica_submit *submit;
};
static struct entry entries[ENTRIES_MAX];
static size_t entries_count;
static char said[2048];

static enum replica_status propose_cb(void *ctx, struct replica_submit *req, const void *data,
                                      size_t size, replica_submit_cb cb)
{
    (void)ctx;
    CHECK(entries_count < ENTRIES_MAX);
    memcpy(entries[entries_count].data, data, size);
    entries[entries_count].submit = req;
    entries[entries_count++].size = size;
    req->cb = cb;
    return REPLICA_OK;
}

static int64_t now_cb(void *ctx)
{
    (void)ctx;
    return BEGUN_MS;
}

static uint64_t monotonic_cb(void *ctx)
{
    (void)ctx;
    return 1;
}

static void answered_cb(void *ctx, struct submit_work *work)
{
    (void)ctx;
    (void)work;
}

static void say_cb(void *ctx, enum log_level level, const char *message)
{
    (void)ctx;
    (void)level;
    size_t length = strlen(said);
    snprintf(said + length, sizeof said - length, "%s\n", message);
}

/* The format after so many entries; 0: no state. */
static uint64_t format_after(size_t count)
{
    struct engine *e = engine_create();
    for (size_t i = 0; i < count; i++) {
        engine_apply(e, i + 1, entries[i].data, entries[i].size, NULL, NULL);
    }
    uint64_t format = engine_initialized(e) ? engine_format(e) : 0;
    engine_destroy(e);
    return format;
}

/* ---- a leader without a state ---- */

struct stage {
    struct postgres_servers servers;
    struct group group;
    struct beginning *beginning;
};

static void lead(struct stage *s, uint32_t second_reads, uint32_t third_reads, bool has_database)
{
    static const struct submit_queue_callbacks callbacks = {propose_cb, now_cb, monotonic_cb,
                                                            answered_cb, NULL};
    *s = (struct stage){.servers = {.items = {{"main", "host=x"}}, .count = has_database}};
    info = (struct replica_info){.peers_count = 3};
    const uint32_t reads[] = {0, second_reads, third_reads};
    for (uint64_t i = 0; i < 3; i++) {
        info.peers[i].member.id = i + 1;
        info.peers[i].formats = (struct format_range){reads[i] != 0, reads[i]};
    }
    s->group.config = (struct group_config){.id = 1,
                                            .cluster_id = {7},
                                            .shards = 2,
                                            .limits = {1, 1, 8, 8, 8, 8, 1, 64, 8, 0},
                                            .postgres = &s->servers};
    s->group.queue = submit_queue_create(&callbacks, NULL);
    s->beginning = beginning_create(&s->group);
    entries_count = 0;
    databases.silent = false;
    databases.format = FORMAT_RELEASED;
    databases.opened = 0;
    said[0] = '\0';
    log_set_sink(say_cb, NULL);
}

/* A turn of the loop. Returns whether the cluster has begun. */
static bool turn(struct stage *s, uint64_t now_ms)
{
    bool begun = beginning_turn(s->beginning, now_ms);
    submit_queue_dispatch(s->group.queue, begun);
    assert_int_equal(begun, entries_count > 0);
    return begun;
}

/* No successor finds a state between "none" and the whole beginning. */
static void expect(struct stage *s, uint64_t format, const char *words)
{
    assert_int_equal(entries_count, 1);
    assert_int_equal(format_after(0), 0);
    assert_int_equal(format_after(1), format);
    assert_non_null(strstr(said, words));
    assert_true(turn(s, BEGUN_MS + 99999)); /* once */
    assert_int_equal(entries_count, 1);
    assert_int_equal(databases.open, 0);
    log_set_sink(NULL, NULL);
    beginning_destroy(s->beginning);
    entries[0].submit->cb(entries[0].submit, REPLICA_OUTCOME_UNKNOWN, 0);
    submit_queue_destroy(s->group.queue);
}

static void test_newest_released_format(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_RELEASED, false);
    assert_true(turn(&s, BEGUN_MS));
    expect(&s, FORMAT_RELEASED, "begins in data format 9");
}

static void test_an_older_member(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, 1, true);
    assert_true(turn(&s, BEGUN_MS));
    assert_int_equal(databases.opened, 0); /* format 1 needs nothing of them */
    assert_non_null(strstr(said, "format raise --to 9"));
    expect(&s, 1, "node 3 reads formats up to 1");
}

/* It may only be starting. If it is older, its peers refuse it when it comes. */
static void test_a_member_that_was_not_heard(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, 0, FORMAT_NEWEST, false);
    assert_false(turn(&s, BEGUN_MS));
    assert_false(turn(&s, BEGUN_MS + BEGINNING_MEMBERS_MS - 1));
    assert_true(turn(&s, BEGUN_MS + BEGINNING_MEMBERS_MS));
    expect(&s, FORMAT_RELEASED, "");
    lead(&s, 0, FORMAT_NEWEST, false);
    assert_false(turn(&s, BEGUN_MS));
    info.peers[1].formats = (struct format_range){1, 1};
    assert_true(turn(&s, BEGUN_MS + 10));
    expect(&s, 1, "node 2 reads formats up to 1");
}

static void test_a_database_that_is_being_migrated(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_NEWEST, true);
    databases.format = 1;
    assert_false(turn(&s, BEGUN_MS));
    assert_non_null(strstr(said, "migrate up"));
    databases.format = FORMAT_RELEASED;
    assert_true(turn(&s, BEGUN_MS + 1000));
    expect(&s, FORMAT_RELEASED, "begins in data format 9");
}

static void test_a_database_without_the_schema(void **state)
{
    (void)state;
    struct stage s;
    for (int silent = 0; silent < 2; silent++) {
        lead(&s, FORMAT_NEWEST, FORMAT_NEWEST, true);
        databases.format = 1;
        databases.silent = silent != 0;
        for (uint64_t ms = 0; ms < BEGINNING_DATABASE_MS; ms += 100) {
            assert_false(turn(&s, BEGUN_MS + ms));
        }
        assert_true(turn(&s, BEGUN_MS + BEGINNING_DATABASE_MS + 1000));
        assert_non_null(strstr(said, "format raise --to 9"));
        expect(&s, 1, silent != 0 ? "PostgreSQL is silent" : "migrate up");
    }
}

/* Its last look may lack the time for an answer: then the one before counts. */
static void test_a_database_that_falls_silent(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_NEWEST, true);
    databases.format = 1;
    assert_false(turn(&s, BEGUN_MS));
    databases.silent = true;
    assert_false(turn(&s, BEGUN_MS + BEGINNING_DATABASE_MS - 1));
    assert_true(turn(&s, BEGUN_MS + BEGINNING_DATABASE_MS));
    expect(&s, 1, "not 9: run holdfastctl migrate up");
}

/* The next leadership waits as long as the first, and nothing of the old look is left. */
static void test_leadership_is_lost(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_NEWEST, true);
    databases.silent = true;
    assert_false(turn(&s, BEGUN_MS));
    assert_int_equal(databases.open, 1);
    beginning_reset(s.beginning);
    assert_int_equal(databases.open, 0);
    assert_false(turn(&s, BEGUN_MS + BEGINNING_DATABASE_MS));
    databases.silent = false;
    assert_true(turn(&s, BEGUN_MS + BEGINNING_DATABASE_MS + 10));
    expect(&s, FORMAT_RELEASED, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_newest_released_format),
        cmocka_unit_test(test_an_older_member),
        cmocka_unit_test(test_a_member_that_was_not_heard),
        cmocka_unit_test(test_a_database_that_is_being_migrated),
        cmocka_unit_test(test_a_database_without_the_schema),
        cmocka_unit_test(test_a_database_that_falls_silent),
        cmocka_unit_test(test_leadership_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
