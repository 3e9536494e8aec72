/* cluster resume: a cluster that is on hold begins to sell. docs/internals/design/backups.md
 *
 * The command settles the losses again before it ends the hold. That changes nothing if `persist adopt` has finished, and
 * completes its work if it was interrupted or could not reach the cluster. */
#include "tools/ctl/restore/resume.h"

#include <stdio.h>
#include <strings.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/clock.h"
#include "proto/format_rules.h"
#include "proto/record/audit.h"
#include "proto/recovery/restore_key.h"
#include "server/start/restore.h"

static json_t *take_rows(struct losses *l)
{
    json_t *rows = l->rows;
    l->rows = json_array();
    return rows;
}

static void append_rows(struct losses *l, json_t *rows)
{
    json_array_extend(l->rows, rows);
    json_decref(rows);
}

static void say_needs_parts(void)
{
    ctl_say("the losses cannot be settled yet, because lost orders contain SKUs that are missing "
            "from the cluster: the cluster stays on hold");
    ctl_hint("create the listed SKUs with holdfastctl cluster apply-losses, or with holdfastctl "
             "sku put SKU --part PART=UNITS; then run holdfastctl cluster resume --dry-run again");
}

static enum ctl_exit settle(struct losses *l)
{
    if (!l->any) {
        return CTL_OK;
    }
    enum ctl_exit rv = losses_settle_access(l);
    rv = rv == CTL_OK ? losses_read_parts(l) : rv;
    if (rv != CTL_OK || l->needs_parts) {
        return rv == CTL_OK ? losses_link_rows(l) : rv;
    }
    /* The stock rows need the sums of the orders, but their commands come first: a refund that restocks nothing is taken
     * for that of a missing unit, as long as the SKU has one. Exchanges come last, because they may need a lost offer. */
    losses_write_off_uncertain(l);
    json_t *sku_rows = take_rows(l);
    rv = losses_settle_imports(l);
    rv = rv == CTL_OK ? losses_settle_orders(l) : rv;
    rv = rv == CTL_OK ? losses_settle_entries(l) : rv;
    json_t *order_rows = take_rows(l);
    rv = rv == CTL_OK ? losses_list_exchanges(l) : rv;
    json_t *exchange_rows = take_rows(l);
    append_rows(l, sku_rows);
    rv = rv == CTL_OK ? losses_settle_stock(l) : rv;
    losses_mark_short_orders(l, order_rows);
    append_rows(l, order_rows);
    rv = rv == CTL_OK ? losses_list_changes(l) : rv;
    append_rows(l, exchange_rows);
    losses_list_strays(l);
    return rv == CTL_OK ? losses_link_rows(l) : rv;
}

static enum ctl_exit end_hold(struct ctl *ctl, bool overrule)
{
    Holdfast__ClusterResume body = HOLDFAST__CLUSTER_RESUME__INIT;
    body.overrule = overrule;
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(CLUSTER_RESUME, &body, CLIENT_TARGET_LEADER), &response);
    ctl_free(response);
    return rv;
}

static size_t count_rows(const struct losses *l, const char *action)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(l->rows); i++) {
        count += strcmp(losses_text(json_array_get(l->rows, i), "action"), action) == 0;
    }
    return count;
}

/* ---- counts and restocks during the hold ---- */

bool resume_row_moves_units(const json_t *row)
{
    const char *kind = losses_text(row, "kind");
    bool has_steps = json_array_size(json_object_get(row, "steps")) > 0;
    if (strcmp(kind, "exchange") == 0) {
        return has_steps || json_array_size(json_object_get(row, "deferred_steps")) > 0;
    }
    return has_steps && (strcmp(kind, "stock") == 0 || strcmp(kind, "refund") == 0 ||
                         strcmp(kind, "shipment") == 0);
}

