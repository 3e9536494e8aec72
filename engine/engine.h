/* engine: the replicated state machine. Stock, sales, eligibilities, orders, payments, leases,
 * denials.
 *
 * Pure: no I/O, no clock, no randomness, no floats, no threads, and after COMMAND_INIT no
 * allocation but from memory reserved there. Two engines that applied the same batches at the same
 * indexes are equal, byte for byte in what a checkpoint holds, and so are their digests.
 * docs/internals/adr/0002 tells why.
 *
 * What it owns: every business decision. What it refuses: to know who asks (the gateway
 * authenticates), how a batch got here (raft/), where it is stored (storage/).
 *
 * Happy path: engine_apply(batch) → due reservations, leases and denials end, in deadline order →
 * each command: idempotency, checks in one precedence order, "must succeed from here", changes →
 * one reply each, events appended to the queue that PostgreSQL is fed from.
 *
 * Failure modes: a refusal is a reply; a batch that does not decode, or a broken invariant, is a
 * bug or damage: CHECK aborts, for a node that no longer understands its state must not go on. */
#ifndef ENGINE_ENGINE_H
#define ENGINE_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/record/views.h"

struct command_limits;
struct engine;
struct reply;

/* An empty engine: every command but COMMAND_INIT is refused with RESULT_CAPACITY until that is
 * applied. When the system refuses the memory, here or for the limits, the process says which limit of
 * the system is in the way and ends with status 1. */
struct engine *engine_create(void);
void engine_destroy(struct engine *e);

/* Has memory laid out for these limits, so that they can be raised later (COMMAND_LIMITS_RAISE) without
 * anybody waiting for it. What is smaller than the state's own limits counts for nothing. Before COMMAND_INIT is
 * applied and the first block is loaded. */
void engine_make_room(struct engine *e, const struct command_limits *room);

/* Reserves what a cluster with these limits needs and gives it back: ends the process as above before
 * the limits are part of a log, where nobody can change them. */
void engine_try_limits(const struct command_limits *limits, uint32_t shards);

/* Backs all memory that the limits reserve, now, in huge pages where the system has them, so that
 * no apply waits for the kernel to clear a page, and address translation costs less. For
 * benchmarks, and for nodes with memory of their own: takes as much memory as the limits could ever
 * need (gigabytes for millions of orders), and the caller waits a second or two for each gigabyte:
 * between COMMAND_INIT and the first client, never while serving. Does nothing before COMMAND_INIT;
 * changes no state. Where the system refuses huge pages, small ones are touched. */
void engine_populate(struct engine *e);

/* The memory that commands touch at random, the hash indexes: a few bytes for each order, user and
 * key that the limits allow. Size 0 before COMMAND_INIT. The rest is filled from its beginning: see
 * engine_memory_ahead. */
struct engine_memory {
    void *at;
    size_t size;
};
struct engine_memory engine_index_memory(const struct engine *e);

/* Where the next records will be put: out[i] is the first `size` bytes of the i-th table or queue
 * behind what it has ever used, fewer at its end, none when it is full. All of size 0 before
 * COMMAND_INIT. */
#define ENGINE_AHEAD_COUNT 64
void engine_memory_ahead(const struct engine *e, size_t size,
                         struct engine_memory out[ENGINE_AHEAD_COUNT]);

/* Backs it with memory now, so that no apply waits for the kernel to find a page; in huge pages
 * where they are to be had. On any thread, while the engine works: contents stay. The engine must not
 * go away meanwhile. 0, or -1 where the system cannot do that (Linux before 5.14). */
int engine_memory_warm(struct engine_memory part);

/* Gets the replies of one batch, in command order. position: of the command in its batch. The reply
 * is lent until return. */
typedef void (*engine_reply_cb)(void *ctx, uint32_t position, const struct reply *reply);

/* Applies one batch (proto/command/batch.h) at a log index that is greater than the last one. reply may
 * be NULL. Replicated time becomes max(last, batch time). At most limits.expiries_per_batch_max due
 * things end in one batch: see engine_next_due_ms. */
void engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                  engine_reply_cb reply, void *ctx);

