/* turns: which waiting entry is served next. */
#ifndef ENGINE_TURNS_H
#define ENGINE_TURNS_H

#include "engine/state/state.h"

/* Somebody may have a turn for units of this SKU, for something has changed. */
void turns_look(struct engine *e, uint32_t sku);
/* The same after a change of a sale, which may be going on again. */
void turns_wake(struct engine *e, uint32_t sku);
/* Nobody waits for it whose sale goes on. */
void turns_forget(struct engine *e, uint32_t sku);
/* Whether a waiting entry wants no more of it than what is free, or the free units are kept for one: nobody else is served before. */
bool turns_come_first(const struct engine *e, uint32_t sku);
/* Whether free units are enough for an entry of this sale and are not kept for another, whatever the sale's phase. */
bool turns_are_owed(const struct engine *e, uint32_t sale);
/* When the next can have theirs; INT64_MAX: nobody, or there is no room for orders. */
int64_t turns_next_ms(const struct engine *e);
/* Entries that wait for its SKUs may have their turns. */
void sale_look(struct engine *e, uint32_t sale);
/* Schedules the next look at the entries that wait for this SKU. */
void turns_set_due(struct engine *e, uint32_t sku, int64_t at_ms);
/* Units have come free of a SKU that entries wait for. */
void turns_note_return(struct engine *e, uint32_t sku);

struct turn {
    uint32_t member;   /* whose turn it is; 0: nobody's */
    uint32_t kept_for; /* else the member for whom the free units are kept; 0: they are on sale */
    /* If it is nobody's turn: when that may change by itself. INT64_MAX: all sales with entries are over. */
    int64_t change_ms;
};
struct turn turns_find(const struct engine *e, uint32_t sku);
/* It is nobody's turn: notes from when units are kept, and for whom that time is up. */
void turns_note_holds(struct engine *e, uint32_t sku, uint32_t kept_for);

#endif
