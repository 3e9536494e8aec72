/* holdfastctl setup: the plan, the confirmation and the summary. See setup.h. */
#include "tools/ctl/setup/setup.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"

/* ---- before the plan ---- */

/* Whether --hosts begins with these members, in their order. */
static bool begins_with(const struct setup *s, const struct setup_members *members)
{
    bool begins = s->hosts_count >= members->count;
    for (size_t i = 0; begins && i < members->count; i++) {
        begins = strcmp(s->hosts[i], members->items[i].host) == 0;
    }
    return begins;
}

/* The record has the hosts as they were when this one was set up, and node.ini has those that came later. */
static bool is_growing(const struct setup *s, const struct setup_members *members)
{
    if (s->progress < PROGRESS_CONFIGURED || !answers_is_changed(s, "hosts")) {
        return false;
    }
    const char *before = answers_get(s->before, "hosts"), *now = answers_get(s, "hosts");
    bool extends_record = strncmp(now, before, strlen(before)) == 0 && now[strlen(before)] == ',';
    if (members->count <= 1) {
        return extends_record;
    }
    return begins_with(s, members) && (s->hosts_count > members->count || extends_record);
}

/* Writing bundles does not change this host, so the new hosts would get other answers than it has. */
static enum ctl_exit begin_growing(struct setup *s, const struct setup_members *members)
{
    const char *name;
    json_t *value;
    json_object_foreach(s->answers, name, value)
    {
        if (strcmp(name, "hosts") != 0 && answers_is_changed(s, name)) {
            return ctl_usage(s->ctl, "first change --%s, and then add the hosts", name);
        }
    }
    s->replaced_id = 0;
    if (members->count <= 1 || members->count == s->hosts_count) {
        s->hosts_known = s->before->hosts_count;
        for (size_t i = s->hosts_known; i < members->count; i++) {
            s->ids[i] = members->items[i].id;
        }
        return CTL_OK;
    }
    struct text added = TEXT_INIT;
    for (size_t i = members->count; i < s->hosts_count; i++) {
        text_appendf(&added, "%s,", s->hosts[i]);
    }
    bool good = bundles_adopt_members(s, members, text_cstring(&added));
    text_close(&added);
    return good ? CTL_OK : CTL_FAILURE;
}

/* Another user's record would lead setup to that user's secrets, and that user's services could not read new files. */
static bool check_record_owner(const struct setup *s)
{
    const struct setup_path path = files_path(s, SETUP_RECORD);
    struct stat status;
    if (lstat(path.text, &status) == 0 && status.st_uid != geteuid() && status.st_uid != 0) {
        ctl_say("%s belongs to the user with the ID %u", path.text, (unsigned)status.st_uid);
        ctl_hint("%s", s->uses_systemd ? "if you trust its content, give it to root with chown"
                                       : "run setup as that user, or choose another --dir");
        return false;
    }
    return true;
}

/* Until `recover` has started the new node, starting the services could let the old cluster sell again. */
static bool check_no_recovery(const struct setup *s)
{
    struct text ignored = TEXT_INIT;
    json_t *record = ctl_read_json(files_path(s, SETUP_RECOVERY_RECORD).text, &ignored);
    const char *stage = json_string_value(json_object_get(record, "stage"));
    bool is_interrupted = stage != NULL && strcmp(stage, SETUP_RECOVERY_BEGUN) == 0;
    if (is_interrupted) {
        ctl_say("a recovery of this host was interrupted");
        ctl_hint("repeat holdfastctl recover. To give it up, move %s away",
                 files_path(s, SETUP_RECOVERY_RECORD).text);
    }
    json_decref(record);
    text_close(&ignored);
    return !is_interrupted;
}

