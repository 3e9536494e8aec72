/* The database during a recovery: whose it is, and its way from the backup to the new cluster. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "tools/ctl/postgres/adopt.h"
#include "tools/ctl/postgres/history_split.h"
#include "tools/ctl/recover/recover.h"

#define WRITERS_SQL "SELECT coalesce(host(client_addr), 'this host')" POSTGRES_FROM_WRITERS

static bool find_servers(struct recovery *r, struct ctl_servers *servers)
{
    if (!ctl_given(&r->session, "postgres-url")) {
        ctl_say("the cluster has a database, but %s does not name it",
                files_path(&r->setup, "ctl.ini").text);
        ctl_hint("add postgres-url there, with the role that owns the schema holdfast");
        return false;
    }
    return servers_given(&r->session, true, servers) == CTL_OK;
}

static PGconn *connect_server(const struct recovery *r, const struct postgres_server *server)
{
    char error[CONNECT_ERROR_SIZE];
    const struct connect_config config = {.url = server->url,
                                          .application_name = "holdfastctl",
                                          .purpose = CONNECT_WRITE,
                                          .timeout_ms = r->session.timeout_ms};
    PGconn *c = connect_database(&config, error);
    if (c == NULL) {
        ctl_say("cannot use the PostgreSQL server '%s': %s", server->name, error);
        ctl_hint("start it, or if it is lost, create its roles and an empty database on a new "
                 "server: see docs/operations/backup-and-restore.md");
    }
    return c;
}

static void refuse_owner(const struct recovery *r, const char *server, const char *owner)
{
    bool is_recovered = strcmp(owner, r->earlier.cluster_id) == 0;
    ctl_say(
        "the database on the server '%s' belongs to cluster %s%s, but the backup is of cluster %s",
        server, owner, is_recovered ? ", which the last recovery has created" : "",
        r->record.from_id);
    if (!is_recovered && r->needs_bundle) {
        ctl_hint("if another host was recovered first: holdfastctl recover " RECOVER_BUNDLE
                 ", with the file from there");
    }
    ctl_hint(
        "%sa backup of cluster %s. Or put that database aside, so that recover builds a new one. "
        "You must then write off the units of orders that only the old one has: "
        "ALTER SCHEMA holdfast RENAME TO holdfast_%.8s",
        is_recovered ? "only if you want to abandon that recovery: " : "", owner, owner);
}

static bool inspect_server(struct recovery *r, PGconn *c, const char *server)
{
    char owner[CTL_CLUSTER_SIZE];
    char value[64];
    servers_read_cluster(c, owner);
    if (strcmp(owner, r->record.cluster_id) == 0) {
        r->has_adopted_server = true;
        return true;
    }
    r->needs_adoption = true;
    if (owner[0] == '\0') {
        r->needs_dump = r->needs_dump || strcmp(server, SERVERS_FIRST_NAME) == 0;
        return true;
    }
    if (postgres_value(c, WRITERS_SQL, NULL, value, sizeof value) > 0) {
        ctl_say("cluster %s is still running: its node on %s is connected to the database", owner,
                value);
        ctl_hint(
            "stop that node permanently. If its host has only just failed, try again in a minute");
        return false;
    }
    if (strcmp(owner, r->record.from_id) != 0) {
        refuse_owner(r, server, owner);
        return false;
    }
    r->has_old_server = true;
    (void)postgres_value(c, "SELECT max(log_index) FROM holdfast.watermark", NULL, value,
                         sizeof value);
    uint64_t index = strtoull(value, NULL, 10);
    r->known_index = index > r->known_index ? index : r->known_index;
    return true;
}

bool recover_database_inspect(struct recovery *r)
{
    struct ctl_servers servers;
    r->needs_dump = r->needs_adoption = r->has_adopted_server = r->has_old_server = false;
    if (!r->has_backup || !r->record.has_database) {
        return true;
    }
    if (r->is_made_by_setup && steps_lack_local_database(&r->setup)) {
        /* A stopped server cannot say what it has. It is inspected again when it runs. */
        r->needs_dump = !host_has_package("postgresql") || local_postgres_is_running(&r->setup);
        r->needs_adoption = true;
        return true;
    }
    if (!find_servers(r, &servers)) {
        return false;
    }
    bool good = true;
    for (size_t i = 0; good && i < servers.known.count; i++) {
        PGconn *c = connect_server(r, &servers.known.items[i]);
        good = c != NULL && inspect_server(r, c, servers.known.items[i].name);
        PQfinish(c);
    }
    servers_release(&servers);
    return good;
}

