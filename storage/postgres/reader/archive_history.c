/* See archive_history.h. */
#include "storage/postgres/reader/archive_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/node.pb-c.h"
#include "proto/recovery/held_back.h"
#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/reader/archive_rows.h"

/* The first row is there even if the list is empty: then the first column of an entry is NULL. */
enum column {
    COLUMN_CLUSTER,
    COLUMN_PERSISTED,
    COLUMN_FOUND,
    COLUMN_PAID_WITH,
    COLUMN_SHARDS,
    COLUMN_SHARDS_SUM,
    COLUMN_ENTRY
};

#define PAID_WITH_SQL "SELECT paid_with FROM holdfast.orders WHERE id = $order AND shard = $shard"

/* The condition of the index stock_changes_held_back. */
#define HELD_BACK_SQL "reason LIKE '%" HELD_BACK_AT "%' OR reason LIKE '" HELD_BACK_RELEASE "%'"

#define LEDGER_COLUMNS_SQL                                                                         \
    "sequence, kind, change, received, available, reserved, sold, missing, order_id AS order,"     \
    " log_index, changed_by AS by, reason, (extract(epoch FROM changed_at) * 1000)::bigint AS "    \
    "time_ms"

/* The shipments of the SKUs in `k`, as one entry for each event. Only the SKUs with the newest shipments can fill the page, so a
 * part of many kits costs little more than one row for each kit. */
#define SHIPMENTS_SQL                                                                              \
    "SELECT s.sequence, 'shipment', 0, 0, 0, 0, 0, 0, min(s.order_id), min(s.log_index),"          \
    " min(s.changed_by), min(s.cause), (extract(epoch FROM min(s.changed_at)) * 1000)::bigint,"    \
    " sum(s.quantity * n.units)::bigint"                                                           \
    " FROM (SELECT k.*, dense_rank() OVER (ORDER BY s.sequence DESC) AS place"                     \
    " FROM k, " NEWEST_SHIPMENTS_SQL("k", "1") ") n, " NEWEST_SHIPMENTS_SQL(                       \
        "n", "$limit") " WHERE n.place <= $limit GROUP BY s.sequence"
#define NEWEST_SHIPMENTS_SQL(skus, limit)                                                          \
    "LATERAL (SELECT * FROM holdfast.shipments WHERE sku = " skus ".sku AND sequence < $before"    \
    " ORDER BY sequence DESC LIMIT " limit ") s"

