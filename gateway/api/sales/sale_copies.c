/* See sale_copies.h. A place is marked as empty while it is written, so a writer that dies leaves no copy behind. */
#include "gateway/api/sales/sale_copies.h"

#include <string.h>

#include "base/check.h"
#include "gateway/admission/shared_memory.h"
#include "net/shared_lock.h"

#define TRUSTED_MS 1000 /* after this a copy gives way to any other, whatever its index */

struct place {
    _Atomic uint64_t serial;  /* rises with each copy */
    _Atomic uint64_t turn_ms; /* when a worker last began to renew it */
    bool is_filled, has_sale;
    size_t size;
    struct sale_reading reading;
};

struct sale_copies {
    struct shared_lock lock;
    struct place places[SALE_COPIES_PLACES];
    uint8_t packed[SALE_COPIES_PLACES][SALE_COPIES_SIZE_MAX];
};

struct sale_copies *sale_copies_create(void)
{
    struct sale_copies *c = shared_memory_create(sizeof *c);
    shared_lock_init(&c->lock);
    return c;
}

void sale_copies_destroy(struct sale_copies *c)
{
    shared_memory_destroy(c, sizeof *c);
}

static bool is_newer(const struct sale_reading *a, const struct sale_reading *b)
{
    return str_equal(str_from(a->id), str_from(b->id)) && a->cluster == b->cluster &&
           a->read_ms + TRUSTED_MS > b->read_ms &&
           (a->index != b->index ? a->index > b->index : a->sent_ms > b->sent_ms);
}

bool sale_copies_put(struct sale_copies *c, const struct sale_reading *r,
                     const Holdfast__Sale *sale, struct seen_by *outdated, uint64_t *serial)
{
    size_t at = seen_by_place(str_from(r->id));
    size_t size = sale != NULL ? holdfast__sale__get_packed_size(sale) : 0;
    struct place *p = &c->places[at];
    (void)shared_lock_take(&c->lock);
    if (p->is_filled && is_newer(&p->reading, r)) {
        shared_lock_release(&c->lock);
        return false;
    }
    if (p->is_filled && p->reading.cluster == r->cluster &&
        p->reading.read_ms + TRUSTED_MS > r->read_ms) {
        seen_by_raise(&outdated->places[at], p->reading.index, r->read_ms);
    }
    p->is_filled = false;
    shared_lock_order_stores();
    if (size <= SALE_COPIES_SIZE_MAX) {
        p->reading = *r;
        p->has_sale = sale != NULL;
        p->size = sale != NULL ? holdfast__sale__pack(sale, c->packed[at]) : 0;
        *serial = atomic_fetch_add(&p->serial, 1) + 1;
        p->is_filled = true;
    } else {
        seen_by_raise(&outdated->places[at], r->index, r->read_ms);
    }
    shared_lock_release(&c->lock);
    return true;
}

bool sale_copies_take(struct sale_copies *c, size_t place, const char *id, uint64_t *serial,
                      struct sale_reading *r, Holdfast__Sale **sale)
{
    const struct place *p = &c->places[place];
    if (atomic_load(&p->serial) == *serial) {
        return false;
    }
    uint8_t packed[SALE_COPIES_SIZE_MAX];
    (void)shared_lock_take(&c->lock);
    *serial = atomic_load(&p->serial);
    bool is_there = p->is_filled && strcmp(p->reading.id, id) == 0;
    bool has_sale = is_there && p->has_sale;
    size_t size = has_sale ? p->size : 0;
    *r = p->reading;
    memcpy(packed, c->packed[place], size);
    shared_lock_release(&c->lock);
    *sale = has_sale ? holdfast__sale__unpack(NULL, size, packed) : NULL;
    CHECK(has_sale == (*sale != NULL));
    return is_there;
}

bool sale_copies_take_turn(struct sale_copies *c, size_t place, uint64_t interval_ms,
                           uint64_t now_ms)
{
    _Atomic uint64_t *turn_ms = &c->places[place].turn_ms;
    uint64_t last_ms = atomic_load(turn_ms);
    return now_ms >= last_ms + interval_ms &&
           atomic_compare_exchange_strong(turn_ms, &last_ms, now_ms);
}
