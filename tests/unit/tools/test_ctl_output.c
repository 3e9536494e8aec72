/* The three ways to print, and that nothing from outside reaches a terminal as a control character.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/output.h"

static const char columns[] = "id=SKU, units, timeout:time=WAIT, ok:verdict=VERDICT, lines";

static json_t *records(void)
{
    return json_pack(
        "[{s:s, s:i, s:i, s:b, s:[{s:s, s:i}, {s:s, s:i}]}, {s:s, s:i, s:i, s:b, s:n}]", "id",
        "phöne", "units", 5, "timeout", 900000, "ok", 1, "lines", "sku", "a", "quantity", 2, "sku",
        "b", "quantity", 1, "id", "x\033[31m\t\xc2\x9b", "units", 12345, "timeout", 1500, "ok", 0,
        "lines");
}

static size_t terminal; /* its width; 0: none */

static char *print(enum output_format format, bool color, json_t *value)
{
    char *text = NULL;
    size_t size = 0;
    FILE *f = open_memstream(&text, &size);
    struct output o = {format, color, f, terminal};
    output_print(&o, columns, value);
    fclose(f);
    return text;
}

static void a_table_is_aligned(void **state)
{
    (void)state;
    char *text = print(OUTPUT_TABLE, false, records());
    assert_string_equal(text, "SKU              UNITS    WAIT  VERDICT  LINES\n"
                              "phöne                5     15m  ok       a=2 b=1\n"
                              "x\\x1b[31m\\t\\x9b  12345  1500ms  WRONG    -\n");
    free(text);
}

static void wide_letters_are_aligned(void **state)
{
    (void)state;
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    char *text =
        print(OUTPUT_TABLE, false,
              json_pack("[{s:s, s:i}, {s:s, s:i}, {s:s, s:i}]", "id", "日本", "units", 1, "id",
                        "e\xcc\x81te\xcc\x81", "units", 2, "id", "four", "units", 3));
    assert_non_null(strstr(text, "\n日本      1 "));
    assert_non_null(strstr(text, "\ne\xcc\x81te\xcc\x81       2 "));
    assert_non_null(strstr(text, "\nfour      3 "));
    free(text);
    setlocale(LC_CTYPE, "C");
}

/* Each part begins with the first column; one column alone may be wider than the terminal. */
static void a_table_is_folded_at_a_terminal(void **state)
{
    (void)state;
    terminal = 42;
    char *text = print(OUTPUT_TABLE, false, records());
    assert_string_equal(text, "SKU              UNITS    WAIT  VERDICT\n"
                              "phöne                5     15m  ok\n"
                              "x\\x1b[31m\\t\\x9b  12345  1500ms  WRONG\n"
                              "\n"
                              "SKU              LINES\n"
                              "phöne            a=2 b=1\n"
                              "x\\x1b[31m\\t\\x9b  -\n");
    free(text);
    terminal = 10;
    text = print(OUTPUT_TABLE, false, records());
    assert_string_equal(text, "SKU\n"
                              "phöne\n"
                              "x\\x1b[31m\\t\\x9b\n"
                              "\n"
                              "SKU              UNITS\n"
                              "phöne                5\n"
                              "x\\x1b[31m\\t\\x9b  12345\n"
                              "\n"
                              "SKU                WAIT\n"
                              "phöne               15m\n"
                              "x\\x1b[31m\\t\\x9b  1500ms\n"
                              "\n"
                              "SKU              VERDICT\n"
                              "phöne            ok\n"
                              "x\\x1b[31m\\t\\x9b  WRONG\n"
                              "\n"
                              "SKU              LINES\n"
                              "phöne            a=2 b=1\n"
                              "x\\x1b[31m\\t\\x9b  -\n");
    free(text);
    json_t *many = json_array();
    for (int i = 0; i < 21; i++) {
        json_array_append_new(many, json_pack("{s:s}", "id", "a-long-name"));
    }
    text = print(OUTPUT_TABLE, false, many);
    assert_null(strstr(text, "\n\n"));
    free(text);
    terminal = 0;
}

static void plain_is_one_line_a_record(void **state)
{
    (void)state;
    char *text = print(OUTPUT_PLAIN, true, records());
    assert_string_equal(
        text, "phöne\t5\t15m\tok\ta=2 b=1\nx\\x1b[31m\\t\\x9b\t12345\t1500ms\tWRONG\t-\n");
    free(text);
}

static void json_comes_back(void **state)
{
    (void)state;
    json_t *value = records();
    char *text = print(OUTPUT_JSON, true, json_incref(value));
    json_t *again = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    assert_true(json_equal(value, again));
    assert_null(strchr(text, '\033'));
    json_decref(value);
    json_decref(again);
    free(text);
}

static void color_is_for_tables_only(void **state)
{
    (void)state;
    char *text = print(OUTPUT_TABLE, true, records());
    assert_non_null(strstr(text, "\033[32mok\033[0m"));
    assert_non_null(strstr(text, "\033[31mWRONG\033[0m"));
    assert_null(strstr(text, "x\033[31m")); /* not the one that came from outside */
    free(text);
}

