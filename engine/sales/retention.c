/* A record gets its due time from the closing time that its sale has at that moment. A later closing time is noticed when the
 * record is due. An earlier one starts a pass over all orders and stored responses, because nothing links a sale to its
 * responses, and a link would cost every command time and memory.
 *
 * The pass visits a fixed number of slots in each batch, from the highest down. Its position is part of the state, so every
 * replica and every loaded checkpoint continues at the same slot. All requests during a pass share one further pass. */
#include "engine/sales/retention.h"

#include "engine/sales/sale.h"
#include "engine/state/derived.h"

#define SLOTS_PER_BATCH 1024

static uint32_t highest_slot(const struct engine *e)
{
    return order_used(e) > answer_used(e) ? order_used(e) : answer_used(e);
}

void retention_request_pass(struct engine *e)
{
    struct scalars *s = scalars_edit(e, 0);
    if (s->retention_slot == 0) {
        s->retention_slot = highest_slot(e);
    } else {
        s->retention_again = 1;
    }
}

/* Whether even a record made now would leave earlier. */
static bool is_outdated(const struct engine *e, uint32_t sale, int64_t due_ms)
{
    return due_ms > sale_retention_end(e, sale, e->root->time_ms);
}

static void reschedule_order(struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    if (o->status > ORDER_PENDING_PAYMENT && is_outdated(e, order_sale(e, slot), o->due_ms)) {
        int64_t due_ms = sale_retention_end(e, order_sale(e, slot), o->changed_ms);
        order_edit(e, slot)->due_ms = due_ms;
        due_heap_put(&e->retiring, slot, due_ms);
    }
}

/* A response has no time of its own, but an outdated one was stored before the last change of its sale. */
static void reschedule_answer(struct engine *e, uint32_t slot)
{
    const struct answer *a = answer_at(e, slot);
    if (a->live != 0 && is_outdated(e, a->sale, a->due_ms)) {
        int64_t due_ms = sale_retention_end(e, a->sale, sale_more_at(e, a->sale)->changed_ms);
        answer_edit(e, slot)->due_ms = due_ms;
        due_heap_put(&e->answer_ends, slot, due_ms);
    }
}

void retention_pass_step(struct engine *e)
{
    struct scalars *s = scalars_edit(e, 0);
    uint32_t orders = order_used(e);
    uint32_t answers = answer_used(e);
    for (uint32_t i = 0; i < SLOTS_PER_BATCH && s->retention_slot != 0; i++) {
        uint32_t slot = s->retention_slot--;
        if (slot <= orders) {
            reschedule_order(e, slot);
        }
        if (slot <= answers) {
            reschedule_answer(e, slot);
        }
    }
    if (s->retention_slot == 0 && s->retention_again != 0) {
        s->retention_again = 0;
        s->retention_slot = highest_slot(e);
    }
}
