/* hold_guard: keeps requests that would freeze a sale out of the log of a cluster in data format 5.
 *
 * That format keeps all free units for the first entry, even if they can never be enough for it, and a buyer who leaves and
 * enters again gets a new hold (turn_older.c). Its decisions are final, so the leader answers such a request itself. */
#ifndef ENGINE_HOLD_GUARD_H
#define ENGINE_HOLD_GUARD_H

#include "proto/command/command.h"
#include "proto/command/reply.h"

struct engine;

bool hold_guard_answer_entry(const struct engine *e, const struct command *c, struct reply *out);

/* Returns true if the command must not be proposed, and *out is its reply. The reply is not stored under the command's key.
 * Call it between two applies. */
static inline bool hold_guard_answer(const struct engine *e, const struct command *c,
                                     struct reply *out)
{
    bool enters =
        c->kind == COMMAND_LINE_ENTER || (c->kind == COMMAND_ORDER_PLACE && c->order_place.or_line);
    return enters && hold_guard_answer_entry(e, c, out);
}

#endif
