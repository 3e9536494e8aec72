/* Reads the losses from PostgreSQL: the events that `persist adopt` has set aside, and the old cluster's last audit entries.
 *
 * The table also has the events of earlier restores. Those are older than this backup, unless it was taken from a cluster
 * that was itself on hold. Only the newest cluster's events count, because they include what it did to settle the others. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "proto/record/stored_text.h"
#include "server/start/restore.h"
#include "tools/ctl/postgres/history_split.h"
#include "tools/ctl/restore/losses.h"

#define LOG_INDEX "(content ->> 'log_index')::bigint"
#define LOST_EVENTS                                                                                \
    " FROM holdfast.set_aside WHERE kind = 'event'"                                                \
    " AND round(extract(epoch FROM (content ->> 'created_at')::timestamptz) * 1000) >= %" PRId64
#define LAST_INDEX_SQL "SELECT json_build_object('index', max(" LOG_INDEX "))" LOST_EVENTS
/* The last argument compares the type with that of imported shipments: "=" or "<>". */
#define EVENTS_SQL                                                                                 \
    "SELECT json_build_object('aggregateid', content -> 'aggregateid', 'payload',"                 \
    " (content -> 'payload') || jsonb_build_object('type', content -> 'type'))" LOST_EVENTS        \
    " AND NOT content ? 'stray' AND " LOG_INDEX " > %" PRId64                                      \
    " AND content ->> 'type' %s 'order.shipment_imported' ORDER BY (content ->> "                  \
    "'sequence')::bigint"

/* The command that imports the shipments of pruned orders states a total. */
#define PRUNED_SHIPPED_SQL                                                                         \
    "SELECT json_build_object('sku', sku, 'units', sum(quantity)) FROM holdfast.shipments"         \
    " WHERE order_id IS NULL AND cause = 'import' AND log_index < %" PRIu64 " GROUP BY sku"

#define BACKUP_SEQUENCE_SQL                                                                        \
    "SELECT json_build_object('sequence', greatest((SELECT gone_through FROM holdfast.pruned),"    \
    " (SELECT max(sequence) FROM holdfast.outbox WHERE log_index < %" PRIu64 ")))"

/* The restored cluster's own counts: losses_oversold.c. */
#define OVERSOLD_SQL                                                                               \
    "SELECT json_build_object('sku', sku, 'reason', reason) FROM holdfast.stock_changes"           \
    " WHERE kind = 'count' AND change = 0 AND reason LIKE '%%" HELD_BACK_OVERSOLD "'"              \
    " AND log_index > %" PRIu64 " ORDER BY sequence"

/* A stray can have been recorded twice. One from before the split, which PostgreSQL lacked, can have been written since: it
 * is then in the outbox, or it was set aside as an ordinary event, which sorts first. */
#define STRAYS_SQL                                                                                 \
    "WITH e AS (SELECT DISTINCT ON (x.created_at, x.sequence, x.log_index) x.*,"                   \
    "  CASE WHEN x.type LIKE 'order.%%' THEN holdfast.order_id(x.payload ->> 'order') END"         \
    "  AS order_id," HISTORY_IS_STRAY_SINCE "%" PRId64 " AS is_stray"                              \
    "  FROM holdfast.set_aside s, jsonb_populate_record(NULL::holdfast.outbox, s.content) x"       \
    "  WHERE s.kind = 'event' AND EXISTS (SELECT FROM holdfast.set_aside WHERE content ? 'stray')" \
    "  ORDER BY x.created_at, x.sequence, x.log_index, s.content ? 'stray', s.set_aside_at DESC)"  \
    " SELECT json_build_object('index', e.log_index,"                                              \
    "  'payload', e.payload || jsonb_build_object('type', e.type),"                                \
    "  'restored', EXISTS (SELECT FROM holdfast.orders o"                                          \
    "   WHERE o.shard = e.shard AND o.id = e.order_id),"                                           \
    "  'payment', (SELECT min(p.payment_id) FROM holdfast.payments p"                              \
    "   WHERE p.shard = e.shard AND p.order_id = e.order_id AND p.outcome = 'paid'))"              \
    " FROM e WHERE e.is_stray AND e.log_index > %" PRId64                                          \
    " AND NOT EXISTS (SELECT FROM holdfast.outbox x WHERE x.sequence = e.sequence"                 \
    "  AND x.shard = e.shard AND x.log_index = e.log_index AND x.created_at = e.created_at)"       \
    " ORDER BY e.created_at, e.sequence"

