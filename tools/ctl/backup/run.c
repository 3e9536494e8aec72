/* backup run: the continuous backup service. docs/internals/design/backups.md has the design.
 *
 * Each turn of its loop saves new log records (run_log.h), starts or collects a job (run_jobs.h), and
 * reports the state of the backup to every node. It ends only on a signal, or when its credential is
 * revoked. When a restored cluster takes over the nodes' addresses, it continues in a new folder. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/postgres/connection/connect.h"
#include "tools/ctl/backup/run_checkout.h"
#include "tools/ctl/backup/run_jobs.h"

#define REPORT_TIMEOUT_MS      2000
#define LAST_SAVE_MS           60000 /* systemd and `serve` kill the service 90 s after the signal */
#define LAST_SAVE_FAILURES_MAX 5

/* Reports are sent without waiting, so that a node that hangs does not delay the log. */
struct report {
    struct client_call call;
    bool is_under_way;
};

struct service {
    struct ctl *ctl;
    struct run_options options;
    bool has_folder;
    struct backup_folder folder;
    struct run_log log;
    struct run_jobs jobs;
    struct run_checkout checkout;
    int64_t
        restorable_ms; /* monotonic, maybe negative: what was committed by then can be restored */
    bool is_restorable;
    struct report reports[CLIENT_NODES_MAX];
    struct log_repeat folder_failure;
};

static volatile sig_atomic_t stopping;

static void stop_cb(int number)
{
    (void)number;
    stopping = 1;
}

/* ---- the folder of the current cluster ---- */

static void close_folder(struct service *s)
{
    if (s->has_folder) {
        run_jobs_stop(&s->jobs);
        run_log_close(&s->log);
        backup_folder_close(&s->folder);
        s->has_folder = false;
    }
}

/* Until the log has caught up after a start, the backup is as old as its newest file. */
static void estimate_age(struct service *s)
{
    const struct backup_files *files = &s->folder.files[BACKUP_SEGMENT];
    if (files->count == 0 || run_jobs_newest_snapshot(&s->jobs) == NULL) {
        return;
    }
    int64_t age_ms = clock_wall_ms() - files->items[files->count - 1].modified_ms;
    s->restorable_ms = (int64_t)clock_monotonic_ms() - (age_ms > 0 ? age_ms : 0);
    s->is_restorable = true;
}

static void warn_without_database(struct service *s)
{
    Holdfast__Response *response;
    const char *wrong;
    if (s->options.no_postgres || s->options.servers.known.count > 0 ||
        ctl_read_status_quietly(s->ctl, CLIENT_TARGET_OLDER, REPORT_TIMEOUT_MS, &response,
                                &wrong) != CTL_OK) {
        return;
    }
    if (response->node_status->persister_configured) {
        log_warn("the cluster's PostgreSQL database is NOT backed up: pass --postgres-url, or "
                 "--no-postgres if you back it up yourself");
    }
    ctl_free(response);
}

static void open_folder(struct service *s, const uint8_t cluster_id[static CLUSTER_ID_SIZE])
{
    static const uint8_t unknown[CLUSTER_ID_SIZE];
    char error[BACKUP_ERROR_SIZE];
    if (memcmp(cluster_id, unknown, CLUSTER_ID_SIZE) == 0 ||
        (s->has_folder && memcmp(cluster_id, s->folder.cluster_id, CLUSTER_ID_SIZE) == 0)) {
        return;
    }
    if (s->has_folder) {
        log_warn("another cluster has replaced the one backed up in %s; that folder is kept until "
                 "you remove it",
                 s->folder.path);
    }
    close_folder(s);
    if (backup_folder_create(s->options.directory, cluster_id, &s->folder, error) < 0) {
        log_repeated(&s->folder_failure, LOG_LEVEL_ERROR, "%s", error);
        backup_folder_close(&s->folder);
        return;
    }
    s->has_folder = true;
    s->log = (struct run_log){.ctl = s->ctl, .folder = &s->folder};
    s->jobs = (struct run_jobs){
        .options = &s->options, .log = &s->log, .started_ms = clock_monotonic_ms()};
    s->is_restorable = false;
    estimate_age(s);
    log_info("saving into %s", s->folder.path);
    warn_without_database(s);
}

/* A file of the last listing that no longer exists, or NULL. */
static const char *find_removed_file(const struct backup_folder *folder)
{
    for (size_t kind = 0; kind < BACKUP_KINDS; kind++) {
        for (size_t i = 0; i < folder->files[kind].count; i++) {
            const char *path = folder->files[kind].items[i].path;
            if (access(path, F_OK) < 0 && errno == ENOENT) {
                return path;
            }
        }
    }
    return NULL;
}

/* When the folder is opened again, the service verifies what is left, as it does after a start, and
 * replaces what the newest state needs. */
