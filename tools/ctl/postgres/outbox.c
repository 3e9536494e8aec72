/* outbox list|retry|skip|replay: how far each sink is, and what is done about events that it
 * refused. The changes are functions of the schema (storage/postgres/schema/functions/sinks.sql), so that a
 * relay may work meanwhile.
 *
 * Where the shards lie on several PostgreSQL servers, each has the events and cursors of its own: a list adds up what
 * all say, a change is made on all or on none. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/servers.h"

/* ---- list ---- */

/* What is between a cursor and the watermark is pending; what was refused is counted apart. Shard
 * by shard, so that PostgreSQL reads that part of the outbox only. */
static const char progress[] =
    "SELECT s.name AS sink, s.enabled, p.pending, p.oldest_ms, u.retry, u.waiting, u.dead,"
    " p.first, p.last"
    " FROM holdfast.sinks s"
    " CROSS JOIN LATERAL ("
    "   SELECT coalesce(sum(o.events), 0) AS pending, min(o.first) AS first, max(w.sequence) AS "
    "last,"
    "   CASE WHEN min(o.oldest) IS NOT NULL THEN"
    "    greatest(extract(epoch FROM now() - min(o.oldest)), 0)::bigint * 1000 END AS oldest_ms"
    "   FROM holdfast.watermark w"
    "   LEFT JOIN holdfast.delivered d ON d.sink = s.name AND d.shard = w.shard"
    "   CROSS JOIN LATERAL ("
    "     SELECT count(*) AS events, min(x.sequence) AS first, min(x.created_at) AS oldest"
    "     FROM holdfast.outbox x WHERE x.shard = w.shard AND x.sequence > coalesce(d.sequence, 0)"
    "     AND x.sequence <= w.sequence AND holdfast.is_wanted(s.types, x.type)) o) p"
    " CROSS JOIN LATERAL ("
    "   SELECT count(*) FILTER (WHERE state = 'retry') AS retry,"
    "   count(*) FILTER (WHERE state = 'waiting') AS waiting,"
    "   count(*) FILTER (WHERE state = 'dead') AS dead"
    "   FROM holdfast.undelivered WHERE sink = s.name) u"
    " WHERE s.name = coalesce($1, s.name) ORDER BY s.name";

static const char refused[] =
    "SELECT u.sink, u.sequence AS event, u.state, o.type, u.aggregateid AS subject, u.attempts,"
    " to_char(u.next_attempt_at AT TIME ZONE 'UTC', " POSTGRES_RFC3339 ") AS next_attempt_at,"
    " to_char(u.failed_at AT TIME ZONE 'UTC', " POSTGRES_RFC3339 ") AS failed_at, u.error, o.id"
    " FROM holdfast.undelivered u LEFT JOIN holdfast.outbox o USING (shard, sequence)"
    " WHERE u.sink = coalesce($1, u.sink) AND u.state = $2"
    " ORDER BY u.sequence, u.sink LIMIT $3";

static json_int_t number_of(const json_t *record, const char *name)
{
    return json_integer_value(json_object_get(record, name));
}

/* Of the numbers that there are, the least or the largest. */
static void keep_extreme(json_t *total, const json_t *row, const char *name, bool least)
{
    const json_t *value = json_object_get(row, name), *kept = json_object_get(total, name);
    if (json_is_integer(value) && (!json_is_integer(kept) || (json_integer_value(value) <
                                                              json_integer_value(kept)) == least)) {
        json_object_set_new(total, name, json_integer(json_integer_value(value)));
    }
}

/* Adds what one more server says of the same sink. */
static void add_progress(json_t *total, const json_t *row)
{
    static const char *const sums[] = {"pending", "retry", "waiting", "dead"};
    for (size_t i = 0; i < ARRAY_COUNT(sums); i++) {
        json_object_set_new(total, sums[i],
                            json_integer(number_of(total, sums[i]) + number_of(row, sums[i])));
    }
    keep_extreme(total, row, "oldest_ms", false);
    keep_extreme(total, row, "first", true);
    keep_extreme(total, row, "last", false);
    if (!json_is_true(json_object_get(row, "enabled"))) {
        json_object_set_new(total, "enabled", json_false());
    }
}

