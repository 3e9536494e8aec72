/* The steps that change a host, in their order. Each looks at the host to see whether it is done.
 *
 * A cluster is founded exactly once, because the permission to found it is written into a new data directory, and the record
 * then says that this directory exists (docs/internals/adr/0073-setup.md). */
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

#define WAIT_MS     120000 /* for a service */
#define POLL_MS     200
#define DROP_IN_DIR "/etc/systemd/system/holdfast-backup.service.d"
#define DROP_IN     DROP_IN_DIR "/setup.conf"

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
    if (uses_local_postgres(s) && !local_postgres_is_running(s)) {
        text_appendf(t, "%s",
                     host_has_package("postgresql")
                         ? "start this host's PostgreSQL"
                         : "install Debian's package postgresql, and start it");
    }
}

static void describe_database(struct setup *s, struct text *t)
{
    if (uses_local_postgres(s) && !local_postgres_has_database(s)) {
        text_appendf(t, "create the role and the database holdfast in PostgreSQL");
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
    return state_write(s, PROGRESS_ANSWERED) && files_write_missing(s);
}

struct directory {
    const char *path, *user; /* a NULL user: root */
    mode_t mode;
};

static bool needs_drop_in(const struct setup *s)
{
    return s->uses_systemd && config_runs(s, SERVICE_BACKUP) &&
           strcmp(s->backup_dir, SERVICES_BACKUP_DIR) != 0;
}

static void append_drop_in(const struct setup *s, struct text *t)
{
    text_appendf(t,
                 "# holdfastctl setup keeps this file in line with DIRECTORY in backup.conf.\n"
                 "[Unit]\nRequiresMountsFor=%s\n\n[Service]\nReadWritePaths=-%s\n",
                 s->backup_dir, s->backup_dir);
}

static bool lacks_drop_in(const struct setup *s)
{
    char actual[4 * SETUP_PATH_SIZE];
    struct text expected = TEXT_INIT;
    append_drop_in(s, &expected);
    bool lacks = needs_drop_in(s) && (file_read(DROP_IN, actual, sizeof actual) < 0 ||
                                      strcmp(actual, text_cstring(&expected)) != 0);
    text_close(&expected);
    return lacks;
}

static size_t list_directories(const struct setup *s, struct directory list[static 4])
{
    size_t count = 0;
    list[count++] = (struct directory){s->data_dir, services[SERVICE_NODE].user, 0700};
    if (config_runs(s, SERVICE_BACKUP)) {
        list[count++] = (struct directory){s->backup_dir, services[SERVICE_BACKUP].user, 0700};
    }
    if (config_redirects(s)) {
        list[count++] = (struct directory){SETUP_ACME_DIR, NULL, 0755};
    }
    if (needs_drop_in(s)) {
        list[count++] = (struct directory){DROP_IN_DIR, NULL, 0755};
    }
    return count;
}

static bool is_prepared(const struct setup *s, const struct directory *d)
{
    const struct passwd *user = host_user(s, d->user);
    struct stat status;
    return stat(d->path, &status) == 0 && (user == NULL || status.st_uid == user->pw_uid);
}

static void describe_directories(struct setup *s, struct text *t)
{
    struct directory list[4];
    for (size_t i = 0, count = list_directories(s, list); i < count; i++) {
        if (!is_prepared(s, &list[i]) && strcmp(list[i].path, DROP_IN_DIR) != 0) {
            text_appendf(t, "%s%s", t->len == 0 ? "prepare " : ", ", list[i].path);
        }
    }
    if (lacks_drop_in(s)) {
        text_appendf(t, "%s" DROP_IN, t->len == 0 ? "prepare " : ", ");
    }
}

static bool prepare_directory(const struct setup *s, const struct directory *d)
{
    if (!host_make_directory(d->path, d->mode)) {
        return false;
    }
    const struct passwd *user = host_user(s, d->user);
    if (user != NULL &&
        (chmod(d->path, d->mode) != 0 || chown(d->path, user->pw_uid, user->pw_gid) != 0)) {
        ctl_say("cannot change the owner of %s to %s: %s", d->path, d->user, strerror(errno));
        return false;
    }
    return true;
}

static bool write_drop_in(const struct setup *s)
{
    struct text t = TEXT_INIT;
    append_drop_in(s, &t);
    bool good = files_write(DROP_IN, text_cstring(&t), 0644) &&
                host_must(HOST_WORDS("systemctl", "daemon-reload"));
    text_close(&t);
    return good;
}

static bool prepare_directories(struct setup *s)
{
    struct directory list[4];
    for (size_t i = 0, count = list_directories(s, list); i < count; i++) {
        if (!is_prepared(s, &list[i]) && !prepare_directory(s, &list[i])) {
            return false;
        }
    }
    return !lacks_drop_in(s) || write_drop_in(s);
}

/* ---- the schema and the data directory ---- */

/* Without the schema, a cluster would begin in the oldest data format. */
static void describe_schema(struct setup *s, struct text *t)
{
    if (is_new(s) && founds_cluster(s) && s->database != DATABASE_NONE) {
        text_appendf(t, "create the schema holdfast in %s",
                     s->database == DATABASE_URL ? s->url : "that database");
    }
}

static bool create_schema(struct setup *s)
{
    struct text url = TEXT_INIT;
    config_append_url(s, "pgpass", &url);
    bool good = host_must_ctl(s, HOST_WORDS("migrate", "up", "--postgres-url", text_cstring(&url)));
    text_close(&url);
    return good;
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

/* ---- services ---- */

static bool can_start(const struct setup *s)
{
    return s->uses_systemd && !steps_data_is_lost(s);
}

static bool has_service(const struct setup *s, enum service_kind kind)
{
    return is_new(s) ? config_runs(s, kind) : files_exist(s, services[kind].file);
}

static bool is_unit(const char *state, const char *unit)
{
    struct text output = TEXT_INIT;
    int status = host_run(HOST_WORDS("systemctl", state, "--quiet", unit), &output);
    text_close(&output);
    return status == 0;
}

static bool needs_start(const struct setup *s, enum service_kind kind)
{
    const char *unit = services[kind].unit;
    return has_service(s, kind) && !(is_unit("is-enabled", unit) && is_unit("is-active", unit));
}

static void describe_services(struct setup *s, struct text *t)
{
    for (enum service_kind kind = 0; can_start(s) && kind < SERVICES; kind++) {
        if (needs_start(s, kind)) {
            text_appendf(t, "%s%s", t->len == 0 ? "enable and start " : ", ", services[kind].unit);
        }
    }
}

static bool start_services(struct setup *s)
{
    bool good = host_must(HOST_WORDS("systemctl", "daemon-reload"));
    for (enum service_kind kind = 0; good && kind < SERVICES; kind++) {
        good = !needs_start(s, kind) ||
               host_must(HOST_WORDS("systemctl", "enable", "--now", services[kind].unit));
    }
    return good;
}

static bool cluster_has_leader(const struct setup *s)
{
    struct text output = TEXT_INIT;
    int status = host_run_ctl(s, HOST_WORDS("cluster", "database", "--timeout", "2s"), &output);
    text_close(&output);
    return status == 0;
}

/* Waits until a service answers at the address, or with a NULL address until the cluster has a leader. */
static bool wait_for(const struct setup *s, enum service_kind kind, const char *address,
                     const char *path)
{
    const char *unit = services[kind].unit;
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    while (!(address != NULL ? host_answers(address, path) : cluster_has_leader(s))) {
        if (clock_monotonic_ms() >= deadline_ms || is_unit("is-failed", unit)) {
            ctl_say("%s did not become ready. Its log ends with:", unit);
            (void)host_run(
                HOST_WORDS("journalctl", "--no-pager", "-o", "cat", "-n", "10", "-u", unit), NULL);
            ctl_hint("holdfastctl check");
            return false;
        }
        clock_sleep_ms(POLL_MS);
    }
    return true;
}

/* A listener that the administrator has moved is left to `check`. */
static bool wait_for_gateway(const struct setup *s, enum service_kind kind, const char *path)
{
    bool is_public = kind == SERVICE_GATEWAY;
    const char *address = is_public ? SETUP_GATEWAY_MONITORING : SETUP_ADMIN_API;
    char configured[ADDRESS_HOST_SIZE + 8];
    return !files_read_option(s, services[kind].file, is_public ? "listen-admin" : "listen",
                              configured, sizeof configured) ||
           strcmp(configured, address) != 0 || wait_for(s, kind, address, path);
}

static struct setup_path host_address(const struct setup *s, size_t node_id, int port)
{
    struct setup_path address;
    snprintf(address.text, sizeof address.text, "%s:%d", s->hosts[node_id - 1], port);
    return address;
}

/* Every host asks only after its own node listens, so the last one sees all. */
static bool others_are_up(const struct setup *s)
{
    bool are_up = true;
    for (size_t id = 1; id <= s->hosts_count; id++) {
        if (!host_answers(host_address(s, id, SETUP_PORT_NODE).text, NULL)) {
            ctl_say("the node on %s does not respond on port %d yet", s->hosts[id - 1],
                    SETUP_PORT_NODE);
            are_up = false;
        }
    }
    return are_up;
}

static bool join_cluster(const struct setup *s)
{
    char id[24];
    snprintf(id, sizeof id, "%zu", s->node_id);
    return host_must_ctl(s, HOST_WORDS("member", "add", id,
                                       host_address(s, s->node_id, SETUP_PORT_RAFT).text,
                                       host_address(s, s->node_id, SETUP_PORT_NODE).text));
}

/* For a few seconds, a new cluster creates its shards and its first backup. `status` says what remains after the wait. */
static void wait_until_healthy(const struct setup *s)
{
    struct text output = TEXT_INIT;
    for (uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS / 2;
         clock_monotonic_ms() < deadline_ms; clock_sleep_ms(POLL_MS)) {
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
    if (!can_start(s) || s->progress == PROGRESS_RUNNING) {
        return;
    }
    if (s->hosts_known > 0) {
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
    if (!wait_for(s, SERVICE_NODE, host_address(s, s->node_id, SETUP_PORT_NODE).text, NULL) ||
        !wait_for_gateway(s, SERVICE_GATEWAY, "/livez")) {
        return false;
    }
    if (!joins && !others_are_up(s) && !cluster_has_leader(s)) {
        return true;
    }
    if ((joins && !join_cluster(s)) || !wait_for(s, SERVICE_NODE, NULL, NULL) ||
        !wait_for_gateway(s, SERVICE_GATEWAY, "/readyz") ||
        !wait_for_gateway(s, SERVICE_ADMIN, "/readyz")) {
        return false;
    }
    if (!joins && s->database == DATABASE_NONE &&
        !host_must_ctl(s, HOST_WORDS("cluster", "database", "none", "--yes"))) {
        return false;
    }
    if (!joins) {
        wait_until_healthy(s);
    }
    return state_write(s, PROGRESS_RUNNING);
}

static void describe_certificate(struct setup *s, struct text *t)
{
    if (steps_data_is_lost(s) || !certificate_is_pending(s)) {
        return;
    }
    if (s->certificate == CERTIFICATE_SELF_SIGNED) {
        text_appendf(t, "keep the self-signed certificate");
    } else if (s->certificate == CERTIFICATE_FILE) {
        text_appendf(t, "replace the self-signed certificate with %s", s->chain_file);
    } else {
        text_appendf(t, "%sget a certificate for %s, and accept Let's Encrypt's terms of service",
                     host_has_package("certbot") ? "" : "install Debian's package certbot, ",
                     s->domain);
    }
}

/* PostgreSQL comes first: if it cannot be installed, no answer is fixed yet. */
/* Only on request, because an administrator may have put a gateway/ credential back. */
static bool needs_shop_credential(struct setup *s)
{
    const char *name = "gateway.credential";
    bool is_asked = s->has_shop_system && ctl_given(s->ctl, "shop-system");
    const char *content = is_asked && files_exist(s, name) ? files_content(s, name) : NULL;
    return content != NULL && credential_kind_of(content) == CREDENTIAL_GATEWAY;
}

static void describe_shop_system(struct setup *s, struct text *t)
{
    if (needs_shop_credential(s)) {
        text_appendf(t, "replace the gateway's credential with shop/host-%zu%s", s->node_id,
                     s->uses_systemd ? ", and reload the gateway" : "");
    } else if (s->has_new_shop_system) {
        text_appendf(t, "keep the gateway's credential, and record the answer");
    }
}

/* The record comes last, so that a setup that was interrupted before the reload repeats it. */
static bool enable_shop_system(struct setup *s)
{
    if (needs_shop_credential(s) && !files_renew_credential(s, "gateway.credential")) {
        return false;
    }
    if (!s->uses_systemd) {
        ctl_say("if holdfastctl serve is running, send it SIGHUP");
    } else if (!host_must(HOST_WORDS("systemctl", "try-reload-or-restart",
                                     services[SERVICE_GATEWAY].unit))) {
        return false;
    }
    return state_write(s, s->progress);
}

const struct setup_step setup_steps[] = {
    {describe_server, local_postgres_start},
    {describe_files, write_files},
    {describe_directories, prepare_directories},
    {describe_database, local_postgres_create_database},
    {describe_schema, create_schema},
    {describe_node, create_node},
    {describe_services, start_services},
    {describe_cluster, await_cluster},
    {describe_shop_system, enable_shop_system},
    {describe_certificate, certificate_install},
};
const size_t setup_steps_count = ARRAY_COUNT(setup_steps);
