/* Owns: an order that comes back from PostgreSQL, as bytes. */
#include "proto/command/command_internal.h"

/* Each SKU once. Returns their price. */
static int64_t code_recalled_lines(struct codec *c, struct order_view *q)
{
    uint8_t count = (uint8_t)q->lines_count;
    int64_t amount = 0;
    uint64_t units = 0;
    code_u8(c, &count, 1, ORDER_LINES_MAX);
    code_only_if(c, count <= ORDER_LINES_MAX);
    q->lines_count = c->reading ? count : q->lines_count;
    for (uint32_t i = 0; !c->failed && i < q->lines_count; i++) {
        code_id(c, &q->lines[i].sku);
        code_u32(c, &q->lines[i].quantity, 1, ORDER_UNITS_MAX);
        code_i64(c, &q->lines[i].unit_price, 0, UNIT_PRICE_MAX);
        code_u32(c, &q->lines[i].refunded, 0, q->status == ORDER_PAID ? q->lines[i].quantity : 0);
        units += q->lines[i].quantity; /* a line may be the sum of several of the command's */
        code_rule(c, units <= ORDER_UNITS_MAX);
        for (uint32_t j = 0; j < i; j++) {
            code_rule(c, !str_equal(q->lines[j].sku, q->lines[i].sku));
        }
        amount += c->wrong ? 0 : q->lines[i].unit_price * (int64_t)q->lines[i].quantity;
    }
    return amount;
}

bool command_recall_has_format_9(const struct order_view *q)
{
    bool has_shipped = false;
    /* The codec also asks about a command whose count it has refused. */
    for (uint32_t i = 0; i < q->lines_count && i < ORDER_LINES_MAX; i++) {
        has_shipped = has_shipped || q->lines[i].shipped > 0 || q->lines[i].consumed_shipped > 0;
    }
    return q->status != ORDER_NONE &&
           (has_shipped || q->written_off_event != 0 || q->has_platform_refund);
}

static void code_recalled_shipments(struct codec *c, struct order_view *q)
{
    for (uint32_t i = 0; !c->failed && i < q->lines_count; i++) {
        struct line_view *line = &q->lines[i];
        bool holds_units = q->status == ORDER_PAID && line->refunded <= line->quantity;
        code_u32(c, &line->shipped, 0, holds_units ? line->quantity - line->refunded : 0);
        code_u32(c, &line->consumed_shipped, 0, line->consumed);
    }
    code_u64(c, &q->written_off_event, 0, q->status == ORDER_REFUNDED ? UINT64_MAX : 0);
    if (CODE_MORE(c, q->has_platform_refund)) {
        code_flag(c, &q->has_platform_refund);
        code_only_if(c, q->has_platform_refund);
    }
    code_only_if(c, command_recall_has_format_9(q));
}

static bool has_since_format_8(const struct order_view *q)
{
    return q->goodwill_amount != 0 || q->strike_id != 0 || command_recall_has_format_9(q);
}

static bool has_since_format_6(const struct order_view *q)
{
    return q->extras_version != 0 || q->exchanges_closed || has_since_format_8(q);
}

static bool has_rest(const struct order_view *q)
{
    return command_recall_has_format_5(q) || has_since_format_6(q);
}

/* What formats 5, 6 and 8 to 10 add. */
static void code_recalled_rest(struct codec *c, struct order_view *q)
{
    code_u64(c, &q->paid_with, 0, UINT64_MAX);
    command_code_extras(c, &q->extras, 0, q->paid_with != 0 ? GOODS_AMOUNT_MAX : EXTRA_AMOUNT_MAX);
    if (q->paid_with != 0) { /* extras.h */
        code_rule(c, q->amount == 0 && q->extras.count >= 1 && q->extras.count <= 2 &&
                         q->paid_with != q->id &&
                         (q->status == ORDER_PAID || q->status == ORDER_REFUNDED));
        for (uint32_t i = 0; !c->failed && i < q->extras.count; i++) {
            code_rule(c, q->extras.items[i].amount <= 0);
        }
    }
    for (uint32_t i = 0; !c->failed && i < q->lines_count; i++) {
        code_u32(c, &q->lines[i].consumed, 0,
                 q->status == ORDER_REFUNDED ? q->lines[i].quantity : 0);
    }
    if (CODE_MORE(c, has_since_format_6(q))) {
        code_u64(c, &q->extras_version, 0, q->version);
        code_flag(c, &q->exchanges_closed);
        if (CODE_MORE(c, has_since_format_8(q))) {
            code_u64(c, &q->goodwill_amount, 0, (uint64_t)q->amount);
            code_u64(c, &q->strike_id, 0, UINT32_MAX);
            if (CODE_MORE(c, command_recall_has_format_9(q))) {
                code_recalled_shipments(c, q);
            }
            code_only_if(c, has_since_format_8(q));
        }
        code_only_if(c, has_since_format_6(q));
    }
}

