/* Replay of a backup folder, compared with an engine that applied the same batches directly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/crc32c.h"
#include "engine/checkpoint.h"
#include "engine/state/status.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "server/group/checkpoint_driver.h"
#include "server/start/replay.h"
#include "storage/backup/segment.h"
#include "tests/fuzz/commands.h"
#include "tests/unit/scratch.h"

/* Odd indexes hold a batch with one example command, even ones a no-op or a configuration. */
#define LAST            (2 * (uint64_t)COMMANDS_EXAMPLES)
#define TIME_OF(index)  (2000 + 10 * (int64_t)(index))
#define SEGMENT_ENTRIES 25
#define FIRST_SNAPSHOT  4
#define SECOND_SNAPSHOT 60

static const uint8_t cluster[CLUSTER_ID_SIZE] = {7};
static char directory[SCRATCH_SIZE];
static char error[BACKUP_ERROR_SIZE];
static struct backup_folder folder;
static struct text warnings;
static uint64_t digests[LAST + 1];

static const char *path_of(enum backup_kind kind, uint64_t index)
{
    static char paths[2][BACKUP_PATH_SIZE];
    static unsigned turn;
    char *path = paths[turn++ % 2];
    backup_folder_path(&folder, kind, index, NULL, path);
    return path;
}

static struct segment_record entry_at(uint64_t index)
{
    static uint8_t batch[BATCH_SIZE_MAX];
    uint8_t encoded[COMMAND_SIZE_MAX];
    struct batch_builder builder;
    struct command command;
    if (index % 2 == 0) {
        return index % 10 == 0 ? (struct segment_record){index, 1, SEGMENT_CONFIGURATION, "abc", 3}
                               : (struct segment_record){index, 1, SEGMENT_NOOP};
    }
    assert_true(commands_example((unsigned)index / 2, &command));
    batch_begin(&builder, batch, sizeof batch);
    assert_true(batch_add(&builder, encoded, command_encode(&command, encoded, sizeof encoded)));
    return (struct segment_record){index, 1, SEGMENT_BATCH, batch,
                                   batch_end(&builder, TIME_OF(index))};
}

/* Applies the log up to `last`, except the entry `skipped`. */
static struct engine *engine_at(uint64_t last, uint64_t skipped, uint64_t *digests_out)
{
    struct engine *e = engine_create();
    for (uint64_t index = 1; index <= last; index++) {
        struct segment_record entry = entry_at(index);
        if (entry.type == SEGMENT_BATCH && index != skipped) {
            engine_apply(e, index, entry.payload, entry.size, NULL, NULL);
        }
        if (digests_out != NULL) {
            digests_out[index] = engine_digest(e);
        }
    }
    return e;
}

struct block {
    uint32_t head[3];
    uint8_t data[ENGINE_BLOCK_SIZE_MAX];
};
static struct block blocks[256];

static void gather_cb(void *ctx, const struct engine_block *block)
{
    uint64_t *count = ctx;
    if (block->size > 0) {
        assert_true(*count < ARRAY_COUNT(blocks));
        blocks[*count] = (struct block){{block->table, block->number, block->size}};
        memcpy(blocks[(*count)++].data, block->data, block->size);
    }
}

static int compare_blocks(const void *left, const void *right)
{
    const uint32_t *a = left;
    const uint32_t *b = right;
    size_t field = a[0] == b[0];
    return (a[field] > b[field]) - (a[field] < b[field]);
}

