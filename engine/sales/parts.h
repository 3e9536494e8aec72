/* parts: SKUs that are made of other SKUs. */
#ifndef ENGINE_PARTS_H
#define ENGINE_PARTS_H

#include "engine/state/state.h"

/* The stock of a SKU as everybody is told: available + reserved + sold = received + missing. */
struct stock_figures {
    int64_t available, reserved, sold, received, missing;
};
struct stock_figures stock_figures_of(const struct engine *e, uint32_t sku);
/* Sets the stock witness of a reply. */
void stock_witness(const struct engine *e, uint32_t sku, struct reply *r);
/* The units that can be ordered without overselling; below zero by those that are oversold or missing. */
int64_t stock_free(const struct engine *e, uint32_t sku);
/* An offer of the SKU may oversell so many units. */
void stock_allow_overselling(struct engine *e, uint32_t sku, uint32_t allowance);

/* Rounded down, also below zero: how many units of a SKU so many units of this part make. */
static inline int64_t part_makes(struct stock_part p, int64_t units)
{
    return units >= 0 ? units / p.quantity : -((p.quantity - 1 - units) / p.quantity);
}

/* The oversell allowance of an offer, in units of one of its parts. */
static inline uint32_t part_allowance(struct stock_part p, uint32_t allowance)
{
    uint64_t units = (uint64_t)allowance * p.quantity;
    return units < UINT32_MAX ? (uint32_t)units : UINT32_MAX;
}

/* The units that a sale has received. Of offers that share a part only the largest counts. */
uint64_t sale_units(const struct engine *e, uint32_t sale);

#endif
