/* Currencies: any case is taken, and the table knows the codes of ISO 4217 with their decimals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "proto/record/currency.h"

static void case_does_not_matter(void **state)
{
    (void)state;
    char code[CURRENCY_SIZE + 1] = "USD";
    assert_true(currency_normalize(STR_LITERAL("eur"), code));
    assert_string_equal(code, "EUR");
    assert_true(currency_normalize(STR_LITERAL("jPy"), code));
    assert_string_equal(code, "JPY");
    static const char *const others[] = {"", "EU", "EURO", "EU1", "E R", "\xc3\xa4U"};
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        assert_false(currency_normalize(str_from(others[i]), code));
        assert_string_equal(code, "JPY");
    }
}

static void the_table(void **state)
{
    (void)state;
    static const struct {
        const char *code;
        bool known;
        int decimals;
    } cases[] = {
        {"AED", true, 2}, {"BHD", true, 3},   {"CLF", true, 4},   {"EUR", true, 2},
        {"JPY", true, 0}, {"USD", true, 2},   {"XAU", true, -1},  {"ZWG", true, 2},
        {"XCG", true, 2}, {"AAA", false, -1}, {"EUU", false, -1}, {"ZZZ", false, -1},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(currency_is_known(cases[i].code), cases[i].known);
        assert_int_equal(currency_decimals(cases[i].code), cases[i].decimals);
    }
    /* All are found, so the table is in order. */
    int known = 0;
    for (int i = 0; i < 26 * 26 * 26; i++) {
        char code[CURRENCY_SIZE] = {(char)('A' + i / 676), (char)('A' + i / 26 % 26),
                                    (char)('A' + i % 26)};
        known += currency_is_known(code) ? 1 : 0;
    }
    assert_int_equal(known, 181);
}

static void amounts_for_people(void **state)
{
    char text[MONEY_TEXT_SIZE];
    (void)state;
    assert_string_equal(money_format(1999, "EUR", text), "19.99 EUR");
    assert_string_equal(money_format(5, "EUR", text), "0.05 EUR");
    assert_string_equal(money_format(0, "EUR", text), "0.00 EUR");
    assert_string_equal(money_format(-1205, "EUR", text), "-12.05 EUR");
    assert_string_equal(money_format(800, "JPY", text), "800 JPY");
    assert_string_equal(money_format(1500, "KWD", text), "1.500 KWD");
    assert_string_equal(money_format(7, "ZZZ", text), "7 ZZZ"); /* nobody knows its minor unit */
    assert_string_equal(money_format(INT64_MIN, "CLF", text), "-922337203685477.5808 CLF");
    assert_string_equal(money_format(INT64_MAX, "JPY", text), "9223372036854775807 JPY");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(case_does_not_matter),
        cmocka_unit_test(the_table),
        cmocka_unit_test(amounts_for_people),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
