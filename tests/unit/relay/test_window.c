/* Unit tests of the relay's window. The first goes through every order in which sending, answers
 * and notes can follow each other, for each way in which a few events can belong to orders and
 * shards, and compares with rules that look at all events each time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "base/check.h"
#include "base/prng.h"
#include "relay/window.h"

#define EVENTS        3
#define SHARDS        2
#define IN_FLIGHT_MAX 2
#define RETURNS_LIMIT 1 /* in one run: or it would not end */

enum fate { WAITS, UNDER_WAY, DONE, REFUSED, BEHIND };

/* An event as the rules see it. Event i has sequence 10 * (i + 1). */
struct model_event {
    uint32_t shard, slot;
    uint64_t aggregate;
    enum fate fate;
    bool noted;
};

struct model {
    struct window *w;
    struct model_event events[EVENTS];
    int64_t cursors[SHARDS];
    uint32_t in_flight, limit, returns;
};

static int64_t sequence_of(int i)
{
    return 10 * (i + 1);
}

/* An earlier event of the same aggregate that is not delivered. */
static bool is_held_up(const struct model *m, int i)
{
    for (int k = 0; k < i; k++) {
        if (m->events[k].aggregate == m->events[i].aggregate && m->events[k].fate != DONE) {
            return true;
        }
    }
    return false;
}

/* Returns whether there was one. */
static bool take(struct model *m)
{
    bool may_any = false;
    uint32_t slot = window_take(m->w);
    for (int i = 0; i < EVENTS; i++) {
        bool may = m->events[i].fate == WAITS && !is_held_up(m, i) && m->in_flight < m->limit;
        may_any = may_any || may;
        if (slot != WINDOW_NONE && m->events[i].slot == slot) {
            assert_true(may);
            m->events[i].fate = UNDER_WAY;
            m->in_flight++;
            return true;
        }
    }
    assert_int_equal(slot, WINDOW_NONE);
    assert_false(may_any);
    return false;
}

static void settle(struct model *m, int i, enum fate fate)
{
    m->events[i].fate = fate;
    m->in_flight--;
    if (fate == WAITS) {
        m->limit = 1;
        m->returns++;
        window_return(m->w, m->events[i].slot);
        return;
    }
    m->limit += m->limit < IN_FLIGHT_MAX;
    if (fate == DONE) {
        window_deliver(m->w, m->events[i].slot);
        return;
    }
    window_refuse(m->w, m->events[i].slot);
    for (int k = i + 1; k < EVENTS; k++) {
        if (m->events[k].aggregate == m->events[i].aggregate) {
            m->events[k].fate = BEHIND;
        }
    }
}

static void note(struct model *m)
{
    bool expected[EVENTS] = {false};
    for (uint32_t s = 0; s < SHARDS; s++) {
        int64_t cursor = sequence_of(EVENTS), from, to; /* as far as was read */
        for (int i = EVENTS - 1; i >= 0; i--) {
            if (m->events[i].shard == s && m->events[i].fate <= UNDER_WAY) {
                cursor = sequence_of(i) - 1;
            }
        }
        for (int i = 0; i < EVENTS; i++) {
            if (m->events[i].shard == s && sequence_of(i) <= cursor && !m->events[i].noted) {
                m->events[i].noted = true;
                expected[i] = m->events[i].fate != DONE;
            }
        }
        assert_int_equal(window_move(m->w, s, &from, &to), cursor > m->cursors[s]);
        assert_int_equal(from, m->cursors[s]);
        assert_int_equal(to, cursor);
        assert_int_equal(window_noted(m->w, s), cursor);
        m->cursors[s] = cursor;
    }
    enum window_state state;
    uint32_t slot;
    while ((slot = window_pass(m->w, &state)) != WINDOW_NONE) {
        int i = 0;
        while (i < EVENTS && !(expected[i] && m->events[i].slot == slot)) {
            i++;
        }
        assert_true(i < EVENTS);
        assert_int_equal(state, m->events[i].fate == REFUSED ? WINDOW_REFUSED : WINDOW_BEHIND);
        expected[i] = false;
    }
    for (int i = 0; i < EVENTS; i++) {
        assert_false(expected[i]);
    }
}

/* All sequences of choices, each run from the start: the last choice counts up, as an odometer
 * does. */
struct choices {
    int made[64], options[64], count, at;
};

static int choose(struct choices *c, int options)
{
    CHECK(c->at < (int)ARRAY_COUNT(c->made));
    if (c->at == c->count) {
        c->made[c->count++] = 0;
    }
    c->options[c->at] = options;
    return c->made[c->at++];
}

