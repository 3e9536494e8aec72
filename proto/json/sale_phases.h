/* sale_phases: a set of phases, by which lists of sales are filtered. It has a bit for each enum sale_phase. */
#ifndef PROTO_SALE_PHASES_H
#define PROTO_SALE_PHASES_H

#include "base/str.h"

#define SALE_PHASES_TEXT "scheduled, eligibility, waiting, open, paused or closed"

/* Parses names that are separated by commas. Returns 0 if one of them is no phase. */
uint32_t sale_phases_parse(struct str text);

static inline bool sale_phases_have(uint32_t phases, uint32_t phase)
{
    return phase < 32 && (phases >> phase & 1) != 0;
}

#endif
