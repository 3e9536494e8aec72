/* See outbox.h.
 *
 * All shards are read in one statement. Sequences number the events of all of them, and the cursors
 * of a sink are close to each other: so PostgreSQL merges the partitions along their primary keys,
 * from the cursor that is farthest behind, and drops what a shard's own range leaves out. (To go
 * from shard to shard instead, by a join, makes it look at every partition for every shard.)
 *
 * synchronous_commit is off: what a crash of PostgreSQL takes back is delivered again. */
#include "relay/outbox.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/text.h"
#include "proto/schema_version.h"
#include "storage/postgres/connection/connect.h"

#define TYPE_SIZE_MAX 64
#define STAY_MS       3000 /* silence of ours that PostgreSQL takes for granted: see SETTINGS */

enum statement {
    SETTINGS,
    IS_UNMIGRATED,
    IS_READ_ONLY,
    LOCK,
    BEGIN_CURSORS,
    LOOK,
    READ,
    READ_DUE,
    COUNT_UNDELIVERED,
    BEGIN,
    HOLD_SINK,
    MOVE,
    REFUSE_AGAIN,
    REFUSE,
    DELIVER,
    COMMIT,
    ROLLBACK,
    NOTE_TROUBLE,
    DISABLE,
    LIST_SINKS,
    MEASURE,
};

#define EVENT_COLUMNS                                                                              \
    "o.shard, o.sequence, o.id, o.type, o.aggregateid,"                                            \
    " to_char(o.created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"'), o.payload"

#define REFUSED_EVENTS                                                                             \
    "json_to_recordset($2) AS n(shard integer, sequence bigint, aggregateid text, state text,"     \
    " attempts integer, pause_ms bigint, error text, retried boolean)"

