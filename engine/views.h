/* views: reads the state between two applies. No function here changes it. */
#ifndef ENGINE_VIEWS_H
#define ENGINE_VIEWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "engine/state/event_kind.h"
#include "proto/command/reply.h"
#include "proto/record/views.h"
#include "proto/recovery/hold_reason.h"

struct engine;
struct reply;

/* When the next reservation, lease or denial ends, or record retires, in replicated ms; INT64_MAX:
 * nothing waits. At or below engine_time_ms: more is due than one batch may end; submit another.
 * The leader submits an empty batch when this is reached and nothing else comes. */
int64_t engine_next_due_ms(const struct engine *e);

/* ---- reading (any time between two applies; texts borrow until the next apply) ---- */

/* Why the cluster is on hold: recovery/hold.h. */
enum hold_reason engine_hold(const struct engine *e);
/* Whether the reason is a rollback. Unlike engine_hold, it also finds that hold in older formats. */
bool engine_has_rollback_hold(const struct engine *e);
/* Whether sku_view.withheld is valid, and whether it still has to be imported: recovery/withheld.h. Both are false in older
 * formats. */
bool engine_knows_withheld(const struct engine *e);
bool engine_awaits_withheld(const struct engine *e);

/* Begins to load SKUs into the CPU's cache, so that engine_get_sku need not wait for each in turn. */
void engine_prefetch_skus(const struct engine *e, const struct str *ids, size_t count);

/* Each returns false when there is no such thing. */
bool engine_get_sku(const struct engine *e, struct str id, struct sku_view *out);
bool engine_get_sale(const struct engine *e, struct str id, struct sale_view *out);
bool engine_has_sale(const struct engine *e, struct str id);
bool engine_get_order(const struct engine *e, uint64_t id, struct order_view *out);
bool engine_get_eligibility(const struct engine *e, struct str sale, struct str user,
                            struct eligibility_view *out);
/* False also when the user never entered the line. */
bool engine_get_entry(const struct engine *e, struct str sale, struct str user,
                      struct entry_view *out);
bool engine_get_lease(const struct engine *e, struct str name, struct lease_view *out);
bool engine_get_denial(const struct engine *e, struct str user, struct denial_view *out);
/* What became of the order request with this key, placed or refused, as a replay would tell it; false:
 * nothing is stored. */
bool engine_get_placed(const struct engine *e, struct str scope, struct str key, struct reply *out);
/* The same for a command of any kind. */
bool engine_get_answer(const struct engine *e, struct str scope, struct str key, struct reply *out);
/* Whether a command with this key, of any kind, was answered: repeated, it changes nothing. */
bool engine_knows_key(const struct engine *e, struct str scope, struct str key);

/* Lists, in a stable order. *cursor: 0 to begin, then what the last call left; 0 again at the end.
 * Each call looks at no more than a bounded number of records, so it may find fewer than max, even
 * none, before the end. Returns how many were written. Empty filters match all. */
size_t engine_list_skus(const struct engine *e, uint64_t *cursor, struct sku_view *out, size_t max);
size_t engine_list_sales(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                         size_t max);
size_t engine_list_unclosed_sales(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                                  size_t max);
size_t engine_list_orders(const struct engine *e, struct str sale, struct str user,
                          uint64_t *cursor, struct order_view *out, size_t max);
size_t engine_list_eligibilities(const struct engine *e, struct str sale, uint64_t *cursor,
                                 struct eligibility_view *out, size_t max);
size_t engine_list_open_catalogues(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                                   size_t max); /* also scheduled and paused ones */
size_t engine_list_leases(const struct engine *e, uint64_t *cursor, struct lease_view *out,
                          size_t max);
size_t engine_list_denials(const struct engine *e, uint64_t *cursor, struct denial_view *out,
                           size_t max);
size_t engine_list_returns(const struct engine *e, uint64_t *cursor, struct return_view *out,
                           size_t max);

/* Who waits in the line of a sale: SKU by SKU in the order of its offers, by rank; before a draw, by id.
 * Somebody who leaves meanwhile makes the next page begin one later. While a draw is being made, a call
 * may find none and still have a cursor to go on with. */
size_t engine_list_entries(const struct engine *e, struct str sale, uint64_t *cursor,
                           struct entry_view *out, size_t max);
/* Whether the draw of a sale is made and its turns were given. If not, *refusal says why. */
bool engine_draw_is_settled(const struct engine *e, struct str sale, struct reply *refusal);
/* Who took part in such a draw, got no order from it and did not leave, by entry id. The cursor is an id, so no entry is
 * skipped when others change. A call may find none and still have a cursor. */