/* One row a sink, in order of name; takes the rows of all servers. */
static json_t *merge_progress(json_t *rows)
{
    json_t *sinks = json_object(), *merged = json_array(), *row, *total;
    const char *name;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        name = json_string_value(json_object_get(row, "sink"));
        total = json_object_get(sinks, name);
        if (total == NULL) {
            json_object_set(sinks, name, row);
        } else {
            add_progress(total, row);
        }
    }
    json_object_foreach(sinks, name, total)
    {
        /* Everything before the first event that is pending was delivered. */
        bool pending = json_is_integer(json_object_get(total, "first"));
        json_int_t to = pending ? number_of(total, "first") - 1 : number_of(total, "last");
        json_object_set_new(total, "delivered_to", json_integer(to));
        json_object_del(total, "first");
        json_object_del(total, "last");
        json_object_del(total, "server");
        json_array_append(merged, total);
    }
    json_decref(sinks);
    json_decref(rows);
    return merged;
}

static enum ctl_exit list_progress(struct ctl *ctl, struct ctl_servers *s, const char *sink)
{
    const struct postgres_statement statement = {.sql = progress,
                                                 VALUES(sink),
                                                 .wanted = sink != NULL ? "sink" : NULL,
                                                 .hint = "holdfastctl webhook list"};
    json_t *rows;
    enum ctl_exit rv = servers_collect(ctl, s, &statement, &rows);
    if (rv == CTL_OK) {
        ctl_print(ctl,
                  "sink, enabled, delivered_to=UP TO, pending, oldest_ms:time=OLDEST, retry, "
                  "waiting, dead",
                  merge_progress(rows));
    }
    return rv;
}

/* No refused events are fine, but not of a sink that is not there. */
static enum ctl_exit check_sink(struct ctl *ctl, struct ctl_servers *s, const char *sink)
{
    const struct postgres_statement statement = {.sql =
                                                     "SELECT FROM holdfast.sinks WHERE name = $1",
                                                 VALUES(sink),
                                                 .wanted = "sink",
                                                 .hint = "holdfastctl webhook list"};
    json_t *rows;
    enum ctl_exit rv = servers_collect(ctl, s, &statement, &rows);
    json_decref(rows);
    return rv;
}

static int compare_events(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;
    json_int_t i = number_of(x, "event"), k = number_of(y, "event");
    return i != k ? (i < k ? -1 : 1)
                  : strcmp(json_string_value(json_object_get(x, "sink")),
                           json_string_value(json_object_get(y, "sink")));
}

static enum ctl_exit list_refused(struct ctl *ctl, struct ctl_servers *s, const char *sink,
                                  const char *state)
{
    char one_more[24]; /* than is printed: to know whether there are */
    uint64_t limit = ctl_value(ctl, "limit")->u64;
    bool all = ctl_given(ctl, "all");
    snprintf(one_more, sizeof one_more, "%" PRIu64, limit + 1);
    const struct postgres_statement statement = {.sql = refused,
                                                 VALUES(sink, state, all ? NULL : one_more)};
    json_t *records;
    enum ctl_exit rv = sink != NULL ? check_sink(ctl, s, sink) : CTL_OK;
    rv = rv == CTL_OK ? servers_collect(ctl, s, &statement, &records) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    records = output_sorted(records, compare_events);
    bool more = false;
    while (!all && json_array_remove(records, limit) == 0) {
        more = true;
    }
    ctl_print(ctl, "sink, event, type, subject, attempts, next_attempt_at=NEXT ATTEMPT, error",
              records);
    if (more) {
        ctl_say_more(limit);
    }
    return CTL_OK;
}

