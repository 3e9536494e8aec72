/* list_queue: limits the work that callers without an API key can cause at the nodes by listing sales.
 *
 * All workers together read LIST_RECORDS_PER_S sales and offers for such callers. Further requests wait for their turn, and
 * those with the same query share a read that began after they arrived. Unlike a cache, this keeps every promise about
 * consistency, and cannot be avoided by varying the query. */
#ifndef GATEWAY_LIST_QUEUE_H
#define GATEWAY_LIST_QUEUE_H

#include "gateway/api/exchange.h"

#define LIST_RECORDS_PER_S 25000

struct list_queue *list_queue_create(struct gateway *g);
void list_queue_start(struct list_queue *q);
/* The process is to end: those that wait get 503. */
void list_queue_drain(struct list_queue *q);
void list_queue_close(struct list_queue *q);
/* After the loop has run once more. */
void list_queue_destroy(struct list_queue *q);

/* Calls `read` now or in the request's turn, unless the request shares another one's read or gets 503 at its deadline.
 * limit is the size of its page. */
void list_queue_enter(struct exchange *x, uint32_t limit, void (*read)(struct exchange *x));
/* The read has ended. r is what a callback with UPSTREAM_ALL gets. */
void list_queue_settle(struct exchange *x, const Holdfast__Response *r);
/* Lends the complete body of x to the requests that can share it, and calls `send` for each of them. */
void list_queue_share(const struct exchange *x, const Holdfast__Response *r,
                      exchange_response_cb send);

#endif
