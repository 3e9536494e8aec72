/* See pace.h. A page that never comes back leaves its place empty, which costs the others a little time. */
#include "gateway/api/sales/pace.h"

#include <string.h>
#include <xxhash.h>

#define SOONEST_MS 500u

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

uint64_t pace_delay_ms(struct pace *p, uint64_t now_ms, const char *user)
{
    uint64_t round = now_ms / PACE_ROUND_MS;
    if (round != p->round) {
        p->watchers_before = round == p->round + 1 ? p->watchers : 0;
        p->watchers = 0;
        p->round = round;
        memset(p->counted, 0, sizeof p->counted);
    }
    uint64_t number = XXH3_64bits(user, strlen(user)) % PACE_WATCHERS_MAX;
    uint8_t bit = (uint8_t)(1u << (number % 8));
    if ((p->counted[number / 8] & bit) == 0) {
        p->counted[number / 8] |= bit;
        p->watchers++;
    }
    uint64_t crowd = p->watchers > p->watchers_before ? p->watchers : p->watchers_before;
    uint64_t span_ms = crowd * 1000 / p->per_second;
    return prng_below(&p->prng, span_ms < PACE_ROUND_MS ? span_ms + 1 : PACE_ROUND_MS);
}
