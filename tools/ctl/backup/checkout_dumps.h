/* checkout_dumps: the dumps of the checkout service's database, in DIR/checkout of a backup.
 *
 * That database outlives a restore of the cluster, so its dumps are not in a cluster's folder. They
 * are named like the other dumps, but `index` is the Unix time in milliseconds at which the dump
 * began, and `server` is the beginning of the service's installation ID. A service that starts on an
 * empty database gets a new ID. */
#ifndef TOOLS_CTL_BACKUP_CHECKOUT_DUMPS_H
#define TOOLS_CTL_BACKUP_CHECKOUT_DUMPS_H

#include <libpq-fe.h>

#include "storage/backup/folder.h"

#define CHECKOUT_DUMPS_FOLDER "checkout"
#define CHECKOUT_DUMPS_NEWEST 3 /* so that a slow copy of the directory still finds one */

/* Lists the dumps of a backup directory, or those beside a cluster's folder. A missing folder is
 * empty. Returns 0 or -1; the caller closes the folder in both cases. */
int checkout_dumps_list(const char *directory, struct backup_folder *folder,
                        char error[static BACKUP_ERROR_SIZE]);

/* Keeps the dump of `now_ms`, and within `keep_ms` before it the newest dumps and the first one of
 * each period. The listing is outdated afterwards. Returns 0 or -1. */
int checkout_dumps_prune(const struct backup_folder *folder, uint64_t now_ms, uint64_t keep_ms,
                         char error[static BACKUP_ERROR_SIZE]);

/* Reads the installation ID as a dump's name has it, or "" if the schema checkout does not exist.
 * Returns 0 or -1. */
int checkout_dumps_read_installation(PGconn *c, char id[static BACKUP_SERVER_SIZE],
                                     char error[static BACKUP_ERROR_SIZE]);

#endif
