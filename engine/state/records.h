/* The records of the state.
 *
 * Records refer to each other by slot (u32, 0: none). SKUs and sales stay for the life of the
 * group; everything else is taken from and given back to free lists that are part of the state, so
 * that all replicas give the same record the same slot.
 *
 *   sale ──< member >── user        one member per (sale, user): eligibility, live orders, units
 *            member ──< order ──< lines        event ──> order, or member
 *
 * schema.h lists the tables, and event_records.h has the records of events. These structs never change their size: a record
 * gets more fields by a side table, the root by `scalars`.
 *
 * No record has padding (see the asserts): equal states are equal bytes. */
#ifndef ENGINE_RECORDS_H
#define ENGINE_RECORDS_H

#include "engine/state/event_kind.h"
#include "engine/state/schema.h"
#include "engine/store/hash.h"
#include "engine/store/table.h"
#include "proto/command/command.h"
#include "proto/credential.h"
#include "proto/record/views.h"

/* Free list and counts of a table whose records come and go. */
struct slab {
    uint32_t used_max; /* slots 1..used_max were in use at some time */
    uint32_t free;     /* head of the free list: last given back, first taken */
    uint32_t live;
    uint32_t reserved;
};

#define SALES_MAX  (1u << 25) /* so that their offers have 32-bit slots */
#define ROOT_SLABS 16         /* the slabs of the tables behind them are in TABLE_SLABS */
#define SLABS_MAX  256

/* One record: the scalars of format 1. Its size is that of the block that is loaded first. */
struct root {
    uint64_t format;
    uint64_t index;
    int64_t time_ms;
    uint8_t cluster_id[16];
    uint8_t hash_seed[16];
    uint32_t initialized;
    uint32_t shards;
    uint32_t skus_max, sales_max, users_max, eligibilities_max;
    uint32_t orders_max, idempotency_max, leases_max, events_max;
    uint32_t expiries_per_batch_max;
    uint32_t orders_pending;
    uint64_t idempotency_retention_ms;
    uint64_t lease_token; /* the last one given */
    uint64_t event_first; /* ring: [first, next) is to be persisted */
    uint64_t event_next;
    struct slab slabs[ROOT_SLABS];
};
_Static_assert(sizeof(struct root) == 392, "no padding, and for ever the same");
_Static_assert(TABLE_COUNT <= SLABS_MAX, "a slab for each table");
_Static_assert(TABLE_COUNT <= TABLES_MAX, "the store has room for each table");

/* Each restore starts a generation of lease tokens, so that no token is issued twice: see engine_rebase. */
#define LEASE_TOKENS_PER_GENERATION (1ull << 44)

/* One record: the scalars of later formats. A new one takes the place of a reserved one. */
struct scalars {
    uint64_t format_index;     /* of the log entry that raised the format last */
    int64_t format_ms;         /* when that was, in replicated time */
    uint64_t no_database;      /* 1: see database.c */
    uint64_t orders_forgotten; /* that left memory since */
    uint64_t pruned_before;    /* log index: see orders_prune */
    uint64_t refund_notes;     /* so many were made: see payment_refund.c */
    uint64_t
        format_2_index; /* of the log entry that put format 2, or more, in force; since format 3 */
    uint64_t refund_totals; /* so many were kept: see payment_regain.c; since format 3 */
    uint64_t event_oldest;  /* ring: kept from here on; see event_queue.c; since format 3 */
    uint64_t audit_entries; /* so many were made: see audit_log.c; since format 4 */
    uint64_t revoked;       /* so many credentials are; since format 4 */
    /* Restores have lost log entries between these two, and none outside; since format 6. */
    uint64_t lost_after, lost_before;
    uint64_t event_base; /* ring: a sequence number whose slot is 0; since format 7 */
    /* The pass of retention.c, since format 8: its next slot, or 0; and 1 if another pass must follow. */
    uint32_t retention_slot, retention_again;
    uint64_t last_strike;     /* the number of the newest strike: see denial.c; since format 8 */
    uint32_t hold;            /* enum hold_reason: see recovery/hold.h; since format 9 */
    uint32_t awaits_withheld; /* 1: see recovery/withheld.h; since format 9 */
    uint64_t outdated_before; /* log index: see order_outdated.c; since format 9 */
    /* When all shelves last counted as moved: see shelf/shelf.h; since format 9. */
    uint64_t shelves_moved_index;
    int64_t shelves_moved_ms;
    uint64_t first_import_event;   /* of a shipment: see shelf/order_shipped.h; since format 9 */
    uint64_t first_shipment_event; /* see shipments_are_recorded; since format 10 */
    uint64_t reserved[42];
};
_Static_assert(sizeof(struct scalars) == 512, "for ever the same");