uint64_t engine_index(const struct engine *e);   /* last applied; 0: none */
int64_t engine_time_ms(const struct engine *e);  /* replicated time */
bool engine_initialized(const struct engine *e); /* COMMAND_INIT was applied */
/* The format in force (proto/format.h), part of the replicated state; 0 before COMMAND_INIT. */
uint64_t engine_format(const struct engine *e);
/* Which log entry raised it last, and when, in replicated time; 0, 0: it is the one that
 * COMMAND_INIT made. */
struct engine_raise {
    uint64_t index;
    int64_t time_ms;
};
struct engine_raise engine_last_raise(const struct engine *e);
uint32_t engine_shards(const struct engine *e);
/* False: the cluster was told that it has no PostgreSQL. No events are kept for one, and orders are
 * forgotten for good when newer ones need their room. */
bool engine_has_database(const struct engine *e);
/* Whether COMMAND_DATABASE_SET can still say so; none false: take it back. */
bool engine_can_set_database(const struct engine *e, bool none);
/* An order that is not here may have been forgotten in such a cluster: nobody can tell. */
bool engine_may_have_forgotten(const struct engine *e, uint64_t order);
/* An order that is not here is as old as orders that were pruned from PostgreSQL: it may have been one. */
bool engine_may_have_pruned(const struct engine *e, uint64_t order);

/* When the next reservation, lease or denial ends, or record retires, in replicated ms; INT64_MAX:
 * nothing waits. At or below engine_time_ms: more is due than one batch may end; submit another.
 * The leader submits an empty batch when this is reached and nothing else comes. */
int64_t engine_next_due_ms(const struct engine *e);

/* ---- digest ---- */

/* Digest of the whole state, a function of the state only. Costs what changed since the last call,
 * or since engine_settle had nothing left: 0.1 to 0.2 µs for each block. */
uint64_t engine_digest(struct engine *e);
/* The digest that COMMAND_DIGEST_MARK left at `index`; the last 16 marks are remembered (not part
 * of the state). Exact at that index, but worked out afterwards, by engine_settle. A mark that
 * follows before the last one is worked out waits for it, within its apply. */
enum engine_mark {
    ENGINE_MARK_UNKNOWN, /* not among those remembered */
    ENGINE_MARK_PENDING, /* ask again after engine_settle */
    ENGINE_MARK_KNOWN,
};
enum engine_mark engine_get_mark(const struct engine *e, uint64_t index, uint64_t *digest);

/* What applies and checkpoints leave for later, so that they need not hold the caller up: hashes
 * for the digest, and blocks of a checkpoint that failed. Does up to blocks_max of it, 0.1 to
 * 0.2 µs each; to be called between applies, little and often. Returns how much is left. */
size_t engine_settle(struct engine *e, size_t blocks_max);

/* Verifies every invariant of docs/internals/architecture.md by a full scan: for tests, the simulator and
 * audit. Returns the number of violations and describes the first in `text`. */
uint64_t engine_check(const struct engine *e, char *text, size_t size);

/* ---- reading (any time between two applies; texts borrow until the next apply) ---- */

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
/* Whether a command with this key, of any kind, was answered: repeated, it changes nothing. */
bool engine_knows_key(const struct engine *e, struct str scope, struct str key);

/* Lists, in a stable order. *cursor: 0 to begin, then what the last call left; 0 again at the end.
 * Each call looks at no more than a bounded number of records, so it may find fewer than max, even
 * none, before the end. Returns how many were written. Empty filters match all. */
size_t engine_list_skus(const struct engine *e, uint64_t *cursor, struct sku_view *out, size_t max);
size_t engine_list_sales(const struct engine *e, uint64_t *cursor, struct sale_view *out,
                         size_t max);
size_t engine_list_orders(const struct engine *e, struct str sale, struct str user,
                          uint64_t *cursor, struct order_view *out, size_t max);
size_t engine_list_eligibilities(const struct engine *e, struct str sale, uint64_t *cursor,
                                 struct eligibility_view *out, size_t max);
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
/* Ids of all who take part in the draw of a sale, ascending: once it is sealed, those of the seal. */
size_t engine_list_draw(const struct engine *e, struct str sale, uint64_t *cursor, uint64_t *ids,
                        size_t max);

/* ---- lists of orders, newest first: memory has a part of them, PostgreSQL the rest ---- */

