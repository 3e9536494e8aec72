/* read_requests: reads of the state, answered now, when an index is applied, or when leadership is
 * confirmed. */
#ifndef SERVER_GROUP_READ_REQUESTS_H
#define SERVER_GROUP_READ_REQUESTS_H

#include "proto/node/arena.h"
#include "server/group/group.h"

#define NODE_READS_WAITING_MAX 8192 /* strong reads and reads for an index, unanswered */

struct read_requests;
struct read_requests *read_requests_create(struct group *g);
void read_requests_destroy(struct read_requests *rr); /* nothing waits */

/* frame: the packed request; all is lent until return. arena: for an answer that is given at
 * once. */
void read_requests_take(struct read_requests *rr, struct requester *from,
                        const Holdfast__Request *request, const void *frame, size_t size,
                        struct arena *arena);
/* More is applied: answers the reads that waited for it. */
void read_requests_applied(struct read_requests *rr);
void read_requests_tick(struct read_requests *rr, uint64_t now_ms);
/* Refuses all that wait. */
void read_requests_end(struct read_requests *rr);

struct read_figures {
    uint64_t reads_total, violations_total; /* violations: that checks of invariants found */
};
const struct read_figures *read_requests_figures(const struct read_requests *rr);

#endif