struct watermark {
    uint64_t acked; /* all events of the shard up to this one are in PostgreSQL */
};

struct sku {
    int64_t available, reserved, sold;
    int64_t received;     /* kept apart, so that their sum can be checked */
    int64_t sold_retired; /* of sold: units of orders that have left memory */
    uint64_t version;
    uint32_t oversell_allowance; /* the largest that any offer of it, or its floor, has allowed */
    uint8_t id_size;
    uint8_t title_size;
    uint8_t waited; /* 1: somebody in a line waits for it; since format 2 */
    uint8_t
        parts_count; /* of struct sku_makeup; with parts, its own quantities stay 0; since format 5 */
    char id[ID_SIZE_MAX];
    char title[TITLE_SIZE_MAX];
};
_Static_assert(sizeof(struct sku) == 240, "no padding");

/* Storage values. The larger, the worse. */
enum stock_level { STOCK_PLENTY = 0, STOCK_LOW = 1, STOCK_SOLD_OUT = 2 };
enum stock_turn { STOCK_TURN_NONE = 0, STOCK_TURN_WORSE = 1, STOCK_TURN_BETTER = 2 };

/* More of a SKU, in the slot of its record. */
struct sku_more {
    int64_t missing;       /* units that orders hold, and that were written off: see stock.c */
    int64_t low_units;     /* with so many available, or fewer, stock is low; 0: it never is */
    int64_t report_ms;     /* when a change of level is reported, if one is to be */
    int64_t turns_ms;      /* when entries that wait for it may have their turns: see turns.c */
    uint8_t level;         /* enum stock_level: as it was reported last */
    uint8_t turn;          /* enum stock_turn: towards what is to be reported */
    uint8_t has_turns;     /* 0: turns_ms says nothing */
    uint8_t never_offered; /* 1: it was created in format 7 or later, and no sale has offered it */
    uint32_t
        returns; /* how often units came free while entries waited; it wraps; only in format 5 */
};
_Static_assert(sizeof(struct sku_more) == 40, "no padding");

/* What is on a SKU's shelf, in the slot of its record: see shelf/shelf.h. Since format 9. */
struct sku_shelf {
    int64_t floor;            /* carts cannot take `available` below it */
    int64_t withheld;         /* see recovery/withheld.h */
    int64_t departed;         /* likewise */
    int64_t shipped;          /* of sold */
    int64_t shipped_retired;  /* of sold_retired */
    int64_t shipped_imported; /* of shipped_retired: see shipped_import */
    uint64_t moved_index;     /* in the log */
    int64_t moved_ms;
    uint64_t counted_event; /* the sequence of the last count of the units on hand; 0: none */
};
_Static_assert(sizeof(struct sku_shelf) == 72, "no padding");

/* In the slot of a SKU's record: see shelf/to_restock.h. Since format 10. */
struct sku_to_restock {
    int64_t units;
};

/* The last times that units were added to a SKU, the oldest first: see leftover.c. Since format 7. */
#define ADDITIONS_MAX 8

struct sku_additions {
    struct addition {
        uint64_t place; /* in the log; 0: none from here on */
        int64_t time_ms;
        int64_t older_units; /* the free units that were there before it */
    } items[ADDITIONS_MAX];
    uint64_t withdrawn_place; /* in the log, where a sale with orders last stopped offering it */
};
_Static_assert(sizeof(struct sku_additions) == 200, "no padding");

struct stock_part {
    uint32_t sku, quantity;
};

