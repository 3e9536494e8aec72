/* trace: where the time of requests goes, from a file of traces that gateways write.
 *
 * Happy path: a line of the file (trace_lines) → its spans (trace_spans) → the requests that they belong to (trace_join) →
 * what was asked for: a table of stages (trace_stages), the slowest requests (trace_slowest) or one request (trace_draw).
 * Memory is bounded in each step, whatever the file's size. */
#ifndef TOOLS_CTL_TRACE_H
#define TOOLS_CTL_TRACE_H

#include "tools/ctl/core/ctl.h"

#define TRACE_NAME_SIZE       129 /* of a request, such as "POST /v1/orders", with its NUL */
#define TRACE_REQUEST_ID_SIZE 129 /* with its NUL */
#define TRACE_ID_TEXT_SIZE    33  /* with its NUL */
#define TRACE_STATUS_MAX      599

/* What takes time. The first ones are spans of the file, each behind the one that it is a part of, in order of time. */
enum trace_stage {
    TRACE_REQUEST,
    TRACE_READ,
    TRACE_GATHER,
    TRACE_CLUSTER,
    TRACE_LEAD,
    TRACE_QUEUE,
    TRACE_REPLICATE,
    TRACE_SYNC,
    TRACE_FOLLOW,
    TRACE_APPLY,
    TRACE_ANSWER,
    TRACE_KINDS,
    TRACE_NETWORK = TRACE_KINDS, /* what the leader does not cover of the time in the cluster */
    TRACE_OTHER,                 /* what no stage covers of the request */
    TRACE_STAGES,
};
extern const char *const trace_stage_names[TRACE_STAGES];

/* Whose sum a request is, in order of time. */
#define TRACE_WAY_LENGTH 8
extern const enum trace_stage trace_way[TRACE_WAY_LENGTH];

/* What a request's span tells beside its time. */
struct trace_labels {
    char name[TRACE_NAME_SIZE];
    char request_id[TRACE_REQUEST_ID_SIZE]; /* "": not known */
    unsigned status;                        /* of the answer, such as 201; 0: not known */
};

struct trace_span {
    uint64_t trace_id[2], id, parent_id;
    uint64_t start_ns, end_ns; /* since 1970 */
    uint64_t node;             /* 0: the gateway */
    enum trace_stage stage;
    struct trace_labels *labels; /* of TRACE_REQUEST; its own */
    /* Of trace_join: the request that it belongs to, that one's next span, and whether it is done with. */
    struct trace_span *root, *next;
    bool taken;
};

/* A request with all its spans; lent. */
struct trace_request {
    const struct trace_span *span; /* its own; ->next are the others, in the order of the file */
    bool has[TRACE_STAGES];
    uint64_t ns
        [TRACE_STAGES]; /* of several followers: that of the last one, for which the leader waited */
};

void trace_format_id(const uint64_t trace_id[static 2], char out[static TRACE_ID_TEXT_SIZE]);
json_t *trace_us(uint64_t ns);
json_t *trace_request_id(const struct trace_labels *labels); /* or null */
json_t *trace_status(const struct trace_labels *labels);     /* or null */

#endif
