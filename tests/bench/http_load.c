/* http_load: sends the same requests to any HTTP or HTTPS server, and accounts for every one of them.
 * It is the load generator of whole_path.py. Unlike wrk it waits for the last responses, so its
 * counts can be compared with the server's; it has an open loop; and it never resumes a TLS session.
 *
 * The file of --requests holds whole requests, separated by NUL bytes. Together they are one *visit*:
 * a connection sends them one after the other, and then begins the next visit. If the last one says
 * "Connection: close", each visit has a connection of its own. Before a request is sent,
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
#include "tools/bench/http/request.h"
#include "tools/bench/loop.h"
#include "tools/bench/process.h"
#include "tools/bench/report.h"

#define STEPS_MAX      16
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
    struct http_exchange exchange;
    struct generator *generator;
    struct http_client *client; /* of one connection, so that a visit stays on it */
    STAILQ_ENTRY(visitor) next_free;
    char *requests;
    size_t step;
    uint64_t visit, due_ns;
};

struct generator {
    const char *url, *requests_path, *tokens_path;
    uint64_t connections, rate, duration_ms, visits_max, counter;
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

static void visitor_send(struct visitor *v)
{
    struct generator *g = v->generator;
    const struct step *step = &g->steps[v->step];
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
    v->exchange.request = v->requests + step->at;
    v->exchange.request_size = step->size;
    http_client_submit(v->client, &v->exchange);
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
static void count_answer(struct generator *g, enum http_failure failure,
                         const struct http_reply *reply)
{
    char name[TALLY_NAME_SIZE_MAX];
    struct str outcome = request_outcome(failure, reply);
    size_t size = outcome.len < sizeof name - 5 ? outcome.len : sizeof name - 5;
    request_write_digits(name, 3, reply->status);
    name[3] = ' ';
    memcpy(name + 4, outcome.ptr, size);
    tally_add(&g->answers, (struct str){name, (uint32_t)(4 + size)}, 1);
}

static void answer_cb(struct http_exchange *x, enum http_failure failure,
                      const struct http_reply *reply)
{
    struct visitor *v = container_of(x, struct visitor, exchange);
    struct generator *g = v->generator;
    count_answer(g, failure, reply);
    if (failure == HTTP_ANSWERED && ++v->step < g->steps_count) {
        visitor_send(v);
        return;
    }
    uint64_t now_ns = clock_monotonic_ns();
    histogram_add(&g->latency, now_ns - v->due_ns);
    g->finished++;
    STAILQ_INSERT_TAIL(&g->free, v, next_free);
    begin_visits(g, now_ns);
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
        {"connections", 0, OPTION_U64, &g->connections, "128", "N", "concurrent visits", 1, 16384},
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
    bool keeps_connections =
        strstr(g.requests.data + g.steps[g.steps_count - 1].at, "Connection: close") == NULL;
    for (uint64_t i = 0; i < g.connections; i++) {
        struct visitor *v = check_calloc(1, sizeof *v);
        *v = (struct visitor){.exchange.done = answer_cb,
                              .generator = &g,
                              .client = http_client_create(uv_default_loop(), g.url, 1, TIMEOUT_MS),
                              .requests = check_calloc(1, g.requests.len)};
        memcpy(v->requests, g.requests.data, g.requests.len);
        STAILQ_INSERT_TAIL(&g.free, v, next_free);
        if (v->client == NULL || (keeps_connections && http_client_warm(v->client) != 0)) {
            return 1;
        }
    }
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
