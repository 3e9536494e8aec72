/* See payment_find.h. Orders have no index by payment ID, because every paid order would pay for it. */
#include "engine/views/payment_find.h"

#include "engine/event_queue.h"
#include "engine/orders/idempotency.h"
#include "engine/payments/returnable.h"
#include "engine/state/status.h"

constexpr uint64_t OLD_EVENTS_MAX = 16384;

/* Only an outage of PostgreSQL that is longer than the retention time leaves such events. */
static uint64_t find_in_old_events(const struct engine *e, struct hash128 key, bool *is_incomplete)
{
    int64_t expired_ms = e->root->time_ms - (int64_t)e->root->idempotency_retention_ms;
    for (uint64_t sequence = e->root->event_first; sequence < e->root->event_next; sequence++) {
        const struct event *v = event_at(e, event_slot(e, sequence));
        if (v->time_ms > expired_ms) {
            break;
        }
        if (sequence - e->root->event_first == OLD_EVENTS_MAX) {
            *is_incomplete = true;
            break;
        }
        if (v->order != 0 && hash128_equal(key_of_order(e, v->order), key)) {
            return order_at(e, v->order)->id;
        }
    }
    return 0;
}

static uint64_t find_order(const struct engine *e, struct hash128 key, bool *is_incomplete)
{
    uint64_t order = 0;
    if (!idempotency_order(e, key, &order)) {
        order = payment_corrected_order(e, key);
    }
    return order != 0 ? order : find_in_old_events(e, key, is_incomplete);
}

struct payment_orders engine_find_payment_orders(const struct engine *e, struct str payment)
{
    struct payment_orders found = {};
    if (!engine_initialized(e)) {
        return found;
    }
    found.is_listed = returnable_find(e, payment_key(e, payment)) != 0;
    for (size_t i = 0; i < PAYMENT_SUFFIX_COUNT; i++) {
        char id[KEY_SIZE_MAX];
        struct str suffix = str_from(PAYMENT_SUFFIXES[i]);
        if (payment.len + suffix.len > sizeof id) {
            continue;
        }
        memcpy(id, payment.ptr, payment.len);
        memcpy(id + payment.len, suffix.ptr, suffix.len);
        struct hash128 key = payment_key(e, (struct str){id, payment.len + suffix.len});
        found.orders[i] = find_order(e, key, &found.is_incomplete);
    }
    return found;
}

bool engine_remembers_payment(const struct engine *e, struct str payment, int64_t paid_ms)
{
    if (!engine_initialized(e) ||
        paid_ms > e->root->time_ms - (int64_t)e->root->idempotency_retention_ms) {
        return true;
    }
    struct hash128 key = payment_key(e, payment);
    uint64_t order = 0;
    return idempotency_order(e, key, &order) || record_find(e, key) != 0;
}
