/* Unit tests of server/group/recalls: who is told what while an order is read, how often it is read, and
 * what becomes of trouble. The state, the queue and the archive are played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/record/order_id.h"
#include "server/group/recalls.h"
#include "storage/postgres/reader/archive.h"

/* ---- state, queue, archive ---- */

static uint64_t applied, in_memory;
static bool has_every_order, can_evict, is_archived;
static uint32_t room;
static const char *asker;

static struct {
    unsigned count; /* of questions */
    uint64_t order;
    archive_cb cb;
    void *ctx;
} asked;

static struct {
    unsigned count;
    struct submit_work *work;
    struct command command;
    uint8_t bytes[COMMAND_SIZE_MAX];
} proposed;

static uint32_t format;

uint64_t engine_index(const struct engine *e)
{
    (void)e;
    return applied;
}

uint64_t engine_format(const struct engine *e)
{
    (void)e;
    return format;
}

uint64_t engine_events_acked(const struct engine *e, uint32_t shard)
{
    (void)e;
    return shard + 1;
}

bool engine_has_every_order(const struct engine *e)
{
    (void)e;
    return has_every_order;
}

bool engine_order_is_archived(const struct engine *e, uint64_t order)
{
    (void)e;
    return is_archived && order != in_memory;
}

bool engine_knows_key(const struct engine *e, struct str scope, struct str key)
{
    (void)e;
    (void)scope;
    return str_equal(key, STR_LITERAL("answered"));
}

bool engine_order_predates_loss(const struct engine *e, uint64_t order)
{
    (void)e;
    (void)order;
    return false;
}

bool engine_get_order(const struct engine *e, uint64_t id, struct order_view *out)
{
    (void)e;
    (void)out;
    return id == in_memory;
}

void archive_get_order(struct archive *a, uint64_t id, uint64_t persisted,
                       enum archive_detail detail, archive_cb cb, void *ctx)
{
    (void)a;
    assert_int_equal(detail, DETAIL_SHELF);
    assert_int_equal(persisted, order_id_shard(id) + 1);
    asked.count++;
    asked.order = id;
    asked.cb = cb;
    asked.ctx = ctx;
}

uint32_t engine_shards(const struct engine *e)
{
    (void)e;
    return 1;
}

struct wanted_user engine_wanted_user(const struct engine *e)
{
    (void)e;
    return (struct wanted_user){STR_LITERAL("s"), STR_LITERAL("u")};
}

struct str engine_wanted_owner(const struct engine *e, uint64_t order)
{
    (void)e;
    (void)order;
    return str_from(asker);
}

bool engine_can_evict_orders(const struct engine *e)
{
    (void)e;
    return can_evict;
}

uint32_t engine_recall_room(const struct engine *e)
{
    (void)e;
    return room;
}

void archive_list_orders(struct archive *a, const struct archive_list *list, archive_cb cb,
                         void *ctx)
{
    (void)a;
    assert_true(str_equal(list->filter->sale, STR_LITERAL("s")));
    assert_true(str_equal(list->filter->user, STR_LITERAL("u")));
    assert_int_equal(list->filter->statuses, 1u << ORDER_PAID);
    assert_int_equal(list->persisted, 1);
    asked.count++;
    asked.order = list->filter->before;
    asked.cb = cb;
    asked.ctx = ctx;
}

void archive_answer_free(struct archive_answer *answer)
{
    free(answer);
}

bool submit_queue_add(struct submit_queue *q, struct submit_work *work, uint32_t position,
                      const void *command, size_t size)
{
    (void)q;
    (void)position;
    proposed.count++;
    proposed.work = work;
    memcpy(proposed.bytes, command, size);
    assert_int_equal(command_decode(&proposed.command, proposed.bytes, size), 0);
    return true;
}

/* ---- a leader ---- */

#define ORDER (7ull << 22 | 1)

