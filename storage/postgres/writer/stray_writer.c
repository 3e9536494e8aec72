/* See stray_writer.h. */
#include "storage/postgres/writer/stray_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "proto/node/cluster_id.h"
#include "storage/postgres/connection/persister_lane.h"
#include "storage/postgres/writer/persister_escape.h"
#include "storage/postgres/writer/persister_json.h"

#define EVENTS_MAX 512 /* in one statement */
#define JSON_OID   114

#define NEWEST_SQL                                                                                 \
    "SELECT content ->> 'sequence', content ->> 'log_index',"                                      \
    " (extract(epoch FROM (content ->> 'created_at')::timestamptz) * 1000)::bigint"                \
    " FROM holdfast.set_aside WHERE kind = 'event' AND content ? 'stray' AND cluster_id = '%s'"    \
    " ORDER BY set_aside_at DESC, (content ->> 'sequence')::bigint DESC LIMIT 1"

/* Nothing is written once another cluster has adopted the database. */
#define PUT_SQL                                                                                    \
    "INSERT INTO holdfast.set_aside (cluster_id, kind, shard, content)"                            \
    " SELECT c.cluster_id, 'event', x.shard, to_jsonb(x) FROM ("                                   \
    "  SELECT true AS stray, e.shard, e.sequence, e.log_index, e.type, e.payload,"                 \
    "   timestamptz 'epoch' + e.time_ms * interval '1 ms' AS created_at"                           \
    "  FROM json_to_recordset($1) AS e (shard integer, sequence bigint, log_index bigint,"         \
    "   time_ms bigint, type text, payload jsonb)) x"                                              \
    " JOIN holdfast.watermark w ON w.shard = x.shard"                                              \
    " JOIN holdfast.cluster c ON c.cluster_id = '%s'"                                              \
    " WHERE NOT EXISTS (SELECT FROM holdfast.outbox o WHERE o.sequence = x.sequence"               \
    "  AND o.shard = x.shard AND o.log_index = x.log_index AND o.created_at = x.created_at)"

struct stray_writer {
    const char *url;
    struct lane lane;
    enum { STEP_CONNECT, STEP_ASKED, STEP_PUT } step;
    uint64_t next;    /* the sequence after the last one that was recorded */
    uint64_t sent;    /* the same, once the statement under way is done */
    bool must_escape; /* the database's encoding lacks a character */
    struct persister_parameters events;
    char error[sizeof((struct lane *)0)->error];
};

struct stray_writer *stray_writer_create(const char *url)
{
    struct stray_writer *w = check_calloc(1, sizeof *w);
    w->url = url;
    w->events = (struct persister_parameters){.count = 1, .parameters = 1, .types = {JSON_OID}};
    return w;
}

void stray_writer_destroy(struct stray_writer *w)
{
    if (w != NULL) {
        lane_close(&w->lane);
        text_close(&w->events.values[0]);
        free(w);
    }
}

const char *stray_writer_error(const struct stray_writer *w)
{
    return w->error;
}

static void append_event(struct text *json, const struct event_view *view, bool must_escape)
{
    _Alignas(8) char block[PERSISTER_EVENT_SIZE_MAX];
    struct arena escaped;
    (void)persister_event_write(view, block);
    const struct persister_event *event = (const void *)block;
    arena_init(&escaped);
    if (must_escape) {
        persister_escape_events(&event, 1, &escaped);
    }
    text_appendf(json,
                 "%s{\"shard\":%u,\"sequence\":%" PRIu64 ",\"log_index\":%" PRIu64
                 ",\"time_ms\":%" PRId64 ",\"type\":\"%s\",\"payload\":",
                 json->len > 1 ? "," : "", view->shard, view->sequence, view->index, view->time_ms,
                 event_kind_name(view->kind));
    persister_write_payload(json, event);
    text_appendf(json, "}");
    arena_close(&escaped);
}

static void send_events(struct stray_writer *w, const struct engine *e, const char *cluster,
                        uint64_t now_ms)
{
    char sql[sizeof PUT_SQL + CLUSTER_ID_TEXT_SIZE];
    struct text *json = &w->events.values[0];
    struct event_view view;
    text_clear(json);
    text_appendf(json, "[");
    w->sent = w->next;
    for (size_t i = 0; i < EVENTS_MAX && engine_read_events(e, w->sent, &view, 1) == 1; i++) {
        if (view.sequence > engine_events_acked(e, view.shard)) {
            append_event(json, &view, w->must_escape);
        }
        w->sent = view.sequence + 1;
    }
    text_appendf(json, "]");
    snprintf(sql, sizeof sql, PUT_SQL, cluster);
    w->step = STEP_PUT;
    lane_query_parameters(&w->lane, sql, &w->events, now_ms);
}

/* The lane has the answer to NEWEST_SQL. That stray can also stem from another rollback. */
static uint64_t find_next(const struct lane *lane, const struct engine *e)
{
    const struct event_stamp newest = {.sequence = strtoull(lane_value(lane, 0, 0), NULL, 10),
                                       .index = strtoull(lane_value(lane, 0, 1), NULL, 10),
                                       .time_ms = strtoll(lane_value(lane, 0, 2), NULL, 10)};
    return engine_compare_event(e, newest) == EVENT_IS_SAME ? newest.sequence + 1 : 0;
}

static bool has_more(struct stray_writer *w, const struct engine *e)
{
    w->next = w->next > engine_events_first(e) ? w->next : engine_events_first(e);
    return w->next < engine_events_next(e);
}

enum stray_progress stray_writer_tick(struct stray_writer *w, const struct engine *e,
                                      uint64_t now_ms)
{
    char cluster[CLUSTER_ID_TEXT_SIZE];
    if (!has_more(w, e)) {
        return STRAYS_RECORDED;
    }
    if (w->lane.state == LANE_CLOSED) {
        w->step = STEP_CONNECT;
        lane_open(&w->lane, w->url, now_ms);
    }
    enum lane_state state = lane_tick(&w->lane, false, now_ms);
    if (state != LANE_IDLE && state != LANE_FAILED) {
        return STRAYS_RUNNING;
    }
    if (state == LANE_IDLE && !w->must_escape &&
        strcmp(w->lane.sqlstate, "22P05") == 0) { /* untranslatable_character */
        w->must_escape = true;
        w->sent = w->next;
    } else if (state == LANE_FAILED || w->lane.sqlstate[0] != '\0') {
        (void)str_copy(w->error, sizeof w->error, str_from(w->lane.error));
        lane_close(&w->lane);
        return STRAYS_FAILED;
    }
    cluster_id_format(engine_cluster_id(e), cluster);
    if (w->step == STEP_CONNECT) {
        char sql[sizeof NEWEST_SQL + CLUSTER_ID_TEXT_SIZE];
        snprintf(sql, sizeof sql, NEWEST_SQL, cluster);
        w->step = STEP_ASKED;
        lane_query(&w->lane, sql, NULL, 0, now_ms);
        return STRAYS_RUNNING;
    }
    w->next = w->step == STEP_ASKED ? find_next(&w->lane, e) : w->sent;
    if (!has_more(w, e)) {
        return STRAYS_RECORDED;
    }
    send_events(w, e, cluster, now_ms);
    return STRAYS_RUNNING;
}
