/* Refunds that begin at the payment platform. */
#include "engine/views.h"
#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

#include <stdio.h>

#include "base/check.h"

static const struct str platform = {"platform", 8};

/* The newest are kept. What was forgotten stays so when the limit goes up. */
static void forget_oldest(const struct model *m, int *first, int count)
{
    int kept = (int)m->limits.orders_max;
    *first = count - kept > *first ? count - kept : *first;
}

void model_refunds_forget(struct model *m)
{
    forget_oldest(m, &m->refund_notes_first, m->refund_notes_count);
    forget_oldest(m, &m->refund_totals_first, m->refund_totals_count);
}

static struct model_refund_note *find_note(struct model *m, struct str payment)
{
    model_refunds_forget(m);
    for (int i = m->refund_notes_first; i < m->refund_notes_count; i++) {
        if (str_equal(m->refund_notes[i].payment, payment)) {
            return &m->refund_notes[i];
        }
    }
    return NULL;
}

static void note(struct model *m, const struct command *c)
{
    struct model_refund_note *n = find_note(m, c->payment_refunded.payment);
    if (c->payment_refunded.amount == 0) {
        return;
    }
    if (n == NULL) {
        CHECK(m->refund_notes_count < MODEL_RETURNS_MAX);
        n = &m->refund_notes[m->refund_notes_count++];
        n->payment = c->payment_refunded.payment;
    }
    if (n->amount < c->payment_refunded.amount) {
        n->amount = c->payment_refunded.amount;
        memcpy(n->currency, c->payment_refunded.currency, 4);
    }
}

bool model_payment_is_gone(struct model *m, struct str payment, const struct model_order *o)
{
    if (m->format < 6) {
        return false;
    }
    int known = model_find_payment(m, payment);
    if (known >= 0) {
        return m->returns[known].gone;
    }
    const struct model_refund_note *n = find_note(m, payment);
    return n != NULL && n->amount >= o->amount && strcmp(n->currency, o->currency) == 0;
}

int64_t model_refunded_before(struct model *m, const struct command *c)
{
    int64_t amount = 0;
    if (m->format < 2) {
        return 0;
    }
    int known = model_find_payment(m, c->key);
    const struct model_refund_note *n = find_note(m, c->key);
    if (known >= 0 && !m->returns[known].gone &&
        strcmp(m->returns[known].currency, c->payment.currency) == 0) {
        amount = m->returns[known].refunded;
    }
    if (n != NULL && strcmp(n->currency, c->payment.currency) == 0 && n->amount > amount) {
        amount = n->amount;
    }
    return amount < c->payment.amount ? amount : c->payment.amount;
}

/* Events from here on name the platform. */
static void sign_events(struct model *m, uint64_t from)
{
    for (; from < m->events_next; from++) {
        struct model_event *v = &m->events[from - 1];
        v->by_platform = v->kind == EVENT_ORDER_REFUNDED ||
                         v->kind == EVENT_ORDER_PARTIALLY_REFUNDED ||
                         v->shipment == SHIPMENT_REFUND;
    }
}

/* Of a payment that came too late: its order waits for the rest. */
static enum result refund_late_part(struct model *m, int order, int64_t total, struct str reason,
                                    struct reply *r)
{
    struct model_order *o = &m->orders[order];
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    int64_t now = total - o->refunded;
    o->refunded = total;
    model_set_status(m, order, ORDER_REFUND_DUE);
    struct model_event *v = model_add_order_event(m, EVENT_ORDER_PARTIALLY_REFUNDED, order);
    v->refund = (struct refund_view){.amount = now, .total_amount = total};
    str_copy(v->reason, sizeof v->reason, reason);
    model_order_reply(o, r);
    r->amount = now;
    r->refunded_amount = total;
    return RESULT_OK;
}

