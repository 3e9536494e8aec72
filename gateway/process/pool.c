/* Owns: the processes of the workers.
 *
 * Happy path: fork → the worker's loop runs, and its beats grow → it is responsive and gets connections.
 *
 * Failure modes: a worker ends → it is replaced, after a pause that doubles as long as replacements end early. Its
 * beats stop → it gets no connections, and is later killed. Silence is counted in the supervisor's own ticks, so
 * suspending the whole gateway or its machine kills nobody. The supervisor dies → the kernel kills the workers.
 *
 * Refuses: to wait for a lock in shared memory. Its holder may hang, and only the supervisor can end that. */
#include "gateway/process/pool.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "gateway/api/shared_state.h"
#include "gateway/http/socket_batch.h"
#include "gateway/process/sandbox.h"

#define STALLED_TICKS (1000 / POOL_TICK_MS)
#define HUNG_TICKS    (10000 / POOL_TICK_MS)
#define STABLE_MS     10000 /* a worker that ran this long was not part of a crash loop */
#define PAUSE_MIN_MS  100
#define PAUSE_MAX_MS  5000
#define CONNECTING_MS 2000 /* for a replacement to find the leader */
#define START_POLL_MS 2

/* ---- starting ---- */

/* A terminal and systemd signal the whole group. Only the supervisor reacts, so that this counts once. */
static void ignore_signals(void)
{
    sigset_t none;
    sigemptyset(&none);
    signal(SIGTERM, SIG_IGN);
    signal(SIGINT, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void become_worker(struct pool *p, unsigned number, bool replacement)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != p->board->supervisor_pid) {
        _exit(1);
    }
    ignore_signals();
    for (unsigned i = 0; i < p->count; i++) {
        struct worker_channels *c = &p->workers[i].channels;
        channel_close_end(&c->commands.sender);
        channel_close_end(&c->inbox.sender);
        if (i != number) {
            channel_close_end(&c->inbox.receiver);
        }
    }
    struct gateway *g = p->board->slots[number].gateway;
    g->board = p->board;
    g->shared = p->shared;
    g->worker = number;
    g->workers = p->count;
    p->forked(g);
    g->http.sockets = socket_batch_create(); /* The sandbox allows no new io_uring. */
    if (!sandbox_enter()) {
        log_exit(1);
    }
    exit(worker_run(g, &p->workers[number].channels, replacement));
}

static void send_command(struct worker *w, enum worker_command command, int tape)
{
    w->commands_sent++;
    if (!channel_send(&w->channels.commands, (uint8_t)command, tape)) {
        log_error("killing a worker that does not accept commands pid=%d", w->pid);
        kill(w->pid, SIGKILL);
    }
}

static int start_worker(struct pool *p, unsigned number, bool replacement)
{
    struct worker *w = &p->workers[number];
    struct board_slot *slot = &p->board->slots[number];
    w->started_ms = clock_monotonic_ms();
    w->connections_sent = channel_count_waiting(&w->channels.inbox);
    w->commands_sent = w->beats = w->silent_ticks = 0;
    slot->connecting_until_ms = replacement ? w->started_ms + CONNECTING_MS : 0;
    pid_t pid = channel_open(&w->channels.commands) == 0 ? fork() : -1;
    if (pid == 0) {
        become_worker(p, number, replacement);
    }
    if (pid < 0) {
        log_error("cannot start a worker: %s", strerror(errno));
        channel_close(&w->channels.commands);
        return -1;
    }
    channel_close_end(&w->channels.commands.receiver);
    slot->pid = w->pid = pid;
    if (p->draining) {
        send_command(w, WORKER_DRAIN, -1);
    }
    return 0;
}

static int await_start(struct pool *p, unsigned number)
{
    struct worker *w = &p->workers[number];
    struct board_slot *slot = &p->board->slots[number];
    int status;
    for (unsigned waited_ms = 0; slot->report.beats == 0; waited_ms += START_POLL_MS) {
        if (waitpid(w->pid, &status, WNOHANG) == w->pid) {
            w->pid = 0;
            if (WIFSIGNALED(status)) { /* otherwise it has logged the reason */
                log_error("a worker exited during startup signal=%d", WTERMSIG(status));
            }
            return -1;
        }
        if (waited_ms >= HUNG_TICKS * POOL_TICK_MS) {
            log_error("a worker did not start within %u seconds", waited_ms / 1000);
            return -1;
        }
        usleep(START_POLL_MS * 1000);
    }
    slot->responsive = true;
    return 0;
}

