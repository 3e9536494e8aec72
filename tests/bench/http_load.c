/* http_load: sends the same requests to any HTTP or HTTPS server, and accounts for every one of them.
 * It is the load generator of whole_path.py. Unlike wrk it waits for the last responses, so its
 * counts can be compared with the server's; it has an open loop; and it resumes a TLS session only when told.
 *
 * The file of --requests holds whole requests, separated by NUL bytes. Together they are one *visit*:
 * a visitor sends them one after the other, and then begins the next visit. In place of a request,
 * "connect" opens a new connection, and "resume" does so with the visitor's latest TLS session. Unless
 * a visit begins with one of these, connections are opened in advance and kept. Before a request is sent,
 * - a run of 10 or more '#' gets the next number of a counter,
 * - a shorter run of '#' gets the last digits of the latest number, and
 * - a run of '@' gets a line of the file of --tokens, the next one for each visit.
 *
 * Prints one JSON object. Latency is that of a visit; in an open loop, from when it was due. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/options.h"
#include "base/histogram.h"
#include "tests/bench/load_connection.h"
#include "tools/bench/http/request.h"
#include "tools/bench/loop.h"
#include "tools/bench/process.h"
#include "tools/bench/report.h"

#define STEPS_MAX      24
#define COUNTER_DIGITS 10
#define TIMEOUT_MS     30000
#define TICK_NS        500000

struct placeholder {
    size_t at, size;
    char mark;
};

struct step {
    size_t at, size; /* in the file */
    size_t placeholders_end;
};

struct visitor {
    struct load_request request;
    struct generator *generator;
    struct load_connection *connection; /* several visitors can share a kept one */
    SSL_SESSION *session;
    STAILQ_ENTRY(visitor) next_free;
    char *requests;
    size_t step;
    uint64_t visit, due_ns;
};

struct generator {
    const char *url, *requests_path, *tokens_path;
    uint64_t visitors, streams, rate, duration_ms, visits_max, counter;
    struct load_server server;
    bool keeps_connections;
    uv_timer_t watch;
    uint64_t connecting, finished_when_watched;
    struct text requests, tokens;
    struct step steps[STEPS_MAX];
    struct placeholder *placeholders;
    size_t steps_count, placeholders_count;
    STAILQ_HEAD(free_visitors, visitor) free; /* longest idle first, so that all are used */
    uint64_t start_ns, stop_ns, begun, finished;
    struct histogram latency;
    struct tally answers;
};

static void read_file(const char *path, struct text *to)
{
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        perror(path);
        exit(2);
    }
    char piece[4096];
    for (size_t size; (size = fread(piece, 1, sizeof piece, file)) > 0;) {
        text_append(to, piece, size);
    }
    fclose(file);
}

static void parse_requests(struct generator *g)
{
    const char *all = g->requests.data;
    g->placeholders = check_calloc(g->requests.len + 1, sizeof *g->placeholders);
    for (size_t at = 0; at < g->requests.len; at++) {
        size_t begin = at;
        while (all[at += strcspn(all + at, "#@")] != '\0') {
            size_t size = strspn(all + at, all[at] == '#' ? "#" : "@");
            CHECK(all[at] == '#' || (g->tokens.len > 0 && g->tokens.len % (size + 1) == 0));
            g->placeholders[g->placeholders_count++] = (struct placeholder){at, size, all[at]};
            at += size;
        }
        CHECK(g->steps_count < STEPS_MAX);
        g->steps[g->steps_count++] = (struct step){begin, at - begin, g->placeholders_count};
    }
    CHECK(g->steps_count > 0);
}

static void visitor_disconnect(struct visitor *v)
{
    if (v->connection != NULL) {
        load_connection_close(v->connection, &v->session);
        v->connection = NULL;
    }
}

static void connected_cb(void *visitor, bool is_resumed);

static void visitor_send(struct visitor *v)
{
    struct generator *g = v->generator;
    const struct step *step = &g->steps[v->step];
    bool resumes = strcmp(v->requests + step->at, "resume") == 0;
    if (resumes || strcmp(v->requests + step->at, "connect") == 0) {
        visitor_disconnect(v);
        v->connection =
            load_connection_open(&g->server, resumes ? v->session : NULL, connected_cb, v);
        return;
    }
    for (size_t i = v->step > 0 ? step[-1].placeholders_end : 0; i < step->placeholders_end; i++) {
        const struct placeholder *p = &g->placeholders[i];
        if (p->mark == '@') {
            size_t line = v->visit * (p->size + 1) % g->tokens.len;
            memcpy(v->requests + p->at, g->tokens.data + line, p->size);
        } else {
            g->counter += p->size >= COUNTER_DIGITS;
            request_write_digits(v->requests + p->at, (int)p->size, g->counter);
        }
    }
    v->request.text = (struct str){v->requests + step->at, (uint32_t)step->size};
    load_connection_send(v->connection, &v->request);
}

