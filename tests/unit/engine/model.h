/* The engine's behaviour again, written down as plainly as possible: lists, linear searches, sums
 * computed when they are asked for, nothing ever deleted. Written from the specification (design,
 * docs/reference/problems.md), not from the engine; the property test compares the two after every batch.
 *
 * The one thing it takes over is which slot a record gets (lowest first, last given back first
 * taken), because slots decide ties between things due in the same millisecond. */
#ifndef TESTS_UNIT_ENGINE_MODEL_H
#define TESTS_UNIT_ENGINE_MODEL_H

#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "proto/credential.h"
#include "tests/unit/engine/model_paths.h"

#define MODEL_SKUS_MAX    (ORDER_LINES_MAX + 8)
#define MODEL_SALES_MAX   32
#define MODEL_USERS_MAX   64
#define MODEL_MEMBERS_MAX 1024
#define MODEL_ORDERS_MAX  2048
#define MODEL_ANSWERS_MAX 4096
#define MODEL_LEASES_MAX  1024
#define MODEL_EVENTS_MAX  8192
#define MODEL_RETURNS_MAX 4096
#define MODEL_SHARDS_MAX  8
#define MODEL_BODY_MAX    COMMAND_SIZE_MAX
#define MODEL_BODIES_SIZE (1 << 20)

struct model_slots {
    uint32_t free[MODEL_ANSWERS_MAX];
    uint32_t free_count, used_max, live;
};

#define MODEL_ADDITIONS 8 /* as the engine's */

struct model_addition {
    uint64_t number;
    int64_t time, before; /* so many units were free */
};

/* When a shelf moved. */
struct model_move {
    uint64_t index;
    int64_t time;
};

struct model_sku {
    struct str id;
    char title[TITLE_SIZE_MAX + 1];
    uint64_t version;
    int64_t received;
    uint32_t allowance;
    int64_t available, reserved; /* when it was looked at last: model_watch_stock */
    int64_t missing, low_units;
    int64_t withheld, departed, floor, to_restock;
    int64_t imported; /* shipped units of orders that have left memory, known only as a sum */
    struct model_move last_move;
    uint64_t counted; /* the event of the last count of the units on hand */
    int level;        /* that was reported last: 0 plenty, 1 low, 2 sold out */
    int turn;         /* to be reported: 1 worse, -1 better, 0 nothing */
    int64_t report;   /* when */
    bool has_turns;   /* those who wait for it may have theirs then: */
    int64_t turns;
    int64_t on_sale, kept, kept_until; /* when it was last nobody's turn, since format 6 */
    int64_t kept_left;                 /* instead of kept_until, while the sale is paused */
    struct model_addition additions[MODEL_ADDITIONS];
    int additions_count;
    bool never_offered; /* known only if it was created in format 7 */
    uint64_t additions_at_withdrawal;
    bool has_parts; /* else it is its own only part */
    uint32_t parts_count;
    int parts[SKU_PARTS_MAX];
    uint32_t takes[MODEL_SKUS_MAX]; /* units of each part in one unit of this SKU */
};

struct model_sale {
    struct command_sale now; /* ids point to the generator's constants */
    uint64_t version;
    bool paused, closed;
    int64_t paused_at, paused_total; /* since format 7 */
    uint64_t additions_at_closing;   /* or when it got a second opening */
    int64_t ran_out_at;              /* its closing time, if it was reopened after that */
    uint64_t moved;                  /* the highest of its members that are gone */
    int64_t due;
    bool parked, retired;
    int64_t changed;
    struct str changed_by;
    uint64_t cleared_events; /* a rehearsal was cleared then: its figures count what came later */
    enum draw_stage stage;
    uint8_t seal[32];
    bool stored;      /* PostgreSQL has the list */
    uint64_t entries; /* of the sealed list */
    struct str value; /* a constant of the generator's */
    int clearing;     /* 1 + the member that the next step begins with; 0: none is under way */
    uint64_t claims_version; /* of the sale, when it began to ask for its claims; 0: for none */
};

struct model_user {
    struct str id;
    uint32_t slot; /* 0: forgotten */
    uint32_t strikes;
    uint64_t last_strike; /* its number, while the user is in memory */
    bool denied;
    int64_t until;
    uint32_t strikes_needed; /* for the denial by strikes that there is */
    char reason[REASON_SIZE_MAX + 1];
};

