/* The lists have two levels, so that an offer needs one link however many parts its SKU has:
 *
 *     part ──< use (a SKU that contains it) ──< offer of a listed sale
 *
 * The slot of a use is SKU × SKU_PARTS_MAX + the position of the part. It is in the part's chain while the SKU has such an offer.
 *
 * All that a rule needs to know of a closed sale is which addition to the part came next (sales/leftover.c). */
#include "engine/state/offers.h"

#include "engine/state/derived.h"
#include "engine/state/waiting.h"
#include "engine/store/chain.h"

#define UNLISTED_PER_BATCH_MAX 32 /* sales */
#define SALE_PARTS_MAX         (SALE_OFFERS_MAX * SKU_PARTS_MAX)

struct offered_sku {
    uint32_t first_offer;
    /* The rest is about the SKU as a part. */
    uint32_t first_use;
    uint32_t listed;                    /* sales */
    uint32_t closed[ADDITIONS_MAX + 1]; /* the other sales, by additions_before_closing */
};

void offers_place(struct engine *e, struct memory *memory)
{
    struct offers *x = &e->offers;
    size_t skus = (size_t)e->layout.skus_max + 1;
    size_t offers = ((size_t)e->layout.sales_max + 1) * SALE_OFFERS_MAX;
    due_heap_place(&x->listed, memory, e->layout.sales_max);
    x->skus = memory_take(memory, skus, sizeof *x->skus);
    x->use_links = memory_take(memory, skus * SKU_PARTS_MAX, sizeof *x->use_links);
    x->offer_links = memory_take(memory, offers, sizeof *x->offer_links);
    x->new_parts = memory_take(memory, offers, sizeof *x->new_parts);
}

/* ---- what the records say ---- */

/* The parts of all offers of a sale, each once. */
struct sale_parts {
    uint32_t count;
    uint32_t items[SALE_PARTS_MAX];
    uint8_t new_parts[SALE_OFFERS_MAX]; /* as in struct offers */
};
_Static_assert(SKU_PARTS_MAX <= 8, "new_parts has a bit for each");

#define SEEN_BITS 10
#define SEEN_SIZE (1U << SEEN_BITS)
_Static_assert(SEEN_SIZE >= 2 * SALE_PARTS_MAX, "the set is at most half full");

/* Adds a part to a hash set. False: it was there already. */
static bool seen_add(uint32_t seen[static SEEN_SIZE], uint32_t part)
{
    uint32_t at = (part * 0x9E3779B9U) >> (32 - SEEN_BITS);
    while (seen[at] != 0 && seen[at] != part) {
        at = (at + 1) % SEEN_SIZE;
    }
    bool is_new = seen[at] == 0;
    seen[at] = part;
    return is_new;
}

static void find_parts(const struct engine *e, const struct sale *s, struct sale_parts *out)
{
    uint32_t seen[SEEN_SIZE] = {0};
    out->count = 0;
    memset(out->new_parts, 0, sizeof out->new_parts);
    for (uint32_t offer = 0; offer < s->offers_count; offer++) {
        uint32_t sku = s->offer_skus[offer];
        for (uint32_t i = 0, count = sku_parts_count(e, sku); i < count; i++) {
            uint32_t part = sku_part(e, sku, i).sku;
            if (seen_add(seen, part)) {
                out->items[out->count++] = part;
                out->new_parts[offer] |= (uint8_t)(1U << i);
            }
        }
    }
}

static bool is_closed(const struct engine *e, const struct sale *s)
{
    return s->closed != 0 || e->root->time_ms >= s->closes_ms;
}

/* The counter of a part that includes this sale. Later additions do not change which one it is. */
static uint32_t *counter_of(const struct engine *e, uint32_t sale, const struct sale *s,
                            uint32_t part)
{
    struct offered_sku *x = &e->offers.skus[part];
    return sale_is_listed(e, sale) ? &x->listed
                                   : &x->closed[additions_before_closing(e, sale, s, part)];
}

/* ---- changes ---- */

static void link_offer(struct engine *e, uint32_t sku, uint32_t offer)
{
    struct offers *x = &e->offers;
    bool is_first = x->skus[sku].first_offer == 0;
    chain_insert(x->offer_links, &x->skus[sku].first_offer, offer);
    for (uint32_t i = 0; is_first && i < sku_parts_count(e, sku); i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        chain_insert(x->use_links, &x->skus[part].first_use, sku * SKU_PARTS_MAX + i);
    }
}

static void unlink_offer(struct engine *e, uint32_t sku, uint32_t offer)
{
    struct offers *x = &e->offers;
    chain_remove(x->offer_links, &x->skus[sku].first_offer, offer);
    bool was_last = x->skus[sku].first_offer == 0;
    for (uint32_t i = 0; was_last && i < sku_parts_count(e, sku); i++) {
        uint32_t part = sku_part(e, sku, i).sku;
        chain_remove(x->use_links, &x->skus[part].first_use, sku * SKU_PARTS_MAX + i);
    }
}

