#include "tools/ctl/serve/environment_file.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"

#define BLANKS          " \t"
#define LINE_ENDS       "\r\n"
#define WHITE_SPACE     BLANKS LINE_ENDS
#define DIGITS          "0123456789"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" DIGITS

/* ---- lists ---- */

void words_add(struct words *w, const char *word)
{
    w->items = check_realloc(w->items, (w->count + 2) * sizeof *w->items);
    w->items[w->count++] = check_strdup(word);
    w->items[w->count] = NULL;
}

void words_close(struct words *w)
{
    for (size_t i = 0; i < w->count; i++) {
        free(w->items[i]);
    }
    free(w->items);
    *w = (struct words){NULL, 0};
}

static char **find_variable(const struct words *w, const char *name)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < w->count; i++) {
        if (strncmp(w->items[i], name, len) == 0 && w->items[i][len] == '=') {
            return &w->items[i];
        }
    }
    return NULL;
}

void words_set(struct words *w, const char *name, const char *value)
{
    struct text assignment = TEXT_INIT;
    char **earlier = find_variable(w, name);
    text_appendf(&assignment, "%s=%s", name, value);
    if (earlier != NULL) {
        free(*earlier);
        *earlier = check_strdup(text_cstring(&assignment));
    } else {
        words_add(w, text_cstring(&assignment));
    }
    text_close(&assignment);
}

const char *words_get(const struct words *w, const char *name)
{
    char **item = find_variable(w, name);
    return item != NULL ? *item + strlen(name) + 1 : NULL;
}

/* ---- the file ---- */

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Reads from an opening quote. Returns what follows the closing one, or NULL if there is none. */
static const char *read_quoted(const char *at, struct text *value)
{
    char quote = *at++;
    for (; *at != quote; at++) {
        if (*at == '\0') {
            return NULL;
        }
        bool is_escape = quote == '"' && at[0] == '\\' && is_one_of(at[1], "\"\\`$\n");
        at += is_escape;
        if (!is_escape || *at != '\n') {
            text_append(value, at, 1);
        }
    }
    return at + 1;
}

/* Reads to the end of the line, without trailing blanks. Quotes and # are ordinary characters here. */
static const char *read_unquoted(const char *at, struct text *value)
{
    for (;;) {
        const char *next = at + strspn(at, BLANKS);
        if (*next == '\0' || is_one_of(*next, LINE_ENDS)) {
            return next;
        }
        text_append(value, at, (size_t)(next - at));
        next += *next == '\\';
        if (*next != '\0' && !is_one_of(*next, LINE_ENDS)) {
            text_append(value, next, 1);
        }
        at = next + (*next != '\0');
    }
}

/* Reads NAME=VALUE. Returns what follows it, or NULL if it is invalid. */
static const char *read_assignment(const char *at, struct words *variables)
{
    struct text name = TEXT_INIT, value = TEXT_INIT;
    size_t len = strspn(at, NAME_CHARACTERS);
    const char *equals = at + len + strspn(at + len, BLANKS);
    if (len == 0 || is_one_of(*at, DIGITS) || *equals != '=') {
        return NULL;
    }
    text_append(&name, at, len);
    for (at = equals + 1; at != NULL;) {
        at += strspn(at, BLANKS);
        if (!is_one_of(*at, "'\"")) {
            at = read_unquoted(at, &value);
            words_set(variables, text_cstring(&name), text_cstring(&value));
            break;
        }
        at = read_quoted(at, &value);
    }
    text_close(&name);
    text_close(&value);
    return at;
}

unsigned environment_file_parse(const char *text, struct words *variables)
{
    const char *at = text + strspn(text, WHITE_SPACE);
    while (*at != '\0') {
        const char *next =
            is_one_of(*at, "#;") ? at + strcspn(at, LINE_ENDS) : read_assignment(at, variables);
        if (next == NULL) {
            unsigned line = 1;
            for (; text < at; text++) {
                line += *text == '\n';
            }
            return line;
        }
        at = next + strspn(next, WHITE_SPACE);
    }
    return 0;
}

/* ---- a variable on a command line ---- */

void environment_file_split(const char *value, struct words *words)
{
    struct text word = TEXT_INIT;
    for (const char *at = value; *(at += strspn(at, WHITE_SPACE)) != '\0';) {
        char quote = '\0';
        for (; *at != '\0' && (quote != '\0' || !is_one_of(*at, WHITE_SPACE)); at++) {
            if (*at == quote) {
                quote = '\0';
            } else if (quote == '\0' && is_one_of(*at, "'\"")) {
                quote = *at;
            } else if (*at != '\\' || at[1] != '\0') {
                at += *at == '\\';
                text_append(&word, at, 1);
            }
        }
        words_add(words, text_cstring(&word));
        text_clear(&word);
    }
    text_close(&word);
}
