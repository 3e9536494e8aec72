/* redact: orders, sales and audit entries without buyers, prices or texts, for credentials that may not read them in full.
 *
 * `sku import --shipped-until` needs to know which units were paid when, a warehouse what it must ship, and `order prune` which
 * orders are in memory. They set Request.redacted. Both the request and the response are rebuilt from a list of allowed fields, so a field that
 * is added to the protocol later stays hidden. Such credentials get other responses without buyers (proto/node/hide_buyers.h). */
#ifndef SERVER_SESSION_REDACT_H
#define SERVER_SESSION_REDACT_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

/* Whether these permissions allow the request in its redacted form. If so, removes the filters that could reveal a hidden
 * field. Together with List.sku or List.unshipped, those are not allowed. */
bool redact_request(uint32_t rights, Holdfast__Request *request);

/* Sets Request.redacted in a request for the audit log if these permissions do not allow to see buyers. The node that serves
 * it, which may be another one, then matches no user. */
void redact_audit_request(uint32_t rights, Holdfast__Request *request);

/* Whether these permissions do not allow to read such a response in full. */
bool redact_is_needed(uint32_t rights, const Holdfast__Response *response);
/* Replaces the body of such a response by a redacted copy in the arena, which borrows from the original. */
void redact_response(Holdfast__Response *response, struct arena *arena);

#endif
