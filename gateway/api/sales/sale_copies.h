/* sale_copies: the newest copy of each hot sale, in shared memory. Whichever worker reads the sale at a node puts it
 * here, and all answer from it (hot_sales.h). So a buyer's next connection never finds an older one. */
#ifndef GATEWAY_SALE_COPIES_H
#define GATEWAY_SALE_COPIES_H

#include "gateway/api/sales/seen_by.h"
#include "proto/limits.h"
#include "proto/node.pb-c.h"

#define SALE_COPIES_PLACES   SEEN_BY_PLACES /* the place of a sale is its seen_by_place */
#define SALE_COPIES_SIZE_MAX 32768          /* of a packed sale; a larger one is not shared */

/* All that a copy is made from, so that every worker writes the same bytes. */
struct sale_reading {
    char id[ID_SIZE_MAX + 1];
    uint64_t cluster;          /* client_cluster_tag */
    uint64_t index;            /* of the log */
    int64_t time_ms, clock_ms; /* of the node's state, and by its clock */
    int64_t now_ms;            /* client_time_ms when it arrived */
    uint64_t sent_ms, read_ms; /* when it was asked for, and when it arrived: uv_now */
};

struct sale_copies;
struct sale_copies *sale_copies_create(void);
void sale_copies_destroy(struct sale_copies *c);

/* Offers a copy to all workers. sale: NULL if the public sees no such sale. `outdated` gets the index of each copy that
 * some worker may show and that the others cannot take. *serial is as for sale_copies_take. Returns false if there is a
 * newer copy, which the caller takes instead. */
bool sale_copies_put(struct sale_copies *c, const struct sale_reading *r,
                     const Holdfast__Sale *sale, struct seen_by *outdated, uint64_t *serial);
/* Whether the place has a copy of this sale that was put after *serial, which starts at 0 and is updated. The caller
 * frees *sale. Without a new copy this is one load. */
bool sale_copies_take(struct sale_copies *c, size_t place, const char *id, uint64_t *serial,
                      struct sale_reading *r, Holdfast__Sale **sale);
/* Whether this worker renews the copy. Only one does in each interval. */
bool sale_copies_take_turn(struct sale_copies *c, size_t place, uint64_t interval_ms,
                           uint64_t now_ms);

#endif
