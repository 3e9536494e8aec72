/* Submits, reads and what is sent for them. */
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "tests/unit/raft/driver_world.h"

/* ---- requests ---- */

static void test_submit_commits_or_is_unknown(void **state)
{
    (void)state;
    struct world *w = ready_leader(0);
    struct request a = {.status = 1}, b = {.status = 1};
    assert_int_equal(driver_submit(w->driver, w->now_ms, &a.submit, "abc", 3, submit_cb), 0);
    assert_int_equal(driver_submit(w->driver, w->now_ms, &b.submit, "defg", 4, submit_cb), 0);
    assert_int_equal(a.submit.index, 3);
    assert_int_equal(b.submit.index, 4);
    receive_result(w, 2, 2, 0, 3);
    assert_int_equal(a.status, 1); /* our own disk has not got it */
    make_durable(w);
    assert_int_equal(a.status, REPLICA_OK);
    assert_int_equal(b.status, 1);
    receive_append(w, 3, 3, 4, 2, 3, NULL); /* another leader */
    assert_int_equal(b.status, REPLICA_OUTCOME_UNKNOWN);
    assert_int_equal(driver_submit(w->driver, w->now_ms, &b.submit, "x", 1, submit_cb),
                     REPLICA_NOT_LEADER);
    static char large[REPLICA_ENTRY_SIZE_MAX + 1];
    assert_int_equal(driver_submit(w->driver, w->now_ms, &b.submit, large, sizeof large, submit_cb),
                     REPLICA_TOO_LARGE);
    world_destroy(w);
}

static size_t count_appends(const struct world *w, uint64_t to, bool with_entries)
{
    size_t count = 0;
    for (size_t i = 0; i < w->sent_count; i++) {
        const struct sent *sent = &w->sent[i];
        bool append = sent->core && sent->raft.type == RAFT_APPEND_ENTRIES;
        count += append && sent->to == to && (sent->records > 0) == with_entries ? 1 : 0;
    }
    return count;
}

static const struct sent *last_core_to(const struct world *w, uint64_t to)
{
    for (size_t i = w->sent_count; i-- > 0;) {
        if (w->sent[i].to == to && w->sent[i].core) {
            return &w->sent[i];
        }
    }
    return NULL;
}

static struct world *leader_with_links(void)
{
    struct world *w = ready_leader(0);
    driver_peer_connected(w->driver, w->now_ms, 2);
    driver_peer_connected(w->driver, w->now_ms, 3);
    driver_tick(w->driver, w->now_ms); /* a new connection makes it due */
    return w;
}

/* A message that only tells of a commit waits for entries that tell it too, but not for long, and
 * no other kind of message overtakes it. */
static void test_commit_rides_on_entries(void **state)
{
    (void)state;
    struct world *w = leader_with_links();
    struct request a = {.status = 1}, b = {.status = 1};
    w->now_ms = driver_deadline_ms(w->driver);
    driver_tick(w->driver, w->now_ms);
    w->sent_count = 0;
    assert_int_equal(driver_submit(w->driver, w->now_ms, &a.submit, "abc", 3, submit_cb), 0);
    w->now_ms += 2; /* a heartbeat is due */
    receive_result(w, 2, 2, 0, 3);
    make_durable(w);
    assert_int_equal(a.status, REPLICA_OK);
    assert_int_equal(count_appends(w, 2, true), 1);
    assert_int_equal(count_appends(w, 2, false), 0);
    assert_int_equal(driver_deadline_ms(w->driver), w->now_ms + DRIVER_IDLE_APPEND_MS);

    /* Overtaken. */
    assert_int_equal(driver_submit(w->driver, w->now_ms, &b.submit, "def", 3, submit_cb), 0);
    assert_int_equal(last_core_to(w, 2)->records, 1);
    assert_int_equal(last_core_to(w, 2)->raft.append_entries.leader_commit, 3);
    w->now_ms += DRIVER_IDLE_APPEND_MS;
    driver_tick(w->driver, w->now_ms);
    assert_int_equal(count_appends(w, 2, false), 0);

    /* Not overtaken: after its time, and only once. */
    w->now_ms += 2;
    receive_result(w, 2, 2, 0, 4);
    make_durable(w);
    assert_int_equal(b.status, REPLICA_OK);
    assert_int_equal(count_appends(w, 2, false), 0);
    w->now_ms += DRIVER_IDLE_APPEND_MS;
    driver_tick(w->driver, w->now_ms);
    assert_int_equal(count_appends(w, 2, false), 1);
    assert_int_equal(last_core_to(w, 2)->raft.append_entries.leader_commit, 4);
    driver_tick(w->driver, w->now_ms);
    assert_int_equal(count_appends(w, 2, false), 1);

    /* Another kind of message to the same peer lets it go first. */
    a.status = 1;
    assert_int_equal(driver_submit(w->driver, w->now_ms, &a.submit, "abc", 3, submit_cb), 0);
    w->now_ms += 2;
    receive_result(w, 2, 2, 0, 5);
    make_durable(w);
    assert_int_equal(count_appends(w, 2, false), 1);
    assert_int_equal(driver_transfer(w->driver, w->now_ms, 2), REPLICA_OK);
    assert_int_equal(count_appends(w, 2, false), 2);
    assert_int_equal(last_core_to(w, 2)->raft.type, RAFT_TIMEOUT_NOW);
    world_destroy(w);
}

