/* order: the life of an order but for its money: see payment.h. */
#ifndef ENGINE_ORDER_H
#define ENGINE_ORDER_H

#include "engine/state/state.h"

enum result order_place(struct engine *e, const struct intent *in, struct reply *r);
enum result order_cancel(struct engine *e, const struct command *c, struct reply *r);
enum result order_replace(struct engine *e, const struct command *c, struct reply *r);
enum result order_extend(struct engine *e, const struct command *c, struct reply *r);
enum result order_refer(struct engine *e, const struct command *c, struct reply *r);
enum result order_describe(struct engine *e, const struct command *c, struct reply *r);
enum result order_refund(struct engine *e, const struct command *c, struct reply *r);
enum result order_recall(struct engine *e, const struct command *c, struct reply *r);
enum result orders_prune(struct engine *e, const struct command *c, struct reply *r);

/* ---- order.c ---- */

struct order_line {
    uint32_t sku;
    uint32_t quantity;
    int64_t unit_price;
};

/* Keyed, and so that orders of one batch stand near each other in their map: eight that follow each
 * other go into neighbouring entries. */
uint64_t order_hash(const struct engine *e, uint64_t id);
uint32_t order_find(const struct engine *e, uint64_t id);
/* Fills lines in order of first mention; returns how many. */
uint32_t order_lines(const struct engine *e, const struct order *o,
                     struct order_line lines[static ORDER_LINES_MAX]);
void order_store_lines(struct engine *e, struct order *o, const struct order_line *lines,
                       uint32_t count);
uint32_t order_units(const struct engine *e, const struct order *o);
/* As its newest order; returns it, to be written. */
struct member *order_link_to_member(struct engine *e, uint32_t slot, uint32_t member);
/* How often it has changed; counts from 1. */
uint64_t order_version(const struct engine *e, uint32_t slot);
void order_count_change(struct engine *e, uint32_t slot);
/* The same without the units that were refunded: a line may have none left. */
uint32_t order_lines_left(const struct engine *e, uint32_t slot,
                          struct order_line lines[static ORDER_LINES_MAX]);
/* Adds to what the order has given back: an amount, and units of each line. */
void order_add_refunded(struct engine *e, uint32_t slot, int64_t amount, const uint32_t *units);
/* So much of what the order gave back is here again; at most all of that. The caller has made sure of room for an event.
 * An order that was refunded is paid then, without its units: they stay where its refund left them. late: its payment came
 * too late, so it waits for its refund again. */
void order_regain(struct engine *e, uint32_t slot, int64_t amount, struct str reason, bool late);
/* What is left of the order stops counting against its user's limits. */
void order_uncount(struct engine *e, uint32_t slot);
/* The SKU of the first line. */
uint32_t order_first_sku(const struct engine *e, const struct order *o);
/* The answer that placing this order gave. */
void order_placed_reply(const struct engine *e, uint32_t slot, struct reply *r);
/* Ends a reservation because its user does not want it. */
void order_give_up(struct engine *e, uint32_t slot, const struct command *c);
/* Since format 3: it cost nothing, so it was paid at once, and nothing has happened to it since.
 * Programs that treat it like any new order still can: pay it, or cancel it. */
bool order_is_gift(const struct engine *e, uint32_t slot);
/* Cancels such an order. */
void order_give_back(struct engine *e, uint32_t slot, const struct command *c);
/* Ends a reservation that costs nothing. */
void order_pay_free(struct engine *e, uint32_t slot);
/* Ends a reservation whose deadline is over. */
void order_expire(struct engine *e, uint32_t slot);
/* Finds the order of a command, expired if it is overdue; 0: none. */
uint32_t order_settle(struct engine *e, uint64_t id);
/* Sets the status, perhaps the same: a new version, and a new time to leave memory. */
void order_set_status(struct engine *e, uint32_t slot, enum order_status status);
/* The order as it is now, for the answer to a command that is about it. */
void order_reply(const struct order *o, struct reply *r);
/* Ends a reservation: out of pending_payment, into status. */
void order_end(struct engine *e, uint32_t slot, enum order_status status);
/* The order's retention is over: forgets it, or waits on when its sale goes on longer. */
void order_retire(struct engine *e, uint32_t slot);

/* Everything that is left of a paid order, or one in refund_due, goes back, and its units on sale. */
void order_refund_rest(struct engine *e, uint32_t slot, struct str scope, struct str reason);
/* The money of an order that was paid too late went back. Its units were on sale again already. */
void order_refund_late(struct engine *e, uint32_t slot, const struct command *c);
/* The order_refund.amount of an order in refund_due went back, and it is not all: one event. */
void order_refund_late_part(struct engine *e, uint32_t slot, const struct command *c);

/* False: finished orders stay, although their retention is over (database.c). */
bool orders_may_retire(const struct engine *e);

/* ---- order_details.c ---- */