/* The files name each other by absolute paths. A repair would create the old directory again, and report the data as lost. */
static bool check_not_moved(const struct setup *s)
{
    char key[SETUP_PATH_SIZE];
    if (s->progress < PROGRESS_CONFIGURED || !files_exist(s, "data") ||
        !files_read_option(s, "node.ini", "root-key-file", key, sizeof key)) {
        return true;
    }
    const char *previous = dirname(key);
    if (!files_exist(s, "root.key") || access(previous, F_OK) == 0 ||
        access(s->data_dir, F_OK) == 0) {
        return true;
    }
    ctl_say("the configuration in %s refers to %s, which does not exist: nothing was changed",
            s->dir, previous);
    ctl_hint("if you have moved the directory, move it back");
    return false;
}

/* Finds the answers. *writes_bundles: they name hosts that this host cannot set up itself. */
static enum ctl_exit find_answers(struct setup *s, bool *writes_bundles)
{
    const char *bundle = ctl_text(s->ctl, "BUNDLE");
    machine_measure(s->data_dir, &s->machine);
    if (!check_record_owner(s) || !check_no_recovery(s) || !state_read(s) || !check_not_moved(s) ||
        (bundle != NULL && !bundle_read(s, bundle))) {
        return CTL_FAILURE;
    }
    if (ctl_given(s->ctl, "replace") && (s->progress < PROGRESS_CONFIGURED || bundle != NULL)) {
        return ctl_usage(s->ctl, "run --replace on a host that is already in the cluster. It "
                                 "writes the bundle for the new host");
    }
    if (s->progress == PROGRESS_NONE && bundle == NULL) {
        state_make_cluster_id(s->cluster_id);
        s->node_id = 1;
        for (size_t i = 0; i < SETUP_HOSTS_MAX; i++) {
            s->ids[i] = i + 1;
        }
        enum ctl_exit rv = answers_collect(s);
        *writes_bundles = s->hosts_count > 1;
        return rv;
    }
    if (s->progress == PROGRESS_ANSWERED && s->hosts_count > 1 && bundle == NULL) {
        ctl_say("the setup of this host was interrupted, and needs its bundle to continue");
        ctl_hint("holdfastctl setup host-%zu.bundle", s->node_id);
        return CTL_FAILURE;
    }
    enum ctl_exit rv = answers_reconcile(s);
    struct setup_members members;
    members_read_configured(s, &members);
    *writes_bundles = rv == CTL_OK && is_growing(s, &members);
    return *writes_bundles ? begin_growing(s, &members) : rv;
}

static bool create_directory(const struct setup *s)
{
    if (!host_make_directory(s->dir, 0755) || !host_lock_directory(s)) {
        return false;
    }
    if (files_exist(s, SETUP_RECORD)) {
        ctl_say("another setup has created %s in the meantime: nothing was changed", s->dir);
        return false;
    }
    return true;
}

/* ---- the end ---- */

static bool run_check(const struct setup *s)
{
    fprintf(stderr, "\nholdfastctl check\n");
    return host_run_ctl(s, HOST_WORDS("check"), NULL) == 0;
}

static json_t *path_or_null(const struct setup *s, const char *name)
{
    return files_exist(s, name) ? json_string(files_path(s, name).text) : json_null();
}

static void print_addresses(const struct setup *s)
{
    const char *domain = answers_get(s, "domain");
    int size = (int)(s->port == 443 ? (size_t)(strrchr(domain, ':') - domain) : strlen(domain));
    ctl_print(
        s->ctl,
        "url=URL, dashboard_url=DASHBOARD, admin_key_file=KEY FOR THE DASHBOARD, "
        "backend_key_file=KEY FOR YOUR BACK END, user_token_secret_file=SECRET FOR USER TOKENS, "
        "payment_secret_file=SECRET FOR PAYMENT EVENTS, config_dir=CONFIGURATION, "
        "backup_dir=BACKUP, shop_system_key_file=KEY FOR A SHOP SYSTEM",
        json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:o, s:s, s:I, s:o}", "url",
                  json_sprintf("https://%.*s", size, domain), "dashboard_url",
                  json_sprintf("http://%s/dashboard", s->listen_admin), "admin_key_file",
                  path_or_null(s, "admin.key"), "backend_key_file", path_or_null(s, "shop.key"),
                  "user_token_secret_file", path_or_null(s, "user.secret"), "payment_secret_file",
                  path_or_null(s, "payment.secret"), "config_dir", s->dir, "backup_dir",
                  ctl_text_or_null(config_runs(s, SERVICE_BACKUP) ? s->backup_dir : NULL),
                  "cluster_id", s->cluster_id, "node_id", (json_int_t)s->node_id,
                  "shop_system_key_file", path_or_null(s, SETUP_SHOP_KEY)));
    (void)fflush(stdout);
}

