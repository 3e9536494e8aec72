/* persist accept-loss: PostgreSQL has lost events that no node has any more, and writing is to go on all the same.
 *
 * Happy path: the leader says from which event on it can write again → each server's watermarks say how far it is; the
 * events in between are lost → a person confirms that → the cluster records the loss (loss_record.c) → the watermarks pass
 * over the events → the leader writes from its oldest event on → once it has caught up, what is in its memory and not in
 * PostgreSQL gets rows (persist_rewrite.c).
 *
 * A server may have lost whole shards, with the move that brought them: they begin anew there, and then are behind like any
 * other (lost_shards.c).
 *
 * Failure modes: interrupted, the same command goes on. While it waits for the leader, a busy cluster may need the room of
 * its oldest events: then those are passed over, too. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "net/client/backup_health.h"
#include "net/client/cluster_health.h"
#include "tools/ctl/cluster/survey.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/loss_record.h"
#include "tools/ctl/postgres/lost_shards.h"
#include "tools/ctl/postgres/persist_rewrite.h"

#define POLL_MS 200

struct loss { /* of events, as far as the servers say */
    json_int_t first, last;
    bool told;
    bool is_recorded; /* loss_record_latest has written its audit entry */
};

static enum ctl_exit check_cluster(struct ctl *ctl, const struct ctl_servers *s)
{
    char ours[CTL_CLUSTER_SIZE], theirs[CTL_CLUSTER_SIZE];
    enum ctl_exit rv = ctl_read_cluster(ctl, ours);
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        servers_read_cluster(s->connections[i], theirs);
        if (strcmp(ours, theirs) != 0) {
            ctl_say("the database of the PostgreSQL server '%s' belongs to %s%s, not to this "
                    "cluster: nothing was changed",
                    s->known.items[i].name, theirs[0] != '\0' ? "cluster " : "no cluster", theirs);
            ctl_hint("the --postgres-url from the nodes' configuration");
            rv = CTL_REFUSED;
        }
    }
    return rv;
}

/* The event up to which a shard's database must have all, for the leader to write there: two arrays. */
static void put_needed(const struct rewrite_leader *l, struct text *shards, struct text *sequences)
{
    for (uint32_t i = 0; i < l->shards; i++) {
        uint64_t needed = l->events_oldest - 1;
        if (l->servers > 1 && l->acked[i] < needed) { /* the others' events have left memory */
            needed = l->acked[i];
        }
        text_appendf(shards, "%s%u", i == 0 ? "{" : ",", i);
        text_appendf(sequences, "%s%" PRIu64, i == 0 ? "{" : ",", needed);
    }
    text_append(shards, "}", 1);
    text_append(sequences, "}", 1);
}

static void add_shard(struct loss *loss, const json_t *record)
{
    json_int_t from = json_integer_value(json_object_get(record, "lost_from"));
    json_int_t to = json_integer_value(json_object_get(record, "lost_to"));
    loss->first = loss->first == 0 || from < loss->first ? from : loss->first;
    loss->last = to > loss->last ? to : loss->last;
}

/* Says for each server what is lost. */
static void say_lost(const struct ctl_servers *s, const json_t *records)
{
    for (size_t i = 0; i < s->known.count; i++) {
        const json_t *shards = json_array_get(records, i), *record;
        struct loss here = {0};
        size_t k;
        json_array_foreach(shards, k, record)
        {
            add_shard(&here, record);
        }
        if (k > 0) {
            ctl_say("the PostgreSQL server '%s' lacks events %lld to %lld of %zu shards, and no "
                    "node has them any more",
                    s->known.items[i].name, (long long)here.first, (long long)here.last, k);
        }
    }
}

/* Moves the watermarks behind what is lost; dry: only tells what that is. */
static enum ctl_exit pass_over(struct ctl *ctl, struct ctl_servers *s,
                               const struct rewrite_leader *l, bool dry, struct loss *loss)
{
    struct text shards = TEXT_INIT, sequences = TEXT_INIT;
    put_needed(l, &shards, &sequences);
    const struct postgres_statement statement = {
        .sql = "UPDATE holdfast.watermark w SET sequence = n.sequence"
               " FROM unnest($1::integer[], $2::bigint[]) n (shard, sequence)"
               " JOIN holdfast.watermark old ON old.shard = n.shard"
               " WHERE w.shard = n.shard AND w.sequence < n.sequence"
               " RETURNING old.sequence + 1 AS lost_from, n.sequence AS lost_to",
        VALUES(text_cstring(&shards), text_cstring(&sequences)),
        .unknown_hint = "the same command again"};
    json_t *records, *server, *record;
    size_t i, k;
    enum ctl_exit rv = servers_change(ctl, s, &statement, ctl->timeout_ms, dry, &records);
    text_close(&shards);
    text_close(&sequences);
    if (rv != CTL_OK) {
        return rv;
    }
    json_array_foreach(records, i, server)
    {
        json_array_foreach(server, k, record)
        {
            add_shard(loss, record);
        }
    }
    if (!loss->told) {
        say_lost(s, records);
        loss->told = true;
    }
    json_decref(records);
    return CTL_OK;
}