static enum result refund_order(struct model *m, int order, int64_t total, struct str reason,
                                struct reply *r)
{
    const struct model_order *o = &m->orders[order];
    uint64_t events = m->events_next;
    total = total < o->amount ? total : o->amount;
    if (total <= o->refunded) {
        model_order_reply(o, r);
        r->amount = 0;
        r->refunded_amount = o->refunded;
        return RESULT_OK;
    }
    if (o->status == ORDER_REFUND_DUE && total < o->amount) {
        enum result part = refund_late_part(m, order, total, reason, r);
        sign_events(m, events);
        return part;
    }
    struct command c = {.kind = COMMAND_ORDER_REFUND, .key = platform};
    c.order_refund.order = o->id;
    c.order_refund.amount = o->status == ORDER_PAID ? total - o->refunded : 0;
    c.order_refund.reason = reason;
    c.order_refund.by = platform;
    const struct reply before = *r;
    enum result result = model_order_refund(m, &c, r);
    if (result == RESULT_ORDER_OUTDATED) { /* only the money goes back */
        *r = before;
        if (!model_room_beside_margin(m, 1)) {
            return RESULT_BACKLOG_FULL;
        }
        int64_t amount = model_refund_money(m, order, c.order_refund.amount, &c, reason);
        model_order_reply(o, r);
        r->amount = amount;
        r->refunded_amount = total;
        result = RESULT_OK;
    }
    if (result == RESULT_OK && m->format >= 10) {
        m->orders[order].has_platform_refund = true;
    }
    sign_events(m, events);
    return result;
}

enum result model_refund_paid(struct model *m, int order, int64_t total, struct reply *r)
{
    struct reply own = {0};
    enum result result = refund_order(m, order, total, STR_LITERAL(""), &own);
    r->order = result == RESULT_ARCHIVED ? own.order : r->order;
    return result;
}

