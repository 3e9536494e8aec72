/* Payments that must go back, and of which a part did: the list, events and PostgreSQL tell one figure.
 *
 *     a part went back ──────────> payment.partially_returned: what went back now, and until now in all
 *     money of it is here again ─> the same, with less than nothing now; a payment that had been returned
 *                                  is in the list again
 *     the rest went back ────────> payment.returned
 *
 * Before format 3 only the list knew of parts. Of those that are in it when that format comes, events tell then. */
#include "engine/payments/payment_part.h"

#include "engine/event_queue.h"

struct event_payment *payment_event_add(struct engine *e, enum event_kind kind, uint32_t slot)
{
    const struct returnable *p = returnable_at(e, slot);
    struct event *v = event_add(e, kind, p->shard);
    v->amount = p->amount;
    memcpy(v->currency, p->currency, sizeof v->currency);
    v->text = text_put(e, (struct str){p->id, p->id_size});
    v->result = p->result;
    struct event_payment *more = event_payment_edit(e, event_newest(e));
    more->order = p->order;
    more->reported = p->reported;
    more->paid_ms = p->paid_ms;
    return more;
}

static void tell(struct engine *e, uint32_t slot, int64_t now)
{
    payment_event_add(e, EVENT_PAYMENT_PARTIALLY_RETURNED, slot);
    event_set_returned(e, now, returnable_at(e, slot)->refunded);
}

void payment_part_returned(struct engine *e, uint32_t slot, int64_t total)
{
    struct returnable *p = returnable_edit(e, slot);
    int64_t before = p->returned != 0 ? p->amount : p->refunded;
    if (p->returned != 0) {
        due_heap_remove(&e->returned, slot);
        p->returned = 0;
    }
    p->refunded = total;
    if (rule_in_force(e, RULE_PARTIAL_RETURN_HAS_EVENT)) {
        tell(e, slot, total - before);
    }
}

static bool has_part(const struct returnable *p)
{
    return p->id_size > 0 && p->returned == 0 && p->refunded > 0;
}

uint32_t payment_parts(const struct engine *e)
{
    uint32_t count = 0;
    for (uint32_t i = 1; i <= returnable_used(e); i++) {
        count += has_part(returnable_at(e, i)) ? 1 : 0;
    }
    return count;
}

void payment_parts_tell(struct engine *e)
{
    for (uint32_t i = 1; i <= returnable_used(e); i++) {
        if (has_part(returnable_at(e, i))) {
            tell(e, i, returnable_at(e, i)->refunded);
        }
    }
}
