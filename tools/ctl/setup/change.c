/* Corrected answers: a flag that differs from the record changes the files that follow from it (settings.c), and the
 * services that read those files are restarted (units.c).
 *
 * Happy path: record the intended answers and the restarts that they need → change the files → record the new answers.
 * Wherever it is interrupted, the next run of setup continues.
 *
 * Failure modes: a correction that would separate the cluster from its orders or its other nodes is refused before
 * anything is changed. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "proto/credential.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/setup/setup.h"

#define CREDENTIAL "gateway.credential"

/* ---- what cannot be changed ---- */

static bool check_hosts(const struct setup *s)
{
    /* The record of the first host does not list the hosts that were added later. */
    struct setup_members members;
    members_read_configured(s, &members);
    bool is_single = s->hosts_count == 1 && s->before->hosts_count == 1 && members.count <= 1;
    if (is_single || !answers_is_changed(s, "hosts")) {
        return true;
    }
    struct text names = TEXT_INIT;
    for (size_t i = 0; i < members.count; i++) {
        text_appendf(&names, "%s%s", i > 0 ? "," : "", members.items[i].host);
    }
    const char *before = members.count > 1 ? text_cstring(&names) : answers_get(s->before, "hosts");
    ctl_say("the hosts are %s. setup can rename only the host of a cluster that has no "
            "others, and add hosts to one that is "
            "completely set up",
            before);
    ctl_hint("to add hosts, append them: --hosts %s,NAME,NAME. To replace a lost host: --replace "
             "OLD=NEW. If a host has a new name, keep the "
             "old one resolving to it on every host. To move or remove a node, see "
             "docs/operations/cluster.md",
             before);
    text_close(&names);
    return false;
}

/* Such a cluster has written nothing to PostgreSQL yet. */
static bool has_never_run(const struct setup *s)
{
    struct setup_path log;
    snprintf(log.text, sizeof log.text, "%s/log", s->data_dir);
    return s->hosts_count == 1 && !steps_data_is_lost(s) && access(log.text, F_OK) != 0;
}

/* The record lacks the URL of a local server, and the administrator may have changed the URL. If node.ini has the new one
 * already, ctl.ini, which is changed last, has the previous one. */
static void find_previous_database(struct setup *s)
{
    static const char *const files[] = {"ctl.ini", "node.ini"};
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        char url[SETUP_URL_SIZE] = "";
        (void)files_read_option(s, files[i], "postgres-url", url, sizeof url);
        char *passfile = strstr(url, "passfile=");
        if (passfile == NULL || passfile == url) {
            continue;
        }
        passfile[-1] = '\0';
        if (strcmp(url, s->url) != 0) {
            memcpy(s->before->url, url, sizeof url);
        }
    }
    const char *content = files_exist(s, "pgpass") ? files_content(s, "pgpass") : NULL;
    database_read_passfile(s->before, content != NULL ? content : "");
}

static void explain_copy(const struct setup *s)
{
    struct text url = TEXT_INIT;
    config_append_url(s->before, "pgpass", &url);
    ctl_say("the database at %s does not have this cluster's %sorders", s->url,
            s->has_history ? "latest " : "");
    ctl_hint(
        "%sstop %s on every host, copy the data with the command below, and run the same setup "
        "command again\n  env -u PGPASSWORD pg_dump --schema holdfast --no-owner %s | psql -X "
        "-q -1 -v ON_ERROR_STOP=1 %s",
        s->has_history ? "replace that database by an empty one, " : "",
        s->uses_systemd ? "holdfastd and holdfast-relay" : "holdfastctl serve",
        shell_word(text_cstring(&url)), shell_word(s->url));
    text_close(&url);
}

static bool check_database(struct setup *s)
{
    if (!answers_is_changed(s, "postgres")) {
        return true;
    }
    if (s->database == DATABASE_NONE || s->before->database == DATABASE_NONE) {
        ctl_say("a cluster keeps the database that it was set up with, or stays without one");
        ctl_hint("the same command without --postgres. To start over with an empty shop instead, "
                 "stop the services, move the contents of %s, %s and %s elsewhere, and run setup "
                 "with all answers",
                 s->data_dir, s->before->backup_dir, s->dir);
        return false;
    }
    if (s->database == DATABASE_LOCAL) {
        ctl_say("setup creates a local database only for a new cluster");
        ctl_hint(
            "create a role and a database as in docs/operations/cluster.md, and pass their URL "
            "as --postgres");
        return false;
    }
    find_previous_database(s);
    s->has_history = false;
    if (!database_check(s, true)) {
        return false;
    }
    /* The previous one is counted first, because both URLs may lead to the same database, which keeps growing. */
    uint64_t events = database_count_events(s->before);
    if (s->has_history ? database_count_events(s) < events : !has_never_run(s)) {
        explain_copy(s);
        return false;
    }
    return true;
}

/* ---- what changes ---- */

/* A credential of the other kind is replaced only on request, because the administrator may have put it there. */
static bool needs_credential(struct setup *s)
{
    bool is_asked = s->has_shop_system ? answers_is_given(s, "shop-system")
                                       : answers_is_changed(s, "shop-system");
    const char *content =
        is_asked && files_exist(s, CREDENTIAL) ? files_content(s, CREDENTIAL) : NULL;
    return content != NULL && credential_kind_of(content) ==
                                  (s->has_shop_system ? CREDENTIAL_GATEWAY : CREDENTIAL_SHOP);
}

