/* What the files of the checker share. A pool is a SKU with stock of its own; every offer takes its units from one or more pools.
 * A struct str borrows from the engine, and is used only until the engine continues. */
#ifndef TESTS_FAIRNESS_INTERNAL_H
#define TESTS_FAIRNESS_INTERNAL_H

#include <inttypes.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "tests/fairness/fairness.h"

/* The arguments of "%.*s". */
#define STR_ARGS(s) (int)(s).len, (s).ptr

#define POOLS_MAX FAIRNESS_SKUS_MAX

struct name {
    char text[ID_SIZE_MAX + 1];
};

/* A copy of an order, which outlasts the command that changes it. */
struct holding {
    uint64_t id; /* 0: there is no such order */
    uint64_t version, replaced_by, paid_with;
    enum order_status status;
    struct name sale, user;
    bool rehearsal, exchanges_closed;
    bool is_forgotten; /* it left memory when nothing kept count of it */
    char currency[CURRENCY_SIZE + 1];
    int64_t pay_by_ms;
    int64_t amount, refunded, goodwill, goods, charges, discounts;
    int64_t waived; /* of the goods, in an exchange */
    uint32_t count;
    struct held_line {
        struct name sku;
        int64_t units; /* that it holds now; never 0 */
        int64_t unit_price;
    } lines[FAIRNESS_SKUS_MAX];
};

struct holdings {
    struct holding *items;
    size_t count;
};

/* What counts against the limits of one user in one sale. */
struct totals {
    int64_t orders, units;
};

/* The units that left each pool, less those that came back. */
struct taken {
    uint32_t count;
    struct taken_item {
        struct str pool;
        int64_t units;
        int64_t unpaid; /* by so many the pool's unpaid units have grown */
    } items[POOLS_MAX];
};

/* Some units of one offer, which an entry or an order asks for. */
struct request {
    struct str sale, user, sku;
    uint32_t quantity;
    bool selling;   /* the sale is open, is no draft, and has made its draw */
    bool paused;    /* only a pause keeps it from selling */
    bool drawn;     /* the sale ranks its entries by a draw, and has made it */
    bool too_large; /* for limits that were lowered since; it counts from format 7 on */
    int64_t hold_ms, opens_ms, closes_ms;
    uint32_t count;
    struct need {
        struct str pool;
        int64_t units;
        int64_t free;      /* below zero if the pool is oversold, or units are missing */
        int64_t allowance; /* so far this offer or cart may oversell the pool */
        int64_t unpaid;
    } needs[SKU_PARTS_MAX];
};

struct entry {
    uint64_t id;
    struct name sale, user;
    /* As of the last entries_read: */
    enum entry_state state; /* ENTRY_NONE: it is gone */
    int64_t entered_ms;
    uint64_t order;
    uint64_t rank;          /* the lowest of a sale comes first */
    struct request request; /* if it is waiting or ordered */
};

struct pool {
    struct name id;
    int64_t free, received;
    int64_t free_before, received_before; /* at the previous observation */
    uint32_t additions;                   /* of stock, while order/next-sale was enforced */
    struct hold {                         /* holds.c */
        uint64_t entry;                   /* 0: none is known */
        int64_t units;                    /* 0: it begins when units come back */
        int64_t length_ms, left_ms, read_ms;
        bool is_paused, was_paused;
    } hold;
};

struct fairness {
    struct fairness_options options;
    uint64_t decisions[FAIRNESS_RULES];

    /* The batch that is being applied. */
    const struct engine *engine;
    struct batch_reader batch;
    engine_reply_cb reply;
    void *reply_context;
    struct command command; /* the next to be answered */
    struct holding before;  /* the order that it names */
    bool staff_acted;       /* an earlier command of the batch has changed a sale or its stock */

    struct entry *entries; /* in order of arrival */
    size_t entries_count;
    bool had_entries;
    struct pool_clock *clocks; /* progress.c */
    size_t clocks_count;
    struct order_cost *costs; /* value.c */
    size_t costs_count;
    struct pool pools[POOLS_MAX];
    size_t pools_count;
    struct sale_record *sales; /* leftovers.c */
    size_t sales_count;
    struct holdings in_memory, departed; /* ledger.c */
};

