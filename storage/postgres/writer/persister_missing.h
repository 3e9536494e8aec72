/* persister_missing: rows of orders that change, and of payments that go back, and that PostgreSQL does not have: it lost
 * them with events that the nodes do not have either, or somebody deleted them. Each event tells all of its order or
 * payment, so the row is made anew, and then changed like any other. What only PostgreSQL had does not come back: earlier
 * payments and refunds of the order. */
#ifndef STORAGE_PERSISTER_MISSING_H
#define STORAGE_PERSISTER_MISSING_H

#include "base/text.h"
#include "storage/postgres/writer/persister_merge.h"

/* Statements, each with its semicolon, that insert what is missing of the orders and payments that are changed, and leave
 * alone what is there. events: those that were merged, by shard. */
void persister_missing_write(struct text *sql, const struct persister_merge *m,
                             const struct persister_event *const *events, size_t count);

#endif
