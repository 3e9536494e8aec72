/* The client reads: which node is asked, and that answers never go back in time. */
#include "net/client/client_internal.h"
#include "tests/unit/proto/client_fixture.h"

static void test_calls(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct call k;
    for (uint64_t target = 0; target <= NODES; target++) {
        call(c, &k, target, target == CLIENT_TARGET_LEADER, PATIENCE);
        run_until(&k.done);
        assert_int_equal(k.outcome, CLIENT_OK);
        assert_int_equal(k.status, HOLDFAST__STATUS__STATUS_NOT_FOUND);
        assert_int_equal(k.node, target == CLIENT_TARGET_LEADER ? 1 : target);
    }
    /* The leader moves while a strong read waits for it. */
    nodes[0].mode = MODE_FOLLOWER;
    nodes[0].leader_id = 2;
    nodes[1].mode = MODE_LEADER;
    nodes[1].term = 2;
    call(c, &k, CLIENT_TARGET_LEADER, true, PATIENCE);
    run_until(&k.done);
    assert_int_equal(k.node, 2);
    /* A link lost on the way: asked again. */
    nodes[2].mode = MODE_SILENT;
    call(c, &k, 3, false, PATIENCE);
    for (int i = 0; i < 5; i++) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    nodes[2].mode = MODE_FOLLOWER;
    for (size_t i = 0; i < LINKS; i++) {
        if (nodes[2].links[i] != NULL) {
            link_close(nodes[2].links[i]);
        }
    }
    run_until(&k.done);
    assert_int_equal(k.outcome, CLIENT_OK);
    assert_int_equal(k.node, 3);
    call(c, &k, 99, false, PATIENCE); /* no such node */
    client_call_tick(c, k.call.deadline.due);
    assert_int_equal(k.outcome, CLIENT_NO_LEADER);
    nodes[2].mode = MODE_SILENT;
    call(c, &k, 3, false, PATIENCE);
    while (k.call.node == NULL) { /* not sent yet */
        uv_run(&loop, UV_RUN_ONCE);
    }
    client_call_tick(c, k.call.deadline.due);
    assert_int_equal(k.outcome, CLIENT_UNKNOWN);
    call(c, &k, 3, false, PATIENCE);
    client_call_cancel(c, &k.call);
    assert_false(k.done);
    stop(c);
}

/* Which node answers; 0: none did within timeout_ms. */
static uint64_t read_any(struct client *c, uint64_t target, uint64_t timeout_ms)
{
    struct call k;
    call(c, &k, target, false, timeout_ms);
    run_until(&k.done);
    return k.outcome == CLIENT_OK ? k.node : 0;
}

static void run_for(uint64_t ms)
{
    for (uint64_t end = uv_now(&loop) + ms; uv_now(&loop) < end;) {
        uv_run(&loop, UV_RUN_ONCE);
    }
}

/* All nodes are heard, so that one of the followers is chosen. Returns it. */
static struct node *find_reader(struct client *c)
{
    bool all = false;
    while (!all) {
        uv_run(&loop, UV_RUN_ONCE);
        all = true;
        for (size_t i = 0; i < NODES; i++) {
            all = all && c->nodes[i].heard_ms > 0;
        }
    }
    uint64_t id = read_any(c, CLIENT_TARGET_ANY, PATIENCE);
    assert_true(id == 2 || id == 3);
    return &nodes[id - 1];
}

static struct node *other_follower(const struct node *n)
{
    return &nodes[n->id == 2 ? 2 : 1];
}

/* All go to one follower. Frozen, it is left at once, and the leader is read when there is no other. */
static void test_one_reader(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c), *other = other_follower(reader);
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    }
    reader->mode = MODE_SILENT;
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    }
    assert_non_null(reader->links[0]); /* nobody waited until the link was given up */
    assert_true(reader->reads <= 4 * NODES + 2);
    other->mode = MODE_SILENT;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), 1);
    reader->mode = MODE_FOLLOWER;
    run_for(UINT64_C(2) * CLIENT_POLL_MS);
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), 1); /* it stays for a while */
    c->reader_ms -= CLIENT_RELIEVE_MS;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    stop(c);
}

/* A node that is cut off from the others, and not from the client, would answer from an old state. */
static void test_reads_do_not_go_back(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c), *other = other_follower(reader);
    assert_int_equal(reader->min_index, 0); /* nothing was shown */
    reader->stands = true;
    reader->applied = uv_now(&loop);
    uint64_t shown = uv_now(&loop) + 1;
    client_show_index(c, shown);
    client_show_index(c, 1);
    assert_int_equal(client_shown_index(c), shown);
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    assert_int_equal(other->min_index, shown);
    uint64_t asked = reader->reads;
    for (int i = 0; i < 4 * NODES; i++) {
        assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other->id);
    }
    assert_int_equal(reader->reads, asked); /* no other read had to wait for it */

    /* Only the node that is behind is left: it answers those who do not mind. */
    other->mode = nodes[0].mode = MODE_SILENT;
    run_for(CLIENT_POLL_MS + 2 * CLIENT_SUSPECT_MS);
    asked = reader->reads;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, UINT64_C(4) * CLIENT_LATE_MS), 0);
    assert_true(reader->reads <= asked + 1); /* it has it, and is not asked again and again */
    assert_int_equal(read_any(c, CLIENT_TARGET_OLDER, PATIENCE), reader->id);
    assert_int_equal(reader->min_index, 0);
    reader->stands = false; /* it catches up */
    reader->applied = 0;
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), reader->id);
    stop(c);
}

/* Nobody has told this client of anything new, but other clients may have been. */
static void test_follower_that_is_far_behind(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    struct node *reader = find_reader(c);
    reader->stands = true;
    reader->applied = uv_now(&loop);
    while (read_any(c, CLIENT_TARGET_ANY, PATIENCE) == reader->id) {
        assert_true(uv_now(&loop) < reader->applied + PATIENCE);
        run_for(CLIENT_TICK_MS);
    }
    assert_int_equal(read_any(c, CLIENT_TARGET_ANY, PATIENCE), other_follower(reader)->id);
    stop(c);
}

static void test_time_does_not_go_back(void **state)
{
    (void)state;
    struct client *c = start(0, 0);
    (void)find_reader(c);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms = 1000000;
        c->nodes[i].heard_ms = uv_now(&loop);
    }
    int64_t now_ms = client_time_ms(c);
    assert_true(now_ms >= 1000000);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms -= 7;
    }
    assert_int_equal(client_time_ms(c), now_ms);
    for (size_t i = 0; i < NODES; i++) {
        c->nodes[i].time_ms -= INT64_C(2) * CLIENT_TIME_BACK_MS; /* it was a wrong clock */
    }
    assert_true(client_time_ms(c) < now_ms - CLIENT_TIME_BACK_MS);
    stop(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_calls),
        cmocka_unit_test(test_one_reader),
        cmocka_unit_test(test_reads_do_not_go_back),
        cmocka_unit_test(test_follower_that_is_far_behind),
        cmocka_unit_test(test_time_does_not_go_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
