/* Unit tests of server/group/read_requests: who waits for an index, for the leadership or in vain, one
 * and thousands of them. The group, its state and its replica are played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/prng.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "server/group/reads/order_reads.h"
#include "server/group/reads/read_requests.h"
#include "server/group/reads/views.h"

#define PATIENCE_MS 1000

/* ---- what the group, its state and its replica do ---- */

static uint64_t applied;              /* index */
static bool initialized;              /* COMMAND_INIT is applied */
static struct replica_read *unproven; /* strong reads in the replica's hands */
static enum replica_status replica_says;

uint64_t engine_index(const struct engine *e)
{
    (void)e;
    return applied;
}

uint64_t engine_format(const struct engine *e)
{
    (void)e;
    return initialized ? FORMAT_SERVED : 0;
}

bool views_answer(struct engine *e, const Holdfast__Request *request, Holdfast__Response *response,
                  struct arena *arena)
{
    (void)e;
    (void)request;
    (void)arena;
    response->index = applied;
    return true;
}

bool order_reads_take(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request)
{
    (void)reads;
    (void)from;
    (void)request;
    return false; /* memory has the answer */
}

void group_respond_status(struct group *g, struct requester *r, uint64_t id,
                          Holdfast__Status status, const char *message)
{
    (void)g;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    response.id = id;
    response.status = status;
    response.message = (char *)(uintptr_t)message;
    requester_respond(r, &response);
}

uint64_t group_request_timeout_ms(const Holdfast__Request *request)
{
    return request->timeout_ms;
}

enum replica_status replica_read(struct replica *r, struct replica_read *req, replica_read_cb cb)
{
    (void)r;
    if (replica_says == REPLICA_OK) {
        req->cb = cb;
        req->next = unproven;
        unproven = req;
    }
    return replica_says;
}

static void end_strong_reads(enum replica_status status)
{
    while (unproven != NULL) {
        struct replica_read *req = unproven;
        unproven = req->next;
        req->cb(req, status);
    }
}

/* ---- who asks ---- */

struct answer {
    unsigned count;
    Holdfast__Status status;
    uint64_t index;
};

struct fixture {
    uv_loop_t loop;
    struct group group;
    struct read_requests *reads;
    struct requester requester;
    struct answer answers[NODE_READS_WAITING_MAX + 1]; /* by the request's id */
    size_t answered;
    uint64_t start_ms;
};

static void respond_cb(struct requester *r, const Holdfast__Response *response)
{
    struct fixture *f = container_of(r, struct fixture, requester);
    struct answer *a = &f->answers[response->id];
    *a = (struct answer){a->count + 1, response->status, response->index};
    f->answered++;
}

static void unused_cb(struct requester *r)
{
    (void)r;
    fail_msg("the test still refers to it");
}

static int set_up(void **state)
{
    static const struct requester_callbacks callbacks = {respond_cb, unused_cb};
    struct fixture *f = calloc(1, sizeof *f);
    CHECK(f != NULL && uv_loop_init(&f->loop) == 0);
    f->group.loop = &f->loop;
    f->requester = (struct requester){.callbacks = &callbacks, .references = 1};
    f->reads = read_requests_create(&f->group);
    f->start_ms = uv_now(&f->loop);
    applied = 10;
    initialized = true;
    replica_says = REPLICA_OK;
    *state = f;
    return 0;
}

/* Nothing may be left that refers to the requester. */
static int tear_down(void **state)
{
    struct fixture *f = *state;
    CHECK(f->requester.references == 1 && unproven == NULL);
    read_requests_destroy(f->reads);
    CHECK(uv_loop_close(&f->loop) == 0);
    free(f);
    return 0;
}

static void ask(struct fixture *f, uint64_t id, Holdfast__Consistency consistency,
                uint64_t min_index, uint32_t timeout_ms)
{
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    Holdfast__List body = HOLDFAST__LIST__INIT;
    uint8_t frame[64];
    struct arena arena;
    request.id = id;
    request.consistency = consistency;
    request.min_index = min_index;
    request.timeout_ms = timeout_ms;
    request.body_case = HOLDFAST__REQUEST__BODY_LIST_SKUS;
    request.list_skus = &body;
    CHECK(holdfast__request__get_packed_size(&request) <= sizeof frame);
    arena_init(&arena);
    read_requests_take(f->reads, &f->requester, &request, frame,
                       holdfast__request__pack(&request, frame), &arena);
    arena_close(&arena);
}

