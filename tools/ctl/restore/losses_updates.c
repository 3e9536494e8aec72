/* The lost changes of orders that the backup has: deadlines, texts, extras, payments under way and closed exchanges. See losses.h.
 *
 * Only the deadline of a payment under way is repeated, because the order would expire while the buyer's money travels. The
 * event does not name that payment, so the order is extended. Everything else is listed. */
#include <inttypes.h>

#include "base/clock.h"
#include "proto/command/reply.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

static enum ctl_exit replay_hold(struct losses *l, const char *id, const json_t *event,
                                 const Holdfast__Order *order)
{
    const char *pay_by = losses_text(event, "pay_by");
    struct command c = {.kind = COMMAND_ORDER_EXTEND,
                        .key = str_from(losses_key(l, "extend", id)),
                        .order_extend = {.order = order->id}};
    struct reply reply = {.result = RESULT_OK};
    enum ctl_exit rv = CTL_OK;
    if (clock_parse_rfc3339(str_from(pay_by), &c.order_extend.pay_by_ms) == 0 &&
        c.order_extend.pay_by_ms > order->pay_by_ms) {
        rv = losses_submit(l, &c, &reply);
    }
    json_t *row = losses_add(
        l, "order_change", id, reply.result == RESULT_OK ? LOSS_REPLAYED : LOSS_MANUAL,
        "a payment is under way, and the order %s it until %s: resend the platform's event "
        "payment.pending when selling has resumed",
        reply.result == RESULT_OK ? "waits for" : "should wait for", pay_by);
    losses_set_change(row, "payment.pending", "{s:s}", "pay_by", pay_by);
    losses_add_task(row, "resend_payment_events");
    if (reply.result != RESULT_OK) {
        losses_set_obstacle(row, "refused");
    }
    return rv;
}

static enum ctl_exit settle_deadline(struct losses *l, const char *id, const json_t *event,
                                     const Holdfast__Order *order)
{
    const char *pay_by = losses_text(event, "pay_by");
    bool pending = json_object_get(event, "payment_pending") != NULL;
    char present[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(order->pay_by_ms, present);
    if (pending && !order->payment_pending) {
        return replay_hold(l, id, event, order);
    }
    if (!pending && order->payment_pending) {
        json_t *row =
            losses_add(l, "order_change", id, LOSS_MANUAL,
                       "the payment that was under way has failed: resend the platform's event "
                       "payment.failed when selling has resumed");
        losses_set_change(row, "payment.failed", "{}");
        losses_add_task(row, "resend_payment_events");
    }
    if (strcmp(pay_by, present) > 0) {
        json_t *row = losses_add(l, "order_change", id, LOSS_MANUAL,
                                 "the payment deadline was extended to %s", pay_by);
        losses_set_change(row, "order.extend", "{s:s}", "pay_by", pay_by);
        losses_add_command(row, "command", "order extend %s --until %s --idempotency-key %s", id,
                           shell_word(pay_by), losses_key(l, "extend", id));
    }
    return CTL_OK;
}

/* currency: see money_spell. */
static const char *write_extras_command(struct text *t, const char *id, const json_t *extras,
                                        const char *currency)
{
    text_appendf(t, "order set %s%s", id, json_array_size(extras) == 0 ? " --extra ''" : "");
    for (size_t i = 0; i < json_array_size(extras); i++) {
        const json_t *extra = json_array_get(extras, i);
        char amount[MONEY_TEXT_SIZE];
        text_appendf(t, " --extra=%s=%s", shell_word(losses_text(extra, "label")),
                     money_spell(losses_number(extra, "amount"), currency, amount));
    }
    return text_cstring(t);
}

static void list_extras(struct losses *l, const char *id, const json_t *event,
                        const Holdfast__Order *order)
{
    const json_t *extras = json_object_get(event, "extras");
    bool same = json_array_size(extras) == order->n_extras;
    for (size_t i = 0; i < json_array_size(extras); i++) {
        const char *label = losses_text(json_array_get(extras, i), "label");
        int64_t amount = losses_number(json_array_get(extras, i), "amount");
        same = same && strcmp(label, order->extras[i]->label) == 0 &&
               amount == order->extras[i]->amount;
    }
    if (!same) {
        json_t *row = losses_add(l, "order_change", id, LOSS_MANUAL,
                                 "the extras were changed, and so was the total to pay");
        losses_set_change(row, "order.extras", "{s:o}", "extras",
                          extras != NULL ? json_deep_copy(extras) : json_array());
        losses_set_money(row, json_object_get(event, "amount"), json_object_get(event, "currency"));
        struct text typed = TEXT_INIT, step = TEXT_INIT;
        losses_add_command_with_amounts(row,
                                        write_extras_command(&typed, id, extras, order->currency),
                                        write_extras_command(&step, id, extras, nullptr));
        text_close(&typed);
        text_close(&step);
    }
}

static void list_texts(struct losses *l, const char *id, const json_t *event,
                       const Holdfast__Order *order)
{
    const char *reference = losses_text(event, "reference"), *note = losses_text(event, "note");
    if (strcmp(reference, order->reference) != 0 || strcmp(note, order->note) != 0) {
        json_t *row =
            losses_add(l, "order_change", id, LOSS_MANUAL, "the reference or note was changed");
        losses_set_change(row, "order.texts", "{s:o, s:o}", "reference",
                          ctl_text_or_null(reference), "note", ctl_text_or_null(note));
        losses_add_command(row, "command", "order set %s --reference=%s", id,
                           shell_word(reference));
        if (strcmp(note, order->note) != 0) {
            losses_add_command(row, "command", "order set %s --note=%s", id, shell_word(note));
        }
    }
}

json_t *losses_list_closing(struct losses *l, const json_t *event, bool is_new)
{
    bool closed = json_object_get(event, "exchanges_closed") != NULL;
    json_t *row =
        losses_add(l, "order_change", losses_text(event, "order"), LOSS_MANUAL,
                   "the order was %s to its buyer's exchanges", closed ? "closed" : "opened");
    losses_set_change(row, "order.exchanges_closed", "{s:b}", "exchanges_closed", closed);
    losses_add_order_command(row, "set", is_new, "--exchanges %s", closed ? "closed" : "open");
    return row;
}

enum ctl_exit losses_settle_update(struct losses *l, const json_t *event, bool is_unpaid)
{
    const char *id = losses_text(event, "order");
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_order(l, id, &response);
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Order *order = response->orders->items[0];
    if (is_unpaid && order->status == ORDER_PENDING_PAYMENT) {
        rv = settle_deadline(l, id, event, order);
        list_extras(l, id, event, order);
    }
    list_texts(l, id, event, order);
    if ((json_object_get(event, "exchanges_closed") != NULL) != (order->exchanges_closed != 0)) {
        (void)losses_list_closing(l, event, false);
    }
    ctl_free(response);
    return rv;
}