static void explain_serving(const struct setup *s)
{
    fprintf(stderr, "\nTo start the services: holdfastctl serve %s\n", s->dir);
    if (strcmp(s->dir, SERVICES_CONFIG_DIR) != 0) {
        fprintf(stderr, "For other commands: export HOLDFAST_CONTEXT=%s\n",
                files_path(s, "ctl.ini").text);
    }
    if (s->replaced_id != 0) {
        fprintf(stderr, "Then let this node vote: holdfastctl member promote %zu\n", s->node_id);
    } else if (s->hosts_known > 0) {
        fprintf(stderr, "Then add this node to the cluster: see docs/operations/cluster.md\n");
    } else if (s->database == DATABASE_NONE) {
        fprintf(stderr, "Before the first sale: holdfastctl cluster database none --yes\n");
    }
    if (s->hosts_count == 1 && checkup_locate_host(s->hosts[0]) == ENOENT) {
        fprintf(stderr,
                "\nThe name %s does not resolve here. The shop works only if it resolves where the "
                "services run.\nOtherwise, first run: holdfastctl setup --dir %s --hosts localhost "
                "--yes\n",
                s->hosts[0], s->dir);
    }
}

static void explain_cluster(const struct setup *s, enum setup_progress before)
{
    if (s->progress < PROGRESS_RUNNING) {
        fprintf(
            stderr,
            "\nThe cluster starts when all hosts are set up and can reach each other on ports %d "
            "and %d.\nIf this was the last host, open those ports and run setup here again.\n",
            SETUP_PORT_RAFT, SETUP_PORT_NODE);
    } else if (s->hosts_known > 0 && s->replaced_id == 0 && before < PROGRESS_RUNNING) {
        fprintf(stderr, "\nThis node does not vote yet. When all new hosts are set up, run:\n");
        for (size_t i = s->hosts_known; i < s->hosts_count; i++) {
            fprintf(stderr, "  holdfastctl member promote %zu\n", s->ids[i]);
        }
    }
}

static void print_summary(const struct setup *s, enum setup_progress before)
{
    fprintf(stderr, "\n");
    print_addresses(s);
    fprintf(stderr, "\nKeep copies of the following outside this host. Without them, losing the "
                    "host means losing the shop:\n");
    fprintf(stderr,
            "  - the keys and the configuration: holdfastctl config export host-%zu.config%s%s\n",
            s->node_id, strcmp(s->dir, SERVICES_CONFIG_DIR) != 0 ? " --config-dir " : "",
            strcmp(s->dir, SERVICES_CONFIG_DIR) != 0 ? s->dir : "");
    if (config_runs(s, SERVICE_BACKUP)) {
        fprintf(stderr, "  - a continually updated copy of %s\n", s->backup_dir);
    }
    if (certificate_inspect(s).origin == ORIGIN_SELF_SIGNED) {
        fprintf(stderr,
                "\nThe certificate is self-signed, so browsers warn about it, and curl needs "
                "--cacert %s.\nTo replace it, run setup again with --certificate FILE%s.\n",
                files_path(s, SETUP_SELF_SIGNED).text,
                s->uses_systemd && s->hosts_count == 1 ? " or --certificate certbot" : "");
    }
    if (s->has_shop_system && !files_exist(s, SETUP_SHOP_KEY)) {
        fprintf(stderr, "\nTo create a key for the shop system: holdfastctl key add NAME shop\n");
    }
    if (s->uses_systemd) {
        explain_cluster(s, before);
    } else {
        explain_serving(s);
    }
}

