/* trace_spans: the spans of a line of OpenTelemetry's JSON (OTLP), as far as they are holdfast's. */
#ifndef TOOLS_CTL_TRACE_SPANS_H
#define TOOLS_CTL_TRACE_SPANS_H

#include "tools/ctl/trace/trace.h"

struct trace_spans {
    struct trace_span *items;
    size_t count, capacity;
    uint64_t foreign; /* spans of other programs, which were left out */
};

/* Appends the line's spans. Returns false, and appends nothing, when the line is no trace. */
bool trace_spans_read(struct trace_spans *s, struct str line);
void trace_spans_close(struct trace_spans *s);

#endif
