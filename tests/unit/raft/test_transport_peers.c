/* The Raft transport: who is accepted as a peer, by key, ID, address and data format. */
#include <unistd.h>

#include "base/check.h"
#include "tests/unit/raft/transport_fixture.h"

static void test_strangers(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    /* 2 wants to talk to 1, which does not know it: refused, with its address told. */
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    RUN_UNTIL(f, f->nodes[1].strangers >= 2);
    assert_string_equal(f->nodes[1].stranger_address, f->nodes[2].address);
    assert_int_equal(f->nodes[1].messages, 0);
    assert_int_equal(f->nodes[1].connected + f->nodes[2].connected, 0);
    /* Accepted: both directions come up, and messages flow. */
    f->nodes[1].accept_strangers = true;
    RUN_UNTIL(f, f->nodes[1].state[2] && f->nodes[2].state[1]);
    assert_true(send_read(f, 1, 2, 1));
    assert_true(send_read(f, 2, 1, 1));
    RUN_UNTIL(f, f->nodes[1].messages == 1 && f->nodes[2].messages == 1);
    /* One that does not begin with its hello. */
    struct raw r = raw_begin(f, 3, &f->nodes[1]);
    raw_prove(&r);
    raw_message(&r, &(struct message_out){.kind = MESSAGE_READ, .term = 1, .seq = 50});
    raw_expect_close(f, &r);
    assert_int_equal(f->nodes[1].messages, 1);
}

static void test_wrong_key_and_wrong_id(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    f->identity.keys.shared[0] ^= 1;
    node_start(f, 2);
    f->identity.keys.shared[0] ^= 1;
    node_start(f, 3);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    /* 4 is said to be where 3 is. */
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 4, f->nodes[3].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[3].transport, 1, f->nodes[1].address), 0);
    run_for(f, 400);
    assert_int_equal(f->nodes[1].connected + f->nodes[2].connected, 0);
    assert_false(send_read(f, 1, 2, 1));
    assert_false(send_read(f, 1, 4, 1));
    assert_int_equal(f->nodes[2].messages + f->nodes[3].messages, 0);
}

static void test_remove_and_change_address(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    join(f, 1, 2);
    transport_remove_peer(f->nodes[1].transport, 2);
    transport_remove_peer(f->nodes[1].transport, 2);
    assert_int_equal(f->nodes[1].disconnected, 0); /* never from within */
    assert_false(send_read(f, 1, 2, 1));
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    RUN_UNTIL(f, f->nodes[1].disconnected == 1 && f->nodes[1].connected == 2);
    RUN_UNTIL(f, f->nodes[2].state[1]);
    /* 2 moves to another port. */
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    node_stop(f, 2);
    node_start(f, 2);
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    RUN_UNTIL(f,
              f->nodes[1].disconnected == 2 && f->nodes[1].connected == 3 && f->nodes[2].state[1]);
    assert_true(send_read(f, 1, 2, 1));
    RUN_UNTIL(f, f->nodes[2].messages == 1);
}

static void test_addresses(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    const char *bad[] = {"",
                         "127.0.0.1",
                         "127.0.0.1:",
                         "127.0.0.1:0",
                         ":7000",
                         "127.0.0.1:65536",
                         "127.0.0.1:70x",
                         "exam ple.org:7000",
                         "127.0.0.1:-1",
                         "[::1:7000",
                         "127.0.0.1: 7000",
                         "127.0.0.1:+700",
                         "1111111111111111111111111111111111111111111111111111111111111111:1"};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, bad[i]), -1);
    }
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 0, "127.0.0.1:1"), -1);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 1, "127.0.0.1:1"), -1);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, "node-2.invalid:1"), 0);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, "[::1]:1"), 0);
    for (uint64_t id = 3; id < 2 + TRANSPORT_PEERS_MAX; id++) {
        assert_int_equal(transport_set_peer(f->nodes[1].transport, id, "127.0.0.1:1"), 0);
    }
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 100, "127.0.0.1:1"), -1);
}

