/* Runs scenario tables: one step a line, a command and what it must answer, or an expectation.
 *
 *     scenario FILE...        README.md has the language
 *
 * After every step the whole state is checked (engine_check), a checkpoint is merged into what
 * earlier ones left, and an engine loaded from that must have the same digest. */
#include "tests/table/scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/unit/engine/apply.h"

#define LINE_SIZE 1024

void scenario_fail(const struct scenario *s, const char *what, const char *detail)
{
    fprintf(stderr, "%s:%d: %s%s%s\n", s->file, s->line, what, detail[0] != '\0' ? ": " : "",
            detail);
    exit(1);
}

static void verify(struct scenario *s)
{
    char text[256];
    if (engine_check(s->engine, text, sizeof text) != 0) {
        scenario_fail(s, "an invariant is broken", text);
    }
    block_store_checkpoint(&s->store, s->engine);
    uint64_t digest = engine_digest(s->engine);
    struct engine *loaded = block_store_load(&s->store, s->index, digest, (s->index & 1) != 0);
    if (engine_digest(loaded) != digest || engine_check(loaded, text, sizeof text) != 0 ||
        engine_next_due_ms(loaded) != engine_next_due_ms(s->engine)) {
        scenario_fail(s, "the loaded engine differs", text);
    }
    if ((s->index % 3) == 0) { /* go on with the loaded one: nothing may show */
        engine_destroy(s->engine);
        s->engine = loaded;
    } else {
        engine_destroy(loaded);
    }
}

/* c may be NULL: an empty batch. */
static void apply(struct scenario *s, const struct command *c)
{
    uint8_t command[COMMAND_SIZE_MAX];
    size_t size = c != NULL ? command_encode(c, command, sizeof command) : 0;
    if (c != NULL && size == 0) {
        scenario_fail(s, "not a well-formed command", "");
    }
    s->reply = apply_encoded(s->engine, ++s->index, s->time_ms, command, size);
    scenario_archive_events(s);
    verify(s);
}

/* A name that is given again stands for the new order. */
static void set_name(struct scenario *s, const char *name, uint64_t order)
{
    int i = 0;
    while (i < s->names_count && strcmp(s->names[i].name, name) != 0) {
        i++;
    }
    CHECK(i < NAMES_MAX);
    str_copy(s->names[i].name, sizeof s->names[i].name, str_from(name));
    s->names[i].order = order;
    s->names_count += i == s->names_count ? 1 : 0;
}

static void command_step(struct scenario *s)
{
    int arrow = 0;
    while (arrow < s->words_count && strcmp(s->words[arrow], "->") != 0) {
        arrow++;
    }
    int count = s->words_count;
    s->words_count = arrow; /* what follows is not the command's */
    static struct command c;
    if (!scenario_read_command(s, &c)) {
        scenario_fail(s, "no such step", s->words[0]);
    }
    const char *name = word_option(s, "as");
    apply(s, &c);
    if (name != NULL) {
        set_name(s, name, s->reply.order);
    }
    s->words_count = count;
    const char *wanted = arrow + 1 < count ? s->words[arrow + 1] : "OK";
    if (strcmp(wanted, result_code((enum result)s->reply.result)) != 0) {
        scenario_fail(s, "answered", result_code((enum result)s->reply.result));
    }
    if (arrow + 2 < count) {
        scenario_expect_reply(s, s->words + arrow + 2, count - arrow - 2);
    }
}

static void restart(struct scenario *s)
{
    engine_destroy(s->engine);
    block_store_clear(&s->store);
    s->engine = engine_create();
    s->index = 0;
    s->time_ms = 0;
    s->events_seen = s->changes_seen = 0;
    s->names_count = 0;
    s->archive_count = 0;
    s->archived = 1;
    s->reads_count = 0;
}

/* What a recall would bring, kept for a later "recall NAME". */
static void read_step(struct scenario *s)
{
    CHECK(s->reads_count < NAMES_MAX);
    str_copy(s->reads[s->reads_count].name, 32, str_from(word_option(s, "as")));
    const struct command_recall row =
        scenario_read_archive(s, (uint64_t)word_number(s, word_at(s, 1)));
    scenario_copy_row(&s->reads[s->reads_count++].copy, &row);
}

