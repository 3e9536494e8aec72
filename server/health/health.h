/* health: whether this node does its part, and the listener that tells monitoring. */
#ifndef SERVER_HEALTH_H
#define SERVER_HEALTH_H

#include "base/text.h"

struct node;

/* Why this node is not ready to do its part, as a leader that takes commands or as a follower of one;
 * NULL: it is. lines, if not NULL, gets a line for each thing that was looked at (docs/operations/
 * monitoring.md). */
const char *health_check(struct node *n, struct text *lines);

/* Listens at --listen-http, answered by the loop (net/status_http.h); n->http stays NULL when it is
 * off, or when the default port is taken. Returns 0, or -1 after logging. */
int health_listen(struct node *n);

#endif
