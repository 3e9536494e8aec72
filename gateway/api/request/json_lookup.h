/* json_lookup: reads the body of POST /v1/stock/lookups, which a storefront sends for every listing page.
 *
 * As in json_order.h, a plain reader takes the usual bodies without allocating, and leaves all others to the general one.
 * tests/fuzz/fuzz_json.c compares the two. */
#ifndef GATEWAY_JSON_LOOKUP_H
#define GATEWAY_JSON_LOOKUP_H

#include "proto/json/json_read.h"
#include "proto/limits.h"
#include "proto/record/records.h"

/* The IDs borrow from the body or from its tree, and are not NUL-terminated. */
struct lookup {
    size_t count;
    struct str ids[LOOKUP_SKUS_MAX];
};

/* Returns false if the body is invalid, or has escapes. */
bool json_lookup_read_plain(struct str body, struct lookup *out);

/* The field "skus". *out is valid unless the fault is set. */
void json_lookup_read(struct json_fields *f, struct lookup *out);

#endif
