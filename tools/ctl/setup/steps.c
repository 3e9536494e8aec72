/* The steps that change a host, in their order. Each looks at the host to see whether it is done.
 *
 * A cluster is founded exactly once, because the permission to found it is written into a new data directory, and the record
 * then says that this directory exists (docs/internals/design/setup.md). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "server/start/data_dir.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/setup/setup.h"

#define WAIT_MS 60000 /* for the first backup */
#define POLL_MS 200
#define DROP_IN "/etc/systemd/system/holdfast-backup.service.d/setup.conf"

bool steps_data_is_lost(const struct setup *s)
{
    struct setup_path identity;
    snprintf(identity.text, sizeof identity.text, "%s/identity", s->data_dir);
    return s->progress >= PROGRESS_CONFIGURED && access(identity.text, F_OK) != 0 &&
           errno == ENOENT;
}

static bool is_new(const struct setup *s)
{
    return s->progress < PROGRESS_CONFIGURED;
}

static bool founds_cluster(const struct setup *s)
{
    return s->node_id == 1 && !s->has_history;
}

/* ---- PostgreSQL on this host ---- */

/* An administrator who has moved the database since keeps this host's server as it is. */
static bool uses_local_postgres(const struct setup *s)
{
    char url[SETUP_URL_SIZE];
    return s->database == DATABASE_LOCAL &&
           (is_new(s) || (files_read_option(s, "node.ini", "postgres-url", url, sizeof url) &&
                          strstr(url, "@localhost") != NULL));
}

static void describe_server(struct setup *s, struct text *t)
{
    if (uses_local_postgres(s)) {
        local_postgres_describe_start(s, t);
    }
}

static void describe_database(struct setup *s, struct text *t)
{
    if (uses_local_postgres(s)) {
        local_postgres_describe_database(s, t);
    }
}

static void describe_tls(struct setup *s, struct text *t)
{
    if (uses_local_postgres(s) && local_tls_is_needed(s)) {
        text_appendf(t, "give this host's PostgreSQL a certificate that other hosts can verify");
    }
}

/* ---- files and directories ---- */

static void describe_files(struct setup *s, struct text *t)
{
    struct sizes sizes;
    if (is_new(s) && sizes_choose(&s->machine, &sizes)) {
        text_appendf(t, "write the secrets, credentials and configuration to %s, with %s", s->dir,
                     sizes.summary);
    }
}

static bool write_files(struct setup *s)
{
    certificate_note_installed(s);
    return state_write(s, PROGRESS_ANSWERED) && files_write_missing(s);
}

struct directory {
    const char *path, *user; /* a NULL user: it belongs to root, and every service can enter it */
};

static size_t list_directories(const struct setup *s, struct directory list[static 4])
{
    size_t count = 0;
    if (access(s->dir, F_OK) == 0) {
        list[count++] = (struct directory){s->dir, NULL};
    }
    list[count++] = (struct directory){s->data_dir, services[SERVICE_NODE].user};
    if (config_runs(s, SERVICE_BACKUP)) {
        list[count++] = (struct directory){s->backup_dir, services[SERVICE_BACKUP].user};
    }
    if (config_redirects(s)) {
        list[count++] = (struct directory){SETUP_ACME_DIR, NULL};
    }
    return count;
}

static bool is_prepared(const struct setup *s, const struct directory *d)
{
    if (d->user == NULL) {
        bool can_enter = true;
        for (size_t i = 0; can_enter && i < SERVICES; i++) {
            can_enter = host_can_access(s, services[i].user, d->path, X_OK);
        }
        return can_enter;
    }
    const struct passwd *user = host_user(s, d->user);
    struct stat status;
    return stat(d->path, &status) == 0 && (user == NULL || (status.st_uid == user->pw_uid &&
                                                            (status.st_mode & S_IRWXU) == S_IRWXU));
}

static void describe_directories(struct setup *s, struct text *t)
{
    struct directory list[4];
    for (size_t i = 0, count = list_directories(s, list); i < count; i++) {
        if (!is_prepared(s, &list[i])) {
            text_appendf(t, "%s%s", t->len == 0 ? "prepare " : ", ", list[i].path);
        }
    }
}

static bool prepare_directories(struct setup *s)
{
    struct directory list[4];
    for (size_t i = 0, count = list_directories(s, list); i < count; i++) {
        const struct directory *d = &list[i];
        if (!is_prepared(s, d) &&
            !host_prepare_directory(s, d->path, d->user != NULL ? d->user : "root",
                                    d->user != NULL ? 0700 : 0755)) {
            return false;
        }
    }
    return true;
}

/* Root may have copied the lost host's backup here. preflight.c has made sure that the directory holds a backup or nothing. */
static void describe_backup_owner(struct setup *s, struct text *t)
{
    if (is_new(s) && s->replaced_id != 0 && config_runs(s, SERVICE_BACKUP) &&
        host_user(s, services[SERVICE_BACKUP].user) != NULL) {
        text_appendf(t, "give the files in %s to the backup service", s->backup_dir);
    }
}

