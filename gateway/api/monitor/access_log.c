/* Owns: what stands in a line, and which requests have one. */
#include "gateway/api/monitor/access_log.h"

#include <inttypes.h>

#include "base/clock.h"
#include "gateway/api/monitor/board.h"
#include "gateway/api/monitor/log_file.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/response_fields.h"

#define LINE_SIZE 8192 /* of the longest line; a target is at most 2048 bytes, each up to %XX */

struct access_log {
    struct access_log_config config;
    uv_loop_t *loop;
    struct log_file *file;
};

/* Counts a request of this second, for all workers. The word has the second in its upper half. */
static uint64_t count_in_second(_Atomic uint64_t *word, uint64_t second)
{
    uint64_t before = atomic_load(word), after;
    do {
        after = (before >> 32 < second ? second << 32 : before) + 1;
    } while (!atomic_compare_exchange_weak(word, &before, after));
    return after & UINT32_MAX;
}

/* 0: not logged; else for how many requests this one stands. */
static unsigned sample(const struct access_log *log, struct board *board, int status)
{
    uint64_t count = status < 400 ? count_in_second(&board->logged, uv_now(log->loop) / 1000) : 0;
    if (count <= log->config.full) {
        return 1;
    }
    return (count - log->config.full) % ACCESS_LOG_SAMPLE == 0 ? ACCESS_LOG_SAMPLE : 0;
}

/* A path that no route has, as it was sent: whoever looks for the mistake needs it. */
static void write_unknown_path(const struct exchange *x, struct out *path)
{
    struct str target = x->http.request.target;
    for (uint32_t i = 0; i < target.len && i < 256 && target.ptr[i] != '?'; i++) {
        unsigned char c = (unsigned char)target.ptr[i];
        bool plain = c > ' ' && c < 0x7F && c != '"' && c != '\\';
        out_format(path, plain ? "%c" : "%%%02X", c);
    }
}

/* What the line tells of a request. */
struct entry {
    char time[CLOCK_RFC3339_SIZE], client[PEER_ADDRESS_TEXT_SIZE], role[16];
    struct str path, id;
    const char *method, *caller;
    const char *code; /* of the problem; NULL: none */
    uint64_t duration_us, bytes;
    unsigned sample;
    int status;
};

static void write_json(struct out *line, const struct entry *e)
{
    struct json_writer w = json_writer_init(line);
    json_object_begin(&w);
    json_put(&w, "time", text, str_from(e->time));
    json_put(&w, "id", text, e->id);
    json_put(&w, "client", text, str_from(e->client));
    json_put(&w, "caller", text, str_from(e->caller));
    json_put(&w, "role", text, str_from(e->role));
    json_put(&w, "method", text, str_from(e->method));
    json_put(&w, "path", text, e->path);
    json_put(&w, "status", int, e->status);
    if (e->code != NULL) {
        json_put(&w, "code", text, str_from(e->code));
    }
    json_put(&w, "duration_us", uint, e->duration_us);
    json_put(&w, "bytes", uint, e->bytes);
    if (e->sample > 1) {
        json_put(&w, "sample", uint, e->sample);
    }
    json_object_end(&w);
    out_char(line, '\n');
}

/* As web servers write it, with what they lack at the end. */
static void write_text(struct out *line, const struct entry *e)
{
    out_format(line, "%s - %s [%s] \"%s %.*s\" %d %" PRIu64 " id=%.*s duration_us=%" PRIu64,
               e->client, e->caller[0] != '\0' ? e->caller : "-", e->time, e->method,
               (int)e->path.len, e->path.ptr, e->status, e->bytes, (int)e->id.len, e->id.ptr,
               e->duration_us);
    if (e->code != NULL) {
        out_format(line, " code=%s", e->code);
    }
    if (e->sample > 1) {
        out_format(line, " sample=%u", e->sample);
    }
    out_char(line, '\n');
}

void access_log_answer(struct access_log *log, const struct exchange *x, int status)
{
    unsigned stands_for = log != NULL ? sample(log, x->gateway->board, status) : 0;
    if (stands_for == 0) {
        return;
    }
    char memory[LINE_SIZE], path_memory[LINE_SIZE / 2];
    struct out line, path;
    out_init(&line, memory, sizeof memory);
    out_init(&path, path_memory, sizeof path_memory);
    if (x->route != NULL) {
        response_path(&path, x->route->pattern, x->params, true);
    } else if (status == 308) {
        out_char(&path, '*'); /* the path of a redirect may contain a user ID */
    } else {
        write_unknown_path(x, &path);
    }
    struct entry e = {
        .method = llhttp_method_name((llhttp_method_t)x->http.request.method),
        .path = {path.data, (uint32_t)path.size},
        .caller = x->caller.role == ROLE_USER ? "" : x->caller.name,
        .id = {x->request_id, x->request_id_size},
        .code = x->problem != PROBLEM_NONE ? problem_info(x->problem)->code : NULL,
        .duration_us = (uv_hrtime() - x->http.started_ns) / 1000,
        .bytes = x->http.head_only ? 0 : x->http.body.size,
        .sample = stands_for,
        .status = status,
    };
    clock_format_rfc3339(clock_wall_ms(), e.time);
    (void)peer_address_text(x->client, e.client);
    if (x->caller.role == ROLE_USER) {
        memcpy(e.role, "user", sizeof "user");
    } else {
        roles_list((unsigned)x->caller.role, e.role, sizeof e.role);
    }
    (log->config.text ? write_text : write_json)(&line, &e);
    log_file_add(log->file, &line);
    out_close(&line);
    out_close(&path);
}

void access_log_connection(struct access_log *log, const uint8_t address[static PEER_ADDRESS_SIZE],
                           const char *why)
{
    if (log == NULL) {
        return;
    }
    char memory[256], time[CLOCK_RFC3339_SIZE], client[PEER_ADDRESS_TEXT_SIZE];
    struct out line;
    out_init(&line, memory, sizeof memory);
    clock_format_rfc3339(clock_wall_ms(), time);
    (void)peer_address_text(address, client);
    if (log->config.text) {
        out_format(&line, "%s - - [%s] closed=%s", client, time, why);
    } else {
        struct json_writer w = json_writer_init(&line);
        json_object_begin(&w);
        json_put(&w, "time", text, str_from(time));
        json_put(&w, "client", text, str_from(client));
        json_put(&w, "closed", text, str_from(why));
        json_object_end(&w);
    }
    out_char(&line, '\n');
    log_file_add(log->file, &line);
    out_close(&line);
}

uint64_t access_log_lost(const struct access_log *log)
{
    return log != NULL ? log_file_lost(log->file) : 0;
}

/* ---- life ---- */

int access_log_open(struct access_log **out, uv_loop_t *loop,
                    const struct access_log_config *config)
{
    *out = NULL;
    if (config->path == NULL) {
        return 0;
    }
    struct access_log *log = check_calloc(1, sizeof *log);
    *out = log; /* whoever fails closes it */
    log->config = *config;
    log->loop = loop;
    log->file = log_file_create(loop, "access log");
    return log_file_set(log->file, config->path);
}

void access_log_reopen(struct access_log *log)
{
    if (log != NULL) {
        (void)log_file_set(log->file, log->config.path);
    }
}

void access_log_close(struct access_log *log)
{
    if (log != NULL) {
        log_file_close(log->file);
        free(log);
    }
}