/* What a SKU is made of, in the slot of its record: see parts.c. Since format 5. */
struct sku_makeup {
    struct stock_part parts[SKU_PARTS_MAX];
};
_Static_assert(sizeof(struct sku_makeup) == 64, "no padding");

/* The sale's offers are TABLE_OFFER records slot × SALE_OFFERS_MAX + position. */
struct sale {
    int64_t opens_ms, closes_ms;
    int64_t eligibility_opens_ms, eligibility_closes_ms;
    uint64_t payment_timeout_ms;
    uint64_t denial_ms;
    uint64_t version;
    uint64_t eligibility_limit;
    uint32_t orders_per_user_max, units_per_user_max;
    uint32_t eligibility_ratio_permille, strikes_max;
    uint8_t late_payment, eligibility_required, paused, closed;
    uint8_t offers_count, id_size, title_size;
    uint8_t allocation; /* enum allocation; since format 2 */
    char currency[4];
    uint32_t members; /* newest; chained by member.sale_next */
    uint32_t orders_in_memory;
    uint32_t claims_version; /* of the sale when it began to ask for these claims; 0: for none */
    uint64_t eligibilities_granted, orders_placed, orders_paid, orders_expired, orders_cancelled;
    uint64_t last_event; /* of its eligibility events */
    int64_t due_ms;      /* when to retire its members; SALE_PARKED, SALE_RETIRED */
    uint32_t offer_skus[SALE_OFFERS_MAX];
    char id[ID_SIZE_MAX];
    char title[TITLE_SIZE_MAX];
};
_Static_assert(sizeof(struct sale) == 600, "no padding");
#define SALE_PARKED  (INT64_MAX - 1) /* due, but orders, events or a draw need its members */
#define SALE_RETIRED INT64_MAX

/* More of a sale, in the slot of its record. */
struct sale_more {
    int64_t changed_ms;     /* when somebody changed it last; 0: not since format 2 is in force */
    int64_t open_to_all_ms; /* 0: who must be eligible must be so to the end */
    uint32_t
        cleared; /* member that the clearing of a rehearsal goes on with; 0: none is under way */
    uint8_t draft, figures_hidden, rehearsal;
    uint8_t unused;
    uint32_t orders_cleared; /* of a rehearsal, which are in memory and do not count as placed */
    uint8_t granted_by;      /* enum granted_by; since format 3 */
    uint8_t by_size;
    char by[SCOPE_SIZE_MAX]; /* who did: the scope of the command */
};
_Static_assert(sizeof(struct sale_more) == 96, "no padding");

#define DRAW_HASHING_SIZE 104

/* How a sale gives out its units, in the slot of its record: see draw.c. */
struct sale_line {
    uint64_t payment_timeout_ms; /* of orders from the line; 0: that of the sale */
    int64_t draws_ms;            /* of a draw: when entries close; else 0 */
    uint64_t waiting;            /* entries, also such as wait for what is not on offer now */
    uint64_t entries;            /* of the list: so many are sealed, */
    uint64_t ranked;             /* and so many have a rank */
    uint8_t hashing[DRAW_HASHING_SIZE]; /* state of SHA-256 while the list is being sealed */
    uint8_t seal[32];
    uint8_t stage; /* enum draw_stage */
    uint8_t source_size, value_size;
    uint8_t is_stored; /* 1: its entries may leave memory; since format 7 */
    uint8_t unused[4];
    char source[DRAW_TEXT_SIZE_MAX], value[DRAW_TEXT_SIZE_MAX];
};
_Static_assert(sizeof(struct sale_line) == 440, "no padding");

/* What a sale asks for in its users' tokens, in the slot of its record. */
struct sale_claims {
    struct {
        uint64_t max_age_ms; /* 0: any */
        uint8_t name_size;   /* 0: no claim, nor behind it */
        uint8_t unused[7];
        char name[CLAIM_SIZE_MAX];
    } items[SALE_CLAIMS_MAX];
};
_Static_assert(sizeof(struct sale_claims) == 448, "no padding");

/* The options of a sale since format 5, in the slot of its record: one member for each row of SALE_LATER_OPTIONS. */
#define SALE_SETTING(kind, member, ...) uint64_t member;
struct sale_settings {
    SALE_LATER_OPTIONS(SALE_SETTING)
    uint64_t reserved[16 - SALE_LATER_COUNT];
};
#undef SALE_SETTING
_Static_assert(sizeof(struct sale_settings) == 128, "no padding");

