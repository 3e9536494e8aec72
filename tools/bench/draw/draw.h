/* draw: a sale by draw that checks itself.
 *
 * Everybody enters in their own time, some more than once. The cluster seals the list of entries; only then the
 * value that decides is made. `holdfastctl sale verify-draw` works out the ranks from what is published, before
 * anybody has looked who got a unit. Some winners do not pay, and their units must go to the next in rank.
 *
 *     ENTERING → ENTERED ─────→ (no unit left for this rank)
 *                   └─ turn ──→ PAYING → PAID
 *                          └──→ LAPSED  (pays never, or too late: the order expires)
 *
 * draw_crowd.c has the people; draw_stage.c what happens around them; draw_check.c what was published, and the
 * account; draw.c the options. */
#ifndef TOOLS_BENCH_DRAW_H
#define TOOLS_BENCH_DRAW_H

#include <limits.h>
#include <stdio.h>

#include "base/histogram.h"
#include "base/prng.h"
#include "tools/bench/catalog.h"
#include "tools/bench/cluster.h"
#include "tools/bench/report.h"

enum entrant_state {
    ENTRANT_ENTERING,
    ENTRANT_ENTERED, /* waits for the draw, or for a unit that somebody does not pay */
    ENTRANT_PAYING,
    ENTRANT_PAID,
    ENTRANT_LAPSED,
    ENTRANT_LOST, /* refused, or no answer for too long: the run has failed */
};

struct draw;

struct entrant {
    struct http_exchange x;
    struct draw *draw;
    enum entrant_state state;
    bool in_flight;
    unsigned times;    /* how often this one still enters */
    unsigned attempts; /* of the current request */
    uint64_t wake_ns;  /* when the next thing happens; 0: never by itself */
    uint64_t due_ns;   /* when the current request was meant to be sent */
    struct text request;
    char user[ID_SIZE_MAX + 1];
    uint64_t entry; /* its id, as the cluster told */
    size_t place;   /* by the published data; 0: none */
    uint64_t order;
};

struct draw_options {
    uint64_t buyers, units, payers, twice;
    uint64_t enter_ms, payment_timeout_ms, limit_ms, connections, seed;
    bool kill_leader;
    const char *name, *ctl, *restart_command, *published;
};

struct draw {
    struct draw_options options;
    struct report report;
    struct target target;
    struct cluster cluster;
    struct catalog catalog;
    struct http_client *client;
    struct entrant *entrants;
    struct prng prng;
    uv_timer_t tick;
    bool ticking;
    uint64_t busy; /* entrants who wait for a moment or an answer */
    /* the account, as we were told */
    struct tally refused;
    uint64_t entered, again, retries, lost, paid, moved_up;
    uint64_t lost_paying;           /* of `lost`: their units were not paid */
    uint64_t too_late;              /* paid when the order had expired: money to return */
    uint64_t other_entries;         /* somebody who entered again got another entry */
    uint64_t out_of_turn;           /* orders of people whose turn it was not */
    struct histogram latency_enter; /* ns, from the intended send time */
    /* what was published */
    char folder[PATH_MAX]; /* has draw.json and entries.txt; "" until they are there */
    bool folder_is_ours;
    size_t listed, strangers; /* entries of the list; those that nobody of ours was told */
    uint64_t leader, new_leader;
    bool killed;
};

/* ---- draw_crowd.c ---- */

void entrant_init(struct entrant *b, struct draw *d, unsigned number);
/* Whose this order is; NULL: nobody's of this sale. */
struct entrant *entrant_find(struct draw *d, const char *user);
/* This one has got an order, and pays it soon. */
void entrant_pay(struct entrant *b, uint64_t now, int64_t amount);
/* Does what is due at now. */
void entrant_wake(struct entrant *b, uint64_t now);

/* ---- draw_stage.c ---- */

/* Creates SKU, stock and sale. */
int draw_prepare(struct draw *d);
/* Everybody enters, the list is sealed, a value is made and entered. 0, or -1 after saying why. */
int draw_enter(struct draw *d);
/* Winners pay or do not, until every unit is paid. 0, or -1 after saying why. */
int draw_sell(struct draw *d);
/* Nobody does anything any more. */
void draw_stop(struct draw *d);

/* ---- draw_check.c ---- */

/* Fetches what everybody can get, and has holdfastctl work the places out. */
int draw_verify(struct draw *d);
void draw_forget_published(struct draw *d);
/* Prints the table and every check. Returns how many are wrong, -1 when the cluster cannot be asked. */
int draw_report(struct draw *d);

#endif
