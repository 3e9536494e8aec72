/* trace: where the time of a request went, for a share of them: spans of gateway, leader and followers, a line of
 * OpenTelemetry's JSON (OTLP) each. docs/operations/monitoring.md says what the spans are. */
#ifndef GATEWAY_TRACE_H
#define GATEWAY_TRACE_H

#include "gateway/api/exchange.h"

struct tracing;
struct trace; /* of one exchange; NULL: it is not traced */

struct tracing *tracing_create(uv_loop_t *loop);
/* Writes into this file from now on; NULL: traces nothing. one_in: of so many requests one is traced; 0: only those
 * whose caller asks for it. Returns 0, or -1 after logging why the file cannot be written; then nothing has changed. */
int tracing_set(struct tracing *t, const char *path, uint64_t one_in);
uint64_t tracing_lost(const struct tracing *t);
void tracing_close(struct tracing *t);

/* The request is complete: decides whether it is traced. */
void trace_begin(struct exchange *x);
/* Its command has been given to the client. */
void trace_submitted(struct exchange *x);
/* The answer is written. */
void trace_end(struct exchange *x);

#endif
