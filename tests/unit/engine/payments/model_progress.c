/* Payments that are under way. */
#include "tests/unit/engine/model_commands.h"

enum result model_check_not_held(const struct model_order *o, struct reply *r)
{
    if (!o->held || o->status != ORDER_PENDING_PAYMENT) {
        return RESULT_OK;
    }
    model_order_reply(o, r);
    r->pay_by_ms = o->pay_by;
    return RESULT_PAYMENT_PENDING;
}

/* A payment that has failed stays so. When the list is full, the oldest failed one makes room. */
static void note_attempt(struct model *m, struct model_order *o, struct str payment, bool failed)
{
    for (int i = 0; i < o->attempts_count; i++) {
        if (str_equal(o->attempts[i].payment, payment)) {
            o->attempts[i].failed = o->attempts[i].failed || failed;
            return;
        }
    }
    for (int i = 0; o->attempts_count == MODEL_ATTEMPTS && i < MODEL_ATTEMPTS; i++) {
        if (o->attempts[i].failed) {
            m->reached[PATH_ATTEMPT_FORGOTTEN]++;
            o->attempts_count--;
            memmove(&o->attempts[i], &o->attempts[i + 1],
                    (size_t)(o->attempts_count - i) * sizeof o->attempts[0]);
        }
    }
    if (o->attempts_count < MODEL_ATTEMPTS) {
        o->attempts[o->attempts_count].payment = payment;
        o->attempts[o->attempts_count++].failed = failed;
    }
}

static void begin_or_end_hold(struct model *m, int order, int64_t timeout, const struct command *c)
{
    struct model_order *o = &m->orders[order];
    if (o->held) {
        o->own_pay_by = o->pay_by;
    }
    int64_t earliest = o->held ? m->time + timeout : m->time;
    o->pay_by = o->own_pay_by > earliest ? o->own_pay_by : earliest;
    model_update(m, order, c);
    m->reached[o->held               ? PATH_HOLD_BEGUN
               : o->pay_by > m->time ? PATH_HOLD_ENDED
                                     : PATH_HOLD_EXPIRED]++;
    if (o->pay_by <= m->time) {
        model_expire(m, order);
    }
}

static bool is_waiting(const struct model_order *o)
{
    bool any = false;
    for (int i = 0; i < o->attempts_count; i++) {
        any = any || !o->attempts[i].failed;
    }
    return any;
}

bool model_end_hold(struct model *m, uint64_t id, struct str payment)
{
    uint64_t unknown;
    int order = model_find_order(m, model_follow_hand_over(m, id, &unknown));
    struct model_order *o = &m->orders[order >= 0 ? order : 0];
    if (order < 0 || !o->held || o->status != ORDER_PENDING_PAYMENT || o->pay_by <= m->time ||
        !model_payment_is_gone(m, payment, o) || model_room(m) < 1) {
        return false;
    }
    note_attempt(m, o, payment, true);
    o->held = is_waiting(o);
    if (!o->held) {
        m->reached[PATH_HOLD_RETURNED]++;
        begin_or_end_hold(m, order, 0, &(struct command){.scope = STR_LITERAL("pay")});
    }
    return !o->held;
}

enum result model_payment_progress(struct model *m, const struct command *c, struct reply *r)
{
    int order = model_settle(m, c->payment_progress.order);
    if (order < 0) {
        return model_unknown_order(m, c->payment_progress.order, r);
    }
    struct model_order *o = &m->orders[order], next = *o;
    int64_t timeout = (int64_t)m->sales[o->sale].now.pending_payment_timeout_ms;
    if (timeout == 0 && !o->held) {
        return RESULT_INVALID;
    }
    if (o->status != ORDER_PENDING_PAYMENT) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        return RESULT_ORDER_NOT_PAYABLE;
    }
    struct str payment = c->payment_progress.payment;
    note_attempt(m, &next, payment,
                 c->payment_progress.failed || model_payment_is_gone(m, payment, o));
    next.held = is_waiting(&next);
    bool changes = next.held != o->held;
    if (changes && !model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    *o = next;
    if (changes) {
        begin_or_end_hold(m, order, timeout, c);
    }
    model_order_reply(o, r);
    r->pay_by_ms = o->pay_by;
    r->detail = o->held ? 1 : 0;
    return RESULT_OK;
}
