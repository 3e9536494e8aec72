/* persister_event: one event of the engine as the persister keeps it between the loop that offers
 * it and the thread that writes it: a copy, for the engine's texts are only lent.
 *
 * Memory: one 8-aligned block, this struct first; what its members point to follows in the same block. Never leaves the
 * process. */
#ifndef STORAGE_PERSISTER_EVENT_H
#define STORAGE_PERSISTER_EVENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "engine/views.h"

struct persister_line {
    struct str sku;
    int64_t unit_price;
    uint32_t quantity;
    int32_t refunded_now; /* units; negative: they count as sold again */
    uint32_t refunded;    /* in all */
};

/* What only orders of format 5 can have. */
struct persister_total {
    uint64_t paid_with; /* 0: none */
    bool payment_pending;
    uint32_t extras_count;
    struct extra extras[];
};

struct persister_event {
    uint32_t size; /* of the whole block; first, see persister_queue.c */
    enum event_kind kind;
    enum order_status status;
    uint32_t shard;
    bool lapsed;    /* kind 8 */
    bool rehearsal; /* kinds with an order or a right */
    bool restocked;
    bool from_line; /* kinds with an order */
    bool has_texts; /* likewise: it has, or had, more texts than its reference */
    uint8_t lines_count;
    char order_currency[4], paid_currency[4];
    uint64_t sequence, index;
    int64_t time_ms;
    uint64_t order, version; /* kinds with an order; order also of 12, 13 and 19, 0: none */
    int64_t order_amount, created_ms;
    int64_t pay_by_ms; /* kind 7: until when the right must be used */
    uint64_t created_index;
    uint64_t replaces, replaced_by; /* kinds with an order: ids of others; 0: none */
    int64_t paid_amount, paid_ms;   /* kinds 2, 5, 9, 12, 13, 19 */
    uint64_t reported;              /* kinds 13, 19: sequence of the event that told of it */
    int64_t refunded_now,
        refunded_amount; /* kinds 6, 11, 13, 19, 20: with this event, and in all */
    /* As in struct event_view. Empty where there is none. */
    struct str sale, user, payment, reason, by, note, unreadable;
    struct str texts[ORDER_TEXT_COUNT]; /* of the order */
    const struct persister_line *lines;
    const struct persister_total
        *total; /* NULL: it never had extras, and no payment is under way */
    const struct stock_change_view *stock;      /* NULL: it is not about stock */
    const struct sale_change_view *sale_change; /* NULL: no sale was changed */
};

#define PERSISTER_EVENT_SIZE_MAX 4096

/* block: PERSISTER_EVENT_SIZE_MAX bytes, 8-aligned. Returns how many of them it took, a multiple of 8. */
size_t persister_event_write(const struct event_view *e, void *block);

static inline bool persister_event_is_eligibility(const struct persister_event *e)
{
    return e->kind == EVENT_ELIGIBILITY_GRANTED || e->kind == EVENT_ELIGIBILITY_REVOKED;
}

static inline bool persister_event_has_order(const struct persister_event *e)
{
    return !persister_event_is_eligibility(e) && !event_is_about_payment(e->kind) &&
           e->stock == NULL && e->sale_change == NULL;
}

/* It tells of money that came. */
static inline bool persister_event_has_payment(const struct persister_event *e)
{
    bool paid = e->kind == EVENT_ORDER_PAID && e->payment.len > 0; /* else it was free */
    return paid || e->kind == EVENT_ORDER_REFUND_DUE || e->kind == EVENT_PAYMENT_REJECTED ||
           e->kind == EVENT_PAYMENT_UNMATCHED;
}

static inline bool persister_event_is_refund(const struct persister_event *e)
{
    return e->kind == EVENT_ORDER_REFUNDED || e->kind == EVENT_ORDER_PARTIALLY_REFUNDED;
}

/* It tells how much of the order has gone back. An exchange does, but is no refund. */
static inline bool persister_event_gives_back(const struct persister_event *e)
{
    return persister_event_is_refund(e) || e->kind == EVENT_ORDER_EXCHANGED;
}

static inline bool persister_event_creates_order(const struct persister_event *e)
{
    return e->kind == EVENT_ORDER_PLACED || e->kind == EVENT_ORDER_EXCHANGE_PLACED;
}

static inline size_t persister_total_size(uint32_t extras_count)
{
    return sizeof(struct persister_total) + extras_count * sizeof(struct extra);
}

#endif