/* What has happened in a sale, in the slot of its record. Since format 7. */
struct sale_course {
    int64_t paused_ms;       /* when the present pause began; 0: there is none */
    int64_t paused_total_ms; /* how long earlier pauses have lasted since its opening */
    uint64_t stopped_place;  /* in the log, of the last command that stopped it: see leftover.c */
    int64_t stopped_ms;      /* or the closing time that did, if it was reopened since */
    uint64_t moved_index;    /* the highest member_past.moved_index of the members that have left */
};
_Static_assert(sizeof(struct sale_course) == 40, "no padding");

struct offer {
    int64_t unit_price;
    uint32_t units_per_order_max;
    uint32_t oversell_allowance;
};
_Static_assert(sizeof(struct offer) == 16, "no padding");

/* Of an event about a change of a sale: see sale_history.c. */
struct sale_change {
    int64_t before[SALE_TERMS_MAX], after[SALE_TERMS_MAX]; /* enum sale_term */
    uint64_t version;                                      /* of the sale, right after it */
    uint32_t sale;                                         /* 0: free */
    uint32_t sku;            /* 0: it is about the sale's own fields */
    uint8_t existed, exists; /* the sale, or the offer */
    uint8_t by_size, title_before_size, title_after_size;
    uint8_t unused[3];
    char by[BY_SIZE_MAX];
    char title_before[TITLE_SIZE_MAX], title_after[TITLE_SIZE_MAX];
};
_Static_assert(sizeof(struct sale_change) == 840, "no padding");
#define SALE_CHANGES 16385 /* that PostgreSQL does not have yet, and record 0 */

/* Of a change that is about claims, in the slot of its record. */
struct claims_change {
    struct sale_claims before, after;
};
_Static_assert(sizeof(struct claims_change) == 896, "no padding");

#define USER_ID_INLINE 40

/* One cache line: most ids are inline, longer ones in the text pool. */
struct user {
    uint32_t members; /* newest; chained by member.user_next */
    uint32_t strikes;
    int64_t denied_until_ms; /* 0: for good */
    uint32_t reason;         /* text */
    uint16_t shard;
    uint8_t denied;
    uint8_t id_size; /* 0: free */
    union {
        char id[USER_ID_INLINE];
        uint32_t id_text; /* when id_size > USER_ID_INLINE */
    };
};
_Static_assert(sizeof(struct user) == 64, "one cache line, no padding");

enum {
    MEMBER_GRANTED = 1,
    MEMBER_EVER_GRANTED = 2,
    MEMBER_HAS_END = 4,  /* the right must be used in time: member_more */
    MEMBER_DETACHED = 8, /* it is not in its sale's chain: see sale_retire.c; since format 7 */
};

struct member {
    uint32_t sale; /* 0: free */
    uint32_t user;
    int64_t granted_ms;
    uint32_t orders,
        units; /* live or paid; in a catalogue, nothing limits the units, and they wrap */
    uint32_t newest_order; /* of those in memory */
    uint32_t user_next, sale_next;
    uint32_t flags;
};
_Static_assert(sizeof(struct member) == 40, "no padding");

/* More of a member, in the slot of its record. */
struct member_more {
    int64_t use_by_ms; /* until then the right can be used */
    int64_t ends_ms;   /* when it ends if it is unused; 0: it was used */
};
_Static_assert(sizeof(struct member_more) == 16, "no padding");

/* A member's paid orders that are not in memory, in the slot of its record: see user_past.c. Since format 7. */
struct member_past {
    uint64_t moved_index; /* when one of its paid orders last left memory or came back */
    uint64_t units;
    uint32_t orders;
    uint32_t is_complete; /* 1: PostgreSQL has told the totals */
};
_Static_assert(sizeof(struct member_past) == 24, "no padding");