/* Which orders a list has. What is empty or 0 matches all. */
struct order_filter {
    struct str sale, user, reference;
    uint32_t statuses;      /* a bit, 1 << enum order_status, for each that is wanted */
    int64_t from_ms, to_ms; /* created at or after from, before to */
    uint64_t before;        /* ids below this one */
};
bool order_filter_matches(const struct order_filter *f, const struct order_view *o);
/* What an order matches by may change. */
static inline bool order_filter_changes(const struct order_filter *f)
{
    return f->statuses != 0 || f->reference.len > 0;
}

/* No order of this sale has left memory. */
bool engine_has_all_orders(const struct engine *e, struct str sale);
/* … of any sale: what is not here does not exist. */
bool engine_has_every_order(const struct engine *e);
/* Ids of the orders of f->user in memory that match, the largest first. SIZE_MAX: the user has more than max
 * orders in memory. */
size_t engine_find_user_orders(const struct engine *e, const struct order_filter *f, uint64_t *ids,
                               size_t max);
/* The same for the orders with f->reference. */
size_t engine_find_referring_orders(const struct engine *e, const struct order_filter *f,
                                    uint64_t *ids, size_t max);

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
 * most max. Looks at all unpaid orders, or when others are asked for at all orders. */
size_t engine_find_holders(const struct engine *e, struct str sku, const struct order_filter *f,
                           uint64_t *ids, size_t max);

/* ---- events: what PostgreSQL and the outbox must learn ---- */

/* Storage values: only ever add. */
enum event_kind {
    EVENT_ORDER_PLACED = 1,
    EVENT_ORDER_PAID = 2, /* also a late payment that found its units still free */
    EVENT_ORDER_CANCELLED = 3,
    EVENT_ORDER_EXPIRED = 4,
    EVENT_ORDER_REFUND_DUE = 5, /* a late payment that cannot be honoured */
    EVENT_ORDER_REFUNDED = 6,
    EVENT_ELIGIBILITY_GRANTED = 7,
    EVENT_ELIGIBILITY_REVOKED = 8,
    EVENT_PAYMENT_REJECTED = 9, /* money came for an order that cannot take it: to be paid back */
    EVENT_STOCK_CHANGED = 10,   /* units came, went or were counted */
    EVENT_ORDER_PARTIALLY_REFUNDED = 11,   /* it stays paid, or refund_due */
    EVENT_PAYMENT_UNMATCHED = 12,          /* money came, and no order it is for: to be paid back */
    EVENT_PAYMENT_RETURNED = 13,           /* money that was to be paid back has been */
    EVENT_ORDER_UPDATED = 14,              /* another deadline or reference; its status stays */
    EVENT_STOCK_SOLD_OUT = 15,             /* no unit is free any more */
    EVENT_STOCK_AVAILABLE = 16,            /* units are free again */
    EVENT_STOCK_LOW = 17,                  /* few are left */
    EVENT_SALE_CHANGED = 18,               /* somebody changed a sale, or one of its offers */
    EVENT_PAYMENT_PARTIALLY_RETURNED = 19, /* a part of money that is to be paid back has been */
};
#define EVENT_KIND_MAX 19
const char *event_kind_name(enum event_kind k); /* "order.placed": the CloudEvents type's tail */

static inline bool event_is_about_stock(enum event_kind k)
{
    return k == EVENT_STOCK_CHANGED || (k >= EVENT_STOCK_SOLD_OUT && k <= EVENT_STOCK_LOW);
}

/* And about no order that is in memory. */
static inline bool event_is_about_payment(enum event_kind k)
{
    return k == EVENT_PAYMENT_UNMATCHED || k == EVENT_PAYMENT_RETURNED ||
           k == EVENT_PAYMENT_PARTIALLY_RETURNED;
}

/* An entry of the ledger. Of the other events about stock: the SKU, and its units right after it. */
struct stock_change_view {
    struct str sku, by, reason;
    enum stock_change_kind kind;
    int64_t change; /* of received */
    int64_t received, available, reserved, sold, missing;
    uint64_t order; /* that was refunded; 0: none */
};

/* What is kept of a sale's definition in its history; those from TERM_UNIT_PRICE on are an offer's.
 * Storage values: only ever add. */
