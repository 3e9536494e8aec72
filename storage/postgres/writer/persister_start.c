/* The start of a stream: see persister_stream.h. Each step sends one request on the first lane and
 * looks at the answer when it is there.
 *
 * A database that is not migrated gets no writes, but its history is compared before the stream fails. Nodes that were rolled
 * back must not sell again what it has, and the first start after an upgrade is a likely moment for that. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "storage/postgres/schema/migrate.h"
#include "storage/postgres/writer/persister_stream.h"

/* Shards created by one request: keeps transactions, and the locks they take, small. */
#define CREATE_SHARDS_MAX 8

/* synchronous_commit: an acknowledged event leaves the engine for good, so a database that is set
 * to forget committed transactions at a crash is not taken at its word. lock_timeout: what holds us
 * up for longer is given up and tried again, or evicted. idle_in_transaction_session_timeout: a
 * leader that was paused in a transaction does not hold up its successor for ever. idle_session_timeout: there may be
 * nothing to write for days; PostgreSQL 13 has no such setting. */
static const char session_sql[] =
    "SELECT set_config('synchronous_commit', CASE current_setting('synchronous_commit') WHEN 'off' "
    "THEN 'on' ELSE current_setting('synchronous_commit') END, false);"
    "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'idle_session_timeout';"
    "SET statement_timeout = 30000; SET lock_timeout = 2000;"
    "SET idle_in_transaction_session_timeout = 30000; SET client_min_messages = warning;"
    "SET default_transaction_isolation = 'read committed'; SET search_path = pg_catalog;"
    "SET tcp_keepalives_idle = 5; SET tcp_keepalives_interval = 3; SET tcp_keepalives_count = 3;"
    "SET tcp_user_timeout = 15000";

/* A deposed leader gets these errors too, but only briefly. */
#define SEE_ROLLBACK "If this persists, follow docs/operations/rollback.md"

/* The comment lists the clusters that restores have replaced: tools/ctl/postgres/adopt.c. */
static const char owner_sql[] =
    "SELECT replace(cluster_id::text, '-', ''), shards,"
    " replace(obj_description('holdfast.watermark'::regclass, 'pg_class'), '-', '')"
    " FROM holdfast.cluster";

/* One statement, so that the term and the events are of the same moment. */
static const char witness_sql[] =
    "SELECT w.term, w.sequence, x.sequence, x.log_index, (extract(epoch FROM x.created_at) * "
    "1000)::bigint"
    " FROM (SELECT max(term) AS term, max(sequence) AS sequence FROM holdfast.watermark) w"
    " LEFT JOIN (SELECT sequence, log_index, created_at FROM holdfast.outbox"
    " ORDER BY sequence DESC LIMIT 1) x ON true";

static struct lane *first_lane(struct stream *s)
{
    return &s->runs[0].lane;
}

static void query(struct stream *s, enum start_step step, uint64_t now_ms)
{
    s->step = step;
    lane_query(first_lane(s), text_cstring(&s->sql), NULL, 0, now_ms);
}

static void send_step(struct stream *s, enum start_step step, uint64_t now_ms)
{
    struct text *sql = &s->sql;
    text_clear(sql);
    switch (step) {
    case START_SESSION:
        text_appendf(sql, "%s", session_sql);
        break;
    case START_SCHEMA:
        text_appendf(sql, SCHEMA_VERSION_SQL);
        break;
    case START_CLUSTER:
        if (s->schema < SCHEMA_SERVED) {
            text_appendf(sql, "%s", owner_sql);
            break;
        }
        text_appendf(sql, "INSERT INTO holdfast.cluster (cluster_id, shards) VALUES ('");
        for (int i = 0; i < 16; i++) {
            text_appendf(sql, "%02x", s->cluster_id[i]);
        }
        text_appendf(sql, "', %u) ON CONFLICT DO NOTHING;%s", s->shards, owner_sql);
        break;
    case START_WITNESS:
        text_appendf(sql, "%s", witness_sql);
        break;
    case START_COUNT:
        if (s->place == PERSISTER_ONLY) {
            text_appendf(sql, "SELECT count(*) FROM holdfast.watermark WHERE shard < %u",
                         s->shards);
        } else {
            text_appendf(sql, "SELECT (SELECT count(*) FROM holdfast.watermark)"
                              " + (SELECT count(*) FROM holdfast.moved_shards)");
        }
        break;
    case START_CREATE: {
        uint32_t end = s->created + CREATE_SHARDS_MAX;
        end = end < s->shards ? end : s->shards;
        /* Migrations lock the same tables in another order: they hold this lock. */
        text_appendf(sql,
                     "SELECT pg_advisory_xact_lock_shared(" MIGRATE_LOCK ");"
                     "SELECT holdfast.create_shards(%u, %u)",
                     s->created, end - 1);
        s->created = end;
        break;
    }
    case START_FENCE:
        FAILPOINT("persister/before-fence", "a new leader has not yet shut out the old one");
        text_appendf(sql, "SELECT holdfast.take_fence(%" PRIu64 ", %u)", s->term, s->shards);
        break;
    case START_EVICT:
        /* Of ours only, and never if a later leader is there: then we are the stale one. */
        text_appendf(sql,
                     "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity "
                     "WHERE application_name = '" LANE_APPLICATION_NAME
                     "' AND datname = current_database() "
                     "AND usename = current_user AND pid <> pg_backend_pid() "
                     "AND NOT EXISTS (SELECT FROM holdfast.watermark WHERE term > %" PRIu64 ")",
                     s->term);
        s->evictions++;
        break;
    case START_WATERMARKS:
        text_appendf(sql,
                     "SELECT shard, sequence, log_index FROM holdfast.watermark WHERE shard < %u "
                     "ORDER BY shard",
                     s->shards);
        break;
    case START_CONNECT:
    case START_VERDICT:
    case START_OTHERS:
        CHECK_UNREACHABLE();
    }
    query(s, step, now_ms);
}