struct fixture {
    uv_loop_t loop;
    struct group group;
    struct recalls *recalls;
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    CHECK(f != NULL && uv_loop_init(&f->loop) == 0);
    f->group = (struct group){.loop = &f->loop, .role = REPLICA_LEADER, .ready = true};
    f->group.archive = (struct archive *)(void *)f;
    f->recalls = recalls_create(&f->group);
    applied = 20;
    format = 10;
    in_memory = asked.count = proposed.count = 0;
    has_every_order = can_evict = is_archived = false;
    room = UINT32_MAX;
    asker = "";
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    recalls_destroy(f->recalls);
    CHECK(uv_loop_close(&f->loop) == 0);
    free(f);
    return 0;
}

/* A command about the order was answered RESULT_ARCHIVED. */
static Holdfast__Status ask(struct fixture *f, struct reply *reply)
{
    struct submit_work work = {.count = 1};
    *reply = (struct reply){.result = RESULT_ARCHIVED, .order = ORDER};
    return recalls_answer(f->recalls, &work, reply);
}

static void answer(enum archive_outcome outcome)
{
    struct archive_answer *a = calloc(1, sizeof *a + sizeof a->orders[0]);
    CHECK(a != NULL);
    a->outcome = outcome;
    a->count = 1;
    a->orders[0] = (struct order_view){
        .id = ORDER,
        .version = 2,
        .sale = STR_LITERAL("s"),
        .user = STR_LITERAL("u"),
        .status = ORDER_PAID,
        .currency = "EUR",
        .amount = 30,
        .has_platform_refund = true,
        .lines_count = 1,
        .lines = {{.sku = STR_LITERAL("A"), .quantity = 3, .shipped = 2, .unit_price = 10}}};
    asked.cb(asked.ctx, a);
}

static void apply(struct fixture *f, enum result result, uint32_t detail)
{
    struct reply reply = {.result = (uint8_t)result, .detail = detail, .order = ORDER};
    proposed.work->outcomes[0].status = HOLDFAST__STATUS__STATUS_OK;
    reply_encode(&reply, proposed.work->outcomes[0].reply);
    assert_true(recalls_answered(f->recalls, proposed.work));
}

/* A page of a user's orders. Each has three units, of which one was refunded. */
static void answer_page(uint64_t id, uint64_t replaced_by, uint64_t complete_from)
{
    struct archive_answer *a = calloc(1, sizeof *a + sizeof a->orders[0]);
    CHECK(a != NULL);
    a->count = 1;
    a->complete_from = complete_from;
    a->orders[0] = (struct order_view){.id = id,
                                       .replaced_by = replaced_by,
                                       .status = ORDER_PAID,
                                       .lines_count = 1,
                                       .lines = {{.quantity = 3, .refunded = 1}}};
    asked.cb(asked.ctx, a);
}

static void test_totals_of_a_user(void **state)
{
    struct fixture *f = *state;
    struct submit_work work = {.count = 1};
    struct reply reply = {.result = RESULT_ARCHIVED, .detail = ARCHIVED_USER, .order = ORDER};
    in_memory = ORDER;
    assert_int_equal(recalls_answer(f->recalls, &work, &reply), HOLDFAST__STATUS__STATUS_BUSY);
    for (unsigned round = 1; round <= 2; round++) { /* stale totals are counted anew */
        recalls_turn(f->recalls);
        assert_int_equal(asked.order, 0);
        answer_page(ORDER + 2, 0, ORDER + 2);
        assert_int_equal(asked.order, ORDER + 2);
        answer_page(ORDER + 1, ORDER + 9, ORDER + 1); /* it was exchanged */
        answer_page(ORDER, 0, ORDER);                 /* it is in memory */
        answer_page(ORDER - 1, 0, 0);
        assert_int_equal(proposed.count, round);
        assert_int_equal(proposed.command.kind, COMMAND_USER_RECALL);
        assert_int_equal(proposed.command.user_recall.read_index, applied);
        assert_int_equal(proposed.command.user_recall.orders, 2);
        assert_int_equal(proposed.command.user_recall.units, 4);
        struct reply stale = {.result = RESULT_ARCHIVED}; /* it names no order */
        assert_int_equal(recalls_answer(f->recalls, proposed.work, &stale),
                         HOLDFAST__STATUS__STATUS_OK);
        apply(f, round == 1 ? RESULT_ARCHIVED : RESULT_OK, 0);
    }
    assert_int_equal(recalls_figures(f->recalls)->recalled_total, 0);
}

