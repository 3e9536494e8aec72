/* trace_slowest: the requests that took longest. */
#ifndef TOOLS_CTL_TRACE_SLOWEST_H
#define TOOLS_CTL_TRACE_SLOWEST_H

#include "tools/ctl/trace/trace.h"

#define TRACE_SLOWEST_MAX 1000

struct trace_slow;
struct trace_slowest {
    struct trace_slow *items; /* the slowest one first */
    size_t count;
};

/* Keeps the `max` slowest ones. */
void trace_slowest_add(struct trace_slowest *s, size_t max, const struct trace_request *r);
void trace_slowest_print(struct ctl *ctl, const struct trace_slowest *s, const char *name);
void trace_slowest_close(struct trace_slowest *s);

#endif
