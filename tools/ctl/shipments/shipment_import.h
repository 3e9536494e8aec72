/* shipment_import: `order ship --paid-before`, with which an existing shop begins to report shipments.
 * docs/internals/design/stock.md
 *
 * Happy path: read the SKUs and the totals of pruned orders → list the paid orders → check the shelf → confirm → ship each order
 * → import a total for each SKU that has units in orders that can no longer be loaded.
 *
 * Failure modes: every command leads to a state instead of adding to one, so none needs an idempotency key, and an interrupted
 * import is simply repeated. The plan is not a snapshot, so the engine has the last word: it ships only what an order holds at
 * that moment, and never more than is on hand.
 *
 * Every function explains a failure before it returns it. */
#ifndef TOOLS_CTL_SHIPMENT_IMPORT_H
#define TOOLS_CTL_SHIPMENT_IMPORT_H

#include "tools/ctl/core/ctl.h"
#include "tools/ctl/import/known_skus.h"

struct order_ids {
    uint64_t *items;
    size_t count, capacity;
};

/* Unshipped units of a SKU with stock of its own, including those in kits. */
struct unshipped_units {
    int64_t listed;  /* in listed orders that the import ships */
    int64_t staying; /* in listed orders that it leaves alone */
    int64_t deleted; /* in orders that cannot be loaded, including what earlier imports counted */
};

struct shipment_totals {
    int64_t orders, units;
    int64_t deleted_units;
};

struct shipment_import {
    struct ctl *ctl;
    int64_t before_ms;
    bool has_database; /* false: the cluster forgets old orders */
    bool has_persister;
    struct known_skus known;
    struct unshipped_units *units; /* for each of known.skus */

    /* The orders to ship. Carts with more than OFFERED_LINES_MAX order lines are sent more slowly. */
    struct order_ids short_orders, long_orders;
    struct shipment_totals planned, done;

    struct order_ids unloadable; /* listed, but from the time of pruned orders, or forgotten */
    size_t outdated, refused;    /* orders and SKUs that remain to be imported */
    uint64_t reported_ms;        /* when progress was last shown */
};

ctl_handler shipment_import_run;
/* Whether it is time for a line of progress. */
bool shipment_import_reports_now(struct shipment_import *m);

/* ---- shipment_import_orders.c ---- */

void order_ids_add(struct order_ids *ids, uint64_t id);
/* Finds the orders to ship, and fills `listed` and `staying`. */
enum ctl_exit shipment_import_list_orders(struct shipment_import *m);
/* Adds the unshipped units of the unloadable orders to `deleted`. */
enum ctl_exit shipment_import_add_unloadable(struct shipment_import *m);

/* ---- shipment_import_pruned.c ---- */

/* Adds the unshipped units of pruned orders to `deleted`. It refuses a time that precedes any of them. */
enum ctl_exit shipment_import_add_pruned(struct shipment_import *m);

/* ---- shipment_import_send.c ---- */

enum ctl_exit shipment_import_send_orders(struct shipment_import *m);
/* Sends `deleted` for each SKU that has such units. */
enum ctl_exit shipment_import_send_totals(struct shipment_import *m);

#endif