size_t engine_list_not_drawn(const struct engine *e, struct str sale, uint64_t *cursor,
                             struct entry_view *out, size_t max);

#define DRAW_PAGE_IDS 2048 /* of a draw's list in one response or row: some 2 ms of the loop */

struct draw_list_view {
    uint32_t cursor; /* with which engine_next_draw_list continues after this list */
    struct str sale;
    const uint8_t *seal; /* 32 bytes */
    uint64_t entries;    /* that were sealed */
    bool is_whole;       /* all of them are in memory */
    bool is_due;         /* its retention is over, and it waits for COMMAND_DRAW_STORED */
};
/* False: the sale has no sealed list. */
bool engine_get_draw_list(const struct engine *e, struct str sale, struct draw_list_view *out);
/* The next sealed list that has entries in memory. The first cursor is 0. False: there is none. */
bool engine_next_draw_list(const struct engine *e, uint32_t cursor, struct draw_list_view *out);
/* Ids of all who take part in the draw of a sale, ascending: while the list is whole, those of the seal. The cursor
 * is a position in the list. */
size_t engine_list_draw(const struct engine *e, struct str sale, uint64_t *cursor, uint64_t *ids,
                        size_t max);

/* ---- lists of orders, newest first: memory has a part of them, PostgreSQL the rest ---- */

/* Which orders a list has. What is empty or 0 matches all. */
struct order_filter {
    struct str sale, user, reference;
    uint32_t statuses;      /* a bit, 1 << enum order_status, for each that is wanted */
    int64_t from_ms, to_ms; /* created at or after from, before to */
    uint64_t before;        /* ids below this one */
    struct str sku; /* it is unpaid or paid, and has units of this SKU left, also in a kit */
    /* It is paid, is no rehearsal, and has unshipped units, of `sku` if that is set. */
    bool unshipped;
};
static inline bool order_filter_selects_units(const struct order_filter *f)
{
    return f->sku.len > 0 || f->unshipped;
}
/* No index narrows such a list down to a few orders. */
static inline bool order_filter_searches_units(const struct order_filter *f)
{
    return order_filter_selects_units(f) && f->user.len == 0 && f->reference.len == 0;
}
/* Without `sku` and `unshipped`: see views/holders.h. */
bool order_filter_matches(const struct order_filter *f, const struct order_view *o);
/* What an order matches by may change. */
static inline bool order_filter_changes(const struct order_filter *f)
{
    return f->statuses != 0 || f->reference.len > 0 || order_filter_selects_units(f);
}

/* No order of this sale has left memory. */
bool engine_has_all_orders(const struct engine *e, struct str sale);
/* … of any sale: what is not here does not exist. */
bool engine_has_every_order(const struct engine *e);
/* The order is not in memory, and PostgreSQL may have it. */
bool engine_order_is_archived(const struct engine *e, uint64_t order);
/* Ids of the orders of f->user in memory that match, the largest first. SIZE_MAX: the user has more than max
 * orders in memory. */
size_t engine_find_user_orders(const struct engine *e, const struct order_filter *f, uint64_t *ids,
                               size_t max);
/* The same for the orders with f->reference. */
size_t engine_find_referring_orders(const struct engine *e, const struct order_filter *f,
                                    uint64_t *ids, size_t max);
/* The order in memory that this payment has paid, in time or late, if it or an order from its exchanges has the reference.
 * 0: none. */
uint64_t engine_find_paid_order(const struct engine *e, struct str reference, struct str payment);

/* How much an order matters to its buyer: one to be paid most, then one that is paid, then money to get back. */
static inline unsigned order_weight(enum order_status s)
{
    return s == ORDER_PENDING_PAYMENT ? 3 : s == ORDER_PAID ? 2 : s == ORDER_REFUND_DUE ? 1 : 0;
}
/* Id of the order of this user in this sale that matters most to them, of several the newest. 0: memory has none. */
uint64_t engine_find_buyer_order(const struct engine *e, struct str sale, struct str user);

enum fresh_orders {
    FRESH_ALL,      /* these are all that differ: PostgreSQL has the rest as it is */
    FRESH_SOME,     /* the newest of them: all that match from `complete_from` on */
    FRESH_TOO_MANY, /* more have changed than can be looked at: PostgreSQL is far behind */
};
/* Ids of orders that match and were placed after event `persisted`, or if order_filter_changes also those that
 * changed after it: the largest first, at most max. Looks at a bounded number of events. *complete_from: no
 * order with this id or a larger one was placed before event `persisted`. */
