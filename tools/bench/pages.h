/* pages: thousands of open sale pages, through the opening of a sale for which all of them press the button.
 *
 * Each page has a user and a token of its own, and does what the page of release 0.4.0 does: it asks for its state,
 * asks again when the answer says so, turns the button on when the time has come, orders under a key of its own, repeats an order
 * without an answer, and asks for its state after that. Some programs listen to the sale's events, too.
 * Today's page polls the public sale instead, which costs the nodes less; tests/bench/waiting.py imitates that.
 *
 *     asks … asks … │opening│ asks, orders ──(no answer: the same order again)──→ knows → asks
 *
 * page.c is one page; listeners.c are the streams; pages.c has the options, the sale and the account. */
#ifndef TOOLS_BENCH_PAGES_H
#define TOOLS_BENCH_PAGES_H

#include "tools/bench/http/listeners.h"
#include "tools/bench/run.h"
#include "tools/bench/user_tokens.h"

struct page {
    struct person *poller;
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE];
    unsigned clicks;       /* orders, each under its own key */
    uint64_t min_index;    /* what the next answer must reflect */
    bool knows, granted;   /* what became of its order */
    uint32_t knows_ms;     /* since when */
    unsigned failed_polls; /* in a row */
    bool asked_after;      /* the last question was asked when it knew */
};

struct pages_options {
    uint64_t pages, listeners, units, addresses;
    uint64_t lead_ms, rush_ms, after_ms, limit_ms;
};

struct pages {
    struct pages_options options;
    struct run run;
    struct listeners *listeners;
    struct page *list;
    uint64_t open_ns;
    /* the account */
    struct tally refused;            /* orders, by the reason */
    struct tally failed_asks, again; /* by outcome: what a page could not show; orders sent again */
    uint64_t granted, know;
    uint64_t troubled;     /* what a page would show of failures */
    uint64_t contradicted; /* states that do not fit the answer to the order */
    struct histogram latency_ask, latency_order; /* ns, from the intended send time */
    struct histogram known; /* ns from the opening until a page knew what became of its order */
};

/* ---- page.c ---- */

extern const struct crowd_action page_actions[];
/* Plans the page's first poll and its order. */
void page_init(struct pages *all, uint64_t number, const struct user_tokens *tokens,
               uint32_t now_ms);

#endif
