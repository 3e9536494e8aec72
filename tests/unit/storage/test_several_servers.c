/* The file that names PostgreSQL servers, and lists of orders that come from several. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/check.h"
#include "proto/node.pb-c.h"
#include "storage/postgres/reader/archive_history.h"
#include "storage/postgres/reader/archive_merge.h"
#include "storage/postgres/reader/archive_rows.h"

/* ---- the file ---- */

static int read_text(const char *text, struct postgres_servers *s, char error[static 512])
{
    char path[] = "/tmp/holdfast-servers-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
    close(fd);
    error[0] = '\0';
    int rv = servers_read(s, "host=first", path, error, 512);
    unlink(path);
    return rv;
}

static void test_names_and_urls(void **unused)
{
    (void)unused;
    struct postgres_servers s;
    char error[512];
    assert_int_equal(
        read_text("\xEF\xBB\xBF# a comment\n\n b  postgresql://u@h1,h2/d  \r\nc-2\thost=x dbname=y",
                  &s, error),
        0);
    assert_int_equal(s.count, 3);
    assert_string_equal(servers_find(&s, "main")->url, "host=first");
    assert_string_equal(servers_find(&s, "b")->url, "postgresql://u@h1,h2/d");
    assert_string_equal(servers_find(&s, "c-2")->url, "host=x dbname=y");
    assert_null(servers_find(&s, "c"));
    servers_close(&s);
    assert_int_equal(servers_read(&s, NULL, NULL, error, sizeof error), 0);
    assert_int_equal(s.count, 0);
}

static void test_lines_that_are_refused(void **unused)
{
    (void)unused;
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"b", ":1: each line must be NAME URL"},
        {"postgresql://u:secret@h/d", ":1: each line must be NAME URL"},
        {"b host=x\nB host=y", ":2: each line must be NAME URL"},
        {"b host=x\n\nb host=y", ":3: another server has this name"},
        {"main host=x", ":1: another server has this name"},
        {"b host=x\nc postgresql://u:secret@h/d%zz", ":2: its PostgreSQL URL is malformed"},
        {"b postgres:/h/d", ":1: its PostgreSQL URL is malformed"},
    };
    struct postgres_servers s;
    char error[512];
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(read_text(cases[i].text, &s, error), -1);
        assert_non_null(strstr(error, cases[i].error));
        assert_null(strstr(error, "secret"));
    }
    assert_int_equal(servers_read(&s, "host=x", "/nonexistent/file", error, sizeof error), -1);
    assert_int_equal(servers_read(&s, NULL, "/etc/passwd", error, sizeof error), -1);
    assert_non_null(strstr(error, "postgres-url is not set"));
    static const char *const malformed[] = {"postgres:/h/d", "postgresql://u:secret@h/d%zz",
                                            "postgresql://h/d?passfil=x", "host=x port"};
    for (size_t i = 0; i < ARRAY_COUNT(malformed); i++) {
        assert_int_equal(servers_read(&s, malformed[i], NULL, error, sizeof error), -1);
        assert_non_null(strstr(error, "the PostgreSQL URL is malformed"));
        assert_null(strstr(error, "secret"));
    }
    assert_int_equal(servers_read(&s, "shop", NULL, error, sizeof error),
                     0); /* a database's name */
}

/* ---- lists ---- */

/* What a server with these shards answers, as its query sums them up. */
static struct archive_answer *answer(const uint64_t *ids, uint32_t count, const char *shards,
                                     uint64_t complete_from)
{
    struct archive_answer *a = calloc(1, sizeof *a + count * sizeof a->orders[0]);
    assert_non_null(a);
    a->outcome = ARCHIVE_FOUND;
    a->complete_from = complete_from;
    for (; *shards != '\0'; shards++) {
        uint64_t n = (uint64_t)(*shards - '0') + 1;
        a->shards++;
        a->shards_sum += n * n * n;
    }
    for (; a->count < count; a->count++) {
        a->orders[a->count].id = ids[a->count];
    }
    return a;
}

static void expect_merged(struct archive_answer *a, const uint64_t *ids, uint32_t count,
                          uint64_t complete_from)
{
    assert_int_equal(a->outcome, ARCHIVE_FOUND);
    assert_int_equal(a->count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(a->orders[i].id, ids[i]);
    }
    assert_int_equal(a->complete_from, complete_from);
    archive_answer_free(a);
}

