/* See persister_totals.h. */
#include "storage/postgres/writer/persister_totals.h"

#include <inttypes.h>

#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/schema/schema_version.h"
#include "storage/postgres/writer/persister_json.h"

/* Keys are columns of holdfast.orders. What is left out becomes NULL. */
static void put_order(struct text *json, const struct persister_event *e)
{
    text_appendf(json, "{\"id\":%" PRIu64 ",\"shard\":%u,\"amount\":%" PRId64, e->order, e->shard,
                 e->order_amount);
    persister_append_columns(json, e, ~order_fields_up_to(SCHEMA_TOTALS - 1));
    text_append(json, "}", 1);
}

uint32_t persister_totals_write(struct text *sql, const struct persister_merge *m,
                                struct text *json)
{
    uint32_t migration = 0;
    text_clear(json);
    for (size_t i = 0; i < m->orders_count; i++) {
        const struct persister_event *last = m->orders[i].last;
        if (m->orders[i].placed == NULL && last->migration >= SCHEMA_TOTALS) {
            migration = last->migration > migration ? last->migration : migration;
            text_append(json, json->len == 0 ? "[" : ",", 1);
            put_order(json, last);
        }
    }
    if (json->len == 0) {
        return 0;
    }
    text_append(json, "]", 1);
    text_appendf(sql, "SELECT holdfast.put_totals(");
    sql_put_literal(sql, (struct str){json->data, (uint32_t)json->len});
    text_appendf(sql, ");");
    return migration;
}
