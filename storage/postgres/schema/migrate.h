/* migrate: brings the schema of a PostgreSQL database to what this binary expects.
 *
 * What it owns: the SQL files of storage/postgres/, embedded in the binary, and the table holdfast.schema_migrations
 * that records which versions of the schema a database has had. What it refuses: to go back, to touch a database
 * whose history is not the binary's own.
 *
 * Happy path: connect → one advisory lock, so that concurrent runs queue up → no shard is being moved →
 * compare what is recorded → if a version is missing, one transaction brings tables, functions and triggers to
 * schema.sql, whatever is there; then rows that earlier releases wrote are completed, and the versions recorded
 * → build what is missing of the indexes, partition by partition.
 *
 * Failure modes: enum migrate_result. Running again does again what was not recorded, and finds it done. While a
 * backup or another long transaction holds a table, it is repeated until it gets the table: writing goes on in
 * between.
 *
 * Blocking, for tools and tests. Any thread. */
#ifndef STORAGE_MIGRATE_H
#define STORAGE_MIGRATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The advisory lock that migrate_up holds: ours among all in the database, "holdfast" in ASCII. */
#define MIGRATE_LOCK "7525352680829580148"

struct migration {
    uint32_t version; /* 1, 2, … without holes */
    const char *name;
    const char *sha256; /* 64 hexadecimal digits: what the database has must be the same */
};
/* In order of version. */
extern const struct migration migrations[];
extern const size_t migrations_count;
/* What brings any database there, in this order: the first three in one transaction, the rows outside one. The functions alone
 * replace those of another release. */
extern const char schema_tables[], schema_functions[], schema_triggers[], schema_older_rows[];
extern const char schema_functions_sha256[];

enum migrate_result {
    MIGRATE_OK = 0,
    MIGRATE_UNREACHABLE, /* no connection, or it was lost */
    MIGRATE_BUSY,        /* another run held the lock until the timeout */
    /* an applied migration is not the binary's: another checksum or name, or a hole */
    MIGRATE_DRIFT,
    MIGRATE_NEWER,  /* the database has migrations that this binary does not know */
    MIGRATE_FAILED, /* PostgreSQL refused a statement: see the error text */
    /* the database is new and its encoding is not UTF8: some texts could not be stored */
    MIGRATE_ENCODING,
    /* a shard is being moved to another server, or its move was interrupted: its tables are on their way */
    MIGRATE_MOVING,
};
/* "ok", "unreachable", … */
const char *migrate_result_name(enum migrate_result r);

struct migrate_state {
    const struct migration *migration; /* lent for good */
    bool applied;
    bool applied_now;    /* by this call of migrate_up */
    char applied_at[32]; /* RFC 3339, UTC; "" when not applied */
};
/* Called once for each known migration, in order, before the call returns MIGRATE_OK. Lent until
 * return. */
typedef void (*migrate_cb)(void *ctx, const struct migrate_state *state);

/* Applies what is missing. url: libpq connection string or URI. timeout_ms bounds connecting to each
 * host and waiting for the lock, not the migrations themselves. report may be NULL. On anything but
 * MIGRATE_OK, error holds a line for people, never with a password. On MIGRATE_OK it holds a
 * warning, or "". */
enum migrate_result migrate_up(const char *url, uint64_t timeout_ms, migrate_cb report, void *ctx,
                               char *error, size_t error_size);

/* The same comparison, changing nothing. A database without the schema has nothing applied. */
enum migrate_result migrate_status(const char *url, uint64_t timeout_ms, migrate_cb report,
                                   void *ctx, char *error, size_t error_size);

/* With several servers, for each before migrate_up of the first: MIGRATE_MOVING when a move from there was
 * interrupted. It can only be finished while all have the same schema. */
enum migrate_result migrate_check_moves(const char *url, uint64_t timeout_ms, char *error,
                                        size_t error_size);

/* Writes the connection string without its secrets, for status and logs: "host=… user=… dbname=…".
 * Returns 0; or -1 when url is malformed, with a word about it in out that repeats nothing of it.
 */
int migrate_describe_url(const char *url, char *out, size_t size);

#endif
