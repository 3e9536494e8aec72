/* sale: a whole flash sale as a story that checks itself.
 *
 * Buyers register for the right to buy (fewer rights than buyers), wait for the opening by the
 * server's clock, rush, are granted a unit or told why not, pay or do not; those who were told
 * "sold out" look at the page and come back with a new key when units return; the leader is killed
 * with -9 in the middle of the rush. In the end every figure must add up exactly.
 *
 *     REGISTERING → ORDERING → PAYING → PAID
 *                     │  ▲  └→ LAPSED  (never pays: the order expires)
 *                     ▼  │
 *                   WATCHING → GONE    (all is sold)
 *
 * buyer.c has the buyers' actions; sale_stage.c plays the whole, and the late payment;
 * sale_events.c is a webhook that gets its events; sale_check.c has the account; sale.c the
 * options. */
#ifndef TOOLS_BENCH_SALE_H
#define TOOLS_BENCH_SALE_H

#include "tools/bench/run.h"

enum buyer_stage {
    /* A request is planned or in flight. */
    BUYER_REGISTERING,
    BUYER_ORDERING,
    BUYER_PAYING,
    BUYER_REFRESHING, /* one extra person, who reads the sale for all who are watching */
    /* No request is planned. */
    BUYER_PAID,
    BUYER_LAPSED,   /* has an order and will never pay it */
    BUYER_WATCHING, /* was told "sold out" */
    BUYER_GONE,
    BUYER_LOST, /* no answer for too long: the run has failed */
};

struct buyer {
    char user[ID_SIZE_MAX + 1];
    bool eligible;
    unsigned clicks; /* numbers the idempotency key of the latest order */
    /* the order it was granted; at most one in the whole sale */
    bool has_order;
    uint64_t order;
    uint64_t granted_nth; /* 0-based among all grants */
    int64_t amount;
};

struct sale_options {
    uint64_t buyers, units, eligibilities, payers, early;
    uint64_t lead_ms, register_ms, rush_ms, payment_timeout_ms, limit_ms;
    bool events;
};

struct sale {
    struct sale_options options;
    struct run run;
    struct buyer *buyers; /* by their number in the crowd */
    uint64_t watching;    /* how many are in that stage */
    /* The sale opens after the first, and before the second, which is in the crowd's time. */
    uint64_t closed_until_ns;
    uint32_t open_ms;
    bool told_open, told_sold_out, told_expired;
    /* the account, as we were told */
    struct tally registered, ordered; /* by outcome, settled requests only */
    uint64_t granted, paid, paid_first, resold, lost;
    uint64_t granted_early, refused_late; /* orders granted before the opening, refused after it */
    int64_t money_taken, money_returned;
    struct histogram latency_order; /* ns, from the intended send time */
    /* the late payment */
    struct buyer *late;
    char late_status[24], refund_status[24];
    /* the webhook */
    FILE *webhook; /* a program's standard input and output */
};

/* ---- buyer.c ---- */

extern const struct crowd_action buyer_actions[];
/* Appends the buyer's latest order, with its key. */
void buyer_write_order(const struct sale *s, const struct buyer *b, struct text *to);

/* ---- sale_stage.c ---- */

/* Creates SKU, stock and sale, reads the server's clock and the leader. */
int sale_prepare(struct sale *s);
/* Plays until every unit is paid for and every buyer has an answer. 0, or -1 after saying why. */
int sale_play(struct sale *s);
/* A payment that comes after its order expired, and what becomes of the money. */
int sale_pay_late(struct sale *s);

/* ---- sale_events.c ---- */

/* Registers a webhook that gets the sale's events. 0, or -1 after saying why. */
int sale_events_open(struct sale *s);
/* Waits until all of them are there, and prints every check. Returns how many are wrong. */
int sale_events_check(struct sale *s);
void sale_events_close(struct sale *s);

/* ---- sale_check.c ---- */

/* Prints the table and every check. Returns how many are wrong, -1 when the cluster cannot be
 * asked. */
int sale_report(struct sale *s);

#endif
