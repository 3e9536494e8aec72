/* shard_copy: the rows of a shard on their way from one PostgreSQL server to another.
 *
 * Nearly all are copied while the shard is still written: shard_copy_begin. Then the source gives the shard up, its
 * events wait, and only what changed meanwhile is copied: shard_copy_finish.
 *
 * What changed are the rows whose writer (xmin) the first copy may not have seen. A deleted row leaves no trace, but
 * then the copy has more rows than the source, and that table is copied once more as a whole.
 *
 * Each returns false after saying why. */
#ifndef TOOLS_CTL_SHARD_COPY_H
#define TOOLS_CTL_SHARD_COPY_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <stdint.h>

struct shard_copy {
    char since[24]; /* the oldest transaction that the first copy may lack; "": there was none */
    uint64_t rows;  /* copied */
};

bool shard_copy_begin(PGconn *source, PGconn *target, uint32_t shard, struct shard_copy *copy);
/* Also without shard_copy_begin, for a move that was interrupted: copies all. */
bool shard_copy_finish(PGconn *source, PGconn *target, uint32_t shard, struct shard_copy *copy);
/* Deletes what an interrupted shard_copy_begin left on a server that the shard neither lies on nor left. */
bool shard_copy_forget(PGconn *c, uint32_t shard);

/* Runs statements. NULL after saying why, or when it has this SQLSTATE: then *expected is set. */
PGresult *shard_run(PGconn *c, const char *sql, const char *state, bool *expected);

#endif