static inline int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* ---- fairness.c ---- */

/* Counts a decision, and reports a violation unless `holds`. */
void require(struct fairness *f, enum fairness_rule rule, bool holds, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool is_enforced(const struct fairness *f, enum fairness_rule rule);
/* Returns the array with room for one more item. */
void *array_grow(void *items, size_t count, size_t item_size);

/* ---- units.c ---- */

struct name name_copy(struct str text);
static inline struct str name_str(const struct name *name)
{
    return str_from(name->text);
}
static inline bool names_equal(const struct name *a, const struct name *b)
{
    return strcmp(a->text, b->text) == 0;
}
const struct offer_view *offer_find(const struct sale_view *sale, struct str sku);
/* A SKU without parts is its own only part. */
struct sku_parts parts_read(const struct engine *e, struct str sku);
int64_t pool_free(const struct engine *e, struct str pool);
/* How far the pool's floor lets a cart take the free units below 0. A safety stock makes it negative. */
int64_t pool_cart_allowance(const struct engine *e, struct str pool);

void holding_read(const struct engine *e, uint64_t order, struct holding *out);
/* The same with the units that it was placed for, whatever its status. */
void holding_read_ordered(const struct engine *e, uint64_t order, struct holding *out);
const struct held_line *holding_find(const struct holding *h, struct str sku);
int64_t holding_units(const struct holding *h);
/* The same, but a kit counts as its parts. */
int64_t holding_parts(const struct engine *e, const struct holding *h);
/* The old order line, if the new one has no more of its units. Such an order line stays; every other one is new. */
const struct held_line *line_staying(const struct holding *before, const struct held_line *line);
/* -1: the sale does not offer it in the currency of the order. In a catalogue, it is the order line's own price. */
int64_t price_today(const struct engine *e, const struct holding *h, const struct held_line *line);

void taken_add_units(struct taken *t, struct str pool, int64_t units, bool unpaid);
/* Adds the units that the order holds; sign is 1 or -1. */
void taken_add(const struct engine *e, struct taken *t, const struct holding *h, int sign);
/* t may be NULL. */
int64_t taken_from(const struct taken *t, struct str pool);

/* Returns false if the sale does not offer the SKU. */
bool request_read(const struct engine *e, const struct sale_view *sale, struct str user,
                  struct command_line wish, struct request *out);
const struct need *request_need(const struct request *r, struct str pool);
bool requests_compete(const struct request *a, const struct request *b);
/* Whether the free units fill it, counted before these were taken. taken may be NULL. */
bool request_fits(const struct request *r, const struct taken *taken);
/* The same for the free and the unpaid units together. */
bool request_is_fillable(const struct request *r, const struct taken *taken);
/* The same for one of its pools. */
bool need_is_fillable(const struct need *n, const struct taken *taken);

/* ---- entries.c ---- */

/* Notes the entry that the command has made, if any. */
void entries_add(struct fairness *f, const struct reply *reply);
void entries_read(struct fairness *f);
/* Forgets those that can never wait again. */
void entries_trim(struct fairness *f);
/* Whether it waits in a sale that gives turns now. */
bool entry_is_active(const struct entry *x);
bool entry_precedes(const struct entry *a, const struct entry *b);
/* What remains of a cart's allowance: nothing above 0 while an entry waits for the pool. Since format 10, it also leaves what
 * fillable entries want. */
int64_t entries_limit_cart(const struct fairness *f, struct str pool, int64_t allowance);
/* Since format 10: whether the entries of sales that give no turns now leave too little for a request of a drop. An entry yields
 * only to older sales. taken counts as free, and may be NULL. */
bool entries_hold_back(const struct fairness *f, const struct request *r, bool is_entry,
                       const struct taken *taken);

/* ---- pools.c ---- */

/* Notes a SKU that was put. */
void pools_add(struct fairness *f, struct str sku);
void pools_read(struct fairness *f);
/* Adds the units that have left the stock since the previous observation. An exchange without a restock writes off those that
 * it gives up, unless they were missing. */
void pools_add_write_offs(const struct fairness *f, struct taken *taken);

/* ---- ledger.c ---- */

enum ledger_scope {
    LEDGER_IN_MEMORY,
    LEDGER_BINDING, /* also the orders that have left memory, unless their count may have been reset */
    LEDGER_ALL,
};

/* Whether the order held units, or was paid, at the last update. */
bool ledger_has(const struct fairness *f, uint64_t order);
/* The next update reads this order too. */
void ledger_add(struct fairness *f, uint64_t order);
void ledger_update(struct fairness *f);
/* The totals of the user of this order in its sale. */
struct totals ledger_count(const struct fairness *f, const struct holding *like,
                           enum ledger_scope scope);

/* ---- leftovers.c ---- */

void leftovers_note_put(struct fairness *f, struct str sale);
/* Whether sale a was created before sale b. */
bool leftovers_sale_is_older(const struct fairness *f, struct str a, struct str b);
/* An observation calls these four in this order, after pools_read. */
void leftovers_begin(struct fairness *f);
void leftovers_note_taken(struct fairness *f, struct str sale, const struct taken *taken);
void leftovers_note_write_offs(struct fairness *f, struct str sale);
void leftovers_end(struct fairness *f, bool staff_changed_stock);
/* After a buyer's exchange or a late payment. */
void leftovers_check_taken(struct fairness *f, const struct holding *after,
                           const struct taken *taken);
/* Whether no other sale can keep these free units from the order. */
bool leftovers_promise(const struct fairness *f, const struct holding *wanted, struct str pool,
                       int64_t units);

/* ---- the properties; call them after an observation ---- */

/* Without room for orders and their events, no turn is given. */
bool has_room_for_orders(const struct engine *e);
void progress_check_refusal(struct fairness *f);
void progress_check_entries(struct fairness *f);
/* After each command and each turn. taken may be NULL. */
void progress_note_taken(struct fairness *f, const struct taken *taken);
/* Whether a line hold may have kept units from this entry before these were taken. */
bool progress_may_delay(const struct fairness *f, const struct entry *x, const struct taken *taken);
/* Every hold may begin again. */
void progress_restart(struct fairness *f);

/* after: the order in the reply of a command that has succeeded. */
void value_check_command(struct fairness *f, const struct holding *after,
                         const struct reply *reply);

void money_check_exchange(struct fairness *f, const struct holding *after, int64_t refunded);
/* money, holder: after a refund of the units of `returned`. */
void money_check_return(struct fairness *f, const struct holding *money,
                        const struct holding *holder, const struct holding *returned,
                        int64_t refunded);
void money_check_gifts(struct fairness *f, const struct holding *after);

void order_check_command(struct fairness *f, const struct holding *after,
                         const struct taken *taken);
/* The part of it that also applies to a late payment. It does nothing unless the order is a cart. */
void order_check_cart(struct fairness *f, const struct holding *after, const struct taken *taken);
/* taken: by this turn and the later ones of its batch. */
void order_check_turn(struct fairness *f, const struct entry *served, const struct taken *taken);

void holds_check(struct fairness *f);
/* After a batch: notes the entries for which the next units must be kept. */
void holds_prepare(struct fairness *f);
void holds_forget(struct fairness *f);

/* before: the order that `after` has taken the place of; NULL: none. */
void limits_check_order(struct fairness *f, const struct holding *before,
                        const struct holding *after);
/* Whether the user would stay within the limits, counting every order that the user ever paid. */
bool limits_allow(const struct fairness *f, const struct holding *before,
                  const struct holding *wanted);

/* The order that the command names has become refund_due. */
void refusals_check_late_payment(struct fairness *f);
void refusals_check_exchange(struct fairness *f, const struct reply *reply);

#endif
