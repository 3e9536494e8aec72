/* The rows that the persister copies into the simulated database. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/state/event_kind.h"
#include "tests/sim/sql/wire.h"

static void read_order(struct cursor *c, struct sim_row *row)
{
    struct sim_row_order *o = &row->order;
    bool null;
    o->id = field_number(c, NULL);
    o->shard = field_number(c, NULL);
    TEXT(c, o->status);
    o->version = field_number(c, NULL);
    o->amount = (int64_t)field_number(c, NULL);
    o->created = (int64_t)field_number(c, NULL);
    o->pay_by = (int64_t)field_number(c, NULL);
    o->changed = (int64_t)field_number(c, NULL);
    o->created_index = field_number(c, NULL);
    o->changed_index = field_number(c, NULL);
    TEXT(c, o->currency);
    TEXT(c, o->sale);
    TEXT(c, o->user);
    o->restocked = (int64_t)field_number(c, &null);
    o->restocked = null ? -1 : o->restocked;
    TEXT(c, o->reason);
    row->key = o->id;
}

/* The optional columns of an order. */
static void read_details(struct cursor *c, struct sim_row_order *o)
{
    bool null; /* 0 then */
    TEXT(c, o->reference);
    o->from_line = field_number(c, NULL);
    o->rehearsal = field_number(c, NULL);
    o->replaces = field_number(c, &null);
    o->replaced_by = field_number(c, &null);
    char note[ORDER_TEXTS_SIZE_MAX + 1]; /* the ledger has no notes */
    TEXT(c, note);
    char extras[1024];
    TEXT(c, extras);
    c->failed =
        c->failed || (extras[0] != '\0' &&
                      (extras[0] != 1 || *sim_json_read_extras(extras + 1, &o->total) != '\0'));
    o->total.paid_with = field_number(c, &null);
    o->total.payment_pending = field_number(c, &null);
    o->total.extras_version = field_number(c, &null);
    o->total.exchanges_closed = field_number(c, &null);
    o->total.goodwill_amount = field_number(c, &null);
    o->total.strike_id = field_number(c, &null);
}

static void read_line(struct cursor *c, struct sim_row *row)
{
    struct sim_row_line *l = &row->line;
    l->order = field_number(c, NULL);
    l->shard = field_number(c, NULL);
    l->line = field_number(c, NULL);
    l->quantity = field_number(c, NULL);
    l->unit_price = (int64_t)field_number(c, NULL);
    TEXT(c, l->sku);
    row->key = sim_row_line_key(l->order, l->line);
}

static void read_payment(struct cursor *c, struct sim_row *row)
{
    struct sim_row_payment *p = &row->payment;
    bool no_order;
    p->sequence = field_number(c, NULL);
    p->shard = field_number(c, NULL);
    p->order = field_number(c, &no_order); /* 0 then */
    p->amount = (int64_t)field_number(c, NULL);
    p->index = field_number(c, NULL);
    p->received = (int64_t)field_number(c, NULL);
    TEXT(c, p->currency);
    TEXT(c, p->outcome);
    TEXT(c, p->payment);
    TEXT(c, p->reason);
    row->key = p->sequence;
}

static void read_stock(struct cursor *c, struct sim_row *row)
{
    struct sim_row_stock *s = &row->stock;
    bool no_order;
    TEXT(c, s->sku);
    s->sequence = field_number(c, NULL);
    s->shard = field_number(c, NULL);
    TEXT(c, s->kind);
    s->change = (int64_t)field_number(c, NULL);
    s->received = (int64_t)field_number(c, NULL);
    s->available = (int64_t)field_number(c, NULL);
    s->reserved = (int64_t)field_number(c, NULL);
    s->sold = (int64_t)field_number(c, NULL);
    s->missing = (int64_t)field_number(c, NULL);
    s->order = field_number(c, &no_order); /* 0 then */
    s->index = field_number(c, NULL);
    s->changed = (int64_t)field_number(c, NULL);
    TEXT(c, s->by);
    TEXT(c, s->reason);
    row->key = s->sequence;
}

