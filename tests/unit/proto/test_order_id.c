/* Order ids and shards: numbers that users see, and that PostgreSQL works out, too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/prng.h"
#include "proto/limits.h"
#include "proto/record/order_id.h"
#include "proto/record/shard.h"

static void test_order_id(void **state)
{
    (void)state;
    struct prng p = prng_init(7);
    char text[ORDER_ID_TEXT_SIZE], before_text[ORDER_ID_TEXT_SIZE] = "";
    uint64_t before = 0;
    for (int i = 0; i < 10000; i++) {
        uint64_t index = 1 + prng_below(&p, ORDER_ID_INDEX_MAX);
        uint32_t position = (uint32_t)prng_below(&p, BATCH_COMMANDS_MAX);
        uint32_t shard = (uint32_t)prng_below(&p, SHARDS_MAX);
        uint64_t id = order_id_make(index, position, shard), back;
        assert_true(order_id_index(id) == index && order_id_shard(id) == shard);
        order_id_format(id, text);
        assert_int_equal(strlen(text), ORDER_ID_TEXT_SIZE - 1);
        assert_int_equal(order_id_parse(str_from(text), &back), 0);
        assert_true(back == id);
        /* text order is number order */
        assert_int_equal((strcmp(text, before_text) > 0), (id > before));
        before = id;
        memcpy(before_text, text, sizeof text);
        for (char *c = text; *c != '\0'; c++) {
            *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
        }
        assert_int_equal(order_id_parse(str_from(text), &back), 0);
        assert_true(back == id);
    }
    static const char *const bad[] = {"",
                                      "0",
                                      "0000000000000",
                                      "00000000000011",
                                      "000000000000U",
                                      "000000000000I",
                                      "000000000000-",
                                      "8000000000000",
                                      "ZZZZZZZZZZZZZ",
                                      "000000 000001",
                                      "\303\24400000000001"};
    uint64_t id;
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_int_equal(order_id_parse(str_from(bad[i]), &id), -1);
    }
    /* a NUL in the middle */
    assert_int_equal(order_id_parse((struct str){"000000\000000001", 13}, &id), -1);
    assert_int_equal(order_id_parse(str_from("7ZZZZZZZZZZZZ"), &id), 0);
    assert_true(id == INT64_MAX);
}

/* FNV-1a's published values, so that the SQL function can be checked against the same. */
static void test_shard(void **state)
{
    (void)state;
    assert_int_equal(shard_of_user(STR_LITERAL(""), 1024), 2166136261u % 1024);
    assert_int_equal(shard_of_user(STR_LITERAL("a"), 1024), 0xE40C292Cu % 1024);
    assert_int_equal(shard_of_user(STR_LITERAL("foobar"), 64), 0xBF9CF968u % 64);
    uint32_t counts[64] = {0};
    for (int i = 0; i < 64000; i++) {
        char id[32];
        struct str user = {id, (uint32_t)snprintf(id, sizeof id, "user-%d", i)};
        assert_int_equal(shard_of_user(user, 1), 0);
        counts[shard_of_user(user, 64)]++;
    }
    for (int i = 0; i < 64; i++) {
        assert_in_range(counts[i], 800, 1200);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order_id),
        cmocka_unit_test(test_shard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
