/* Owns: an order that comes back from PostgreSQL, as bytes. */
#include "proto/command/command_internal.h"

/* Each SKU once, and the money of the order is that of its lines. */
static void code_recalled_lines(struct codec *c, struct order_view *q)
{
    uint8_t count = (uint8_t)q->lines_count;
    bool has_money = q->status == ORDER_PAID || q->status == ORDER_REFUND_DUE;
    int64_t amount = 0;
    uint64_t units = 0;
    code_u8(c, &count, 1, ORDER_LINES_MAX);
    code_only_if(c, count <= ORDER_LINES_MAX);
    q->lines_count = c->reading ? count : q->lines_count;
    for (uint32_t i = 0; !c->failed && i < q->lines_count; i++) {
        code_id(c, &q->lines[i].sku);
        code_u32(c, &q->lines[i].quantity, 1, ORDER_LINES_MAX * QUANTITY_MAX);
        code_i64(c, &q->lines[i].unit_price, 0, UNIT_PRICE_MAX);
        code_u32(c, &q->lines[i].refunded, 0, q->status == ORDER_PAID ? q->lines[i].quantity : 0);
        units += q->lines[i].quantity; /* a line may be the sum of several of the command's */
        code_rule(c, units <= (uint64_t)ORDER_LINES_MAX * QUANTITY_MAX);
        for (uint32_t j = 0; j < i; j++) {
            code_rule(c, !str_equal(q->lines[j].sku, q->lines[i].sku));
        }
        amount += c->wrong ? 0 : q->lines[i].unit_price * (int64_t)q->lines[i].quantity;
    }
    code_rule(c, amount == q->amount && q->refunded_amount <= (has_money ? amount : 0));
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
    code_recalled_lines(c, q);
    return CODE_MORE(c, order_texts_more(q->texts)) && command_code_texts(c, q->texts);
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
