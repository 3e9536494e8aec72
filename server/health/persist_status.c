/* What this node says of PostgreSQL: PersistStatus. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "server/clock/clock.h"
#include "server/clock/clock_watch.h"
#include "server/group/copies/audit_copy.h"
#include "server/group/copies/draw_copy.h"
#include "server/health/status.h"
#include "server/node_internal.h"

uint64_t persist_lag_ms(const struct node *n)
{
    const struct engine *e = n->group->engine;
    struct event_view oldest;
    if (!persist_driver_configured(n->group->persist) ||
        engine_read_events(e, engine_events_first(e), &oldest, 1) == 0) {
        return 0;
    }
    int64_t now_ms = cluster_clock_estimate_ms(clock_watch_clock(n->clock), clock_monotonic_ns());
    return now_ms > oldest.time_ms ? (uint64_t)(now_ms - oldest.time_ms) : 0;
}

static Holdfast__PersistServer *put_persist_server(const struct persister_status *status,
                                                   struct arena *arena)
{
    Holdfast__PersistServer *s = arena_alloc(arena, sizeof *s);
    holdfast__persist_server__init(s);
    s->name = arena_text(arena, str_from(status->name));
    s->postgres_url = arena_text(arena, str_from(status->url));
    s->connected = status->connected;
    s->error = arena_text(arena, str_from(status->error));
    s->shards = status->shards;
    s->sequence = status->persisted_sequence;
    return s;
}

/* The server that a status of all of them is about: the first that is away, else the first with an error, else the
 * first. */
static const Holdfast__PersistServer *find_worst(const Holdfast__PersistStatusResult *m)
{
    const Holdfast__PersistServer *worst = m->servers[0];
    for (size_t i = 1; i < m->n_servers; i++) {
        const Holdfast__PersistServer *s = m->servers[i];
        if (worst->connected &&
            (!s->connected || (worst->error[0] == '\0' && s->error[0] != '\0'))) {
            worst = s;
        }
    }
    return worst;
}

/* Fills m->servers, and what the status says of all of them. */
static void put_persist_servers(const struct group *g, Holdfast__PersistStatusResult *m,
                                struct arena *arena)
{
    struct persister_status status;
    m->servers = arena_alloc(arena, SERVERS_MAX * sizeof(void *));
    for (size_t i = 0; persist_driver_get_status(g->persist, i, &status); i++) {
        m->servers[m->n_servers++] = put_persist_server(&status, arena);
        m->events_persisted_total += status.events_total;
    }
    if (m->n_servers == 0) {
        return;
    }
    const Holdfast__PersistServer *worst = find_worst(m);
    m->connected = worst->connected;
    m->postgres_url = worst->postgres_url;
    m->error = worst->error;
    if (m->n_servers > 1 && worst->error[0] != '\0') {
        char error[sizeof status.error + sizeof status.name + 16];
        snprintf(error, sizeof error, "server '%s': %s", worst->name, worst->error);
        m->error = arena_text(arena, str_from(error));
    }
}

/* A line each about shards that lie on no server, and one about a stuck copy of the audit log. */
static void put_attention(const struct group *g, Holdfast__PersistStatusResult *m,
                          struct arena *arena)
{
    struct text lines = TEXT_INIT;
    uint32_t shards = persist_driver_write_missing(g->persist, &lines);
    bool stuck = audit_copy_write_stuck(g->audit_copy, uv_now(g->loop), &lines);
    stuck |= draw_copy_write_stuck(g->draw_copy, uv_now(g->loop), &lines);
    m->attention = arena_alloc(arena, (shards + 3) * sizeof(char *));
    if (shards > 0 || stuck) {
        char *rest = arena_text(arena, str_from(text_cstring(&lines))), *line;
        while ((line = strsep(&rest, "\n")) != NULL && line[0] != '\0') {
            m->attention[m->n_attention++] = line;
        }
    }
    text_close(&lines);
}

void persist_status_fill(struct node *n, Holdfast__PersistStatusResult *m, struct arena *arena)
{
    const struct group *g = n->group;
    uint32_t shards = engine_shards(g->engine);
    m->configured = persist_driver_configured(g->persist);
    put_persist_servers(g, m, arena);
    put_attention(g, m, arena);
    m->events_first = engine_events_first(g->engine);
    m->events_oldest = engine_events_oldest(g->engine);
    m->events_next = engine_events_next(g->engine);
    m->lag_ms = persist_lag_ms(n);
    m->events_rewritten = persist_driver_rewritten_lately(g->persist);
    m->sinks_suspect = persist_driver_sinks_suspect(g->persist);
    m->n_shards = shards;
    m->shards = arena_alloc(arena, (shards + 1) * sizeof(void *));
    for (uint32_t i = 0; i < shards; i++) {
        Holdfast__ShardStatus *s = arena_alloc(arena, sizeof *s);
        holdfast__shard_status__init(s);
        s->shard = i;
        s->sequence = engine_events_acked(g->engine, i);
        m->shards[i] = s;
    }
}
