/* See archive_rows.h. */
#include "storage/postgres/reader/archive_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/stored_text.h"
#include "storage/postgres/reader/archive_columns.h"
#include "storage/postgres/reader/archive_history.h"

struct archive_answer *archive_answer_away(const char *reason)
{
    struct archive_answer *a = calloc(1, sizeof *a);
    CHECK(a != NULL);
    a->outcome = ARCHIVE_AWAY;
    str_copy(a->reason, sizeof a->reason, str_from(reason));
    return a;
}

struct archive_answer *archive_answer_elsewhere(void)
{
    struct archive_answer *a =
        archive_answer_away("the shard is on none of the PostgreSQL servers that this node knows: "
                            "it is being moved, or a server is missing from postgres-servers-file");
    a->is_elsewhere = true;
    return a;
}

void archive_answer_free(struct archive_answer *answer)
{
    while (answer != NULL) {
        struct archive_answer *parts = answer->parts;
        if (answer->entries != NULL) {
            arena_close(&answer->arena);
        }
        free(answer);
        answer = parts;
    }
}

static uint64_t number(const PGresult *rows, int row, int column)
{
    return strtoull(PQgetvalue(rows, row, column), NULL, 10);
}

struct str archive_keep_text(const PGresult *rows, int row, int column, char **at)
{
    struct str s = {*at, (uint32_t)PQgetlength(rows, row, column)};
    memcpy(*at, PQgetvalue(rows, row, column), s.len);
    *at += s.len;
    return s;
}

const char *archive_find_trouble(const uint8_t cluster_id[16], const char *cluster, uint64_t has,
                                 uint64_t needed)
{
    char mine[33];
    for (size_t i = 0; i < 16; i++) {
        snprintf(mine + 2 * i, sizeof mine - 2 * i, "%02x", cluster_id[i]);
    }
    if (cluster[0] == '\0') {
        return "the database has no orders of this cluster yet";
    } else if (strcmp(cluster, mine) != 0) {
        return "the database belongs to another cluster";
    } else if (has < needed) {
        return "the database lacks orders that it once had: it is a lagging standby, or was "
               "restored";
    }
    return NULL;
}

/* NULL: the rows can be relied on. */
static const char *find_trouble(const struct archive_question *q, const uint8_t cluster_id[16],
                                const PGresult *rows, int row)
{
    bool empty = number(rows, row, COLUMN_SHARDS) == 0; /* the merged list needs it all the same */
    return archive_find_trouble(cluster_id, PQgetvalue(rows, row, COLUMN_CLUSTER),
                                empty ? q->persisted : number(rows, row, COLUMN_SEQUENCE),
                                q->persisted);
}

/* A word of an enum, of which there are few. */
static bool read_word(const char *word, const char *(*name)(unsigned value), uint32_t *value)
{
    for (*value = 0; *value < 16; (*value)++) {
        if (strcmp(word, name(*value)) == 0) {
            return true;
        }
    }
    return false;
}

/* Decodes a text of the answer in place. One that is too long was escaped before the database was converted to UTF8. */
static struct str decode(struct str kept, bool may_be_escaped, uint32_t size_max)
{
    if (may_be_escaped || kept.len > size_max) {
        kept.len = stored_text_decode((char *)(uintptr_t)kept.ptr, kept.len);
    }
    return str_utf8_prefix(kept, size_max);
}

/* Reads COLUMN_EXTRAS. kept: a copy of text, from which the labels borrow. */
static bool read_extras(const char *text, struct str kept, bool may_be_escaped, struct extras *out)
{
    for (size_t at = 0; at < kept.len;) {
        char *end;
        int64_t amount = strtoll(text + at, &end, 10);
        uint64_t size = strtoull(end, &end, 10);
        at = (size_t)(end - text) + 1;
        if (*end != ' ' || size > kept.len - at || out->count == EXTRAS_MAX) {
            return false;
        }
        struct str label = {kept.ptr + at, (uint32_t)size};
        out->items[out->count++] =
            (struct extra){decode(label, may_be_escaped, EXTRA_LABEL_SIZE_MAX), amount};
        at += size;
    }
    return true;
}

