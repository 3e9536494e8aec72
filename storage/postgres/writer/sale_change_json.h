/* sale_change_json: what a change of a sale did, as JSON: for PostgreSQL, the outbox and the API. */
#ifndef STORAGE_SALE_CHANGE_JSON_H
#define STORAGE_SALE_CHANGE_JSON_H

#include "base/text.h"
#include "engine/views.h"

/* Appends {"closes_at":{"old":…,"new":…},…}: the fields that changed, named as in the API, with null
 * where there was, or is, nothing. */
void sale_change_write_fields(struct text *t, const struct sale_change_view *v);

#endif