static void write_snapshot(uint64_t index, uint64_t skipped, uint8_t cluster_byte)
{
    struct engine *e = engine_at(index, skipped, NULL);
    const struct replica_position position = {.index = index, .term = 1, .configuration_index = 1};
    struct snapshot_header header = {.cluster_id = {cluster_byte},
                                     .index = engine_index(e),
                                     .term = 1,
                                     .digest = engine_digest(e),
                                     .time_ms = engine_time_ms(e)};
    struct snapshot_writer *w;
    header.position_size = (uint32_t)position_encode(&position, header.position);
    engine_checkpoint_begin(e, gather_cb, &header.blocks_count);
    while (engine_checkpoint_step(e, 100) > 0) {
    }
    engine_checkpoint_end(e, true);
    engine_destroy(e);
    qsort(blocks, header.blocks_count, sizeof blocks[0], compare_blocks);
    assert_int_equal(
        snapshot_writer_open(path_of(BACKUP_SNAPSHOT, index), true, &header, &w, error), 0);
    for (size_t i = 0; i < header.blocks_count; i++) {
        size_t size = sizeof blocks[i].head + blocks[i].head[2];
        assert_int_equal(
            snapshot_writer_put(w, &blocks[i], size, crc32c(0, &blocks[i], size), error), 0);
    }
    assert_int_equal(snapshot_writer_commit(w, error), 0);
}

static int set_up(void **state)
{
    struct segment_writer *w;
    (void)state;
    scratch_create(directory, "replay");
    assert_int_equal(backup_folder_create(directory, cluster, &folder, error), 0);
    assert_int_equal(segment_writer_open(&folder, &w, error), 0);
    for (uint64_t index = 1; index <= LAST; index++) {
        struct segment_record entry = entry_at(index);
        assert_true(index % SEGMENT_ENTRIES != 1 || segment_writer_begin(w, index, error) == 0);
        assert_int_equal(segment_writer_append(w, &entry, error), 0);
    }
    assert_int_equal(segment_writer_sync(w, error), 0);
    segment_writer_close(w);
    engine_destroy(engine_at(LAST, 0, digests));
    write_snapshot(FIRST_SNAPSHOT, 0, cluster[0]);
    write_snapshot(SECOND_SNAPSHOT, 0, cluster[0]);
    return backup_folder_refresh(&folder, error);
}

static int tear_down(void **state)
{
    (void)state;
    backup_folder_close(&folder);
    text_close(&warnings);
    scratch_remove(directory);
    return 0;
}

static struct replay_target at_index(uint64_t index)
{
    return (struct replay_target){index, INT64_MAX};
}

static struct replay_target at_time(int64_t time_ms)
{
    return (struct replay_target){UINT64_MAX, time_ms};
}

/* Returns the index that was reached, or 0. */
static uint64_t reach(struct replay_target target, int expected)
{
    struct replay *r;
    text_clear(&warnings);
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
    assert_int_equal(replay_to(&folder, target, &warnings, &r, error), expected);
    uint64_t index = r != NULL ? replay_index(r) : 0;
    assert_true(r == NULL || engine_digest(replay_engine(r)) == digests[index]);
    replay_close(r);
    return index;
}

static int save(uint64_t index, const char *path)
{
    struct snapshot_header header;
    struct replay *r;
    assert_int_equal(replay_to(&folder, at_index(index), NULL, &r, error), 0);
    int result = replay_save(r, path, &header, error);
    replay_close(r);
    return result;
}

static void test_every_index_gives_a_valid_snapshot(void **state)
{
    char path[SCRATCH_SIZE + 8];
    (void)state;
    snprintf(path, sizeof path, "%s/out", directory);
    for (uint64_t index = FIRST_SNAPSHOT; index <= LAST; index++) {
        struct snapshot_header header;
        struct replica_position position;
        (void)unlink(path);
        assert_int_equal(save(index, path), 0);
        assert_int_equal(snapshot_load(path, &header, NULL, NULL, error), 0);
        assert_int_equal(header.digest, digests[index]);
        assert_int_equal(position_decode(&position, header.position, header.position_size), 0);
        assert_int_equal(position.index, index);
        assert_true(index < 70 || position.configuration_index == index / 10 * 10);
    }
    assert_int_equal(save(LAST, path), 0);
    assert_int_equal(save(LAST - 2, path), -1);
    assert_non_null(strstr(error, "already exists"));
}

