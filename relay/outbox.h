/* outbox: all that the relay asks of PostgreSQL (storage/postgres/schema/functions/sinks.sql), over one
 * connection.
 *
 * Every call blocks, for OUTBOX_TIMEOUT_MS at most, and returns a negative int when PostgreSQL
 * could not do it: outbox_error says why, and the caller closes the connection and begins again.
 * One thread. */
#ifndef RELAY_OUTBOX_H
#define RELAY_OUTBOX_H

#include <jansson.h>
#include <libpq-fe.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/webhook.h"
#include "proto/limits.h"
#include "relay/event.h"

#define OUTBOX_TIMEOUT_MS       20000
#define OUTBOX_ERROR_SIZE       256
#define OUTBOX_APPLICATION_NAME "holdfast-relay"

struct outbox {
    PGconn *conn;
    uint64_t asked_ms; /* when PostgreSQL last heard of us */
    char error[OUTBOX_ERROR_SIZE];
};

/* url: connection string; what it says wins over the time limits set here. Fails if the database is not migrated. */
int outbox_open(struct outbox *o, const char *url);
void outbox_close(struct outbox *o);
const char *outbox_error(const struct outbox *o);

/* ---- one sink ---- */

/* Whether this connection is now the one that serves the sink: 1, or 0 while another does. Held
 * until the connection ends. */
int outbox_lock(struct outbox *o, const char *sink);

/* To be called at least every few seconds between other calls: PostgreSQL ends a session that says nothing
 * for 20 s, so that another relay can serve the sinks of one that hangs. */
int outbox_stay(struct outbox *o);

#define OUTBOX_NO_CURSOR INT64_MIN

struct outbox_shard {
    int64_t watermark; /* up to here the outbox is complete */
    int64_t
        delivered; /* the sink's cursor; OUTBOX_NO_CURSOR: the shard is new, or the sink is gone */
};

/* How far each shard and the sink are. shards: SHARDS_MAX of them, all zero where there is none. */
int outbox_look(struct outbox *o, const char *sink, struct outbox_shard *shards);

/* The same, at the start: makes the cursors that the sink lacks, at the beginning, and proves that
 * they can be written. */
int outbox_begin(struct outbox *o, const char *sink, struct outbox_shard *shards);

#define OUTBOX_RANGE_MAX 100000 /* events that are looked through at once */

struct outbox_range {
    int64_t after, last;
};

/* Takes the event, one allocation, to be freed. blocked: an earlier event of its aggregate stands
 * in `undelivered`. */
typedef void (*outbox_event_cb)(void *ctx, struct event *e, bool blocked);

/* The events that the sink wants, of shard i those in ranges[i], all in the order of their
 * sequences, up to limit. *covered: nothing more of that is wanted up to this sequence. */
int outbox_read(struct outbox *o, const char *sink, const struct outbox_range *ranges,
                uint32_t count, uint32_t limit, int64_t *covered, outbox_event_cb cb, void *ctx);
/* The first event of each aggregate in `undelivered`, if its time has come, up to limit. One that
 * was deleted from the outbox has an empty id. */
int outbox_read_due(struct outbox *o, const char *sink, uint32_t limit, outbox_event_cb cb,
                    void *ctx);
/* Rows in `undelivered`. Fails, too, when the server can no longer be written. */
int outbox_count_undelivered(struct outbox *o, const char *sink, uint64_t *count);

/* What came of events, written in one transaction: rows, NULL for none. All zero at first. */
struct outbox_notes {
    json_t *moves, *refusals, *deliveries;
};

enum outbox_state { OUTBOX_RETRY, OUTBOX_WAITING, OUTBOX_DEAD };

void outbox_notes_clear(struct outbox_notes *n);
void outbox_notes_move(struct outbox_notes *n, uint32_t shard, int64_t from, int64_t to);
/* e->attempts: with the last one. pause_ms: until the next attempt of OUTBOX_RETRY. error: NULL for
 * none. A retried event that somebody skipped meanwhile stays skipped. */
void outbox_notes_refuse(struct outbox_notes *n, const struct event *e, enum outbox_state state,
                         uint64_t pause_ms, const char *error);
/* A retried event was delivered. */
void outbox_notes_deliver(struct outbox_notes *n, const struct event *e);

/* Empties the notes. Returns 1, or 0 when a cursor is not where it was moved from (somebody
 * replays) or the sink is gone: then nothing was written. */
int outbox_write(struct outbox *o, const char *sink, struct outbox_notes *n);

int outbox_disable(struct outbox *o, const char *sink, const char *reason);

/* Why the sink takes nothing, for the dashboard; NULL: it takes events. */
int outbox_note_trouble(struct outbox *o, const char *sink, const char *error);

/* ---- all sinks ---- */

#define SINK_NAME_SIZE 64
#define SINK_URL_SIZE  2048

struct outbox_sink {
    char name[SINK_NAME_SIZE];
    char url[SINK_URL_SIZE];
    char secrets[512]; /* that are valid now, one a line */
    char version[33];  /* changes whenever the row does, and when a secret ends */
    bool enabled;
};

/* Returns how many there are, at most max of them in sinks, by name. Fails, too, when the server can
 * no longer be written. */
int outbox_list_sinks(struct outbox *o, struct outbox_sink *sinks, size_t max);

struct outbox_figures {
    uint64_t pending; /* events behind the cursor, about: see docs/reference/metrics.md */
    double oldest_s;  /* age of the oldest of them */
    uint64_t undelivered[OUTBOX_DEAD + 1];
};

int outbox_measure(struct outbox *o, const char *sink, struct outbox_figures *f);

#endif
