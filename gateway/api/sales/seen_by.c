/* See seen_by.h. */
#include "gateway/api/sales/seen_by.h"

#include <xxhash.h>

#define TICK_MS   1024u
#define TIME_BITS 16
#define TIME_MASK 0xFFFFu
/* Each worker reads the clock once in a turn of its loop, so another one's notes can seem to come from the future.
 * A turn can take 10 s before the supervisor kills the worker. */
#define AHEAD_TICKS 12

size_t seen_by_place(struct str user)
{
    return XXH3_64bits(user.ptr, user.len) & (SEEN_BY_PLACES - 1);
}

/* Every 18 hours an old place seems new for some seconds: a node is asked then instead of the copy. */
static bool is_recent(uint64_t place, uint64_t now_ms)
{
    return ((now_ms / TICK_MS + AHEAD_TICKS - place) & TIME_MASK) <=
           AHEAD_TICKS + SEEN_BY_AGE_MS / TICK_MS + 1;
}

static uint64_t value_of(uint64_t index, uint64_t now_ms)
{
    return index << TIME_BITS | (now_ms / TICK_MS & TIME_MASK);
}

static bool covers(uint64_t place, uint64_t index, uint64_t now_ms)
{
    return place == value_of(index, now_ms) ||
           (place >> TIME_BITS > index && is_recent(place, now_ms));
}

bool seen_by_covers(const _Atomic uint64_t *place, uint64_t index, uint64_t now_ms)
{
    return covers(atomic_load(place), index, now_ms);
}

void seen_by_raise(_Atomic uint64_t *place, uint64_t index, uint64_t now_ms)
{
    uint64_t old = atomic_load(place);
    while (!covers(old, index, now_ms) &&
           !atomic_compare_exchange_weak(place, &old, value_of(index, now_ms))) {
    }
}

uint64_t seen_by_read(const _Atomic uint64_t *place, uint64_t now_ms)
{
    uint64_t value = atomic_load(place);
    return is_recent(value, now_ms) ? value >> TIME_BITS : 0;
}

void seen_by_note(struct seen_by *s, struct str user, uint64_t index, uint64_t now_ms)
{
    seen_by_raise(&s->places[seen_by_place(user)], index, now_ms);
}

uint64_t seen_by_index(const struct seen_by *s, struct str user, uint64_t now_ms)
{
    return seen_by_read(&s->places[seen_by_place(user)], now_ms);
}
