/* A file of SKUs is read as spreadsheets save it, or refused with line, column and cause; what export
 * writes comes back unchanged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/ctl/import/stock_file.h"
#include "tools/sheet/sheet_date.h"

/* "sku|title|received|add" of each row, or the faults. */
static void read_to(struct text *out, const void *data, size_t size, const char *encoding,
                    char decimal)
{
    struct stock_file f;
    text_clear(out);
    if (stock_file_read(&f, data, size,
                        &(struct stock_hints){.encoding = encoding, .decimal = decimal}) != 0) {
        text_appendf(out, "%s", text_cstring(&f.faults));
    }
    for (size_t i = 0; f.faults_count == 0 && i < f.count; i++) {
        const struct stock_row *r = &f.rows[i];
        text_appendf(out, "%.*s|%.*s|", (int)r->sku.len, r->sku.ptr, (int)r->title.len,
                     r->title.ptr);
        text_appendf(out, r->received.given ? "%lld|" : "|", (long long)r->received.value);
        text_appendf(out, r->add.given ? "%lld\n" : "\n", (long long)r->add.value);
    }
    stock_file_close(&f);
}

static void expect_bytes(const void *data, size_t size, const char *encoding, char decimal,
                         const char *rows)
{
    struct text out = TEXT_INIT;
    read_to(&out, data, size, encoding, decimal);
    assert_string_equal(text_cstring(&out), rows);
    text_close(&out);
}

static void expect(const char *data, const char *rows)
{
    expect_bytes(data, strlen(data), NULL, '\0', rows);
}

static void refused(const char *data, const char *part)
{
    struct text out = TEXT_INIT;
    read_to(&out, data, strlen(data), NULL, '\0');
    if (strstr(text_cstring(&out), part) == NULL) {
        fail_msg("%s gave: %s (wanted: %s)", data, text_cstring(&out), part);
    }
    text_close(&out);
}

static void one_content_in_many_forms(void **state)
{
    (void)state;
    static const char rows[] = "a|Gr\xC3\xB6\xC3\x9F"
                               "e M|5|\nb||12|\n";
    static const char *const forms[] = {
        "sku,title,received\na,Gr\xC3\xB6\xC3\x9F"
        "e M,5\nb,,12\n",
        "\xEF\xBB\xBFsku,title,received\r\na,Gr\xC3\xB6\xC3\x9F"
        "e M,5\r\nb,,12", /* BOM, CRLF, no last end */
        "SKU;Title;Received\na;Gr\xC3\xB6\xC3\x9F"
        "e M;5\nb;;12\n",
        "received\ttitle\tsku\n5\tGr\xC3\xB6\xC3\x9F"
        "e M\ta\n12\t\tb\n",
        "sku|title|received\ra|Gr\xC3\xB6\xC3\x9F"
        "e M|5\rb||12\r", /* an old Mac */
        "SKU list of 21.12.\nsku;title;received\na;Gr\xC3\xB6\xC3\x9F"
        "e M;5\nb;;12\n",
        "sep=;\r\nsku;title;received\r\na;Gr\xC3\xB6\xC3\x9F"
        "e M;5\r\nb;;12\r\n",
        "Stock of the week;;\n\n;;\nsku;title;received\n;;\na;Gr\xC3\xB6\xC3\x9F"
        "e M;5\n;;;;\nb;;12\n\n",
        ",sku,,title,received,,\n,a,,Gr\xC3\xB6\xC3\x9F"
        "e M,5,,\n,b,,,12,,\n",
        "\"sku\",\"title\",\"received\"\n\"a\",\"Gr\xC3\xB6\xC3\x9F"
        "e M\",\"5\"\n \"b\" ,\"\", 12 \n",
        "sku,title,received\na,Gr\xC3\xB6\xC3\x9F"
        "e M,5.00\nb,,12.00\n",
        "sku;title;received\na;Gr\xC3\xB6\xC3\x9F"
        "e M;5,0\nb;;12,0\n",
        "sku,title,received\n\xC2\xA0"
        "a\xC2\xA0,Gr\xC3\xB6\xC3\x9F"
        "e M,\xC2\xA0"
        "5\n=\"b\",,12\n",
    };
    for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
        expect(forms[i], rows);
    }
    static const char western[] = "sku,title,received\na,Gr\xF6\xDF"
                                  "e M,5\nb,,12\n";
    expect(western, rows);
    expect_bytes(western, sizeof western - 1, "windows-1252", '\0', rows);
    char little[256], big[256];
    size_t size = 0;
    for (const char *p = "\xFFsku,title,received\na,Gr\xF6\xDF"
                         "e M,5\nb,,12\n";
         *p != '\0'; p++, size += 2) {
        unsigned char c = (unsigned char)*p;
        bool mark = size == 0;
        little[size] = mark ? '\xFF' : (char)c;
        little[size + 1] = mark ? '\xFE' : '\0';
        big[size] = little[size + 1];
        big[size + 1] = little[size];
    }
    expect_bytes(little, size, NULL, '\0', rows);
    expect_bytes(big, size, NULL, '\0', rows);
    expect_bytes(little + 2, size - 2, NULL, '\0', rows); /* without a mark */
}

