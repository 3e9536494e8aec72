/* Unit tests of server/group/beginning: the first entry of a new cluster's log and the raise of older data, with the real queue
 * and the real state machine. Members and the log are played by the test. */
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
#include "engine/views.h"
#include "proto/format.h"
#include "server/group/beginning.h"
#include "tests/unit/engine/apply.h"

#define BEGUN_MS 5000

/* ---- what is played ---- */

static struct replica_info info;

void replica_get_info(const struct replica *r, struct replica_info *out)
{
    (void)r;
    *out = info;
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

static void lead(struct stage *s, uint32_t second_reads, uint32_t third_reads)
{
    static const struct submit_queue_callbacks callbacks = {propose_cb, now_cb, monotonic_cb,
                                                            answered_cb, NULL};
    *s = (struct stage){.servers = {.items = {{"main", "host=x"}}, .count = 1}};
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
    s->group.engine = engine_create();
    s->beginning = beginning_create(&s->group);
    entries_count = 0;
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

static void end(struct stage *s)
{
    log_set_sink(NULL, NULL);
    beginning_destroy(s->beginning);
    entries[entries_count - 1].submit->cb(entries[entries_count - 1].submit,
                                          REPLICA_OUTCOME_UNKNOWN, 0);
    submit_queue_destroy(s->group.queue);
    engine_destroy(s->group.engine);
}

/* No successor finds a state between "none" and the whole beginning. */
static void expect_new_cluster(struct stage *s, uint64_t format)
{
    char words[64];
    snprintf(words, sizeof words, "begins in data format %u", (unsigned)format);
    assert_int_equal(entries_count, 1);
    assert_int_equal(format_after(0), 0);
    assert_int_equal(format_after(1), format);
    assert_non_null(strstr(said, words));
    assert_true(turn(s, BEGUN_MS + 99999)); /* once */
    assert_int_equal(entries_count, 1);
    end(s);
}

/* The configured PostgreSQL does not exist. */
static void test_newest_released_format(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_RELEASED);
    assert_true(turn(&s, BEGUN_MS));
    expect_new_cluster(&s, FORMAT_RELEASED);
}

static void test_a_member_of_the_previous_release(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_SERVED);
    assert_true(turn(&s, BEGUN_MS));
    expect_new_cluster(&s, FORMAT_SERVED);
}

/* One that was not heard may only be starting. One that is too old is refused by its peers, and lowers nothing. */
static void test_a_member_that_cannot_join_yet(void **state)
{
    (void)state;
    struct stage s;
    for (uint32_t reads = 0; reads < FORMAT_SERVED; reads++) {
        lead(&s, reads, FORMAT_NEWEST);
        assert_false(turn(&s, BEGUN_MS));
        assert_false(turn(&s, BEGUN_MS + BEGINNING_MEMBERS_MS - 1));
        assert_true(turn(&s, BEGUN_MS + BEGINNING_MEMBERS_MS));
        expect_new_cluster(&s, FORMAT_RELEASED);
    }
}

/* The next leadership waits as long as the first. */
static void test_leadership_is_lost(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, 0, FORMAT_NEWEST);
    assert_false(turn(&s, BEGUN_MS));
    beginning_reset(s.beginning);
    assert_false(turn(&s, BEGUN_MS + BEGINNING_MEMBERS_MS));
    assert_true(turn(&s, BEGUN_MS + 2 * BEGINNING_MEMBERS_MS));
    expect_new_cluster(&s, FORMAT_RELEASED);
}

/* ---- a leader with older data ---- */

static void load_format(struct stage *s, uint32_t format)
{
    struct command c = {.kind = COMMAND_INIT, .scope = STR_LITERAL("sys")};
    c.init.shards = s->group.config.shards;
    c.init.limits = s->group.config.limits;
    assert_int_equal(apply_command(s->group.engine, 1, BEGUN_MS, &c).result, RESULT_OK);
    if (format > FORMAT_INITIAL) {
        c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise.format = format};
        assert_int_equal(apply_command(s->group.engine, 2, BEGUN_MS, &c).result, RESULT_OK);
    }
}

/* One entry does it, without waiting for a member. A rollback's hold is part of that entry. */
static void test_older_data_is_raised(void **state)
{
    (void)state;
    struct stage s;
    for (uint32_t format = FORMAT_INITIAL; format < FORMAT_SERVED; format++) {
        for (int is_on_hold = 0; is_on_hold < 2; is_on_hold++) {
            lead(&s, 0, 0);
            load_format(&s, format);
            s.group.has_history_hold = is_on_hold != 0;
            assert_true(turn(&s, BEGUN_MS));
            assert_true(turn(&s, BEGUN_MS + 1));
            assert_int_equal(entries_count, 1);
            engine_apply(s.group.engine, 3, entries[0].data, entries[0].size, NULL, NULL);
            assert_int_equal(engine_format(s.group.engine), FORMAT_SERVED);
            assert_int_equal(engine_hold(s.group.engine),
                             is_on_hold != 0 ? HOLD_REASON_ROLLBACK : HOLD_REASON_NONE);
            end(&s);
        }
    }
}

static void test_a_raise_without_effect_is_repeated(void **state)
{
    (void)state;
    struct stage s;
    lead(&s, FORMAT_NEWEST, FORMAT_NEWEST);
    load_format(&s, 2);
    assert_true(turn(&s, BEGUN_MS));
    entries[0].submit->cb(entries[0].submit, REPLICA_OUTCOME_UNKNOWN, 0);
    assert_true(turn(&s, BEGUN_MS + 1));
    assert_int_equal(entries_count, 2);
    end(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_newest_released_format),
        cmocka_unit_test(test_a_member_of_the_previous_release),
        cmocka_unit_test(test_a_member_that_cannot_join_yet),
        cmocka_unit_test(test_leadership_is_lost),
        cmocka_unit_test(test_older_data_is_raised),
        cmocka_unit_test(test_a_raise_without_effect_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
