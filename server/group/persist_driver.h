/* persist_driver: between the engine's event queue and the persister.
 *
 * What it owns: which events to hand over next, and the acknowledgements on their way into the log.
 * What it refuses: to hold anything back from the engine; to trim by itself (COMMAND_PERSIST_ACK
 * does).
 *
 * Happy path: each PostgreSQL server's persister wants events from a sequence → they are offered as
 * they appear, some each iteration → acked → the highest watermark of each shard is kept and
 * proposed, until the engine shows it.
 *
 * Failure modes: two servers have the same shard, because one was restored from a backup of before a
 * move: neither gets events, and the status says so. Leadership lost: an acknowledgement may be lost; the next leader's persister finds
 * the watermark in the database and reports it again. A server lacks what it had acknowledged: persist_loss.h. */
#ifndef SERVER_PERSIST_DRIVER_H
#define SERVER_PERSIST_DRIVER_H

#include "server/group/persist_loss.h"
#include "storage/postgres/connection/servers.h"
#include "storage/postgres/writer/persister.h"

struct engine;

#define PERSIST_OFFER_MAX    256 /* events handed over in one iteration */
#define PERSIST_ACK_RETRY_MS 1000
#define PERSIST_SETTLE_MS    3000 /* for so long a shard that moves may seem to lie nowhere */

/* What the servers have shown in this leadership. A later value outweighs an earlier one. */
enum persist_history {
    PERSIST_HISTORY_SAME,    /* this cluster's own history, or it has no database */
    PERSIST_HISTORY_UNKNOWN, /* a server has answered, but could not be compared */
    PERSIST_HISTORY_PENDING, /* a server has not answered yet */
    PERSIST_HISTORY_OTHER,   /* events or a later leader that this node does not know of */
};

struct persist_driver;
/* servers: lent for the driver's life. None: there is no persister; the other functions do nothing
 * then. */
int persist_driver_create(uv_loop_t *loop, const struct postgres_servers *servers,
                          const uint8_t cluster_id[16], persist_propose_cb propose, void *ctx,
                          struct persist_driver **d);
bool persist_driver_configured(const struct persist_driver *d);
/* The persister needs the number of shards: called when the engine is initialized; idempotent. */
int persist_driver_start(struct persist_driver *d, uint32_t shards);
void persist_driver_lead(struct persist_driver *d, uint64_t term);
void persist_driver_follow(struct persist_driver *d);
/* Each iteration of the loop, with the engine as it is now. It is borrowed for as long as this node leads. */
void persist_driver_step(struct persist_driver *d, struct engine *e, uint64_t now_ms);
enum persist_history persist_driver_history(const struct persist_driver *d, const struct engine *e);
/* Whether this leader has found its own history on that server. */
bool persist_driver_has_compared(const struct persist_driver *d, size_t server);
/* Events that the servers had lost, and that were written again since this node runs; 0 when the last loss is a day ago. */
uint64_t persist_driver_rewritten_lately(const struct persist_driver *d);
/* Whether this node leads, and a server has lost data since an operator last checked the sinks. */
bool persist_driver_sinks_suspect(const struct persist_driver *d);
/* Of one server, from 0 on: false when there is none, or before the start. */
bool persist_driver_get_status(const struct persist_driver *d, size_t server,
                               struct persister_status *status);
/* Whether the persister reports an outage of the first server. d may be NULL. */
bool persist_driver_is_away(const struct persist_driver *d);
/* Whether the persister has not yet found the first server migrated. d may be NULL. */
bool persist_driver_awaits_schema(const struct persist_driver *d);
/* Appends a line for people about each shard that lies on none of the servers, with the command that mends it;
 * what it does not know by name is one line together. Nothing while a move goes on as it should. Returns how many
 * such shards there are. */
uint32_t persist_driver_write_missing(const struct persist_driver *d, struct text *lines);
void persist_driver_write_metrics(const struct persist_driver *d, struct text *t);
void persist_driver_destroy(struct persist_driver *d, void (*done)(void *ctx), void *ctx);

#endif
