/* early_refusal: orders that cannot succeed are refused here, and the cluster hears nothing of them.
 *
 * Far more people press the button of a rush than there are units. What a crowd asks for is copied ten times a second
 * (hot_sales.h), and tells whether the sale has not begun, is paused or over, or has no unit left.
 *
 * Only what a page sends for the first time (Holdfast-First-Try: 1), with a user's token, is answered so: this refusal is
 * kept nowhere, and whoever has lost an answer must find their order. Nobody is refused who may get a unit, or who would
 * wait in the line for one.
 *
 * The header is no proof that the key is unused, because a proxy or browser can repeat a request with all its headers. The
 * refusal therefore tells the caller to keep the key, under which at most one order is ever placed. */
#ifndef GATEWAY_EARLY_REFUSAL_H
#define GATEWAY_EARLY_REFUSAL_H

#include "gateway/api/exchange.h"

struct command_order;

/* False: the cluster decides. */
bool refuse_early(struct exchange *x, const struct command_order *o);

#endif