static bool is_over(const struct generator *g, uint64_t now_ns)
{
    return now_ns >= g->stop_ns || g->begun == g->visits_max;
}

/* Begins the visits that are due, as far as visitors are free. */
static void begin_visits(struct generator *g, uint64_t now_ns)
{
    while (!STAILQ_EMPTY(&g->free) && !is_over(g, now_ns)) {
        uint64_t due_ns = g->rate == 0 ? now_ns : g->start_ns + g->begun * 1000000000U / g->rate;
        if (due_ns > now_ns) {
            return;
        }
        struct visitor *v = STAILQ_FIRST(&g->free);
        STAILQ_REMOVE_HEAD(&g->free, next_free);
        v->visit = g->begun++;
        v->due_ns = due_ns;
        v->step = 0;
        visitor_send(v);
    }
}

/* Under its status and, for an error, its code: "409 SOLD_OUT". */
static void count_answer(struct generator *g, const struct http_reply *reply)
{
    char name[TALLY_NAME_SIZE_MAX];
    struct str outcome = request_outcome(HTTP_ANSWERED, reply);
    size_t size = outcome.len < sizeof name - 5 ? outcome.len : sizeof name - 5;
    request_write_digits(name, 3, reply->status);
    name[3] = ' ';
    memcpy(name + 4, outcome.ptr, size);
    tally_add(&g->answers, (struct str){name, (uint32_t)(4 + size)}, 1);
}

static void end_step(struct visitor *v)
{
    struct generator *g = v->generator;
    if (++v->step < g->steps_count) {
        visitor_send(v);
        return;
    }
    if (!g->keeps_connections) {
        visitor_disconnect(v);
    }
    uint64_t now_ns = clock_monotonic_ns();
    histogram_add(&g->latency, now_ns - v->due_ns);
    g->finished++;
    STAILQ_INSERT_TAIL(&g->free, v, next_free);
    begin_visits(g, now_ns);
}

static void answered_cb(struct load_request *r, const struct http_reply *reply)
{
    struct visitor *v = container_of(r, struct visitor, request);
    count_answer(v->generator, reply);
    end_step(v);
}

static void connected_cb(void *visitor, bool is_resumed)
{
    struct visitor *v = visitor;
    tally_add(&v->generator->answers, str_from(is_resumed ? "resume" : "connect"), 1);
    end_step(v);
}

static void watch_cb(uv_timer_t *timer)
{
    struct generator *g = timer->data;
    if (g->finished == g->finished_when_watched) {
        fprintf(stderr, "http_load: no visit has ended for %d ms\n", TIMEOUT_MS);
        exit(1);
    }
    g->finished_when_watched = g->finished;
}

static void tick_cb(uv_poll_t *tick, int status, int events)
{
    (void)status;
    (void)events;
    uv_os_fd_t fd;
    uint64_t expirations;
    if (uv_fileno((uv_handle_t *)tick, &fd) == 0 &&
        read(fd, &expirations, sizeof expirations) > 0) {
        begin_visits(tick->data, clock_monotonic_ns());
    }
}

static void run(struct generator *g, uv_loop_t *loop)
{
    uv_poll_t tick = {.data = g};
    int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    const struct itimerspec every = {{.tv_nsec = TICK_NS}, {.tv_nsec = TICK_NS}};
    CHECK(fd >= 0 && uv_poll_init(loop, &tick, fd) == 0);
    if (g->rate != 0) {
        CHECK(timerfd_settime(fd, 0, &every, NULL) == 0);
        CHECK(uv_poll_start(&tick, UV_READABLE, tick_cb) == 0);
    }
    uv_update_time(loop);
    CHECK(uv_timer_again(&g->watch) == 0);
    g->start_ns = clock_monotonic_ns();
    g->stop_ns = g->start_ns + g->duration_ms * 1000000;
    begin_visits(g, g->start_ns);
    while (g->finished < g->begun || !is_over(g, clock_monotonic_ns())) {
        uv_run(loop, UV_RUN_ONCE);
    }
    loop_close(&tick);
    close(fd);
}

