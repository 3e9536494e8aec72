/* Files of SKUs (tools/ctl/import/stock_file.h).
 *
 * Input: one byte, then the file. Asserted: what is read is within its limits, and written again as
 * export does, with any separator, it is read as the same; and so is the input itself as a title and
 * as a SKU. */
#include <stdlib.h>

#include "proto/limits.h"
#include "tests/fuzz/fuzz.h"
#include "tools/ctl/import/stock_file.h"

void fuzz_begin(void) {}

static void check_row(const struct stock_row *r)
{
    CHECK(str_is_name(r->sku, ID_SIZE_MAX));
    CHECK(r->title.len <= TITLE_SIZE_MAX && str_is_utf8(r->title));
    CHECK(r->received.value >= 0 && r->received.value <= STOCK_MAX);
    CHECK(r->committed >= 0 && r->line > 0);
    CHECK(r->add.value >= -STOCK_MAX && r->add.value <= STOCK_MAX);
}

/* Writes the rows and reads them again. */
static void run_again(const struct stock_file *f, char separator)
{
    struct text out = TEXT_INIT;
    struct stock_file again;
    stock_file_write_head(&out, separator);
    for (size_t i = 0; i < f->count; i++) {
        const struct stock_row *r = &f->rows[i];
        stock_file_write_row(&out, separator, r->sku, r->title, r->received.value, "x1-bcdfghjk");
    }
    CHECK(stock_file_read(&again, out.data, out.len, NULL) == 0);
    CHECK(again.count == f->count && again.guessed_line == 0);
    for (size_t i = 0; i < f->count; i++) {
        CHECK(str_equal(again.rows[i].sku, f->rows[i].sku));
        CHECK(str_equal(again.rows[i].title, f->rows[i].title));
        CHECK(again.rows[i].received.value == f->rows[i].received.value);
    }
    stock_file_close(&again);
    text_close(&out);
}

static void run_title(struct str title, char separator)
{
    if (title.len > TITLE_SIZE_MAX || !str_is_utf8(title) ||
        (title.len > 0 && memchr(title.ptr, '\0', title.len) != NULL)) {
        return;
    }
    struct stock_row row = {.sku = STR_LITERAL("a"), .title = title};
    struct stock_file f = {.rows = &row, .count = 1};
    run_again(&f, separator);
}

/* Also SKUs that no file can bring: `sku put` makes them. As the last row, where a sum would be. */
static void run_sku(struct str sku, char separator)
{
    if (!str_is_name(sku, ID_SIZE_MAX) || str_equal(sku, STR_LITERAL("a"))) {
        return;
    }
    struct stock_row rows[] = {{.sku = STR_LITERAL("a"), .title = STR_LITERAL("")},
                               {.sku = sku, .title = STR_LITERAL("")}};
    run_again(&(struct stock_file){.rows = rows, .count = 2}, separator);
}

/* What remains when bad rows are skipped is as sound as a file without them. */
static void run_skipping(const uint8_t *data, size_t size)
{
    struct stock_file f;
    if (stock_file_read(&f, data, size, &(struct stock_hints){.skip_bad_rows = true}) == 0) {
        for (size_t i = 0; i < f.count; i++) {
            if (f.rows[i].state == STOCK_ROW_GOOD) {
                check_row(&f.rows[i]);
            } else {
                CHECK(f.skipped.len > 0);
            }
        }
    }
    stock_file_close(&f);
}

void fuzz_one(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return;
    }
    struct stock_file f;
    char separator = ",;\t"[data[0] % 3], decimal = "\0.,"[data[0] / 3 % 3];
    if (stock_file_read(&f, data + 1, size - 1, &(struct stock_hints){.decimal = decimal}) == 0) {
        for (size_t i = 0; i < f.count; i++) {
            check_row(&f.rows[i]);
        }
        run_again(&f, separator);
    } else {
        CHECK(f.faults_count > 0 && f.faults.len > 0);
        run_skipping(data + 1, size - 1);
    }
    stock_file_close(&f);
    run_title((struct str){(const char *)data + 1, (uint32_t)size - 1}, separator);
    run_sku((struct str){(const char *)data + 1, (uint32_t)size - 1}, separator);
}

void fuzz_seeds(void)
{
    struct text out = TEXT_INIT;
    text_append(&out, "0", 1);
    stock_file_write_head(&out, ',');
    stock_file_write_row(&out, ',', STR_LITERAL("phone-x"), STR_LITERAL("Phone \"X\", 256 GB"), 100,
                         "x1766253303-bcdfghjk");
    stock_file_write_row(&out, ',', STR_LITERAL("007"), STR_LITERAL("=1+1"), 0,
                         "x1766253303-bcdfghjk");
    fuzz_seed("export", out.data, out.len);
    text_close(&out);
    fuzz_seed_text("semicolon", "1SKU;Title;Received\r\na;Gr\xF6\xDF"
                                "e;1.234,0\r\nb;\"two\nlines\";1'000\r\n");
    fuzz_seed_text("title-above", "2Stock;;\n\nsku;add;received\na;5;1,0\nb;-1;1,234,567\n");
    fuzz_seed_text("excel", "0sep=;\nsku;title\n=\"00123\";1E+05\n'=x;a;'=1\n");
    static const char wide[] = "0\xFF\xFEs\0k\0u\0\t\0a\0d\0d\0\n\0a\0\t\0"
                               "5\0\r\0\n";
    fuzz_seed("utf-16", wide, sizeof wide);
    fuzz_seed_text("count", "0Artikelnummer;Lagerort;Bestand;Reserviert\na;Ulm;5;1\na;Wien;not "
                            "stocked;\na;Graz;-2;\n;;8;\nSumme;;2;\n");
    fuzz_seed_text("variants", "0Handle,Title,Option1 Value,Variant SKU,Variant Inventory "
                               "Qty\nt,T,M,a,1\nt,,L,b,2\n,,,,\n");
    fuzz_seed_text("formula", "0a;=cmd|' /C calc'!A1,'-5");
}