/* Entries leave at once for those whom a commit waits for. Another peer gets them together, a few
 * milliseconds later; and who is waited for shows in what each has stored. */
static void test_entries_gather_for_the_last(void **state)
{
    (void)state;
    struct world *w = leader_with_links();
    struct request r[5];
    receive_result(w, 3, 2, 0, 2); /* as much as 2 has, who stands first */
    w->now_ms += 2 * DRIVER_GATHER_MS;
    driver_tick(w->driver, w->now_ms);
    w->sent_count = 0;
    for (size_t i = 0; i < 3; i++) {
        r[i].status = 1;
        assert_int_equal(driver_submit(w->driver, w->now_ms, &r[i].submit, "abc", 3, submit_cb), 0);
        w->now_ms++;
    }
    assert_int_equal(count_appends(w, 2, true), 3);
    assert_int_equal(count_appends(w, 3, true), 1); /* after a pause the first goes at once */
    w->now_ms = driver_deadline_ms(w->driver);
    driver_tick(w->driver, w->now_ms);
    assert_int_equal(count_appends(w, 3, true), 2);
    assert_int_equal(last_core_to(w, 3)->records, 2);
    assert_int_equal(last_core_to(w, 3)->raft.append_entries.prev_log_index, 3);

    /* 2 is silent, 3 has everything: now it is 3 who is waited for. */
    receive_result(w, 3, 2, 0, 5);
    w->now_ms++;
    for (size_t i = 3; i < 5; i++) {
        r[i].status = 1;
        assert_int_equal(driver_submit(w->driver, w->now_ms, &r[i].submit, "abc", 3, submit_cb), 0);
    }
    assert_int_equal(count_appends(w, 3, true), 4);
    assert_int_equal(count_appends(w, 2, true), 3);

    /* Another kind of message lets what waits go first. */
    driver_set_willing(w->driver, w->now_ms, false);
    assert_int_equal(count_appends(w, 2, true), 4);
    assert_int_equal(last_core_to(w, 2)->records, 2);

    /* The leader's own disk is the slow one: nobody else is kept waiting. */
    receive_result(w, 2, 2, 0, 7);
    receive_result(w, 3, 2, 0, 7);
    w->sent_count = 0;
    r[0].status = 1;
    assert_int_equal(driver_submit(w->driver, w->now_ms, &r[0].submit, "abc", 3, submit_cb), 0);
    assert_int_equal(count_appends(w, 2, true), 1);
    assert_int_equal(count_appends(w, 3, true), 1);
    world_destroy(w);
}

static size_t count_entries(const struct world *w, uint64_t to)
{
    size_t count = 0;
    for (size_t i = 0; i < w->sent_count; i++) {
        count += w->sent[i].to == to ? w->sent[i].records : 0;
    }
    return count;
}

/* Lets the next heartbeat leave, which only node 2 answers. */
static void tick_without_3(struct world *w)
{
    w->now_ms += DRIVER_TICK_MS;
    driver_tick(w->driver, w->now_ms);
    w->now_ms += DRIVER_GATHER_MS;
    driver_tick(w->driver, w->now_ms);
    receive_result(w, 2, w->driver->term, 0, w->driver->cache.last);
}

#define UNCONFIRMED 20

/* A leader that has committed entries 3 to 22, one for each tick, while node 3 was silent. */
static struct world *leader_with_a_late_peer(unsigned guards_off)
{
    struct world *w = ready_leader(guards_off);
    driver_peer_connected(w->driver, w->now_ms, 2);
    driver_peer_connected(w->driver, w->now_ms, 3);
    receive_result(w, 3, 2, 0, 2);
    w->sent_count = 0;
    for (size_t i = 0; i < UNCONFIRMED; i++) {
        struct request r = {.status = 1};
        assert_int_equal(driver_submit(w->driver, w->now_ms, &r.submit, "abc", 3, submit_cb), 0);
        make_durable(w);
        tick_without_3(w);
        assert_int_equal(r.status, REPLICA_OK);
    }
    return w;
}

