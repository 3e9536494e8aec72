/* Keeps a node's data and the backups out of config export and config import: see config_host.h.
 *
 * The files are recognised by their names, not by the configured directories. The configuration does not name data that was
 * moved aside, an earlier backup directory or a link to one, and a data directory may also hold a key that must be exported. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/backup/config_host.h"

#define IDENTITY_MAGIC "holdfast-node "

/* Each is compared with the last components of a path. */
static const char *const patterns[] = {
    /* A data directory. The name of its file "identity" could also be that of a key. */
    "*.wal",
    "log/*.tmp",
    "checkpoint/CURRENT*",
    "checkpoint/gen-*/*",
    "identity.tmp",
    "lock",
    /* A backup, with its checksums and unfinished files. */
    "*.snapshot",
    "*.snapshot.part",
    "log-[0-9]*.log*",
    "postgres-[0-9]*.dump*",
    /* The copies of a snapshot that recover writes. */
    "recover.bundle",
    ".holdfast-recover-*/*",
};

bool config_is_stored(const char *path)
{
    for (const char *slash = path; slash != NULL; slash = strchr(slash + 1, '/')) {
        for (size_t i = 0; i < ARRAY_COUNT(patterns); i++) {
            if (fnmatch(patterns[i], slash + 1, FNM_PATHNAME) == 0) {
                return true;
            }
        }
    }
    return false;
}

static bool is_stored_entry(const struct config_entry *e)
{
    if (strcmp(strrchr(e->path, '/'), "/identity") == 0) {
        return strncmp(text_cstring(&e->content), IDENTITY_MAGIC, strlen(IDENTITY_MAGIC)) == 0;
    }
    return e->kind == CONFIG_FILE && config_is_stored(e->path);
}

static bool is_within(const char *path, const char *top)
{
    size_t len = strlen(top);
    return strncmp(path, top, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static bool has_configuration(const struct config_archive *a, const char *directory)
{
    for (const struct config_entry *e = a->entries; e < a->entries + a->count; e++) {
        if (e->kind == CONFIG_FILE && is_within(e->path, directory) && !is_stored_entry(e)) {
            return true;
        }
    }
    return false;
}

/* Shortens a path to its highest directory that holds no configuration. */
static void widen(const struct config_archive *a, char *path)
{
    for (char *slash = strrchr(path, '/'); slash != path; slash = strrchr(path, '/')) {
        *slash = '\0';
        if (has_configuration(a, path)) {
            *slash = '/';
            return;
        }
    }
}

void config_drop_stored(struct config_archive *a, const struct words *skipped)
{
    struct words stored = {0};
    for (size_t i = 0; skipped != NULL && i < skipped->count; i++) {
        words_add(&stored, skipped->items[i]);
    }
    for (size_t i = 0; i < a->count; i++) {
        if (is_stored_entry(&a->entries[i])) {
            words_add(&stored, a->entries[i].path);
        }
    }
    for (size_t i = 0; i < stored.count; i++) {
        char *top = stored.items[i];
        if (top[0] == '\0') {
            continue;
        }
        widen(a, top);
        ctl_say("note: %s is left out, because data and backups are not configuration", top);
        for (size_t k = a->count; k-- > 0;) {
            if (is_within(a->entries[k].path, top)) {
                config_archive_remove(a, k);
            }
        }
        for (size_t k = i + 1; k < stored.count; k++) {
            if (is_within(stored.items[k], top)) {
                stored.items[k][0] = '\0';
            }
        }
    }
    words_close(&stored);
}
