/* Which files of a backup folder are pruned. Times are in hours, and snapshot N has the index N * 100. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"
#include "base/text.h"
#include "tools/ctl/backup/checkout_dumps.h"
#include "tools/ctl/backup/run_prune.h"

#define HOUR_MS 3600000

static const struct postgres_servers one_server = {.items = {{"main"}}, .count = 1};
static const struct postgres_servers no_url;
static char directory[32];
static struct backup_folder folder;
static char error[BACKUP_ERROR_SIZE];

static void add(enum backup_kind kind, uint64_t index, const char *server, time_t hour)
{
    char path[BACKUP_PATH_SIZE];
    const struct timespec times[2] = {{hour * 3600, 0}, {hour * 3600, 0}};
    backup_folder_path(&folder, kind, index, server, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0 && futimens(fd, times) == 0);
    close(fd);
}

/* Snapshots at the hours 1 to 6. A segment begins a little after each one. */
static int create_folder(void **state)
{
    static const uint8_t cluster_id[CLUSTER_ID_SIZE] = {1};
    (void)state;
    memcpy(directory, "/tmp/holdfast-prune-XXXXXX", sizeof "/tmp/holdfast-prune-XXXXXX");
    assert_non_null(mkdtemp(directory));
    assert_int_equal(backup_folder_create(directory, cluster_id, &folder, error), 0);
    add(BACKUP_SEGMENT, 1, NULL, 1);
    for (unsigned hour = 1; hour <= 6; hour++) {
        add(BACKUP_SNAPSHOT, hour * 100ull, NULL, hour);
        add(BACKUP_SEGMENT, hour * 100ull + (hour == 5 ? 1 : 2), NULL, hour);
    }
    return 0;
}

static int remove_folder(void **state)
{
    (void)state;
    for (int kind = 0; kind < BACKUP_KINDS; kind++) {
        for (size_t i = 0; i < folder.files[kind].count; i++) {
            (void)unlink(folder.files[kind].items[i].path);
        }
    }
    int result = rmdir(folder.path) == 0 ? rmdir(directory) : -1;
    backup_folder_close(&folder);
    return result;
}

/* `left`: the indexes of the snapshots, segments and dumps that stay. */
static void prune(int64_t hour, uint64_t keep_hours, uint64_t verified_index,
                  const struct postgres_servers *servers, const char *left)
{
    const struct run_retention retention = {hour * HOUR_MS, keep_hours * HOUR_MS, verified_index,
                                            servers};
    struct text found = TEXT_INIT;
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
    assert_int_equal(run_prune_folder(&folder, &retention, error), 0);
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
    for (int kind = 0; kind < BACKUP_KINDS; kind++) {
        for (size_t i = 0; i < folder.files[kind].count; i++) {
            text_appendf(&found, "%u ", (unsigned)folder.files[kind].items[i].index);
        }
        text_appendf(&found, "|");
    }
    assert_string_equal(text_cstring(&found), left);
    text_close(&found);
}

static void the_whole_period_stays_restorable(void **state)
{
    (void)state;
    prune(6, 6, 600, NULL, "100 200 300 400 500 600 |1 102 202 302 402 501 602 ||");
    prune(6, 2, 600, NULL, "400 500 600 |302 402 501 602 ||"); /* 302 has the entry 401 */
    prune(6, 1, 600, NULL, "500 600 |501 602 ||");
}

static void the_newest_verified_snapshot_stays(void **state)
{
    (void)state;
    prune(1000, 1, 300, NULL, "300 400 500 600 |202 302 402 501 602 ||");
    prune(1000, 1, 600, NULL, "600 |501 602 ||");
}

static void the_last_dump_keeps_its_snapshot_and_log(void **state)
{
    (void)state;
    add(BACKUP_DUMP, 100, "retired", 1);
    add(BACKUP_DUMP, 200, "main", 2);
    add(BACKUP_DUMP, 400, "main", 4);
    prune(1000, 1, 600, &no_url,
          "100 200 300 400 500 600 |1 102 202 302 402 501 602 |100 200 400 |");
    prune(1000, 1, 600, &one_server, "400 500 600 |302 402 501 602 |400 |");
    prune(1000, 1, 600, NULL, "600 |501 602 ||");
}

static void dumps_are_thinned_out(void **state)
{
    (void)state;
    for (unsigned hour = 1; hour <= 6; hour++) {
        add(BACKUP_DUMP, hour * 100ull, "main", hour);
    }
    /* The first of its day, and the two newest. */
    prune(6, 168, 600, &one_server,
          "100 200 300 400 500 600 |1 102 202 302 402 501 602 |100 500 600 |");
}

static void the_last_dumps_of_all_servers_stay_together(void **state)
{
    static const struct postgres_servers two = {.items = {{"main"}, {"b"}}, .count = 2};
    (void)state;
    for (unsigned hour = 1; hour <= 6; hour++) {
        add(BACKUP_DUMP, hour * 100ull, "main", hour);
    }
    add(BACKUP_DUMP, 200, "b", 2); /* its later dumps have failed */
    prune(6, 168, 600, &two,
          "100 200 300 400 500 600 |1 102 202 302 402 501 602 |100 200 200 500 600 |");
    prune(1000, 1, 600, &two, "200 300 400 500 600 |102 202 302 402 501 602 |200 200 500 600 |");
}

static void dump_checkout(uint64_t hour)
{
    add(BACKUP_DUMP, hour * HOUR_MS, "0123abcd", 0);
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
    assert_int_equal(checkout_dumps_prune(&folder, hour * HOUR_MS, 168ull * HOUR_MS, error), 0);
    assert_int_equal(backup_folder_refresh(&folder, error), 0);
}

static void checkout_dumps_are_few_and_expire(void **state)
{
    const struct backup_files *dumps = &folder.files[BACKUP_DUMP];
    (void)state;
    for (uint64_t hour = 1; hour <= 400; hour++) {
        dump_checkout(hour);
        assert_in_range(dumps->count, hour < 3 ? hour : 3, 10);
        assert_int_equal(dumps->items[dumps->count - 1].index, hour * HOUR_MS);
        assert_in_range(hour - dumps->items[0].index / HOUR_MS, hour > 168 ? 144 : hour - 1, 167);
    }
    dump_checkout(390); /* the clock was set back */
    assert_int_equal(dumps->items[dumps->count - 1].index, 390ull * HOUR_MS);
    dump_checkout(1000);
    assert_int_equal(dumps->count, 1);
}

int main(void)
{
    log_init("test_ctl_backup_prune", LOG_LEVEL_ERROR);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_whole_period_stays_restorable, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(the_newest_verified_snapshot_stays, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(the_last_dump_keeps_its_snapshot_and_log, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(the_last_dumps_of_all_servers_stay_together, create_folder,
                                        remove_folder),
        cmocka_unit_test_setup_teardown(dumps_are_thinned_out, create_folder, remove_folder),
        cmocka_unit_test_setup_teardown(checkout_dumps_are_few_and_expire, create_folder,
                                        remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
