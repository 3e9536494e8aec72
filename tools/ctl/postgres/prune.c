/* outbox prune: deletes old events that every sink has received.
 *
 * The work is done by functions of the schema (storage/postgres/schema/functions/prune.sql), a batch in each
 * transaction. Killed between two batches, or in one, the next run goes on from there. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/prune.h"

#define BATCH_EVENTS "20000"

#define COLUMNS "events, up_to, older_than, held_by, held_event, pruned"

enum ctl_exit prune_run(struct ctl *ctl, PGconn *c, const char *sql, const char *const *values,
                        int count, bool dry, json_t **record)
{
    const struct postgres_statement statement = {
        .sql = sql, .values = values, .count = count, .hint = "holdfastctl migrate up"};
    json_t *records;
    enum ctl_exit rv = postgres_change(ctl, c, &statement, 0, dry, &records);
    if (rv == CTL_OK) {
        CHECK(json_array_size(records) == 1);
        *record = json_incref(json_array_get(records, 0));
        json_decref(records);
    }
    return rv;
}

enum ctl_exit prune_begin(struct ctl *ctl, const char *name, const char *what,
                          struct ctl_servers *s, char moment[static PRUNE_MOMENT_SIZE])
{
    /* Years are those of the calendar, as in laws: 3650 days are two or three short of ten years. */
    const struct ctl_value *age = ctl_value(ctl, "older-than");
    bool in_years = age->text[strlen(age->text) - 1] == 'y';
    char number[24];
    snprintf(number, sizeof number, "%" PRIu64, in_years ? age->u64 / PARSE_YEAR_MS : age->u64);
    const char *const values[] = {number, in_years ? "1 year" : "1 millisecond"};
    json_t *record;
    enum ctl_exit rv = servers_given(ctl, true, s);
    if (rv == CTL_OK && name != NULL && !ctl_given(ctl, "dry-run")) {
        rv = ctl_confirm(ctl, name, "%s", what);
    }
    rv = rv == CTL_OK ? servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_SHARDS, s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = prune_run(
        ctl, s->connections[0],
        "SELECT to_char(now() AT TIME ZONE 'UTC' - $1::bigint * $2::interval, " POSTGRES_RFC3339
        ") AS older_than",
        values, 2, true, &record);
    if (rv == CTL_OK) {
        const char *text = json_string_value(json_object_get(record, "older_than"));
        str_copy(moment, PRUNE_MOMENT_SIZE, str_from(text));
        json_decref(record);
    } else {
        servers_release(s);
    }
    return rv;
}

static enum ctl_exit prune_events(struct ctl *ctl, PGconn *c, const char *moment, json_t *total)
{
    json_int_t events = 0;
    bool more = true;
    enum ctl_exit rv = CTL_OK;
    while (rv == CTL_OK && more) {
        json_t *batch;
        rv = prune_run(ctl, c, "SELECT * FROM holdfast.prune_outbox($1, " BATCH_EVENTS ")", &moment,
                       1, false, &batch);
        if (rv == CTL_OK) {
            events += json_integer_value(json_object_get(batch, "events"));
            more = json_is_true(json_object_get(batch, "more"));
            json_object_del(batch, "more");
            json_object_update(total, batch);
            json_decref(batch);
        }
    }
    json_object_set_new(total, "events", json_integer(events));
    if (rv != CTL_OK && events > 0) {
        ctl_say("%lld events were pruned before the error; run the same command again to continue",
                (long long)events);
    }
    return rv;
}

static enum ctl_exit count_events(struct ctl *ctl, PGconn *c, const char *moment, json_t *total)
{
    json_t *found;
    enum ctl_exit rv =
        prune_run(ctl, c,
                  "SELECT (SELECT count(*) FROM holdfast.outbox x WHERE x.sequence > p.after_event"
                  " AND x.sequence <= p.up_to) AS events, p.up_to, p.held_by, p.held_event"
                  " FROM holdfast.prunable_events($1, 4611686018427387904) p",
                  &moment, 1, true, &found);
    if (rv == CTL_OK) {
        json_object_update(total, found);
        json_decref(found);
    }
    return rv;
}

/* On one server. *total: what was done, the caller's; NULL when that is not known. */
static enum ctl_exit prune_server(struct ctl *ctl, PGconn *c, const char *moment, bool dry,
                                  json_t **total)
{
    *total = json_pack("{s:s}", "older_than", moment);
    enum ctl_exit rv =
        dry ? count_events(ctl, c, moment, *total) : prune_events(ctl, c, moment, *total);
    if (rv != CTL_OK) {
        json_decref(*total);
        *total = NULL;
        return rv;
    }
    json_object_set_new(*total, "pruned", json_boolean(!dry));
    const char *sink = json_string_value(json_object_get(*total, "held_by"));
    if (sink != NULL) {
        ctl_say(
            "the sink %s has not received event %lld yet: that event and all later ones are kept",
            sink, (long long)json_integer_value(json_object_get(*total, "held_event")));
        ctl_hint("holdfastctl outbox list %s, or holdfastctl webhook remove %s if the sink is no "
                 "longer needed",
                 sink, sink);
        rv = CTL_FAILURE;
    }
    return rv;
}

/* What was done on each server; of a single one as it always was. */
static void print_totals(struct ctl *ctl, const struct ctl_servers *s, json_t *totals)
{
    for (size_t i = 0; s->known.count > 1 && i < json_array_size(totals); i++) {
        json_object_set_new(json_array_get(totals, i), "server",
                            json_string(s->known.items[i].name));
    }
    if (s->known.count > 1) {
        ctl_print(ctl, "server, " COLUMNS, json_incref(totals));
    } else if (json_array_size(totals) == 1) {
        ctl_print(ctl, COLUMNS, json_incref(json_array_get(totals, 0)));
    }
    json_decref(totals);
}

enum ctl_exit outbox_prune(struct ctl *ctl)
{
    struct ctl_servers s;
    char moment[PRUNE_MOMENT_SIZE];
    bool dry = ctl_given(ctl, "dry-run");
    enum ctl_exit rv =
        prune_begin(ctl, "outbox",
                    "old events will be deleted, and a cluster restored from a backup older than "
                    "them will no longer be able to adopt this database",
                    &s, moment);
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *totals = json_array();
    for (size_t i = 0; i < s.known.count; i++) {
        json_t *total;
        enum ctl_exit one = prune_server(ctl, s.connections[i], moment, dry, &total);
        rv = one != CTL_OK ? one : rv;
        if (total == NULL) {
            break;
        }
        json_array_append_new(totals, total);
    }
    /* A run that fails can have deleted some batches. */
    bool finished = json_array_size(totals) == s.known.count;
    print_totals(ctl, &s, totals);
    servers_release(&s);
    (void)ctl_note(ctl, finished ? CTL_OK : CTL_UNKNOWN, AUDIT_OUTBOX_PRUNE, "", "before %s",
                   moment);
    return rv;
}
