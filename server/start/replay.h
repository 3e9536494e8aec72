/* replay: computes the state at any moment from a backup folder, by applying the archived log to a
 * snapshot. It works offline. docs/internals/design/backups.md explains the design.
 *
 * Happy path: replay_open loads a snapshot → replay_step applies one log entry after the other,
 * without leaving out an index → replay_save writes an ordinary snapshot file. replay_to does the
 * first two steps for a target, and replay_compare checks the backup against itself.
 *
 * Failure modes: a gap or a damaged file stops the replay with one line in `error` that names it.
 * The state is then that of the last entry before it. Only the newest segment may end with an
 * unfinished write.
 *
 * Every function blocks. A replay needs as much memory as a node's state. */
#ifndef SERVER_START_REPLAY_H
#define SERVER_START_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "storage/backup/folder.h"
#include "storage/checkpoint/snapshot.h"

/* A replay stops before the first entry that exceeds either limit. */
struct replay_target {
    uint64_t index;
    int64_t time_ms; /* cluster time */
};
#define REPLAY_NEWEST ((struct replay_target){UINT64_MAX, INT64_MAX})

enum replay_status {
    REPLAY_APPLIED, /* one more entry was applied */
    REPLAY_REACHED, /* the next entry is beyond the target */
    REPLAY_END,     /* the backup has nothing newer */
    REPLAY_BROKEN,  /* a gap or a damaged file; see `error` */
};

struct replay;

/* Loads and verifies one of the folder's snapshots. The folder is borrowed, and must not be
 * refreshed until replay_close. Lines about tolerated defects are appended to `warnings`, which
 * may be NULL. Returns 0 or -1. */
int replay_open(const struct backup_folder *folder, const struct backup_file *snapshot,
                struct text *warnings, struct replay **replay,
                char error[static BACKUP_ERROR_SIZE]);
/* Applies the next entry. REPLAY_END and REPLAY_BROKEN are final. */
enum replay_status replay_step(struct replay *r, struct replay_target target,
                               char error[static BACKUP_ERROR_SIZE]);
/* Repeats replay_step until it returns something other than REPLAY_APPLIED. */
enum replay_status replay_run(struct replay *r, struct replay_target target,
                              char error[static BACKUP_ERROR_SIZE]);
/* Checks that a snapshot file is intact and holds the replay's current state. Returns 0 or -1. */
int replay_match(struct replay *r, const char *path, char error[static BACKUP_ERROR_SIZE]);
struct engine *replay_engine(const struct replay *r);
/* The position in the log: the index of the last applied entry of any type. */
uint64_t replay_index(const struct replay *r);
int64_t replay_time_ms(const struct replay *r); /* cluster time */
/* Whether the state is that of a restored cluster which has not resumed selling. */
bool replay_is_on_hold(const struct replay *r);
/* The number of shards in PostgreSQL. 0: the cluster was told that it has no database. */
uint32_t replay_database_shards(const struct replay *r);
/* Writes the state as a snapshot file, and returns its header. No step and no second save may follow.
 * An existing file is refused, unless it holds exactly this state. Returns 0 or -1. */
int replay_save(struct replay *r, const char *path, struct snapshot_header *header,
                char error[static BACKUP_ERROR_SIZE]);
void replay_close(struct replay *r);

/* Opens the newest intact snapshot before the target, and replays up to the target. Damaged
 * snapshots are named in `warnings`. Returns 0, or -1 if the target cannot be reached. *replay is
 * then the newest state that can be reached before it, or NULL; the caller closes it. */
int replay_to(const struct backup_folder *folder, struct replay_target target,
              struct text *warnings, struct replay **replay, char error[static BACKUP_ERROR_SIZE]);

/* Rolls the snapshot `from` forward to the position of the snapshot `to`, and checks that `to` is
 * intact and has the same digest. Returns 0 or -1. */
int replay_compare(const struct backup_folder *folder, const struct backup_file *from,
                   const struct backup_file *to, char error[static BACKUP_ERROR_SIZE]);

/* Reads a snapshot's header, and checks it against the folder's cluster id and the file's name. */
int replay_read_header(const struct backup_folder *folder, const struct backup_file *snapshot,
                       struct snapshot_header *header, char error[static BACKUP_ERROR_SIZE]);
/* The position in the log of a snapshot: the INDEX in its name. 0: it cannot be decoded. */
uint64_t replay_snapshot_index(const struct snapshot_header *header);

#endif
