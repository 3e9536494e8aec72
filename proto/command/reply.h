/* reply: the answer of the state machine to one command. */
#ifndef PROTO_REPLY_H
#define PROTO_REPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/refusals.h"

/* "SOLD_OUT" and so on: the code in proto/problem/refusals.py. "UNKNOWN" for what is no result. */
const char *result_code(enum result r);
/* Nothing happened, and no answer is kept: the same command may succeed later. */
bool result_is_try_again(enum result r);

enum reply_subject {
    SUBJECT_NONE,
    SUBJECT_SKU,
    SUBJECT_SALE,
    SUBJECT_ORDER,
    SUBJECT_LEASE,
    SUBJECT_USER,
    SUBJECT_ELIGIBILITY,
    SUBJECT_FORGOTTEN_ORDER, /* it may have existed: the cluster has no database that would know */
    SUBJECT_PAYMENT,
    SUBJECT_ORDER_SKU,    /* the order has none of it */
    SUBJECT_PRUNED_ORDER, /* it is as old as orders that were pruned: what is left cannot change */
    SUBJECT_ENTRY,        /* the user does not wait */
    SUBJECT_DRAW,         /* the sale is none */
    SUBJECT_LOST_ORDER,   /* it predates an accepted loss, and its row is missing or unusable */
};
const char *reply_subject_name(uint32_t subject); /* "sku"; NULL: it has no name of its own */

/* The detail of RESULT_INVALID, since format 8. An answer that has one is not kept under the idempotency key. */
enum invalid_request {
    INVALID_TOO_MANY_LINES = 1,    /* more than OFFERED_LINES_MAX, and the sale is no catalogue */
    INVALID_TOO_MANY_UNITS = 2,    /* more than ORDER_UNITS_MAX */
    INVALID_PRICE_NOT_ALLOWED = 3, /* the sale is no catalogue */
    INVALID_SECOND_PRICE = 4,      /* an earlier order line prices the SKU otherwise */
    INVALID_PRICE_MISSING = 5,     /* of a SKU that is new in a priced order */
    INVALID_PRICE_IS_FIXED = 6, /* an exchange names another price for a SKU that the order holds */
    INVALID_IN_CATALOGUE = 7,   /* it has no page, eligibility or waiting line */
    INVALID_KIND_IS_FIXED = 8,  /* a sale cannot become a catalogue, or cease to be one */
};
#define INVALID_ORDER_OUTDATED 9 /* only on the wire: see reply_encode */

/* The detail of RESULT_AMBIGUOUS_REQUEST: what the request must state. Since format 10. The answer is not kept under the key. */
enum ambiguity : uint8_t {
    AMBIGUOUS_RETURN = 1,     /* `restock`: an exchange gives back shipped units */
    AMBIGUOUS_UNSHIPPED = 2,  /* `restock`: a refund gives back units that have not been shipped */
    AMBIGUOUS_SHIPPED = 3,    /* `shipped`: the order line `line` has shipped and unshipped units */
    AMBIGUOUS_AMOUNT = 4,     /* `amount`: an earlier refund may have been for these units */
    AMBIGUOUS_FALL = 5,       /* `reason`: a lower total can be a won dispute or a failed refund */
    AMBIGUOUS_HAND_OVER = 6,  /* `restock`: the new owner gets fewer units than the order has */
    AMBIGUOUS_REPETITION = 7, /* `additional`: the platform may have reported this refund already */
};
/* Returns the name of the field that settles the ambiguity. */
const char *ambiguity_field(uint32_t ambiguity);

/* The detail of RESULT_FORBIDDEN; 0: the order belongs to another user. */
enum { FORBIDDEN_CATALOGUE = 1, FORBIDDEN_CHARGES = 2 };

/* The detail of RESULT_ORDER_NOT_EXCHANGEABLE; 0: the order's status says why. */
enum exchange_refusal { EXCHANGE_NO_UNITS = 1, EXCHANGE_NO_CHANGE = 2 };

/* The detail of RESULT_EXCHANGE_NOT_ALLOWED; 0: the sale does not allow it, or the request is for staff only. */
enum { EXCHANGE_ORDER_CLOSED = 1, EXCHANGE_ADDS_GIFTS = 2, EXCHANGE_ORDER_OUTDATED = 3 };

/* The detail of RESULT_ORDER_NOT_CANCELLABLE; 0: the order's status says why. */
enum { CANCEL_ORDER_CLOSED = 1 };

/* The detail of RESULT_ORDER_NOT_SHIPPABLE; 0: the order's status says why. */
enum { SHIP_ORDER_REHEARSED = 1 };

/* The detail of RESULT_STALE_VERSION; 0: the version of the definition differs. */
enum { STALE_STOCK_VERSION = 1 };

/* The detail of RESULT_ARCHIVED; 0: the order is not in memory. */
enum { ARCHIVED_USER = 1 /* the totals of a user are not: see engine_wanted_user */ };

/* The detail of RESULT_AMOUNT_MISMATCH: the payment's extras are older than those of the order. */
enum mismatch_refusal { MISMATCH_OUTDATED = 1 };

/* The detail of RESULT_OK for a payment that makes its order refund_due, since format 8. Storage values. */
enum late_refusal {
    LATE_REASON_UNKNOWN = 0,
    LATE_SALE_REFUNDS = 1,  /* the sale's late_payment says so */
    LATE_NEXT_SALE = 2,     /* the units are kept for a sale, and accept_late would take them */
    LATE_SOLD_OUT = 3,      /* they are gone, or an entry of a waiting line comes first */
    LATE_USER_LIMIT = 4,    /* the order would exceed a limit per user */
    LATE_BEING_REFUNDED = 5 /* a part of the payment has been refunded */
};