enum ctl_exit outbox_list(struct ctl *ctl)
{
    const char *sink = ctl_text(ctl, "SINK");
    const char *state = ctl_text(ctl, "state");
    struct ctl_servers s;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect_some(ctl, &s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = state == NULL ? list_progress(ctl, &s, sink) : list_refused(ctl, &s, sink, state);
    rv = rv == CTL_OK ? servers_outcome(&s) : rv;
    servers_release(&s);
    return rv;
}

/* ---- retry, skip, replay ---- */

#define HINT "holdfastctl webhook list, holdfastctl outbox list --state dead"

/* All that there are, or the one that was chosen, to change something. */
static enum ctl_exit open_servers(struct ctl *ctl, struct ctl_servers *s)
{
    enum ctl_exit rv = servers_given(ctl, true, s);
    return rv == CTL_OK ? servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_ROWS, s) : rv;
}

/* The events that are named, as PostgreSQL writes an array; or *all of them. */
static enum ctl_exit read_events(struct ctl *ctl, struct text *list, bool *all)
{
    const struct ctl_value *events = ctl_value(ctl, "EVENT");
    *all = ctl_given(ctl, "all");
    if (*all == events->given) {
        ctl_say("%s", *all ? "--all cannot be combined with event numbers"
                           : "give the event numbers, or --all");
        ctl_hint("holdfastctl outbox list %s --state dead", ctl_text(ctl, "SINK"));
        return CTL_USAGE;
    }
    for (size_t i = 0; i < events->items_count; i++) {
        text_appendf(list, "%s%s", i == 0 ? "{" : ",", events->items[i]);
    }
    text_appendf(list, "}");
    return CTL_OK;
}

/* Of several servers each has some of the events: together they must have all that were named. */
static enum ctl_exit check_refused(struct ctl *ctl, struct ctl_servers *s, const char *sink,
                                   const char *events)
{
    const struct postgres_statement statement = {
        .sql = "SELECT x AS event FROM unnest($2::bigint[]) x WHERE EXISTS"
               " (SELECT FROM holdfast.undelivered u WHERE u.sink = $1 AND u.sequence = x)",
        VALUES(sink, events)};
    size_t wanted = ctl_value(ctl, "EVENT")->items_count;
    json_t *rows;
    enum ctl_exit rv = servers_collect(ctl, s, &statement, &rows);
    if (rv == CTL_OK && json_array_size(rows) < wanted) {
        ctl_say("%zu of %zu events are not among the failed events of %s; nothing was changed",
                wanted - json_array_size(rows), wanted, sink);
        ctl_hint(HINT);
        rv = CTL_REFUSED;
    }
    json_decref(rows);
    return rv;
}

/* function: of the schema; it returns how many events that were. settled: the name of this number. */
static enum ctl_exit settle_on(struct ctl *ctl, struct ctl_servers *s, const char *function,
                               const char *sink, const char *events, const char *settled)
{
    char sql[400];
    /* On several servers each gets the events that it has. */
    snprintf(sql, sizeof sql,
             s->known.count == 1
                 ? "SELECT holdfast.%s($1, $2) AS %s"
                 : "SELECT holdfast.%s($1, CASE WHEN $2::bigint[] IS NOT NULL THEN ARRAY("
                   "SELECT u.sequence FROM holdfast.undelivered u WHERE u.sink = $1"
                   " AND u.sequence = ANY ($2::bigint[])) END) AS %s",
             function, settled);
    const struct postgres_statement statement = {
        .sql = sql, VALUES(sink, events), .hint = HINT, .sink = sink};
    json_t *records;
    enum ctl_exit rv = servers_change(ctl, s, &statement, ctl->timeout_ms, false, &records);
    if (rv == CTL_OK) {
        ctl_print(ctl, settled, servers_sum(records));
        json_decref(records);
    }
    return rv;
}

