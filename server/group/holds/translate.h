/* translate: sets the recovery fields of a command from its key and its reason.
 *
 * holdfastctl, saved lists of losses and the runbook use those forms (proto/recovery/restore_key.h,
 * proto/recovery/held_back.h). The leader translates them before it logs the command, so that the engine reads only
 * the fields. A client cannot send the fields itself, so they always agree with the stock history. */
#ifndef SERVER_GROUP_TRANSLATE_H
#define SERVER_GROUP_TRANSLATE_H

#include "proto/command/command.h"
#include "server/group/group.h"

/* Returns whether a field was set, so that the command must be encoded again. */
[[nodiscard]] bool translate_command(const struct group *g, struct command *c);

#endif