/* The detail of RESULT_INVALID_PARTS. `line` is the position of the part, from 1. */
enum parts_refusal {
    PARTS_FIXED = 1,
    PART_UNKNOWN = 2,
    PART_HAS_PARTS = 3,
    PART_IS_THE_SKU = 4,
    PART_REPEATED = 5
};

/* The detail of RESULT_SKU_HAS_PARTS. */
enum has_parts_refusal { HAS_PARTS_NO_STOCK = 1, HAS_PARTS_NO_LINE = 2 };

#define REPLY_REPLAYED 1u /* the key was known: this is the stored answer */
#define REPLY_EXISTED  2u /* an eligibility, denial or entry was there already */
#define REPLY_ENTERED                                                                              \
    4u /* of ORDER_PLACE: no order, the user waits in the line; token: the entry */
#define REPLY_RETURNED 8u /* a payment's money was returned since, or has another id now */
/* The sale hides its figures from buyers: now, so they must not see the witness; and when SOLD_OUT was
 * decided, so they must not see its `available`, at no replay either. */
#define REPLY_STOCK_HIDDEN     16u
#define REPLY_AVAILABLE_HIDDEN 32u
#define REPLY_REVIEW_SHIFT     6 /* the two highest bits are an enum payment_review */

/* Why a payment on the list of payments to refund may have paid an order all the same, so that a person must check it before
 * it is refunded. Since format 6. Storage values. */
enum payment_review {
    REVIEW_NONE = 0,
    REVIEW_ORDER_LOST = 1,      /* in a restore, or with events that PostgreSQL has lost */
    REVIEW_ORDER_DELETED = 2,   /* it was pruned, or forgotten by a cluster without a database */
    REVIEW_PAYMENT_UNKNOWN = 3, /* the report or the order lacks the payment's ID */
    REVIEW_REFUND_FAILED =
        4, /* only of a listed debt; no reply has it, and its flags have no room for it */
};
const char *payment_review_code(enum payment_review review);   /* "ORDER_LOST"; "" for none */
const char *payment_review_advice(enum payment_review review); /* sentences; "" for none */

/* The detail of a reply with a deducted_amount. Storage values. */
enum deduction {
    DEDUCTION_PRICE_CUT = 1,      /* earlier refunds count as a price cut; before format 10 */
    DEDUCTION_NO_MONEY_LEFT = 2,  /* earlier refunds have left the order too little */
    DEDUCTION_EARLIER_REFUND = 3, /* an exchange counts unassigned money; since format 10 */
};
const char *deduction_code(uint32_t deduction);        /* "PRICE_CUT" */
const char *deduction_explanation(uint32_t deduction); /* sentences */

/* The answer to one command. Fields that do not apply are zero. What an HTTP body is made of
 * (everything but index, time and the stock witness) is the same at every replay. */
struct reply {
    uint8_t result;       /* enum result */
    uint8_t flags;        /* REPLY_* */
    uint8_t order_status; /* after the command */
    uint8_t sale_phase;   /* refusals by phase, sale commands */
    uint32_t detail;
    uint64_t index;        /* log index of this batch */
    uint64_t origin_index; /* where the effect happened: differs from index at a replay */
    int64_t time_ms;       /* replicated time of this batch */
    uint64_t order;
    /* Of the order; of a refund: what to give back now; of a count: by how many units it changed the
     * total; of a write-off: how many units of the SKU are missing now. */
    int64_t amount;
    char currency[4];
    /* 1-based line of the order that a refusal is about, 0: none. Of ORDER_LIMIT_REACHED: which limit. */
    uint32_t line;
    int64_t created_ms;
    int64_t pay_by_ms;
    uint64_t version; /* of the SKU or sale */
    /* Fencing token of a lease; id of an entry of the line; of an order that cannot be paid, cancelled,
     * extended or refunded, since format 2: the order that replaced it. */
    uint64_t token;
    union {
        int64_t expires_ms; /* of a lease or denial */
        /* Since format 9. Of a payment that pays its order: the order's units that the shelf cannot cover. Of a count of
         * the units on hand: the SKU's missing units after it. */
        int64_t missing_units;
        /* Of a shipment or its correction: what the order has left to ship. */
        int64_t unshipped_units;
    };
    union {
        int64_t opens_ms; /* of a sale */
        /* Of a refund or an exchange, since format 8: how much less it refunds than was paid for its units. */
        int64_t deducted_amount;
        /* Of a platform's lower total, since format 10: the refunds that have failed and are listed as owed. */
        int64_t failed_amount;
        /* Of a shipment, its correction or an import: how many units, never negative. */
        int64_t moved_units;
    };
    /* Stock of the first line's SKU (or the SKU of the command) right after it: the witness that
     * checkers replay. At a replay: as of now. For SOLD_OUT `available` is stored. */
    int64_t available, reserved, sold;
    /* Of a refund, since format 2: with all earlier ones. Of a payment that must go back (detail:
     * SUBJECT_PAYMENT): what went back of its `amount`. */
    int64_t refunded_amount;
};

static inline enum payment_review reply_review(const struct reply *r)
{
    return (enum payment_review)(r->flags >> REPLY_REVIEW_SHIFT);
}

/* Encoded as it is in memory, little-endian, and with room for a field more. */
#define REPLY_SIZE 144
_Static_assert(sizeof(struct reply) == 136, "no padding, and a new field only at the end");
void reply_encode(const struct reply *r, uint8_t out[static REPLY_SIZE]);
/* Returns 0, or -1 when it is no reply (size or an enum out of range). */
int reply_decode(struct reply *r, const void *data, size_t size);

#endif
