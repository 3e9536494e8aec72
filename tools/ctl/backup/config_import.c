/* holdfastctl config import: writes the files of an export.
 *
 * Happy path: decrypt all of the file → compare each entry with this host, changing nothing → ask if a file with
 * other content is in the way → write. Each file is replaced atomically, and a second run completes an interrupted
 * one. Every path is walked from the root one name at a time, and no symbolic link is followed. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/backup/config_host.h"

#define EXAMPLES "/usr/share/doc/holdfast/examples"

enum action {
    ACTION_KEEP,
    ACTION_CREATE,
    ACTION_UPDATE,  /* nothing is lost: only the attributes differ, or it is an unedited example */
    ACTION_REPLACE, /* needs a confirmation */
    ACTION_BLOCKED,
    ACTION_COUNT,
};

static const char *const action_names[ACTION_COUNT] = {"unchanged", "create", "update", "replace",
                                                       "blocked"};

struct step {
    const struct config_entry *entry;
    struct config_attributes attributes;
    enum action action;
};

static const char *name_of(const char *path)
{
    return strrchr(path, '/') + 1;
}

static void close_keeping_errno(int fd)
{
    int error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
}

/* Opens the directory of a clean path below root; `access` is O_PATH or O_RDONLY. Returns -1 with errno set:
 * ENOTDIR if the way leads through a symbolic link or a file. */
static int open_parent(int root, const char *path, int access)
{
    const char *last = name_of(path);
    int fd = openat(root, ".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    for (const char *at = path + 1; fd >= 0 && at != last; at += strcspn(at, "/") + 1) {
        char name[NAME_MAX + 1];
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(at, "/"), at);
        int next = openat(fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        close_keeping_errno(fd);
        fd = next;
    }
    int opened = fd >= 0 ? openat(fd, ".", access | O_DIRECTORY | O_CLOEXEC) : -1;
    close_keeping_errno(fd);
    return opened;
}

/* ---- the plan ---- */

/* Returns the number that an export has in place of a name. Other names fall back to root. */
static unsigned fallback_id(const char *what, const char *name, const char *path)
{
    if (strspn(name, "0123456789") == strlen(name) && strlen(name) <= 10 &&
        strtoull(name, NULL, 10) < UINT_MAX) {
        return (unsigned)strtoull(name, NULL, 10);
    }
    ctl_say("warning: this host has no %s '%s', so %s is assigned to root instead; create the %s "
            "and import again",
            what, name, path, what);
    return 0;
}

static struct config_attributes find_attributes(const struct config_entry *e)
{
    struct config_attributes a = {.mode = e->mode, .owner = (uid_t)-1, .group = (gid_t)-1};
    if (geteuid() == 0) {
        const struct passwd *owner = getpwnam(e->owner);
        const struct group *group = getgrnam(e->group);
        a.owner = owner != NULL ? owner->pw_uid : fallback_id("user", e->owner, e->path);
        a.group = group != NULL ? group->gr_gid : fallback_id("group", e->group, e->path);
    }
    return a;
}

static bool has_attributes(const struct stat *status, struct config_attributes a)
{
    return (status->st_mode & 07777) == a.mode &&
           (a.owner == (uid_t)-1 || (status->st_uid == a.owner && status->st_gid == a.group));
}

