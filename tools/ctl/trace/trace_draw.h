/* trace_draw: single requests, each span with its time and a bar. */
#ifndef TOOLS_CTL_TRACE_DRAW_H
#define TOOLS_CTL_TRACE_DRAW_H

#include "tools/ctl/trace/trace.h"

/* A record for each span of a request: its own, then those within it. */
json_t *trace_draw_spans(const struct ctl *ctl, const struct trace_request *r);
/* requests: an array with these records of each; taken. */
void trace_draw_print(struct ctl *ctl, json_t *requests);

#endif
