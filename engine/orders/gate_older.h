/* gate_older: a rule of the gate in data formats 7 to 9. */
#ifndef ENGINE_GATE_OLDER_H
#define ENGINE_GATE_OLDER_H

#include "engine/orders/gate.h"

/* Whether a real sale of the part is still to come or is not for everybody, or the request would bypass the terms of all those
 * that are. */
bool gate_older_is_claimed(const struct engine *e, const struct order_request *q, uint32_t part);

#endif
