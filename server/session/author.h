/* author: whom the audit log names for what comes over a link (docs/internals/design/security.md).
 *
 * What the sender has proved counts: its credential, and the address. What it says of the person whom it acts for counts
 * only if it has an admin's credential, the cluster's key or that of a node, which passes on what it was told. */
#ifndef SERVER_AUTHOR_H
#define SERVER_AUTHOR_H

#include "proto/command/command.h"
#include "proto/credential.h"
#include "server/session/session.h"

/* given: what the request says of its author; NULL: nothing. False: nobody is recorded, for it may be a buyer's order.
 * asked: it is none, so there is always somebody. *author borrows. */
bool author_of(const struct session *s, const struct command_author *given, bool asked,
               struct command_author *author);

/* Puts the author before the command, and into its own field where it has one, if the credential is that person's. */
void author_sign(struct command *c, const struct command_author *author);

/* As requests have it. False: it has none. */
bool author_read(const Holdfast__Author *message, struct command_author *author);
struct author_names {
    char credential[CREDENTIAL_NAME_SIZE], person[BY_SIZE_MAX + 1], from[AUTHOR_FROM_SIZE_MAX + 1];
};
/* Fills the message, which borrows the names. Returns it. */
Holdfast__Author *author_message(Holdfast__Author *message, struct author_names *names,
                                 const struct command_author *author);

/* Texts of one's own. */
struct author_copy {
    struct command_author author;
    char texts[CREDENTIAL_NAME_SIZE + BY_SIZE_MAX + AUTHOR_FROM_SIZE_MAX];
};
void author_copy(struct author_copy *to, const struct command_author *from);

/* Removes AUTHOR_PROGRAM_MARK from the author of a Submit, and returns whether it was there. Any sender may set the mark,
 * because it only restricts the sender. */
bool author_remove_mark(struct command_author *given);
/* Adds the mark, for a command that is passed on. The author then borrows `memory`. */
void author_add_mark(struct command_author *author, char memory[static CREDENTIAL_NAME_SIZE]);

/* Whether an author without that mark is a person. author may be NULL. */
bool author_is_staff(const struct command_author *author);

#endif