static uint64_t number(const struct lane *lane, int row, int column)
{
    return strtoull(lane_value(lane, row, column), NULL, 10);
}

static bool require_migrated(struct stream *s)
{
    s->unmigrated = s->schema < SCHEMA_SERVED;
    if (s->unmigrated) {
        stream_fail(s, SCHEMA_NOT_MIGRATED);
    }
    return !s->unmigrated;
}

/* Returns whether the database has a schema, of whichever version. */
static bool read_schema(struct stream *s)
{
    const struct lane *lane = first_lane(s);
    bool missing =
        strcmp(lane->sqlstate, "42P01") == 0; /* undefined_table, and undefined schema too */
    if (lane->sqlstate[0] != '\0' && !missing) {
        stream_fail_lane(s, lane);
        return false;
    }
    s->schema = missing ? 0 : number(lane, 0, 0);
    return s->schema > 0 || require_migrated(s);
}

static bool check_cluster(struct stream *s)
{
    const struct lane *lane = first_lane(s);
    if (lane_rows(lane) == 0 && !require_migrated(s)) {
        return false; /* no cluster has written to it, so there is nothing to compare */
    }
    char mine[33];
    for (size_t i = 0; i < 16; i++) {
        snprintf(mine + 2 * i, sizeof mine - 2 * i, "%02x", s->cluster_id[i]);
    }
    if (strcmp(lane_value(lane, 0, 0), mine) != 0) {
        bool is_replaced = strstr(lane_value(lane, 0, 2), mine) != NULL;
        stream_fail(s, is_replaced ? "the database belongs to another cluster: nothing is written, "
                                     "because a restore has replaced this one"
                                   : "the database belongs to another cluster: nothing is written");
        s->ahead = is_replaced;
        return false;
    }
    if (number(lane, 0, 1) != s->shards) {
        char error[128];
        snprintf(error, sizeof error,
                 "the database has %" PRIu64 " shards, but this cluster has %u", number(lane, 0, 1),
                 s->shards);
        stream_fail(s, error);
        return false;
    }
    return true;
}

void stream_fail_ahead(struct stream *s, uint64_t sequence)
{
    char error[sizeof s->error];
    snprintf(error, sizeof error,
             PERSISTER_AHEAD ": it has event %" PRIu64
                             ", which this cluster never wrote. " SEE_ROLLBACK,
             sequence);
    stream_fail(s, error);
    s->ahead = true;
}

void stream_take_verdict(struct stream *s, bool is_own, uint64_t now_ms)
{
    if (!is_own) {
        stream_fail_ahead(s, s->witness.sequence);
    } else if (require_migrated(s)) {
        send_step(s, s->place == PERSISTER_FURTHER ? START_FENCE : START_COUNT, now_ms);
    }
}

static void read_witness(struct stream *s, uint64_t now_ms)
{
    const struct lane *lane = first_lane(s);
    s->witness = (struct persister_witness){.sequence = number(lane, 0, 1),
                                            .newest = {.sequence = number(lane, 0, 2),
                                                       .index = number(lane, 0, 3),
                                                       .time_ms = (int64_t)number(lane, 0, 4)}};
    if (number(lane, 0, 0) > s->term) {
        send_step(s, START_FENCE, now_ms); /* which refuses this leader: it may only be deposed */
    } else {
        s->step = START_VERDICT;
    }
}

/* Each lane gets its share of the shards that lie here. */
static void share_shards(struct stream *s, uint32_t held)
{
    uint32_t shard = 0, before = 0; /* how many that lie here are before it */
    for (uint32_t i = 0; i < s->lanes; i++) {
        s->runs[i].first_shard = shard;
        for (; shard < s->shards && (i + 1 == s->lanes || before < held * (i + 1) / s->lanes);
             shard++) {
            before += stream_holds(s, shard);
        }
        s->runs[i].end_shard = shard;
    }
}

