/* Walks argv once: words that name the command come first, then operands and options in any order,
 * "--" ends the options. Failure modes: all of them are PARSE_INVALID with a message that names the
 * wrong word and the command to try next. Nothing is guessed: an unknown word is refused with the
 * nearest known one as a suggestion. */
#include "tools/ctl/core/parse.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/options.h"
#include "proto/limits.h"
#include "proto/record/order_id.h"
#include "proto/record/user_id.h"

/* "5", "+5", "-5". Returns 0 or -1. */
static int parse_i64(const char *text, int64_t *value)
{
    bool negative = text[0] == '-';
    uint64_t magnitude;
    if (!str_to_u64(str_from(text + (negative || text[0] == '+' ? 1 : 0)), &magnitude) ||
        magnitude > INT64_MAX) {
        return -1;
    }
    *value = negative ? -(int64_t)magnitude : (int64_t)magnitude;
    return 0;
}

bool parse_is_decimal(const char *text)
{
    size_t whole = strspn(text, "0123456789");
    uint64_t fraction;
    return whole >= 1 && whole <= 14 && (text[whole] == '.' || text[whole] == ',') &&
           str_to_u64(str_from(text + whole + 1), &fraction);
}

static bool is_choice(const char *choices, const char *text)
{
    size_t len = strlen(text);
    for (const char *c = choices; c != NULL; c = strchr(c, '|')) {
        c += *c == '|' ? 1 : 0;
        if (strncmp(c, text, len) == 0 && (c[len] == '|' || c[len] == '\0') && len > 0) {
            return true;
        }
    }
    return false;
}

static const char too_many[] = "is given too many times";

static const char *add_item(struct ctl_value *v, const char *text)
{
    size_t max = v->parameter->repeats_max;
    if (max != 0 && v->items_count == max) {
        return too_many;
    }
    v->items = check_realloc(v->items, (v->items_count + 1) * sizeof v->items[0]);
    v->items[v->items_count++] = text;
    return NULL;
}

/* "paid,refunded": what may be repeated can also be a list. */
static const char *add_choices(struct ctl_arguments *a, struct ctl_value *v, const char *text)
{
    size_t size = strlen(text) + 1;
    if (size > sizeof a->lists - a->lists_size) {
        return "is too long";
    }
    char *rest = memcpy(a->lists + a->lists_size, text, size);
    a->lists_size += size;
    const char *wrong = NULL;
    for (char *word; wrong == NULL && (word = strsep(&rest, ",")) != NULL;) {
        wrong = is_choice(v->parameter->choices, word)
                    ? add_item(v, word)
                    : "must be one or more (separated by commas) of";
    }
    return wrong;
}

