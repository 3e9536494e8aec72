/* The money of a failed refund has come back to the shop and belongs to the buyer, like a payment that paid no order. It is
 * therefore listed as an unmatched payment, and the order keeps its refund. Events, PostgreSQL and the audit need no other case.
 *
 * The entry has the payment's ID with a suffix, because the platform's reports under the ID itself must still reach the order. A
 * payment has one entry: a further failure replaces it, as a corrected report would. If a real payment is known under that ID,
 * nothing is listed. */
#include "engine/payments/failed_refund.h"

#include <sys/param.h>

#include "engine/event_queue.h"
#include "engine/payments/payment_part.h"
#include "engine/payments/payment_settle.h"
#include "engine/payments/returnable.h"
#include "proto/record/order_id.h"

#define SUFFIX STR_LITERAL("-failed")

static struct str format_id(struct str payment, char out[static KEY_SIZE_MAX])
{
    const struct str suffix = SUFFIX;
    uint32_t size = MIN(payment.len, KEY_SIZE_MAX - suffix.len);
    memcpy(out, payment.ptr, size);
    memcpy(out + size, suffix.ptr, suffix.len);
    return (struct str){out, size + suffix.len};
}

static uint32_t find_open_or_settled(const struct engine *e, struct str payment)
{
    char id[KEY_SIZE_MAX];
    uint32_t slot = record_find(e, payment_key(e, format_id(payment, id)));
    return returnable_at(e, slot)->result == RETURNABLE_REFUND_FAILED ? slot : 0;
}

uint32_t failed_refund_find(const struct engine *e, struct str payment)
{
    uint32_t slot = find_open_or_settled(e, payment);
    return returnable_at(e, slot)->returned == 0 ? slot : 0;
}

bool failed_refund_is_known(const struct engine *e, struct str payment)
{
    return find_open_or_settled(e, payment) != 0;
}

struct str failed_refund_payment(const struct returnable *debt)
{
    CHECK(debt->result == RETURNABLE_REFUND_FAILED);
    return (struct str){debt->id, debt->id_size - SUFFIX.len};
}

enum result failed_refund_check_room(const struct engine *e, struct str payment, int64_t events,
                                     struct reply *r)
{
    bool replaces = failed_refund_find(e, payment) != 0;
    if (!event_room_for(e, events + (replaces ? 1 : 0))) {
        return RESULT_BACKLOG_FULL;
    }
    return !replaces && payment_list_is_full(e) ? refuse_capacity(r, LIMIT_RETURNS) : RESULT_OK;
}

void failed_refund_list(struct engine *e, struct str payment, uint32_t order, int64_t amount,
                        int64_t covered)
{
    amount += covered;
    CHECK(amount > 0);
    const struct order *o = order_at(e, order);
    char text[KEY_SIZE_MAX];
    const struct str id = format_id(payment, text);
    struct intent in = {.key = payment_key(e, id)};
    uint32_t earlier = record_find(e, in.key);
    const struct returnable *p = returnable_at(e, earlier);
    if (earlier != 0 && p->result != RETURNABLE_REFUND_FAILED) {
        return;
    }
    if (earlier != 0 && p->returned == 0) {
        amount += p->amount - p->refunded;
        returnable_correct(e, earlier, 0);
    } else if (earlier != 0) {
        payment_forget(e, earlier);
    }
    in.command = (struct command){
        .kind = COMMAND_PAYMENT_REPORT, .key = id, .payment = {.order = o->id, .amount = amount}};
    memcpy(in.command.payment.currency, o->currency, CURRENCY_SIZE);
    struct event *v = event_add(e, EVENT_PAYMENT_UNMATCHED, order_id_shard(o->id));
    payment_describe_event(e, v, &in.command, RETURNABLE_REFUND_FAILED);
    event_payment_edit(e, event_newest(e))->order = o->id;
    returnable_add(e, &in, RETURNABLE_REFUND_FAILED, covered);
}

void failed_refund_lower(struct engine *e, uint32_t slot, int64_t owed)
{
    const struct returnable *p = returnable_at(e, slot);
    CHECK(p->result == RETURNABLE_REFUND_FAILED && p->returned == 0);
    if (owed <= 0) {
        returnable_settle(e, slot, STR_LITERAL("platform"), p->amount);
    } else if (owed < p->amount - p->refunded) {
        payment_part_returned(e, slot, p->amount - owed);
    }
}
