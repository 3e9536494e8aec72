/* See pace.h. A page that never comes back leaves its place empty, which costs the others a little time. */
#include "gateway/api/sales/pace.h"

#include <string.h>
#include <sys/param.h>

#include "gateway/api/sales/crowd.h"

#define SOONEST_MS 500u
#define JITTER_MS  1000u /* a page adds up to this much to its delay */

_Static_assert(PACE_PER_SECOND < UINT16_MAX, "a second's places are counted in 16 bits");

void pace_init(struct pace *p, uint64_t seed, unsigned workers)
{
    memset(p, 0, sizeof *p);
    p->per_second = workers < PACE_PER_SECOND ? PACE_PER_SECOND / workers : 1;
    p->prng = prng_init(seed);
}

/* Seconds that are over become the last ones. */
static void pass_time(struct pace *p, uint64_t second)
{
    if (second - p->second >= PACE_SECONDS) {
        memset(p->booked, 0, sizeof p->booked);
        p->second = second;
    }
    for (; p->second < second; p->second++) {
        p->booked[p->second % PACE_SECONDS] = 0;
    }
}

uint64_t pace_book_ms(struct pace *p, uint64_t now_ms, uint64_t wanted_ms)
{
    uint64_t spread_ms = wanted_ms / 8;
    uint64_t at_ms = now_ms + (wanted_ms > SOONEST_MS ? wanted_ms : SOONEST_MS) +
                     prng_below(&p->prng, spread_ms + 1);
    uint64_t second = at_ms / 1000;
    pass_time(p, now_ms / 1000);
    uint64_t last = p->second + PACE_SECONDS - 1;
    second = second < last ? second : last;
    uint64_t first = second;
    while (second < last && p->booked[second % PACE_SECONDS] >= p->per_second) {
        second++;
    }
    if (p->booked[second % PACE_SECONDS] < p->per_second) {
        p->booked[second % PACE_SECONDS]++;
    }
    return second == first ? at_ms - now_ms : second * 1000 + prng_below(&p->prng, 1000) - now_ms;
}

static uint64_t longest_delay_ms(uint32_t crowd)
{
    return (uint64_t)crowd * 1000 / PACE_PER_SECOND;
}

uint64_t pace_delay_ms(struct pace *p, uint32_t crowd)
{
    return prng_below(&p->prng, longest_delay_ms(crowd) + 1);
}

uint64_t pace_refresh_ms(uint32_t crowd, uint64_t wanted_ms, uint64_t limit_ms)
{
    uint64_t refresh_ms = MAX(wanted_ms, (uint64_t)crowd * 1000 / PACE_REFRESHES_PER_SECOND);
    uint64_t delay_ms = longest_delay_ms(crowd);
    /* A page meets a longer limit by itself, because it asks once in a round. */
    if (limit_ms < CROWD_ROUND_MS) {
        uint64_t added_ms = MIN(delay_ms + JITTER_MS, limit_ms);
        refresh_ms = MIN(refresh_ms, limit_ms - added_ms);
    }
    /* The crowd needs delay_ms to ask once, and the average delay provides half of that. */
    return MAX(refresh_ms, delay_ms / 2 + SOONEST_MS);
}