/* Checks one text against its parameter and keeps it. Returns NULL, or what it must be. */
static const char *set_value(struct ctl_arguments *a, struct ctl_value *v, const char *text)
{
    const struct ctl_parameter *p = v->parameter;
    bool bounded = p->min != 0 || p->max != 0, repeated = (p->flags & CTL_REPEATED) != 0;
    const char *wrong = NULL;
    switch (p->type) {
    case CTL_FLAG:
        if (strcmp(text, "true") != 0 && strcmp(text, "false") != 0) {
            return "must be true or false";
        }
        break;
    case CTL_TEXT:
        if (!str_is_utf8(str_from(text))) {
            return "must be UTF-8";
        }
        if (p->max != 0 && strlen(text) > p->max) {
            return "has too many bytes";
        }
        break;
    case CTL_ID:
        if (!str_is_name(str_from(text), ID_SIZE_MAX)) {
            return "must be 1 to 64 bytes of text, without leading or trailing spaces";
        }
        break;
    case CTL_USER: {
        static char id[ID_SIZE_MAX + 1]; /* a command names one user */
        if (!user_id_make(str_from(text), id)) {
            return "must be 1 to 255 bytes of text, without leading or trailing spaces";
        }
        text = id;
        break;
    }
    case CTL_CALLER:
    case CTL_CONTEXT:
        if (!str_is_identifier(str_from(text), ID_SIZE_MAX) &&
            !(v->parameter->environment != NULL &&
              text[0] == '/')) { /* --context takes a file too */
            return "must be 1 to 64 of the characters A-Z a-z 0-9 . _ : @ | + ~ -";
        }
        break;
    case CTL_KEY:
        if (!str_is_identifier(str_from(text), KEY_SIZE_MAX)) {
            return "must be 1 to 128 of the characters A-Z a-z 0-9 . _ : @ | + ~ -";
        }
        break;
    case CTL_ORDER:
        if (order_id_parse(str_from(text), &v->u64) != 0) {
            return order_id_is_text(str_from(text))
                       ? "is not a valid order id"
                       : "must be an order id, 13 characters such as 00000G0008041";
        }
        break;
    case CTL_U64:
        if ((p->flags & CTL_MONEY) != 0 && parse_is_decimal(text)) {
            bounded = false; /* its value depends on the currency */
        } else if (!str_to_u64(str_from(text), &v->u64)) {
            return (p->flags & CTL_MONEY) != 0 ? "must be an amount such as 19.90"
                                               : "must be a whole number";
        }
        break;
    case CTL_I64:
        if (parse_i64(text, &v->i64) != 0) {
            return "must be a whole number such as 5 or -5";
        }
        break;
    case CTL_DURATION:
        if (parse_duration(text, &v->u64) != 0) {
            return "must be a duration such as 250ms, 10s, 15m, 2h, 30d or 1y";
        }
        break;
    case CTL_TIME:
        if ((p->flags & CTL_PAST) != 0) {
            if (parse_past(text, &v->i64, &v->relative) != 0) {
                return "must be a time such as 2026-11-11, yesterday or -24h";
            }
        } else if (parse_time(text, &v->i64, &v->relative) != 0) {
            char zoned[PARSE_ZONED_SIZE];
            return parse_time_zoned(text, zoned)
                       ? "has no time zone"
                       : "must be a time such as 2026-11-11T20:00:00+01:00, now or +10s";
        }
        break;
    case CTL_CHOICE:
        if (!repeated && !is_choice(p->choices, text)) {
            return "must be one of";
        }
        break;
    case CTL_FILE:
    case CTL_DIRECTORY:
        if (text[0] == '\0') {
            return "must be a path";
        }
        break;
    }
    if (bounded && (p->type == CTL_U64 || p->type == CTL_DURATION) &&
        (v->u64 < p->min || v->u64 > p->max)) {
        return "is out of range";
    }
    if (repeated) {
        wrong = p->type == CTL_CHOICE ? add_choices(a, v, text) : add_item(v, text);
    }
    v->text = text;
    v->given = p->type != CTL_FLAG || text[0] == 't';
    return wrong;
}

static void add_value(struct ctl_arguments *a, const struct ctl_parameter *p)
{
    CHECK(a->count < CTL_VALUES_MAX);
    a->values[a->count++] = (struct ctl_value){.parameter = p};
}

struct parse {
    int argc;
    char **argv;
    struct ctl_arguments *arguments;
    struct parse_outcome *outcome;
    size_t operands_given;
};

/* Ends a message with what to try: the help on a group or command, "" on all. */
static enum parse_result try_help(struct parse *p, const char *topic)
{
    text_appendf(&p->outcome->message, "\ntry: holdfastctl %s%s--help\n", topic,
                 topic[0] != '\0' ? " " : "");
    return PARSE_INVALID;
}

static void append_duration(struct text *m, uint64_t ms)
{
    char text[OPTION_NUMBER_SIZE];
    option_format_number(OPTION_DURATION, ms, text);
    if (ms > 0 && ms % PARSE_YEAR_MS == 0) {
        snprintf(text, sizeof text, "%lluy", (unsigned long long)(ms / PARSE_YEAR_MS));
    }
    text_appendf(m, "%s", text);
}

static enum parse_result say_wrong_value(struct parse *p, const struct ctl_value *v,
                                         const char *text, const char *wrong, const char *origin)
{
    const struct ctl_parameter *parameter = v->parameter;
    struct text *m = &p->outcome->message;
    bool operand = parameter->argument == NULL && parameter->type != CTL_FLAG;
    if (wrong == too_many) {
        text_appendf(m, "%s%s %s (at most %zu)", operand ? "" : "--", parameter->name, wrong,
                     v->items_count);
        return try_help(p, p->arguments->command->path);
    }
    text_appendf(m, "'%s' %s %s%s %s", text, origin, operand ? "" : "--", parameter->name, wrong);
    if (parameter->type == CTL_CHOICE) {
        text_appendf(m, " %s", parameter->choices);
    }
    if (parameter->max != 0 && parameter->type == CTL_DURATION) {
        text_appendf(m, " (");
        append_duration(m, parameter->min);
        text_appendf(m, " to ");
        append_duration(m, parameter->max);
        text_appendf(m, ")");
    } else if (parameter->max != 0) {
        text_appendf(m, " (%llu to %llu)", (unsigned long long)parameter->min,
                     (unsigned long long)parameter->max);
    }
    char zoned[PARSE_ZONED_SIZE];
    if (parameter->type == CTL_TIME && parse_time_zoned(text, zoned)) {
        text_appendf(m, "\ntry: holdfastctl %s with --%s %s\n", p->arguments->command->path,
                     parameter->name, zoned);
        return PARSE_INVALID;
    }
    uint64_t ms;
    if (parameter->type == CTL_TIME && parse_duration(text, &ms) == 0) { /* from now, or ago? */
        text_appendf(m, "\ntry: holdfastctl %s with --%s +%s\n", p->arguments->command->path,
                     parameter->name, text);
        return PARSE_INVALID;
    }
    return try_help(p, p->arguments->command->path);
}

