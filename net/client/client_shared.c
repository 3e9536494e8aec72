/* Owns: the shown index, and the cluster that the clients of several processes have agreed on.
 *
 * The first client to reach a node chooses the cluster for all, also for those that start later. Each client notices by
 * itself that another cluster has taken over (client_cluster.c). The first one resets the shared index. A client that
 * still belongs to the old cluster neither reads nor raises it: one word holds the index and the number of its cluster. */
#include "net/client/client_shared.h"

#include <string.h>

#include "net/client/client_internal.h"

#define NUMBER_BITS 16
#define NUMBER_MASK 0xFFFFu

static const uint8_t unknown[CLUSTER_ID_SIZE];

static const uint8_t *id_of(const struct client_shared *s, uint64_t shown)
{
    return s->cluster_ids[shown % CLIENT_SHARED_IDS];
}

/* A client that has not reached a node yet will join the shared cluster. */
static const uint8_t *cluster_of(const struct client *c, uint64_t shown)
{
    bool has_none = memcmp(c->cluster_id, unknown, sizeof unknown) == 0;
    return has_none && shown != 0 ? id_of(c->shared, shown) : c->cluster_id;
}

static uint64_t load(const struct client *c)
{
    return c->shared != NULL ? atomic_load(&c->shared->shown) : 0;
}

static bool is_of_own_cluster(const struct client *c, uint64_t shown)
{
    return shown != 0 && memcmp(cluster_of(c, shown), id_of(c->shared, shown), sizeof unknown) == 0;
}

void client_show_index(struct client *c, uint64_t index)
{
    if (index <= c->shown_index) {
        return;
    }
    c->shown_index = index;
    uint64_t shown = load(c);
    while (index > shown >> NUMBER_BITS && is_of_own_cluster(c, shown) &&
           !atomic_compare_exchange_weak(&c->shared->shown, &shown,
                                         index << NUMBER_BITS | (shown & NUMBER_MASK))) {
    }
}

uint64_t client_shown_index(const struct client *c)
{
    uint64_t shown = load(c), index = shown >> NUMBER_BITS;
    return index > c->shown_index && is_of_own_cluster(c, shown) ? index : c->shown_index;
}

uint64_t client_cluster_tag(const struct client *c)
{
    uint64_t halves[2];
    _Static_assert(sizeof halves == CLUSTER_ID_SIZE, "all of the id counts");
    memcpy(halves, cluster_of(c, load(c)), sizeof halves);
    return halves[0] ^ halves[1];
}

void client_shared_agree(struct client *c, bool has_taken_over)
{
    struct client_shared *s = c->shared;
    if (s == NULL) {
        return;
    }
    (void)shared_lock_take(&s->lock);
    uint64_t shown = atomic_load(&s->shown);
    if (shown == 0 || (has_taken_over && !is_of_own_cluster(c, shown))) {
        uint64_t number = (shown & NUMBER_MASK) % (NUMBER_MASK + 1 - CLIENT_SHARED_IDS) + 1;
        memcpy(s->cluster_ids[number % CLIENT_SHARED_IDS], c->cluster_id, CLUSTER_ID_SIZE);
        atomic_store(&s->founding_ids[number % CLIENT_SHARED_IDS], 0);
        atomic_store(&s->shown, number);
    } else {
        memcpy(c->cluster_id, id_of(s, shown), CLUSTER_ID_SIZE);
    }
    shared_lock_release(&s->lock);
}

uint64_t client_shared_agree_founding(struct client *c, uint64_t reported)
{
    uint64_t shown = load(c), agreed = 0;
    if (!is_of_own_cluster(c, shown)) {
        return 0;
    }
    _Atomic uint64_t *id = &c->shared->founding_ids[shown % CLIENT_SHARED_IDS];
    return atomic_compare_exchange_strong(id, &agreed, reported) ? reported : agreed;
}

bool client_shared_note_replaced(struct client *c, bool replaced)
{
    return atomic_exchange(&c->shared->replaced, replaced) != replaced;
}

void client_share(struct client *c, struct client_shared *s)
{
    c->shared = s;
    if (memcmp(c->cluster_id, unknown, sizeof unknown) != 0) {
        client_shared_agree(c, true); /* it was told its cluster */
    }
}
