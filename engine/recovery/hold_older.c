/* See hold_older.h.
 *
 * A restore must raise the lease token anyway, so it chooses one that adds up with the time to a multiple of MARK_PERIOD. Token
 * and time only grow, so this mark is gone as soon as either changes, and their sum needs centuries to reach the next multiple. */
#include "engine/recovery/hold_older.h"

#include "base/bytes.h"
#include "engine/lease.h"
#include "engine/state/status.h"
#include "proto/recovery/restore_key.h"

#define MARK_PERIOD LEASE_TOKENS_PER_GENERATION

static uint64_t marked_sum(const struct engine *e)
{
    return e->root->lease_token + (uint64_t)e->root->time_ms;
}

enum hold_reason hold_older_reason(const struct engine *e)
{
    bool has_mark = e->root->lease_token != 0 && marked_sum(e) % MARK_PERIOD == 0;
    return has_mark ? HOLD_REASON_RESTORE : HOLD_REASON_NONE;
}

/* A restore changes the cluster's ID, and thus leaves the lease behind. */
bool hold_older_has_rollback(const struct engine *e)
{
    if (!engine_initialized(e)) {
        return false;
    }
    const uint8_t *cluster_id = engine_cluster_id(e);
    uint64_t id = engine_founding_id(e) ^ load_u64(cluster_id) ^ load_u64(cluster_id + 8);
    char name[] = "holdfast-hold-0000000000000000";
    for (size_t i = sizeof name - 2; id != 0; i--, id /= 16) {
        name[i] = "0123456789abcdef"[id % 16];
    }
    uint32_t slot = lease_find(e, str_from(name));
    return slot != 0 && lease_at(e, slot)->expires_ms > e->root->time_ms;
}

void hold_older_begin(struct engine *e, uint64_t generation)
{
    e->root->lease_token += (MARK_PERIOD - marked_sum(e) % MARK_PERIOD) % MARK_PERIOD;
    uint64_t reached = marked_sum(e) / MARK_PERIOD;
    if (generation > reached) {
        e->root->lease_token += (generation - reached) * MARK_PERIOD;
    }
}

bool hold_older_is_repeating(const struct engine *e, const struct command *c)
{
    return rule_in_force(e, RULE_RESTORE_KEEPS_DECISIONS) &&
           hold_older_reason(e) == HOLD_REASON_RESTORE && restore_key_has_prefix(c);
}
