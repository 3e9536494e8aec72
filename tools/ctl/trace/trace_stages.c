#include "tools/ctl/trace/trace_stages.h"

#include <stdlib.h>

#include "base/check.h"

/* In this order. Parts run at the same time as others, and are no share of their own. */
static const struct {
    enum trace_stage stage;
    bool part; /* of replicate */
} rows[] = {{TRACE_REQUEST}, {TRACE_READ},      {TRACE_GATHER},     {TRACE_NETWORK},
            {TRACE_QUEUE},   {TRACE_REPLICATE}, {TRACE_SYNC, true}, {TRACE_FOLLOW, true},
            {TRACE_APPLY},   {TRACE_ANSWER},    {TRACE_OTHER}};

void trace_stages_add(struct trace_stages *s, const struct trace_request *r)
{
    for (enum trace_stage i = 0; i < TRACE_STAGES; i++) {
        if (r->has[i] && s->ns[i] == NULL) {
            s->ns[i] = check_malloc(sizeof *s->ns[i]);
            histogram_init(s->ns[i]);
        }
        if (r->has[i]) {
            histogram_add(s->ns[i], r->ns[i]);
        }
    }
}

void trace_stages_print(struct ctl *ctl, const struct trace_stages *s, const char *name)
{
    uint64_t whole_ns = s->ns[TRACE_REQUEST]->sum;
    json_t *records = json_array();
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        const struct histogram *h = s->ns[rows[i].stage];
        const char *stage = trace_stage_names[rows[i].stage];
        if (h == NULL || (rows[i].stage == TRACE_OTHER && h->sum == whole_ns)) {
            continue; /* the gateway answered all of them alone */
        }
        char indented[32];
        snprintf(indented, sizeof indented, "  %s", stage);
        bool indent = rows[i].part && ctl->output.format == OUTPUT_TABLE;
        uint64_t share =
            whole_ns > 0 ? (uint64_t)(100.0 * (double)h->sum / (double)whole_ns + 0.5) : 0;
        json_array_append_new(
            records,
            json_pack("{s:s, s:s, s:s?, s:o, s:o, s:o, s:o, s:o}", "request", name, "stage",
                      indent ? indented : stage, "part_of",
                      rows[i].part ? trace_stage_names[TRACE_REPLICATE] : NULL, "requests",
                      ctl_json_u64(h->count), "median_us", trace_us(histogram_quantile(h, 0.5)),
                      "p99_us", trace_us(histogram_quantile(h, 0.99)), "mean_us",
                      trace_us(h->sum / h->count), "share_percent", ctl_json_u64(share)));
    }
    ctl_print(ctl,
              "stage, requests, median_us=MEDIAN µs, p99_us=P99 µs, mean_us=MEAN µs, "
              "share_percent=SHARE %",
              records);
}

void trace_stages_close(struct trace_stages *s)
{
    for (enum trace_stage i = 0; i < TRACE_STAGES; i++) {
        free(s->ns[i]);
    }
}
