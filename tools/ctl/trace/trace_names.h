/* trace_names: what is known of the requests of each name. */
#ifndef TOOLS_CTL_TRACE_NAMES_H
#define TOOLS_CTL_TRACE_NAMES_H

#include "tools/ctl/trace/trace_slowest.h"
#include "tools/ctl/trace/trace_stages.h"

#define TRACE_NAMES_MAX 256 /* a gateway has fewer routes */

struct trace_name {
    char text[TRACE_NAME_SIZE];
    uint64_t requests;
    struct trace_stages stages;
    struct trace_slowest slowest;
};

struct trace_names {
    struct trace_name *items[TRACE_NAMES_MAX];
    size_t count;
    uint64_t left_out; /* requests of further names */
};

/* Counts a request. NULL: there are too many names. */
struct trace_name *trace_names_count(struct trace_names *n, const char *text);
/* The one with this name; without one that of most requests, and the others are told on standard error. NULL after
 * saying that there is none. */
const struct trace_name *trace_names_choose(struct trace_names *n, const char *text);
void trace_names_close(struct trace_names *n);

#endif
