/* Owns: reading the file, and what is said of what was left out of it. */
#include "tools/ctl/trace/trace.h"

#include <errno.h>
#include <inttypes.h>

#include "base/check.h"
#include "tools/ctl/trace/trace_draw.h"
#include "tools/ctl/trace/trace_join.h"
#include "tools/ctl/trace/trace_lines.h"
#include "tools/ctl/trace/trace_names.h"

#define DRAWN_MAX  20 /* a caller can send many requests of one trace */
#define FAULTS_MAX 5  /* lines that are named */

const char *const trace_stage_names[TRACE_STAGES] = {
    [TRACE_REQUEST] = "request",     [TRACE_READ] = "read",     [TRACE_GATHER] = "gather",
    [TRACE_CLUSTER] = "cluster",     [TRACE_LEAD] = "lead",     [TRACE_QUEUE] = "queue",
    [TRACE_REPLICATE] = "replicate", [TRACE_SYNC] = "sync",     [TRACE_FOLLOW] = "follow",
    [TRACE_APPLY] = "apply",         [TRACE_ANSWER] = "answer", [TRACE_NETWORK] = "network",
    [TRACE_OTHER] = "other",
};

const enum trace_stage trace_way[TRACE_WAY_LENGTH] = {
    TRACE_READ,      TRACE_GATHER, TRACE_NETWORK, TRACE_QUEUE,
    TRACE_REPLICATE, TRACE_APPLY,  TRACE_ANSWER,  TRACE_OTHER,
};

void trace_format_id(const uint64_t trace_id[static 2], char out[static TRACE_ID_TEXT_SIZE])
{
    snprintf(out, TRACE_ID_TEXT_SIZE, "%016" PRIx64 "%016" PRIx64, trace_id[0], trace_id[1]);
}

json_t *trace_us(uint64_t ns)
{
    return ctl_json_u64((ns + 500) / 1000);
}

json_t *trace_request_id(const struct trace_labels *labels)
{
    return labels->request_id[0] != '\0' ? json_string(labels->request_id) : json_null();
}

json_t *trace_status(const struct trace_labels *labels)
{
    return labels->status != 0 ? json_integer(labels->status) : json_null();
}

/* ---- what becomes of a request ---- */

struct reading {
    struct ctl *ctl;
    const char *path, *request, *id; /* the last two: only these; or NULL */
    size_t slowest;                  /* 0: the stages */
    unsigned status;                 /* only requests that were answered so; 0: all */
    struct trace_names names;
    json_t *drawn;            /* the requests with this id, as trace_draw has them */
    uint64_t requests, found; /* all; those with this name and id, if one is asked for */
    uint64_t by_status[TRACE_STATUS_MAX + 1]; /* of those that were found */
    uint64_t lines;                           /* that are not blank */
    uint64_t faults, fault_lines[FAULTS_MAX];
};

static bool has_id(const struct trace_request *r, const char *id)
{
    char trace_id[TRACE_ID_TEXT_SIZE];
    trace_format_id(r->span->trace_id, trace_id);
    return strcasecmp(trace_id, id) == 0 || strcmp(r->span->labels->request_id, id) == 0;
}

static void take_request(void *context, const struct trace_request *r)
{
    struct reading *g = context;
    const struct trace_labels *labels = r->span->labels;
    const char *name = labels->name;
    g->requests++;
    bool found = (g->request == NULL || strcmp(g->request, name) == 0) &&
                 (g->id == NULL || has_id(r, g->id));
    g->found += found ? 1 : 0;
    g->by_status[labels->status] += found ? 1 : 0;
    if (g->status != 0 && g->status != labels->status) {
        return;
    }
    if (g->id != NULL) {
        if (found && json_array_size(g->drawn) < DRAWN_MAX) {
            json_array_append_new(g->drawn, trace_draw_spans(g->ctl, r));
        }
        return;
    }
    struct trace_name *n = trace_names_count(&g->names, name);
    if (n != NULL && g->slowest > 0) {
        trace_slowest_add(&n->slowest, g->slowest, r);
    } else if (n != NULL) {
        trace_stages_add(&n->stages, r);
    }
}

/* ---- the file ---- */

static bool is_blank(struct str line)
{
    uint32_t i = 0;
    while (i < line.len && memchr(" \t\r", line.ptr[i], 3) != NULL) {
        i++;
    }
    return i == line.len;
}

static void read_lines(struct reading *g, struct trace_lines *lines, struct trace_join *join)
{
    struct str line;
    while (trace_lines_next(lines, &line)) {
        g->lines += is_blank(line) ? 0 : 1;
        if (!is_blank(line) && !trace_spans_read(&join->spans, line) && !lines->cut_off) {
            if (g->faults < FAULTS_MAX) {
                g->fault_lines[g->faults] = lines->number;
            }
            g->faults++;
        }
        trace_join_run(join, false);
    }
    trace_join_run(join, true);
}