/* The leader can load outdated rows as soon as the watermarks have moved, so the cluster learns of the loss first. */
static enum ctl_exit give_up_events(struct ctl *ctl, struct ctl_servers *s,
                                    const struct rewrite_leader *l, struct loss *loss)
{
    struct loss further = {.told = true};
    enum ctl_exit rv = pass_over(ctl, s, l, true, &further);
    if (rv != CTL_OK || further.last == 0) {
        return rv;
    }
    rv = loss_record_latest(ctl, l, further.first, further.last);
    loss->is_recorded = loss->is_recorded || rv == CTL_OK;
    return rv == CTL_OK ? pass_over(ctl, s, l, false, loss) : rv;
}

/* Whether the databases have every event before `next`. They are asked themselves: the leader may not know yet that one has
 * lost some. */
static bool is_written(const struct ctl_servers *s, uint64_t next)
{
    bool written = true;
    for (size_t i = 0; i < s->known.count && written; i++) {
        PGresult *r = PQexec(s->connections[i], "SELECT min(sequence) FROM holdfast.watermark");
        written = PQntuples(r) == 1 && (PQgetisnull(r, 0, 0) || /* no shard lies there */
                                        strtoull(PQgetvalue(r, 0, 0), NULL, 10) + 1 >= next);
        PQclear(r);
    }
    return written;
}

/* Until all events that there are now are in PostgreSQL. */
static enum ctl_exit wait_written(struct ctl *ctl, struct ctl_servers *s, struct loss *loss)
{
    uint64_t deadline_ms = clock_monotonic_ms() + ctl_value(ctl, "wait")->u64;
    for (uint64_t next = 0;;) {
        struct rewrite_leader l;
        enum ctl_exit rv = rewrite_ask_leader(ctl, &l);
        next = next == 0 ? l.events_next : next;
        if (rv == CTL_OK && !l.connected) {
            rv = give_up_events(ctl, s, &l, loss);
        }
        if (rv != CTL_OK || (l.connected && l.events_first >= next && is_written(s, next))) {
            return rv;
        }
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say(
                "the loss is accepted, but the leader has not written all of its events yet%s%s",
                l.error[0] != '\0' ? ": " : "", l.error);
            ctl_hint("holdfastctl persist status; then the same command again to finish");
            return CTL_FAILURE;
        }
        clock_sleep_ms(POLL_MS);
    }
}

static void print(struct ctl *ctl, const struct loss *loss, const struct rewritten *r, bool done)
{
    ctl_print(ctl, "lost_from, lost_to=TO, orders, eligibilities, payments, accepted",
              json_pack("{s:I, s:I, s:I, s:I, s:I, s:b}", "lost_from", loss->first, "lost_to",
                        loss->last, "orders", r->orders, "eligibilities", r->eligibilities,
                        "payments", r->payments, "accepted", (int)done));
    if (done && r->unpaid > 0) {
        ctl_say("%lld of these orders were paid, but their payment records are lost: look them up "
                "at the payment platform",
                (long long)r->unpaid);
    }
    if (done && loss->last > 0) {
        ctl_say("events %lld to %lld are lost, including any refunds and changes to stock and "
                "sales among them, events not yet delivered to webhooks, and orders that were no "
                "longer in memory",
                (long long)loss->first, (long long)loss->last);
        ctl_hint("holdfastctl audit lists what is still missing");
    }
}

/* Goes on behind what is lost, and writes what memory has of it. */
static enum ctl_exit go_on(struct ctl *ctl, struct ctl_servers *s, struct loss *loss,
                           struct rewritten *written)
{
    struct rewrite_missing missing = {0};
    enum ctl_exit rv = wait_written(ctl, s, loss);
    rv = rv == CTL_OK ? rewrite_find(ctl, s, &missing) : rv;
    /* An event that finds a newer row stops all writing: all that are in memory come first. */
    rv = rv == CTL_OK && rewrite_any(&missing) ? wait_written(ctl, s, loss) : rv;
    rv = rv == CTL_OK ? rewrite_missing(ctl, s, &missing, written) : rv;
    rewrite_release(&missing);
    return rv;
}

/* The leader marks a database into which it writes lost events again. Here it cannot, because it refuses the database. */
static enum ctl_exit mark_sinks_suspect(const struct ctl_servers *s)
{
    static const char sql[] = "DO $$ BEGIN UPDATE holdfast.cluster SET sinks_suspect_since = now();"
                              " EXCEPTION WHEN insufficient_privilege THEN NULL; END $$";
    for (size_t i = 0; i < s->known.count; i++) {
        PGresult *r = PQexec(s->connections[i], sql);
        bool done = PQresultStatus(r) == PGRES_COMMAND_OK;
        PQclear(r);
        if (!done) {
            ctl_say("the PostgreSQL server '%s': %s", s->known.items[i].name,
                    postgres_error(s->connections[i]));
            ctl_hint("the same command again");
            return CTL_FAILURE;
        }
    }
    ctl_say("warning: %s", CLUSTER_SINKS_SUSPECT);
    return CTL_OK;
}

