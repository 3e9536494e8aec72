/* The parser of holdfastctl: every way a command line can be wrong is refused with a message that
 * names the next command to try, and nothing is guessed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "proto/limits.h"
#include "tools/ctl/core/parse.h"

#define WORDS_MAX 16

static const char *const no_environment[] = {NULL};
static const char *const *environment_now = no_environment;

static const char *environment(const char *name)
{
    for (size_t i = 0; environment_now[i] != NULL; i += 2) {
        if (strcmp(environment_now[i], name) == 0) {
            return environment_now[i + 1];
        }
    }
    return NULL;
}

/* Splits at spaces ("_" stands for a space within a word) and parses. The arguments are valid until the next call. */
static enum parse_result parse(const char *line, struct ctl_arguments *a, struct parse_outcome *o)
{
    static char buffer[1024];
    char *argv[WORDS_MAX + 1] = {"holdfastctl"};
    int argc = 1;
    CHECK(str_copy(buffer, sizeof buffer, str_from(line)));
    char *rest = buffer;
    for (char *word; (word = strsep(&rest, " ")) != NULL;) {
        if (word[0] != '\0') {
            for (char *c = word; (c = strchr(c, '_')) != NULL;) {
                *c = ' ';
            }
            CHECK(argc < WORDS_MAX);
            argv[argc++] = word;
        }
    }
    static struct ctl_arguments previous;
    parse_close(&previous);
    enum parse_result rv = parse_command_line(argc, argv, environment, a, o);
    previous = *a;
    return rv;
}

static void close_outcome(struct parse_outcome *o)
{
    text_close(&o->topic);
    text_close(&o->message);
}

static void refused(const char *line, const char *part)
{
    struct ctl_arguments a;
    struct parse_outcome o;
    enum parse_result rv = parse(line, &a, &o);
    const char *message = text_cstring(&o.message);
    if (rv != PARSE_INVALID || strstr(message, part) == NULL ||
        strstr(message, "try: holdfastctl") == NULL) {
        fail_msg("'%s' gave %d and: %s(wanted: %s)", line, (int)rv, message, part);
    }
    close_outcome(&o);
}

static void accepted(const char *line, struct ctl_arguments *a)
{
    struct parse_outcome o;
    enum parse_result rv = parse(line, a, &o);
    if (rv != PARSE_OK) {
        fail_msg("'%s' gave %d and: %s", line, (int)rv, text_cstring(&o.message));
    }
    close_outcome(&o);
}

static void help(const char *line, const char *topic)
{
    struct ctl_arguments a;
    struct parse_outcome o;
    assert_int_equal(parse(line, &a, &o), PARSE_HELP);
    assert_string_equal(text_cstring(&o.topic), topic);
    close_outcome(&o);
}

