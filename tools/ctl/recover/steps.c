/* The steps of a recovery, in their order. Each looks at the host to see whether it is done.
 *
 * The database is adopted before the node starts. That keeps the old cluster out of it from then on, and leaves the other
 * hosts nothing to do but to restore their nodes. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/start/data_dir.h"
#include "server/start/restore.h"
#include "tools/ctl/backup/checkout_dumps.h"
#include "tools/ctl/recover/recover.h"

static bool is_before_start(struct setup *s)
{
    return recovery_of(s)->record.stage < STAGE_STARTED;
}

static bool lacks_node(struct setup *s)
{
    const struct recovery *r = recovery_of(s);
    return !installation_has_data_of(r, r->record.cluster_id);
}

/* ---- the host and the decisions ---- */

static void describe_host(struct setup *s, struct text *t)
{
    if (is_before_start(s) && recovery_of(s)->is_made_by_setup) {
        steps_describe_empty_host(s, t);
    }
}

static bool prepare_host(struct setup *s)
{
    if (steps_prepare_empty_host(s)) {
        return recover_database_inspect(recovery_of(s));
    }
    if (host_has_package("postgresql") && steps_lack_local_database(s) &&
        !local_postgres_is_running(s)) {
        ctl_hint("if PostgreSQL has lost its files: pg_dropcluster VERSION main, which deletes "
                 "what is left of them. recover then creates a new server");
    }
    return false;
}

static void describe_beginning(struct setup *s, struct text *t)
{
    const struct recover_record *record = &recovery_of(s)->record;
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(record->time_ms, time);
    if (record->stage == STAGE_NONE) {
        text_appendf(t, "%s from the state of %s (log index %" PRIu64 ")",
                     recovery_of(s)->has_backup ? "begin a new cluster"
                                                : "join the cluster that was restored",
                     time, record->index);
    }
}

/* A PostgreSQL that the first step has started may know of a higher index. */
static bool begin(struct setup *s)
{
    struct recovery *r = recovery_of(s);
    return source_choose_first_index(r) && recover_record_write(r, STAGE_BEGUN);
}

/* ---- the old services ---- */

static void list_units(struct setup *s, struct words *units)
{
    for (enum service_kind kind = 0; s->uses_systemd && kind < SERVICES; kind++) {
        if (files_exist(s, services[kind].file)) {
            units_list(kind, units);
        }
    }
}

/* Also those that are not active, because systemd may be about to restart them. */
static void describe_stop(struct setup *s, struct text *t)
{
    if (s->uses_systemd && is_before_start(s)) {
        text_appendf(t,
                     "stop this host's services, and disable holdfastd until the node is restored");
    }
}

/* Otherwise a reboot would let the old cluster sell again. */
static bool stop_services(struct setup *s)
{
    struct words units = {0};
    bool good = host_must(HOST_WORDS("systemctl", "disable", services[SERVICE_NODE].unit));
    list_units(s, &units);
    for (size_t i = units.count; good && i-- > 0;) {
        good = host_must(HOST_WORDS("systemctl", "stop", units.items[i]));
    }
    words_close(&units);
    return good;
}

/* ---- the database ---- */

static void describe_database(struct setup *s, struct text *t)
{
    const struct recovery *r = recovery_of(s);
    if (r->needs_adoption && !r->has_adopted_server) {
        text_appendf(t, r->needs_dump ? "fill the empty database from the backup"
                                      : "add to the database whatever it lacks of the backup");
    }
}

static bool restore_database(struct setup *s)
{
    return recover_database_restore(recovery_of(s));
}

static void describe_adoption(struct setup *s, struct text *t)
{
    if (recovery_of(s)->needs_adoption) {
        text_appendf(t, "give the database to the new cluster, and set later rows aside. This "
                        "cannot be undone");
    }
}

static bool adopt_database(struct setup *s)
{
    return recover_database_adopt(recovery_of(s));
}

static void describe_checkout(struct setup *s, struct text *t)
{
    const struct recover_checkout *checkout = &recovery_of(s)->checkout;
    if (checkout->state == CHECKOUT_LOST) {
        text_appendf(t, "restore the checkout service's database from ");
        recover_checkout_describe_dump((int64_t)checkout->dump.index, t);
        text_appendf(t, ", unless it has survived");
    }
}

/* The backup continues in the folder of the checkout service's dumps, which root may have copied here. */
static bool prepare_backup_directory(const struct setup *s)
{
    char path[sizeof s->backup_dir + sizeof CHECKOUT_DUMPS_FOLDER];
    if (!files_exist(s, services[SERVICE_BACKUP].file)) {
        return true;
    }
    snprintf(path, sizeof path, "%s/" CHECKOUT_DUMPS_FOLDER, s->backup_dir);
    const struct passwd *user = host_user(s, services[SERVICE_BACKUP].user);
    if (user != NULL && lchown(path, user->pw_uid, user->pw_gid) != 0 && errno != ENOENT) {
        ctl_say("cannot change the owner of %s: %s", path, strerror(errno));
        return false;
    }
    return host_prepare_directory(s, s->backup_dir, services[SERVICE_BACKUP].user, 0700);
}

