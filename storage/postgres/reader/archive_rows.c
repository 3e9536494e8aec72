/* See archive_sql.h. */
#include <string.h>

#include "storage/postgres/reader/archive_sql.h"

struct str archive_keep_text(const PGresult *rows, int row, int column, char **at)
{
    struct str s = {*at, (uint32_t)PQgetlength(rows, row, column)};
    memcpy(*at, PQgetvalue(rows, row, column), s.len);
    *at += s.len;
    return s;
}
