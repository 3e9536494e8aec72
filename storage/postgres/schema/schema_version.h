/* schema_version: the migrations that the persister's statements need. A node also writes to an older schema, as long as nothing
 * happens that it cannot hold, so the database may be upgraded after the nodes. */
#ifndef STORAGE_SCHEMA_VERSION_H
#define STORAGE_SCHEMA_VERSION_H

/* Programs use no schema before this version. A newer one is fine, because migrations only add. */
constexpr unsigned SCHEMA_SERVED = 37;
/* The table that came with it. A role that may not read holdfast.schema_migrations looks for this table instead. */
#define SCHEMA_SERVED_TABLE "holdfast.shipments"

enum schema_version {
    SCHEMA_OLDEST = 4,
    SCHEMA_STOCK_CHANGES = 6,
    SCHEMA_REFUNDS = 8,   /* partial refunds */
    SCHEMA_PAYMENTS = 12, /* payments without an order, and those that were returned */
    SCHEMA_MOVED_SHARDS = 13,
    SCHEMA_SALE_CHANGES = 16,
    SCHEMA_DETAILS = 18, /* holdfast.put_details */
    SCHEMA_UNREADABLE = 19,
    SCHEMA_PAYMENT_PARTS = 30,
    SCHEMA_TEXTS = 30, /* holdfast.put_texts */
    SCHEMA_SINKS_SUSPECT = 32,
    SCHEMA_TOTALS = 32,  /* holdfast.put_totals */
    SCHEMA_REVIEW = 33,  /* payments.review_reason */
    SCHEMA_BATCHES = 35, /* holdfast.put_totals also takes refunds and details */
    SCHEMA_SHIPMENTS = 37,
};

#endif