static bool next(struct choices *c)
{
    while (c->count > 0 && c->made[c->count - 1] + 1 == c->options[c->count - 1]) {
        c->count--;
    }
    if (c->count > 0) {
        c->made[c->count - 1]++;
    }
    c->at = 0;
    return c->count > 0;
}

static void begin(struct model *m, struct choices *c)
{
    window_clear(m->w);
    *m = (struct model){.w = m->w, .limit = 1};
    uint64_t aggregates = 0;
    for (int i = 0; i < EVENTS; i++) {
        struct model_event *e = &m->events[i];
        e->aggregate = (uint64_t)choose(c, (int)aggregates + 1);
        bool blocked = choose(c, 2) == 1;
        for (int k = 0; k < i; k++) { /* an aggregate lives in one shard, and stays blocked */
            if (m->events[k].aggregate == e->aggregate) {
                e->shard = m->events[k].shard;
                blocked = blocked || m->events[k].fate == BEHIND;
            }
        }
        if (e->aggregate == aggregates) {
            e->shard = aggregates++ == 0 ? 0 : (uint32_t)choose(c, SHARDS);
        }
        e->fate = blocked ? BEHIND : WAITS;
        e->slot = window_add(m->w, e->shard, sequence_of(i), e->aggregate, blocked);
    }
    for (uint32_t s = 0; s < SHARDS; s++) {
        window_cover(m->w, s, sequence_of(EVENTS));
    }
}

static bool all_noted(const struct model *m)
{
    bool all = true;
    for (int i = 0; i < EVENTS; i++) {
        all = all && m->events[i].noted;
    }
    return all;
}

/* One thing happens: something is taken or noted, or an event under way is settled. Taking and
 * noting are offered only while they may change something. */
struct offers {
    bool take, note;
};

static void happen(struct model *m, struct choices *c, struct offers *o)
{
    static const enum fate fates[] = {DONE, REFUSED, WAITS};
    int fates_count = m->returns < RETURNS_LIMIT ? 3 : 2, under_way[EVENTS], count = 0;
    for (int i = 0; i < EVENTS; i++) {
        if (m->events[i].fate == UNDER_WAY) {
            under_way[count++] = i;
        }
    }
    int options = o->take + o->note + count * fates_count;
    assert_true(options > 0); /* or it is stuck */
    int choice = choose(c, options);
    if (o->take && choice-- == 0) {
        o->take = take(m);
    } else if (o->note && choice-- == 0) {
        note(m);
        o->note = false;
    } else {
        settle(m, under_way[choice / fates_count], fates[choice % fates_count]);
        *o = (struct offers){true, true};
    }
}

static void test_every_order_of_things(void **state)
{
    (void)state;
    struct model m = {.w = window_create(EVENTS, IN_FLIGHT_MAX)};
    struct choices c = {.count = 0};
    long runs = 0;
    do {
        struct offers offers = {true, true};
        begin(&m, &c);
        while (!all_noted(&m)) {
            happen(&m, &c, &offers);
        }
        assert_int_equal(window_room(m.w), EVENTS);
        assert_int_equal(window_in_flight(m.w), 0);
        runs++;
    } while (next(&c));
    print_message("%ld runs\n", runs);
    assert_true(runs > 10000);
    window_destroy(m.w);
}

