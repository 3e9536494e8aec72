/* segment: the committed log in the files of a backup folder (storage/README.md has the format).
 *
 * Writing: segment_writer_open continues the newest segment → segment_writer_begin, if there is
 * none, after a gap, or to start a new file → segment_writer_append for each entry →
 * segment_writer_sync. Reading: segment_reader_open → segment_reader_next until it returns
 * something other than SEGMENT_RECORD.
 *
 * Every function blocks. One that fails writes one line into `error` that names the file. */
#ifndef STORAGE_BACKUP_SEGMENT_H
#define STORAGE_BACKUP_SEGMENT_H

#include <stddef.h>
#include <stdint.h>

#include "storage/backup/folder.h"

#define SEGMENT_PAYLOAD_SIZE_MAX (1u << 20)

/* These values are stored. */
enum segment_type { SEGMENT_BATCH = 1, SEGMENT_NOOP = 2, SEGMENT_CONFIGURATION = 3 };

struct segment_record {
    uint64_t index, term;
    enum segment_type type;
    const void *payload; /* the entry's data, as in the Raft log */
    size_t size;
};

/* ---- writing ---- */

struct segment_writer;

/* Locks the folder against a second writer, reads its newest segment and cuts off an unfinished
 * last write. Returns 0 or -1. If that segment is damaged, it returns 1 with a usable writer and
 * the damage in `error`: the file stays as it is, and segment_writer_begin must follow. */
int segment_writer_open(struct backup_folder *folder, struct segment_writer **writer,
                        char error[static BACKUP_ERROR_SIZE]);
/* The index that the next record must have: the one after the last intact record. 0: the folder
 * has no segment. */
uint64_t segment_writer_next_index(const struct segment_writer *w);
/* The size of the current segment, including what is not synced yet. */
uint64_t segment_writer_size(const struct segment_writer *w);
/* Closes the current segment and creates one that starts at first_index, which is at least
 * segment_writer_next_index. A higher one leaves a gap, so a snapshot must cover the entries
 * before it. A segment without intact records is replaced. */
int segment_writer_begin(struct segment_writer *w, uint64_t first_index,
                         char error[static BACKUP_ERROR_SIZE]);
/* Buffers a record. It refuses any index but the next one, and a record that is not valid. */
int segment_writer_append(struct segment_writer *w, const struct segment_record *record,
                          char error[static BACKUP_ERROR_SIZE]);
/* Writes the buffered records and makes them durable. After a failure of this function or of
 * segment_writer_begin, close the writer and open it again. */
int segment_writer_sync(struct segment_writer *w, char error[static BACKUP_ERROR_SIZE]);
/* Frees the writer and drops what is not synced. The segment stays open for the next writer. */
void segment_writer_close(struct segment_writer *w);

/* ---- reading ---- */

enum segment_status {
    SEGMENT_RECORD,     /* the next record was read */
    SEGMENT_CLOSED,     /* the end of a closed segment */
    SEGMENT_OPEN,       /* the file ends after a complete record, without the closing mark */
    SEGMENT_UNFINISHED, /* the file ends with an incomplete write; `error` says where */
    SEGMENT_DAMAGED,    /* `error` says what and where */
    SEGMENT_UNREADABLE, /* a system call failed or the format is newer; see `error` */
};

struct segment_reader;

/* Never fails: segment_reader_next reports a file that cannot be read, or whose header does not
 * match the cluster id and the first index. */
struct segment_reader *segment_reader_open(const char *path,
                                           const uint8_t cluster_id[static CLUSTER_ID_SIZE],
                                           uint64_t first_index);
/* The payload is valid until the next call. Any status but SEGMENT_RECORD is final. */
enum segment_status segment_reader_next(struct segment_reader *r, struct segment_record *record,
                                        char error[static BACKUP_ERROR_SIZE]);
/* The size of the intact part that was read so far, without the closing mark. */
uint64_t segment_reader_offset(const struct segment_reader *r);
void segment_reader_close(struct segment_reader *r);

#endif