/* Names the order that an entry has become. */
static void turn_step(struct scenario *s)
{
    struct entry_view v;
    if (!engine_get_entry(s->engine, str_from(word_at(s, 1)), str_from(word_at(s, 2)), &v) ||
        v.order == 0) {
        scenario_fail(s, "has had no turn", word_at(s, 2));
    }
    set_name(s, word_option(s, "as"), v.order);
}

static void look_step(struct scenario *s)
{
    struct sku_view v;
    if (!engine_get_sku(s->engine, str_from(word_at(s, 1)), &v)) {
        scenario_fail(s, "no such SKU", word_at(s, 1));
    }
    set_name(s, word_option(s, "as"), v.stock_version);
}

static void ignore_block_cb(void *ctx, const struct engine_block *block)
{
    (void)ctx;
    (void)block;
}

static void restore_step(struct scenario *s)
{
    static const uint8_t cluster_id[16] = {1};
    s->index += RESTORE_GAP_MIN;
    if (word_option_number(s, "hold", 0) != 0) {
        engine_rebase(s->engine, cluster_id, RESTORE_GAP_MIN, 1, ignore_block_cb, NULL);
    }
    apply(s, NULL);
}

static void step(struct scenario *s)
{
    const char *verb = s->words[0];
    if (verb[0] == '@') { /* time passes, and an empty batch shows it */
        s->time_ms = word_number(s, verb + 1);
        apply(s, NULL);
    } else if (strcmp(verb, "clock") == 0) { /* time passes; the next batch shows it */
        s->time_ms = word_number(s, word_at(s, 1));
    } else if (strcmp(verb, "restore") == 0) {
        restore_step(s);
    } else if (strcmp(verb, "expect") == 0) {
        scenario_expect(s);
    } else if (strcmp(verb, "read") == 0) {
        read_step(s);
    } else if (strcmp(verb, "turn") == 0) {
        turn_step(s);
    } else if (strcmp(verb, "look") == 0) {
        look_step(s);
    } else {
        if (strcmp(verb, "init") == 0 && word_option(s, "again") == NULL) {
            restart(s);
        }
        command_step(s);
    }
    s->steps++;
}

/* A line: steps with ";" between them, once or several times. Steps change their words. */
static void run_line(struct scenario *s, const char *line)
{
    for (int64_t done = 0, times = 1; done < times; done++) {
        char copy[LINE_SIZE];
        str_copy(copy, sizeof copy, str_from(line));
        for (char *rest = copy; rest != NULL;) {
            s->words_count = 0;
            char *text = strsep(&rest, ";");
            for (char *w = strtok(text, " \t\r\n"); w != NULL; w = strtok(NULL, " \t\r\n")) {
                CHECK(s->words_count < WORDS_MAX);
                s->words[s->words_count++] = w;
            }
            if (s->words_count == 0) {
                return;
            }
            if (strcmp(s->words[0], "repeat") == 0) {
                times = word_number(s, word_at(s, 1));
                s->words_count -= 2;
                memmove(s->words, s->words + 2, (size_t)s->words_count * sizeof s->words[0]);
            }
            step(s);
        }
    }
}

static void run_file(const char *path)
{
    FILE *f = fopen(path, "r");
    if (f == NULL) {
        perror(path);
        exit(1);
    }
    static struct scenario s;
    memset(&s, 0,
           sizeof s); /* Without optimization, a compound literal would overflow the stack. */
    s.file = path;
    s.engine = engine_create();
    char line[LINE_SIZE];
    while (fgets(line, sizeof line, f) != NULL) {
        s.line++;
        char *comment = strchr(line, '#');
        if (comment != NULL) {
            *comment = '\0';
        }
        run_line(&s, line);
    }
    fclose(f);
    if (s.steps == 0) {
        scenario_fail(&s, "no step in it", "");
    }
    printf("%s: %d steps\n", path, s.steps);
    engine_destroy(s.engine);
    block_store_clear(&s.store);
}

int main(int argc, char **argv)
{
    CHECK(argc > 1);
    for (int i = 1; i < argc; i++) {
        run_file(argv[i]);
    }
    return 0;
}
