/* Unit tests of base/: text, UTF-8, identifiers, time, checksums, histogram, bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/histogram.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/prng.h"
#include "base/str.h"
#include "base/text.h"

static void test_utf8(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        uint32_t len;
        bool good;
    } cases[] = {
        {"", 0, true},
        {"plain", 5, true},
        {"\0", 1, true},
        {"\xC3\xA9", 2, true},
        {"\xE2\x82\xAC", 3, true},
        {"\xF0\x9F\x98\x80", 4, true},
        {"\xF4\x8F\xBF\xBF", 4, true},
        {"\x80", 1, false},             /* a tail without a head */
        {"\xC3", 1, false},             /* cut */
        {"\xC0\xAF", 2, false},         /* overlong */
        {"\xE0\x80\x80", 3, false},     /* overlong */
        {"\xED\xA0\x80", 3, false},     /* surrogate */
        {"\xF0\x80\x80\x80", 4, false}, /* overlong */
        {"\xF4\x90\x80\x80", 4, false}, /* above U+10FFFF */
        {"\xF5\x80\x80\x80", 4, false},
        {"\xFF", 1, false},
        {"a\xE2\x82", 3, false},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(str_is_utf8((struct str){cases[i].bytes, cases[i].len}), cases[i].good);
    }
}

static void test_identifier(void **state)
{
    (void)state;
    uint64_t n = 7;
    assert_true(str_to_u64(STR_LITERAL("9999999999999999999"), &n) && n == 9999999999999999999u);
    assert_true(str_to_u64(STR_LITERAL("007"), &n) && n == 7);
    assert_false(str_to_u64(STR_LITERAL(""), &n) || str_to_u64(STR_LITERAL("-1"), &n) ||
                 str_to_u64(STR_LITERAL("1 "), &n) ||
                 str_to_u64(STR_LITERAL("10000000000000000000"), &n));
    assert_int_equal(n, 7); /* left alone */
    assert_true(str_is_identifier(STR_LITERAL("a"), 4));
    assert_true(str_is_identifier(STR_LITERAL("auth0|5f7c8ec7c33c6c004bbafe82"), 64));
    assert_true(str_is_identifier(STR_LITERAL("A-z_0.9:@+~"), 64));
    assert_false(str_is_identifier(STR_LITERAL(""), 4));
    assert_false(str_is_identifier(STR_LITERAL("abcde"), 4));
    assert_false(str_is_identifier(STR_LITERAL("a b"), 64));
    assert_false(str_is_identifier(STR_LITERAL("a/b"), 64));
    assert_false(str_is_identifier(STR_LITERAL("a\0b"), 64));
    assert_false(str_is_identifier(STR_LITERAL("\xC3\xA9"), 64));
    for (uint32_t size = 1; size <= 50; size++) { /* every byte at every place */
        for (uint32_t i = 0; i < size * 256; i++) {
            char text[50], c = (char)(i % 256);
            bool good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                        (c >= '0' && c <= '9') || (c != '\0' && strchr("._:@|+~-", c) != NULL);
            memset(text, 'a', sizeof text);
            text[i / 256] = c;
            assert_int_equal(str_is_identifier((struct str){text, size}, 64), good);
        }
    }
}

static void test_names(void **state)
{
    (void)state;
    static const char *const good[] = {
        "a",
        "GTIN 4006381333931/blue+red",
        "o'neil@m\xC3\xBCller.example",
        "\"quoted\", 50% off; DROP TABLE x --",
        "=1+1",
        "\xE6\x9D\x8E\xE5\xB0\x8F\xE9\xBE\x99",         /* Chinese */
        "\xF0\x9F\x91\xA9\xE2\x80\x8D\xF0\x9F\x9A\x80", /* emoji with a joiner */
    };
    static const char *const bad[] = {
        "",
        " a",
        "a ",
        "a\xC2\xA0", /* no-break space at the end */
        "\xE3\x80\x80"
        "a", /* ideographic space at the beginning */
        "a\nb",
        "a\tb",
        "a\x7F"
        "b",
        "a\xC2\x9B"
        "31mb", /* a terminal's escape, in one character */
        "a\xE2\x80\xAE"
        "b", /* turns the direction */
        "a\xE2\x80\x8B"
        "b", /* zero width space */
        "\xEF\xBB\xBF"
        "a", /* byte order mark */
        "a\xEF\xBF\xBD"
        "b",         /* U+FFFD: characters were lost */
        "m\xFCller", /* Latin-1 */
        "a\xC3",     /* cut in the middle */
    };
    for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
        struct str s = str_from(good[i]);
        assert_true(str_is_name(s, s.len));
        assert_false(str_is_name(s, s.len - 1));
    }
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_false(str_is_name(str_from(bad[i]), 64));
    }
    assert_false(str_is_name(STR_LITERAL("a\0b"), 64));
    assert_true(
        str_equal(str_trim(str_from(" \r\n\xC2\xA0ü \t x\xE2\x80\xAC \n")), str_from("ü \t x")));
    assert_int_equal(str_trim(str_from(" \n ")).len, 0);
    assert_int_equal(str_trim(STR_LITERAL(" \xff ")).len, 3);
}

