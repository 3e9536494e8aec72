/* Who may have how much: shares of places, limits as text, rates, and counts that always come back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/prng.h"
#include "gateway/admission/admission.h"

#define SECOND_NS 1000000000ull
#define ANY_SALE  ((struct str){"", 0})

static int find_route(struct str method, struct str pattern)
{
    return str_equal(method, STR_LITERAL("POST")) && str_equal(pattern, STR_LITERAL("/v1/orders"))
               ? 7
               : -1;
}

static struct limit parsed(const char *text)
{
    struct limit l;
    char why[128];
    if (!limit_parse(&l, text, find_route, why, sizeof why)) {
        fail_msg("%s: %s", text, why);
    }
    return l;
}

static int set_up(void **state)
{
    static struct admission a;
    a = (struct admission){.places = 1000};
    admission_init(&a, admission_shared_create(1), 0);
    *state = &a;
    return 0;
}

static int tear_down(void **state)
{
    struct admission *a = *state;
    admission_close(a);
    admission_shared_destroy(a->shared);
    return 0;
}

static struct admission_ticket ticket(enum request_class class, uint64_t address, uint64_t caller)
{
    return (struct admission_ticket){
        .class = class, .route = 7, .address = address, .caller = caller, .is_user = true};
}

static void test_limit_as_text(void **state)
{
    (void)state;
    struct limit l = parsed("  user\tPOST /v1/orders 2/s  burst 5 sale launch at-once 3 ");
    assert_string_equal(l.text, "user POST /v1/orders 2/s burst 5 sale launch at-once 3");
    assert_int_equal(l.subject, LIMIT_USER);
    assert_int_equal(l.route, 7);
    assert_string_equal(l.sale, "launch");
    assert_int_equal(l.rate.interval_ns, SECOND_NS / 2);
    assert_int_equal(l.rate.burst, 5);
    assert_int_equal(l.at_once, 3);
    l = parsed("address any 90/m");
    assert_int_equal(l.rate.interval_ns, 60 * SECOND_NS / 90);
    assert_int_equal(l.rate.burst, 1);
    const unsigned any = 1u << CLASS_ORDERS | 1u << CLASS_READS | 1u << CLASS_WAITS;
    assert_int_equal(l.classes, any | 1u << CLASS_FORWARD);
    assert_int_equal(parsed("all any 90/m").classes, any);
    assert_int_equal(parsed("all reads 50/s").rate.burst, 50);

    static const struct {
        const char *text, *why;
    } wrong[] = {{"", "address, user"},
                 {"everybody reads 1/s", "address, user"},
                 {"user", "second word"},
                 {"user service 1/s", "second word"},
                 {"user POST /v1/nothing 1/s", "second word"},
                 {"user reads", "sets no limit"},
                 {"user reads burst 5", "sets no limit"},
                 {"user reads at-once 2 burst 5", "needs a rate"},
                 {"user reads 0/s", "write a rate as"},
                 {"user reads 1/d", "write a rate as"},
                 {"user reads 5", "write a rate as"},
                 {"user reads -1/s", "write a rate as"},
                 {"user reads 99999999999/s", "write a rate as"},
                 {"user reads 1/s burst", "burst needs"},
                 {"user reads at-once 0", "at-once needs"},
                 {"user reads 1/s sale", "sale needs"},
                 {"user reads \"1/s\"", "without quotes"}};
    for (size_t i = 0; i < ARRAY_COUNT(wrong); i++) {
        struct limit none;
        char why[128] = "";
        assert_false(limit_parse(&none, wrong[i].text, find_route, why, sizeof why));
        if (strstr(why, wrong[i].why) == NULL) {
            fail_msg("%s: %s", wrong[i].text, why);
        }
    }
}

/* One client alone gets half; whoever comes later gets half of what is left, also the tenth. */
static void test_nobody_keeps_others_out(void **state)
{
    struct admission *a = *state;
    static struct admission_ticket tickets[10][1000];
    uint64_t left = a->places;
    for (uint64_t client = 0; client < 7; client++) {
        uint64_t got = 0;
        do {
            tickets[client][got] = ticket(CLASS_SERVICE, client + 1, 0);
        } while (admission_enter(a, &tickets[client][got], ANY_SALE, 1) == ADMISSION_GRANTED &&
                 ++got);
        assert_in_range(got, left / 2, left / 2 + 1);
        left -= got;
    }
    assert_true(left > 0);
    assert_int_equal(a->refused[ADMISSION_CLIENT_FULL], 7);
    for (size_t client = 0; client < 7; client++) {
        for (size_t i = 0; i < 1000; i++) {
            admission_leave(a, &tickets[client][i]); /* twice does no harm, nor what was refused */
            admission_leave(a, &tickets[client][i]);
        }
    }
    assert_int_equal(a->count, 0);
    assert_int_equal(a->clients.used, 0);
}