static void close_folder_if_files_were_removed(struct service *s)
{
    bool is_pruning = s->jobs.child > 0 && s->jobs.running == JOB_PRUNE;
    const char *removed = s->has_folder && !is_pruning ? find_removed_file(&s->folder) : NULL;
    if (removed != NULL) {
        log_warn("%s was removed; verifying the remaining files", removed);
        close_folder(s);
    }
}

/* ---- reports ---- */

static void report_cb(struct client_call *call, enum client_outcome outcome,
                      const Holdfast__Response *response)
{
    (void)outcome;
    (void)response;
    container_of(call, struct report, call)->is_under_way = false;
}

static void update_age(struct service *s)
{
    if (s->log.complete_ms != 0 && run_jobs_log_is_usable(&s->jobs)) {
        s->restorable_ms = (int64_t)s->log.complete_ms;
        s->is_restorable = true;
    }
}

static void send_reports(struct service *s, const struct client_info *cluster)
{
    Holdfast__BackupState state = HOLDFAST__BACKUP_STATE__INIT;
    Holdfast__Request request = HOLDFAST__REQUEST__INIT;
    uv_loop_t *loop = client_sync_loop(s->ctl->session);
    uint64_t now_ms = clock_monotonic_ms();
    state.cluster_id = (ProtobufCBinaryData){CLUSTER_ID_SIZE, s->folder.cluster_id};
    state.saved_index = s->log.saved_index;
    state.restorable = s->is_restorable;
    state.age_ms = s->is_restorable ? (uint64_t)((int64_t)now_ms - s->restorable_ms) : 0;
    run_jobs_describe(&s->jobs, &state);
    state.lacks_database = state.lacks_database || run_checkout_is_failing(&s->checkout);
    request.body_case = HOLDFAST__REQUEST__BODY_BACKUP_REPORT;
    request.backup_report = &state;
    uv_update_time(loop);
    for (size_t i = 0; i < cluster->nodes_count; i++) {
        const struct client_node_info *node = &cluster->nodes[i];
        struct report *report = &s->reports[i];
        if (node->connected && !report->is_under_way &&
            client_call(client_sync_client(s->ctl->session), &report->call, &request, node->id,
                        uv_now(loop) + REPORT_TIMEOUT_MS, report_cb) == CLIENT_OK) {
            report->is_under_way = true;
        }
    }
}

/* ---- the loop ---- */

