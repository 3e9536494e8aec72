/* The plain reader of order bodies against jansson: what it accepts, jansson accepts as the
 * same. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/prng.h"
#include "gateway/api/request/json_order.h"
#include "proto/json/json_plain.h"

#define PLAIN_SEEDS 9
static const char *const seeds[] = {
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    ("{\"user_id\":\"u-7@x\",\"sale_id\":\"s1\","
     "\"lines\":[{\"quantity\":3,\"sku\":\"B\"},{\"sku\":\"A\",\"quantity\":2}]}"),
    " { \"lines\" : [ { \"quantity\" : 1000000 , \"sku\" : \"A\" } ] , \"sale_id\" : \"s\" } \r\n",
    "{\"sale_id\":\"s1\",\"reference\":\"cart.17\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"amount_max\":79900,\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    ("{\"sale_id\":\"Gr\xC3\xBC\xC3\x9F "
     "dich\",\"lines\":[{\"sku\":\"\xE7\xA5\xA8\",\"quantity\":1}]}"),
    ("{\"sale_id\":\"s1\",\"note\":\"{\xF0\x9F\x8E\x81} "
     "x\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}"),
    ("{\"sale_id\":\"s1\","
     "\"lines\":[{\"sku\":\"A\",\"quantity\":1,\"unit_price\":0}]}"),
    ("{\"sale_id\":\"s1\","
     "\"lines\":[{\"sku\":\"A\",\"quantity\":1,\"unit_price\":100000000000}]}"),
    /* not plain */
    ("{\"sale_id\":\"s1\","
     "\"lines\":[{\"sku\":\"A\",\"quantity\":1,\"unit_price\":01}]}"),
    ("{\"sale_id\":\"s1\","
     "\"lines\":[{\"sku\":\"A\",\"quantity\":1,\"unit_price\":0,\"unit_price\":1}]}"),
    ("{\"sale_id\":\"s1\",\"extras\":[{\"label\":\"Tax\",\"amount\":9}],"
     "\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}"),
    "{\"sale_id\":\"s1\",\"note\":\" x\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"note\":\"\\\"}\\u00e9\\\\\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s\xC3\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"amount_max\":0,\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"if_sold_out\":\"line\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"reference\":\"\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1.0}]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1e1}]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":-1}]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":01}]}",
    "{\"sale_id\":\"s1\",\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1,\"sku\":\"A\"}]}",
    "{\"sale_id\":\"s\\u0031\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}]}",
    "{\"sale_id\":\"s1\",\"lines\":[]}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1}],\"user_id\":null}",
    "{\"sale_id\":\"s1\",\"lines\":[{\"sku\":\"A\",\"quantity\":1},]}",
};

struct collected {
    struct order_sink sink;
    struct {
        struct str key;
        struct command_order order;
    } at[ORDERS_BATCH_MAX];
};

static void collect(struct order_sink *sink)
{
    struct collected *c = container_of(sink, struct collected, sink);
    c->at[sink->count].key = sink->command.key;
    c->at[sink->count].order = sink->command.order_place;
}

static void expect_same(const struct command_order *plain, const struct command_order *full)
{
    assert_true(str_equal(plain->sale, full->sale));
    assert_true(str_equal(plain->user, full->user));
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        assert_true(str_equal(plain->texts[i], full->texts[i]));
    }
    assert_int_equal(plain->or_line, full->or_line);
    assert_int_equal(plain->price.agreed, full->price.agreed);
    assert_true(plain->price.amount_max == full->price.amount_max);
    assert_int_equal(plain->extras.count, full->extras.count);
    for (uint32_t i = 0; i < plain->extras.count; i++) {
        assert_true(str_equal(plain->extras.items[i].label, full->extras.items[i].label));
        assert_true(plain->extras.items[i].amount == full->extras.items[i].amount);
    }
    assert_int_equal(plain->lines_count, full->lines_count);
    for (uint32_t i = 0; i < plain->lines_count; i++) {
        assert_true(str_equal(plain->lines[i].sku, full->lines[i].sku));
        assert_int_equal(plain->lines[i].quantity, full->lines[i].quantity);
        assert_int_equal(plain->lines[i].has_price, full->lines[i].has_price);
        assert_int_equal(plain->lines[i].unit_price, full->lines[i].unit_price);
    }
}