/* $name stands for a value of the question: see archive_write_history_sql. */
static const struct list {
    const ProtobufCMessageDescriptor *entry; /* a column is its field of the same name */
    const char *sql, *order;
    const char *found;     /* not 0: what the list is about exists */
    const char *persisted; /* how far it is there; NULL: the events of the shard */
} lists[] = {
    [HISTORY_STOCK] = {&holdfast__stock_change__descriptor,
                       "SELECT " LEDGER_COLUMNS_SQL
                       " FROM holdfast.stock_changes WHERE sku = $of AND sequence < $before"
                       " AND ($held = 0 OR " HELD_BACK_SQL ")"
                       " ORDER BY sequence DESC LIMIT $limit",
                       "sequence DESC", "1"},
    [HISTORY_SHELF] =
        {&holdfast__stock_change__descriptor,
         "(SELECT " LEDGER_COLUMNS_SQL ", 0 AS shipped_change"
         " FROM holdfast.stock_changes WHERE sku = $of AND sequence < $before"
         " ORDER BY sequence DESC LIMIT $limit) UNION ALL " SHIPMENTS_SQL
         " ORDER BY sequence DESC LIMIT $limit",
         "sequence DESC", "1",
         "SELECT coalesce(min(sequence), 9223372036854775807) FROM " ARCHIVE_WATERMARK},
    [HISTORY_HELD_BACK] = {&holdfast__stock_change__descriptor,
                           "SELECT sequence, sku, kind, change, reason FROM holdfast.stock_changes"
                           " WHERE shard = $shard AND sequence < $before AND log_index >= $restored"
                           " AND (" HELD_BACK_SQL ") ORDER BY sequence DESC LIMIT $limit",
                           "sequence DESC", "1"},
    [HISTORY_SALE] = {&holdfast__sale_change__descriptor,
                      "SELECT sequence, version, log_index, sku, changed_by AS by, fields,"
                      " (extract(epoch FROM changed_at) * 1000)::bigint AS time_ms"
                      " FROM holdfast.sale_changes WHERE sale_id = $of AND sequence < $before"
                      " ORDER BY sequence DESC LIMIT $limit",
                      "sequence DESC", "1"},
    [HISTORY_MONEY] = {&holdfast__money__descriptor,
                       "SELECT sequence, false AS is_refund, amount, currency, reason,"
                       " (extract(epoch FROM received_at) * 1000)::bigint AS time_ms,"
                       " (extract(epoch FROM paid_at) * 1000)::bigint AS paid_ms,"
                       " (extract(epoch FROM returned_at) * 1000)::bigint AS returned_ms,"
                       " refunded_amount, payment_id AS payment, outcome, returned_by AS by,"
                       " false AS restocked, '' AS units, NULL AS goodwill"
                       " FROM holdfast.payments WHERE order_id = $order AND shard = $shard"
                       " UNION ALL SELECT sequence, true, amount, currency, reason,"
                       " (extract(epoch FROM refunded_at) * 1000)::bigint, 0, 0, 0, '', '',"
                       " refunded_by, restocked, units::text, goodwill"
                       " FROM holdfast.refunds WHERE order_id = $order AND shard = $shard",
                       "sequence DESC",
                       "SELECT count(*) FROM holdfast.orders WHERE id = $order AND shard = $shard"},
    [HISTORY_SINKS] = {&holdfast__sink__descriptor,
                       "SELECT sink AS name, kind, trouble, enabled, trouble_ms AS away_ms,"
                       " trouble_ms IS NOT NULL AS away, lag_ms, retry, waiting, dead,"
                       " coalesce(events, numbers_behind / $shards) AS pending, receiver"
                       " FROM holdfast.sink_status()",
                       "name", "1"},
    [HISTORY_AUDIT] =
        {&holdfast__audit_entry__descriptor,
         "SELECT id AS sequence, id, number, action, outcome, credential, person,"
         " address, about, order_id AS order, user_id AS user, amount, currency, reason,"
         " (extract(epoch FROM happened_at) * 1000)::bigint AS time_ms"
         " FROM holdfast.audit_log WHERE id < $before"
         " AND ($by = '' OR $by IN (person, credential,"
         " split_part(credential, '/', 2)))"
         " AND ($action = '' OR $action IN (action, split_part(action, '.', 1)))"
         " AND ($about = '' OR $about = about OR order_id = $order"
         " OR ($about = user_id AND $hidden = 0))"
         " AND ($from = 0 OR happened_at >= to_timestamp($from / 1000.0))"
         " AND ($to = 0 OR happened_at < to_timestamp($to / 1000.0))"
         " AND ($refused = 0 OR outcome <> 'OK') ORDER BY id DESC LIMIT $limit",
         "sequence DESC", "1", "SELECT coalesce(max(id), 0) FROM holdfast.audit_log"},
    [HISTORY_DRAW] = {&holdfast__draw_page__descriptor,
                      "SELECT entries_before, entry_ids FROM holdfast.draw_lists WHERE seal = $of"
                      " AND entries_before < $before ORDER BY entries_before DESC LIMIT 1",
                      "entries_before",
                      "SELECT (entries_before + octet_length(entry_ids) / 17 = $limit)::integer"
                      " FROM holdfast.draw_lists WHERE seal = $of"
                      " ORDER BY entries_before DESC LIMIT 1",
                      "SELECT 0"},
};

/* The table `k` of SHIPMENTS_SQL. */
static void put_kits(struct archive_skus skus, struct text *sql)
{
    text_appendf(sql, "WITH k(sku, units) AS (SELECT * FROM unnest(");
    archive_put_skus(skus, sql);
    text_appendf(sql, ", '{");
    for (size_t i = 0; i < skus.count; i++) {
        text_appendf(sql, "%s%u", i > 0 ? "," : "", skus.items[i].quantity);
    }
    text_appendf(sql, "}'::bigint[])) ");
}

/* Numbers stand in the text, so that PostgreSQL plans for the one partition. */
void archive_write_history_sql(const struct archive_history *h, struct text *sql)
{
    const struct sql_value values[] = {
        {"of", .text = str_from(h->of)},
        {"order", h->kind == HISTORY_AUDIT ? h->audit.order : h->order},
        {"shard", h->shard},
        {"shards", h->shards},
        {"before", h->before != 0 ? h->before : (uint64_t)INT64_MAX},
        {"limit", h->limit},
        {"held", h->held_back},
        {"restored", HELD_BACK_INDEX_MIN},
        {"by", .text = str_from(h->audit.by)},
        {"action", .text = str_from(h->audit.action)},
        {"about", .text = str_from(h->audit.about)},
        {"from", (uint64_t)h->audit.from_ms},
        {"to", (uint64_t)h->audit.to_ms},
        {"refused", h->audit.refused},
        {"hidden", h->audit.hides_users},
        {NULL},
    };
    const struct list *l = &lists[h->kind];
    const char *const parts[] = {
        "SELECT (SELECT replace(cluster_id::text, '-', '') FROM holdfast.cluster), (",
        l->persisted != NULL ? l->persisted
                             : "SELECT sequence FROM " ARCHIVE_WATERMARK " WHERE shard = $shard",
        ") AS persisted, (",
        l->found,
        "), (",
        h->kind == HISTORY_MONEY ? PAID_WITH_SQL : "0",
        "), ",
        h->kind == HISTORY_SHELF ? ARCHIVE_SHARDS_SQL : "1, 0",
        ", e.* FROM (SELECT 1) AS always LEFT JOIN (",
        l->sql,
        ") e ON true ORDER BY e.",
        l->order,
    };
    if (h->kind == HISTORY_SHELF) {
        put_kits(h->skus, sql);
    }
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        sql_put(sql, parts[i], values);
    }
}