static bool change_backup_owner(struct setup *s)
{
    char owner[64];
    snprintf(owner, sizeof owner, "%s:", services[SERVICE_BACKUP].user);
    return host_must(HOST_WORDS("chown", "-RH", owner, s->backup_dir));
}

/* Empty for the default directory. A stale drop-in would keep the backup from starting once the earlier disk is gone. */
static void append_drop_in(const struct setup *s, struct text *t)
{
    if (config_runs(s, SERVICE_BACKUP) && strcmp(s->backup_dir, SERVICES_BACKUP_DIR) != 0) {
        text_appendf(t,
                     "# holdfastctl setup keeps this file in line with DIRECTORY in backup.conf.\n"
                     "[Unit]\nRequiresMountsFor=%s\n\n[Service]\nReadWritePaths=-%s\n",
                     s->backup_dir, s->backup_dir);
    }
}

static void describe_drop_in(struct setup *s, struct text *t)
{
    char actual[8 * SETUP_PATH_SIZE] = "";
    struct text expected = TEXT_INIT;
    append_drop_in(s, &expected);
    (void)file_read(DROP_IN, actual, sizeof actual);
    if (s->uses_systemd && strcmp(actual, text_cstring(&expected)) != 0) {
        text_appendf(t, "%s " DROP_IN, expected.len > 0 ? "write" : "remove");
    }
    text_close(&expected);
}

static bool write_drop_in(struct setup *s)
{
    struct text content = TEXT_INIT;
    append_drop_in(s, &content);
    bool good = units_write_drop_in(DROP_IN, text_cstring(&content));
    text_close(&content);
    return good;
}

/* What a host lacks that has got only its configuration back. */
static const struct setup_step empty_host_steps[] = {
    {describe_server, local_postgres_start}, {describe_directories, prepare_directories},
    {describe_drop_in, write_drop_in},       {describe_database, local_postgres_create_database},
    {describe_tls, local_tls_install},
};

void steps_describe_empty_host(struct setup *s, struct text *t)
{
    for (size_t i = 0; i < ARRAY_COUNT(empty_host_steps); i++) {
        struct text part = TEXT_INIT;
        empty_host_steps[i].describe(s, &part);
        text_appendf(t, "%s%s", t->len > 0 && part.len > 0 ? "; " : "", text_cstring(&part));
        text_close(&part);
    }
}

bool steps_prepare_empty_host(struct setup *s)
{
    bool good = true;
    for (size_t i = 0; good && i < ARRAY_COUNT(empty_host_steps); i++) {
        struct text needed = TEXT_INIT;
        empty_host_steps[i].describe(s, &needed);
        good = needed.len == 0 || empty_host_steps[i].run(s);
        text_close(&needed);
    }
    return good;
}

bool steps_lack_local_database(struct setup *s)
{
    struct text missing = TEXT_INIT;
    describe_database(s, &missing);
    bool lacks = missing.len > 0 || (uses_local_postgres(s) && !local_postgres_is_running(s));
    text_close(&missing);
    return lacks;
}

/* ---- the schema and the data directory ---- */

static void describe_schema(struct setup *s, struct text *t)
{
    if (is_new(s) && founds_cluster(s) && s->database != DATABASE_NONE) {
        text_appendf(t, "create the schema holdfast in %s",
                     s->database == DATABASE_URL ? s->url : "that database");
    }
}

static void describe_node(struct setup *s, struct text *t)
{
    if (is_new(s)) {
        text_appendf(t, "create node %zu of %s in %s", s->node_id,
                     founds_cluster(s) ? "a new cluster" : "the cluster", s->data_dir);
    }
}

static void claim_directory(const void *question, void *result)
{
    const struct setup *s = question;
    uint8_t cluster_id[CLUSTER_ID_SIZE];
    enum identity_state state;
    (void)umask(077);
    *(bool *)result =
        cluster_id_parse(s->cluster_id, cluster_id) == 0 &&
        identity_claim(s->data_dir, s->node_id, cluster_id, founds_cluster(s), &state) == 0;
}

static bool create_node(struct setup *s)
{
    bool is_claimed = false;
    return checkup_run_as(host_user(s, services[SERVICE_NODE].user), claim_directory, s,
                          &is_claimed, sizeof is_claimed) &&
           is_claimed && state_write(s, PROGRESS_CONFIGURED);
}

/* ---- the cluster ---- */

/* Every host asks only after its own node listens, so the last one sees all. */
static bool others_are_up(const struct setup *s)
{
    bool are_up = true;
    for (size_t i = 0; i < s->hosts_count; i++) {
        if (!host_answers(host_address(s, s->ids[i], SETUP_PORT_NODE).text, NULL)) {
            ctl_say("the node on %s does not respond on port %d yet", s->hosts[i], SETUP_PORT_NODE);
            are_up = false;
        }
    }
    return are_up;
}

static bool join_cluster(const struct setup *s)
{
    char id[24];
    snprintf(id, sizeof id, "%zu", s->node_id);
    if (s->replaced_id != 0) { /* setup --replace has added it */
        return host_must_ctl(s, HOST_WORDS("member", "promote", id));
    }
    return host_must_ctl(s, HOST_WORDS("member", "add", id,
                                       host_address(s, s->node_id, SETUP_PORT_RAFT).text,
                                       host_address(s, s->node_id, SETUP_PORT_NODE).text));
}

