/* The engine's figures against a physical shelf.
 *
 *     test_warehouse [FIRST_SEED COUNT]
 *
 * Random days must not violate warehouse.h and returns.h. The same days and some short stories show that the checks can fail: the
 * count forms of data format 8 put a unit on sale that does not exist, and format 9 guesses what a refund or an exchange means. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "proto/format.h"
#include "tests/unit/engine/apply.h"
#include "tests/unit/engine/warehouse/days.h"
#include "tests/unit/rounds.h"

#define DAYS  500
#define STEPS 600 /* of a day */

static uint64_t first_seed = 1;
static uint64_t days;

/* ---- a single engine as the shop's backend ---- */

struct local {
    struct shop_backend backend;
    struct engine *engine;
    uint64_t index; /* of the last batch, and also its time */
};

static void local_send(struct shop_backend *b, const struct command *c, struct reply *out)
{
    struct local *l = container_of(b, struct local, backend);
    l->index++;
    *out = apply_command(l->engine, l->index, (int64_t)l->index, c);
}

static bool local_read_order(struct shop_backend *b, uint64_t order, struct order_view *out)
{
    return engine_get_order(b->engine, order, out);
}

/* Every order stays in memory for the whole test. */
static void local_open(struct local *l)
{
    struct command init = {.kind = COMMAND_INIT, .init.shards = 1};
    init.init.limits = (struct command_limits){.skus_max = SKUS,
                                               .sales_max = 1,
                                               .users_max = 1,
                                               .eligibilities_max = 1,
                                               .orders_max = 512,
                                               .idempotency_max = 2048,
                                               .leases_max = 1,
                                               .events_max = 4096,
                                               .expiries_per_batch_max = 8,
                                               .idempotency_retention_ms = 1000000};
    *l = (struct local){.engine = engine_create()};
    l->backend = (struct shop_backend){
        .engine = l->engine, .send = local_send, .read_order = local_read_order};
    struct reply reply;
    local_send(&l->backend, &init, &reply);
    CHECK(reply.result == RESULT_OK);
}

static void local_close(struct local *l)
{
    char text[256];
    CHECK(engine_check(l->engine, text, sizeof text) == 0);
    engine_destroy(l->engine);
}

/* ---- random days ---- */

static void run_day(uint64_t seed, struct day_totals *totals)
{
    struct local local;
    struct day day;
    local_open(&local);
    day_open(&day, &local.backend, FORMAT_NEWEST, seed, totals);
    for (uint32_t step = 1; step <= STEPS; step++) {
        enum violation violation = day_step(&day);
        if (violation != VIOLATION_NONE) {
            fail_msg("step %u: %s\nagain: test_warehouse %" PRIu64 " 1", step,
                     violation_text(violation), seed);
        }
    }
    local_close(&local);
}

static void test_random_days(void **state)
{
    (void)state;
    struct day_totals t = {.shipments = 0};
    for (uint64_t seed = first_seed; seed < first_seed + days; seed++) {
        run_day(seed, &t);
    }
    const uint64_t reached[] = {t.shipments,    t.shipments_refused, t.corrections,
                                t.refunds,      t.restocks,          t.exchanges,
                                t.disputes_won, t.current_counts,    t.outdated_counts,
                                t.questions,    t.failed_refunds};
    for (size_t i = 0; days > 1 && i < ARRAY_COUNT(reached); i++) {
        assert_true(reached[i] >= days / 4);
    }
}

/* The day goes on after a needless write-off, which is frequent, and leaves the shelves and the engine in step. */
static void count_violations_of_format_9(uint64_t seed, uint64_t found[static VIOLATION_KINDS])
{
    struct local local;
    struct day day;
    struct day_totals totals = {};
    local_open(&local);
    day_open(&day, &local.backend, 9, seed, &totals);
    for (uint32_t step = 0; step < STEPS && day.warehouse.violation == VIOLATION_NONE; step++) {
        enum violation violation = day_step(&day);
        found[violation]++;
        if (violation == VIOLATION_WRITTEN_OFF) {
            day.warehouse.violation = VIOLATION_NONE;
        }
    }
    local_close(&local);
}

