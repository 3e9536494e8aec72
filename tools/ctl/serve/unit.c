#include "tools/ctl/serve/unit.h"

#include <errno.h>
#include <ftw.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"
#include "tools/ctl/core/parse.h"

#define ENVIRONMENT_FILE_SIZE_MAX 65536
#define WALK_DESCRIPTORS_MAX      16

/* The gateways stop first, so that no order is acknowledged afterwards. The backup then saves the rest of the log, which
 * it can read only while the node runs. The relay delivers events for as long as the node writes them. */
const struct unit_rules unit_rules[SERVICES] = {
    [SERVICE_GATEWAY] = {.final_statuses = {2},
                         .stop_timeout_s = 45,
                         .reloads = true,
                         .binds_low_ports = true,
                         .open_files = 65536,
                         .directory = "/var/log/holdfast",
                         .directory_mode = 0750,
                         .stop_stage = 0,
                         .is_essential = true},
    [SERVICE_ADMIN] = {.final_statuses = {2},
                       .stop_timeout_s = 45,
                       .reloads = true,
                       .open_files = 65536,
                       .directory = "/var/log/holdfast-admin",
                       .directory_mode = 0750,
                       .stop_stage = 0},
    [SERVICE_BACKUP] = {.final_statuses = {2, 4},
                        .stop_timeout_s = 90,
                        .oom_adjust = "500",
                        .directory = SERVICES_BACKUP_DIR,
                        .directory_mode = 0700,
                        .stop_stage = 1},
    [SERVICE_NODE] = {.final_statuses = {2, 74, 76},
                      .stop_timeout_s = 30,
                      .reloads = true,
                      .open_files = 65536,
                      .oom_adjust = "-500",
                      .directory = SERVICES_DATA_DIR,
                      .directory_mode = 0700,
                      .stop_stage = 2,
                      .is_essential = true},
    [SERVICE_RELAY] = {.final_statuses = {2},
                       .stop_timeout_s = 30,
                       .reloads = true,
                       .stop_stage = 3},
};

bool unit_is_final_status(const struct unit_rules *rules, int status)
{
    for (size_t i = 0; i < ARRAY_COUNT(rules->final_statuses); i++) {
        if (rules->final_statuses[i] == status) {
            return true;
        }
    }
    return false;
}

/* ---- user and environment ---- */

/* A HOLDFAST_ variable would override the files of all services at once, so only the log level is inherited. */
static void inherit_environment(struct words *environment)
{
    for (char **v = environ; *v != NULL; v++) {
        if (strncmp(*v, "HOLDFAST_", strlen("HOLDFAST_")) != 0 ||
            strncmp(*v, "HOLDFAST_LOG_LEVEL=", strlen("HOLDFAST_LOG_LEVEL=")) == 0) {
            words_add(environment, *v);
        }
    }
}

static bool load_user(struct unit *u)
{
    const char *name = u->service->user;
    const struct passwd *user = getpwnam(name);
    if (user == NULL) {
        log_error("%s runs as the user %s, which does not exist; run systemd-sysusers, or run "
                  "serve as a user other than root",
                  u->service->unit, name);
        return false;
    }
    u->has_user = true;
    u->uid = user->pw_uid;
    u->gid = user->pw_gid;
    words_set(&u->environment, "HOME", user->pw_dir);
    words_set(&u->environment, "USER", name);
    words_set(&u->environment, "LOGNAME", name);
    u->groups_count = UNIT_GROUPS_MAX;
    if (getgrouplist(name, u->gid, u->groups, &u->groups_count) < 0) {
        log_error("the user %s is in more than %d groups", name, UNIT_GROUPS_MAX);
        return false;
    }
    return true;
}

/* ---- the backup ---- */

static const struct words *backup_environment; /* the parser's callback has no context */

static const char *backup_variable_cb(const char *name)
{
    return words_get(backup_environment, name);
}

/* The backup has no --check-config, but it is this program, whose parser is at hand. */
static bool check_backup_command(const struct unit *u, const char *file, bool has_host_config)
{
    struct ctl_arguments *arguments = check_calloc(1, sizeof *arguments);
    struct parse_outcome outcome;
    backup_environment = &u->environment;
    enum parse_result rv = parse_command_line((int)u->arguments.count, u->arguments.items,
                                              backup_variable_cb, arguments, &outcome);
    backup_environment = NULL;
    bool is_valid = rv == PARSE_OK;
    if (!is_valid) {
        const char *why = rv == PARSE_HELP
                              ? "--help is not allowed here, because no backup would run"
                              : text_cstring(&outcome.message);
        log_error("%s: %.*s", file, (int)strcspn(why, "\n"), why);
    } else if (!has_host_config && !parse_find(arguments, "endpoints")->explicit &&
               words_get(&u->environment, "HOLDFAST_ENDPOINTS") == NULL) {
        log_error("%s: set HOLDFAST_ENDPOINTS to the addresses of the nodes", file);
        is_valid = false;
    }
    text_close(&outcome.topic);
    text_close(&outcome.message);
    parse_close(arguments);
    free(arguments);
    return is_valid;
}