/* Texts, and what later formats add, are only there if they are used. A 0 takes the place of texts that are not. Returns whether a
 * newer program wrote it. */
static bool code_recalled_tail(struct codec *c, struct order_view *q)
{
    if (!CODE_MORE(c, order_texts_more(q->texts) || has_rest(q))) {
        return false;
    }
    bool has_texts = c->reading ? *c->at != 0 : order_texts_more(q->texts);
    uint8_t none = 0;
    if (!has_texts) {
        code_u8(c, &none, 0, 0);
    } else if (command_code_texts(c, q->texts)) {
        return true;
    }
    if (!has_texts || CODE_MORE(c, has_rest(q))) {
        code_recalled_rest(c, q);
        code_only_if(c, !c->failed && has_rest(q));
    }
    return false;
}

bool command_code_recall(struct codec *c, struct command_recall *recall)
{
    struct order_view *q = &recall->order;
    if (c->reading) {
        memset(recall, 0, sizeof *recall);
    }
    uint8_t status = (uint8_t)q->status;
    code_u64(c, &q->id, 1, UINT64_MAX);
    code_u64(c, &recall->read_index, 1, UINT64_MAX);
    code_u8(c, &status, ORDER_NONE, ORDER_REFUNDED);
    q->status = c->reading ? (enum order_status)status : q->status;
    code_rule(c, q->status != ORDER_PENDING_PAYMENT); /* that never leaves memory */
    if (q->status == ORDER_NONE) {
        return false;
    }
    code_u64(c, &q->version, 1, ORDER_VERSION_MAX);
    code_id(c, &q->sale);
    code_id(c, &q->user);
    code_reference(c, &q->texts[ORDER_TEXT_REFERENCE]);
    code_key_or_none(c, &q->payment);
    code_currency(c, q->currency);
    code_i64(c, &q->amount, 0, INT64_MAX);
    code_i64(c, &q->refunded_amount, 0, INT64_MAX);
    code_time(c, &q->created_ms);
    code_time(c, &q->pay_by_ms);
    code_time(c, &q->changed_ms);
    code_u64(c, &q->changed_index, 0, UINT64_MAX);
    code_flag(c, &q->from_line);
    code_u64(c, &q->replaces, 0, UINT64_MAX);
    code_u64(c, &q->replaced_by, 0, UINT64_MAX);
    code_flag(c, &q->rehearsal);
    int64_t goods_amount = code_recalled_lines(c, q);
    bool newer = code_recalled_tail(c, q);
    bool has_money = q->status == ORDER_PAID || q->status == ORDER_REFUND_DUE;
    code_rule(c, !c->wrong && !c->failed && goods_amount + extras_sum(&q->extras) == q->amount);
    code_rule(c, q->refunded_amount <= (has_money ? q->amount : 0));
    return newer;
}

bool command_recall_has_format_5(const struct order_view *q)
{
    bool consumed = false;
    for (uint32_t i = 0; i < q->lines_count; i++) {
        consumed = consumed || q->lines[i].consumed > 0;
    }
    bool had_extras = q->extras.count > 0 || q->extras_version != 0;
    return q->status != ORDER_NONE && (consumed || had_extras || q->paid_with != 0);
}

bool command_recall_is_newer(const struct order_view *q)
{
    int64_t refunded = 0;
    uint64_t units_left = 0;
    for (uint32_t i = 0; i < q->lines_count; i++) {
        refunded += q->lines[i].unit_price * (int64_t)q->lines[i].refunded;
        units_left += (uint64_t)q->lines[i].quantity - q->lines[i].refunded;
    }
    return q->status != ORDER_NONE && (units_left == 0 || q->refunded_amount < refunded);
}