/* A balancer asks from the address that its callers seem to have, too. */
static void test_a_probe_finds_a_place(void **state)
{
    struct admission *a = *state;
    struct admission_ticket read, probe = ticket(CLASS_SERVICE, 1, 0);
    do {
        read = ticket(CLASS_READS, 1, 0);
    } while (admission_enter(a, &read, ANY_SALE, 1) == ADMISSION_GRANTED);
    assert_int_equal(a->class_count[CLASS_READS], 334);
    assert_int_equal(admission_enter(a, &probe, ANY_SALE, 1), ADMISSION_GRANTED);
}

static uint64_t fill(struct admission *a, enum request_class class, uint64_t address, uint64_t key)
{
    struct admission_ticket t;
    uint64_t count = 0;
    do {
        t = ticket(class, address, key);
        t.is_user = false;
    } while (admission_enter(a, &t, ANY_SALE, 1) == ADMISSION_GRANTED && ++count);
    return count;
}

/* Thousands share an address with somebody whose program only waits. */
static void test_who_waits_costs_no_pages(void **state)
{
    struct admission *a = *state;
    assert_int_equal(fill(a, CLASS_WAITS, 1, 0), 334);
    assert_int_equal(a->refused[ADMISSION_CLIENT_FULL], 1);
    assert_in_range(fill(a, CLASS_WAITS, 2, 0), 100, 334); /* nor others their waits */
    assert_in_range(fill(a, CLASS_FILES, 1, 0), 100, 334);
    assert_in_range(fill(a, CLASS_READS, 1, 0), 100, 334);
    assert_in_range(fill(a, CLASS_READS, 2, 0), 20, 334);
}

/* A program of the shop itself may use half of the gateway. */
static void test_an_api_key_gets_half(void **state)
{
    assert_int_equal(fill(*state, CLASS_ORDERS, 1, 2), 500);
}

/* A crowd that waits leaves room for orders, reads and probes. */
static void test_classes_leave_room(void **state)
{
    struct admission *a = *state;
    uint64_t client = 0;
    static const enum request_class order[] = {CLASS_WAITS, CLASS_READS, CLASS_ORDERS};
    for (size_t i = 0; i < ARRAY_COUNT(order); i++) {
        struct admission_ticket t;
        do {
            t = ticket(order[i], ++client, 0);
        } while (admission_enter(a, &t, ANY_SALE, 1) == ADMISSION_GRANTED);
    }
    assert_int_equal(a->class_count[CLASS_WAITS], 500);
    assert_int_equal(a->class_count[CLASS_READS], 250);
    assert_int_equal(a->class_count[CLASS_ORDERS], 125);
    assert_int_equal(a->refused[ADMISSION_CLASS_FULL], 3);
    struct admission_ticket probe = ticket(CLASS_SERVICE, ++client, 0);
    assert_int_equal(admission_enter(a, &probe, ANY_SALE, 1), ADMISSION_GRANTED);
}