/* $1 is the sink wherever there is one. */
static const char *const statements[] = {
    /* Plans are made once, when tables may be empty: they use indexes all the same. */
    [SETTINGS] =
        "SET synchronous_commit = off; SET statement_timeout = '15s'; SET jit = off;"
        "SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off;"
        "SET enable_bitmapscan = off; SET enable_sort = off;"
        /* A relay that hangs, or whose host vanished, must not keep its locks: another one
                  * serves its sinks. Its kernel may go on answering, hence the limits for silence. */
        "SELECT set_config(name, '20000', false) FROM pg_settings" /* not in PostgreSQL 13 */
        " WHERE name = 'idle_session_timeout';"
        "SET idle_in_transaction_session_timeout = '20s';"
        "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 3;"
        "SET tcp_keepalives_count = 3; SET tcp_user_timeout = 15000",
    [IS_UNMIGRATED] = SCHEMA_IS_OLDER_SQL,
    [IS_READ_ONLY] = "SELECT WHERE current_setting('transaction_read_only') = 'on'",
    [LOCK] = "SELECT WHERE pg_try_advisory_lock(hashtextextended('holdfast-relay ' || $1, 0))",
    /* Also writes those that are there already: who cannot note must not send. */
    [BEGIN_CURSORS] = "INSERT INTO holdfast.delivered AS d (sink, shard, sequence)"
                      " SELECT s.name, w.shard, 0 FROM holdfast.sinks s, holdfast.watermark w"
                      " WHERE s.name = $1 ORDER BY w.shard"
                      " ON CONFLICT (sink, shard) DO UPDATE SET sequence = d.sequence",
    [LOOK] = "SELECT w.shard, w.sequence, d.sequence FROM holdfast.watermark w"
             " LEFT JOIN holdfast.delivered d ON d.sink = $1 AND d.shard = w.shard",
    [READ] =
        "SELECT " EVENT_COLUMNS ", EXISTS (SELECT FROM holdfast.undelivered u"
        "   WHERE u.sink = $1 AND u.shard = o.shard AND u.aggregateid = o.aggregateid)::integer"
        " FROM holdfast.outbox o WHERE o.sequence > $2 AND o.sequence <= $3"
        "  AND o.sequence > ($4::bigint[])[o.shard + 1]"
        "  AND o.sequence <= ($5::bigint[])[o.shard + 1]"
        "  AND holdfast.is_wanted((SELECT types FROM holdfast.sinks WHERE name = $1), o.type)"
        " ORDER BY o.sequence LIMIT $6",
    /* A waiting row is due as soon as nothing of its aggregate is before it. */
    [READ_DUE] =
        "SELECT u.shard, u.sequence, o.id, o.type, u.aggregateid,"
        " to_char(o.created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"'),"
        " o.payload, u.attempts FROM holdfast.undelivered u"
        " LEFT JOIN LATERAL (SELECT * FROM holdfast.outbox x"
        "   WHERE x.shard = u.shard AND x.sequence = u.sequence) AS o ON true"
        " WHERE u.sink = $1"
        "  AND (u.state = 'waiting' OR u.state = 'retry' AND u.next_attempt_at <= now())"
        "  AND NOT EXISTS (SELECT FROM holdfast.undelivered e WHERE e.sink = u.sink"
        "   AND e.shard = u.shard AND e.aggregateid = u.aggregateid AND e.sequence < u.sequence)"
        " LIMIT $2",
    [COUNT_UNDELIVERED] = "SELECT count(*) FROM holdfast.undelivered WHERE sink = $1",
    [BEGIN] = "BEGIN",
    /* First of all: who changes the sink by hand (holdfast.hold_sink) is waited for, or waits. */
    [HOLD_SINK] = "SELECT FROM holdfast.sinks WHERE name = $1 FOR KEY SHARE",
    [MOVE] = "UPDATE holdfast.delivered d SET sequence = m.last"
             " FROM json_to_recordset($2) AS m(shard integer, first bigint, last bigint)"
             " WHERE d.sink = $1 AND d.shard = m.shard AND d.sequence = m.first",
    [REFUSE_AGAIN] =
        "UPDATE holdfast.undelivered u SET state = n.state, attempts = n.attempts, error = n.error,"
        " failed_at = now(), next_attempt_at = now() + n.pause_ms * interval '1 millisecond'"
        " FROM " REFUSED_EVENTS
        " WHERE n.retried AND u.sink = $1 AND u.shard = n.shard AND u.sequence = n.sequence",
    [REFUSE] =
        "INSERT INTO holdfast.undelivered"
        " (sink, shard, sequence, aggregateid, state, attempts, next_attempt_at, failed_at, error)"
        " SELECT $1, n.shard, n.sequence, n.aggregateid, n.state, n.attempts,"
        "  now() + n.pause_ms * interval '1 millisecond',"
        "  CASE WHEN n.attempts > 0 THEN now() END, n.error"
        " FROM " REFUSED_EVENTS " WHERE NOT n.retried ON CONFLICT DO NOTHING",
    [DELIVER] = "DELETE FROM holdfast.undelivered u"
                " USING json_to_recordset($2) AS n(shard integer, sequence bigint)"
                " WHERE u.sink = $1 AND u.shard = n.shard AND u.sequence = n.sequence",
    [COMMIT] = "COMMIT",
    [ROLLBACK] = "ROLLBACK",
    [NOTE_TROUBLE] = "SELECT holdfast.note_trouble($1, $2)",
    [DISABLE] = "UPDATE holdfast.sinks SET enabled = false, reason = $2 WHERE name = $1",
    [LIST_SINKS] =
        "SELECT name, url, array_to_string(valid, E'\\n'), enabled::integer,"
        " md5(concat_ws(' ', s.xmin, valid))" /* xmin: changes whenever somebody writes the row */
        " FROM holdfast.sinks s"
        " CROSS JOIN LATERAL holdfast.valid_secrets(secrets, rotated_at) AS valid"
        " ORDER BY name LIMIT $1::bigint",
    /* Events are numbered over all shards: one that is n numbers behind lacks n / shards events. */
    [MEASURE] =
        "WITH behind AS MATERIALIZED ("
        "   SELECT w.shard, w.sequence AS last, coalesce(d.sequence, 0) AS after"
        "   FROM holdfast.watermark w"
        "   LEFT JOIN holdfast.delivered d ON d.sink = $1 AND d.shard = w.shard),"
        " refused AS (SELECT state FROM holdfast.undelivered WHERE sink = $1)"
        " SELECT (SELECT ceil(sum(greatest(last - after, 0)) / count(*)) FROM behind),"
        "  (SELECT extract(epoch FROM now() - o.created_at) FROM holdfast.outbox o"
        "    WHERE o.sequence > (SELECT min(after) FROM behind WHERE after < last)"
        "     AND o.sequence > (SELECT array_agg(coalesce(after, 0) ORDER BY i)" /* some may be elsewhere */
        "       FROM generate_series(0, (SELECT max(shard) FROM behind)) AS i"
        "       LEFT JOIN behind ON shard = i)[o.shard + 1]"
        "    ORDER BY o.sequence LIMIT 1),"
        "  (SELECT count(*) FROM refused WHERE state = 'retry'),"
        "  (SELECT count(*) FROM refused WHERE state = 'waiting'),"
        "  (SELECT count(*) FROM refused WHERE state = 'dead')",
};

