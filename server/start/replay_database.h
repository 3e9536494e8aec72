/* replay_database: rolls PostgreSQL forward from the archived log, with the nodes' own persister,
 * audit writer and draw writer, under the id of the cluster that the backup is of.
 *
 * It opens the newest snapshot that still has every event and audit entry that the database lacks.
 * After each log entry it hands the new events to the persisters, before a later acknowledgement in
 * the log can remove them from the engine.
 *
 * Failure modes: the first error of PostgreSQL ends it. What was committed is consistent with the
 * watermarks, so another run continues from there. */
#ifndef SERVER_START_REPLAY_DATABASE_H
#define SERVER_START_REPLAY_DATABASE_H

#include "server/start/replay.h"
#include "storage/postgres/connection/servers.h"

/* What the database holds before the replay. */
struct replay_database {
    const struct postgres_servers *servers;
    uint32_t shards;
    uint64_t watermarks[SHARDS_MAX];
    uint8_t server_of[SHARDS_MAX];
    uint64_t term;                   /* the highest in any watermark */
    uint64_t audit_id, audit_number; /* of the audit log's newest entry */
};

/* Writes all events and audit entries up to a log index. The watermark of a shard without new
 * events may stay behind. Blocks. Returns 0 or -1. */
int replay_database_run(const struct backup_folder *folder, uint64_t index,
                        const struct replay_database *database, struct text *warnings,
                        char error[static BACKUP_ERROR_SIZE]);

/* Records the events of a snapshot file that the servers lack as strays (storage/postgres/writer/stray_writer.h). Blocks.
 * Returns 0 or -1. */
int replay_database_record_strays(const char *snapshot, const struct postgres_servers *servers,
                                  char error[static BACKUP_ERROR_SIZE]);

#endif