struct str order_reference(const struct engine *e, uint32_t slot); /* empty: none */
/* It has a reference, and no newer order has the same. */
bool order_leads_reference(const struct engine *e, uint32_t slot);
/* The newest holder; the others follow by order_details.older. 0: none. */
uint32_t order_find_reference(const struct engine *e, struct str reference);
/* Empty: it has none any more. */
void order_set_reference(struct engine *e, uint32_t slot, struct str reference);
void order_drop_reference(struct engine *e, uint32_t slot);
/* Ids of the orders before and after it; 0 leaves what there is. */
void order_set_links(struct engine *e, uint32_t slot, uint64_t replaces, uint64_t replaced_by);
uint64_t order_replaced_by(const struct engine *e, uint32_t slot); /* 0: none did */

/* ---- order_texts.c ---- */

/* All that it has, its reference too; they borrow from the state. */
void order_texts_get(const struct engine *e, uint32_t slot,
                     struct str texts[static ORDER_TEXT_COUNT]);
void order_texts_set(struct engine *e, uint32_t slot,
                     const struct str texts[static ORDER_TEXT_COUNT]);
/* The event, in its slot of the ring, keeps those that the order has now, without the reference; and gives them back. */
void event_texts_keep(struct engine *e, struct event *v, uint32_t event, uint32_t order);
void event_texts_get(const struct engine *e, uint32_t event,
                     struct str texts[static ORDER_TEXT_COUNT]);

/* ---- order_find.c: ids of orders ---- */

/* Lets ids[at] sink in a heap whose least id is its first; makes such a heap. */
void order_ids_sink(uint64_t *ids, size_t count, size_t at);
void order_ids_heapify(uint64_t *ids, size_t count);
/* The largest first. */
void order_ids_sort(uint64_t *ids, size_t count);
/* Adds an id to the `max` largest that are kept. */
void order_ids_keep(uint64_t *ids, size_t *count, size_t max, uint64_t id);

/* ---- order_recall.c ---- */

/* What a command gets whose order is not in memory: NOT_FOUND, or ARCHIVED when PostgreSQL may have
 * it. */
enum result refuse_order(const struct engine *e, uint64_t id, struct reply *r);
/* The same for an order that waits until its late payment is returned: it comes back from the time of pruned ones, too. */
enum result refuse_late_order(const struct engine *e, uint64_t id, struct reply *r);
/* False of an order that came back from PostgreSQL, where its key is not; of one that replaced
 * another: the answer to that command has the key; and of one of a rehearsal that was cleared. */
static inline bool order_has_key(const struct order *o)
{
    return o->key.low != 0 || o->key.high != 0 || o->fingerprint != 0;
}
/* Such an order leaves memory again. */
void recall_note_left(struct engine *e, uint64_t id);

/* ---- order_place.c: for commands that place an order ---- */

/* What is ordered, in slots. The arrays are filled up to their counts. */
struct order_request {
    uint32_t sale, user, member; /* user, member: 0 when not known yet */
    uint32_t count;
    struct order_line line[ORDER_LINES_MAX];
    uint32_t units_max[ORDER_LINES_MAX]; /* of the line's offer */
    uint32_t allowance[ORDER_LINES_MAX];
    uint32_t mention[ORDER_LINES_MAX]; /* 1-based line of the command that named it first */
    uint32_t units;
    int64_t amount;
    /* 0, or the unpaid order that it replaces. What that one holds counts as free. */
    uint32_t replaced, held_count, held_units;
    struct order_line held[ORDER_LINES_MAX];
    int64_t missing[ORDER_LINES_MAX]; /* units of each line's SKU, before that one was given up */
    uint32_t rest_of;                 /* 0, or the order whose currency it keeps */
    bool keeps_deadline;              /* of the order that it replaces */
    bool from_line;                   /* an entry has its turn */
    struct str texts[ORDER_TEXT_COUNT];
    struct command_price price;
    struct hash128 key; /* zero: the order does not answer for a key */
    uint64_t fingerprint;
};

void order_request_begin(struct order_request *q);
/* Adds line i of a command; sku: 0 if there is none of that name. */
enum result order_request_line(struct engine *e, const struct command_line *l, uint32_t i,
                               uint32_t sku, struct order_request *q, struct reply *r);
/* Whether this user may have these quantities. */
enum result order_request_check_user(const struct engine *e, const struct order_request *q,
                                     struct reply *r);
/* All refusals once the lines are there, in their order. */
enum result order_request_check(struct engine *e, const struct order_request *q, struct reply *r);
/* The last of them: room for what follows. */
enum result order_request_check_room(const struct engine *e, const struct order_request *q,
                                     struct reply *r);
/* The id that an order of this user gets from the present command. */
uint64_t order_request_id(const struct engine *e, uint32_t user);
/* User and member are there, the order it replaces has ended. */
void order_request_place(struct engine *e, const struct order_request *q, struct reply *r);

#endif
