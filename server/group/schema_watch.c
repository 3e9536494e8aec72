/* See schema_watch.h. */
#include "server/group/schema_watch.h"

#include "engine/state/status.h"
#include "server/group/group.h"
#include "server/group/persist_driver.h"

#define TIMEOUT_MS       5000
#define RETRY_MS         1000
#define MIGRATED_WAIT_MS 600000

static bool seems_too_old(const struct group *g)
{
    struct persister_status status;
    for (size_t i = 0; persist_driver_get_status(g->persist, i, &status); i++) {
        if (status.schema != 0 &&
            status.schema < schema_needed((uint32_t)engine_format(g->engine))) {
            return true;
        }
    }
    return false;
}

void schema_watch_tick(struct schema_watch *w, const struct group *g, uint64_t now_ms)
{
    struct schema_seen seen;
    if (g->role != REPLICA_LEADER || !g->ready || !seems_too_old(g)) {
        schema_watch_reset(w);
    } else if (w->look == NULL && now_ms >= w->next_ms) {
        w->look = schema_look_open(g->config.postgres, (uint32_t)engine_format(g->engine), now_ms,
                                   TIMEOUT_MS);
    } else if (w->look != NULL && schema_look_tick(w->look, now_ms, &seen)) {
        w->look = NULL;
        w->seen = seen.away ? w->seen : seen; /* the persister reports an outage */
        w->next_ms = now_ms + (seen.why[0] != '\0' ? RETRY_MS : MIGRATED_WAIT_MS);
    }
}

void schema_watch_reset(struct schema_watch *w)
{
    schema_look_close(w->look);
    *w = (struct schema_watch){.look = NULL};
}