static void ask_index(struct fixture *f, uint64_t id, uint64_t min_index, uint32_t timeout_ms)
{
    ask(f, id, HOLDFAST__CONSISTENCY__CONSISTENCY_INDEX, min_index, timeout_ms);
}

static void ask_strong(struct fixture *f, uint64_t id)
{
    ask(f, id, HOLDFAST__CONSISTENCY__CONSISTENCY_STRONG, 0, PATIENCE_MS);
}

static void check_answer(const struct fixture *f, uint64_t id, Holdfast__Status status)
{
    assert_int_equal(f->answers[id].count, 1);
    assert_int_equal(f->answers[id].status, status);
}

/* ---- tests ---- */

static void test_an_index_is_waited_for(void **state)
{
    struct fixture *f = *state;
    ask_index(f, 1, 10, PATIENCE_MS); /* is applied */
    ask_index(f, 2, 12, PATIENCE_MS);
    ask_index(f, 3, 11, PATIENCE_MS);
    assert_int_equal(f->answered, 1);
    check_answer(f, 1, HOLDFAST__STATUS__STATUS_OK);
    read_requests_applied(f->reads); /* nothing new */
    assert_int_equal(f->answered, 1);
    applied = 11;
    read_requests_applied(f->reads);
    assert_int_equal(f->answered, 2);
    check_answer(f, 3, HOLDFAST__STATUS__STATUS_OK);
    read_requests_tick(f->reads, f->start_ms + PATIENCE_MS - 1);
    assert_int_equal(f->answered, 2);
    read_requests_tick(f->reads, f->start_ms + PATIENCE_MS);
    check_answer(f, 2, HOLDFAST__STATUS__STATUS_TIMEOUT);
    applied = 12;
    read_requests_applied(f->reads);
    assert_int_equal(f->answered, 3);
}

/* The replica gives a strong read back late, or never proves it: the caller has one answer, in time. */
static void test_a_strong_read_is_answered_once(void **state)
{
    struct fixture *f = *state;
    ask_strong(f, 1);
    end_strong_reads(REPLICA_OK);
    check_answer(f, 1, HOLDFAST__STATUS__STATUS_OK);
    ask_strong(f, 2);
    end_strong_reads(REPLICA_NOT_LEADER);
    check_answer(f, 2, HOLDFAST__STATUS__STATUS_NOT_LEADER);
    ask_strong(f, 3);
    ask_strong(f, 4);
    read_requests_tick(f->reads, f->start_ms + PATIENCE_MS);
    check_answer(f, 3, HOLDFAST__STATUS__STATUS_TIMEOUT);
    read_requests_end(f->reads); /* has nobody left to tell */
    end_strong_reads(REPLICA_OK);
    check_answer(f, 4, HOLDFAST__STATUS__STATUS_TIMEOUT);
    replica_says = REPLICA_NOT_LEADER;
    ask_strong(f, 5);
    check_answer(f, 5, HOLDFAST__STATUS__STATUS_NOT_LEADER);
    assert_int_equal(f->answered, 5);
}

/* A leader is ready before its first batch is applied: there are no tables to read yet. */
static void test_nothing_is_read_before_there_is_a_state(void **state)
{
    struct fixture *f = *state;
    initialized = false;
    ask_strong(f, 1);
    end_strong_reads(REPLICA_OK);
    check_answer(f, 1, HOLDFAST__STATUS__STATUS_BUSY);
    ask_index(f, 2, 10, PATIENCE_MS);
    check_answer(f, 2, HOLDFAST__STATUS__STATUS_BUSY);
    ask_strong(f, 3);
    initialized = true;
    end_strong_reads(REPLICA_OK);
    check_answer(f, 3, HOLDFAST__STATUS__STATUS_OK);
}

