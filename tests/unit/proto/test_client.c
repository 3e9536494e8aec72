/* The client submits commands: following the leader, joining, every retry. */
#include "base/check.h"
#include "net/client/client_internal.h"
#include "tests/unit/proto/client_fixture.h"

static void test_joined(void **state)
{
    (void)state;
    struct client *c = start(0, 1);
    struct request one;
    assert_int_equal(submit_wait(c, &one, 1, true, PATIENCE), CLIENT_OK);
    uint32_t frames = nodes[0].frames;
    enum { COUNT = 500 };
    static struct request many[COUNT];
    for (uint32_t i = 0; i < COUNT; i++) {
        encode(&many[i], 10 + i, true);
        assert_int_equal(submit(c, &many[i], PATIENCE), CLIENT_OK);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        run_until(&many[i].done);
        assert_int_equal(many[i].outcome, CLIENT_OK);
        assert_int_equal(many[i].index, 10 + i); /* its own answer */
        assert_int_equal(applied_keys[10 + i], 1);
    }
    assert_int_equal(nodes[0].frames, frames + 1); /* all in one */
    stop(c);
}

/* Returns how many frames carry five commands of one author, five of another, and five of nobody. */
static uint32_t count_frames_of_authors(void)
{
    static struct command_author authors[10]; /* As in a gateway, each command has its own copy. */
    for (uint32_t i = 0; i < ARRAY_COUNT(authors); i++) {
        authors[i] = (struct command_author){{"", 0}, str_from(i < 5 ? "ann" : "bob"), {"", 0}};
    }
    static struct request many[15];
    struct client *c = start(0, 0);
    assert_int_equal(submit_wait(c, &many[0], 1, true, PATIENCE), CLIENT_OK);
    uint32_t before = nodes[0].frames;
    for (uint32_t i = 0; i < ARRAY_COUNT(many); i++) {
        encode(&many[i], 10 + i, true);
        assert_int_equal(submit(c, &many[i], PATIENCE), CLIENT_OK);
        client_submit_author(&many[i].submit, i < 10 ? &authors[i] : NULL);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(many); i++) {
        run_until(&many[i].done);
        assert_int_equal(many[i].index, 10 + i);
    }
    uint32_t frames = nodes[0].frames - before;
    stop(c);
    return frames;
}

static void test_joined_by_author(void **state)
{
    (void)state;
    assert_int_equal(count_frames_of_authors(), 3);
}

static void test_follows_hint_and_poll(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_FOLLOWER; /* a transfer: everybody lives on */
    nodes[2].mode = MODE_LEADER;
    for (size_t i = 0; i < NODES; i++) {
        nodes[i].leader_id = 3;
        nodes[i].term = 2;
    }
    assert_int_equal(submit_wait(c, &r, 2, true, PATIENCE), CLIENT_OK);
    assert_int_equal(applied_keys[2], 1);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 3);
    stop(c);
}

static void leader_dies(uint32_t claims_version)
{
    struct client *c = start(0, 0);
    struct request keyed, bare;
    assert_int_equal(submit_wait(c, &keyed, 1, true, PATIENCE), CLIENT_OK);
    encode_order(&keyed, 2, true, claims_version);
    encode_order(&bare, 3, false, claims_version);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_LEADER;
    assert_int_equal(submit(c, &keyed, PATIENCE), CLIENT_OK);
    assert_int_equal(submit(c, &bare, PATIENCE), CLIENT_OK);
    run_until(&bare.done);
    assert_int_equal(bare.outcome, CLIENT_UNKNOWN); /* applied, and never sent again */
    run_until(&keyed.done);
    assert_int_equal(keyed.outcome, CLIENT_OK);
    assert_int_equal(applied_keys[2], 2); /* sent again: its key makes that safe */
    assert_int_equal(applied_keys[3], 1);
    node_stop(&nodes[0]);
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = nodes[2].term = 2;
    nodes[1].leader_id = nodes[2].leader_id = 2;
    assert_int_equal(submit_wait(c, &keyed, 4, true, PATIENCE), CLIENT_OK);
    assert_int_equal(submit_wait(c, &bare, 5, false, PATIENCE), CLIENT_OK);
    stop(c);
}

static void test_leader_dies(void **state)
{
    (void)state;
    for (uint32_t claims_version = 0; claims_version <= 3; claims_version++) {
        leader_dies(claims_version);
    }
}

