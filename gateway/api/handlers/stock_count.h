/* stock_count: what a single count (stock_count.c), one that an ETag dates (stock_count_etag.c) and a batch of counts
 * (stock_count_batch.c) share. */
#ifndef GATEWAY_STOCK_COUNT_H
#define GATEWAY_STOCK_COUNT_H

#include "proto/command/reply.h"
#include "proto/json/json_read.h"
#include "proto/problem/problem.h"
#include "proto/recovery/withheld.h"

#define STOCK_COUNT_DETAIL_SIZE 192
#define STOCK_RETRY_TOTALS_MAX  8 /* Further totals are not tried. */

/* The detail of ARCHIVE_AWAY for a count that needs withheld units which the cluster does not know yet. */
#define STOCK_COUNT_WITHHELD_UNKNOWN                                                               \
    "This count depends on the units that a restore has withheld, and the cluster has not read "   \
    "them from PostgreSQL yet. Try again with the same key."

struct exchange;

/* A count as its request states it. */
struct stock_count {
    struct str sku; /* NUL-terminated */
    struct str reason;
    int64_t counted;
    bool is_on_hand;         /* `counted` came as `on_hand` */
    int64_t stock_version;   /* 0: not given */
    int64_t unshipped, sold; /* -1: not given */
    int64_t withheld;
};

/* Reads all fields but the SKU. */
struct stock_count stock_count_read(struct json_fields *f, struct str sku);

/* Whether held-back units can change the outcome, so that a restored cluster must read them. */
bool stock_count_needs_withheld(const struct stock_count *count);

/* The command less the held-back units, without regard to `sold`. */
struct command stock_count_undated(const struct stock_count *count);

/* Makes the command, which `sold` dates if it is given. Returns PROBLEM_NONE, or why it must not be submitted. */
enum problem stock_count_prepare(const struct stock_count *count, struct command *c,
                                 char detail[static STOCK_COUNT_DETAIL_SIZE]);

/* ---- single counts ---- */

/* Responds with the outcome of the command. r is NULL if there is no reply. */
void stock_count_respond(struct exchange *x, const struct command *c, const struct reply *r);
/* Responds that the count has more unshipped units than the SKU has sold. */
void stock_count_refuse_unshipped(struct exchange *x, int64_t sold);

struct stock_retry {
    int64_t sold_now, received_now; /* the second reading */
    int64_t stored_total;           /* by the stored response; -1: not known */
    int64_t totals[STOCK_RETRY_TOTALS_MAX];
    unsigned totals_count, totals_tried;
    bool has_read_ledger;
};

/* Submits a count that only its ETag dates, and responds. reading has the SKU as it is now. */
void stock_count_submit_by_etag(struct exchange *x, const Holdfast__Response *reading);

#endif
