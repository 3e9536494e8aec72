/* trace_stages: how long each stage of requests took. */
#ifndef TOOLS_CTL_TRACE_STAGES_H
#define TOOLS_CTL_TRACE_STAGES_H

#include "base/histogram.h"
#include "tools/ctl/trace/trace.h"

struct trace_stages {
    struct histogram *ns[TRACE_STAGES]; /* NULL: no request had it */
};

void trace_stages_add(struct trace_stages *s, const struct trace_request *r);
/* name: of the requests. */
void trace_stages_print(struct ctl *ctl, const struct trace_stages *s, const char *name);
void trace_stages_close(struct trace_stages *s);

#endif
