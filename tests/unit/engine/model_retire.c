/* Orders, answers and sales that leave memory. */
#include "tests/unit/engine/model_commands.h"
#include "tests/unit/engine/model_parts.h"

#include "proto/format_rules.h"

/* A record leaves memory only after the events that are about it, 16 of which go in one step. */
static bool release_events(struct model *m, uint64_t last)
{
    for (int i = 0; i < 16 && m->events_oldest <= last; i++) {
        m->events_oldest++;
    }
    return m->events_oldest > last;
}

/* A sixteenth of its table is free. */
static bool is_roomy(uint32_t live, uint32_t max)
{
    return live + max / 16 < max;
}

static bool has_room(const struct model *m)
{
    return is_roomy(m->order_slots.live, m->limits.orders_max) &&
           is_roomy(model_line_records(m), 4 * m->limits.orders_max) &&
           is_roomy(m->user_slots.live, m->limits.users_max) &&
           is_roomy(model_live_members(m), m->limits.eligibilities_max);
}

/* Returns when a recalled order must make room, and which one. */
static int64_t next_eviction(const struct model *m, int *order)
{
    const struct model_order *first = NULL;
    uint32_t count = 0;
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->gone || o->evictable_since == 0) {
            continue;
        }
        count++;
        if (first == NULL || o->evictable_since < first->evictable_since ||
            (o->evictable_since == first->evictable_since && o->slot < first->slot)) {
            first = o;
            *order = i;
        }
    }
    if (first == NULL || has_room(m)) {
        return INT64_MAX;
    }
    bool waits = count <= m->limits.orders_max / 16 + 2 || first->last_event >= m->events_first;
    return first->evictable_since + (waits ? 2000 : 0);
}

static int first_order_to_retire(const struct model *m)
{
    if (m->no_database && has_room(m)) {
        return -1;
    }
    int best = -1;
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->gone || o->status == ORDER_PENDING_PAYMENT) {
            continue;
        }
        if (best < 0 || o->due < m->orders[best].due ||
            (o->due == m->orders[best].due && o->slot < m->orders[best].slot)) {
            best = i;
        }
    }
    return best >= 0 && m->orders[best].last_event < m->events_first ? best : -1;
}

static int first_answer_to_retire(const struct model *m)
{
    int best = -1;
    for (int i = 0; i < m->answers_count; i++) {
        const struct model_answer *a = &m->answers[i];
        if (!a->gone && a->order < 0 &&
            (best < 0 || a->due < m->answers[best].due ||
             (a->due == m->answers[best].due && a->slot < m->answers[best].slot))) {
            best = i;
        }
    }
    return best;
}

static int first_sale_to_retire(const struct model *m)
{
    int best = -1;
    for (int i = 0; i < m->sales_count; i++) {
        const struct model_sale *s = &m->sales[i];
        if (!s->now.catalogue && !s->parked && !s->retired &&
            (best < 0 || s->due < m->sales[best].due)) {
            best = i;
        }
    }
    return best;
}

/* user -1: of any user. */
static bool has_order_in_memory(const struct model *m, int sale, int user)
{
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (!o->gone && o->sale == sale && (user < 0 || o->user == user)) {
            return true;
        }
    }
    return false;
}

static bool members_needed(const struct model *m, int sale)
{
    bool retire_singly = format_has_rule(m->format, RULE_IDLE_MEMBERS_RETIRE) && !m->no_database;
    if (!retire_singly && has_order_in_memory(m, sale, -1)) {
        return true;
    }
    for (int i = 0; i < m->members_count; i++) {
        if (m->members[i].sale == sale && m->members[i].last_event >= m->events_first) {
            return true;
        }
    }
    return false;
}

void model_unpark(struct model *m, int sale)
{
    struct model_sale *s = &m->sales[sale];
    if (s->parked && !members_needed(m, sale)) {
        s->parked = false;
        s->due = m->time;
    }
}

static bool awaits_storage(const struct model *m, int sale)
{
    bool has_list = false;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        has_list = has_list || (x->sale == sale && !x->gone && x->entry.in_draw);
    }
    return has_list && m->format >= 7 && !m->no_database && !m->sales[sale].stored;
}

