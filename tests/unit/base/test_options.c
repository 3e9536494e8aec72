/* Unit tests of base/options: precedence of flag, environment, file and default, and bad values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/config/options.h"

static const char *listen_value;
static bool verbose;
static uint64_t count, timeout_ms, size_bytes;
static struct option_list peers;

static const struct option table[] = {
    {"listen", 'l', OPTION_TEXT, &listen_value, "127.0.0.1:0", "ADDR", "where to listen", 0, 0},
    {"verbose", 'v', OPTION_FLAG, &verbose, NULL, NULL, "say more", 0, 0},
    {"count", 'n', OPTION_U64, &count, "3", "N", "how many", 1, 10},
    {"timeout", 0, OPTION_DURATION, &timeout_ms, "5s", "TIME", "patience", 0, 0},
    {"size", 0, OPTION_SIZE, &size_bytes, "64KiB", "SIZE", "bytes", 0, 0},
    {"peer", 'p', OPTION_LIST, &peers, "a,b", "NAME", "peers", 0, 0},
};
static const struct options options = {
    .program = "holdfast-test", .summary = "a test", .table = table, .count = ARRAY_COUNT(table)};

/* options_parse takes main's argv: words that may be written to. These are overwritten by the next
 * call. */
static enum options_result parse(int *operands, const char *const words[])
{
    static char copies[16][128];
    char *argv[16] = {NULL};
    int argc = 0;
    argv[argc++] = strcpy(copies[0], "holdfast-test");
    for (; words[argc - 1] != NULL; argc++) {
        assert_true(strlen(words[argc - 1]) < sizeof copies[0]);
        argv[argc] = strcpy(copies[argc], words[argc - 1]);
    }
    return options_parse(&options, argc, argv, operands);
}

/* The NULL at the end is part of the call, so that the macro always has an argument. */
#define PARSE(operands, ...) parse(operands, (const char *const[]){__VA_ARGS__})

static void test_defaults(void **state)
{
    (void)state;
    int operands;
    assert_int_equal(PARSE(&operands, NULL), OPTIONS_OK);
    assert_string_equal(listen_value, "127.0.0.1:0");
    assert_int_equal(count, 3);
    assert_int_equal(timeout_ms, 5000);
    assert_int_equal(size_bytes, 65536);
    assert_int_equal(peers.count, 2);
    assert_false(verbose);
    assert_int_equal(operands, 1);
}

static void test_flags(void **state)
{
    (void)state;
    int operands;
    assert_int_equal(PARSE(&operands, "--listen=x", "-v", "-n", "7", "--timeout", "250ms", "--size",
                           "1GiB", "-p", "c", "--peer=d", "rest", "--count", NULL),
                     OPTIONS_OK);
    assert_string_equal(listen_value, "x");
    assert_true(verbose);
    assert_int_equal(count, 7);
    assert_int_equal(timeout_ms, 250);
    assert_int_equal(size_bytes, 1ull << 30);
    assert_int_equal(peers.count, 2);
    assert_string_equal(peers.items[0], "c");
    assert_int_equal(operands, 12);
    assert_int_equal(PARSE(&operands, "-v", "--", "-n", NULL), OPTIONS_OK);
    assert_int_equal(operands, 3);
}

