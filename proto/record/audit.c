#include "proto/record/audit.h"

#include <stddef.h>

#include "proto/command/command_kind.h"
#include "proto/command/reply.h"

static const char *const names[UINT8_MAX + 1] = {
    [COMMAND_SKU_PUT] = "sku.put",
    [COMMAND_STOCK_ADJUST] = "stock.adjust",
    [COMMAND_STOCK_COUNT] = "stock.count",
    [COMMAND_STOCK_WRITE_OFF] = "stock.write-off",
    [COMMAND_SALE_PUT] = "sale.put",
    [COMMAND_SALE_PAUSE] = "sale.pause",
    [COMMAND_SALE_RESUME] = "sale.resume",
    [COMMAND_SALE_CLOSE] = "sale.close",
    [COMMAND_SALE_CLEAR] = "sale.clear",
    [COMMAND_SALE_DRAW] = "sale.draw",
    [COMMAND_PAGE_SET] = "page.set",
    [COMMAND_ELIGIBILITY_GRANT] = "eligibility.grant",
    [COMMAND_ELIGIBILITY_REVOKE] = "eligibility.revoke",
    [COMMAND_LINE_ENTER] = "line.enter",
    [COMMAND_LINE_LEAVE] = "line.leave",
    [COMMAND_ORDER_PLACE] = "order.place",
    [COMMAND_ORDER_CANCEL] = "order.cancel",
    [COMMAND_ORDER_REPLACE] = "order.replace",
    [COMMAND_ORDER_EXCHANGE] = "order.exchange",
    [COMMAND_PAYMENT_PROGRESS] = "payment.progress",
    [COMMAND_ORDER_EXTEND] = "order.extend",
    [COMMAND_ORDER_REFERENCE] = "order.describe",
    [COMMAND_ORDER_DESCRIBE] = "order.describe",
    [COMMAND_ORDER_REFUND] = "order.refund",
    [COMMAND_ORDERS_PRUNE] = "order.prune",
    [COMMAND_PAYMENT_APPLY] = "payment.report",
    [COMMAND_PAYMENT_REPORT] = "payment.report",
    [COMMAND_PAYMENT_REFUNDED] = "payment.refunded",
    [COMMAND_PAYMENT_RETURNED] = "payment.returned",
    [COMMAND_LEASE_ACQUIRE] = "lease.acquire",
    [COMMAND_LEASE_RENEW] = "lease.renew",
    [COMMAND_LEASE_RELEASE] = "lease.release",
    [COMMAND_DENY_PUT] = "denylist.put",
    [COMMAND_DENY_REMOVE] = "denylist.remove",
    [COMMAND_DIGEST_MARK] = "audit.mark",
    [COMMAND_CREDENTIAL_REVOKE] = "credential.revoke",
    [COMMAND_AUTHOR_ERASE] = "person.erase",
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
    [AUDIT_CLUSTER_RESUME] = "cluster.resume",
    [AUDIT_NODE_REBUILD] = "node.rebuild",
};

const char *audit_action_name(uint8_t action)
{
    return names[action] != NULL ? names[action] : AUDIT_UNKNOWN;
}

const char *audit_outcome_name(uint8_t outcome)
{
    return outcome == AUDIT_FORBIDDEN ? "FORBIDDEN"
           : outcome == AUDIT_REFUSED ? "REFUSED"
                                      : result_code((enum result)outcome);
}