static void wrong_command_lines(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "missing command"},
        {"sael list", "did you mean 'sale'?"},
        {"sale", "missing command after 'sale'"},
        {"sale ptu x", "did you mean 'sale put'?"},
        {"sale nothing-like-it", "unknown command 'sale nothing-like-it'"},
        {"--endpoints x", "missing command"},
        {"--endpoints", "missing command"},
        {"--sale x order list", "only global options can come before the command"},
        {"-x status", "not '-x'"},
        {"--timeout 3s status --timeout 4s", "given twice"},
        {"-o yaml status", "must be one of"},
        {"help nonsense", "no help on 'nonsense'"},
        {"sku get", "needs SKU"},
        {"sku get a b", "unexpected argument 'b'"},
        {"sku get a\x7f", "must be 1 to 64"},
        {"sku get --", "needs SKU"},
        {"sku list --limit", "needs a value (N)"},
        {"sku list --limit 0", "out of range"},
        {"sku list --limit=x", "whole number"},
        {"sku list --limit 99999999999999999999", "whole number"},
        {"sku list --limit 1 --limit 2", "given twice"},
        {"sku list --limti 1", "did you mean --limit?"},
        {"sku list -x", "unknown option '-x'"},
        {"sku list --json", "did you mean --output json?"},
        {"sku list --local", "did you mean --consistency local?"},
        {"sale put s --token-claims captcha_at=10m", "did you mean --token-claim?"},
        {"sku list -ojsn", "must be one of"},
        {"sku list -o yaml", "must be one of table|json|plain"},
        {"sku list -o tab", "must be one of"},
        {"sku list --all=maybe", "must be true or false"},
        {"sku list --consistency weak", "strong|local"},
        {"sku adjust a five", "must be a whole number"},
        {"sku adjust a 9999999999999999999", "must be a whole number"},
        {"order get 123", "must be an order id"},
        {"order get 00000G0008U41", "must be an order id"},
        {"order place s --line a", "needs --user"},
        {"order place s --user u", "needs --line"},
        {"order list --status done", "pending_payment|paid"},
        {"order list --status paid,done", "'paid,done' for --status must be one or more"},
        {"order list --status paid,", "(separated by commas) of pending_payment|paid"},
        {"status -o json,plain", "must be one of"},
        {"sale put s --opens tomorrow", "must be a time"},
        {"sale put s --opens +10", "must be a time"},
        {"sale put s --payment-timeout 0s", "out of range"},
        {"sale put s --payment-timeout 10", "must be a duration"},
        {"sale put s --orders-per-user 0", "out of range"},
        {"lease acquire l --owner o --ttl 9000d", "out of range"},
        {"order prune --older-than 1m", "out of range (1h to 100y)"},
        {"lease renew l --owner o", "needs --token"},
        {"status --timeout 0ms", "out of range"},
        {"node drain 0", "out of range"},
        {"node drain x", "whole number"},
        {"completion tcsh", "bash|zsh|fish"},
        {"demo up --nodes 10", "out of range"},
        {"version --idempotency-key k", "unknown option"},
        {"sku list --idempotency-key k", "unknown option"},
        {"sku put a --idempotency-key a/b", "must be 1 to 128"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        refused(cases[i][0], cases[i][1]);
    }
}

static void what_is_not_utf8_is_refused(void **state)
{
    (void)state;
    refused("sku put a --title \xff\xfe", "must be UTF-8");
}

static void values_arrive(void **state)
{
    (void)state;
    struct ctl_arguments a;
    accepted("sku adjust phone-x -5 --reason=damaged -o json", &a);
    assert_string_equal(a.command->path, "sku adjust");
    assert_string_equal(parse_find(&a, "SKU")->text, "phone-x");
    assert_int_equal(parse_find(&a, "DELTA")->i64, -5);
    assert_string_equal(parse_find(&a, "reason")->text, "damaged");
    assert_string_equal(parse_find(&a, "output")->text, "json");
    assert_false(parse_find(&a, "idempotency-key")->given);

    accepted("order place s --line a=2 --user u --line b", &a);
    assert_int_equal(parse_find(&a, "line")->items_count, 2);
    assert_string_equal(parse_find(&a, "line")->items[0], "a=2");
    assert_string_equal(parse_find(&a, "line")->items[1], "b");

    accepted("order list --status refunded,paid --status expired", &a);
    assert_int_equal(parse_find(&a, "status")->items_count, 3);
    assert_string_equal(parse_find(&a, "status")->items[0], "refunded");
    assert_string_equal(parse_find(&a, "status")->items[1], "paid");
    assert_string_equal(parse_find(&a, "status")->items[2], "expired");

    accepted("sku list --all", &a);
    assert_true(parse_find(&a, "all")->given);
    assert_int_equal(parse_find(&a, "limit")->u64, 100);

    accepted("denylist add u --until +30d", &a);
    assert_true(parse_find(&a, "until")->relative);
    assert_int_equal(parse_find(&a, "until")->i64, 30ll * 86400000);

    static const char *const as_json[] = {
        "status -o json",       "status -ojson",
        "status -o=json",       "-o json status",
        "-ojson status",        "--output=json status",
        "--output json status", "--no-color -o json status",
    };
    for (size_t i = 0; i < ARRAY_COUNT(as_json); i++) {
        accepted(as_json[i], &a);
        assert_string_equal(a.command->path, "status");
        assert_string_equal(parse_find(&a, "output")->text, "json");
    }
    accepted("--endpoints a:1 --timeout 3s sku get phone-x --consistency local", &a);
    assert_string_equal(parse_find(&a, "endpoints")->text, "a:1");
    assert_int_equal(parse_find(&a, "timeout")->u64, 3000);
    assert_string_equal(parse_find(&a, "SKU")->text, "phone-x");

    accepted("sku get -- -dash", &a);
    assert_string_equal(parse_find(&a, "SKU")->text, "-dash");
}