static void test_rfc3339(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t ms; /* -1: refused */
    } cases[] = {
        {"1970-01-01T00:00:00Z", 0},
        {"2026-11-22T15:04:05.678Z", 1795359845678},
        {"2026-11-22t15:04:05.678z", 1795359845678},
        {"2026-11-22T16:04:05.678901+01:00", 1795359845678},
        {"2024-02-29T00:00:00Z", 1709164800000},
        {"2023-02-29T00:00:00Z", -1},
        {"2026-13-01T00:00:00Z", -1},
        {"2026-11-22T24:00:00Z", -1},
        {"2026-11-22T15:04:60Z", -1},
        {"2026-11-22T15:04:05.Z", -1},
        {"2026-11-22T15:04:05", -1},
        {"2026-11-22 15:04:05Z", -1},
        {"2026-11-22T15:04:05Zx", -1},
        {"1969-12-31T23:59:59Z", -1},
        {"", -1},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        int64_t ms = -2;
        int rv = clock_parse_rfc3339(str_from(cases[i].text), &ms);
        if (cases[i].ms < 0) {
            assert_int_equal(rv, -1);
        } else {
            assert_int_equal(rv, 0);
            assert_int_equal(ms, cases[i].ms);
        }
    }
    char out[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(1795359845678, out);
    assert_string_equal(out, "2026-11-22T15:04:05.678Z");
    clock_format_rfc3339(INT64_MAX, out);
    assert_string_equal(out, "9999-12-31T23:59:59.999Z");
}

/* A sample of times up to the year 9999. */
static void test_rfc3339_agrees_with_libc(void **state)
{
    (void)state;
    struct prng p = prng_init(1);
    for (int64_t day = 0; day <= 2932896; day += 97) {
        int64_t ms = day * 86400000 + (int64_t)prng_below(&p, 86400000);
        time_t seconds = (time_t)(ms / 1000);
        struct tm t;
        char out[CLOCK_RFC3339_SIZE], expected[64];
        size_t size = strftime(expected, sizeof expected, "%FT%T", gmtime_r(&seconds, &t));
        snprintf(expected + size, sizeof expected - size, ".%03dZ", (int)(ms % 1000));
        clock_format_rfc3339(ms, out);
        assert_string_equal(out, expected);
    }
}

static void test_crc32c(void **state)
{
    (void)state;
    uint8_t data[64] = {0};
    assert_int_equal(crc32c(0, data, 32), 0x8A9136AA); /* RFC 3720 B.4 */
    memset(data, 0xFF, 32);
    assert_int_equal(crc32c(0, data, 32), 0x62A8AB43);
    assert_int_equal(crc32c(0, "123456789", 9), 0xE3069283);
    struct prng p = prng_init(1);
    uint8_t big[1000];
    for (size_t i = 0; i < sizeof big; i++) {
        big[i] = (uint8_t)prng_next(&p);
    }
    for (int i = 0; i < 200; i++) {
        size_t from = prng_below(&p, 500), size = prng_below(&p, 500),
               cut = prng_below(&p, size + 1);
        uint32_t whole = crc32c(0, big + from, size);
        assert_int_equal(whole, crc32c_portable(0, big + from, size));
        assert_int_equal(whole, crc32c(crc32c(0, big + from, cut), big + from + cut, size - cut));
    }
}

static int compare_u64(const void *a, const void *b)
{
    uint64_t x = load_u64(a), y = load_u64(b);
    return x < y ? -1 : x > y;
}

static void test_histogram(void **state)
{
    (void)state;
    static uint64_t values[10000];
    struct histogram *h = malloc(sizeof *h);
    histogram_init(h);
    assert_int_equal(histogram_quantile(h, 0.5), 0);
    struct prng p = prng_init(7);
    for (size_t i = 0; i < ARRAY_COUNT(values); i++) {
        values[i] = prng_next(&p) >> prng_below(&p, 63);
        histogram_add(h, values[i]);
    }
    qsort(values, ARRAY_COUNT(values), sizeof values[0], compare_u64);
    assert_int_equal(h->count, ARRAY_COUNT(values));
    for (unsigned q = 0; q <= 100; q++) {
        size_t rank = q * ARRAY_COUNT(values) / 100;
        rank = rank == ARRAY_COUNT(values) ? rank - 1 : rank;
        uint64_t got = histogram_quantile(h, (double)q / 100), exact = values[rank];
        assert_true(got >= exact);
        assert_true(got - exact <= exact / 32);
    }
    assert_int_equal(histogram_count_below(h, UINT64_MAX), h->count);
    free(h);
}

