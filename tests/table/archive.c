/* Owns: what PostgreSQL would have of orders, taken from the events as the persister gets them, and
 * the recalls made of it. */
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/table/scenario.h"

#include <string.h>

#include "base/check.h"

static struct str keep_text(struct archived_order *a, struct str text)
{
    char *at = a->texts + a->texts_size;
    CHECK(a->texts_size + text.len <= sizeof a->texts);
    memcpy(at, text.ptr, text.len);
    a->texts_size += text.len;
    return (struct str){at, text.len};
}

static struct archived_order *find(struct scenario *s, uint64_t order)
{
    for (int i = 0; i < s->archive_count; i++) {
        if (s->archive[i].row.order.id == order) {
            return &s->archive[i];
        }
    }
    CHECK(s->archive_count < ARCHIVE_MAX);
    struct archived_order *added = &s->archive[s->archive_count++];
    memset(added, 0, sizeof *added); /* It may have been used before the last `init`. */
    return added;
}

static uint32_t consumed_by(const struct scenario *s, const struct event_view *v, uint32_t line)
{
    bool consumes =
        v->kind == EVENT_ORDER_REFUNDED && !v->restocked && engine_format(s->engine) >= 5;
    return consumes ? (uint32_t)v->refund.quantity[line] : 0;
}

/* A refund lowers `shipped` in the event before its own, which consumed_shipped keeps until then. */
static void follow_shipments(const struct scenario *s, const struct event_view *v,
                             const struct order_view *before, struct order_view *row)
{
    bool is_refund = v->kind == EVENT_ORDER_REFUNDED || v->kind == EVENT_ORDER_PARTIALLY_REFUNDED;
    for (uint32_t i = 0; i < row->lines_count; i++) {
        struct line_view *line = &row->lines[i];
        line->shipped = before->lines[i].shipped;
        line->consumed_shipped = before->lines[i].consumed_shipped;
        if (v->shipment != SHIPMENT_NONE) {
            bool is_lowered = v->shipment == SHIPMENT_REFUND && v->refund.quantity[i] < 0;
            line->shipped = v->refund.total_quantity[i];
            line->consumed_shipped = is_lowered ? (uint32_t)-v->refund.quantity[i] : 0;
        } else if (line->consumed == 0) {
            line->consumed_shipped = 0;
        }
    }
    row->written_off_event = before->written_off_event;
    if (is_refund) {
        bool is_dated = v->kind == EVENT_ORDER_REFUNDED && engine_format(s->engine) >= 9;
        row->written_off_event = is_dated ? v->sequence : 0;
    }
}

static bool is_platform_refund(const struct scenario *s, const struct event_view *v)
{
    bool is_refund = v->kind == EVENT_ORDER_REFUNDED || v->kind == EVENT_ORDER_PARTIALLY_REFUNDED;
    return is_refund && v->refund.amount > 0 && str_equal(v->by, STR_LITERAL("platform")) &&
           engine_format(s->engine) >= 10;
}

void scenario_archive_events(struct scenario *s)
{
    static struct event_view v;
    while (engine_initialized(s->engine) &&
           engine_read_events(s->engine, s->archived, &v, 1) == 1) {
        s->archived = v.sequence + 1;
        if (v.order.id == 0 || v.kind == EVENT_PAYMENT_REJECTED) {
            continue;
        }
        struct archived_order *a = find(s, v.order.id);
        char paid_with[KEY_SIZE_MAX + 1];
        str_copy(paid_with, sizeof paid_with,
                 v.kind == EVENT_ORDER_PAID || v.kind == EVENT_ORDER_REFUND_DUE
                     ? v.payment
                     : a->row.order.payment);
        a->texts_size = 0;
        struct order_view *row = &a->row.order;
        const struct order_view before = *row;
        bool same_units = v.kind == EVENT_ORDER_UPDATED || v.shipment != SHIPMENT_NONE;
        *row = v.order;
        row->status = v.status;
        row->version = v.version;
        row->sale = keep_text(a, v.sale);
        row->user = keep_text(a, v.user);
        row->reference = keep_text(a, v.order.reference);
        row->payment = keep_text(a, str_from(paid_with));
        row->refunded_amount = v.status == ORDER_PAID || v.status == ORDER_REFUND_DUE
                                   ? (same_units ? before.refunded_amount : v.refund.total_amount)
                                   : 0;
        row->changed_ms = v.time_ms;
        row->changed_index = v.index;
        row->rehearsal = v.rehearsal;
        for (uint32_t i = 0; i < v.order.lines_count; i++) {
            row->lines[i].sku = keep_text(a, v.order.lines[i].sku);
            row->lines[i].refunded = v.status != ORDER_PAID ? 0
                                     : same_units           ? before.lines[i].refunded
                                                            : v.refund.total_quantity[i];
            row->lines[i].consumed = same_units ? before.lines[i].consumed : consumed_by(s, &v, i);
        }
        follow_shipments(s, &v, &before, row);
        row->has_platform_refund = before.has_platform_refund || is_platform_refund(s, &v);
        for (uint32_t i = 0; i < v.order.extras.count; i++) {
            row->extras.items[i].label = keep_text(a, v.order.extras.items[i].label);
        }
    }
}

void scenario_copy_row(struct archived_order *copy, const struct command_recall *row)
{
    copy->row = *row;
    copy->texts_size = 0;
    struct order_view *o = &copy->row.order;
    if (o->status == ORDER_NONE) {
        return;
    }
    o->sale = keep_text(copy, o->sale);
    o->user = keep_text(copy, o->user);
    o->reference = keep_text(copy, o->reference);
    o->payment = keep_text(copy, o->payment);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        o->lines[i].sku = keep_text(copy, o->lines[i].sku);
    }
    for (uint32_t i = 0; i < o->extras.count; i++) {
        o->extras.items[i].label = keep_text(copy, o->extras.items[i].label);
    }
}

struct command_recall scenario_read_archive(struct scenario *s, uint64_t order)
{
    struct command_recall row = {.order = {.id = order}};
    for (int i = 0; i < s->archive_count; i++) {
        if (s->archive[i].row.order.id == order) {
            row = s->archive[i].row;
        }
    }
    row.read_index = s->index;
    return row;
}

struct command_user_recall scenario_read_user(struct scenario *s, struct str sale, struct str user)
{
    static struct order_view in_memory;
    struct command_user_recall totals = {.sale = sale, .user = user, .read_index = s->index};
    for (int i = 0; i < s->archive_count; i++) {
        const struct order_view *o = &s->archive[i].row.order;
        if (o->status != ORDER_PAID || o->replaced_by != 0 || !str_equal(o->sale, sale) ||
            !str_equal(o->user, user) || engine_get_order(s->engine, o->id, &in_memory)) {
            continue;
        }
        totals.orders++;
        for (uint32_t line = 0; line < o->lines_count; line++) {
            totals.units += o->lines[line].quantity - o->lines[line].refunded;
        }
    }
    return totals;
}
