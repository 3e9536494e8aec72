/* serve: backup.conf is read as systemd reads it, the rules are those of the units in packaging/systemd, and any output
 * of a child becomes lines of JSON. Also core/child.h, as far as the tests of its callers do not cover it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "base/text.h"
#include "tools/ctl/core/child.h"
#include "tools/ctl/serve/stream.h"
#include "tools/ctl/serve/unit.h"

#define ARGUMENTS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char *source_root;

/* Takes the list. */
static void expect_words(struct words *words, const char *expected)
{
    struct text joined = TEXT_INIT;
    for (size_t i = 0; i < words->count; i++) {
        text_appendf(&joined, "[%s]", words->items[i]);
    }
    assert_string_equal(text_cstring(&joined), expected);
    text_close(&joined);
    words_close(words);
}

static void test_assignments(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", ""},
        {"# A=1\n  ; B='\n\nC=", "[C=]"},
        {"  A = one  two \t\r\nB=2\r\n", "[A=one  two][B=2]"},
        {"A=1\nAB=2\nA=3", "[A=3][AB=2]"},
        {"A=x # no comment, 'no' \"quotes\" $B", "[A=x # no comment, 'no' \"quotes\" $B]"},
        {"A=one \\\n  two\\ \nB=\\\\\\x\\", "[A=one   two ][B=\\x]"},
        {"A=' one\n\\ \"two\" '  \n", "[A= one\n\\ \"two\" ]"},
        {"A=\"\\\" \\\\ \\$ \\` \\n a\\\nb\"", "[A=\" \\ $ ` \\n ab]"},
        {"A='a' \"b\" c d", "[A=abc d]"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct words variables = {NULL, 0};
        assert_int_equal(environment_file_parse(cases[i][0], &variables), 0);
        expect_words(&variables, cases[i][1]);
    }
}

static void test_invalid_lines(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "#\nexport A=1",    "A=1\n--keep 7d\n", "\n=1",     "\n1A=1",
        "A=1\nB='x\nC=1\n", "\nA=\"x\\\"",      "\nA=\"\\", "\nA"};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        struct words variables = {NULL, 0};
        assert_int_equal(environment_file_parse(texts[i], &variables), 2);
        words_close(&variables);
    }
}

static void test_words(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {" \t", ""},
        {" --keep\n7d ", "[--keep][7d]"},
        {"--url='host=a b' \"it's\" ''", "[--url=host=a b][it's][]"},
        {"a\\ b $C * \\\"d\\", "[a b][$C][*][\"d]"},
        {"'not closed", "[not closed]"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct words words = {NULL, 0};
        environment_file_split(cases[i][0], &words);
        expect_words(&words, cases[i][1]);
    }
}

/* Returns static text. */
static const char *setting(const char *unit, const char *name, const char *otherwise)
{
    static char value[256];
    char key[64];
    snprintf(key, sizeof key, "\n%s=", name);
    const char *at = strstr(unit, key);
    if (at == NULL) {
        return otherwise;
    }
    at += strlen(key);
    snprintf(value, sizeof value, "%.*s", (int)strcspn(at, "\n"), at);
    return value;
}

static void expect_directory(const char *unit, const struct unit_rules *rules)
{
    bool has_state = setting(unit, "StateDirectory", NULL) != NULL;
    const char *name = setting(unit, has_state ? "StateDirectory" : "LogsDirectory", NULL);
    char path[300];
    if (name == NULL) {
        assert_null(rules->directory);
        return;
    }
    snprintf(path, sizeof path, "/var/%s/%s", has_state ? "lib" : "log", name);
    assert_non_null(rules->directory);
    assert_string_equal(rules->directory, path);
    const char *mode = setting(unit, has_state ? "StateDirectoryMode" : "LogsDirectoryMode", "755");
    assert_int_equal(rules->directory_mode, strtol(mode, NULL, 8));
}

static void test_rules_follow_the_units(void **state)
{
    (void)state;
    for (size_t i = 0; i < SERVICES; i++) {
        const struct unit_rules *rules = &unit_rules[i];
        char path[PATH_MAX], unit[8192];
        struct text statuses = TEXT_INIT;
        snprintf(path, sizeof path, "%s/packaging/systemd/%s.service", source_root,
                 services[i].unit);
        assert_true(file_read(path, unit, sizeof unit) > 0);
        assert_true(unit_is_final_status(rules, 0));
        for (int status = 1; status < 256; status++) {
            if (unit_is_final_status(rules, status)) {
                text_appendf(&statuses, " %d", status);
            }
        }
        assert_string_equal(text_cstring(&statuses) + 1,
                            setting(unit, "RestartPreventExitStatus", ""));
        text_close(&statuses);
        assert_string_equal(services[i].user, setting(unit, "User", ""));
        assert_string_equal("0077", setting(unit, "UMask", ""));
        assert_int_equal(rules->stop_timeout_s,
                         strtol(setting(unit, "TimeoutStopSec", "90"), NULL, 10));
        assert_int_equal(rules->open_files, strtol(setting(unit, "LimitNOFILE", "0"), NULL, 10));
        assert_int_equal(rules->reloads, setting(unit, "ExecReload", NULL) != NULL);
        assert_string_equal(rules->binds_low_ports ? "CAP_NET_BIND_SERVICE" : "",
                            setting(unit, "AmbientCapabilities", ""));
        assert_string_equal(rules->oom_adjust != NULL ? rules->oom_adjust : "",
                            setting(unit, "OOMScoreAdjust", ""));
        expect_directory(unit, rules);
    }
}

