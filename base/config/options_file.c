/* Configuration files: INI, as people and their editors save them.
 *
 * Happy path: read_whole decodes the file → take_line finds sections, options and continued lines →
 * take_value tells the value from quotes and comments → option_set.
 *
 *     [holdfast-gateway]              a program's section; options before any section are for all
 *     nodes = 10.0.0.1:7101,          ; a comment: a blank, then ';' or '#'
 *             10.0.0.2:7101           an indented line continues a list
 *     user-token-issuer = "Shop # 1"  quotes protect what would be a comment
 *
 * Failure modes: each ends the reading with a sentence that names file, line and cure. One is a
 * section whose name is nearly that of a program: its options would be ignored in silence. Another
 * is '#' behind an unquoted text, which may be a comment or a part of the text.
 *
 * Why no library: libinih, which Debian has, cuts lines at 200 bytes and knows no quotes. */
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/config/options_internal.h"
#include "base/config/secret_file.h"
#include "base/file.h"
#include "base/log.h"
#include "base/str.h"

#define FILE_SIZE_MAX (1 << 20)

static const char *const programs[] = {"holdfastd", "holdfast-gateway", "holdfast-relay",
                                       "holdfastctl", "holdfast-bench"};

struct file_pass {
    const struct options *o;
    const char *path;
    unsigned line;
    bool ours;                   /* the section is this program's, or there was none yet */
    const struct option *option; /* of the last line, for one that continues it */
};

__attribute__((format(printf, 3, 0))) static void
say(const struct file_pass *pass, enum log_level level, const char *format, va_list args)
{
    char *text;
    CHECK(vasprintf(&text, format, args) >= 0);
    for (char *c = text; *c != '\0'; c++) { /* a file's control characters are not for a terminal */
        *c = (unsigned char)*c < ' ' || *c == 0x7f ? '?' : *c;
    }
    log_print(level, "%s: %s:%u: %s\n", pass->o->program, pass->path, pass->line, text);
    free(text);
}

/* Always false, so that it can be returned. */
__attribute__((format(printf, 2, 3))) static bool report(const struct file_pass *pass,
                                                         const char *format, ...)
{
    va_list args;
    va_start(args, format);
    say(pass, LOG_LEVEL_ERROR, format, args);
    va_end(args);
    return false;
}

/* Of what is read all the same. */
__attribute__((format(printf, 2, 3))) static void note(const struct file_pass *pass,
                                                       const char *format, ...)
{
    va_list args;
    va_start(args, format);
    say(pass, LOG_LEVEL_WARN, format, args);
    va_end(args);
}

static bool is_blank(char c)
{
    return c != '\0' && strchr(OPTION_BLANKS, c) != NULL;
}

/* ---- values ---- */

/* Finds where a comment begins: a blank and then ';' or '#', outside of quotes. Quotes open at the
 * beginning of a word or behind '=' (password='a ;b'), so that an apostrophe is none. */
static char *find_comment(char *value, char mark)
{
    char quote = '\0', before = ' ';
    for (char *c = value; *c != '\0'; before = *c++) {
        if (quote != '\0') {
            quote = *c == quote ? '\0' : quote;
        } else if (*c == mark && is_blank(before)) {
            return c;
        } else if ((*c == '"' || *c == '\'') && strchr(" \t,=", before) != NULL &&
                   strchr(c + 1, *c) != NULL) {
            quote = *c;
        }
    }
    return NULL;
}

/* Quotes stand around everything up to the comment. */
static bool is_quoted_before(const char *value, const char *comment)
{
    char *copy = option_keep_text(value);
    copy[comment - value] = '\0';
    return option_is_quoted(option_trim(copy));
}

