/* pg_versions: whether the versions of a dump, of pg_restore and of the server explain a failed restore. */
#ifndef TOOLS_CTL_BACKUP_PG_VERSIONS_H
#define TOOLS_CTL_BACKUP_PG_VERSIONS_H

#include <libpq-fe.h>

#include "storage/backup/folder.h"

/* Appends the mismatch and its remedy to `error`, or nothing if the versions fit or are unknown. `server` is NULL if
 * pg_restore only read the dump. */
void pg_versions_explain(int dump_fd, const PGconn *server, char error[static BACKUP_ERROR_SIZE]);

#endif