static bool restore_checkout(struct setup *s)
{
    return prepare_backup_directory(s) && recover_checkout_restore(recovery_of(s));
}

/* ---- the node ---- */

static void describe_node(struct setup *s, struct text *t)
{
    if (!lacks_node(s)) {
        return;
    }
    if (access(s->data_dir, F_OK) == 0 && !data_dir_is_blank(s->data_dir)) {
        text_appendf(t, "move the old data aside, and ");
    }
    if (recovery_of(s)->joins_empty) {
        text_appendf(t, "let node %zu copy the data from the cluster, which is already selling",
                     s->node_id);
    } else {
        text_appendf(t, "restore node %zu in %s", s->node_id, s->data_dir);
    }
}

static bool move_old_data(const struct setup *s)
{
    char moved_to[PATH_MAX + 64];
    enum data_dir_result result =
        data_dir_move_aside(s->data_dir, clock_wall_ms(), moved_to, sizeof moved_to);
    if (result == DATA_DIR_OK) {
        ctl_say("the old data is now in %s", moved_to);
    } else if (result == DATA_DIR_IN_USE) {
        ctl_say("a node is still running in %s", s->data_dir);
    }
    return result == DATA_DIR_OK || result == DATA_DIR_NONE;
}

/* The node may have been a member before, so it must catch up before it votes. */
static bool create_empty_node(const struct recovery *r)
{
    uint8_t cluster_id[CLUSTER_ID_SIZE];
    CHECK(cluster_id_parse(r->record.cluster_id, cluster_id) == 0);
    return identity_set(r->setup.data_dir, r->setup.node_id, cluster_id, IDENTITY_REFILLING) == 0;
}

static bool restore_node(struct setup *s)
{
    const struct recovery *r = recovery_of(s);
    char list[RECOVER_MEMBERS_SIZE];
    struct words members = {0};
    if (!move_old_data(s) ||
        !host_prepare_directory(s, s->data_dir, services[SERVICE_NODE].user, 0700)) {
        return false;
    }
    if (r->joins_empty) {
        return create_empty_node(r);
    }
    memcpy(list, r->record.members, sizeof list);
    for (char *rest = list, *member; (member = strsep(&rest, ",")) != NULL;) {
        words_add(&members, member);
    }
    const struct restore_config config = {.snapshot = r->snapshot,
                                          .data_dir = s->data_dir,
                                          .cluster_id = r->record.cluster_id,
                                          .id = s->node_id,
                                          .members = (const char *const *)members.items,
                                          .members_count = members.count,
                                          .first_index = r->record.first_index};
    struct restore_report report;
    char error[SNAPSHOT_ERROR_SIZE];
    bool good = restore_run(&config, &report, error) == RESTORE_OK;
    if (!good) {
        ctl_say("%s", error);
    }
    words_close(&members);
    return good;
}

static void describe_bundle(struct setup *s, struct text *t)
{
    if (recovery_of(s)->needs_bundle) {
        text_appendf(t, "write " RECOVER_BUNDLE " for the other hosts");
    }
}

static bool write_bundle(struct setup *s)
{
    return recover_bundle_write(recovery_of(s));
}

/* ---- the new cluster ---- */

static void describe_start(struct setup *s, struct text *t)
{
    if (is_before_start(s)) {
        text_appendf(t, "write the new cluster ID to node.ini%s",
                     s->uses_systemd ? ", and start the services" : "");
    } else {
        units_describe_start(s, t);
    }
}

static bool start(struct setup *s)
{
    struct recovery *r = recovery_of(s);
    return settings_replace(s, services[SERVICE_NODE].file, "cluster-id", r->record.cluster_id) &&
           prepare_backup_directory(s) && recover_record_write(r, STAGE_STARTED) &&
           (!s->uses_systemd || units_start(s));
}

static void describe_settling(struct setup *s, struct text *t)
{
    if (recovery_of(s)->joins_empty) {
        text_appendf(t, "look for the cluster's leader");
        return;
    }
    text_appendf(t, "%s the losses, and stay on hold",
                 strchr(recovery_of(s)->record.members, ',') != NULL
                     ? "if most hosts are recovered, settle"
                     : "settle");
}

static bool settle(struct setup *s)
{
    return settle_run(recovery_of(s));
}

const struct setup_step recover_steps[] = {
    {describe_host, prepare_host},   {describe_beginning, begin},
    {describe_stop, stop_services},  {describe_database, restore_database},
    {describe_node, restore_node},   {describe_adoption, adopt_database},
    {describe_bundle, write_bundle}, {describe_checkout, restore_checkout},
    {describe_start, start},         {describe_settling, settle},
};
const size_t recover_steps_count = ARRAY_COUNT(recover_steps);