static bool check_credential(struct setup *s)
{
    if (s->progress < PROGRESS_CONFIGURED || !needs_credential(s) ||
        (repair_has_root_key(s) &&
         settings_names_file(s, "gateway.ini", "cluster-key-file", CREDENTIAL))) {
        return true;
    }
    ctl_say("setup cannot replace the gateway's credential, because the root key or the credential "
            "is no longer where setup wrote it");
    ctl_hint("docs/operations/credentials.md, Change a gateway's credential");
    return false;
}

/* Appends the files and options that the answers change, and notes the restarts. False: a file cannot be merged. */
static bool merge_files(struct setup *s, bool writes, struct text *edits)
{
    if (!answers_is_changed(s, NULL)) {
        return true;
    }
    if (!answers_is_changed(s, "postgres")) { /* a local server's URL is found only later */
        memcpy(s->before->url, s->url, sizeof s->url);
    }
    bool good = true;
    for (size_t i = 0; good && i < CONFIG_FILES; i++) {
        const char *file = config_file(i);
        struct text content = TEXT_INIT, names = TEXT_INIT;
        good = !files_exist(s, file) || settings_merge(s, file, &content, &names);
        if (good && names.len > 0) {
            text_appendf(edits, "; edit %s (%s)", file, text_cstring(&names) + 1);
            s->pending |= i < SERVICES && s->progress >= PROGRESS_CONFIGURED ? 1U << i : 0;
            good = !writes || files_rewrite(s, file, text_cstring(&content));
        }
        text_close(&content);
        text_close(&names);
    }
    return good;
}

static void warn_of_previous_domain(const struct setup *s)
{
    struct text names = TEXT_INIT;
    char host[ADDRESS_HOST_SIZE + 2];
    snprintf(host, sizeof host, "//%s", s->before->domain);
    if (strcmp(s->domain, s->before->domain) != 0) {
        settings_append_mentions(s, "gateway.ini", host, &names);
    }
    if (names.len > 0) {
        ctl_say("warning: these options in %s still name %s:%s", files_path(s, "gateway.ini").text,
                s->before->domain, text_cstring(&names));
        ctl_hint("change them and reload the gateway. Change the domain in the settings of your "
                 "shop or of the checkout service too");
    }
    text_close(&names);
}

bool change_check(struct setup *s)
{
    struct text edits = TEXT_INIT;
    bool good =
        check_hosts(s) && check_database(s) && check_credential(s) && merge_files(s, false, &edits);
    text_close(&edits);
    if (!good) {
        return false;
    }
    if (s->progress >= PROGRESS_CONFIGURED && (needs_credential(s) || shop_key_is_changed(s))) {
        s->pending |= PENDING_RELOAD;
    }
    if (answers_is_changed(s, "hosts") && !has_never_run(s)) {
        s->pending |= PENDING_MOVE;
    }
    warn_of_previous_domain(s);
    return true;
}

void change_describe(struct setup *s, struct text *t)
{
    const char *name;
    json_t *value;
    json_object_foreach(s->answers, name, value)
    {
        if (answers_is_changed(s, name)) {
            text_appendf(t, "%s--%s from %s to %s", t->len == 0 ? "change " : ", ", name,
                         answers_get(s->before, name), json_string_value(value));
        }
    }
    (void)merge_files(s, false, t);
    if (needs_credential(s)) {
        text_appendf(t, "%sreplace the gateway's credential with a %s credential",
                     t->len > 0 ? "; " : "", s->has_shop_system ? "shop" : "gateway");
    }
    if (shop_key_is_changed(s)) {
        text_appendf(t, "; %s the shop system's API key", s->has_shop_system ? "add" : "remove");
    }
}

/* ---- changing ---- */

static bool switch_database(struct setup *s)
{
    static const char *const names[] = {"pgpass", "relay.pgpass", "backup.pgpass"};
    struct text content = TEXT_INIT;
    bool good = true;
    database_append_passfile(s->password, &content);
    for (size_t i = 0; good && i < ARRAY_COUNT(names); i++) {
        good = !files_exist(s, names[i]) || files_replace(s, names[i], text_cstring(&content));
    }
    text_close(&content);
    bool needs_schema = s->progress >= PROGRESS_CONFIGURED && !s->has_history;
    return good && (!needs_schema || database_create_schema(s));
}

bool change_apply(struct setup *s)
{
    struct text edits = TEXT_INIT;
    s->before->pending = s->pending;
    s->before->intended = s->answers;
    bool good = state_write(s->before, s->progress) &&
                (!needs_credential(s) || files_generate_again(s, CREDENTIAL)) &&
                (!shop_key_is_changed(s) || shop_key_apply(s)) && merge_files(s, true, &edits);
    text_close(&edits);
    if (good && answers_is_changed(s, "postgres")) {
        good = switch_database(s);
    }
    if (good && s->before->certificate == CERTIFICATE_CERTBOT &&
        s->certificate != CERTIFICATE_CERTBOT) {
        good = certbot_stop_renewing();
    }
    if (good && config_runs(s, SERVICE_BACKUP) &&
        strcmp(s->backup_dir, s->before->backup_dir) != 0) {
        ctl_say("the earlier backup stays in %s. Copy %s off this host from now on",
                s->before->backup_dir, s->backup_dir);
    }
    json_decref(s->intended);
    s->intended = NULL;
    return good && state_write(s, s->progress);
}
