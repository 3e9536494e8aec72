/* Appends to the newest segment of a folder.
 *
 * A segment is closed and synced before its successor appears, and the successor appears by rename
 * with a complete header. After a crash, only the newest segment can therefore be unfinished. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/text.h"
#include "storage/backup/segment_internal.h"

struct segment_writer {
    struct backup_folder folder; /* without its listing */
    char path[BACKUP_PATH_SIZE]; /* of the current segment */
    int lock, fd;                /* fd is -1 while there is no segment to append to */
    uint64_t first_index, next_index, term;
    uint64_t written; /* bytes in the file */
    struct text buffer;
};

static int fail_errno(const char *path, char *error)
{
    return backup_fail(error, "%s: %s", path, strerror(errno));
}

static void buffer_record(struct segment_writer *w, uint32_t type, const void *payload, size_t size)
{
    uint8_t head[RECORD_HEAD_SIZE];
    store_u32(head + RECORD_AT_TYPE, type);
    store_u32(head + RECORD_AT_SIZE, (uint32_t)size);
    store_u64(head + RECORD_AT_INDEX, w->next_index);
    store_u64(head + RECORD_AT_TERM, w->term);
    store_u32(head + RECORD_AT_PAYLOAD_CRC, size > 0 ? crc32c(0, payload, size) : 0);
    store_u32(head + RECORD_AT_CRC, segment_head_crc(w->folder.cluster_id, head));
    text_append(&w->buffer, head, sizeof head);
    if (size > 0) {
        text_append(&w->buffer, payload, size);
    }
}

int segment_writer_sync(struct segment_writer *w, char error[static BACKUP_ERROR_SIZE])
{
    if (w->buffer.len == 0) {
        return 0;
    }
    for (size_t done = 0; done < w->buffer.len;) {
        ssize_t n =
            pwrite(w->fd, w->buffer.data + done, w->buffer.len - done, (off_t)(w->written + done));
        if (n < 0 && errno != EINTR) {
            return fail_errno(w->path, error);
        }
        done += n > 0 ? (size_t)n : 0;
    }
    if (fdatasync(w->fd) < 0) {
        return fail_errno(w->path, error);
    }
    struct stat file;
    if (fstat(w->fd, &file) == 0 && file.st_nlink == 0) {
        return backup_fail(error, "%s: was removed", w->path);
    }
    w->written += w->buffer.len;
    text_clear(&w->buffer);
    return 0;
}

/* Creates the segment that starts at next_index. */
static int create_segment(struct segment_writer *w, char *error)
{
    char part[BACKUP_PATH_SIZE + 8];
    uint8_t header[SEGMENT_HEADER_SIZE];
    w->first_index = w->next_index;
    w->written = 0;
    backup_folder_path(&w->folder, BACKUP_SEGMENT, w->first_index, NULL, w->path);
    snprintf(part, sizeof part, "%s.part", w->path);
    w->fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (w->fd < 0) {
        return fail_errno(part, error);
    }
    struct writer out = writer_init(header, sizeof header);
    writer_bytes(&out, SEGMENT_MAGIC, SEGMENT_AT_VERSION);
    writer_u32(&out, SEGMENT_FORMAT_VERSION);
    writer_bytes(&out, w->folder.cluster_id, CLUSTER_ID_SIZE);
    writer_u64(&out, w->first_index);
    writer_u32(&out, crc32c(0, header, SEGMENT_AT_CRC));
    text_append(&w->buffer, header, sizeof header);
    if (segment_writer_sync(w, error) < 0) {
        (void)unlink(part);
        return -1;
    }
    if (rename(part, w->path) < 0 || file_sync(w->folder.path) < 0) {
        return fail_errno(w->path, error);
    }
    return 0;
}

int segment_writer_begin(struct segment_writer *w, uint64_t first_index,
                         char error[static BACKUP_ERROR_SIZE])
{
    if (first_index == 0 || first_index < w->next_index) {
        return backup_fail(error, "%s: a segment cannot start at log index %llu; the next is %llu",
                           w->folder.path, (unsigned long long)first_index,
                           (unsigned long long)w->next_index);
    }
    if (w->fd >= 0) {
        bool is_empty = w->next_index == w->first_index;
        if (!is_empty) {
            buffer_record(w, SEGMENT_TYPE_END, NULL, 0);
        }
        if (segment_writer_sync(w, error) < 0) {
            return -1;
        }
        close(w->fd);
        w->fd = -1;
        if (is_empty && unlink(w->path) < 0) {
            return fail_errno(w->path, error);
        }
    }
    w->next_index = first_index;
    return create_segment(w, error);
}

