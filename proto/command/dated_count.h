/* dated_count: stock counts that stay correct while orders are paid.
 *
 * The state machine subtracts a count's `unshipped` from the units that are sold when it applies the count, and takes the
 * rest to be shipped. A payment after the count would thus add a unit that does not exist. A count is therefore dated by
 * the SKU's `sold` at the time of counting, and sent as the total that no later order changes:
 *
 *     received = counted + (sold - unshipped)
 *
 * That is an ordinary COMMAND_STOCK_COUNT without `unshipped`, so it needs no new data format. */
#ifndef PROTO_DATED_COUNT_H
#define PROTO_DATED_COUNT_H

#include "proto/command/command.h"

/* The total that a count implies if `sold` units were sold at its time. */
int64_t dated_count_total(const struct command *count, int64_t sold);

/* Turns a count into one that sets the SKU's `received` to this total. */
void dated_count_set_total(struct command *count, int64_t total);

/* Dates a count exactly. The result depends only on the arguments, so a retry sends the same command. Returns false, and
 * changes nothing, if the count has more unshipped units than were sold. Call withheld_deduct first. */
bool dated_count_set_sold(struct command *count, int64_t sold);

/* For a count that was taken at an unknown time between two readings of `sold`: the possible total that is nearest to
 * `received`. */
int64_t dated_count_nearest_total(const struct command *count, int64_t sold_before,
                                  int64_t sold_after, int64_t received);

#endif
