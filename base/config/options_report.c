/* What a program says about its options: help, values, and where each value came from. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/commit.h"
#include "base/config/environment.h"
#include "base/config/options_internal.h"
#include "base/log.h"

void option_environment_name(const struct option *option, char name[static OPTION_ENVIRONMENT_SIZE])
{
    int n = snprintf(name, OPTION_ENVIRONMENT_SIZE, "HOLDFAST_%s", option->name);
    CHECK(n > 0 && n < OPTION_ENVIRONMENT_SIZE);
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)(*c == '-' ? '_' : toupper((unsigned char)*c));
    }
}

static size_t find_value(const struct options *o, const void *value)
{
    size_t i = 0;
    while (i < o->count && o->table[i].value != value) {
        i++;
    }
    CHECK(i < o->count);
    return i;
}

bool option_is_given(const struct options *o, const void *value)
{
    return option_origins[find_value(o, value)].source != SOURCE_DEFAULT;
}

bool option_is_on_command_line(const struct options *o, const void *value)
{
    return option_origins[find_value(o, value)].source == SOURCE_FLAG;
}

void option_describe_origin(const struct options *o, const void *value,
                            char origin[static OPTION_ORIGIN_SIZE])
{
    size_t at = find_value(o, value);
    char name[OPTION_ENVIRONMENT_SIZE];
    switch (option_origins[at].source) {
    case SOURCE_DEFAULT:
        snprintf(origin, OPTION_ORIGIN_SIZE, "default");
        return;
    case SOURCE_FILE:
        snprintf(origin, OPTION_ORIGIN_SIZE, "%s:%u", option_file_path, option_origins[at].line);
        return;
    case SOURCE_ENVIRONMENT:
        option_environment_name(&o->table[at], name);
        snprintf(origin, OPTION_ORIGIN_SIZE, "%s in the environment", name);
        return;
    case SOURCE_FLAG:
        snprintf(origin, OPTION_ORIGIN_SIZE, "--%s", o->table[at].name);
        return;
    }
    CHECK_UNREACHABLE();
}

void option_refuse(const struct options *o, const void *option, const char *value, const char *why)
{
    char origin[OPTION_ORIGIN_SIZE];
    option_describe_origin(o, option, origin);
    log_print(LOG_LEVEL_ERROR, "%s: %s: value '%s' for %s %s\ntry: %s --help\n", o->program, origin,
              value, o->table[find_value(o, option)].name, why, o->program);
}

bool options_start_log(const struct options *o, const char *const *format)
{
    enum log_format parsed;
    char warning[ENVIRONMENT_WARNING_SIZE];
    if (!log_parse_format(*format, &parsed)) {
        option_refuse(o, format, *format, "must be text or json");
        return false;
    }
    if (parsed == LOG_FORMAT_JSON) {
        log_init(o->program,
                 LOG_LEVEL_INFO); /* for what is said before the program knows its level */
        log_set_format(parsed);
    }
    for (size_t at = 0; environment_next_unknown(&at, warning);) {
        log_write_as(o->program, LOG_LEVEL_WARN, warning);
    }
    return true;
}

int options_choose(const struct options *o, const char *const *a, const char *const *b)
{
    size_t first = find_value(o, a), second = find_value(o, b);
    if (*a == NULL || *b == NULL) {
        return *a != NULL ? 1 : *b != NULL ? 2 : 0;
    }
    if (option_origins[first].source != option_origins[second].source) {
        return option_origins[first].source > option_origins[second].source ? 1 : 2;
    }
    char where[2][OPTION_ORIGIN_SIZE];
    option_describe_origin(o, a, where[0]);
    option_describe_origin(o, b, where[1]);
    log_print(LOG_LEVEL_ERROR,
              "%s: %s (%s) and %s (%s) cannot be used together: remove one of them\n", o->program,
              o->table[first].name, where[0], o->table[second].name, where[1]);
    return -1;
}

/* postgresql://user:secret@host/db and password=secret */
static void print_text(const char *text)
{
    const char *scheme = strstr(text, "://");
    const char *at = scheme != NULL ? strrchr(scheme, '@') : NULL;
    const char *colon = at != NULL ? memchr(scheme + 3, ':', (size_t)(at - scheme - 3)) : NULL;
    const char *word = strstr(text, "password=");
    if (word != NULL) {
        printf("%.*s...", (int)(word + strlen("password=") - text), text);
    } else if (colon != NULL) {
        printf("%.*s...%s", (int)(colon + 1 - text), text, at);
    } else {
        const char *quote = strpbrk(text, ";#") == NULL ? ""
                            : strchr(text, '"') == NULL ? "\""
                                                        : "'";
        printf("%s%s%s", quote, text, quote);
    }
}

static void print_value(const struct option *option)
{
    const struct option_list *list = option->value;
    char number[OPTION_NUMBER_SIZE];
    switch (option->type) {
    case OPTION_TEXT:
        print_text(*(const char **)option->value);
        return;
    case OPTION_FLAG:
        printf("%s", *(bool *)option->value ? "true" : "false");
        return;
    case OPTION_LIST:
        for (size_t i = 0; i < list->count; i++) {
            printf("%s%s", i > 0 ? ", " : "", list->items[i]);
        }
        return;
    case OPTION_U64:
    case OPTION_MEMBER:
    case OPTION_SIZE:
    case OPTION_DURATION:
        option_format_number(option->type, *(uint64_t *)option->value, number);
        printf("%s", number);
        return;
    }
    CHECK_UNREACHABLE();
}

void options_print_values(const struct options *o)
{
    printf("[%s]\n", o->program);
    for (size_t i = 0; i < o->count; i++) {
        const struct option *option = &o->table[i];
        char origin[OPTION_ORIGIN_SIZE];
        if (option->type == OPTION_TEXT && *(const char **)option->value == NULL) {
            continue;
        }
        option_describe_origin(o, option->value, origin);
        printf("%s = ", option->name);
        print_value(option);
        printf(" ; %s\n", origin);
    }
}

void options_print_version(const struct options *o)
{
    printf("%s %s %s", o->program, HOLDFAST_VERSION, program_commit);
    if (o->format_newest != 0) {
        printf(" format %u", o->format_newest);
    }
    printf("\n");
}

void options_print_help(const struct options *o)
{
    printf("%s: %s\n", o->program, o->summary);
    if (o->examples != NULL) {
        printf("\nExamples:\n%s", o->examples);
    }
    printf("\nOptions (precedence: flag, environment variable HOLDFAST_OPTION_NAME, file, "
           "default):\n");
    for (size_t i = 0; i < o->count; i++) {
        const struct option *option = &o->table[i];
        char left[80];
        char letter[8] = "";
        if (option->letter != 0) {
            snprintf(letter, sizeof letter, "-%c, ", option->letter);
        }
        snprintf(left, sizeof left, "%s--%s%s%s", letter, option->name,
                 option->argument != NULL ? " " : "",
                 option->argument != NULL ? option->argument : "");
        printf("  %-34s %s", left, option->help);
        if (option->initial != NULL && option->initial[0] != '\0') {
            printf(" (default %s)", option->initial);
        }
        printf("\n");
    }
    printf("  %-34s %s\n", "--config FILE", "read options from an INI file");
    if (o->checkable) {
        printf("  %-34s %s\n", "--check-config", "validate and print the configuration, then exit");
    }
    printf("  %-34s %s\n", "--help, --version", "print this help or the version, then exit");
}