/* N15: neither its silence nor its late answers make the leader repeat entries. */
static void test_late_peer_gets_each_entry_once(void **state)
{
    (void)state;
    struct world *w = leader_with_a_late_peer(DRIVER_GUARD_SEND_ONCE);
    assert_true(count_entries(w, 3) > 10 * UNCONFIRMED);
    world_destroy(w);

    w = leader_with_a_late_peer(0);
    for (uint64_t index = 3; index < 3 + UNCONFIRMED; index++) {
        receive_result(w, 3, 2, 0, index);
        tick_without_3(w);
        tick_without_3(w);
    }
    assert_int_equal(count_entries(w, 3), UNCONFIRMED);
    world_destroy(w);
}

/* N15: a rejection or a new connection shows that entries may be lost. */
static void test_lost_entries_are_sent_again(void **state)
{
    (void)state;
    struct world *w = leader_with_a_late_peer(0);
    const struct raft_append_entries *heartbeat = &last_core_to(w, 3)->raft.append_entries;
    assert_int_equal(heartbeat->prev_log_index, 2 + UNCONFIRMED);
    assert_int_equal(heartbeat->prev_log_term, 2);
    receive_result(w, 3, 2, heartbeat->prev_log_index, 2);
    tick_without_3(w);
    tick_without_3(w);
    assert_int_equal(count_entries(w, 3), 2 * UNCONFIRMED);

    driver_peer_disconnected(w->driver, w->now_ms, 3);
    driver_peer_connected(w->driver, w->now_ms, 3);
    tick_without_3(w);
    tick_without_3(w);
    assert_int_equal(count_entries(w, 3), 3 * UNCONFIRMED);
    world_destroy(w);
}

/* N15: the core repeats fewer entries than were sent. */
static void test_repeat_ends_before_the_last_sent_entry(void **state)
{
    (void)state;
    struct world *w = leader_with_a_late_peer(0);
    raft_set_max_inflight_entries(&w->driver->core, 1);
    tick_without_3(w);
    assert_int_equal(last_core_to(w, 3)->raft.append_entries.prev_log_index, 3);
    assert_int_equal(count_entries(w, 3), UNCONFIRMED);
    world_destroy(w);
}

/* N15: another leader has replaced the entries that this node sent in an earlier term. */
static void test_new_term_forgets_what_was_sent(void **state)
{
    (void)state;
    struct world *w = leader_with_a_late_peer(0);
    uint64_t committed = w->driver->cache.last;
    struct request replaced[3];
    for (size_t i = 0; i < ARRAY_COUNT(replaced); i++) {
        replaced[i] = (struct request){.status = 1};
        assert_int_equal(
            driver_submit(w->driver, w->now_ms, &replaced[i].submit, "abc", 3, submit_cb), 0);
        make_durable(w);
        w->now_ms += DRIVER_TICK_MS + DRIVER_GATHER_MS;
        driver_tick(w->driver, w->now_ms);
    }
    assert_true(count_entries(w, 3) >= UNCONFIRMED + 2);
    struct frame *f = calloc(1, sizeof *f);
    frame_add_command(f, committed + 1, 3);
    receive_append(w, 2, 3, committed, 2, committed, f);
    make_durable(w);

    w->sent_count = 0;
    w->now_ms += 1100;
    driver_tick(w->driver, w->now_ms);
    receive_vote_result(w, 2, 4, true);
    make_durable(w);
    receive_vote_result(w, 2, 4, false);
    make_durable(w);
    tick_without_3(w);
    assert_int_equal(w->driver->cache.last, committed + 2);
    assert_int_equal(count_entries(w, 3), 1); /* the new term's first entry */
    free(f);
    world_destroy(w);
}

/* N15: a peer confirms all entries, loses its disk, and rejects a heartbeat. */
static void test_peer_that_lost_its_disk_gets_entries_again(void **state)
{
    (void)state;
    struct world *w = leader_with_a_late_peer(0);
    uint64_t last = w->driver->cache.last;
    receive_result(w, 3, 2, 0, last);
    for (int i = 0; i < 40; i++) { /* the core heeds this rejection only after a silence */
        tick_without_3(w);
    }
    w->sent_count = 0;
    receive_result(w, 3, 2, last, 0);
    tick_without_3(w);
    tick_without_3(w);
    assert_int_equal(count_entries(w, 3), last);
    world_destroy(w);
}

