/* When nodes without data may begin a cluster: docs/internals/design/replication.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "server/options.h"
#include "server/start/founding_rule.h"

static struct node_options options = {.id = 1,
                                      .members = {{1, "10.0.0.1:7001", "10.0.0.1:7101"},
                                                  {2, "10.0.0.2:7001", "10.0.0.2:7101"},
                                                  {3, "10.0.0.3:7001", "10.0.0.3:7101"}},
                                      .members_count = 3};

/* ---- what a status says ---- */

static Holdfast__Member theirs[3];
static Holdfast__Member *list[3];

/* Of node 2, blank, with the same list of members. */
static Holdfast__NodeStatusResult status_of_a_blank_node(void)
{
    Holdfast__NodeStatusResult s = HOLDFAST__NODE_STATUS_RESULT__INIT;
    for (size_t i = 0; i < 3; i++) {
        holdfast__member__init(&theirs[i]);
        theirs[i].id = options.members[i].id;
        theirs[i].raft_address = options.members[i].raft_address;
        theirs[i].node_address = options.members[i].node_address;
        list[i] = &theirs[i];
    }
    s.id = 2;
    s.members = list;
    s.n_members = 3;
    s.refilling = true;
    s.startup_phase = 4;
    s.founding = FOUNDING_REPORT_MAY_BEGIN;
    return s;
}

static struct founding_peer read_status(const Holdfast__NodeStatusResult *s)
{
    struct founding_peer p = {.id = 2};
    founding_read_status(&p, s, &options);
    return p;
}

static void test_states(void **state)
{
    (void)state;
    Holdfast__NodeStatusResult s = status_of_a_blank_node();
    struct founding_peer p = read_status(&s);
    assert_int_equal(p.state, FOUNDING_BLANK);
    assert_true(p.ready && p.knows_us && !p.told);
    s.founding = FOUNDING_REPORT_WAITS;
    s.founding_told = true;
    p = read_status(&s);
    assert_true(!p.ready && p.told);

    s = status_of_a_blank_node();
    s.startup_phase = 1; /* what it has is not read yet */
    assert_int_equal(read_status(&s).state, FOUNDING_SILENT);
    s.startup_phase = 2;
    assert_int_equal(read_status(&s).state, FOUNDING_SILENT);

    s = status_of_a_blank_node();
    s.founding = FOUNDING_REPORT_NONE;
    s.refilling = false;
    s.term = 1;
    s.last_index = 1;
    s.startup_phase = 2; /* as until it has a leader */
    p = read_status(&s);
    assert_int_equal(p.state, FOUNDING_BEGUN);
    assert_true(p.told && p.ready);
    s.refilling = true; /* the same entry, but from a leader */
    assert_int_equal(read_status(&s).state, FOUNDING_DATA);
    s.refilling = false;
    s.last_index = 2;
    assert_int_equal(read_status(&s).state, FOUNDING_DATA);

    s = status_of_a_blank_node();
    s.term = 3; /* it voted */
    assert_int_equal(read_status(&s).state, FOUNDING_DATA);
    s = status_of_a_blank_node();
    s.installing = true;
    assert_int_equal(read_status(&s).state, FOUNDING_DATA);
    s = status_of_a_blank_node();
    s.checkpoint_index = 9;
    assert_int_equal(read_status(&s).state, FOUNDING_DATA);
}

static void test_lists_are_compared(void **state)
{
    (void)state;
    Holdfast__NodeStatusResult s = status_of_a_blank_node();
    assert_string_equal(read_status(&s).difference, "");
    s.n_members = 2;
    assert_string_equal(read_status(&s).difference, "node 2's list lacks node 3");
    s.n_members = 3;
    theirs[2].id = 4;
    assert_string_equal(read_status(&s).difference, "node 2's list lacks node 3");
    static char elsewhere[] = "10.0.0.9:7101";
    theirs[2].id = 3;
    theirs[2].node_address = elsewhere;
    assert_non_null(strstr(read_status(&s).difference, "10.0.0.9:7101"));
    s = status_of_a_blank_node();
    options.members_count = 2;
    assert_string_equal(read_status(&s).difference,
                        "node 2's list has node 3, this node's list lacks it");
    options.members_count = 3;
    theirs[0].id = 7;
    assert_false(read_status(&s).knows_us);
    s.last_index = 9; /* members of a cluster come and go */
    assert_string_equal(read_status(&s).difference, "");
}

/* ---- the decision ---- */

#define BLANK                                                                                      \
    {                                                                                              \
        .state = FOUNDING_BLANK, .ready = true                                                     \
    }
#define BEGUN                                                                                      \
    {                                                                                              \
        .state = FOUNDING_BEGUN, .ready = true, .told = true, .term = 1                            \
    }

static enum founding_step step(const struct founding_peer *peers, bool told)
{
    return founding_decide(peers, 2, told).step;
}

static void test_every_member_is_heard_first(void **state)
{
    (void)state;
    struct founding_peer p[2] = {BLANK, BLANK};
    assert_int_equal(step(p, true), FOUNDING_BEGIN);
    assert_int_equal(step(p, false), FOUNDING_WAIT_WORD);
    p[1].told = true; /* one is enough */
    assert_int_equal(step(p, false), FOUNDING_BEGIN);
    p[0].state = FOUNDING_SILENT; /* who knows what it has? */
    assert_int_equal(step(p, true), FOUNDING_WAIT_PEER);
    assert_int_equal(founding_decide(p, 2, true).about, 0);
    assert_int_equal(founding_decide(NULL, 0, true).step, FOUNDING_BEGIN);
    assert_int_equal(founding_decide(NULL, 0, false).step, FOUNDING_WAIT_WORD);
}

/* The lost units of a node that came back empty and was told to begin. */
static void test_data_is_found(void **state)
{
    (void)state;
    struct founding_peer p[2] = {BLANK, {.state = FOUNDING_DATA, .ready = true}};
    assert_int_equal(step(p, true), FOUNDING_JOIN);
    assert_int_equal(founding_decide(p, 2, true).about, 1);
    p[0].state = FOUNDING_SILENT;
    assert_int_equal(step(p, true), FOUNDING_JOIN);
    p[0] = (struct founding_peer)BEGUN;
    assert_int_equal(step(p, true), FOUNDING_JOIN);
}

static void test_what_was_begun_is_finished(void **state)
{
    (void)state;
    struct founding_peer p[2] = {BEGUN, BLANK};
    p[0].term = 7; /* it stands for election, and nobody votes */
    struct founding_decision d = founding_decide(p, 2, false);
    assert_int_equal(d.step, FOUNDING_BEGIN);
    assert_int_equal(d.term, 7);
    p[1].ready = false;
    d = founding_decide(p, 2, false);
    assert_int_equal(d.step, FOUNDING_WAIT_READY);
    assert_int_equal(d.about, 1);
    strcpy(p[1].difference, "node 2's list lacks node 3");
    assert_int_equal(step(p, true), FOUNDING_WAIT_LIST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_states),
        cmocka_unit_test(test_lists_are_compared),
        cmocka_unit_test(test_every_member_is_heard_first),
        cmocka_unit_test(test_data_is_found),
        cmocka_unit_test(test_what_was_begun_is_finished),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
