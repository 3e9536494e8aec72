/* restore_key: the idempotency keys and event IDs that mark a command as the repetition of a lost one.
 *
 * Data formats 7 and 8 have no other mark. From format 9 on, the engine reads only command.is_repeated. The leader sets that
 * flag for commands in these forms, because saved lists of losses and runbooks contain them. */
#ifndef PROTO_RESTORE_KEY_H
#define PROTO_RESTORE_KEY_H

#include "proto/command/command.h"
#include "proto/node/cluster_id.h"

/* The name of a step begins with this if its refund or exchange must get command.is_booked. */
#define RESTORE_STEP_BOOKED "booked-"

/* Writes the key of one step in a list of losses. last_index identifies the restore, and id the order or SKU. */
void restore_key_write(char out[static KEY_SIZE_MAX + 1], int64_t last_index, const char *step,
                       const char *id);

/* The idempotency scope of holdfastctl. */
#define RESTORE_KEY_SCOPE "k:ctl"

/* Writes the key of the note which says that this cluster has every listed change of stock. No key expires during the hold, so
 * each leader finds it. */
void restore_key_write_applied(char out[static KEY_SIZE_MAX + 1],
                               const uint8_t cluster_id[static CLUSTER_ID_SIZE]);

/* The event ID of a repeated payment, whose key is the ID of the payment. */
struct str restore_key_payment_event(void);

/* Whether the command has one of the forms that holdfast has published for repetitions. */
bool restore_key_marks(const struct command *c);

/* Whether the command is a refund or an exchange whose step begins with RESTORE_STEP_BOOKED. */
bool restore_key_is_booked(const struct command *c);

/* The wider test, which any key with the right prefix passes. In data formats 7 and 8, it marks a repetition. */
bool restore_key_has_prefix(const struct command *c);

#endif
