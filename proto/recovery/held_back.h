/* held_back: the units of orders that a restore has lost, as the stock ledger records them.
 * docs/internals/design/backups.md
 *
 * Each SKU has a figure for these units (withheld.h). The entries give the leader its changes of that figure, give imports their
 * time, and are the only record in data from before format 9. There are four kinds:
 *
 *     a count that changes nothing   "7 held back for lost orders at 2026-12-20T13:31:02.114Z"
 *     an adjustment that adds units  "lost order 0000A1C000R07"
 *     a count that changes nothing   "lost order 0000A1C000R07: 2 shipped"
 *     a count that changes nothing   "3 shipped or written off, not held back for lost orders at 2026-12-20T13:31:02.114Z"
 *
 * The first is separate from the write-off, which also includes other losses and may not be needed at all. It names the
 * time, because entries that are made during the hold have the time of the backup. The third ends with "released" if it
 * repeats a release that another restore has lost, whose units then return with the SKU's other losses. The fourth is the
 * first for units that had departed before the restore. It has the same ending, by which PostgreSQL's index selects it. */
#ifndef PROTO_HELD_BACK_H
#define PROTO_HELD_BACK_H

#include "proto/command/command.h"
#include "proto/node.pb-c.h"
#include "proto/record/order_id.h"

/* Every restored cluster begins at a higher log index and at least at this term. */
#define HELD_BACK_INDEX_MIN (1ull << 32)
#define HELD_BACK_TERM_MIN  65536u

#define HELD_BACK_PAGE_ITEMS 500
#define HELD_BACK_AT         " held back for lost orders at "
#define HELD_BACK_RELEASE    "lost order "                /* and the order's id */
#define HELD_BACK_OVERSOLD   " oversold before a restore" /* after the units */

/* Sums over the ledger of one SKU. Begin with zeros, and set after_ms if it is needed. */
struct held_back {
    int64_t after_ms;
    int64_t units;       /* held back and not released */
    int64_t departed;    /* no longer held back, because they have left the shelf */
    int64_t units_after; /* recorded by a restore later than after_ms */
};

/* The end of the withholding of an order's units. */
struct held_back_end {
    char order[ORDER_ID_TEXT_SIZE];
    int64_t units; /* negative: a release is taken back */
    bool is_shipped;
};

/* Writes the reason of an entry of the third kind. */
void held_back_write_end(char out[static REASON_SIZE_MAX + 1], const struct held_back_end *end);

/* Returns whether an entry is of the second or third kind, and then fills *end. */
bool held_back_read_end(enum stock_change_kind kind, int64_t change, struct str reason,
                        struct held_back_end *end);

/* Writes the reason of an entry of the first kind, or with have_departed, of the fourth. */
void held_back_write_reason(char out[static REASON_SIZE_MAX + 1], int64_t units, bool have_departed,
                            int64_t now_ms);

/* Returns whether this is the reason of a count that changes nothing and has command.states_oversold, and then sets *units. */
bool held_back_read_oversold(struct str reason, uint32_t *units);

/* Adds one entry of the ledger. */
void held_back_add_entry(struct held_back *h, enum stock_change_kind kind, int64_t change,
                         struct str reason);

/* By how much the ledger entry of this command changes the units, if the command succeeds at this log index. */
struct held_back held_back_change_of(const struct command *c, uint64_t index);

/* False for a cluster that was never restored. */
bool held_back_is_possible(const Holdfast__NodeStatusResult *leader);

/* Adds a response to ListStockChanges that has STATUS_OK. Returns whether the next page is needed. */
bool held_back_add_page(struct held_back *h, const Holdfast__Response *page);

/* Whether a response to ListStockChanges says that there is no such ledger, as opposed to one that cannot be read now. */
bool held_back_has_no_ledger(Holdfast__Status status);

#endif