/* ---- suggestions ---- */

struct nearest {
    const char *word;
    size_t len;
    const char *best;
    size_t distance;
    const char *chooser; /* an option that takes the word as its value: output for --json */
};

static void consider(struct nearest *n, const char *candidate)
{
    size_t d = str_distance((struct str){n->word, (uint32_t)n->len}, str_from(candidate));
    if (d < n->distance) {
        n->distance = d;
        n->best = candidate;
    }
}

static void consider_option(struct nearest *n, const struct ctl_parameter *p)
{
    char word[32];
    consider(n, p->name);
    /* A repeated one names other options: --reset would undo what the mistyped one sets. */
    if (p->type == CTL_CHOICE && (p->flags & CTL_REPEATED) == 0 && n->len < sizeof word) {
        snprintf(word, sizeof word, "%.*s", (int)n->len, n->word);
        n->chooser = is_choice(p->choices, word) ? p->name : n->chooser;
    }
}

/* Returns what to do instead of passing an option that the previous release had, or nullptr. */
static const char *advise_on_removed_option(const char *command, const char *option)
{
    if (strcmp(command, "persist adopt") == 0 && strcmp(option, "--keep-hold") == 0) {
        return "leave it out, because the command always keeps the hold";
    }
    return nullptr;
}

static enum parse_result unknown_option(struct parse *p, const char *word)
{
    size_t len = word[1] == '-' ? strcspn(word, "=") : strlen(word);
    struct text *m = &p->outcome->message;
    struct nearest n = {word + 2, len >= 2 ? len - 2 : 0, NULL, 3, NULL};
    text_appendf(m, "unknown option '%.*s' of '%s'", (int)len, word, p->arguments->command->path);
    const struct ctl_parameter *option;
    for (size_t i = 0; len > 3 && (option = ctl_option_at(p->arguments->command, i)) != NULL; i++) {
        consider_option(&n, option);
    }
    const char *advice = advise_on_removed_option(p->arguments->command->path, word);
    if (advice != nullptr) {
        text_appendf(m, ": %s", advice);
    } else if (n.chooser != NULL) {
        text_appendf(m, ", did you mean --%s %.*s?", n.chooser, (int)n.len, n.word);
    } else if (n.best != NULL) {
        text_appendf(m, ", did you mean --%s?", n.best);
    }
    return try_help(p, p->arguments->command->path);
}

static bool is_group(const char *word)
{
    size_t i = 0;
    while (i < ctl_groups_count && strcmp(ctl_groups[i].name, word) != 0) {
        i++;
    }
    return i < ctl_groups_count;
}

/* group: "" when the word is the first one. */
static enum parse_result unknown_command(struct parse *p, const char *group, const char *word)
{
    struct text *m = &p->outcome->message;
    struct nearest n = {word, strlen(word), NULL, 3, NULL};
    size_t len = strlen(group);
    const char *space = len > 0 ? " " : "";
    for (size_t i = 0; ctl_command_at(i) != NULL; i++) {
        const char *path = ctl_command_at(i)->path;
        if (len > 0 && strncmp(path, group, len) == 0 && path[len] == ' ') {
            consider(&n, path + len + 1);
        } else if (len == 0 && strchr(path, ' ') == NULL) {
            consider(&n, path);
        }
    }
    for (size_t i = 0; len == 0 && i < ctl_groups_count; i++) {
        consider(&n, ctl_groups[i].name);
    }
    text_appendf(m, "unknown command '%s%s%s'", group, space, word);
    if (n.best != NULL) {
        text_appendf(m, ", did you mean '%s%s%s'?", group, space, n.best);
    }
    return try_help(p, group);
}

/* ---- the command's words ---- */

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

