/* serve: runs the services of a configuration directory in the foreground. docs/operations/serve.md
 *
 * Happy path: load the units (unit.h) → run each program's --check-config → start the services (spawn.h) → pass on
 * their output (stream.h) and restart those that fail → on a signal, stop them stage by stage.
 *
 * One loop waits for signals, output and the next deadline, and never blocks elsewhere. It works as PID 1, because it
 * reaps every child, and because the kernel delivers blocked signals even to that process. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/serve/spawn.h"
#include "tools/ctl/serve/stream.h"

#define RESTART_DELAY_MIN_MS 250
#define RESTART_DELAY_MAX_MS 5000
#define STABLE_MS            30000 /* after running this long, a service restarts with the shortest delay */
#define LOG_TIMEOUT_MS       2000 /* for the last lines of the log */
#define LOG_TIMEOUT_SHORT_MS 200  /* the same after a second signal */
#define OUTPUTS              2
#define NEVER                UINT64_MAX

enum child_state {
    CHILD_ENDED, /* or not configured */
    CHILD_CHECKING,
    CHILD_WAITING, /* to be started at due_ms */
    CHILD_RUNNING,
    CHILD_STOPPING, /* to be killed at due_ms */
};

struct child {
    struct unit unit;
    enum child_state state;
    pid_t pid; /* 0: it has no process */
    uint64_t started_ms, due_ms, restart_delay_ms;
    struct stream_source outputs[OUTPUTS];
};

struct supervisor {
    struct child children[SERVICES];
    int signals;
    bool has_started; /* the configuration has passed its checks */
    bool is_stopping;
    unsigned stop_signals;
    int status; /* of the first failure that decides it */
};

static size_t count_children(const struct supervisor *s, enum child_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < SERVICES; i++) {
        count += s->children[i].state == state;
    }
    return count;
}

static void record_failure(struct supervisor *s, int status)
{
    s->status = s->status != CTL_OK ? s->status : status;
}

/* ---- starting ---- */

static bool spawn_child(struct child *c, enum child_state state, uint64_t now_ms)
{
    int fds[OUTPUTS];
    bool is_check = state == CHILD_CHECKING;
    pid_t pid = spawn_unit(&c->unit, is_check ? &c->unit.check_arguments : &c->unit.arguments, fds);
    c->started_ms = now_ms;
    if (pid < 0) {
        log_error("cannot start %s: %s", c->unit.service->unit, strerror(errno));
        return false;
    }
    c->pid = pid;
    c->state = state;
    c->due_ms = NEVER;
    c->outputs[0].fd = fds[0];
    c->outputs[0].service = is_check ? NULL : c->unit.service; /* a check prints all settings */
    c->outputs[0].level = LOG_LEVEL_INFO;
    c->outputs[1].fd = fds[1];
    c->outputs[1].service = c->unit.service;
    c->outputs[1].level = LOG_LEVEL_ERROR;
    return true;
}

static void schedule_restart(struct child *c, uint64_t now_ms)
{
    uint64_t delay_ms = now_ms - c->started_ms >= STABLE_MS ? 0 : 2 * c->restart_delay_ms;
    delay_ms = delay_ms > RESTART_DELAY_MIN_MS ? delay_ms : RESTART_DELAY_MIN_MS;
    c->restart_delay_ms = delay_ms < RESTART_DELAY_MAX_MS ? delay_ms : RESTART_DELAY_MAX_MS;
    c->state = CHILD_WAITING;
    c->due_ms = now_ms + c->restart_delay_ms;
}

static void start_due_children(struct supervisor *s, uint64_t now_ms)
{
    for (struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->state != CHILD_WAITING || c->due_ms > now_ms) {
            continue;
        }
        if (spawn_child(c, CHILD_RUNNING, now_ms)) {
            log_info("started %s pid=%d", c->unit.service->unit, (int)c->pid);
        } else {
            schedule_restart(c, now_ms);
        }
    }
}

/* Nothing starts until every check has passed, and all checks finish so that one run reports every file. */
static void finish_checks(struct supervisor *s)
{
    if (s->has_started || s->is_stopping || count_children(s, CHILD_CHECKING) > 0) {
        return;
    }
    s->has_started = s->status == CTL_OK;
    s->is_stopping = !s->has_started;
    if (!s->has_started) {
        log_error("nothing was started");
    }
}

/* ---- stopping ---- */

static void kill_child(struct child *c)
{
    (void)kill(c->pid, SIGKILL); /* the rest of its group follows when it is reaped */
    c->state = CHILD_STOPPING;
    c->due_ms = NEVER;
}

