/* adopt: what `recover` needs of `persist adopt`. */
#ifndef TOOLS_CTL_POSTGRES_ADOPT_H
#define TOOLS_CTL_POSTGRES_ADOPT_H

#include "tools/ctl/postgres/servers.h"

/* Rolls the connected databases back to a snapshot, and assigns them to a cluster that the caller restores from that very
 * snapshot. Asks no node, settles nothing, and prints only a failure. dry: only finds out whether that would succeed. */
enum ctl_exit adopt_before_start(struct ctl *ctl, struct ctl_servers *s, const char *snapshot,
                                 const char *cluster_id, bool dry);

#endif
