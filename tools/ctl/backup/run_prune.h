/* run_prune: removes the files of a backup folder that are no longer needed.
 *
 * What stays: the newest verified snapshot; the newest snapshot that is older than `keep_ms`; for each
 * server, the last dump up to that snapshot, and the snapshot that this dump needs; and every snapshot
 * and segment after the oldest of these. Newer dumps are thinned out, because each one is a full copy,
 * but the newest index at which all servers have a dump stays. */
#ifndef TOOLS_CTL_BACKUP_RUN_PRUNE_H
#define TOOLS_CTL_BACKUP_RUN_PRUNE_H

#include "storage/backup/folder.h"
#include "storage/postgres/connection/servers.h"

#define RUN_PRUNE_DUMP_PERIODS 7 /* keep_ms has this many periods, and each keeps its first dump */
#define RUN_PRUNE_DUMPS_NEWEST 2 /* of each server, these stay in any case */

struct run_retention {
    int64_t now_ms; /* wall clock */
    uint64_t keep_ms;
    uint64_t verified_index; /* of the newest verified snapshot */
    /* The servers whose dumps are needed. NULL: none. An empty list: all that have dumps. */
    const struct postgres_servers *servers;
};

/* Works on the folder's listing, which is outdated afterwards. Returns 0 or -1. */
int run_prune_folder(const struct backup_folder *folder, const struct run_retention *retention,
                     char error[static BACKUP_ERROR_SIZE]);
/* Removes the snapshots and dumps that an interrupted job left unfinished. */
void run_prune_unfinished(const struct backup_folder *folder);

#endif
