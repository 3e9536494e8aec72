/* reports: the gateways that are connected to this node, and what they have reported (proto/node/gateway_report.h).
 *
 * A gateway is listed without its report if the report is invalid, or if there is no room.
 * Sessions with equal entries share one, as the workers of a gateway do. An entry ends with its
 * last session; nothing is stored or replicated. */
#ifndef SERVER_REPORTS_H
#define SERVER_REPORTS_H

#include "proto/node/arena.h"
#include "server/session/session.h"

#define REPORTS_SIZE_MAX (4u << 20) /* of all reports together, so that they fit one response */

struct reports *reports_create(void);
void reports_destroy(struct reports *all); /* after the last session has ended */

/* Takes note of what this status request says about its sender. */
void reports_receive(struct reports *all, struct session *s, const Holdfast__NodeStatus *request,
                     struct arena *arena);
void reports_end_session(struct reports *all, struct session *s);

/* Whether the session may see NodeStatusResult.config. */
bool reports_are_visible(const struct session *s);
/* Fills in m->gateways for this session. */
void reports_fill(const struct reports *all, const struct session *s, Holdfast__NodeConfig *m,
                  struct arena *arena);

#endif
