/* sale_document: a sale as a JSON object, as GET gives it and as PUT and PATCH take it. */
#ifndef GATEWAY_SALE_DOCUMENT_H
#define GATEWAY_SALE_DOCUMENT_H

#include "proto/json/json_read.h"
#include "proto/json/json_write.h"
#include "proto/node.pb-c.h"
#include "proto/record/sale_definition.h"

/* public: what everybody may see. The others see drafts, hidden figures, and who changed it. now_ms: the
 * cluster's time, for the phase: a node without work lets half a second pass at once; 0: as it says. */
void sale_document_write(struct json_writer *w, const Holdfast__Sale *s, bool public,
                         int64_t now_ms);

/* The phase that follows by time alone from what a node said; now_ms 0: just that. */
enum sale_phase sale_document_phase(const Holdfast__Sale *s, int64_t now_ms);

/* Whether a later release has sent fields that this one does not know. A sale is edited by reading it and putting all of it,
 * which would reset them. */
bool sale_document_is_incomplete(const Holdfast__Sale *s);

/* Reads a whole definition; s->id is that of the path. What is left out or null gets its default.
 * Texts borrow from the tree. currency: what the sale has now, which may be in no list; NULL: the
 * sale is new, or it was not asked for. */
void sale_document_read(struct json_fields *f, struct command_sale *s, const char *currency);

#endif