static void repeated_options_have_a_limit(void **state)
{
    (void)state;
    char *argv[3 + 2 * (SALE_OFFERS_MAX + 1)] = {"holdfastctl", "sale", "put"};
    int argc = 3;
    argv[argc++] = "s";
    for (int i = 0; i < SALE_OFFERS_MAX; i++) {
        argv[argc++] = "--offer=a=1";
    }
    struct ctl_arguments a;
    struct parse_outcome o;
    assert_int_equal(parse_command_line(argc, argv, environment, &a, &o), PARSE_OK);
    close_outcome(&o);
    parse_close(&a);
    argv[argc++] = "--offer=a=1";
    assert_int_equal(parse_command_line(argc, argv, environment, &a, &o), PARSE_INVALID);
    assert_non_null(
        strstr(text_cstring(&o.message), "--offer is given too many times (at most 64)"));
    close_outcome(&o);
    parse_close(&a);
}

static void lists_without_a_limit_in_the_product_have_none(void **state)
{
    (void)state;
    enum { COUNT = 5000 };
    static const struct {
        char *words[4];
        char *item;
        const char *name;
    } cases[] = {
        {.words = {"cluster", "apply-losses", "f", "--yes"},
         .item = "--release=7",
         .name = "release"},
        {.words = {"cluster", "apply-losses", "f", "--yes"},
         .item = "--deferred=7",
         .name = "deferred"},
        {.words = {"outbox", "retry", "sink", "-ojson"}, .item = "7", .name = "EVENT"},
        {.words = {"shard", "move", "--to", "b"}, .item = "7", .name = "SHARD"},
        {.words = {"config", "export", "f", "-ojson"}, .item = "7", .name = "PATH"},
    };
    static char *argv[5 + COUNT] = {"holdfastctl"};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        memcpy(&argv[1], cases[i].words, sizeof cases[i].words);
        for (size_t n = 0; n < COUNT; n++) {
            argv[5 + n] = cases[i].item;
        }
        struct ctl_arguments a;
        struct parse_outcome o;
        assert_int_equal(parse_command_line(5 + COUNT, argv, NULL, &a, &o), PARSE_OK);
        assert_int_equal(parse_find(&a, cases[i].name)->items_count, COUNT);
        assert_string_equal(parse_find(&a, cases[i].name)->items[COUNT - 1], "7");
        close_outcome(&o);
        parse_close(&a);
    }
}

static void flags_win_over_the_environment(void **state)
{
    (void)state;
    static const char *const given[] = {
        "HOLDFAST_ENDPOINTS", "10.0.0.1:1", "HOLDFAST_TIMEOUT", "3s", "HOLDFAST_OUTPUT", "", NULL};
    struct ctl_arguments a;
    environment_now = given;
    accepted("status --endpoints 10.0.0.2:2", &a);
    assert_string_equal(parse_find(&a, "endpoints")->text, "10.0.0.2:2");
    assert_int_equal(parse_find(&a, "timeout")->u64, 3000);
    assert_string_equal(parse_find(&a, "output")->text,
                        "table"); /* an empty variable is not given */
    assert_false(parse_find(&a, "timeout")->explicit);

    static const char *const bad[] = {"HOLDFAST_TIMEOUT", "soon", NULL};
    environment_now = bad;
    refused("status", "in the environment for");
    environment_now = no_environment;
}

static void help_has_a_topic(void **state)
{
    (void)state;
    help("--help", "");
    help("-h", "");
    help("help", "");
    help("help sale", "sale");
    help("help sale put", "sale put");
    help("sale --help", "sale");
    help("sale put --help", "sale put");
    help("sale put x --opens nonsense-comes-later --help", "sale put");
}

