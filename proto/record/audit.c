#include "proto/record/audit.h"

#include <stddef.h>

#include "proto/command/command_kind.h"
#include "proto/command/reply.h"

/* Actions that are not commands. Those of commands are in command_kind.c. */
static const char *const names[UINT8_MAX + 1] = {
    [AUDIT_MEMBER_ADD] = "member.add",
    [AUDIT_MEMBER_ASSIGN] = "member.assign",
    [AUDIT_MEMBER_REMOVE] = "member.remove",
    [AUDIT_MEMBER_MOVE] = "member.move",
    [AUDIT_LEADER_MOVE] = "leader.move",
    [AUDIT_NODE_DRAIN] = "node.drain",
    [AUDIT_NODE_UNDRAIN] = "node.undrain",
    [AUDIT_SNAPSHOT_SAVE] = "snapshot.save",
    [AUDIT_CLUSTER_BEGIN] = "cluster.begin",
    [AUDIT_FORMAT_RAISE] = "format.raise",
    [AUDIT_DATABASE_SET] = "database.set",
    [AUDIT_READ] = "read",
    [AUDIT_HTTP] = "http",
    [AUDIT_CREDENTIAL_CREATE] = "credential.create",
    [AUDIT_KEY_ADD] = "key.add",
    [AUDIT_KEY_REMOVE] = "key.remove",
    [AUDIT_WEBHOOK_ADD] = "webhook.add",
    [AUDIT_WEBHOOK_ROTATE_SECRET] = "webhook.rotate-secret",
    [AUDIT_WEBHOOK_ENABLE] = "webhook.enable",
    [AUDIT_WEBHOOK_DISABLE] = "webhook.disable",
    [AUDIT_WEBHOOK_REMOVE] = "webhook.remove",
    [AUDIT_WEBHOOK_CLEAR_WARNING] = "webhook.clear-warning",
    [AUDIT_OUTBOX_RETRY] = "outbox.retry",
    [AUDIT_OUTBOX_SKIP] = "outbox.skip",
    [AUDIT_OUTBOX_REPLAY] = "outbox.replay",
    [AUDIT_OUTBOX_PRUNE] = "outbox.prune",
    [AUDIT_SALE_PRUNE] = "sale.prune",
    [AUDIT_SHARD_MOVE] = "shard.move",
    [AUDIT_MIGRATE_UP] = "migrate.up",
    [AUDIT_PERSIST_ADOPT] = "persist.adopt",
    [AUDIT_PERSIST_ACCEPT_LOSS] = "persist.accept-loss",
    [AUDIT_CLUSTER_APPLY_LOSSES] = "cluster.apply-losses",
    [AUDIT_CLUSTER_RESUME] = "cluster.resume",
    [AUDIT_NODE_REBUILD] = "node.rebuild",
};

const char *audit_action_name(uint8_t action)
{
    const char *name =
        action <= COMMAND_KIND_MAX ? command_kind_action((enum command_kind)action) : names[action];
    return name != NULL ? name : AUDIT_UNKNOWN;
}

const char *audit_outcome_name(uint8_t outcome)
{
    return outcome == AUDIT_FORBIDDEN ? "FORBIDDEN"
           : outcome == AUDIT_REFUSED ? "REFUSED"
                                      : result_code((enum result)outcome);
}
