/* See audit_writer.h.
 *
 *     ASK --newest id--> READY <--entries--> BUSY       each of them --trouble--> ASK, on a new connection */
#include "storage/postgres/writer/audit_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "proto/record/audit.h"
#include "storage/postgres/connection/persister_lane.h"
#include "storage/postgres/writer/persister_escape.h"
#include "storage/postgres/writer/persister_json.h"

#define BACKOFF_MIN_MS 500
#define BACKOFF_MAX_MS 15000
#define JSON_OID       114

/* The persister claims a new database within moments, and bulk changes wait only briefly for their entries to be copied. */
#define UNCLAIMED_RETRY_MS 250
#define NO_TABLE_RETRY_MS  5000 /* each attempt is an error in the server's log */

/* For a database whose encoding lacks a character. Names stay searchable unless escaping the reasons is not enough. */
enum escaping { ESCAPE_NOTHING, ESCAPE_REASONS, ESCAPE_ALL };

struct audit_writer {
    const char *url;
    char cluster[33]; /* hex digits */
    struct lane lane;
    enum { STEP_ASK, STEP_ASKED, STEP_READY, STEP_BUSY } step;
    uint64_t newest;                     /* id that is there */
    uint64_t sent;                       /* the same, once the statement under way is done */
    uint64_t not_before_ms;              /* of STEP_ASK */
    uint64_t backoff_ms;                 /* 0: the last statement was done */
    struct persister_parameters entries; /* of the statement under way */
    enum escaping escaping;              /* until a statement succeeds */
    struct arena escaped;
    char error[sizeof((struct lane *)0)->error]; /* of the last attempt; empty: it succeeded */
    struct log_repeat trouble;
};

struct audit_writer *audit_writer_create(const char *url, const uint8_t cluster_id[16])
{
    struct audit_writer *w = check_calloc(1, sizeof *w);
    w->url = url;
    arena_init(&w->escaped);
    for (int i = 0; i < 16; i++) {
        snprintf(w->cluster + 2 * i, 3, "%02x", cluster_id[i]);
    }
    w->entries = (struct persister_parameters){.count = 1, .parameters = 1, .types = {JSON_OID}};
    return w;
}

void audit_writer_rest(struct audit_writer *w)
{
    lane_close(&w->lane);
    w->step = STEP_ASK;
}

void audit_writer_destroy(struct audit_writer *w)
{
    if (w != NULL) {
        audit_writer_rest(w);
        text_close(&w->entries.values[0]);
        arena_close(&w->escaped);
        free(w);
    }
}

/* ---- trouble ---- */

/* A connection may end while nobody uses it: the first time nobody needs to know. */
static void try_again(struct audit_writer *w, uint64_t now_ms)
{
    const struct lane *lane = &w->lane;
    if (lane->sqlstate[0] != '\0') {
        log_repeated(&w->trouble, LOG_LEVEL_WARN,
                     "PostgreSQL refuses the audit log: %s. If a privilege is missing, holdfastctl "
                     "migrate up grants it. Meanwhile, the nodes keep the newest entries",
                     lane->error);
    } else if (w->backoff_ms > 0) {
        log_repeated(&w->trouble, LOG_LEVEL_WARN,
                     "cannot copy the audit log to PostgreSQL: %s. Meanwhile, the nodes keep the "
                     "newest entries",
                     lane->error);
    }
    (void)str_copy(w->error, sizeof w->error, str_from(lane->error));
    w->backoff_ms = w->backoff_ms == 0 ? BACKOFF_MIN_MS : 2 * w->backoff_ms;
    w->backoff_ms = w->backoff_ms < BACKOFF_MAX_MS ? w->backoff_ms : BACKOFF_MAX_MS;
    w->not_before_ms = now_ms + w->backoff_ms;
    audit_writer_rest(w);
}

/* The database lacks the table, or belongs to nobody yet, or to another cluster. The connection is closed, because
 * `persist adopt` would take a lasting one for that of the old cluster. */
static void look_again(struct audit_writer *w, uint64_t at_ms)
{
    (void)str_copy(
        w->error, sizeof w->error,
        STR_LITERAL(
            "the database lacks the table holdfast.audit_log, or does not belong to this cluster"));
    audit_writer_rest(w);
    w->not_before_ms = at_ms;
}

static bool lacks_table(const struct lane *lane)
{
    return strcmp(lane->sqlstate, "42P01") == 0; /* undefined_table, also without the schema */
}

static bool lacks_character(const struct lane *lane)
{
    return strcmp(lane->sqlstate, "22P05") == 0; /* untranslatable_character */
}

const char *audit_writer_error(const struct audit_writer *w)
{
    return w->error;
}

/* ---- questions and answers ---- */

static void ask(struct audit_writer *w, uint64_t now_ms)
{
    char sql[200];
    snprintf(sql, sizeof sql,
             "SELECT (SELECT coalesce(max(id), 0) FROM holdfast.audit_log) FROM holdfast.cluster"
             " WHERE cluster_id = '%s'",
             w->cluster);
    w->step = STEP_ASKED;
    lane_query(&w->lane, sql, NULL, 0, now_ms);
}

