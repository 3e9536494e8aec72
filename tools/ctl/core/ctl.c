/* Messages, confirmation and the small makers of JSON values. */
#include "tools/ctl/core/ctl.h"

#include <errno.h>
#include <iconv.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "proto/record/order_id.h"
#include "proto/record/user_id.h"
#include "tools/ctl/core/context.h"
#include "tools/ctl/core/shell.h"

#define READ_SIZE_MIN      65536
#define JSON_FILE_SIZE_MAX ((size_t)1 << 20)

const struct ctl_value *ctl_value(const struct ctl *ctl, const char *name)
{
    const struct ctl_value *value = parse_find(&ctl->arguments, name);
    CHECK(value != NULL);
    return value;
}

const char *ctl_text(const struct ctl *ctl, const char *name)
{
    return ctl_value(ctl, name)->text;
}

bool ctl_given(const struct ctl *ctl, const char *name)
{
    return ctl_value(ctl, name)->given;
}

struct str ctl_str(const struct ctl *ctl, const char *name)
{
    return str_from(ctl_text(ctl, name));
}

void ctl_free(Holdfast__Response *response)
{
    holdfast__response__free_unpacked(response, NULL);
}

/* Parts of it come from nodes, databases and files. */
static void __attribute__((format(printf, 2, 0)))
print_line(const char *begin, const char *format, va_list arguments)
{
    char *text, *rest;
    struct text harmless = TEXT_INIT;
    CHECK(vasprintf(&text, format, arguments) >= 0);
    rest = text;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        output_append_harmless(&harmless, line);
        text_append(&harmless, "\n", 1);
    }
    if (log_get_format() == LOG_FORMAT_JSON) {
        bool is_warning = strncmp(text, "warning: ", strlen("warning: ")) == 0;
        log_print(is_warning ? LOG_LEVEL_WARN : LOG_LEVEL_ERROR, "%s%s", begin,
                  text_cstring(&harmless));
    } else {
        fprintf(stderr, "%s%s", begin, text_cstring(&harmless));
    }
    text_close(&harmless);
    free(text);
}

void ctl_say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_line("holdfastctl: ", format, arguments);
    va_end(arguments);
}

void ctl_hint(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_line("try: ", format, arguments);
    va_end(arguments);
}

enum ctl_exit ctl_usage(const struct ctl *ctl, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print_line("holdfastctl: ", format, arguments);
    va_end(arguments);
    ctl_hint("holdfastctl %s --help", ctl->arguments.command->path);
    return CTL_USAGE;
}

void ctl_say_more(size_t printed)
{
    ctl_say("only the first %zu results are shown", printed);
    ctl_hint("the same command with --all or a larger --limit");
}

/* A script has nobody to answer. It is recognised by an output format for programs, by captured output, or by running the
 * command in the background. */
bool ctl_can_ask(const struct ctl *ctl)
{
    return ctl->output.format == OUTPUT_TABLE && isatty(STDOUT_FILENO) && isatty(STDERR_FILENO) &&
           tcgetpgrp(STDIN_FILENO) == getpgrp();
}

/* Also a user's long name where `name` is its short form. */
static bool names(const char *typed, const char *name)
{
    char id[ID_SIZE_MAX + 1];
    return strcmp(typed, name) == 0 || (user_id_make(str_from(typed), id) && strcmp(id, name) == 0);
}

static enum ctl_exit confirm(struct ctl *ctl, const char *name, const char *what)
{
    const char *confirm = ctl->arguments.command->severe ? ctl_text(ctl, "confirm") : NULL;
    if (confirm != NULL) {
        if (names(confirm, name)) {
            return CTL_OK;
        }
        ctl_say("--confirm %s does not match %s: nothing was done", confirm, name);
        return CTL_USAGE;
    }
    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        ctl_say("%s. This needs confirmation: nothing was done", what);
        ctl_hint("the same command with --confirm %s", shell_word(name));
        return CTL_USAGE;
    }
    char line[256];
    struct text where = TEXT_INIT;
    if (ctl->arguments.command->role != CTL_LOCAL) {
        context_describe(ctl, &where);
        ctl_say("target: %s", text_cstring(&where));
        text_close(&where);
    }
    fprintf(stderr, "%s.\nType %s to continue: ", what, name);
    if (fgets(line, sizeof line, stdin) == NULL) {
        line[0] = '\0';
    }
    line[strcspn(line, "\r\n")] = '\0';
    if (names(line, name)) {
        return CTL_OK;
    }
    ctl_say("not confirmed: nothing was done");
    return CTL_FAILURE;
}

enum ctl_exit ctl_confirm(struct ctl *ctl, const char *name, const char *format, ...)
{
    char *what;
    va_list arguments;
    va_start(arguments, format);
    CHECK(vasprintf(&what, format, arguments) >= 0);
    va_end(arguments);
    const struct ctl_value *yes = parse_find(&ctl->arguments, "yes");
    enum ctl_exit rv = yes != NULL && yes->given ? CTL_OK : confirm(ctl, name, what);
    free(what);
    return rv;
}

struct str ctl_name_attempt(struct ctl *ctl, int number, char key[static KEY_SIZE_MAX + 1])
{
    const char *given = ctl_text(ctl, "idempotency-key");
    ctl->key[0] = '\0';
    if (given == NULL || number == 1) {
        return str_from(given != NULL ? given : "");
    }
    snprintf(key, KEY_SIZE_MAX + 1, "%.100s.%d", given, number);
    return str_from(key);
}

void ctl_say_changing(const char *what)
{
    ctl_say("this %s keeps being changed by other clients: nothing was changed", what);
    ctl_hint("the same command again");
}

void ctl_print(struct ctl *ctl, const char *columns, json_t *records)
{
    output_print(&ctl->output, columns, records);
}