enum ctl_exit resume_permit_counts(struct ctl *ctl)
{
    char cluster[CTL_CLUSTER_SIZE], key[KEY_SIZE_MAX + 1];
    uint8_t id[CLUSTER_ID_SIZE];
    enum ctl_exit rv = ctl_read_cluster(ctl, cluster);
    if (rv != CTL_OK) {
        return rv;
    }
    CHECK(cluster_id_parse(cluster, id) == 0);
    restore_key_write_applied(key, id);
    struct command note = {
        .kind = COMMAND_NOTE,
        .key = str_from(key),
        .note = {.action = AUDIT_CLUSTER_APPLY_LOSSES,
                 .outcome = RESULT_OK,
                 .about = STR_LITERAL(""),
                 .reason = STR_LITERAL("no listed change of stock is left to apply")}};
    struct reply reply;
    rv = ctl_submit_quietly(ctl, &note, &reply);
    if (rv == CTL_OK && result_is_try_again((enum result)reply.result)) {
        ctl_refused(ctl, &reply, nullptr);
        return CTL_REFUSED;
    }
    return rv;
}

/* Settles the losses. If that leaves nothing for `cluster apply-losses` to do to the stock, counts need not wait for it. */
static enum ctl_exit settle_and_permit_counts(struct losses *l)
{
    enum ctl_exit rv = settle(l);
    bool must_wait = rv != CTL_OK || l->dry || l->needs_parts;
    for (size_t i = 0; !must_wait && i < json_array_size(l->rows); i++) {
        must_wait = resume_row_moves_units(json_array_get(l->rows, i));
    }
    return must_wait ? rv : resume_permit_counts(l->ctl);
}

/* ---- after persist adopt ---- */

/* The mark is a comment. It names the cluster, so an adoption outdates it. */
#define REBUILT "rebuilt from a backup of cluster "

enum ctl_exit resume_mark_rebuilt(const struct ctl_servers *s,
                                  const uint8_t cluster_id[static CLUSTER_ID_SIZE])
{
    char cluster[CTL_CLUSTER_SIZE], sql[256];
    cluster_id_format(cluster_id, cluster);
    /* A server that was added after the dump has no schema yet. */
    snprintf(sql, sizeof sql,
             "DO $$ BEGIN IF to_regclass('holdfast.cluster') IS NOT NULL THEN"
             " COMMENT ON TABLE holdfast.cluster IS '" REBUILT "%s'; END IF; END $$",
             cluster);
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < s->known.count; i++) {
        PGconn *c = s->connections[i];
        if (!postgres_execute(c, sql)) {
            ctl_say("cannot mark the database as rebuilt: %s", postgres_error(c));
            ctl_hint("the same command with the URL of the schema's owner");
            rv = CTL_FAILURE;
        }
    }
    return rv;
}

