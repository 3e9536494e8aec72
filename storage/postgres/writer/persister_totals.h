/* persister_totals: the statement that sets the amount of orders whose rows exist, their extras and the other optional fields that
 * change with them. With has_batches, it also sets their details and what was refunded.
 *
 * Many shops add delivery to every order with its payment, so a transaction has one statement for all such orders. */
#ifndef STORAGE_PERSISTER_TOTALS_H
#define STORAGE_PERSISTER_TOTALS_H

#include "storage/postgres/writer/persister_rows.h"

/* Appends it to r->later, for the orders in r->merge. Appends nothing if no order needs it. */
void persister_totals_write(struct persister_rows *r);

#endif