static void test_lists_are_merged(void **unused)
{
    (void)unused;
    static const uint64_t odd[] = {9, 7, 1}, even[] = {8, 2}, all[] = {9, 8, 7, 2, 1};
    struct archive_answer *whole[] = {answer(odd, 3, "02", 0), answer(even, 2, "13", 0)};
    expect_merged(archive_merge(whole, 2, 4, 10), all, 5, 0);
    struct archive_answer *cut[] = {answer(odd, 3, "02", 0), answer(even, 2, "13", 0)};
    expect_merged(archive_merge(cut, 2, 4, 3), all, 3, 7);
    /* The first ends at 7 because there was no room for more: what the second has below may not be next. */
    struct archive_answer *short_one[] = {answer(odd, 2, "02", 7), answer(even, 2, "13", 0)};
    expect_merged(archive_merge(short_one, 2, 4, 10), all, 3, 7);
}

static void expect_away(const char *first, const char *second)
{
    static const uint64_t id[] = {1};
    struct archive_answer *answers[] = {answer(id, 1, first, 0), answer(id, 0, second, 0)};
    struct archive_answer *a = archive_merge(answers, 2, 4, 10);
    assert_int_equal(a->outcome, ARCHIVE_AWAY);
    archive_answer_free(a);
}

/* A list lacks nothing and has nothing twice, or there is none. */
static void test_a_shard_moves_meanwhile(void **unused)
{
    (void)unused;
    expect_away("02", "3");   /* not seen */
    expect_away("012", "13"); /* seen twice */
    expect_away("02", "23");  /* one of each */
    struct archive_answer *answers[] = {answer(NULL, 0, "0123", 0), archive_answer_away("down")};
    struct archive_answer *a = archive_merge(answers, 2, 4, 10);
    assert_int_equal(a->outcome, ARCHIVE_AWAY);
    assert_string_equal(a->reason, "down");
    archive_answer_free(a);
}

/* ---- sinks ---- */

static struct archive_answer *answer_sinks(const Holdfast__Sink *sinks, uint32_t count)
{
    struct archive_answer *a = archive_answer_entries(count);
    for (; a->count < count; a->count++) {
        Holdfast__Sink *m = a->entries[a->count].message = arena_alloc(&a->arena, sizeof *m);
        *m = sinks[a->count];
    }
    return a;
}

static const Holdfast__Sink *sink(const struct archive_answer *a, uint32_t i)
{
    return a->entries[i].message;
}

static void test_sinks_are_added_up(void **unused)
{
    (void)unused;
    const Holdfast__Sink here[] = {{.name = "a",
                                    .enabled = true,
                                    .pending = 3,
                                    .lag_ms = 10,
                                    .dead = 1,
                                    .trouble = "HTTP 500"},
                                   {.name = "b", .enabled = true, .trouble = ""}};
    const Holdfast__Sink there[] = {{.name = "a",
                                     .enabled = true,
                                     .pending = 4,
                                     .lag_ms = 70,
                                     .away = true,
                                     .away_ms = 60,
                                     .trouble = "HTTP 503"},
                                    {.name = "new", .enabled = true, .trouble = ""}};
    struct archive_answer *both[] = {answer_sinks(here, 2), answer_sinks(there, 2)};
    struct archive_answer *a = archive_merge_sinks(both, 2);
    assert_int_equal(a->outcome, ARCHIVE_FOUND);
    assert_int_equal(a->count, 2);
    assert_int_equal(sink(a, 0)->pending, 7);
    assert_int_equal(sink(a, 0)->lag_ms, 70);
    assert_int_equal(sink(a, 0)->dead, 1);
    assert_true(sink(a, 0)->away && !sink(a, 1)->away);
    assert_string_equal(sink(a, 0)->trouble, "HTTP 503");
    archive_answer_free(a);

    struct archive_answer *one[] = {answer_sinks(here, 2), answer_sinks(there, 2),
                                    archive_answer_away("down")};
    a = archive_merge_sinks(one, 3);
    assert_int_equal(a->outcome,
                     ARCHIVE_FOUND); /* the others are shown, and say that one is missing */
    assert_int_equal(a->count, 2);
    assert_int_equal(sink(a, 0)->pending, 7);
    assert_string_equal(sink(a, 0)->trouble, "HTTP 503");
    assert_non_null(strstr(sink(a, 1)->trouble, "server is unavailable"));
    archive_answer_free(a);

    /* A new server has no sinks yet: that does not mean that there are none. */
    struct archive_answer *new_one[] = {archive_answer_away("down"), answer_sinks(here, 0)};
    a = archive_merge_sinks(new_one, 2);
    assert_int_equal(a->outcome, ARCHIVE_AWAY);
    assert_string_equal(a->reason, "down");
    archive_answer_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_and_urls),     cmocka_unit_test(test_lines_that_are_refused),
        cmocka_unit_test(test_lists_are_merged),   cmocka_unit_test(test_a_shard_moves_meanwhile),
        cmocka_unit_test(test_sinks_are_added_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
