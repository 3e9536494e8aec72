/* rejections: the orders for which a payment was rejected, so that a buyer's status can report it.
 *
 * An order does not record a rejected payment; the cluster's list of payments to refund does. A payment is therefore
 * known here until it has been refunded. */
#ifndef GATEWAY_REJECTIONS_H
#define GATEWAY_REJECTIONS_H

#include <stdbool.h>
#include <stdint.h>

struct gateway;
struct rejections;

struct rejections *rejections_create(struct gateway *g);
/* The gateway's client must be closed. */
void rejections_destroy(struct rejections *r);

/* Starts to read the list again if that is due, and does not wait for it. Returns false if the copy is outdated, so
 * that the caller should ask again soon. */
bool rejections_refresh(struct rejections *r);

/* Returns when the newest rejected payment of the order was received, or 0 if the copy has none. */
int64_t rejections_find_ms(const struct rejections *r, uint64_t order);

#endif