static void test_anonymous_requests_leave_a_quarter(void **state)
{
    struct admission *a = *state;
    uint64_t client = 0;
    for (int class = 0; class < CLASSES; class ++) {
        struct admission_ticket t;
        do {
            t = ticket((enum request_class) class, ++client, 0);
            t.is_anonymous = true;
        } while (admission_enter(a, &t, ANY_SALE, 1) == ADMISSION_GRANTED);
    }
    assert_int_equal(a->class_count[CLASS_ORDERS], 500);
    assert_int_equal(a->count, 750);
    assert_int_equal(fill(a, CLASS_ORDERS, 1, 2), 125);
}

static void test_a_few_clients_cannot_fill_a_class(void **state)
{
    uint64_t clients = 0;
    while (fill(*state, CLASS_FORWARD, clients + 1, 0) > 0) {
        clients++;
    }
    assert_in_range(clients, 50, 60);
}

static void test_rate(void **state)
{
    struct admission *a = *state;
    struct limit limits[] = {parsed("user POST /v1/orders 2/s burst 3"),
                             parsed("address reads 1/h")};
    admission_set_limits(a, limits, 2);
    uint64_t now = 5 * SECOND_NS;
    for (uint32_t left = 3; left-- > 0;) {
        struct admission_ticket t = ticket(CLASS_ORDERS, 1, 2);
        assert_int_equal(admission_enter(a, &t, ANY_SALE, now), ADMISSION_GRANTED);
        assert_int_equal(t.state.remaining, left);
        assert_ptr_equal(t.limit, &a->limits[0]);
    }
    struct admission_ticket refused = ticket(CLASS_ORDERS, 1, 2),
                            other = ticket(CLASS_ORDERS, 1, 3);
    assert_int_equal(admission_enter(a, &refused, ANY_SALE, now), ADMISSION_TOO_FAST);
    assert_int_equal(refused.state.wait_ns, SECOND_NS / 2);
    assert_int_equal(admission_enter(a, &other, ANY_SALE, now), ADMISSION_GRANTED);
    /* A refusal costs nothing, a limit that stays remembers, and the time it named is honest. */
    admission_set_limits(a, limits, 1);
    now += refused.state.wait_ns;
    assert_int_equal(admission_enter(a, &refused, ANY_SALE, now), ADMISSION_GRANTED);
    refused = ticket(CLASS_ORDERS, 1, 2);
    assert_int_equal(admission_enter(a, &refused, ANY_SALE, now), ADMISSION_TOO_FAST);
    assert_int_equal(admission_enter(a, &refused, ANY_SALE, now + 9 * SECOND_NS),
                     ADMISSION_GRANTED);
    assert_int_equal(refused.state.remaining, 2);
    struct admission_ticket key = ticket(CLASS_ORDERS, 1, 2);
    key.is_user = false; /* an API key of the same hash: no user's limit */
    for (int i = 0; i < 9; i++) {
        assert_int_equal(admission_enter(a, &key, ANY_SALE, now + 9 * SECOND_NS),
                         ADMISSION_GRANTED);
        admission_leave(a, &key);
    }
}

/* Returns how many requests of one address are granted at this time. They do not leave. */
static unsigned enter_until_refused(struct admission *a, bool is_anonymous, uint64_t now_ns)
{
    for (unsigned count = 0;; count++) {
        struct admission_ticket t = ticket(CLASS_ORDERS, 1, is_anonymous ? 0 : 2);
        t.is_anonymous = is_anonymous;
        if (admission_enter(a, &t, ANY_SALE, now_ns) != ADMISSION_GRANTED) {
            return count;
        }
    }
}