static enum result refund_listed_part(struct model *m, const struct command *c, int payment,
                                      struct reply *r)
{
    struct model_return *p = &m->returns[payment];
    struct reply unused = {0};
    enum result result = RESULT_OK;
    int order = p->why == RESULT_OK ? model_settle(m, p->order) : -1;
    if (p->why == RESULT_OK && order < 0 &&
        model_unknown_late_order(m, p->order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (m->format >= 3 && !model_room_beside_margin(m, order >= 0 ? 2 : 1)) {
        return RESULT_BACKLOG_FULL;
    }
    if (order >= 0) {
        result =
            refund_order(m, order, c->payment_refunded.amount, c->payment_refunded.reason, &unused);
    }
    if (result == RESULT_OK) {
        model_part_returned(m, payment, c->payment_refunded.amount);
    }
    return result;
}

static void reply_listed(const struct model_return *p, struct reply *r)
{
    r->detail = SUBJECT_PAYMENT;
    r->order = p->order;
    r->amount = p->amount;
    memcpy(r->currency, p->currency, 4);
    r->refunded_amount = p->gone ? p->amount : p->refunded;
    r->flags |= p->gone ? REPLY_RETURNED : 0;
}

static enum result refund_listed(struct model *m, const struct command *c, int payment,
                                 struct reply *r)
{
    struct model_return *p = &m->returns[payment];
    enum result result = RESULT_OK;
    if (!p->gone && strcmp(p->currency, c->payment_refunded.currency) != 0) {
        note(m, c);
        result = RESULT_AMOUNT_MISMATCH;
    } else if (!p->gone && c->payment_refunded.amount >= p->amount) {
        uint64_t events = m->events_next;
        struct command all = {.kind = COMMAND_PAYMENT_RETURNED};
        all.payment_returned.payment = c->payment_refunded.payment;
        all.payment_returned.by = platform;
        result = model_payment_returned(m, &all, r);
        p->refunded = result == RESULT_OK ? p->amount : p->refunded;
        sign_events(m, events);
    } else if (!p->gone && c->payment_refunded.amount > p->refunded) {
        result = refund_listed_part(m, c, payment, r);
    }
    if (result == RESULT_OK || result == RESULT_AMOUNT_MISMATCH) {
        reply_listed(p, r);
    }
    return result;
}

/* ---- payments that were reported anew, under an id of their own ---- */

/* The order that the platform names; if an exchange created that one, the order that has the payment. */
static uint64_t named_order(const struct model *m, const struct command *c)
{
    int order = model_find_order(m, c->payment_refunded.order);
    return order >= 0 && m->orders[order].paid_with != 0 ? m->orders[order].paid_with
                                                         : c->payment_refunded.order;
}

static int find_paid_as(struct model *m, const struct command *c, const char *ending,
                        enum order_status or_status)
{
    char text[2 * KEY_SIZE_MAX];
    struct str id = c->payment_refunded.payment;
    int size = snprintf(text, sizeof text, "%.*s%s", (int)id.len, id.ptr, ending);
    uint64_t orders[2] = {named_order(m, c), 0};
    if (size > KEY_SIZE_MAX) {
        return -1;
    }
    (void)model_payment_answer(m, str_from(text), &orders[1]);
    int known = model_find_payment(m, str_from(text));
    bool came_late = known >= 0 && !m->returns[known].spent; /* or was for no order */
    for (int i = 0; i < 2; i++) {
        int order = orders[i] != 0 ? model_find_order(m, orders[i]) : -1;
        const struct model_order *o = &m->orders[order >= 0 ? order : 0];
        if (order >= 0 && (o->status == ORDER_PAID || (o->status == or_status && !came_late)) &&
            o->payment.ptr != NULL && str_equal(o->payment, str_from(text))) {
            return order;
        }
    }
    return -1;
}

static int find_paid_anew(struct model *m, const struct command *c, enum order_status or_status)
{
    int order = find_paid_as(m, c, "-corrected", or_status);
    return order >= 0 ? order : find_paid_as(m, c, "-again", or_status);
}

static enum result refund_paid_anew(struct model *m, const struct command *c, int order,
                                    int64_t before, struct reply *r)
{
    const struct model_order *o = &m->orders[model_settle(m, m->orders[order].id)];
    if (strcmp(o->currency, c->payment_refunded.currency) != 0) {
        model_order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    enum result result =
        refund_order(m, order, c->payment_refunded.amount - before, c->payment_refunded.reason, r);
    r->flags |= result == RESULT_OK ? REPLY_RETURNED : 0;
    return result;
}

static bool is_archived(struct model *m, uint64_t order, struct reply *r)
{
    struct reply refusal = {0};
    bool archived = order != 0 && model_find_order(m, order) < 0 &&
                    model_unknown_order(m, order, &refusal) == RESULT_ARCHIVED;
    r->order = archived ? order : r->order;
    return archived;
}

/* Where the money is that the platform speaks of; -1: nowhere. */
struct money {
    int listed, order, anew;
    int64_t before;
};

static enum result find_money(struct model *m, const struct command *c, enum order_status or_status,
                              struct money *out, struct reply *r)
{
    int known = model_find_payment(m, c->payment_refunded.payment);
    int listed = known >= 0 && !m->returns[known].spent ? known : -1;
    *out = (struct money){listed, -1, -1, 0};
    if (listed >= 0 && !m->returns[listed].gone) {
        return RESULT_OK;
    }
    int order = -1;
    if (listed < 0) {
        uint64_t id = known >= 0 ? m->returns[known].order : named_order(m, c);
        (void)model_payment_answer(m, c->payment_refunded.payment, &id);
        order = id != 0 ? model_settle(m, id) : -1;
        if (order < 0 && id != 0 && model_unknown_order(m, id, r) == RESULT_ARCHIVED) {
            return RESULT_ARCHIVED;
        }
    }
    const struct model_order *o = &m->orders[order >= 0 ? order : 0];
    bool was_paid =
        o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE || o->status == ORDER_REFUNDED;
    bool is_it = o->payment.ptr != NULL ? str_equal(o->payment, c->payment_refunded.payment)
                                        : was_paid; /* under format 1 nobody noted by what */
    out->order = order >= 0 && is_it && o->amount > 0 ? order : -1;
    if (out->order >= 0 && o->status != ORDER_REFUNDED) {
        return RESULT_OK;
    }
    if (is_archived(m, named_order(m, c), r)) {
        return RESULT_ARCHIVED;
    }
    out->anew = find_paid_anew(m, c, or_status);
    int64_t was = listed >= 0 ? m->returns[listed].amount : out->order >= 0 ? o->amount : 0;
    int64_t before = listed >= 0 ? m->returns[listed].refunded : 0;
    int64_t beyond = was - (out->anew >= 0 ? m->orders[out->anew].amount : 0);
    out->before = beyond > before ? beyond : before;
    return RESULT_OK;
}

static enum result refund_total(struct model *m, const struct command *c, struct reply *r)
{
    struct money money;
    if (find_money(m, c, ORDER_PAID, &money, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (money.anew >= 0 && c->payment_refunded.amount > money.before) {
        return refund_paid_anew(m, c, money.anew, money.before, r);
    }
    if (money.listed >= 0) {
        return refund_listed(m, c, money.listed, r);
    }
    if (money.order < 0) {
        note(m, c);
        return model_not_found(r, SUBJECT_PAYMENT);
    }
    const struct model_order *o = &m->orders[money.order];
    if (strcmp(o->currency, c->payment_refunded.currency) != 0) {
        model_order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    return refund_order(m, money.order, c->payment_refunded.amount, c->payment_refunded.reason, r);
}

/* ---- money that comes again ---- */

static struct model_refund_total *find_total(struct model *m, struct str payment)
{
    model_refunds_forget(m);
    for (int i = m->refund_totals_first; i < m->refund_totals_count; i++) {
        if (str_equal(m->refund_totals[i].payment, payment)) {
            return &m->refund_totals[i];
        }
    }
    return NULL;
}

static int64_t within(int64_t low, int64_t value, int64_t high)
{
    return value < low ? low : value > high ? high : value;
}

static int64_t with_beside(const struct model_refund_total *t, int64_t total)
{
    return within(0, total, INT64_MAX - t->beside) + t->beside;
}

/* By how much the part of the total is smaller that can be of this money. */
static int64_t came_again(int64_t was, int64_t now, int64_t before, int64_t amount)
{
    return within(0, was - before, amount) - within(0, now - before, amount);
}

static bool says(const struct command *c, const char *reason)
{
    return str_equal(c->payment_refunded.reason, str_from(reason));
}

/* Of the money that has come back, the part that is a failed refund. *again: the part that the order gets back. */
static int64_t failed_part(struct model *m, const struct command *c, const struct model_order *o,
                           int64_t was, int64_t before, int64_t *again)
{
    const struct model_refund_total *t = find_total(m, c->payment_refunded.payment);
    int64_t fall = came_again(was, c->payment_refunded.amount, before, o->amount);
    int64_t reported = within(0, was - before, o->amount);
    *again = within(0, fall < reported - t->claim ? fall : reported - t->claim, o->refunded);
    if (!format_has_rule(m->format, RULE_FAILED_REFUND_STAYS_OWED) || says(c, "chargeback") ||
        says(c, "withdrawn")) {
        return 0;
    }
    if (fall <= reported - t->disputed && (says(c, "refund") || *again > t->disputed)) {
        *again = 0;
        return within(0, fall, o->refunded);
    }
    int64_t failed = within(0, *again - t->disputed, INT64_MAX);
    *again -= failed;
    return failed;
}

/* What a lower total adds to the listed debt, and what a dispute covers of it at once. */
struct new_debt {
    int64_t owed, covered;
    int events;
};

static struct new_debt find_new_debt(struct model *m, const struct command *c,
                                     const struct model_order *o, int64_t was, int64_t before)
{
    struct new_debt debt = {};
    int64_t again;
    int64_t failed = failed_part(m, c, o, was, before, &again);
    int64_t now = c->payment_refunded.amount;
    int64_t fall = came_again(was, now, before, o->amount);
    if (failed > 0 || model_had_debt(m, c->payment_refunded.payment)) {
        debt.owed = within(0, fall, o->refunded) - again;
    }
    if (format_has_rule(m->format, RULE_FAILED_REFUND_STAYS_OWED) && says(c, "refund")) {
        int64_t own = o->refunded - find_total(m, c->payment_refunded.payment)->disputed;
        debt.covered = within(0, came_again(was, now, before, INT64_MAX) - fall,
                              within(0, own - failed, INT64_MAX));
    }
    debt.events = (debt.owed + debt.covered > 0) + (debt.covered > 0);
    return debt;
}

/* Whether the order would get money back although failed refunds explain the lower total just as well. */
static bool needs_reason(struct model *m, const struct command *c, const struct model_order *o,
                         int64_t was, int64_t before, struct reply *r)
{
    int64_t again;
    (void)failed_part(m, c, o, was, before, &again);
    int64_t refunds =
        within(0, was - before, o->amount) - find_total(m, c->payment_refunded.payment)->disputed;
    bool needs = format_has_rule(m->format, RULE_FAILED_REFUND_STAYS_OWED) && again > 0 &&
                 !says(c, "chargeback") && !says(c, "withdrawn") &&
                 came_again(was, c->payment_refunded.amount, before, o->amount) <= refunds;
    if (needs) {
        r->detail = AMBIGUOUS_FALL;
    }
    return needs;
}

static enum result regain_order(struct model *m, const struct command *c, int order, int64_t was,
                                int64_t before, struct reply *r)
{
    struct model_order *o = &m->orders[order];
    struct str payment = c->payment_refunded.payment;
    int64_t again;
    (void)failed_part(m, c, o, was, before, &again);
    const struct new_debt debt = find_new_debt(m, c, o, was, before);
    m->reached[PATH_CLAIM_KEPT] +=
        within(0, was - before, o->amount) - find_total(m, payment)->claim <
        came_again(was, c->payment_refunded.amount, before, o->amount);
    if (strcmp(o->currency, c->payment_refunded.currency) != 0) {
        model_order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    if (needs_reason(m, c, o, was, before, r)) {
        return RESULT_AMBIGUOUS_REQUEST;
    }
    int holder = order, events = 0;
    if (again > 0 && model_plan_regain(m, order, &holder, &events, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    bool has_debt = model_find_debt(m, payment) >= 0;
    events += debt.events > 0 ? debt.events + has_debt : 0;
    if (events > 0 && !model_room_beside_margin(m, events)) {
        return RESULT_BACKLOG_FULL;
    }
    if (debt.events > 0 && !has_debt && model_returns_full(m)) {
        return model_full(r, LIMIT_RETURNS);
    }
    if (again > 0) {
        model_regain(m, order, again, c);
        if (holder != order) {
            model_regain(m, holder, 0, c);
        }
    }
    if (debt.events > 0) {
        model_list_debt(m, payment, order, debt.owed, debt.covered);
    }
    model_order_reply(o, r);
    r->amount = -again;
    r->failed_amount = debt.owed;
    r->refunded_amount = o->refunded;
    return RESULT_OK;
}

/* An order whose payment came too late waits for its refund again. */
static void regain_late_order(struct model *m, int order, int64_t again, struct str reason)
{
    struct model_order *o = &m->orders[order];
    for (uint32_t i = 0; i < o->lines_count && o->status == ORDER_REFUNDED; i++) {
        o->lines[i].refunded = 0;
    }
    o->refunded -= again;
    model_set_status(m, order, ORDER_REFUND_DUE);
    struct model_event *v = model_add_order_event(m, EVENT_ORDER_PARTIALLY_REFUNDED, order);
    v->refund = (struct refund_view){.amount = -again, .total_amount = o->refunded};
    v->by_platform = true;
    str_copy(v->reason, sizeof v->reason, reason);
}

/* part: of the totals, so much is of this payment. */
static enum result regain_listed(struct model *m, const struct command *c, int payment,
                                 struct model_refund_total *t, int64_t part, int more_events,
                                 struct reply *r)
{
    const struct model_return *p = &m->returns[payment];
    int64_t was = within(0, with_beside(t, t->amount), part),
            back = p->gone ? p->amount : p->refunded;
    int64_t again = within(0, was - within(0, c->payment_refunded.amount, part), back);
    if (again == 0) {
        return RESULT_OK;
    }
    int order = p->why == RESULT_OK ? model_settle(m, p->order) : -1;
    if (p->why == RESULT_OK && order < 0 &&
        model_unknown_late_order(m, p->order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (!model_room_beside_margin(m, (order >= 0 ? 2 : 1) + more_events)) {
        return RESULT_BACKLOG_FULL;
    }
    if (p->gone && model_returns_full(m)) {
        return model_full(r, LIMIT_RETURNS);
    }
    if (order >= 0) {
        regain_late_order(m, order, again, c->payment_refunded.reason);
    }
    int64_t by_platform = was > p->refunded ? was : p->refunded;
    t->beside += p->gone ? p->amount - by_platform : 0;
    model_part_returned(m, payment, back - again);
    return RESULT_OK;
}

static enum result regain(struct model *m, const struct command *c, struct model_refund_total *t,
                          struct reply *r)
{
    struct money money;
    int64_t was = with_beside(t, t->amount), now = c->payment_refunded.amount;
    if (find_money(m, c, ORDER_REFUNDED, &money, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    const struct model_return *p = &m->returns[money.listed >= 0 ? money.listed : 0];
    if (money.anew >= 0) {
        const char *currency = m->orders[money.anew].currency;
        bool both = money.listed >= 0 && now < money.before && strcmp(currency, p->currency) == 0 &&
                    strcmp(currency, c->payment_refunded.currency) == 0;
        if (both && needs_reason(m, c, &m->orders[money.anew], was, money.before, r)) {
            return RESULT_AMBIGUOUS_REQUEST;
        }
        int holder, events = 0;
        enum result first =
            both ? model_plan_regain(m, money.anew, &holder, &events, r) : RESULT_OK;
        int debt_events = find_new_debt(m, c, &m->orders[money.anew], was, money.before).events;
        if (both && first == RESULT_OK && debt_events > 0) {
            uint32_t listed = 0;
            for (int i = 0; i < m->returns_count; i++) {
                listed += !m->returns[i].gone;
            }
            events += 1 + debt_events;
            first = listed + 2 > m->limits.orders_max ? model_full(r, LIMIT_RETURNS) : RESULT_OK;
        }
        if (both && first == RESULT_OK) {
            first = regain_listed(m, c, money.listed, t, money.before, events, r);
        }
        if (first != RESULT_OK) {
            return first;
        }
        enum result result = regain_order(m, c, money.anew, was, money.before, r);
        if (both && r->amount == 0) {
            reply_listed(p, r);
        }
        return result;
    }
    if (money.listed < 0) {
        return money.order >= 0 ? regain_order(m, c, money.order, was, 0, r)
                                : model_not_found(r, SUBJECT_PAYMENT);
    }
    enum result result = strcmp(p->currency, c->payment_refunded.currency) != 0
                             ? RESULT_AMOUNT_MISMATCH
                             : regain_listed(m, c, money.listed, t, p->amount, 0, r);
    if (result == RESULT_OK || result == RESULT_AMOUNT_MISMATCH) {
        reply_listed(p, r);
    }
    return result;
}

/* What the shop had refunded, and the platform had not, when a dispute came. It counts until the total falls to it. */
static void update_claim(struct model *m, const struct command *c, struct model_refund_total *t)
{
    struct money money;
    struct reply unused = {0};
    int64_t was = with_beside(t, t->amount), now = c->payment_refunded.amount;
    (void)find_money(m, c, now < was ? ORDER_REFUNDED : ORDER_PAID, &money, &unused);
    if (money.anew < 0 && money.order < 0) {
        return;
    }
    const struct model_order *o = &m->orders[money.anew >= 0 ? money.anew : money.order];
    int64_t before = money.anew >= 0 ? money.before : 0;
    int64_t again;
    int64_t failed = now < was ? failed_part(m, c, o, was, before, &again) : 0;
    if (now < was && find_new_debt(m, c, o, was, before).covered > 0) {
        t->claim = o->refunded - t->disputed;
    }
    t->claim = within(0, t->claim - failed, INT64_MAX);
    was = within(0, was - before, o->amount);
    now = within(0, now - before, o->amount);
    bool named = str_equal(c->payment_refunded.reason, STR_LITERAL("chargeback"));
    if (now > was && (now > o->refunded || named)) {
        int64_t own = within(0, o->refunded - t->disputed, o->amount);
        t->claim = o->refunded > was ? own : t->claim;
        bool may_be_won =
            named || c->payment_refunded.reason.len == 0 || t->disputed > 0 ||
            (format_has_rule(m->format, RULE_FAILED_REFUND_STAYS_OWED) && !says(c, "refund"));
        t->disputed = may_be_won ? within(o->refunded, now, o->amount) - own : 0;
    } else if (now < was - failed && now <= t->claim) {
        t->claim = t->disputed = 0;
    } else if (now < was) {
        t->disputed = within(0, t->disputed - (was - now - failed), INT64_MAX);
    }
}

/* A total that has not fallen pays the debt of failed refunds, as far as the order has recorded no more. */
static enum result refund_and_pay_debt(struct model *m, const struct command *c, struct reply *r)
{
    int debt = model_find_debt(m, c->payment_refunded.payment);
    if (debt < 0) {
        return refund_total(m, c, r);
    }
    if (!model_room_beside_margin(m, 1)) {
        return RESULT_BACKLOG_FULL;
    }
    struct money money;
    struct reply unused = {0};
    (void)find_money(m, c, ORDER_PAID, &money, &unused);
    int order = money.anew >= 0 ? money.anew : money.order;
    enum result result = refund_total(m, c, r);
    if (result != RESULT_OK || order < 0 || model_room(m) <= 0) {
        return result;
    }
    const struct model_return *p = &m->returns[debt];
    int64_t sent = c->payment_refunded.amount - (money.anew >= 0 ? money.before : 0);
    int64_t owed = m->orders[order].refunded - within(0, sent, INT64_MAX);
    if (owed <= 0) {
        model_return_settle(m, debt, "platform", p->amount);
        m->reached[PATH_DEBT_PAID]++;
    } else if (p->amount - owed > p->refunded) {
        model_part_returned(m, debt, p->amount - owed);
    }
    return result;
}

/* Of the debts that the shop has marked, the part that a higher total reports once more. */
static int64_t reported_twice(struct model *m, const struct command *c,
                              const struct model_refund_total *t, int64_t total)
{
    if (t->beside == 0 || total <= t->amount || says(c, "chargeback") ||
        !model_had_debt(m, t->payment)) {
        return 0;
    }
    struct money money;
    struct reply unused = {};
    (void)find_money(m, c, ORDER_PAID, &money, &unused);
    int order = money.anew >= 0 ? money.anew : money.order;
    if (order < 0) {
        return 0;
    }
    int64_t sent = with_beside(t, total) - (money.anew >= 0 ? money.before : 0);
    return within(0, sent - m->orders[order].refunded, within(0, total - t->amount, t->beside));
}

static enum result apply_total(struct model *m, const struct command *c, struct reply *r)
{
    const struct model_refund_total *known = find_total(m, c->payment_refunded.payment);
    struct model_refund_total t = {.payment = c->payment_refunded.payment};
    struct command now = *c;
    t = known != NULL ? *known : t;
    int64_t total = c->payment_refunded.amount, as_of = c->payment_refunded.as_of_ms;
    bool newest = as_of > t.as_of || (as_of == t.as_of && total > t.amount);
    total = as_of != 0 && !newest ? t.amount : total;
    int64_t twice = reported_twice(m, c, &t, total);
    now.payment_refunded.amount = with_beside(&t, total) - twice;
    if (m->format >= 6 && as_of != 0) {
        update_claim(m, &now, &t);
    }
    enum result result =
        as_of != 0 && total < t.amount ? regain(m, &now, &t, r) : refund_and_pay_debt(m, &now, r);
    if (as_of == 0 || !newest || (result != RESULT_OK && result != RESULT_NOT_FOUND)) {
        return result;
    }
    t.amount = total;
    t.as_of = as_of;
    t.beside -= twice;
    struct model_refund_total *place = find_total(m, t.payment);
    place = place != NULL ? place : &m->refund_totals[m->refund_totals_count++];
    *place = t;
    struct model_refund_note *n = find_note(m, t.payment);
    if (n != NULL && n->amount > total) {
        n->amount = total;
    }
    return result;
}

enum result model_mark_returned(struct model *m, const struct command *c, struct reply *r)
{
    struct str id = c->payment_returned.payment;
    int listed = model_find_return(m, id);
    const struct model_return *p = &m->returns[listed >= 0 ? listed : 0];
    int64_t sent = listed >= 0 && p->is_debt ? p->amount - p->refunded : 0;
    enum result result = model_payment_returned(m, c, r);
    if (result != RESULT_OK || sent == 0) {
        return result;
    }
    id.len -= STR_LITERAL("-failed").len;
    struct model_refund_total *t = find_total(m, id);
    if (t != nullptr) {
        t->beside = with_beside(t, sent);
        int64_t own = with_beside(t, t->amount) - t->disputed;
        t->claim += t->claim > 0 ? within(0, own - t->claim, sent) : 0;
    }
    return result;
}

enum result model_payment_refund(struct model *m, const struct command *c, struct reply *r)
{
    enum result result = apply_total(m, c, r);
    if (!result_is_try_again(result)) {
        model_end_hold(m, c->payment_refunded.order, c->payment_refunded.payment);
    }
    return result;
}