/* Returns false if the file cannot be read. */
static bool read_present(int root, const char *path, struct text *content)
{
    int parent = open_parent(root, path, O_PATH);
    int fd = parent >= 0
                 ? openat(parent, name_of(path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
                 : -1;
    bool done = fd >= 0 && config_read_all(fd, CONFIG_CONTENT_SIZE_MAX, content) == 0;
    close_keeping_errno(fd);
    close_keeping_errno(parent);
    return done;
}

static bool is_equal(const struct text *a, const struct text *b)
{
    return a->len == b->len && memcmp(text_cstring(a), text_cstring(b), a->len) == 0;
}

static enum action compare_file(int root, const struct step *s, const struct stat *status)
{
    struct text present = TEXT_INIT, example = TEXT_INIT;
    char example_path[sizeof EXAMPLES + NAME_MAX + 1];
    (void)snprintf(example_path, sizeof example_path, EXAMPLES "/%s", name_of(s->entry->path));
    enum action action = ACTION_REPLACE;
    if (S_ISREG(status->st_mode) && read_present(root, s->entry->path, &present)) {
        if (is_equal(&present, &s->entry->content)) {
            action = has_attributes(status, s->attributes) ? ACTION_KEEP : ACTION_UPDATE;
        } else if (read_present(root, example_path, &example) && is_equal(&present, &example)) {
            action = ACTION_UPDATE;
        }
    }
    text_close(&present);
    text_close(&example);
    return action;
}

static enum action blocked(const char *path, const char *why)
{
    ctl_say("cannot write %s: %s", path, why);
    return ACTION_BLOCKED;
}

static enum action choose_action(int root, const struct step *s)
{
    const struct config_entry *e = s->entry;
    struct stat status;
    int parent = open_parent(root, e->path, O_PATH);
    bool exists =
        parent >= 0 && fstatat(parent, name_of(e->path), &status, AT_SYMLINK_NOFOLLOW) == 0;
    close_keeping_errno(parent);
    if (!exists && errno == ENOTDIR) {
        return ACTION_BLOCKED; /* reported for the directory above, which is an entry, too */
    }
    if (!exists) {
        return errno == ENOENT ? ACTION_CREATE : blocked(e->path, strerror(errno));
    }
    if (e->kind == CONFIG_FILE) {
        return S_ISREG(status.st_mode) || S_ISLNK(status.st_mode)
                   ? compare_file(root, s, &status)
                   : blocked(e->path, "it is not a regular file");
    }
    if (!S_ISDIR(status.st_mode)) {
        return blocked(e->path,
                       S_ISLNK(status.st_mode) ? "it is a symbolic link" : "it is not a directory");
    }
    return e->kind == CONFIG_PARENT || has_attributes(&status, s->attributes) ? ACTION_KEEP
                                                                              : ACTION_UPDATE;
}

/* ---- writing ---- */

static int write_directory(int parent, const char *name, const struct step *s)
{
    if (s->action == ACTION_CREATE && (mkdirat(parent, name, 0700) != 0 || fsync(parent) != 0)) {
        return -1;
    }
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int rv = fd >= 0 && config_set_attributes(fd, s->attributes) == 0 ? fsync(fd) : -1;
    close_keeping_errno(fd);
    return rv;
}

/* Returns 0, or -1 with errno set. */
static int write_step(int root, const struct step *s)
{
    const struct config_entry *e = s->entry;
    int parent = open_parent(root, e->path, O_RDONLY);
    if (parent < 0) {
        return -1;
    }
    int rv = e->kind == CONFIG_FILE
                 ? config_write_file(parent, name_of(e->path), &e->content, s->attributes)
                 : write_directory(parent, name_of(e->path), s);
    close_keeping_errno(parent);
    return rv;
}

static enum ctl_exit write_steps(int root, const struct step *steps, size_t count)
{
    size_t written = 0;
    for (size_t i = 0; i < count; i++) {
        if (steps[i].action != ACTION_KEEP && write_step(root, &steps[i]) != 0) {
            ctl_say("cannot write %s: %s; the import is incomplete", steps[i].entry->path,
                    strerror(errno));
            ctl_hint("correct the cause and run the same command again");
            return CTL_FAILURE;
        }
        written += steps[i].action != ACTION_KEEP && steps[i].entry->kind == CONFIG_FILE;
    }
    ctl_say("wrote %zu %s", COUNTED(written, "file"));
    if (written > 0 && geteuid() != 0) {
        ctl_say("warning: the files are owned by you, because only root can restore their original "
                "owners");
    }
    return CTL_OK;
}

/* ---- the command ---- */

static enum ctl_exit import_archive(struct ctl *ctl, int root, const struct config_archive *archive)
{
    struct step *steps = check_calloc(archive->count + 1, sizeof *steps);
    size_t counts[ACTION_COUNT] = {0};
    json_t *records = json_array();
    for (size_t i = 0; i < archive->count; i++) {
        struct step *s = &steps[i];
        s->entry = &archive->entries[i];
        s->attributes = find_attributes(s->entry);
        s->action = choose_action(root, s);
        counts[s->action]++;
        if (s->entry->kind != CONFIG_PARENT || s->action != ACTION_KEEP) {
            json_array_append_new(records, config_entry_record(s->entry, action_names[s->action]));
        }
    }
    ctl_print(ctl, CONFIG_COLUMNS, records);
    (void)fflush(ctl->output.file); /* the question below refers to this list */

    enum ctl_exit rv = CTL_OK;
    if (counts[ACTION_BLOCKED] > 0) {
        ctl_say("nothing was changed");
        ctl_hint("import into an empty directory with --root, and copy the files from there");
        rv = CTL_FAILURE;
    } else if (ctl_given(ctl, "dry-run")) {
        ctl_say("nothing was changed (--dry-run)");
    } else {
        if (counts[ACTION_REPLACE] > 0) {
            rv = ctl_confirm(ctl, "replace", "%zu %s with different content will be replaced",
                             COUNTED(counts[ACTION_REPLACE], "file"));
        }
        rv = rv == CTL_OK ? write_steps(root, steps, archive->count) : rv;
    }
    free(steps);
    return rv;
}

/* A damaged file is reported before the passphrase is asked for. */
static enum ctl_exit read_archive(struct ctl *ctl, struct config_archive *archive)
{
    const char *path = ctl_text(ctl, "FILE");
    struct text data = TEXT_INIT;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && config_read_all(fd, CONFIG_ARCHIVE_SIZE_MAX, &data) == 0;
    close_keeping_errno(fd);
    if (!is_read) {
        ctl_say("cannot read %s: %s", path, strerror(errno));
        text_close(&data);
        return CTL_FAILURE;
    }
    char passphrase[CONFIG_PASSPHRASE_SIZE];
    enum config_result result = config_archive_verify(text_cstring(&data), data.len);
    enum ctl_exit rv =
        result == CONFIG_OK ? config_read_passphrase(ctl, false, passphrase) : CTL_OK;
    if (result == CONFIG_OK && rv == CTL_OK) {
        result = config_archive_decrypt(data.data, data.len, passphrase, archive);
    }
    if (result != CONFIG_OK) {
        ctl_say("%s: %s; nothing was changed", path, config_result_text(result));
        rv = CTL_FAILURE;
    }
    sodium_memzero(passphrase, sizeof passphrase);
    text_close(&data);
    return rv;
}

enum ctl_exit config_import(struct ctl *ctl)
{
    int root = open(ctl_text(ctl, "root"), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) {
        return ctl_usage(ctl, "cannot open --root %s: %s", ctl_text(ctl, "root"), strerror(errno));
    }
    struct config_archive archive = {.count = 0};
    enum ctl_exit rv = read_archive(ctl, &archive);
    if (rv == CTL_OK) {
        config_drop_stored(&archive, NULL); /* the exports of release 0.4.0 can contain them */
        rv = import_archive(ctl, root, &archive);
    }
    config_archive_close(&archive);
    (void)close(root);
    return rv;
}