static const char *const state_names[] = {
    [OUTBOX_RETRY] = "retry", [OUTBOX_WAITING] = "waiting", [OUTBOX_DEAD] = "dead"};

/* ---- statements ---- */

static int fail(struct outbox *o, const char *message)
{
    str_copy(o->error, sizeof o->error, str_from(message));
    o->error[strcspn(o->error, "\n")] = '\0';
    return -1;
}

/* Waits until there is an answer to what was sent: 0, or -1 after OUTBOX_TIMEOUT_MS. */
static int wait_for_result(struct outbox *o)
{
    uint64_t end_ms = clock_monotonic_ms() + OUTBOX_TIMEOUT_MS;
    for (;;) {
        int unsent = PQflush(o->conn);
        uint64_t now_ms = clock_monotonic_ms();
        struct pollfd p = {.fd = PQsocket(o->conn),
                           .events = unsent > 0 ? POLLIN | POLLOUT : POLLIN};
        if (unsent < 0) {
            return fail(o, PQerrorMessage(o->conn));
        }
        if (unsent == 0 && !PQisBusy(o->conn)) {
            return 0;
        }
        if (now_ms >= end_ms) {
            return fail(o, "PostgreSQL does not answer");
        }
        if (poll(&p, 1, (int)(end_ms - now_ms)) > 0 && PQconsumeInput(o->conn) != 1) {
            return fail(o, PQerrorMessage(o->conn));
        }
    }
}

/* The result of what was sent, to be cleared, or NULL. */
static PGresult *finish(struct outbox *o, int sent)
{
    PGresult *last = NULL;
    o->asked_ms = clock_monotonic_ms();
    if (sent != 1) {
        fail(o, PQerrorMessage(o->conn));
        return NULL;
    }
    while (wait_for_result(o) == 0) {
        PGresult *r = PQgetResult(o->conn);
        if (r == NULL) {
            return last;
        }
        PQclear(last);
        last = r;
        if (PQresultStatus(r) != PGRES_COMMAND_OK && PQresultStatus(r) != PGRES_TUPLES_OK) {
            fail(o, PQresultErrorMessage(r));
            break;
        }
    }
    PQclear(last);
    return NULL;
}

static void name_of(enum statement s, char out[static 8])
{
    snprintf(out, 8, "s%d", (int)s);
}

/* Runs a statement to its end: its result, or NULL. */
static PGresult *run(struct outbox *o, enum statement s, const char *const *values, int count)
{
    char name[8];
    name_of(s, name);
    return finish(o, count == 0 ? PQsendQuery(o->conn, statements[s])
                                : PQsendQueryPrepared(o->conn, name, count, values, NULL, NULL, 0));
}

/* The same for one of which only the count of rows matters: it, or -1. */
static int64_t run_count(struct outbox *o, enum statement s, const char *const *values, int count)
{
    PGresult *r = run(o, s, values, count);
    if (r == NULL) {
        return -1;
    }
    int64_t rows =
        PQresultStatus(r) == PGRES_TUPLES_OK ? PQntuples(r) : strtoll(PQcmdTuples(r), NULL, 10);
    PQclear(r);
    return rows;
}

static int64_t number(const PGresult *r, int row, int column)
{
    return strtoll(PQgetvalue(r, row, column), NULL, 10);
}

/* ---- the connection ---- */

/* Statements with parameters are planned once: with a thousand partitions that takes a while. */
static int prepare(struct outbox *o)
{
    for (int s = 0; s < (int)ARRAY_COUNT(statements); s++) {
        char name[8];
        name_of((enum statement)s, name);
        if (strstr(statements[s], "$1") != NULL) {
            PGresult *r = finish(o, PQsendPrepare(o->conn, name, statements[s], 0, NULL));
            if (r == NULL) {
                return -1;
            }
            PQclear(r);
        }
    }
    return 0;
}

