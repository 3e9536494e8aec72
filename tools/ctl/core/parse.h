/* parse: the command line into checked values. Pure: reads argv, an environment that is handed in
 * and nothing else, so that every usage error is found before anything is done. */
#ifndef TOOLS_CTL_PARSE_H
#define TOOLS_CTL_PARSE_H

#include "base/str.h"
#include "base/text.h"
#include "tools/ctl/core/table.h"

#define CTL_VALUES_MAX 48 /* operands and options of one command */
#define CTL_LISTS_SIZE 4096

struct ctl_value {
    const struct ctl_parameter *parameter;
    bool given;       /* by flag, environment or default */
    bool explicit;    /* by flag or operand */
    const char *text; /* the last one given; NULL when not given */
    uint64_t u64;
    int64_t i64;        /* CTL_TIME: ms since 1970, or relative to now */
    bool relative;      /* CTL_TIME: i64 counts from now */
    const char **items; /* CTL_REPEATED: all that were given */
    size_t items_count;
};

struct ctl_arguments {
    const struct ctl_command *command;
    struct ctl_value values[CTL_VALUES_MAX];
    size_t count;
    char lists[CTL_LISTS_SIZE]; /* the items of lists such as paid,refunded, each with its zero */
    size_t lists_size;
};

enum parse_result {
    PARSE_OK,
    PARSE_HELP,    /* help was asked for: topic says of what */
    PARSE_INVALID, /* message says why, and what to try */
};

struct parse_outcome {
    struct text topic;   /* PARSE_HELP: "" for the overview, else a group or a command */
    struct text message; /* PARSE_INVALID: lines for stderr */
};

typedef const char *(*parse_environment)(const char *name);

/* argv[0] is skipped. environment: NULL leaves the rest to parse_fill_in. Texts are borrowed from argv, the environment and the table, and *arguments has
 * pointers into itself: do not copy it. Whatever the result, the caller closes the arguments and the outcome's texts. */
enum parse_result parse_command_line(int argc, char **argv, parse_environment environment,
                                     struct ctl_arguments *arguments,
                                     struct parse_outcome *outcome);

void parse_close(struct ctl_arguments *a);

/* What no flag gave comes from the environment, else from the table. */
enum parse_result parse_fill_in(struct ctl_arguments *a, parse_environment environment,
                                struct parse_outcome *outcome);

/* The value of an operand or option by its name; NULL: the command has no such parameter. */
const struct ctl_value *parse_find(const struct ctl_arguments *a, const char *name);

/* Whether a text is an amount such as "149.00" or "149,5", small enough for int64_t in the minor units of any currency. */
bool parse_is_decimal(const char *text);

#define PARSE_YEAR_MS 31536000000 /* 365 days */
/* "250ms", "10s", "15m", "2h", "30d", "2w", "1y" into milliseconds. Returns 0 or -1. */
int parse_duration(const char *text, uint64_t *ms);
/* "2026-12-24T18:00:00+01:00" or "2026-12-24 18:00 +01:00" into milliseconds since 1970, or "now",
 * "+10s", "-5m" with *relative set. Returns 0 or -1. */
int parse_time(const char *text, int64_t *ms, bool *relative);
/* Is this a date or a time that only lacks its zone? Then out has it as this machine's clock means it,
 * and says so. */
#define PARSE_ZONED_SIZE 160
bool parse_time_zoned(const char *text, char out[static PARSE_ZONED_SIZE]);
/* A time of the past: also "24h", which is 24 hours ago; and by this machine's clock "today", "yesterday", and what lacks
 * its zone. Returns 0 or -1. */
int parse_past(const char *text, int64_t *ms, bool *relative);

#endif