enum result model_draw_stored(struct model *m, const struct command *c, struct reply *r)
{
    if (m->format < 7) {
        return RESULT_INVALID;
    }
    int sale = model_find_sale(m, c->draw_stored.sale);
    if (sale < 0) {
        return model_not_found(r, SUBJECT_SALE);
    }
    if (m->sales[sale].parked && awaits_storage(m, sale)) {
        m->sales[sale].stored = true;
        model_unpark(m, sale);
    }
    return RESULT_OK;
}

static void forget_member(struct model *m, struct model_member *x)
{
    struct model_sale *s = &m->sales[x->sale];
    x->gone = true;
    s->moved = x->moved > s->moved ? x->moved : s->moved;
    x->use_by = x->ends = 0;
    model_slot_give(&m->member_slots, x->slot);
    model_user_sync(m, x->user);
}

static void forget_order(struct model *m, int order)
{
    struct model_order *o = &m->orders[order];
    if (!release_events(m, o->last_event)) {
        return;
    }
    o->gone = true;
    if (m->format >= 7 && o->status == ORDER_PAID && !model_was_exchanged(o)) {
        struct model_member *x = &m->members[model_find_member(m, o->sale, o->user)];
        x->past_orders++;
        x->past_units += model_order_units(o);
        x->moved = m->index;
    }
    m->forgotten += m->no_database ? 1 : 0;
    if (o->keyless) {
        model_note_of(m, o->id)->left = m->index;
    }
    for (int i = 0; o->status == ORDER_PAID && model_row_is_suspect(m, o) && i < MODEL_NOTES; i++) {
        m->notes[i].absent = 0;
    }
    model_slot_give(&m->order_slots, o->slot);
    for (int i = 0; i < m->answers_count; i++) {
        if (m->answers[i].order == order) {
            m->answers[i].gone = true;
        }
    }
    struct model_member *x = &m->members[model_find_member(m, o->sale, o->user)];
    if (model_is_catalogue(m, o->sale) && !has_order_in_memory(m, o->sale, o->user)) {
        forget_member(m, x);
        m->reached[PATH_CART_USER_LEFT] += model_sells(m, o->sale) && m->users[o->user].slot == 0;
    }
    if (x->retire_rank == 0 && !has_order_in_memory(m, o->sale, o->user)) {
        x->retire_rank = ++m->retire_ranks;
    }
    model_unpark(m, o->sale);
}

static void retire_order(struct model *m, int order)
{
    struct model_order *o = &m->orders[order];
    int64_t due = model_retention_end(m, o->sale, o->changed);
    if (due > m->time) {
        o->due = due;
        return;
    }
    forget_order(m, order);
}

static void evict_order(struct model *m, int order)
{
    struct model_order *o = &m->orders[order];
    if (o->last_event >= m->events_first) {
        o->evictable_since = m->time;
        m->reached[PATH_EVICTION_DEFERRED]++;
        return;
    }
    forget_order(m, order);
    m->reached[m->time < o->evictable_since + 2000 ? PATH_EVICTED_EARLY : PATH_EVICTED] += o->gone;
}

void model_evict_if_idle(struct model *m, int order)
{
    const struct model_order *o = &m->orders[order];
    bool is_idle = m->time >= o->evictable_since + 2000 || m->is_on_hold;
    if (is_idle && o->last_event < m->events_first) {
        forget_order(m, order);
    }
}

static void retire_answer(struct model *m, int answer)
{
    struct model_answer *a = &m->answers[answer];
    if (a->sale >= 0 && model_retention_end(m, a->sale, 0) > m->time) {
        a->due = model_retention_end(m, a->sale, 0);
        return;
    }
    int paid = a->reply.result == RESULT_OK ? model_find_order(m, a->reply.order) : -1;
    if (m->format >= 10 && m->no_database && paid >= 0 && str_equal(a->scope, STR_LITERAL("pay")) &&
        str_equal(m->orders[paid].payment, a->key)) {
        a->due = model_retention_end(m, m->orders[paid].sale, m->orders[paid].changed);
        if (a->due > m->time) {
            m->reached[PATH_PAYMENT_STAYS_KNOWN]++;
            return;
        }
    }
    a->gone = true;
    model_slot_give(&m->answer_slots, a->slot);
}

