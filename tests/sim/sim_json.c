/* sim_json: what the simulated database reads from the JSON that the persister writes. Relies on the order of its keys, and on
 * texts that need no escape. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/str.h"
#include "proto/record/order_id.h"
#include "tests/sim/sim_rows.h"
#include "tests/sim/sql/wire.h"

/* Moves behind the text, if it is there. */
static bool skip(const char **at, const char *text)
{
    bool there = strncmp(*at, text, strlen(text)) == 0;
    *at += there ? strlen(text) : 0;
    return there;
}

/* The number behind the key; 0 if the key is not there. */
static int64_t number(const char **at, const char *key)
{
    if (!skip(at, key)) {
        return 0;
    }
    char *end;
    int64_t value = strtoll(*at, &end, 10);
    *at = end;
    return value;
}

struct sim_op *sim_ops_find_order(struct sim_ops *ops, uint64_t id)
{
    for (size_t i = ops->count; i-- > 0;) {
        struct sim_op *op = &ops->ops[i];
        if ((op->kind == OP_INSERT || op->kind == OP_CHANGE_ORDER) && op->row.table == ROW_ORDER &&
            op->row.key == id) {
            return op;
        }
    }
    return NULL;
}

const char *sim_json_read_extras(const char *json, struct sim_total *out)
{
    while (skip(&json, out->extras_count == 0 ? "[{\"label\":\"" : ",{\"label\":\"")) {
        size_t size = strcspn(json, "\"");
        CHECK(out->extras_count < EXTRAS_MAX && size < SIM_LABEL_SIZE);
        memcpy(out->extras[out->extras_count].label, json, size);
        json += size;
        out->extras[out->extras_count++].amount = number(&json, "\",\"amount\":");
        CHECK(skip(&json, "}"));
    }
    CHECK(skip(&json, "]"));
    return json;
}

static void read_refund(const char **json, struct sim_op *op)
{
    op->refund = true;
    op->row.order.refunded_amount = number(json, "");
    for (size_t i = 0; !skip(json, "]"); i++) {
        CHECK(i < SIM_LINES_MAX);
        op->row.order.refunded[i] = (uint16_t)number(json, i == 0 ? ",\"units\":[" : ",");
    }
}

static void read_details(const char **json, struct sim_op *op)
{
    op->details = true;
    op->row.order.pay_by = (number(json, "") - EPOCH_2000_MS) * 1000;
    if (skip(json, ",\"reference\":\"")) {
        size_t size = strcspn(*json, "\"");
        CHECK(size < SIM_NAME_SIZE);
        memcpy(op->row.order.reference, *json, size);
        *json += size + 1;
    }
    op->row.order.replaced_by = (uint64_t)number(json, ",\"replaced_by\":");
}

bool sim_json_put_totals(struct sim_ops *ops, const char *json)
{
    while (skip(&json, "[") || skip(&json, ",")) {
        struct sim_op *op = sim_ops_find_order(ops, (uint64_t)number(&json, "{\"id\":"));
        if (op == NULL || op->row.order.shard != (uint64_t)number(&json, ",\"shard\":")) {
            return false;
        }
        struct sim_row_order *o = &op->row.order;
        op->total = true;
        memset(&o->total, 0, sizeof o->total);
        o->amount = number(&json, ",\"amount\":");
        if (skip(&json, ",\"extras\":")) {
            json = sim_json_read_extras(json, &o->total);
        }
        o->total.paid_with = (uint64_t)number(&json, ",\"paid_with\":");
        o->total.payment_pending = skip(&json, ",\"payment_pending\":true");
        o->total.extras_version = (uint64_t)number(&json, ",\"extras_version\":");
        o->total.exchanges_closed = skip(&json, ",\"exchanges_closed\":true");
        o->total.goodwill_amount = (uint64_t)number(&json, ",\"goodwill_amount\":");
        o->total.strike_id = (uint64_t)number(&json, ",\"strike_id\":");
        if (skip(&json, ",\"refunded_amount\":")) {
            read_refund(&json, op);
        }
        if (skip(&json, ",\"pay_by_ms\":")) {
            read_details(&json, op);
        }
        if (op->kind != OP_CHANGE_ORDER && (!op->refund || op->details)) {
            return false; /* A new row lacks nothing but its refund. */
        }
        CHECK(skip(&json, "}"));
    }
    return skip(&json, "]");
}

bool sim_json_put_shipments(struct sim_ops *ops, const char *json)
{
    static const char key[] = ",\"id\":";
    while ((json = strstr(json, key)) != NULL) {
        struct sim_op *op = sim_ops_find_order(ops, (uint64_t)number(&json, key));
        if (op == NULL) {
            return false;
        }
        op->shipment = true;
        for (size_t i = 0; !skip(&json, "]"); i++) {
            CHECK(i < SIM_LINES_MAX);
            op->row.order.shipped[i] = (uint16_t)number(&json, i == 0 ? ",\"shipped\":[" : ",");
        }
    }
    return true;
}

bool sim_json_keep_refund(struct sim_ops *ops, const char *order, const char *payload)
{
    static const char key[] = "\"refunded_now\":";
    uint64_t id;
    struct sim_op *op =
        order_id_parse(str_from(order), &id) == 0 ? sim_ops_find_order(ops, id) : NULL;
    if (op == NULL) {
        return false;
    }
    bool restocked = strstr(payload, "\"restocked\":true") != NULL;
    const char *end = strstr(payload, "}],"), *at = strstr(payload, key); /* of the lines */
    op->whole = true;
    for (size_t i = 0; at != NULL && at < end; i++, at = strstr(at, key)) {
        int64_t units = number(&at, key);
        op->row.order.consumed[i] = restocked ? 0 : (uint16_t)units;
    }
    return true;
}
