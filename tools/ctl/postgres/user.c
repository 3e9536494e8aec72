/* user erase: a person's data in PostgreSQL and in the audit log, on request.
 *
 * What it owns: the proof that no node knows the user any more. Rows of what is in memory must not change: the next
 * event would not fit them. The rows are changed by holdfast.erase_user (storage/postgres/schema/functions/erase.sql), in one
 * transaction.
 *
 * Happy path: a log index and the sales at it, from the leader → in none of them the user has anything, and no denial
 * → PostgreSQL has every event up to there, and every entry of the audit log → the rows are changed → the nodes forget the
 * name in the audit log, and PostgreSQL after them.
 *
 * Who works for the shop is another person than a buyer of the same name: --only leaves one of them as they are. A cluster
 * without PostgreSQL has the nodes' audit log alone.
 *
 * Failure modes: an id of which PostgreSQL has nothing is refused, for it may be mistyped. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/command/command.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/postgres/servers.h"
#include "tools/ctl/postgres/user_log.h"

#define POLL_MS 50

struct erasure {
    const char *user;
    unsigned as; /* PERSON_STAFF, PERSON_BUYER */
    bool dry;
    bool has_database; /* the cluster */
    char cluster[CTL_CLUSTER_SIZE];
    char index[24]; /* of the log, when the nodes did not know the user; what is newer stays */
};

/* Refuses when the user has orders or a right in the sale, or waits there. */
static enum ctl_exit check_sale(struct ctl *ctl, const Holdfast__Sale *sale, const char *user)
{
    Holdfast__GetEligibility body = HOLDFAST__GET_ELIGIBILITY__INIT;
    Holdfast__Response *response;
    body.sale = sale->id;
    body.user = ctl_lend(user);
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_ELIGIBILITY, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    if (sale->catalogue) {
        ctl_say("the cluster still needs the user's data: the user has unpaid or recently changed "
                "orders in the catalogue sale %s; nothing was changed",
                sale->id);
        ctl_hint("the same command 24 h (--idempotency-retention of the nodes) after the last of "
                 "them has ended or changed: holdfastctl order list --sale %s --user %s",
                 shell_word(sale->id), shell_word(user));
        ctl_free(response);
        return CTL_REFUSED;
    }
    char closes[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(sale->closes_ms, closes);
    bool over = sale->closes_ms <= response->time_ms;
    ctl_say("the cluster still needs the user's data: the user has orders, an eligibility or a "
            "waiting line entry in the sale %s, which close%s at %s; nothing was changed",
            sale->id, over ? "d" : "s", closes);
    if (!over && sale->phase == SALE_CLOSED) {
        ctl_say("the sale was closed by hand; you can shorten the wait with: "
                "holdfastctl sale put --closes now -- %s",
                shell_word(sale->id));
    }
    ctl_hint("the same command 24 h after that time (--idempotency-retention of the nodes), and "
             "as long after the last change of the user's orders in it: "
             "holdfastctl order list --sale %s",
             shell_word(sale->id));
    ctl_free(response);
    return CTL_REFUSED;
}

static enum ctl_exit check_sales(struct ctl *ctl, const char *user)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {
        .question = {HOLDFAST__REQUEST__BODY_LIST_SALES, &list, CLIENT_TARGET_LEADER}};
    enum ctl_exit rv = CTL_OK;
    while (rv == CTL_OK && ctl_next_page(ctl, &pages)) {
        for (size_t i = 0; rv == CTL_OK && i < pages.count; i++) {
            rv = check_sale(ctl, pages.items[i], user);
        }
    }
    ctl_free(pages.page);
    return rv == CTL_OK ? pages.rv : rv;
}