/* Connects to the servers that belong to the old cluster. The caller releases them. */
static bool connect_old_servers(struct recovery *r, struct ctl_servers *servers)
{
    if (!find_servers(r, servers)) {
        return false;
    }
    size_t count = servers->known.count;
    servers->known.count = 0;
    for (size_t i = 0; i < count; i++) {
        char owner[CTL_CLUSTER_SIZE];
        PGconn *c = connect_server(r, &servers->known.items[i]);
        if (c == NULL) {
            servers_release(servers);
            return false;
        }
        servers_read_cluster(c, owner);
        if (strcmp(owner, r->record.from_id) == 0) {
            servers->connections[servers->known.count] = c;
            servers->known.items[servers->known.count++] = servers->known.items[i];
        } else {
            PQfinish(c);
        }
    }
    return true;
}

/* A database that a step starts or fills is compared by that step, which fails. The next run then comes here. */
bool recover_database_compare(struct recovery *r)
{
    struct ctl_servers servers;
    if (!r->has_old_server || r->record.stage != STAGE_NONE) {
        return true;
    }
    if (!connect_old_servers(r, &servers)) {
        return false;
    }
    bool good = histories_choose_state(r, &servers);
    servers_release(&servers);
    return good;
}

static bool record_strays(struct recovery *r)
{
    struct ctl_servers servers;
    if (!connect_old_servers(r, &servers)) {
        return false;
    }
    bool good = histories_record_strays(r->abandoned, &servers);
    servers_release(&servers);
    return good;
}

/* Leaves out the servers that an interrupted run has adopted, and those that were added after the dump and have no shards. */
static bool choose_servers(const struct recovery *r, struct ctl_servers *servers)
{
    size_t kept = 0;
    for (size_t i = 0; i < servers->known.count; i++) {
        char owner[CTL_CLUSTER_SIZE];
        PGconn *c = connect_server(r, &servers->known.items[i]);
        if (c == NULL) {
            return false;
        }
        servers_read_cluster(c, owner);
        PQfinish(c);
        if (strcmp(owner, r->record.cluster_id) == 0 || (i > 0 && owner[0] == '\0')) {
            servers->single = true;
        } else {
            servers->known.items[kept++] = servers->known.items[i];
        }
    }
    servers->known.count = kept;
    return true;
}

static bool adopt(struct recovery *r, bool dry)
{
    struct ctl_servers servers;
    if (!find_servers(r, &servers)) {
        return false;
    }
    bool good =
        choose_servers(r, &servers) &&
        (servers.known.count == 0 ||
         (servers_connect(&r->session, CONNECT_WRITE, SERVERS_HOLD_ROWS, &servers) == CTL_OK &&
          adopt_before_start(&r->session, &servers, r->snapshot, r->record.cluster_id, dry) ==
              CTL_OK));
    servers_release(&servers);
    return good;
}

/* The database cannot take the events of another history, so they are recorded as strays. */
static bool record_other_history(struct recovery *r, const char *snapshot, bool *has_diverged)
{
    struct ctl_servers servers;
    struct history_split split;
    if (!connect_old_servers(r, &servers)) {
        return false;
    }
    bool good = history_split_find_in_file(&r->session, &servers, snapshot, &split) == CTL_OK;
    *has_diverged = good && split.has_diverged;
    good = good && (!*has_diverged || histories_record_strays(snapshot, &servers));
    servers_release(&servers);
    return good;
}