static void test_shipped_units_are_recalled(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.command.order_recall.order.lines[0].shipped, 2);
    assert_true(proposed.command.order_recall.order.has_platform_refund);
}

static void test_recall_fits_format_9(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    format = 9;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    assert_int_equal(command_format(&proposed.command), 9);
}

static void test_read_once_for_many(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    struct command refund = {.kind = COMMAND_ORDER_REFUND, .order_refund = {.order = ORDER}};
    assert_false(recalls_hold(f->recalls, &refund));
    for (int i = 0; i < 50; i++) {
        assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY);
        recalls_turn(f->recalls);
    }
    assert_int_equal(asked.count, 1);
    assert_true(recalls_hold(f->recalls, &refund)); /* nothing more for the log meanwhile */
    applied = 25;
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 1);
    assert_int_equal(proposed.command.order_recall.read_index, 20);
    assert_int_equal(proposed.command.order_recall.order.status, ORDER_PAID);
    assert_int_equal(proposed.command.order_recall.order.lines[0].quantity, 3);
    assert_false(recalls_hold(f->recalls, &refund)); /* it comes behind the recall */
    apply(f, RESULT_OK, 0);
    assert_int_equal(recalls_figures(f->recalls)->recalled_total, 1);
    struct submit_work other = {.count = 1};
    assert_false(recalls_answered(f->recalls, &other));
}

/* An order waits only while all places are taken. Its retries must not fill the log and the audit log meanwhile. An order in
 * memory never waits. */
static void test_waiting_for_a_place(void **state)
{
    struct fixture *f = *state;
    struct submit_work work = {.count = 1};
    struct command other = {.kind = COMMAND_ORDER_REFUND, .order_refund = {.order = ORDER + 1}};
    for (uint64_t i = RECALLS_MAX; i > 0; i--) {
        struct reply reply = {.result = RESULT_ARCHIVED, .order = ORDER + 2 * (i - 1)};
        assert_false(recalls_hold(f->recalls, &other));
        assert_int_equal(recalls_answer(f->recalls, &work, &reply), HOLDFAST__STATUS__STATUS_BUSY);
    }
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, RECALLS_MAX);
    assert_true(recalls_hold(f->recalls, &other));
    in_memory = other.order_refund.order;
    assert_false(recalls_hold(f->recalls, &other));
    in_memory = 0;
    answer(ARCHIVE_FOUND);
    apply(f, RESULT_OK, 0);
    assert_false(recalls_hold(f->recalls, &other));
}

/* Only the recall and the command itself go into the log. */
static void test_recall_begins_before_the_log(void **state)
{
    struct fixture *f = *state;
    struct command ship = {.kind = COMMAND_ORDER_SHIP, .order_ship = {.order = ORDER}};
    struct command cancel = {.kind = COMMAND_ORDER_CANCEL,
                             .order_cancel = {.order = ORDER, .user = STR_LITERAL("stranger")}};
    is_archived = true;
    assert_false(recalls_hold(f->recalls, &cancel));
    for (int i = 0; i < 3; i++) {
        assert_true(recalls_hold(f->recalls, &ship));
        recalls_turn(f->recalls);
    }
    assert_int_equal(asked.count, 1);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 1);
    assert_false(recalls_hold(f->recalls, &ship));
}