/* An order from the first of its rows. False: it is not as holdfast writes it. */
static bool read_order(const PGresult *rows, int row, struct order_view *o, char **at)
{
    bool may_be_escaped = stored_text_may_be_escaped(PQgetvalue(rows, row, COLUMN_ENCODING));
    bool good =
        read_extras(PQgetvalue(rows, row, COLUMN_EXTRAS),
                    archive_keep_text(rows, row, COLUMN_EXTRAS, at), may_be_escaped, &o->extras);
    o->id = number(rows, row, COLUMN_ID);
    o->written_off_event = number(rows, row, COLUMN_WRITTEN_OFF_EVENT);
    o->has_platform_refund = number(rows, row, COLUMN_HAS_PLATFORM_REFUND) != 0;
    o->payment = archive_keep_text(rows, row, COLUMN_PAYMENT, at);
    int column = COLUMN_FIELDS;
    for (size_t i = 1; i < record_order.count; i++) {
        const struct record_field *f = &record_order.fields[i];
        if (!archive_has_column(f)) {
            continue;
        }
        void *to = (char *)o + f->view_at;
        const char *value = PQgetvalue(rows, row, column);
        if (f->view_type == RECORD_STR) {
            *(struct str *)to = archive_keep_text(rows, row, column, at);
        } else if (f->view_type == RECORD_CHARS) {
            good = good && str_copy(to, sizeof o->currency, str_from(value));
        } else if (f->view_type == RECORD_BOOL) {
            *(bool *)to = value[0] == 't';
        } else if (f->name != NULL) {
            good = good && read_word(value, f->name, to);
        } else {
            *(int64_t *)to = strtoll(value, NULL, 10);
        }
        column++;
    }
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        o->texts[i] = decode(o->texts[i], may_be_escaped, order_text_rules[i].size_max);
    }
    return good && o->status != ORDER_NONE;
}

/* Of an order that an older release refunded, the row may not say how much: it was all. */
static void complete_refund(struct order_view *o)
{
    bool all = o->status == ORDER_REFUNDED;
    o->refunded_amount = all ? o->amount : o->refunded_amount;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        o->lines[i].refunded = all ? o->lines[i].quantity : o->lines[i].refunded;
    }
}

/* Adds the order lines of a row. False: they are not as holdfast writes them. */
static bool read_lines(const PGresult *rows, int row, struct order_view *o, char **at)
{
    const char *text = PQgetvalue(rows, row, COLUMN_LINES);
    struct str kept = archive_keep_text(rows, row, COLUMN_LINES, at);
    for (const char *next = text; *next != '\0';) {
        int64_t numbers[LINE_NUMBERS];
        for (int i = 0; i < LINE_NUMBERS; i++) {
            char *end;
            numbers[i] = strtoll(next, &end, 10);
            if (*end != ',') {
                return false;
            }
            next = end + 1;
        }
        size_t size = strcspn(next, "\n");
        if (size == 0 || next[size] == '\0' || o->lines_count == ORDER_LINES_MAX) {
            return false;
        }
        o->lines[o->lines_count++] =
            (struct line_view){.sku = {kept.ptr + (next - text), (uint32_t)size},
                               .quantity = (uint32_t)numbers[LINE_QUANTITY],
                               .unit_price = numbers[LINE_UNIT_PRICE],
                               .refunded = (uint32_t)numbers[LINE_REFUNDED],
                               .shipped = (uint32_t)numbers[LINE_SHIPPED],
                               .consumed = (uint32_t)numbers[LINE_CONSUMED],
                               .consumed_shipped = (uint32_t)numbers[LINE_CONSUMED_SHIPPED]};
        next += size + 1;
    }
    return kept.len > 0;
}

