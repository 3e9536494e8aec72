/* The list of money to return: payments that no order took, and refunds that failed. */
#include "engine/views.h"
#include "tests/unit/engine/model_commands.h"

#include "base/check.h"
#include "proto/record/order_id.h"

/* Also one that was returned. */
int model_find_payment(const struct model *m, struct str id)
{
    for (int i = 0; i < m->returns_count; i++) {
        const struct model_return *p = &m->returns[i];
        if ((!p->gone || p->returned != 0) && str_equal(p->id, id)) {
            return i;
        }
    }
    return -1;
}

int model_find_return(const struct model *m, struct str id)
{
    for (int i = 0; i < m->returns_count; i++) {
        if (!m->returns[i].gone && str_equal(m->returns[i].id, id)) {
            return i;
        }
    }
    return -1;
}

int model_return_of(const struct model *m, int order)
{
    const struct model_order *o = &m->orders[order];
    return o->status == ORDER_REFUND_DUE && o->payment.ptr != NULL
               ? model_find_return(m, o->payment)
               : -1;
}

static const char *reason_of(enum result why)
{
    return why == RESULT_OK ? "LATE" : result_code(why);
}

static struct model_event *payment_event(struct model *m, enum event_kind kind,
                                         const struct model_return *p)
{
    struct model_event *v = model_add_event(m, kind, -1, -1);
    v->shard = p->shard;
    v->amount = p->amount;
    memcpy(v->currency, p->currency, 4);
    str_copy(v->payment, sizeof v->payment, p->id);
    str_copy(v->reason, sizeof v->reason,
             str_from(p->is_debt ? "REFUND_FAILED" : reason_of(p->why)));
    v->paid = p->paid;
    v->payment_order = p->order;
    v->reported = p->reported;
    v->review = p->review;
    return v;
}

void model_return_settle(struct model *m, int payment, const char *by, int64_t total)
{
    struct model_return *p = &m->returns[payment];
    struct model_event *v = payment_event(m, EVENT_PAYMENT_RETURNED, p);
    if (p->refunded > 0 && m->format >= 3) {
        v->refund = (struct refund_view){.amount = total - p->refunded, .total_amount = total};
    }
    str_copy(v->note, sizeof v->note, str_from(by));
    v->unreadable = p->unreadable;
    p->unreadable = (struct str){"", 0}; /* only the event has it from here on */
    p->gone = true;
    p->returned = m->events_next - 1;
}

static void return_forget(struct model *m, struct model_return *p)
{
    p->returned = 0;
    m->free_places[m->free_places_count++] = p->place;
}

void model_return_correct(struct model *m, int payment, uint64_t paid)
{
    struct model_return *p = &m->returns[payment];
    model_return_settle(m, payment, "corrected", 0);
    p->spent = paid != 0;
    p->order = paid;
    if (paid == 0) {
        return_forget(m, p);
    }
}

bool model_is_listed_by_mistake(const struct model *m, int order, struct str id)
{
    const struct model_order *o = &m->orders[order];
    int listed = m->format >= 6 && id.len > 0 ? model_find_return(m, id) : -1;
    return listed >= 0 && m->returns[listed].order == o->id &&
           m->returns[listed].why != RESULT_OK &&
           (o->status == ORDER_PAID || o->status == ORDER_REFUNDED);
}

void model_payment_recalled(struct model *m, int order, struct str id)
{
    struct model_order *o = &m->orders[order];
    o->payment = id.len > 0 ? id : (struct str){NULL, 0};
    o->is_payment_unnamed = model_is_tool_key(m, id);
    if (!model_is_listed_by_mistake(m, order, id)) {
        return;
    }
    int listed = model_find_return(m, id);
    if (m->returns[listed].refunded > 0) {
        o->payment = (struct str){NULL, 0};
        o->is_payment_unnamed = false;
    } else {
        model_return_correct(m, listed, o->id);
    }
}

static void part_tell(struct model *m, const struct model_return *p, int64_t before)
{
    payment_event(m, EVENT_PAYMENT_PARTIALLY_RETURNED, p)->refund =
        (struct refund_view){.amount = p->refunded - before, .total_amount = p->refunded};
}

