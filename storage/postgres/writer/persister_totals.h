/* persister_totals: the statement that sets the amount of orders whose rows exist, and their optional fields from migration 32 on.
 *
 * Many shops add delivery to every order with its payment, so a transaction has one statement for all such orders. */
#ifndef STORAGE_PERSISTER_TOTALS_H
#define STORAGE_PERSISTER_TOTALS_H

#include "base/text.h"
#include "storage/postgres/writer/persister_merge.h"

/* Appends it, to follow holdfast.change_orders. False: no order needs it. json: scratch. */
bool persister_totals_write(struct text *sql, const struct persister_merge *m, struct text *json);

#endif