/* Log indexes that are further apart than this belong to different clusters. */
#define SAME_CLUSTER ((int64_t)RESTORE_INDEX_GAP / 2)

/* An entry's id is made from its log index. */
#define IS_LOST_ENTRY                                                                              \
    "id / %d < %" PRIu64 " AND (id / %d > %" PRIu64                                                \
    " OR round(extract(epoch FROM happened_at) * 1000) > %" PRId64 ")"

/* The actions after the backup that change the cluster's state and leave no event.
 * Then the changes that a rebuilt database lacks, and every removed API key, whose file may come from an export of any age. */
#define ENTRIES_SQL                                                                                \
    "SELECT json_build_object('id', id, 'action', action, 'about', about, 'user', user_id,"        \
    " 'reason', reason, 'amount', amount, 'by', coalesce(person, credential, 'cluster key'))"      \
    " FROM holdfast.audit_log WHERE (outcome = 'OK' AND action IN ('sku.put', 'sale.draw',"        \
    " 'sale.clear', 'page.set', 'line.enter', 'line.leave', 'denylist.put', 'denylist.remove',"    \
    " 'credential.revoke', 'person.erase', 'format.raise')"                                        \
    " AND " IS_LOST_ENTRY ")"                                                                      \
    " OR id IN (%s) OR id IN (SELECT max(id) FROM holdfast.audit_log"                              \
    " WHERE outcome = 'OK' AND action = 'key.remove' GROUP BY reason) ORDER BY id"

/* The event of a refund does not name the payment. That of a lost order is not needed. */
#define PAYMENTS_SQL                                                                               \
    "SELECT json_build_object('order', holdfast.order_id_text(order_id), 'payment', payment_id)"   \
    " FROM holdfast.payments WHERE outcome = 'paid' AND order_id IN"                               \
    " (SELECT holdfast.order_id(content ->> 'aggregateid')" LOST_EVENTS                            \
    " AND content ->> 'aggregatetype' = 'order' AND content -> 'payload' ->> 'by' = 'platform')"

/* The last accepted loss of PostgreSQL, if `persist accept-loss` ran after the backup. A run that found no loss counts for that,
 * because it records one that an older data format could not. */
#define ACCEPTED_LOSS_SQL                                                                          \
    "SELECT json_build_object('id', id, 'action', action,"                                         \
    " 'by', coalesce(person, credential, 'cluster key')) FROM holdfast.audit_log"                  \
    " WHERE action = 'persist.accept-loss' AND reason NOT LIKE '%%events 0 to 0'"                  \
    " AND EXISTS (SELECT FROM holdfast.audit_log WHERE action = 'persist.accept-loss'"             \
    " AND " IS_LOST_ENTRY ") AND id / %d < %" PRIu64 " ORDER BY id DESC LIMIT 1"

/* The cluster cannot tell these once a listed command has lowered them. */
#define ALLOWANCES_SQL                                                                             \
    "SELECT DISTINCT ON (sale_id, sku) json_build_object('sale', sale_id, 'sku', sku,"             \
    " 'allowance', fields -> 'oversell_allowance' -> 'new') FROM holdfast.sale_changes"            \
    " WHERE fields ? 'oversell_allowance' AND log_index < %" PRIu64                                \
    " ORDER BY sale_id, sku, sequence DESC"

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

void losses_take_write_off(struct losses *l, const char *order, const json_t *entry)
{
    int64_t change = losses_number(entry, "change");
    if (strcmp(losses_text(entry, "kind"), "refund") == 0) {
        losses_count(losses_object(change < 0 ? l->written_off : l->written_back, order),
                     losses_text(entry, "sku"), llabs(change));
    }
}

