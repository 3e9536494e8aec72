/* pool: the supervisor's workers: starting them, watching them, and replacing those that end or hang. */
#ifndef GATEWAY_PROCESS_POOL_H
#define GATEWAY_PROCESS_POOL_H

#include "gateway/api/monitor/board.h"
#include "gateway/process/shares.h"
#include "gateway/process/worker.h"

#define POOL_TICK_MS 100

struct worker {
    pid_t pid;                       /* 0: none runs */
    struct worker_channels channels; /* the inbox outlives the process */
    uint64_t connections_sent, commands_sent;
    uint64_t beats;        /* as last seen */
    unsigned silent_ticks; /* since then */
    bool has_remains;      /* in the shared state, of one that has ended: no replacement yet */
    uint64_t started_ms, restart_ms, pause_ms;
};

struct pool {
    unsigned count;
    struct board *board;
    struct shared_state *shared;
    void (*forked)(
        struct gateway *g); /* in a new worker: gives up what belongs to the supervisor */
    bool draining, stopping;
    bool failed; /* a worker did not end cleanly after WORKER_STOP */
    struct worker workers[WORKERS_MAX];
};

/* count and forked are set. Returns 0 when all workers serve, or -1 after one error has been logged. */
int pool_start(struct pool *p);
/* Kills the workers that are left, and waits for them. */
void pool_close(struct pool *p);

/* Notes which workers have ended or begun to respond, and starts the replacements that are due. */
void pool_update(struct pool *p, bool child_ended);
/* Every POOL_TICK_MS: finds workers that hang. */
void pool_tick(struct pool *p);

/* To all workers. tape: -1 for none. */
void pool_command(struct pool *p, enum worker_command command, int tape);
/* Whether the workers that run have carried out all commands. */
bool pool_has_obeyed(const struct pool *p);
unsigned pool_count_running(const struct pool *p);

#endif
