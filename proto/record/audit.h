/* audit: what the audit log says was done, and what came of it, with the names that people see.
 * docs/internals/design/security.md */
#ifndef PROTO_AUDIT_H
#define PROTO_AUDIT_H

#include <stdint.h>

/* Of a command its kind; of what is none, one of these. Wire and storage values: only ever add. */
enum audit_action {
    AUDIT_MEMBER_ADD = 128,
    AUDIT_MEMBER_ASSIGN = 129,
    AUDIT_MEMBER_REMOVE = 130,
    AUDIT_MEMBER_MOVE = 131,
    AUDIT_LEADER_MOVE = 132,
    AUDIT_NODE_DRAIN = 133,
    AUDIT_NODE_UNDRAIN = 134,
    AUDIT_SNAPSHOT_SAVE = 135,
    AUDIT_CLUSTER_BEGIN = 136,
    AUDIT_FORMAT_RAISE = 137,
    AUDIT_DATABASE_SET = 138,
    AUDIT_READ = 139, /* refused: of what is `about` */
    AUDIT_HTTP = 140, /* likewise */
    /* What holdfastctl changes outside the state machine: tools/ctl/core/note.h. */
    AUDIT_CREDENTIAL_CREATE = 141,
    AUDIT_KEY_ADD = 142,
    AUDIT_KEY_REMOVE = 143,
    AUDIT_WEBHOOK_ADD = 144,
    AUDIT_WEBHOOK_ROTATE_SECRET = 145,
    AUDIT_WEBHOOK_ENABLE = 146,
    AUDIT_WEBHOOK_DISABLE = 147,
    AUDIT_WEBHOOK_REMOVE = 148,
    AUDIT_OUTBOX_RETRY = 149,
    AUDIT_OUTBOX_SKIP = 150,
    AUDIT_OUTBOX_REPLAY = 151,
    AUDIT_OUTBOX_PRUNE = 152,
    AUDIT_SALE_PRUNE = 153,
    AUDIT_SHARD_MOVE = 154,
    AUDIT_MIGRATE_UP = 155,
    AUDIT_PERSIST_ADOPT = 156,
    AUDIT_PERSIST_ACCEPT_LOSS = 157,
    AUDIT_CLUSTER_RESUME = 158, /* noted by the leader */
    AUDIT_NODE_REBUILD = 159,
    AUDIT_WEBHOOK_CLEAR_WARNING = 160,
    AUDIT_CLUSTER_APPLY_LOSSES = 161,
};
#define AUDIT_NOTES   128                      /* the first of them */
#define AUDIT_UNKNOWN "unknown"                /* an action of a newer program */
const char *audit_action_name(uint8_t action); /* "stock.adjust" */

/* An enum result, or one of these. */
enum { AUDIT_NOT_KNOWN = 253, AUDIT_REFUSED = 254, AUDIT_FORBIDDEN = 255 };
const char *audit_outcome_name(uint8_t outcome); /* "OK", "SOLD_OUT", "FORBIDDEN" */

#endif