static void test_submit_is_bounded(void **state)
{
    (void)state;
    struct world *w = ready_leader(0);
    struct request *requests = calloc(REPLICA_IN_FLIGHT_MAX + 1, sizeof *requests);
    for (size_t i = 0; i < REPLICA_IN_FLIGHT_MAX; i++) {
        requests[i].status = 1;
        assert_int_equal(
            driver_submit(w->driver, w->now_ms, &requests[i].submit, "x", 1, submit_cb), 0);
    }
    assert_int_equal(driver_submit(w->driver, w->now_ms, &requests[REPLICA_IN_FLIGHT_MAX].submit,
                                   "x", 1, submit_cb),
                     REPLICA_BUSY);
    world_destroy(w); /* and the rest is told */
    for (size_t i = 0; i < REPLICA_IN_FLIGHT_MAX; i++) {
        assert_int_equal(requests[i].status, REPLICA_OUTCOME_UNKNOWN);
    }
    free(requests);
}

static void test_large_appends_are_split(void **state)
{
    (void)state;
    struct world *w = ready_leader(0);
    static char data[200 << 10];
    struct request requests[12];
    w->sent_count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
        requests[i].status = 1;
        assert_int_equal(
            driver_submit(w->driver, w->now_ms, &requests[i].submit, data, sizeof data, submit_cb),
            0);
    }
    /* Node 3 was never heard of: it is sent everything at once when it answers. */
    w->sent_count = 0;
    receive_result(w, 3, 2, 0, 2);
    size_t records = 0;
    uint64_t next = 3;
    for (size_t i = 0; i < w->sent_count; i++) {
        if (w->sent[i].to == 3 && w->sent[i].core && w->sent[i].records > 0) {
            assert_int_equal(w->sent[i].raft.append_entries.prev_log_index + 1, next);
            assert_true(w->sent[i].bytes <= DRIVER_APPEND_SIZE_MAX + RECORD_SPAN_MAX);
            next += w->sent[i].records;
            records += w->sent[i].records;
        }
    }
    assert_int_equal(records, ARRAY_COUNT(requests));
    world_destroy(w);
}

static void test_read_needs_a_majority_after_it_was_asked(void **state)
{
    (void)state;
    struct world *w = ready_leader(0);
    struct request a = {.status = 1}, b = {.status = 1};
    assert_int_equal(driver_read(w->driver, w->now_ms, &a.read, read_cb), REPLICA_OK);
    uint64_t round = w->sent[w->sent_count - 1].seq;
    assert_int_equal(w->sent[w->sent_count - 1].kind, MESSAGE_READ);
    assert_int_equal(driver_read(w->driver, w->now_ms, &b.read, read_cb), REPLICA_OK);
    receive_read(w, 2, MESSAGE_READ_ACK, 1, round); /* of another term */
    assert_int_equal(a.status, 1);
    receive_read(w, 2, MESSAGE_READ_ACK, 2, round);
    assert_int_equal(a.status, REPLICA_OK);
    assert_int_equal(b.status, 1); /* asked after that round began */
    receive_read(w, 3, MESSAGE_READ_ACK, 2, round);
    assert_int_equal(b.status, 1);
    receive_read(w, 3, MESSAGE_READ_ACK, 2, round + 1);
    assert_int_equal(b.status, REPLICA_OK);

    b.status = 1;
    assert_int_equal(driver_read(w->driver, w->now_ms, &b.read, read_cb), REPLICA_OK);
    receive_append(w, 3, 3, 2, 2, 2, NULL);
    assert_int_equal(b.status, REPLICA_NOT_LEADER);
    /* A voter says yes only in the asker's term. */
    make_durable(w);
    w->sent_count = 0;
    receive_read(w, 3, MESSAGE_READ, 2, 9);
    assert_int_equal(w->sent_count, 0);
    receive_read(w, 3, MESSAGE_READ, 3, 9);
    assert_int_equal(w->sent_count, 1);
    assert_int_equal(w->sent[0].kind, MESSAGE_READ_ACK);
    world_destroy(w);
}

int main(void)
{
    log_init("test_driver_requests", LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_submit_commits_or_is_unknown),
        cmocka_unit_test(test_commit_rides_on_entries),
        cmocka_unit_test(test_entries_gather_for_the_last),
        cmocka_unit_test(test_late_peer_gets_each_entry_once),
        cmocka_unit_test(test_lost_entries_are_sent_again),
        cmocka_unit_test(test_repeat_ends_before_the_last_sent_entry),
        cmocka_unit_test(test_new_term_forgets_what_was_sent),
        cmocka_unit_test(test_peer_that_lost_its_disk_gets_entries_again),
        cmocka_unit_test(test_submit_is_bounded),
        cmocka_unit_test(test_large_appends_are_split),
        cmocka_unit_test(test_read_needs_a_majority_after_it_was_asked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