int segment_writer_append(struct segment_writer *w, const struct segment_record *record,
                          char error[static BACKUP_ERROR_SIZE])
{
    CHECK(w->fd >= 0);
    if (record->index != w->next_index || record->term < w->term ||
        !segment_type_is_known(record->type) || record->size > SEGMENT_PAYLOAD_SIZE_MAX) {
        return backup_fail(error,
                           "%s: the entry with index %llu, term %llu, type %u and %zu bytes cannot "
                           "follow index %llu of term %llu",
                           w->path, (unsigned long long)record->index,
                           (unsigned long long)record->term, (unsigned)record->type, record->size,
                           (unsigned long long)(w->next_index - 1), (unsigned long long)w->term);
    }
    w->term = record->term;
    buffer_record(w, record->type, record->payload, record->size);
    w->next_index++;
    return 0;
}

/* Continues after the last intact record of the newest segment. Returns as segment_writer_open. */
static int resume(struct segment_writer *w, const struct backup_file *newest, char *error)
{
    struct segment_reader *r =
        segment_reader_open(newest->path, w->folder.cluster_id, newest->index);
    struct segment_record record;
    enum segment_status status;
    memcpy(w->path, newest->path, sizeof w->path);
    w->first_index = newest->index;
    w->next_index = newest->index;
    while ((status = segment_reader_next(r, &record, error)) == SEGMENT_RECORD) {
        w->next_index = record.index + 1;
        w->term = record.term;
    }
    w->written = segment_reader_offset(r);
    segment_reader_close(r);
    if (status == SEGMENT_UNREADABLE || status == SEGMENT_DAMAGED) {
        return status == SEGMENT_DAMAGED ? 1 : -1;
    }
    if (status == SEGMENT_CLOSED || w->written == 0) {
        return create_segment(w, error);
    }
    w->fd = open(w->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
    if (w->fd < 0 || ftruncate(w->fd, (off_t)w->written) < 0 || fdatasync(w->fd) < 0) {
        return fail_errno(w->path, error);
    }
    return 0;
}

static int lock_folder(struct segment_writer *w, char *error)
{
    char path[BACKUP_PATH_SIZE + 8];
    snprintf(path, sizeof path, "%s/lock", w->folder.path);
    w->lock = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (w->lock >= 0 && flock(w->lock, LOCK_EX | LOCK_NB) == 0) {
        return 0;
    }
    return errno == EWOULDBLOCK
               ? backup_fail(error, "%s: another backup process is writing to this folder",
                             w->folder.path)
               : fail_errno(path, error);
}

int segment_writer_open(struct backup_folder *folder, struct segment_writer **writer,
                        char error[static BACKUP_ERROR_SIZE])
{
    struct segment_writer *w = check_calloc(1, sizeof *w);
    const struct backup_files *segments = &folder->files[BACKUP_SEGMENT];
    memcpy(w->folder.path, folder->path, sizeof folder->path);
    memcpy(w->folder.cluster_id, folder->cluster_id, CLUSTER_ID_SIZE);
    w->fd = -1;
    int result = lock_folder(w, error) < 0 ? -1 : backup_folder_refresh(folder, error);
    if (result == 0 && segments->count > 0) {
        result = resume(w, &segments->items[segments->count - 1], error);
    }
    if (result < 0) {
        segment_writer_close(w);
        return -1;
    }
    *writer = w;
    return result;
}

uint64_t segment_writer_next_index(const struct segment_writer *w)
{
    return w->next_index;
}

uint64_t segment_writer_size(const struct segment_writer *w)
{
    return w->written + w->buffer.len;
}

void segment_writer_close(struct segment_writer *w)
{
    if (w->fd >= 0) {
        close(w->fd);
    }
    if (w->lock >= 0) {
        close(w->lock);
    }
    text_close(&w->buffer);
    free(w);
}
