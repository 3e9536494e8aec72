/* choices: the source of all choices, and the numbers that commands are made of. A zero in a script chooses the ordinary case. */
#include "tests/generator/internal.h"

#define HOSTILE_NUMBERS_RARER 16 /* than hostile texts, because most of them are refused */

uint32_t generator_below(struct generator *g, uint32_t bound)
{
    if (bound <= 1) {
        return 0;
    }
    if (g->prng != NULL) {
        return (uint32_t)prng_below(g->prng, bound);
    }
    if (bound <= UINT8_MAX + 1) {
        return reader_u8(g->script) % bound;
    }
    return (bound <= UINT16_MAX + 1 ? reader_u16(g->script) : reader_u32(g->script)) % bound;
}

bool generator_one_in(struct generator *g, uint32_t n)
{
    return n > 0 && below(g, n) == n - 1;
}

int64_t generator_number(struct generator *g, int64_t low, int64_t usual, int64_t high)
{
    if (one_in(g, g->population.hostile_one_in * HOSTILE_NUMBERS_RARER)) {
        return high - below(g, 2);
    }
    return low + below(g, (uint32_t)(usual - low + 1));
}

bool is_hostile(struct generator *g)
{
    return one_in(g, g->population.hostile_one_in);
}

bool uses(struct generator *g, uint32_t format, uint32_t n)
{
    return g->format >= format && one_in(g, n);
}

bool uses_format_5(struct generator *g, uint32_t n)
{
    return one_in(g, g->format >= 5 ? n : g->population.premature_one_in);
}

uint64_t some_duration(struct generator *g)
{
    return (uint64_t)generator_number(g, 1, g->population.timeout_ms, DURATION_MS_MAX);
}

int64_t some_time(struct generator *g, int64_t from_ms, int64_t to_ms)
{
    int64_t time_ms = generator_number(g, g->now_ms + from_ms, g->now_ms + to_ms, TIME_MS_MAX);
    if (one_in(g, g->population.hostile_one_in * HOSTILE_NUMBERS_RARER)) {
        time_ms = g->now_ms + from_ms;
    }
    return time_ms > 0 ? time_ms : 1;
}

uint32_t some_quantity(struct generator *g, uint32_t usual)
{
    return (uint32_t)generator_number(g, 1, usual, QUANTITY_MAX);
}

uint64_t some_version(struct generator *g)
{
    return one_in(g, g->population.lenient ? 8 : 4) ? below(g, 4) : COMMAND_VERSION_ANY;
}