static void test_replays_and_notes_need_no_order(void **state)
{
    struct fixture *f = *state;
    struct command ship = {.kind = COMMAND_ORDER_SHIP, .order_ship = {.order = ORDER}};
    struct command replay = ship;
    replay.key = STR_LITERAL("answered");
    struct command note = {.kind = COMMAND_NOTE, .note = {.order = ORDER}};
    is_archived = true;
    for (unsigned reads = 0; reads <= 1; reads++) { /* before and during its recall */
        assert_false(recalls_hold(f->recalls, &replay));
        assert_false(recalls_hold(f->recalls, &note));
        recalls_turn(f->recalls);
        assert_int_equal(asked.count, reads);
        assert_true(recalls_hold(f->recalls, &ship));
    }
}

/* The command must reach the log to learn of the failure. */
static void test_failed_recall_holds_nothing(void **state)
{
    struct fixture *f = *state;
    struct command ship = {.kind = COMMAND_ORDER_SHIP, .order_ship = {.order = ORDER}};
    is_archived = true;
    assert_true(recalls_hold(f->recalls, &ship));
    recalls_turn(f->recalls);
    answer(ARCHIVE_AWAY);
    assert_false(recalls_hold(f->recalls, &ship));
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 1);
}

static void test_no_such_order(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_ABSENT);
    assert_int_equal(proposed.command.order_recall.order.status, ORDER_NONE);
    apply(f, RESULT_OK, 0);
    assert_int_equal(recalls_figures(f->recalls)->absent_total, 1);
}

/* PostgreSQL may be away, or the leader may not know it. */
static void test_none_has_left(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    has_every_order = true;
    f->group.archive = NULL;
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY);
    recalls_turn(f->recalls);
    assert_int_equal(proposed.command.order_recall.order.status, ORDER_NONE);
    assert_int_equal(proposed.command.order_recall.order.id, ORDER);
    apply(f, RESULT_OK, 0);
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY);
    has_every_order = false; /* one has left since */
    recalls_turn(f->recalls);
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_OK);
    assert_int_equal(reply.result, RESULT_ARCHIVED);
    assert_int_equal(asked.count, 0);
}

static void test_database_away(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_AWAY);
    assert_int_equal(proposed.count, 0);
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_OK); /* told, not sent round again */
    assert_int_equal(reply.result, RESULT_ARCHIVED);
    f->group.archive = NULL; /* nor asked where there is none */
    reply.order = 0;
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_OK);
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 1);
}

static void test_no_room(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    apply(f, RESULT_CAPACITY, LIMIT_ORDERS);
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_OK);
    assert_int_equal(reply.result, RESULT_CAPACITY);
    assert_int_equal(reply.detail, LIMIT_ORDERS);
}

static void test_room_is_being_made(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    can_evict = true;
    for (unsigned round = 1; round <= 2; round++) {
        assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY);
        recalls_turn(f->recalls);
        assert_int_equal(asked.count, round);
        answer(ARCHIVE_FOUND);
        apply(f, RESULT_CAPACITY, LIMIT_ORDERS);
        recalls_turn(f->recalls);
        assert_int_equal(asked.count, round); /* Only the command's retry has it read again. */
    }
}

static bool hold_shipment(struct fixture *f, uint64_t order)
{
    struct command ship = {.kind = COMMAND_ORDER_SHIP, .order_ship = {.order = order}};
    return recalls_hold(f->recalls, &ship);
}

/* The wanted order is read although there is no room. Unless an earlier one is waiting, it is proposed and refused. */
static void find_no_room(struct fixture *f, bool is_first)
{
    unsigned before = asked.count;
    proposed.count = 0;
    room = 0;
    can_evict = true;
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, before + 1);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, is_first);
    if (is_first) {
        apply(f, RESULT_CAPACITY, LIMIT_ORDERS);
    }
}

