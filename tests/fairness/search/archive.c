/* See archive.h. A row is the encoded recall of its order, which owns all texts. */
#include "tests/fairness/search/archive.h"

#include <stdlib.h>

#include "base/check.h"
#include "engine/cluster/limits.h"
#include "engine/state/status.h"
#include "engine/views.h"

#define ROW_SIZE_MAX 768

struct archive {
    uint64_t stored; /* the sequence of the last event */
    size_t count;
    struct row {
        uint64_t id;
        enum order_status status;
        char payment[KEY_SIZE_MAX + 1];
        size_t size; /* 0: the order is unpaid, or too large */
        uint8_t recall[ROW_SIZE_MAX];
    } * rows; /* the oldest first */
};

struct archive *archive_create(void)
{
    struct archive *a = calloc(1, sizeof *a);
    CHECK(a != NULL);
    return a;
}

void archive_destroy(struct archive *a)
{
    free(a->rows);
    free(a);
}

static struct row *find_row(const struct archive *a, uint64_t order)
{
    for (size_t i = a->count; i-- > 0;) {
        if (a->rows[i].id == order) {
            return &a->rows[i];
        }
    }
    return NULL;
}

/* ---- writing ---- */

static bool is_in_use(const struct engine *e)
{
    struct command_limits limits;
    if (!engine_initialized(e) || !engine_has_database(e)) {
        return false;
    }
    engine_get_limits(e, &limits);
    return limits.idempotency_retention_ms <= ARCHIVE_RETENTION_MS_MAX;
}

static void store_event(struct archive *a, const struct engine *e, const struct event_view *event)
{
    struct command c = {.kind = COMMAND_ORDER_RECALL, .order_recall.read_index = 1};
    struct order_view *o = &c.order_recall.order;
    if (!engine_get_order(e, event->order.id, o)) {
        return;
    }
    struct row *row = find_row(a, o->id);
    if (row == NULL) {
        a->rows = realloc(a->rows, (a->count + 1) * sizeof *a->rows);
        CHECK(a->rows != NULL);
        row = &a->rows[a->count++];
        *row = (struct row){.id = o->id};
    }
    if (event->kind == EVENT_ORDER_PAID || event->kind == EVENT_ORDER_REFUND_DUE) {
        CHECK(str_copy(row->payment, sizeof row->payment, event->payment));
    }
    o->payment = str_from(row->payment);
    if (o->status == ORDER_REFUNDED) { /* a recall states refunds only of an order that has money */
        o->refunded_amount = 0;
        for (uint32_t i = 0; i < o->lines_count; i++) {
            o->lines[i].refunded = 0;
        }
    }
    row->status = o->status;
    row->size = command_encode(&c, row->recall, sizeof row->recall);
}

void archive_store(struct archive *a, const struct engine *e)
{
    struct event_view event;
    while (is_in_use(e) && a->stored + 1 < engine_events_next(e)) {
        if (engine_read_events(e, ++a->stored, &event, 1) == 1) {
            store_event(a, e, &event);
        }
    }
}

bool archive_acknowledge(const struct archive *a, const struct engine *e, struct command *c)
{
    if (!is_in_use(e) || a->stored <= engine_events_acked(e, 0)) {
        return false;
    }
    *c = (struct command){.kind = COMMAND_PERSIST_ACK,
                          .persist_ack = {.count = 1, .acks = {{.sequence = a->stored}}}};
    return true;
}

/* ---- reading ---- */

bool archive_read(const struct archive *a, uint64_t order, struct order_view *out)
{
    struct command c;
    const struct row *row = find_row(a, order);
    if (row == NULL || row->size == 0) {
        return false;
    }
    CHECK(command_decode(&c, row->recall, row->size) == 0);
    *out = c.order_recall.order;
    return true;
}

uint32_t archive_list(const struct archive *a, const struct engine *e, uint32_t statuses,
                      uint64_t *ids, uint32_t max)
{
    uint32_t count = 0;
    for (size_t i = a->count; i-- > 0 && count < max;) {
        struct order_view v;
        const struct row *row = &a->rows[i];
        if ((statuses >> row->status & 1) != 0 && !engine_get_order(e, row->id, &v)) {
            ids[count++] = row->id;
        }
    }
    return count;
}

static void sum_departed(const struct archive *a, const struct engine *e,
                         struct command_user_recall *totals)
{
    for (const struct row *row = a->rows; row < a->rows + a->count; row++) {
        struct order_view o;
        if (row->status != ORDER_PAID || engine_get_order(e, row->id, &o)) {
            continue;
        }
        CHECK(archive_read(a, row->id, &o));
        if (o.replaced_by == 0 && str_equal(o.sale, totals->sale) &&
            str_equal(o.user, totals->user)) {
            totals->orders++;
            for (uint32_t i = 0; i < o.lines_count; i++) {
                totals->units += o.lines[i].quantity - o.lines[i].refunded;
            }
        }
    }
}

bool archive_recall(const struct archive *a, const struct engine *e, const struct reply *reply,
                    struct command *c)
{
    *c = (struct command){.kind = COMMAND_ORDER_RECALL, .scope = STR_LITERAL("sys")};
    uint64_t read_index = reply->index - 1; /* the rest of this batch is still to come */
    if (reply->detail != ARCHIVED_USER) {
        c->order_recall.read_index = read_index;
        return archive_read(a, reply->order, &c->order_recall.order);
    }
    const struct wanted_user wanted = engine_wanted_user(e);
    c->kind = COMMAND_USER_RECALL;
    c->user_recall = (struct command_user_recall){
        .sale = wanted.sale, .user = wanted.user, .read_index = read_index};
    sum_departed(a, e, &c->user_recall);
    return true;
}
