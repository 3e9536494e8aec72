/* See postgres_reach.h. */
#include "server/health/postgres_reach.h"

#include <string.h>

#include "base/log.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "server/group/group.h"

#define STALL_MS         2000 /* a persister without progress for this long has stalled */
#define INTERVAL_MS      1000 /* between the starts of two probes */
#define INTERVAL_IDLE_MS 5000 /* the same while no decision waits for them */
#define REQUEST_MS       6000 /* longer than a round of peer_survey */
#define EVIDENCE_MS      3000 /* how long a difference between two nodes must last */
/* A successful probe counts for this long after its start. It may have waited for a dead first host in the URL. */
#define RECENT_MS 12000

static uint32_t find_stalled(struct postgres_reach *r, const struct group *g, uint64_t now_ms)
{
    uint32_t stalled = 0;
    struct persister_status status;
    if (g->role != REPLICA_LEADER || !g->ready) {
        memset(r->progress, 0, sizeof r->progress);
        r->followed_ms = now_ms;
        return 0;
    }
    for (size_t i = 0; persist_driver_get_status(g->persist, i, &status); i++) {
        bool is_idle = !status.leading || (status.connected && status.queue_events == 0);
        if (is_idle || r->progress[i].seen_ms == 0 ||
            r->progress[i].sequence != status.persisted_sequence) {
            r->progress[i].sequence = status.persisted_sequence;
            r->progress[i].seen_ms = now_ms;
        } else if (now_ms - r->progress[i].seen_ms >= STALL_MS) {
            stalled |= 1u << i;
        }
    }
    return stalled;
}

static void begin_probe(struct postgres_reach *r, const struct group *g, uint64_t now_ms)
{
    struct write_probe_config config = {.servers = g->config.postgres,
                                        .accepts_unused = engine_events_first(g->engine) <= 1};
    memcpy(config.cluster_id, g->config.cluster_id, sizeof config.cluster_id);
    r->probe = write_probe_open(&config, now_ms);
    r->begun_ms = now_ms;
}

static void update_streak(struct probe_streak *s, bool continues, uint64_t begun_ms,
                          uint64_t now_ms)
{
    if (!continues) {
        s->first_ended_ms = 0;
    } else if (s->first_ended_ms == 0) {
        s->first_ended_ms = now_ms;
    }
    s->last_begun_ms = begun_ms;
}

static void finish_probe(struct postgres_reach *r, uint64_t now_ms)
{
    write_probe_close(r->probe);
    r->probe = NULL;
    r->has_result = true;
    update_streak(&r->cut_off, (r->result.unreachable & r->stalled) != 0, r->begun_ms, now_ms);
    update_streak(&r->writable, r->result.is_writable, r->begun_ms, now_ms);
    if (r->has_resigned && r->result.unreachable == 0) {
        r->has_resigned = false;
        log_info("this node reaches PostgreSQL again");
    }
}

void postgres_reach_tick(struct postgres_reach *r, const struct group *g, uint64_t now_ms)
{
    if (!persist_driver_configured(g->persist)) {
        return;
    }
    r->stalled = find_stalled(r, g, now_ms);
    bool is_urgent = now_ms < r->requested_until_ms || postgres_reach_is_in_doubt(r);
    if (!is_urgent && r->stalled == 0 && !r->has_resigned) {
        postgres_reach_close(r);
    } else if (r->probe != NULL) {
        if (write_probe_tick(r->probe, now_ms, &r->result)) {
            finish_probe(r, now_ms);
        }
    } else if (now_ms - r->begun_ms >= (is_urgent ? INTERVAL_MS : INTERVAL_IDLE_MS) &&
               engine_initialized(g->engine)) {
        begin_probe(r, g, now_ms);
    }
}

void postgres_reach_request(struct postgres_reach *r, uint64_t now_ms)
{
    r->requested_until_ms = now_ms + REQUEST_MS;
}

void postgres_reach_resign(struct postgres_reach *r, uint64_t now_ms)
{
    r->has_resigned = true;
    if (now_ms - r->followed_ms < POSTGRES_REACH_TRIAL_MS) {
        r->suspect_until_ms = now_ms + POSTGRES_REACH_MEMORY_MS;
    }
}

void postgres_reach_close(struct postgres_reach *r)
{
    write_probe_close(r->probe);
    r->probe = NULL;
    r->has_result = false;
    r->cut_off.first_ended_ms = r->writable.first_ended_ms = 0;
}

uint64_t postgres_reach_writable_ms(const struct postgres_reach *r, uint64_t now_ms)
{
    const struct probe_streak *s = &r->writable;
    if (s->first_ended_ms == 0 || s->last_begun_ms < s->first_ended_ms ||
        now_ms - s->last_begun_ms > RECENT_MS || now_ms < r->suspect_until_ms) {
        return 0;
    }
    return s->last_begun_ms - s->first_ended_ms;
}

bool postgres_reach_cannot_write(const struct postgres_reach *r)
{
    return r->stalled != 0 && r->has_result && !r->result.is_writable;
}

bool postgres_reach_is_in_doubt(const struct postgres_reach *r)
{
    return (r->has_result ? r->stalled & r->result.unreachable : r->stalled) != 0;
}

bool postgres_reach_is_cut_off(const struct postgres_reach *r, uint64_t peer_writable_ms,
                               uint64_t now_ms)
{
    const struct probe_streak *s = &r->cut_off;
    return postgres_reach_is_in_doubt(r) && s->first_ended_ms != 0 &&
           now_ms - s->first_ended_ms >= EVIDENCE_MS && peer_writable_ms >= EVIDENCE_MS &&
           peer_writable_ms >= now_ms - s->last_begun_ms;
}