void losses_take_event(struct losses *l, const char *id, json_t *event)
{
    const char *type = losses_text(event, "type");
    bool by_time = strcmp(type, "order.expired") == 0 || json_object_get(event, "lapsed") != NULL;
    if (begins_with(type, "order.")) {
        if (!losses_attach_shipment(l, id, event)) {
            json_array_append(losses_array(l->orders, id), event);
        }
        if (strcmp(type, "order.paid") == 0 && json_object_get(event, "payment") != NULL) {
            json_object_set(l->payments, id, json_object_get(event, "payment"));
        }
    } else if (strcmp(type, "stock.changed") == 0) {
        json_array_append(l->stock_changes, event);
        losses_take_write_off(l, losses_text(event, "order"), event);
    } else if (strcmp(type, "stock.shipment_imported") == 0) {
        losses_count(l->pruned_shipped, losses_text(event, "sku"),
                     losses_number(event, "shipped_now"));
        l->has_shipments = true;
    } else if (strcmp(type, "sale.changed") == 0) {
        json_array_append(losses_array(l->sale_changes, id), event);
    } else if (begins_with(type, "eligibility.")) {
        json_object_set(l->eligibilities, id, event);
    } else if (!begins_with(type, "payment.")) {
        return; /* sold out, low, available: these follow from the figures */
    }
    if (begins_with(type, "payment.") || strcmp(type, "order.refund_due") == 0) {
        const char *payment = losses_text(event, "payment");
        const json_t *before = json_object_get(l->returnable, payment);
        /* Whether the report of the payment is lost, and not only its return. */
        bool lost =
            strstr(type, "returned") == NULL || json_is_true(json_object_get(before, "lost"));
        json_object_set_new(event, "lost", json_boolean(lost));
        json_object_set(l->returnable, payment, event);
    }
    l->any = l->any || !by_time;
}

static void take_event(struct losses *l, json_t *row)
{
    losses_note_sequence(l, json_object_get(row, "payload"));
    losses_take_event(l, losses_text(row, "aggregateid"), json_object_get(row, "payload"));
}

static void take_import(struct losses *l, json_t *row)
{
    losses_note_sequence(l, json_object_get(row, "payload"));
    losses_take_import(l, json_object_get(row, "payload"));
}

static void take_backup_sequence(struct losses *l, json_t *row)
{
    struct losses_sequences *s = &l->sequences;
    s->complete_through = MAX(s->complete_through, losses_number(row, "sequence"));
}

static void take_oversold(struct losses *l, json_t *row)
{
    uint32_t units;
    if (held_back_read_oversold(str_from(losses_text(row, "reason")), &units)) {
        json_object_set_new(l->oversold, losses_text(row, "sku"), json_integer(units));
    }
}

static void take_pruned_shipped(struct losses *l, json_t *row)
{
    losses_count(l->pruned_before, losses_text(row, "sku"), losses_number(row, "units"));
}

static void take_stray(struct losses *l, json_t *row)
{
    json_object_set_new(json_object_get(row, "payload"), "is_stray", json_true());
    json_array_append(l->strays, row);
}

static void take_last_index(struct losses *l, json_t *row)
{
    int64_t index = losses_number(row, "index");
    l->last_index = index > l->last_index ? index : l->last_index;
}

static void take_entry(struct losses *l, json_t *row)
{
    if (!losses_is_action(row, "key.remove") || losses_has_api_key(row)) {
        json_array_append(l->entries, row);
        l->any = l->any || !losses_is_repeated_raise(row);
    }
}

static void take_payment(struct losses *l, json_t *row)
{
    json_object_set(l->payments, losses_text(row, "order"), json_object_get(row, "payment"));
}

static void take_allowance(struct losses *l, json_t *row)
{
    const char *sale = losses_text(row, "sale");
    json_object_set(losses_object(l->allowances, sale), losses_text(row, "sku"),
                    json_object_get(row, "allowance"));
}

enum ctl_exit losses_fail_read(PGconn *c, const char *why)
{
    ctl_say("cannot read the losses from PostgreSQL: %s", why != NULL ? why : postgres_error(c));
    ctl_hint("holdfastctl cluster resume --dry-run, with the URL of the schema's owner");
    return CTL_FAILURE;
}

/* Decodes every text in a row. An explicit list of the values that are left stands in for recursion. */
static void decode_texts(json_t *row)
{
    json_t *left = json_pack("[O]", row), *member;
    struct text text = TEXT_INIT;
    const char *name;
    CHECK(left != NULL);
    for (size_t i = 0; i < json_array_size(left); i++) {
        json_t *value = json_array_get(left, i);
        if (json_is_string(value)) {
            text_clear(&text);
            text_appendf(&text, "%s", json_string_value(value));
            uint32_t size = stored_text_decode(text.data, (uint32_t)text.len);
            CHECK(size == text.len || json_string_setn(value, text.data, size) == 0);
        } else if (json_is_array(value)) {
            json_array_extend(left, value);
        }
        json_object_foreach(value, name, member)
        {
            json_array_append(left, member);
        }
    }
    text_close(&text);
    json_decref(left);
}