int outbox_open(struct outbox *o, const char *url)
{
    char error[CONNECT_ERROR_SIZE];
    const struct connect_config config = {
        .url = url, .application_name = OUTBOX_APPLICATION_NAME, .purpose = CONNECT_SESSION};
    *o = (struct outbox){.conn = connect_database(&config, error)};
    if (o->conn == NULL) {
        return fail(o, error);
    }
    CHECK(PQsetnonblocking(o->conn, 1) == 0);
    if (run_count(o, SETTINGS, NULL, 0) < 0) {
        return -1;
    }
    int64_t unmigrated = run_count(o, IS_UNMIGRATED, nullptr, 0);
    if (unmigrated != 0) {
        return unmigrated < 0 ? -1 : fail(o, SCHEMA_NOT_MIGRATED);
    }
    return prepare(o);
}

void outbox_close(struct outbox *o)
{
    PQfinish(o->conn);
    o->conn = NULL;
}

const char *outbox_error(const struct outbox *o)
{
    return o->error;
}

/* ---- what is read ---- */

int outbox_lock(struct outbox *o, const char *sink)
{
    return (int)run_count(o, LOCK, &sink, 1);
}

int outbox_stay(struct outbox *o)
{
    bool due = clock_monotonic_ms() - o->asked_ms >= STAY_MS;
    return due && run_count(o, IS_READ_ONLY, NULL, 0) < 0 ? -1 : 0;
}

int outbox_look(struct outbox *o, const char *sink, struct outbox_shard *shards)
{
    PGresult *r = run(o, LOOK, &sink, 1);
    if (r == NULL) {
        return -1;
    }
    memset(shards, 0, SHARDS_MAX * sizeof *shards);
    for (int i = 0; i < PQntuples(r); i++) {
        int64_t shard = number(r, i, 0);
        CHECK(shard >= 0 && shard < SHARDS_MAX);
        shards[shard] = (struct outbox_shard){
            number(r, i, 1), PQgetisnull(r, i, 2) ? OUTBOX_NO_CURSOR : number(r, i, 2)};
    }
    PQclear(r);
    return 0;
}

int outbox_begin(struct outbox *o, const char *sink, struct outbox_shard *shards)
{
    if (run_count(o, BEGIN_CURSORS, &sink, 1) < 0 || outbox_look(o, sink, shards) < 0) {
        return -1;
    }
    for (int i = 0; i < SHARDS_MAX; i++) {
        if (shards[i].delivered == OUTBOX_NO_CURSOR) {
            return fail(o, "the sink was removed, or shards were added");
        }
    }
    return 0;
}

/* The payload begins with the event's type: only the body is signed, so receivers go by what stands there. */
static int write_payload(char *to, size_t size, struct str type, const char *payload)
{
    bool known = payload[0] == '{' && str_is_identifier(type, TYPE_SIZE_MAX);
    return known ? snprintf(to, size, "{\"type\": \"%.*s\"%s%s", (int)type.len, type.ptr,
                            payload[1] == '}' ? "" : ", ", payload + 1)
                 : snprintf(to, size, "%s", payload);
}

/* An event from a row of EVENT_COLUMNS. */
static struct event *make_event(const PGresult *r, int row)
{
    enum { FIRST = 2, COUNT = 5, PAYLOAD = FIRST + COUNT - 1 }; /* of the texts */
    size_t size = sizeof(struct event) + sizeof "\"type\": \"\", " + TYPE_SIZE_MAX;
    for (int i = 0; i < COUNT; i++) {
        size += (size_t)PQgetlength(r, row, FIRST + i) + 1;
    }
    struct event *e = check_malloc(size);
    *e = (struct event){.shard = (uint32_t)number(r, row, 0), .sequence = number(r, row, 1)};
    struct str *const texts[COUNT] = {&e->id, &e->type, &e->aggregate, &e->time, &e->payload};
    char *to = (char *)(e + 1), *end = (char *)e + size;
    for (int i = 0; i < COUNT; i++) {
        const char *value = PQgetvalue(r, row, FIRST + i);
        int len = FIRST + i == PAYLOAD ? write_payload(to, (size_t)(end - to), e->type, value)
                                       : snprintf(to, (size_t)(end - to), "%s", value);
        CHECK(len >= 0 && len < end - to);
        *texts[i] = (struct str){to, (uint32_t)len};
        to += len + 1;
    }
    return e;
}