/* What a member waits for, or did last. */
struct model_entry {
    enum entry_state state;
    uint64_t id, rank, order;
    int sku;
    uint32_t quantity;
    int64_t entered;
    bool ranked, in_draw;
    enum { KEEP_NOT_BEGUN, KEEP_RUNS, KEEP_LAPSED } keep; /* of the free units, for this entry */
    int64_t kept_since;
};

struct model_member {
    int sale, user;
    bool gone, granted, ever;
    uint32_t slot;
    int64_t granted_ms;
    int64_t use_by, ends; /* of the right; 0: no end */
    uint64_t last_event;
    uint64_t retire_rank; /* the highest retires first; 0: it waits for its own orders to leave */
    struct model_entry entry;
    /* Its paid orders that are not in memory, since format 7. */
    uint64_t past_orders, past_units, moved;
    bool past_recalled;
};

#define MODEL_NOTES 1024 /* as the engine's: which orders share one shows */

/* What is remembered of orders that are not in memory. */
struct model_note {
    uint64_t left, absent;
};

#define MODEL_ATTEMPTS                                                                             \
    4 /* as the engine's: payments under way, or failed, that an order remembers */

struct model_order {
    uint64_t id;
    int sale, user;
    bool rehearsed, from_line, instant, exchanges_closed;
    bool has_turn;                /* while it is being placed: nobody is served before */
    bool yields;                  /* likewise: it leaves what any entry waits for */
    bool by_staff;                /* likewise: it is a staff member's exchange */
    bool gone, keyless, was_free; /* keyless: it was recalled, or replaced another */
    int64_t evictable_since;      /* 0: it stays for its retention */
    enum order_status status;
    uint32_t slot, version;
    uint32_t lines_count;
    struct {
        int sku;
        uint32_t quantity, refunded;
        uint32_t consumed;         /* left the stock with the refund that ended the order */
        uint32_t written_off;      /* in a rehearsal, by other refunds and by an exchange */
        uint32_t shipped;          /* of those that it holds */
        uint32_t consumed_shipped; /* of the consumed ones */
        int64_t price;
    } lines[ORDER_LINES_MAX];
    uint64_t written_off_event; /* the first event since its units were written off */
    bool has_platform_refund;   /* since format 10: one that the shop had not recorded */
    bool ended_unstocked;       /* in a rehearsal of format 6, its last refund wrote units off */
    int64_t amount, refunded, created, pay_by, changed, due;
    ORDER_TEXT_MEMBERS; /* constants of the generator's */
    struct command_price price;
    uint64_t replaces, replaced_by;
    char currency[4];
    uint64_t last_event;
    struct str payment;     /* its id, since format 2; ptr NULL: none */
    struct str row_payment; /* as PostgreSQL has it, also under format 1 */
    struct extras extras;   /* labels are constants of the generator's */
    bool had_extras;
    uint64_t extras_version;
    uint64_t goodwill_amount, strike_id;
    uint64_t paid_with;
    bool restorable;         /* its consumed units count as sold again if the money comes back */
    bool is_payment_unnamed; /* its payment came without a payment ID */
    bool spared;             /* a payment was rejected for its amount */
    bool held;               /* a payment is under way, or was when the reservation ended */
    int64_t own_pay_by;      /* while it is held: its deadline if the payments fail */
    int attempts_count;
    struct {
        struct str payment;
        bool failed;
    } attempts[MODEL_ATTEMPTS];
};

struct model_answer {
    struct str scope, key;
    const uint8_t *body; /* in model.bodies */
    uint32_t body_size;
    struct str first_sku; /* as the command was written */
    bool gone;
    int order;     /* an accepted order keeps its key itself; -1: not one */
    int rehearsal; /* the sale whose clearing frees the key; -1: none does */
    bool cleared;
    uint32_t slot;
    struct reply reply;
    struct str line_sku; /* of the line that the reply names */
    int sale, sku;
    int64_t due;
};

struct model_lease {
    struct str name, owner;
    uint64_t token;
    int64_t expires;
    uint32_t slot;
    bool gone;
};

