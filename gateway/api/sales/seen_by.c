/* See seen_by.h. */
#include "gateway/api/sales/seen_by.h"

#include <stdbool.h>

#include <xxhash.h>

#define TICK_MS   1024u
#define TIME_BITS 16
#define TIME_MASK 0xFFFFu

static size_t place_of(struct str user)
{
    return XXH3_64bits(user.ptr, user.len) & (SEEN_BY_PLACES - 1);
}

/* Every 18 hours an old place seems new for some seconds: a node is asked then instead of the copy. */
static bool is_recent(uint64_t place, uint64_t now_ms)
{
    return ((now_ms / TICK_MS - place) & TIME_MASK) <= SEEN_BY_AGE_MS / TICK_MS + 1;
}

void seen_by_note(struct seen_by *s, struct str user, uint64_t index, uint64_t now_ms)
{
    uint64_t *place = &s->places[place_of(user)];
    if (index >= *place >> TIME_BITS || !is_recent(*place, now_ms)) {
        *place = index << TIME_BITS | (now_ms / TICK_MS & TIME_MASK);
    }
}

uint64_t seen_by_index(const struct seen_by *s, struct str user, uint64_t now_ms)
{
    uint64_t place = s->places[place_of(user)];
    return is_recent(place, now_ms) ? place >> TIME_BITS : 0;
}
