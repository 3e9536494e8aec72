/* persister_json: the outbox payload of an event, as docs/reference/events.md describes it: what a
 * CloudEvent carries as its data. */
#ifndef STORAGE_PERSISTER_JSON_H
#define STORAGE_PERSISTER_JSON_H

#include "base/text.h"
#include "storage/postgres/writer/persister_event.h"

/* Appends the payload: one JSON object, UTF-8, without spaces. */
void persister_write_payload(struct text *t, const struct persister_event *e);

/* Appends a JSON string of people's text. */
void persister_append_text(struct text *t, struct str s);

/* The extras as a JSON array. */
void persister_append_extras(struct text *t, const union persister_value *extras);

/* Appends ,"column":value for each of these optional fields that is set in the event's order. */
void persister_append_columns(struct text *t, const struct persister_event *e, uint32_t fields);

#endif