/* Wants to be connected, is not, and nothing gets through; until the older one is upgraded. */
static void test_formats_that_do_not_meet(void **state)
{
    struct fixture *f = *state;
    struct format_range seen;
    f->nodes[1].formats = (struct format_range){3, 4}; /* its state is of format 3 */
    f->nodes[2].formats = (struct format_range){1, 2};
    node_start(f, 1);
    node_start(f, 2);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    RUN_UNTIL(f, transport_peer_formats(f->nodes[1].transport, 2, &seen) && seen.newest == 2 &&
                     transport_peer_formats(f->nodes[2].transport, 1, &seen) && seen.oldest == 3);
    run_for(f, 300); /* they go on trying */
    assert_false(transport_is_connected(f->nodes[1].transport, 2));
    assert_false(transport_is_connected(f->nodes[2].transport, 1));
    assert_false(send_read(f, 1, 2, 1));
    assert_false(send_read(f, 2, 1, 1));
    assert_int_equal(f->nodes[1].messages + f->nodes[2].messages, 0);

    uint16_t port = node_port(&f->nodes[2]);
    node_stop(f, 2);
    f->nodes[2].formats = (struct format_range){1, 3};
    node_start_on(f, 2, port);
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    RUN_UNTIL(f, transport_is_connected(f->nodes[1].transport, 2) &&
                     transport_is_connected(f->nodes[2].transport, 1));
    RUN_UNTIL(f, send_read(f, 1, 2, 1));
    RUN_UNTIL(f, f->nodes[2].messages > 0);
}

/* The format was raised while both were connected: the one that does not read it is cut off. */
static void test_format_is_raised(void **state)
{
    struct fixture *f = *state;
    struct format_range seen;
    f->nodes[1].formats = (struct format_range){1, 2};
    f->nodes[2].formats = (struct format_range){1, 2};
    f->nodes[3].formats = (struct format_range){1, 1};
    for (unsigned i = 1; i <= 3; i++) {
        node_start(f, i);
    }
    for (unsigned i = 2; i <= 3; i++) {
        assert_int_equal(transport_set_peer(f->nodes[1].transport, i, f->nodes[i].address), 0);
        assert_int_equal(transport_set_peer(f->nodes[i].transport, 1, f->nodes[1].address), 0);
    }
    RUN_UNTIL(f, transport_is_connected(f->nodes[1].transport, 2) &&
                     transport_is_connected(f->nodes[1].transport, 3) &&
                     transport_is_connected(f->nodes[3].transport, 1));
    transport_set_formats(f->nodes[1].transport, (struct format_range){2, 2});
    RUN_UNTIL(f, !transport_is_connected(f->nodes[1].transport, 3) &&
                     !transport_is_connected(f->nodes[3].transport, 1));
    RUN_UNTIL(f, transport_peer_formats(f->nodes[2].transport, 1, &seen) && seen.oldest == 2);
    run_for(f, 300); /* it goes on trying */
    assert_false(transport_is_connected(f->nodes[1].transport, 3));
    assert_false(send_read(f, 1, 3, 1));
    assert_true(transport_is_connected(f->nodes[1].transport, 2));
}

/* Whoever does not say what it reads is refused, too. */
static void test_a_stranger_of_another_format(void **state)
{
    struct fixture *f = *state;
    f->nodes[1].formats = (struct format_range){2, 2};
    f->nodes[1].accept_strangers = true;
    node_start(f, 1);
    struct raw r = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&r);
    struct message_out hello = {.kind = MESSAGE_HELLO, .data = "127.0.0.1:9", .data_size = 11};
    raw_message(&r, &hello);
    raw_expect_close(f, &r);
    assert_int_equal(f->nodes[1].strangers, 0);
    r = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&r);
    hello.seq = 1;
    hello.index = 2;
    raw_message(&r, &hello);
    RUN_UNTIL(f, f->nodes[1].strangers == 1);
    close(r.fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_strangers),
        TEST(test_wrong_key_and_wrong_id),
        TEST(test_remove_and_change_address),
        TEST(test_addresses),
        TEST(test_formats_that_do_not_meet),
        TEST(test_format_is_raised),
        TEST(test_a_stranger_of_another_format),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
