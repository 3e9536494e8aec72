/* Log segments of a continuous backup (storage/backup/segment.h).
 *
 * Input: a mode byte, then changes to a good segment as (u16 offset, byte); the offset 65535 cuts
 * the file. Mode 1 also corrects the checksums afterwards, to reach the checks behind them. In mode
 * 2 the rest of the input is the file.
 * Asserted: indexes are consecutive; a failure names the file; and without corrected checksums,
 * only the original records are read, and a changed file never counts as closed. */
#include <stdio.h>

#include "base/file.h"
#include "storage/backup/segment_internal.h"
#include "tests/fuzz/fuzz.h"

enum { AS_CHANGED, AS_CORRECTED, AS_FILE, AS_COUNT };
enum { FIRST = 5, RECORDS = 8, FILE_SIZE_MAX = 2048 };

static const uint8_t cluster[CLUSTER_ID_SIZE] = {7};
static char path[BACKUP_PATH_SIZE];
static char good[FILE_SIZE_MAX];
static size_t good_size;
static uint8_t payload[RECORDS * 32];

void fuzz_begin(void)
{
    char error[BACKUP_ERROR_SIZE];
    struct backup_folder folder;
    struct segment_writer *w;
    memset(payload, 'x', sizeof payload);
    CHECK(backup_folder_create(fuzz_directory(), cluster, &folder, error) == 0);
    CHECK(segment_writer_open(&folder, &w, error) == 0);
    CHECK(segment_writer_begin(w, FIRST, error) == 0);
    for (size_t i = 0; i < RECORDS; i++) {
        const struct segment_record record = {FIRST + i, 2, SEGMENT_BATCH, payload, 32 * i};
        CHECK(segment_writer_append(w, &record, error) == 0);
    }
    CHECK(segment_writer_begin(w, FIRST + RECORDS, error) == 0);
    segment_writer_close(w);
    backup_folder_path(&folder, BACKUP_SEGMENT, FIRST, NULL, path);
    backup_folder_close(&folder);
    ssize_t size = file_read(path, good, sizeof good);
    CHECK(size > 0);
    good_size = (size_t)size;
}

static void correct_checksums(uint8_t *data, size_t size)
{
    store_u32(data + SEGMENT_AT_CRC, crc32c(0, data, SEGMENT_AT_CRC));
    for (size_t at = SEGMENT_HEADER_SIZE; at + RECORD_HEAD_SIZE <= size;) {
        uint8_t *head = data + at;
        size_t length = load_u32(head + RECORD_AT_SIZE);
        at += RECORD_HEAD_SIZE + length;
        if (at <= size) {
            store_u32(head + RECORD_AT_PAYLOAD_CRC, crc32c(0, head + RECORD_HEAD_SIZE, length));
        }
        store_u32(head + RECORD_AT_CRC, segment_head_crc(cluster, head));
    }
}

static enum segment_status read_all(bool is_original)
{
    char error[BACKUP_ERROR_SIZE] = "";
    struct segment_reader *reader = segment_reader_open(path, cluster, FIRST);
    struct segment_record record;
    enum segment_status status;
    for (size_t i = 0; (status = segment_reader_next(reader, &record, error)) == SEGMENT_RECORD;
         i++) {
        CHECK(record.index == FIRST + i);
        CHECK(segment_type_is_known(record.type));
        CHECK(record.size <= SEGMENT_PAYLOAD_SIZE_MAX);
        if (is_original) {
            CHECK(i < RECORDS && record.term == 2 && record.size == 32 * i);
            CHECK(memcmp(record.payload, payload, record.size) == 0);
        }
    }
    segment_reader_close(reader);
    CHECK(status == SEGMENT_CLOSED || status == SEGMENT_OPEN || strstr(error, path) != NULL);
    return status;
}

void fuzz_one(const uint8_t *data, size_t size)
{
    struct reader r = reader_init(data, size);
    uint8_t mode = reader_u8(&r) % AS_COUNT;
    uint8_t copy[FILE_SIZE_MAX];
    if (mode == AS_FILE) {
        struct str file = fuzz_rest(&r);
        fuzz_write_file(path, file.ptr, file.len);
        (void)read_all(false);
        return;
    }
    memcpy(copy, good, sizeof copy);
    size_t length = fuzz_damage(&r, copy, good_size);
    if (mode == AS_CORRECTED) {
        correct_checksums(copy, length);
    }
    bool is_changed = length != good_size || memcmp(copy, good, length) != 0;
    fuzz_write_file(path, copy, length);
    enum segment_status status = read_all(mode == AS_CHANGED);
    CHECK(is_changed ? status != SEGMENT_CLOSED || mode == AS_CORRECTED : status == SEGMENT_CLOSED);
}

void fuzz_seeds(void)
{
    uint8_t file[1 + FILE_SIZE_MAX] = {AS_FILE};
    memcpy(file + 1, good, good_size);
    fuzz_seed("file", file, 1 + good_size);
    fuzz_seed("whole", "\0", 1);
    fuzz_seed("changed", "\0\x90\0\7", 4);
    fuzz_seed("cut", "\0\xff\xff\x80", 4);
    fuzz_seed("corrected-version", "\1\x08\0\2", 4);
    fuzz_seed("corrected-type", "\1\x28\0\x09", 4);
    fuzz_seed("corrected-size", "\1\x2e\0\x7f", 4);
    fuzz_seed("corrected-index", "\1\x30\0\x09", 4);
}
