/* servers: all PostgreSQL servers that the shards lie in, for commands that need them together.
 * docs/operations/postgresql.md, "Several servers".
 *
 * Failure modes: a command that changes something must reach every server, and refuses when the databases say that
 * there are others than it was told of. A command that reads shows what those that answer say, and names the rest. */
#ifndef TOOLS_CTL_SERVERS_H
#define TOOLS_CTL_SERVERS_H

#include <libpq-fe.h>

#include "storage/postgres/connection/servers.h"
#include "tools/ctl/postgres/postgres.h"

struct ctl_servers {
    struct postgres_servers known;
    PGconn *connections[SERVERS_MAX]; /* in the order of known.items */
    bool single; /* --server: the user chose one of several, and means no other */
    char away[SERVERS_MAX][SERVER_NAME_SIZE]; /* see servers_connect_some */
    size_t away_count;
};

/* The first from --postgres-url, the others from --postgres-servers-file; or the one of them that --server names. A file
 * that was configured for another URL does not count. CTL_USAGE with a message when that cannot be, or when none is given
 * and one is required. */
enum ctl_exit servers_given(struct ctl *ctl, bool required, struct ctl_servers *s);
/* What the servers that a command connects to must hold together. */
enum servers_hold {
    SERVERS_HOLD_ANY,
    SERVERS_HOLD_ROWS, /* all rows of what each has, such as sinks: a shard may be on its way between them */
    SERVERS_HOLD_SHARDS, /* every shard of the cluster: the answer is about all orders */
};
/* Connects to each. After a failure, which names the server, none is left. Refuses servers of different clusters, those
 * that are not migrated, and those that hold too little; a database that no node has written to yet is fine. */
enum ctl_exit servers_connect(struct ctl *ctl, enum connect_purpose purpose, enum servers_hold hold,
                              struct ctl_servers *s);
/* The same, but the databases may have an older schema or none: for those who dump, load or migrate them. */
enum ctl_exit servers_connect_any_schema(struct ctl *ctl, enum connect_purpose purpose,
                                         enum servers_hold hold, struct ctl_servers *s);
/* Refuses, and advises `migrate up`, if a connected server has a schema before SCHEMA_SERVED. */
enum ctl_exit servers_check_schema(const struct ctl_servers *s);
/* The last check of servers_connect, for SERVERS_HOLD_SHARDS: for those who connected before. */
enum ctl_exit servers_check_all(struct ctl *ctl, struct ctl_servers *s);
/* Connects to those that answer, to read. The others are named, and leave `known` for `away`. CTL_UNREACHABLE: none
 * answers. CTL_REFUSED: one is not migrated. After a failure none is left. */
enum ctl_exit servers_connect_some(struct ctl *ctl, struct ctl_servers *s);
/* After servers_connect_some: *rows are those that the statement gives on each server, with "server", the caller's to
 * release. What it `wanted` must be on one of them. Says so when there are servers that nobody named. */
enum ctl_exit servers_collect(struct ctl *ctl, struct ctl_servers *s,
                              const struct postgres_statement *statement, json_t **rows);
/* How a command ends that has shown what it could: CTL_UNREACHABLE when a server is away. */
enum ctl_exit servers_outcome(const struct ctl_servers *s);
/* The cluster that writes to this database. Empty: none yet, or this role may not know. */
void servers_read_cluster(PGconn *c, char id[static CTL_CLUSTER_SIZE]);
/* Whether shards lie on this server: a new one has none until some are moved there. True when this role may not know. */
bool servers_has_shards(const struct ctl_servers *s, size_t server);
/* Applies the migrations that one server lacks, and says so. */
enum ctl_exit migrate_if_needed(struct ctl *ctl, const struct postgres_server *server);
/* For a cluster that is about to begin: applies the migrations that these databases lack. Says what could not be done:
 * the nodes then begin with what is there. */
void migrations_prepare(struct ctl *ctl, struct ctl_servers *s, const char *cluster);
/* Ends the connections that there are, and forgets the servers. */
void servers_release(struct ctl_servers *s);

/* Runs a statement that changes something on every server, or on none: it succeeds on all, then each commits. `dry`:
 * none does. *records: what each server gave, an array of their arrays, the caller's to release. With a `sink` in the
 * statement, the servers without it are left out of `s`, unless no server has it. */
enum ctl_exit servers_change(struct ctl *ctl, struct ctl_servers *s,
                             const struct postgres_statement *statement, uint64_t timeout_ms,
                             bool dry, json_t **records);
/* Of what servers_change gave, one record a server: the first one's, with the numbers of all added. */
json_t *servers_sum(const json_t *records);

/* A whole command that makes the same change on every server, or on none. Prints the one record that the first gives. */
enum ctl_exit servers_command(struct ctl *ctl, const struct postgres_statement *statement,
                              const char *columns);

#endif