/* Whether a word is this option, also with its value: --output=json, -ojson. */
static bool is_option(const struct ctl_parameter *p, const char *word)
{
    size_t len = strlen(p->name);
    return strncmp(word, "--", 2) == 0 ? strncmp(word + 2, p->name, len) == 0 &&
                                             (word[2 + len] == '\0' || word[2 + len] == '=')
                                       : p->letter != '\0' && word[1] == p->letter;
}

/* The value within such a word; NULL: it has none. */
static const char *attached_value(const char *word)
{
    const char *end = word + (word[1] == '-' ? strcspn(word, "=") : 2);
    return *end == '\0' ? NULL : end + (*end == '=' ? 1 : 0);
}

/* How many words the options before the command take: only those that every command has can stand
 * there, since only of these it is known whether they take a value. */
static int count_leading(int argc, char **argv)
{
    const struct ctl_shared_options *global = &ctl_shared_options[CTL_SHARED_GLOBAL];
    int i = 1;
    while (i < argc && argv[i][0] == '-') {
        size_t k = 0;
        while (k < global->count && !is_option(&global->items[k], argv[i])) {
            k++;
        }
        if (k == global->count) {
            break;
        }
        bool alone = global->items[k].type == CTL_FLAG || attached_value(argv[i]) != NULL;
        i += alone || i + 1 == argc ? 1 : 2;
    }
    return i - 1;
}

/* Finds the command that the leading words name; *used is how many they are. */
static enum parse_result find_command(struct parse *p, int *used)
{
    const char *first = p->argc > 1 ? p->argv[1] : NULL;
    if (first == NULL) {
        text_appendf(&p->outcome->message, "missing command");
        return try_help(p, "");
    }
    if (is_help(first)) {
        return PARSE_HELP;
    }
    if (strcmp(first, "help") == 0) {
        for (int i = 2; i < p->argc; i++) {
            text_appendf(&p->outcome->topic, "%s%s", i > 2 ? " " : "", p->argv[i]);
        }
        const char *topic = text_cstring(&p->outcome->topic);
        if (p->argc > 2 && ctl_find_command(topic) == NULL && !is_group(topic)) {
            text_appendf(&p->outcome->message, "no help on '%s'", topic);
            return try_help(p, "");
        }
        return PARSE_HELP;
    }
    const char *second = p->argc > 2 ? p->argv[2] : NULL;
    if (is_group(first)) {
        char path[96];
        if (second != NULL && is_help(second)) {
            text_appendf(&p->outcome->topic, "%s", first);
            return PARSE_HELP;
        }
        if (second == NULL || second[0] == '-') {
            text_appendf(&p->outcome->message, "missing command after '%s'", first);
            return try_help(p, first);
        }
        snprintf(path, sizeof path, "%s %s", first, second);
        *used = 2;
        p->arguments->command = ctl_find_command(path);
        return p->arguments->command != NULL ? PARSE_OK : unknown_command(p, first, second);
    }
    *used = 1;
    p->arguments->command = ctl_find_command(strcmp(first, "--version") == 0 ? "version" : first);
    if (p->arguments->command == NULL && first[0] == '-') {
        text_appendf(&p->outcome->message,
                     "only global options can come before the command, not '%s'", first);
        return try_help(p, "");
    }
    return p->arguments->command != NULL ? PARSE_OK : unknown_command(p, "", first);
}

/* ---- operands and options ---- */

static enum parse_result parse_operand(struct parse *p, const char *word)
{
    struct ctl_arguments *a = p->arguments;
    size_t at = p->operands_given;
    if (at >= a->command->operands_count && at > 0 &&
        (a->values[a->command->operands_count - 1].parameter->flags & CTL_REPEATED) != 0) {
        at = a->command->operands_count - 1;
    }
    if (at >= a->command->operands_count) {
        text_appendf(&p->outcome->message, "unexpected argument '%s' for '%s'", word,
                     a->command->path);
        return try_help(p, a->command->path);
    }
    p->operands_given++;
    struct ctl_value *v = &a->values[at];
    const char *wrong = set_value(a, v, word);
    v->explicit = true;
    return wrong == NULL ? PARSE_OK : say_wrong_value(p, v, word, wrong, "for");
}