static void test_anonymous_requests_get_the_rest_of_a_rate(void **state)
{
    struct admission *a = *state;
    struct limit limits[] = {parsed("all any 2/s burst 6"), parsed("address orders 2/s burst 6")};
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        admission_set_limits(a, &limits[i], 1);
        assert_int_equal(enter_until_refused(a, true, SECOND_NS), 6);
        assert_int_equal(enter_until_refused(a, false, SECOND_NS), 6);
        for (uint64_t second = 2; second <= 20; second++) {
            assert_int_equal(enter_until_refused(a, true, second * SECOND_NS), 0);
            assert_int_equal(enter_until_refused(a, false, second * SECOND_NS), 2);
        }
        /* The second burst is paid back in three seconds. */
        assert_int_equal(enter_until_refused(a, true, 23 * SECOND_NS), 0);
        assert_int_equal(enter_until_refused(a, true, 24 * SECOND_NS), 2);
    }
}

static void test_buyers_at_the_full_rate_leave_a_sixteenth(void **state)
{
    struct admission *a = *state;
    struct limit limit = parsed("all any 1/s burst 2");
    unsigned anonymous = 0, authenticated = 0;
    admission_set_limits(a, &limit, 1);
    for (uint64_t second = 1; second <= 64; second++) {
        authenticated += enter_until_refused(a, false, second * SECOND_NS);
        struct admission_ticket poll = ticket(CLASS_READS, 1, 0);
        poll.is_anonymous = true;
        anonymous += admission_enter(a, &poll, ANY_SALE, second * SECOND_NS) == ADMISSION_GRANTED;
    }
    assert_int_equal(anonymous, 4);
    assert_int_equal(anonymous + authenticated, 2 + 63);
}

static void test_anonymous_requests_get_the_rest_of_at_once(void **state)
{
    struct admission *a = *state;
    struct limit limit = parsed("all any at-once 1");
    struct admission_ticket buyer = ticket(CLASS_READS, 1, 2), visitor = ticket(CLASS_READS, 1, 0);
    visitor.is_anonymous = true;
    admission_set_limits(a, &limit, 1);
    assert_int_equal(admission_enter(a, &visitor, ANY_SALE, 1), ADMISSION_GRANTED);
    assert_int_equal(admission_enter(a, &buyer, ANY_SALE, 1), ADMISSION_GRANTED);
    admission_leave(a, &visitor);
    assert_int_equal(admission_enter(a, &visitor, ANY_SALE, 1), ADMISSION_CLIENT_FULL);
    admission_leave(a, &buyer);
    assert_int_equal(a->at_once->used, 0);
}

/* Behind the address of a mobile network each page is somebody else's. */
static void test_what_an_address_counts(void **state)
{
    struct admission *a = *state;
    static const struct {
        const char *limit;
        enum request_class class;
        uint64_t caller;
        bool counts;
    } cases[] = {{"address reads 1/h", CLASS_READS, 0, true},
                 {"address reads 1/h", CLASS_READS, 2, false},
                 {"address any 1/h", CLASS_WAITS, 0, true},
                 {"address any 1/h", CLASS_WAITS, 2, false},
                 {"address any 1/h", CLASS_ORDERS, 2, false},
                 {"address any 1/h", CLASS_FILES, 0, false},
                 {"all any 1/h", CLASS_FILES, 0, false},
                 {"all any 1/h", CLASS_READS, 2, true},
                 /* Nobody orders without a token. */
                 {"address orders 1/h", CLASS_ORDERS, 2, true},
                 {"address POST /v1/orders 1/h", CLASS_ORDERS, 2, true},
                 {"address POST /v1/orders 1/h", CLASS_FILES, 0, true}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct limit limit = parsed(cases[i].limit);
        struct admission_ticket t[2];
        admission_set_limits(a, &limit, 1);
        for (int n = 0; n < 2; n++) { /* each case has an address of its own */
            t[n] = ticket(cases[i].class, 100 + i, cases[i].caller);
            enum admission_verdict expected =
                cases[i].counts && n > 0 ? ADMISSION_TOO_FAST : ADMISSION_GRANTED;
            if (admission_enter(a, &t[n], ANY_SALE, 1) != expected) {
                fail_msg("case %zu, request %d: %s", i, n, cases[i].limit);
            }
        }
        admission_leave(a, &t[0]);
        admission_leave(a, &t[1]);
    }
}

