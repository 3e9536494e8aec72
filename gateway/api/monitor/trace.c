/* Owns: the choice of requests, and the form of spans.
 *
 * A node tells times of its own clock. They are laid onto ours so that the way there takes as long as the way back: only
 * the sum of the two is known. */
#include "gateway/api/monitor/trace.h"

#include <inttypes.h>
#include <sodium.h>

#include "base/clock.h"
#include "base/prng.h"
#include "gateway/api/monitor/log_file.h"
#include "gateway/api/monitor/request_id.h"
#include "gateway/api/request/routes.h"

#define LINE_SIZE 8192 /* of an ordinary line; a longer one takes memory of its own */

struct tracing {
    struct log_file *file;
    uint64_t one_in, left; /* so many requests until the next one is traced */
    struct prng random;
};

struct trace {
    uint64_t submitted_ns; /* 0: no command was sent */
    struct client_trace command;
};

/* ---- which requests ---- */

/* On average one in one_in, at random distances: requests come in rows, and the first of a row waits longest. */
static uint64_t choose_distance(struct tracing *t)
{
    return 1 + prng_next(&t->random) % (2 * t->one_in - 1);
}

struct tracing *tracing_create(uv_loop_t *loop)
{
    struct tracing *t = check_calloc(1, sizeof *t);
    uint64_t seed;
    randombytes_buf(&seed, sizeof seed);
    t->random = prng_init(seed);
    t->file = log_file_create(loop, "trace file");
    return t;
}

int tracing_set(struct tracing *t, const char *path, uint64_t one_in)
{
    if (log_file_set(t->file, path) != 0) {
        return -1;
    }
    t->one_in = one_in;
    t->left = one_in > 0 ? choose_distance(t) : 0;
    return 0;
}

uint64_t tracing_lost(const struct tracing *t)
{
    return log_file_lost(t->file);
}

void tracing_close(struct tracing *t)
{
    log_file_close(t->file);
    free(t);
}

/* Who holds an API key may ask for a trace, as its own tracing does: by the flag `sampled`. */
static bool is_asked_for(const struct exchange *x)
{
    struct str given = x->http.request.fields[FIELD_TRACEPARENT];
    return x->caller.role != ROLE_ANYONE && x->caller.role != ROLE_USER &&
           request_id_is_trace(given) && strchr("13579bdf", given.ptr[given.len - 1]) != NULL;
}

void trace_begin(struct exchange *x)
{
    struct tracing *t = x->gateway->tracing;
    if (!log_file_is_open(t->file)) {
        return;
    }
    bool chosen = t->one_in > 0 && --t->left == 0;
    if (chosen) {
        t->left = choose_distance(t);
    }
    if (chosen || is_asked_for(x)) {
        x->trace = check_calloc(1, sizeof *x->trace);
    }
}

void trace_submitted(struct exchange *x)
{
    if (x->trace != NULL) {
        x->trace->submitted_ns = uv_hrtime();
        client_submit_trace(&x->command.submit, &x->trace->command);
    }
}

/* ---- spans ---- */

enum { SPAN_INTERNAL = 1, SPAN_SERVER = 2, SPAN_CLIENT = 3 }; /* of OTLP */
enum { STATUS_ERROR = 2 };

struct span_writer {
    struct json_writer w;
    struct str trace_id, parent_id; /* of the whole request's span */
    uint64_t id;                    /* of that span; those below it count on */
    int64_t to_wall_ns;             /* what is to be added to uv_hrtime */
};

static void write_id(struct span_writer *s, const char *key, uint64_t id)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, id);
    json_key(&s->w, str_from(key));
    json_text(&s->w, str_from(text));
}

static void write_time(struct span_writer *s, const char *key, uint64_t ns)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, ns + (uint64_t)s->to_wall_ns);
    json_key(&s->w, str_from(key));
    json_text(&s->w, str_from(text));
}

/* type: "stringValue" or "intValue". OTLP's JSON has both as strings. */
static void write_typed(struct span_writer *s, const char *key, const char *type, struct str value)
{
    json_object_begin(&s->w);
    json_put(&s->w, "key", text, str_from(key));
    json_key(&s->w, STR_LITERAL("value"));
    json_object_begin(&s->w);
    json_key(&s->w, str_from(type));
    json_text(&s->w, value);
    json_object_end(&s->w);
    json_object_end(&s->w);
}

static void write_attribute(struct span_writer *s, const char *key, struct str value)
{
    write_typed(s, key, "stringValue", value);
}