static void a_guess_is_told(void **state)
{
    (void)state;
    struct stock_file f;
    static const char data[] = "sku,title\na,Gr\xF6\xDF"
                               "e\n";
    assert_int_equal(stock_file_read(&f, data, sizeof data - 1, NULL), 0);
    assert_int_equal(f.guessed_line, 2);
    assert_string_equal(text_cstring(&f.guessed), "a,Gr\xC3\xB6\xC3\x9F"
                                                  "e");
    stock_file_close(&f);
    static const char polish[] = "sku,title\na,\xBF\xF3\xB3ty\n";
    expect_bytes(polish, sizeof polish - 1, "windows-1250", '\0',
                 "a|\xC5\xBC\xC3\xB3\xC5\x82ty||\n");
}

/* To read it as Windows-1252 would make rubbish of all the other titles. */
static void a_broken_letter_is_refused(void **state)
{
    (void)state;
    static const char broken[] = "\xEF\xBB\xBFsku;title;received\nt1;Gr\xC3\xB6\xC3\x9F"
                                 "e M;5\nt2;Tasse gro\xC3;7\n";
    static const char cause[] = "line 3 is not valid UTF-8";
    refused(broken, cause);
    refused(broken + 3, cause);
    refused("\xEF\xBB\xBFsku;title\nt2;Tasse gro\xC3\n", "line 2 is not valid UTF-8");
    expect_bytes(broken, sizeof broken - 1, "windows-1252", '\0',
                 "t1|Gr\xC3\x83\xC2\xB6\xC3\x83\xC5\xB8"
                 "e M|5|\nt2|Tasse gro\xC3\x83|7|\n");
    /* A column that is not read may have anything: here a broken letter, and code page 850. */
    expect("sku;note;title;received\na;gro\xC3;T\xC3\xBCr\n", "a|T\xC3\xBCr||\n");
    expect("sku;note;title;received\na;T\x81r;Door\n", "a|Door||\n");
    refused("sku;note;title;received\na;T\x81r;Door\nb;;Gro\xE1\n", "line 3 is not valid UTF-8");
    refused("sku;title;verf\x81gbar\na;Door;5\n", "line 1 is not valid UTF-8");
    /* Windows-1252, in which a capital before a trademark sign is a letter of UTF-8 by chance. */
    struct text chance = TEXT_INIT, rows = TEXT_INIT;
    text_appendf(&chance, "sku;title\na;CAF\xC9\x99\n");
    text_appendf(&rows, "a|CAF\xC3\x89\xE2\x84\xA2||\n");
    for (int i = 0; i < 20; i++) {
        text_appendf(&chance, "b%d;caf\xE9\n", i);
        text_appendf(&rows, "b%d|caf\xC3\xA9||\n", i);
    }
    expect(text_cstring(&chance), text_cstring(&rows));
    text_close(&chance);
    text_close(&rows);
}

static void line_feeds_and_quotes_within_texts(void **state)
{
    (void)state;
    expect("sku,title,add\na,\"two\nlines, \"\"quoted\"\"\",1\nb,27\" screen,2\n",
           "a|two\nlines, \"quoted\"||1\nb|27\" screen||2\n");
    refused("sku,title\na,\"x\ny\"\n,late\n", "line 4, column A (sku): the cell is empty");
    refused("sku,title\na,\"x\nb,y\n", "line 2 has an unclosed quote (\")");
    refused("sku,title\na,\"x\" y\n", "line 2 has text after a closing quote");
}

