/* What replay.c and replay_save.c share. */
#ifndef SERVER_START_REPLAY_INTERNAL_H
#define SERVER_START_REPLAY_INTERNAL_H

#include "raft/replica.h"
#include "server/start/replay.h"
#include "storage/backup/log.h"

struct replay {
    const struct backup_folder *folder;
    const struct backup_file *base; /* the snapshot that was loaded */
    uint64_t node_id;               /* that gave it */
    struct engine *engine;
    struct replica_position position;
    struct backup_log log;
    struct segment_record next; /* read but not applied, if has_next */
    bool has_next;
};

#endif
