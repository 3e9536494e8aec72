/* persist_loss: a PostgreSQL server that lacks events which it had acknowledged: it failed over to an asynchronous
 * copy, or was restored.
 *
 * What it owns: what one server has of each shard, as it said last. What it refuses: to let anything be written after a
 * gap.
 *
 * Happy path: writing begins, or an acknowledgement from before arrives late → persist_loss_look finds that the engine
 * believes more than PostgreSQL has → it proposes what PostgreSQL has → the engine takes its events back into the queue
 * (engine/event_queue.c) → the driver offers them like new ones → persist_loss_count says how many there were.
 *
 * Failure mode: the engine has dropped some of them. Then PERSIST_LOSS_GONE, and a person decides. */
#ifndef SERVER_PERSIST_LOSS_H
#define SERVER_PERSIST_LOSS_H

#include "engine/views.h"
#include "storage/postgres/writer/persister.h"

/* Proposes one command of the node itself; false: not now. */
struct command;
typedef bool (*persist_propose_cb)(void *ctx, const struct command *command);

enum persist_loss_state {
    PERSIST_LOSS_NONE, /* the engine believes no more than PostgreSQL has */
    PERSIST_LOSS_BACK, /* it is to learn that PostgreSQL has less */
    PERSIST_LOSS_GONE, /* and lacks what is missing there */
};

struct persist_loss {
    uint64_t there[SHARDS_MAX]; /* the shard's watermark, or SHARD_ELSEWHERE */
    bool asked;                 /* the engine was told, and it may not have applied that yet */
    uint64_t asked_ms;
    uint64_t until;   /* events up to this one are written again; 0: none */
    uint64_t counted; /* so far it has looked for them */
    uint64_t events;  /* were written again since the last loss */
    uint64_t events_total;
    uint64_t lost_ms; /* when it was found that it lacks some */
};

/* Nothing is known of the server. */
void persist_loss_forget(struct persist_loss *l);
/* Writing begins there. */
void persist_loss_open(struct persist_loss *l, const uint64_t *watermarks, uint32_t shards);
/* propose NULL: the engine is not to be told yet. */
enum persist_loss_state persist_loss_look(struct persist_loss *l, const struct engine *e,
                                          uint64_t now_ms, persist_propose_cb propose, void *ctx);
/* These events are about to be written. name: of the server, for the log. */
void persist_loss_count(struct persist_loss *l, const struct event_view *events, size_t count,
                        const char *name);

#endif
