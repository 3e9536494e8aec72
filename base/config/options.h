/* Options of a program from one table: flags over environment over file over default, --help from
 * the same table. 12-factor: every option can be given each way, and a bad value in any of them is
 * an error that says where it came from.
 *
 *     --listen ADDR   HOLDFAST_LISTEN=ADDR   [program section of the file] listen = ADDR
 *
 * Secrets are never given in flags: an option for a secret names a file. What a configuration file
 * may look like is told in options_file.c. */
#ifndef BASE_OPTIONS_H
#define BASE_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text.h"

enum option_type {
    OPTION_TEXT,     /* const char * ; NULL when neither given nor defaulted */
    OPTION_FLAG,     /* bool ; --name, or =true|false in environment and file */
    OPTION_U64,      /* uint64_t within [min, max] */
    OPTION_DURATION, /* uint64_t milliseconds; written 250ms, 10s, 5m, 2h; within [min, max] ms */
    OPTION_SIZE,     /* uint64_t bytes; written 64KiB, 8MiB, 1GiB or plain; within [min, max] */
    /* struct option_list ; split at commas, without the blanks around an item; flags and lines of the
     * file may be repeated */
    OPTION_LIST,
    OPTION_MEMBER, /* an OPTION_U64, also written NAME-N for N+1: the name of a pod in a StatefulSet */
};

#define OPTIONS_MAX 128 /* of a program */

#define OPTION_LIST_MAX 64

struct option_list {
    const char *items[OPTION_LIST_MAX];
    size_t count;
};

struct option {
    const char *name; /* without dashes: "listen-admin"; environment HOLDFAST_LISTEN_ADMIN */
    char letter;      /* short form, 0 for none */
    enum option_type type;
    void *value;          /* where it goes: see option_type */
    const char *initial;  /* default as text, NULL for none */
    const char *argument; /* name of the argument in --help: "ADDR"; NULL for flags */
    const char *help;     /* one line */
    uint64_t min, max;    /* both 0: no bounds */
    bool reloads;         /* options_reload may change it */
};

struct options {
    const char *program;  /* "holdfastd": the section of the file and the first word of --help */
    const char *summary;  /* one line of what it does */
    const char *examples; /* shown first in --help; NULL for none */
    const struct option *table;
    size_t count;
    bool checkable; /* understands --check-config: the program asks options_check_only */
    bool file_only; /* the environment gives none of them: for who must know what the file says */
    unsigned format_newest; /* --version names this data format; 0 for none */
};

enum options_result {
    OPTIONS_OK,
    OPTIONS_HELP,    /* --help or --version was printed to stdout: exit 0 */
    OPTIONS_INVALID, /* said why on stderr: exit 2 */
};

/* Fills the values of the table. The file is --config FILE or HOLDFAST_CONFIG, both always
 * understood; without either no file is read. Operands are left: *operands is set to the index in
 * argv of the first of them (flags may not follow operands; "--" ends flags). Texts are borrowed
 * from argv and the environment, or kept for the life of the process. */
enum options_result options_parse(const struct options *o, int argc, char **argv, int *operands);

/* What a daemon does first after options_parse: sets the format of the log, and warns of unknown variables in the
 * environment. format: the value of the table's log-format. False after saying on stderr that it is wrong. */
bool options_start_log(const struct options *o, const char *const *format);

/* --check-config was given: the program examines what it was given and ends, with
 * options_print_values if all of it is good. */
bool options_check_only(void);

/* Prints each value as a line of a file, with where it came from; passwords in URLs are left out. */
void options_print_values(const struct options *o);

/* Prints the line of --version: "PROGRAM VERSION COMMIT format N". Scripts read its words by position, so a
 * new word goes at the end. */
void options_print_version(const struct options *o);

/* By flag, environment or file: it is not the default. */
bool option_is_given(const struct options *o, const void *value);

/* By a flag, which every user of the machine can see. */
bool option_is_on_command_line(const struct options *o, const void *value);

/* Says where the value of the last options_parse came from: "--listen", "HOLDFAST_LISTEN in the
 * environment", "/etc/holdfast/node.ini:7", "default". value is that of the table. */
#define OPTION_ORIGIN_SIZE 256
void option_describe_origin(const struct options *o, const void *value,
                            char origin[static OPTION_ORIGIN_SIZE]);

/* Says on stderr which value is wrong and where it came from, for what the table cannot check itself.
 * option: that of the table; why: "must be …" or "is …". */
void option_refuse(const struct options *o, const void *option, const char *value, const char *why);

/* For two texts that exclude each other, such as a URL and a file that holds it: which one counts. 1: a,
 * 2: b, the one from the nearer source (flags, then environment, then file); 0: none is given; -1 after
 * saying on stderr that both come from the same source. */
int options_choose(const struct options *o, const char *const *a, const char *const *b);

/* Reads file and environment again after an options_parse that was OK, with the same arguments. Values
 * that reload are replaced; of the others, each that would be different is named in the log as waiting
 * for a restart. OPTIONS_INVALID: said why; all values are as before. */
enum options_result options_reload(const struct options *o, int argc, char **argv);

/* Appends the items of this list, separated by commas, as the file of options_parse has them now. They are not validated. */
void option_peek_list(const char *name, struct text *items);

/* For a tool that reads the configuration files of other programs: splits a line "name = value" in place. The
 * name is returned in lower case with '-', and the value as an OPTION_TEXT gets it. False for other lines. */
bool options_split_line(char *line, char **name, char **value);

/* A duration as OPTION_DURATION takes it: true, and *ms. */
bool option_parse_duration(const char *text, uint64_t *ms);
/* The same of OPTION_SIZE: *size in bytes. */
bool option_parse_size(const char *text, uint64_t *size);

/* A number as people write it for an option of this type, in the largest unit without a fraction: "15m",
 * "64KiB". */
#define OPTION_NUMBER_SIZE 24
void option_format_number(enum option_type type, uint64_t value,
                          char out[static OPTION_NUMBER_SIZE]);

/* Prints the help text to stdout. */
void options_print_help(const struct options *o);

#endif
