/* Files of a host that is set up, which were lost or have the wrong permissions.
 *
 * Only a file that the configuration still names is repaired, so what the administrator has retired stays away. A
 * credential and a copy of the password file can be generated again. A secret or a configuration file cannot: a new secret
 * would lock out those who have the old one, and a new configuration would lack the administrator's settings. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/setup/setup.h"

enum damage { DAMAGE_NONE, DAMAGE_PERMISSIONS, DAMAGE_MISSING, DAMAGE_LOST };

bool repair_has_root_key(const struct setup *s)
{
    return files_exist(s, "root.key") &&
           settings_names_file(s, "node.ini", "root-key-file", "root.key");
}

/* index: of a configuration file. A service whose file was removed is retired once its unit is disabled. */
static bool is_needed_by(const struct setup *s, size_t index, const char *name)
{
    if (strcmp(config_file(index), name) == 0) {
        return index == SERVICES || files_exist(s, name) ||
               (s->uses_systemd && config_runs(s, (enum service_kind)index) &&
                units_is("is-enabled", services[index].unit));
    }
    struct text options = TEXT_INIT;
    settings_append_mentions(s, config_file(index), files_path(s, name).text, &options);
    bool is_named = options.len > 0;
    text_close(&options);
    return is_named;
}

/* libpq ignores a password file that a group can read, and the programs refuse such a key unless root owns it. */
static bool is_too_open(const struct setup_file *f, const struct stat *status)
{
    bool allows_group =
        f->access == ACCESS_GATEWAYS || (status->st_uid == 0 && strstr(f->name, "pgpass") == NULL);
    return f->access != ACCESS_ALL && (status->st_mode & (allows_group ? 007 : 077)) != 0;
}

/* The permissions of the directory are a step of their own. */
static bool is_denied(const struct setup *s, const char *user, const char *path)
{
    return !host_can_access(s, user, path, R_OK) && host_can_access(s, user, s->dir, X_OK);
}

static enum damage find_damage(const struct setup *s, const struct setup_file *f)
{
    const struct setup_path path = files_path(s, f->name);
    bool is_needed = false, is_unreadable = false;
    for (size_t i = 0; s->progress >= PROGRESS_CONFIGURED && i < CONFIG_FILES; i++) {
        if (is_needed_by(s, i, f->name)) {
            is_needed = true;
            is_unreadable =
                is_unreadable || (i < SERVICES && is_denied(s, services[i].user, path.text));
        }
    }
    struct stat status;
    if (!is_needed) {
        return DAMAGE_NONE;
    }
    if (lstat(path.text, &status) != 0) {
        bool has_source = f->credential != NULL ? repair_has_root_key(s)
                                                : f->source != NULL && files_exist(s, f->source);
        return has_source ? DAMAGE_MISSING : DAMAGE_LOST;
    }
    return S_ISREG(status.st_mode) && (is_unreadable || is_too_open(f, &status))
               ? DAMAGE_PERMISSIONS
               : DAMAGE_NONE;
}

/* Importing the whole export would also undo every later change, such as the removal of an API key. */
static void warn_of_lost_file(const struct setup *s, const char *name)
{
    const struct setup_path path = files_path(s, name);
    ctl_say("warning: %s is missing, and setup cannot create it again. Take it from your export, "
            "or see "
            "docs/operations/setup.md, Repair a host",
            path.text);
    ctl_hint("d=$(mktemp -d); holdfastctl config import host-%zu.config --root $d && cp -p $d%s "
             "%s; rm -r $d",
             s->node_id, path.text, s->dir);
}

static void warn_of_checkout(const struct setup *s)
{
    char url[SETUP_URL_SIZE];
    if (s->uses_systemd && access(SERVICES_CHECKOUT_DIR, F_OK) == 0 &&
        files_exist(s, services[SERVICE_BACKUP].file) &&
        !files_read_backup_variable(s, SERVICES_CHECKOUT_URL, url, sizeof url)) {
        ctl_say("warning: the backup does not include the checkout service's database");
        ctl_hint("holdfast-checkout-setup, or set " SERVICES_CHECKOUT_URL " in backup.conf");
    }
}

void repair_warn(const struct setup *s)
{
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        if (!files_exist(s, f->name) && strcmp(f->name, SETUP_CERTIFICATE) != 0 &&
            find_damage(s, f) == DAMAGE_LOST) {
            warn_of_lost_file(s, f->name);
        }
    }
    warn_of_checkout(s);
    struct text problem = TEXT_INIT, cure = TEXT_INIT;
    if (checkup_find_denied(host_user(s, services[SERVICE_BACKUP].user), s->backup_dir,
                            HOST_WORDS(s->cluster_id), &problem, &cure)) {
        ctl_say("warning: %s", text_cstring(&problem));
        ctl_hint("%s", text_cstring(&cure));
    }
    text_close(&problem);
    text_close(&cure);
}

void repair_describe(struct setup *s, struct text *t)
{
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        enum damage damage = find_damage(s, f);
        if (damage == DAMAGE_MISSING || damage == DAMAGE_PERMISSIONS) {
            text_appendf(t, "%srestore %s%s", t->len > 0 ? ", " : "",
                         damage == DAMAGE_PERMISSIONS ? "the owner and mode of " : "", f->name);
        }
    }
}

static bool restore_permissions(const struct setup *s, const struct setup_file *f)
{
    const struct setup_path path = files_path(s, f->name);
    const struct config_attributes a = files_attributes(s, f);
    if (chown(path.text, a.owner, a.group) != 0 || chmod(path.text, a.mode) != 0) {
        ctl_say("cannot change the owner and mode of %s: %s", path.text, strerror(errno));
        return false;
    }
    return true;
}

bool repair_files(struct setup *s)
{
    for (const struct setup_file *f = setup_files; f < setup_files + setup_files_count; f++) {
        enum damage damage = find_damage(s, f);
        if ((damage == DAMAGE_PERMISSIONS && !restore_permissions(s, f)) ||
            (damage == DAMAGE_MISSING && !files_generate_again(s, f->name))) {
            return false;
        }
    }
    return true;
}
