/* lost_shards: shards that were moved to a PostgreSQL server which does not have them any more, since it was restored from
 * a backup of before the move. They lie nowhere, and nothing of them can be written. */
#ifndef TOOLS_CTL_LOST_SHARDS_H
#define TOOLS_CTL_LOST_SHARDS_H

#include "tools/ctl/postgres/servers.h"

struct lost_shards {
    size_t count,
        home[SHARDS_MAX]; /* of each shard: 1 + its server among those that are known; 0: it is not lost */
};
/* Finds them, and says which server has lost how many. A shard that left for a server which was not named is none. */
enum ctl_exit lost_shards_find(struct ctl *ctl, const struct ctl_servers *s, struct lost_shards *l);
/* Each begins anew where it was, without any row. */
enum ctl_exit lost_shards_create(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct lost_shards *l);

#endif
