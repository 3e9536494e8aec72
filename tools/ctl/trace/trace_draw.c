#include "tools/ctl/trace/trace_draw.h"

#include <inttypes.h>

#include "base/check.h"

#define COLUMNS   "span, process, start_us=START µs, duration_us=DURATION µs"
#define BAR_MIN   10 /* columns */
#define BAR_USUAL 50 /* where there is no terminal */
#define BAR_MAX   100

/* The span that another one is a part of. */
static const enum trace_stage part_of[TRACE_KINDS] = {
    [TRACE_READ] = TRACE_REQUEST,    [TRACE_GATHER] = TRACE_REQUEST,
    [TRACE_CLUSTER] = TRACE_REQUEST, [TRACE_LEAD] = TRACE_CLUSTER,
    [TRACE_QUEUE] = TRACE_LEAD,      [TRACE_REPLICATE] = TRACE_LEAD,
    [TRACE_SYNC] = TRACE_REPLICATE,  [TRACE_FOLLOW] = TRACE_REPLICATE,
    [TRACE_APPLY] = TRACE_LEAD,      [TRACE_ANSWER] = TRACE_REQUEST,
};

static const char *name_of(const struct trace_span *root, enum trace_stage stage)
{
    return stage == TRACE_REQUEST ? root->labels->name : trace_stage_names[stage];
}

static json_t *describe(const struct trace_span *root, const struct trace_span *s)
{
    char trace_id[TRACE_ID_TEXT_SIZE], process[32] = "gateway";
    bool whole = s->stage == TRACE_REQUEST;
    trace_format_id(s->trace_id, trace_id);
    if (s->node != 0) {
        snprintf(process, sizeof process, "node %" PRIu64, s->node);
    }
    uint64_t start_ns = s->start_ns > root->start_ns ? s->start_ns - root->start_ns : 0;
    return json_pack("{s:s, s:o, s:s, s:o, s:o, s:s, s:s?, s:s, s:o, s:o}", "request",
                     root->labels->name, "time", ctl_json_time((int64_t)(s->start_ns / 1000000)),
                     "trace_id", trace_id, "request_id", trace_request_id(root->labels), "status",
                     trace_status(root->labels), "span", name_of(root, s->stage), "part_of",
                     whole ? NULL : name_of(root, part_of[s->stage]), "process", process,
                     "start_us", trace_us(start_ns), "duration_us",
                     trace_us(s->end_ns - s->start_ns));
}

/* ---- for people ---- */

static size_t bar_width(const struct ctl *ctl, const char *name)
{
    size_t names = strlen(name) > 14 ? strlen(name) : 14;
    size_t others = names + sizeof "  gateway   START µs  DURATION µs  ";
    size_t width = ctl->output.width;
    return width == 0                 ? BAR_USUAL
           : width < others + BAR_MIN ? BAR_MIN
           : width - others > BAR_MAX ? BAR_MAX
                                      : width - others;
}

/* Where a time is in a bar of this width. A node's times are only nearly right: they may be outside. */
static size_t column_of(const struct trace_span *root, uint64_t at_ns, size_t width)
{
    uint64_t whole_ns = root->end_ns - root->start_ns;
    if (at_ns <= root->start_ns || whole_ns == 0) {
        return 0;
    }
    double share = (double)(at_ns - root->start_ns) / (double)whole_ns;
    return share < 1 ? (size_t)(share * (double)width + 0.5) : width;
}

/* Indents the span within the one that it is a part of, and draws when it ran. */
static void draw(json_t *record, const struct trace_span *root, const struct trace_span *s,
                 size_t width)
{
    char name[TRACE_NAME_SIZE + 16], bar[BAR_MAX + 1];
    int depth = 0;
    for (enum trace_stage i = s->stage; i != TRACE_REQUEST; i = part_of[i]) {
        depth++;
    }
    snprintf(name, sizeof name, "%*s%s", 2 * depth, "", name_of(root, s->stage));
    size_t from = column_of(root, s->start_ns, width), to = column_of(root, s->end_ns, width);
    from = from < width ? from : width - 1;
    to = to > from ? to : from + 1; /* each span is seen, however short it was */
    memset(bar, ' ', from);
    memset(bar + from, '#', to - from);
    bar[to] = '\0';
    json_object_set_new(record, "span", json_string(name));
    json_object_set_new(record, "bar", json_string(bar));
}

json_t *trace_draw_spans(const struct ctl *ctl, const struct trace_request *r)
{
    json_t *spans = json_array();
    size_t width = bar_width(ctl, r->span->labels->name);
    for (enum trace_stage i = 0; i < TRACE_KINDS; i++) {
        for (const struct trace_span *s = r->span; s != NULL; s = s->next) {
            if (s->stage != i) {
                continue;
            }
            json_t *record = describe(r->span, s);
            if (ctl->output.format == OUTPUT_TABLE) {
                draw(record, r->span, s, width);
            }
            json_array_append_new(spans, record);
        }
    }
    return spans;
}

void trace_draw_print(struct ctl *ctl, json_t *requests)
{
    json_t *all = json_array(), *spans;
    size_t i;
    json_array_foreach(requests, i, spans)
    {
        if (ctl->output.format == OUTPUT_TABLE) {
            fputs(i > 0 ? "\n" : "", ctl->output.file);
            ctl_print(ctl, "request, time, trace_id, request_id, status",
                      json_incref(json_array_get(spans, 0)));
            fputc('\n', ctl->output.file);
            ctl_print(ctl, COLUMNS ", bar=", json_incref(spans));
        } else {
            json_array_extend(all, spans);
        }
    }
    if (ctl->output.format != OUTPUT_TABLE) {
        ctl_print(ctl, COLUMNS, json_incref(all));
    }
    json_decref(all);
    json_decref(requests);
}