static void test_frozen_leader(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    encode(&r, 2, true);
    assert_int_equal(submit(c, &r, PATIENCE), CLIENT_OK);
    uv_run(&loop, UV_RUN_ONCE);
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = nodes[2].term = 2;
    nodes[1].leader_id = nodes[2].leader_id = 2;
    run_until(&r.done);
    assert_int_equal(r.outcome, CLIENT_OK);
    assert_int_equal(applied_keys[2], 1);
    /* The old one wakes up and still believes: the higher term counts. */
    nodes[0].mode = MODE_LEADER;
    assert_int_equal(submit_wait(c, &r, 3, true, PATIENCE), CLIENT_OK);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 2);
    stop(c);
}

static void test_leader_that_only_others_hear(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request keyed, unkeyed, later;
    assert_int_equal(submit_wait(c, &keyed, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    nodes[2].mode = MODE_PASSES_ON;
    encode(&keyed, 2, true);
    encode(&unkeyed, 3, false);
    assert_int_equal(submit(c, &keyed, PATIENCE), CLIENT_OK);
    assert_int_equal(submit(c, &unkeyed, 3 * CLIENT_DETOUR_MS), CLIENT_OK);
    run_until(&keyed.done);
    assert_int_equal(keyed.outcome, CLIENT_OK);
    assert_int_equal(submit_wait(c, &later, 4, false, PATIENCE), CLIENT_OK);
    struct client_info info;
    client_get_info(c, &info);
    assert_int_equal(info.leader_id, 1);
    /* The leader may have it: it is not sent a second time. */
    run_until(&unkeyed.done);
    assert_int_equal(unkeyed.outcome, CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[3], 0);
    assert_int_equal(applied_keys[2] + applied_keys[4], 2);
    assert_int_equal(nodes[1].commands, 0);
    /* Heard again: the direct way. */
    nodes[0].mode = MODE_LEADER;
    uint32_t frames = nodes[0].frames;
    while (nodes[0].frames == frames) { /* a fast machine sends thousands before that */
        assert_int_equal(submit_wait(c, &later, 5, false, PATIENCE), CLIENT_OK);
    }
    stop(c);
}

/* Submits command `number`, has a node see it, and then lets its deadline pass, by the clock that
 * the client is told: once the attempt was answered or its link lost, or with `in_flight` while
 * it is on its way. */
static enum client_outcome submit_expire(struct client *c, struct request *r, uint32_t number,
                                         bool in_flight)
{
    encode(r, number, true);
    uint32_t frames = nodes[0].frames;
    assert_int_equal(submit(c, r, PATIENCE), CLIENT_OK);
    uint64_t end = uv_hrtime() / 1000000 + PATIENCE;
    struct client_info info;
    do {
        uv_run(&loop, UV_RUN_ONCE);
        client_get_info(c, &info);
        CHECK(uv_hrtime() / 1000000 < end && !r->done);
    } while (nodes[0].frames == frames || (info.in_flight > 0) != in_flight);
    client_submit_tick(c, r->submit.deadline.due);
    assert_true(r->done);
    return r->outcome;
}

static void nobody_leads(void)
{
    for (size_t i = 0; i < NODES; i++) {
        nodes[i].mode = MODE_FOLLOWER;
        nodes[i].leader_id = 0;
    }
}

static void test_outcomes_at_deadline(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_BUSY;
    assert_int_equal(submit_expire(c, &r, 2, false), CLIENT_QUEUE_FULL);
    assert_true(r.submit.retry_after_ms > 0);
    assert_int_equal(applied_keys[2], 0);
    nodes[0].mode = MODE_SILENT;
    assert_int_equal(submit_expire(c, &r, 3, true), CLIENT_UNKNOWN);
    nodes[0].mode = MODE_MALFORMED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_MALFORMED);
    nodes[0].mode = MODE_UNSUPPORTED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_UNSUPPORTED);
    nobody_leads();
    assert_int_equal(submit_expire(c, &r, 5, false), CLIENT_NO_LEADER);
    assert_int_equal(applied_keys[5], 0);
    nodes[0].mode = MODE_UNKNOWN;
    nodes[0].term = 2;
    assert_int_equal(submit_wait(c, &r, 6, false, PATIENCE), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[6], 1);
    nodes[0].mode = MODE_UNKNOWN;
    assert_int_equal(submit_wait(c, &r, 7, true, PATIENCE), CLIENT_OK);
    assert_int_equal(applied_keys[7], 2);
    stop(c);
}

