#include "base/config/options_internal.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/log.h"
#include "base/str.h"

struct option_origin option_origins[OPTIONS_MAX];
const char *option_file_path;
static bool check_only;

bool options_check_only(void)
{
    return check_only;
}

static const struct option *find(const struct options *o, const char *name, size_t len)
{
    for (size_t i = 0; i < o->count; i++) {
        if (strlen(o->table[i].name) == len && memcmp(o->table[i].name, name, len) == 0) {
            return &o->table[i];
        }
    }
    return NULL;
}

static bool parse_unit(const char *text, const char *const units[], const uint64_t factors[],
                       size_t count, uint64_t *value)
{
    char *end;
    if (!isdigit((unsigned char)text[0])) {
        return false;
    }
    errno = 0;
    uint64_t n = strtoull(text, &end, 10);
    if (errno != 0) {
        return false;
    }
    end += strspn(end, " "); /* 2 GiB */
    for (size_t i = 0; i < count; i++) {
        if (strcmp(end, units[i]) == 0) {
            return !__builtin_mul_overflow(n, factors[i], value);
        }
    }
    return false;
}

static const char *const times[] = {"ms", "s", "m", "h", "d"};
static const uint64_t time_ms[] = {1, 1000, 60000, 3600000, 86400000};
static const char *const sizes[] = {"", "B", "KiB", "MiB", "GiB", "TiB"};
static const uint64_t bytes[] = {1, 1, 1ull << 10, 1ull << 20, 1ull << 30, 1ull << 40};
/* As systemd and others write them. Not MB and GB: those are powers of ten to some. */
static const char *const short_sizes[] = {"K", "M", "G", "T"};
static const uint64_t short_bytes[] = {1ull << 10, 1ull << 20, 1ull << 30, 1ull << 40};

/* N of a name such as "hf-0", or NULL. A name without a letter is a mistyped number, and no pod's N has a leading zero. */
static const char *find_ordinal(const char *text)
{
    const char *dash = strrchr(text, '-');
    size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-");
    bool is_name = dash != NULL && text[0] != '-' && text[len] == '\0' &&
                   text + strspn(text, "0123456789-") < dash;
    return is_name && (dash[1] != '0' || dash[2] == '\0') ? dash + 1 : NULL;
}

static bool parse_number(enum option_type type, const char *text, uint64_t *value)
{
    static const char *const none[] = {""};
    static const uint64_t one[] = {1};
    if (type == OPTION_DURATION) {
        return parse_unit(text, times, time_ms, ARRAY_COUNT(times), value);
    }
    if (type == OPTION_SIZE) {
        return parse_unit(text, sizes, bytes, ARRAY_COUNT(sizes), value) ||
               parse_unit(text, short_sizes, short_bytes, ARRAY_COUNT(short_sizes), value);
    }
    const char *ordinal = type == OPTION_MEMBER ? find_ordinal(text) : NULL;
    if (ordinal != NULL) {
        return parse_unit(ordinal, none, one, 1, value) &&
               !__builtin_add_overflow(*value, 1, value);
    }
    return parse_unit(text, none, one, 1, value);
}

bool option_parse_duration(const char *text, uint64_t *ms)
{
    return parse_number(OPTION_DURATION, text, ms);
}

bool option_parse_size(const char *text, uint64_t *size)
{
    return parse_number(OPTION_SIZE, text, size);
}

void option_format_number(enum option_type type, uint64_t value,
                          char out[static OPTION_NUMBER_SIZE])
{
    const char *const *units = type == OPTION_DURATION ? times : sizes;
    const uint64_t *factors = type == OPTION_DURATION ? time_ms : bytes;
    size_t count = type == OPTION_DURATION ? ARRAY_COUNT(times)
                   : type == OPTION_SIZE   ? ARRAY_COUNT(sizes)
                                           : 1;
    size_t i = value == 0 ? 0 : count - 1;
    while (value % factors[i] != 0) {
        i--;
    }
    snprintf(out, OPTION_NUMBER_SIZE, "%llu%s", (unsigned long long)(value / factors[i]), units[i]);
}

/* Texts that values point into: for the life of the process, also when a value of higher rank has
 * replaced them, and never out of a leak checker's sight. */
static struct kept_text {
    struct kept_text *next;
    char text[];
} * kept;

char *option_keep_text(const char *text)
{
    size_t size = strlen(text) + 1;
    struct kept_text *copy = check_malloc(sizeof *copy + size);
    memcpy(copy->text, text, size);
    copy->next = kept;
    kept = copy;
    return copy->text;
}

/* The length of the blank that text begins with; 0: none. Text from web pages has blanks that do not
 * break a line, and look like any other. */
static size_t blank_size(const char *text)
{
    return text[0] != '\0' && strchr(OPTION_BLANKS, text[0]) != NULL ? 1
           : strncmp(text, "\xc2\xa0", 2) == 0                       ? 2
                                                                     : 0;
}

