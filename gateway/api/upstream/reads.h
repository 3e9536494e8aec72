/* reads: what all reading handlers share: requests to a node, pages of lists. */
#ifndef GATEWAY_READS_H
#define GATEWAY_READS_H

#include "gateway/api/exchange.h"

#define PAGE_LIMIT_MAX     500
#define PAGE_LIMIT_DEFAULT 100

/* Fills the List from ?limit and ?cursor. Returns false after answering with a problem. */
bool reads_page(struct exchange *x, Holdfast__List *list);

/* Asks a node for a page of the route's list: all, or those of the sale or SKU that the path names. how: enum
 * upstream_how. */
void reads_list(struct exchange *x, unsigned how, exchange_response_cb done);

/* Begins {"items": [ … and ends it with next_cursor and a Link to the next page. */
struct json_writer reads_page_begin(struct exchange *x);
void reads_page_end(struct exchange *x, struct json_writer *w, const Holdfast__Response *response);
/* The two halves of it, for a body that many get. */
void reads_page_close(struct json_writer *w, const Holdfast__Response *response);
void reads_page_send(struct exchange *x, const Holdfast__Response *response);
/* The Link alone. */
void reads_put_next(struct exchange *x, const char *cursor);

/* The usual answers of a node, in full, from their records: a page, and the only item of a list. */
void reads_answer_page(struct exchange *x, const Holdfast__Response *response);
void reads_answer_one(struct exchange *x, const Holdfast__Response *response);

/* The replicated time of the answer, for countdowns: Holdfast-Time. */
void reads_put_time(struct exchange *x, int64_t time_ms);

#endif