static void wake_cb(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

/* Runs the client's loop meanwhile, which sends the reports and keeps track of the nodes. */
static void pause_until(uv_timer_t *timer, uint64_t until_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    uv_update_time(timer->loop);
    CHECK(uv_timer_start(timer, wake_cb, until_ms > now_ms ? until_ms - now_ms : 1, 1) == 0);
    uv_run(timer->loop, UV_RUN_DEFAULT);
    uv_timer_stop(timer);
}

/* Returns true if more log records are waiting. */
static bool take_turn(struct service *s)
{
    struct client_info cluster;
    client_get_info(client_sync_client(s->ctl->session), &cluster);
    run_checkout_step(&s->checkout);
    close_folder_if_files_were_removed(s);
    open_folder(s, cluster.cluster_id);
    if (!s->has_folder) {
        return false;
    }
    bool has_more = run_log_step(&s->log, &cluster);
    run_jobs_step(&s->jobs);
    update_age(s);
    send_reports(s, &cluster);
    return has_more;
}

static void explain_waiting(struct service *s)
{
    struct client_info cluster;
    client_get_info(client_sync_client(s->ctl->session), &cluster);
    for (size_t i = 0; i < cluster.nodes_count; i++) {
        if (!cluster.nodes[i].connected && cluster.nodes[i].trouble[0] != '\0') {
            log_repeated(&s->folder_failure, LOG_LEVEL_WARN, "waiting for the cluster: %s: %s",
                         cluster.nodes[i].address, cluster.nodes[i].trouble);
            return;
        }
    }
}

/* Saves what was committed before the signal. That takes several steps if the backup has fallen behind. */
static void save_rest_of_log(struct service *s, uv_timer_t *timer)
{
    uint64_t begun_ms = clock_monotonic_ms();
    unsigned failures = 0;
    while (failures < LAST_SAVE_FAILURES_MAX && clock_monotonic_ms() - begun_ms < LAST_SAVE_MS) {
        struct client_info cluster;
        client_get_info(client_sync_client(s->ctl->session), &cluster);
        bool has_failed = !run_log_step(&s->log, &cluster);
        if (s->log.complete_ms >= begun_ms) {
            return;
        }
        if (has_failed) { /* a connection can come back only while the loop runs */
            failures++;
            pause_until(timer, clock_monotonic_ms() + RUN_SYNC_MS);
        }
    }
    log_warn("stopping before the end of the log was saved; the rest will be saved after the next "
             "start");
}

static enum ctl_exit serve(struct service *s)
{
    struct client *client = client_sync_client(s->ctl->session);
    struct sigaction action = {.sa_handler = stop_cb, .sa_flags = SA_RESTART};
    uv_timer_t timer;
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    CHECK(uv_timer_init(client_sync_loop(s->ctl->session), &timer) == 0);
    while (!stopping && client_revoked(client) == NULL) {
        uint64_t begun_ms = clock_monotonic_ms();
        if (!take_turn(s)) {
            pause_until(&timer, begun_ms + RUN_SYNC_MS);
        }
        if (!s->has_folder) {
            explain_waiting(s);
        }
    }
    if (stopping && s->has_folder) {
        save_rest_of_log(s, &timer);
    } else if (!stopping) {
        log_error("the credential %s was revoked", client_revoked(client));
    }
    close_folder(s);
    run_jobs_kill(&s->checkout.child);
    uv_close((uv_handle_t *)&timer, NULL);
    ctl_close(s->ctl); /* runs the loop, and ends the reports that are under way */
    return stopping ? CTL_OK : CTL_REFUSED;
}

/* ---- start ---- */

/* Creates the directory and locks it until the descriptor is closed. A file system that cannot lock
 * directories is accepted, because the segment writer has a lock of its own. */
static enum ctl_exit lock_directory(const char *directory, int *fd)
{
    if ((mkdir(directory, 0700) < 0 && errno != EEXIST) || access(directory, W_OK) < 0 ||
        (*fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
        ctl_say("%s: %s", directory, strerror(errno));
        ctl_hint("a directory that this user can write to");
        return CTL_FAILURE;
    }
    if (flock(*fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
        ctl_say("%s: another backup process is using this directory", directory);
        return CTL_FAILURE;
    }
    return CTL_OK;
}

static enum ctl_exit read_options(struct ctl *ctl, struct run_options *options)
{
    char error[CONNECT_ERROR_SIZE];
    *options = (struct run_options){.directory = ctl_text(ctl, "DIR"),
                                    .snapshot_every_ms = ctl_value(ctl, "snapshot-every")->u64,
                                    .keep_ms = ctl_value(ctl, "keep")->u64,
                                    .checkout_url = ctl_text(ctl, "checkout-postgres-url"),
                                    .no_postgres = ctl_given(ctl, "no-postgres")};
    if (options->checkout_url != NULL && !connect_url_is_good(options->checkout_url, error)) {
        return ctl_usage(ctl, "--checkout-postgres-url: %s", error);
    }
    if (ctl_value(ctl, "checkout-postgres-url")->explicit &&
        !connect_url_fits_command_line(options->checkout_url, "--checkout-postgres-url", error)) {
        return ctl_usage(ctl, "%s", error);
    }
    if (!options->no_postgres) {
        return servers_given(ctl, false, &options->servers);
    }
    return ctl_value(ctl, "postgres-url")->explicit
               ? ctl_usage(ctl, "--no-postgres and --postgres-url cannot be used together")
               : CTL_OK;
}

static enum ctl_exit check_tls(const struct run_options *options)
{
    char error[CONNECT_ERROR_SIZE];
    const struct postgres_servers *servers = &options->servers.known;
    const struct postgres_server checkout = {.url = options->checkout_url};
    if (!connect_check_tls(servers->items, servers->count, error) ||
        (checkout.url != nullptr && !connect_check_tls(&checkout, 1, error))) {
        ctl_say("not started: %s", error);
        return CTL_USAGE;
    }
    return CTL_OK;
}

enum ctl_exit backup_run(struct ctl *ctl)
{
    struct service s = {.ctl = ctl, .checkout.options = &s.options};
    int lock = -1;
    umask(S_IRWXG | S_IRWXO); /* for the files that pg_dump creates */
    signal(SIGXFSZ, SIG_IGN); /* a limit on the file size is a failed write, like a full disk */
    log_set_level(LOG_LEVEL_INFO);
    enum ctl_exit rv = read_options(ctl, &s.options);
    rv = rv == CTL_OK ? check_tls(&s.options) : rv;
    rv = rv == CTL_OK ? ctl_open(ctl) : rv;
    if (rv == CTL_OK && !ctl_may(ctl, CREDENTIAL_OPERATOR)) {
        ctl_say("your credential does not allow backups");
        ctl_hint("a credential of the kind operator or admin: docs/operations/credentials.md");
        rv = CTL_REFUSED;
    }
    rv = rv == CTL_OK ? lock_directory(s.options.directory, &lock) : rv;
    rv = rv == CTL_OK ? serve(&s) : rv;
    if (lock >= 0) {
        close(lock);
    }
    servers_release(&s.options.servers);
    return rv;
}
