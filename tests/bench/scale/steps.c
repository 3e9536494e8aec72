/* Runs the steps that scale.py writes to its standard input. README.md has the language.
 *
 * A step after the word "measure" runs inside measured_work, whose instructions callgrind counts, and prints what it was. Unlike
 * tests/table/scenario.c, this program does not check the state after each step. An unexpected result ends it with status 1. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "tests/bench/scale/reads.h"
#include "tests/table/scenario.h"
#include "tests/unit/engine/apply.h"

#define LINE_SIZE   4096
#define ORDERS_ROOM 8000

/* A read, or else a batch with at most one command. */
struct work {
    read_function read;
    struct read_arguments arguments;
    uint64_t found;
    const uint8_t *command;
    size_t command_size;
};

void scenario_fail(const struct scenario *s, const char *what, const char *detail)
{
    for (int i = 0; i < s->words_count; i++) {
        fprintf(stderr, "%s ", s->words[i]);
    }
    fprintf(stderr, "failed: %s %s\n", what, detail);
    _Exit(1);
}

static void do_work(struct scenario *s, struct work *w)
{
    if (w->read != NULL) {
        w->found = w->read(s->engine, &w->arguments);
    } else {
        s->reply = apply_encoded(s->engine, ++s->index, s->time_ms, w->command, w->command_size);
    }
}

static void measured_work(struct scenario *s, struct work *w)
{
    do_work(s, w);
    s->steps++; /* so that the compiler cannot merge the two functions */
}

static void run(struct scenario *s, struct work *w, bool is_measured)
{
    /* A call through this pointer cannot be inlined. */
    void (*volatile function)(struct scenario *, struct work *) =
        is_measured ? measured_work : do_work;
    function(s, w);
}

/* The commands for which scenarios have no step. */
static void read_other_command(const struct scenario *s, struct command *c)
{
    const char *verb = s->words[0];
    if (strcmp(verb, "newest-format") == 0) {
        c->kind = COMMAND_FORMAT_RAISE;
        c->format_raise.format = FORMAT_NEWEST;
    } else if (strcmp(verb, "note") == 0) {
        c->kind = COMMAND_NOTE;
        c->author.person = str_from(word_at(s, 1));
        c->author.from = str_from("192.0.2.7");
        c->note.action = AUDIT_SNAPSHOT_SAVE;
    } else if (strcmp(verb, "erase-author") == 0) {
        c->kind = COMMAND_AUTHOR_ERASE;
        c->author_erase.person = str_from(word_at(s, 1));
        c->author_erase.pseudonym = str_from("erased-1");
        c->author_erase.as = PERSON_STAFF;
    } else if (strcmp(verb, "revoke-credential") == 0) {
        c->kind = COMMAND_CREDENTIAL_REVOKE;
        c->credential_revoke.name = str_from(word_at(s, 1));
    } else if (strcmp(verb, "page") == 0) {
        c->kind = COMMAND_PAGE_SET;
        c->page_set.sale = str_from(word_option(s, "sale"));
        c->page_set.page.named = 1U << PAGE_SHOP;
        c->page_set.page.shop = str_from(word_at(s, 1));
    } else {
        scenario_fail(s, "no such step", "");
    }
}

static void check_reply(struct scenario *s)
{
    const char *wanted = word_option(s, "result");
    const char *result = result_code((enum result)s->reply.result);
    if (strcmp(wanted != NULL ? wanted : "OK", result) != 0) {
        scenario_fail(s, "the result is", result);
    }
    const char *name = word_option(s, "as");
    if (name != NULL) {
        CHECK(s->names_count < NAMES_MAX);
        str_copy(s->names[s->names_count].name, sizeof s->names[0].name, str_from(name));
        s->names[s->names_count++].order = s->reply.order;
    }
}

static void command_step(struct scenario *s, bool is_measured)
{
    static struct command c;
    static uint8_t encoded[COMMAND_SIZE_MAX];
    if (!scenario_read_command(s, &c)) {
        read_other_command(s, &c);
    }
    struct work w = {.command = encoded,
                     .command_size = command_encode(&c, encoded, sizeof encoded)};
    if (w.command_size == 0) {
        scenario_fail(s, "not a well-formed command", "");
    }
    run(s, &w, is_measured);
    check_reply(s);
    if (is_measured && s->reply.result == RESULT_OK) {
        printf("kind %d\n", (int)c.kind);
    }
}

static void read_step(struct scenario *s, bool is_measured)
{
    struct work w = {.read = read_find(word_at(s, 1))};
    if (w.read == NULL) {
        scenario_fail(s, "reads.c has no such row", "");
    }
    w.arguments = (struct read_arguments){
        .id = str_from(word_option(s, "id")),
        .user = str_from(word_option(s, "user")),
        .number = (uint64_t)word_option_number(s, "number", 0),
        .filter = {.user = str_from(word_option(s, "user")),
                   .reference = str_from(word_option(s, "ref")),
                   .statuses = 1U << ORDER_PENDING_PAYMENT},
    };
    run(s, &w, is_measured);
    if ((w.found != 0) != (word_option_number(s, "returns", 1) != 0)) {
        scenario_fail(s, "it returned", w.found != 0 ? "something" : "0");
    }
    if (is_measured) {
        printf("read engine_%s\n", word_at(s, 1));
    }
}

static void step(struct scenario *s, bool is_measured)
{
    const char *verb = s->words[0];
    if (verb[0] == '@') {
        s->time_ms = word_number(s, verb + 1);
        run(s, &(struct work){.read = NULL}, is_measured);
    } else if (strcmp(verb, "read") == 0) {
        read_step(s, is_measured);
    } else if (strcmp(verb, "archive") == 0) {
        scenario_archive_events(s);
    } else if (strcmp(verb, "digest") == 0) {
        printf("digest %016" PRIx64 "\n", engine_digest(s->engine));
        fflush(stdout);
    } else {
        command_step(s, is_measured);
    }
}

int main(void)
{
    static struct scenario s;
    static char line[LINE_SIZE];
    s.engine = engine_create();
    /* As in a node that was restarted for a raise of its limits. */
    engine_make_room(s.engine, &(struct command_limits){.orders_max = ORDERS_ROOM});
    s.archived = 1;
    while (fgets(line, sizeof line, stdin) != NULL) {
        char *rest = NULL;
        bool is_measured = false;
        s.words_count = 0;
        for (char *w = strtok_r(line, " \n", &rest); w != NULL; w = strtok_r(NULL, " \n", &rest)) {
            CHECK(s.words_count < WORDS_MAX);
            if (s.words_count == 0 && strcmp(w, "measure") == 0) {
                is_measured = true;
            } else {
                s.words[s.words_count++] = w;
            }
        }
        if (s.words_count > 0) {
            step(&s, is_measured);
        }
    }
    engine_destroy(s.engine);
    return 0;
}
