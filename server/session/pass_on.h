/* pass_on: requests for the leader from callers that cannot reach it, but this node.
 *
 * What it owns: a client of the other members, from the first such request on until none has come for a while.
 * What it refuses: to pass on what was passed on already (its client asks the leader only, so there is no circle),
 * and to take anything while it does not reach the leader either.
 *
 * Happy path: a Request with pass_on comes to a node that does not lead → pass_on_ready → pass_on_command for each
 * command of a Submit, pass_on_request for anything else → the leader's answer goes back.
 *
 * A command is sent again only if it has an idempotency key (net/client/client.h). One without a key whose answer was
 * lost is OUTCOME_UNKNOWN, so nothing is carried out twice. */
#ifndef SERVER_PASS_ON_H
#define SERVER_PASS_ON_H

#include "server/session/session.h"

struct pass_on;
struct command_author;
struct pass_on *pass_on_create(struct node *n);
/* Whether the leader can be reached through this node; said in its status. */
bool pass_on_offers(const struct pass_on *p);
/* The same, at this moment, and keeps the connection that it needs. */
bool pass_on_ready(struct pass_on *p);
/* Command number `position` of the work, whose outcome is set later. author: for the audit log; NULL: nobody. Returns OK,
 * or the outcome: nothing happened. */
Holdfast__Status pass_on_command(struct pass_on *p, struct submit_work *work, uint32_t position,
                                 const void *command, size_t size, uint32_t timeout_ms,
                                 const struct command_author *author);
/* Answers it, in any case. author: as above. */
void pass_on_request(struct pass_on *p, struct requester *from, const Holdfast__Request *request,
                     const struct command_author *author);
void pass_on_tick(struct pass_on *p, uint64_t now_ms);
/* The group's configuration has another cluster key: the next connections prove it. */
void pass_on_renew_key(struct pass_on *p);
/* What is under way is answered: it may have happened. True: it is gone. False: call again. */
bool pass_on_close(struct pass_on *p);

#endif