/* What a member waits for, or did last, in the slot of its record: see entry.c. */
struct line_entry {
    uint64_t id; /* 0: none */
    uint64_t rank;
    uint64_t order; /* id of the one that it became; 0: none */
    int64_t entered_ms;
    uint32_t sku, quantity;
    uint8_t state; /* enum entry_state */
    uint8_t trees; /* ENTRY_HAS_RANK, ENTRY_IN_DRAW */
    uint8_t unused[6];
};
_Static_assert(sizeof(struct line_entry) == 48, "no padding");
enum {
    ENTRY_HAS_RANK = 1, /* it is in the tree of turns */
    ENTRY_IN_DRAW = 2,  /* it is in the tree of draws */
};

/* Of the first entry of a waiting line, for which units are kept, in the slot of its record: see turn_older.c. Only in format 5. */
struct entry_hold {
    int64_t since_ms;
    uint32_t returns; /* sku_more.returns when it lapsed */
    uint32_t state;
};
enum {
    HOLD_NONE = 0,
    HOLD_RUNNING = 1,
    HOLD_LAPSED = 2, /* its time is up, and smaller entries have had their turns */
};
_Static_assert(sizeof(struct entry_hold) == 16, "no padding");

/* Of a SKU that entries wait for, as it was when it was last nobody's turn: see turn.c. Since format 6. */
struct sku_kept {
    int64_t available; /* whatever is available beyond this has come back since */
    int64_t units;     /* that were kept for an entry; 0: none */
    int64_t until_ms;  /* negative: its sale is paused, and so much time is left; since format 7 */
};
_Static_assert(sizeof(struct sku_kept) == 24, "no padding");

struct order {
    uint64_t id;        /* 0: free */
    struct hash128 key; /* hash of (scope, key) */
    union {
        uint64_t fingerprint; /* with a key: of the command that placed it */
        int64_t recalled_ms;  /* without: its place in the queue of order_evict.c, or 0 */
    };
    int64_t created_ms, pay_by_ms, changed_ms;
    uint64_t changed_index;
    int64_t due_ms; /* pending: pay_by_ms; finished: when to leave memory */
    uint64_t last_event;
    int64_t amount;
    uint32_t member;
    uint32_t sku, quantity; /* of the only line */
    uint32_t lines;         /* 0, or the first TABLE_LINES record of several lines */
    uint32_t newer, older;  /* orders of the same member */
    uint8_t status, version, lines_count;
    uint8_t marks; /* ORDER_WAS_FREE and so on; since format 2 */
    char currency[4];
};
_Static_assert(sizeof(struct order) == 120, "no padding");
enum {
    ORDER_WAS_FREE = 1,    /* paid when it was placed */
    ORDER_HAS_DETAILS = 2, /* struct order_details has something, or had */
    ORDER_REHEARSED = 4,   /* its sale was a rehearsal */
    ORDER_FROM_LINE = 8,   /* an entry of the line became it */
    ORDER_HAS_TEXTS = 16,  /* struct order_texts has something, or had */
    /* Since format 5: */
    ORDER_HAS_EXTRAS = 32,      /* struct order_total has something, or had */
    ORDER_PAYMENT_PENDING = 64, /* a payment is under way, or was when the reservation ended */
    ORDER_UNITS_CONSUMED =
        128, /* it is refunded, and the units that it had left are gone from the stock */
};

/* Of an order with extras, in the slot of its record: see order_extras.c. Since format 5. */
struct order_total {
    int64_t extras_amount;        /* their sum, which is a part of order.amount */
    int64_t placed_extras_amount; /* when it was placed: a repeated request gets its first answer */
    uint64_t paid_with; /* id of the order that has the payment, if an exchange created this one */
    uint32_t extras;    /* the first record; 0: none */
    uint32_t version;   /* of the order when the shop last changed their amounts; since format 6 */
};
_Static_assert(sizeof(struct order_total) == 32, "no padding");

struct extra_record {
    int64_t amount;
    uint32_t next;
    uint32_t holders; /* of the first record: orders and events that have these extras */
    uint8_t label_size;
    char label[EXTRA_LABEL_SIZE_MAX];
};
_Static_assert(sizeof(struct extra_record) == 64, "no padding");
/* For each order and event, and for the new extras of one order. No host has memory for the 2^31 that limit it. */
#define EXTRA_RECORDS_MAX(r)                                                                       \
    ((r)->orders_max + (r)->events_max < (1u << 31) / EXTRAS_MAX                                   \
         ? ((r)->orders_max + (r)->events_max + 1) * EXTRAS_MAX                                    \
         : 1u << 31)

