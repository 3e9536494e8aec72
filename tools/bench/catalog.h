/* catalog: what a scenario needs around its orders: a SKU with stock, a sale, and afterwards what
 * the cluster says about them by linearizable reads. */
#ifndef TOOLS_BENCH_CATALOG_H
#define TOOLS_BENCH_CATALOG_H

#include "proto/limits.h"
#include "proto/record/words.h"
#include "tools/bench/target.h"

#define CATALOG_SKUS_MAX SALE_OFFERS_MAX
#define CATALOG_CURRENCY "EUR"

#define RUN_NAME_SIZE 32 /* of a sale: "bench-1a2b3c4d" */

/* A sale to create, with skus_count SKUs named SKU-0, SKU-1, … (just `sku` when there is one). */
struct catalog {
    char sale[RUN_NAME_SIZE], sku[RUN_NAME_SIZE + 4];
    unsigned skus_count;
    uint64_t stock; /* of each SKU */
    int64_t unit_price;
    int64_t eligibility_opens_ms,
        eligibility_closes_ms; /* wall; 0: none, and no eligibility needed */
    int64_t opens_ms, closes_ms;
    int64_t draws_ms; /* wall; 0: no draw, first come, first served */
    const char *draw_source;
    uint64_t payment_timeout_ms, eligibility_limit;
    uint32_t orders_per_user, units_per_order;
    uint64_t created_ns; /* set by catalog_create, just before it sends the sale */
};

/* A sale of one SKU that opens now, with a day to pay. Its names come from `name`, or, if that is NULL, from `prefix` and
 * chance. */
struct catalog catalog_plan(const char *prefix, const char *name, uint64_t stock);

/* Whether the nth order (from 0) is paid. Of the first ones, one for each unit, `payers` are,
 * spread evenly; all later ones are. */
bool catalog_is_paid(const struct catalog *c, uint64_t payers, uint64_t nth);

void catalog_sku_name(const struct catalog *c, unsigned i, char name[static ID_SIZE_MAX + 1]);

/* Creates SKUs, stock and sale. Returns 0, or -1 after saying why. */
int catalog_create(struct target *t, struct catalog *c);

/* When the sale opens by our monotonic clock: not before the first, not after the second. Returns 0, or
 * -1 after saying why. */
int catalog_find_opening(struct target *t, const struct catalog *c, uint64_t *not_before_ns,
                         uint64_t *not_after_ns);

/* Appends an order for the first SKU. `request` supplies the host, the bearer, the key and any
 * headers. user: NULL if the bearer is a user token. */
void catalog_write_order(const struct catalog *c, const char *user, struct request request,
                         struct text *to);

/* The whole request by which the payment platform reports, as `event`, that an order was paid. */
void catalog_write_payment(const struct target *t, const char *event, uint64_t order,
                           int64_t amount, struct text *request);

/* Units of all SKUs of the sale together, and its counters, at one log index. */
struct catalog_figures {
    int64_t available, reserved, sold;
    int64_t placed, paid, expired, eligibilities;
    char phase[24];
};
int catalog_read(struct target *t, const struct catalog *c, struct catalog_figures *out);

/* An order as the list tells it. */
struct catalog_order {
    uint64_t id;
    enum order_status status;
    int64_t amount;
    char user[ID_SIZE_MAX + 1];
    uint32_t units;
};
/* All orders of the sale, sorted by id; *orders is the caller's to free. Returns 0, or -1 after
 * saying why. */
int catalog_list(struct target *t, const struct catalog *c, struct catalog_order **orders,
                 size_t *count);
/* One of them; NULL when it is not there. */
struct catalog_order *catalog_find(struct catalog_order *orders, size_t count, uint64_t id);

#endif