static void test_the_end_refuses_all(void **state)
{
    struct fixture *f = *state;
    ask_index(f, 1, 99, PATIENCE_MS);
    ask_strong(f, 2);
    ask_index(f, 3, 98, PATIENCE_MS);
    read_requests_end(f->reads);
    for (uint64_t id = 1; id <= 3; id++) {
        check_answer(f, id, HOLDFAST__STATUS__STATUS_REFUSED);
    }
    end_strong_reads(REPLICA_NOT_LEADER);
    assert_int_equal(f->answered, 3);
}

static void test_who_has_gone_is_not_answered(void **state)
{
    struct fixture *f = *state;
    ask_index(f, 1, 11, PATIENCE_MS);
    ask_index(f, 2, 99, PATIENCE_MS);
    ask_strong(f, 3);
    f->requester.gone = true;
    applied = 11;
    read_requests_applied(f->reads);
    end_strong_reads(REPLICA_OK);
    read_requests_tick(f->reads, f->start_ms + PATIENCE_MS);
    assert_int_equal(f->answered, 0);
}

/* As many as may wait, in any order: each is answered at its index or its deadline, whichever comes
 * first. */
static void test_thousands_wait(void **state)
{
    struct fixture *f = *state;
    static uint64_t index[NODE_READS_WAITING_MAX], patience_ms[NODE_READS_WAITING_MAX];
    struct prng random = prng_init(7);
    for (size_t i = 0; i < NODE_READS_WAITING_MAX; i++) {
        index[i] = applied + 1 + prng_below(&random, 500);
        patience_ms[i] = 1 + prng_below(&random, 1000);
        ask_index(f, i, index[i], (uint32_t)patience_ms[i]);
    }
    assert_int_equal(f->answered, 0);
    ask_index(f, NODE_READS_WAITING_MAX, applied + 500, PATIENCE_MS);
    check_answer(f, NODE_READS_WAITING_MAX, HOLDFAST__STATUS__STATUS_BUSY);

    /* Two milliseconds for each index. */
    uint64_t first = applied;
    for (uint64_t ms = 1; ms <= 1000; ms++) {
        applied = first + ms / 2;
        read_requests_applied(f->reads);
        read_requests_tick(f->reads, f->start_ms + ms);
    }
    for (size_t i = 0; i < NODE_READS_WAITING_MAX; i++) {
        bool in_time = 2 * (index[i] - first) <= patience_ms[i];
        check_answer(f, i,
                     in_time ? HOLDFAST__STATUS__STATUS_OK : HOLDFAST__STATUS__STATUS_TIMEOUT);
        assert_true(!in_time || f->answers[i].index == index[i]);
    }
}

static void test_an_earlier_index_replaces_a_later_one(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < NODE_READS_WAITING_MAX; i++) {
        ask_index(f, i, 1000 + i, PATIENCE_MS);
    }
    ask_index(f, NODE_READS_WAITING_MAX, 11, PATIENCE_MS);
    check_answer(f, NODE_READS_WAITING_MAX - 1, HOLDFAST__STATUS__STATUS_BUSY);
    applied = 11;
    read_requests_applied(f->reads);
    check_answer(f, NODE_READS_WAITING_MAX, HOLDFAST__STATUS__STATUS_OK);
    read_requests_end(f->reads);
}

/* Those that wait take no processor time from orders: with a look at each of them at each apply this
 * would take many times longer than it may. */
static void test_waiting_costs_nothing(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < NODE_READS_WAITING_MAX; i++) {
        ask_index(f, i, 1000000000 + i, PATIENCE_MS);
    }
    clock_t start = clock();
    for (uint64_t i = 0; i < 1000000; i++) {
        applied++;
        read_requests_applied(f->reads);
        read_requests_tick(f->reads, f->start_ms);
    }
    assert_true(clock() - start < CLOCKS_PER_SEC);
    assert_int_equal(f->answered, 0);
    read_requests_end(f->reads);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_index_is_waited_for, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_strong_read_is_answered_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_nothing_is_read_before_there_is_a_state, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_the_end_refuses_all, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_who_has_gone_is_not_answered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_thousands_wait, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_earlier_index_replaces_a_later_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_waiting_costs_nothing, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