static void test_bytes(void **state)
{
    (void)state;
    uint8_t buffer[32];
    struct writer w = writer_init(buffer, sizeof buffer);
    writer_u8(&w, 1);
    writer_u16(&w, 0x0203);
    writer_u32(&w, 0x04050607);
    writer_u64(&w, 0x08090A0B0C0D0E0F);
    writer_str8(&w, STR_LITERAL("abc"));
    assert_false(w.failed);
    assert_int_equal(writer_size(&w), 19);
    for (size_t cut = 0; cut <= 19; cut++) {
        struct reader r = reader_init(buffer, cut);
        uint64_t a = reader_u8(&r), b = reader_u16(&r), c = reader_u32(&r), d = reader_u64(&r);
        const void *s = reader_bytes(&r, 4);
        assert_int_equal(r.failed, cut < 19);
        if (cut == 19) {
            assert_int_equal(a + b + c, 1 + 0x0203 + 0x04050607);
            assert_int_equal(d, 0x08090A0B0C0D0E0F);
            assert_memory_equal(s, "\3abc", 4);
        }
    }
    struct writer full = writer_init(buffer, 3);
    writer_u32(&full, 1);
    assert_true(full.failed);
}

static void test_text_and_metrics(void **state)
{
    (void)state;
    struct text t = TEXT_INIT;
    assert_string_equal(text_cstring(&t), "");
    metrics_family(&t, "holdfast_x_total", "counter", "Help.");
    metrics_sample_u64(&t, "holdfast_x_total", "result=\"ok\"", UINT64_MAX);
    assert_string_equal(text_cstring(&t),
                        "# HELP holdfast_x_total Help.\n# TYPE holdfast_x_total counter\n"
                        "holdfast_x_total{result=\"ok\"} 18446744073709551615\n");
    char label[8];
    metrics_escape_label(STR_LITERAL("a\"b\\c\nd"), label, sizeof label);
    assert_string_equal(label, "a\\\"b\\\\"); /* cut at a whole escape */
    text_clear(&t);
    for (int i = 0; i < 1000; i++) {
        text_appendf(&t, "%d,", i);
    }
    assert_int_equal(t.len, 3890);
    text_close(&t);
}

static void collect_cb(void *ctx, enum log_level level, const char *message)
{
    struct text *lines = ctx;
    (void)level;
    text_appendf(lines, "%s\n", message);
}

/* Lines have a priority where stderr is the stream that JOURNAL_STREAM names, and nowhere else. */
static void test_journal(void **state)
{
    (void)state;
    for (int is_journal = 0; is_journal < 2; is_journal++) {
        char path[] = "/tmp/holdfast-test-log.XXXXXX", stream[64], text[512];
        struct stat st;
        int fd = mkstemp(path), status;
        assert_true(fd >= 0 && fstat(fd, &st) == 0);
        snprintf(stream, sizeof stream, "%llu:%llu", (unsigned long long)st.st_dev,
                 (unsigned long long)st.st_ino + (is_journal ? 0 : 1));
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            setenv("JOURNAL_STREAM", stream, 1);
            dup2(fd, STDERR_FILENO);
            log_warn("a");
            log_error("b");
            log_info("c");
            _exit(0);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        text[pread(fd, text, sizeof text - 1, 0)] = '\0';
        const char *second = strchr(text, '\n') + 1, *third = strchr(second, '\n') + 1;
        assert_true(is_journal ? strncmp(text, "<4>20", 5) == 0 : strncmp(text, "20", 2) == 0);
        assert_true(is_journal ? strncmp(second, "<3>20", 5) == 0 : strncmp(second, "20", 2) == 0);
        assert_true(is_journal ? strncmp(third, "<6>20", 5) == 0 : strncmp(third, "20", 2) == 0);
        close(fd);
        unlink(path);
    }
}

static void test_log_repeated(void **state)
{
    struct log_repeat r = {0};
    struct text lines = TEXT_INIT;
    (void)state;
    assert_int_equal(log_repeat_due(&r, 1000), 1);
    for (uint64_t ms = 1001; ms < 1000 + LOG_REPEAT_MS; ms += 10) {
        assert_int_equal(log_repeat_due(&r, ms), 0);
    }
    assert_int_equal(log_repeat_due(&r, 1000 + LOG_REPEAT_MS), LOG_REPEAT_MS / 10 + 1);

    r = (struct log_repeat){0};
    log_set_sink(collect_cb, &lines);
    log_repeated_over(&r, "it was never said");
    for (int i = 0; i < 100; i++) {
        log_repeated(&r, LOG_LEVEL_WARN, "disk is %s", "full");
    }
    log_repeated_over(&r, "there is room again");
    log_repeated_over(&r, "there is room again");
    log_repeated(&r, LOG_LEVEL_WARN, "disk is %s", "full");
    log_set_sink(NULL, NULL);
    assert_string_equal(text_cstring(&lines),
                        "disk is full\nthere is room again suppressed=99\ndisk is full\n");
    text_close(&lines);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_utf8),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_identifier),
        cmocka_unit_test(test_rfc3339),
        cmocka_unit_test(test_rfc3339_agrees_with_libc),
        cmocka_unit_test(test_crc32c),
        cmocka_unit_test(test_histogram),
        cmocka_unit_test(test_bytes),
        cmocka_unit_test(test_text_and_metrics),
        cmocka_unit_test(test_journal),
        cmocka_unit_test(test_log_repeated),
    };
    return cmocka_run_group_tests_name("base", tests, NULL, NULL);
}