static bool begins_with_typographic_quote(const char *text)
{
    static const char *const marks[] = {"\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x9e",
                                        "\xe2\x80\x98", "\xe2\x80\x99", "\xc2\xab"};
    for (size_t i = 0; i < ARRAY_COUNT(marks); i++) {
        if (strncmp(text, marks[i], strlen(marks[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* A text may hold '#' on purpose. Nobody but its author knows. */
static bool judge_text(const struct file_pass *pass, char *value, const char *hash)
{
    const char *name = pass->option->name;
    if (hash != NULL && (hash[1] == '\0' || hash[1] == '#' || is_blank(hash[1]))) {
        return report(pass,
                      "it is not clear whether '%s' is a comment or part of %s. Put the value in "
                      "double quotes, and any comment after the closing quote",
                      hash, name);
    }
    if (hash != NULL) {
        note(pass,
             "note: '%s' is read as part of %s. Put the value in double quotes; a comment needs a "
             "space after its '#'",
             hash, name);
    }
    if (((value[0] == '"' || value[0] == '\'') && !option_is_quoted(value)) ||
        begins_with_typographic_quote(value)) {
        return report(pass, "%s: quotes must be \" or ' and enclose the whole value", name);
    }
    return true;
}

static bool take_value(struct file_pass *pass, char *value)
{
    const struct option *option = pass->option;
    char *comment = find_comment(value, ';');
    if (comment != NULL) {
        *comment = '\0';
    }
    char *hash = find_comment(value, '#');
    if (hash != NULL && (option->type != OPTION_TEXT || is_quoted_before(value, hash))) {
        *hash = '\0';
        hash = NULL;
    }
    value = option_trim(value);
    if (option->type == OPTION_TEXT && !judge_text(pass, value, hash)) {
        return false;
    }
    return option_apply(pass->o, option, value, (struct option_origin){SOURCE_FILE, pass->line});
}

/* ---- lines ---- */

/* The option with this name, in any case, with '-' or '_'. */
static const struct option *find_option(const struct options *o, const char *name)
{
    for (size_t i = 0; i < o->count; i++) {
        const char *a = name, *b = o->table[i].name;
        while (*a != '\0' && (tolower((unsigned char)*a) == *b || (*a == '_' && *b == '-'))) {
            a++;
            b++;
        }
        if (*a == '\0' && *b == '\0') {
            return &o->table[i];
        }
    }
    return NULL;
}

static bool unknown_option(const struct file_pass *pass, const char *name)
{
    const char *best = option_nearest(pass->o, name);
    return report(pass, "unknown option '%s'%s%s%s", name, best != NULL ? "; did you mean " : "",
                  best != NULL ? best : "", best != NULL ? "?" : "");
}

static bool take_option(struct file_pass *pass, const char *name, char *value)
{
    const struct option *option = find_option(pass->o, name);
    pass->option = option;
    if (option == NULL) {
        return unknown_option(pass, name);
    }
    size_t at = (size_t)(option - pass->o->table);
    if (option_origins[at].source == SOURCE_FILE && option->type != OPTION_LIST) {
        return report(pass, "'%s' is given twice; it was first set on line %u", option->name,
                      option_origins[at].line);
    }
    return take_value(pass, value);
}

/* Which program a section was meant for: [gateway], [holdfast_relay], [node]. */
static const char *guess_program(const char *section)
{
    static const char *const words[][2] = {
        {"gateway", "holdfast-gateway"}, {"relay", "holdfast-relay"}, {"bench", "holdfast-bench"},
        {"node", "holdfastd"},           {"server", "holdfastd"},     {"holdfast", "holdfastd"}};
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        if (strcasestr(section, words[i][0]) != NULL) {
            return words[i][1];
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(programs); i++) {
        if (str_distance(str_from(section), str_from(programs[i])) < 4) {
            return programs[i];
        }
    }
    return NULL;
}

static bool take_section(struct file_pass *pass, char *line)
{
    char *end = strchr(line, ']');
    if (end == NULL) {
        return report(pass, "the section name must end with ']'");
    }
    *end = '\0';
    const char *section = option_trim(line + 1);
    pass->option = NULL;
    pass->ours = strcasecmp(section, pass->o->program) == 0;
    bool known = pass->ours;
    for (size_t i = 0; i < ARRAY_COUNT(programs); i++) {
        known |= strcasecmp(section, programs[i]) == 0;
    }
    if (known) {
        return true;
    }
    const char *guess = guess_program(section);
    if (guess != NULL) {
        return report(pass, "no program has a section [%s]; did you mean [%s]?", section, guess);
    }
    note(pass, "note: section [%s] belongs to another program and is ignored", section);
    return true;
}

/* An indented line goes on with the list above it, unless it is an option by itself. */
static bool continues_list(const struct file_pass *pass, const char *text, const char *separator)
{
    char name[64];
    if (pass->option == NULL || pass->option->type != OPTION_LIST) {
        return false;
    }
    size_t len = separator != NULL ? (size_t)(separator - text) : 0;
    if (len == 0 || !str_copy(name, sizeof name, (struct str){text, (uint32_t)len})) {
        return true;
    }
    return find_option(pass->o, option_trim(name)) == NULL;
}

static bool take_line(struct file_pass *pass, char *line)
{
    bool indented = is_blank(line[0]);
    char *text = option_trim(line);
    char *separator = strpbrk(text, "=:");
    if (text[0] == '\0' || text[0] == ';' || text[0] == '#') {
        return true;
    }
    if (indented && pass->ours && continues_list(pass, text, separator)) {
        return take_value(pass, text);
    }
    if (text[0] == '[') {
        return take_section(pass, text);
    }
    if (!pass->ours) {
        return true; /* another program reads it */
    }
    if (separator == NULL) {
        return report(pass, "'%s' is not of the form name = value", text);
    }
    *separator = '\0';
    return take_option(pass, option_trim(text), separator + 1);
}

bool options_split_line(char *line, char **name, char **value)
{
    char *text = option_trim(line), *separator = strpbrk(text, "=:");
    if (separator == NULL || strchr(";#[", text[0]) != NULL) {
        return false;
    }
    *separator = '\0';
    *name = option_trim(text);
    for (char *c = *name; *c != '\0'; c++) {
        *c = *c == '_' ? '-' : (char)tolower((unsigned char)*c);
    }
    text = separator + 1;
    char *comment = find_comment(text, ';');
    if (comment != NULL) {
        *comment = '\0';
    }
    comment = find_comment(text, '#');
    if (comment != NULL && is_quoted_before(text, comment)) {
        *comment = '\0';
    }
    *value = option_trim(text);
    if (option_is_quoted(*value)) {
        (*value)[strlen(*value) - 1] = '\0';
        (*value)++;
    }
    return true;
}

/* ---- the file ---- */

/* Reads all of it. Returns the text, to be freed, or NULL after saying why. */
static char *read_whole(const struct options *o, const char *path)
{
    char *text = check_malloc(FILE_SIZE_MAX + 1);
    ssize_t size = file_read(path, text, FILE_SIZE_MAX);
    const char *wrong = NULL;
    if (size < 0) {
        wrong = errno == EFBIG ? "it is larger than 1 MiB" : strerror(errno);
    } else if (strlen(text) != (size_t)size) {
        wrong = "it is not plain text, or it is UTF-16: save it as UTF-8";
    }
    if (wrong != NULL) {
        log_print(LOG_LEVEL_ERROR, "%s: cannot read %s: %s\n", o->program, path, wrong);
        free(text);
        return NULL;
    }
    secret_file_warn(path, TRUST_FILE);
    return text;
}

bool options_read_file(const struct options *o, const char *path)
{
    struct file_pass pass = {.o = o, .path = path, .ours = true};
    char *text = read_whole(o, path);
    if (text == NULL) {
        return false;
    }
    char *at = text + str_mark_size(str_from(text));
    bool good = true;
    while (good && *at != '\0') {
        char *end = at + strcspn(at, "\r\n");
        char *next = end[0] == '\r' && end[1] == '\n' ? end + 2 : end + (*end != '\0');
        *end = '\0';
        pass.line++;
        good = take_line(&pass, at);
        at = next;
    }
    free(text);
    return good;
}
