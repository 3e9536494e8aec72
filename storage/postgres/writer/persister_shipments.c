/* See persister_shipments.h. The argument of holdfast.put_shipments has one object for each event. Its order lines are arrays,
 * because PostgreSQL needs as long to parse an object for each as to insert its row. */
#include "storage/postgres/writer/persister_shipments.h"

#include <inttypes.h>

#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister_json.h"

static void put_total(struct text *json, const struct stock_change_view *stock)
{
    text_append_str(json, STR_LITERAL(",\"skus\":["));
    persister_append_text(json, stock->sku);
    text_appendf(json, "],\"quantities\":[%" PRId64 "]", stock->change);
}

static void put_order_lines(struct text *json, const struct persister_event *e)
{
    text_append_str(json, STR_LITERAL(",\"skus\":["));
    for (uint32_t i = 0; i < e->lines_count; i++) {
        text_append(json, ",", i > 0 ? 1 : 0);
        persister_append_text(json, e->lines[i].sku);
    }
    text_append_str(json, STR_LITERAL("],\"quantities\":["));
    for (uint32_t i = 0; i < e->lines_count; i++) {
        text_appendf(json, "%s%d", i > 0 ? "," : "", e->lines[i].shipped_now);
    }
    text_appendf(json, "],\"id\":%" PRIu64 ",\"shipped\":[", e->order);
    for (uint32_t i = 0; i < e->lines_count; i++) {
        text_appendf(json, "%s%u", i > 0 ? "," : "", e->lines[i].shipped);
    }
    text_append(json, "]", 1);
}

static void put_event(struct text *json, const struct persister_event *e)
{
    text_append(json, json->len == 0 ? "[" : ",", 1);
    text_appendf(json,
                 "{\"sequence\":%" PRIu64 ",\"shard\":%u,\"log_index\":%" PRIu64
                 ",\"time_ms\":%" PRId64 ",\"cause\":\"%s\"",
                 e->sequence, e->shard, e->index, e->time_ms, shipment_cause_name(e->shipment));
    if (e->by.len > 0) {
        text_append_str(json, STR_LITERAL(",\"changed_by\":"));
        persister_append_text(json, e->by);
    }
    if (e->stock != NULL) {
        put_total(json, e->stock);
    } else {
        put_order_lines(json, e);
    }
    text_append(json, "}", 1);
}

void persister_shipments_write(struct text *sql, const struct persister_event *const *events,
                               size_t count, struct text *json)
{
    text_clear(json);
    for (size_t i = 0; i < count; i++) {
        if (events[i]->shipment != SHIPMENT_NONE) {
            put_event(json, events[i]);
        }
    }
    if (json->len == 0) {
        return;
    }
    text_append(json, "]", 1);
    text_append_str(sql, STR_LITERAL("SELECT holdfast.put_shipments("));
    sql_put_literal(sql, (struct str){json->data, (uint32_t)json->len});
    text_append_str(sql, STR_LITERAL(");"));
}