/* The bytes that are left to read of a regular file; 0 if that is not known, as of a pipe. */
static uint64_t size_left(FILE *file)
{
    struct stat st;
    off_t at = ftello(file);
    bool known = at >= 0 && fstat(fileno(file), &st) == 0 && S_ISREG(st.st_mode) && st.st_size > at;
    return known ? (uint64_t)(st.st_size - at) : 0;
}

/* Appends the file to data. Returns false if it is too large, if possible without reading it. */
static bool read_at_most(FILE *file, size_t size_max, struct text *data)
{
    uint64_t expected = size_left(file);
    if (expected > size_max) {
        return false;
    }
    /* One byte more than expected shows where the file ends. */
    size_t wanted = expected > 0 ? (size_t)expected + 1 : READ_SIZE_MIN;
    while (data->len <= size_max && feof(file) == 0 && ferror(file) == 0) {
        size_t allowed = size_max + 1 - data->len, room = wanted < allowed ? wanted : allowed;
        data->capacity = data->len + room + 1;
        data->data = check_realloc(data->data, data->capacity);
        data->len += fread(data->data + data->len, 1, room, file);
        data->data[data->len] = '\0';
        wanted = data->len;
    }
    return data->len <= size_max;
}

bool ctl_read_file(const char *path, size_t size_max, struct text *data, struct text *wrong)
{
    bool standard = strcmp(path, "-") == 0;
    FILE *file = standard ? stdin : fopen(path, "re");
    bool fits = file != NULL && read_at_most(file, size_max, data);
    if (file == NULL || ferror(file) != 0) {
        text_appendf(wrong, "%s", strerror(errno));
    } else if (!fits) {
        text_appendf(wrong, "larger than %zu %s: split it", size_max >> (size_max >> 20 ? 20 : 10),
                     size_max >> 20 ? "MiB" : "KiB");
    }
    if (file != NULL && !standard) {
        fclose(file);
    }
    return wrong->len == 0;
}

static bool convert_utf16(struct text *data)
{
    struct text converted = TEXT_INIT;
    iconv_t tool = iconv_open("UTF-8", "UTF-16");
    if (tool == (iconv_t)-1) {
        return false;
    }
    size_t left = data->len;
    size_t room = 2 * data->len;
    char *from = data->data;
    char *begin = text_reserve(&converted, room);
    char *to = begin;
    bool good = iconv(tool, &from, &left, &to, &room) != (size_t)-1;
    iconv_close(tool);
    text_clear(data);
    text_append(data, begin, (size_t)(to - begin));
    text_close(&converted);
    return good;
}

bool ctl_read_text(const char *path, size_t size_max, struct text *data, struct text *wrong)
{
    if (!ctl_read_file(path, size_max, data, wrong)) {
        return false;
    }
    if (data->len < 2) {
        return true;
    }
    bool is_utf16 =
        memcmp(data->data, "\xFF\xFE", 2) == 0 || memcmp(data->data, "\xFE\xFF", 2) == 0;
    if (is_utf16 && !convert_utf16(data)) {
        text_appendf(wrong, "it is not valid UTF-16: save it as UTF-8");
        return false;
    }
    char *bytes = data->data;
    size_t kept = 0;
    for (size_t i = str_mark_size((struct str){bytes, (uint32_t)data->len}); i < data->len; i++) {
        if (bytes[i] != '\r' || bytes[i + 1] != '\n') {
            bytes[kept++] = bytes[i];
        }
    }
    bytes[kept] = '\0';
    data->len = kept;
    return true;
}

json_t *ctl_read_json(const char *path, struct text *wrong)
{
    json_error_t error;
    struct text data = TEXT_INIT;
    json_t *root = NULL;
    if (ctl_read_text(path, JSON_FILE_SIZE_MAX, &data, wrong)) {
        root = json_loadb(text_cstring(&data), data.len, JSON_REJECT_DUPLICATES, &error);
    }
    text_close(&data);
    if (root == NULL && wrong->len == 0) {
        text_appendf(wrong, "line %d, column %d: %s", error.line, error.column, error.text);
    } else if (root != NULL && !json_is_object(root)) {
        text_appendf(wrong, "the file must contain one JSON object");
        json_decref(root);
        root = NULL;
    }
    return root;
}

void ctl_random_letters(char *out, size_t count)
{
    static const char letters[] = CTL_RANDOM_LETTERS;
    randombytes_buf(out, count);
    for (size_t i = 0; i < count; i++) {
        out[i] = letters[out[i] & 31];
    }
    out[count] = '\0';
}

char *ctl_lend(const char *text)
{
    return (char *)(uintptr_t)(text != NULL ? text : "");
}

json_t *ctl_json_text(const char *text)
{
    struct text t = TEXT_INIT;
    for (size_t i = 0, len = strlen(text); i < len;) {
        size_t size = 1;
        while (size < 4 && i + size < len && ((unsigned char)text[i + size] & 0xc0) == 0x80) {
            size++;
        }
        bool good = str_is_utf8((struct str){text + i, (uint32_t)size});
        text_append(&t, good ? text + i : "?", good ? size : 1);
        i += size;
    }
    json_t *value = json_string(text_cstring(&t));
    text_close(&t);
    return value;
}

json_t *ctl_json_time(int64_t ms)
{
    if (ms == 0) {
        return json_null();
    }
    char text[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(ms, text);
    return json_string(text);
}

json_t *ctl_json_u64(uint64_t n)
{
    return json_integer((json_int_t)n);
}

json_t *ctl_json_order(uint64_t id)
{
    char text[ORDER_ID_TEXT_SIZE];
    order_id_format(id, text);
    return json_string(text);
}
