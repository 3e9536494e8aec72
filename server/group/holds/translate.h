/* translate: sets the recovery fields of a command from its key and its reason.
 *
 * holdfastctl, saved lists of losses and runbooks of every release use those forms (proto/recovery/restore_key.h,
 * proto/recovery/held_back.h). The leader translates them before it logs the command, so that the engine of format 9 reads only
 * the fields. A client cannot send the fields itself, so they always agree with the stock history. */
#ifndef SERVER_GROUP_TRANSLATE_H
#define SERVER_GROUP_TRANSLATE_H

#include "proto/command/command.h"
#include "server/group/group.h"

enum translation {
    TRANSLATION_NONE,  /* log the command as it was sent */
    TRANSLATION_DONE,  /* encode it again */
    TRANSLATION_LATER, /* the leader does not know the format yet, so the sender must retry */
};

/* Sets the fields in every format, because hold_admits reads them. */
enum translation translate_command(const struct group *g, struct command *c);

#endif
