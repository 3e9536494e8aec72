/* order_read: one read that goes on in PostgreSQL, as order_reads.c, history_reads.c, audit_reads.c, draw_reads.c,
 * missing_reads.c and payment_reads.c see it.
 * Nobody else includes this. */
#ifndef SERVER_GROUP_ORDER_READ_H
#define SERVER_GROUP_ORDER_READ_H

#include "engine/views/payment_find.h"
#include "server/group/reads/order_list.h"
#include "server/group/reads/order_reads.h"

#define LOADING "this node is loading a checkpoint from its peers"

struct order_read {
    struct order_reads *owner;
    struct order_read *prev, *next;
    struct requester *requester; /* NULL: refused, the archive's answer is still to come */
    uint64_t id;                 /* of the request */
    uint64_t order;              /* that it asks for; 0: none */
    uint64_t index;              /* that the answer reflects */
    int64_t time_ms;
    struct order_list list; /* of a list, and of a buyer's orders */
    /* What order_read_gather calls: with a page, or with why there is none. Each frees the read, or gathers another page. */
    void (*take_page)(struct order_read *r, enum order_list_source source,
                      const struct archive_answer *rows);
    void (*give_up)(struct order_read *r, const char *reason);
    bool without_sale;             /* of a buyer: who asks has the sale */
    unsigned rounds;               /* questions to PostgreSQL for it */
    uint64_t scan_ends_ms;         /* memory is looked through for it, until then; 0: not so */
    char reason[256];              /* why PostgreSQL did not answer it */
    struct missing *missing;       /* of orders whose units are missing; else NULL */
    struct history *history;       /* of one; else NULL */
    struct archive_history *audit; /* of the audit log: what is asked; else NULL */
    struct payment_orders payment; /* of a search by list.payment alone */
    struct draw_question {
        uint64_t position, entries; /* of the page's first entry; of the whole list */
        uint32_t limit;
    } draw;
};

struct order_reads {
    struct group *group;
    struct order_read *first;
    unsigned scans; /* reads with scan_ends_ms */
    struct arena arena;
    struct sku_part kits[ARCHIVE_KITS_MAX + 1]; /* for order_reads_find_kits */
};

struct order_read *order_read_create(struct order_reads *reads, struct requester *from,
                                     const Holdfast__Request *request);
void order_read_free(struct order_read *r);

void order_read_respond(struct order_read *r, Holdfast__Response *response);
/* PostgreSQL cannot answer: for people, why. */
void order_read_respond_away(struct order_read *r, const char *reason);
void order_read_refuse(struct order_read *r, Holdfast__Status status, const char *message);

/* The SKU and its kits, valid until the next call or apply. There are none if it has more than ARCHIVE_KITS_MAX kits. */
struct archive_skus order_reads_find_kits(struct order_reads *reads, struct str sku);

/* The page of r->list, from memory and, where that is not enough, from PostgreSQL. */
void order_read_gather(struct order_read *r);

/* ---- history_reads.c ---- */

/* False: the request is none of these. */
bool history_reads_take(struct order_reads *reads, struct requester *from,
                        const Holdfast__Request *request);
void history_free(struct history *h);

/* ---- audit_reads.c ---- */

void audit_reads_take(struct order_reads *reads, struct requester *from,
                      const Holdfast__Request *request);

/* ---- draw_reads.c ---- */

void draw_reads_take(struct order_reads *reads, struct requester *from,
                     const Holdfast__Request *request);

/* ---- missing_reads.c ---- */

void missing_reads_take(struct order_reads *reads, struct requester *from,
                        const Holdfast__Request *request);
void missing_free(struct missing *l);

/* ---- payment_reads.c ---- */

/* Answers a list that has a payment and no reference, and frees the read. */
void payment_reads_take(struct order_read *r);

#endif
