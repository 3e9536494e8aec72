/* run_log: copies the committed log from the nodes into the segments of a backup folder.
 *
 * Happy path: each run_log_step reads the records after the last saved one from a follower, appends
 * them and syncs them.
 *
 * Failure modes: a node that fails, lags or has trimmed its log is replaced by another one. If no node
 * has the next record, a new segment starts after a gap, and `first_index` asks for a snapshot. After
 * a failed write the segment is opened again. A cluster whose log differs from the saved one is not
 * followed. Each case is logged, and `complete_ms` stops advancing. */
#ifndef TOOLS_CTL_BACKUP_RUN_LOG_H
#define TOOLS_CTL_BACKUP_RUN_LOG_H

#include "base/log.h"
#include "storage/backup/segment.h"
#include "tools/ctl/core/ctl.h"

#define RUN_SYNC_MS 200 /* between two syncs of the log */

/* What is known about a node as a source of records. */
struct run_source {
    uint64_t id;
    uint64_t failed_ms; /* monotonic: when it last failed to deliver */
    bool has_trimmed;   /* it no longer has the next record */
};

struct run_log {
    /* Set by the caller, who zeroes the rest. */
    struct ctl *ctl;
    struct backup_folder *folder;

    uint64_t saved_index; /* of the last durable record */
    uint64_t first_index; /* of the first record after the last gap; 0: no gap is known */
    uint64_t complete_ms; /* monotonic: all that was committed by then is saved; 0: not known */
    bool same_history;    /* the folder belongs to this cluster's log, as far as can be known */

    /* Private. */
    struct segment_writer *writer; /* NULL: it must be opened */
    bool has_position;             /* saved_index is the end of a segment */
    bool has_differed;             /* the last log that could be compared was another one */
    uint32_t last_crc32c;          /* of the last appended record; 0: not known */
    uint64_t synced_ms, reopen_ms; /* monotonic */
    uint64_t source_id;
    struct run_source sources[CLIENT_NODES_MAX];
    struct log_repeat write_failure, read_failure, other_history;
};

/* One request and its records. It blocks for about two seconds at most, apart from the disk. Returns
 * true if more records are waiting, so that the caller should not pause. */
bool run_log_step(struct run_log *log, const struct client_info *cluster);
/* Asks the leader, and logs it if PostgreSQL has another history. `recover` then needs the folder's older files. */
bool run_log_has_two_histories(struct run_log *log);
/* Closes the current segment and starts the next one. */
void run_log_rotate(struct run_log *log);
void run_log_close(struct run_log *log);

#endif
