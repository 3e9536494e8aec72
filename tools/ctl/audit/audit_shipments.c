/* Compares each SKU's shipped units with PostgreSQL, which has them twice: in the order lines, and in the ledger. See audit.h.
 *
 * Orders that were pruned before their shipments were imported have no order lines, so that total is only in the ledger. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/audit/audit.h"

#define ORDER_LINES_SQL                                                                            \
    "SELECT sku, sum(shipped) FROM (SELECT sku, shipped FROM holdfast.order_lines"                 \
    " UNION ALL SELECT sku, shipped FROM holdfast.pruned_lines"                                    \
    " UNION ALL SELECT sku, quantity FROM holdfast.shipments"                                      \
    "  WHERE order_id IS NULL AND cause = 'import') x WHERE shipped <> 0 GROUP BY sku"
#define LEDGER_SQL "SELECT sku, sum(quantity) FROM holdfast.shipments GROUP BY sku"

/* sql returns the shipped units of each SKU as it was ordered, so a kit is counted as its parts here. */
static void compare_sums(struct audit *a, const struct known_skus *skus, PGconn *c,
                         const char *check, const char *sql)
{
    PGresult *rows = audit_query(a, c, check, sql);
    if (rows == NULL) {
        return;
    }
    size_t wrong = 0;
    char example[200] = "";
    int64_t *stored = check_calloc(skus->count + 1, sizeof *stored);
    for (int i = 0; i < PQntuples(rows); i++) {
        struct known_share shares[SKU_PARTS_MAX];
        size_t count = known_skus_expand(skus, str_from(PQgetvalue(rows, i, 0)), shares);
        for (size_t k = 0; k < count; k++) {
            stored[shares[k].sku - skus->skus] += audit_number(rows, i, 1) * shares[k].quantity;
        }
        if (count == 0) {
            wrong++;
            snprintf(example, sizeof example, "; unknown SKU %s", PQgetvalue(rows, i, 0));
        }
    }
    PQclear(rows);

    int64_t total = 0;
    for (size_t i = 0; i < skus->count; i++) {
        const struct known_sku *sku = &skus->skus[i];
        if (sku->parts_count > 0) {
            continue;
        }
        total += sku->shipped;
        if (stored[i] != sku->shipped) {
            wrong++;
            snprintf(example, sizeof example,
                     "; %s: shipped %" PRId64 " in the engine, %" PRId64 " in PostgreSQL", sku->id,
                     sku->shipped, stored[i]);
        }
    }
    free(stored);
    audit_verdict(a, check, "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%" PRId64 " shipped, %zu wrong%s", total, wrong, example);
}

void audit_shipments(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    compare_sums(a, &e->skus, c, "shipped by SKU", ORDER_LINES_SQL);
    compare_sums(a, &e->skus, c, "shipment ledger", LEDGER_SQL);
}
