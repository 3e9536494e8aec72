/* See crowd.h. A worker that is killed while it begins a round leaves a wrong count, for two rounds at most. */
#include "gateway/api/sales/crowd.h"

#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/check.h"

/* One worker begins a round. The clock of another may still be in the last one. */
static void advance_round(struct crowd *c, uint64_t round)
{
    uint64_t last = atomic_load(&c->round);
    if (round <= last || !atomic_compare_exchange_strong(&c->round, &last, round)) {
        return;
    }
    atomic_store(&c->users_before, round == last + 1 ? atomic_load(&c->users) : 0);
    atomic_store(&c->users, 0);
    for (size_t i = 0; i < ARRAY_COUNT(c->counted); i++) {
        atomic_store_explicit(&c->counted[i], 0, memory_order_relaxed);
    }
}

uint32_t crowd_count(struct crowd *c, uint64_t now_ms, const char *user)
{
    advance_round(c, now_ms / CROWD_ROUND_MS);
    uint64_t number = XXH3_64bits(user, strlen(user)) % CROWD_MAX;
    uint64_t bit = UINT64_C(1) << (number % 64);
    if ((atomic_fetch_or(&c->counted[number / 64], bit) & bit) == 0) {
        atomic_fetch_add(&c->users, 1);
    }
    uint32_t users = atomic_load(&c->users);
    uint32_t users_before = atomic_load(&c->users_before);
    return MAX(users, users_before);
}
