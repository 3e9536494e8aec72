/* withheld: the units of orders that a restore has lost, as the senders of stock counts see them.
 * docs/internals/design/backups.md
 *
 * These units are off sale and not part of `received`, but they are on the shelf until they are shipped. Everything that sends
 * a count therefore treats them as sold. The older forms of counts ignore shipments, so they treat departed units alike. */
#ifndef PROTO_WITHHELD_H
#define PROTO_WITHHELD_H

#include "proto/node.pb-c.h"

enum withheld_source {
    WITHHELD_NONE,    /* the cluster was never restored, or has no PostgreSQL that could tell */
    WITHHELD_IN_SKU,  /* the SKU's fields: withheld_of_sku */
    WITHHELD_AWAITED, /* the leader is importing them: server/group/holds/withheld_import.h */
};

/* Where the withheld units of this cluster are found. */
enum withheld_source withheld_source_of(const Holdfast__NodeStatusResult *leader);

/* The units of lost orders that the older forms of counts and imports deduct. */
int64_t withheld_of_sku(const Holdfast__Sku *sku);

/* Takes the withheld units out of the numbers of a stock count, and returns how many it took. If *counted becomes negative,
 * the count is too low and must not be sent. The result does not depend on the SKU's other figures, so a retry sends the same
 * command.
 *
 * A count with `unshipped` leads to the same stock with and without this step, so it may be sent unchanged if the withheld
 * units cannot be read. A count without it must wait. */
int64_t withheld_deduct(int64_t withheld, int64_t *counted, int64_t *unshipped);

#endif
