/* schema_watch: notices that a database is older than the data format in force needs, as after a restore from an old dump.
 *
 * What it owns: the leader's warning about that. What it refuses: to stop anything. The persister stops by itself at the first
 * event that the schema cannot hold.
 *
 * A persister reads the schema's version only when it connects, so its figure can be outdated by `migrate up`. If it is too low,
 * the servers are asked again, and only their answer causes a warning. */
#ifndef SERVER_GROUP_SCHEMA_WATCH_H
#define SERVER_GROUP_SCHEMA_WATCH_H

#include "storage/postgres/schema/schema_look.h"

struct group;

/* Zeroed, it is ready. */
struct schema_watch {
    struct schema_look *look; /* NULL: no server is being asked */
    struct schema_seen seen;  /* its member `why` is the warning, or "" */
    uint64_t next_ms;
};

void schema_watch_tick(struct schema_watch *w, const struct group *g, uint64_t now_ms);
/* Closes its connections, and forgets the warning. */
void schema_watch_reset(struct schema_watch *w);

#endif
