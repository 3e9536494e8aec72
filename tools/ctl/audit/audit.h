/* audit: proof that every unit is accounted for, in memory on every node and in PostgreSQL.
 *
 * What it owns: the list of verdicts. What it refuses: to repair anything; to call green what it
 * could not look at.
 *
 * Happy path: digests at one mark → invariants and conservation on every node → what the engine
 * holds, read from the leader → wait until the persister has taken everything up to there →
 * PostgreSQL, in one read-only snapshot for each server → apply the events that came in between to
 * the copy of the engine (audit_replay.c) → compare. Both sides are then at the same point of the log,
 * so every difference is a real one, also while the shop sells. If those events were pruned before the
 * snapshot, the round is repeated, at most AUDIT_ROUNDS times. */
#ifndef TOOLS_CTL_AUDIT_H
#define TOOLS_CTL_AUDIT_H

#include <libpq-fe.h>

#include "tools/ctl/core/ctl.h"
#include "tools/ctl/import/known_skus.h"
#include "tools/ctl/postgres/servers.h"

#define AUDIT_ROUNDS 5

struct audit {
    struct ctl *ctl;
    json_t *verdicts;
    bool green;
    struct ctl_member members[CTL_NODES_MAX];
    size_t members_count;
    uint64_t mark; /* index of the digests */
    struct ctl_servers servers;
};

enum audit_result { AUDIT_GOOD, AUDIT_WRONG, AUDIT_OPEN /* could not be told; does not count */ };