/* Of an order for which payments were under way, in the slot of its record: see payment_progress.c. Since format 5. */
#define HOLD_PAYMENTS 4

struct order_hold {
    union {
        int64_t pay_by_ms; /* with ORDER_PAYMENT_PENDING: its deadline if these payments fail */
        int64_t goodwill_amount; /* with order_details.has_goodwill, which no unpaid order has */
    };
    uint32_t payments[HOLD_PAYMENTS]; /* hashes of their ids, the oldest first; 0: none */
};
_Static_assert(sizeof(struct order_hold) == 24, "no padding");

/* What is remembered of orders that are not in memory, by a part of their id: see order_recall.c. */
#define RECALL_NOTES 1024

struct recall_note {
    uint64_t left_index; /* when an order that had been recalled left memory again */
    uint64_t absent;     /* id of an order that PostgreSQL does not have */
};
_Static_assert(sizeof(struct recall_note) == 16, "no padding");
/* More of an order, in the slot of its record, which stays what was ordered. */
struct order_more {
    int64_t refunded_amount; /* while it stays paid, or refund_due */
    uint32_t refunded;       /* likewise: units of the only line */
    uint32_t version_high;   /* of its version; the low byte is order.version */
};
_Static_assert(sizeof(struct order_more) == 16, "no padding");

/* What partial refunds and an exchange wrote off of an order in a rehearsal, see order_restock.c. Since format 6. */
#define WRITE_OFFS_MAX 1024
struct write_off {
    uint64_t order; /* the record is free unless this order is in memory and refers to it */
    uint32_t units[OFFERED_LINES_MAX];
};
_Static_assert(sizeof(struct write_off) == 8 + 4 * OFFERED_LINES_MAX, "no padding");

/* What few orders have, see order_details.c. */
struct order_details {
    int64_t placed_pay_by_ms;       /* the deadline that it began with; 0: it was never extended */
    uint64_t replaces, replaced_by; /* ids of the orders before and after it; 0: none */
    uint32_t newer, older;          /* orders in memory with the same reference */
    /* Since format 6: */
    uint8_t exchanges_closed; /* 1: its buyer cannot exchange it */
    uint8_t ended_unstocked;  /* 1: it is of a rehearsal, and its last refund wrote units off */
    uint16_t write_off;       /* the slot of its struct write_off, or 0 */
    /* Since format 8: */
    uint8_t has_goodwill;  /* 1: see order_hold.goodwill_amount */
    uint8_t has_strike_id; /* 1: order_payment.strike is unique in the cluster */
    /* Since format 10. 1: the platform has reported a refund that the shop had not recorded. */
    uint8_t has_platform_refund;
    uint8_t reference_size;
    char reference[REFERENCE_SIZE_MAX];
};
_Static_assert(sizeof(struct order_details) == 40 + REFERENCE_SIZE_MAX, "no padding");

/* More texts of an order, see order_texts.c. Since format 3. */
struct order_texts {
    uint8_t packed[256];
};

#define LINES_PER_RECORD 4

struct lines {
    struct {
        int64_t unit_price;
        uint32_t sku; /* 0: none from here on */
        uint32_t quantity;
    } line[LINES_PER_RECORD];
    uint32_t next;
    uint32_t unused;
};
_Static_assert(sizeof(struct lines) == 72, "no padding");

struct lines_more {
    uint32_t refunded[LINES_PER_RECORD]; /* units, as in struct order_more */
};
_Static_assert(sizeof(struct lines_more) == 16, "no padding");

/* Of an order, in the slot of its record: see shelf/order_shipped.h. Since format 9. */
struct order_shelf {
    uint64_t written_off_event; /* the sequence of the refund whose units can come back */
    uint32_t shipped;           /* units of the only line */
    uint32_t unused;
};
_Static_assert(sizeof(struct order_shelf) == 16, "no padding");

