/* shard: one shard on its way from a PostgreSQL server to another
 * (docs/internals/design/postgresql.md). The steps are functions of the schema
 * (storage/postgres/schema/functions/move_shard.sql). */
#ifndef TOOLS_CTL_SHARD_H
#define TOOLS_CTL_SHARD_H

#include "tools/ctl/postgres/servers.h"

/* Of one shard, as the databases say. */
struct shard_place {
    int home;  /* the server that it lies on; -1: none */
    int homes; /* how many claim it: more than one is wrong */
    int left;  /* the server that gave it up and still has its rows; -1: none */
    char watermark[4]
                  [24]; /* of `left`: term, sequence, log index, and through which event its outbox
                              may lack some */
};

/* Asks every server. */
enum ctl_exit shard_find(struct ctl_servers *s, uint32_t shard, struct shard_place *place);

struct shard_moved {
    uint64_t rows;      /* that were copied */
    uint64_t paused_ms; /* for so long its events waited */
};

/* Moves it, or goes on with a move that was interrupted. */
enum ctl_exit shard_move(struct ctl *ctl, struct ctl_servers *s, uint32_t shard, int target,
                         struct shard_moved *moved);

#endif
