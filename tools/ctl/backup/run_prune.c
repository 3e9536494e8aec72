#include "tools/ctl/backup/run_prune.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"

static bool is_needed_server(const struct run_retention *retention, const char *server)
{
    const struct postgres_servers *servers = retention->servers;
    return servers != NULL && (servers->count == 0 || servers_find(servers, server) != NULL);
}

/* How many dumps of the same server follow the one at `position`, up to the log index `index_max`. */
static size_t count_later_dumps(const struct backup_files *dumps, size_t position,
                                uint64_t index_max)
{
    size_t count = 0;
    for (size_t i = position + 1; i < dumps->count && dumps->items[i].index <= index_max; i++) {
        count += strcmp(dumps->items[i].server, dumps->items[position].server) == 0;
    }
    return count;
}

/* A restore needs the dumps of all servers at one index. Returns the newest index up to `index_max` at
 * which most of the needed servers have a dump, or 0. */
static uint64_t find_complete_set(const struct backup_files *dumps,
                                  const struct run_retention *retention, uint64_t index_max)
{
    uint64_t index = 0;
    size_t most = 1, count = 0;
    for (size_t i = 0; i < dumps->count && dumps->items[i].index <= index_max; i++) {
        const struct backup_file *dump = &dumps->items[i];
        count = i > 0 && dumps->items[i - 1].index == dump->index ? count : 0;
        count += is_needed_server(retention, dump->server);
        if (count >= most) {
            most = count;
            index = dump->index;
        }
    }
    return index;
}

/* The index of the oldest snapshot that stays; 0: all stay. */
static uint64_t find_oldest_needed(const struct backup_folder *folder,
                                   const struct run_retention *retention)
{
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    const struct backup_files *dumps = &folder->files[BACKUP_DUMP];
    uint64_t base = 0;
    for (size_t i = 0; i < snapshots->count; i++) {
        const struct backup_file *snapshot = &snapshots->items[i];
        if (snapshot->index > retention->verified_index ||
            retention->now_ms - snapshot->modified_ms < (int64_t)retention->keep_ms) {
            break;
        }
        base = snapshot->index;
    }
    uint64_t complete = find_complete_set(dumps, retention, base);
    uint64_t oldest = complete != 0 ? complete : base;
    for (size_t i = 0; i < dumps->count; i++) {
        const struct backup_file *dump = &dumps->items[i];
        if (dump->index < oldest && is_needed_server(retention, dump->server) &&
            count_later_dumps(dumps, i, base) == 0) {
            oldest = dump->index;
        }
    }
    return oldest;
}

/* Whether an earlier dump of the same server and period stays, and this is none of the newest. */
static bool is_surplus_dump(const struct backup_files *dumps, size_t position, uint64_t oldest,
                            uint64_t keep_ms)
{
    const struct backup_file *dump = &dumps->items[position];
    int64_t period_ms = (int64_t)(keep_ms / RUN_PRUNE_DUMP_PERIODS) + 1;
    if (count_later_dumps(dumps, position, UINT64_MAX) < RUN_PRUNE_DUMPS_NEWEST) {
        return false;
    }
    for (size_t i = 0; i < position; i++) {
        const struct backup_file *earlier = &dumps->items[i];
        if (earlier->index >= oldest && strcmp(earlier->server, dump->server) == 0 &&
            earlier->modified_ms / period_ms == dump->modified_ms / period_ms) {
            return true;
        }
    }
    return false;
}

static int remove_file(const struct backup_file *file, char *error)
{
    if (backup_file_remove(file->path, error) < 0) {
        return -1;
    }
    log_info("removed %s", file->path);
    return 0;
}

/* Each file goes before those that it needs, so an interruption leaves a consistent folder. */
int run_prune_folder(const struct backup_folder *folder, const struct run_retention *retention,
                     char error[static BACKUP_ERROR_SIZE])
{
    const struct backup_files *dumps = &folder->files[BACKUP_DUMP];
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    const struct backup_files *segments = &folder->files[BACKUP_SEGMENT];
    uint64_t oldest = find_oldest_needed(folder, retention);
    uint64_t newest_set = find_complete_set(dumps, retention, UINT64_MAX);
    int result = 0;
    for (size_t i = 0; result == 0 && i < dumps->count; i++) {
        if (dumps->items[i].index < oldest ||
            (dumps->items[i].index != newest_set &&
             is_surplus_dump(dumps, i, oldest, retention->keep_ms))) {
            result = remove_file(&dumps->items[i], error);
        }
    }
    for (size_t i = 0; result == 0 && i < snapshots->count; i++) {
        if (snapshots->items[i].index < oldest) {
            result = remove_file(&snapshots->items[i], error);
        }
    }
    for (size_t i = 0; result == 0 && i + 1 < segments->count; i++) {
        if (segments->items[i + 1].index <= oldest + 1) {
            result = remove_file(&segments->items[i], error);
        }
    }
    return result;
}

void run_prune_unfinished(const struct backup_folder *folder)
{
    DIR *directory = opendir(folder->path);
    if (directory == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (fnmatch("snapshot-*.snapshot.part", entry->d_name, 0) == 0 ||
            fnmatch("postgres-*.dump.part", entry->d_name, 0) == 0) {
            (void)unlinkat(dirfd(directory), entry->d_name, 0);
        }
    }
    closedir(directory);
}
