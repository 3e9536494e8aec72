/* order_reads: reads of orders that go on in PostgreSQL, because memory alone does not have the answer.
 *
 * What it owns: the decision whether PostgreSQL must be asked, and the requests that wait for it. What
 * it refuses: to say "there is no such order" while PostgreSQL cannot be read; such a request is
 * REFUSED with archive_away.
 *
 * Without a configured PostgreSQL it takes nothing: what memory has is all there is. */
#ifndef SERVER_GROUP_ORDER_READS_H
#define SERVER_GROUP_ORDER_READS_H

#include "server/group/group.h"

/* When a caller may try again whom PostgreSQL could not answer. */
#define ORDER_READS_RETRY_MS 2000

struct order_reads;
struct order_reads *order_reads_create(struct group *g);
void order_reads_destroy(
    struct order_reads *reads); /* after order_reads_end, and the archive's end */

/* Takes a request that memory cannot answer; the response comes later. False: it is none of those. The
 * request is lent until return. */
bool order_reads_take(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request);
/* Goes on with lists that are looked up in memory, because PostgreSQL is away: for a millisecond at the most. */
void order_reads_tick(struct order_reads *reads, uint64_t now_ms);
/* Refuses all that wait. */
void order_reads_end(struct order_reads *reads);

#endif