static enum parse_result parse_option(struct parse *p, int *i)
{
    struct ctl_arguments *a = p->arguments;
    const char *word = p->argv[*i], *text = attached_value(word);
    struct ctl_value *v = &a->values[a->command->operands_count], *end = &a->values[a->count];
    while (v < end && !is_option(v->parameter, word)) {
        v++;
    }
    if (v == end) {
        return unknown_option(p, word);
    }
    if (text == NULL && v->parameter->type == CTL_FLAG) {
        text = "true";
    } else if (text == NULL) {
        if (*i + 1 >= p->argc) {
            text_appendf(&p->outcome->message, "--%s needs a value (%s)", v->parameter->name,
                         v->parameter->argument);
            return try_help(p, p->arguments->command->path);
        }
        text = p->argv[++*i];
    }
    bool repeated = (v->parameter->flags & CTL_REPEATED) != 0;
    if (v->explicit && !repeated) {
        text_appendf(&p->outcome->message, "--%s is given twice", v->parameter->name);
        return try_help(p, p->arguments->command->path);
    }
    v->explicit = true;
    const char *wrong = set_value(p->arguments, v, text);
    return wrong == NULL ? PARSE_OK : say_wrong_value(p, v, text, wrong, "for");
}

static enum parse_result parse_words(struct parse *p, int from)
{
    /* Who asks for help gets it, whatever else is wrong with the line. */
    for (int i = from; i < p->argc && strcmp(p->argv[i], "--") != 0; i++) {
        if (is_help(p->argv[i])) {
            text_appendf(&p->outcome->topic, "%s", p->arguments->command->path);
            return PARSE_HELP;
        }
    }
    bool options = true;
    for (int i = from; i < p->argc; i++) {
        const char *word = p->argv[i];
        bool number = word[0] == '-' && isdigit((unsigned char)word[1]);
        if (options && strcmp(word, "--") == 0) {
            options = false;
            continue;
        }
        enum parse_result rv;
        if (options && word[0] == '-' && word[1] != '\0' && !number) {
            rv = parse_option(p, &i);
        } else {
            rv = parse_operand(p, word);
        }
        if (rv != PARSE_OK) {
            return rv;
        }
    }
    return PARSE_OK;
}

enum parse_result parse_fill_in(struct ctl_arguments *a, parse_environment environment,
                                struct parse_outcome *outcome)
{
    struct parse parse = {.arguments = a, .outcome = outcome}, *p = &parse;
    for (size_t i = 0; i < a->count; i++) {
        struct ctl_value *v = &a->values[i];
        const struct ctl_parameter *parameter = v->parameter;
        const char *text = NULL;
        const char *origin = "for";
        if (v->explicit) {
            continue;
        }
        if (parameter->environment != NULL) {
            text = environment(parameter->environment);
            origin = "in the environment for";
        }
        if (text == NULL || text[0] == '\0') {
            text = parameter->initial;
        }
        if (text != NULL) {
            const char *wrong = set_value(a, v, text);
            if (wrong != NULL) {
                return say_wrong_value(p, v, text, wrong, origin);
            }
        }
        if (!v->given && (parameter->flags & CTL_REQUIRED) != 0) {
            bool operand = i < a->command->operands_count;
            text_appendf(&p->outcome->message, "'%s' needs %s%s", a->command->path,
                         operand ? "" : "--", parameter->name);
            return try_help(p, a->command->path);
        }
    }
    return PARSE_OK;
}

enum parse_result parse_command_line(int argc, char **argv, parse_environment environment,
                                     struct ctl_arguments *arguments, struct parse_outcome *outcome)
{
    *arguments = (struct ctl_arguments){0};
    *outcome = (struct parse_outcome){TEXT_INIT, TEXT_INIT};
    int leading = count_leading(argc, argv);
    struct parse p = {argc - leading, argv + leading, arguments, outcome, 0};
    int used = 0;
    enum parse_result rv = find_command(&p, &used);
    if (rv != PARSE_OK) {
        return rv;
    }
    for (size_t i = 0; i < arguments->command->operands_count; i++) {
        add_value(arguments, &arguments->command->operands[i]);
    }
    const struct ctl_parameter *option;
    for (size_t i = 0; (option = ctl_option_at(arguments->command, i)) != NULL; i++) {
        add_value(arguments, option);
    }
    rv = parse_words(&p, 1 + used);
    if (rv == PARSE_OK && leading > 0) {
        struct parse before = {1 + leading, argv, arguments, outcome, p.operands_given};
        rv = parse_words(&before, 1);
    }
    return rv != PARSE_OK || environment == NULL ? rv
                                                 : parse_fill_in(arguments, environment, outcome);
}

void parse_close(struct ctl_arguments *a)
{
    for (size_t i = 0; i < a->count; i++) {
        free(a->values[i].items);
    }
    a->count = 0;
}

const struct ctl_value *parse_find(const struct ctl_arguments *a, const char *name)
{
    for (size_t i = 0; i < a->count; i++) {
        if (strcmp(a->values[i].parameter->name, name) == 0) {
            return &a->values[i];
        }
    }
    return NULL;
}
