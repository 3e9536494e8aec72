/* board: shared memory in which the processes of a gateway see each other's figures.
 * docs/internals/design/gateway.md
 *
 * With several workers, each one's struct gateway and route statistics are in shared memory. Counting therefore stays a
 * plain increment, and a request is counted for all readers before its response is sent. Only numbers may be read from
 * another worker's struct gateway: its pointers lead into private memory. What is behind them is copied by
 * board_report. Every value is an aligned word with one writer, unless it is declared atomic. Nobody waits. */
#ifndef GATEWAY_BOARD_H
#define GATEWAY_BOARD_H

#include <stdatomic.h>

#include "base/text.h"
#include "gateway/api/gateway.h"

/* These two have only uint64_t members, and are added word by word. */
struct counters {
    uint64_t connections_shed, requests_shed, buffers_shed, commands_shed, requests_refused;
    uint64_t admission_refused[ADMISSION_VERDICTS], ends[HTTP_ENDS];
    uint64_t bytes_in, bytes_out, handshakes_done[2];
    uint64_t orders[RESULT_MAX + 1], refused_early, idempotency_replays;
    uint64_t payments[PAYMENT_OUTCOMES], payment_ids_reused;
    /* from board_report */
    uint64_t log_lines_lost, traces_lost, hot_sale_answers, hot_sale_renewals;
    uint64_t submits, frames, retries, unknown, cpu_ns;
    uint64_t cluster_orders; /* placed through any gateway; only the first worker counts them */
};

struct gauges {
    uint64_t connections, requests, buffered_size, admitted[CLASSES], handshakes_waiting;
    /* from board_report */
    uint64_t sale_listeners, commands_pending;
};

/* Written by a worker, and cleared after it has ended. */
struct worker_report {
    struct counters counters;
    struct gauges gauges;
    uint64_t leader_changes;
    _Atomic uint64_t leader_id;
    _Atomic int64_t cluster_time_ms; /* 0: not known */
    atomic_bool leader_serves;
    _Atomic uint64_t beats;             /* grows while its loop runs; 0: it is starting */
    _Atomic uint64_t connections_taken; /* from the supervisor */
    _Atomic uint64_t commands_done;     /* of the supervisor */
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): each writer has cache lines of its own */
struct board_slot {
    _Alignas(64) struct worker_report report;
    /* The rest is written by the supervisor. */
    _Alignas(64) struct gateway *gateway;
    struct route_stats *stats; /* a replacement continues them */
    /* Odd while gateway and report are being cleared. retired[(generation + 1) / 2 % 2] is in force. */
    atomic_uint generation;
    struct counters retired[2]; /* of the workers that had this slot before */
    atomic_int pid;             /* 0: it has no worker */
    atomic_bool responsive;
    _Atomic uint64_t connecting_until_ms; /* monotonic: a replacement need not know a leader yet */
};

struct board {
    unsigned workers;
    bool is_single;                  /* one process, without a supervisor */
    struct order_steps *order_steps; /* order_history.h */
    /* written by the supervisor */
    int supervisor_pid;
    _Atomic uint64_t supervisor_cpu_ns, replacements;
    atomic_bool certificate_failed;
    atomic_bool keys_file_changed, nodes_edited; /* gateway/process/report.h */
    /* written by all workers */
    _Atomic uint64_t leader_id, leader_changes;
    _Alignas(64) _Atomic uint64_t logged; /* access_log.c */
    struct board_slot slots[];
};

/* Before the first fork. only: the gateway of a single process; NULL: each slot gets a zeroed one. */
struct board *board_create(unsigned workers, struct gateway *only);
void board_destroy(struct board *b);

/* Brings the report of this worker up to date. */
void board_report(struct gateway *g);
/* Keeps the counters of a worker that has ended, and clears its slot. For the supervisor. */
void board_retire(struct board *b, unsigned worker);

struct figures {
    struct counters counters; /* never decrease */
    struct gauges gauges;
    uint64_t loop_lag_ns; /* the largest */
    uint64_t leader_id;
    int64_t cluster_time_ms;
    unsigned responsive; /* workers */
};
void board_sum(const struct board *b, struct figures *sum);
void board_sum_route(const struct board *b, size_t route, struct route_stats *sum);
/* Whether every worker that gets connections reaches a leader that serves. */
bool board_has_leader(const struct board *b);

uint64_t board_own_cpu_ns(void);
/* The process_* metrics of all processes together. */
void board_write_processes(const struct board *b, const struct figures *sum, struct text *t);

#endif
