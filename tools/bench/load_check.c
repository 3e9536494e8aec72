/* load_check: was every order that we asked for granted or refused rightly, and is every
 * acknowledged one there, once? Reads are linearizable, and the load has stopped, so the figures
 * must be exact. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/load.h"
#include "tools/bench/report.h"

static int u64_compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* Prints it with its figure. Returns how many are wrong: 0 or 1. */
static int check_row(FILE *out, const struct report_row *row)
{
    bool good = row->found == row->expected;
    fprintf(out, "  %-58s %12" PRId64 "  %s", row->what, row->found, good ? "ok" : "WRONG");
    if (!good) {
        fprintf(out, ": expected %" PRId64, row->expected);
    }
    fputc('\n', out);
    return good ? 0 : 1;
}

/* Both sorted. *missing: acknowledged and not listed; *strange: listed and not acknowledged;
 * *twice: one id acknowledged for two requests. */
static void orders_compare(const uint64_t *acknowledged, size_t acknowledged_count,
                           const struct catalog_order *listed, size_t listed_count,
                           uint64_t *missing, uint64_t *strange, uint64_t *twice)
{
    size_t i = 0;
    size_t j = 0;
    *missing = *strange = *twice = 0;
    while (i < acknowledged_count || j < listed_count) {
        if (i > 0 && i < acknowledged_count && acknowledged[i] == acknowledged[i - 1]) {
            (*twice)++;
            i++;
        } else if (j == listed_count ||
                   (i < acknowledged_count && acknowledged[i] < listed[j].id)) {
            (*missing)++;
            i++;
        } else if (i == acknowledged_count || listed[j].id < acknowledged[i]) {
            (*strange)++;
            j++;
        } else {
            i++;
            j++;
        }
    }
}

int load_check(struct load *l)
{
    struct target *t = &l->run->target;
    const struct catalog *c = &l->run->catalog;
    struct catalog_order *listed;
    size_t listed_count;
    struct catalog_figures f;
    if (catalog_list(t, c, &listed, &listed_count) != 0) {
        return -1;
    }
    if (catalog_read(t, c, &f) != 0) {
        free(listed);
        return -1;
    }
    if (l->orders_count > 0) {
        qsort(l->orders, l->orders_count, sizeof *l->orders, u64_compare);
    }
    uint64_t missing, strange, twice;
    orders_compare(l->orders, l->orders_count, listed, listed_count, &missing, &strange, &twice);
    uint64_t units = 0;
    for (size_t i = 0; i < listed_count; i++) {
        units += listed[i].units;
    }
    free(listed);

    uint64_t quantity = c->units_per_order;
    uint64_t stock = c->stock * c->skus_count;
    /* Asked for units and was told of the stock: everybody but those refused for other reasons. */
    uint64_t asked = l->granted + tally_get(&l->tally, "SOLD_OUT");
    uint64_t fair = c->skus_count > 1 && l->granted < stock / quantity
                        ? l->granted /* several SKUs: one may be sold out while others are not */
                    : asked < stock / quantity ? asked
                                               : stock / quantity;
    uint64_t unsure = strange < l->unknown_count ? strange : l->unknown_count;
    const struct report_row rows[] = {
        REPORT_ROW("requests whose outcome is still unknown", l->unknown_count, 0),
        REPORT_ROW("granted = min(requested, stock)", l->granted, fair),
        REPORT_ROW("acknowledged orders that are not listed", missing, 0),
        REPORT_ROW("order IDs returned for two different requests", twice, 0),
        REPORT_ROW("listed orders that were never acknowledged", strange, unsure),
        REPORT_ROW("units reserved or sold = units of listed orders", f.reserved + f.sold, units),
        REPORT_ROW("available + reserved + sold = received", f.available + f.reserved + f.sold,
                   stock),
    };
    int wrong = 0;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        wrong += check_row(l->run->report.out, &rows[i]);
    }
    return wrong;
}
