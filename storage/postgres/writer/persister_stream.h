/* persister_stream: one uninterrupted time of writing (persister_worker.h): connections, fence,
 * windows.
 *
 *     IDLE --begin--> STARTING --fence taken, watermarks read, all lanes connected--> OPEN
 *       ^                 |                                                            |
 *       +---- reset ------+---------------- FAILED <--- anything at all ---------------+
 *
 * STARTING is a sequence of steps on the first lane (persister_start.c); OPEN runs windows
 * (persister_stream.c). Only the persister's thread. */
#ifndef STORAGE_PERSISTER_STREAM_H
#define STORAGE_PERSISTER_STREAM_H

#include "proto/node/arena.h"
#include "proto/schema_version.h"
#include "storage/postgres/connection/persister_lane.h"
#include "storage/postgres/writer/persister_worker.h"

enum stream_state { STREAM_IDLE, STREAM_STARTING, STREAM_OPEN, STREAM_FAILED };

enum start_step {
    START_CONNECT,    /* the first lane */
    START_SESSION,    /* timeouts and the like */
    START_SCHEMA,     /* its version; an older one is only read, up to the verdict */
    START_CLUSTER,    /* is it this cluster's database; claim it when it is nobody's */
    START_WITNESS,    /* where its history ends */
    START_VERDICT,    /* waits for stream_take_verdict */
    START_COUNT,      /* how many shards it has */
    START_CREATE,     /* shards, a few at a time */
    START_FENCE,      /* from here on older leaders are refused */
    START_EVICT,      /* one of them held it up: end its connections */
    START_WATERMARKS, /* where to begin */
    START_OTHERS,     /* the other lanes connect */
};

/* The transaction of a lane. BEGIN and COPY are one request when there is nothing in between. */
enum run_step {
    RUN_NONE,
    RUN_BEGIN,
    RUN_CHANGES,
    RUN_ELIGIBILITIES,
    RUN_COPY,
    RUN_LOOK,
    RUN_SINKS,
    RUN_MARK_SINKS
};

struct lane_run {
    struct lane lane;
    bool session;                    /* the session's settings are made */
    uint32_t first_shard, end_shard; /* those of other servers among them have no events */
    enum run_step step;
    uint64_t window; /* number of the next window to write */
    uint64_t started_ns;
    /* of each window */
    struct text begin[PERSISTER_WINDOWS]; /* BEGIN and the watermarks; empty: nothing to write */
    struct persister_rows rows[PERSISTER_WINDOWS];
};

struct window {
    uint64_t last_sequence, last_index; /* of the last event that it covers */
    size_t events;                      /* of shards that lie here */
    bool whole;     /* moves the watermarks of all shards, not only of those with events in it */
    size_t written; /* of those: the others were there before the stream */
    size_t rows[COPY_COUNT];
    uint32_t lanes_left; /* that have not committed it */
};

/* How the error begins when the database has events that this cluster does not know. */
#define PERSISTER_AHEAD "the database is ahead of this cluster"

