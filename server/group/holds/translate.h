/* translate: sets the recovery fields of a command that states them only in its key or its reason.
 *
 * Saved lists of losses, runbooks and earlier releases use those forms (proto/recovery/restore_key.h, proto/recovery/held_back.h).
 * The leader translates them before it logs the command, so that the engine of format 9 reads only the fields. */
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
