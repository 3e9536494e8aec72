/* Retires the members of a sale, one at a time, when closes_ms and the retention period have passed.
 *
 * Each step takes the first member off the sale's chain. Since format 7, a member that still has an order in memory is only
 * detached, and returns to the chain when its last order leaves. A trickle of refunds thus keeps only its own buyers in memory.
 *
 * The members of a catalogue are detached from the start, and each leaves with its last order. */
#include "engine/sales/sale_retire.h"

#include "engine/event_queue.h"
#include "engine/sales/draw.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/sales/user.h"
#include "engine/sales/user_past.h"

void member_remove(struct engine *e, uint32_t slot)
{
    const struct member *m = member_at(e, slot);
    CHECK(m->newest_order == 0);
    eligibility_forget(e, slot);
    entry_forget(e, slot);
    user_past_forget(e, slot);
    uint32_t user = m->user;
    if (user_at(e, user)->members == slot) {
        user_edit(e, user)->members = m->user_next;
    } else {
        uint32_t before = user_at(e, user)->members; /* as many as the user has sales */
        while (member_at(e, before)->user_next != slot) {
            before = member_at(e, before)->user_next;
        }
        member_edit(e, before)->user_next = m->user_next;
    }
    map_remove(&e->members, slot);
    slab_give(e, TABLE_MEMBER, slot);
    user_release(e, user);
}

static void set_due(struct engine *e, uint32_t slot, int64_t due_ms)
{
    sale_edit(e, slot)->due_ms = due_ms;
    if (due_ms < SALE_PARKED) {
        due_heap_put(&e->sale_ends, slot, due_ms);
    } else {
        due_heap_remove(&e->sale_ends, slot);
    }
}

void sale_schedule_retirement(struct engine *e, uint32_t sale)
{
    if (sale_is_catalogue(e, sale)) {
        sale_edit(e, sale)->due_ms = SALE_RETIRED;
    } else {
        set_due(e, sale, sale_retention_end(e, sale, 0));
    }
}

void sale_retire_step(struct engine *e, uint32_t slot)
{
    const struct sale *s = sale_at(e, slot);
    if (members_needed(e, s) || draw_awaits_storage(e, slot)) {
        set_due(e, slot, SALE_PARKED);
        return;
    }
    uint32_t member = s->members;
    if (member == 0) {
        set_due(e, slot, s->orders_in_memory > 0 ? SALE_PARKED : SALE_RETIRED);
        return;
    }
    if (!event_release(e, s->last_event)) {
        return; /* it goes on with the next step */
    }
    sale_edit(e, slot)->members = member_at(e, member)->sale_next;
    if (member_at(e, member)->newest_order == 0) {
        member_remove(e, member);
        return;
    }
    entry_forget(e, member);
    member_edit(e, member)->flags |= MEMBER_DETACHED;
}

void sale_note_order_left(struct engine *e, uint32_t member)
{
    const struct member *m = member_at(e, member);
    struct sale *s = sale_edit(e, m->sale);
    s->orders_in_memory--;
    e->orders_left++;
    if (m->newest_order == 0 && sale_is_catalogue(e, m->sale)) {
        member_remove(e, member);
        return;
    }
    if ((m->flags & MEMBER_DETACHED) != 0 && m->newest_order == 0) {
        member_edit(e, member)->flags &= ~(uint32_t)MEMBER_DETACHED;
        member_edit(e, member)->sale_next = s->members;
        s->members = member;
    }
    sale_unpark(e, m->sale);
}
