/* persister_totals: the statement that sets the amount of orders whose rows exist, and their optional fields from migration 32 on.
 * From SCHEMA_BATCHES on, it also sets their other details and what was refunded.
 *
 * Many shops add delivery to every order with its payment, so a transaction has one statement for all such orders. */
#ifndef STORAGE_PERSISTER_TOTALS_H
#define STORAGE_PERSISTER_TOTALS_H

#include "storage/postgres/writer/persister_rows.h"

/* Appends it to r->later, for the orders in r->merge. Returns the migration that has all of its columns, because an
 * older function would ignore the others; 0: no order needs it. */
uint32_t persister_totals_write(struct persister_rows *r);

#endif
