/* Owns: the layout of the board, and adding up what is on it. See board.h. */
#include "gateway/api/monitor/board.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/metrics.h"
#include "gateway/admission/shared_memory.h"
#include "gateway/api/monitor/access_log.h"
#include "gateway/api/monitor/order_history.h"
#include "gateway/api/monitor/trace.h"
#include "gateway/api/request/routes.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/sales/sale_events.h"
#include "net/client/client.h"

static size_t board_size(unsigned workers)
{
    return sizeof(struct board) + workers * sizeof(struct board_slot);
}

static size_t stats_size(void)
{
    return (ROUTE_NUMBER_FORWARD + 1) * sizeof(struct route_stats);
}

struct board *board_create(unsigned workers, struct gateway *only)
{
    CHECK(workers == 1 || only == NULL);
    struct board *b = shared_memory_create(board_size(workers));
    b->workers = workers;
    b->is_single = only != NULL;
    b->order_steps = order_steps_create();
    b->supervisor_pid = getpid();
    for (struct board_slot *s = b->slots; s < b->slots + workers; s++) {
        s->gateway = only != NULL ? only : shared_memory_create(sizeof *s->gateway);
        s->stats = shared_memory_create(stats_size());
        s->responsive = only != NULL;
    }
    return b;
}

void board_destroy(struct board *b)
{
    for (struct board_slot *s = b->slots; s < b->slots + b->workers; s++) {
        shared_memory_destroy(b->is_single ? NULL : s->gateway, sizeof *s->gateway);
        shared_memory_destroy(s->stats, stats_size());
    }
    order_steps_destroy(b->order_steps);
    shared_memory_destroy(b, board_size(b->workers));
}

/* ---- writing ---- */

uint64_t board_own_cpu_ns(void)
{
    struct timespec used = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec;
}

/* All workers see the same change, and the first one counts it. */
static void count_leader_changes(struct board *b, struct worker_report *r,
                                 const struct client_info *info)
{
    if (b->is_single) {
        b->leader_changes = info->leader_changes_total;
    } else if (info->leader_id != 0 && info->leader_changes_total != r->leader_changes) {
        r->leader_changes = info->leader_changes_total;
        b->leader_changes += atomic_exchange(&b->leader_id, info->leader_id) != info->leader_id;
    }
}

void board_report(struct gateway *g)
{
    struct worker_report *r = &g->board->slots[g->worker].report;
    struct client_info info;
    client_get_info(g->client, &info);
    r->counters.log_lines_lost = access_log_lost(g->access_log);
    r->counters.traces_lost = tracing_lost(g->tracing);
    hot_sales_count(g->hot_sales, &r->counters.hot_sale_answers, &r->counters.hot_sale_renewals);
    r->counters.submits = info.submits_total;
    r->counters.frames = info.frames_total;
    r->counters.retries = info.retries_total;
    r->counters.unknown = info.unknown_total;
    r->counters.cluster_orders = g->worker == 0 ? info.orders_placed_total : 0;
    r->counters.cpu_ns = board_own_cpu_ns();
    r->gauges.sale_listeners = sale_events_listeners(g->sale_events);
    r->gauges.commands_pending = info.queued + info.in_flight;
    r->leader_id = info.leader_id;
    r->leader_serves = info.leader_serves;
    r->cluster_time_ms = client_time_ms(g->client);
    count_leader_changes(g->board, r, &info);
    r->beats++;
}

/* ---- reading ---- */

static uint64_t load(const uint64_t *word)
{
    return __atomic_load_n(word, __ATOMIC_RELAXED);
}

static void add_words(void *to, const void *from, size_t size)
{
    for (size_t i = 0; i < size / sizeof(uint64_t); i++) {
        ((uint64_t *)to)[i] += load((const uint64_t *)from + i);
    }
}

#define ADD(to, from)                                                                              \
    do {                                                                                           \
        _Static_assert(sizeof(to) == sizeof(from), "both have the same words");                    \
        add_words(&(to), &(from), sizeof(to));                                                     \
    } while (0)

static void add_counters(struct counters *c, const struct board_slot *s)
{
    const struct gateway *g = s->gateway;
    ADD(*c, s->report.counters);
    ADD(c->connections_shed, g->http.connections_shed);
    ADD(c->requests_shed, g->http.requests_shed);
    ADD(c->buffers_shed, g->http.buffers_shed);
    ADD(c->commands_shed, g->commands_shed);
    ADD(c->requests_refused, g->http.requests_refused);
    ADD(c->admission_refused, g->admission.refused);
    ADD(c->ends, g->http.ends);
    ADD(c->bytes_in, g->http.bytes_in);
    ADD(c->bytes_out, g->http.bytes_out);
    ADD(c->handshakes_done, g->http.handshakes_done);
    ADD(c->orders, g->orders);
    ADD(c->refused_early, g->refused_early);
    ADD(c->idempotency_replays, g->idempotency_replays);
    ADD(c->payments, g->payments);
    ADD(c->payment_ids_reused, g->payment_ids_reused);
}