static void numbers_of_all_countries(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"1234", "1234"},
        {"+5", "5"},
        {"1,0", "1"},
        {"1.0", "1"},
        {"1,234,567", "1234567"},
        {"1.234.567", "1234567"},
        {"1.234,00", "1234"},
        {"1,234.00", "1234"},
        {"1 234", "1234"},
        {"1\xC2\xA0"
         "234",
         "1234"},
        {"1\xE2\x80\xAF"
         "234,0",
         "1234"},
        {"1'234", "1234"},
        {"1\xE2\x80\x99"
         "234.00",
         "1234"},
        {"12,34,567", "1234567"},
        {"0", "0"},
        {"007", "7"},
        {"1000000000000", "1000000000000"},
        {"1,000", "is ambiguous (thousands or decimals)"},
        {"1.000", "is ambiguous (thousands or decimals)"},
        {"0,500", "is not a whole number"},
        {"1,5", "is not a whole number"},
        {"1,23,4", "is not a whole number"},
        {"1234,567,890", "is not a whole number"},
        {"1.2.3", "is not a whole number"},
        {"12 34", "is not a whole number"},
        {"ten", "is not a whole number"},
        {"5 pcs", "is not a whole number"},
        {"-", "is not a whole number"},
        {"#REF!", "is not a whole number"},
        {"1E+05", "was shortened by a spreadsheet"},
        {"1,23E+11", "was shortened by a spreadsheet"},
        {"-1", "is negative"},
        {"\xE2\x88\x92"
         "1",
         "is negative"},
        {"1000000000001", "is more than"},
        {"99999999999999999999", "is more than"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char data[128], row[64];
        snprintf(data, sizeof data, "sku;received\na;%s\n", cases[i][0]);
        snprintf(row, sizeof row, "a||%s|\n", cases[i][1]);
        if (cases[i][1][0] >= '0' && cases[i][1][0] <= '9') {
            expect(data, row);
        } else {
            refused(data, cases[i][1]);
        }
    }
    expect("sku;add\na;-5\nb;\xE2\x88\x92"
           "6\n",
           "a|||-5\nb|||-6\n");
}

static void a_column_tells_what_its_separator_means(void **state)
{
    (void)state;
    expect("sku;received\na;1.000\nb;2.345.678\n", "a||1000|\nb||2345678|\n");
    expect("sku;received\na;1.000\nb;3.0\n", "a||1|\nb||3|\n");
    expect("sku;received\na;1,000\nb;7\n", "a||1000|\nb||7|\n"); /* no decimals: thousands */
    expect("sku;received\na;1.000\nb;7\n", "a||1000|\nb||7|\n");
    expect("sku;received;add\na;1,234,567;1,000\n", "a||1234567|1000\n");
    refused("sku;received\na;1.000\nb;7000\n", "line 2, column B (received): '1.000' is ambiguous");
    refused("sku;received\na;1.000\nb;1,000,000\nc;1.000.000\n",
            "line 2, column B (received): '1.000'");
    static const char unclear[] = "sku;received\na;1.000\n";
    expect_bytes(unclear, sizeof unclear - 1, NULL, ',', "a||1000|\n");
    expect_bytes(unclear, sizeof unclear - 1, NULL, '.', "a||1|\n");
}

static void faults_name_line_column_and_cause(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "the file has no header line"},
        {"a,b,5\n", "line 1, no column is named sku"},
        {"sku,price\na,5\n", "line 1, found no column with quantities"},
        {"sku,title,SKU\n", "line 1, column C: two columns are named 'sku'"},
        {"sku,received,ad\na,5,1\n", "line 1, column C: unknown heading 'ad'"},
        {"sku,Recieved,add\na,5,1\n", "line 1, column B: unknown heading 'Recieved'"},
        {"sku,received\na,5\nb,7\nTotal,12\n", "line 4, this looks like the total"},
        {"sku,,received\na,x,5\n", "line 2, column B: has a value but no heading"},
        {"sku,received\na,1\nb,2\na,1\n", "line 4, 'a' already appears on line 2"},
        {"sku\na\x01z\n", "line 2, column A (sku): 'a\x01z' is not a valid SKU"},
        {"sku\n4,00638E+12\n", "line 2, column B: has a value but no heading"},
        {"sku;title\n4,00638E+12;x\n", "'4,00638E+12' was shortened by a spreadsheet"},
        {"sku,title\na,#REF!\n", "is a formula error"},
        {"PK\x03\x04...", "this is a workbook (.xlsx or .ods), not a CSV file"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        refused(cases[i][0], cases[i][1]);
    }
    struct text out = TEXT_INIT;
    read_to(&out, "sku\na\0b\n", 8, NULL, '\0');
    assert_non_null(strstr(text_cstring(&out), "line 2 has a NUL byte"));
    read_to(&out, "sku\n\xC3\x28\n", 7, "utf-8", '\0');
    assert_non_null(strstr(text_cstring(&out), "line 2 is not valid utf-8"));
    read_to(&out, "sku\na\n", 6, "klingon", '\0');
    assert_non_null(strstr(text_cstring(&out), "unknown encoding 'klingon'"));
    text_close(&out);
}