static void test_orders_wait_in_turn_for_room(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    is_archived = true;
    for (uint64_t i = 1; i <= 3; i++) {
        assert_true(hold_shipment(f, ORDER + i));
        find_no_room(f, i == 1);
    }
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY); /* a command's second order */
    find_no_room(f, true);
    asked.count = 0;
    for (room = 0; room <= 3; room++) {
        for (uint64_t i = 3; i >= 1; i--) {
            assert_true(hold_shipment(f, ORDER + i));
        }
        recalls_turn(f->recalls);
        assert_int_equal(asked.count, room);
        assert_true(room == 0 || asked.order == ORDER + room - 1);
    }
    room = 3;
    answer(ARCHIVE_FOUND);
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 3); /* The proposed order will need its room. */
}

static void test_abandoned_order_takes_no_room(void **state)
{
    struct fixture *f = *state;
    is_archived = true;
    for (uint64_t i = 0; i <= 1; i++) {
        assert_true(hold_shipment(f, ORDER + i));
        find_no_room(f, i == 0);
    }
    f->loop.time += 3000;
    assert_true(hold_shipment(f, ORDER + 1));
    room = 2;
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 3);
    assert_int_equal(asked.order, ORDER + 1);
}

/* It may belong to a user who is in memory, while the others need a place for theirs. */
static void test_waiting_order_is_tried_without_room(void **state)
{
    struct fixture *f = *state;
    is_archived = true;
    for (uint64_t i = 0; i <= 1; i++) {
        assert_true(hold_shipment(f, ORDER + i));
        find_no_room(f, i == 0);
    }
    f->loop.time += 1000;
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 4);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 1);
}

static void test_timed_retry_leaves_the_room_to_the_first_order(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    is_archived = true;
    assert_true(hold_shipment(f, ORDER + 1));
    find_no_room(f, true);
    f->loop.time += 500;
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY); /* It goes to the front. */
    find_no_room(f, true);
    f->loop.time += 500;
    room = 1;
    asked.count = 0;
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 2);
    assert_int_equal(asked.order, ORDER + 1);
}

static void test_missing_order_needs_no_room(void **state)
{
    struct fixture *f = *state;
    is_archived = true;
    assert_true(hold_shipment(f, ORDER));
    find_no_room(f, true);
    assert_true(hold_shipment(f, ORDER + 1));
    recalls_turn(f->recalls);
    answer(ARCHIVE_ABSENT);
    assert_int_equal(proposed.command.order_recall.order.id, ORDER + 1);
}

static void test_only_the_owner_recalls(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    asker = "stranger";
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 0);

    /* The owner takes the place before the stranger's command comes again. */
    asker = "u";
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_BUSY);
    asker = "stranger";
    assert_int_equal(ask(f, &reply), HOLDFAST__STATUS__STATUS_OK);
    assert_int_equal(reply.result, RESULT_FORBIDDEN);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 1);
}

/* Another recall was faster, the order changed and left once more. */
static void test_read_too_early(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    answer(ARCHIVE_FOUND);
    applied = 30;
    apply(f, RESULT_ARCHIVED, 0);
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 2);
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.command.order_recall.read_index, 30);
}

static void test_leadership_lost(void **state)
{
    struct fixture *f = *state;
    struct reply reply;
    ask(f, &reply);
    recalls_turn(f->recalls);
    f->group.role = REPLICA_FOLLOWER;
    answer(ARCHIVE_FOUND);
    assert_int_equal(proposed.count, 0);
    f->group.role = REPLICA_LEADER;
    ask(f, &reply);
    in_memory = ORDER; /* somebody else has recalled it */
    recalls_turn(f->recalls);
    assert_int_equal(asked.count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_read_once_for_many, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_shipped_units_are_recalled, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_recall_fits_format_9, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_waiting_for_a_place, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_recall_begins_before_the_log, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_replays_and_notes_need_no_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failed_recall_holds_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_such_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_none_has_left, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_database_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_room_is_being_made, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_orders_wait_in_turn_for_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_abandoned_order_takes_no_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_waiting_order_is_tried_without_room, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_timed_retry_leaves_the_room_to_the_first_order, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_missing_order_needs_no_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_the_owner_recalls, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_totals_of_a_user, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_read_too_early, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_leadership_lost, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
