/* prune: what outbox prune, order prune and sale prune have in common. */
#ifndef TOOLS_CTL_PRUNE_H
#define TOOLS_CTL_PRUNE_H

#include "tools/ctl/postgres/servers.h"

#define PRUNE_MOMENT_SIZE 40

/* Runs a statement that gives one row, as long as it takes, in a transaction of its own. dry: which changes
 * nothing. *record is the caller's. */
enum ctl_exit prune_run(struct ctl *ctl, PGconn *c, const char *sql, const char *const *values,
                        int count, bool dry, json_t **record);

/* Asks, and connects to all servers. name, what: as for ctl_confirm; NULL: the caller asks, later. *moment: what
 * --older-than means by the first server's clock, the same for all batches. After a failure no server is left. */
enum ctl_exit prune_begin(struct ctl *ctl, const char *name, const char *what,
                          struct ctl_servers *s, char moment[static PRUNE_MOMENT_SIZE]);

#endif