static uint64_t number(const PGresult *rows, int row, int column)
{
    return strtoull(PQgetvalue(rows, row, column), NULL, 10);
}

static uint32_t read_kind(const char *name)
{
    unsigned kind = STOCK_SHIPMENT;
    while (kind > STOCK_ADJUSTMENT && strcmp(name, stock_change_kind_name(kind)) != 0) {
        kind--;
    }
    return kind;
}

/* What is NULL becomes 0, false or empty. */
static void read_field(const ProtobufCFieldDescriptor *f, const char *text, char *message,
                       struct arena *arena)
{
    void *at = message + f->offset;
    if (f->type == PROTOBUF_C_TYPE_STRING) {
        *(char **)at = arena_text(arena, str_from(text));
    } else if (f->type == PROTOBUF_C_TYPE_BOOL) {
        *(protobuf_c_boolean *)at = text[0] == 't';
    } else if (f->type == PROTOBUF_C_TYPE_UINT32) { /* only the kind of a change of stock is one */
        *(uint32_t *)at = read_kind(text);
    } else {
        *(int64_t *)at = strtoll(text, NULL, 10);
    }
}

static void *read_entry(const ProtobufCMessageDescriptor *entry, const PGresult *rows, int row,
                        struct arena *arena)
{
    char *message = arena_alloc(arena, entry->sizeof_message);
    protobuf_c_message_init(entry, message);
    for (int column = COLUMN_ENTRY; column < PQnfields(rows); column++) {
        const ProtobufCFieldDescriptor *f =
            protobuf_c_message_descriptor_get_field_by_name(entry, PQfname(rows, column));
        if (f != NULL) {
            read_field(f, PQgetvalue(rows, row, column), message, arena);
        }
    }
    return message;
}

/* NULL: the rows can be relied on. */
static struct archive_answer *refuse_rows(const struct archive_history *h,
                                          const uint8_t cluster_id[16], const PGresult *rows)
{
    if (PQnfields(rows) <= COLUMN_ENTRY || PQntuples(rows) == 0) {
        return archive_answer_away("PostgreSQL returned an unexpected result");
    }
    if (h->kind != HISTORY_SINKS && !PQgetisnull(rows, 0, COLUMN_CLUSTER) &&
        PQgetisnull(rows, 0, COLUMN_PERSISTED)) {
        return archive_answer_elsewhere(); /* the shard lies on another server */
    }
    const char *trouble = archive_find_trouble(cluster_id, PQgetvalue(rows, 0, COLUMN_CLUSTER),
                                               number(rows, 0, COLUMN_PERSISTED), h->persisted);
    return trouble != NULL ? archive_answer_away(trouble) : NULL;
}

struct archive_answer *archive_answer_entries(uint32_t entries_max)
{
    struct archive_answer *a = check_calloc(1, sizeof *a);
    a->outcome = ARCHIVE_FOUND;
    arena_init(&a->arena);
    a->entries = arena_alloc(&a->arena, (entries_max + 1u) * sizeof a->entries[0]);
    return a;
}

struct archive_answer *archive_read_history(const struct archive_history *h,
                                            const uint8_t cluster_id[16], const PGresult *rows)
{
    struct archive_answer *a = refuse_rows(h, cluster_id, rows);
    if (a != NULL) {
        return a;
    }
    uint32_t count = PQgetisnull(rows, 0, COLUMN_ENTRY) ? 0 : (uint32_t)PQntuples(rows);
    int sequence = PQfnumber(rows, "sequence");
    a = archive_answer_entries(count);
    if (number(rows, 0, COLUMN_FOUND) == 0) {
        a->outcome = ARCHIVE_ABSENT;
    }
    a->persisted = number(rows, 0, COLUMN_PERSISTED);
    a->shards = (uint32_t)number(rows, 0, COLUMN_SHARDS);
    a->shards_sum = number(rows, 0, COLUMN_SHARDS_SUM);
    a->paid_with = number(rows, 0, COLUMN_PAID_WITH);
    for (; a->count < count; a->count++) {
        int row = (int)a->count;
        a->entries[row].message = read_entry(lists[h->kind].entry, rows, row, &a->arena);
        a->entries[row].sequence = sequence >= 0 ? number(rows, row, sequence) : 0;
    }
    return a;
}
