/* The Raft transport: which connection carries the messages of a peer, so that they stay in order. */
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/raft/transport_fixture.h"

/* Node 2's first connection is late with its proof; meanwhile its second one is up and used. What
 * the first still brings must not be delivered: its place in the order is long past. */
static void test_older_connection_that_opens_later(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    struct raw late = raw_begin(f, 2, &f->nodes[1]);
    join(f, 1, 2);
    assert_true(send_read(f, 2, 1, 10));
    RUN_UNTIL(f, f->nodes[1].seq_last == 10);
    raw_prove(&late);
    raw_hello(&late);
    raw_message(&late, &(struct message_out){.kind = MESSAGE_READ, .term = 1, .seq = 5});
    raw_expect_close(f, &late);
    assert_int_equal(f->nodes[1].messages, 1);
    assert_true(send_read(f, 2, 1, 11)); /* and the newer one goes on */
    RUN_UNTIL(f, f->nodes[1].seq_last == 11);
    assert_int_equal(f->nodes[1].disconnected, 0);
}

/* A newer connection replaces an older one that is still open, which is closed before the invitation. */
static void test_newer_connection_replaces(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    /* Node 2 does not connect by itself: 1 is no peer of it. Raw sockets speak for it. */
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[2].address), 0);
    struct raw first = raw_begin(f, 2, &f->nodes[1]);
    struct raw second = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&first);
    raw_hello(&first);
    raw_expect(f, &first, MESSAGE_HELLO);
    raw_expect(f, &first, MESSAGE_INVITE);
    raw_message(&first, &(struct message_out){.kind = MESSAGE_READ, .term = 1, .seq = 1});
    RUN_UNTIL(f, f->nodes[1].messages == 1);
    raw_prove(&second);
    raw_hello(&second);
    raw_expect(f, &second, MESSAGE_HELLO);
    raw_expect(f, &second, MESSAGE_INVITE);
    raw_message(&second, &(struct message_out){.kind = MESSAGE_READ, .term = 1, .seq = 100});
    RUN_UNTIL(f, f->nodes[1].messages == 2);
    raw_expect_close(f, &first);
    assert_int_equal(f->nodes[1].messages, 2);
    assert_int_equal(f->nodes[1].seq_last, 100);
    raw_message(&second, &(struct message_out){.kind = MESSAGE_READ, .term = 1, .seq = 101});
    RUN_UNTIL(f, f->nodes[1].seq_last == 101);
    close(second.fd);
}

/* Node 1 has a wrong address for node 2, so only node 2 can connect. */
static void test_one_connection_is_enough(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    node_start(f, 2);
    node_start(f, 3);
    assert_int_equal(transport_set_peer(f->nodes[1].transport, 2, f->nodes[3].address), 0);
    assert_int_equal(transport_set_peer(f->nodes[2].transport, 1, f->nodes[1].address), 0);
    RUN_UNTIL(f, f->nodes[1].state[2] && f->nodes[2].state[1]);
    for (uint64_t seq = 1; seq <= 5000; seq++) {
        assert_true(send_read(f, 1, 2, seq));
        assert_true(send_read(f, 2, 1, seq));
    }
    RUN_UNTIL(f, f->nodes[1].messages == 5000 && f->nodes[2].messages == 5000);
    assert_false(transport_is_reachable(f->nodes[1].transport, 2));
    assert_true(transport_is_reachable(f->nodes[2].transport, 1));
    RUN_UNTIL(f, f->nodes[1].clock_samples > 0 && f->nodes[2].clock_samples > 0);

    /* Both queues of the connection are full, and neither direction blocks the other. */
    struct entries entries;
    entries_make(&entries, 10);
    uint64_t sent[] = {0, 5000, 5000};
    for (uint64_t from = 1; from <= 2; from++) {
        while (send_entries(f, from, 3 - from, &entries)) {
            sent[from]++;
        }
    }
    RUN_UNTIL(f, f->nodes[2].messages == sent[1] && f->nodes[1].messages == sent[2]);
    assert_int_equal(f->nodes[1].disconnected + f->nodes[2].disconnected, 0);
    entries_free(&entries);

    /* The node that accepted the connection can announce a new format on it. */
    struct format_range seen;
    transport_set_formats(f->nodes[1].transport, (struct format_range){2, FORMAT_NEWEST});
    RUN_UNTIL(f, transport_peer_formats(f->nodes[2].transport, 1, &seen) && seen.oldest == 2);
}

/* Node 1 invites on the second connection only when the first one is closed. */
static void test_one_source_at_a_time(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    struct raw out = raw_accept(f);
    raw_hello(&out);
    raw_expect(f, &out, MESSAGE_INVITE);
    struct raw in = raw_connect(f);
    raw_round_trip(f, &in);
    raw_note(&in, MESSAGE_READ, 2); /* This could overtake messages on the other connection. */
    raw_expect_close(f, &in);
    raw_note(&out, MESSAGE_READ, 1);
    RUN_UNTIL(f, f->nodes[1].seq_last == 1);

    in = raw_connect(f);
    close(out.fd);
    raw_expect(f, &in, MESSAGE_INVITE);
    raw_note(&in, MESSAGE_READ, 3);
    RUN_UNTIL(f, f->nodes[1].seq_last == 3);
    assert_int_equal(f->nodes[1].messages, 2);
    close(in.fd);
}

/* Node 1 sends where it was invited last, and its driver learns that messages may be lost. */
static void test_messages_follow_the_invitation(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    struct raw out = raw_accept(f);
    raw_hello(&out);
    raw_expect(f, &out, MESSAGE_INVITE);
    assert_false(send_read(f, 1, 2, 1));
    raw_note(&out, MESSAGE_INVITE, 0);
    RUN_UNTIL(f, f->nodes[1].connected == 1);
    struct raw in = raw_connect(f);
    assert_true(send_read(f, 1, 2, 2));
    assert_int_equal(raw_expect(f, &out, MESSAGE_READ).seq, 2);

    raw_note(&in, MESSAGE_INVITE, 0);
    RUN_UNTIL(f, f->nodes[1].connected == 2);
    assert_true(send_read(f, 1, 2, 3));
    assert_int_equal(raw_expect(f, &in, MESSAGE_READ).seq, 3);
    close(in.fd);
    close(out.fd);
}

static void test_first_frame_is_a_hello(void **state)
{
    struct fixture *f = *state;
    node_start(f, 1);
    struct raw out = raw_accept(f);
    raw_note(&out, MESSAGE_READ, 1);
    raw_expect_close(f, &out);
    struct raw in = raw_begin(f, 2, &f->nodes[1]);
    raw_prove(&in);
    raw_note(&in, MESSAGE_READ, 2);
    raw_expect_close(f, &in);
    assert_int_equal(f->nodes[1].messages, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_older_connection_that_opens_later), TEST(test_newer_connection_replaces),
        TEST(test_one_connection_is_enough),          TEST(test_one_source_at_a_time),
        TEST(test_messages_follow_the_invitation),    TEST(test_first_frame_is_a_hello),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
