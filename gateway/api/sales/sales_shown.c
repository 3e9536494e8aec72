/* See sales_shown.h. The order of the loads and stores keeps its rule true after each store, so readers need no lock, and
 * a writer may die anywhere. In a rush a sale is written once for each log index, and not for each order. */
#include "gateway/api/sales/sales_shown.h"

void sales_shown_note(struct sales_shown *s, struct str sale, uint64_t outline, uint64_t index,
                      uint64_t now_ms)
{
    size_t at = seen_by_place(sale);
    _Atomic uint64_t *newest = &s->newest.places[at];
    if (seen_by_covers(newest, index, now_ms) && atomic_load(&s->outline[at]) == outline) {
        return;
    }
    (void)shared_lock_take(&s->lock);
    if (atomic_load(&s->outline[at]) != outline) {
        seen_by_raise(&s->before.places[at], seen_by_read(newest, now_ms), now_ms);
        atomic_store(&s->outline[at], outline);
    }
    seen_by_raise(newest, index, now_ms);
    shared_lock_release(&s->lock);
}

bool sales_shown_contradict(const struct sales_shown *s, struct str sale, uint64_t outline,
                            uint64_t index, uint64_t now_ms)
{
    size_t at = seen_by_place(sale);
    return (atomic_load(&s->outline[at]) != outline &&
            seen_by_read(&s->newest.places[at], now_ms) > index) ||
           seen_by_read(&s->before.places[at], now_ms) > index;
}