static void feed(struct stream_source *source, int fd, const char *bytes, size_t size)
{
    assert_int_equal(write(fd, bytes, size), size);
    assert_true(stream_read(source));
}

/* Returns the message's length, after comparing it with `message` unless that is NULL. */
static size_t expect_line(FILE *log, const char *service, const char *message)
{
    json_t *line = json_loadf(log, JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(line);
    assert_int_equal(getc(log), '\n');
    assert_string_equal(json_string_value(json_object_get(line, "service")), service);
    const char *found = json_string_value(json_object_get(line, "message"));
    assert_string_equal(found, message != NULL ? message : found);
    size_t len = strlen(found);
    json_decref(line);
    return len;
}

static void test_any_output_becomes_json(void **state)
{
    (void)state;
    static const char odd[] = "a\0b\xff\n{}\n{\"service\":1}\n{\"cut\n";
    static struct stream_source node = {.service = &services[SERVICE_NODE]},
                                relay = {.service = &services[SERVICE_RELAY]};
    int to_node[2] = {-1, -1}, to_relay[2] = {-1, -1}, standard_error = dup(STDERR_FILENO);
    char block[1000];
    FILE *log = tmpfile();
    assert_true(pipe(to_node) == 0 && pipe(to_relay) == 0 && dup2(fileno(log), STDERR_FILENO) >= 0);
    assert_int_equal(stream_open(LOG_FORMAT_JSON), 0);
    node.fd = to_node[0];
    relay.fd = to_relay[0];
    feed(&node, to_node[1], "{\"message\":", strlen("{\"message\":"));
    feed(&relay, to_relay[1], odd, sizeof odd - 1);
    feed(&node, to_node[1], "\"whole\"}\n", strlen("\"whole\"}\n"));
    memset(block, 'x', sizeof block);
    for (int i = 0; i < 70; i++) {
        feed(&node, to_node[1], block, sizeof block);
    }
    close(to_node[1]);
    close(to_relay[1]);
    stream_close_source(&node);
    stream_close_source(&relay);
    stream_finish(60000);
    assert_true(dup2(standard_error, STDERR_FILENO) >= 0);
    assert_int_equal(fseek(log, 0, SEEK_SET), 0);
    expect_line(log, "holdfast-relay", "a?b?");
    expect_line(log, "holdfast-relay", "{}");
    expect_line(log, "holdfast-relay", "{\"service\":1}");
    expect_line(log, "holdfast-relay", "{\"cut");
    expect_line(log, "holdfastd", "whole");
    size_t first = expect_line(log, "holdfastd", NULL);
    assert_int_equal(first + expect_line(log, "holdfastd", NULL), 70 * sizeof block);
    assert_int_equal(getc(log), EOF);
    fclose(log);
    close(standard_error);
}

static void expect_child(const char *const *arguments, int status, const char *expected)
{
    struct text output = TEXT_INIT;
    struct child_options options = {.arguments = arguments};
    assert_int_equal(child_run(&options, &output, &output), status);
    assert_string_equal(text_cstring(&output), expected);
    text_close(&output);
}

static void test_child_failures(void **state)
{
    (void)state;
    expect_child(ARGUMENTS("sh", "-c", "echo a; echo b >&2; echo c; exit 3"), 3, "a\nb\nc\n");
    expect_child(ARGUMENTS("sh", "-c", "kill -KILL $$"), -SIGKILL, "");
    expect_child(ARGUMENTS("/dev/null/program"), CHILD_CANNOT_EXECUTE,
                 "cannot run /dev/null/program: Not a directory\n");
    assert_int_equal(child_wait(-1), CHILD_ERROR);
}

static void test_child_output_is_limited(void **state)
{
    (void)state;
    struct text output = TEXT_INIT;
    struct child_options options = {.arguments = ARGUMENTS("head", "-c", "2M", "/dev/zero")};
    assert_int_equal(child_run(&options, &output, NULL), 0);
    assert_int_equal(output.len, 1 << 20);
    text_close(&output);
}

static void test_child_without_standard_input(void **state)
{
    (void)state;
    int standard_input = dup(STDIN_FILENO);
    close(STDIN_FILENO);
    expect_child(ARGUMENTS("echo", "a"), 0, "a\n");
    if (standard_input >= 0) {
        assert_int_equal(dup2(standard_input, STDIN_FILENO), STDIN_FILENO);
        close(standard_input);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_assignments),
        cmocka_unit_test(test_invalid_lines),
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_rules_follow_the_units),
        cmocka_unit_test(test_child_failures),
        cmocka_unit_test(test_child_output_is_limited),
        cmocka_unit_test(test_child_without_standard_input),
        cmocka_unit_test(test_any_output_becomes_json),
    };
    source_root = argc > 1 ? argv[1] : ".";
    return cmocka_run_group_tests(tests, NULL, NULL);
}
