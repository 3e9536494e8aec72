/* crowd: how many buyers wait at this gateway, in all of its sales. pace.h divides its budgets among them.
 *
 * A waiting page reads its status at least once in a round, so the users of a round are the crowd. The count is in shared
 * memory, because a proxy sends one user's requests to any worker. It is an estimate, which is why it needs no lock. */
#ifndef GATEWAY_CROWD_H
#define GATEWAY_CROWD_H

#include <stdint.h>

#define CROWD_ROUND_MS 300000u
#define CROWD_MAX      (1u << 20)

/* Zeroed memory is an empty crowd. */
struct crowd {
    _Atomic uint64_t round;
    _Atomic uint32_t users, users_before;     /* in this round and the last */
    _Atomic uint64_t counted[CROWD_MAX / 64]; /* a bit for each user of this round, by a hash */
};

/* Counts the user, once however often they ask, and returns the size of the crowd. now_ms: uv_now of any worker. */
uint32_t crowd_count(struct crowd *c, uint64_t now_ms, const char *user);

#endif