static void continue_stopping(struct supervisor *s, uint64_t now_ms)
{
    unsigned stage = UINT_MAX;
    for (struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->state == CHILD_WAITING) {
            c->state = CHILD_ENDED;
        } else if (c->state != CHILD_ENDED && c->unit.rules->stop_stage < stage) {
            stage = c->unit.rules->stop_stage;
        }
    }
    for (struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->state == CHILD_CHECKING ||
            (c->state == CHILD_RUNNING && c->unit.rules->stop_stage == stage)) {
            (void)kill(c->pid, SIGTERM);
            (void)kill(c->pid, SIGCONT);
            log_info("stopping %s", c->unit.service->unit);
            c->state = CHILD_STOPPING;
            c->due_ms = now_ms + c->unit.rules->stop_timeout_s * UINT64_C(1000);
        } else if (c->state == CHILD_STOPPING && c->due_ms <= now_ms) {
            log_error("killing %s, which has not stopped within %u s", c->unit.service->unit,
                      c->unit.rules->stop_timeout_s);
            kill_child(c);
        }
    }
}

/* ---- children that have ended ---- */

static void handle_final_exit(struct supervisor *s, struct child *c, int status, const char *how)
{
    if (c->unit.rules->is_essential || count_children(s, CHILD_ENDED) == SERVICES) {
        log_error("%s and is not restarted; stopping", how);
        record_failure(s, status);
        s->is_stopping = true;
    } else {
        log_error("%s and is not restarted; the other services continue", how);
    }
}

static void handle_exit(struct supervisor *s, struct child *c, const siginfo_t *end,
                        uint64_t now_ms)
{
    const char *name = c->unit.service->unit;
    bool has_exited = end->si_code == CLD_EXITED;
    bool is_final = has_exited && unit_is_final_status(c->unit.rules, end->si_status);
    bool is_clean = end->si_status == (has_exited ? 0 : SIGTERM);
    enum child_state state = c->state;
    char how[96];
    snprintf(how, sizeof how, "%s %s %d", name,
             has_exited ? "exited with status" : "was killed by signal", end->si_status);
    c->pid = 0;
    c->state = CHILD_ENDED;
    if (state == CHILD_CHECKING && has_exited && is_clean) {
        c->state = CHILD_WAITING;
        c->due_ms = 0;
    } else if (state == CHILD_CHECKING) {
        log_error("the check of %s failed: %s", c->unit.service->file, how);
        bool has_run = has_exited && end->si_status != CHILD_CANNOT_EXECUTE;
        record_failure(s, has_run ? CTL_USAGE : CTL_FAILURE);
    } else if (s->is_stopping && is_clean) {
        log_info("stopped %s", name);
    } else if (s->is_stopping) {
        log_error("%s", how);
        record_failure(s, is_final && c->unit.rules->is_essential ? end->si_status : CTL_FAILURE);
    } else if (is_final) {
        handle_final_exit(s, c, end->si_status, how);
    } else {
        schedule_restart(c, now_ms);
        log_warn("%s; restarting it in %" PRIu64 " ms", how, c->restart_delay_ms);
    }
}

/* Also reaps the orphans that PID 1 inherits. */
static void reap_children(struct supervisor *s)
{
    for (;;) {
        siginfo_t end = {.si_pid = 0};
        if (waitid(P_ALL, 0, &end, WEXITED | WNOHANG | WNOWAIT) < 0 || end.si_pid == 0) {
            return;
        }
        for (struct child *c = s->children; c < s->children + SERVICES; c++) {
            if (c->pid == end.si_pid) {
                (void)kill(-c->pid, SIGKILL); /* until it is reaped, no other group has this id */
                stream_close_source(&c->outputs[0]);
                stream_close_source(&c->outputs[1]);
                handle_exit(s, c, &end, clock_monotonic_ms());
            }
        }
        (void)waitpid(end.si_pid, NULL, 0);
    }
}

/* ---- signals ---- */

static int open_signals(void)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        sigaddset(&set, numbers[i]);
    }
    signal(SIGCHLD, SIG_DFL); /* if the parent ignored it, exit statuses would be lost */
    sigprocmask(SIG_BLOCK, &set, NULL);
    return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

static void reload_children(const struct supervisor *s)
{
    log_info("reloading");
    for (const struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->state == CHILD_RUNNING && c->unit.rules->reloads) {
            (void)kill(c->pid, SIGHUP);
        }
    }
}

static void read_signals(struct supervisor *s)
{
    struct signalfd_siginfo info;
    while (read(s->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGCHLD) {
            reap_children(s);
        } else if (info.ssi_signo == SIGHUP) {
            reload_children(s);
        } else if (++s->stop_signals == 1) {
            log_info("stopping in order; a second signal kills all services");
            s->is_stopping = true;
        }
    }
}

/* ---- the loop ---- */

