/* The books let the new order of an exchange keep its units after a refund of all money only if its row may count as lost.
 *
 * That takes an import of shipments, an accepted loss and a recall, which too few seeds bring together. So the two orders are
 * written by hand here, and this file stands in for the rest of the simulator. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "proto/format.h"
#include "proto/record/order_id.h"
#include "tests/sim/books/books.h"
#include "tests/unit/engine/apply.h"

constexpr uint64_t LOSS_INDEX = 10;

bool sim_workload_catalogue;

static jmp_buf on_violation;

void sim_violation_of(const struct sim *, const char *, const char *, ...)
{
    longjmp(on_violation, 1);
}

struct book_order *books_order(struct sim_books *b, uint64_t id)
{
    struct book_order *o = b->orders[0].id == id ? &b->orders[0] : &b->orders[1];
    CHECK(o->id == id);
    return o;
}

static int open_engine_with_loss(void **state)
{
    struct command init = {.kind = COMMAND_INIT, .init.shards = 1};
    init.init.limits = (struct command_limits){.skus_max = 1,
                                               .sales_max = 1,
                                               .users_max = 1,
                                               .eligibilities_max = 1,
                                               .orders_max = 8,
                                               .idempotency_max = 8,
                                               .leases_max = 1,
                                               .events_max = 64,
                                               .expiries_per_batch_max = 1,
                                               .idempotency_retention_ms = 1000};
    const struct command raise = {.kind = COMMAND_FORMAT_RAISE,
                                  .format_raise.format = FORMAT_NEWEST};
    const struct command loss = {.kind = COMMAND_LOSS_RECORD,
                                 .loss_record.before_index = LOSS_INDEX};
    struct engine *e = engine_create();
    CHECK(apply_command(e, 1, 1, &init).result == RESULT_OK);
    CHECK(apply_command(e, 2, 1, &raise).result == RESULT_OK);
    CHECK(apply_command(e, LOSS_INDEX, 1, &loss).result == RESULT_OK);
    *state = e;
    return 0;
}

static int close_engine(void **state)
{
    engine_destroy(*state);
    return 0;
}

/* An order of one unit was exchanged, both orders have left memory, and then all money was refunded. */
struct story {
    bool is_exchanged_after_loss;
    bool has_import;
    bool is_shipped;
    bool restocks;
};

static bool is_accepted(const struct engine *e, struct story story)
{
    uint64_t first = order_id_make(3, 0, 0);
    uint64_t newest = order_id_make(story.is_exchanged_after_loss ? LOSS_INDEX + 1 : 4, 0, 0);
    struct book_order orders[] = {
        {.id = first,
         .replaced_by = newest,
         .status = ORDER_REFUNDED,
         .restocked_all = story.restocks},
        {.id = newest,
         .replaces = first,
         .paid_with = first,
         .status = ORDER_PAID,
         .lines_count = 1,
         .lines = {{.held = 1, .shipped = story.is_shipped ? 1 : 0}}},
    };
    struct sim_books books = {.orders = orders, .stock = {{.has_import = story.has_import}}};
    if (setjmp(on_violation) != 0) {
        return false;
    }
    books_check_chain(&books, e, &orders[0]);
    return true;
}

static void test_a_row_that_may_contradict_the_stock_keeps_its_units(void **state)
{
    assert_true(is_accepted(*state, (struct story){.has_import = true}));
}

static void test_no_other_row_does(void **state)
{
    assert_false(is_accepted(*state, (struct story){.has_import = false}));
    assert_false(is_accepted(*state, (struct story){.has_import = true, .is_shipped = true}));
    assert_false(
        is_accepted(*state, (struct story){.has_import = true, .is_exchanged_after_loss = true}));
}

static void test_a_restock_must_reach_the_units(void **state)
{
    assert_false(is_accepted(*state, (struct story){.has_import = true, .restocks = true}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_row_that_may_contradict_the_stock_keeps_its_units),
        cmocka_unit_test(test_no_other_row_does),
        cmocka_unit_test(test_a_restock_must_reach_the_units),
    };
    return cmocka_run_group_tests(tests, open_engine_with_loss, close_engine);
}
