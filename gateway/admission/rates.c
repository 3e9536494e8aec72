/* Owns: a table of fixed size. A name has WAYS places; of these the least useful is given up. */
#include "gateway/admission/rates.h"

#include <sys/param.h>

#include "gateway/admission/shared_memory.h"
#include "net/shared_lock.h"

#define SETS 32768u /* a power of two: 3 MiB */
#define WAYS 4u

struct entry {
    uint64_t name;
    uint64_t whole_ns; /* when it has its whole burst again; in the past: it has */
    uint64_t told_ns;  /* the last time at which somebody was told to come again */
};

struct rates {
    struct entry entries[SETS][WAYS];
};

struct rates *rates_create(void)
{
    return shared_memory_create(sizeof(struct rates));
}

void rates_destroy(struct rates *r)
{
    shared_memory_destroy(r, sizeof *r);
}

/* When the name has its whole burst again. */
static uint64_t whole_at(const struct rates *r, uint64_t name, uint64_t now_ns)
{
    const struct entry *set = r->entries[name & (SETS - 1)];
    for (unsigned i = 0; i < WAYS; i++) {
        if (set[i].name == name && set[i].whole_ns > now_ns) {
            return set[i].whole_ns;
        }
    }
    return now_ns;
}

struct rate_state rates_look(const struct rates *r, uint64_t name, const struct rate *rate,
                             uint64_t now_ns)
{
    uint64_t ahead = whole_at(r, name, now_ns) - now_ns;
    uint64_t room = rate->interval_ns * rate->burst;
    struct rate_state state = {.whole_ns = ahead};
    if (ahead + rate->interval_ns > room) {
        state.wait_ns = ahead + rate->interval_ns - room;
    } else {
        state.remaining = (uint32_t)((room - ahead) / rate->interval_ns);
    }
    return state;
}

uint64_t rates_put_off(struct rates *r, uint64_t name, const struct rate *rate, uint64_t now_ns)
{
    struct entry *set = r->entries[name & (SETS - 1)];
    uint64_t first_ns = now_ns + rates_look(r, name, rate, now_ns).wait_ns, at_ns = first_ns;
    for (unsigned i = 0; i < WAYS; i++) {
        if (set[i].name != name) {
            continue;
        }
        uint64_t next_ns = set[i].told_ns + rate->interval_ns;
        /* More than have room within the longest wait are spread over it, again from its beginning. */
        at_ns = next_ns > first_ns && next_ns - first_ns < RATE_QUEUE_MAX_NS ? next_ns : first_ns;
        set[i].told_ns = at_ns;
        break;
    }
    return at_ns - now_ns;
}

void rates_take(struct rates *r, uint64_t name, const struct rate *rate, uint64_t now_ns)
{
    struct entry *set = r->entries[name & (SETS - 1)], *place = &set[0];
    uint64_t whole_ns = whole_at(r, name, now_ns) + rate->interval_ns;
    for (unsigned i = 0; i < WAYS && place->name != name; i++) {
        if (set[i].name == name || set[i].whole_ns < place->whole_ns) {
            place = &set[i];
        }
    }
    if (place->name != name) { /* no name ever has the times of another one */
        place->whole_ns = place->told_ns = 0;
        shared_lock_order_stores();
        place->name = name;
        shared_lock_order_stores();
    }
    place->whole_ns = MIN(whole_ns, now_ns + 2 * rate->interval_ns * rate->burst);
}
