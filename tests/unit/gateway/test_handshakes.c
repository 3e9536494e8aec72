/* The order in which waiting TLS handshakes get their turns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "gateway/http/handshakes.h"

#define TURNS_COUNT 1000

static struct handshakes all;
static struct handshake_queue peers[3];
static struct handshake_turn turns[TURNS_COUNT];

static int set_up(void **state)
{
    (void)state;
    handshakes_init(&all);
    memset(peers, 0, sizeof peers);
    memset(turns, 0, sizeof turns);
    return 0;
}

/* Turns are named by letters. */
static void add(struct handshake_queue *queue, const char *names)
{
    for (; *names != '\0'; names++) {
        handshakes_add(&all, queue, &turns[(unsigned char)*names]);
    }
}

/* Takes all turns, which must come in this order. */
static void expect_order(const char *names)
{
    char taken[64] = "";
    struct handshake_turn *t;
    assert_int_equal(all.waiting_count, strlen(names));
    for (size_t i = 0; i < sizeof taken - 1 && (t = handshakes_take(&all)) != NULL; i++) {
        assert_null(t->queue);
        taken[i] = (char)(t - turns);
    }
    assert_string_equal(taken, names);
    assert_int_equal(all.waiting_count, 0);
}

static void peers_take_turns_and_keep_their_order(void **state)
{
    (void)state;
    expect_order("");
    add(&peers[0], "abcd");
    add(&peers[1], "m");
    add(&peers[2], "xy");
    expect_order("amxbycd");
    add(&peers[2], "x"); /* emptied queues can be used again */
    add(&peers[0], "ab");
    expect_order("xab");
}

static void a_crowd_delays_another_peer_by_one_turn(void **state)
{
    (void)state;
    for (size_t i = 1; i < TURNS_COUNT; i++) {
        handshakes_add(&all, &peers[0], &turns[i]);
    }
    for (size_t i = 1; i < TURNS_COUNT; i++) {
        handshakes_add(&all, &peers[1], &turns[0]);
        assert_ptr_equal(handshakes_take(&all), &turns[i]);
        assert_ptr_equal(handshakes_take(&all), &turns[0]);
    }
    assert_null(handshakes_take(&all));
}

static void answered_handshakes_get_two_of_three_turns(void **state)
{
    (void)state;
    add(&all.answered, "ABCDEF");
    add(&peers[0], "abc");
    add(&peers[1], "xy");
    expect_order("aABxCDbEFyc");
    add(&all.answered, "ABCD"); /* and all turns when nobody else waits */
    expect_order("ABCD");
}

static void a_waiting_turn_keeps_its_place(void **state)
{
    (void)state;
    add(&peers[0], "aba");
    add(&peers[1], "a");
    add(&all.answered, "b");
    expect_order("ab");
}

static void any_turn_can_be_removed(void **state)
{
    static const char names[] = "axAbBcz";
    static const char *const rest[] = {"bABxc", "aABbc", "aBxbc", "aABxc",
                                       "aAxbc", "aABxb", "aABxbc"};
    for (size_t i = 0; names[i] != '\0'; i++) {
        set_up(state);
        add(&peers[0], "abc");
        add(&peers[1], "x");
        add(&all.answered, "AB");
        handshakes_remove(&all, &turns[(unsigned char)names[i]]);
        handshakes_remove(&all, &turns[(unsigned char)names[i]]);
        expect_order(rest[i]);
    }
}

/* A peer is freed with its last connection, so nothing may refer to its queue afterwards. */
static void an_emptied_queue_is_forgotten(void **state)
{
    (void)state;
    add(&peers[0], "a");
    add(&peers[1], "m");
    add(&peers[2], "xy");
    handshakes_remove(&all, &turns['m']);
    memset(&peers[1], 0xFF, sizeof peers[1]);
    assert_ptr_equal(handshakes_take(&all), &turns['a']);
    memset(&peers[0], 0xFF, sizeof peers[0]);
    expect_order("xy");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(peers_take_turns_and_keep_their_order, set_up),
        cmocka_unit_test_setup(a_crowd_delays_another_peer_by_one_turn, set_up),
        cmocka_unit_test_setup(answered_handshakes_get_two_of_three_turns, set_up),
        cmocka_unit_test_setup(a_waiting_turn_keeps_its_place, set_up),
        cmocka_unit_test(any_turn_can_be_removed),
        cmocka_unit_test_setup(an_emptied_queue_is_forgotten, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