static void test_bad(void **state)
{
    (void)state;
    int operands;
    assert_int_equal(PARSE(&operands, "--nope", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "-x", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--count", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--count=0", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--count=11", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--count=-1", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--count=3x", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--timeout=5", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--timeout=99999999999999999999s", NULL), OPTIONS_INVALID);
    static const char *const sizes[] = {"--size=2GiB",  "--size=2 GiB",    "--size=2G",
                                        "--size=2048M", "--size=2097152K", "--size=2147483648"};
    for (size_t i = 0; i < ARRAY_COUNT(sizes); i++) {
        assert_int_equal(PARSE(&operands, sizes[i], NULL), OPTIONS_OK);
        assert_int_equal(size_bytes, 2ull << 30);
    }
    assert_int_equal(PARSE(&operands, "--size=2GB", NULL), OPTIONS_INVALID); /* 2 * 10^9? */
    assert_int_equal(PARSE(&operands, "--size=20000000000GiB", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--verbose=maybe", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--config", "/nonexistent/file", NULL), OPTIONS_INVALID);
    assert_int_equal(PARSE(&operands, "--config", NULL), OPTIONS_INVALID); /* which? */
}

static enum options_result parse_file(const char *text)
{
    char path[] = "/tmp/holdfast-options-XXXXXX";
    int operands, fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    enum options_result result = PARSE(&operands, "--config", path, NULL);
    unlink(path);
    return result;
}

static void test_lines_of_a_file(void **state)
{
    (void)state;
    assert_int_equal(parse_file("[holdfast-test]\npeer = x, y\npeer = z\n"), OPTIONS_OK);
    assert_int_equal(peers.count, 3); /* not the last line alone */
    assert_string_equal(peers.items[2], "z");
    assert_int_equal(parse_file("[holdfast-test]\ncount = 4\n"), OPTIONS_OK);
    assert_int_equal(parse_file("[holdfast-test]\ncount = 4\ncount = 5\n"), OPTIONS_INVALID);
}

/* What a text option is after this line of a file; NULL: the line was refused. */
static const char *text_of(const char *line)
{
    char file[512];
    snprintf(file, sizeof file, "[holdfast-test]\n%s\n", line);
    return parse_file(file) == OPTIONS_OK ? listen_value : NULL;
}

static void test_quotes_and_comments(void **state)
{
    (void)state;
    assert_string_equal(text_of("listen = \"Shop\""), "Shop");
    assert_string_equal(text_of("listen = 'Shop' ; note"), "Shop");
    assert_string_equal(text_of("listen = \"Shop # 1; 2\" # note"), "Shop # 1; 2");
    assert_string_equal(text_of("listen = Shop ; note"), "Shop");
    assert_string_equal(text_of("listen = Joe's ; it's a note"), "Joe's");
    /* As it was read before there were quotes. */
    assert_string_equal(text_of("listen = Shop #1"), "Shop #1");
    assert_string_equal(text_of("listen = postgresql://u:a;b#c@h/db"), "postgresql://u:a;b#c@h/db");
    assert_string_equal(text_of("listen = host=h password='a #b' user=u"),
                        "host=h password='a #b' user=u");
    assert_string_equal(text_of("listen = host=h password='a ; b'"), "host=h password='a ; b'");
    assert_string_equal(text_of("listen = "), "");
    /* Only the author knows. */
    assert_null(text_of("listen = Shop # note"));
    assert_null(text_of("listen = \"Shop"));
    assert_null(text_of("listen = \"Shop\" Ltd"));
    assert_null(text_of("listen = \xe2\x80\x9cShop\xe2\x80\x9d"));
    /* These cannot hold a '#'. */
    assert_int_equal(parse_file("[holdfast-test]\ncount = 4 # note\ntimeout = \"7s\" #note\n"
                                "verbose = Yes # note\npeer = x, 'y' # note\n"),
                     OPTIONS_OK);
    assert_int_equal(count, 4);
    assert_int_equal(timeout_ms, 7000);
    assert_true(verbose);
    assert_int_equal(peers.count, 2);
    assert_string_equal(peers.items[1], "y");
}

static void test_files_as_people_save_them(void **state)
{
    (void)state;
    assert_int_equal(parse_file("\xef\xbb\xbf[Holdfast-Test] ; ours\r\n\tCount = 4  \r\n\r\n"
                                "  TIMEOUT: 7s\t\r\n# note\r\n  ; note\r\nlisten=x"),
                     OPTIONS_OK);
    assert_int_equal(count, 4);
    assert_int_equal(timeout_ms, 7000);
    assert_string_equal(listen_value, "x");
    /* A blank from a web page. */
    assert_int_equal(parse_file("[holdfast-test]\ncount\xc2\xa0= 6\xc2\xa0\n"), OPTIONS_OK);
    assert_int_equal(count, 6);
    /* A list goes on in indented lines; an option is one also when it is indented. */
    assert_int_equal(parse_file("[holdfast-test]\n  peer = [::1]:1,\n    # note\n    [::2]:2,\n"
                                "    3=c:4\n  count = 5\n"),
                     OPTIONS_OK);
    assert_int_equal(peers.count, 3);
    assert_string_equal(peers.items[1], "[::2]:2");
    assert_string_equal(peers.items[2], "3=c:4");
    assert_int_equal(count, 5);
    assert_int_equal(parse_file("\xff\xfe[holdfast-test]\n"), OPTIONS_INVALID); /* UTF-16 */
    char line[400];
    memset(line, 'a', sizeof line - 1);
    memcpy(line, "listen = ", 9);
    line[sizeof line - 1] = '\0';
    assert_int_equal(strlen(text_of(line)), sizeof line - 1 - 9);
}

static void test_sections(void **state)
{
    (void)state;
    assert_int_equal(parse_file("count = 4\n[holdfastd]\nid = 1\n[holdfast-gateway]\nwait = 1s\n"),
                     OPTIONS_OK);
    assert_int_equal(count, 4);
    assert_int_equal(parse_file("[gateway]\nwait = 1s\n"), OPTIONS_INVALID);
    assert_int_equal(parse_file("[holdfast_gateway]\n"), OPTIONS_INVALID);
    assert_int_equal(parse_file("[prometheus]\nid = 1\n[holdfast-test]\ncount = 5\n"), OPTIONS_OK);
    assert_int_equal(count, 5);
    assert_int_equal(parse_file("[holdfast-test\ncount = 4\n"), OPTIONS_INVALID);
    assert_int_equal(parse_file("[holdfast-test]\ncount\n"), OPTIONS_INVALID);
}

static const char *url, *url_file;
static const struct option urls[] = {
    {"url", 0, OPTION_TEXT, &url, NULL, "URL", "where", 0, 0},
    {"url-file", 0, OPTION_TEXT, &url_file, NULL, "FILE", "where it is written", 0, 0},
};

/* The nearer source wins; only one source that gives both is wrong. */
static void test_options_that_exclude_each_other(void **state)
{
    (void)state;
    static const struct options two = {.program = "test", .table = urls, .count = 2};
    char program[] = "test", flag[] = "--url-file=f", other[] = "--url=u";
    char *argv[] = {program, flag, other, NULL};
    int operands;
    setenv("HOLDFAST_URL", "environment", 1);
    assert_int_equal(options_parse(&two, 2, argv, &operands), OPTIONS_OK);
    char origin[OPTION_ORIGIN_SIZE];
    option_describe_origin(&two, &url, origin);
    assert_string_equal(origin, "HOLDFAST_URL in the environment");
    assert_int_equal(options_choose(&two, &url, &url_file), 2);
    assert_int_equal(options_parse(&two, 3, argv, &operands), OPTIONS_OK);
    assert_int_equal(options_choose(&two, &url, &url_file), -1);
    unsetenv("HOLDFAST_URL");
}

/* After a start with a file, the file changes. */
static void test_reload(void **state)
{
    (void)state;
    static struct option changed[ARRAY_COUNT(table)];
    memcpy(changed, table, sizeof changed);
    changed[0].reloads = true; /* listen */
    const struct options some = {
        .program = "holdfast-test", .table = changed, .count = ARRAY_COUNT(changed)};
    char path[] = "/tmp/holdfast-options-XXXXXX", program[] = "holdfast-test",
         config[] = "--config";
    char *argv[] = {program, config, path, NULL};
    int operands, fd = mkstemp(path);
    assert_true(fd >= 0);
    dprintf(fd, "listen = a\ncount = 4\npeer = x, y\n");
    assert_int_equal(options_parse(&some, 3, argv, &operands), OPTIONS_OK);
    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    dprintf(fd, "listen = b\ncount = 5\npeer = x, z\n");
    assert_int_equal(options_reload(&some, 3, argv), OPTIONS_OK);
    assert_string_equal(listen_value, "b");
    assert_int_equal(count, 4); /* that takes a restart */
    assert_string_equal(peers.items[1], "y");
    dprintf(fd, "listen = c\n"); /* twice */
    assert_int_equal(options_reload(&some, 3, argv), OPTIONS_INVALID);
    assert_string_equal(listen_value, "b");
    assert_int_equal(peers.count, 2);
    close(fd);
    unlink(path);
}

static void test_precedence(void **state)
{
    (void)state;
    char path[] = "/tmp/holdfast-options-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    dprintf(fd, "[holdfast-relay]\nlisten = other\n[holdfast-test]\nlisten = file\ncount = 4\npeer "
                "= x,y,z\n");
    int operands;
    assert_int_equal(PARSE(&operands, "--config", path, NULL), OPTIONS_OK);
    assert_string_equal(listen_value, "file");
    assert_int_equal(count, 4);
    assert_int_equal(peers.count, 3);
    setenv("HOLDFAST_LISTEN", "environment", 1);
    setenv("HOLDFAST_CONFIG", path, 1);
    assert_int_equal(PARSE(&operands, NULL), OPTIONS_OK);
    assert_string_equal(listen_value, "environment");
    assert_int_equal(count, 4);
    assert_int_equal(PARSE(&operands, "--listen", "flag", NULL), OPTIONS_OK);
    assert_string_equal(listen_value, "flag");
    setenv("HOLDFAST_COUNT", "many", 1);
    assert_int_equal(PARSE(&operands, NULL), OPTIONS_INVALID);
    unsetenv("HOLDFAST_COUNT");
    unsetenv("HOLDFAST_LISTEN");
    unsetenv("HOLDFAST_CONFIG");
    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    dprintf(fd, "[holdfast-test]\nunheard-of = 1\n");
    assert_int_equal(PARSE(&operands, "--config", path, NULL), OPTIONS_INVALID);
    close(fd);
    unlink(path);
}

/* The bounds in a message are written as their values are. */
static void test_numbers_for_people(void **state)
{
    static const struct {
        enum option_type type;
        uint64_t value;
        const char *text;
    } cases[] = {
        {OPTION_DURATION, 0, "0ms"},
        {OPTION_DURATION, 250, "250ms"},
        {OPTION_DURATION, 90000, "90s"},
        {OPTION_DURATION, 3600000, "1h"},
        {OPTION_DURATION, 31536000000, "365d"},
        {OPTION_SIZE, 0, "0"},
        {OPTION_SIZE, 100, "100B"},
        {OPTION_SIZE, 64 << 10, "64KiB"},
        {OPTION_SIZE, 8ull << 40, "8TiB"},
        {OPTION_U64, 1000, "1000"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char text[OPTION_NUMBER_SIZE];
        option_format_number(cases[i].type, cases[i].value, text);
        assert_string_equal(text, cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_numbers_for_people),
        cmocka_unit_test(test_flags),
        cmocka_unit_test(test_bad),
        cmocka_unit_test(test_lines_of_a_file),
        cmocka_unit_test(test_precedence),
        cmocka_unit_test(test_reload),
        cmocka_unit_test(test_quotes_and_comments),
        cmocka_unit_test(test_files_as_people_save_them),
        cmocka_unit_test(test_sections),
        cmocka_unit_test(test_options_that_exclude_each_other),
    };
    return cmocka_run_group_tests_name("options", tests, NULL, NULL);
}
