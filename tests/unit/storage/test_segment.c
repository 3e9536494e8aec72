/* The folder and the log segments of a continuous backup, intact and with every kind of damage. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/file.h"
#include "base/prng.h"
#include "storage/backup/log.h"
#include "storage/backup/segment_internal.h"
#include "tests/unit/scratch.h"

#define FILE_SIZE_MAX 8192

static const uint8_t cluster[CLUSTER_ID_SIZE] = {1, 2, 3};
static char directory[SCRATCH_SIZE];
static char error[BACKUP_ERROR_SIZE];
static struct backup_folder folder;
static struct text warnings;

static size_t payload_of(uint64_t index, uint8_t payload[static 256])
{
    struct prng prng = prng_init(index);
    size_t size = index % 4 == 0 ? 0 : 1 + prng_below(&prng, 200);
    for (size_t i = 0; i < size; i++) {
        payload[i] = (uint8_t)(1 + prng_below(&prng, 255));
    }
    return size;
}

static void append(struct segment_writer *w, uint64_t last)
{
    for (uint64_t index = segment_writer_next_index(w); index <= last; index++) {
        uint8_t payload[256];
        struct segment_record record = {index, 1 + index / 7, (enum segment_type)(1 + index % 3),
                                        payload, payload_of(index, payload)};
        assert_int_equal(segment_writer_append(w, &record, error), 0);
    }
    assert_int_equal(segment_writer_sync(w, error), 0);
}

/* Three segments: 1 to 10, 11 to 20 and, still open, 21 to 30. */
static int set_up(void **state)
{
    struct segment_writer *w;
    (void)state;
    scratch_create(directory, "segment");
    assert_int_equal(backup_folder_create(directory, cluster, &folder, error), 0);
    assert_int_equal(segment_writer_open(&folder, &w, error), 0);
    for (uint64_t first = 1; first <= 21; first += 10) {
        assert_int_equal(segment_writer_begin(w, first, error), 0);
        append(w, first + 9);
    }
    segment_writer_close(w);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    backup_folder_close(&folder);
    text_close(&warnings);
    scratch_remove(directory);
    return 0;
}

static const char *segment(uint64_t index)
{
    static char paths[2][BACKUP_PATH_SIZE];
    static unsigned turn;
    char *path = paths[turn++ % 2];
    backup_folder_path(&folder, BACKUP_SEGMENT, index, NULL, path);
    return path;
}

