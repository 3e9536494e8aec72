/* pg_program: runs one of PostgreSQL's client programs, such as pg_dump, and waits for it. */
#ifndef TOOLS_CTL_BACKUP_PG_PROGRAM_H
#define TOOLS_CTL_BACKUP_PG_PROGRAM_H

#include <libpq-fe.h>

#include "storage/backup/folder.h"

#define PG_PROGRAM_ARGUMENTS_MAX 16

/* `arguments` begins with the program's name, which is looked up in PATH, and ends with NULL. With a
 * `connection`, the program connects to the same host with the same settings; the password goes
 * through its environment. It writes its messages to our standard error, and ends when we do.
 * Returns 0, or -1 with a line in `error`. */
int pg_program_run(const char *const *arguments, PGconn *connection,
                   char error[static BACKUP_ERROR_SIZE]);

/* Dumps a schema, reads the dump back, and commits it as `path`. Returns as pg_program_run does. */
int pg_program_dump(PGconn *connection, const char *schema, const char *path,
                    char error[static BACKUP_ERROR_SIZE]);

#endif