/* The spans of one process, until end_process. node 0: this gateway. */
static void begin_process(struct span_writer *s, uint64_t node)
{
    char id[24];
    json_object_begin(&s->w);
    json_key(&s->w, STR_LITERAL("resource"));
    json_object_begin(&s->w);
    json_key(&s->w, STR_LITERAL("attributes"));
    json_array_begin(&s->w);
    write_attribute(s, "service.name", str_from(node == 0 ? "holdfast-gateway" : "holdfastd"));
    if (node != 0) {
        snprintf(id, sizeof id, "%" PRIu64, node);
        write_attribute(s, "service.instance.id", str_from(id));
    }
    json_array_end(&s->w);
    json_object_end(&s->w);
    json_key(&s->w, STR_LITERAL("scopeSpans"));
    json_array_begin(&s->w);
    json_object_begin(&s->w);
    json_key(&s->w, STR_LITERAL("spans"));
    json_array_begin(&s->w);
}

static void end_process(struct span_writer *s)
{
    json_array_end(&s->w);
    json_object_end(&s->w);
    json_array_end(&s->w);
    json_object_end(&s->w);
}

/* number: its place below the request's span; parent: that of the span that it belongs to, 0 the request's. */
static void begin_span(struct span_writer *s, unsigned number, unsigned parent, const char *name,
                       int kind, uint64_t from_ns, uint64_t to_ns)
{
    json_object_begin(&s->w);
    json_put(&s->w, "traceId", text, s->trace_id);
    write_id(s, "spanId", s->id + number);
    if (number > 0) {
        write_id(s, "parentSpanId", s->id + parent);
    } else if (s->parent_id.len > 0) {
        json_put(&s->w, "parentSpanId", text, s->parent_id);
    }
    json_put(&s->w, "name", text, str_from(name));
    json_put(&s->w, "kind", int, kind);
    write_time(s, "startTimeUnixNano", from_ns);
    write_time(s, "endTimeUnixNano", to_ns);
}

/* Nothing, if one of the times is not known. */
static void write_span(struct span_writer *s, unsigned number, unsigned parent, const char *name,
                       int kind, uint64_t from_ns, uint64_t to_ns)
{
    if (from_ns != 0 && to_ns >= from_ns) {
        begin_span(s, number, parent, name, kind, from_ns, to_ns);
        json_object_end(&s->w);
    }
}

enum { REQUEST, READ, GATHER, CLUSTER, ANSWER, LEAD, QUEUE, REPLICATE, SYNC, APPLY, FOLLOW };

static void write_nodes(struct span_writer *s, const struct client_trace *c)
{
    const struct submit_times *t = &c->node;
    uint64_t there_ns = t->answered_ns - t->came_ns, whole_ns = c->answered_ns - c->sent_ns;
    if (t->came_ns == 0 || there_ns > whole_ns) {
        return;
    }
    uint64_t shift_ns = c->sent_ns + (whole_ns - there_ns) / 2 - t->came_ns; /* may wrap around */
    begin_process(s, t->node);
    write_span(s, LEAD, CLUSTER, "lead", SPAN_SERVER, t->came_ns + shift_ns,
               t->answered_ns + shift_ns);
    if (t->proposed_ns != 0) {
        write_span(s, QUEUE, LEAD, "queue", SPAN_INTERNAL, t->came_ns + shift_ns,
                   t->proposed_ns + shift_ns);
    }
    if (t->committed_ns != 0) {
        write_span(s, REPLICATE, LEAD, "replicate", SPAN_INTERNAL, t->proposed_ns + shift_ns,
                   t->committed_ns + shift_ns);
        write_span(s, APPLY, LEAD, "apply", SPAN_INTERNAL, t->committed_ns + shift_ns,
                   t->answered_ns + shift_ns);
    }
    if (t->stored_ns != 0) {
        write_span(s, SYNC, REPLICATE, "sync", SPAN_INTERNAL, t->proposed_ns + shift_ns,
                   t->stored_ns + shift_ns);
    }
    end_process(s);
    for (uint32_t i = 0; i < t->followers_count; i++) {
        const struct submit_times_follower *f = &t->followers[i];
        uint64_t way_ns = f->acknowledged_ns - t->proposed_ns - f->held_ns;
        if (f->held_ns == 0 || f->held_ns > f->acknowledged_ns - t->proposed_ns) {
            continue; /* the follower has reported no usable time */
        }
        uint64_t end_ns = f->acknowledged_ns - way_ns / 2 + shift_ns;
        begin_process(s, f->node);
        write_span(s, FOLLOW + i, REPLICATE, "follow", SPAN_SERVER, end_ns - f->held_ns, end_ns);
        end_process(s);
    }
}