/* Money to return. */
struct model_return {
    struct str id;
    uint64_t order, reported;
    int64_t amount, received, paid;
    char currency[4];
    enum result why; /* OK: it came too late */
    enum payment_review review;
    struct str unreadable;
    uint32_t shard;
    bool gone;    /* from the list */
    bool spent;   /* it paid an order after all */
    bool is_debt; /* it is a failed refund */
    char debt_id[KEY_SIZE_MAX];
    int64_t refunded; /* a part of it, says the platform */
    int place;        /* of the state machine's table: it goes through them in order */
    uint64_t
        returned; /* event of its return, as long as the payment is known; 0: not, or forgotten */
};

/* What went back of a payment that is not known. */
struct model_refund_note {
    struct str payment;
    int64_t amount;
    char currency[4];
};

/* What the platform said last of a payment, with a time. */
struct model_refund_total {
    struct str payment;
    int64_t amount, as_of, beside, claim, disputed;
};

enum strike_state { STRIKE_COUNTS, STRIKE_BEHIND_DENIAL, STRIKE_GONE };

struct model_strike {
    int order, user;
    enum strike_state state;
};

struct model_event {
    enum event_kind kind;
    bool rehearsal, lapsed;
    int64_t use_by;
    struct { /* of EVENT_SALE_CHANGED: price of an offer, or without a SKU the end of the sale */
        struct str sku, by;
        bool existed, exists;
        int64_t before, after;
    } change;
    struct { /* of events about stock */
        int sku;
        enum stock_change_kind kind;
        int64_t change, received, available, reserved, sold, missing;
        uint64_t order;
        struct str by; /* a constant of the generator's, or of its scopes */
    } stock;
    int order, sale, user;
    uint32_t shard, version;
    enum order_status status;
    int64_t amount, time;
    uint64_t index;
    char currency[4];
    int64_t pay_by; /* of the order, then */
    struct str texts[ORDER_TEXT_COUNT];
    uint64_t replaces, replaced_by;
    char payment[KEY_SIZE_MAX + 1];
    bool by_key; /* with the generator's API key */
    bool by_platform;
    char reason[REASON_SIZE_MAX + 1];
    bool restocked;
    enum shipment_cause shipment;
    struct refund_view refund;
    int64_t paid;
    char note[KEY_SIZE_MAX + 1];
    struct str unreadable; /* a constant of the generator's */
    uint64_t payment_order, reported;
    enum payment_review review;
    int64_t total; /* of the order, then; likewise: */
    int extras;    /* 1 + the index in model.extras; 0: none */
    bool had_extras, payment_pending, exchanges_closed;
    uint32_t format; /* of an event about an order */
    uint64_t extras_version;
    uint64_t goodwill_amount, strike_id;
};

/* An entry of the audit log. */
struct model_audit {
    uint64_t id, order;
    int64_t time, amount;
    char currency[4];
    uint8_t action, outcome;
    char credential[CREDENTIAL_NAME_SIZE], about[KEY_SIZE_MAX + BY_SIZE_MAX];
    struct str person, from, user, reason;
    char details[REASON_SIZE_MAX + 1]; /* the reason, if no field of the command is */
};

