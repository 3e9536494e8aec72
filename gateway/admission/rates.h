/* rates: so many requests in a time, for each of very many names, in memory that does not grow.
 *
 * The algorithm is GCRA (generic cell rate algorithm): one time for each name, at which it would have its
 * whole burst again. A request moves it on by one interval, and is refused if that were too far ahead.
 *
 * When more names are active than there is room for, the one that is nearest to a whole burst is forgotten:
 * it can then ask a little earlier than it should. Nobody is refused for the sake of others. */
#ifndef GATEWAY_RATES_H
#define GATEWAY_RATES_H

#define RATE_QUEUE_MAX_NS                                                                          \
    60000000000ull /* nobody is told to wait longer than this for those before */

#include <stdint.h>

struct rate {
    uint64_t interval_ns; /* between two requests, in the long run */
    uint32_t burst;       /* requests at once, at least 1 */
};

/* In shared memory. Workers use it under a lock, and it is valid after each single store. */
struct rates;
struct rates *rates_create(void);
void rates_destroy(struct rates *r);

struct rate_state {
    uint64_t wait_ns;   /* until the next request is taken; 0: now */
    uint32_t remaining; /* requests that are taken now */
    uint64_t whole_ns;  /* until it has its whole burst again */
};

/* What the name may do now. Changes nothing. */
struct rate_state rates_look(const struct rates *r, uint64_t name, const struct rate *rate,
                             uint64_t now_ns);
/* A request under this name was refused: how long until there is room for it, behind those that were refused
 * before and come again when they were told. Who comes early, or never, does not keep the others out. */
uint64_t rates_put_off(struct rates *r, uint64_t name, const struct rate *rate, uint64_t now_ns);
/* One request is taken. If rates_look did not allow it, the name goes into debt, by one burst at most. */
void rates_take(struct rates *r, uint64_t name, const struct rate *rate, uint64_t now_ns);

#endif