int pool_start(struct pool *p)
{
    p->board = board_create(p->count, NULL);
    p->shared = shared_state_create(p->count);
    for (unsigned i = 0; i < p->count; i++) {
        p->workers[i].channels = (struct worker_channels){{-1, -1}, {-1, -1}};
    }
    /* One after the other, so that an error that all of them would meet is logged once. */
    for (unsigned i = 0; i < p->count; i++) {
        if (channel_open(&p->workers[i].channels.inbox) != 0) {
            log_error("cannot start a worker: %s", strerror(errno));
            return -1;
        }
        if (start_worker(p, i, false) != 0 || await_start(p, i) != 0) {
            return -1;
        }
    }
    return 0;
}

/* ---- replacing ---- */

static void schedule_restart(struct worker *w)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms - w->started_ms >= STABLE_MS) {
        w->pause_ms = 0;
    }
    w->restart_ms = now_ms + w->pause_ms;
    w->pause_ms = w->pause_ms == 0 ? PAUSE_MIN_MS : 2 * w->pause_ms;
    w->pause_ms = w->pause_ms < PAUSE_MAX_MS ? w->pause_ms : PAUSE_MAX_MS;
}

static void retire_worker(struct pool *p, unsigned number, int status)
{
    struct worker *w = &p->workers[number];
    bool signaled = WIFSIGNALED(status);
    board_retire(p->board, number);
    w->has_remains = !shared_state_forget_worker(p->shared, number);
    channel_close(&w->channels.commands);
    if (!p->stopping || signaled) {
        log_error("a worker has ended worker=%u pid=%d %s=%d", number, w->pid,
                  signaled ? "signal" : "exit", signaled ? WTERMSIG(status) : WEXITSTATUS(status));
    }
    p->failed = p->failed || (p->stopping && status != 0);
    w->pid = 0;
    schedule_restart(w);
}

static void replace_worker(struct pool *p, unsigned number)
{
    if (start_worker(p, number, true) != 0) {
        schedule_restart(&p->workers[number]);
        return;
    }
    p->board->replacements++;
    log_info("replaced a worker worker=%u pid=%d", number, p->workers[number].pid);
}

void pool_update(struct pool *p, bool child_ended)
{
    int status;
    for (pid_t pid; child_ended && (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        for (unsigned i = 0; i < p->count; i++) {
            if (p->workers[i].pid == pid) {
                retire_worker(p, i, status);
            }
        }
    }
    for (unsigned i = 0; i < p->count; i++) {
        struct worker *w = &p->workers[i];
        struct board_slot *slot = &p->board->slots[i];
        w->has_remains = w->has_remains && !shared_state_forget_worker(p->shared, i);
        if (w->pid == 0 && !w->has_remains && !p->stopping &&
            clock_monotonic_ms() >= w->restart_ms) {
            replace_worker(p, i);
        }
        uint64_t beats = slot->report.beats;
        if (w->pid != 0 && beats != w->beats) {
            w->beats = beats;
            w->silent_ticks = 0;
            slot->responsive = true;
        }
    }
}

void pool_tick(struct pool *p)
{
    /* Workers that stop write their last log lines without a loop. drain-timeout limits that. */
    for (unsigned i = 0; i < p->count && !p->stopping; i++) {
        struct worker *w = &p->workers[i];
        if (w->pid == 0) {
            continue;
        }
        w->silent_ticks++;
        if (w->silent_ticks == STALLED_TICKS) {
            p->board->slots[i].responsive = false;
        } else if (w->silent_ticks == HUNG_TICKS) {
            log_error("killing a worker that has not responded for %d seconds worker=%u pid=%d",
                      HUNG_TICKS * POOL_TICK_MS / 1000, i, w->pid);
            kill(w->pid, SIGKILL);
        }
    }
}

/* ---- commands and the end ---- */

void pool_command(struct pool *p, enum worker_command command, int tape)
{
    p->draining = p->draining || command == WORKER_DRAIN;
    p->stopping = p->stopping || command == WORKER_STOP;
    for (struct worker *w = p->workers; w < p->workers + p->count; w++) {
        if (w->pid != 0) {
            send_command(w, command, tape);
        }
    }
}

bool pool_has_obeyed(const struct pool *p)
{
    for (unsigned i = 0; i < p->count; i++) {
        const struct worker *w = &p->workers[i];
        if (w->pid != 0 && p->board->slots[i].report.commands_done != w->commands_sent) {
            return false;
        }
    }
    return true;
}

unsigned pool_count_running(const struct pool *p)
{
    unsigned count = 0;
    for (unsigned i = 0; i < p->count; i++) {
        count += p->workers[i].pid != 0 ? 1 : 0;
    }
    return count;
}

void pool_close(struct pool *p)
{
    for (struct worker *w = p->workers; w < p->workers + p->count; w++) {
        if (w->pid != 0) {
            kill(w->pid, SIGKILL);
            (void)waitpid(w->pid, NULL, 0);
        }
        channel_close(&w->channels.commands);
        channel_close(&w->channels.inbox);
    }
    shared_state_destroy(p->shared);
    board_destroy(p->board);
}
