#include "tools/ctl/backup/checkout_dumps.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/ctl/backup/run_prune.h"
#include "tools/ctl/postgres/postgres.h"

int checkout_dumps_list(const char *directory, struct backup_folder *folder,
                        char error[static BACKUP_ERROR_SIZE])
{
    char path[PATH_MAX];
    uint8_t id[CLUSTER_ID_SIZE];
    *folder = (struct backup_folder){0};
    if (realpath(directory, path) == NULL) {
        return backup_fail(error, "%s: %s", directory, strerror(errno));
    }
    if (backup_folder_init(folder, path, CHECKOUT_DUMPS_FOLDER, error) < 0) {
        return -1;
    }
    if (access(folder->path, F_OK) < 0 && cluster_id_parse(strrchr(path, '/') + 1, id) == 0 &&
        backup_folder_init(folder, path, "../" CHECKOUT_DUMPS_FOLDER, error) < 0) {
        return -1;
    }
    bool is_missing = access(folder->path, F_OK) < 0 && errno == ENOENT;
    return is_missing ? 0 : backup_folder_refresh(folder, error);
}

int checkout_dumps_prune(const struct backup_folder *folder, uint64_t now_ms, uint64_t keep_ms,
                         char error[static BACKUP_ERROR_SIZE])
{
    const struct backup_files *dumps = &folder->files[BACKUP_DUMP];
    uint64_t period_ms = keep_ms / RUN_PRUNE_DUMP_PERIODS + 1;
    for (size_t i = 0; i < dumps->count; i++) {
        uint64_t time_ms = dumps->items[i].index;
        /* After the clock was set back, a dump from the future would pass for the newest. */
        bool is_current = time_ms <= now_ms && now_ms - time_ms < keep_ms;
        bool is_newest = time_ms == now_ms || i + CHECKOUT_DUMPS_NEWEST >= dumps->count;
        bool begins_period = i == 0 || dumps->items[i - 1].index / period_ms != time_ms / period_ms;
        bool stays = is_current && (is_newest || begins_period);
        if (!stays && backup_file_remove(dumps->items[i].path, error) < 0) {
            return -1;
        }
    }
    return 0;
}

int checkout_dumps_read_installation(PGconn *c, char id[static BACKUP_SERVER_SIZE],
                                     char error[static BACKUP_ERROR_SIZE])
{
    id[0] = '\0';
    if (postgres_value(c, "SELECT FROM pg_namespace WHERE nspname = 'checkout'", NULL, NULL, 0) ==
            0 ||
        postgres_value(c, "SELECT left(id::uuid::text, 8) FROM checkout.installation", NULL, id,
                       BACKUP_SERVER_SIZE) == 1) {
        return 0;
    }
    const char *message = PQerrorMessage(c);
    return backup_fail(error, "cannot read the ID in checkout.installation: %.*s",
                       (int)strcspn(message, "\n"), message);
}
