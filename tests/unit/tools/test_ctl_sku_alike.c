/* SKUs that look alike are found, and others are not taken for one another. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/ctl/import/sku_alike.h"

static void test_marks(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"4006381333931.0", "4006381333931"},
        {"4006381333931,00", "4006381333931"},
        {"'00412-S", "00412-S"},
        {"\xE2\x80\x99"
         "00412-S",
         "00412-S"},
        {"'123.0", "123"},
        {"1.000", "1.000"}, /* it may be a thousand */
        {"1.5", "1.5"},
        {"1.", "1."},
        {"v1.0", "v1.0"},
        {"1.0.0", "1.0.0"},
        {"'", "'"},
        {".0", ".0"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        struct str got = sku_without_marks(str_from(pairs[i][0]));
        assert_true(str_equal(got, str_from(pairs[i][1])));
    }
}

static bool alike(const char *a, const char *b)
{
    char x[SKU_PLAIN_SIZE], y[SKU_PLAIN_SIZE];
    sku_plain(str_from(a), x);
    sku_plain(str_from(b), y);
    return strcmp(x, y) == 0;
}

static void test_alike(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"00123", "123"},
        {"4006381333931", "4.006.381.333.931"},
        {"4006381333931", "4,006,381,333,931.0"},
        {"4006381333931", "4 006 381 333 931"},
        {"MUG-RED", "mug\xE2\x80\x93red"},
        {"mug red", "mug\xC2\xA0red"},
        {"GR\xC3\x9CN-X", "gr\xC3\xBCn-x"},
        {"000", "0"},
        {"1.000", "1000"},
        {"GR\xC3\x9CN-X", "GRU\xCC\x88N-X"},
        {"\xC3\x86-1", "\xC3\xA6-1"},
        {"=00412-S", "00412-S"},
        {"+4006381333931", "4006381333931"},
        {"\xEF\xBC\x94\xEF\xBC\x92", "42"},
    };
    static const char *const other[][2] = {
        {"123", "1230"},
        {"a-0", "a"},
        {"1.5", "15"},
        {"12.34.56", "123456"},
        {"1.234,5", "12"},
        {"\xC3\x97", "\xC3\xB7"},
        {"1.234.5678", "12345678"},
        {"0", "a"},
        {"\xC3\x86", "\xC3\x98"},
        {"-", "+"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(same); i++) {
        assert_true(alike(same[i][0], same[i][1]));
    }
    for (size_t i = 0; i < ARRAY_COUNT(other); i++) {
        assert_false(alike(other[i][0], other[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_marks), cmocka_unit_test(test_alike)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