/* retry and skip. */
static enum ctl_exit settle(struct ctl *ctl, enum audit_action action, const char *function,
                            const char *settled, const char *warning)
{
    struct text list = TEXT_INIT;
    struct ctl_servers s;
    bool all;
    const char *sink = ctl_text(ctl, "SINK");
    enum ctl_exit rv = read_events(ctl, &list, &all);
    if (rv == CTL_OK && all) {
        rv = ctl_confirm(ctl, sink, "%s: %s", sink, warning);
    }
    const char *events = all ? NULL : text_cstring(&list);
    rv = rv == CTL_OK ? open_servers(ctl, &s) : rv;
    if (rv == CTL_OK) {
        rv = s.known.count > 1 && !all ? check_refused(ctl, &s, sink, events) : CTL_OK;
        rv = rv == CTL_OK ? settle_on(ctl, &s, function, sink, events, settled) : rv;
        servers_release(&s);
    }
    (void)ctl_note(ctl, rv, action, sink, "events %s", all ? "--all" : events);
    text_close(&list);
    return rv;
}

enum ctl_exit outbox_retry(struct ctl *ctl)
{
    return settle(ctl, AUDIT_OUTBOX_RETRY, "retry_events", "retried",
                  "all failed events will be retried now");
}

enum ctl_exit outbox_skip(struct ctl *ctl)
{
    return settle(ctl, AUDIT_OUTBOX_SKIP, "skip_events", "skipped",
                  "the dead events will never be delivered");
}

static enum ctl_exit replay_on(struct ctl *ctl, struct ctl_servers *s,
                               const struct postgres_statement *statement, bool dry)
{
    json_t *records;
    enum ctl_exit rv = servers_change(ctl, s, statement, ctl->timeout_ms, dry, &records);
    if (rv == CTL_OK) {
        json_t *total = servers_sum(records);
        json_object_set_new(total, "from", json_null());
        for (size_t i = 0; i < json_array_size(records); i++) {
            keep_extreme(total, json_array_get(json_array_get(records, i), 0), "from", true);
        }
        ctl_print(ctl, "replayed=EVENTS, from", total);
        json_decref(records);
    }
    return rv;
}

enum ctl_exit outbox_replay(struct ctl *ctl)
{
    /* The time of events never goes backwards, so the first one after a moment is where to begin.
     */
    static const char sql[] =
        "SELECT holdfast.replay($1, f.sequence) AS replayed, f.sequence AS \"from\" FROM ("
        " SELECT coalesce($2::bigint, min(sequence)) AS sequence FROM holdfast.outbox WHERE $2 IS "
        "NULL"
        " AND created_at >= CASE WHEN $4::boolean THEN now() ELSE 'epoch' END"
        "  + $3::bigint * interval '1 millisecond') f";
    const char *sink = ctl_text(ctl, "SINK");
    const struct ctl_value *since = ctl_value(ctl, "since");
    bool dry = ctl_given(ctl, "dry-run");
    enum ctl_exit rv = CTL_OK;
    if (ctl_given(ctl, "from") == since->given) {
        return ctl_usage(ctl, "give either --from or --since");
    }
    if (!dry) {
        rv = ctl_confirm(ctl, sink, "%s: all events from that point on will be delivered again",
                         sink);
    }
    char ms[24];
    snprintf(ms, sizeof ms, "%" PRId64, since->i64);
    const struct postgres_statement statement = {
        .sql = sql,
        VALUES(sink, ctl_text(ctl, "from"), ms, since->relative ? "true" : "false"),
        .hint = HINT,
        .sink = sink};
    struct ctl_servers s;
    rv = rv == CTL_OK ? open_servers(ctl, &s) : rv;
    if (rv == CTL_OK) {
        rv = replay_on(ctl, &s, &statement, dry);
        servers_release(&s);
    }
    const char *start = since->given ? "since" : "from";
    return ctl_note(ctl, rv, AUDIT_OUTBOX_REPLAY, sink, "--%s %s", start, ctl_text(ctl, start));
}
