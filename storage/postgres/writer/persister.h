/* persister: takes events of the engine into one PostgreSQL server, asynchronously, from the leader.
 *
 * What it owns: its thread, its database connections, the translation of events into rows. What it
 * refuses: to hold up the state machine; to decide what happened; to invent a row.
 *
 * Happy path: persister_lead(term) → the thread connects and takes the fence (sets the term in the
 * watermark rows, which refuses every older leader from then on) → callbacks.want(sequence) → the
 * loop hands events over with persister_offer, and each new one as it comes, while all were taken →
 * per transaction: rows, outbox and watermark together →
 * callbacks.acked → the loop proposes COMMAND_PERSIST_ACK, so that all replicas can trim.
 *
 * Failure modes: PostgreSQL away, restarted or read-only: the transaction is given up, reconnect
 * with backoff, read the watermark again (a commit whose answer was lost is found there), and want
 * again from there; nothing is lost or doubled. Another leader took the fence: fenced, idle until
 * the next persister_lead. A row that PostgreSQL refuses for good (schema drift): error, retried,
 * shown in status; never skipped. A database that lacks events that only it had (restored, replaced), or has
 * other events than the engine under their numbers (it belonged to a cluster that went on from another
 * backup), or is not migrated (proto/schema_version.h): error, retried, nothing is written.
 *
 * Threads: every function is for the loop's thread, every callback comes there. */
#ifndef STORAGE_PERSISTER_H
#define STORAGE_PERSISTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/text.h"
#include "engine/views.h"

#define PERSISTER_QUEUE_EVENTS_MAX 65536 /* offered and not yet committed */
#define PERSISTER_BATCH_EVENTS_MAX 16384 /* transactions that are written side by side */
#define PERSISTER_NAME_SIZE        32
#define PERSISTER_LEAVING_MAX      16 /* shards on their way that are named */

#define SHARD_ELSEWHERE UINT64_MAX /* as a watermark: nothing of the shard is to be written here */

/* Which of the cluster's PostgreSQL servers it is (docs/internals/design/postgresql.md). */
enum persister_place {
    PERSISTER_ONLY,    /* all shards lie there */
    PERSISTER_FIRST,   /* those that were not moved */
    PERSISTER_FURTHER, /* those that were moved there: none is created */
};

struct persister_config {
    uv_loop_t *loop;
    const char *url;  /* libpq connection string or URI; copied */
    const char *name; /* of the server, for people; copied */
    enum persister_place place;
    uint32_t shards;        /* as engine_shards: checked against the database's own */
    uint8_t cluster_id[16]; /* recorded in the database at first use; another cluster is refused */
    uint64_t connect_backoff_min_ms, connect_backoff_max_ms; /* 100, 5000 */
};

/* Where the history in a database ends. */
struct persister_witness {
    uint64_t sequence;         /* the highest watermark */
    struct event_stamp newest; /* of the outbox; zero if that is empty */
};

struct command_ack;
struct persister_callbacks {
    /* The events from this sequence on are wanted (after lead, reconnect, or when room was made).
     * It may be above what the engine has applied so far: then they are offered when they are
     * there. It may be below what PostgreSQL has: those are compared, not written. */
    void (*want)(void *ctx, uint64_t sequence);
    /* Committed in PostgreSQL: the shards that lie there and their new watermarks, at most
     * PERSIST_ACKS_MAX a call.
     * Said once more before the first want of each connection, should an earlier one have been
     * lost. Lent until return. */
    void (*acked)(void *ctx, const struct command_ack *acks, size_t count);
    /* Writing begins, before the first want: for each shard its watermark there, or SHARD_ELSEWHERE. Lent until
     * return. NULL: nobody wants to know. */
    void (*opened)(void *ctx, const uint64_t *watermarks);
    /* Whether this is the cluster's own history. Each connection asks before it takes the fence, so that a copy of a cluster
     * cannot lock the original out. NULL: it is. */
    bool (*is_own)(void *ctx, const struct persister_witness *witness);
};

struct persister;

/* Returns 0 or -1 (thread or memory). Does not connect yet. */
int persister_create(const struct persister_config *config,
                     const struct persister_callbacks *callbacks, void *ctx, struct persister **p);

/* This node leads from now on in this term. floors: for each shard, the sequence before which PostgreSQL must have all
 * of its events, for nobody else has them; lent until return. The engine keeps events that were acknowledged, so the
 * caller checks, when writing begins, whether some are to be written again. */
void persister_lead(struct persister *p, uint64_t term, const uint64_t *floors);
/* No leader of this cluster has offered a later event than this one to any server. A database that has one is refused when
 * writing begins: it holds another history under the same cluster id. */
void persister_set_ceiling(struct persister *p, uint64_t sequence);
/* It does not any more: pending work is dropped (its transaction may still commit: harmless). */
void persister_follow(struct persister *p);
/* The database lacks events that it had acknowledged, so it may have lost sinks, too. The persister records this there
 * before it writes the events that are offered next, and its status has sinks_suspect until an operator clears it. */
void persister_note_loss(struct persister *p);

/* Hands over events in sequence order, the first exactly the wanted one, or the one after the last
 * that was taken (anything else is a bug, and aborts). It may be a later one when those before it are
 * persisted, here or on another server, and gone. Copies those whose shards lie there.
 * Returns how many were taken: fewer than count when the queue is full (want is called again when
 * there is room), 0 when not leading or not ready. */
size_t persister_offer(struct persister *p, const struct event_view *events, size_t count);
/* What was offered so far is written without waiting for more events (persister_pace.h). */
void persister_hurry(struct persister *p);

/* A shard that the server gave up for another one, and whose rows it still keeps: its move is not finished. */
struct persister_leaving {
    uint32_t shard;
    char target[PERSISTER_NAME_SIZE]; /* the name of that server */
    bool is_moving;                   /* somebody is moving shards just now */
};

struct persister_status {
    bool leading, connected, fenced;
    bool ahead;                  /* the database has events that this cluster lacks */
    char error[256];             /* the last one, "" after a success */
    uint64_t next_sequence;      /* wanted next */
    uint64_t persisted_sequence; /* all up to here are committed */
    uint64_t events_total, transactions_total, errors_total, queue_events;
    char url[256]; /* without password */
    char name[PERSISTER_NAME_SIZE];
    uint32_t shards; /* that lie there, as last seen while leading */
    struct persister_leaving leaving[PERSISTER_LEAVING_MAX]; /* with several servers; likewise */
    uint32_t leaving_count;
    bool sinks_suspect; /* see persister_note_loss; as last seen while leading */
    uint64_t schema;    /* the last migration, as of the last connection; 0: none, or not known */
};
void persister_get_status(const struct persister *p, struct persister_status *out);
/* holdfast_persist_* families; with several persisters, each sample names the server. */
void persister_write_metrics(struct persister *const *persisters, size_t count, struct text *t);

/* Stops the thread and frees; done is called on the loop when nothing is left. */
void persister_destroy(struct persister *p, void (*done)(void *ctx), void *ctx);

#endif
