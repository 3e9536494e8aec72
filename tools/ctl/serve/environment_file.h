/* environment_file: the syntax of systemd's EnvironmentFile (systemd.exec(5)), and of a $VARIABLE that stands alone on
 * a unit's command line. */
#ifndef TOOLS_CTL_SERVE_ENVIRONMENT_FILE_H
#define TOOLS_CTL_SERVE_ENVIRONMENT_FILE_H

#include <stddef.h>

/* A list for execve. It owns its items, and a NULL follows the last one. Zeroed, it is empty. */
struct words {
    char **items;
    size_t count;
};

void words_add(struct words *w, const char *word);
void words_close(struct words *w);
/* For lists of NAME=VALUE. words_set replaces an earlier value; words_get returns NULL if there is none. */
void words_set(struct words *w, const char *name, const char *value);
const char *words_get(const struct words *w, const char *name);

/* Sets the variables that `text` assigns. Returns 0, or the number of the first line that is neither a comment nor an
 * assignment, or whose quote is not closed. systemd would skip or misread such a line. */
unsigned environment_file_parse(const char *text, struct words *variables);

/* Appends the words of a value. White space separates them; quotes and backslashes protect it, and are removed. */
void environment_file_split(const char *value, struct words *words);

#endif
