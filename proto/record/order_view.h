/* An order as everybody outside the state machine sees it: nodes show it, events and PostgreSQL's rows tell of it, and it
 * comes back into memory so. Texts borrow from where it was read. */
#ifndef PROTO_ORDER_VIEW_H
#define PROTO_ORDER_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"
#include "proto/record/extras.h"
#include "proto/record/order_text.h"
#include "proto/record/words.h"

struct line_view {
    struct str sku;
    uint32_t quantity;
    uint32_t shipped; /* since format 9: of the units that a paid order still holds */
    int64_t unit_price;
    uint32_t
        refunded; /* of the quantity: units that the order gave back, in refunds or an exchange */
    /* Of a refunded order: units that left the stock with its last refund. They count as sold again if the money comes
     * back. Since format 6 they can be restocked; before that, only a recall has them. */
    uint32_t consumed;
    uint32_t consumed_shipped; /* since format 9: those of them that had been shipped */
};

struct order_view {
    uint64_t id, version; /* version: grows with each change of status */
    struct str sale, user;
    ORDER_TEXT_MEMBERS;
    struct str payment; /* its id, of an order read from PostgreSQL; the engine has only a hash */
    enum order_status status;
    char currency[4];
    int64_t amount, created_ms, pay_by_ms, changed_ms;
    int64_t refunded_amount; /* of the amount */
    bool rehearsal;          /* it was placed in one */
    bool from_line;          /* an entry of the line became it */
    /* Ids of the orders before and after it; 0: none. An order that was paid and has replaced_by was exchanged. If that order
     * has the payment, replaced_by is the order that holds the units now. */
    uint64_t replaces, replaced_by;
    uint64_t
        paid_with; /* of an order that an exchange created: the order that has the payment; else 0 */
    bool payment_pending;  /* it is unpaid, and a payment is under way */
    bool exchanges_closed; /* its buyer cannot exchange it */
    struct extras extras;  /* amount is the sum of the order lines and of these */
    /* The version in which the shop last changed the amounts of the extras; 0: it has not, since format 6. */
    uint64_t extras_version;
    /* Since format 8: */
    uint64_t goodwill_amount; /* the sum of its refunds that were marked as goodwill */
    uint64_t strike_id;       /* of the strike that its expiry earned; 0: none, or taken back */
    /* Since format 9, only for a recall: the sequence of the refund that wrote off `consumed`; 0: none, or unknown. */
    uint64_t written_off_event;
    /* Since format 10, only for a recall: the platform has reported a refund that the shop had not recorded. */
    bool has_platform_refund;
    uint64_t created_index, changed_index;
    uint32_t lines_count;
    struct line_view
        lines[ORDER_LINES_MAX]; /* one a SKU, repeats summed, in order of first mention */
};

/* The bytes of a view that hold an order with so many order lines. The rest is undefined, so that a short order costs little. */
#define ORDER_VIEW_SIZE(count)                                                                     \
    (offsetof(struct order_view, lines) + (count) * sizeof(struct line_view))
_Static_assert(ORDER_VIEW_SIZE(ORDER_LINES_MAX) == sizeof(struct order_view),
               "the order lines come last");

#endif
