/* limits_raise: the limits of the cluster go up once every member has room for more.
 *
 * What it owns: the search for limits that can be raised, on the leader. What it refuses: to change anything
 * but the limits that a configuration names, and to lower one.
 *
 * Happy path: an administrator restarts the nodes one after the other with larger limits; each lays its memory
 * out for them (engine_make_room) and says so in its status → the leader has more room than the limits in force,
 * and asks the others → the least that any of them has is proposed (COMMAND_LIMITS_RAISE) → the limits are raised on
 * all replicas at the same place of the log.
 *
 * Failure modes: a member that does not answer, or whose program does not know of this, keeps the limits where
 * they are: holdfastctl status names it. docs/internals/design/engine.md. */
#ifndef SERVER_LIMITS_RAISE_H
#define SERVER_LIMITS_RAISE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct command_limits;
struct group;

/* What the limits can go up to: the least that there is room for anywhere, and at least what is in force.
 * Returns whether one of them goes up. */
bool limits_raise_plan(const struct command_limits *in_force, const struct command_limits *rooms,
                       size_t count, struct command_limits *out);

struct limits_raise;

struct limits_raise *limits_raise_create(struct group *g);
/* draining: this node hands over. */
void limits_raise_tick(struct limits_raise *r, uint64_t now_ms, bool draining);
void limits_raise_renew_key(struct limits_raise *r);
/* True: it is gone. False: call again. */
bool limits_raise_close(struct limits_raise *r);

#endif
