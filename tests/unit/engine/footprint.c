/* proto/command/footprint.c repeats the sizes of the engine's tables for programs that cannot see them. After a change to
 * a table or an index, these tests print the new numbers. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/prng.h"
#include "engine/engine.h"
#include "engine/state/state.h"
#include "proto/command/footprint.h"
#include "proto/format.h"
#include "tests/unit/engine/apply.h"

#define MIB (UINT64_C(1) << 20)

struct world {
    struct engine *engine;
    uint64_t index;
};

static struct reply apply(struct world *w, struct command c, enum result expected)
{
    c.scope = STR_LITERAL("sys");
    struct reply r = apply_command(w->engine, ++w->index, 1000, &c);
    assert_int_equal(r.result, expected);
    return r;
}

static struct world begin(struct command_limits limits)
{
    struct world w = {.engine = engine_create()};
    limits.expiries_per_batch_max = 1;
    limits.idempotency_retention_ms = 1000;
    apply(&w,
          (struct command){.kind = COMMAND_INIT, .init = {.shards = SHARDS_MAX, .limits = limits}},
          RESULT_OK);
    return w;
}

/* All that the engine can ever touch. */
static uint64_t reserved(struct command_limits limits)
{
    struct world w = begin(limits);
    uint64_t size =
        w.engine->root_memory.size + w.engine->memory.size + w.engine->later_memory.size;
    engine_destroy(w.engine);
    return size;
}

static const struct command_limits some = {100, 100, 100, 100, RETURNS_MAX, 100, 100, 100, 0, 0};

static void test_largest_size_of_each_limit(void **state)
{
    (void)state;
    const uint32_t step = 1u << 16;
    for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
        struct command_limits more = some;
        command_limits_set(&more, l, command_limits_get(&some, l) + step);
        uint64_t real = (reserved(more) - reserved(some) + step - 1) / step;
        uint64_t said =
            (footprint_state(&more, FILLING_LARGEST) - footprint_state(&some, FILLING_LARGEST)) /
            step;
        if (said != real) {
            fail_msg("%s: the tables take %" PRIu64 " bytes for each, not %" PRIu64,
                     engine_limit_name(l), real, said);
        }
    }
}

static void test_largest_is_a_close_upper_bound(void **state)
{
    (void)state;
    struct prng prng = prng_init(38);
    for (int round = 0; round < 200; round++) {
        struct command_limits limits = {0};
        for (enum engine_limit l = LIMIT_SKUS; l <= LIMIT_EVENTS; l++) {
            uint64_t most = UINT64_C(4) << prng_below(&prng, l == LIMIT_SALES ? 14 : 20);
            command_limits_set(&limits, l, 2 + (uint32_t)prng_below(&prng, most));
        }
        uint64_t real = reserved(limits), said = footprint_state(&limits, FILLING_LARGEST);
        assert_in_range(said, real, real + real / 100 + 2 * MIB);
        assert_true(footprint_state(&limits, FILLING_PLAIN) <= said);
    }
}

/* ---- the plain filling, measured ---- */

static uint64_t resident(const struct memory *m)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), count = (m->size + page - 1) / page;
    unsigned char *pages = check_calloc(count, 1);
    uint64_t size = 0;
    /* Pages that were only read count for mincore, but take no memory. */
    assert_int_equal(mincore(m->base, m->size, pages), 0);
    for (size_t i = 0; i < count; i++) {
        const uint8_t *at = m->base + i * page;
        size += (pages[i] & 1) != 0 && (at[0] != 0 || memcmp(at, at + 1, page - 1) != 0) ? page : 0;
    }
    free(pages);
    return size;
}

static struct str named(char out[static 24], const char *prefix, uint32_t number)
{
    snprintf(out, 24, "%s%u", prefix, number);
    return str_from(out);
}

static void open_sale(struct world *w, uint32_t units)
{
    struct command c = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {FORMAT_NEWEST}};
    apply(w, c, RESULT_OK);
    c = (struct command){
        .kind = COMMAND_SKU_PUT,
        .sku_put = {.sku = STR_LITERAL("A"), .expected_version = COMMAND_VERSION_ANY}};
    apply(w, c, RESULT_OK);
    c = (struct command){.kind = COMMAND_STOCK_ADJUST,
                         .key = STR_LITERAL("stock"),
                         .stock_adjust = {.sku = STR_LITERAL("A"), .delta = units}};
    apply(w, c, RESULT_OK);
    c = (struct command){.kind = COMMAND_SALE_PUT,
                         .sale_put = {.id = STR_LITERAL("s"),
                                      .expected_version = COMMAND_VERSION_ANY,
                                      .currency = "EUR",
                                      .closes_ms = 10000,
                                      .payment_timeout_ms = 100,
                                      .orders_per_user_max = 1,
                                      .offers_count = 1,
                                      .offers = {{STR_LITERAL("A"), 5, 1, 0}}}};
    apply(w, c, RESULT_OK);
}