/* At least what the texts need. */
static size_t texts_size(const PGresult *rows, int first, int end)
{
    size_t size = 0;
    for (int row = first; row < end; row++) {
        for (int column = COLUMN_PAYMENT; column < PQnfields(rows); column++) {
            size += (size_t)PQgetlength(rows, row, column);
        }
    }
    return size;
}

static uint32_t count_orders(const PGresult *rows, int first, int end)
{
    uint32_t count = 0;
    for (int row = first; row < end && !PQgetisnull(rows, row, COLUMN_ID); row++) {
        count += row == first || number(rows, row, COLUMN_ID) != number(rows, row - 1, COLUMN_ID);
    }
    return count;
}

static struct archive_answer *read_orders(const PGresult *rows, int first, int end)
{
    uint32_t count = count_orders(rows, first, end);
    struct archive_answer *a =
        check_malloc(sizeof *a + count * sizeof a->orders[0] + texts_size(rows, first, end));
    memset(a, 0, sizeof *a);
    a->outcome = count > 0 ? ARCHIVE_FOUND : ARCHIVE_ABSENT;
    a->shards = (uint32_t)number(rows, first, COLUMN_SHARDS);
    a->shards_sum = number(rows, first, COLUMN_SHARDS_SUM);
    a->persisted = a->shards == 0 ? UINT64_MAX : number(rows, first, COLUMN_SEQUENCE);
    a->paid_order = number(rows, first, COLUMN_PAID_ORDER);
    char *at = (char *)&a->orders[count];
    bool sound = true;
    for (int row = first; row < end && count > 0 && sound; row++) {
        struct order_view *o = a->count > 0 ? &a->orders[a->count - 1] : NULL;
        if (o == NULL || number(rows, row, COLUMN_ID) != o->id) {
            o = &a->orders[a->count++];
            memset(o, 0, ORDER_VIEW_SIZE(0));
            sound = read_order(rows, row, o, &at);
        }
        sound = sound && read_lines(rows, row, o, &at);
    }
    if (!sound) {
        archive_answer_free(a);
        return archive_answer_away(
            "an order in the database has values that holdfast did not write");
    }
    for (uint32_t i = 0; i < a->count; i++) {
        complete_refund(&a->orders[i]);
    }
    return a;
}

static void end_page(const struct archive_question *q, const PGresult *rows,
                     struct archive_answer *a)
{
    a->outcome = ARCHIVE_FOUND;
    a->complete_from =
        a->count == q->limit ? a->orders[a->count - 1].id : number(rows, 0, COLUMN_WINDOW_END);
    if (a->count > 1 && PQntuples(rows) > ORDER_PAGE_LINES_MAX) {
        a->count--; /* the query may have cut off its order lines */
        a->complete_from = a->orders[a->count - 1].id;
    }
}

struct archive_answer *archive_read_rows(const struct archive_question *q,
                                         const uint8_t cluster_id[16], const PGresult *rows,
                                         int row)
{
    if (q->history.kind != HISTORY_NONE) {
        return archive_read_history(&q->history, cluster_id, rows);
    }
    if (PQnfields(rows) <= COLUMN_FIELDS || row >= PQntuples(rows)) {
        return archive_answer_away("PostgreSQL returned an unexpected result");
    }
    if (!PQgetisnull(rows, row, COLUMN_CLUSTER) && PQgetisnull(rows, row, COLUMN_SEQUENCE) &&
        number(rows, row, COLUMN_SHARDS) > 0) {
        return archive_answer_elsewhere();
    }
    const char *trouble = find_trouble(q, cluster_id, rows, row);
    if (trouble != NULL) {
        return archive_answer_away(trouble);
    }
    if (q->id != 0) {
        return read_orders(rows, row, row + 1);
    }
    struct archive_answer *a = read_orders(rows, 0, PQntuples(rows));
    if (a->outcome != ARCHIVE_AWAY) {
        end_page(q, rows, a);
    }
    return a;
}