/* The payload is looked at here and not kept: what must be in it is. */
static void judge_payload(struct sim_session *x, uint64_t sequence, const char *payload)
{
    const struct sim_ledger_event *e = sim_ledger_get(&x->db->ledger, sequence);
    char wanted[4][96] = {""};
    if (e == NULL) {
        sim_violation(x->db->sim, "the persister writes an event %" PRIu64 " that never was",
                      sequence);
        return; /* not reached, which cppcheck cannot tell */
    }
    snprintf(wanted[0], sizeof wanted[0], "\"sequence\":%" PRIu64 ",", sequence);
    snprintf(wanted[1], sizeof wanted[1], "\"log_index\":%" PRIu64 ",", e->outbox.index);
    if (e->status[0] != '\0') {
        snprintf(wanted[2], sizeof wanted[2], "\"status\":\"%s\",\"version\":%" PRIu64 ",",
                 e->status, e->version);
        snprintf(wanted[3], sizeof wanted[3], "\"order\":\"%s\",", e->outbox.aggregateid);
    } else if (e->kind == EVENT_STOCK_CHANGED) {
        snprintf(wanted[2], sizeof wanted[2], "\"change\":%" PRId64 ",\"received\":%" PRId64 ",",
                 e->state.stock.change, e->state.stock.received);
    } else if (e->kind == EVENT_SALE_CHANGED) {
        snprintf(wanted[2], sizeof wanted[2], "{\"sale\":\"%.40s\",\"version\":%" PRIu64 ",",
                 e->outbox.aggregateid, e->version);
    } else if (event_is_about_payment(e->kind)) {
        snprintf(wanted[2], sizeof wanted[2], "\"payment\":\"%.60s\",", e->outbox.aggregateid);
    } else if (event_is_about_stock(e->kind)) {
        snprintf(wanted[2], sizeof wanted[2], "\"sku\":\"%.60s\",", e->outbox.aggregateid);
    } else {
        snprintf(wanted[2], sizeof wanted[2], "\"granted\":%s,",
                 e->kind == EVENT_ELIGIBILITY_GRANTED ? "true" : "false");
    }
    for (int i = 0; i < 4; i++) {
        if (strstr(payload, wanted[i]) == NULL) {
            sim_violation(x->db->sim, "the payload of event %" PRIu64 " lacks %s: %.200s", sequence,
                          wanted[i], payload);
        }
    }
}

static void read_outbox(struct sim_session *x, struct cursor *c, struct sim_row *row)
{
    struct sim_row_outbox *o = &row->outbox;
    char payload[4096];
    c->failed = c->failed || take(c, 4) != sizeof o->id;
    for (size_t i = 0; i < sizeof o->id; i++) {
        o->id[i] = (uint8_t)take(c, 1);
    }
    TEXT(c, o->aggregatetype);
    TEXT(c, o->aggregateid);
    TEXT(c, o->type);
    TEXT(c, payload);
    o->shard = field_number(c, NULL);
    o->index = field_number(c, NULL);
    o->sequence = field_number(c, NULL);
    o->created = (int64_t)field_number(c, NULL);
    row->key = o->sequence;
    if (!c->failed && payload[0] == 1) {
        judge_payload(x, o->sequence, payload + 1);
        c->failed = strcmp(o->type, "order.refunded") == 0 &&
                    !sim_json_keep_refund(&x->ops, o->aggregateid, payload + 1);
    } else {
        c->failed = true; /* not of jsonb's version */
    }
}

#define COPY_ORDERS_SQL(optional)                                                                  \
    "COPY holdfast.orders (id, shard, status, version, amount, created_at, pay_by, changed_at, "   \
    "created_index, changed_index, currency, sale_id, user_id, restocked, reason" optional         \
    ") FROM STDIN (FORMAT binary)"

