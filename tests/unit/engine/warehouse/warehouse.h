/* warehouse: the physical shelf, kept apart from the engine, and the check that the engine's figures are true of it.
 *
 * The warehouse keeps one rule: it books units before they go onto the shelf, and takes them off before it books them out. Any
 * time can pass between the two halves of each move, and between the three steps of a count. */
#ifndef TESTS_UNIT_ENGINE_WAREHOUSE_WAREHOUSE_H
#define TESTS_UNIT_ENGINE_WAREHOUSE_WAREHOUSE_H

#include "tests/unit/engine/warehouse/money.h"

#define WAREHOUSE_ORDERS 6

/* violation_text describes them. */
enum violation {
    VIOLATION_NONE,
    VIOLATION_PHANTOM,
    VIOLATION_OFF_SALE,
    VIOLATION_FLOOR,
    VIOLATION_SHIPPED,
    VIOLATION_COUNT_SPOILED,
    VIOLATION_CONFIRMED,
    VIOLATION_WRITTEN_OFF,
    VIOLATION_AMOUNT,
    VIOLATION_DEBT,
    VIOLATION_QUESTION,
    VIOLATION_KINDS,
};

struct count {
    enum { COUNT_NONE, COUNT_LOOKED_UP, COUNT_TAKEN } stage;
    struct sku_view seen; /* at the look-up */
    uint64_t bookings;    /* likewise */
    int64_t found;
    int64_t lost; /* the unreported losses that it covers */
};

/* The units of one part. */
struct shelf {
    int64_t present;
    int64_t arriving; /* booked, and not yet on the shelf */
    int64_t broken;   /* taken off the shelf, and not yet written off */
    int64_t lost;     /* stolen, and not yet reported by a count */
    struct count count;
};

struct parcels {
    uint64_t order;       /* 0: none */
    struct basket picked; /* taken off the shelf, and not yet booked as shipped */
    struct basket sent;   /* that have left; of a refunded order, those that can come back */
    struct money money;
};

struct warehouse {
    struct shop shop;
    bool is_older;    /* data format 8: it reports no shipments, and uses the older count forms */
    bool has_shipped; /* it has reported a shipment */
    struct shelf shelves[PARTS];
    struct parcels orders[WAREHOUSE_ORDERS];
    uint64_t bookings;        /* commands that may have moved a shelf */
    uint64_t current_counts;  /* after which no unit may be off sale */
    uint64_t questions;       /* requests that the engine has refused as ambiguous */
    enum violation violation; /* the first */
};

const char *violation_text(enum violation violation);

void warehouse_open(struct warehouse *w, struct shop_backend *backend, uint32_t format);
/* Compares the engine with the shelves. Returns the first violation since the warehouse was opened. */
enum violation warehouse_check(struct warehouse *w);
/* Notes the violation unless the condition holds. */
void warehouse_require(struct warehouse *w, bool holds, enum violation violation);
/* Notes that the command may have moved a shelf. Returns its result. */
enum result warehouse_book(struct warehouse *w, struct reply reply);

void warehouse_book_delivery(struct warehouse *w, int part, int64_t units);
void warehouse_put_away(struct warehouse *w, int part);
/* These take at most the units that are present. */
void warehouse_break(struct warehouse *w, int part, int64_t units);
void warehouse_lose(struct warehouse *w, int part, int64_t units);
void warehouse_book_breakage(struct warehouse *w, int part);

/* The steps of a count. Only a count that was looked up is dated. */
void warehouse_look_up(struct warehouse *w, int part);
void warehouse_take_count(struct warehouse *w, int part);
enum result warehouse_send_count(struct warehouse *w, int part);

/* Whether the order needs nothing from the shelves any more and has no failed refund, so that the warehouse can forget it. */
bool warehouse_is_done(const struct warehouse *w, const struct parcels *p);
/* Confirms an unpaid order, and checks the units that the reply reports as missing. */
void warehouse_confirm(struct warehouse *w, struct parcels *p);
/* Does nothing unless the shelves have all of the units. */
void warehouse_pick(struct warehouse *w, struct parcels *p, struct basket b);
/* If the shipment is refused, the units go back onto the shelves. */
enum result warehouse_ship(struct warehouse *w, struct parcels *p);
/* The carrier has not collected these units. They are booked, and wait to be put away. */
enum result warehouse_unship(struct warehouse *w, struct parcels *p, struct basket b);
/* These sent units no longer belong to the order. If they are back, they wait to be put away. */
void warehouse_end_sent(struct warehouse *w, struct parcels *p, struct basket b, bool are_back);

#endif
