#include "tools/ctl/trace/trace_slowest.h"

#include <stdlib.h>

#include "base/check.h"

struct trace_slow {
    uint64_t trace_id[2], start_ns, took_ns;
    enum trace_stage stage; /* that took longest */
    uint64_t stage_ns;
    struct trace_labels labels;
};

static struct trace_slow describe(const struct trace_request *r)
{
    enum trace_stage longest = trace_way[0];
    for (int i = 1; i < TRACE_WAY_LENGTH; i++) {
        longest = r->ns[trace_way[i]] > r->ns[longest] ? trace_way[i] : longest;
    }
    return (struct trace_slow){.trace_id = {r->span->trace_id[0], r->span->trace_id[1]},
                               .start_ns = r->span->start_ns,
                               .took_ns = r->ns[TRACE_REQUEST],
                               .stage = longest,
                               .stage_ns = r->ns[longest],
                               .labels = *r->span->labels};
}

void trace_slowest_add(struct trace_slowest *s, size_t max, const struct trace_request *r)
{
    uint64_t took_ns = r->ns[TRACE_REQUEST];
    if (s->items == NULL) {
        s->items = check_calloc(max, sizeof *s->items);
    }
    if (s->count == max && took_ns <= s->items[max - 1].took_ns) {
        return;
    }
    size_t i = s->count < max ? s->count++ : max - 1;
    for (; i > 0 && took_ns > s->items[i - 1].took_ns; i--) {
        s->items[i] = s->items[i - 1];
    }
    s->items[i] = describe(r);
}

void trace_slowest_print(struct ctl *ctl, const struct trace_slowest *s, const char *name)
{
    json_t *records = json_array();
    bool same_ids = true; /* as gateways make them: one column is enough for people */
    for (size_t i = 0; i < s->count; i++) {
        const struct trace_slow *slow = &s->items[i];
        char id[TRACE_ID_TEXT_SIZE];
        trace_format_id(slow->trace_id, id);
        same_ids = same_ids && strcmp(id, slow->labels.request_id) == 0;
        json_array_append_new(
            records, json_pack("{s:s, s:o, s:s, s:o, s:o, s:s, s:o, s:o}", "request", name, "time",
                               ctl_json_time((int64_t)(slow->start_ns / 1000000)), "trace_id", id,
                               "request_id", trace_request_id(&slow->labels), "duration_us",
                               trace_us(slow->took_ns), "longest_stage",
                               trace_stage_names[slow->stage], "longest_stage_us",
                               trace_us(slow->stage_ns), "status", trace_status(&slow->labels)));
    }
    ctl_print(ctl,
              same_ids && ctl->output.format == OUTPUT_TABLE
                  ? "time, trace_id, duration_us=DURATION µs, longest_stage, "
                    "longest_stage_us=STAGE µs, status"
                  : "time, trace_id, request_id, duration_us=DURATION µs, longest_stage, "
                    "longest_stage_us=STAGE µs, status",
              records);
}

void trace_slowest_close(struct trace_slowest *s)
{
    free(s->items);
}