enum fresh_orders engine_find_fresh_orders(const struct engine *e, const struct order_filter *f,
                                           uint64_t persisted, uint64_t *ids, size_t max,
                                           size_t *count, uint64_t *complete_from);

/* Looks at a part of all orders in memory and keeps the ids of the newest `max` that match. Begin with *cursor and
 * *count 0; when *cursor is 0 again, all were looked at, and ids are sorted, the largest first. Between the calls
 * orders may come and go. */
void engine_scan_orders(const struct engine *e, const struct order_filter *f, uint64_t *cursor,
                        uint64_t *ids, size_t *count, size_t max);
/* The newest event of all orders that have left memory; 0: none has. A database that lacks events before it may lack
 * such an order, or have an older state of it. Derived: after a start it can be a later event. */
uint64_t engine_left_event(const struct engine *e);

/* Ids of orders in memory that hold units of this SKU, with f->statuses and f->before: the largest first, at
 * most max. With f->unshipped, only unshipped units count, whatever the order's status or sale.
 * Looks at all unpaid orders, or when others are asked for at all orders. */
size_t engine_find_holders(const struct engine *e, struct str sku, const struct order_filter *f,
                           uint64_t *ids, size_t max);

/* ---- events: what PostgreSQL and the outbox must learn ---- */

/* An entry of the ledger. Of the other events about stock: the SKU, and its units right after it. */
struct stock_change_view {
    struct str sku, by, reason;
    enum stock_change_kind kind;
    int64_t change; /* of received; of EVENT_STOCK_SHIPMENT_IMPORTED: of shipped */
    int64_t received, available, reserved, sold, missing;
    uint64_t order; /* that was refunded; 0: none */
};

/* An entry of the history of a sale: of its own fields, or of one offer. */
struct sale_change_view {
    struct str sku;       /* of the offer; empty: the sale's own fields */
    bool existed, exists; /* the sale, or the offer, before and after it */
    struct str title_before, title_after;
    const int64_t *before, *after;                     /* SALE_TERMS_MAX each: enum sale_term */
    struct command_claims claims_before, claims_after; /* both empty: the same as before */
};

/* What one refund gives back, and all of the order up to it. The arrays are defined for the order lines that the order has. */
struct refund_view {
    int64_t amount, total_amount;
    bool goodwill;
    int32_t quantity
        [ORDER_LINES_MAX]; /* negative, like the amount, for units that count as sold again */
    uint32_t total_quantity[ORDER_LINES_MAX];
};

struct event_view {
    uint64_t sequence; /* 1, 2, … without holes over the whole group */
    uint64_t index;    /* log index of the batch that caused it */
    int64_t time_ms;
    enum event_kind kind;
    uint32_t shard;           /* of the user */
    enum order_status status; /* of the order right after this event (the view below is of now) */
    uint64_t version;         /* of the order right after this event */
    struct str sale, user;    /* all kinds but those about stock, 12, 13 and 19 */
    struct str payment;       /* its id: kinds 2, 5, 9, 12, 13, 19 */
    int64_t amount;           /* paid: kinds 2, 5, 9, 12, 13, 19 */
    char currency[4];
    int64_t use_by_ms; /* kind 7: until when the right must be used; 0: no end */
    bool rehearsal;    /* kinds with an order or a right: it belongs to one */
    bool lapsed;       /* kind 8: it was not used in time */
    bool has_texts;    /* the order has, or had, more texts than its reference */
    bool has_extras;   /* the order has, or had, extras */
    bool restocked;    /* kinds 6, 11, 20 */
    struct str reason; /* kinds 6, 9, 11-13, 19: refusal code, LATE, or the caller's reason */
    struct str by;     /* kinds 3, 6, 11: whose API key; empty: the user, or not known */
    struct stock_change_view stock; /* kinds about stock */
    struct sale_change_view
        sale_change; /* of EVENT_SALE_CHANGED, with sale, by and version (the sale's) */
    int64_t paid_ms; /* when the money was sent: kinds 2, 5, 9, 12, 13, 19; 0: not known */
    /* kinds 2, 5, 9, 12: id of the platform's event, if it is not that of the payment; 13: who
     * returned it */
    struct str note;
    struct str unreadable;      /* kinds 9, 12, 13: what the platform wrote and nobody can read */
    enum payment_review review; /* kinds 9, 12, 13, 19 */
    uint64_t payment_order;     /* kinds 12, 13, 19: the order that the platform named; 0: none */
    uint64_t reported;          /* kinds 13, 19: sequence of the event that told of the payment */
    /* Kinds 14 and 22-24. Unless it is SHIPMENT_NONE, refund.quantity has the change of each order line's shipped units, and
     * refund.total_quantity those units after it. No other event changes them. */
    enum shipment_cause shipment;
    /* These two are large, and come last so that only their beginnings need to be cleared. */
    struct refund_view
        refund; /* kinds 6, 11; 20, without money; 19, and 13 after a 19, without quantities */
    struct order_view
        order; /* kinds 1-6, 9, 11, 14 and 20-24; its amount, extras and links are those of then */
};