static bool was_rebuilt(const struct ctl_servers *s, const char *old_cluster)
{
    for (size_t i = 0; i < s->known.count; i++) {
        if (postgres_value(s->connections[i],
                           "SELECT 1 WHERE obj_description('holdfast.cluster'::regclass, "
                           "'pg_class') = '" REBUILT "' || $1",
                           old_cluster, NULL, 0) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether the leader of the restored cluster answers. */
static bool ask_leader(struct losses *l, bool *on_hold)
{
    struct ctl *ctl = l->ctl;
    Holdfast__Response *response;
    const char *wrong;
    char id[CTL_CLUSTER_SIZE] = "";
    if (ctl_text(ctl, "cluster-key-file") == NULL ||
        ctl_read_status_quietly(ctl, CLIENT_TARGET_LEADER, ctl->timeout_ms, &response, &wrong) !=
            CTL_OK) {
        return false;
    }
    const Holdfast__NodeStatusResult *leader = response->node_status;
    if (leader->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        cluster_id_format(leader->cluster_id.data, id);
    }
    *on_hold = leader->on_hold_since_ms != 0;
    ctl_free(response);
    return strcasecmp(id, ctl_text(ctl, "cluster-id")) == 0;
}

enum resume_outcome resume_after_adoption(struct losses *l, struct ctl_servers *s,
                                          const char *old_cluster, bool was_behind)
{
    struct ctl *ctl = l->ctl;
    enum output_format format = ctl->output.format;
    enum resume_outcome outcome = RESUME_UNSETTLED;
    bool on_hold;
    ctl->output.format = OUTPUT_TABLE; /* a refusal must not print a second JSON document */
    if (!ask_leader(l, &on_hold) || losses_read(l, s) != CTL_OK ||
        settle_and_permit_counts(l) != CTL_OK) {
        json_array_clear(l->rows);
    } else if (!on_hold) {
        outcome = RESUME_SELLING;
    } else if (l->any) {
        outcome = RESUME_LOSSES;
    } else if (was_rebuilt(s, old_cluster)) {
        outcome = RESUME_REBUILT;
    } else if (was_behind) {
        outcome = RESUME_BEHIND;
    } else if (!format_has_rule(l->origin.format, RULE_STOCK_HAS_LEDGER)) {
        outcome = RESUME_OLD_FORMAT;
    } else {
        outcome = RESUME_KEPT;
    }
    ctl->output.format = format;
    return outcome;
}

/* The staff changes that the backup's data format recorded nowhere in PostgreSQL, or "". */
static const char *unrecorded_changes(const struct losses *l)
{
    if (l->origin.format >= command_kind_format(COMMAND_NOTE)) {
        return "";
    }
    if (format_has_rule(l->origin.format, RULE_STOCK_HAS_LEDGER)) {
        return "denials and revoked credentials";
    }
    return "changes to stock and sales, denials and revoked credentials";
}

static void say_unknown(const struct losses *l, bool asked)
{
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(l->backup.time_ms, time);
    if (!asked) {
        ctl_say("the backup ends at %s. Without PostgreSQL, holdfast cannot know which orders, "
                "payments, refunds and staff changes came after that time, so the units of those "
                "orders would be sold again",
                time);
    } else {
        ctl_say("the backup ends at %s, and PostgreSQL has recorded %s. holdfast cannot know about "
                "changes that reached neither the backup nor PostgreSQL, or later entries in "
                "waiting lines%s%s",
                time, l->any ? "the later changes in the list" : "no later change",
                unrecorded_changes(l)[0] != '\0' ? ", or later " : "", unrecorded_changes(l));
    }
    ctl_say("report all of the platform's payments, refunds and disputes again, from ten minutes "
            "before that time and also for listed orders. Follow every step of \"Check the last "
            "payments\" in docs/operations/backup-and-restore.md, which uses 'order pay', "
            "'order exchange', 'payment refunded' and 'sku write-off'");
}

void resume_explain(const struct losses *l, enum resume_outcome outcome)
{
    switch (outcome) {
    case RESUME_SELLING:
        if (unrecorded_changes(l)[0] != '\0') {
            ctl_say("warning: in the backup's data format, PostgreSQL did not record %s, so any "
                    "that came after the backup are lost",
                    unrecorded_changes(l));
        }
        ctl_say("the cluster is selling, because it was resumed before this adoption");
        say_unknown(l, true);
        break;
    case RESUME_KEPT:
        ctl_say("the cluster stays on hold, so that you can check the last payments");
        say_unknown(l, true);
        ctl_hint("afterwards, holdfastctl cluster resume");
        return;
    case RESUME_UNSETTLED:
        ctl_say("the database is adopted, but the losses are not settled; the restored cluster "
                "accepts no orders until they are");
        ctl_hint("start the cluster if it is not running, and run holdfastctl cluster resume with "
                 "an admin credential");
        return;
    case RESUME_LOSSES:
        if (l->needs_parts) {
            say_needs_parts();
            return;
        }
        ctl_say("the cluster stays on hold, because the old cluster made changes after the "
                "backup; %zu of them need your decision",
                count_rows(l, "manual"));
        break;
    case RESUME_REBUILT:
        ctl_say("the cluster stays on hold, because the database was rebuilt from a backup and has "
                "no record of later changes");
        break;
    case RESUME_BEHIND:
        ctl_say("the cluster stays on hold, because the database is older than the backup and has "
                "no record of later changes");
        break;
    case RESUME_OLD_FORMAT:
        ctl_say("the cluster stays on hold, because in the backup's data format PostgreSQL did not "
                "record %s",
                unrecorded_changes(l));
        break;
    }
    ctl_hint("holdfastctl cluster resume --dry-run -o json > losses.json, then holdfastctl "
             "cluster apply-losses losses.json; see docs/reference/restore-losses.md");
}

/* ---- cluster resume ---- */

static enum ctl_exit check_adopted(struct ctl *ctl, const struct ctl_servers *s)
{
    char ours[CTL_CLUSTER_SIZE], theirs[CTL_CLUSTER_SIZE];
    enum ctl_exit rv = ctl_read_cluster(ctl, ours);
    for (size_t i = 0; rv == CTL_OK && i < s->known.count; i++) {
        servers_read_cluster(s->connections[i], theirs);
        if (theirs[0] != '\0' && strcmp(ours, theirs) != 0) {
            ctl_say("the database belongs to cluster %s, so the losses cannot be determined yet: "
                    "nothing was changed",
                    theirs);
            ctl_hint("holdfastctl persist adopt FILE --cluster-id %s", ours);
            rv = CTL_REFUSED;
        }
    }
    return rv;
}

/* Reads the losses, unless there is no database to ask. */
static enum ctl_exit read_losses(struct losses *l, bool has_database, bool *asked)
{
    struct ctl *ctl = l->ctl;
    struct ctl_servers s;
    *asked = false;
    if (parse_find(&ctl->arguments, "no-postgres") != NULL && ctl_given(ctl, "no-postgres")) {
        return ctl_value(ctl, "postgres-url")->explicit
                   ? ctl_usage(ctl, "--no-postgres and --postgres-url cannot be used together")
                   : CTL_OK;
    }
    enum ctl_exit rv = servers_given(ctl, false, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    if (s.known.count == 0) {
        servers_release(&s);
        return has_database ? ctl_usage(ctl, "the cluster uses PostgreSQL: pass --postgres-url, or "
                                             "--no-postgres if the database is lost")
                            : CTL_OK;
    }
    rv = servers_connect(ctl, CONNECT_READ, SERVERS_HOLD_ROWS, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    *asked = true;
    rv = check_adopted(ctl, &s);
    if (rv == CTL_OK && l->backup.time_ms == 0) { /* The hold has ended, and time has moved on. */
        rv = losses_read_backup_time(l, &s);
    }
    rv = rv == CTL_OK ? losses_read(l, &s) : rv;
    servers_release(&s);
    return rv;
}

static enum ctl_exit resume(struct losses *l, bool has_database, const char *cluster)
{
    struct ctl *ctl = l->ctl;
    bool asked;
    enum ctl_exit rv = read_losses(l, has_database, &asked);
    rv = rv == CTL_OK ? settle(l) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    losses_check_repeated(l);
    losses_print(l);
    if (l->needs_parts) {
        say_needs_parts();
        return CTL_REFUSED;
    }
    say_unknown(l, asked);
    if (l->dry) {
        losses_hint_apply(l);
        return CTL_OK;
    }
    losses_say_unrepeated(l);
    rv = ctl_confirm(
        ctl, cluster,
        "selling will resume, and any manual changes that you have not repeated remain lost");
    rv = rv == CTL_OK ? losses_repeat_counts(l, true) : rv;
    rv = rv == CTL_OK ? end_hold(ctl, ctl_given(ctl, "overrule")) : rv;
    if (rv == CTL_OK) {
        ctl_say("the cluster accepts orders again");
    }
    return rv;
}

static void init_losses(struct losses *l, struct ctl *ctl, const Holdfast__NodeStatusResult *leader)
{
    losses_init(
        l, ctl,
        (struct backup_point){.time_ms = leader->on_hold_since_ms, .new_index = leader->last_index},
        ctl_given(ctl, "dry-run"));
}

enum ctl_exit resume_settle(struct ctl *ctl, json_t **rows)
{
    Holdfast__Response *response;
    struct losses l;
    bool asked = false;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv != CTL_OK) {
        return rv;
    }
    init_losses(&l, ctl, response->node_status);
    if (response->node_status->on_hold_since_ms != 0) {
        rv = read_losses(&l, response->node_status->persister_configured, &asked);
        rv = rv == CTL_OK && asked ? settle_and_permit_counts(&l) : rv;
    }
    if (rv == CTL_OK && l.needs_parts) {
        say_needs_parts();
    }
    *rows = take_rows(&l);
    losses_close(&l);
    ctl_free(response);
    return rv;
}

static enum ctl_exit overrule(const struct losses *l, const char *cluster)
{
    struct ctl *ctl = l->ctl;
    enum ctl_exit rv = ctl_confirm(
        ctl, cluster,
        "the cluster will sell again what the other history has sold, and reuse its order IDs");
    rv = rv == CTL_OK ? end_hold(ctl, true) : rv;
    if (rv == CTL_OK) {
        losses_print(l);
        ctl_say("the cluster accepts orders again. While PostgreSQL has the other history, no "
                "webhooks are sent, and the next leader goes on hold again");
    }
    return rv;
}

/* ---- the hold after a start ---- */

static bool overrules_start(const struct ctl *ctl)
{
    return (ctl_given(ctl, "no-postgres") || ctl_given(ctl, "overrule")) &&
           !ctl_given(ctl, "dry-run");
}

/* A leader that has just started waits a few seconds for PostgreSQL before it goes on hold. */
static bool may_go_on_hold(const Holdfast__NodeStatusResult *leader)
{
    return leader->persister_configured && leader->seen_selling_ms == 0 && !leader->start_hold &&
           !leader->history_hold && leader->on_hold_since_ms == 0;
}

static enum ctl_exit read_leader(struct ctl *ctl, Holdfast__Response **response)
{
    constexpr uint64_t WAIT_MS = 5000; /* Release 0.7.0 never reports that it sells. */
    constexpr uint64_t POLL_MS = 100;
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, response);
    while (rv == CTL_OK && overrules_start(ctl) && may_go_on_hold((*response)->node_status) &&
           clock_monotonic_ms() < deadline_ms) {
        ctl_free(*response);
        clock_sleep_ms(POLL_MS);
        rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, response);
    }
    return rv;
}

static enum ctl_exit resume_after_start(const struct losses *l, const char *cluster)
{
    struct ctl *ctl = l->ctl;
    if (!overrules_start(ctl)) {
        ctl_say("the cluster stays on hold: " ADVICE_START_HOLD);
        ctl_hint("holdfastctl persist status, which says why the leader cannot use PostgreSQL");
        return CTL_REFUSED;
    }
    enum ctl_exit rv = ctl_confirm(ctl, cluster,
                                   "selling will resume without a comparison with PostgreSQL. If "
                                   "the nodes came from a disk snapshot, units are sold twice");
    /* The leader refuses this if it has found another history meanwhile. */
    rv = rv == CTL_OK ? end_hold(ctl, false) : rv;
    if (rv == CTL_OK) {
        losses_print(l);
        ctl_say("the cluster accepts orders again");
    }
    return rv;
}

/* ---- after the hold ---- */

static bool may_have_losses(const Holdfast__NodeStatusResult *leader)
{
    return leader->last_index >= RESTORE_INDEX_GAP && leader->persister_configured;
}

/* The list is derived again instead of stored, so that it never has the data of a user who was erased since. */
static enum ctl_exit list_again(struct losses *l)
{
    bool asked;
    enum ctl_exit rv = read_losses(l, true, &asked);
    rv = rv == CTL_OK ? settle(l) : rv;
    if (rv == CTL_OK) {
        losses_check_repeated(l);
        losses_print(l);
        ctl_say("the cluster is not on hold%s",
                asked ? ": this is the list of its last restore" : "");
    }
    return rv;
}

enum ctl_exit cluster_resume(struct ctl *ctl)
{
    Holdfast__Response *response;
    struct losses l;
    char cluster[CTL_CLUSTER_SIZE];
    enum ctl_exit rv = ctl_read_cluster(ctl, cluster);
    rv = rv == CTL_OK ? read_leader(ctl, &response) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__NodeStatusResult *leader = response->node_status;
    init_losses(&l, ctl, leader);
    if (leader->history_hold && (!ctl_given(ctl, "overrule") || l.dry)) {
        ctl_say("the cluster stays on hold: " ADVICE_TWO_HISTORIES);
        rv = CTL_REFUSED;
    } else if (leader->on_hold_since_ms != 0) {
        rv = resume(&l, leader->persister_configured, cluster);
    } else if (leader->history_hold) {
        rv = overrule(&l, cluster);
    } else if (leader->start_hold) {
        rv = resume_after_start(&l, cluster);
    } else if (l.dry && may_have_losses(leader)) {
        rv = list_again(&l);
    } else {
        losses_print(&l);
        ctl_say("the cluster is not on hold: there is nothing to do");
    }
    losses_close(&l);
    ctl_free(response);
    return rv;
}
