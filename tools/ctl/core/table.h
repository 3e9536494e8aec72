/* table: the one description of every command of holdfastctl.
 *
 * Parsing, --help, docs/reference/cli.md, the man pages and shell completion all come from these rows, so
 * that none of them can say something else than what the program does. commands*.c hold the rows; a
 * test (tests/unit/tools/ctl_test_table.c) walks them: each has a summary, help, an example that
 * parses, and a handler. */
#ifndef TOOLS_CTL_TABLE_H
#define TOOLS_CTL_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a program that called holdfastctl needs to know; documented in docs/reference/cli.md. */
enum ctl_exit {
    CTL_OK = 0,
    CTL_FAILURE = 1,     /* it was done and is not well (audit red), or something local failed */
    CTL_USAGE = 2,       /* nothing was done: the command line is wrong */
    CTL_UNREACHABLE = 3, /* nothing was done: no node, or no leader, in time */
    CTL_REFUSED = 4,     /* nothing was changed: the cluster said no */
    CTL_UNKNOWN = 5,     /* it may have been done: ask again with the same idempotency key */
};

enum ctl_type {
    CTL_FLAG,      /* given or not */
    CTL_TEXT,      /* anything that is UTF-8 */
    CTL_ID,        /* id of a SKU, sale, lease: str_is_name */
    CTL_USER,      /* a user, also by a longer name elsewhere: user_id.h; the text becomes the id */
    CTL_KEY,       /* idempotency key or payment event id */
    CTL_CALLER,    /* name of an API key: str_is_identifier */
    CTL_CONTEXT,   /* name of a context, of the same form */
    CTL_ORDER,     /* an order id in its text form; value.u64 */
    CTL_U64,       /* within [min, max]; value.u64 */
    CTL_I64,       /* signed; value.i64 */
    CTL_DURATION,  /* 250ms, 10s, 15m, 2h, 30d; value.u64 in ms, within [min, max] */
    CTL_TIME,      /* RFC 3339, or now, +10s, -5m counted from the cluster's time: value.relative */
    CTL_CHOICE,    /* one of choices */
    CTL_FILE,      /* a path; - is standard input where the help says so */
    CTL_DIRECTORY, /* a path */
};

enum {
    CTL_REQUIRED = 1u << 0,
    CTL_REPEATED = 1u << 1, /* an option that may be given again; the last operand only */
    CTL_PAST = 1u << 2,     /* CTL_TIME: only finds what was, so 24h, a date or yesterday will do */
    CTL_MONEY = 1u << 3,    /* CTL_U64: minor units, or a decimal amount for money.h to convert */
};

/* An operand or an option. Options have lower-case names ("payment-timeout"), operands upper-case.
 */
struct ctl_parameter {
    const char *name;
    enum ctl_type type;
    const char *argument;    /* name of an option's argument in help; NULL for flags and operands */
    const char *help;        /* one line */
    const char *initial;     /* default as text, NULL for none */
    const char *choices;     /* CTL_CHOICE: "table|json|plain" */
    const char *environment; /* variable that gives it, NULL for none */
    uint64_t min, max;       /* CTL_U64, CTL_DURATION (ms), bytes of CTL_TEXT; both 0: no bounds */
    unsigned flags;
    char letter;         /* 0 for none */
    uint8_t repeats_max; /* CTL_REPEATED; 0: any number */
};

/* Who may do it, and which options come with it. */
enum ctl_role {
    CTL_LOCAL,    /* needs no cluster */
    CTL_READER,   /* reads; has --consistency */
    CTL_WRITER,   /* changes business data; has --idempotency-key */
    CTL_OPERATOR, /* looks at or changes the cluster itself */
};

struct ctl;
typedef enum ctl_exit ctl_handler(struct ctl *ctl);

struct ctl_command {
    const char *path;     /* "sale put" */
    const char *summary;  /* one line, no full stop */
    const char *help;     /* a paragraph or more: what it does, what it refuses */
    const char *examples; /* lines that can be typed, each starting with "holdfastctl" */
    const struct ctl_parameter *operands;
    size_t operands_count;
    const struct ctl_parameter *options;
    size_t options_count;
    enum ctl_role role;
    bool severe;             /* asks at a terminal; has --yes and --confirm */
    const char *severe_with; /* the only option with which it asks; NULL: it always does */
    ctl_handler *run;
    /* What ctl_read asks, as Holdfast__Request__BodyCase; and the columns that are printed (output.h), where that is
     * no matter of `run` alone. */
    unsigned asks;
    const char *columns;
};

struct ctl_group {
    const char *name;    /* first word of its commands' paths */
    const char *summary; /* one line */
};

/* The commands in the order in which help lists them; NULL behind the last one. */
const struct ctl_command *ctl_command_at(size_t index);
extern const struct ctl_group ctl_groups[];
extern const size_t ctl_groups_count;

/* Options that come with being severe, with a role, or with every command. */
struct ctl_shared_options {
    const char *title; /* of their table in docs */
    const struct ctl_parameter *items;
    size_t count;
};
enum { CTL_SHARED_GLOBAL, CTL_SHARED_WRITER, CTL_SHARED_READER, CTL_SHARED_SEVERE, CTL_SHARED };
extern const struct ctl_shared_options ctl_shared_options[CTL_SHARED];

/* All options of a command, its own first, in the order in which help lists them; NULL behind the last one. */
const struct ctl_parameter *ctl_option_at(const struct ctl_command *command, size_t index);

/* Finds a command by its path, or NULL. */
const struct ctl_command *ctl_find_command(const char *path);

#endif
