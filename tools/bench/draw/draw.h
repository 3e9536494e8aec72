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

#include "tools/bench/run.h"

enum entrant_stage {
    /* A request is planned or in flight. */
    ENTRANT_ENTERING,
    ENTRANT_PAYING,
    /* No request is planned. */
    ENTRANT_ENTERED, /* waits for the draw, or for a unit that somebody does not pay */
    ENTRANT_PAID,
    ENTRANT_LAPSED,
    ENTRANT_LOST, /* refused, or no answer for too long: the run has failed */
};

struct entrant {
    char user[ID_SIZE_MAX + 1];
    uint64_t entry; /* its id, as the cluster told */
    size_t place;   /* by the published data; 0: none */
    uint64_t order;
    int64_t amount;
};

struct draw_options {
    uint64_t buyers, units, payers, twice;
    uint64_t enter_ms, payment_timeout_ms, limit_ms;
    const char *published;
};

struct draw {
    struct draw_options options;
    struct run run;
    struct entrant *entrants; /* by their number in the crowd */
    /* the account, as we were told */
    struct tally refused;
    uint64_t entered, again, lost, paid, moved_up;
    uint64_t lost_paying;           /* of `lost`: their units were not paid */
    uint64_t too_late;              /* paid when the order had expired: money to return */
    uint64_t other_entries;         /* somebody who entered again got another entry */
    uint64_t out_of_turn;           /* orders of people whose turn it was not */
    struct histogram latency_enter; /* ns, from the intended send time */
    /* what was published */
    char folder[PATH_MAX]; /* has draw.json and entries.txt; "" until they are there */
    bool folder_is_ours;
    size_t listed, strangers; /* entries of the list; those that nobody of ours was told */
};

/* ---- draw_crowd.c ---- */

extern const struct crowd_action entrant_actions[];
/* Whose this order is; NULL: nobody's of this sale. */
struct entrant *entrant_find(struct draw *d, const char *user);
/* The entrant has this order. When it is first seen, the entrant plans to pay or lets it lapse. */
void entrant_take_turn(struct draw *d, struct entrant *b, const struct catalog_order *o,
                       uint32_t now_ms);

/* ---- draw_stage.c ---- */

/* Creates SKU, stock and sale. */
int draw_prepare(struct draw *d);
/* Everybody enters, the list is sealed, a value is made and entered. 0, or -1 after saying why. */
int draw_enter(struct draw *d);
/* Winners pay or do not, until every unit is paid. 0, or -1 after saying why. */
int draw_sell(struct draw *d);

/* ---- draw_check.c ---- */

/* Fetches what everybody can get, and has holdfastctl work the places out. */
int draw_verify(struct draw *d);
void draw_forget_published(struct draw *d);
/* Prints the table and every check. Returns how many are wrong, -1 when the cluster cannot be asked. */
int draw_report(struct draw *d);

#endif