static enum ctl_exit check_denial(struct ctl *ctl, const char *user)
{
    Holdfast__GetDenial body = HOLDFAST__GET_DENIAL__INIT;
    Holdfast__Response *response;
    body.user = ctl_lend(user);
    enum ctl_exit rv = ctl_find(ctl, ASK(GET_DENIAL, &body, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK && response != NULL) {
        ctl_say(
            "the user is on the denylist, or has strikes for unpaid orders; nothing was changed");
        ctl_hint("holdfastctl denylist remove %s, then this command again", shell_word(user));
        rv = CTL_REFUSED;
    }
    ctl_free(response);
    return rv;
}

/* Waits until PostgreSQL has every event that there is now: a late one would bring the user back. */
static enum ctl_exit wait_persisted(struct ctl *ctl)
{
    uint64_t deadline_ms = clock_monotonic_ms() + ctl->timeout_ms, next = 0;
    for (;;) {
        Holdfast__Response *response;
        enum ctl_exit rv = ctl_ask(ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response);
        if (rv != CTL_OK) {
            return rv;
        }
        next = next == 0 ? response->persist_status->events_next : next;
        bool done = response->persist_status->events_first >= next;
        ctl_free(response);
        if (done) {
            return CTL_OK;
        }
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say("PostgreSQL does not have all events yet; nothing was changed");
            ctl_hint("holdfastctl persist status");
            return CTL_UNREACHABLE;
        }
        clock_sleep_ms(POLL_MS);
    }
}

/* ---- the audit log, which the nodes keep in memory, too ---- */

/* Waits until PostgreSQL has every entry that there is now: a late one would bring the user back. */
static enum ctl_exit wait_copied(struct ctl *ctl, PGconn *first)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    Holdfast__Response *response;
    uint64_t deadline_ms = clock_monotonic_ms() + ctl->timeout_ms;
    char newest[24] = "0";
    body.limit = 1;
    enum ctl_exit rv = ctl_ask(ctl, ASK(LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK || response->audit_log->n_items == 0) {
        ctl_free(response);
        return rv;
    }
    snprintf(newest, sizeof newest, "%" PRIu64, response->audit_log->items[0]->id);
    ctl_free(response);
    while (postgres_value(first, "SELECT FROM holdfast.audit_log WHERE id >= $1 LIMIT 1", newest,
                          NULL, 0) != 1) {
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say("the leader has not copied the audit log to PostgreSQL in time");
            ctl_hint("check the leader's log for the cause, then run the same command again");
            return CTL_UNREACHABLE;
        }
        clock_sleep_ms(POLL_MS);
    }
    return CTL_OK;
}

/* What the cluster is, and how far its log is. */
static enum ctl_exit read_cluster(struct ctl *ctl, struct erasure *e)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv == CTL_OK) {
        const Holdfast__NodeStatusResult *s = response->node_status;
        e->has_database = !s->no_database;
        snprintf(e->index, sizeof e->index, "%" PRIu64, s->applied_index);
    }
    ctl_free(response);
    return rv;
}

/* ---- PostgreSQL ---- */

/* The server that the user's shard lies on; NULL after saying why there is none. */
static PGconn *find_home(const struct ctl_servers *s, const char *user)
{
    static const char sql[] = "SELECT FROM holdfast.cluster c JOIN holdfast.watermark w"
                              " ON w.shard = holdfast.shard($1, c.shards)";
    for (size_t i = 0; i < s->known.count && s->known.count > 1; i++) {
        if (postgres_value(s->connections[i], sql, user, NULL, 0) == 1) {
            return s->connections[i];
        }
    }
    if (s->known.count == 1) {
        return s->connections[0];
    }
    ctl_say("the user's shard is on none of these PostgreSQL servers now; nothing was changed");
    ctl_hint("holdfastctl shard list");
    return NULL;
}

static bool is_empty(const json_t *record)
{
    static const char *const counts[] = {"orders",    "eligibilities", "events",
                                         "set_aside", "changes",       "audit_entries"};
    for (size_t i = 0; i < ARRAY_COUNT(counts); i++) {
        if (json_integer_value(json_object_get(record, counts[i])) != 0) {
            return false;
        }
    }
    return true;
}

/* An audit log names nobody so. */
static enum ctl_exit refuse_stranger(const struct erasure *e)
{
    ctl_say("the name '%s' does not appear in the audit log%s, or it was already erased; nothing "
            "was changed",
            e->user,
            e->has_database && (e->as & PERSON_STAFF) != 0 ? " or the histories of sales and stock"
                                                           : "");
    ctl_hint(
        "holdfastctl audit-log shows the names; for the credential warehouse/tom, the name is tom");
    return CTL_REFUSED;
}

