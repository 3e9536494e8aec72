/* Names of users that are too long for an id, and ids that nothing new can have. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/command/command.h"
#include "proto/record/new_id.h"
#include "proto/record/user_id.h"

static void test_long_names(void **state)
{
    char id[ID_SIZE_MAX + 1], again[ID_SIZE_MAX + 1], name[USER_NAME_SIZE_MAX + 2];
    (void)state;
    memset(name, 'x', sizeof name);
    for (uint32_t size = 0; size <= USER_NAME_SIZE_MAX + 1; size++) {
        struct str s = {name, size};
        assert_int_equal(user_id_make(s, id), size > 0 && size <= USER_NAME_SIZE_MAX);
        if (size == 0 || size > USER_NAME_SIZE_MAX) {
            continue;
        }
        assert_int_equal(str_equal(str_from(id), s), size <= ID_SIZE_MAX);
        assert_true(str_is_identifier(str_from(id), ID_SIZE_MAX)); /* an id under every format */
        assert_true(user_id_make(str_from(id), again)); /* who has the short form may use it */
        assert_string_equal(id, again);
        assert_true(user_id_make_of_token(s, again));
        assert_string_equal(id, again);
    }
    assert_false(user_id_make(STR_LITERAL("a "), id));
}

static void test_new_ids(void **state)
{
    const struct str dots = STR_LITERAL(".."), good = STR_LITERAL("...");
    struct command c = {.kind = COMMAND_SKU_PUT, .sku_put = {.sku = dots}};
    (void)state;
    assert_string_equal(new_id_find_bad(&c, false), "sku");
    c.sku_put.expected_version = 7; /* it exists, and goes on */
    assert_null(new_id_find_bad(&c, true));
    c.sku_put.expected_version = COMMAND_VERSION_ANY;
    assert_null(new_id_find_bad(&c, false));
    assert_string_equal(new_id_find_bad(&c, true), "sku");
    c = (struct command){.kind = COMMAND_SALE_PUT, .sale_put = {.id = STR_LITERAL(".")}};
    assert_string_equal(new_id_find_bad(&c, false), "sale");
    c = (struct command){.kind = COMMAND_ORDER_PLACE, .order_place = {.user = dots}};
    assert_string_equal(new_id_find_bad(&c, false), "user");
    c.order_place.user = good;
    assert_null(new_id_find_bad(&c, false));
    c = (struct command){.kind = COMMAND_DENY_PUT, .deny = {.user = dots}};
    assert_string_equal(new_id_find_bad(&c, false), "user");
    c.kind = COMMAND_DENY_REMOVE;
    assert_null(new_id_find_bad(&c, false));
    c = (struct command){.kind = COMMAND_LEASE_ACQUIRE, .lease = {.name = dots}};
    assert_string_equal(new_id_find_bad(&c, false), "lease");
    c.kind = COMMAND_LEASE_RELEASE;
    assert_null(new_id_find_bad(&c, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_long_names),
        cmocka_unit_test(test_new_ids),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