static void times_and_durations(void **state)
{
    (void)state;
    uint64_t ms;
    int64_t at;
    bool relative;
    assert_int_equal(parse_duration("250ms", &ms), 0);
    assert_int_equal(ms, 250);
    assert_int_equal(parse_duration("2h", &ms), 0);
    assert_int_equal(ms, 7200000);
    assert_int_equal(parse_duration("2y", &ms), 0);
    assert_int_equal(ms, 730ull * 86400000);
    assert_int_equal(parse_duration("2w", &ms), 0);
    assert_int_equal(ms, 14ull * 86400000);
    static const char *const bad[] = {"",    "ms", "5",     "-5s",
                                      "5 s", "w",  "1h30m", "99999999999999999d"};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        assert_int_equal(parse_duration(bad[i], &ms), -1);
    }
    assert_int_equal(parse_time("2026-11-11T20:00:00Z", &at, &relative), 0);
    assert_false(relative);
    assert_int_equal(at, 1794427200000);
    assert_int_equal(parse_time("now", &at, &relative), 0);
    assert_true(relative);
    assert_int_equal(at, 0);
    assert_int_equal(parse_time("-5m", &at, &relative), 0);
    assert_int_equal(at, -300000);
    static const char *const same[] = {"2026-11-11T21:00:00+01:00", "2026-11-11 20:00:00Z",
                                       "2026-11-11T20:00Z",         "2026-11-11 21:00+01:00",
                                       "2026-11-11 21:00 +01:00",   "2026-11-11 20:00:00.000 Z"};
    for (size_t i = 0; i < ARRAY_COUNT(same); i++) {
        assert_int_equal(parse_time(same[i], &at, &relative), 0);
        assert_int_equal(at, 1794427200000);
    }
    static const char *const wrong[] = {"",
                                        "+",
                                        "+5",
                                        "nowish",
                                        "2026-11-11",
                                        "+99999999999d",
                                        "2026-11-11T20:00",
                                        "2026-11-11  20:00Z",
                                        "2026-11-11 20:00:Z",
                                        "2026-11-11 20:0Z",
                                        "2026-11-11x20:00Z"};
    for (size_t i = 0; i < ARRAY_COUNT(wrong); i++) {
        assert_int_equal(parse_time(wrong[i], &at, &relative), -1);
    }
}

/* What the clock on the wall says is no point in time: the answer has it with the zone, as it is on that
 * day. */
static void times_without_a_zone(void **state)
{
    (void)state;
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    tzset();
    refused("sale put s --opens 2026-12-24_18:00",
            "'2026-12-24 18:00' for --opens has no time zone");
    refused("sale put s --opens 2026-12-24_18:00", "with --opens 2026-12-24T18:00:00+01:00 (CET,");
    refused("sale put s --opens 2026-07-24T18:00:30",
            "with --opens 2026-07-24T18:00:30+02:00 (CEST,");
    refused("sale put s --opens 2026-12-24", "with --opens 2026-12-24T00:00:00+01:00 (CET,");
    refused("sale put s --opens 2026-13-24", "must be a time such as");
    refused("sale put s --opens 24h", "with --opens +24h");
    refused("audit-log --since soon", "yesterday or -24h");

    static const struct {
        const char *text;
        int64_t ms;
        bool relative;
    } past[] = {{"24h", -86400000, true},
                {"-1w", -7 * 86400000, true},
                {"2026-12-24", 1798066800000, false},
                {"2026-12-24 18:00", 1798131600000, false},
                {"2026-12-24T18:00:00Z", 1798135200000, false}};
    int64_t at, today;
    bool relative;
    for (size_t i = 0; i < ARRAY_COUNT(past); i++) {
        assert_int_equal(parse_past(past[i].text, &at, &relative), 0);
        assert_int_equal(at, past[i].ms);
        assert_true(relative == past[i].relative);
    }
    assert_int_equal(parse_past("yesterday", &at, &relative), 0);
    assert_int_equal(parse_past("today", &today, &relative), 0);
    assert_in_range(today - at, 23 * 3600000, 25 * 3600000);
    assert_int_equal(parse_past("24", &at, &relative), -1);
    assert_int_equal(unsetenv("TZ"), 0);
    tzset();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_command_lines),
        cmocka_unit_test(what_is_not_utf8_is_refused),
        cmocka_unit_test(values_arrive),
        cmocka_unit_test(repeated_options_have_a_limit),
        cmocka_unit_test(lists_without_a_limit_in_the_product_have_none),
        cmocka_unit_test(flags_win_over_the_environment),
        cmocka_unit_test(help_has_a_topic),
        cmocka_unit_test(times_and_durations),
        cmocka_unit_test(times_without_a_zone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