static bool read_environment_file(const char *file, struct words *environment)
{
    char text[ENVIRONMENT_FILE_SIZE_MAX];
    ssize_t size = file_read(file, text, sizeof text);
    if (size < 0 || strlen(text) != (size_t)size) {
        log_error("%s: %s", file, size < 0 ? strerror(errno) : "not a text file");
        return false;
    }
    unsigned line = environment_file_parse(text, environment);
    if (line != 0) {
        log_error("%s:%u: expected NAME=VALUE, with every quote closed", file, line);
    }
    return line == 0;
}

static bool load_backup(struct unit *u, const struct unit_source *source, const char *file)
{
    words_set(&u->environment, "DIRECTORY", SERVICES_BACKUP_DIR);
    words_set(&u->environment, "OPTIONS", "");
    /* The current context of the user who runs this may belong to another cluster. */
    words_set(&u->environment, "XDG_CONFIG_HOME", source->directory);
    if (!read_environment_file(file, &u->environment)) {
        return false;
    }
    words_add(&u->arguments, "backup");
    words_add(&u->arguments, "run");
    words_add(&u->arguments, words_get(&u->environment, "DIRECTORY"));
    environment_file_split(words_get(&u->environment, "OPTIONS"), &u->arguments);
    return check_backup_command(u, file, source->is_host);
}

/* ---- units ---- */

static void load_daemon(struct unit *u, const char *file)
{
    words_add(&u->arguments, "--config");
    words_add(&u->arguments, file);
    for (size_t i = 0; i < u->arguments.count; i++) {
        words_add(&u->check_arguments, u->arguments.items[i]);
    }
    words_add(&u->check_arguments, "--check-config");
}

enum unit_result unit_load(struct unit *u, enum service_kind kind, const struct unit_source *source)
{
    char file[PATH_MAX + 32];
    struct stat st;
    *u = (struct unit){.service = &services[kind], .rules = &unit_rules[kind]};
    snprintf(file, sizeof file, "%s/%s", source->directory, u->service->file);
    /* A dangling link or a missing permission must not silently leave a service out. */
    if (lstat(file, &st) < 0 && errno == ENOENT) {
        return UNIT_ABSENT;
    }
    if (!file_find(u->service->places, u->path, sizeof u->path)) {
        log_error("%s needs %s, which is not installed alongside holdfastctl", file,
                  u->service->program);
        return UNIT_INVALID;
    }
    inherit_environment(&u->environment);
    if (source->is_host && geteuid() == 0 && !load_user(u)) {
        return UNIT_INVALID;
    }
    words_add(&u->arguments, u->path);
    if (kind == SERVICE_GATEWAY && !u->has_user && source->has_sandbox) {
        words_add(&u->arguments, "--sandbox");
        words_add(&u->arguments, source->directory);
    }
    if (kind != SERVICE_BACKUP) {
        load_daemon(u, file);
    } else if (!load_backup(u, source, file)) {
        return UNIT_INVALID;
    }
    words_set(&u->environment, "HOLDFAST_LOG_FORMAT", source->log_format);
    return UNIT_LOADED;
}

void unit_close(struct unit *u)
{
    words_close(&u->arguments);
    words_close(&u->check_arguments);
    words_close(&u->environment);
}

/* ---- directories ---- */

static const struct unit *new_owner; /* nftw's callback has no context */

static int change_owner_cb(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st;
    (void)type;
    (void)walk;
    return lchown(path, new_owner->uid, new_owner->gid);
}

/* As in systemd, the contents change their owner only if the directory has another one, as after a restore by root. The
 * directory itself comes last, so that an interrupted change is repeated. */
static int give_directory(const struct unit *u, const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0) {
        return -1;
    }
    if ((st.st_mode & ALLPERMS) != u->rules->directory_mode &&
        chmod(path, u->rules->directory_mode) < 0) {
        return -1;
    }
    if (st.st_uid == u->uid) {
        return 0;
    }
    new_owner = u;
    int rv = nftw(path, change_owner_cb, WALK_DESCRIPTORS_MAX, FTW_PHYS | FTW_DEPTH);
    new_owner = NULL;
    return rv;
}

void unit_prepare_directory(const struct unit *u)
{
    const char *directory = u->rules->directory;
    char path[PATH_MAX];
    if (u->has_user && directory != NULL &&
        ((mkdir(directory, u->rules->directory_mode) < 0 && errno != EEXIST) ||
         realpath(directory, path) == NULL || give_directory(u, path) < 0)) {
        log_warn("cannot prepare %s for %s: %s", directory, u->service->unit, strerror(errno));
    }
}
