/* pace: when each page of a crowd asks again, so that they do not come together.
 *
 * Each answer books a place in one of the coming seconds, and a second has a limited number of places. So a
 * hundred thousand pages that all want to know how a sale began are spread over some twenty seconds, and a few
 * come when they like. */
#ifndef GATEWAY_PACE_H
#define GATEWAY_PACE_H

#include <stdint.h>

#include "base/prng.h"

#define PACE_SECONDS              1024u /* a power of two */
#define PACE_PER_SECOND           5000u /* places: some 5 % of what a gateway can answer */
#define PACE_REFRESHES_PER_SECOND 20u /* reads of a status that no change of the sale has caused */

struct pace {
    struct prng prng;
    unsigned per_second;           /* this worker's part of PACE_PER_SECOND */
    uint64_t second;               /* of now: the first that `booked` has */
    uint16_t booked[PACE_SECONDS]; /* by second modulo PACE_SECONDS */
};

/* Each worker books an equal part of the places, so that a refusal writes no shared memory. */
void pace_init(struct pace *p, uint64_t seed, unsigned workers);

/* Books a place `wanted_ms` from now or later, a little spread. Returns in how many ms that is. now_ms: of any
 * clock that never goes back. */
uint64_t pace_book_ms(struct pace *p, uint64_t now_ms, uint64_t wanted_ms);

/* How long a page waits after a change of the public sale before it asks: a random part of the time that all watching pages
 * need. crowd: their number (crowd.h). */
uint64_t pace_delay_ms(struct pace *p, uint32_t crowd);

/* When a watching page reads its status although the public sale has not changed, not counting its delay. That is after
 * wanted_ms, or later if the crowd would exceed PACE_REFRESHES_PER_SECOND. With the delay it is within limit_ms, unless the crowd
 * would then exceed PACE_PER_SECOND. */
uint64_t pace_refresh_ms(uint32_t crowd, uint64_t wanted_ms, uint64_t limit_ms);

#endif