struct lines_shelf {
    uint32_t shipped[LINES_PER_RECORD];
};

/* What a command under a key was answered: see idempotency.c. */
#define ANSWER_VALUES_MAX      3
#define ANSWER_MORE_VALUES_MAX 7

struct answer {
    struct hash128 key;
    uint64_t fingerprint;
    int64_t due_ms;
    uint64_t origin_index;
    uint64_t values[ANSWER_VALUES_MAX];
    uint32_t detail;
    uint32_t sale; /* that the command names: remembered until it is over */
    uint32_t sku;  /* whose stock is the witness */
    char currency[4];
    uint16_t fields; /* which 64-bit fields of the reply the values are */
    uint8_t live;    /* 0: free */
    uint8_t result, flags, order_status, sale_phase, line;
};
_Static_assert(sizeof(struct answer) == 88, "no padding");

/* Of an answer with more values, those behind the first ones, in the slot of its record. */
struct answer_more {
    uint64_t values[ANSWER_MORE_VALUES_MAX];
};
_Static_assert(sizeof(struct answer_more) == 56, "no padding");

struct lease {
    uint64_t token; /* 0: free */
    int64_t expires_ms;
    uint8_t name_size, owner_size;
    uint8_t unused[6];
    char name[ID_SIZE_MAX];
    char owner[ID_SIZE_MAX];
};
_Static_assert(sizeof(struct lease) == 152, "no padding");

/* ---- since format 2 ---- */

/* Of an order: the payment that it was paid with, or that came too late. */
struct order_payment {
    struct hash128 key; /* as idempotency.c hashes it; 0: none */
    uint32_t strike;    /* that its expiry gave the user, by number; 0: none */
    /* 1: a payment was rejected for its amount, so its expiry is no strike; since format 5 */
    uint8_t spared;
    /* 1: its payment came without a payment ID, so `key` is that of a substitute; since format 10 */
    uint8_t is_unnamed;
    /* 1: it is from the waiting line, but its entry did not wait; since format 7 */
    uint16_t instant_turn;
};
_Static_assert(sizeof(struct order_payment) == 24, "no padding");

struct payment_note {
    uint32_t link;
    uint8_t size;
    uint8_t unused[3];
    char text[KEY_SIZE_MAX];
};
_Static_assert(sizeof(struct payment_note) == 136, "no padding");

/* A payment that is to be returned, or was: a platform may report it again weeks later. */
struct returnable {
    struct hash128 key; /* of its id */
    uint64_t order;     /* as it was reported, or, if SPENT, what it paid; 0: none */
    uint64_t reported;  /* sequence of the event that told of it */
    uint64_t returned;  /* sequence of the event that told of its return; 0: still here */
    int64_t amount, received_ms, paid_ms;
    int64_t refunded; /* of the amount: a part that the platform says went back already */
    char currency[4];
    uint32_t link;
    uint16_t shard; /* of that event */
    uint8_t result; /* why; RESULT_OK: it came too late; RETURNABLE_SPENT, RETURNABLE_REVIEW */
    uint8_t id_size;
    uint32_t unreadable; /* a payment_note, as of that event */
    char id[KEY_SIZE_MAX];
};
_Static_assert(sizeof(struct returnable) == 216, "no padding");
#define RETURNABLE_SPENT UINT8_MAX /* a corrected report had it pay an order after all */
/* Plus an enum payment_review, which implies the refusal. Also in event.result. Since format 6. */
#define RETURNABLE_REVIEW 240

/* What went back of a payment that is not known: see payment_refund.c. */
struct refund_note {
    struct hash128 key; /* of its id */
    int64_t amount;
    char currency[4];
    uint32_t unused;
};
_Static_assert(sizeof(struct refund_note) == 32, "no padding");
#define REFUND_NOTES(r) ((r)->orders_max < REFUND_NOTES_MAX ? (r)->orders_max : REFUND_NOTES_MAX)

/* What the platform said last of a payment that went back: see payment_regain.c. Since format 3. */
struct refund_total {
    struct hash128 key;       /* of its id */
    int64_t amount, as_of_ms; /* so much in all, and when that was so */
    int64_t beside;           /* went back besides: returned, but not by the platform */
};
_Static_assert(sizeof(struct refund_total) == 40, "no padding");
#define REFUND_TOTALS(r) ((r)->orders_max < REFUND_TOTALS_MAX ? (r)->orders_max : REFUND_TOTALS_MAX)

