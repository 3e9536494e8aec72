/* The position, format and settings of the state. */
#include "engine/state/status.h"

#include <sodium.h>

#include "base/bytes.h"
#include "engine/state/state.h"
#include "proto/record/order_id.h"

uint64_t engine_index(const struct engine *e)
{
    return e->root->index;
}

int64_t engine_time_ms(const struct engine *e)
{
    return e->root->time_ms;
}

bool engine_initialized(const struct engine *e)
{
    return e->root->initialized != 0;
}

uint64_t engine_format(const struct engine *e)
{
    return e->root->format;
}

struct engine_raise engine_last_raise(const struct engine *e)
{
    const struct scalars *s = engine_initialized(e) ? scalars_at(e, 0) : NULL;
    return s != NULL ? (struct engine_raise){s->format_index, s->format_ms}
                     : (struct engine_raise){0, 0};
}

uint32_t engine_shards(const struct engine *e)
{
    return e->root->shards;
}

struct wanted_user engine_wanted_user(const struct engine *e)
{
    return e->wanted_user;
}

struct str engine_wanted_owner(const struct engine *e, uint64_t order)
{
    const struct command *c = &e->window[e->position % WINDOW].command;
    return command_order(c) == order ? command_owner(c) : STR_LITERAL("");
}

bool engine_can_evict_orders(const struct engine *e)
{
    return e->recalled.count > 0;
}

bool engine_has_database(const struct engine *e)
{
    return !engine_initialized(e) || has_database(e);
}

bool engine_can_set_database(const struct engine *e, bool none)
{
    if (none != has_database(e)) {
        return true; /* it is so */
    }
    if (!none) {
        return e->root->event_first == 1;
    }
    for (uint32_t i = 0; i < e->root->shards; i++) {
        if (watermark_at(e, i)->acked > 0) {
            return false;
        }
    }
    return true;
}

bool engine_may_have_forgotten(const struct engine *e, uint64_t order)
{
    return engine_initialized(e) && !has_database(e) && scalars_at(e, 0)->orders_forgotten > 0 &&
           order_id_index(order) < e->root->index && order_id_shard(order) < e->root->shards;
}

uint64_t engine_pruned_before(const struct engine *e)
{
    return engine_initialized(e) ? scalars_at(e, 0)->pruned_before : 0;
}

bool engine_may_have_pruned(const struct engine *e, uint64_t order)
{
    return engine_initialized(e) && order_id_index(order) < scalars_at(e, 0)->pruned_before &&
           order_id_shard(order) < e->root->shards;
}

bool engine_order_predates_loss(const struct engine *e, uint64_t order)
{
    return engine_initialized(e) && order != 0 &&
           order_id_index(order) < scalars_at(e, 0)->outdated_before &&
           order_id_shard(order) < e->root->shards;
}

bool engine_may_have_lost(const struct engine *e, uint64_t order)
{
    uint64_t index = order_id_index(order);
    if (engine_order_predates_loss(e, order) && !engine_may_have_pruned(e, order)) {
        return true;
    }
    return engine_initialized(e) && index > scalars_at(e, 0)->lost_after &&
           index < scalars_at(e, 0)->lost_before && order_id_shard(order) < e->root->shards;
}

const uint8_t *engine_cluster_id(const struct engine *e)
{
    return e->root->cluster_id;
}

/* The seed is random, and secret: it decides places in waiting lines. So only a hash of it leaves the node. */
uint64_t engine_founding_id(const struct engine *e)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    if (!engine_initialized(e)) {
        return 0;
    }
    crypto_hash_sha256(hash, e->root->hash_seed, sizeof e->root->hash_seed);
    return load_u64(hash) | 1;
}
