/* What options.c, options_file.c and options_report.c share. Not for anybody else. */
#ifndef BASE_OPTIONS_INTERNAL_H
#define BASE_OPTIONS_INTERNAL_H

#include "base/config/options.h"

#define OPTION_ENVIRONMENT_SIZE 96 /* of a variable's name */
#define OPTION_BLANKS           " \t\v\f"

/* Ordered: the higher one wins. */
enum option_source { SOURCE_DEFAULT, SOURCE_FILE, SOURCE_ENVIRONMENT, SOURCE_FLAG };

/* Where each value of the last options_parse came from, by place in the table. */
struct option_origin {
    enum option_source source;
    unsigned line; /* SOURCE_FILE */
};
extern struct option_origin option_origins[OPTIONS_MAX];
extern const char *option_file_path; /* NULL: no file was read */

/* Of what option->value points to. */
size_t option_value_size(const struct option *option);

/* A copy that lives as long as the process. */
char *option_keep_text(const char *text);

/* Removes blanks around the text, in place. */
char *option_trim(char *text);

/* Quotes of one kind stand around the whole text, and none of them inside. */
bool option_is_quoted(const char *text);

/* The option that was probably meant by a name that none has; NULL: none is near. */
const char *option_nearest(const struct options *o, const char *name);

/* HOLDFAST_LISTEN_ADMIN for listen-admin. */
void option_environment_name(const struct option *option,
                             char name[static OPTION_ENVIRONMENT_SIZE]);

/* Sets a value from its text and notes the origin; the first text from a source takes the place of the list that others
 * gave. False after saying on stderr what is wrong. */
bool option_apply(const struct options *o, const struct option *option, const char *text,
                  struct option_origin origin);

/* Reads the program's section. False after saying on stderr what is wrong, and in which line. */
bool options_read_file(const struct options *o, const char *path);

#endif
