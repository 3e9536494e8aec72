/* log: reads the archived log across the segments of a folder, without leaving out an index. */
#ifndef STORAGE_BACKUP_LOG_H
#define STORAGE_BACKUP_LOG_H

#include "base/text.h"
#include "storage/backup/segment.h"

struct backup_log {
    const struct backup_files *segments;
    const uint8_t *cluster_id;
    struct text *warnings;
    struct segment_reader *reader; /* NULL until the first read */
    size_t following;              /* the segment after the reader's */
    uint64_t next_index;
};

/* Borrows the folder. Lines about tolerated defects are appended to `warnings`, which may be NULL. */
void backup_log_init(struct backup_log *log, const struct backup_folder *folder,
                     uint64_t first_index, struct text *warnings);
/* Returns 1 with the next record, 0 at the end of the log, or -1 at a gap or damage. 0 and -1 are
 * final. The payload is valid until the next call. */
int backup_log_next(struct backup_log *log, struct segment_record *record,
                    char error[static BACKUP_ERROR_SIZE]);
void backup_log_close(struct backup_log *log);

#endif
