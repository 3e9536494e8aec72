/* recalls: orders that left memory come back from PostgreSQL, because a command is about them.
 *
 * What it owns: which orders are being read and proposed. What it refuses: to hold a command back:
 * whoever sent it sends it again (docs/internals/design/postgresql.md).
 *
 * Happy path: recalls_hold, or recalls_answer after RESULT_ARCHIVED: BUSY, and the order is wanted →
 * recalls_turn asks the archive → COMMAND_ORDER_RECALL is proposed → the command comes again and finds
 * the order. One order is read once, however many commands ask for it.
 * The same happens with the totals of a user (user_totals.h) and COMMAND_USER_RECALL.
 * A user who does not own the order gets RESULT_FORBIDDEN, and nothing is proposed.
 * As long as no order has left memory, nobody needs to ask: what is not there does not exist.
 *
 * Failure modes: PostgreSQL cannot be asked, or has what the state machine refuses: the command's
 * answer is RESULT_ARCHIVED. No room for the order, and no recalled one can leave: RESULT_CAPACITY.
 * Too many at once, leadership lost: BUSY, and the next command asks again. */
#ifndef SERVER_GROUP_RECALLS_H
#define SERVER_GROUP_RECALLS_H

#include "server/group/group.h"

#define RECALLS_MAX 256 /* at once */

struct recall_figures {
    uint64_t recalled_total, absent_total, away_total, refused_total, forbidden_total;
};

struct recalls;
struct recalls *recalls_create(struct group *g);
void recalls_destroy(struct recalls *r); /* after the archive */

/* What a command gets that was answered RESULT_ARCHIVED here: its status, and maybe another reply.
 * Called while a batch is being applied. */
Holdfast__Status recalls_answer(struct recalls *r, const struct submit_work *work,
                                struct reply *reply);
/* The command would be answered RESULT_ARCHIVED, because its order is still being read or must wait for another read: BUSY, and
 * nothing goes into the log. Unless the command is a user's, this also begins the recall of an archived order. */
bool recalls_hold(struct recalls *r, const struct command *c);
/* Asks for the orders that are wanted. */
void recalls_turn(struct recalls *r);
/* A work is answered; false: it is not one of these. */
bool recalls_answered(struct recalls *r, struct submit_work *work);
const struct recall_figures *recalls_figures(const struct recalls *r);

#endif
