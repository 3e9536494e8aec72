/* Owns: the signals, the settings in force, and the order of start and end.
 *
 * It has no libuv loop and no thread, so it can fork at any time, and a new worker inherits the settings as they are.
 *
 * Happy path: bind → start the workers → log "listening" → pass on connections. SIGHUP, a renewed certificate or a new
 * JWK Set: load it, and let the workers replay what was read. SIGTERM or SIGINT: WORKER_DRAIN → after drain-delay close
 * the listeners → WORKER_STOP → exit when the last worker has. */
#include "gateway/process/supervisor.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/config/file_tape.h"
#include "base/file.h"
#include "base/log.h"
#include "gateway/api/monitor/order_history.h"
#include "gateway/process/dispatch.h"
#include "gateway/process/report.h"
#include "gateway/process/settings.h"
#include "gateway/tls/tickets.h"
#include "gateway/tls/tls_server.h"

#define RETRY_MS 2    /* while it waits for a worker */
#define EXIT_MS  2000 /* for workers to end by themselves after drain-timeout */

static struct pool pool;
static struct dispatch dispatch;
static int signals = -1;
static unsigned reloads_unreported;
static uint64_t close_ms = UINT64_MAX, kill_ms = UINT64_MAX; /* set when draining begins */
static uint64_t tick_ms, step_ms;

static void close_own_files(void)
{
    dispatch_close(&dispatch);
    channel_close_end(&signals);
}

/* A worker keeps only the port numbers, which redirects need. */
static void forked_cb(struct gateway *g)
{
    for (unsigned i = 0; i < LISTENERS; i++) {
        int socket = dispatch.sockets[i].fd;
        g->listeners[i].port = socket >= 0 ? listener_port(socket) : 0;
    }
    close_own_files();
}

/* ---- settings ---- */

/* If load finds new settings, the workers get them. */
static bool load_for_all(bool (*load)(void), enum worker_command command)
{
    file_tape_record();
    bool loaded = load();
    int tape = file_tape_stop();
    if (loaded) {
        report_watch_files(pool.board, settings_api_keys(), true);
        pool_command(&pool, command, tape);
    }
    channel_close_end(&tape);
    return loaded;
}

static void reload(void)
{
    if (settings_can_write("access log", given.access_log.path)) {
        pool_command(&pool, WORKER_REOPEN_LOG, -1);
    }
    reloads_unreported += load_for_all(settings_reload, WORKER_RELOAD) ? 1 : 0;
}

static bool poll_certificate(void)
{
    struct tls_server *tls = settings_certificate();
    return tls != NULL && tls_server_tick(tls, clock_monotonic_ms());
}

static void tick(uint64_t now_ms)
{
    pool_tick(&pool);
    tickets_rotate(now_ms);
    (void)load_for_all(poll_certificate, WORKER_LOAD_CERTIFICATE);
    (void)load_for_all(settings_poll_jwks, WORKER_LOAD_JWKS);
    const struct tls_server *tls = settings_certificate();
    pool.board->certificate_failed = tls != NULL && tls_server_reload_failed(tls);
    report_watch_files(pool.board, settings_api_keys(), false);
    pool.board->supervisor_cpu_ns = board_own_cpu_ns();
    if (now_ms >= step_ms) {
        order_steps_add(pool.board);
        step_ms = (now_ms - step_ms < HISTORY_STEP_MS ? step_ms : now_ms) + HISTORY_STEP_MS;
    }
}

/* ---- signals ---- */

static int open_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGCHLD);
    signal(SIGCHLD, SIG_DFL); /* if it was ignored, there would be no exit statuses */
    CHECK(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
    signals = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
    if (signals < 0) {
        log_error("cannot receive signals: %s", strerror(errno));
    }
    return signals < 0 ? -1 : 0;
}

static void drain(int number)
{
    struct figures sum;
    if (pool.draining) {
        log_warn("second signal: exiting immediately");
        pool_close(&pool);
        log_exit(128 + number);
    }
    board_sum(pool.board, &sum);
    pool_command(&pool, WORKER_DRAIN, -1);
    log_info("draining signal=%d requests=%llu", number, (unsigned long long)sum.gauges.requests);
    close_ms = clock_monotonic_ms() + given.drain_delay_ms;
    kill_ms = close_ms + given.drain_timeout_ms + EXIT_MS;
}

/* Returns whether a child has ended. */
static bool read_signals(void)
{
    bool child_ended = false;
    struct signalfd_siginfo info;
    while (read(signals, &info, sizeof info) == sizeof info) {
        if (info.ssi_signo == SIGCHLD) {
            child_ended = true;
        } else if (info.ssi_signo == SIGHUP) {
            reload();
        } else {
            drain((int)info.ssi_signo);
        }
    }
    return child_ended;
}

/* ---- the loop ---- */

/* Returns whether a signal has come. */
static bool await_events(bool stuck)
{
    struct pollfd files[1 + LISTENERS] = {{.fd = signals, .events = POLLIN}};
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t until_ms = !dispatch.closing && close_ms < tick_ms ? close_ms : tick_ms;
    int timeout_ms = until_ms > now_ms ? (int)(until_ms - now_ms) : 0;
    if (stuck || reloads_unreported > 0 || (dispatch.closing && !pool.stopping)) {
        timeout_ms = RETRY_MS;
    }
    memcpy(files + 1, dispatch.sockets, sizeof dispatch.sockets);
    int ready = poll(files, stuck ? 1 : ARRAY_COUNT(files), timeout_ms);
    memcpy(dispatch.sockets, files + 1, sizeof dispatch.sockets);
    return ready > 0 && files[0].revents != 0;
}

static int supervise(void)
{
    bool stuck = false;
    step_ms = clock_monotonic_ms() + HISTORY_STEP_MS;
    while (!pool.stopping || pool_count_running(&pool) > 0) {
        pool_update(&pool, await_events(stuck) && read_signals());
        uint64_t now_ms = clock_monotonic_ms();
        if (now_ms >= tick_ms) {
            tick_ms = now_ms + POOL_TICK_MS;
            tick(now_ms);
        }
        for (; reloads_unreported > 0 && pool_has_obeyed(&pool); reloads_unreported--) {
            settings_log_reloaded();
        }
        if (now_ms >= kill_ms) {
            log_warn("--drain-timeout reached, killing workers=%u", pool_count_running(&pool));
            return 1;
        }
        if (now_ms >= close_ms && !dispatch.closing) {
            dispatch_begin_closing(&dispatch);
        }
        stuck = !pool.stopping && !dispatch_run(&dispatch, &pool);
        if (!pool.stopping && dispatch_is_closed(&dispatch)) {
            pool_command(&pool, WORKER_STOP, -1);
        }
    }
    return pool.failed ? 1 : 0;
}

int supervisor_run(unsigned workers)
{
    pool.count = workers;
    pool.forked = forked_cb;
    file_raise_limit(); /* the limit of open files also applies to connections in the inboxes */
    tickets_create(clock_monotonic_ms()); /* a reload may turn HTTPS on */
    if (dispatch_open(&dispatch) != 0 || open_signals() != 0) {
        return 1;
    }
    int status = 1;
    bool started = pool_start(&pool) == 0;
    if (started) {
        dispatch_announce(&dispatch);
        status = supervise();
    }
    pool_close(&pool);
    close_own_files();
    settings_close();
    if (started) {
        log_info("ended exit=%d", status);
    }
    return status;
}
