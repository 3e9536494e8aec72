/* The faults of a stock file and of its rows: see stock_file.h. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "proto/limits.h"
#include "tools/ctl/import/stock_file.h"

void stock_file_append_line(struct text *out, struct str text)
{
    for (uint32_t i = 0; i < text.len; i++) {
        text_append_str(out,
                        text.ptr[i] == '\n' ? STR_LITERAL("\\n") : (struct str){text.ptr + i, 1});
    }
}

static void __attribute__((format(printf, 3, 0)))
append_fault(struct text *out, uint32_t line, const char *format, va_list arguments)
{
    char *sentence;
    CHECK(vasprintf(&sentence, format, arguments) >= 0);
    if (line != 0) {
        text_appendf(out, "line %u, ", line);
    }
    stock_file_append_line(out, str_from(sentence));
    text_append(out, "\n", 1);
    free(sentence);
}

void stock_file_fault(struct stock_file *f, uint32_t line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (f->faults_count++ < STOCK_FILE_FAULTS_MAX) {
        append_fault(&f->faults, line, format, arguments);
    }
    va_end(arguments);
}

void stock_row_fault(struct stock_file *f, struct stock_row *row, const char *format, ...)
{
    if (row->state == STOCK_ROW_UNWANTED) {
        return;
    }
    row->state = STOCK_ROW_BAD;
    va_list arguments;
    va_start(arguments, format);
    if (f->skips_bad_rows) {
        append_fault(&f->skipped, row->line, format, arguments);
    } else {
        f->row_faults_count++;
        if (f->faults_count++ < STOCK_FILE_FAULTS_MAX) {
            append_fault(&f->faults, row->line, format, arguments);
        }
    }
    va_end(arguments);
}

void stock_row_refuse_repeated(struct stock_file *f, struct stock_row *first, struct stock_row *row)
{
    struct str sku = sheet_shorten(row->sku, ID_SIZE_MAX);
    stock_row_fault(f, row, "'%.*s' already appears on line %u: each SKU may have only one line",
                    (int)sku.len, sku.ptr, first->line);
    first->state = row->state == STOCK_ROW_BAD ? STOCK_ROW_BAD : first->state;
}
