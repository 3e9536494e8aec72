/* What `sku export` writes: see stock_file.h. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/str.h"
#include "tools/ctl/import/stock_file.h"

void stock_export_id_make(char id[static STOCK_EXPORT_ID_SIZE], int64_t now_s,
                          const uint8_t random[static 8])
{
    static const char letters[] = "bcdfghjklmnpqrst";
    int size = snprintf(id, STOCK_EXPORT_ID_SIZE, "x%" PRId64 "-", now_s);
    CHECK(size > 0 && size + 8 < STOCK_EXPORT_ID_SIZE);
    for (int i = 0; i < 8; i++) {
        id[size + i] = letters[random[i] & 15];
    }
    id[size + 8] = '\0';
}

int64_t stock_export_id_read(struct str id)
{
    int64_t time_s = 0;
    uint32_t at = 1;
    for (; at < id.len && at <= 12 && isdigit((unsigned char)id.ptr[at]); at++) {
        time_s = 10 * time_s + (id.ptr[at] - '0');
    }
    bool good = id.len == at + 9 && id.ptr[0] == 'x' && id.ptr[at] == '-';
    for (uint32_t i = at + 1; good && i < id.len; i++) {
        good = id.ptr[i] >= 'b' && id.ptr[i] <= 't';
    }
    return good ? time_s : 0;
}

void stock_file_write_head(struct text *out, char separator)
{
    text_appendf(out, STR_MARK "sku%ctitle%creceived%cadd%cexport\r\n", separator, separator,
                 separator, separator);
}

void stock_file_write_row(struct text *out, char separator, struct str sku, struct str title,
                          int64_t received, const char *export_id)
{
    sheet_write_cell(out, sku);
    text_append(out, &separator, 1);
    sheet_write_cell(out, title);
    text_appendf(out, "%c%" PRId64 "%c%c%s\r\n", separator, received, separator, separator,
                 export_id);
}
