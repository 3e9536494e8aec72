/* hot_sales: sales that a crowd is looking at, from this gateway's own copy.
 *
 * In the last minute before a sale everybody refreshes. A sale that is asked for often is read from a node
 * ten times a second, whatever the number of buyers, written and compressed once each time, and everybody
 * gets the same bytes. What few ask for is read from a node each time, as ever: so whoever tries the API
 * sees each change at once.
 *
 * It serves what the public may see, and only who asks for nothing special: no consistency, no log index,
 * no If-Match. */
#ifndef GATEWAY_HOT_SALES_H
#define GATEWAY_HOT_SALES_H

#include "gateway/api/exchange.h"
#include "proto/record/words.h"

struct command;
struct reply;
struct hot_sales;
struct rendering; /* the bytes of an answer, shared by all who get them */

struct hot_sales *hot_sales_create(struct gateway *g);
/* Since the start: answers from copies, and reads at nodes to renew these. */
void hot_sales_count(const struct hot_sales *h, uint64_t *answers, uint64_t *renewals);
/* Nothing is on its way any more. */
void hot_sales_destroy(struct hot_sales *h);

/* Whether the request is answered from a copy, now or when that is renewed: then `renewed` is called, which answers
 * with hot_sales_answer_now. False: ask a node. */
bool hot_sales_answer(struct exchange *x, void (*renewed)(struct exchange *x));
bool hot_sales_answer_now(struct exchange *x);

/* For an answer that has more than the sale: whether there is a copy of the one that the request names.
 * HOT_SALE_ABSENT: the public sees no such sale, and the request has been answered. */
enum hot_sale { HOT_SALE_UNKNOWN, HOT_SALE_ABSENT, HOT_SALE_COPIED };
enum hot_sale hot_sales_check(struct exchange *x);
/* That copy, as a message and as the public gets it. False: there is none any more. Good until the next call of
 * this module. */
struct sale_in_copy {
    const Holdfast__Sale *sale;
    struct str json;
    enum sale_phase phase; /* in that */
    uint64_t index;        /* of the log, when it was read */
};
bool hot_sales_find(struct exchange *x, struct sale_in_copy *out);

/* For answers that caches keep for a minute anyway, and so need not have what was shown a moment ago.
 * await: counts as a request for the sale. True: its copy is on its way, and `renewed` is called then, or at the deadline.
 * peek: whether there is a copy; *sale is NULL if the public sees no such sale. Good until the next call. */
bool hot_sales_await(struct exchange *x, void (*renewed)(struct exchange *x));
bool hot_sales_peek(struct exchange *x, const Holdfast__Sale **sale);

/* A copy so young that the gateway may refuse orders by it (early_refusal.h). */
struct sale_now {
    const Holdfast__Sale *sale;
    int64_t time_ms;               /* the cluster's time, when the sale was so */
    int64_t now_ms, now_latest_ms; /* the cluster's time now, and no later than */
    uint64_t index;
};
/* Counts as a request for the sale, so that it becomes hot. False: there is no such copy, the caller has changed something
 * since, or a response of this gateway has contradicted it. */
bool hot_sales_now(struct exchange *x, struct str sale, struct sale_now *out);

/* A node has shown this sale, so it takes its place from an ID that a visitor may have invented. */
void hot_sales_note_exists(struct hot_sales *h, struct str id);

/* These record what a response shows: a sale that a node had at this log index, or the outcome of a write. A copy that is
 * older and disagrees no longer refuses orders. One that agrees still does, although the log moves on all the time. */
void hot_sales_note_read(struct hot_sales *h, const Holdfast__Sale *s, uint64_t index);
void hot_sales_note_write(struct hot_sales *h, const struct command *c, const struct reply *r);

/* For any other body that many get: a copy of it, which the caller releases after lending it to their exchanges. */
struct rendering *rendering_create(struct str body);
void rendering_lend(struct rendering *r, struct exchange *x);
/* An exchange that got these bytes has ended. NULL is allowed. */
void rendering_release(struct rendering *r);

#endif