/* The field decides, and not the message. */
static void test_revoked(void **state)
{
    static const struct {
        const char *message;
        Holdfast__Forbidden reason;
        bool revoked;
    } cases[] = {
        {"other words", HOLDFAST__FORBIDDEN__FORBIDDEN_REVOKED, true},
        {"the eligibility was revoked", HOLDFAST__FORBIDDEN__FORBIDDEN_NOT_PERMITTED, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct client *c = start(0, 0);
        struct request r;
        assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
        forbidden.reason = cases[i].reason;
        forbidden.message = cases[i].message;
        enum client_outcome outcome = submit_wait(c, &r, 2, true, PATIENCE);
        forbidden.message = NULL;
        assert_int_equal(outcome, CLIENT_FORBIDDEN);
        assert_int_equal(client_revoked(c) != NULL, cases[i].revoked);
        stop(c);
    }
}

/* "Nothing happened" may be said of a command only if no attempt can have taken effect. */
static void test_link_lost_and_nobody_leads(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct request r;
    assert_int_equal(submit_wait(c, &r, 1, true, PATIENCE), CLIENT_OK);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_FOLLOWER;
    nodes[1].leader_id = nodes[2].leader_id = nodes[0].leader_id = 0; /* nobody leads after it */
    assert_int_equal(submit_expire(c, &r, 2, false), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[2], 1);
    /* Nor does a refusal of the second attempt say anything about the first. */
    nodes[0].mode = MODE_LEADER;
    nodes[0].term = 2;
    assert_int_equal(submit_wait(c, &r, 3, true, PATIENCE), CLIENT_OK);
    nodes[0].dies_after_apply = true;
    nodes[0].mode_after = MODE_MALFORMED;
    assert_int_equal(submit_wait(c, &r, 4, true, PATIENCE), CLIENT_UNKNOWN);
    assert_int_equal(applied_keys[4], 1);
    stop(c);
}

static void test_queue_bounded(void **state)
{
    (void)state;
    struct client *c = start(10, 1);
    static struct request r[11];
    for (uint32_t i = 0; i < 10; i++) {
        encode(&r[i], i + 1, true);
        assert_int_equal(submit(c, &r[i], PATIENCE), CLIENT_OK);
    }
    encode(&r[10], 11, true);
    assert_int_equal(submit(c, &r[10], PATIENCE), CLIENT_QUEUE_FULL);
    assert_true(r[10].submit.retry_after_ms > 0);
    for (uint32_t i = 0; i < 10; i++) {
        run_until(&r[i].done);
    }
    assert_false(r[10].done);
    assert_int_equal(submit_wait(c, &r[10], 11, true, PATIENCE), CLIENT_OK);
    stop(c);
}

static void test_destroy_answers_everything(void **state)
{
    (void)state;
    struct client *c = start(0, 1);
    static struct request r[3];
    assert_int_equal(submit_wait(c, &r[0], 1, true, PATIENCE), CLIENT_OK);
    nodes[0].mode = MODE_SILENT;
    encode(&r[0], 2, true);
    submit(c, &r[0], PATIENCE);
    uint32_t frames = nodes[0].frames;
    while (nodes[0].frames == frames) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    encode(&r[1], 3, true); /* the window is full: never sent */
    submit(c, &r[1], PATIENCE);
    bool done = false;
    client_destroy(c, set_done, &done);
    assert_int_equal(r[0].outcome, CLIENT_UNKNOWN);
    assert_true(r[1].done);
    assert_int_equal(r[1].outcome, CLIENT_CLOSED);
    run_until(&done);
    stop(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_joined),
        cmocka_unit_test(test_joined_by_author),
        cmocka_unit_test(test_follows_hint_and_poll),
        cmocka_unit_test(test_leader_dies),
        cmocka_unit_test(test_frozen_leader),
        cmocka_unit_test(test_leader_that_only_others_hear),
        cmocka_unit_test(test_outcomes_at_deadline),
        cmocka_unit_test(test_revoked),
        cmocka_unit_test(test_link_lost_and_nobody_leads),
        cmocka_unit_test(test_queue_bounded),
        cmocka_unit_test(test_destroy_answers_everything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
