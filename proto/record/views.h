/* What the state machine shows of each record, and PostgreSQL of those that left memory. Texts borrow from where they
 * were read. records.h has the tables of their fields. */
#ifndef PROTO_VIEWS_H
#define PROTO_VIEWS_H

#include "proto/limits.h"
#include "proto/record/order_view.h"
#include "proto/record/sale_definition.h"
#include "proto/record/sku_parts.h"
#include "proto/record/words.h"

struct sku_view {
    struct str id, title;
    uint64_t version;
    /* available + reserved + sold = received + missing */
    int64_t available, reserved, sold, received;
    int64_t missing;  /* units that orders hold, and that were written off */
    int64_t withheld; /* for orders that a restore has lost; not part of received */
    int64_t departed; /* likewise, but they have left the shelf */
    /* Since format 9, and 0 before: on_hand = received + withheld + to_restock - shipped */
    int64_t shipped, on_hand;
    int64_t to_restock;         /* left on the shelf by the platform's refunds; since format 10 */
    uint64_t stock_version;     /* changes whenever the shelf moves; 0: the format has no shelf */
    int64_t moved_ms;           /* when that was */
    bool has_moved;             /* apart from what counts as a move of all shelves */
    int64_t floor;              /* carts cannot take `available` below it */
    int64_t low_units;          /* with so many available, or fewer, stock is low; 0: it never is */
    int64_t oversell_allowance; /* the largest that any offer of it has had */
    struct sku_parts parts; /* with parts, the figures are those that the scarcest part allows */
};

/* A waiting entry that wants fewer units than all entries before it. An entry never passes one that wants as many units or fewer.
 * It is therefore not served while there is a head with at most its rank and at most its quantity. */
struct line_head_view {
    uint64_t rank;
    uint32_t quantity;
};
#define LINE_HEADS_MAX 6

struct offer_view {
    struct str sku, title; /* title: of the SKU */
    int64_t unit_price;
    uint32_t units_per_order_max, oversell_allowance;
    int64_t available, reserved, sold; /* of the SKU */
    int64_t missing;                   /* so many that come back go to the orders that lack them */
    bool sold_out;
    bool has_parts; /* the figures follow from the parts, which other offers may share */
    uint8_t line_heads_count;
    struct line_head_view line_heads[LINE_HEADS_MAX];
};

struct sale_view {
    struct str id, title;
    uint64_t version;
    enum sale_phase phase; /* at engine_time_ms */
    bool sold_out;         /* no offer has a unit left */
    char currency[4];
    SALE_OPTION_MEMBERS
    uint64_t eligibilities_granted, orders_placed, orders_paid, orders_expired, orders_cancelled;
    uint64_t orders_replaced, orders_exchanged; /* unpaid and paid ones that gave way to another */
    bool rights_exhausted;                      /* nobody else can become eligible now */
    enum granted_by granted_by_now;             /* what holds, whether or not granted_by names it */
    int64_t changed_ms;                         /* 0: not known */
    struct str changed_by;                      /* scope of the command */
    uint64_t waiting;                           /* people in the line */
    struct str draw_source, draw_value;
    enum draw_stage draw_stage;
    bool cannot_reopen;           /* it is closed, and its retention time has passed */
    uint64_t draw_entries;        /* of the sealed list */
    const uint8_t *draw_seal;     /* its SHA-256, 32 bytes; NULL: it is not sealed yet */
    struct command_claims claims; /* that users' tokens must have */
    uint32_t claims_version;      /* since when, for struct command; 0: none */
    uint32_t offers_count;
    struct offer_view offers[SALE_OFFERS_MAX];
};

struct eligibility_view {
    struct str sale, user;
    int64_t granted_ms;
    bool granted;           /* false: revoked or lapsed, or the user only ordered */
    int64_t use_by_ms;      /* 0: no end */
    uint32_t orders, units; /* live or paid */
};

/* What a user waits for in the line of a sale, or did last. */
struct entry_view {
    uint64_t id;
    struct str sale, user, sku;
    enum entry_state state;
    uint32_t quantity;
    int64_t entered_ms;
    /* Of a waiting one with a rank (in a draw: once it is ranked): who has a turn before. */
    bool ranked;
    uint64_t rank, ahead_people, ahead_units;
    /* That smaller entries behind it want; an upper bound if there are many. */
    uint64_t smaller_units;
    uint64_t lacking_units;    /* that it would lack even with all available and unpaid units */
    uint64_t unfillable_units; /* of ahead_units: those of such entries; a lower bound */
    uint64_t order;            /* that it became; 0: none */
};

struct lease_view {
    struct str name, owner;
    uint64_t token;
    int64_t expires_ms;
};

struct denial_view {
    struct str user, reason;
    uint32_t strikes;
    int64_t until_ms; /* 0: for good */
    bool denied;      /* now */
};

/* A payment that is to be returned. */
struct return_view {
    struct str payment, reason; /* LATE, or the refusal's code */
    uint64_t order;             /* that the platform named; 0: none */
    uint64_t reported;          /* sequence of the event that told of it */
    uint32_t shard;             /* of that event */
    int64_t amount, received_ms, paid_ms;
    int64_t refunded_amount; /* of the amount: a part that went back already */
    char currency[4];
    struct str unreadable; /* what the platform wrote and nobody can read */
    struct str review;     /* payment_review_code */
};

/* A credential that is refused. */
struct revoked_view {
    struct str name;
    int64_t time_ms; /* since then */
};

#endif