/* For a few seconds, a new cluster creates its shards and its first backup. `status` says what remains after the wait. */
static void wait_until_healthy(const struct setup *s)
{
    struct text output = TEXT_INIT;
    for (uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS; clock_monotonic_ms() < deadline_ms;
         clock_sleep_ms(POLL_MS)) {
        text_clear(&output);
        if (host_run_ctl(s, HOST_WORDS("status", "-o", "json"), &output) == 0 &&
            strstr(text_cstring(&output), "\"backup_warning\": null") != NULL) {
            break;
        }
    }
    text_close(&output);
}

static void describe_cluster(struct setup *s, struct text *t)
{
    if (!s->uses_systemd || steps_data_is_lost(s) || s->progress == PROGRESS_RUNNING) {
        return;
    }
    /* On the hosts that were set up before the last one, only the record is behind. */
    if (s->is_dry && !is_new(s) && s->hosts_count > 1 && s->hosts_known == 0 &&
        host_has_leader(s)) {
        return;
    }
    if (s->replaced_id != 0) {
        text_appendf(t, "wait until this node has caught up, and make it a voter");
    } else if (s->hosts_known > 0) {
        text_appendf(t, "add this node to the cluster as a standby");
    } else {
        text_appendf(
            t, "wait until the cluster accepts orders%s",
            s->database == DATABASE_NONE ? ", and declare that it will never have a database" : "");
    }
}

static bool await_cluster(struct setup *s)
{
    bool joins = s->hosts_known > 0;
    if (!units_wait(s, services[SERVICE_NODE].unit,
                    host_address(s, s->node_id, SETUP_PORT_NODE).text, NULL) ||
        !units_wait_for_gateway(s, SERVICE_GATEWAY, "/livez")) {
        return false;
    }
    if (!joins && !others_are_up(s) && !host_has_leader(s)) {
        return true;
    }
    if ((joins && !join_cluster(s)) || !units_wait(s, services[SERVICE_NODE].unit, NULL, NULL) ||
        !units_wait_for_gateway(s, SERVICE_GATEWAY, "/readyz") ||
        !units_wait_for_gateway(s, SERVICE_ADMIN, "/readyz")) {
        return false;
    }
    if (!joins && s->database == DATABASE_NONE &&
        !host_must_ctl(s, HOST_WORDS("cluster", "database", "none", "--yes"))) {
        return false;
    }
    if (!joins || s->replaced_id != 0) {
        wait_until_healthy(s);
    }
    return state_write(s, PROGRESS_RUNNING);
}

static void describe_move(struct setup *s, struct text *t)
{
    if ((s->pending & PENDING_MOVE) != 0 && !steps_data_is_lost(s)) {
        text_appendf(t, "tell the cluster that this node is now at %s", host_name(s, s->node_id));
    }
}

static bool move_node(struct setup *s)
{
    const struct setup_path raft = host_address(s, s->node_id, SETUP_PORT_RAFT);
    const struct setup_path node = host_address(s, s->node_id, SETUP_PORT_NODE);
    char id[24];
    snprintf(id, sizeof id, "%zu", s->node_id);
    if (!s->uses_systemd && (s->awaits_restart || !host_answers(node.text, NULL))) {
        ctl_say("the node has not been started at %s yet", node.text);
        ctl_hint("start or restart holdfastctl serve, and then: holdfastctl setup --dir %s --yes",
                 s->dir);
        return true;
    }
    if (!units_wait(s, services[SERVICE_NODE].unit, NULL, NULL) ||
        !host_must_ctl(s, HOST_WORDS("member", "move", id, raft.text, node.text, "--yes"))) {
        if (!s->uses_systemd) {
            ctl_hint("restart holdfastctl serve, if it still runs with the previous address");
        }
        return false;
    }
    s->pending &= ~(unsigned)PENDING_MOVE;
    return state_write(s, s->progress);
}

/* PostgreSQL comes first: if it cannot be installed, no answer is recorded yet. The certificate precedes the record of a
 * corrected answer, so that the same command repeats both after an interruption. */
const struct setup_step setup_steps[] = {
    {describe_server, local_postgres_start},
    {certificate_describe, certificate_install},
    {change_describe, change_apply},
    {describe_files, write_files},
    {describe_directories, prepare_directories},
    {describe_backup_owner, change_backup_owner},
    {describe_drop_in, write_drop_in},
    {repair_describe, repair_files},
    {describe_database, local_postgres_create_database},
    {describe_tls, local_tls_install},
    {describe_schema, database_create_schema},
    {describe_node, create_node},
    {members_describe, members_update},
    {units_describe_restart, units_restart},
    {units_describe_start, units_start},
    {describe_move, move_node},
    {describe_cluster, await_cluster},
    {certbot_describe, certbot_run},
};
const size_t setup_steps_count = ARRAY_COUNT(setup_steps);