static void add_gauges(struct gauges *to, const struct board_slot *s)
{
    const struct gateway *g = s->gateway;
    ADD(*to, s->report.gauges);
    ADD(to->connections, g->http.connections_count);
    ADD(to->requests, g->http.requests_count);
    ADD(to->buffered_size, g->http.buffered_size);
    ADD(to->admitted, g->admission.class_count);
    to->handshakes_waiting += http_server_handshakes_waiting(&g->http);
}

/* Of all workers that ever had this slot. It reads again only if a worker was retired meanwhile. */
static struct counters read_counters(const struct board_slot *s)
{
    for (;;) {
        struct counters c = {0};
        unsigned generation = s->generation;
        ADD(c, s->retired[(generation + 1) / 2 % 2]);
        if (generation % 2 == 0) {
            add_counters(&c, s);
        }
        atomic_thread_fence(memory_order_acquire);
        if (generation == s->generation) {
            return c;
        }
    }
}

void board_retire(struct board *b, unsigned worker)
{
    struct board_slot *s = &b->slots[worker];
    s->pid = 0;
    s->responsive = false;
    s->retired[(s->generation / 2 + 1) % 2] = read_counters(s);
    s->generation++;
    atomic_thread_fence(memory_order_release);
    memset(s->gateway, 0, sizeof *s->gateway);
    memset(&s->report, 0, sizeof s->report);
    s->generation++;
}

void board_sum(const struct board *b, struct figures *sum)
{
    *sum = (struct figures){0};
    for (const struct board_slot *s = b->slots; s < b->slots + b->workers; s++) {
        struct counters c = read_counters(s);
        ADD(sum->counters, c);
        add_gauges(&sum->gauges, s);
        uint64_t lag_ns = load(&s->gateway->http.loop_lag_ns);
        sum->loop_lag_ns = lag_ns > sum->loop_lag_ns ? lag_ns : sum->loop_lag_ns;
        if (s->responsive) {
            sum->responsive++;
            sum->leader_id = sum->leader_id != 0 ? sum->leader_id : s->report.leader_id;
            int64_t time_ms = s->report.cluster_time_ms;
            sum->cluster_time_ms = time_ms > sum->cluster_time_ms ? time_ms : sum->cluster_time_ms;
        }
    }
}

void board_sum_route(const struct board *b, size_t route, struct route_stats *sum)
{
    struct histogram *h = &sum->duration_ns;
    memset(sum, 0, sizeof *sum);
    for (const struct board_slot *s = b->slots; s < b->slots + b->workers; s++) {
        const struct route_stats *from = &s->stats[route];
        if (load(&from->duration_ns.count) != 0) { /* else its pages stay untouched */
            uint64_t max = load(&from->duration_ns.max);
            h->max = max > h->max ? max : h->max;
            ADD(h->sum, from->duration_ns.sum);
            ADD(h->buckets, from->duration_ns.buckets);
            ADD(sum->codes, from->codes);
        }
    }
    /* A worker may be between two increments, or may have died there. */
    for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        h->count += h->buckets[i];
    }
}

bool board_has_leader(const struct board *b)
{
    bool any = false;
    for (const struct board_slot *s = b->slots; s < b->slots + b->workers; s++) {
        if (!s->responsive) {
            continue;
        }
        if (s->report.leader_serves) {
            any = true;
        } else if (clock_monotonic_ms() >= s->connecting_until_ms) {
            return false;
        }
    }
    return any;
}

/* ---- processes ---- */

struct usage {
    uint64_t virtual_pages, resident_pages, files;
};

static void add_usage(struct usage *u, int pid)
{
    char path[64], line[256], *rest;
    snprintf(path, sizeof path, "/proc/%d/statm", pid);
    if (file_read_line(path, line, sizeof line) == 0) {
        u->virtual_pages += strtoull(line, &rest, 10);
        u->resident_pages += strtoull(rest, NULL, 10);
    }
    snprintf(path, sizeof path, "/proc/%d/fd", pid);
    DIR *folder = opendir(path);
    if (folder != NULL) {
        for (const struct dirent *e; (e = readdir(folder)) != NULL;) {
            u->files += e->d_name[0] != '.';
        }
        u->files -= pid == getpid(); /* the folder itself */
        closedir(folder);
    }
}

void board_write_processes(const struct board *b, const struct figures *sum, struct text *t)
{
    if (b->is_single) {
        metrics_process(t);
        return;
    }
    struct usage u = {0};
    add_usage(&u, b->supervisor_pid);
    for (const struct board_slot *s = b->slots; s < b->slots + b->workers; s++) {
        add_usage(&u, s->pid);
    }
    double page = (double)sysconf(_SC_PAGESIZE);
    metrics_single(t, "process_cpu_seconds_total", "counter", "User and system CPU time.",
                   (double)(sum->counters.cpu_ns + b->supervisor_cpu_ns) / 1e9);
    metrics_single(t, "process_virtual_memory_bytes", "gauge", "Virtual memory.",
                   (double)u.virtual_pages * page);
    metrics_single(t, "process_resident_memory_bytes", "gauge", "Resident memory.",
                   (double)u.resident_pages * page);
    metrics_single(t, "process_open_fds", "gauge", "Open file descriptors.", (double)u.files);
}