static const struct {
    enum sim_table table;
    unsigned fields;
    const char *sql;
} copies[] = {
    {ROW_ORDER, 15, COPY_ORDERS_SQL("")},
    {ROW_ORDER, 28,
     COPY_ORDERS_SQL(", reference, from_line, rehearsal, replaces, replaced_by, note, extras, "
                     "paid_with, payment_pending, extras_version, "
                     "exchanges_closed, goodwill_amount, strike_id")},
    {ROW_LINE, 6,
     "COPY holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku) FROM STDIN "
     "(FORMAT binary)"},
    {ROW_PAYMENT, 12,
     "COPY holdfast.payments (sequence, shard, order_id, amount, log_index, received_at, currency, "
     "outcome, payment_id, reason, event_id, paid_at) FROM STDIN (FORMAT binary)"},
    {ROW_STOCK, 15,
     "COPY holdfast.stock_changes (sku, sequence, shard, kind, change, received, available, "
     "reserved, sold, missing, order_id, log_index, changed_at, changed_by, reason) "
     "FROM STDIN (FORMAT binary)"},
    {ROW_OUTBOX, 9,
     "COPY holdfast.outbox (id, aggregatetype, aggregateid, type, payload, shard, log_index, "
     "sequence, created_at) FROM STDIN (FORMAT binary)"},
};

static void read_row(struct sim_session *x, struct cursor *c, struct sim_row *row)
{
    switch (row->table) {
    case ROW_ORDER:
        read_order(c, row);
        break;
    case ROW_LINE:
        read_line(c, row);
        break;
    case ROW_PAYMENT:
        read_payment(c, row);
        break;
    case ROW_OUTBOX:
        read_outbox(x, c, row);
        break;
    case ROW_STOCK:
        read_stock(c, row);
        break;
    case ROW_ELIGIBILITY:
        CHECK_UNREACHABLE();
    }
}

enum sim_outcome sim_statement_copy(struct sim_session *x, const char *sql, size_t size)
{
    size_t i = 0;
    while (i < sizeof copies / sizeof copies[0] &&
           (strlen(copies[i].sql) != size || strncmp(copies[i].sql, sql, size) != 0)) {
        i++;
    }
    if (i == sizeof copies / sizeof copies[0]) {
        unknown(x, sql);
    }
    if (x->request.copy == x->request.copies_count) {
        sim_violation(x->db->sim, "a COPY without data");
    }
    const struct text *data = &x->request.copies[x->request.copy++];
    static const char signature[19] = "PGCOPY\n\377\r\n";
    struct cursor c = {(const uint8_t *)data->data, (const uint8_t *)data->data + data->len, false};
    if (data->len < sizeof signature || memcmp(data->data, signature, sizeof signature) != 0) {
        sim_violation(x->db->sim, "COPY data without its signature");
    }
    c.at += sizeof signature;
    bool null; /* 0 then */
    for (;;) {
        uint64_t fields = take(&c, 2);
        if (fields == UINT16_MAX) {
            break;
        }
        struct sim_op *op = sim_ops_add(&x->ops);
        op->kind = OP_INSERT;
        op->row.table = copies[i].table;
        c.failed = c.failed || fields != copies[i].fields;
        read_row(x, &c, &op->row);
        if (copies[i].table == ROW_ORDER && fields > 15) {
            read_details(&c, &op->row.order);
        } else if (fields == 12) { /* of a payment: the ledger does not have them */
            char event[KEY_SIZE_MAX + 1];
            field_text(&c, event, sizeof event);
            field_number(&c, &null);
        }
        if (c.failed) {
            sim_violation(x->db->sim, "COPY data that cannot be read: %.60s", sql);
        }
        if ((x->db->sim->options.database_guards_off & SIM_GUARD_ROW) != 0 &&
            op->row.table == ROW_ORDER && sim_database_one_in(x->db, 20)) {
            op->row.order.amount++;
        }
        const char *sqlstate = sim_rows_judge(&x->db->rows, op);
        if (sqlstate != NULL) {
            return sim_statement_refuse(x, sqlstate,
                                        "duplicate key value violates unique constraint");
        }
    }
    return STATEMENT_DONE;
}