/* Events of `undelivered` that are sent again. */
static void test_retries(void **state)
{
    (void)state;
    struct window *w = window_create(8, 4);
    enum window_state settled;
    int64_t from, to;
    window_begin(w, 5, 100);
    uint32_t old = window_add_retry(w, 5, 40, 7);
    assert_int_equal(window_add_retry(w, 5, 40, 7), WINDOW_NONE); /* it is here */
    uint32_t behind = window_add(w, 5, 101, 7, true);             /* because of 40 */
    uint32_t other = window_add(w, 5, 102, 8, false);
    assert_int_equal(window_take(w), old);
    assert_int_equal(window_take(w), WINDOW_NONE); /* one at first */
    window_deliver(w, old);
    assert_int_equal(window_take(w), other);
    assert_int_equal(window_take(w), WINDOW_NONE);
    assert_int_equal(window_add_retry(w, 5, 40, 7), WINDOW_NONE); /* nobody has noted it yet */

    /* Cursor and retried event are independent: 101 is passed, 102 is not. */
    assert_true(window_move(w, 5, &from, &to));
    assert_int_equal(from, 100);
    assert_int_equal(to, 101);
    assert_int_equal(window_pass(w, &settled), old);
    assert_int_equal(settled, WINDOW_DELIVERED);
    assert_int_equal(window_pass(w, &settled), behind);
    assert_int_equal(settled, WINDOW_BEHIND);
    assert_int_equal(window_pass(w, &settled), WINDOW_NONE);

    /* Now 101 is in `undelivered`, and its turn has come; then it is refused. */
    uint32_t next_one = window_add_retry(w, 5, 101, 7);
    assert_int_equal(window_take(w), next_one);
    window_refuse(w, next_one);
    window_return(w, other);
    assert_int_equal(window_pass(w, &settled), next_one);
    assert_int_equal(settled, WINDOW_REFUSED);
    assert_false(window_move(w, 5, &from, &to));

    /* An event that is retried holds up those that PostgreSQL did not know to be blocked. */
    uint32_t again = window_add_retry(w, 5, 101, 7);
    uint32_t queued = window_add(w, 5, 103, 7, false);
    assert_int_equal(window_take(w), again);
    assert_int_equal(window_take(w), WINDOW_NONE); /* one at a time, after `other` was returned */
    window_deliver(w, again);
    assert_true(window_take(w) != WINDOW_NONE);
    assert_true(window_take(w) != WINDOW_NONE);
    window_deliver(w, other);
    window_deliver(w, queued);
    assert_true(window_move(w, 5, &from, &to));
    assert_int_equal(to, 103);
    assert_int_equal(window_pass(w, &settled), again);
    assert_int_equal(window_room(w), 8);
    window_destroy(w);
}

static void test_probes_are_untried_events(void **state)
{
    (void)state;
    struct window *w = window_create(8, 4);
    uint32_t failing = window_add(w, 0, 10, 1, false);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(window_take(w), failing);
        window_return(w, failing);
    }
    uint32_t refused_before = window_add_retry(w, 0, 5, 2);
    window_add(w, 0, 11, 1, false); /* It must wait for the failing event of its order. */
    assert_int_equal(window_take_untried(w), WINDOW_NONE);

    uint32_t oldest = window_add(w, 0, 40, 3, false);
    uint32_t middle = window_add(w, 0, 41, 4, false);
    uint32_t newer = window_add(w, 0, 42, 5, false);
    uint32_t newest = window_add(w, 0, 43, 6, false);
    assert_int_equal(window_take(w), newest);
    assert_int_equal(window_take_untried(w), WINDOW_NONE); /* one probe at a time */
    window_return(w, newest);
    assert_int_equal(window_take_untried(w), newer);
    window_deliver(w, newer);

    /* The sink responds, so the oldest events go first again. */
    const uint32_t rest[] = {refused_before, failing, oldest, middle, newest};
    for (size_t i = 0; i < ARRAY_COUNT(rest); i++) {
        assert_int_equal(window_take(w), rest[i]);
        window_refuse(w, rest[i]);
    }
    window_destroy(w);
}

/* A full window over many rounds: nothing is lost or mixed up when slots are used again, and
 * everything forgotten is forgotten. */
static void test_rounds(void **state)
{
    (void)state;
    enum { SLOTS = 64, LAST = 20000 };
    static int64_t sent[16]; /* the last event of each aggregate */
    struct window *w = window_create(SLOTS, 8);
    struct prng random = prng_init(42);
    int64_t sequences[SLOTS], read = 0, cursor = 0, from, to;
    uint32_t under_way[8], count = 0, slot;
    while (cursor < LAST) {
        while (window_room(w) > 0 && read < LAST) {
            slot = window_add(w, 0, read + 1, (uint64_t)(read + 1) % 16, false);
            sequences[slot] = ++read;
        }
        while ((slot = window_take(w)) != WINDOW_NONE) {
            assert_true(sequences[slot] > sent[sequences[slot] % 16]);
            under_way[count++] = slot;
        }
        uint32_t i = (uint32_t)prng_below(&random, count);
        sent[sequences[under_way[i]] % 16] = sequences[under_way[i]];
        window_deliver(w, under_way[i]);
        under_way[i] = under_way[--count];
        if (window_move(w, 0, &from, &to)) {
            assert_int_equal(from, cursor);
            cursor = to;
        }
    }
    window_add(w, 3, 9, 1, false);
    window_clear(w);
    assert_int_equal(window_room(w), SLOTS);
    assert_int_equal(window_take(w), WINDOW_NONE);
    assert_int_equal(window_covered(w, 3), 0);
    window_destroy(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_order_of_things),
        cmocka_unit_test(test_retries),
        cmocka_unit_test(test_probes_are_untried_events),
        cmocka_unit_test(test_rounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