int outbox_read(struct outbox *o, const char *sink, const struct outbox_range *ranges,
                uint32_t count, uint32_t limit, int64_t *covered, outbox_event_cb cb, void *ctx)
{
    struct text after = TEXT_INIT, last = TEXT_INIT;
    char first_text[24], end_text[24], limit_text[24];
    int64_t first = INT64_MAX, end = 0;
    for (uint32_t i = 0; i < count; i++) {
        text_appendf(&after, "%c%" PRId64, i == 0 ? '{' : ',', ranges[i].after);
        text_appendf(&last, "%c%" PRId64, i == 0 ? '{' : ',', ranges[i].last);
        if (ranges[i].after < ranges[i].last) {
            first = ranges[i].after < first ? ranges[i].after : first;
            end = ranges[i].last > end ? ranges[i].last : end;
        }
    }
    CHECK(first < end);
    end = end - first > OUTBOX_RANGE_MAX ? first + OUTBOX_RANGE_MAX : end;
    text_append(&after, "}", 1);
    text_append(&last, "}", 1);
    snprintf(first_text, sizeof first_text, "%" PRId64, first);
    snprintf(end_text, sizeof end_text, "%" PRId64, end);
    snprintf(limit_text, sizeof limit_text, "%" PRIu32, limit);
    const char *const values[] = {
        sink, first_text, end_text, text_cstring(&after), text_cstring(&last), limit_text};
    PGresult *r = FAILPOINT_ERROR("relay/read", "events are to be read") != 0
                      ? (fail(o, "failpoint"), NULL)
                      : run(o, READ, values, ARRAY_COUNT(values));
    text_close(&after);
    text_close(&last);
    if (r == NULL) {
        return -1;
    }
    int rows = PQntuples(r);
    *covered = (uint32_t)rows < limit ? end : number(r, rows - 1, 1);
    for (int i = 0; i < rows; i++) {
        cb(ctx, make_event(r, i), number(r, i, 7) != 0);
    }
    PQclear(r);
    return 0;
}

int outbox_read_due(struct outbox *o, const char *sink, uint32_t limit, outbox_event_cb cb,
                    void *ctx)
{
    char limit_text[16];
    snprintf(limit_text, sizeof limit_text, "%" PRIu32, limit);
    const char *const values[] = {sink, limit_text};
    PGresult *r = run(o, READ_DUE, values, 2);
    if (r == NULL) {
        return -1;
    }
    int rows = PQntuples(r);
    for (int i = 0; i < rows; i++) {
        struct event *e = make_event(r, i);
        e->attempts = (uint32_t)number(r, i, 7);
        e->retried = true;
        cb(ctx, e, false);
    }
    PQclear(r);
    return rows;
}

/* A server that was the primary and is not any more goes on answering, with an outbox that ends. */
static int check_primary(struct outbox *o)
{
    int64_t read_only = run_count(o, IS_READ_ONLY, NULL, 0);
    return read_only <= 0 ? (int)read_only
                          : fail(o, "the server has become read-only: reconnecting");
}

int outbox_count_undelivered(struct outbox *o, const char *sink, uint64_t *count)
{
    if (check_primary(o) < 0) {
        return -1;
    }
    PGresult *r = run(o, COUNT_UNDELIVERED, &sink, 1);
    if (r == NULL) {
        return -1;
    }
    *count = (uint64_t)number(r, 0, 0);
    PQclear(r);
    return 0;
}

/* ---- what is written ---- */

void outbox_notes_clear(struct outbox_notes *n)
{
    json_decref(n->moves);
    json_decref(n->refusals);
    json_decref(n->deliveries);
    *n = (struct outbox_notes){.moves = NULL};
}

static void add_row(json_t **rows, json_t *row)
{
    *rows = *rows != NULL ? *rows : json_array();
    CHECK(json_array_append_new(*rows, row) == 0);
}

void outbox_notes_move(struct outbox_notes *n, uint32_t shard, int64_t from, int64_t to)
{
    add_row(&n->moves, json_pack("{s:i, s:I, s:I}", "shard", (int)shard, "first", (json_int_t)from,
                                 "last", (json_int_t)to));
}

void outbox_notes_refuse(struct outbox_notes *n, const struct event *e, enum outbox_state state,
                         uint64_t pause_ms, const char *error)
{
    /* What a receiver said may be cut within a character: then there is none. */
    json_t *pause = state == OUTBOX_RETRY ? json_integer((json_int_t)pause_ms) : NULL;
    add_row(&n->refusals,
            json_pack("{s:i, s:I, s:s%, s:s, s:i, s:o?, s:o?, s:b}", "shard", (int)e->shard,
                      "sequence", (json_int_t)e->sequence, "aggregateid", e->aggregate.ptr,
                      (size_t)e->aggregate.len, "state", state_names[state], "attempts",
                      (int)e->attempts, "pause_ms", pause, "error", json_string(error), "retried",
                      (int)e->retried));
}

