/* See persister_totals.h. */
#include "storage/postgres/writer/persister_totals.h"

#include <inttypes.h>

#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/persister_merge.h"

/* The optional fields that are set with a new row, or change only as its details. */
constexpr uint32_t DETAIL_FIELDS = 1U << ORDER_FIELD_REFERENCE | 1U << ORDER_FIELD_FROM_LINE |
                                   1U << ORDER_FIELD_REHEARSAL | 1U << ORDER_FIELD_REPLACES |
                                   1U << ORDER_FIELD_REPLACED_BY | 1U << ORDER_FIELD_NOTE;

static void put_total(struct text *json, const struct persister_event *e)
{
    text_appendf(json, "\"id\":%" PRIu64 ",\"shard\":%u,\"amount\":%" PRId64, e->order, e->shard,
                 e->order_amount);
    persister_append_columns(json, e, ~DETAIL_FIELDS);
}

static void put_refund(struct text *json, const struct persister_event *e)
{
    text_appendf(json, ",\"refunded_amount\":%" PRId64 ",\"units\":[", e->refunded_amount);
    for (uint32_t i = 0; i < e->lines_count; i++) {
        text_appendf(json, "%s%u", i > 0 ? "," : "", e->lines[i].refunded);
    }
    text_append(json, "]", 1);
}

static void put_details(struct text *json, const struct persister_event *e)
{
    text_appendf(json, ",\"pay_by_ms\":%" PRId64, e->pay_by_ms);
    persister_append_columns(json, e, 1U << ORDER_FIELD_REFERENCE | 1U << ORDER_FIELD_REPLACED_BY);
    if (e->has_texts) {
        text_appendf(json, ",\"note\":");
        persister_append_text(json, e->values[ORDER_FIELD_NOTE].text);
    }
}

/* Whether change_orders leaves something of this event's order unwritten. Its last extra may have been removed. */
static bool has_total(const struct persister_event *e)
{
    uint32_t fields = e->fields & ~(DETAIL_FIELDS | 1U << ORDER_FIELD_EXCHANGES_CLOSED);
    return fields != 0 || e->has_extras;
}

void persister_totals_write(struct persister_rows *r)
{
    const struct persister_merge *m = r->merge;
    struct text *sql = &r->later, *json = &r->json;
    text_clear(json);
    for (size_t i = 0; i < m->orders_count; i++) {
        const struct merged *order = &m->orders[i];
        const struct persister_event *last = order->last;
        bool needs_total = order->placed == NULL && (has_total(last) || order->regained);
        bool needs_refund = r->has_batches && merged_needs_refund(order);
        bool needs_details = r->has_batches && merged_needs_details(order);
        if (!needs_total && !needs_refund && !needs_details) {
            continue;
        }
        text_append(json, json->len == 0 ? "[{" : ",{", 2);
        put_total(json, last);
        if (needs_refund) {
            put_refund(json, order->gave_back);
        }
        if (needs_details) {
            put_details(json, last);
        }
        text_append(json, "}", 1);
    }
    if (json->len == 0) {
        return;
    }
    text_append(json, "]", 1);
    text_appendf(sql, "SELECT holdfast.put_totals(");
    sql_put_literal(sql, (struct str){json->data, (uint32_t)json->len});
    text_appendf(sql, ");");
}
