/* Corrected answers: a flag that differs from the record changes the files that follow from it (settings.c), and the
 * services that read those files are restarted (units.c).
 *
 * Happy path: record which restarts are needed → change the files → record the new answers. If it is interrupted before the
 * last write, the same command repeats it; afterwards, any run of setup completes the restarts.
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
    if (!answers_is_changed(s, "hosts") || (s->hosts_count == 1 && s->before->hosts_count == 1)) {
        return true;
    }
    const char *before = answers_get(s->before, "hosts");
    ctl_say("--hosts was set to %s. setup can rename a single host, and add hosts to one that is "
            "completely set up",
            before);
    ctl_hint("to add hosts, append them: --hosts %s,NAME,NAME. If a host has a new name, keep the "
             "old one resolving to it on every host. To move or remove a node, see "
             "docs/operations/membership.md",
             before);
    return false;
}

/* Such a cluster has written nothing to PostgreSQL yet. */
static bool has_never_run(const struct setup *s)
{
    struct setup_path log;
    snprintf(log.text, sizeof log.text, "%s/log", s->data_dir);
    return s->hosts_count == 1 && !steps_data_is_lost(s) && access(log.text, F_OK) != 0;
}

/* The URL that the node uses, which the record lacks for a local server, and which the administrator may have changed. */
static void find_previous_url(struct setup *s)
{
    char url[SETUP_URL_SIZE];
    char *passfile = files_read_option(s, "node.ini", "postgres-url", url, sizeof url)
                         ? strstr(url, "passfile=")
                         : NULL;
    if (passfile != NULL && passfile > url) {
        passfile[-1] = '\0';
        memcpy(s->before->url, url, sizeof url);
    }
}

static void explain_copy(const struct setup *s)
{
    struct text url = TEXT_INIT;
    config_append_url(s->before, "pgpass", &url);
    ctl_say("the database at %s does not have this cluster's orders", s->url);
    ctl_hint("stop %s on every host, copy the data with the command below, and run the same setup "
             "command again\n  env -u PGPASSWORD pg_dump --schema holdfast --no-owner %s | psql -X "
             "-q -1 -v ON_ERROR_STOP=1 %s",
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
        ctl_hint("create a role and a database as in docs/operations/deploy.md, and pass their URL "
                 "as --postgres");
        return false;
    }
    find_previous_url(s);
    s->has_history = false;
    if (!database_check(s, true)) {
        return false;
    }
    if (!s->has_history && !has_never_run(s)) {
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

/* Returns false if the file cannot be merged. `names` stays empty if the answers do not concern it. */
static bool merge(const struct setup *s, size_t index, bool writes, struct text *names)
{
    const char *file = config_file(index);
    if (!answers_is_changed(s, NULL) || !files_exist(s, file)) {
        return true;
    }
    if (!answers_is_changed(s, "postgres")) { /* a local server's URL is found only later */
        memcpy(s->before->url, s->url, sizeof s->url);
    }
    struct text content = TEXT_INIT;
    bool good = settings_merge(s, file, &content, names) &&
                (!writes || names->len == 0 || files_rewrite(s, file, text_cstring(&content)));
    text_close(&content);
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
    if (!check_hosts(s) || !check_database(s)) {
        return false;
    }
    unsigned pending = needs_credential(s) ? PENDING_RELOAD : 0;
    bool good = true;
    for (size_t i = 0; i < CONFIG_FILES; i++) {
        struct text names = TEXT_INIT;
        good = merge(s, i, false, &names) && good;
        pending |= i < SERVICES && names.len > 0 ? 1U << i : 0;
        text_close(&names);
    }
    if (answers_is_changed(s, "hosts") && !has_never_run(s)) {
        pending |= PENDING_MOVE;
    }
    if (s->progress >= PROGRESS_CONFIGURED) {
        s->pending |= pending;
    }
    if (good && s->before != NULL) {
        warn_of_previous_domain(s);
    }
    return good;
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
    for (size_t i = 0; i < CONFIG_FILES; i++) {
        struct text names = TEXT_INIT;
        if (merge(s, i, false, &names) && names.len > 0) {
            text_appendf(t, "; edit %s (%s)", config_file(i), text_cstring(&names) + 1);
        }
        text_close(&names);
    }
    if (needs_credential(s)) {
        text_appendf(t, "%sreplace the gateway's credential with %s/host-%zu",
                     t->len > 0 ? "; " : "", s->has_shop_system ? "shop" : "gateway", s->node_id);
    }
}

/* ---- changing ---- */

static bool replace_credential(struct setup *s)
{
    char own[32];
    snprintf(own, sizeof own, "%s/host-%zu ", s->has_shop_system ? "gateway" : "shop", s->node_id);
    const char *previous = files_content(s, CREDENTIAL);
    struct text content = TEXT_INIT;
    bool good = previous != NULL &&
                (strncmp(previous, own, strlen(own)) == 0 || files_keep_copy(s, CREDENTIAL)) &&
                files_generate(s, CREDENTIAL, &content) &&
                files_replace(s, CREDENTIAL, text_cstring(&content));
    text_close(&content);
    return good;
}

static bool replace_passfile(const struct setup *s, const char *name)
{
    struct text previous = TEXT_INIT, content = TEXT_INIT;
    database_append_passfile(s->password, &content);
    bool good = !files_exist(s, name) ||
                (files_read(s, name, &previous) &&
                 (strcmp(text_cstring(&previous), text_cstring(&content)) == 0 ||
                  (files_keep_copy(s, name) && files_rewrite(s, name, text_cstring(&content)))));
    text_close(&previous);
    text_close(&content);
    return good;
}

static bool switch_database(struct setup *s)
{
    bool needs_schema = s->progress >= PROGRESS_CONFIGURED && !s->has_history;
    return replace_passfile(s, "pgpass") && replace_passfile(s, "relay.pgpass") &&
           replace_passfile(s, "backup.pgpass") && (!needs_schema || database_create_schema(s));
}

bool change_apply(struct setup *s)
{
    s->before->pending = s->pending;
    bool good =
        state_write(s->before, s->progress) && (!needs_credential(s) || replace_credential(s));
    for (size_t i = 0; good && i < CONFIG_FILES; i++) {
        struct text names = TEXT_INIT;
        good = merge(s, i, true, &names);
        text_close(&names);
    }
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
    return good && state_write(s, s->progress);
}
