/* Reads a segment, and distinguishes an unfinished last write from damage.
 *
 * A write is unfinished if the file ends inside a record, or if the file is zero from a record's
 * start, or from a sector boundary inside the record, to its end. Some file systems leave such
 * zeros after a power loss. Any other mismatch is damage. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "storage/backup/segment_internal.h"

#define SECTOR_SIZE 512

struct segment_reader {
    char path[BACKUP_PATH_SIZE];
    uint8_t cluster_id[CLUSTER_ID_SIZE];
    FILE *file;
    uint64_t offset, next_index, term;
    uint8_t payload[SEGMENT_PAYLOAD_SIZE_MAX];
};

struct segment_reader *segment_reader_open(const char *path,
                                           const uint8_t cluster_id[static CLUSTER_ID_SIZE],
                                           uint64_t first_index)
{
    struct segment_reader *r = check_calloc(1, sizeof *r);
    snprintf(r->path, sizeof r->path, "%s", path);
    memcpy(r->cluster_id, cluster_id, CLUSTER_ID_SIZE);
    r->next_index = first_index;
    return r;
}

static enum segment_status unreadable(const struct segment_reader *r, char *error)
{
    backup_fail(error, "%s: %s", r->path, strerror(errno));
    return SEGMENT_UNREADABLE;
}

static enum segment_status damaged(const struct segment_reader *r, const char *what, char *error)
{
    backup_fail(error, "%s: damaged at offset %llu (log index %llu): %s", r->path,
                (unsigned long long)r->offset, (unsigned long long)r->next_index, what);
    return SEGMENT_DAMAGED;
}

/* Classifies a short read. */
static enum segment_status unfinished(const struct segment_reader *r, char *error)
{
    if (ferror(r->file)) {
        return unreadable(r, error);
    }
    backup_fail(error, "%s: ends with an incomplete write at offset %llu (log index %llu)", r->path,
                (unsigned long long)r->offset, (unsigned long long)r->next_index);
    return SEGMENT_UNFINISHED;
}

/* Classifies a wrong checksum over bytes that end at the offset `end`. */
static enum segment_status mismatch(const struct segment_reader *r, uint64_t end, char *error)
{
    uint64_t sector = (end - 1) / SECTOR_SIZE * SECTOR_SIZE;
    if (fseeko(r->file, (off_t)(sector > r->offset ? sector : r->offset), SEEK_SET) < 0) {
        return unreadable(r, error);
    }
    int byte = 0;
    while (byte == 0) {
        byte = getc(r->file);
    }
    return byte == EOF ? unfinished(r, error) : damaged(r, "the checksum does not match", error);
}

static bool header_is_intact(const uint8_t *header)
{
    return memcmp(header, SEGMENT_MAGIC, SEGMENT_AT_VERSION) == 0 &&
           load_u32(header + SEGMENT_AT_CRC) == crc32c(0, header, SEGMENT_AT_CRC);
}

bool segment_read_cluster_id(const char *path, uint8_t cluster_id[static CLUSTER_ID_SIZE])
{
    uint8_t header[SEGMENT_HEADER_SIZE];
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return false;
    }
    bool intact = fread(header, sizeof header, 1, file) == 1 && header_is_intact(header);
    (void)fclose(file);
    if (intact) {
        memcpy(cluster_id, header + SEGMENT_AT_CLUSTER, CLUSTER_ID_SIZE);
    }
    return intact;
}

/* Returns SEGMENT_RECORD if records may follow. */
static enum segment_status read_header(struct segment_reader *r, char *error)
{
    uint8_t header[SEGMENT_HEADER_SIZE];
    r->file = fopen(r->path, "rbe");
    if (r->file == NULL) {
        return unreadable(r, error);
    }
    if (fread(header, sizeof header, 1, r->file) != 1) {
        return unfinished(r, error);
    }
    if (!header_is_intact(header)) {
        return damaged(r, "the header is not a log segment header", error);
    }
    if (load_u32(header + SEGMENT_AT_VERSION) != SEGMENT_FORMAT_VERSION) {
        backup_fail(error, "%s: has format version %u; use a newer holdfastctl", r->path,
                    load_u32(header + SEGMENT_AT_VERSION));
        return SEGMENT_UNREADABLE;
    }
    if (memcmp(header + SEGMENT_AT_CLUSTER, r->cluster_id, CLUSTER_ID_SIZE) != 0) {
        char other[CLUSTER_ID_TEXT_SIZE];
        cluster_id_format(header + SEGMENT_AT_CLUSTER, other);
        backup_fail(error, "%s: belongs to another cluster, %s", r->path, other);
        return SEGMENT_DAMAGED;
    }
    if (load_u64(header + SEGMENT_AT_FIRST) != r->next_index) {
        backup_fail(error, "%s: has the wrong name: it starts at log index %llu", r->path,
                    (unsigned long long)load_u64(header + SEGMENT_AT_FIRST));
        return SEGMENT_DAMAGED;
    }
    r->offset = sizeof header;
    return SEGMENT_RECORD;
}

static enum segment_status read_record(struct segment_reader *r, struct segment_record *record,
                                       char *error)
{
    uint8_t head[RECORD_HEAD_SIZE];
    size_t got = fread(head, 1, sizeof head, r->file);
    if (got < sizeof head) {
        return got == 0 && !ferror(r->file) ? SEGMENT_OPEN : unfinished(r, error);
    }
    if (load_u32(head + RECORD_AT_CRC) != segment_head_crc(r->cluster_id, head)) {
        return mismatch(r, r->offset + sizeof head, error);
    }
    uint32_t type = load_u32(head + RECORD_AT_TYPE);
    uint32_t size = load_u32(head + RECORD_AT_SIZE);
    uint64_t term = load_u64(head + RECORD_AT_TERM);
    if (load_u64(head + RECORD_AT_INDEX) != r->next_index) {
        return damaged(r, "the record has the wrong index", error);
    }
    if (type == SEGMENT_TYPE_END) {
        return getc(r->file) == EOF ? SEGMENT_CLOSED
                                    : damaged(r, "data follows the closing mark", error);
    }
    if (!segment_type_is_known(type) || size > SEGMENT_PAYLOAD_SIZE_MAX || term < r->term) {
        return damaged(r, "the record's type, size or term is not valid", error);
    }
    if (fread(r->payload, 1, size, r->file) != size) {
        return unfinished(r, error);
    }
    if (load_u32(head + RECORD_AT_PAYLOAD_CRC) != crc32c(0, r->payload, size)) {
        return mismatch(r, r->offset + sizeof head + size, error);
    }
    *record = (struct segment_record){r->next_index, term, type, r->payload, size};
    r->offset += sizeof head + size;
    r->next_index++;
    r->term = term;
    return SEGMENT_RECORD;
}

enum segment_status segment_reader_next(struct segment_reader *r, struct segment_record *record,
                                        char error[static BACKUP_ERROR_SIZE])
{
    enum segment_status status = r->file == NULL ? read_header(r, error) : SEGMENT_RECORD;
    return status == SEGMENT_RECORD ? read_record(r, record, error) : status;
}

uint64_t segment_reader_offset(const struct segment_reader *r)
{
    return r->offset;
}

void segment_reader_close(struct segment_reader *r)
{
    if (r->file != NULL) {
        (void)fclose(r->file);
    }
    free(r);
}
