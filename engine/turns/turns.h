/* turns: when the entries that wait for a part are looked at. turn.h decides whose turn it is then. */
#ifndef ENGINE_TURNS_H
#define ENGINE_TURNS_H

#include "engine/turns/turn.h"

/* ---- what has changed ---- */

/* An entry for this SKU may have its turn, even if its parts were forgotten. */
void turns_wake(struct engine *e, uint32_t sku);
/* A member's entry has left its queue. */
void turns_note_departure(struct engine *e, uint32_t member);
/* A member's entry has ended, with or without a rank. Other sales may have left units to it. */
void turns_note_end(struct engine *e, uint32_t member);
/* The stock of a part that entries wait for has changed. */
void turns_note_move(struct engine *e, uint32_t part, bool is_return);
/* The sale has changed, and may give turns again. */
void sale_look(struct engine *e, uint32_t sale);
/* The same when its draw is done. All its free units count as having just come back. */
void turns_note_draw(struct engine *e, uint32_t sale);
/* The rules of format 6 or a later one are about to apply. A hold that is running continues if they allow it. */
void turns_change_rules(struct engine *e);

/* ---- looking ---- */

/* When the next part is due; INT64_MAX: none is, or there is no room for orders. */
int64_t turns_next_ms(const struct engine *e);
/* turn_find or turn_is_owed, by the rules of the format in force. */
struct turn turns_find(const struct engine *e, uint32_t part);
bool turns_are_owed(const struct engine *e, uint32_t sale);
/* Whether an entry for the part can still get a turn: its sale has not closed, and offers its SKU. The entries of a draw
 * that is not drawn yet count since format 10. */
bool turns_are_awaited(const struct engine *e, uint32_t part);
/* When the result of turns_find may change by itself. Sales that no longer offer the part do not count. */
int64_t turns_change_ms(const struct engine *e, uint32_t part, struct turn t);
/* It is nobody's turn: records what is kept, and schedules the next look. */
void turns_rest(struct engine *e, uint32_t part, struct turn t);
/* How many of these free units of a part the waiting entries leave to direct orders. */
int64_t turns_leave(const struct engine *e, uint32_t part, int64_t free);

#endif
