/* Orders that left memory, and the commands that bring them back from PostgreSQL. */
#include "tests/unit/engine/model_commands.h"
#include "tests/unit/engine/model_parts.h"

#include "base/check.h"
#include "proto/format_rules.h"
#include "proto/record/order_id.h"

static bool can_exist(const struct model *m, uint64_t order)
{
    return order_id_index(order) < m->index && order_id_shard(order) < m->shards;
}

static bool is_pruned(const struct model *m, uint64_t order)
{
    return order_id_index(order) < m->pruned_before && order_id_shard(order) < m->shards;
}

static bool is_forgotten(const struct model *m, uint64_t order)
{
    return m->no_database && m->forgotten > 0 && can_exist(m, order);
}

bool model_predates_loss(const struct model *m, uint64_t id)
{
    return id != 0 && order_id_index(id) < m->outdated_before && can_exist(m, id);
}

bool model_row_is_suspect(const struct model *m, const struct model_order *o)
{
    return o->evictable_since != 0 && model_predates_loss(m, o->id);
}

enum result model_refuse_outdated(struct model *m, const struct model_order *o, struct reply *r)
{
    m->reached[PATH_ORDER_OUTDATED]++;
    model_order_reply(o, r);
    return RESULT_ORDER_OUTDATED;
}

static bool is_lost_by_database(const struct model *m, uint64_t id)
{
    return model_predates_loss(m, id) && !is_pruned(m, id);
}

enum result model_absent_order(const struct model *m, uint64_t id, struct reply *r)
{
    return model_not_found(r, is_lost_by_database(m, id) ? SUBJECT_LOST_ORDER : SUBJECT_ORDER);
}

enum payment_review model_review_of_unknown(struct model *m, uint64_t id)
{
    if (m->format < 6 || id == 0) {
        return REVIEW_NONE;
    }
    uint64_t index = order_id_index(id);
    if (is_lost_by_database(m, id) ||
        (m->lost_after < index && index < m->lost_before && can_exist(m, id))) {
        m->reached[PATH_REVIEW_LOST]++;
        return REVIEW_ORDER_LOST;
    }
    bool deleted = is_pruned(m, id) || is_forgotten(m, id);
    m->reached[PATH_REVIEW_DELETED] += deleted;
    return deleted ? REVIEW_ORDER_DELETED : REVIEW_NONE;
}

/* PostgreSQL may have it, unless it said no, or no event has left the queue yet: then no order has
 * left memory. */
enum result model_unknown_order(struct model *m, uint64_t id, struct reply *r)
{
    return is_pruned(m, id) && !is_forgotten(m, id) ? model_not_found(r, SUBJECT_PRUNED_ORDER)
                                                    : model_unknown_late_order(m, id, r);
}

enum result model_unknown_late_order(struct model *m, uint64_t id, struct reply *r)
{
    if (is_forgotten(m, id)) {
        return model_not_found(r, SUBJECT_FORGOTTEN_ORDER);
    }
    if (m->format < 2 || m->no_database || m->events_first == 1 || !can_exist(m, id) ||
        model_note_of(m, id)->absent == id) {
        return model_absent_order(m, id, r);
    }
    r->order = id;
    return RESULT_ARCHIVED;
}

/* What the recall brings is what the order was when it left: here it is there still. Else it is not
 * believed, as far as the engine can know. */