static void one_record_is_a_list_of_titles(void **state)
{
    (void)state;
    char *text = print(OUTPUT_TABLE, false,
                       json_pack("{s:s, s:i, s:i, s:n, s:[]}", "id", "a", "units", 1, "timeout", 0,
                                 "ok", "lines"));
    assert_string_equal(text, "SKU      a\nUNITS    1\nWAIT     0ms\nVERDICT  -\nLINES    \n");
    free(text);
}

static void a_heading_may_have_a_comma(void **state)
{
    (void)state;
    char *text = NULL;
    size_t size = 0;
    FILE *f = open_memstream(&text, &size);
    output_print(&(struct output){OUTPUT_TABLE, false, f, 0}, "lag_ms=OLDEST, MS, sold_out",
                 json_pack("{s:i, s:b}", "lag_ms", 5, "sold_out", 1));
    fclose(f);
    assert_string_equal(text, "OLDEST, MS  5\nSOLD OUT    yes\n");
    free(text);
}

/* What a person returns by a list are euros; a program reads minor units. */
static void money_is_written_for_its_reader(void **state)
{
    (void)state;
    static const struct {
        const char *record, *table, *plain;
    } cases[] = {
        {"{\"amount\": 3900, \"currency\": \"EUR\", \"offers\": [{\"sku\": \"a\", \"unit_price\": "
         "5}]}",
         "39.00  EUR       a=0.05\n", "3900\tEUR\ta=5\n"},
        {"{\"amount\": -1, \"currency\": \"KWD\", \"offers\": [{\"sku\": \"a\", \"quantity\": 5}]}",
         "-0.001  KWD       a=5\n", "-1\tKWD\ta=5\n"},
        {"{\"amount\": 3900, \"currency\": \"JPY\"}", "  3900  JPY       -\n", "3900\tJPY\t-\n"},
        {"{\"amount\": 3900, \"currency\": \"ABC\"}", "  3900  ABC       -\n", "3900\tABC\t-\n"},
        {"{\"amount\": null, \"currency\": null}", "     -  -         -\n", "-\t-\t-\n"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        for (enum output_format format = OUTPUT_TABLE; format <= OUTPUT_PLAIN; format++) {
            char *text = NULL;
            size_t size = 0;
            FILE *f = open_memstream(&text, &size);
            json_t *record = json_loads(cases[i].record, 0, NULL);
            output_print(&(struct output){format, false, f, 0}, "amount:money, currency, offers",
                         json_pack("[o]", record));
            fclose(f);
            if (format == OUTPUT_JSON) {
                assert_true(i != 0 || strstr(text, "\"amount\": 3900,") != NULL);
            } else {
                assert_non_null(
                    strstr(text, format == OUTPUT_TABLE ? cases[i].table : cases[i].plain));
            }
            free(text);
        }
    }
}

static void csv_is_safe_in_a_spreadsheet(void **state)
{
    (void)state;
    char *text = NULL;
    size_t size = 0;
    FILE *f = open_memstream(&text, &size);
    json_t *rows = json_pack("[{s:s, s:i, s:i, s:s}, {s:s, s:I, s:i, s:s}, {s:s}, {s:s}, {s:s}]",
                             "id", "=1+1", "n", -5, "amount", -490, "currency", "EUR", "id",
                             "9013808660771", "n", (json_int_t)12345678901234567, "amount", 1500,
                             "currency", "KWD", "id", "a \"b\",@c\r\n", "id", "007", "id", "-");
    output_print(&(struct output){OUTPUT_CSV, true, f, 10}, "id=ID, TEXT, n, amount:money", rows);
    output_print(&(struct output){OUTPUT_CSV, false, f, 0}, "id", json_array());
    output_print(&(struct output){OUTPUT_CSV, false, f, 0}, "id", json_pack("{s:s}", "id", "one"));
    fclose(f);
    assert_string_equal(text, STR_MARK "\"ID, TEXT\",N,AMOUNT\r\n"
                                       "'=1+1,-5,-4.90\r\n"
                                       "'9013808660771,'12345678901234567,1.500\r\n"
                                       "\"a \"\"b\"\",'@c\\x0d\\n\",,\r\n"
                                       "'007,,\r\n"
                                       "'-,,\r\n" STR_MARK "ID\r\n" STR_MARK "ID\r\none\r\n");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_is_aligned),
        cmocka_unit_test(wide_letters_are_aligned),
        cmocka_unit_test(a_table_is_folded_at_a_terminal),
        cmocka_unit_test(plain_is_one_line_a_record),
        cmocka_unit_test(json_comes_back),
        cmocka_unit_test(color_is_for_tables_only),
        cmocka_unit_test(one_record_is_a_list_of_titles),
        cmocka_unit_test(a_heading_may_have_a_comma),
        cmocka_unit_test(money_is_written_for_its_reader),
        cmocka_unit_test(csv_is_safe_in_a_spreadsheet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
