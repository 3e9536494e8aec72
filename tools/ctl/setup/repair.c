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

static bool is_in_use(const struct setup *s, const char *name)
{
    struct text options = TEXT_INIT;
    bool is_config = false;
    for (size_t i = 0; i < CONFIG_FILES; i++) {
        is_config = is_config || (strcmp(config_file(i), name) == 0 && files_exist(s, name));
        settings_append_mentions(s, config_file(i), files_path(s, name).text, &options);
    }
    bool is_named = options.len > 0;
    text_close(&options);
    return is_config || is_named;
}

static void try_reading(const void *path, void *can_read)
{
    *(bool *)can_read = access(path, R_OK) == 0;
}

/* libpq ignores a password file that a group can read, and the programs refuse such a key unless root owns it. */
static bool is_too_open(const struct setup_file *f, const struct stat *status)
{
    mode_t excess = status->st_mode & 077 & ~f->attributes.mode;
    bool is_secret = (f->attributes.mode & 007) == 0;
    return is_secret && ((excess & 007) != 0 || (excess != 0 && strstr(f->name, "pgpass") != NULL));
}

static enum damage find_damage(const struct setup *s, const struct setup_file *f)
{
    const struct setup_path path = files_path(s, f->name);
    struct stat status;
    if (s->progress < PROGRESS_CONFIGURED || !is_in_use(s, f->name)) {
        return DAMAGE_NONE;
    }
    if (lstat(path.text, &status) != 0) {
        return f->source != NULL && files_exist(s, f->source) ? DAMAGE_MISSING : DAMAGE_LOST;
    }
    const struct passwd *user = host_user(s, f->user);
    bool can_read = true;
    if (user != NULL) {
        (void)checkup_run_as(user, try_reading, path.text, &can_read, sizeof can_read);
    }
    return S_ISREG(status.st_mode) && (!can_read || is_too_open(f, &status)) ? DAMAGE_PERMISSIONS
                                                                             : DAMAGE_NONE;
}

void repair_warn(const struct setup *s)
{
    struct setup_file f;
    for (size_t i = 0; files_describe(s, i, &f); i++) {
        bool is_derived = f.source != NULL && strcmp(f.name, "pgpass") != 0;
        if (!is_derived && strcmp(f.name, SETUP_CERTIFICATE) != 0 && !files_exist(s, f.name) &&
            find_damage(s, &f) == DAMAGE_LOST) {
            ctl_say("warning: %s is missing, and setup does not replace a secret",
                    files_path(s, f.name).text);
            ctl_hint(
                "holdfastctl config import host-%zu.config. Without that export, copy the file "
                "from another host, or create it as in docs/operations/manual-setup.md",
                s->node_id);
        }
    }
    for (enum service_kind kind = 0; s->uses_systemd && kind < SERVICES; kind++) {
        const struct service *service = &services[kind];
        if (config_runs(s, kind) && !files_exist(s, service->file) &&
            units_is("is-enabled", service->unit)) {
            ctl_say("warning: %s is missing, so %s cannot start", files_path(s, service->file).text,
                    service->unit);
            ctl_hint(
                "holdfastctl config import host-%zu.config. If you have removed it on purpose: "
                "systemctl disable --now %s",
                s->node_id, service->unit);
        }
    }
}

void repair_describe(struct setup *s, struct text *t)
{
    struct setup_file f;
    for (size_t i = 0; files_describe(s, i, &f); i++) {
        enum damage damage = find_damage(s, &f);
        if (damage == DAMAGE_MISSING || damage == DAMAGE_PERMISSIONS) {
            text_appendf(t, "%srestore %s%s", t->len > 0 ? ", " : "",
                         damage == DAMAGE_PERMISSIONS ? "the owner and mode of " : "", f.name);
        }
    }
}

static bool restore_permissions(const struct setup *s, const struct setup_file *f)
{
    const struct setup_path path = files_path(s, f->name);
    if (chown(path.text, f->attributes.owner, f->attributes.group) != 0 ||
        chmod(path.text, f->attributes.mode) != 0) {
        ctl_say("cannot change the owner and mode of %s: %s", path.text, strerror(errno));
        return false;
    }
    return true;
}

static bool restore_content(struct setup *s, const struct setup_file *f)
{
    struct text content = TEXT_INIT;
    bool is_copy = strstr(f->name, "pgpass") != NULL;
    bool good =
        (is_copy ? files_read(s, f->source, &content) : files_generate(s, f->name, &content)) &&
        files_replace(s, f->name, text_cstring(&content));
    text_close(&content);
    return good;
}

bool repair_files(struct setup *s)
{
    struct setup_file f;
    for (size_t i = 0; files_describe(s, i, &f); i++) {
        enum damage damage = find_damage(s, &f);
        if ((damage == DAMAGE_PERMISSIONS && !restore_permissions(s, &f)) ||
            (damage == DAMAGE_MISSING && !restore_content(s, &f))) {
            return false;
        }
    }
    return true;
}
