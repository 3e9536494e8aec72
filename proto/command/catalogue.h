/* catalogue: the options of a catalogue sale. docs/internals/design/sales.md */
#ifndef PROTO_CATALOGUE_H
#define PROTO_CATALOGUE_H

#include "proto/record/sale_options.h"

/* The closing time of a catalogue that has none, 9999-01-01T00:00:00Z. Programs expect one in every sale, and can still add a
 * time zone or a retention period to this one. */
#define CATALOGUE_CLOSES_MS INT64_C(253370764800000)
/* Its orders_per_user_max, which has no value for "unlimited". */
#define CATALOGUE_ORDERS_PER_USER UINT32_MAX

/* The default of an option in a catalogue. Its opening time is 0, for which the engine takes the present. */
int64_t catalogue_initial(const struct sale_option *option);
/* The JSON name of the first option that a catalogue cannot have; NULL: there is none, or the sale is no catalogue. */
const char *catalogue_foreign_option(const struct command_sale *s);

#endif
