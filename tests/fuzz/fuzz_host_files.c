/* What `holdfastctl setup` writes and `holdfastctl serve` reads: backup.conf, a database's URL, and a password file.
 *
 * Input: the first byte chooses one of them, and the rest is its text.
 * Asserted: variables that are written in quotes read back unchanged; libpq reads the same options from the rewritten URL,
 * which has no password and is one word of backup.conf; a password of one line reads back unchanged. */
#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/fuzz.h"
#include "tools/ctl/serve/environment_file.h"
#include "tools/ctl/setup/setup.h"

enum { AS_VARIABLES, AS_URL, AS_PASSWORD, AS_COUNT };

static FILE *nowhere; /* for the reasons of refusals */

void fuzz_begin(void)
{
    nowhere = fopen("/dev/null", "we");
    CHECK(nowhere != NULL);
}

static void check_variables(const char *text)
{
    struct words first = {0}, second = {0}, words = {0};
    struct text quoted = TEXT_INIT;
    (void)environment_file_parse(text, &first);
    for (size_t i = 0; i < first.count; i++) {
        const char *value = strchr(first.items[i], '=') + 1;
        text_appendf(&quoted, "%.*s\"", (int)(value - first.items[i]), first.items[i]);
        for (const char *c = value; *c != '\0'; c++) {
            text_appendf(&quoted, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
        }
        text_appendf(&quoted, "\"\n");
        environment_file_split(value, &words);
    }
    CHECK(environment_file_parse(text_cstring(&quoted), &second) == 0);
    CHECK(second.count == first.count);
    for (size_t i = 0; i < first.count; i++) {
        CHECK(strcmp(first.items[i], second.items[i]) == 0);
    }
    words_close(&first);
    words_close(&second);
    words_close(&words);
    text_close(&quoted);
}

static void check_one_word(const char *url)
{
    struct words variables = {0}, words = {0};
    struct text line = TEXT_INIT;
    text_appendf(&line, "OPTIONS=%s\n", url);
    CHECK(environment_file_parse(text_cstring(&line), &variables) == 0);
    environment_file_split(words_get(&variables, "OPTIONS"), &words);
    CHECK(words.count == 1 && strcmp(words.items[0], url) == 0);
    words_close(&variables);
    words_close(&words);
    text_close(&line);
}

static void check_url(const char *text)
{
    struct setup s = {.ctl = NULL};
    FILE *errors = stderr;
    stderr = nowhere;
    bool is_accepted = database_parse_url(&s, text, NULL);
    stderr = errors;
    if (!is_accepted) {
        return;
    }
    PQconninfoOption *given = PQconninfoParse(text, NULL), *written = PQconninfoParse(s.url, NULL);
    CHECK(given != NULL && written != NULL);
    for (size_t i = 0; given[i].keyword != NULL; i++) {
        const char *value = given[i].val != NULL ? given[i].val : "";
        if (strcmp(given[i].keyword, "password") == 0) {
            CHECK(written[i].val == NULL && strcmp(s.password, value) == 0);
        } else if (strcmp(given[i].keyword, "passfile") != 0) {
            CHECK(strcmp(written[i].val != NULL ? written[i].val : "", value) == 0);
        }
    }
    PQconninfoFree(given);
    PQconninfoFree(written);
    check_one_word(s.url);
}

static void check_password(const char *text)
{
    struct setup s = {.ctl = NULL};
    struct text file = TEXT_INIT;
    database_read_passfile(&s, text);
    database_append_passfile(text, &file);
    database_read_passfile(&s, text_cstring(&file));
    CHECK(strcmp(s.password, text) == 0 || strpbrk(text, "\r\n") != NULL ||
          strlen(text) >= sizeof s.password);
    text_close(&file);
}

void fuzz_one(const uint8_t *data, size_t size)
{
    static void (*const checks[AS_COUNT])(const char *) = {
        [AS_VARIABLES] = check_variables, [AS_URL] = check_url, [AS_PASSWORD] = check_password};
    struct reader r = reader_init(data, size);
    uint32_t kind = fuzz_below(&r, AS_COUNT);
    struct str rest = fuzz_rest(&r);
    struct text text = TEXT_INIT;
    text_append(&text, rest.ptr, rest.len);
    checks[kind](text_cstring(&text));
    text_close(&text);
}

void fuzz_seeds(void)
{
    fuzz_seed_text("variables",
                   "\x03; comment\nDIRECTORY = '/mnt/a b'\r\nOPTIONS=--keep \\\n7d \"x y\"\n");
    fuzz_seed_text("url", "\x01postgresql://shop:p%40ss@one:5432,[::1]/my%20shop?sslmode=require");
    fuzz_seed_text("keywords",
                   "\x01host=/run/postgresql port=5433 user='a b' dbname=shop passfile=/x");
    fuzz_seed_text("password", "\x02*:*:*:*:a\\:b\\\\c");
}
