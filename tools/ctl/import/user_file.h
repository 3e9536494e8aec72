/* user_file: a list of users, one per line, or one column of a table that a spreadsheet or another system has saved.
 *
 * The first line may be a heading such as user_id. A line that may be a heading or a value that a spreadsheet has damaged is
 * a fault, because it would otherwise become a user who does not exist. A value that is only improbable as an id is
 * kept as it is, with a warning. docs/guides/shop-system.md describes the file. */
#ifndef TOOLS_CTL_USER_FILE_H
#define TOOLS_CTL_USER_FILE_H

#include "base/text.h"
#include "proto/limits.h"

#define USER_FILE_SIZE_MAX  (256u << 20)
#define USER_FILE_USERS_MAX 1000000

struct user_line {
    uint32_t line;
    char id[ID_SIZE_MAX + 1];
    bool has_total_label; /* its row has a word such as "Total" */
};

struct user_file {
    struct user_line *users; /* each user once, in the order of the file */
    size_t count;
    size_t repeated;    /* lines that name a user again */
    struct text faults; /* a line for each of the first ones */
    size_t faults_count;
    struct text warnings; /* a line for each kind, which names the first rows */
};

/* encoding: a name that iconv knows, or NULL to detect it. column: its heading, or NULL if the file has only one.
 * Returns false if there are faults. Close it either way. */
bool user_file_read(struct user_file *f, const void *data, size_t size, const char *encoding,
                    const char *column);
void user_file_close(struct user_file *f);

#endif