enum sale_term {
    TERM_CURRENCY = 0, /* three bytes */
    TERM_ELIGIBILITY_OPENS = 1,
    TERM_ELIGIBILITY_CLOSES = 2,
    TERM_OPENS = 3,
    TERM_CLOSES = 4,
    TERM_PAYMENT_TIMEOUT = 5,
    TERM_LATE_PAYMENT = 6,
    TERM_ELIGIBILITY_REQUIRED = 7,
    TERM_ORDERS_PER_USER = 8,
    TERM_UNITS_PER_USER = 9,
    TERM_ELIGIBILITY_LIMIT = 10,
    TERM_ELIGIBILITY_RATIO = 11,
    TERM_STRIKES = 12,
    TERM_DENIAL = 13,
    TERM_DRAFT = 14,
    TERM_FIGURES_HIDDEN = 15,
    TERM_PAUSED = 16,
    TERM_CLOSED = 17,
    TERM_OPEN_TO_ALL = 18,
    TERM_REHEARSAL = 19,
    TERM_ALLOCATION = 20,
    TERM_LINE_PAYMENT_TIMEOUT = 21,
    TERM_DRAWS = 22,
    TERM_DRAWN = 23,
    TERM_GRANTED_BY = 24,
    TERM_UNIT_PRICE = 28,
    TERM_UNITS_PER_ORDER = 29,
    TERM_OVERSELL = 30,
};
#define SALE_TERMS_MAX 32

/* An entry of the history of a sale: of its own fields, or of one offer. */
struct sale_change_view {
    struct str sku;       /* of the offer; empty: the sale's own fields */
    bool existed, exists; /* the sale, or the offer, before and after it */
    struct str title_before, title_after;
    const int64_t *before, *after;                     /* SALE_TERMS_MAX each: enum sale_term */
    struct command_claims claims_before, claims_after; /* both empty: the same as before */
};

/* What one refund gives back, and all of the order up to it; lines as in the order. */
struct refund_view {
    int64_t amount, total_amount;
    uint32_t quantity[ORDER_LINES_MAX], total_quantity[ORDER_LINES_MAX];
};

struct event_view {
    uint64_t sequence; /* 1, 2, … without holes over the whole group */
    uint64_t index;    /* log index of the batch that caused it */
    int64_t time_ms;
    enum event_kind kind;
    uint32_t shard;           /* of the user */
    enum order_status status; /* of the order right after this event (the view below is of now) */
    uint64_t version;         /* of the order right after this event */
    struct order_view order;  /* kinds 1-6, 9 and 11 */
    struct str sale, user;    /* all kinds but those about stock, 12, 13 and 19 */
    struct str payment;       /* its id: kinds 2, 5, 9, 12, 13, 19 */
    int64_t amount;           /* paid: kinds 2, 5, 9, 12, 13, 19 */
    char currency[4];
    int64_t use_by_ms; /* kind 7: until when the right must be used; 0: no end */
    bool rehearsal;    /* kinds with an order or a right: it belongs to one */
    bool lapsed;       /* kind 8: it was not used in time */
    bool has_texts;    /* the order has, or had, more texts than its reference */
    bool restocked;    /* kinds 6, 11 */
    struct str reason; /* kinds 6, 9, 11-13, 19: refusal code, LATE, or the caller's reason */
    struct str by;     /* kinds 3, 6, 11: whose API key; empty: the user, or not known */
    struct stock_change_view stock; /* kinds about stock */
    struct sale_change_view
        sale_change;           /* of EVENT_SALE_CHANGED, with sale, by and version (the sale's) */
    struct refund_view refund; /* kinds 6, 11; 19, and 13 after a 19, without quantities */
    int64_t paid_ms; /* when the money was sent: kinds 2, 5, 9, 12, 13, 19; 0: not known */
    /* kinds 2, 5, 9, 12: id of the platform's event, if it is not that of the payment; 13: who
     * returned it */
    struct str note;
    struct str unreadable;  /* kinds 9, 12, 13: what the platform wrote and nobody can read */
    uint64_t payment_order; /* kinds 12, 13, 19: the order that the platform named; 0: none */
    uint64_t reported;      /* kinds 13, 19: sequence of the event that told of the payment */
};