/* Nothing was found: perhaps the id is mistyped. Names one that differs only in case. */
static enum ctl_exit refuse_unknown(struct ctl *ctl, const struct ctl_servers *s,
                                    const struct erasure *e)
{
    const char *user = e->user;
    const struct postgres_statement statement = {
        .sql = "SELECT user_id FROM holdfast.orders"
               " WHERE lower(user_id) = lower($1) AND user_id <> $1"
               " UNION ALL SELECT user_id FROM holdfast.eligibilities"
               " WHERE lower(user_id) = lower($1) AND user_id <> $1 LIMIT 1",
        .values = &user,
        .count = 1};
    if ((e->as & PERSON_BUYER) == 0) {
        return refuse_stranger(e);
    }
    ctl_say("PostgreSQL has no data for the user '%s': there is no such user, or the data was "
            "already erased; nothing was changed",
            user);
    for (size_t i = 0; i < s->known.count; i++) {
        json_t *records;
        enum ctl_exit rv = postgres_change(ctl, s->connections[i], &statement, 0, true, &records);
        if (rv != CTL_OK) {
            return rv;
        }
        const char *other =
            json_string_value(json_object_get(json_array_get(records, 0), "user_id"));
        if (other != NULL) {
            ctl_say("there is a user '%s': user ids are case-sensitive", other);
            ctl_hint("holdfastctl user erase %s --dry-run", shell_word(other));
            json_decref(records);
            return CTL_REFUSED;
        }
        json_decref(records);
    }
    return CTL_REFUSED;
}

/* What people and payment platforms wrote may lie on other servers than the orders. Before their user is replaced: an
 * interrupted command is given again, and must find them. */
static enum ctl_exit erase_texts_elsewhere(struct ctl *ctl, const struct ctl_servers *s,
                                           PGconn *home, const char *user, bool dry)
{
    static const struct {
        const char *find, *erase;
    } texts[] = {{"SELECT holdfast.payments_of($1)::text AS ids",
                  "SELECT holdfast.erase_texts_of($1::text[]) AS erased"},
                 {"SELECT holdfast.orders_of($1)::text AS ids",
                  "SELECT holdfast.erase_reasons_of($1::bigint[]) AS erased"}};
    enum ctl_exit rv = CTL_OK;
    for (size_t k = 0; rv == CTL_OK && k < ARRAY_COUNT(texts) && s->known.count > 1; k++) {
        json_t *records = NULL;
        const char *ids;
        struct postgres_statement statement = {
            .sql = texts[k].find, .values = &user, .count = 1, .hint = "holdfastctl migrate up"};
        rv = postgres_change(ctl, home, &statement, 0, true, &records);
        ids = json_string_value(json_object_get(json_array_get(records, 0), "ids"));
        statement.sql = texts[k].erase;
        statement.values = &ids;
        for (size_t i = 0; rv == CTL_OK && i < s->known.count; i++) {
            json_t *erased = NULL;
            if (s->connections[i] != home) {
                rv = postgres_change(ctl, s->connections[i], &statement, 0, dry, &erased);
                json_decref(erased);
            }
        }
        json_decref(records);
    }
    return rv;
}

/* After a failure: what was done before it. Nobody can ask for the new id again. */
static void say_half_done(const struct ctl *ctl, const char *what, const json_t *record)
{
    if (!ctl_given(ctl, "dry-run") && !is_empty(record)) {
        ctl_say("the error occurred while erasing from %s. The user's orders and events are "
                "already erased, and their new user id is %s",
                what, json_string_value(json_object_get(record, "pseudonym")));
        ctl_hint("the same command again: it erases the rest, or reports that nothing is left");
    }
}

/* Who works for the shop may stand in the histories of sales and stock, on any server that a node has written to, and in
 * the audit log on the first. Adds "changes" and "audit_entries" to the record. */