/* Not yet acknowledged by every shard they concern: [first, next). */
uint64_t engine_events_first(const struct engine *e);
uint64_t engine_events_next(const struct engine *e);
/* Acknowledged ones are kept for a while, from this one on: should PostgreSQL lose them, an acknowledgement of less
 * than before makes them unacknowledged again. */
uint64_t engine_events_oldest(const struct engine *e);
uint64_t engine_events_acked(const struct engine *e, uint32_t shard); /* watermark of a shard */
/* The first entry of the SKU's ledger among the queued events from `sequence` to below `end`. Without one, at least `end`. */
uint64_t engine_find_stock_change(const struct engine *e, struct str sku, uint64_t sequence,
                                  uint64_t end);
/* Copies views of events from `sequence` on; returns how many (0: none that new). */
size_t engine_read_events(const struct engine *e, uint64_t sequence, struct event_view *out,
                          size_t max);

/* What identifies an event in all histories of a cluster. Numbers and indexes repeat after a rollback, but not the time. */
struct event_stamp {
    uint64_t sequence, index;
    int64_t time_ms;
};
enum event_comparison {
    EVENT_IS_SAME,
    EVENT_IS_FORGOTTEN, /* PostgreSQL has acknowledged this number, and the event has left memory */
    EVENT_IS_FOREIGN,   /* this state has another event under that number, or none yet */
};
enum event_comparison engine_compare_event(const struct engine *e, struct event_stamp stamp);
/* Returns false if the event is not in memory. */
bool engine_get_event_stamp(const struct engine *e, uint64_t sequence, struct event_stamp *out);

/* ---- the audit log: who did what ---- */

struct audit_texts {
    struct str credential; /* that was proved; empty: the cluster's key alone */
    struct str person;     /* empty: nobody was named */
    struct str from;       /* address */
    struct str about;      /* a SKU, a sale, a node and so on; empty: order or user say it all */
    struct str user;       /* a buyer */
    struct str reason;     /* or a title */
};

struct audit_view {
    uint64_t id;     /* rises; 0: none */
    uint64_t number; /* 1, 2, … without holes */
    int64_t time_ms;
    uint8_t action, outcome; /* proto/record/audit.h */
    uint64_t order;          /* 0: none */
    int64_t amount;          /* units, or minor units of money; 0: it does not say */
    char currency[4];        /* empty: units */
    struct audit_texts texts;
};

/* Copies views of the entries before this id, the newest first; 0: of all. Texts borrow from the engine. Only the newest
 * are here. */
size_t engine_read_audit_log(const struct engine *e, uint64_t before, struct audit_view *out,
                             size_t max);
/* The same for those after this id, the oldest first. */
size_t engine_read_audit_log_after(const struct engine *e, uint64_t after, struct audit_view *out,
                                   size_t max);

/* ---- what the pages of sales show ---- */

/* Of a sale, with what all show where it says nothing itself; sale empty: what all show. False: there is no such sale. Texts
 * borrow from the engine. */
struct sale_page;
bool engine_get_page(const struct engine *e, struct str sale, struct sale_page *out);

/* ---- credentials that are refused ---- */

/* Changes when there is another one. */
uint64_t engine_revocations(const struct engine *e);
bool engine_is_revoked(const struct engine *e, struct str credential);
/* Begin with *cursor 0; 0 again: that was all. */
size_t engine_list_revoked(const struct engine *e, uint64_t *cursor, struct revoked_view *out,
                           size_t max);

/* ---- figures for metrics and audit ---- */

struct engine_stats; /* engine/state/stats.h */
void engine_get_stats(const struct engine *e, struct engine_stats *out);

#endif