static int first_member_to_retire(const struct model *m, int sale)
{
    int best = -1;
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        if (x->sale == sale && !x->gone &&
            x->retire_rank > (best < 0 ? 0 : m->members[best].retire_rank)) {
            best = i;
        }
    }
    return best;
}

static void retire_sale(struct model *m, int sale)
{
    struct model_sale *s = &m->sales[sale];
    if (members_needed(m, sale) || awaits_storage(m, sale)) {
        s->parked = true;
        return;
    }
    uint64_t last = 0; /* event about a right to order */
    for (int i = 0; i < m->members_count; i++) {
        const struct model_member *x = &m->members[i];
        last = x->sale == sale && x->last_event > last ? x->last_event : last;
    }
    int member = first_member_to_retire(m, sale);
    if (member < 0) {
        s->parked = has_order_in_memory(m, sale, -1);
        s->retired = !s->parked;
        return;
    }
    if (!release_events(m, last)) {
        return;
    }
    struct model_member *x = &m->members[member];
    model_entry_forget(m, member);
    x->retire_rank = 0;
    if (has_order_in_memory(m, sale, x->user)) {
        return;
    }
    forget_member(m, x);
}

void model_request_retention_pass(struct model *m)
{
    if (m->retention_passes < 2 && m->order_slots.used_max + m->answer_slots.used_max > 0) {
        m->retention_passes++;
    }
}

/* The model's tables are small enough for the engine to pass over them in one batch. */
void model_retention_pass(struct model *m)
{
    if (m->retention_passes == 0) {
        return;
    }
    m->retention_passes--;
    for (struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        if (!o->gone && o->status != ORDER_PENDING_PAYMENT &&
            o->due > model_retention_end(m, o->sale, m->time)) {
            o->due = model_retention_end(m, o->sale, o->changed);
            m->reached[PATH_RETENTION_SHORTENED]++;
        }
    }
    for (struct model_answer *a = m->answers; a < m->answers + m->answers_count; a++) {
        if (!a->gone && a->order < 0 && a->sale >= 0 &&
            a->due > model_retention_end(m, a->sale, m->time)) {
            a->due = model_retention_end(m, a->sale, m->sales[a->sale].changed);
        }
    }
}

bool model_retire_one(struct model *m)
{
    int order = first_order_to_retire(m), answer = first_answer_to_retire(m);
    int sale = first_sale_to_retire(m);
    int64_t order_due = order >= 0 ? m->orders[order].due : INT64_MAX;
    int64_t answer_due = answer >= 0 ? m->answers[answer].due : INT64_MAX;
    int64_t sale_due = sale >= 0 ? m->sales[sale].due : INT64_MAX;
    if (order_due <= m->time && order_due <= answer_due && order_due <= sale_due) {
        retire_order(m, order);
    } else if (answer_due <= m->time && answer_due <= sale_due) {
        retire_answer(m, answer);
    } else if (sale_due <= m->time) {
        retire_sale(m, sale);
    } else if (next_eviction(m, &order) <= m->time) {
        evict_order(m, order);
    } else {
        return false;
    }
    return true;
}

int64_t model_retire_due(const struct model *m)
{
    int evicted;
    int64_t due = next_eviction(m, &evicted);
    due = m->retention_passes > 0 && m->time < due ? m->time : due;
    int order = first_order_to_retire(m), answer = first_answer_to_retire(m);
    int sale = first_sale_to_retire(m);
    due = order >= 0 && m->orders[order].due < due ? m->orders[order].due : due;
    due = answer >= 0 && m->answers[answer].due < due ? m->answers[answer].due : due;
    due = sale >= 0 && m->sales[sale].due < due ? m->sales[sale].due : due;
    return due;
}
