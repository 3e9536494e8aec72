/* See hold_older.h. */
#include "server/group/holds/hold_older.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"

#define FILLED_IDLE_BATCH_MS 20000 /* a filled batch takes 45 kB of the log and the backup */

/* No shop can have chosen this name. A restore changes the cluster's ID, and thus leaves the lease behind. */
static struct str name_lease(const struct engine *e, char name[static ID_SIZE_MAX])
{
    snprintf(name, ID_SIZE_MAX, "holdfast-hold-%016" PRIx64,
             engine_founding_id(e) ^ load_u64(engine_cluster_id(e)) ^
                 load_u64(engine_cluster_id(e) + 8));
    return str_from(name);
}

bool hold_older_has_stored_rollback(const struct group *g)
{
    char name[ID_SIZE_MAX];
    struct lease_view lease;
    return engine_get_lease(g->engine, name_lease(g->engine, name), &lease);
}

bool hold_older_store_rollback(struct group *g)
{
    /* A lease would end a restore's hold (engine/recovery/hold_older.c), which keeps the cluster from selling anyway. */
    if (engine_hold(g->engine) == HOLD_REASON_RESTORE) {
        return true;
    }
    char name[ID_SIZE_MAX];
    const struct command acquire = {.kind = COMMAND_LEASE_ACQUIRE,
                                    .scope = STR_LITERAL("sys"),
                                    .lease = {.name = name_lease(g->engine, name),
                                              .owner = STR_LITERAL("two-histories"),
                                              .ttl_ms = 1}};
    return group_propose_own(g, &acquire);
}

/* The batch's time ends the hold, so any command that changes nothing will do. */
bool hold_older_end(struct group *g)
{
    const struct command mark = {.kind = COMMAND_DIGEST_MARK, .scope = STR_LITERAL("sys")};
    return group_propose_own(g, &mark);
}

void hold_older_stop_turns(struct group *g, bool stops)
{
    uint8_t filler[SUBMIT_FILLER_SIZE_MAX];
    size_t size = 0;
    if (stops && engine_has_waiting_entries(g->engine)) {
        /* Waiting lines exist since format 2, so asking for that format changes nothing. */
        const struct command c = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {.format = 2}};
        size = command_encode(&c, filler, sizeof filler);
        CHECK(size > 0);
    }
    submit_queue_set_filler(g->queue, filler, size);
}

uint64_t hold_older_idle_ms(const struct group *g)
{
    return engine_has_waiting_entries(g->engine) ? FILLED_IDLE_BATCH_MS : NODE_IDLE_BATCH_MS;
}