/* Not yet acknowledged by every shard they concern: [first, next). */
uint64_t engine_events_first(const struct engine *e);
uint64_t engine_events_next(const struct engine *e);
/* Acknowledged ones are kept for a while, from this one on: should PostgreSQL lose them, an acknowledgement of less
 * than before makes them unacknowledged again. */
uint64_t engine_events_oldest(const struct engine *e);
uint64_t engine_events_acked(const struct engine *e, uint32_t shard); /* watermark of a shard */
/* Copies views of events from `sequence` on; returns how many (0: none that new). */
size_t engine_read_events(const struct engine *e, uint64_t sequence, struct event_view *out,
                          size_t max);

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

/* ---- checkpoint: the state as blocks ---- */

/* The whole state is a set of blocks (table, number) of at most ENGINE_BLOCK_SIZE_MAX bytes. A
 * block that is absent is empty. Indexes and maps are rebuilt when loading. */
#define ENGINE_BLOCK_SIZE_MAX 1024

struct engine_block {
    uint32_t table;
    uint32_t number;
    const void *data; /* lent until return */
    uint32_t size;    /* 0: the block has become empty: delete it */
};
typedef void (*engine_block_cb)(void *ctx, const struct engine_block *block);

/* What a block adds to the digest of the state: engine_digest is the sum over all blocks, so a
 * stream of them can be judged without an engine. Of blocks as they are handed over: never all
 * zeros. */
uint64_t engine_block_digest(const struct engine_block *block);

/* Freezes the set of blocks changed since the last successful checkpoint, as they are now, and
 * hands each to put, once, with its content of this moment: some by engine_checkpoint_step, and a
 * block that a later apply is about to change just before it does. One checkpoint at a time.
 * Constant time, once engine_checkpoint_ready. */
void engine_checkpoint_begin(struct engine *e, engine_block_cb put, void *ctx);
/* Hands over up to blocks_max more. Returns how many are left. */
size_t engine_checkpoint_step(struct engine *e, size_t blocks_max);
/* The digest of the state when it began. Known when the step has returned 0, until the end. */
uint64_t engine_checkpoint_digest(const struct engine *e);
/* Ends it. durable false: the next checkpoint takes these blocks again, and engine_settle puts them
 * back. Constant time. */
void engine_checkpoint_end(struct engine *e, bool durable);
/* False: blocks of a failed one are still to be put back, which the next begin would do at once. */
bool engine_checkpoint_ready(const struct engine *e);

/* Loading: an engine fresh from engine_create. The root block comes first; finish rebuilds and verifies.
 * Returns 0, or -1 when the blocks are no state of index and digest (then only destroy it). */
int engine_load_block(struct engine *e, const struct engine_block *block);
/* The format that a block says the state has, 0 for a block that does not tell (all but the root).
 * So that a newer state can be named as such before engine_load_block refuses it. */
uint64_t engine_block_format(const struct engine_block *block);
/* Whether a block says that the state has a format and limits that engine_load_block takes: 0, or
 * -1. 0 for a block that does not tell. Takes no memory: the tables of a state are reserved at once,
 * and not every host has room for them beside a state that is in use. */
int engine_judge_block(const struct engine_block *block);
int engine_load_finish(struct engine *e, uint64_t index, uint64_t digest);
/* The same in pieces, for a caller with threads: engine_load_check, and when that returned 0 each
 * part of engine_load_index once. Parts touch nothing that is another's: they may run at the same
 * time, on as many threads; nothing else may be asked of the engine meanwhile. */
#define ENGINE_LOAD_PARTS 23u
int engine_load_check(struct engine *e, uint64_t index, uint64_t digest);
void engine_load_index(struct engine *e, unsigned part);

/* Makes a loaded state that of another cluster (a restored backup, docs/internals/adr/0013): its cluster id
 * is this one from now on, and the next lease tokens are larger by tokens than they would be, so
 * that none is given twice. Of the state only one block changes: put gets it. Deterministic: equal
 * states stay equal. Before the first apply and outside of a checkpoint. */
void engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                   engine_block_cb put, void *ctx);
/* The cluster whose state it is: 16 bytes, all zero before COMMAND_INIT. */
const uint8_t *engine_cluster_id(const struct engine *e);

#endif
