/* order_place: checks and places an order. */
#ifndef ENGINE_ORDER_PLACE_H
#define ENGINE_ORDER_PLACE_H

#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/state/state.h"

/* What is ordered, in slots. The arrays are filled up to their counts. */
struct order_request {
    uint32_t sale, user, member; /* user, member: 0 when not known yet */
    uint32_t count;
    struct order_line line[ORDER_LINES_MAX];
    uint32_t units_max[ORDER_LINES_MAX]; /* of the line's offer */
    uint32_t allowance[ORDER_LINES_MAX];
    uint32_t mention[ORDER_LINES_MAX]; /* 1-based line of the command that named it first */
    uint32_t units;
    int64_t amount;              /* of the order lines */
    const struct extras *extras; /* NULL: none */
    /* 0, or the order whose place it takes. What that one holds counts as free. */
    uint32_t replaced, held_count;
    uint32_t held_orders, held_units; /* of that, what counts against this user's limits */
    struct order_line held[ORDER_LINES_MAX];
    uint32_t rest_of;       /* 0, or the order whose currency it keeps */
    bool keeps_deadline;    /* of the order that it replaces */
    bool from_line;         /* an entry has its turn */
    bool yields_to_entries; /* it takes no unit that an entry waits for, in whatever sale */
    struct str texts[ORDER_TEXT_COUNT];
    struct command_price price;
    struct hash128 key; /* zero: the order does not answer for a key */
    uint64_t fingerprint;
};

enum result order_place(struct engine *e, const struct intent *in, struct reply *r);
void order_request_begin(struct order_request *q);
/* Adds line i of a command; sku: 0 if there is none of that name. */
enum result order_request_line(struct engine *e, const struct command_line *l, uint32_t i,
                               uint32_t sku, struct order_request *q, struct reply *r);
/* Whether this user may have these quantities. */
enum result order_request_check_user(const struct engine *e, const struct order_request *q,
                                     struct reply *r);
/* Parts of that check. */
enum result order_request_check_denial(const struct engine *e, const struct order_request *q,
                                       struct reply *r);
enum result order_request_check_quantities(const struct order_request *q, struct reply *r);
enum result order_request_check_limits(const struct engine *e, const struct order_request *q,
                                       struct reply *r);
enum result order_request_check_tries(const struct engine *e, const struct order_request *q,
                                      struct reply *r);
void order_request_demand(const struct engine *e, const struct order_request *q,
                          struct demand *out);
enum result order_request_check_stock(struct engine *e, const struct order_request *q,
                                      struct reply *r);
/* All refusals once the lines are there, in their order. */
enum result order_request_check(struct engine *e, const struct order_request *q, struct reply *r);
/* The last of them: room for what follows. */
enum result order_request_check_room(const struct engine *e, const struct order_request *q,
                                     struct reply *r);
/* The id that an order of this user gets from the present command. */
uint64_t order_request_id(const struct engine *e, uint32_t user);
/* Writes the order's records, and counts it. It is unpaid, but has no units, deadline or event yet. Returns its slot. */
uint32_t order_request_store(struct engine *e, const struct order_request *q);
/* User and member are there. If it replaces an order, that one has ended, and the units are reserved already. */
void order_request_place(struct engine *e, const struct order_request *q, struct reply *r);

#endif
