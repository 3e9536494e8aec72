/* See persister_totals.h. */
#include "storage/postgres/writer/persister_totals.h"

#include <inttypes.h>

#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister_json.h"

/* Keys are columns of holdfast.orders. What is left out becomes NULL. */
static void put_order(struct text *json, const struct persister_event *e)
{
    text_appendf(json, "{\"id\":%" PRIu64 ",\"shard\":%u,\"amount\":%" PRId64, e->order, e->shard,
                 e->order_amount);
    if (e->total->paid_with != 0) {
        text_appendf(json, ",\"paid_with\":%" PRIu64, e->total->paid_with);
    }
    if (e->total->payment_pending) {
        text_append_str(json, STR_LITERAL(",\"payment_pending\":true"));
    }
    if (e->total->extras_count > 0) {
        text_append_str(json, STR_LITERAL(",\"extras\":"));
        persister_append_extras(json, e->total);
    }
    text_append(json, "}", 1);
}

bool persister_totals_write(struct text *sql, const struct persister_merge *m, struct text *json)
{
    text_clear(json);
    for (size_t i = 0; i < m->orders_count; i++) {
        if (m->orders[i].placed == NULL && m->orders[i].last->total != NULL) {
            text_append(json, json->len == 0 ? "[" : ",", 1);
            put_order(json, m->orders[i].last);
        }
    }
    if (json->len == 0) {
        return false;
    }
    text_append(json, "]", 1);
    text_appendf(sql, "SELECT holdfast.put_totals(");
    sql_put_literal(sql, (struct str){json->data, (uint32_t)json->len});
    text_appendf(sql, ");");
    return true;
}