/* Adds a line. subject: "node 2", "PostgreSQL", … Programs read figures from the text, so do not reword one that has any. */
void audit_verdict(struct audit *a, const char *check, const char *subject,
                   enum audit_result result, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* ---- what the engine holds (audit_engine.c) ---- */

struct audit_order {
    uint64_t id, version, created_index;
    int64_t amount;
    uint32_t status, shard;
    uint64_t index; /* of the log, that this copy reflects */
    char *fixed;    /* what no event changes: "user sale currency SKU=units@price …" */
    char *terms;    /* "pay_by_ms reference note replaces<replaced_by rehearsal", AUDIT_TOTAL_SQL */
    char *refunds;  /* "amount units,units,…"; NULL or empty: none */
    bool refunds_unknown; /* the order is known only from recent events, and none is a refund */
    char *shipped;        /* "units,units,…"; NULL or empty: none */
    bool shipped_unknown; /* the order is known only from recent events, and none has a shipment */
};
/* The end of `terms`, from three SQL expressions: " label=amount … paid with ID payment pending". */
#define AUDIT_TOTAL_SQL(extras, paid_with, payment_pending)                                        \
    "concat(CASE WHEN " extras " IS NOT NULL THEN"                                                 \
    " (SELECT string_agg(concat(' ', x ->> 'label', '=', x ->> 'amount'), '' ORDER BY n)"          \
    "  FROM jsonb_array_elements(" extras ") WITH ORDINALITY y(x, n)) END,"                        \
    " ' paid with ' || " paid_with ", CASE WHEN " payment_pending " THEN ' payment pending' END)"
#define AUDIT_BETWEEN_IDS "\x1f" /* in no id, and before all that is in one */
struct audit_right {             /* a granted eligibility */
    char *name;                  /* sale, AUDIT_BETWEEN_IDS, user */
    bool revoked;                /* by a recent event; audit_engine_sort removes it */
};
struct audit_sale {
    char id[72];
    bool over; /* its members may have left memory */
};

/* All of it is read from the leader; each array is in order of id (text order for texts). */
struct audit_engine {
    struct audit_order *orders;
    struct known_skus skus;
    struct audit_right *rights;
    struct audit_sale *sales;
    size_t orders_count, rights_count, sales_count;
    size_t orders_replayed; /* that audit_replay changed or added */
    int64_t time_ms;        /* of the cluster */
    uint64_t index;         /* of the first page: orders created at a higher one may be missing */
    /* The sequence number of the engine's next event at three moments. */
    uint64_t events_before; /* before the first page: every page reflects the events below it */
    uint64_t events_next;   /* after the last page: PostgreSQL must have the events below it */
    uint64_t events_end;    /* after the snapshots began: PostgreSQL cannot have this one */
    uint32_t shards;
    uint64_t *acked; /* by shard: what the engine knows to be persisted */
    char cluster_id[CTL_CLUSTER_SIZE];
};

/* Reads everything. The arrays are released by audit_engine_close, also after a failure. */
enum ctl_exit audit_engine_read(struct audit *a, struct audit_engine *e);
void audit_engine_close(struct audit_engine *e);
/* Reads a sequence number above that of every event committed so far. */
enum ctl_exit audit_engine_read_end(struct audit *a, uint64_t *events_end);
/* Sorts orders and eligibilities, and removes duplicates and revoked eligibilities. */
void audit_engine_sort(struct audit_engine *e);
/* That sort order, for bsearch. */
int audit_order_compare(const void *x, const void *y);
int audit_right_compare(const void *x, const void *y);
void audit_order_close(struct audit_order *o);

struct audit_persist { /* of PersistStatus, the leader's */
    bool configured, connected;
    uint64_t index; /* that the node had applied */
    uint64_t events_first, events_next;
    char error[200];
};
/* Reads it; acked, when given, gets the watermarks of `shards` shards. */
enum ctl_exit audit_persist_read(struct audit *a, struct audit_persist *p, uint64_t *acked,
                                 uint32_t shards);

/* ---- PostgreSQL (audit_postgres.c and the files named below) ---- */

/* All checks against the databases, in a->servers. CTL_OK also when they are red. */
enum ctl_exit audit_postgres(struct audit *a);

/* Applies the recent events of the snapshots to e (audit_replay.c). Returns false after a red verdict. */
bool audit_replay(struct audit *a, struct audit_engine *e);
/* The comparison row by row: orders, lines, status, sums. Within the caller's transactions. */
void audit_rows_compare(struct audit *a, const struct audit_engine *e);
/* The ledger of stock (audit_ledger.c). */
void audit_ledger(struct audit *a, const struct audit_engine *e, PGconn *c);
/* The shipped units of each SKU (audit_shipments.c). It needs every server. */
void audit_shipments(struct audit *a, const struct audit_engine *e, PGconn *c);

/* The links between the orders of each exchange (audit_exchanges.c). It needs every server. */
void audit_exchanges(struct audit *a, const struct audit_engine *e, PGconn *c);

/* Watermarks and outbox (audit_events.c); the second one also tells something while a server is away. */
void audit_events(struct audit *a, const struct audit_engine *e, PGconn *c);
void audit_events_of_orders(struct audit *a, PGconn *c);
/* The last event that was pruned from the outbox (holdfastctl outbox prune); 0: none was. */
int64_t audit_read_pruned(const struct audit *a);
void audit_sinks(struct audit *a, PGconn *c);
/* Payments, money taken and returned (audit_money.c). */
void audit_money(struct audit *a, PGconn *c);

/* Releases the locks and settings of the queries so far. The snapshots stay the same. */
void audit_release_locks(const struct audit *a);
/* Returns an enum order_status; ORDER_NONE for an unknown name. */
uint32_t audit_status_parse(const char *name);
int64_t audit_number(const PGresult *rows, int row, int column);

/* Runs a query that must give rows; NULL after a verdict that is red. PQclear is the caller's.
 *
 * first: the first server's connection. Where the shards lie on several servers it runs on each, and the answers become one: rows whose
 * leading texts are equal are one row, with their numbers summed (of later texts the first counts), in
 * the order of these texts. Without a leading text there is one row. So sums and counts are right by
 * themselves; a least or largest value, a shard's number or an id must be cast to text. */
PGresult *audit_query(struct audit *a, PGconn *first, const char *check, const char *sql);
/* Takes the results over. */
PGresult *audit_merge(PGresult **results, size_t count);

#endif
