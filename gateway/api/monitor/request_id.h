/* request_id: what an answer can be found by: its X-Request-Id, and the trace that the caller named (W3C Trace Context). */
#ifndef GATEWAY_REQUEST_ID_H
#define GATEWAY_REQUEST_ID_H

#include "gateway/api/exchange.h"

#define REQUEST_ID_SIZE 32 /* of those made here */

/* Hex digits that no other answer has; the first 16 identify the process, the last 16 are pseudo-random. */
void request_id_make(struct gateway *g, char id[static REQUEST_ID_SIZE]);
/* Takes the caller's X-Request-Id when it is one that may stand in a head and a log, else makes one. */
void request_id_settle(struct exchange *x);

/* A value of traceparent: version-traceid-parentid-flags. */
bool request_id_is_trace(struct str s);
/* Adds the trace that the request belongs to to the answer's head; a new one where what was sent names none, as W3C
 * Trace Context asks for. */
void request_id_put_trace(struct exchange *x);

#endif
