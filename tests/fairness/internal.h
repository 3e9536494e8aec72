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

struct name {
    char text[ID_SIZE_MAX + 1];
};

/* A copy of an order, which outlasts the command that changes it. */
struct holding {
    uint64_t id; /* 0: there is no such order */
    uint64_t replaced_by, paid_with;
    enum order_status status;
    struct name sale;
    char currency[CURRENCY_SIZE + 1];
    int64_t amount, goods, charges, discounts;
    uint32_t count;
    struct held_line {
        struct name sku;
        int64_t units; /* that it holds now; never 0 */
        int64_t unit_price;
    } lines[ORDER_LINES_MAX];
};

/* The units that left each pool, less those that came back. */
struct taken {
    bool is_unpaid; /* the units are among the reserved ones now */
    uint32_t count;
    struct {
        struct str pool;
        int64_t units;
    } items[2 * ORDER_LINES_MAX * SKU_PARTS_MAX];
};

/* Some units of one offer, which an entry or an order asks for. */
struct request {
    struct str sale, user, sku;
    uint32_t quantity;
    bool selling; /* the sale is open, is no draft, and has made its draw */
    bool drawn;   /* the sale ranks its entries by a draw, and has made it */
    int64_t hold_ms;
    uint32_t count;
    struct need {
        struct str pool;
        int64_t units;
        int64_t free;      /* below zero if the pool is oversold, or units are missing */
        int64_t allowance; /* so far this offer may oversell the pool */
        int64_t unpaid;
    } needs[SKU_PARTS_MAX];
};

struct entry {
    uint64_t id;
    struct name sale, user;
    /* As of the last entries_read: */
    enum entry_state state; /* ENTRY_NONE: it is gone */
    uint64_t order;
    uint64_t rank;          /* the lowest of a sale comes first */
    struct request request; /* if it is waiting or ordered */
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
    struct pool_clock *clocks; /* progress.c */
    size_t clocks_count;
    struct order_cost *costs; /* value.c */
    size_t costs_count;
};

/* ---- fairness.c ---- */

/* Counts a decision, and reports a violation unless `holds`. */
void require(struct fairness *f, enum fairness_rule rule, bool holds, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool is_enforced(const struct fairness *f);
/* Returns the array with room for one more item. */
void *array_grow(void *items, size_t count, size_t item_size);

/* ---- units.c ---- */

struct name name_copy(struct str text);
static inline struct str name_str(const struct name *name)
{
    return str_from(name->text);
}
const struct offer_view *offer_find(const struct sale_view *sale, struct str sku);
/* A SKU without parts is its own only part. */
struct sku_parts parts_read(const struct engine *e, struct str sku);
int64_t pool_free(const struct engine *e, struct str pool);

void holding_read(const struct engine *e, uint64_t order, struct holding *out);
const struct held_line *holding_find(const struct holding *h, struct str sku);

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

/* ---- entries.c ---- */

/* Notes the entry that the command has made, if any. */
void entries_add(struct fairness *f, const struct reply *reply);
void entries_read(struct fairness *f);
/* Forgets those that can never wait again. */
void entries_trim(struct fairness *f);
/* Whether it waits in a sale that gives turns now. */
bool entry_is_active(const struct entry *x);
bool entry_precedes(const struct entry *a, const struct entry *b);

/* ---- the properties ---- */

/* Call these after entries_read. */
void progress_check_refusal(struct fairness *f);
void progress_check_entries(struct fairness *f);
/* After each command and each turn. taken may be NULL. */
void progress_note_taken(struct fairness *f, const struct taken *taken);
/* Every hold may begin again. */
/* Whether a line hold may have kept units from this entry before these were taken. */
bool progress_may_delay(const struct fairness *f, const struct entry *x, const struct taken *taken);
void progress_restart(struct fairness *f);

/* after: the order in the reply of a command that has succeeded. */
void value_check_command(struct fairness *f, const struct holding *after,
                         const struct reply *reply);

/* Call these after entries_read. */
void order_check_command(struct fairness *f, const struct taken *taken);
/* taken: by this turn and the later ones of its batch. */
void order_check_turn(struct fairness *f, const struct entry *served, const struct taken *taken);

#endif