#define BUYERS 150

/* When somebody asks who was told to come again in wait_ns: not earlier, and perhaps a quarter later. */
static uint64_t returns_ns(struct prng *random, uint64_t now_ns, uint64_t wait_ns, bool late)
{
    uint64_t wait_ms = (wait_ns + 999999) / 1000000; /* as the answer says it */
    return now_ns + wait_ms * 1000000 + (late ? prng_below(random, wait_ms * 250000 + 1) : 0);
}

/* Plays buyers who all come within a second and do as they are told. Returns the tries of all. */
static unsigned play_rush(struct admission *a, bool late, unsigned *tries_max)
{
    uint64_t next_ns[BUYERS];
    unsigned tries[BUYERS] = {0}, total = 0;
    struct prng random = prng_init(1);
    *tries_max = 0;
    for (unsigned i = 0; i < BUYERS; i++) {
        next_ns[i] = SECOND_NS + (late ? prng_below(&random, SECOND_NS) : 0);
    }
    for (unsigned left = BUYERS; left > 0;) {
        unsigned who = 0;
        for (unsigned i = 1; i < BUYERS; i++) {
            who = next_ns[i] < next_ns[who] ? i : who;
        }
        struct admission_ticket t = ticket(CLASS_ORDERS, 1, 1000 + who);
        total++;
        tries[who]++;
        *tries_max = tries[who] > *tries_max ? tries[who] : *tries_max;
        if (admission_enter(a, &t, ANY_SALE, next_ns[who]) == ADMISSION_GRANTED) {
            admission_leave(a, &t);
            next_ns[who] = UINT64_MAX;
            left--;
        } else {
            next_ns[who] = returns_ns(&random, next_ns[who], t.state.wait_ns, late);
        }
    }
    return total;
}

static void test_each_is_told_a_time_with_room(void **state)
{
    struct admission *a = *state;
    struct limit limit = parsed("all POST /v1/orders 20/s burst 20");
    unsigned tries_max;
    admission_set_limits(a, &limit, 1);
    assert_int_equal(play_rush(a, false, &tries_max), 20 + 2 * (BUYERS - 20));
    assert_int_equal(tries_max, 2);
    limit = parsed("all POST /v1/orders 20/s burst 20 at-once 9"); /* another name: as new */
    admission_set_limits(a, &limit, 1);
    assert_in_range(play_rush(a, true, &tries_max), BUYERS, 5 * BUYERS / 2);
    assert_in_range(tries_max, 2, 4);
}

/* Whoever asks all the time, and is told so by a limit of each user, is in nobody's way. */
static void test_the_impatient_push_nobody_back(void **state)
{
    struct admission *a = *state;
    struct limit limits[] = {parsed("all POST /v1/orders 20/s burst 20"),
                             parsed("user POST /v1/orders 1/m burst 20")};
    struct admission_ticket t;
    admission_set_limits(a, limits, 2);
    for (int i = 0; i < 1000; i++) {
        t = ticket(CLASS_ORDERS, 1, 2);
        (void)admission_enter(a, &t, ANY_SALE, SECOND_NS);
    }
    assert_int_equal(t.state.wait_ns, 60 * SECOND_NS); /* one person: always the same time */
    t = ticket(CLASS_ORDERS, 1, 3);
    assert_int_equal(admission_enter(a, &t, ANY_SALE, SECOND_NS), ADMISSION_TOO_FAST);
    assert_int_equal(t.state.wait_ns, SECOND_NS / 20);
    for (int i = 0; i < 5000; i++) { /* more than have room within a minute */
        t = ticket(CLASS_ORDERS, 1, 100 + (uint64_t)i);
        (void)admission_enter(a, &t, ANY_SALE, SECOND_NS);
        assert_in_range(t.state.wait_ns, 1, RATE_QUEUE_MAX_NS + SECOND_NS);
    }
}

