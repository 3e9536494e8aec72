/* persister_shipments: the statement that writes the shipments of a transaction to holdfast.shipments and to their order lines.
 *
 * A warehouse ships many orders in a row, so a transaction has one statement for all of them. */
#ifndef STORAGE_PERSISTER_SHIPMENTS_H
#define STORAGE_PERSISTER_SHIPMENTS_H

#include "base/text.h"
#include "storage/postgres/writer/persister_event.h"

/* Appends the statement, which must follow the rows of new orders. json is scratch space. Appends nothing if no event changes
 * shipped units. */
void persister_shipments_write(struct text *sql, const struct persister_event *const *events,
                               size_t count, struct text *json);

#endif
