/* What an order may have besides its lines: a later deadline than its sale gave it, a reference (the
 * shop's own name for it), the ids of the order that it replaced and of the one that replaced it, and
 * whether it is closed to its buyer's exchanges.
 *
 * All stand beside the order's record and cost nothing until somebody uses them; a mark in the record
 * says that there is something. The record keeps the deadline that is in force, and the details the one
 * that the order began with, for a repeated request gets its first answer.
 *
 * A reference may belong to several orders (one replaced the other). They are chained, the newest
 * holder first, and a map finds that one: so a search finds all of them that are in memory, however
 * far PostgreSQL is behind.
 *
 * Only back ends can set a reference, so that input from a browser cannot pose as the shop's
 * number. */
#include "engine/orders/order_details.h"

#include "engine/state/derived.h"

uint32_t order_find_reference(const struct engine *e, struct str reference)
{
    uint32_t slot;
    uint64_t hash = hash_str(&e->secret, reference);
    MAP_FIND(slot, &e->references, hash, str_equal(order_reference(e, slot), reference));
    return slot;
}

void order_drop_reference(struct engine *e, uint32_t slot)
{
    if (order_reference(e, slot).len == 0) {
        return;
    }
    struct order_details *d = order_details_edit(e, slot);
    if (d->newer != 0) {
        order_details_edit(e, d->newer)->older = d->older;
    } else {
        map_remove(&e->references, slot);
        if (d->older != 0) {
            map_insert(&e->references, hash_str(&e->secret, order_reference(e, slot)), d->older);
        }
    }
    if (d->older != 0) {
        order_details_edit(e, d->older)->newer = d->newer;
    }
    d->newer = d->older = 0;
    d->reference_size = 0;
    memset(d->reference, 0, sizeof d->reference);
}

void order_set_reference(struct engine *e, uint32_t slot, struct str reference)
{
    order_drop_reference(e, slot);
    if (reference.len == 0) {
        return;
    }
    uint32_t older = order_find_reference(e, reference);
    struct order_details *d = edit_details(e, slot);
    d->older = older;
    d->reference_size = (uint8_t)reference.len;
    memcpy(d->reference, reference.ptr, reference.len);
    if (older != 0) {
        map_remove(&e->references, older);
        order_details_edit(e, older)->newer = slot;
    }
    map_insert(&e->references, hash_str(&e->secret, reference), slot);
}

void order_set_links(struct engine *e, uint32_t slot, uint64_t replaces, uint64_t replaced_by)
{
    if (rule_in_force(e, RULE_ORDERS_ARE_LINKED) && (replaces != 0 || replaced_by != 0)) {
        struct order_details *d = edit_details(e, slot);
        d->replaces = replaces != 0 ? replaces : d->replaces;
        d->replaced_by = replaced_by != 0 ? replaced_by : d->replaced_by;
    }
}

uint64_t order_replaced_by(const struct engine *e, uint32_t slot)
{
    bool has_details = (order_at(e, slot)->marks & ORDER_HAS_DETAILS) != 0;
    return has_details ? order_details_at(e, slot)->replaced_by : 0;
}
