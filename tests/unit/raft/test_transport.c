/* The Raft transport: delivery of messages, full queues, and peers that die or fall silent. */
#include "base/check.h"
#include "tests/unit/raft/transport_fixture.h"

static void test_messages_both_ways(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    node_start(f, 3);
    join(f, 1, 2);
    join(f, 1, 3);
    assert_true(transport_is_connected(f->nodes[1].transport, 2));
    assert_false(transport_is_connected(f->nodes[2].transport, 3));
    assert_false(send_read(f, 2, 3, 1)); /* no peer of its */
    for (uint64_t seq = 1; seq <= 5000; seq++) {
        assert_true(send_read(f, 1, 2, seq));
        assert_true(send_read(f, 2, 1, seq));
    }
    RUN_UNTIL(f, f->nodes[1].messages == 5000 && f->nodes[2].messages == 5000);
    assert_int_equal(f->nodes[1].from_last, 2);
    assert_int_equal(f->nodes[2].from_last, 1);
    assert_int_equal(f->nodes[3].messages, 0);
    struct transport_stats stats;
    transport_get_stats(f->nodes[1].transport, &stats);
    assert_int_equal(stats.messages_sent, 5000);
    assert_int_equal(stats.messages_received, 5000);
    assert_int_equal(stats.messages_dropped, 0);
}

static void test_entries_from_the_log(void **state)
{
    struct fixture *f = *state;
    struct entries entries;
    entries_make(&entries, ENTRIES_MAX);
    node_start(f, 1);
    node_start(f, 2);
    join(f, 1, 2);
    assert_true(send_entries(f, 1, 2, &entries));
    RUN_UNTIL(f, f->nodes[2].messages == 1);
    assert_int_equal(f->nodes[2].records_size, entries.size);
    entries_free(&entries);
}

/* Nothing is read while the queue is filled, for one loop serves both ends. */
static void test_queue_full_drops_whole_messages(void **state)
{
    struct fixture *f = *state;
    struct entries entries;
    entries_make(&entries, 10);
    node_start(f, 1);
    node_start(f, 2);
    join(f, 1, 2);
    uint64_t large = 0, seq = 0, dropped = 1;
    while (send_entries(f, 1, 2, &entries)) {
        large++;
    }
    while (dropped < 10) {
        if (send_read(f, 1, 2, seq + 1)) {
            seq++;
        } else {
            dropped++;
        }
    }
    assert_true(large * entries.size > TRANSPORT_OUTPUT_SIZE_MAX / 2);
    assert_true(seq > 0);
    RUN_UNTIL(f, f->nodes[2].messages == large + seq);
    assert_int_equal(f->nodes[2].seq_last, seq);
    struct transport_stats stats;
    transport_get_stats(f->nodes[1].transport, &stats);
    assert_int_equal(stats.messages_dropped, 10);
    assert_true(send_read(f, 1, 2, seq + 1));
    RUN_UNTIL(f, f->nodes[2].seq_last == seq + 1);
    assert_int_equal(f->nodes[1].disconnected, 0);
    entries_free(&entries);
}

static void test_peer_dies_and_returns(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    join(f, 1, 2);
    uint64_t seq = 0;
    for (unsigned round = 1; round <= 5; round++) {
        uint16_t port = node_port(&f->nodes[2]);
        node_stop(f, 2);
        RUN_UNTIL(f, f->nodes[1].disconnected == round);
        assert_false(transport_is_connected(f->nodes[1].transport, 2));
        send_read(f, 1, 2, ++seq); /* lost, not kept for later */
        node_start_on(f, 2, port);
        assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
        RUN_UNTIL(f, f->nodes[1].connected == round + 1 && f->nodes[2].state[1]);
        assert_true(send_read(f, 1, 2, ++seq));
        RUN_UNTIL(f, f->nodes[2].seq_last == seq);
        assert_int_equal(f->nodes[2].messages, round);
    }
}

static void test_malformed_messages(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    const uint8_t bad[][80] = {{0}, {99}, {1, 0, 0, 0, 255, 255, 255, 255, 1}, {16, 1}};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        struct raw r = raw_begin(f, 2, &f->nodes[1]);
        raw_prove(&r);
        raw_payload(&r, bad[i], 80);
        raw_expect_close(f, &r);
    }
    struct raw r = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&r);
    raw_payload(&r, bad[0], 0);
    raw_expect_close(f, &r);
    assert_int_equal(f->nodes[1].messages, 0);
}

/* Pings keep an idle connection alive well beyond the idle limit. */
static void test_idle_connections_live(void **state)
{
    struct fixture *f = *state;
    f->idle_timeout_ms = 0;
    node_start(f, 1);
    node_start(f, 2);
    join(f, 1, 2);
    run_for(f, TRANSPORT_IDLE_TIMEOUT_MS + 1500);
    assert_int_equal(f->nodes[1].disconnected + f->nodes[2].disconnected, 0);
    assert_int_equal(f->nodes[1].messages + f->nodes[2].messages, 0);
}

/* A peer that holds its sockets open and says nothing any more: cut off network, stopped process.
 */
static void test_silent_peer_is_noticed(void **state)
{
    struct fixture *f = *state;
    f->idle_timeout_ms = 0;
    node_start(f, 1);
    node_start(f, 2);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    struct raw r = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&r);
    raw_hello(&r);
    raw_note(&r, MESSAGE_INVITE, 0);
    RUN_UNTIL(f, f->nodes[1].connected == 1);
    RUN_UNTIL(f, f->nodes[1].disconnected == 1);
    raw_expect_close(f, &r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_messages_both_ways),
        TEST(test_entries_from_the_log),
        TEST(test_queue_full_drops_whole_messages),
        TEST(test_peer_dies_and_returns),
        TEST(test_malformed_messages),
        TEST(test_idle_connections_live),
        TEST(test_silent_peer_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
