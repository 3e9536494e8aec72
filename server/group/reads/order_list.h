/* order_list: one page of orders, newest first, made of what memory has and what PostgreSQL has.
 *
 * The order of a list is that of the ids, which grow with the log. PostgreSQL has every order but the newest,
 * and some in an older state; memory has the current state of all that can still change. So a page is made in
 * two steps:
 *
 *     order_list_gather   the ids that memory must add to PostgreSQL's: all of the user, or with the
 *                         reference, else those whose events are not in PostgreSQL yet. Often they are enough for the page.
 *     order_list_answer   both merged by id; an order that is in memory is shown as it is there.
 *
 * While PostgreSQL reads, orders go on: one that it did not have yet may be written, and leave memory. Then neither
 * has it, and order_list_is_current says so: gather and ask again.
 *
 * When PostgreSQL is away, order_list_scan looks through all orders in memory. The page has what memory has, and
 * unless that is all, its cursor leads to the rest. A node without PostgreSQL answers so from the start.
 *
 * A cursor says below which id a page begins, so it stays good while orders come, change, and leave memory.
 *
 * No index finds orders by SKU or by unshipped units, but the SKUs' figures tell how many such units all orders have. The list
 * ends when it has shown that many, so it does not read the older orders. Only orders that have not changed since the figures
 * were read count towards them, so a change can make the search longer, but cannot end it early. */
#ifndef SERVER_GROUP_ORDER_LIST_H
#define SERVER_GROUP_ORDER_LIST_H

#include "engine/views.h"
#include "proto/node.pb-c.h"
#include "proto/node/arena.h"
#include "storage/postgres/reader/archive.h"

enum order_list_source {
    ORDER_LIST_MEMORY,  /* memory has all of this page */
    ORDER_LIST_ARCHIVE, /* PostgreSQL must be asked: order_list_question */
    ORDER_LIST_BEHIND,  /* PostgreSQL is too far behind for a list by status */
};

/* The most units that orders below a page's beginning can have, of those that the filter selects. */
struct units_left {
    int64_t units;  /* UNITS_UNKNOWN: there is no bound */
    uint64_t index; /* of the state that they are from; 0: they have not been read */
};

struct order_list {
    struct order_filter filter; /* its texts are in `texts` */
    char texts[3 * ID_SIZE_MAX + REFERENCE_SIZE_MAX];
    char payment[KEY_SIZE_MAX + 1]; /* whose order is asked for; empty: none */
    uint32_t limit;
    uint64_t before; /* the cursor's; 0: the page begins with the newest order */
    bool has_all;    /* ids has all that match in memory: the user's, or those with the reference */
    /* Orders in memory with this id or a larger one were on earlier pages, while PostgreSQL was away. */
    uint64_t given_from;
    uint64_t complete_from; /* memory has every order from this id on */
    uint64_t persisted;
    struct units_left left;
    size_t count;
    uint64_t *ids; /* the largest first */
    /* of a scan */
    uint64_t cursor, recalls; /* recalls: how many there had been when it began */
    bool is_whole;            /* all orders of the sale were in memory then */
};

/* Returns NULL, or what is wrong with the request. Close it in both cases. */
const char *order_list_open(struct order_list *l, const Holdfast__List *request);
void order_list_close(struct order_list *l);
/* Looks into memory, once. */
enum order_list_source order_list_gather(struct order_list *l, const struct engine *e);
struct archive_list order_list_question(const struct order_list *l, const struct engine *e);
/* Whether PostgreSQL had every order, in its last state, that has left memory until now. */
bool order_list_is_current(const struct order_list *l, const struct engine *e,
                           const struct archive_answer *rows);
/* Without PostgreSQL's answer, also before anything was gathered: looks at some of the orders in memory. False: go on
 * with order_list_scan. True: *source is what to give to order_list_answer. */
bool order_list_scan_begin(struct order_list *l, const struct engine *e,
                           enum order_list_source *source);
bool order_list_scan(struct order_list *l, const struct engine *e, enum order_list_source *source);

struct order_page {
    const struct order_view **orders;
    uint32_t count;
    uint64_t next;          /* the list goes on below this id; 0: that was all */
    uint64_t given;         /* the next page leaves out what memory has from here on */
    struct units_left left; /* for the next page */
};
/* rows: PostgreSQL's answer; NULL: none. Without it, after ORDER_LIST_ARCHIVE, the page has what memory has. False:
 * that would be nothing. */
bool order_list_page(const struct order_list *l, const struct engine *e,
                     enum order_list_source source, const struct archive_answer *rows,
                     struct order_page *page, struct arena *arena);
/* Makes the same page the response's body, with a cursor to the next. It is also false if only PostgreSQL can tell whether the
 * list's payment has paid an order. */
bool order_list_answer(const struct order_list *l, const struct engine *e,
                       enum order_list_source source, const struct archive_answer *rows,
                       Holdfast__Response *response, struct arena *arena);

#endif