static void say_left_out(const struct reading *g, const struct trace_join *join)
{
    uint64_t faults = g->requests > 0 ? g->faults : 0; /* else it is another kind of file */
    for (size_t i = 0; i < faults && i < FAULTS_MAX; i++) {
        ctl_say("line %" PRIu64 " is not a trace", g->fault_lines[i]);
    }
    if (faults > FAULTS_MAX) {
        ctl_say("%" PRIu64 " more lines are not traces", faults - FAULTS_MAX);
    }
    if (join->spans.foreign > 0) {
        ctl_say("skipped %" PRIu64 " spans of other programs", join->spans.foreign);
    }
    if (join->strays > 0) {
        ctl_say("skipped %" PRIu64 " spans whose request is not in the file", join->strays);
    }
}

/* No request has the status that was asked for. */
static void say_statuses(const struct reading *g)
{
    struct text others = TEXT_INIT;
    for (unsigned i = 1; i <= TRACE_STATUS_MAX; i++) {
        if (g->by_status[i] > 0) {
            text_appendf(&others, "%s%u (%" PRIu64 ")", others.len > 0 ? ", " : ", only ", i,
                         g->by_status[i]);
        }
    }
    ctl_say("no %s in the file has the status %u%s", g->request != NULL ? g->request : "request",
            g->status, text_cstring(&others));
    ctl_hint("the same command without --status%s", g->found == 0 ? " and --request" : "");
    text_close(&others);
}

static enum ctl_exit print(struct reading *g)
{
    if (g->lines == 0) {
        ctl_say("%s contains no traces yet", g->path);
        return CTL_FAILURE;
    }
    if (g->requests == 0) {
        ctl_say("%s contains no request traces", g->path);
        ctl_hint("a file that a gateway writes with --trace-file: one line of OpenTelemetry JSON "
                 "per traced request");
        return CTL_FAILURE;
    }
    if (g->id != NULL && g->found == 0) {
        ctl_say("no request in the file has the id %s", g->id);
        ctl_hint(
            "the same command again if the request has just ended: its trace is written within a "
            "second. A gateway traces only a sample of the requests: see --trace-one-in");
        return CTL_FAILURE;
    }
    if (g->status != 0 && g->by_status[g->status] == 0) {
        say_statuses(g);
        return CTL_FAILURE;
    }
    if (g->id != NULL) {
        trace_draw_print(g->ctl, json_incref(g->drawn));
        uint64_t count = g->status != 0 ? g->by_status[g->status] : g->found;
        if (count > DRAWN_MAX) {
            ctl_say("only the first %d of %" PRIu64 " requests with this id are shown", DRAWN_MAX,
                    count);
        }
        return CTL_OK;
    }
    const struct trace_name *n = trace_names_choose(&g->names, g->request);
    if (n != NULL && g->slowest > 0) {
        trace_slowest_print(g->ctl, &n->slowest, n->text);
    } else if (n != NULL) {
        trace_stages_print(g->ctl, &n->stages, n->text);
    }
    return n != NULL ? CTL_OK : CTL_FAILURE;
}

enum ctl_exit trace_show(struct ctl *ctl)
{
    struct reading g = {.ctl = ctl,
                        .path = ctl_text(ctl, "FILE"),
                        .request = ctl_text(ctl, "request"),
                        .id = ctl_text(ctl, "id"),
                        .slowest = (size_t)ctl_value(ctl, "slowest")->u64,
                        .status = (unsigned)ctl_value(ctl, "status")->u64};
    if (g.id != NULL && g.slowest > 0) {
        return ctl_usage(ctl, "--id and --slowest cannot be used together");
    }
    g.drawn = json_array();
    bool standard = strcmp(g.path, "-") == 0;
    struct trace_lines lines = {.file = standard ? stdin : fopen(g.path, "re")};
    struct trace_join join = {.take = take_request, .context = &g};
    if (lines.file != NULL) {
        read_lines(&g, &lines, &join);
    }
    enum ctl_exit rv = CTL_FAILURE;
    if (lines.file == NULL || lines.error != 0) {
        ctl_say("%s: %s", g.path, strerror(lines.file == NULL ? errno : lines.error));
    } else {
        say_left_out(&g, &join);
        rv = print(&g);
    }
    if (lines.file != NULL && !standard) {
        fclose(lines.file);
    }
    trace_lines_close(&lines);
    trace_join_close(&join);
    trace_names_close(&g.names);
    json_decref(g.drawn);
    return rv;
}
