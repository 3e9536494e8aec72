/* pages: thousands of open sale pages, through the opening of a sale for which all of them press the button.
 *
 * Each page has a user and a token of its own, and does what gateway/pages/sale/element.js does: it asks for its state,
 * asks again when the answer says so, turns the button on when the time has come, orders under a key of its own, repeats an order
 * without an answer, and asks for its state after that. Some programs listen to the sale's events, too.
 *
 *     asks … asks … │opening│ asks, orders ──(no answer: the same order again)──→ knows → asks
 *
 * page.c is one page; listeners.c are the streams; pages.c has the options, the sale and the account. */
#ifndef TOOLS_BENCH_PAGES_H
#define TOOLS_BENCH_PAGES_H

#include "base/histogram.h"
#include "base/prng.h"
#include "tools/bench/catalog.h"
#include "tools/bench/http/listeners.h"
#include "tools/bench/report.h"
#include "tools/bench/user_tokens.h"

struct pages;

/* One kind of request of a page; each can have one under way. */
struct page_call {
    struct http_exchange x;
    struct text request;
    bool in_flight;
    unsigned failed; /* times in a row */
    uint64_t due_ns; /* when it was meant to be sent */
};

struct page {
    struct pages *all;
    struct page_call ask, order;
    char user[ID_SIZE_MAX + 1], token[USER_TOKEN_SIZE];
    unsigned clicks;     /* orders, each under its own key */
    uint64_t min_index;  /* what the next answer must reflect */
    bool knows, granted; /* what became of its order */
    bool asked_after;    /* the last question was asked when it knew */
};

struct pages_options {
    uint64_t pages, listeners, units, addresses;
    uint64_t lead_ms, rush_ms, after_ms, limit_ms, seed;
    const char *user_token_secret_path;
};

struct pages {
    struct pages_options options;
    struct report report;
    struct target target;
    struct catalog catalog;
    struct http_client *client;
    struct listeners *listeners;
    struct page *list;
    uint64_t *
        wakes; /* when each page asks, and orders, next; UINT64_MAX: not planned. Together, to be looked at often */
    struct prng prng;
    uv_timer_t tick;
    uint64_t open_ns;
    /* the account */
    struct tally refused;            /* orders, by the reason */
    struct tally failed_asks, again; /* by outcome: what a page could not show; orders sent again */
    uint64_t asks, granted, know;
    uint64_t troubled;     /* what a page would show of failures */
    uint64_t contradicted; /* states that do not fit the answer to the order */
    struct histogram latency_ask, latency_order; /* ns, from the intended send time */
    struct histogram known; /* ns from the opening until a page knew what became of its order */
};

/* ---- page.c ---- */

void page_init(struct page *p, struct pages *all, unsigned number,
               const struct user_tokens *tokens);
/* Sends what is due. */
void page_wake_ask(struct page *p, uint64_t now);
void page_wake_order(struct page *p, uint64_t now);
void page_close(struct page *p);

#endif