void outbox_notes_deliver(struct outbox_notes *n, const struct event *e)
{
    add_row(&n->deliveries,
            json_pack("{s:i, s:I}", "shard", (int)e->shard, "sequence", (json_int_t)e->sequence));
}

/* Runs a statement for the sink and the rows; nothing when there are none. */
static int64_t write_rows(struct outbox *o, enum statement s, const char *sink, const json_t *rows)
{
    if (rows == NULL) {
        return 0;
    }
    char *text = json_dumps(rows, JSON_COMPACT);
    CHECK(text != NULL);
    int64_t written = run_count(o, s, (const char *const[]){sink, text}, 2);
    free(text);
    return written;
}

static int write_notes(struct outbox *o, const char *sink, const struct outbox_notes *n)
{
    if (FAILPOINT_ERROR("relay/note", "what came of events is to be noted") != 0) {
        return fail(o, "failpoint");
    }
    if (run_count(o, BEGIN, NULL, 0) < 0) {
        return -1;
    }
    int64_t held = run_count(o, HOLD_SINK, &sink, 1);
    int64_t moved = held <= 0 ? held : write_rows(o, MOVE, sink, n->moves);
    if (held < 0 || moved < 0) {
        return -1;
    }
    if (held == 0 || (size_t)moved != json_array_size(n->moves)) {
        return run_count(o, ROLLBACK, NULL, 0) < 0 ? -1 : 0;
    }
    return write_rows(o, DELIVER, sink, n->deliveries) < 0 ||
                   write_rows(o, REFUSE_AGAIN, sink, n->refusals) < 0 ||
                   write_rows(o, REFUSE, sink, n->refusals) < 0 || run_count(o, COMMIT, NULL, 0) < 0
               ? -1
               : 1;
}

int outbox_write(struct outbox *o, const char *sink, struct outbox_notes *n)
{
    int rv = write_notes(o, sink, n);
    outbox_notes_clear(n);
    return rv;
}

int outbox_disable(struct outbox *o, const char *sink, const char *reason)
{
    const char *const values[] = {sink, reason};
    return run_count(o, DISABLE, values, 2) < 0 ? -1 : 0;
}

int outbox_note_trouble(struct outbox *o, const char *sink, const char *error)
{
    const char *const values[] = {sink, error};
    return run_count(o, NOTE_TROUBLE, values, 2) < 0 ? -1 : 0;
}

/* ---- all sinks ---- */

int outbox_list_sinks(struct outbox *o, struct outbox_sink *sinks, size_t max)
{
    char limit[24];
    snprintf(limit, sizeof limit, "%zu", max);
    const char *const values[] = {limit};
    if (check_primary(o) < 0) {
        return -1;
    }
    PGresult *r = run(o, LIST_SINKS, values, 1);
    if (r == NULL) {
        return -1;
    }
    int count = PQntuples(r);
    for (int i = 0; i < count; i++) {
        struct outbox_sink *s = &sinks[i];
        s->enabled = number(r, i, 3) != 0;
        const struct {
            char *to;
            size_t size;
        } texts[] = {
            {s->name, sizeof s->name}, {s->url, sizeof s->url}, {s->secrets, sizeof s->secrets}};
        for (int k = 0; k < (int)ARRAY_COUNT(texts); k++) {
            if (!str_copy(texts[k].to, texts[k].size, str_from(PQgetvalue(r, i, k)))) {
                texts[k].to[0] = '\0'; /* nothing that anybody could use: said when it is opened */
            }
        }
        str_copy(s->version, sizeof s->version, str_from(PQgetvalue(r, i, 4)));
    }
    PQclear(r);
    return count;
}

int outbox_measure(struct outbox *o, const char *sink, struct outbox_figures *f)
{
    PGresult *r = run(o, MEASURE, &sink, 1);
    if (r == NULL) {
        return -1;
    }
    *f = (struct outbox_figures){.pending = (uint64_t)number(r, 0, 0),
                                 .oldest_s = strtod(PQgetvalue(r, 0, 1), NULL)};
    for (int i = 0; i <= OUTBOX_DEAD; i++) {
        f->undelivered[i] = (uint64_t)number(r, 0, 2 + i);
    }
    PQclear(r);
    return 0;
}