struct stream {
    /* for good */
    const char *url;
    uint32_t shards, lanes;
    enum persister_place place;
    uint8_t cluster_id[16];
    /* of this stream */
    enum stream_state state;
    enum start_step step;
    uint64_t schema; /* the last migration that the database has */
    uint64_t term;
    const uint64_t
        *floors;      /* for each shard, all before was acknowledged: watermarks must have it */
    uint32_t created; /* shards looked after by START_CREATE */
    struct persister_witness witness; /* from START_VERDICT on */
    uint32_t evictions;
    bool fenced;     /* FAILED because a later leader is there: not to be tried again */
    bool unmigrated; /* FAILED because the schema is older than SCHEMA_SERVED */
    bool ahead;      /* FAILED because the database has events that are not this cluster's */
    bool moved;      /* FAILED because other shards lie here than at the start: begin again */
    bool look;       /* for that, as soon as the first lane has time */
    bool looked;     /* it has: leaving is new */
    char error[256]; /* why FAILED */
    struct lane_run runs[PERSISTER_LANES];
    struct persister_leaving leaving[PERSISTER_LEAVING_MAX];
    uint32_t leaving_count;
    uint64_t *watermarks; /* of each shard, as the last window leaves it; or SHARD_ELSEWHERE */
    uint64_t *indexes;    /* of each shard at the start: log index of the last event that it has */
    struct window windows[PERSISTER_WINDOWS]; /* number modulo PERSISTER_WINDOWS */
    uint64_t built, persisted;                /* numbers: built, persisted by all lanes */
    /* up to this sequence PostgreSQL could not store a text: it lacks a character */
    uint64_t escape_until;
    /* up to this sequence an order that changes may have no row */
    uint64_t missing_until;
    /* holdfast.cluster.sinks_suspect_since. These outlast a stream. */
    bool mark_sinks;    /* it is to be set, as soon as the first lane has time */
    bool check_sinks;   /* it is to be read */
    bool sinks_suspect; /* it was set when it was last read */
    /* counted for good */
    uint64_t transactions;
    struct histogram *duration; /* of transactions, ns */
    struct text sql;
    struct arena escaped; /* events as a database that lacks characters gets them */
    const struct persister_event **sorted; /* scratch */
    uint32_t *offsets;
};

void stream_init(struct stream *s, const struct persister_config *config);
void stream_close(struct stream *s);

/* IDLE → STARTING. */
void stream_begin(struct stream *s, uint64_t term, const uint64_t *floors, uint64_t now_ms);
/* Any state → IDLE, at once. Transactions under way may still commit. */
void stream_reset(struct stream *s);

/* ready: bit i says that lane i's socket was reported by poll. */
enum stream_state stream_tick(struct stream *s, uint32_t ready, uint64_t now_ms);
/* When to tick even if nothing happens; UINT64_MAX: never. */
uint64_t stream_deadline_ms(const struct stream *s);

/* START_VERDICT: continues if s->witness belongs to this cluster's history, and the database is migrated.
 * Otherwise it fails. */
void stream_take_verdict(struct stream *s, bool is_own, uint64_t now_ms);
/* Fails because the database has this event, which the cluster lacks. */
void stream_fail_ahead(struct stream *s, uint64_t sequence);

/* OPEN: the sequence after which events are to be written; UINT64_MAX: no shard lies here. */
uint64_t stream_persisted(const struct stream *s);
/* OPEN: the sequence to begin with; 0: no shard lies here. Events that PostgreSQL has already are wanted
 * again while the engine may still have them: stream_build compares them with what is there. */
uint64_t stream_first_wanted(const struct stream *s);
bool stream_holds(const struct stream *s, uint32_t shard);
/* OPEN: looks, when the first lane has time, whether the same shards lie here as at the start. */
void stream_look(struct stream *s);
/* True once after each such look: s->leaving has the shards whose move is not finished. */
bool stream_take_looked(struct stream *s);
bool stream_has_room(const struct stream *s); /* for a window */
bool stream_is_idle(const struct stream *s);  /* all windows are persisted */
/* Gives the lanes a window: its first four fields say what it covers, events are those to write,
 * in order. Borrows until return. Fails when PostgreSQL has other events under their numbers. */
void stream_build(struct stream *s, const struct persister_event *const *events,
                  const struct window *window, uint64_t now_ms);
/* The next window that became persisted since the last call: true, and *out. */
bool stream_take_persisted(struct stream *s, struct window *out);

/* ---- between persister_start.c and persister_stream.c ---- */

void stream_fail(struct stream *s, const char *error);
/* Fails by what the lane says. */
void stream_fail_lane(struct stream *s, const struct lane *lane);
/* One tick of STARTING. */
void stream_start_tick(struct stream *s, uint64_t now_ms);

#endif