void offers_add_sale(struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    struct sale_parts parts;
    find_parts(e, s, &parts);
    if (is_closed(e, s)) {
        waiting_close_queues(e, sale, s);
    } else {
        due_heap_put(&e->offers.listed, sale, s->closes_ms);
        for (uint32_t i = 0; i < s->offers_count; i++) {
            uint32_t offer = sale * SALE_OFFERS_MAX + i;
            link_offer(e, s->offer_skus[i], offer);
            e->offers.new_parts[offer] = parts.new_parts[i];
        }
    }
    for (uint32_t i = 0; i < parts.count; i++) {
        *counter_of(e, sale, s, parts.items[i]) += 1;
    }
}

void offers_remove_sale(struct engine *e, uint32_t sale, const struct sale *old)
{
    struct sale_parts parts;
    find_parts(e, old, &parts);
    for (uint32_t i = 0; i < parts.count; i++) {
        *counter_of(e, sale, old, parts.items[i]) -= 1;
    }
    if (!sale_is_listed(e, sale)) {
        waiting_reopen_queues(e, sale, old);
        return;
    }
    due_heap_remove(&e->offers.listed, sale);
    for (uint32_t i = 0; i < old->offers_count; i++) {
        unlink_offer(e, old->offer_skus[i], sale * SALE_OFFERS_MAX + i);
    }
}

void offers_unlist_closed(struct engine *e)
{
    const struct due_heap *listed = &e->offers.listed;
    for (uint32_t i = 0;
         i < UNLISTED_PER_BATCH_MAX && due_heap_first_due(listed) <= e->root->time_ms; i++) {
        uint32_t sale = due_heap_first(listed);
        offers_remove_sale(e, sale, sale_at(e, sale));
        offers_add_sale(e, sale);
    }
}

void offers_note_merge(struct engine *e, uint32_t part, uint32_t addition)
{
    uint32_t *closed = e->offers.skus[part].closed;
    for (uint32_t i = addition; i < ADDITIONS_MAX; i++) {
        closed[i] += closed[i + 1];
        closed[i + 1] = 0;
    }
}

/* ---- questions ---- */

/* False: there is none. */
static bool go_to_next_offer(const struct offers *x, struct offers_walk *walk)
{
    walk->offer = x->offer_links[walk->offer].next;
    if (walk->offer == 0) {
        walk->use = walk->use == 0 ? x->skus[walk->part].first_use : x->use_links[walk->use].next;
        walk->offer = x->skus[walk->use / SKU_PARTS_MAX].first_offer;
    }
    return walk->offer != 0;
}

uint32_t offers_next_sale(const struct engine *e, struct offers_walk *walk)
{
    while (go_to_next_offer(&e->offers, walk)) {
        if ((e->offers.new_parts[walk->offer] & (1U << (walk->use % SKU_PARTS_MAX))) != 0) {
            return walk->offer / SALE_OFFERS_MAX;
        }
    }
    return 0;
}

uint32_t offers_count_sales(const struct engine *e, uint32_t part)
{
    const struct offered_sku *x = &e->offers.skus[part];
    uint32_t count = x->listed;
    for (uint32_t i = 0; i <= ADDITIONS_MAX; i++) {
        count += x->closed[i];
    }
    return count;
}

bool offers_closed_before(const struct engine *e, uint32_t part, uint32_t addition)
{
    return e->offers.skus[part].closed[addition] > 0;
}

/* ---- engine_check ----
 *
 * The records are ordered by sale and the index by part. To compare them without memory, both sides sum up a hash of each fact. */

static uint64_t hash_listed(const struct engine *e, uint32_t part, uint32_t sale)
{
    return hash_pair(&e->secret, part, (uint64_t)sale << 32);
}

static uint64_t hash_closed(const struct engine *e, uint32_t part, uint32_t additions)
{
    return hash_pair(&e->secret, part, additions);
}

static bool sum_sale(const struct engine *e, uint32_t sale, uint64_t *sum)
{
    const struct sale *s = sale_at(e, sale);
    bool is_listed = sale_is_listed(e, sale);
    struct sale_parts parts;
    find_parts(e, s, &parts);
    for (uint32_t i = 0; i < parts.count; i++) {
        uint32_t part = parts.items[i];
        *sum += is_listed ? hash_listed(e, part, sale)
                          : hash_closed(e, part, additions_before_closing(e, sale, s, part));
    }
    return is_listed ? s->closed == 0 && due_heap_has(&e->offers.listed, sale, s->closes_ms)
                     : is_closed(e, s);
}

static bool sum_part(const struct engine *e, uint32_t part, uint64_t *sum)
{
    const struct offered_sku *x = &e->offers.skus[part];
    struct offers_walk walk = {.part = part};
    uint32_t listed = 0;
    for (uint32_t sale; listed <= x->listed && (sale = offers_next_sale(e, &walk)) != 0; listed++) {
        *sum += hash_listed(e, part, sale);
    }
    for (uint32_t i = 0; i <= ADDITIONS_MAX; i++) {
        if (x->closed[i] > 0) {
            *sum += x->closed[i] * hash_closed(e, part, i);
        }
    }
    return listed == x->listed;
}

bool offers_are_right(const struct engine *e)
{
    uint64_t of_records = 0;
    uint64_t of_index = 0;
    bool is_right = true;
    for (uint32_t sale = 1; is_right && sale <= sale_used(e); sale++) {
        is_right = sum_sale(e, sale, &of_records);
    }
    for (uint32_t part = 1; is_right && part <= sku_used(e); part++) {
        is_right = sum_part(e, part, &of_index);
    }
    return is_right && of_records == of_index;
}