static void name_other_hosts(const struct setup *s)
{
    struct setup_members members;
    struct text hosts = TEXT_INIT;
    members_read_configured(s, &members);
    for (size_t i = 0; i < members.count; i++) {
        if (members.items[i].id != s->node_id) {
            text_appendf(&hosts, "%s%s", hosts.len > 0 ? ", " : "", members.items[i].host);
        }
    }
    if (hosts.len > 0) {
        fprintf(stderr, "\nOnly this host was changed. Make the same change on: %s\n",
                text_cstring(&hosts));
    }
    text_close(&hosts);
}

static enum ctl_exit refuse_lost_data(const struct setup *s)
{
    ctl_say("this host was set up before, but its data in %s is missing. setup did not start any "
            "service, because an empty cluster would sell the same stock again",
            s->data_dir);
    ctl_hint("mount the disk if it still exists. If other nodes have the data, start this node, "
             "which then copies it from them. Otherwise run holdfastctl recover with the backup "
             "directory: see "
             "docs/operations/backup-and-restore.md");
    return CTL_FAILURE;
}

static enum ctl_exit set_up_host(struct setup *s, bool has_directory)
{
    if (!preflight_host(s)) {
        ctl_say("nothing was changed");
        return CTL_FAILURE;
    }
    (void)unsetenv("PGPASSWORD"); /* from here on, the password files must work */
    enum setup_progress before = s->progress;
    bool is_correction = before >= PROGRESS_CONFIGURED &&
                         (answers_is_changed(s, NULL) || certificate_is_replaced(s));
    json_t *plan = plan_make(s, setup_steps, setup_steps_count);
    size_t count = plan_print(s, plan);
    enum ctl_exit rv = CTL_OK;
    if (count > 0 && !s->is_dry) {
        rv = ctl_confirm(s->ctl, "setup", "setup will carry out this plan");
        if (rv == CTL_OK &&
            !((has_directory || create_directory(s)) && plan_run(s, setup_steps, plan, count))) {
            rv = CTL_FAILURE;
        }
    }
    json_decref(plan);
    if (rv == CTL_OK && steps_data_is_lost(s)) {
        return refuse_lost_data(s);
    }
    if (rv == CTL_OK && count == 0) {
        ctl_say("this host is already set up: nothing was changed");
    }
    if (rv != CTL_OK || s->is_dry) {
        return rv;
    }
    bool is_checked = run_check(s);
    print_summary(s, before);
    if (is_correction) {
        name_other_hosts(s);
    }
    if (!is_checked) {
        ctl_say("holdfastctl check found a problem: see above");
    }
    /* A container runs setup before every start. `serve` itself refuses what cannot run. */
    bool precedes_start = !s->uses_systemd && before >= PROGRESS_CONFIGURED;
    return is_checked || precedes_start ? CTL_OK : CTL_FAILURE;
}

enum ctl_exit setup_run(struct ctl *ctl)
{
    struct setup s = {.ctl = ctl, .answers = json_object(), .files = json_object()};
    s.is_dry = ctl_given(ctl, "dry-run");
    bool writes_bundles = false;
    enum ctl_exit rv = answers_choose_directories(&s);
    if (rv == CTL_OK && s.uses_systemd && !preflight_system(&s)) {
        rv = CTL_FAILURE;
    }
    checkup_clear_environment();
    /* `check` makes a dry run, also while the setup that has started it holds the lock. */
    bool has_directory = rv == CTL_OK && !s.is_dry && host_lock_directory(&s);
    rv = rv == CTL_OK ? find_answers(&s, &writes_bundles) : rv;
    if (rv == CTL_OK && ctl_given(ctl, "replace")) {
        rv = replace_run(&s);
    } else if (rv == CTL_OK) {
        rv = writes_bundles ? bundles_write(&s) : set_up_host(&s, has_directory);
    }
    if (s.before != NULL) {
        json_decref(s.before->answers);
        free(s.before);
    }
    json_decref(s.answers);
    json_decref(s.files);
    json_decref(s.intended);
    return rv;
}
