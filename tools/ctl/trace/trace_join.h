/* trace_join: puts spans together to requests.
 *
 * A gateway writes a request's spans in one line. A Collector may spread them over lines, mix them with those of other
 * requests of the same trace, and write some twice. So spans wait until TRACE_JOIN_SPANS later ones have come; then their
 * request is complete. */
#ifndef TOOLS_CTL_TRACE_JOIN_H
#define TOOLS_CTL_TRACE_JOIN_H

#include "tools/ctl/trace/trace_spans.h"

#define TRACE_JOIN_SPANS 32768

typedef void trace_take(void *context, const struct trace_request *r);

struct trace_join {
    trace_take *take; /* called for each request, in the order of the file */
    void *context;
    struct trace_spans spans; /* that wait: the reader appends them */
    uint32_t *places;         /* of spans by their ids: position + 1; 0: free */
    size_t places_count;
    uint64_t strays; /* spans without their request */
};

/* After each line. last: nothing more comes. */
void trace_join_run(struct trace_join *j, bool last);
void trace_join_close(struct trace_join *j);

#endif
