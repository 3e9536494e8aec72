/* The ledger of stock against itself and the engine: every unit that came or went is explained. See audit.h.
 *
 * An entry has the units received right after it. So they must follow from the entry before, and the last
 * entry has what the engine has now. What came before the first entry is not known: the first release
 * kept no ledger. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/ctl/audit/audit.h"

void audit_ledger(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    PGresult *rows = audit_query(
        a, c, "stock ledger",
        "WITH l AS (SELECT sku, change, received,"
        " lag(received) OVER (PARTITION BY sku ORDER BY sequence) AS before,"
        " row_number() OVER (PARTITION BY sku ORDER BY sequence DESC) AS back"
        " FROM holdfast.stock_changes) SELECT sku, max(received) FILTER (WHERE back = 1),"
        " count(*) FILTER (WHERE before + change <> received), count(*) FROM l GROUP BY sku");
    if (rows == NULL) {
        return;
    }
    int64_t entries = 0;
    size_t unexplained = 0, behind = 0;
    char example[200] = "";
    for (int i = 0; i < PQntuples(rows); i++) {
        const char *id = PQgetvalue(rows, i, 0);
        const struct known_sku *s = known_skus_find(&e->skus, str_from(id));
        int64_t received = strtoll(PQgetvalue(rows, i, 1), NULL, 10);
        bool follows = strcmp(PQgetvalue(rows, i, 2), "0") == 0;
        bool is_last = s != NULL && s->received == received;
        entries += strtoll(PQgetvalue(rows, i, 3), NULL, 10);
        unexplained += follows ? 0 : 1;
        behind += is_last ? 0 : 1;
        if (!follows || !is_last) {
            snprintf(example, sizeof example,
                     "; %s: %" PRId64 " received, %" PRId64 " in the ledger", id,
                     s != NULL ? s->received : 0, received);
        }
    }
    audit_verdict(a, "stock ledger", "PostgreSQL",
                  unexplained + behind == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%" PRId64 " entries of %d SKUs, %zu not explained%s", entries, PQntuples(rows),
                  unexplained + behind, example);
    PQclear(rows);
}