/* Compares the two on one body; returns whether the plain reader took it. */
static bool compare(const char *body, size_t size)
{
    struct command_order plain, full;
    struct json_fault fault;
    json_t *root;
    struct str s = {body, (uint32_t)size};
    if (!json_order_read_plain(s, &plain)) {
        return false;
    }
    if (!json_order_read(s, &root, &full, &fault)) {
        fail_msg("taken by the plain reader only (%s): %.*s", fault.detail, (int)size, body);
    }
    expect_same(&plain, &full);
    json_decref(root);
    return true;
}

static void test_usual_bodies_are_plain(void **state)
{
    (void)state;
    for (size_t i = 0; i < PLAIN_SEEDS; i++) {
        assert_true(compare(seeds[i], strlen(seeds[i])));
    }
    for (size_t i = PLAIN_SEEDS; i < ARRAY_COUNT(seeds); i++) {
        assert_false(compare(seeds[i], strlen(seeds[i])));
    }
}

static void test_lines_limit(void **state)
{
    char body[32 * ORDER_LINES_MAX] = "{\"sale_id\":\"s\",\"lines\":[";
    struct command_order order;
    struct json_fault fault;
    json_t *root;
    (void)state;
    for (int i = 0; i < ORDER_LINES_MAX; i++) {
        strcat(body, i > 0 ? ",{\"sku\":\"A\",\"quantity\":1}" : "{\"sku\":\"A\",\"quantity\":1}");
    }
    size_t end = strlen(body);
    strcat(body, "]}");
    assert_true(compare(body, strlen(body)));
    strcpy(body + end, ",{\"sku\":\"A\",\"quantity\":1}]}");
    assert_false(compare(body, strlen(body)));
    assert_false(json_order_read(str_from(body), &root, &order, &fault));
    assert_string_equal(fault.field, "/lines");
    json_decref(root);
}

/* Mutations that keep bodies nearly well-formed: those are where two readers differ. */
static size_t mutate(struct prng *p, char *body, size_t size, size_t capacity)
{
    static const char *const pieces[] = {"\"",
                                         ",",
                                         ":",
                                         "{",
                                         "}",
                                         "[",
                                         "]",
                                         " ",
                                         "\\",
                                         "\\u0041",
                                         "0",
                                         "1",
                                         "9",
                                         "-",
                                         ".",
                                         "e",
                                         "\xC3\xA9",
                                         "\xA9",
                                         "\xED\xA0\x80",
                                         "\xE2\x80\x8B",
                                         "\xC2\xA0",
                                         "\"note\":\"n\",",
                                         "\x7F",
                                         "\x01",
                                         "null",
                                         "true",
                                         "\"sku\"",
                                         "\"quantity\"",
                                         "\"lines\"",
                                         "\"user_id\":\"u\",",
                                         "\"sale_id\":\"t\",",
                                         "/**/",
                                         "\n",
                                         "\t",
                                         "~",
                                         "|"};
    for (uint64_t n = prng_one_in(p, 4) ? 3 : 1; n > 0; n--) {
        size_t at = (size_t)prng_below(p, size + 1);
        const char *piece = pieces[prng_below(p, ARRAY_COUNT(pieces))];
        size_t len = strlen(piece);
        switch (prng_below(p, 3)) {
        case 0: /* insert */
            if (size + len < capacity) {
                memmove(body + at + len, body + at, size - at);
                memcpy(body + at, piece, len);
                size += len;
            }
            break;
        case 1: /* cut some out */
            if (at < size) {
                size_t cut = 1 + (size_t)prng_below(p, size - at < 6 ? size - at : 6);
                memmove(body + at, body + at + cut, size - at - cut);
                size -= cut;
            }
            break;
        default: /* overwrite */
            if (at + len <= size) {
                memcpy(body + at, piece, len);
            }
            break;
        }
    }
    return size;
}