static enum ctl_exit erase_author(struct ctl *ctl, const struct ctl_servers *s,
                                  const struct erasure *e, bool dry, json_t *record)
{
    const struct postgres_statement statement = {
        .sql =
            "SELECT holdfast.erase_in_audit_log($1, $2, $5::boolean, $6::boolean) AS audit_entries,"
            " CASE WHEN $5::boolean THEN holdfast.erase_author($1, $2, $3::uuid, $4) ELSE 0 END"
            " AS changes FROM holdfast.cluster",
        VALUES(e->user, json_string_value(json_object_get(record, "pseudonym")), e->cluster,
               e->index, (e->as & PERSON_STAFF) != 0 ? "true" : "false",
               (e->as & PERSON_BUYER) != 0 ? "true" : "false"),
        .hint = "holdfastctl migrate up"};
    json_int_t changes = 0, entries = 0;
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < s->known.count; i++) {
        json_t *records;
        rv = postgres_change(ctl, s->connections[i], &statement, 0, dry, &records);
        if (rv == CTL_OK) {
            const json_t *found = json_array_get(records, 0);
            changes += json_integer_value(json_object_get(found, "changes"));
            entries += json_integer_value(json_object_get(found, "audit_entries"));
            json_decref(records);
        } else {
            char what[SERVER_NAME_SIZE + 80];
            snprintf(what, sizeof what,
                     "the histories of sales and stock on the PostgreSQL server '%s'",
                     s->known.items[i].name);
            say_half_done(ctl, what, record);
        }
    }
    json_object_set_new(record, "changes", json_integer(changes));
    json_object_set_new(record, "audit_entries", json_integer(entries));
    return rv;
}

/* Looks first, for a mistyped id must not get into the audit log: an erasure has an entry there, too. What is copied after
 * the nodes forgot has the new name; what was on its way has arrived then, and is changed in PostgreSQL next. */
static enum ctl_exit erase_names(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct erasure *e, json_t *record)
{
    enum ctl_exit rv = erase_author(ctl, s, e, true, record);
    if (rv != CTL_OK || e->dry || is_empty(record)) {
        return rv;
    }
    rv = user_log_forget(ctl, e->user, json_string_value(json_object_get(record, "pseudonym")),
                         e->as);
    rv = rv == CTL_OK ? wait_copied(ctl, s->connections[0]) : rv;
    if (rv != CTL_OK) {
        say_half_done(ctl, "the audit log", record);
        return rv;
    }
    return erase_author(ctl, s, e, false, record);
}

/* The buyer's rows on the server that has them. Of staff alone there are none: only the new name is made. */
static enum ctl_exit erase_buyer(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct erasure *e, json_t **records)
{
    static const char new_name[] =
        "SELECT holdfast.new_pseudonym(holdfast.shard($1, shards), shards) AS pseudonym,"
        " 0 AS orders, 0 AS eligibilities, 0 AS events, 0 AS set_aside FROM holdfast.cluster";
    bool buyer = (e->as & PERSON_BUYER) != 0;
    const char *const values[] = {e->user, e->cluster, e->index};
    const struct postgres_statement statement = {
        .sql = buyer ? "SELECT * FROM holdfast.erase_user($1, $2::uuid, $3)" : new_name,
        .values = values,
        .count = buyer ? ARRAY_COUNT(values) : 1,
        .hint = "the cluster's own database: holdfastctl persist status"};
    PGconn *c = buyer ? find_home(s, e->user) : s->connections[0];
    enum ctl_exit rv = c == NULL ? CTL_REFUSED
                       : buyer   ? erase_texts_elsewhere(ctl, s, c, e->user, e->dry)
                                 : CTL_OK;
    return rv == CTL_OK ? postgres_change(ctl, c, &statement, 0, e->dry, records) : rv;
}

#define COLUMNS "orders, eligibilities, events, set_aside, changes, erased, audit_entries=AUDIT LOG"