static void test_sale_and_at_once(void **state)
{
    struct admission *a = *state;
    struct limit limits[] = {parsed("address orders sale launch at-once 2"),
                             parsed("all orders sale calm 1/m")};
    struct admission_ticket t[4];
    struct str launch = STR_LITERAL("launch"), calm = STR_LITERAL("calm");
    admission_set_limits(a, limits, 2);
    for (int i = 0; i < 4; i++) {
        t[i] = ticket(CLASS_ORDERS, 1, 0);
        assert_int_equal(admission_enter(a, &t[i], ANY_SALE, 1), ADMISSION_GRANTED);
    }
    assert_int_equal(admission_enter_sale(a, &t[0], launch, 1), ADMISSION_GRANTED);
    assert_int_equal(admission_enter_sale(a, &t[1], launch, 1), ADMISSION_GRANTED);
    assert_int_equal(admission_enter_sale(a, &t[2], launch, 1), ADMISSION_CLIENT_FULL);
    assert_int_equal(admission_enter_sale(a, &t[2], calm, 1), ADMISSION_GRANTED);
    assert_int_equal(admission_enter_sale(a, &t[3], calm, 1), ADMISSION_TOO_FAST);
    admission_leave(a, &t[0]);
    assert_int_equal(admission_enter_sale(a, &t[3], launch, 1), ADMISSION_GRANTED);
    /* A limit that stays remembers the requests under way, and they leave it even when it is gone. */
    admission_set_limits(a, limits, 2);
    t[0] = ticket(CLASS_ORDERS, 1, 1);
    assert_int_equal(admission_enter(a, &t[0], launch, 1), ADMISSION_CLIENT_FULL);
    admission_set_limits(a, limits, 0);
    for (int i = 1; i < 4; i++) {
        admission_leave(a, &t[i]);
    }
    assert_int_equal(a->at_once->used, 0);
    assert_int_equal(a->count, 0);
}

/* Against plain counters, with names that collide in the table. */
static void test_tally(void **state)
{
    struct tally t;
    static uint32_t expected[600];
    struct prng random = prng_init(1);
    (void)state;
    memset(expected, 0, sizeof expected);
    tally_init(&t);
    for (int step = 0; step < 200000; step++) {
        uint64_t i = prng_below(&random, 600), name = i % 7 + (i / 7 << 20);
        if (expected[i] > 0 && prng_below(&random, 100) < (step / 20000 % 2 == 0 ? 30 : 70)) {
            tally_remove(&t, name);
            expected[i]--;
        } else if (expected[i] < 3) {
            tally_add(&t, name);
            expected[i]++;
        }
        assert_int_equal(tally_count(&t, name), expected[i]);
    }
    size_t used = 0;
    for (uint64_t i = 0; i < 600; i++) {
        assert_int_equal(tally_count(&t, i % 7 + (i / 7 << 20)), expected[i]);
        used += expected[i] > 0;
    }
    assert_int_equal(t.used, used);
    tally_close(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_limit_as_text),
        cmocka_unit_test_setup_teardown(test_nobody_keeps_others_out, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_probe_finds_a_place, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_classes_leave_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_rate, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_waits_costs_no_pages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_api_key_gets_half, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_an_address_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_each_is_told_a_time_with_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_impatient_push_nobody_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_sale_and_at_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_anonymous_requests_leave_a_quarter, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_few_clients_cannot_fill_a_class, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_anonymous_requests_get_the_rest_of_a_rate, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_anonymous_requests_get_the_rest_of_at_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_buyers_at_the_full_rate_leave_a_sixteenth, set_up,
                                        tear_down),
        cmocka_unit_test(test_tally),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
