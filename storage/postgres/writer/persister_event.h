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
#include "proto/record/order_fields.h"

struct persister_line {
    struct str sku;
    int64_t unit_price;
    uint32_t quantity;
    /* An event changes either the refunded or the shipped units. */
    union {
        int32_t refunded_now; /* units; negative: they count as sold again */
        int32_t shipped_now;
    };
    union {
        uint32_t refunded; /* in all */
        uint32_t shipped;
    };
};

/* The value of an optional field of an order. Its enum order_field_kind selects the member. */
union persister_value {
    uint64_t number; /* also the ID of an order */
    struct str text;
    struct {
        const struct extra *items;
        uint32_t count;
    } extras;
};

struct persister_event {
    uint32_t size; /* of the whole block; first, see persister_queue.c */
    enum event_kind kind;
    enum order_status status;
    uint32_t shard;
    bool lapsed;    /* an eligibility was not used in time */
    bool rehearsal; /* of an eligibility */
    bool restocked;
    bool goodwill;   /* of a refund */
    bool has_texts;  /* the order has, or had, more texts than its reference */
    bool has_extras; /* the order has, or had, extras */
    uint8_t lines_count;
    uint8_t review;   /* enum payment_review */
    uint8_t shipment; /* enum shipment_cause; also set for EVENT_STOCK_SHIPMENT_IMPORTED */
    char order_currency[4], paid_currency[4];
    uint64_t sequence, index;
    int64_t time_ms;
    uint64_t order, version; /* order: also of an event about a payment; 0: none */
    int64_t order_amount, created_ms;
    int64_t pay_by_ms; /* of an eligibility: until when it must be used */
    uint64_t created_index;
    int64_t paid_amount, paid_ms; /* of the payment */
    uint64_t reported; /* of a returned payment: the sequence of the event that reported it */
    int64_t refunded_now, refunded_amount; /* with this event, and in total */
    /* As in struct event_view. Empty where there is none. */
    struct str sale, user, payment, reason, by, note, unreadable;
    const struct persister_line *lines;
    uint32_t fields; /* the optional fields of the order that are set: order_fields.h */
    const union persister_value *values;        /* by enum order_field; zero if it is not set */
    const struct stock_change_view *stock;      /* NULL: it is not about stock */
    const struct sale_change_view *sale_change; /* NULL: no sale was changed */
};

#define PERSISTER_EVENT_SIZE_MAX 16384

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

#endif
