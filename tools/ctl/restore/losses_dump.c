/* The changes that a rebuilt database lacks although the backup knows of them. See losses.h.
 *
 * Webhooks and erasures change PostgreSQL directly, so rolling a dump forward brings back only their audit entries. `backup
 * restore` notes the range of these entries in a comment. The next
 * cluster.resume outdates it. */
#include <inttypes.h>
#include <stdio.h>

#include "net/client/cluster_health.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

#define COMMENT "rolled forward from entry "
/* One row with the range's ends `after` and `last`, or none. */
#define RANGE_SQL                                                                                  \
    "SELECT m[1]::bigint AS after, m[2]::bigint AS last FROM regexp_match("                        \
    "obj_description('holdfast.audit_log'::regclass, 'pg_class'),"                                 \
    " '^" COMMENT "([0-9]+) to ([0-9]+)$') m WHERE m IS NOT NULL AND NOT EXISTS"                   \
    " (SELECT FROM holdfast.audit_log r WHERE r.id > m[2]::bigint AND r.action = "                 \
    "'cluster.resume')"

/* Whether the sink s is an older one of the name in the entry a. */
#define IS_REPLACED_SQL                                                                            \
    "EXISTS (SELECT FROM holdfast.audit_log b WHERE b.id > r.after AND b.id < a.id"                \
    " AND b.action = 'webhook.remove' AND b.about = a.about AND b.happened_at > s.created_at)"

/* The entries in the range that no later entry supersedes, and whose effect the table of sinks lacks. An entry follows its
 * change within seconds, so the dump can have the change without the entry. */
#define MISSING_SQL                                                                                \
    " FROM (" RANGE_SQL ") r JOIN holdfast.audit_log a ON a.id > r.after AND a.id <= r.last"       \
    " LEFT JOIN holdfast.sinks s ON s.name = a.about"                                              \
    " WHERE a.outcome IN ('OK', 'UNKNOWN') AND CASE a.action"                                      \
    "  WHEN 'person.erase' THEN true"                                                              \
    "  WHEN 'webhook.add' THEN s.name IS NULL OR " IS_REPLACED_SQL                                 \
    "  WHEN 'webhook.remove' THEN s.name IS NOT NULL"                                              \
    "  WHEN 'webhook.enable' THEN NOT s.enabled AND NOT " IS_REPLACED_SQL                          \
    "  WHEN 'webhook.disable' THEN s.enabled"                                                      \
    "  WHEN 'webhook.rotate-secret' THEN s.created_at < a.happened_at"                             \
    "   AND coalesce(s.rotated_at < a.happened_at - interval '5 s', true) END"                     \
    " AND NOT EXISTS (SELECT FROM holdfast.audit_log b WHERE b.id > a.id AND b.about = a.about"    \
    "  AND b.outcome = 'OK' AND (b.action = a.action OR a.action <> 'person.erase'"                \
    "   AND b.action IN ('webhook.add', 'webhook.remove') OR a.action IN ('webhook.enable',"       \
    "   'webhook.disable') AND b.action IN ('webhook.enable', 'webhook.disable')))"

/* An array of the sinks in the dump that have since been removed, replaced or disabled. The table allows only
 * letters, digits and hyphens in a name, so the array needs no quoting. */
#define STOPPED_SQL                                                                                \
    "SELECT coalesce(array_agg(s.name), '{}')" MISSING_SQL " AND s.enabled"                        \
    " AND a.action IN ('webhook.add', 'webhook.remove', 'webhook.disable')"

const char losses_after_dump_sql[] = "SELECT a.id" MISSING_SQL;

static enum ctl_exit fail(PGconn *c)
{
    ctl_say("cannot record what the database lacks: %s", postgres_error(c));
    ctl_hint("the same command with the URL of the schema's owner");
    return CTL_FAILURE;
}

static enum ctl_exit run(PGconn *c, const char *sql)
{
    return postgres_execute(c, sql) ? CTL_OK : fail(c);
}

