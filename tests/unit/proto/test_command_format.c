/* A command needs the highest format of any of its parts, including formats that do not exist yet. No table has a row of
 * such a format, so the linker wraps the functions that read the tables, and one of them at a time reports it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "proto/format.h"
#include "tests/unit/proto/command_samples.h"

#define FORMAT_FUTURE (FORMAT_NEWEST + 1)

enum part { PART_NONE, PART_KIND, PART_SALE, PART_PAGE, PART_TEXTS, PART_GIVEN };
static enum part future_part;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker chooses these names */
#define WRAP(function, type, part)                                                                 \
    uint32_t __real_##function(type argument);                                                     \
    uint32_t __wrap_##function(type argument);                                                     \
    uint32_t __wrap_##function(type argument)                                                      \
    {                                                                                              \
        return future_part == (part) ? FORMAT_FUTURE : __real_##function(argument);                \
    }
WRAP(command_kind_format, enum command_kind, PART_KIND)
WRAP(command_sale_format, const struct command_sale *, PART_SALE)
WRAP(sale_page_format, const struct sale_page *, PART_PAGE)
WRAP(order_texts_format, const struct str *, PART_TEXTS)
WRAP(order_texts_given_format, uint32_t, PART_GIVEN)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void test_highest_part_decides(void **state)
{
    static const struct {
        enum command_kind kind;
        enum part part;
    } cases[] = {
        {COMMAND_SKU_PUT, PART_KIND},         {COMMAND_SALE_PUT, PART_SALE},
        {COMMAND_PAGE_SET, PART_PAGE},        {COMMAND_ORDER_PLACE, PART_TEXTS},
        {COMMAND_ORDER_REPLACE, PART_TEXTS},  {COMMAND_ORDER_RECALL, PART_TEXTS},
        {COMMAND_ORDER_DESCRIBE, PART_GIVEN},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct command c = command_sample(cases[i].kind);
        if (c.kind == COMMAND_ORDER_PLACE) {
            c.order_place.texts[ORDER_TEXT_NOTE] = STR_LITERAL("Leave it at the door");
        }
        future_part = PART_NONE;
        assert_in_range(command_format(&c), FORMAT_INITIAL, FORMAT_NEWEST);
        assert_true(command_can_be_proposed(&c, FORMAT_NEWEST));
        assert_true(command_can_be_applied(&c, FORMAT_NEWEST));
        future_part = cases[i].part;
        assert_false(command_can_be_proposed(&c, FORMAT_NEWEST));
        assert_false(command_can_be_applied(&c, FORMAT_NEWEST));
        assert_int_equal(command_format(&c), FORMAT_FUTURE);
        c.author.from = STR_LITERAL("192.0.2.7"); /* a part of format 4 does not cap it */
        assert_int_equal(command_format(&c), FORMAT_FUTURE);
    }
}

static void test_leader_checks_every_kind(void **state)
{
    (void)state;
    future_part = PART_NONE;
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        const struct command c = command_sample((enum command_kind)kind);
        uint32_t needed = command_format(&c);
        assert_false(command_can_be_proposed(&c, needed - 1));
        assert_true(command_can_be_proposed(&c, needed));
        assert_true(command_can_be_applied(&c, needed));
    }
}

static void test_tables_are_read(void **state)
{
    (void)state;
    future_part = PART_NONE;
    assert_int_equal(order_texts_given_format(0), FORMAT_INITIAL);
    assert_int_equal(order_texts_given_format(1u << ORDER_TEXT_REFERENCE), 2);
    assert_int_equal(order_texts_given_format(1u << ORDER_TEXT_REFERENCE | 1u << ORDER_TEXT_NOTE),
                     3);
    assert_int_equal(sale_page_format(&(struct sale_page){.named = 0}), FORMAT_INITIAL);
    assert_int_equal(sale_page_format(&(struct sale_page){.named = 1u << PAGE_ROBOTS}), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_highest_part_decides),
                                       cmocka_unit_test(test_leader_checks_every_kind),
                                       cmocka_unit_test(test_tables_are_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