static void columns_of_others_are_named_and_not_read(void **state)
{
    (void)state;
    struct stock_file f;
    static const char data[] = "sku,price,received,colour\na,9.99,5,red\n";
    assert_int_equal(stock_file_read(&f, data, sizeof data - 1, NULL), 0);
    assert_string_equal(text_cstring(&f.ignored), "B (price), D (colour)");
    assert_int_equal(f.rows[0].received.value, 5);
    stock_file_close(&f);
}

static void all_faults_are_counted(void **state)
{
    (void)state;
    struct text data = TEXT_INIT;
    struct stock_file f;
    text_appendf(&data, "sku,received\n");
    for (int i = 0; i < 50; i++) {
        text_appendf(&data, "s%d,x\n", i);
    }
    assert_int_equal(stock_file_read(&f, data.data, data.len, NULL), -1);
    assert_int_equal(f.faults_count, 50);
    int lines = 0;
    for (const char *p = text_cstring(&f.faults); *p != '\0'; p++) {
        lines += *p == '\n';
    }
    assert_int_equal(lines, STOCK_FILE_FAULTS_MAX);
    stock_file_close(&f);
    text_close(&data);
}

/* What a spreadsheet would run, shorten or take apart comes back, and does not stand there as such. */
static void export_is_read_unchanged(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "plain",
        "=1+1",
        "+49 30",
        "-5",
        "@SUM(A1)",
        "'=1",
        "''",
        "'quoted'",
        "00123",
        "'00123",
        "4006381333931",
        "1E5",
        "3-4",
        "MAR1",
        "TRUE",
        "a;=cmd|' /C calc'!A1",
        "a\t=1",
        "a\n=1",
        "a,'=1",
        "x\"=1\"",
        "\"=1\"",
        " blanks ",
        "=\"00123\"",
        "\357\274\2351", /* U+FF1D, a full-width equals sign */
        "two\r\nlines",
        "Shirt, -50%",
        "May",
        "OKT-12",
        "AVR 2",
        "D\303\211C-3", /* French */
        "M\303\244r 5",
        "\351\276\231 5", /* Chinese */
        "1,-2",
        "#REF!",
        "'#N/A",
        "#1 Dad!",
    };
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        for (size_t s = 0; s < 3; s++) {
            struct text out = TEXT_INIT, row = TEXT_INIT;
            stock_file_write_head(&out, ",;\t"[s]);
            stock_file_write_row(&out, ",;\t"[s], STR_LITERAL("007"), str_from(texts[i]), 1234,
                                 "x1766253303-bcdfghjk");
            text_appendf(&row, "007|%s|1234|\n", texts[i]);
            expect_bytes(out.data, out.len, NULL, '\0', text_cstring(&row));
            for (const char *at = out.data; *at != '\0'; at++) {
                bool begins = strchr(",;\t\r\n", *at) != NULL;
                at += begins ? strspn(at + 1, "\"") : 0;
                if (begins && at[1] != '\0' && strchr("=+-@", at[1]) != NULL) {
                    fail_msg("a cell begins with a formula: %s", out.data);
                }
            }
            text_close(&out);
            text_close(&row);
        }
    }
}

/* `sku put` makes SKUs that would be a sum or an error in a file of somebody else. */
static void exported_skus_are_products(void **state)
{
    (void)state;
    static const char *const skus[] = {"Summe", "TOTAL", "#N/A", "#REF!", "1E+05"};
    for (size_t i = 0; i < ARRAY_COUNT(skus); i++) {
        struct text out = TEXT_INIT, rows = TEXT_INIT;
        stock_file_write_head(&out, ',');
        stock_file_write_row(&out, ',', STR_LITERAL("a"), STR_LITERAL(""), 2, "x1-bcdfghjk");
        stock_file_write_row(&out, ',', str_from(skus[i]), STR_LITERAL(""), 2, "x1-bcdfghjk");
        text_appendf(&rows, "a||2|\n%s||2|\n", skus[i]);
        expect(text_cstring(&out), text_cstring(&rows));
        text_appendf(&out, "Gesamt,,4,,\r\n");
        refused(text_cstring(&out), "line 4, this looks like the total of the other lines");
        text_close(&out);
        text_close(&rows);
    }
    expect("sku,title\na,#1 Dad!\nb,#why?\n", "a|#1 Dad!||\nb|#why?||\n");
}

