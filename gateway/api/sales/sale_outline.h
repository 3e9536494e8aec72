/* sale_outline: the parts of a sale that early refusals depend on (early_refusal.h): its
 * definition, its phase and which offers are sold out. Unlike the stock figures, they rarely
 * change during a rush. */
#ifndef GATEWAY_SALE_OUTLINE_H
#define GATEWAY_SALE_OUTLINE_H

#include "proto/command/command.h"
#include "proto/json/sale_document.h"

/* Returns the first order line, counted from 1, whose SKU is sold out. Returns 0 if there is none,
 * or if an earlier order line names a SKU that the sale does not offer. */
uint8_t sale_outline_find_sold_out(const Holdfast__Sale *s, const struct command_order *o);

/* Whether any offer is sold out. */
bool sale_outline_has_sold_out(const Holdfast__Sale *s);

/* Equal for two states of a sale that have the same outline. Never 0. */
uint64_t sale_outline_hash(const Holdfast__Sale *s);

#endif