enum ctl_exit losses_mark_dump(PGconn *c, uint64_t after, uint64_t last)
{
    char earlier[24], sql[160];
    /* An interrupted run has already rolled some entries forward. */
    if (postgres_value(c, RANGE_SQL, NULL, earlier, sizeof earlier) != 1) {
        snprintf(earlier, sizeof earlier, "%" PRIu64, after);
    }
    snprintf(sql, sizeof sql,
             "COMMENT ON TABLE holdfast.audit_log IS '" COMMENT "%s to %" PRIu64 "'", earlier,
             last);
    return run(c, sql);
}

/* A relay would send buyers' events to these receivers before anybody has read the list of losses. The first server comes last,
 * because its sinks tell a repeated run what is left to do. A server that was added after the dump has no schema yet. */
static enum ctl_exit disable_stopped(const struct ctl_servers *s)
{
    PGresult *names = PQexec(s->connections[0], STOPPED_SQL);
    enum ctl_exit rv = PQntuples(names) == 1 ? CTL_OK : fail(s->connections[0]);
    struct text sql = TEXT_INIT;
    text_appendf(&sql,
                 "DO $$ BEGIN UPDATE holdfast.sinks SET enabled = false,"
                 " reason = 'removed or disabled before the restore' WHERE name = ANY('%s');"
                 " EXCEPTION WHEN undefined_table THEN NULL; END $$",
                 rv == CTL_OK ? PQgetvalue(names, 0, 0) : "");
    for (size_t i = s->known.count; rv == CTL_OK && i-- > 0;) {
        rv = run(s->connections[i], text_cstring(&sql));
    }
    text_close(&sql);
    PQclear(names);
    return rv;
}

enum ctl_exit losses_settle_webhooks(const struct ctl_servers *s)
{
    PGconn *c = s->connections[0];
    if (postgres_value(c, "SELECT" MISSING_SQL " AND a.action <> 'person.erase'", NULL, NULL, 0) <=
        0) {
        return CTL_OK;
    }
    ctl_say("warning: %s", CLUSTER_SINKS_SUSPECT);
    enum ctl_exit rv = run(c, "UPDATE holdfast.cluster SET sinks_suspect_since = now()");
    return rv == CTL_OK ? disable_stopped(s) : rv;
}

void losses_list_webhook(struct losses *l, const json_t *entry)
{
    const char *name = losses_text(entry, "about"), *by = losses_text(entry, "by");
    const char *change = strchr(losses_text(entry, "action"), '.') + 1;
    json_t *row;
    if (strcmp(change, "add") == 0) {
        const char *origin = strchr(losses_text(entry, "reason"), ':');
        row =
            losses_add(l, "webhook", name, LOSS_MANUAL,
                       "webhook.add by %s%s; its path, event types and secret are lost: remove an "
                       "older webhook of this name, run webhook add --from-start, and give the "
                       "receiver the new secret",
                       by, origin != NULL ? origin : "");
        losses_add_details(row, "{s:s?}", "origin",
                           origin != NULL ? origin + strspn(origin, ": ") : NULL);
    } else if (strcmp(change, "rotate-secret") == 0) {
        row = losses_add(l, "webhook", name, LOSS_MANUAL,
                         "webhook.rotate-secret by %s; the old secret is in use again: run webhook "
                         "rotate-secret --at-once, and give the receiver the new secret",
                         by);
    } else {
        row = losses_add(l, "webhook", name, LOSS_MANUAL, "webhook.%s by %s", change, by);
        losses_add_command(row, "command", "webhook %s%s %s", change,
                           strcmp(change, "remove") == 0 ? " --yes" : "", shell_word(name));
    }
    losses_set_change(row, losses_text(entry, "action"), "{s:s}", "by", by);
    if (losses_text(row, "command")[0] == '\0') {
        losses_add_task(row, "repeat_by_hand");
        losses_add_task(row, "share_webhook_secret");
    }
}