enum result model_order_recall(struct model *m, const struct command *c, struct reply *r)
{
    const struct order_view *q = &c->order_recall.order;
    r->order = q->id;
    if (!can_exist(m, q->id)) {
        return RESULT_INVALID;
    }
    if (model_find_order(m, q->id) >= 0) {
        return RESULT_OK;
    }
    if (model_note_of(m, q->id)->left > c->order_recall.read_index) {
        return RESULT_ARCHIVED;
    }
    if (q->status == ORDER_NONE ||
        (is_pruned(m, q->id) && q->status != ORDER_REFUND_DUE)) { /* nothing else comes back */
        model_note_of(m, q->id)->absent = q->id;
        return RESULT_OK;
    }
    int order = 0;
    while (m->orders[order].id != q->id) {
        order++;
    }
    struct model_order *o = &m->orders[order];
    CHECK(o->status == (enum order_status)q->status && o->version == q->version);
    int rival = format_has_rule(m->format, RULE_REFUSAL_SPARES_OTHERS) && model_was_imported(m, o)
                    ? model_find_rival(m, o)
                    : -1;
    if (rival >= 0) {
        model_evict_if_idle(m, rival);
        if (model_was_imported(m, o)) {
            return model_full(r, LIMIT_ORDERS);
        }
    }
    if (model_was_imported(m, o)) {
        if (!model_predates_loss(m, q->id)) {
            return RESULT_INVALID;
        }
        model_note_of(m, q->id)->absent = q->id;
        return RESULT_OK;
    }
    if (model_is_listed_by_mistake(m, order, q->payment) && model_room(m) < 1) {
        return RESULT_BACKLOG_FULL;
    }
    if (m->users[o->user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (model_find_member(m, o->sale, o->user) < 0 &&
        model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    if (!model_order_fits(m, o)) {
        return model_full(r, LIMIT_ORDERS);
    }
    struct model_member *x = &m->members[model_member_of(m, o->sale, o->user)];
    if (m->format >= 7 && o->status == ORDER_PAID) {
        x->past_orders = x->past_units = 0;
        x->past_recalled = false;
        x->moved = m->index;
    }
    o->gone = false;
    o->keyless = true;
    o->evictable_since = format_has_rule(m->format, RULE_RECALLED_ORDERS_MAKE_ROOM) ? m->time : 0;
    o->was_free = false; /* PostgreSQL does not tell */
    o->held = o->spared = o->restorable = o->ended_unstocked = false;
    o->had_extras = o->extras.count > 0 || o->extras_version != 0;
    for (uint32_t i = 0; i < q->lines_count; i++) {
        o->restorable = o->restorable || q->lines[i].consumed > 0;
        o->lines[i].written_off = 0;
    }
    m->reached[PATH_CART_RECALLED] += o->lines_count > OFFERED_LINES_MAX;
    m->reached[PATH_EXCHANGE_RECALLED] += o->paid_with != 0;
    CHECK(o->from_line == q->from_line && o->exchanges_closed == q->exchanges_closed);
    if (o->strike_id == 0) {
        model_strike_stays(m, order);
    }
    m->reached[PATH_STRIKE_RECALLED] += o->strike_id != 0;
    model_payment_recalled(m, order, q->payment);
    o->last_event = 0;
    o->written_off_event = q->written_off_event;
    o->has_platform_refund = q->has_platform_refund;
    o->slot = model_slot_take(&m->order_slots);
    o->due = model_retention_end(m, o->sale, m->time);
    if (model_predates_loss(m, o->id) && o->due > m->time + 5000) {
        o->due = m->time + 5000;
    }
    struct model_sale *s = &m->sales[o->sale];
    s->parked = s->parked || s->retired;
    s->retired = false;
    return RESULT_OK;
}

static bool has_order(const struct model *m, int sale, bool gone)
{
    for (int i = 0; i < m->orders_count; i++) {
        if (m->orders[i].sale == sale && m->orders[i].gone == gone) {
            return true;
        }
    }
    return false;
}

bool model_knows_past(const struct model *m, int sale, int user)
{
    int member = model_find_member(m, sale, user);
    return m->format < 7 || m->no_database || model_is_catalogue(m, sale) ||
           !has_order(m, sale, true) || (member >= 0 && m->members[member].past_recalled);
}

enum result model_user_recall(struct model *m, const struct command *c, struct reply *r)
{
    int sale = model_find_sale(m, c->user_recall.sale);
    if (m->format < 7 || m->no_database || sale < 0) {
        return RESULT_INVALID;
    }
    int user = model_find_user(m, c->user_recall.user);
    int member = model_find_member(m, sale, user);
    if (!has_order(m, sale, false) || model_knows_past(m, sale, user)) {
        return RESULT_OK;
    }
    if (m->sales[sale].moved > c->user_recall.read_index ||
        (member >= 0 && m->members[member].moved > c->user_recall.read_index)) {
        return RESULT_ARCHIVED;
    }
    if (m->users[user].slot == 0 && m->user_slots.live == m->limits.users_max) {
        return model_full(r, LIMIT_USERS);
    }
    if (member < 0 && model_live_members(m) == m->limits.eligibilities_max) {
        return model_full(r, LIMIT_ELIGIBILITIES);
    }
    struct model_member *x = &m->members[model_member_of(m, sale, user)];
    x->past_orders = c->user_recall.orders;
    x->past_units = c->user_recall.units;
    x->past_recalled = true;
    m->reached[PATH_USER_RECALLED]++;
    return RESULT_OK;
}

/* Only as long as a database would find all events, or has none. */
enum result model_database_set(struct model *m, const struct command *c)
{
    bool none = c->database_set.none, taken = false;
    for (uint32_t i = 0; i < m->shards; i++) {
        taken = taken || m->acked[i] > 0;
    }
    if (none != m->no_database && (none ? taken : m->events_first > 1)) {
        return RESULT_INVALID;
    }
    m->no_database = none;
    model_trim(m);
    for (int i = 0; none && m->format >= 7 && i < m->sales_count; i++) {
        model_unpark(m, i);
    }
    return RESULT_OK;
}

enum result model_loss_record(struct model *m, const struct command *c)
{
    uint64_t before = c->loss_record.before_index;
    if (m->no_database || before > m->index) {
        return RESULT_INVALID;
    }
    m->outdated_before = before > m->outdated_before ? before : m->outdated_before;
    return RESULT_OK;
}

enum result model_orders_prune(struct model *m, const struct command *c)
{
    uint64_t before = c->orders_prune.before_index;
    if (m->no_database || before > m->index) {
        return RESULT_INVALID;
    }
    m->pruned_before = before > m->pruned_before ? before : m->pruned_before;
    return RESULT_OK;
}