static bool check_watermarks(struct stream *s)
{
    const struct lane *lane = first_lane(s);
    uint32_t held = (uint32_t)lane_rows(lane);
    if (held != s->shards && s->place == PERSISTER_ONLY) {
        char error[160];
        snprintf(error, sizeof error,
                 "%u of %u shards are on PostgreSQL servers that this node does not know: list "
                 "them in postgres-servers-file",
                 s->shards - held, s->shards);
        stream_fail(s, error);
        return false;
    }
    for (uint32_t i = 0; i < s->shards; i++) {
        s->watermarks[i] = SHARD_ELSEWHERE;
    }
    for (uint32_t i = 0; i < held; i++) {
        uint64_t shard = number(lane, (int)i, 0), sequence = number(lane, (int)i, 1);
        CHECK(shard < s->shards);
        s->watermarks[shard] = sequence;
        s->indexes[shard] = number(lane, (int)i, 2);
        if (sequence + 1 < s->floors[shard]) {
            char error[256];
            snprintf(error, sizeof error,
                     "the database lacks events that were acknowledged: shard %" PRIu64
                     " ends at %" PRIu64 ", but all its events before %" PRIu64
                     " had been committed: the database was restored or replaced",
                     shard, sequence, s->floors[shard]);
            stream_fail(s, error);
            return false;
        }
    }
    share_shards(s, held);
    return true;
}

/* The other lanes: connect, then make their sessions. Returns true when all are ready. */
static bool connect_others(struct stream *s, uint64_t now_ms)
{
    bool ready = true;
    for (uint32_t i = 1; i < s->lanes; i++) {
        struct lane_run *run = &s->runs[i];
        if (run->lane.state == LANE_CLOSED) {
            lane_open(&run->lane, s->url, now_ms);
        } else if (run->lane.state == LANE_IDLE && run->lane.sqlstate[0] != '\0') {
            stream_fail_lane(s, &run->lane);
        } else if (run->lane.state == LANE_IDLE && !run->session) {
            run->session = true;
            lane_query(&run->lane, session_sql, NULL, 0, now_ms);
        }
        ready = ready && run->session && run->lane.state == LANE_IDLE;
    }
    return ready;
}

/* The lane is idle: the answer to a step is there. */
static void answered(struct stream *s, uint64_t now_ms)
{
    struct lane *lane = first_lane(s);
    const char *refused = lane->sqlstate;
    if (s->step == START_FENCE && strcmp(refused, "HF001") == 0) {
        char error[sizeof s->error];
        snprintf(error, sizeof error,
                 "fenced: a leader of a later term than %" PRIu64
                 " has written here. " SEE_ROLLBACK,
                 s->term);
        s->fenced = true;
        stream_fail(s, error);
    } else if (s->step == START_FENCE && strcmp(refused, "55P03") == 0 && /* lock_not_available */
               s->evictions < PERSISTER_EVICTIONS_MAX) {
        send_step(s, START_EVICT, now_ms);
    } else if (s->step ==
               START_EVICT) { /* it may lack the right to: then the fence waits its turn */
        send_step(s, START_FENCE, now_ms);
    } else if (s->step == START_CREATE && strcmp(refused, "55P03") == 0) {
        stream_fail(s, "the tables will be created when holdfastctl migrate up has finished");
    } else if (s->step == START_SCHEMA) {
        if (read_schema(s)) {
            send_step(s, START_CLUSTER, now_ms);
        }
    } else if (refused[0] != '\0') {
        stream_fail_lane(s, lane);
    } else if (s->step == START_CONNECT) {
        send_step(s, START_SESSION, now_ms);
    } else if (s->step == START_SESSION) {
        s->runs[0].session = true;
        send_step(s, START_SCHEMA, now_ms);
    } else if (s->step == START_CLUSTER) {
        if (check_cluster(s)) {
            send_step(s, START_WITNESS, now_ms);
        }
    } else if (s->step == START_WITNESS) {
        read_witness(s, now_ms);
    } else if (s->step == START_COUNT) {
        bool complete = number(lane, 0, 0) == s->shards;
        send_step(s, complete ? START_FENCE : START_CREATE, now_ms);
    } else if (s->step == START_CREATE) { /* that can take a minute, so it then checks again */
        send_step(s, s->created == s->shards ? START_SCHEMA : START_CREATE, now_ms);
    } else if (s->step == START_FENCE) {
        FAILPOINT("persister/fenced", "older leaders are shut out, the watermarks are not read");
        if (require_migrated(s)) { /* read_witness takes the fence without a verdict */
            send_step(s, START_WATERMARKS, now_ms);
        }
    } else {
        CHECK(s->step == START_WATERMARKS);
        if (check_watermarks(s)) {
            s->step = START_OTHERS;
        }
    }
}

void stream_start_tick(struct stream *s, uint64_t now_ms)
{
    if (s->step != START_OTHERS && s->step != START_VERDICT && first_lane(s)->state == LANE_IDLE) {
        answered(s, now_ms);
    }
    if (s->state == STREAM_STARTING && s->step == START_OTHERS && connect_others(s, now_ms) &&
        s->state == STREAM_STARTING) {
        s->state = STREAM_OPEN;
    }
}