static void test_mutations(void **state)
{
    struct prng p = prng_init(7);
    unsigned taken = 0;
    (void)state;
    for (int i = 0; i < 300000; i++) {
        const char *seed =
            seeds[prng_below(&p, prng_one_in(&p, 4) ? ARRAY_COUNT(seeds) : PLAIN_SEEDS)];
        char buffer[512];
        size_t size = strlen(seed);
        memcpy(buffer, seed, size);
        size = mutate(&p, buffer, size, sizeof buffer);
        /* Exactly as large as it is, so that reading past it is seen by a sanitizer. */
        char *body = malloc(size > 0 ? size : 1);
        CHECK(body != NULL);
        memcpy(body, buffer, size);
        taken += compare(body, size);
        free(body);
    }
    print_message("%u of 300000 taken by the plain reader\n", taken);
    assert_true(taken > 5000); /* the comparison did happen */
}

/* The same bodies as the orders of a batch. Unless its frame is changed, both readers take the same batches. */
static void test_batches(void **state)
{
    static struct collected plain, full;
    plain.sink.add = full.sink.add = collect;
    struct prng random = prng_init(2);
    unsigned taken = 0, mixed = 0;
    (void)state;
    for (int round = 0; round < 60000; round++) {
        char body[2048] = "{\"orders\":[";
        struct json_fault fault;
        json_t *root, *trees;
        size_t size = strlen(body);
        for (uint64_t left = 1 + prng_below(&random, 3); left > 0; left--) {
            const char *seed = seeds[prng_below(&random, ARRAY_COUNT(seeds))];
            size += (size_t)snprintf(body + size, 512, "{\"key\":\"k1\",\"user_id\":\"u\",%s%s",
                                     strchr(seed, '{') + 1, left > 1 ? "," : "]}");
        }
        bool mutated = round % 4 != 0;
        struct str s = {body,
                        (uint32_t)(mutated ? mutate(&random, body, size, sizeof body) : size)};
        bool good = json_orders_read(s, &root, &full.sink, &fault);
        if (json_orders_read_plain(s, &trees, &plain.sink)) {
            if (!good) {
                fail_msg("taken by the plain reader only (%s): %.*s", fault.detail, (int)s.len,
                         body);
            }
            assert_int_equal(plain.sink.count, full.sink.count);
            for (size_t i = 0; i < plain.sink.count; i++) {
                assert_true(str_equal(plain.at[i].key, full.at[i].key));
                expect_same(&plain.at[i].order, &full.at[i].order);
            }
            taken++;
            mixed += trees != NULL && json_array_size(trees) < plain.sink.count;
        } else {
            assert_true(trees == NULL && (mutated || !good));
        }
        json_decref(trees);
        json_decref(root);
    }
    assert_true(taken > 1000 && mixed > 100);
}

/* Every byte at every place of texts of every size around eight and sixteen. */
static void test_plain_bytes(void **state)
{
    (void)state;
    for (size_t size = 1; size <= 26; size++) {
        char *text = check_malloc(size);
        for (size_t at = 0; at < size; at++) {
            for (int byte = 0; byte < 256; byte++) {
                bool plain = byte >= 0x20 && byte <= 0x7E && byte != '"' && byte != '\\';
                memset(text, byte % 2 == 0 ? ' ' : '~', size);
                text[at] = (char)byte;
                assert_int_equal(json_plain_size(text, size), plain ? size : at);
            }
        }
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_batches),
        cmocka_unit_test(test_plain_bytes),
        cmocka_unit_test(test_usual_bodies_are_plain),
        cmocka_unit_test(test_lines_limit),
        cmocka_unit_test(test_mutations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
