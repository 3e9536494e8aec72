/* beginning: the log entry that a leader needs before it can serve.
 *
 * What it owns: the first entry of a new cluster, and the raise of data in a format below FORMAT_SERVED. Commands that are
 * queued meanwhile wait behind that entry. Neither case asks PostgreSQL: events wait in memory until it can store them.
 *
 *     no state          every member has said which formats it reads, or BEGINNING_MEMBERS_MS are over
 *                       -> COMMAND_INIT, COMMAND_FORMAT_RAISE to the newest released format that they read
 *     an older format   -> COMMAND_FORMAT_RAISE to FORMAT_SERVED, and COMMAND_HOLD_SET after a rollback
 *
 * The commands share one entry, so no crash can come between them. COMMAND_INIT makes FORMAT_INITIAL in every release. The raise
 * is a log entry and not an offline step, because its index enters the state.
 *
 * Failure modes: a member that was not heard counts as one of this release; if it is older, its peers refuse it when it
 * connects. Leadership is lost: the next leader begins again. */
#ifndef SERVER_GROUP_BEGINNING_H
#define SERVER_GROUP_BEGINNING_H

#include "server/group/group.h"

#define BEGINNING_MEMBERS_MS 1000

struct beginning *beginning_create(struct group *g);
void beginning_destroy(struct beginning *b);

/* Call it in each turn of a ready leader that has no state, or one below FORMAT_SERVED. Returns whether the entry is on its
 * way, so that commands may follow. */
bool beginning_turn(struct beginning *b, uint64_t now_ms);
/* Call it when this node begins or ceases to lead, and when its queued commands are dropped. */
void beginning_reset(struct beginning *b);

#endif