/* Release 0.7.0 decides as format 9 does. */
static void test_random_days_find_the_guesses_of_format_9(void **state)
{
    (void)state;
    static const enum violation guesses[] = {VIOLATION_PHANTOM, VIOLATION_SHIPPED, VIOLATION_AMOUNT,
                                             VIOLATION_DEBT, VIOLATION_WRITTEN_OFF};
    uint64_t found[VIOLATION_KINDS] = {};
    for (uint64_t seed = 1; seed <= DAYS; seed++) {
        count_violations_of_format_9(seed, found);
    }
    for (size_t i = 0; i < ARRAY_COUNT(guesses); i++) {
        print_message("%" PRIu64 " times: %s\n", found[guesses[i]], violation_text(guesses[i]));
        assert_true(found[guesses[i]] > 0);
    }
}

/* ---- stories of counts ---- */

static const struct basket one_cup = {.of = {[CUP] = 1}};
static const struct basket two_cups = {.of = {[CUP] = 2}};

static void receive(struct warehouse *w, int64_t cups)
{
    warehouse_book_delivery(w, CUP, cups);
    warehouse_put_away(w, CUP);
}

static void reserve_cup(struct warehouse *w, struct parcels *p)
{
    const struct reply reply = shop_place(&w->shop, one_cup);
    assert_int_equal(reply.result, RESULT_OK);
    p->order = reply.order;
}

static void sell_cup(struct warehouse *w, struct parcels *p)
{
    reserve_cup(w, p);
    warehouse_confirm(w, p);
}

static void ship_cup(struct warehouse *w, struct parcels *p)
{
    warehouse_pick(w, p, one_cup);
    assert_int_equal(warehouse_ship(w, p), RESULT_OK);
}

static void break_cup(struct warehouse *w)
{
    warehouse_break(w, CUP, 1);
    warehouse_book_breakage(w, CUP);
}

static enum result count_cups(struct warehouse *w)
{
    warehouse_take_count(w, CUP);
    return warehouse_send_count(w, CUP);
}

/* The story's last step is the one that goes wrong in format 8. Returns the SKU as format 9 leaves it. */
static struct sku_view tell(void (*begin)(struct warehouse *), void (*end)(struct warehouse *))
{
    struct sku_view cup;
    for (uint32_t format = 8; format <= 9; format++) {
        struct local local;
        struct warehouse w;
        local_open(&local);
        warehouse_open(&w, &local.backend, format);
        begin(&w);
        assert_int_equal(warehouse_check(&w), VIOLATION_NONE);
        end(&w);
        assert_int_equal(warehouse_check(&w), w.is_older ? VIOLATION_PHANTOM : VIOLATION_NONE);
        cup = shop_read_sku(&w.shop, CUP);
        local_close(&local);
    }
    return cup;
}

static void return_cup_after_look_up(struct warehouse *w)
{
    const struct return_terms is_back = {.restock = true, .shipped_first = true};
    receive(w, 2);
    sell_cup(w, &w->orders[0]);
    ship_cup(w, &w->orders[0]);
    warehouse_look_up(w, CUP);
    assert_int_equal(returns_refund(w, &w->orders[0], one_cup, is_back, 0), RESULT_OK);
    warehouse_put_away(w, CUP);
}

static void send_outdated_count(struct warehouse *w)
{
    assert_int_equal(count_cups(w), w->is_older ? RESULT_OK : RESULT_STALE_VERSION);
}

static void test_return_during_a_count(void **state)
{
    (void)state;
    assert_int_equal(tell(return_cup_after_look_up, send_outdated_count).available, 2);
}

static void break_sold_cup(struct warehouse *w)
{
    receive(w, 1);
    sell_cup(w, &w->orders[0]);
    break_cup(w);
}

static void count_and_receive(struct warehouse *w)
{
    assert_int_equal(count_cups(w), RESULT_OK);
    receive(w, 1);
}

static void test_count_while_a_unit_is_missing(void **state)
{
    (void)state;
    assert_int_equal(tell(break_sold_cup, count_and_receive).available, 0);
}

static void lose_all_cups(struct warehouse *w)
{
    receive(w, 10);
    reserve_cup(w, &w->orders[0]);
    warehouse_lose(w, CUP, 10);
}

static void send_low_count(struct warehouse *w)
{
    assert_int_equal(count_cups(w), w->is_older ? RESULT_INSUFFICIENT_STOCK : RESULT_OK);
}

static void test_count_below_the_reserved_units(void **state)
{
    (void)state;
    const struct sku_view cup = tell(lose_all_cups, send_low_count);
    assert_int_equal(cup.available, 0);
    assert_int_equal(cup.missing, 1);
}

static void ship_one_cup_and_break_the_other(struct warehouse *w)
{
    receive(w, 2);
    sell_cup(w, &w->orders[0]);
    sell_cup(w, &w->orders[1]);
    ship_cup(w, &w->orders[0]);
    break_cup(w);
}