/* A continuous backup has the events that this command would give up. */
static enum ctl_exit name_backup(struct ctl *ctl)
{
    struct survey survey;
    enum ctl_exit rv = survey_take(ctl, &survey);
    const struct backup_health backup = backup_health_of(&survey.view);
    if (rv == CTL_OK && backup.report != NULL) {
        ctl_say("this cluster has a continuous backup (state: %s). Rebuild PostgreSQL from it "
                "instead of accepting a loss",
                backup.state);
        ctl_hint(
            "stop the services, then: holdfastctl backup restore /var/lib/holdfast-backup "
            "unused.snapshot (docs/operations/backup-and-restore.md, Restore only PostgreSQL)");
    }
    survey_close(&survey);
    return rv;
}

static void warn_of_withheld_units(const struct rewrite_leader *l)
{
    if (!l->has_withheld_in_ledger) {
        return;
    }
    ctl_say(
        "warning: this cluster was restored, and only PostgreSQL's stock history records the units "
        "that are withheld for lost orders. If those entries are lost, the next count or import "
        "puts these units on sale");
    ctl_hint("find the unshipped lost orders in the list of losses that you saved, and leave their "
             "units out "
             "of every count until they are shipped or released");
}

/* Reports the better way first, and then what accepting the loss would mean. */
static enum ctl_exit explain_loss(struct ctl *ctl, struct ctl_servers *s,
                                  const struct rewrite_leader *l, bool has_lost_shards,
                                  struct loss *loss)
{
    struct loss found = {.told = true};
    enum ctl_exit rv = pass_over(ctl, s, l, true, &found);
    if (rv != CTL_OK || (found.last == 0 && !has_lost_shards)) {
        *loss = found;
        return rv;
    }
    rv = name_backup(ctl);
    rv = rv == CTL_OK ? pass_over(ctl, s, l, true, loss) : rv;
    if (rv == CTL_OK) {
        warn_of_withheld_units(l);
    }
    return rv;
}

static enum ctl_exit accept_loss(struct ctl *ctl, struct ctl_servers *s)
{
    bool dry = ctl_given(ctl, "dry-run");
    struct rewrite_leader l;
    struct rewritten written = {0};
    struct lost_shards shards;
    struct loss loss = {0};
    enum ctl_exit rv = check_cluster(ctl, s);
    rv = rv == CTL_OK ? lost_shards_find(ctl, s, &shards) : rv;
    rv = rv == CTL_OK && shards.count == 0 ? servers_check_all(ctl, s) : rv;
    rv = rv == CTL_OK ? rewrite_ask_leader(ctl, &l) : rv;
    rv = rv == CTL_OK ? explain_loss(ctl, s, &l, shards.count > 0, &loss) : rv;
    if (rv == CTL_OK && !dry && (loss.last > 0 || shards.count > 0)) {
        rv = ctl_confirm(
            ctl, "loss",
            "these events will be permanently lost, and writing will resume after them");
        rv = rv == CTL_OK ? mark_sinks_suspect(s) : rv;
    }
    if (rv == CTL_OK && !dry && shards.count > 0) {
        rv = lost_shards_create(ctl, s, &shards);
        rv = rv == CTL_OK ? servers_check_all(ctl, s) : rv;
    }
    if (rv == CTL_OK && !dry) {
        rv = go_on(ctl, s, &loss, &written);
        if (!loss.is_recorded) { /* A run that gives up no events can still rewrite rows. */
            (void)ctl_note(ctl, rv == CTL_OK ? CTL_OK : CTL_UNKNOWN, AUDIT_PERSIST_ACCEPT_LOSS, "",
                           "events %lld to %lld", (long long)loss.first, (long long)loss.last);
        }
    }
    if (rv == CTL_OK && loss.last == 0 && (!dry || shards.count == 0)) {
        rv = loss_report_earlier(ctl, s, &l, dry);
    }
    if (rv == CTL_OK) {
        print(ctl, &loss, &written, !dry);
    }
    if (rv == CTL_OK && !dry && loss.last > 0) {
        ctl_say("the loss is recorded: " LOSS_CONSEQUENCE);
    }
    return rv;
}

enum ctl_exit persist_accept_loss(struct ctl *ctl)
{
    struct ctl_servers s;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_ANY, &s) : rv;
    if (rv == CTL_OK) {
        rv = accept_loss(ctl, &s);
        servers_release(&s);
    }
    return rv;
}