/* The lane is idle: what came of the statement? */
static void take_answer(struct audit_writer *w, uint64_t now_ms)
{
    if (lacks_table(&w->lane)) {
        look_again(w, now_ms + NO_TABLE_RETRY_MS);
    } else if (lacks_character(&w->lane) && w->step == STEP_BUSY && w->escaping != ESCAPE_ALL) {
        w->escaping = w->escaping == ESCAPE_NOTHING ? ESCAPE_REASONS : ESCAPE_ALL;
        w->step = STEP_READY; /* the caller puts the same entries again */
    } else if (w->lane.sqlstate[0] != '\0') {
        try_again(w, now_ms);
    } else if (lane_rows(&w->lane) == 0) {
        look_again(w, now_ms + UNCLAIMED_RETRY_MS);
    } else {
        w->newest =
            w->step == STEP_ASKED ? strtoull(lane_value(&w->lane, 0, 0), NULL, 10) : w->sent;
        if (w->step == STEP_BUSY) {
            w->backoff_ms = 0;
            w->escaping = ESCAPE_NOTHING;
            w->error[0] = '\0';
        }
        w->step = STEP_READY;
    }
}

bool audit_writer_tick(struct audit_writer *w, uint64_t now_ms, uint64_t *newest)
{
    bool waits = w->step == STEP_ASK && now_ms < w->not_before_ms;
    if (w->lane.state == LANE_CLOSED && !waits) {
        lane_open(&w->lane, w->url, now_ms);
    }
    if (w->lane.state == LANE_CLOSED) {
        return false;
    }
    enum lane_state state = lane_tick(&w->lane, false, now_ms);
    if (state == LANE_FAILED) {
        try_again(w, now_ms);
    } else if (state == LANE_IDLE && (w->step == STEP_ASKED || w->step == STEP_BUSY)) {
        take_answer(w, now_ms);
    } else if (state == LANE_IDLE && w->step == STEP_ASK && !waits) {
        ask(w, now_ms);
    }
    *newest = w->newest;
    return w->step == STEP_READY;
}

/* ---- entries ---- */

/* escaped: memory for the escaped text; NULL: it is written as it is. */
static void put_text(struct text *t, const char *name, struct str s, struct arena *escaped)
{
    if (s.len > 0) {
        text_appendf(t, ",\"%s\":", name);
        persister_append_text(t, escaped != NULL ? persister_escape_text(s, escaped) : s);
    }
}

static void put_entry(struct audit_writer *w, struct text *t, const struct audit_view *v)
{
    struct arena *names = w->escaping == ESCAPE_ALL ? &w->escaped : NULL;
    struct arena *reasons = w->escaping != ESCAPE_NOTHING ? &w->escaped : NULL;
    text_appendf(t,
                 "{\"id\":%" PRIu64 ",\"number\":%" PRIu64 ",\"time_ms\":%" PRId64
                 ",\"action\":\"%s\",\"outcome\":\"%s\"",
                 v->id, v->number, v->time_ms, audit_action_name(v->action),
                 audit_outcome_name(v->outcome));
    put_text(t, "credential", v->texts.credential, names);
    put_text(t, "person", v->texts.person, names);
    put_text(t, "address", v->texts.from, names);
    put_text(t, "about", v->texts.about, names);
    put_text(t, "user_id", v->texts.user, names);
    put_text(t, "reason", v->texts.reason, reasons);
    if (v->order != 0) {
        text_appendf(t, ",\"order_id\":%" PRIu64, v->order);
    }
    if (v->amount != 0) {
        text_appendf(t, ",\"amount\":%" PRId64, v->amount);
    }
    put_text(t, "currency", str_from(v->currency), NULL);
    text_appendf(t, "}");
}

/* One row comes back if the database is this cluster's, else none, and nothing is written. */
#define PUT_SQL                                                                                    \
    "WITH home AS (SELECT 1 FROM holdfast.cluster WHERE cluster_id = '%s'), put AS ("              \
    "INSERT INTO holdfast.audit_log (id, number, happened_at, action, outcome, credential,"        \
    " person, address, about, order_id, user_id, amount, currency, reason)"                        \
    " SELECT x.id, x.number, to_timestamp(x.time_ms / 1000.0), x.action, x.outcome, x.credential," \
    " x.person, coalesce(x.address, ''), x.about, x.order_id, x.user_id, x.amount, x.currency, "   \
    "x.reason"                                                                                     \
    " FROM home, json_to_recordset($1) AS x (id bigint, number bigint, time_ms bigint,"            \
    " action text, outcome text, credential text, person text, address text, about text,"          \
    " order_id bigint, user_id text, amount bigint, currency text, reason text)"                   \
    " ON CONFLICT DO NOTHING) SELECT * FROM home"

void audit_writer_put(struct audit_writer *w, const struct audit_view *entries, size_t count,
                      uint64_t now_ms)
{
    char sql[1200];
    struct text *json = &w->entries.values[0];
    CHECK(w->step == STEP_READY && count <= AUDIT_WRITER_ENTRIES_MAX);
    if (count == 0) {
        log_repeated_over(&w->trouble, "the audit log is being copied to PostgreSQL again");
        return;
    }
    text_clear(json);
    for (size_t i = 0; i < count; i++) {
        text_appendf(json, i == 0 ? "[" : ",");
        put_entry(w, json, &entries[i]);
    }
    text_appendf(json, "]");
    arena_reset(&w->escaped);
    CHECK(snprintf(sql, sizeof sql, PUT_SQL, w->cluster) < (int)sizeof sql);
    w->sent = entries[count - 1].id;
    w->step = STEP_BUSY;
    lane_query_parameters(&w->lane, sql, &w->entries, now_ms);
}
