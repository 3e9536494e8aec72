/* notes: entries of the audit log about what is no command: members, backups, a leader that is moved, and what was
 * refused.
 *
 * What it owns: the notes that the leader does not have yet, each with an idempotency key, so that it can be sent until
 * it is there. What it refuses: to hold anything up, and to write more than two refusals a second for one credential.
 *
 * Happy path: notes_begin when a request is taken → its answer tells the outcome (notes_answer) → COMMAND_NOTE, here or
 * through the leader. */
#ifndef SERVER_NOTES_H
#define SERVER_NOTES_H

#include "server/session/session.h"

struct notes;
struct notes *notes_create(struct node *n);
void notes_destroy(struct notes *all); /* nothing is under way any more */

/* The session asks for something that the log tells of; for anything else it does nothing. */
void notes_begin(struct session *s, const Holdfast__Request *request);
/* The session gets an answer. NULL: it is gone, and nobody knows what came of what it asked for. */
void notes_answer(struct session *s, const Holdfast__Response *response);

/* Its credential does not allow this command or request. A change is noted each time, under its own action. A read is
 * noted once a day. */
void notes_refuse_command(struct session *s, const void *command, size_t size,
                          const struct command_author *given);
void notes_refuse_request(struct session *s, const Holdfast__Request *request);

void notes_tick(struct notes *all, uint64_t now_ms);
/* Whether the work was a note. */
bool notes_submitted(struct notes *all, struct submit_work *work);

#endif
