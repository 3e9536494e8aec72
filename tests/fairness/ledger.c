/* The checker's own record of who holds which units. It keeps paid orders after they have left the engine's memory, and tells
 * leftovers.c of every unit that an order takes or releases. */
#include "tests/fairness/internal.h"

static struct holding *list_find(const struct holdings *list, uint64_t order)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].id == order) {
            return &list->items[i];
        }
    }
    return NULL;
}

static void list_add(struct holdings *list, const struct holding *h)
{
    list->items = array_grow(list->items, list->count, sizeof *list->items);
    list->items[list->count++] = *h;
}

/* The last item takes its place. */
static void list_remove(struct holdings *list, struct holding *h)
{
    *h = list->items[--list->count];
}

bool ledger_has(const struct fairness *f, uint64_t order)
{
    return list_find(&f->in_memory, order) != NULL || list_find(&f->departed, order) != NULL;
}

void ledger_add(struct fairness *f, uint64_t order)
{
    if (order == 0 || list_find(&f->in_memory, order) != NULL) {
        return;
    }
    struct holding *recalled = list_find(&f->departed, order);
    if (recalled == NULL) {
        list_add(&f->in_memory, &(struct holding){.id = order});
        return;
    }
    list_add(&f->in_memory, recalled);
    list_remove(&f->departed, recalled);
}

static void note_change(struct fairness *f, const struct holding *old, const struct holding *now)
{
    struct taken taken;
    taken.count = 0;
    taken_add(f->engine, &taken, now, 1);
    taken_add(f->engine, &taken, old, -1);
    leftovers_note_taken(f, name_str(&now->sale), &taken);
}

/* An unpaid order can expire and leave memory in one batch. */
static void note_departure(struct fairness *f, struct holding *h)
{
    if (h->status == ORDER_PENDING_PAYMENT) {
        note_change(f, h, &(struct holding){.sale = h->sale});
    } else if (h->status == ORDER_PAID) {
        h->is_forgotten = !engine_has_database(f->engine) && !is_enforced(f, LIMITS_OVER_TIME);
        list_add(&f->departed, h);
    }
}

/* Returns whether the order stays among those in memory. A refunded one does, because a won dispute makes it paid again. */
static bool update_order(struct fairness *f, struct holding *h)
{
    struct order_view v;
    if (!engine_get_order(f->engine, h->id, &v)) {
        note_departure(f, h);
        return false;
    }
    if (v.version != h->version || v.status != h->status) {
        struct holding now;
        holding_read(f->engine, h->id, &now);
        note_change(f, h, &now);
        *h = now;
    }
    return v.status == ORDER_PENDING_PAYMENT || v.status == ORDER_PAID ||
           v.status == ORDER_REFUNDED;
}

void ledger_update(struct fairness *f)
{
    for (size_t i = f->in_memory.count; i-- > 0;) {
        if (!update_order(f, &f->in_memory.items[i])) {
            list_remove(&f->in_memory, &f->in_memory.items[i]);
        }
    }
}

static void count_order(struct totals *t, const struct holding *h, const struct holding *like)
{
    bool counts =
        h->status == ORDER_PENDING_PAYMENT || (h->status == ORDER_PAID && h->replaced_by == 0);
    if (counts && names_equal(&h->sale, &like->sale) && names_equal(&h->user, &like->user)) {
        t->orders++;
        t->units += holding_units(h);
    }
}

struct totals ledger_count(const struct fairness *f, const struct holding *like,
                           enum ledger_scope scope)
{
    struct totals t = {.orders = 0};
    for (size_t i = 0; i < f->in_memory.count; i++) {
        count_order(&t, &f->in_memory.items[i], like);
    }
    for (size_t i = 0; scope != LEDGER_IN_MEMORY && i < f->departed.count; i++) {
        const struct holding *h = &f->departed.items[i];
        bool may_be_reset =
            h->is_forgotten || h->rehearsal || engine_may_have_pruned(f->engine, h->id);
        if (scope == LEDGER_ALL || !may_be_reset) {
            count_order(&t, h, like);
        }
    }
    return t;
}