/* Passes each row of a query, which has one JSON column, to `take`. A cursor keeps large answers in pieces. */
static enum ctl_exit read_rows(struct losses *l, PGconn *c, const char *query,
                               void (*take)(struct losses *l, json_t *row))
{
    bool may_be_escaped = stored_text_may_be_escaped(PQparameterStatus(c, "server_encoding"));
    struct text sql = TEXT_INIT;
    text_appendf(&sql, "DECLARE losses NO SCROLL CURSOR FOR %s", query);
    postgres_begin(c, "READ ONLY", 0);
    enum ctl_exit rv = postgres_execute(c, text_cstring(&sql)) ? CTL_OK : losses_fail_read(c, NULL);
    text_close(&sql);
    for (int count = 1; rv == CTL_OK && count > 0;) {
        PGresult *rows = PQexec(c, "FETCH 10000 FROM losses");
        rv = PQresultStatus(rows) == PGRES_TUPLES_OK ? CTL_OK : losses_fail_read(c, NULL);
        count = PQntuples(rows);
        for (int i = 0; rv == CTL_OK && i < count; i++) {
            json_t *row = json_loads(PQgetvalue(rows, i, 0), 0, NULL);
            if (row == NULL) {
                rv = losses_fail_read(c, "a row is not valid JSON in UTF-8");
                break;
            }
            if (may_be_escaped) {
                decode_texts(row);
            }
            take(l, row);
            json_decref(row);
        }
        PQclear(rows);
    }
    (void)postgres_execute(c, "ROLLBACK");
    return rv;
}

static enum ctl_exit read_servers(struct losses *l, struct ctl_servers *s, const char *query,
                                  void (*take)(struct losses *l, json_t *row))
{
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; rv == CTL_OK && i < s->known.count; i++) {
        rv = read_rows(l, s->connections[i], query, take);
    }
    return rv;
}

uint64_t losses_old_below(const struct losses *l)
{
    return l->backup.new_index - SAME_CLUSTER;
}

/* Reads what only SKUs with missing units need. */
static enum ctl_exit read_for_missing_units(struct losses *l, struct ctl_servers *s)
{
    char sql[512];
    snprintf(sql, sizeof sql, BACKUP_SEQUENCE_SQL, losses_old_below(l));
    enum ctl_exit rv = read_servers(l, s, sql, take_backup_sequence);
    losses_find_first_gap(l);
    snprintf(sql, sizeof sql, OVERSOLD_SQL, losses_old_below(l));
    return rv == CTL_OK ? read_servers(l, s, sql, take_oversold) : rv;
}

enum ctl_exit losses_read(struct losses *l, struct ctl_servers *s)
{
    const struct backup_point *b = &l->backup;
    uint64_t old_below = losses_old_below(l);
    char sql[4096];
    enum ctl_exit rv = losses_read_origin(l, s);
    snprintf(sql, sizeof sql, LAST_INDEX_SQL, b->time_ms);
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_last_index) : rv;
    snprintf(sql, sizeof sql, EVENTS_SQL, b->time_ms, l->last_index - SAME_CLUSTER, "<>");
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_event) : rv;
    snprintf(sql, sizeof sql, EVENTS_SQL, b->time_ms, l->last_index - SAME_CLUSTER, "=");
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_import) : rv;
    if (rv == CTL_OK && json_object_size(l->pruned_shipped) > 0) {
        snprintf(sql, sizeof sql, PRUNED_SHIPPED_SQL, old_below);
        rv = read_servers(l, s, sql, take_pruned_shipped);
    }
    rv = rv == CTL_OK ? read_for_missing_units(l, s) : rv;
    snprintf(sql, sizeof sql, STRAYS_SQL, b->time_ms, l->last_index - SAME_CLUSTER);
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_stray) : rv;
    losses_take_strays(l);
    snprintf(sql, sizeof sql, PAYMENTS_SQL, b->time_ms);
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_payment) : rv;
    snprintf(sql, sizeof sql, ALLOWANCES_SQL, old_below);
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_allowance) : rv;
    uint64_t after = b->index != 0 ? b->index : old_below;
    snprintf(sql, sizeof sql, ACCEPTED_LOSS_SQL, BATCH_COMMANDS_MAX, old_below, BATCH_COMMANDS_MAX,
             after, b->time_ms, BATCH_COMMANDS_MAX, old_below);
    rv = rv == CTL_OK ? read_servers(l, s, sql, take_entry) : rv;
    snprintf(sql, sizeof sql, ENTRIES_SQL, BATCH_COMMANDS_MAX, old_below, BATCH_COMMANDS_MAX, after,
             b->time_ms, losses_after_dump_sql);
    return rv == CTL_OK ? read_servers(l, s, sql, take_entry) : rv;
}
