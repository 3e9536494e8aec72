/* What several PostgreSQL servers answer to one query, as if one had everything: see audit.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/audit/audit.h"

#define OID_TEXT 25

struct row {
    const PGresult *of;
    int number;
};

static int keys; /* of the rows that are sorted: one thread */

/* Leading texts: what rows are told apart by. */
static int count_keys(const PGresult *r)
{
    int count = 0;
    while (count < PQnfields(r) && PQftype(r, count) == OID_TEXT) {
        count++;
    }
    return count;
}

static int compare_rows(const void *a, const void *b)
{
    const struct row *x = a, *y = b;
    int order = 0;
    for (int k = 0; k < keys && order == 0; k++) {
        order = strcmp(PQgetvalue(x->of, x->number, k), PQgetvalue(y->of, y->number, k));
    }
    return order;
}

/* Adds a row to the last of the result: numbers are summed, of other texts the first counts. */
static void add_to_last(PGresult *to, const struct row *row)
{
    int last = PQntuples(to) - 1;
    for (int k = keys; k < PQnfields(to); k++) {
        const char *value = PQgetvalue(row->of, row->number, k);
        char sum[32];
        if (PQgetisnull(row->of, row->number, k)) {
            continue;
        }
        if (PQftype(to, k) != OID_TEXT) {
            snprintf(sum, sizeof sum, "%lld",
                     strtoll(PQgetvalue(to, last, k), NULL, 10) + strtoll(value, NULL, 10));
            value = sum;
        } else if (!PQgetisnull(to, last, k)) {
            continue;
        }
        CHECK(PQsetvalue(to, last, k, (char *)(uintptr_t)value, (int)strlen(value)) == 1);
    }
}

static void append(PGresult *to, const struct row *row)
{
    int at = PQntuples(to);
    for (int k = 0; k < PQnfields(to); k++) {
        bool null = PQgetisnull(row->of, row->number, k) != 0;
        CHECK(PQsetvalue(to, at, k, null ? NULL : PQgetvalue(row->of, row->number, k),
                         null ? -1 : PQgetlength(row->of, row->number, k)) == 1);
    }
}

PGresult *audit_merge(PGresult **results, size_t count)
{
    if (count == 1) {
        return results[0];
    }
    size_t rows_count = 0;
    for (size_t i = 0; i < count; i++) {
        rows_count += (size_t)PQntuples(results[i]);
    }
    struct row *rows = check_calloc(rows_count + 1, sizeof *rows), *end = rows;
    for (size_t i = 0; i < count; i++) {
        for (int n = 0; n < PQntuples(results[i]); n++) {
            *end++ = (struct row){results[i], n};
        }
    }
    keys = count_keys(results[0]);
    qsort(rows, rows_count, sizeof *rows, compare_rows);
    PGresult *merged = PQcopyResult(results[0], PG_COPYRES_ATTRS);
    CHECK(merged != NULL);
    for (const struct row *r = rows; r < end; r++) {
        if (r > rows && compare_rows(r - 1, r) == 0) {
            add_to_last(merged, r);
        } else {
            append(merged, r);
        }
    }
    free(rows);
    for (size_t i = 0; i < count; i++) {
        PQclear(results[i]);
    }
    return merged;
}
