/* See loss_record.h. */
#include "tools/ctl/postgres/loss_record.h"

#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/format_rules.h"

bool loss_can_be_recorded(const struct rewrite_leader *leader)
{
    return format_has_rule(leader->format, RULE_ACCEPTED_LOSS_IS_RECORDED);
}

void loss_warn_if_unprotected(const struct rewrite_leader *leader)
{
    if (loss_can_be_recorded(leader)) {
        return;
    }
    ctl_say("warning: data format %u cannot record the loss. The cluster will trust outdated rows, "
            "so repeating a lost refund or exchange puts its units on sale twice",
            leader->format);
    ctl_hint("holdfastctl cluster format raise --to %u, then this command again",
             rule_format(RULE_ACCEPTED_LOSS_IS_RECORDED));
}

static enum ctl_exit record_up_to(struct ctl *ctl, uint64_t index)
{
    struct command command = {.kind = COMMAND_LOSS_RECORD,
                              .loss_record = {.before_index = index + 1}};
    return ctl_submit(ctl, &command, NULL);
}

enum ctl_exit loss_record_latest(struct ctl *ctl, const struct rewrite_leader *leader)
{
    return loss_can_be_recorded(leader) ? record_up_to(ctl, leader->index) : CTL_OK;
}

/* Before format 9, the only trace of an accepted loss is the command's audit entry. A run that found no loss wrote one too.
 * *index is 0 if there is no such entry. */
static enum ctl_exit find_earlier(struct ctl *ctl, struct ctl_servers *servers, uint64_t *index)
{
    const struct postgres_statement statement = {
        .sql = "SELECT coalesce(max(id), 0) AS id FROM holdfast.audit_log"
               " WHERE action = 'persist.accept-loss' AND reason NOT LIKE '%events 0 to 0'",
        .hint = "holdfastctl migrate up"};
    json_t *rows = NULL;
    enum ctl_exit rv = postgres_read(ctl, servers->connections[0], &statement, &rows);
    json_int_t id = json_integer_value(json_object_get(json_array_get(rows, 0), "id"));
    *index = (uint64_t)id / BATCH_COMMANDS_MAX;
    json_decref(rows);
    return rv;
}

enum ctl_exit loss_record_earlier(struct ctl *ctl, struct ctl_servers *servers,
                                  const struct rewrite_leader *leader)
{
    if (!loss_can_be_recorded(leader)) {
        return CTL_OK;
    }
    uint64_t index = 0;
    enum ctl_exit rv = find_earlier(ctl, servers, &index);
    if (rv != CTL_OK || index == 0) {
        return rv;
    }
    rv = record_up_to(ctl, index < leader->index ? index : leader->index);
    if (rv == CTL_OK) {
        ctl_say("the loss that was accepted earlier is recorded: " LOSS_CONSEQUENCE);
    }
    return rv;
}
