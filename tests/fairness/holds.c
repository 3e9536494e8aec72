/* Order within a hold: the units that come back for the first entry stay free for it for line_hold_ms. A pause does not count.
 *
 * progress.c bounds a hold from above, and this file from below. It follows only the plain case: all entries of the pool are in
 * one sale, the first wants a SKU of one part without an oversell allowance, and no unit was free while it waited. */
#include "tests/fairness/internal.h"

/* The first entry that free and unpaid units could fill, or that was just served. NULL also if several sales have entries. */
static const struct entry *find_first(const struct fairness *f, struct str pool)
{
    const struct entry *any = NULL;
    const struct entry *first = NULL;
    for (const struct entry *x = f->entries; x < f->entries + f->entries_count; x++) {
        bool served = x->state == ENTRY_ORDERED;
        if ((x->state != ENTRY_WAITING && !served) || request_need(&x->request, pool) == NULL) {
            continue;
        }
        if (any != NULL && !names_equal(&any->sale, &x->sale)) {
            return NULL;
        }
        any = x;
        if ((served || request_is_fillable(&x->request, NULL)) &&
            (first == NULL || entry_precedes(x, first))) {
            first = x;
        }
    }
    return first;
}

/* An entry from before the opening shares the hold that began with the sale. */
static bool is_plain(const struct entry *x)
{
    const struct request *r = &x->request;
    return x->state == ENTRY_WAITING && (r->selling || r->paused) && r->hold_ms > 0 &&
           r->count == 1 && r->needs[0].allowance == 0 && x->entered_ms >= r->opens_ms;
}

/* Returns false if the hold is over. */
static bool continue_hold(struct fairness *f, struct pool *p, const struct entry *x)
{
    struct hold *h = &p->hold;
    const struct request *r = &x->request;
    int64_t now_ms = engine_time_ms(f->engine);
    if (h->units > 0 && !h->is_paused) {
        h->left_ms -= now_ms - h->read_ms;
    }
    h->read_ms = now_ms;
    h->is_paused = r->paused;
    h->was_paused = h->was_paused || r->paused;
    if (h->left_ms <= 0 || now_ms + h->left_ms >= r->closes_ms) {
        return false;
    }
    if (h->units > 0) {
        require(f, h->was_paused ? ORDER_HOLD_PAUSED : ORDER_HOLD, p->free >= h->units,
                "%" PRId64 " x %s are kept for %s for another %" PRId64 " ms, and are taken",
                h->units, p->id.text, x->user.text, h->left_ms);
    }
    if (h->units > 0 && p->free < h->units) {
        return false;
    }
    h->units = larger(0, smaller(p->free, r->needs[0].units));
    return true;
}

void holds_forget(struct fairness *f)
{
    for (size_t i = 0; i < f->pools_count; i++) {
        f->pools[i].hold = (struct hold){.entry = 0};
    }
}

void holds_check(struct fairness *f)
{
    for (struct pool *p = f->pools; p < f->pools + f->pools_count; p++) {
        const struct entry *x = p->hold.entry != 0 ? find_first(f, name_str(&p->id)) : NULL;
        bool stands = x != NULL && x->id == p->hold.entry && is_plain(x) &&
                      x->request.hold_ms == p->hold.length_ms && p->received >= p->received_before;
        if (!stands || !continue_hold(f, p, x)) {
            p->hold = (struct hold){.entry = 0};
        }
    }
}

void holds_prepare(struct fairness *f)
{
    for (struct pool *p = f->pools; p < f->pools + f->pools_count; p++) {
        const struct entry *x = p->free <= 0 ? find_first(f, name_str(&p->id)) : NULL;
        if (x != NULL && is_plain(x)) {
            p->hold = (struct hold){.entry = x->id,
                                    .length_ms = x->request.hold_ms,
                                    .left_ms = x->request.hold_ms,
                                    .was_paused = x->request.paused};
        }
    }
}