/* Gives the database the backup's changes up to a log index, or all of them if that is 0. */
static bool add_changes_through(struct recovery *r, uint64_t index)
{
    char snapshot[sizeof r->work_dir + 16];
    char option[40];
    snprintf(snapshot, sizeof snapshot, "%s/newest", r->work_dir);
    snprintf(option, sizeof option, "--index=%" PRIu64, index);
    json_t *result = installation_run_ctl(
        index != 0 ? HOST_WORDS("backup", "restore", option, "--", r->folder, snapshot)
                   : HOST_WORDS("backup", "restore", "--", r->folder, snapshot));
    bool has_diverged = false;
    bool good = access(snapshot, F_OK) == 0 && record_other_history(r, snapshot, &has_diverged) &&
                (result != nullptr || has_diverged);
    json_decref(result);
    (void)unlink(snapshot);
    return good;
}

/* Returns whether the log has a gap or is damaged after the chosen state. *last is then the last state before that. */
static bool find_break(const struct recovery *r, struct replay_target *last)
{
    char error[BACKUP_ERROR_SIZE];
    struct backup_folder folder;
    struct replay *replay = nullptr;
    const struct replay_target chosen = {.index = r->record.index, .time_ms = INT64_MAX};
    bool is_broken = false;
    bool is_readable = backup_folder_init(&folder, r->folder, "", error) == 0;
    memcpy(folder.cluster_id, r->header.cluster_id, sizeof folder.cluster_id);
    if (is_readable && backup_folder_refresh(&folder, error) == 0 &&
        replay_to(&folder, chosen, nullptr, &replay, error) == 0) {
        const struct backup_files *snapshots = &folder.files[BACKUP_SNAPSHOT];
        is_broken = replay_run(replay, REPLAY_NEWEST, error) == REPLAY_BROKEN ||
                    snapshots->items[snapshots->count - 1].index > replay_index(replay);
        *last = (struct replay_target){replay_index(replay), replay_time_ms(replay)};
    }
    replay_close(replay);
    backup_folder_close(&folder);
    return is_broken;
}

/* A database that lacks what the backup has after the chosen state could not list those orders, and their units would be sold
 * again. The dump is loaded first, because a later one may no longer have the events that the adoption needs.
 *
 * Damage is a reason to choose an earlier state, so it must not stop the recovery: the backup then ends there. */
static bool add_later_changes(struct recovery *r)
{
    struct replay_target last;
    if (add_changes_through(r, 0)) {
        return true;
    }
    if (!find_break(r, &last) || !add_changes_through(r, last.index)) {
        ctl_say("the database lacks changes that the backup has after the chosen state, so the "
                "list of losses would miss them");
        return false;
    }
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(last.time_ms, time);
    ctl_say("the recovery continues, because the backup's log cannot be read beyond %s (index "
            "%" PRIu64 "). The list of losses has the changes up to there, and later ones only if "
            "the database has survived",
            time, last.index);
    return true;
}

/* The trial of the adoption finds a pruned history while the old data is still in place. */
bool recover_database_restore(struct recovery *r)
{
    char index[40];
    if (r->has_adopted_server) {
        return true;
    }
    snprintf(index, sizeof index, "--index=%" PRIu64, r->record.index);
    json_t *result =
        installation_run_ctl(HOST_WORDS("backup", "restore", index, "--", r->folder, r->snapshot));
    if (result == NULL) {
        return false;
    }
    json_decref(result);
    if ((source_find_target(r) != NULL || r->has_later_changes) && !add_later_changes(r)) {
        return false;
    }
    return (r->abandoned[0] == '\0' || record_strays(r)) && adopt(r, true);
}

bool recover_database_adopt(struct recovery *r)
{
    return adopt(r, false);
}