/* Of a total that is disputed, in the slot of its record: see payment_regain.c. Since format 6. */
struct refund_claim {
    int64_t amount; /* the shop's own refunds of the order, which were not all executed; 0: none */
    int64_t disputed; /* the part of the order's refunded amount that disputes have taken */
};

#define RETURNS_LIMIT(r) ((r)->orders_max < RETURNS_MAX ? (r)->orders_max : RETURNS_MAX)
/* With those that were returned: as many stay known, at least. */
#define RETURNABLES_MAX(r) (2 * RETURNS_LIMIT(r))
/* Two of each event, and one of each payment to return. */
#define PAYMENT_NOTES_MAX(r) (2 * (r)->events_max + RETURNS_LIMIT(r))

/* Of the audit log: see audit_log.c. Since format 4. */
#define AUDIT_ENTRIES 16384
#define AUDIT_TEXTS   6

struct audit_entry {
    uint64_t id; /* log index and place in its batch */
    uint64_t number;
    int64_t time_ms, amount;
    uint64_t order;
    uint8_t action, outcome;
    uint8_t sizes[AUDIT_TEXTS];
    char currency[4]; /* of the amount; empty: it is units */
    char texts[460];  /* in the order of struct audit_texts */
};
_Static_assert(sizeof(struct audit_entry) == 512, "no padding");

/* A credential that is refused from now on. Since format 4. */
#define REVOKED_MAX 1024

struct revoked {
    int64_t time_ms;
    uint8_t size, unused[7];
    char name[CREDENTIAL_NAME_SIZE];
};
_Static_assert(sizeof(struct revoked) == 96, "no padding");

/* Of a sale, in the slot of its record: see rehearsal.c. Since format 4. */
struct sale_rehearsal {
    uint64_t clearings; /* commands that cleared it, or a part of it */
};

/* Orders of a sale that gave way to a new one, in the slot of its record. Since format 6. */
struct sale_successions {
    uint64_t replaced;  /* unpaid: each added one to orders_placed and orders_cancelled */
    uint64_t exchanged; /* paid: each added one to orders_placed and orders_paid */
};
_Static_assert(sizeof(struct sale_successions) == 16, "no padding");

/* Of an answer that was given in a rehearsal, in the slot of its record. Since format 4. */
struct answer_rehearsal {
    uint64_t clearings; /* of the sale, then */
    uint32_t sale;      /* 0: it was not */
    uint32_t unused;
};
_Static_assert(sizeof(struct answer_rehearsal) == 16, "no padding");

/* Of what a sale's page shows: see sale_page.c. Since format 4. */
#define PAGE_PARTS 6

struct page_part {
    uint8_t bytes[1024];
};

/* The strikes of a user have numbers, so that one can be taken back: see denial.c. */
struct user_strikes {
    uint32_t last;         /* number of the last one ever given */
    uint32_t counted_from; /* those above it are counted in user.strikes, */
    uint32_t denied_from;  /* those above this one, up to counted_from, are behind the denial: */
    uint32_t behind;       /* so many of them; 0: it is not one of strikes */
    uint32_t needed;       /* so many bring a denial there */
    uint32_t unused;
};
_Static_assert(sizeof(struct user_strikes) == 24, "no padding");

/* Texts of users (id and reason) and of events, by size class. A text begins with its length;
 * `link` is there only while the record is free. */
#define TEXT_CLASSES 4
#define TEXTS_MAX(r) (2 * (r)->users_max + (r)->events_max + 1)
#define TEXT_RECORD(record_size)                                                                   \
    struct text_##record_size {                                                                    \
        uint8_t begin[4];                                                                          \
        uint32_t link;                                                                             \
        uint8_t rest[(record_size)-8];                                                             \
    }
TEXT_RECORD(16);
TEXT_RECORD(32);
TEXT_RECORD(64);
TEXT_RECORD(136); /* holds the longest key */

#endif
