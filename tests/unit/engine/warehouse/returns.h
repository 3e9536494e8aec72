/* returns: refunds, exchanges and the platform's reports, and the check that the engine does what the shop means by them.
 *
 * The shop leaves out optional fields, and states one when a refusal asks for it. The shelves and the money follow what it means,
 * so an engine that guesses is found out. */
#ifndef TESTS_UNIT_ENGINE_WAREHOUSE_RETURNS_H
#define TESTS_UNIT_ENGINE_WAREHOUSE_RETURNS_H

#include "tests/unit/engine/warehouse/warehouse.h"

/* With restocking, the units that had left are back. A fee is kept only if the order has no irregularity yet. */
enum result returns_refund(struct warehouse *w, struct parcels *p, struct basket b,
                           struct return_terms terms, int64_t fee);
enum result returns_exchange(struct warehouse *w, struct parcels *p, struct basket wanted,
                             struct return_terms terms);
/* The shop refunds a little for a flaw. Does nothing if the order already has an irregularity. */
void returns_refund_scratch(struct warehouse *w, struct parcels *p, bool is_goodwill);

/* The platform refunds one unit that the order holds, and nobody tells the engine which. Does nothing if the order has an
 * irregularity or a debt, or if that is all its money. */
void returns_advance(struct warehouse *w, struct parcels *p, int sku);
/* The platform refunds what the shop has recorded, or its last such refund fails. */
void returns_execute(struct warehouse *w, struct parcels *p);
void returns_fail(struct warehouse *w, struct parcels *p);
/* The platform reports a chargeback of the whole payment, or that the dispute was won. */
enum result returns_dispute(struct warehouse *w, struct parcels *p, bool is_won);

#endif