static void test_targets(void **state)
{
    (void)state;
    assert_int_equal(reach(REPLAY_NEWEST, 0), LAST);
    assert_int_equal(reach(at_time(TIME_OF(31)), 0), 32);
    assert_int_equal(reach(at_time(TIME_OF(31) - 1), 0), 30);
    assert_int_equal(reach(at_time(TIME_OF(LAST - 1)), 0), LAST);
    assert_int_equal(reach(at_time(TIME_OF(LAST)), -1), LAST);
    assert_int_equal(reach(at_index(LAST + 1), -1), LAST);
    assert_int_equal(reach(at_index(FIRST_SNAPSHOT - 1), -1), 0);
    assert_int_equal(reach(at_time(TIME_OF(1)), -1), 0);
}

static void test_a_gap_is_refused_only_where_it_matters(void **state)
{
    (void)state;
    assert_int_equal(unlink(path_of(BACKUP_SEGMENT, 26)), 0);
    assert_int_equal(reach(at_index(40), -1), 25);
    assert_non_null(strstr(error, "entries 26 to 50 are missing"));
    assert_int_equal(reach(at_index(25), 0), 25);
    assert_int_equal(reach(at_time(TIME_OF(25)), 0), 25);
    assert_int_equal(reach(REPLAY_NEWEST, 0), LAST);
}

static void test_an_unusable_snapshot_is_replaced_by_the_log(void **state)
{
    (void)state;
    write_snapshot(SECOND_SNAPSHOT, 0, 8);
    assert_int_equal(reach(REPLAY_NEWEST, 0), LAST);
    assert_non_null(strstr(text_cstring(&warnings), "another cluster"));
    write_snapshot(50, 0, cluster[0]);
    assert_int_equal(
        rename(path_of(BACKUP_SNAPSHOT, 50), path_of(BACKUP_SNAPSHOT, SECOND_SNAPSHOT)), 0);
    assert_int_equal(reach(REPLAY_NEWEST, 0), LAST);
    assert_non_null(strstr(text_cstring(&warnings), "wrong name"));
    write_snapshot(SECOND_SNAPSHOT, 0, cluster[0]);
    assert_int_equal(truncate(path_of(BACKUP_SNAPSHOT, SECOND_SNAPSHOT), 1000), 0);
    assert_int_equal(reach(REPLAY_NEWEST, 0), LAST);
    assert_non_null(strstr(text_cstring(&warnings), path_of(BACKUP_SNAPSHOT, SECOND_SNAPSHOT)));
    /* The log seems to end early, but the damaged snapshot proves that there was more. */
    for (uint64_t first = 76; first <= LAST; first += SEGMENT_ENTRIES) {
        assert_int_equal(unlink(path_of(BACKUP_SEGMENT, first)), 0);
    }
    assert_int_equal(truncate(path_of(BACKUP_SEGMENT, 51), 50), 0);
    assert_int_equal(reach(REPLAY_NEWEST, -1), 50);
    assert_non_null(strstr(error, "entries 51 to 60 are missing"));
}

static void test_compare_finds_another_history(void **state)
{
    const struct backup_file *snapshots = folder.files[BACKUP_SNAPSHOT].items;
    (void)state;
    assert_int_equal(replay_compare(&folder, &snapshots[0], &snapshots[1], error), 0);
    write_snapshot(SECOND_SNAPSHOT, 3, cluster[0]);
    assert_int_equal(replay_compare(&folder, &snapshots[0], &snapshots[1], error), -1);
    assert_non_null(strstr(error, "digest"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_every_index_gives_a_valid_snapshot),
        TEST(test_targets),
        TEST(test_a_gap_is_refused_only_where_it_matters),
        TEST(test_an_unusable_snapshot_is_replaced_by_the_log),
        TEST(test_compare_finds_another_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
