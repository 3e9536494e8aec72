/* stock: SKUs and their units. */
#ifndef ENGINE_STOCK_H
#define ENGINE_STOCK_H

#include "engine/state/state.h"

enum result sku_put(struct engine *e, const struct command *c, struct reply *r);
uint32_t sku_find(const struct engine *e, struct str id, uint64_t hash); /* 0: none */
/* Moves between the three quantities of a SKU, or of each of its parts; the caller has checked that they are there.
 * sale: that of the order, whose leftover changes if it is closed. */
void stock_reserve(struct engine *e, uint32_t sku, int64_t units); /* available → reserved */
void stock_commit(struct engine *e, uint32_t sku, int64_t units);  /* reserved → sold */
/* reserved → available */
void stock_release(struct engine *e, uint32_t sale, uint32_t sku, int64_t units);
/* available → sold */
void stock_sell(struct engine *e, uint32_t sale, uint32_t sku, int64_t units);
/* sold → available */
void stock_restock(struct engine *e, uint32_t sale, uint32_t sku, int64_t units);
/* So many sold units have left the shelf; negative: they count as on it again. Since format 9. */
void stock_ship(struct engine *e, uint32_t sku, int64_t units);
/* So many sold units, and so many shipped ones, belong to orders that have left memory; negative: they are back. */
void stock_retire(struct engine *e, uint32_t sku, int64_t units, int64_t shipped);
/* Before units are sold without a check: those that the SKU lacks become missing. */
void stock_note_missing(struct engine *e, uint32_t sku, int64_t units);

/* The rest is for SKUs without parts. */

/* The same as stock_reserve for an order that takes the place of another: the units that one held, and
 * that were missing, are missing again. missing: how many that were before the other was given up. */
void stock_reserve_again(struct engine *e, uint32_t sale, uint32_t sku, int64_t units,
                         int64_t missing);
/* Of so many unshipped units that an order gives back, those that are missing or, since format 10, cannot have arrived.
 * removable: shelf_count_removable, from before the command changed any shipped units. */
int64_t stock_count_absent(const struct engine *e, uint32_t sku, int64_t units, int64_t removable);
/* sold → gone. Absent ones cannot go, so their order only stops waiting for them: returns how many are gone by this. */
int64_t stock_consume(struct engine *e, uint32_t sku, int64_t units, int64_t removable);
/* gone → sold; negative units undo that. */
void stock_restore(struct engine *e, uint32_t sku, int64_t units);
/* Units come in; negative: they are gone, and those that orders hold are missing. */
void stock_receive(struct engine *e, uint32_t sku, int64_t units);
/* Units go to orders that the engine does not have. Those beyond the available ones are oversold, not missing. */
void stock_oversell(struct engine *e, uint32_t sku, int64_t units);
/* Of the units that orders lack, at most these are oversold, and the others are missing. */
void stock_set_oversold(struct engine *e, uint32_t sku, uint32_t units);

#endif