/* A spreadsheet makes dates of some texts, by the months of its own language. */
static void dates_of_all_languages_are_protected(void **state)
{
    (void)state;
    static const char *const dates[] = {"MAR1",  "OKT-12",       "MAI-5", "DEZ1", "M\303\204RZ 3",
                                        "AVR-2", "f\303\251v 3", "ENE-4", "set 2"};
    static const char *const others[] = {"shirt-42", "DC-12", "mug 5", "okt", "\351\276\231 5"};
    struct text out = TEXT_INIT;
    for (size_t i = 0; i < ARRAY_COUNT(dates) + ARRAY_COUNT(others); i++) {
        bool date = i < ARRAY_COUNT(dates);
        const char *text = date ? dates[i] : others[i - ARRAY_COUNT(dates)];
        text_clear(&out);
        sheet_write_cell(&out, str_from(text));
        assert_int_equal(text_cstring(&out)[0] == '\'', date);
        assert_string_equal(text_cstring(&out) + (date ? 1 : 0), text);
    }
    text_close(&out);
}

/* 3-4 is a SKU, and 3. Apr what a spreadsheet made of it. */
static void written_dates_are_known(void **state)
{
    (void)state;
    static const char *const dates[] = {"3. Apr",        "03-Apr",       "4-Mar",      "Mar-04",
                                        "3. M\303\244r", "1-d\303\251c", "12-ago",     "04/mar",
                                        "3/4/2026",      "03.04.2026",   "2026-04-03", "03/04/26",
                                        "Okt 12",        "1. Mai 2026"};
    static const char *const others[] = {
        "3-4",      "OKT-12", "MAR1", "Mar1", "set-2",       "1.2.10",        "mug 5",
        "12-34-56", "5 pm",   "Apr",  "",     "3. Aprikose", "Mar-4-5-6-7-8", "'3. Apr"};
    for (size_t i = 0; i < ARRAY_COUNT(dates); i++) {
        struct stock_file f;
        struct text file = TEXT_INIT;
        text_appendf(&file, "sku;received\n%s;1\n'%s;1\n", dates[i], dates[i]);
        assert_true(sheet_date_is_written(str_from(dates[i])));
        (void)stock_file_read(&f, file.data, file.len, NULL);
        assert_true(f.rows[0].like_date &&
                    !f.rows[1].like_date); /* an apostrophe says: it is a text */
        stock_file_close(&f);
        text_close(&file);
    }
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        assert_false(sheet_date_is_written(str_from(others[i])));
    }
}

/* A delivery is known by the export that it was entered into. */
static void an_export_has_a_name(void **state)
{
    (void)state;
    char id[STOCK_EXPORT_ID_SIZE], other[STOCK_EXPORT_ID_SIZE];
    static const uint8_t random[8] = {0, 15, 16, 255, 1, 2, 3, 4}, more[8] = {1};
    stock_export_id_make(id, 1766253303, random);
    stock_export_id_make(other, 1766253303, more);
    assert_string_equal(id, "x1766253303-btbtcdfg");
    struct text out = TEXT_INIT;
    struct stock_file f;
    stock_file_write_head(&out, ',');
    stock_file_write_row(&out, ',', STR_LITERAL("a"), STR_LITERAL(""), 1, id);
    text_appendf(&out, "new,,0,5,\r\n"); /* added by hand */
    stock_file_write_row(&out, ',', STR_LITERAL("b"), STR_LITERAL(""), 1, id);
    assert_int_equal(stock_file_read(&f, out.data, out.len, NULL), 0);
    assert_string_equal(f.export_id, id);
    assert_int_equal(f.exported_s, 1766253303);
    stock_file_close(&f);
    stock_file_write_row(&out, ',', STR_LITERAL("c"), STR_LITERAL(""), 1, other);
    refused(text_cstring(&out),
            "line 5, column E (export): 'x1766253303-cbbbbbbb' is from a different");
    text_close(&out);
    refused("sku,add,received,export\na,1,1,yes\n", "column D (export): 'yes' is not an export id");
    expect("sku,received,export\na,1,yes\n", "a||1|\n"); /* somebody's own column */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_content_in_many_forms),
        cmocka_unit_test(a_guess_is_told),
        cmocka_unit_test(a_broken_letter_is_refused),
        cmocka_unit_test(an_export_has_a_name),
        cmocka_unit_test(line_feeds_and_quotes_within_texts),
        cmocka_unit_test(numbers_of_all_countries),
        cmocka_unit_test(a_column_tells_what_its_separator_means),
        cmocka_unit_test(faults_name_line_column_and_cause),
        cmocka_unit_test(columns_of_others_are_named_and_not_read),
        cmocka_unit_test(all_faults_are_counted),
        cmocka_unit_test(export_is_read_unchanged),
        cmocka_unit_test(exported_skus_are_products),
        cmocka_unit_test(dates_of_all_languages_are_protected),
        cmocka_unit_test(written_dates_are_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
