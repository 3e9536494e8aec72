/* archive_columns: the rows of orders that archive_sql.c asks for, and archive_rows.c reads. */
#ifndef STORAGE_ARCHIVE_COLUMNS_H
#define STORAGE_ARCHIVE_COLUMNS_H

#include "proto/record/records.h"

/* A single order has one row, and a list has one for each order line. The first row is there even if there is no order. */
enum archive_column {
    COLUMN_CLUSTER, /* of every row: see the head of archive_sql.h */
    COLUMN_SEQUENCE,
    COLUMN_SHARDS, /* of a list of all orders: how many the database has; else 1 */
    COLUMN_SHARDS_SUM,
    COLUMN_WINDOW_END, /* of a list that looked at all rows of its window: the lowest id; else 0 */
    COLUMN_PAID_ORDER,
    COLUMN_ID,
    COLUMN_WRITTEN_OFF_EVENT,
    COLUMN_HAS_PLATFORM_REFUND,
    COLUMN_PAYMENT, /* id of the one that the order was paid with. Only a list by payment has it */
    COLUMN_LINES, /* for each order line: its numbers, each with a comma, then its SKU and a line feed */
    COLUMN_EXTRAS,
    COLUMN_ENCODING,
    COLUMN_FIELDS, /* the fields of record_order behind its ID that have a column */
};

/* The numbers of an order line. An empty one is 0. */
enum archive_line_number {
    LINE_QUANTITY,
    LINE_UNIT_PRICE,
    LINE_REFUNDED,
    LINE_SHIPPED,
    LINE_CONSUMED,
    LINE_CONSUMED_SHIPPED,
    LINE_NUMBERS,
};

/* Lists have no column, and neither has what follows from them. */
static inline bool archive_has_column(const struct record_field *f)
{
    return f->of == NULL && f->derive == NULL;
}

#endif
