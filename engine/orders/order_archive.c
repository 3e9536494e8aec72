/* Orders that are not in memory: whether PostgreSQL may have one, and the refusal that says so.
 * order_recall.c brings such an order back. */
#include "engine/orders/order_archive.h"

#include "engine/orders/order.h"
#include "engine/state/status.h"

void recall_note_left(struct engine *e, uint64_t id)
{
    recall_note_edit(e, note_slot(id))->left_index = e->root->index;
}

void orders_note_restore(struct engine *e, uint64_t index)
{
    struct scalars *s = scalars_edit(e, 0);
    s->lost_after = s->lost_before != 0 ? s->lost_after : e->root->index;
    s->lost_before = index;
}

/* An order leaves memory only after its events have left the queue: as long as it has all events
 * there ever were, every order is in memory. */
static bool may_be_archived(const struct engine *e, uint64_t id)
{
    return rule_in_force(e, RULE_ORDERS_ARE_RECALLED) && has_database(e) &&
           e->root->event_first > 1 && can_exist(e, id) &&
           recall_note_at(e, note_slot(id))->absent != id;
}

enum result refuse_absent_order(const struct engine *e, uint64_t id, struct reply *r)
{
    bool is_lost = engine_order_predates_loss(e, id) && !engine_may_have_pruned(e, id);
    return refuse_not_found(r, is_lost ? SUBJECT_LOST_ORDER : SUBJECT_ORDER);
}

enum result refuse_order(const struct engine *e, uint64_t id, struct reply *r)
{
    if (!engine_may_have_forgotten(e, id) && engine_may_have_pruned(e, id)) {
        return refuse_not_found(r, SUBJECT_PRUNED_ORDER);
    }
    return refuse_late_order(e, id, r);
}

bool order_is_archived(const struct engine *e, uint64_t order, struct reply *r)
{
    struct reply refusal = e->blank;
    if (order == 0 || order_find(e, order) != 0 ||
        refuse_order(e, order, &refusal) != RESULT_ARCHIVED) {
        return false;
    }
    r->order = order;
    return true;
}

enum result refuse_late_order(const struct engine *e, uint64_t id, struct reply *r)
{
    if (engine_may_have_forgotten(e, id)) {
        return refuse_not_found(r, SUBJECT_FORGOTTEN_ORDER);
    }
    if (!may_be_archived(e, id)) {
        return refuse_absent_order(e, id, r);
    }
    r->order = id;
    return RESULT_ARCHIVED;
}
