/* The last step: waits for the new cluster's leader, and settles the losses without ending the hold.
 *
 * With --dir nothing keeps the services running after this command. A single node is therefore started only for this step. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/recover/recover.h"
#include "tools/ctl/restore/resume.h"

#define WAIT_MS       30000 /* for this host's node to listen, and then for a leader */
#define POLL_MS       100
#define LOG_TAIL_SIZE 2000

struct server {
    pid_t pid; /* of `holdfastctl serve`; 0: this command has not started it */
    int log_fd;
};

static struct server start_server(const struct setup *s)
{
    struct server server = {.log_fd = memfd_create("log", MFD_CLOEXEC)};
    const struct child_options options = {.output_fd = server.log_fd,
                                          .error_fd = server.log_fd,
                                          .parent_death_signal = SIGTERM,
                                          .arguments =
                                              HOST_WORDS("/proc/self/exe", "serve", s->dir)};
    CHECK(server.log_fd >= 0);
    server.pid = child_start(&options);
    return server;
}

static void stop_server(struct server server)
{
    if (server.pid > 0) {
        (void)kill(server.pid, SIGTERM);
        (void)child_wait(server.pid);
    }
    if (server.pid != 0) {
        close(server.log_fd);
    }
}

static bool has_failed(const struct setup *s, struct server server)
{
    siginfo_t info = {.si_pid = 0};
    if (s->uses_systemd) {
        return units_is("is-failed", services[SERVICE_NODE].unit);
    }
    return server.pid < 0 ||
           waitid(P_PID, (id_t)server.pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
}

static void explain_failure(const struct setup *s, struct server server)
{
    ctl_say("the node did not become ready. The log ends with:");
    if (s->uses_systemd) {
        units_print_log(services[SERVICE_NODE].unit);
    } else if (server.pid != 0) {
        char tail[LOG_TAIL_SIZE];
        off_t end = lseek(server.log_fd, 0, SEEK_END);
        ssize_t size =
            pread(server.log_fd, tail, sizeof tail, end > LOG_TAIL_SIZE ? end - LOG_TAIL_SIZE : 0);
        fprintf(stderr, "%.*s", size > 0 ? (int)size : 0, tail);
    }
    ctl_hint("holdfastctl check. To begin a new recovery instead, move %s away",
             files_path(s, RECOVER_RECORD).text);
}

static bool wait_for_node(struct recovery *r, struct server server)
{
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    while (!nodes_is_own_listening(r)) {
        if (has_failed(&r->setup, server) || clock_monotonic_ms() >= deadline_ms) {
            return false;
        }
        clock_sleep_ms(POLL_MS);
    }
    return true;
}

/* Every host asks only after its own node listens, so the last one sees all. */
static struct recover_survey wait_for_leader(struct recovery *r)
{
    struct recover_survey survey = nodes_survey(r, &r->record);
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    while (!survey.has_leader && 2 * (survey.listening - survey.others) > survey.count &&
           clock_monotonic_ms() < deadline_ms) {
        clock_sleep_ms(POLL_MS);
        survey = nodes_survey(r, &r->record);
    }
    return survey;
}

static bool settle_losses(struct recovery *r)
{
    if (resume_settle(&r->session, &r->losses) != CTL_OK) {
        return false;
    }
    if (r->record.stage < STAGE_FINISHED) {
        (void)ctl_note(&r->session, CTL_OK, AUDIT_PERSIST_ADOPT, r->record.cluster_id,
                       "from index %" PRIu64 " of cluster %s", r->record.index, r->record.from_id);
    }
    return true;
}

bool settle_run(struct recovery *r)
{
    const struct setup *s = &r->setup;
    bool is_single = strchr(r->members, ',') == NULL;
    struct server server = {.pid = 0};
    r->is_served = s->uses_systemd || nodes_is_own_listening(r);
    if (!r->is_served && is_single) {
        server = start_server(s);
    }
    bool good = (!s->uses_systemd && server.pid == 0) || wait_for_node(r, server);
    const struct recover_survey survey = good ? wait_for_leader(r) : (struct recover_survey){0};
    if (!good || (!survey.has_leader && is_single)) {
        explain_failure(s, server);
        good = false;
    } else if (!survey.has_leader) {
        r->ending = ENDING_WAITING;
    } else if (!survey.is_on_hold) {
        r->ending = ENDING_RESUMED;
    } else {
        r->ending = ENDING_ON_HOLD;
        good = settle_losses(r);
    }
    ctl_close(&r->session);
    stop_server(server);
    return good;
}
