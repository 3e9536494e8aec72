/* books: the accounts that a shop could keep from the events alone. They must explain every cent (money.c) and every unit
 * (units.c), also of orders that have left memory, and the engine's orders must be what the events made of them (books.c).
 *
 * They are kept in runs with a database, where no event leaves an engine before it was read. */
#ifndef TESTS_SIM_BOOKS_BOOKS_H
#define TESTS_SIM_BOOKS_BOOKS_H

#include "engine/views.h"
#include "tests/sim/sim.h"
#include "tests/sim/workload/workload.h"

struct sim_books *sim_books_create(struct sim *s);
void sim_books_destroy(struct sim_books *b);
/* After every apply, once the ledger has the events. */
void sim_books_applied(struct sim_books *b, const struct engine *e);

/* ---- between the files ---- */

#define BOOK_LINES_MAX SIM_LINES_MAX

struct book_line {
    const struct sim_kit *kit; /* NULL: a plain SKU */
    int plain;
    int64_t held;     /* units that were not given back */
    int64_t consumed; /* units that a won dispute must sell again */
    int64_t shipped;  /* of the held units */
    int64_t price;
};

struct book_order {
    uint64_t id, replaces, replaced_by, paid_with;
    uint64_t user;   /* a hash */
    uint64_t format; /* in which it was placed */
    enum order_status status;
    bool payment_pending, exchanges_closed, rehearsal;
    bool recalled, restocked;
    bool restocked_all; /* its last refund ended it and restocked, in format 10 or later */
    bool may_be_lost;   /* its chain has changed while its row may have counted as lost */
    uint64_t seen;      /* the last look at memory that found it, or that preceded an event of it */
    int64_t amount, goods, discounts, refunded;
    int64_t credit; /* of an order that an exchange created */
    uint32_t lines_count;
    struct book_line lines[BOOK_LINES_MAX];
};

struct book_stock {
    int64_t reserved, sold, received, shipped;
    bool has_entry;  /* in the ledger of stock, which format 1 does not keep: received is known */
    bool has_import; /* of shipments of orders that have left memory */
};

struct book_sale {
    char id[SIM_NAME_SIZE];
    int64_t prices[SIM_PLAIN_SKUS + SIM_KITS]; /* -1: it is not on offer */
};

struct sim_books {
    struct sim *sim;
    uint64_t events, index, looks;
    uint64_t format;
    bool is_raising;           /* the batch whose events are being read has raised the format */
    struct book_order *orders; /* by id */
    size_t count, capacity;
    struct book_stock stock[SIM_PLAIN_SKUS];
    struct book_sale sales[SIM_SALES_MAX];
    size_t sales_count;
    /* Of the exchange whose events are being read: */
    int64_t given_back; /* the value of the old units */
    int64_t price_cut;  /* how much cheaper they are today */
    struct book_line given[BOOK_LINES_MAX];
    int64_t difference;          /* the money that the next event must refund */
    int64_t difference_refunded; /* at most so much of it may have been refunded before */
};

/* It is a violation if there is none. */
struct book_order *books_order(struct sim_books *b, uint64_t id);
static inline void books_count(struct sim_books *b, enum sim_reached what, bool happened)
{
    b->sim->stats.reached[what] += happened;
}
static inline bool books_is_refund(enum event_kind kind)
{
    return kind == EVENT_ORDER_REFUNDED || kind == EVENT_ORDER_PARTIALLY_REFUNDED;
}
static inline bool books_is_catalogue(struct str sale)
{
    return str_equal(sale, STR_LITERAL(SIM_CATALOGUE));
}
/* A violation unless `holds`. It is named after the calling function. */
#define BOOKS_REQUIRE(b, holds, order, what)                                                       \
    ((holds)                                                                                       \
         ? (void)0                                                                                 \
         : sim_violation((b)->sim, "after event %llu, order %016llx: %s",                          \
                         (unsigned long long)(b)->events, (unsigned long long)(order), (what)))

/* o still has the status and links from before the event. */
void books_take_money(struct sim_books *b, struct book_order *o, const struct event_view *v);
void books_take_units(struct sim_books *b, struct book_order *o, const struct event_view *v);
void books_take_stock(struct sim_books *b, const struct event_view *v);
/* After a batch, for each order that it changed. */
void books_check_chain(struct sim_books *b, const struct engine *e, const struct book_order *o);
void books_check_stock(struct sim_books *b, const struct engine *e);
void books_check_offers(struct sim_books *b, const struct engine *e);

/* prices.c */
void books_take_offer(struct sim_books *b, const struct event_view *v);
/* After a raise, because format 1 reports no changes of sales. */
void books_read_offers(struct sim_books *b, const struct engine *e);
/* -1: it is not on offer. In the catalogue, it is the order line's own price. */
int64_t books_price_today(struct sim_books *b, struct str sale, const struct book_line *line);

#endif