/* The methods that OpenTelemetry's conventions know. Callers choose the method, so others must not become span names. */
static bool is_known_method(const char *method)
{
    static const char *const known[] = {"GET",   "HEAD",    "POST",    "PUT",  "DELETE",
                                        "PATCH", "OPTIONS", "CONNECT", "TRACE"};
    for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
        if (strcmp(method, known[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* The request's span by OpenTelemetry's conventions for HTTP servers. url.path is left out: it can name a buyer. */
static void begin_request(struct span_writer *s, const struct exchange *x, uint64_t now_ns)
{
    char name[128], status[12];
    const char *method = llhttp_method_name((llhttp_method_t)x->http.request.method);
    bool known = is_known_method(method), failed = x->http.status >= 500;
    snprintf(name, sizeof name, "%s%s%s", known ? method : "HTTP", x->route != NULL ? " " : "",
             x->route != NULL ? x->route->pattern : "");
    snprintf(status, sizeof status, "%d", x->http.status);
    begin_span(s, REQUEST, 0, name, SPAN_SERVER, x->http.started_ns, now_ns);
    json_key(&s->w, STR_LITERAL("attributes"));
    json_array_begin(&s->w);
    write_attribute(s, "http.request.method", str_from(known ? method : "_OTHER"));
    if (!known) {
        write_attribute(s, "http.request.method_original", str_from(method));
    }
    write_attribute(s, "url.scheme", str_from(x->http.encrypted ? "https" : "http"));
    if (x->route != NULL) {
        write_attribute(s, "http.route", str_from(x->route->pattern));
    }
    if (x->http.status != 0) { /* 0: the caller left before there was a response */
        write_typed(s, "http.response.status_code", "intValue", str_from(status));
    }
    if (failed) {
        write_attribute(s, "error.type", str_from(status));
    }
    write_attribute(s, "holdfast.request_id", (struct str){x->request_id, x->request_id_size});
    json_array_end(&s->w);
    if (failed) {
        json_key(&s->w, STR_LITERAL("status"));
        json_object_begin(&s->w);
        json_put(&s->w, "code", int, STATUS_ERROR);
        json_object_end(&s->w);
    }
}

static void write_request(struct span_writer *s, const struct exchange *x, uint64_t now_ns)
{
    const struct trace *t = x->trace;
    begin_process(s, 0);
    begin_request(s, x, now_ns);
    json_object_end(&s->w);
    const struct client_trace *c = &t->command;
    write_span(s, READ, REQUEST, "read", SPAN_INTERNAL, x->http.started_ns, t->submitted_ns);
    if (c->answered_ns != 0) {
        write_span(s, GATHER, REQUEST, "gather", SPAN_INTERNAL, t->submitted_ns, c->sent_ns);
        write_span(s, CLUSTER, REQUEST, "cluster", SPAN_CLIENT, c->sent_ns, c->answered_ns);
        write_span(s, ANSWER, REQUEST, "answer", SPAN_INTERNAL, c->answered_ns, now_ns);
    }
    end_process(s);
}

void trace_end(struct exchange *x)
{
    struct tracing *t = x->gateway->tracing;
    if (x->trace == NULL) {
        return;
    }
    char memory[LINE_SIZE], id[REQUEST_ID_SIZE];
    struct out line;
    struct str given = x->http.request.fields[FIELD_TRACEPARENT];
    uint64_t now_ns = uv_hrtime();
    out_init(&line, memory, sizeof memory);
    struct span_writer s = {.w = json_writer_init(&line),
                            .id = prng_next(&t->random) | 1u << 8,
                            .to_wall_ns = clock_wall_ns() - (int64_t)now_ns};
    if (request_id_is_trace(given)) {
        s.trace_id = (struct str){given.ptr + 3, 32};
        s.parent_id = (struct str){given.ptr + 36, 16};
    } else { /* the request's own id, where this gateway has made it */
        request_id_make(x->gateway, id);
        bool ours = x->http.request.fields[FIELD_X_REQUEST_ID].ptr == NULL;
        s.trace_id = ours && x->request_id_size == sizeof id
                         ? (struct str){x->request_id, x->request_id_size}
                         : (struct str){id, sizeof id};
    }
    json_object_begin(&s.w);
    json_key(&s.w, STR_LITERAL("resourceSpans"));
    json_array_begin(&s.w);
    write_request(&s, x, now_ns);
    if (x->trace->command.answered_ns != 0) {
        write_nodes(&s, &x->trace->command);
    }
    json_array_end(&s.w);
    json_object_end(&s.w);
    out_char(&line, '\n');
    log_file_add(t->file, &line);
    out_close(&line);
    free(x->trace);
    x->trace = NULL;
}
