/* See persister_pace.h.
 *
 * The delay is limited because webhooks and the audit wait for the window, and a restore cannot
 * learn its events from PostgreSQL. The events are limited because lists by status merge at most
 * 4,096 unwritten changes. Gathering also ends before it could cause BACKLOG_FULL. */
#include "storage/postgres/writer/persister_pace.h"

void pace_init(struct pace *p, uint32_t shards, uint32_t held)
{
    *p = (struct pace){
        .min_ms = shards / 8 > PACE_MIN_MS ? shards / 8 : PACE_MIN_MS,
        .enough = (size_t)PACE_EVENTS_MAX * (held > 0 ? held : 1) / shards,
    };
}

void pace_note_window(struct pace *p, size_t events, uint64_t now_ms)
{
    uint64_t delay_ms = (uint64_t)events * PACE_EVENT_MS;
    delay_ms = delay_ms < PACE_MAX_MS ? delay_ms : PACE_MAX_MS;
    p->earliest_ms = now_ms + p->min_ms;
    p->due_ms = now_ms + (delay_ms > p->min_ms ? delay_ms : p->min_ms);
}

uint64_t pace_due_ms(const struct pace *p, size_t waiting, bool hurry)
{
    return hurry || waiting >= p->enough ? p->earliest_ms : p->due_ms;
}
