/* json_lists: the extras of an order and the parts of a SKU in request bodies. Texts borrow from the tree. */
#ifndef GATEWAY_JSON_LISTS_H
#define GATEWAY_JSON_LISTS_H

#include "proto/json/json_read.h"
#include "proto/record/extras.h"
#include "proto/record/sku_parts.h"

/* The field "extras": [{"label", "amount"}], up to EXTRAS_MAX. Returns whether it is there, null or not. */
bool json_read_extras(struct json_fields *f, struct extras *out);

/* The same as payment platforms write it: an extra may have other members, and 490.0 is a whole number. Returns whether
 * `fields` has a list that can be used. *fault says why not, unless the field is absent or null. */
bool json_read_reported_extras(json_t *fields, struct extras *out, struct json_fault *fault);

/* The field "parts": [{"sku", "quantity"}], 1 to SKU_PARTS_MAX. Absent or null: none. */
void json_read_parts(struct json_fields *f, struct sku_parts *out);

#endif
