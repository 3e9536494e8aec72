/* See late_refusal.h. */
#include "proto/problem/late_refusal.h"

#define TOO_LATE "The payment arrived after the deadline, and "

const char *late_refusal_text(const struct reply *r)
{
    switch (r->detail) {
    case LATE_SALE_REFUNDS:
        return TOO_LATE "the sale's `late_payment` setting is `refund`.";
    case LATE_NEXT_SALE:
        return TOO_LATE "the available units are for the next sale or for waiting entries: they "
                        "arrived after this sale had closed, or a draw or waiting line needs them.";
    case LATE_SOLD_OUT:
        return TOO_LATE "its units are sold out or due to people in a waiting line.";
    case LATE_USER_LIMIT:
        return TOO_LATE "the order would now exceed the sale's limits per user.";
    case LATE_BEING_REFUNDED:
        return TOO_LATE "its refund has begun.";
    default:
        return TOO_LATE "the sale's stock, waiting line, limits or `late_payment` setting prevent "
                        "accepting it.";
    }
}

bool late_refusal_can_be_overruled(const struct reply *r)
{
    return (r->flags & REPLY_RETURNED) == 0 &&
           (r->detail == LATE_SALE_REFUNDS || r->detail == LATE_NEXT_SALE);
}

bool late_refusal_is_unlisted(const struct reply *r)
{
    return r->result == RESULT_ORDER_NOT_PAYABLE && r->detail != LATE_REASON_UNKNOWN;
}