static void print_result(const struct generator *g, uint64_t cpu_ns)
{
    json_t *answers = json_object();
    for (size_t i = 0; i < g->answers.count; i++) {
        json_object_set_new(answers, g->answers.rows[i].name,
                            json_integer((json_int_t)g->answers.rows[i].count));
    }
    report_json(
        json_pack("{s:I,s:f,s:f,s:f,s:f,s:f,s:o}", "visits", (json_int_t)g->finished, "start_s",
                  (double)g->start_ns / 1e9, "end_s", (double)clock_monotonic_ns() / 1e9, "p50_ms",
                  report_quantile(&g->latency, 0.5), "p99_ms", report_quantile(&g->latency, 0.99),
                  "generator_s", (double)cpu_ns / 1e9, "answers", answers));
}

static void read_options(struct generator *g, int argc, char **argv)
{
    const struct option table[] = {
        {"url", 0, OPTION_TEXT, &g->url, "", "URL", "the server"},
        {"requests", 0, OPTION_TEXT, &g->requests_path, "", "FILE", "the requests of one visit"},
        {"tokens", 0, OPTION_TEXT, &g->tokens_path, "/dev/null", "FILE", "lines of equal length"},
        {"connections", 0, OPTION_U64, &g->visitors, "128", "N", "concurrent visits", 1, 16384},
        {"streams", 0, OPTION_U64, &g->streams, "0", "N",
         "use HTTP/2, with N visits on a connection"},
        {"rate", 0, OPTION_U64, &g->rate, "0", "N", "visits per second; 0: a closed loop"},
        {"duration", 0, OPTION_DURATION, &g->duration_ms, "3s", "TIME", "time to stop after"},
        {"visits", 0, OPTION_U64, &g->visits_max, "1000000000", "N", "visits to stop after"},
        {"counter", 0, OPTION_U64, &g->counter, "0", "N", "where the counter starts"},
    };
    const struct options options = {.program = "http_load",
                                    .summary = "the load generator of whole_path.py",
                                    .table = table,
                                    .count = ARRAY_COUNT(table),
                                    .file_only = true};
    int operands;
    enum options_result result = options_parse(&options, argc, argv, &operands);
    if (result != OPTIONS_OK) {
        exit(result == OPTIONS_HELP ? 0 : 2);
    }
}

static void kept_connection_cb(void *generator, bool is_resumed)
{
    (void)is_resumed;
    ((struct generator *)generator)->connecting--;
}

/* Opens kept connections one at a time, because a server may limit concurrent handshakes. */
static void add_visitors(struct generator *g)
{
    struct load_connection *kept = NULL;
    for (uint64_t i = 0; i < g->visitors; i++) {
        if (g->keeps_connections && (g->streams == 0 || i % g->streams == 0)) {
            g->connecting++;
            kept = load_connection_open(&g->server, NULL, kept_connection_cb, g);
        }
        while (g->connecting > 0) {
            uv_run(uv_default_loop(), UV_RUN_ONCE);
        }
        struct visitor *v = check_calloc(1, sizeof *v);
        *v = (struct visitor){.request.answered = answered_cb,
                              .generator = g,
                              .connection = kept,
                              .requests = check_calloc(1, g->requests.len + 1)};
        memcpy(v->requests, g->requests.data, g->requests.len);
        STAILQ_INSERT_TAIL(&g->free, v, next_free);
    }
}

int main(int argc, char **argv)
{
    static struct generator g;
    signal(SIGPIPE, SIG_IGN);
    read_options(&g, argc, argv);
    read_file(g.requests_path, &g.requests);
    read_file(g.tokens_path, &g.tokens);
    parse_requests(&g);
    histogram_init(&g.latency);
    STAILQ_INIT(&g.free);
    load_server_init(&g.server, g.url, g.streams > 0);
    g.keeps_connections = strcmp(g.requests.data, "connect") != 0;
    g.watch.data = &g;
    CHECK(uv_timer_init(uv_default_loop(), &g.watch) == 0);
    CHECK(uv_timer_start(&g.watch, watch_cb, TIMEOUT_MS, TIMEOUT_MS) == 0);
    add_visitors(&g);
    /* The caller starts to count the server's CPU time here, without these handshakes. */
    puts("connected");
    fflush(stdout);
    getchar();
    uint64_t cpu_ns = process_own_cpu_ns();
    run(&g, uv_default_loop());
    print_result(&g, process_own_cpu_ns() - cpu_ns);
    fflush(stdout);
    getchar(); /* nor does it count the closing of connections */
    return 0;
}
