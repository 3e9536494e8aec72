/* format: the one number that says what the nodes of a cluster may send each other and write down.
 *
 * Every container has a version of its own (link, log segment, batch, checkpoint, snapshot, identity:
 * docs/internals/design/engine.md lists them). The format bundles what all members must understand alike: kinds of commands
 * and their meaning, record types, kinds of Raft messages, layout of the state. The format in force is part of the replicated
 * state (engine_format).
 *
 * The engine reads and replays FORMAT_OLDEST to FORMAT_NEWEST. A cluster serves requests only from FORMAT_SERVED on: its leader
 * first raises older data to that format (server/group/beginning.h). A later format is put in force only when every member can
 * read it (server/group/format_raise.h), so a node can return to the previous release until then.
 *
 * A member that cannot read the format in force is refused by the others when they connect (raft/transport.h), and refuses its
 * own data when it starts. */
#ifndef PROTO_FORMAT_H
#define PROTO_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#define FORMAT_INITIAL 1u /* what COMMAND_INIT makes, on every program for ever */
#define FORMAT_OLDEST  1u /* this program reads these, both included */
#define FORMAT_NEWEST  10u
#define FORMAT_SERVED  9u /* the oldest format in which a cluster serves: that of release 0.7.0 */
/* The newest format whose layout is final. A later one, up to FORMAT_NEWEST, is still in the making:
 * tests put it in force, but the release may read its data differently or not at all. */
#define FORMAT_RELEASED 9u
_Static_assert(FORMAT_SERVED <= FORMAT_RELEASED && FORMAT_RELEASED <= FORMAT_NEWEST, "a range");
_Static_assert(FORMAT_OLDEST == FORMAT_INITIAL,
               "a program that drops format 1 must know what a new cluster begins with");

static inline uint32_t format_max(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

/* What a node can do: needs `oldest`, the format in force where it has a state; reads up to
 * `newest`. */
struct format_range {
    uint32_t oldest, newest;
};

static inline bool format_ranges_meet(struct format_range a, struct format_range b)
{
    return a.oldest <= b.newest && b.oldest <= a.newest;
}

#endif