static void refund_lost_parcel_and_receive(struct warehouse *w)
{
    const struct return_terms is_lost = {.restock = false};
    assert_int_equal(returns_refund(w, &w->orders[0], one_cup, is_lost, 0), RESULT_OK);
    receive(w, 1);
}

static void test_lost_parcel_while_a_unit_is_missing(void **state)
{
    (void)state;
    assert_int_equal(
        tell(ship_one_cup_and_break_the_other, refund_lost_parcel_and_receive).available, 0);
}

/* ---- stories of guesses ---- */

/* The shop has sold two cups in one order, and has shipped the first. The story is told in format 9, and in the newest. */
static void expect_guess(void (*story)(struct warehouse *, struct parcels *), enum violation guess)
{
    static const uint32_t formats[] = {9, FORMAT_NEWEST};
    for (size_t i = 0; i < ARRAY_COUNT(formats); i++) {
        struct local local;
        struct warehouse w;
        struct parcels *p = &w.orders[0];
        local_open(&local);
        warehouse_open(&w, &local.backend, formats[i]);
        receive(&w, 2);
        p->order = shop_place(&w.shop, two_cups).order;
        warehouse_confirm(&w, p);
        ship_cup(&w, p);
        assert_int_equal(warehouse_check(&w), VIOLATION_NONE);
        story(&w, p);
        assert_int_equal(warehouse_check(&w), formats[i] == 9 ? guess : VIOLATION_NONE);
        local_close(&local);
    }
}

static void exchange_cups_that_the_buyer_has(struct warehouse *w, struct parcels *p)
{
    const struct basket one_saucer = {.of = {[SAUCER] = 1}};
    const struct return_terms terms = {.restock = false, .omitted = SHOP_RESTOCK};
    ship_cup(w, p);
    warehouse_book_delivery(w, SAUCER, 1);
    assert_int_equal(returns_exchange(w, p, one_saucer, terms), RESULT_OK);
}

static void take_back_cup_that_the_platform_refunded(struct warehouse *w, struct parcels *p)
{
    const struct return_terms terms = {.restock = true, .omitted = SHOP_AMOUNT};
    returns_advance(w, p, CUP);
    assert_int_equal(returns_refund(w, p, one_cup, terms, 0), RESULT_OK);
}

static void fail_full_refund(struct warehouse *w, struct parcels *p)
{
    assert_int_equal(returns_refund(w, p, two_cups, (struct return_terms){}, 0), RESULT_OK);
    returns_execute(w, p);
    returns_fail(w, p);
}

static void take_back_the_shipped_cup(struct warehouse *w, struct parcels *p)
{
    const struct return_terms terms = {
        .restock = true, .shipped_first = true, .omitted = SHOP_SHIPPED};
    assert_int_equal(returns_refund(w, p, one_cup, terms, 0), RESULT_OK);
}

static void cancel_the_unshipped_cup(struct warehouse *w, struct parcels *p)
{
    const struct return_terms terms = {.restock = true, .omitted = SHOP_RESTOCK};
    assert_int_equal(returns_refund(w, p, one_cup, terms, 0), RESULT_OK);
}

static void charge_back(struct warehouse *w, struct parcels *p)
{
    assert_int_equal(returns_dispute(w, p, false), RESULT_OK);
}

static void test_guesses(void **state)
{
    (void)state;
    expect_guess(exchange_cups_that_the_buyer_has, VIOLATION_PHANTOM);
    expect_guess(take_back_cup_that_the_platform_refunded, VIOLATION_AMOUNT);
    expect_guess(fail_full_refund, VIOLATION_DEBT);
    expect_guess(take_back_the_shipped_cup, VIOLATION_SHIPPED);
    expect_guess(cancel_the_unshipped_cup, VIOLATION_WRITTEN_OFF);
    expect_guess(charge_back, VIOLATION_WRITTEN_OFF);
}

int main(int argc, char **argv)
{
    days = (uint64_t)rounds_of(DAYS);
    if (argc == 3) {
        first_seed = strtoull(argv[1], NULL, 10);
        days = strtoull(argv[2], NULL, 10);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_days),
        cmocka_unit_test(test_random_days_find_the_guesses_of_format_9),
        cmocka_unit_test(test_guesses),
        cmocka_unit_test(test_return_during_a_count),
        cmocka_unit_test(test_count_while_a_unit_is_missing),
        cmocka_unit_test(test_count_below_the_reserved_units),
        cmocka_unit_test(test_lost_parcel_while_a_unit_is_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