void model_part_returned(struct model *m, int payment, int64_t total)
{
    struct model_return *p = &m->returns[payment];
    int64_t before = p->gone ? p->amount : p->refunded;
    p->refunded = total;
    p->gone = false;
    p->returned = 0;
    if (m->format >= 3) {
        part_tell(m, p, before);
    }
}

uint32_t model_parts(const struct model *m)
{
    uint32_t count = 0;
    for (int i = 0; i < m->returns_count; i++) {
        count += !m->returns[i].gone && m->returns[i].refunded > 0 ? 1 : 0;
    }
    return count;
}

void model_parts_tell(struct model *m)
{
    for (int place = 0; place < m->places_count; place++) {
        for (int i = 0; i < m->returns_count; i++) {
            const struct model_return *p = &m->returns[i];
            if (p->place == place && !p->gone && p->refunded > 0) {
                part_tell(m, p, 0);
            }
        }
    }
}

enum result model_payment_returned(struct model *m, const struct command *c, struct reply *r)
{
    int payment = model_find_payment(m, c->payment_returned.payment);
    if (payment < 0 || m->returns[payment].spent) {
        return model_not_found(r, SUBJECT_PAYMENT);
    }
    struct model_return *p = &m->returns[payment];
    if (p->gone) {
        r->order = p->order;
        r->amount = p->amount;
        memcpy(r->currency, p->currency, 4);
        r->flags |= REPLY_EXISTED;
        return RESULT_OK;
    }
    int order = p->why == RESULT_OK ? model_settle(m, p->order) : -1;
    if (p->why == RESULT_OK && order < 0 &&
        model_unknown_late_order(m, p->order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (!model_room_beside_margin(m, order >= 0 ? 2 : 1)) {
        return RESULT_BACKLOG_FULL;
    }
    r->order = p->order;
    r->amount = p->amount;
    memcpy(r->currency, p->currency, 4);
    if (order >= 0) {
        struct model_order *o = &m->orders[order];
        model_set_status(m, order, ORDER_REFUNDED);
        struct model_event *v = model_add_order_event(m, EVENT_ORDER_REFUNDED, order);
        v->by_key = model_by_key(m, c);
        v->refund.amount = o->amount - o->refunded;
        v->refund.total_amount = o->refunded = o->amount;
        for (uint32_t i = 0; i < o->lines_count; i++) {
            o->lines[i].refunded = o->lines[i].quantity;
            v->refund.total_quantity[i] = o->lines[i].quantity; /* none goes back now */
        }
        r->order_status = ORDER_REFUNDED;
    }
    char by[KEY_SIZE_MAX + 1];
    str_copy(by, sizeof by, c->payment_returned.by);
    model_return_settle(m, payment, by, p->amount);
    model_end_hold(m, p->order, p->id);
    return RESULT_OK;
}

void model_describe_payment(struct model_event *v, const struct command *c, const char *reason)
{
    v->amount = c->payment.amount;
    memcpy(v->currency, c->payment.currency, 4);
    str_copy(v->payment, sizeof v->payment, c->key);
    str_copy(v->reason, sizeof v->reason, str_from(reason));
    v->paid = c->payment.paid_ms;
    str_copy(v->note, sizeof v->note, c->payment.event);
    v->unreadable = c->payment.unreadable;
}

/* Of those that were returned, the earliest makes room for another. */
static void make_room(struct model *m)
{
    uint32_t known = 0;
    struct model_return *first = NULL;
    for (int i = 0; i < m->returns_count; i++) {
        struct model_return *p = &m->returns[i];
        known += !p->gone || p->returned != 0 ? 1 : 0;
        if (p->returned != 0 && (first == NULL || p->returned < first->returned)) {
            first = p;
        }
    }
    if (known == 2 * m->limits.orders_max) {
        CHECK(first != nullptr);
        return_forget(m, first);
    }
}

void model_return_add(struct model *m, const struct command *c, enum result why, int64_t refunded)
{
    if (m->format < 2) {
        return;
    }
    make_room(m);
    CHECK(m->returns_count < MODEL_RETURNS_MAX);
    struct model_return *p = &m->returns[m->returns_count++];
    *p = (struct model_return){.id = c->key, .order = c->payment.order, .why = why};
    p->reported = m->events_next - 1;
    p->shard = m->events[p->reported - 1].shard;
    p->review = m->events[p->reported - 1].review;
    p->amount = c->payment.amount;
    p->received = m->time;
    p->paid = c->payment.paid_ms;
    p->unreadable = c->payment.unreadable;
    memcpy(p->currency, c->payment.currency, 4);
    p->place =
        m->free_places_count > 0 ? m->free_places[--m->free_places_count] : m->places_count++;
    if (refunded > 0 && refunded == p->amount) {
        model_return_settle(m, m->returns_count - 1, "platform", refunded);
        p->refunded = refunded;
    } else if (refunded > 0) {
        model_part_returned(m, m->returns_count - 1, refunded);
    }
}

static struct str debt_id(struct str payment, char id[static KEY_SIZE_MAX])
{
    const struct str suffix = STR_LITERAL("-failed");
    uint32_t kept =
        payment.len + suffix.len > KEY_SIZE_MAX ? KEY_SIZE_MAX - suffix.len : payment.len;
    memcpy(id, payment.ptr, kept);
    memcpy(id + kept, suffix.ptr, suffix.len);
    return (struct str){id, kept + suffix.len};
}

int model_find_debt(const struct model *m, struct str payment)
{
    char id[KEY_SIZE_MAX];
    int listed = model_find_return(m, debt_id(payment, id));
    return listed >= 0 && m->returns[listed].is_debt ? listed : -1;
}

bool model_had_debt(const struct model *m, struct str payment)
{
    char id[KEY_SIZE_MAX];
    int known = model_find_payment(m, debt_id(payment, id));
    return known >= 0 && m->returns[known].is_debt;
}

void model_list_debt(struct model *m, struct str payment, int order, int64_t amount,
                     int64_t covered)
{
    char id[KEY_SIZE_MAX];
    struct command c = {.key = debt_id(payment, id), .payment.order = m->orders[order].id};
    int known = model_find_payment(m, c.key);
    if (known >= 0 && !m->returns[known].is_debt) {
        return;
    }
    if (known >= 0 && m->returns[known].gone) {
        return_forget(m, &m->returns[known]);
    } else if (known >= 0) {
        amount += m->returns[known].amount - m->returns[known].refunded;
        model_return_correct(m, known, 0);
    }
    c.payment.amount = amount + covered;
    memcpy(c.payment.currency, m->orders[order].currency, 4);
    struct model_event *v = model_add_event(m, EVENT_PAYMENT_UNMATCHED, -1, -1);
    v->shard = order_id_shard(c.payment.order);
    v->payment_order = c.payment.order;
    model_describe_payment(v, &c, "REFUND_FAILED");
    v->review = REVIEW_REFUND_FAILED;
    model_return_add(m, &c, RESULT_ORDER_NOT_PAYABLE, 0);
    struct model_return *p = &m->returns[m->returns_count - 1];
    p->is_debt = true;
    p->id = debt_id(payment, p->debt_id);
    if (covered > 0 && amount == 0) {
        model_return_settle(m, m->returns_count - 1, "platform", covered);
        p->refunded = covered;
    } else if (covered > 0) {
        model_part_returned(m, m->returns_count - 1, covered);
    }
    m->reached[PATH_REFUND_FAILED]++;
}

uint8_t model_payment_flags(const struct model *m, const struct command *c)
{
    bool pays = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    int known = pays ? model_find_payment(m, c->key) : -1;
    return known >= 0 && m->returns[known].gone && !m->returns[known].spent ? REPLY_RETURNED : 0;
}

bool model_returns_full(const struct model *m)
{
    uint32_t live = 0;
    for (int i = 0; i < m->returns_count; i++) {
        live += m->returns[i].gone ? 0 : 1;
    }
    return m->format >= 2 && live == m->limits.orders_max;
}
