/* format_raise: the leader raises the cluster to the newest final data format, seven days after everything reads that format.
 * docs/internals/design/engine.md#data-formats
 *
 *     an older node, service or schema --all are upgraded--> counting --seven days--> raised
 *                     ^--------------------one is older again--'
 *
 * The count must survive a change of leader, and the previous release must be able to read it, so it is a lease
 * (FORMAT_RAISE_LEASE) whose owner is the time at which the count began. The leader renews the lease. A leader of the previous
 * release does not, so a rollback begins the count again, and so does a shutdown that outlasts the lease.
 *
 * Failure modes: a node or PostgreSQL does not answer: a count continues, but none begins and the raise waits. The cluster is on
 * hold: the same, but time stands still, so a hold that outlasts the lease begins the count again. A service counts only while it
 * is connected to the leader. `cluster format raise` (settings.h) skips the seven days, but none of the other conditions. */
#ifndef SERVER_GROUP_FORMAT_RAISE_H
#define SERVER_GROUP_FORMAT_RAISE_H

#include "server/group/group.h"

#define FORMAT_RAISE_LEASE "holdfast-format-raise"

enum raise_obstacle {
    RAISE_POSSIBLE,
    RAISE_LATER, /* the obstacle is no sign of a rollback */
    RAISE_OLDER, /* a node, a service or the schema is too old for the format */
};

struct format_raise *format_raise_create(struct group *g);
void format_raise_destroy(struct format_raise *r);

void format_raise_tick(struct format_raise *r, uint64_t now_ms);
void format_raise_put_status(struct format_raise *r, Holdfast__NodeStatusResult *status);

/* Checks the members, the connected services and the hold, but not the schema. Unless the raise is possible, it writes the
 * reason and the remedy. */
[[nodiscard]] enum raise_obstacle format_raise_find_obstacle(const struct group *g, uint32_t format,
                                                             char *why, size_t size);

/* Whether the command concerns FORMAT_RAISE_LEASE. Clients may not send such a command. */
bool format_raise_owns(const struct command *c);

#endif
