/* records: the fields of each record, said once (proto/record/record.h). The node protocol's messages are made from these
 * tables (server/), answers over HTTP (gateway/), what holdfastctl prints, and what is read back from PostgreSQL.
 *
 * A new field is a member of the view, a line in node.proto and a row here; that of an order is in order_fields.h. */
#ifndef PROTO_RECORDS_H
#define PROTO_RECORDS_H

#include "proto/node.pb-c.h"
#include "proto/record/record.h"

#define LOOKUP_SKUS_MAX 100 /* SKUs that one request reads by ID */

extern const struct record record_sku;         /* struct sku_view */
extern const struct record record_sku_part;    /* struct sku_part */
extern const struct record record_offer;       /* struct offer_view */
extern const struct record record_token_claim; /* struct command_claim */
extern const struct record record_sale;        /* struct sale_view */
extern const struct record record_page;        /* struct sale_page */
extern const struct record record_order_line;  /* struct line_view */
extern const struct record record_extra;       /* struct extra */
extern const struct record record_order;       /* struct order_view */
extern const struct record record_eligibility; /* struct eligibility_view */
extern const struct record record_entry;       /* struct entry_view */
extern const struct record record_lease;       /* struct lease_view */
extern const struct record record_denial;      /* struct denial_view */
extern const struct record record_payment;     /* struct return_view */
extern const struct record record_revoked;     /* struct revoked_view */
/* These have no view: the messages are made from events, orders and entries. */
extern const struct record record_stock_change, record_sale_change, record_missing_order,
    record_audit_entry;

/* The amount of an order without its extras. */
int64_t record_goods_amount(const Holdfast__Order *o);

/* A sale's orders as people count them: an order and those that took its place are one purchase. */
struct sale_purchases {
    uint64_t placed, paid, cancelled;
};
struct sale_purchases record_sale_purchases(const Holdfast__Sale *s);

/* What a node's answer lists: its items, and their record. NULL: it lists nothing that has one. */
const struct record *records_in(const Holdfast__Response *r, void *const **items, size_t *count);

#endif
