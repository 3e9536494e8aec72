/* See loss_record.h. */
#include "tools/ctl/postgres/loss_record.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/record/audit.h"

#define KEY_LETTERS 24
#define ACTION      "persist.accept-loss"
#define NO_LOSS     "events 0 to 0" /* the end of the reason if a run has found no loss */

/* One run can send several commands, so each gets an idempotency key of its own. */
static enum ctl_exit submit(struct ctl *ctl, struct command command)
{
    char key[KEY_LETTERS + 1];
    ctl_random_letters(key, KEY_LETTERS);
    command.key = str_from(key);
    return ctl_submit(ctl, &command, NULL);
}

static enum ctl_exit record_up_to(struct ctl *ctl, uint64_t index)
{
    struct command command = {.kind = COMMAND_LOSS_RECORD,
                              .loss_record = {.before_index = index + 1}};
    return submit(ctl, command);
}

/* Unlike ctl_note, it fails if the cluster does not take the entry. */
static enum ctl_exit write_entry(struct ctl *ctl, json_int_t first, json_int_t last)
{
    char reason[REASON_SIZE_MAX + 1];
    snprintf(reason, sizeof reason, "persist accept-loss: events %lld to %lld", (long long)first,
             (long long)last);
    struct command command = {.kind = COMMAND_NOTE,
                              .note = {.action = AUDIT_PERSIST_ACCEPT_LOSS,
                                       .outcome = RESULT_OK,
                                       .about = STR_LITERAL(""),
                                       .reason = str_from(reason)}};
    return submit(ctl, command);
}

enum ctl_exit loss_record_latest(struct ctl *ctl, const struct rewrite_leader *leader,
                                 json_int_t first, json_int_t last)
{
    enum ctl_exit rv = record_up_to(ctl, leader->index);
    return rv == CTL_OK ? write_entry(ctl, first, last) : rv;
}

/* Raises *id to that of the newest entry of a loss that the leader lists. It has those that PostgreSQL lacks so far. */
static enum ctl_exit find_on_leader(struct ctl *ctl, uint64_t *id)
{
    Holdfast__ListAuditLog body = HOLDFAST__LIST_AUDIT_LOG__INIT;
    Holdfast__Response *response;
    body.action = ctl_lend(ACTION);
    body.limit = CTL_PAGE_ITEMS;
    enum ctl_exit rv = ctl_ask(ctl, ASK(LIST_AUDIT_LOG, &body, CLIENT_TARGET_LEADER), &response);
    for (size_t i = 0; rv == CTL_OK && i < response->audit_log->n_items; i++) {
        const Holdfast__AuditEntry *entry = response->audit_log->items[i];
        if (entry->reason[0] != '\0' && strstr(entry->reason, NO_LOSS) == NULL) {
            *id = MAX(*id, entry->id);
        }
    }
    ctl_free(response);
    return rv;
}

/* The same for PostgreSQL, whose entries can be of any age. */
static enum ctl_exit find_in_database(struct ctl *ctl, struct ctl_servers *servers, uint64_t *id)
{
    const struct postgres_statement statement = {
        .sql = "SELECT coalesce(max(id), 0) AS id FROM holdfast.audit_log"
               " WHERE action = '" ACTION "' AND reason NOT LIKE '%" NO_LOSS "'"};
    json_t *rows = NULL;
    enum ctl_exit rv = postgres_read(ctl, servers->connections[0], &statement, &rows);
    uint64_t newest = (uint64_t)json_integer_value(json_object_get(json_array_get(rows, 0), "id"));
    *id = MAX(*id, newest);
    json_decref(rows);
    return rv;
}

/* Before format 9, the only trace of an accepted loss is its audit entry. *index is 0 if there is none. */
static enum ctl_exit find_earlier(struct ctl *ctl, struct ctl_servers *servers,
                                  const struct rewrite_leader *leader, uint64_t *index)
{
    uint64_t id = 0;
    enum ctl_exit rv = find_on_leader(ctl, &id);
    rv = rv == CTL_OK ? find_in_database(ctl, servers, &id) : rv;
    *index = MIN(id / BATCH_COMMANDS_MAX, leader->index);
    return rv;
}

static enum ctl_exit record_earlier(struct ctl *ctl, uint64_t index)
{
    enum ctl_exit rv = record_up_to(ctl, index);
    if (rv == CTL_OK) {
        ctl_say("the loss that was accepted earlier is recorded: " LOSS_CONSEQUENCE);
    }
    return rv;
}

enum ctl_exit loss_report_earlier(struct ctl *ctl, struct ctl_servers *servers,
                                  const struct rewrite_leader *leader, bool is_dry)
{
    uint64_t index = 0;
    enum ctl_exit rv = find_earlier(ctl, servers, leader, &index);
    if (rv != CTL_OK) {
        return rv;
    }
    if (index == 0) {
        ctl_say("no events are lost, and the audit log has no earlier loss: there is nothing to "
                "record");
        return CTL_OK;
    }
    if (is_dry) {
        ctl_say("a loss was accepted earlier. Without --dry-run, this command makes sure that it "
                "is recorded: " LOSS_CONSEQUENCE);
        return CTL_OK;
    }
    return record_earlier(ctl, index);
}