char *option_trim(char *text)
{
    for (size_t n; (n = blank_size(text)) > 0; text += n) {
    }
    size_t len = strlen(text), n;
    while (len > 0 && ((n = blank_size(text + len - 1)) == 1 ||
                       (len > 1 && (n = blank_size(text + len - 2)) == 2))) {
        len -= n;
        text[len] = '\0';
    }
    return text;
}

bool option_is_quoted(const char *text)
{
    size_t len = strlen(text);
    return len >= 2 && (text[0] == '"' || text[0] == '\'') &&
           strchr(text + 1, text[0]) == text + len - 1;
}

static char *unquote(char *text)
{
    if (option_is_quoted(text)) {
        text[strlen(text) - 1] = '\0';
        return text + 1;
    }
    return text;
}

static const char *set_flag(bool *flag, const char *text)
{
    static const char *const words[][2] = {
        {"false", "true"}, {"no", "yes"}, {"off", "on"}, {"0", "1"}};
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        for (unsigned value = 0; value < 2; value++) {
            if (strcasecmp(text, words[i][value]) == 0) {
                *flag = value == 1;
                return NULL;
            }
        }
    }
    return "must be true or false";
}

static const char *set_list(struct option_list *list, char *text)
{
    for (char *item; (item = strsep(&text, ",")) != NULL;) {
        item = unquote(option_trim(item));
        if (item[0] == '\0') {
            continue;
        }
        if (list->count == OPTION_LIST_MAX) {
            return "has too many items";
        }
        list->items[list->count++] = item;
    }
    return NULL;
}

static const char *set_number(const struct option *option, const char *text)
{
    uint64_t value;
    if (!parse_number(option->type, text, &value)) {
        return option->type == OPTION_DURATION ? "must be a duration such as 250ms, 10s or 5m"
               : option->type == OPTION_SIZE   ? "must be a size such as 64KiB or 8MiB"
                                               : "must be a whole number";
    }
    if ((option->min != 0 || option->max != 0) && (value < option->min || value > option->max)) {
        return "is out of range";
    }
    *(uint64_t *)option->value = value;
    return NULL;
}

/* Sets one value from its text, which it keeps. Returns NULL, or what is wrong with it. */
static const char *set(const struct option *option, const char *text)
{
    char *copy = option_keep_text(text);
    switch (option->type) {
    case OPTION_TEXT:
        *(const char **)option->value = copy;
        return NULL;
    case OPTION_FLAG:
        return set_flag(option->value, copy);
    case OPTION_LIST:
        return set_list(option->value, copy);
    case OPTION_U64:
    case OPTION_MEMBER:
    case OPTION_DURATION:
    case OPTION_SIZE:
        return set_number(option, copy);
    }
    CHECK_UNREACHABLE();
}

bool option_apply(const struct options *o, const struct option *option, const char *text,
                  struct option_origin origin)
{
    struct option_origin *last = &option_origins[option - o->table];
    if (option->type == OPTION_LIST && last->source != origin.source) {
        ((struct option_list *)option->value)->count = 0;
    }
    *last = origin;
    if (origin.source == SOURCE_FILE || origin.source == SOURCE_ENVIRONMENT) {
        text = unquote(option_trim(option_keep_text(text)));
    }
    const char *wrong = set(option, text);
    if (wrong == NULL) {
        return true;
    }
    char where[OPTION_ORIGIN_SIZE], range[2 * OPTION_NUMBER_SIZE + 8] = "";
    option_describe_origin(o, option->value, where);
    if (option->min != 0 || option->max != 0) {
        char min[OPTION_NUMBER_SIZE], max[OPTION_NUMBER_SIZE];
        option_format_number(option->type, option->min, min);
        option_format_number(option->type, option->max, max);
        snprintf(range, sizeof range, " (%s to %s)", min, max);
    }
    log_print(LOG_LEVEL_ERROR, "%s: %s: value '%s' for %s %s%s\ntry: %s --help\n", o->program,
              where, text, option->name, wrong, range, o->program);
    return false;
}

static bool read_environment(const struct options *o)
{
    for (size_t i = 0; i < o->count; i++) {
        char name[OPTION_ENVIRONMENT_SIZE];
        option_environment_name(&o->table[i], name);
        const char *value = getenv(name);
        if (value != NULL && !option_apply(o, &o->table[i], value,
                                           (struct option_origin){.source = SOURCE_ENVIRONMENT})) {
            return false;
        }
    }
    return true;
}

static const char *file_given(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strncmp(argv[i], "--config=", 9) == 0) {
            return argv[i] + 9;
        }
        if (strcmp(argv[i], "--config") == 0 && i + 1 < argc) {
            return argv[i + 1];
        }
    }
    return getenv("HOLDFAST_CONFIG");
}