static int poll_timeout_ms(const struct supervisor *s, uint64_t now_ms)
{
    uint64_t due_ms = NEVER;
    for (const struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->state == CHILD_STOPPING || (c->state == CHILD_WAITING && s->has_started)) {
            due_ms = c->due_ms < due_ms ? c->due_ms : due_ms;
        }
    }
    return due_ms == NEVER ? -1 : due_ms > now_ms ? (int)(due_ms - now_ms) : 0;
}

static void wait_for_events(struct supervisor *s, int timeout_ms)
{
    enum { SOURCES = SERVICES * OUTPUTS };
    struct pollfd fds[SOURCES + 1] = {[SOURCES] = {.fd = s->signals, .events = POLLIN}};
    for (size_t i = 0; i < SOURCES; i++) {
        fds[i].fd = s->children[i / OUTPUTS].outputs[i % OUTPUTS].fd;
        fds[i].events = POLLIN;
    }
    (void)poll(fds, ARRAY_COUNT(fds), timeout_ms);
    for (size_t i = 0; i < SOURCES; i++) {
        if (fds[i].revents != 0) {
            (void)stream_read(&s->children[i / OUTPUTS].outputs[i % OUTPUTS]);
        }
    }
    read_signals(s);
}

static void supervise(struct supervisor *s)
{
    while (s->stop_signals < 2) {
        uint64_t now_ms = clock_monotonic_ms();
        finish_checks(s);
        if (s->is_stopping) {
            continue_stopping(s, now_ms);
        } else if (s->has_started) {
            start_due_children(s, now_ms);
        }
        if (count_children(s, CHILD_ENDED) == SERVICES) {
            return;
        }
        wait_for_events(s, poll_timeout_ms(s, now_ms));
    }
    /* Nothing is awaited, because a process that hangs in the kernel may never end. */
    log_warn("killing all services");
    record_failure(s, CTL_FAILURE);
    for (const struct child *c = s->children; c < s->children + SERVICES; c++) {
        if (c->pid != 0) {
            (void)kill(-c->pid, SIGKILL);
        }
    }
}

/* ---- the command ---- */

static void begin_check(struct supervisor *s, struct child *c)
{
    unit_prepare_directory(&c->unit);
    if (c->unit.check_arguments.count == 0) {
        c->state = CHILD_WAITING;
    } else if (!spawn_child(c, CHILD_CHECKING, clock_monotonic_ms())) {
        record_failure(s, CTL_FAILURE);
    }
}

static void load_children(struct supervisor *s, const char *given, const char *log_format,
                          bool has_sandbox)
{
    char directory[PATH_MAX], host_directory[PATH_MAX];
    size_t absent = 0;
    if (realpath(given, directory) == NULL) {
        log_error("%s: %s; 'holdfastctl setup --dir %s' writes a configuration", given,
                  strerror(errno), given);
        record_failure(s, CTL_USAGE);
        return;
    }
    bool is_host = realpath(SERVICES_CONFIG_DIR, host_directory) != NULL &&
                   strcmp(directory, host_directory) == 0;
    struct unit_source source = {directory, is_host, log_format, has_sandbox};
    for (enum service_kind kind = 0; kind < SERVICES; kind++) {
        enum unit_result rv = unit_load(&s->children[kind].unit, kind, &source);
        absent += rv == UNIT_ABSENT;
        if (rv == UNIT_LOADED) {
            begin_check(s, &s->children[kind]);
        } else if (rv == UNIT_INVALID) {
            record_failure(s, CTL_USAGE);
        }
    }
    if (absent == SERVICES) {
        log_error("%s contains no service configuration file, such as node.ini; 'holdfastctl setup "
                  "--dir %s' writes these files",
                  given, given);
        record_failure(s, CTL_USAGE);
    }
}

enum ctl_exit serve_run(struct ctl *ctl)
{
    static struct supervisor s;
    const char *format_name = ctl_text(ctl, "log-format");
    enum log_format format;
    CHECK(log_parse_format(format_name, &format));
    log_set_format(format);
    log_set_level(LOG_LEVEL_INFO);
    s.signals = open_signals();
    int error = s.signals < 0 ? errno : stream_open(format);
    if (error != 0) {
        log_error("cannot start: %s", strerror(error));
        return CTL_FAILURE;
    }
    for (size_t i = 0; i < SERVICES; i++) {
        s.children[i].outputs[0].fd = s.children[i].outputs[1].fd = -1;
    }
    load_children(&s, ctl_text(ctl, "DIR"), format_name, !ctl_given(ctl, "no-sandbox"));
    supervise(&s);
    for (size_t i = 0; i < SERVICES; i++) {
        unit_close(&s.children[i].unit);
    }
    close(s.signals);
    stream_finish(s.stop_signals < 2 ? LOG_TIMEOUT_MS : LOG_TIMEOUT_SHORT_MS);
    return (enum ctl_exit)s.status; /* also the node's own statuses */
}