/* Takes the record. */
static void print(struct ctl *ctl, const struct erasure *e, json_t *record)
{
    json_object_set_new(record, "erased", json_boolean(!e->dry));
    if (e->dry) {
        json_object_del(record, "pseudonym"); /* each run makes another */
    }
    bool skip = e->dry && ctl->output.format == OUTPUT_TABLE; /* plain keeps its columns */
    ctl_print(ctl, skip ? COLUMNS : "pseudonym=NEW ID, " COLUMNS, record);
}

static enum ctl_exit erase_in_postgres(struct ctl *ctl, struct ctl_servers *s,
                                       const struct erasure *e)
{
    json_t *records = NULL;
    enum ctl_exit rv = wait_persisted(ctl);
    rv = rv == CTL_OK ? servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_SHARDS, s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = wait_copied(ctl, s->connections[0]);
    rv = rv == CTL_OK ? erase_buyer(ctl, s, e, &records) : rv;
    rv = rv == CTL_OK ? erase_names(ctl, s, e, json_array_get(records, 0)) : rv;
    if (rv == CTL_OK && is_empty(json_array_get(records, 0))) {
        rv = refuse_unknown(ctl, s, e);
    } else if (rv == CTL_OK) {
        print(ctl, e, json_incref(json_array_get(records, 0)));
    }
    servers_release(s);
    json_decref(records);
    return rv;
}

/* The cluster was told that it has no PostgreSQL. */
static enum ctl_exit erase_on_nodes(struct ctl *ctl, const struct erasure *e)
{
    char pseudonym[] = "erased-............";
    size_t entries;
    enum ctl_exit rv = user_log_count(ctl, e->user, e->as, &entries);
    if (rv == CTL_OK && entries == 0) {
        return refuse_stranger(e);
    }
    ctl_random_letters(strchr(pseudonym, '.'), strlen(strchr(pseudonym, '.')));
    rv = rv == CTL_OK && !e->dry ? user_log_forget(ctl, e->user, pseudonym, e->as) : rv;
    if (rv == CTL_OK) {
        print(ctl, e,
              json_pack("{s:s, s:i, s:i, s:i, s:i, s:i, s:I}", "pseudonym", pseudonym, "orders", 0,
                        "eligibilities", 0, "events", 0, "set_aside", 0, "changes", 0,
                        "audit_entries", (json_int_t)entries));
    }
    return rv;
}

static unsigned given_persons(const struct ctl *ctl)
{
    const char *only = ctl_text(ctl, "only");
    return only == NULL                 ? PERSON_STAFF | PERSON_BUYER
           : strcmp(only, "staff") == 0 ? PERSON_STAFF
                                        : PERSON_BUYER;
}

enum ctl_exit user_erase(struct ctl *ctl)
{
    struct erasure e = {
        .user = ctl_text(ctl, "USER"), .as = given_persons(ctl), .dry = ctl_given(ctl, "dry-run")};
    struct ctl_servers s;
    bool buyer = (e.as & PERSON_BUYER) != 0, staff = (e.as & PERSON_STAFF) != 0;
    enum ctl_exit rv = read_cluster(ctl, &e);
    rv = rv == CTL_OK && e.has_database ? servers_given(ctl, true, &s) : rv;
    if (rv == CTL_OK && staff) {
        user_log_name_credentials(ctl, e.user);
    }
    if (rv == CTL_OK && !e.dry) {
        rv = ctl_confirm(ctl, e.user, "the %s in %s will be replaced permanently",
                         buyer ? "user's id" : "name",
                         !e.has_database ? "the audit log"
                         : buyer         ? "all orders and events"
                                         : "the audit log and the histories of sales and stock");
    }
    rv = rv == CTL_OK ? ctl_read_cluster(ctl, e.cluster) : rv;
    rv = rv == CTL_OK ? read_cluster(ctl, &e) : rv; /* people take their time to confirm */
    rv = rv == CTL_OK && buyer ? check_sales(ctl, e.user) : rv;
    rv = rv == CTL_OK && buyer ? check_denial(ctl, e.user) : rv;
    return rv != CTL_OK     ? rv
           : e.has_database ? erase_in_postgres(ctl, &s, &e)
                            : erase_on_nodes(ctl, &e);
}