static void buy(struct world *w, uint32_t number)
{
    char user[24], key[24];
    struct command c = {.kind = COMMAND_ORDER_PLACE,
                        .key = named(key, "key-", number),
                        .order_place = {.sale = STR_LITERAL("s"),
                                        .user = named(user, "user-", number),
                                        .lines_count = 1,
                                        .lines = {{STR_LITERAL("A"), 1}}}};
    struct reply placed = apply(w, c, RESULT_OK);
    c = (struct command){.kind = COMMAND_PAYMENT_APPLY,
                         .key = named(key, "pay-", number),
                         .payment = {.order = placed.order, .amount = 5, .currency = "EUR"}};
    apply(w, c, RESULT_OK);
}

static void test_plain_is_what_paid_orders_take(void **state)
{
    (void)state;
    const uint32_t count = 40000, spare = count / 10;
    const struct command_limits none = {0}, limits = {1,     1,
                                                      count, count,
                                                      count, count + spare,
                                                      1,     2 * (count + spare),
                                                      0,     0};
    struct world w = begin(limits);
    open_sale(&w, count);
    for (uint32_t i = 0; i < count; i++) {
        buy(&w, i);
    }
    uint64_t real = resident(&w.engine->memory) + resident(&w.engine->later_memory);
    uint64_t said = footprint_state(&limits, FILLING_PLAIN) - footprint_state(&none, FILLING_PLAIN);
    assert_in_range(said, real - real / 10, real + real / 10);
    engine_destroy(w.engine);
}

/* The commands of `sku import`. docs/operations/sizing.md gives their size in "After a large import". */
static void test_what_an_imported_sku_takes(void **state)
{
    (void)state;
    const uint32_t count = 20000;
    struct world w =
        begin((struct command_limits){count, 1, 1, 1, 1, 4 * count, 1, 4 * count, 0, 0});
    apply(&w, (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {FORMAT_NEWEST}},
          RESULT_OK);
    uint64_t before = resident(&w.engine->memory) + resident(&w.engine->later_memory);
    uint64_t first_event = w.engine->root->event_next;
    for (uint32_t i = 0; i < count; i++) {
        char sku[24], key[24];
        struct command c = {.kind = COMMAND_SKU_PUT,
                            .key = named(key, "put-", i),
                            .sku_put = {.sku = named(sku, "sku-", i)}};
        apply(&w, c, RESULT_OK);
        c = (struct command){.kind = COMMAND_STOCK_ADJUST,
                             .key = named(key, "add-", i),
                             .stock_adjust = {.sku = str_from(sku), .delta = 5}};
        apply(&w, c, RESULT_OK);
    }
    const struct command none = {
        .kind = COMMAND_SKU_PUT,
        .scope = STR_LITERAL("sys"),
        .sku_put = {.sku = STR_LITERAL("sku-0"), .expected_version = COMMAND_VERSION_ANY}};
    for (uint32_t i = 0; i < count && w.engine->root->event_next - first_event < 2ULL * count;
         i++) {
        (void)apply_command(w.engine, ++w.index, 12000, &none); /* stock.available is due */
    }
    assert_int_equal(w.engine->root->event_next - first_event, 2 * count);
    uint64_t real = resident(&w.engine->memory) + resident(&w.engine->later_memory) - before;
    assert_in_range(real / count, 1000, 1200);
    engine_destroy(w.engine);
}

/* A checkpoint copies what has changed: all of a small state, and a bounded part of a large one. */
static void test_memory_includes_the_copy_of_a_checkpoint(void **state)
{
    (void)state;
    const struct footprint empty = {0}, small = {.limits = {.orders_max = 1000000}},
                           large = {.limits = {.orders_max = 10000000}};
    uint64_t process =
        footprint_memory(&empty, FILLING_PLAIN) - 2 * footprint_state(&empty.limits, FILLING_PLAIN);
    assert_int_equal(footprint_memory(&small, FILLING_PLAIN),
                     process + 2 * footprint_state(&small.limits, FILLING_PLAIN));
    assert_int_equal(footprint_memory(&large, FILLING_PLAIN),
                     process + footprint_state(&large.limits, FILLING_PLAIN) + 512 * MIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_largest_size_of_each_limit),
        cmocka_unit_test(test_largest_is_a_close_upper_bound),
        cmocka_unit_test(test_plain_is_what_paid_orders_take),
        cmocka_unit_test(test_what_an_imported_sku_takes),
        cmocka_unit_test(test_memory_includes_the_copy_of_a_checkpoint),
    };
    return cmocka_run_group_tests_name("footprint", tests, NULL, NULL);
}