static enum options_result usage_error(const struct options *o, const char *what,
                                       const char *argument)
{
    fprintf(stderr, "%s%s: %s '%s'\ntry: %s --help\n", log_priority(LOG_LEVEL_ERROR), o->program,
            what, argument, o->program);
    return OPTIONS_INVALID;
}

const char *option_nearest(const struct options *o, const char *name)
{
    const char *best = NULL;
    size_t distance = 3;
    for (size_t i = 0; i < o->count; i++) {
        size_t d = str_distance(str_from(name), str_from(o->table[i].name));
        if (d < distance) {
            distance = d;
            best = o->table[i].name;
        }
    }
    return best;
}

static enum options_result unknown_flag(const struct options *o, const char *flag)
{
    char name[64];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(flag, "="), flag);
    const char *best =
        strncmp(name, "--", 2) == 0 && strlen(name) > 3 ? option_nearest(o, name + 2) : NULL;
    fprintf(stderr, "%s%s: unknown option '%s'", log_priority(LOG_LEVEL_ERROR), o->program, name);
    if (best != NULL) {
        fprintf(stderr, "; did you mean --%s?", best);
    }
    fprintf(stderr, "\ntry: %s --help\n", o->program);
    return OPTIONS_INVALID;
}

static const struct option *find_letter(const struct options *o, char letter)
{
    for (size_t i = 0; i < o->count; i++) {
        if (letter != 0 && o->table[i].letter == letter) {
            return &o->table[i];
        }
    }
    return NULL;
}

static enum options_result read_flags(const struct options *o, int argc, char **argv, int *operands)
{
    int i = 1;
    for (; i < argc; i++) {
        const char *a = argv[i];
        CHECK(a != NULL); /* only argv[argc] is */
        if (strcmp(a, "--") == 0) {
            i++;
            break;
        }
        if (a[0] != '-' || a[1] == '\0') {
            break;
        }
        if (strcmp(a, "--help") == 0 || strcmp(a, "-h") == 0) {
            options_print_help(o);
            return OPTIONS_HELP;
        }
        if (strcmp(a, "--version") == 0) {
            options_print_version(o);
            return OPTIONS_HELP;
        }
        const char *equals = strchr(a, '=');
        const struct option *option = NULL;
        if (a[1] == '-') {
            size_t len = equals != NULL ? (size_t)(equals - a) - 2 : strlen(a) - 2;
            if (len == 6 && strncmp(a + 2, "config", 6) == 0) {
                if (equals == NULL && ++i == argc) {
                    return usage_error(o, "missing value for", a);
                }
                continue; /* file_given has read it */
            }
            if (o->checkable && strcmp(a, "--check-config") == 0) {
                check_only = true;
                continue;
            }
            option = find(o, a + 2, len);
        } else if (a[2] == '\0') {
            option = find_letter(o, a[1]);
            equals = NULL;
        }
        if (option == NULL) {
            return unknown_flag(o, a);
        }
        const char *value = equals != NULL ? equals + 1 : NULL;
        if (value == NULL && option->type == OPTION_FLAG) {
            value = "true";
        } else if (value == NULL) {
            if (i + 1 >= argc) {
                return usage_error(o, "missing value for", a);
            }
            value = argv[++i];
        }
        if (!option_apply(o, option, value, (struct option_origin){.source = SOURCE_FLAG})) {
            return OPTIONS_INVALID;
        }
    }
    *operands = i;
    return OPTIONS_OK;
}

size_t option_value_size(const struct option *option)
{
    switch (option->type) {
    case OPTION_TEXT:
        return sizeof(const char *);
    case OPTION_FLAG:
        return sizeof(bool);
    case OPTION_LIST:
        return sizeof(struct option_list);
    case OPTION_U64:
    case OPTION_MEMBER:
    case OPTION_DURATION:
    case OPTION_SIZE:
        return sizeof(uint64_t);
    }
    CHECK_UNREACHABLE();
}

static void set_defaults(const struct options *o)
{
    for (size_t i = 0; i < o->count; i++) {
        const struct option *option = &o->table[i];
        option_origins[i] = (struct option_origin){.source = SOURCE_DEFAULT};
        memset(option->value, 0, option_value_size(option));
        if (option->initial != NULL) {
            const char *wrong = set(option, option->initial);
            CHECK(wrong == NULL);
        }
    }
}

enum options_result options_parse(const struct options *o, int argc, char **argv, int *operands)
{
    CHECK(o->count <= OPTIONS_MAX);
    check_only = false;
    set_defaults(o);
    const char *path = file_given(argc, argv);
    option_file_path = path != NULL ? option_keep_text(path) : NULL;
    if ((option_file_path != NULL && !options_read_file(o, option_file_path)) ||
        (!o->file_only && !read_environment(o))) {
        return OPTIONS_INVALID;
    }
    return read_flags(o, argc, argv, operands);
}