static void write_file(const char *path, const void *data, size_t size)
{
    FILE *file = fopen(path, "wbe");
    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

static size_t read_file(const char *path, char data[static FILE_SIZE_MAX])
{
    ssize_t size = file_read(path, data, FILE_SIZE_MAX);
    assert_true(size > 0);
    return (size_t)size;
}

/* Reads the log from `first`, checks every record, and returns the last index that was read. */
static uint64_t read_log(uint64_t first, int expected)
{
    struct backup_log log;
    struct segment_record record;
    int result;
    text_clear(&warnings);
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
    backup_log_init(&log, &folder, first, &warnings);
    while ((result = backup_log_next(&log, &record, error)) > 0) {
        uint8_t payload[256];
        assert_int_equal(record.index, first++);
        assert_int_equal(record.term, 1 + record.index / 7);
        assert_int_equal(record.type, 1 + record.index % 3);
        assert_int_equal(record.size, payload_of(record.index, payload));
        assert_memory_equal(record.payload, payload, record.size);
    }
    backup_log_close(&log);
    assert_int_equal(result, expected);
    return first - 1;
}

static void test_reads_from_every_index(void **state)
{
    (void)state;
    for (uint64_t first = 1; first <= 31; first++) {
        assert_int_equal(read_log(first, 0), 30);
        assert_int_equal(warnings.len, 0);
    }
}

static void test_every_flipped_byte_is_named(void **state)
{
    struct prng prng = prng_init(1);
    char data[FILE_SIZE_MAX];
    (void)state;
    for (uint64_t first = 11; first <= 21; first += 10) {
        size_t size = read_file(segment(first), data);
        for (size_t at = 0; at < size; at++) {
            char good = data[at];
            bool is_in_closing_mark = first == 11 && at >= size - RECORD_HEAD_SIZE;
            data[at] = (char)(good ^ (1 << prng_below(&prng, 8)));
            write_file(segment(first), data, size);
            uint64_t last = read_log(1, is_in_closing_mark ? 0 : -1);
            assert_true(is_in_closing_mark ? last == 30 : last < first + 9);
            assert_non_null(strstr(is_in_closing_mark ? warnings.data : error, segment(first)));
            data[at] = good;
        }
        write_file(segment(first), data, size);
    }
}

static void test_every_cut_of_an_older_segment_is_named(void **state)
{
    char data[FILE_SIZE_MAX];
    size_t size = read_file(segment(11), data);
    (void)state;
    for (size_t length = 0; length < size - RECORD_HEAD_SIZE; length++) {
        write_file(segment(11), data, length);
        assert_in_range(read_log(1, -1), 10, 19);
        assert_non_null(strstr(error, segment(11)));
        assert_non_null(strstr(error, "truncated"));
    }
}

static void resume_and_complete(uint64_t last)
{
    struct segment_writer *w;
    assert_int_equal(segment_writer_open(&folder, &w, error), 0);
    assert_int_equal(segment_writer_next_index(w), last + 1);
    append(w, 30);
    segment_writer_close(w);
    assert_int_equal(read_log(1, 0), 30);
    assert_int_equal(warnings.len, 0);
}

static void test_every_cut_of_the_newest_segment_is_resumed(void **state)
{
    char data[FILE_SIZE_MAX];
    size_t size = read_file(segment(21), data);
    size_t unreported = 0;
    (void)state;
    for (size_t length = 0; length < size; length++) {
        write_file(segment(21), data, length);
        uint64_t last = read_log(1, 0);
        assert_in_range(last, 20, 29);
        unreported += warnings.len == 0;
        resume_and_complete(last);
    }
    assert_int_equal(unreported, 10); /* the cuts between two records */
}

static void test_zeros_after_a_power_loss_are_an_unfinished_write(void **state)
{
    char data[FILE_SIZE_MAX] = {0};
    size_t size = read_file(segment(21), data);
    (void)state;
    write_file(segment(21), data, size + 100);
    assert_int_equal(read_log(1, 0), 30);
    assert_non_null(strstr(text_cstring(&warnings), "incomplete write"));
    resume_and_complete(30);
    memset(data + 512, 0, size - 512);
    write_file(segment(21), data, size);
    resume_and_complete(read_log(1, 0));
    data[size - 1] = 1;
    write_file(segment(21), data, size);
    read_log(1, -1);
}

static void test_missing_segments(void **state)
{
    (void)state;
    assert_int_equal(unlink(segment(21)), 0);
    assert_int_equal(read_log(1, -1), 20);
    assert_non_null(strstr(error, segment(11)));
    resume_and_complete(20);
    assert_int_equal(unlink(segment(11)), 0);
    assert_int_equal(read_log(1, -1), 10);
    assert_non_null(strstr(error, "entries 11 to 20 are missing"));
    assert_int_equal(unlink(segment(1)), 0);
    assert_int_equal(read_log(5, -1), 4);
    assert_non_null(strstr(error, "entries 5 to 20 are missing"));
    assert_int_equal(read_log(21, 0), 30);
}

static void test_misnamed_and_foreign_segments(void **state)
{
    (void)state;
    folder.cluster_id[0]++;
    assert_int_equal(read_log(1, -1), 0);
    assert_non_null(strstr(error, "another cluster, 01020300-"));
    folder.cluster_id[0]--;
    assert_int_equal(rename(segment(21), segment(11)), 0);
    assert_int_equal(read_log(1, -1), 10);
    assert_non_null(strstr(error, "wrong name"));
}

static void test_the_writer_refuses_and_recovers(void **state)
{
    struct segment_writer *w;
    struct segment_writer *second;
    char data[FILE_SIZE_MAX];
    size_t size = read_file(segment(21), data);
    (void)state;
    assert_int_equal(segment_writer_open(&folder, &w, error), 0);
    assert_int_equal(segment_writer_open(&folder, &second, error), -1);
    assert_int_equal(segment_writer_begin(w, 30, error), -1);
    const struct segment_record wrong[] = {
        {32, 9, SEGMENT_NOOP}, {30, 9, SEGMENT_NOOP}, {31, 1, SEGMENT_NOOP}, {31, 9, 0}};
    for (size_t i = 0; i < ARRAY_COUNT(wrong); i++) {
        assert_int_equal(segment_writer_append(w, &wrong[i], error), -1);
    }
    segment_writer_close(w);
    data[size / 2] ^= 1;
    write_file(segment(21), data, size);
    assert_int_equal(segment_writer_open(&folder, &w, error), 1);
    assert_int_equal(segment_writer_begin(w, segment_writer_next_index(w), error), 0);
    append(w, 35);
    segment_writer_close(w);
    assert_int_equal(read_log(1, 0), 35);
    assert_non_null(strstr(text_cstring(&warnings), segment(21)));
}

static void test_dumps_and_listing(void **state)
{
    static const char *const ignored[] = {
        "log-5.log", "log-00000000000000000040.log.part", ".log-00000000000000000040.log.Xy12",
        "log-99999999999999999999.log", "postgres-00000000000000000040-.dump"};
    char path[BACKUP_PATH_SIZE];
    char other[BACKUP_PATH_SIZE + 64];
    struct backup_folder *folders;
    size_t count;
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(ignored); i++) {
        snprintf(other, sizeof other, "%s/%s", folder.path, ignored[i]);
        write_file(other, "x", 1);
    }
    backup_folder_path(&folder, BACKUP_DUMP, 7, "db-2", path);
    snprintf(other, sizeof other, "%s.part", path);
    write_file(other, "dump", 4);
    assert_int_equal(backup_dump_commit(path, error), 0);
    assert_int_equal(backup_dump_verify(path, error), 0);
    write_file(path, "dumb", 4);
    assert_int_equal(backup_dump_verify(path, error), -1);
    assert_non_null(strstr(error, path));
    snprintf(other, sizeof other, "%s/copy", directory);
    for (int is_copy = 0; is_copy <= 1; is_copy++) {
        assert_int_equal(backup_folders_list(is_copy ? other : directory, &folders, &count, error),
                         0);
        assert_int_equal(count, 1);
        assert_memory_equal(folders[0].cluster_id, cluster, sizeof cluster);
        assert_int_equal(folders[0].files[BACKUP_SEGMENT].count, 3);
        assert_int_equal(folders[0].files[BACKUP_DUMP].count, 1);
        assert_string_equal(folders[0].files[BACKUP_DUMP].items[0].server, "db-2");
        backup_folders_close(folders, count);
        assert_true(is_copy || rename(folder.path, other) == 0);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_reads_from_every_index),
        TEST(test_every_flipped_byte_is_named),
        TEST(test_every_cut_of_an_older_segment_is_named),
        TEST(test_every_cut_of_the_newest_segment_is_resumed),
        TEST(test_zeros_after_a_power_loss_are_an_unfinished_write),
        TEST(test_missing_segments),
        TEST(test_misnamed_and_foreign_segments),
        TEST(test_the_writer_refuses_and_recovers),
        TEST(test_dumps_and_listing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
