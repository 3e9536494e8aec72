/* backup_health: the state of the continuous backup, from what its service reported to the nodes.
 * holdfastctl status and the gateway's GET /v1/cluster both ask here. */
#ifndef NET_CLIENT_BACKUP_HEALTH_H
#define NET_CLIENT_BACKUP_HEALTH_H

#include "net/client/cluster_health.h"

#define BACKUP_STALE_MS 60000 /* an older backup gets a warning */

struct backup_health {
    /* "ok", or the most serious of "none", "stale", "unverified", "incomplete" and "gap". "unknown": no
     * node that answers can tell. */
    const char *state;
    const char *warning;                 /* a sentence that says what to do; NULL: none is needed */
    const Holdfast__BackupState *report; /* the newest one of a restorable backup, or NULL */
};

struct backup_health backup_health_of(const struct cluster_view *v);

#endif
