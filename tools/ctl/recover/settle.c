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

#define LOAD_WAIT_MS   600000 /* for this host's node to load its data */
#define LEADER_WAIT_MS 30000
#define POLL_MS        100
#define LOG_TAIL_SIZE  2000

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
        (void)host_run(HOST_WORDS("journalctl", "--no-pager", "-o", "cat", "-n", "10", "-u",
                                  services[SERVICE_NODE].unit),
                       NULL);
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
    uint64_t deadline_ms = clock_monotonic_ms() + LOAD_WAIT_MS;
    while (!installation_probe_nodes(r).is_own_listening) {
        if (has_failed(&r->setup, server) || clock_monotonic_ms() >= deadline_ms) {
            return false;
        }
        clock_sleep_ms(POLL_MS);
    }
    return true;
}

/* Every host asks only after its own node listens, so the last one sees all. */
static bool wait_for_leader(struct recovery *r, struct recover_status *leader)
{
    for (uint64_t deadline_ms = clock_monotonic_ms() + LEADER_WAIT_MS;
         clock_monotonic_ms() < deadline_ms; clock_sleep_ms(POLL_MS)) {
        struct recover_nodes nodes = installation_probe_nodes(r);
        if (2 * nodes.listening <= nodes.count) {
            return false;
        }
        if (installation_ask(r, CLIENT_TARGET_LEADER, leader) &&
            strcmp(leader->cluster_id, r->record.cluster_id) == 0) {
            return true;
        }
    }
    return false;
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
    const struct recover_nodes nodes = installation_probe_nodes(r);
    struct server server = {.pid = 0};
    struct recover_status leader;
    if (!s->uses_systemd && !nodes.is_own_listening && nodes.count == 1) {
        server = start_server(s);
    }
    bool good = (!s->uses_systemd && server.pid == 0) || wait_for_node(r, server);
    bool has_leader = good && wait_for_leader(r, &leader);
    if (!good || (!has_leader && nodes.count == 1)) {
        explain_failure(s, server);
        good = false;
    } else if (!has_leader) {
        r->ending = ENDING_WAITING;
    } else if (!leader.is_on_hold) {
        r->ending = ENDING_RESUMED;
    } else {
        r->ending = ENDING_ON_HOLD;
        good = settle_losses(r);
    }
    ctl_close(&r->session);
    stop_server(server);
    r->is_served = s->uses_systemd || nodes.is_own_listening;
    return good;
}