struct model {
    struct command_limits limits;
    uint32_t shards;
    uint8_t hash_seed[16];
    int64_t time, leader_time;
    uint64_t index;
    struct model_move all_moved;
    struct model_sku skus[MODEL_SKUS_MAX];
    int skus_count;
    struct model_sale sales[MODEL_SALES_MAX];
    int sales_count;
    struct model_user users[MODEL_USERS_MAX];
    int users_count;
    struct model_member members[MODEL_MEMBERS_MAX];
    uint64_t retire_ranks; /* how many were given */
    int members_count;
    struct model_order orders[MODEL_ORDERS_MAX];
    int orders_count;
    struct model_answer answers[MODEL_ANSWERS_MAX];
    int answers_count;
    uint8_t bodies[MODEL_BODIES_SIZE];
    size_t bodies_size;
    struct model_lease leases[MODEL_LEASES_MAX];
    int leases_count;
    struct model_return returns[MODEL_RETURNS_MAX];
    int returns_count;
    int free_places[MODEL_RETURNS_MAX], free_places_count, places_count;
    struct model_refund_note refund_notes[MODEL_RETURNS_MAX];
    int refund_notes_count, refund_notes_first; /* from there on they are known */
    struct model_refund_total refund_totals[MODEL_RETURNS_MAX];
    int refund_totals_count, refund_totals_first;
    struct model_strike strikes[MODEL_ORDERS_MAX];
    int strikes_count;
    uint64_t last_strike_id;
    struct model_event events[MODEL_EVENTS_MAX];       /* sequence 1 is events[0] */
    uint64_t events_next, events_first, events_oldest; /* from there on they are in memory */
    uint64_t acked[MODEL_SHARDS_MAX];
    uint64_t token;
    uint32_t format;
    uint64_t raised;      /* index of the change that ended format 1 */
    int retention_passes; /* that are still to come, one in each batch */
    struct model_note notes[MODEL_NOTES];
    struct model_audit audit[MODEL_EVENTS_MAX];
    int audit_count;
    struct str revoked[MODEL_LEASES_MAX];
    int revoked_count;
    struct sale_page pages[MODEL_SALES_MAX + 1]; /* of all sales, then of each */
    bool no_database;
    bool is_on_hold, began_on_hold; /* now; when this batch began */
    bool awaits_withheld;
    uint64_t first_import_event;   /* 0: no shipment has been imported */
    bool records_shipments;        /* since format 10 */
    uint64_t first_shipment_event; /* from which on it does */
    uint64_t forgotten;            /* orders that left since */
    uint64_t pruned_before, outdated_before;
    uint64_t additions;               /* of stock, since format 7 */
    uint64_t lost_after, lost_before; /* the indexes around all restores */
    struct model_slots order_slots, user_slots, member_slots, answer_slots, lease_slots;
    int about_sale, about_sku; /* of the command being applied */
    int64_t waived;            /* by it, if it is an exchange */
    uint32_t position;
    struct extras extras[MODEL_EVENTS_MAX]; /* of events */
    int extras_count;
    uint64_t reached[PATH_COUNT];
};

/* An initialized state machine; lend it zeroed memory. */
void model_init(struct model *m, const struct command *init);
/* Before the commands of a batch. */
void model_begin_batch(struct model *m, uint64_t index, int64_t time_ms);
/* One command of the batch. encoded: its bytes, for what counts as the same body. */
void model_apply(struct model *m, uint32_t position, const struct command *c, const void *encoded,
                 size_t size, struct reply *reply);
/* After them. */
void model_end_batch(struct model *m, uint32_t commands);
/* What is never deleted fills the lists: false when a few more batches may not fit. */
bool model_has_room(const struct model *m);
int64_t model_next_due(const struct model *m);

/* Sums over everything there is. */
int64_t model_reserved(const struct model *m, int sku);
int64_t model_sold(const struct model *m, int sku);
int64_t model_available(const struct model *m, int sku); /* below zero by what is missing, too */
int64_t model_shown_available(const struct model *m, int sku);
/* As it is shown, also of a SKU with parts. */
struct model_figures {
    int64_t available, reserved, sold, received, missing;
};
struct model_figures model_figures(const struct model *m, int sku);
struct model_shelf {
    int64_t shipped, to_restock, on_hand;
    struct model_move last_move;
};
struct model_shelf model_shelf(const struct model *m, int sku);
/* Of an offer: the units that could be ordered, and how many of them are kept for a waiting entry instead. */
int64_t model_offer_free(const struct model *m, int sku, uint32_t allowance);
int64_t model_offer_kept(const struct model *m, int sale, int sku, uint32_t allowance);
uint64_t model_orders_placed(const struct model *m, int sale);
uint32_t model_member_orders(const struct model *m, int sale, int user);
uint32_t model_member_units(const struct model *m, int sale, int user);
uint64_t model_granted(const struct model *m, int sale);
uint64_t model_events_of(const struct model *m, int sale, enum event_kind kind);
/* Without those that expired before, which count as expired. */
uint64_t model_cancelled(const struct model *m, int sale);
enum sale_phase model_phase(const struct model *m, int sale);
uint32_t model_pending(const struct model *m);
/* As it is shown. */
enum entry_state model_entry_state(const struct model *m, int member);
/* Entries of a sale that wait, whatever it offers now. */
int model_waiting(const struct model *m, int sale);
/* Of two members that wait for the same: a has a turn first. */
bool model_is_ahead(const struct model *m, int a, int b);
bool model_user_denied(const struct model *m, int user);

/* As the sale keeps it: what holds anyway is not named. */
enum granted_by model_named(const struct command_sale *d);

#endif
