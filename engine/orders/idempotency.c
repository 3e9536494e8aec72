/* One effect per key. A command that carries a key is answered once; whoever asks again under the
 * same (scope, key) with the same body gets that answer, with another body a refusal.
 *
 * The key is kept as a 128-bit keyed hash, the body as a 64-bit keyed fingerprint (fingerprint.c). An order holds
 * the key it was placed under itself; every other answer, refusals included, is an `answer` record.
 * Both are found through one map: its values are the slots of orders, and behind them those of answers.
 *
 * BACKLOG_FULL, CAPACITY and ARCHIVED mean "try again": they are never kept. When there is no room
 * to remember an answer, none is given but CAPACITY, and nothing has happened. */
#include "engine/orders/idempotency.h"

#include "engine/orders/fingerprint.h"
#include "engine/orders/order.h"
#include "engine/payments/returnable.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/views.h"
#include "proto/record/order_id.h"

/* 0, or the map value of what is known under the key. */
static uint32_t key_find(const struct engine *e, struct hash128 key)
{
    uint32_t value;
    MAP_FIND(value, &e->keys, key.low, hash128_equal(idempotency_key_at(e, value), key));
    return value;
}

/* The answer to this command is kept now. If it is about a buyer of a rehearsal, clearing frees its key. */
static void rehearsal_note_answer(struct engine *e, const struct command *c, uint32_t answer)
{
    uint32_t sale = e->about.sale;
    if (sale == 0 || sale_more_at(e, sale)->rehearsal == 0 ||
        !rule_in_force(e, RULE_CLEARING_FREES_KEYS)) {
        return;
    }
    bool of_money = command_reports_payment(c) || c->kind == COMMAND_PAYMENT_REFUNDED;
    if (!of_money && (command_order(c) != 0 || command_user(c).len > 0)) {
        *answer_rehearsal_edit(e, answer) =
            (struct answer_rehearsal){sale_rehearsal_at(e, sale)->clearings, sale};
    }
}

static bool rehearsal_has_cleared(const struct engine *e, uint32_t answer)
{
    const struct answer_rehearsal *a = answer_rehearsal_at(e, answer);
    return a->sale != 0 && a->clearings != sale_rehearsal_at(e, a->sale)->clearings;
}

/* Its key is free again. The record goes when the key comes, or when its time is up. */
static bool is_cleared(const struct engine *e, uint32_t value)
{
    return value > e->layout.orders_max && rehearsal_has_cleared(e, value - e->layout.orders_max);
}

/* The 64-bit fields of a reply that an answer may have to keep. Since format 3 there is room for all of them at
 * once, so that a refusal can say whatever helps. */
#define FIELDS        10
#define FIELD_WITNESS 8
_Static_assert(FIELDS <= ANSWER_VALUES_MAX + ANSWER_MORE_VALUES_MAX, "another field needs room");
_Static_assert(FIELDS <= 16, "a bit of answer.fields for each");

static void reply_fields(struct reply *r, uint64_t *fields[static FIELDS])
{
    fields[0] = &r->order;
    fields[1] = (uint64_t *)&r->amount;
    fields[2] = (uint64_t *)&r->created_ms;
    fields[3] = (uint64_t *)&r->pay_by_ms;
    fields[4] = &r->version;
    fields[5] = &r->token;
    fields[6] = (uint64_t *)&r->expires_ms;
    fields[7] = (uint64_t *)&r->opens_ms;
    fields[FIELD_WITNESS] =
        (uint64_t *)&r->available; /* of SOLD_OUT only: else it is the witness */
    fields[9] = (uint64_t *)&r->refunded_amount;
}

/* A crowd that comes to a sold-out sale makes millions of refusals: they leave a part of the table to
 * everybody else. */
#define ANSWERS_FOR_OTHERS 16 /* one in so many */

bool idempotency_has_room(const struct engine *e, bool of_refused_order)
{
    uint32_t max = e->tables.table[TABLE_ANSWER].records_allowed - 1;
    bool leaves_room = of_refused_order && rule_in_force(e, RULE_REFUSALS_LEAVE_ROOM);
    return slab_live(e, TABLE_ANSWER) < max - (leaves_room ? max / ANSWERS_FOR_OTHERS : 0);
}

static void store_values(struct engine *e, uint32_t slot, struct reply *r)
{
    uint64_t *fields[FIELDS];
    struct answer *a = answer_edit(e, slot);
    unsigned room = rule_in_force(e, RULE_WHOLE_REPLY_IS_KEPT) ? FIELDS : ANSWER_VALUES_MAX;
    unsigned values = 0;
    reply_fields(r, fields);
    for (unsigned i = 0; i < FIELDS && values < room; i++) {
        bool witness = i == FIELD_WITNESS && r->result != RESULT_SOLD_OUT;
        if (*fields[i] == 0 || witness) {
            continue;
        }
        a->fields |= (uint16_t)(1u << i);
        if (values < ANSWER_VALUES_MAX) {
            a->values[values] = *fields[i];
        } else {
            answer_more_edit(e, slot)->values[values - ANSWER_VALUES_MAX] = *fields[i];
        }
        values++;
    }
}

void idempotency_store(struct engine *e, const struct intent *in, const struct reply *reply)
{
    struct reply r = *reply;
    fingerprint_keep_line(in, &r);
    uint32_t slot = slab_take(e, TABLE_ANSWER);
    struct answer *a = answer_edit(e, slot);
    a->live = 1;
    a->key = in->key;
    a->fingerprint = in->fingerprint;
    a->origin_index = e->root->index;
    a->result = r.result;
    a->flags = r.flags & (uint8_t)~REPLY_STOCK_HIDDEN; /* as the witness: of now */
    a->order_status = r.order_status;
    a->sale_phase = r.sale_phase;
    a->detail = r.detail;
    a->line = (uint8_t)r.line;
    memcpy(a->currency, r.currency, sizeof a->currency);
    bool refused_order = in->command.kind == COMMAND_ORDER_PLACE && r.result != RESULT_OK;
    bool leaves_early = refused_order && rule_in_force(e, RULE_REFUSALS_LEAVE_ROOM);
    a->sale = leaves_early ? 0 : e->about.sale; /* kept for its time */
    a->sku = e->about.sku;
    store_values(e, slot, &r);
    rehearsal_note_answer(e, &in->command, slot);
    a->due_ms = sale_retention_end(e, a->sale, e->root->time_ms);
    map_insert(&e->keys, a->key.low, answer_value(e, slot));
    due_heap_put(&e->answer_ends, slot, a->due_ms);
}

static void witness_of_now(const struct engine *e, uint32_t sku, struct reply *r)
{
    if (sku != 0) {
        stock_witness(e, sku, r);
    }
}

static void answer_reply(const struct engine *e, uint32_t slot, struct reply *r)
{
    const struct answer *a = answer_at(e, slot);
    r->result = a->result;
    r->flags = a->flags;
    r->order_status = a->order_status;
    r->sale_phase = a->sale_phase;
    r->detail = a->detail;
    r->line = a->line;
    memcpy(r->currency, a->currency, sizeof r->currency);
    r->origin_index = a->origin_index;
    witness_of_now(e, a->sku, r);
    if (a->result == RESULT_SOLD_OUT) {
        r->available = 0;
    }
    uint64_t *fields[FIELDS];
    reply_fields(r, fields);
    unsigned values = 0;
    for (unsigned i = 0; i < FIELDS; i++) {
        if ((a->fields & 1u << i) != 0) {
            *fields[i] = values < ANSWER_VALUES_MAX
                             ? a->values[values]
                             : answer_more_at(e, slot)->values[values - ANSWER_VALUES_MAX];
            values++;
        }
    }
}

static void placed_reply(const struct engine *e, uint32_t slot, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    order_placed_reply(e, slot, r);
    r->origin_index = order_id_index(o->id);
    witness_of_now(e, order_first_sku(e, o), r);
    sale_hide_witness(e, member_at(e, o->member)->sale, r);
}

/* What is kept of a refused order does not name its sale. */
static uint32_t sale_of_answer(const struct engine *e, const struct intent *in,
                               const struct answer *a)
{
    return a->sale == 0 && in->command.kind == COMMAND_ORDER_PLACE
               ? sale_find(e, in->command.order_place.sale)
               : a->sale;
}

static void answer_forget(struct engine *e, uint32_t slot)
{
    due_heap_remove(&e->answer_ends, slot);
    map_remove(&e->keys, answer_value(e, slot));
    slab_give(e, TABLE_ANSWER, slot);
}

/* Under format 1 a payment without an order left no trace but this answer. The platform repeats it;
 * under format 2 it is recorded then. */
static bool is_unrecorded_payment(const struct engine *e, const struct intent *in,
                                  const struct answer *a)
{
    return command_reports_payment(&in->command) && a->result == RESULT_NOT_FOUND &&
           a->origin_index < format_2_since(e);
}

bool idempotency_answer(struct engine *e, const struct intent *in, struct reply *r)
{
    uint32_t value = key_find(e, in->key);
    if (value == 0) {
        return false;
    }
    bool is_order = value <= e->layout.orders_max;
    const struct order *o = is_order ? order_at(e, value) : NULL;
    const struct answer *a = is_order ? NULL : answer_at(e, value - e->layout.orders_max);
    uint64_t kept = is_order ? o->fingerprint : a->fingerprint;
    bool same = kept == in->fingerprint || kept == in->fingerprint_as_written;
    if (!is_order && (is_cleared(e, value) || payment_is_corrected(e, in) ||
                      (same && is_unrecorded_payment(e, in, a)))) {
        answer_forget(e, value - e->layout.orders_max);
        return false;
    }
    if (!same) {
        r->result = RESULT_IDEMPOTENCY_KEY_REUSED;
        return true;
    }
    if (is_order) {
        placed_reply(e, value, r);
    } else {
        answer_reply(e, value - e->layout.orders_max, r);
        fingerprint_tell_line(in, kept, r);
        r->flags |= payment_flags(e, in);
        if (a->sku != 0) {
            sale_hide_witness(e, sale_of_answer(e, in, a), r);
        }
    }
    r->flags |= REPLY_REPLAYED;
    e->stats.replays++;
    return true;
}

bool idempotency_order(const struct engine *e, struct hash128 key, uint64_t *order)
{
    uint32_t value = key_find(e, key);
    struct reply r = {.result = RESULT_NOT_FOUND};
    if (value <= e->layout.orders_max) {
        return false;
    }
    answer_reply(e, value - e->layout.orders_max, &r);
    *order = r.result == RESULT_OK ? r.order : 0;
    return true;
}

/* Without a database, only its answer leads from a payment ID to the order, so it stays as long as that does. 0: it need not. */
static int64_t paid_order_end_ms(const struct engine *e, struct hash128 key)
{
    uint64_t id = 0;
    if (has_database(e) || !rule_in_force(e, RULE_CHARGEBACK_FINDS_ORDER) ||
        !idempotency_order(e, key, &id) || id == 0) {
        return 0;
    }
    uint32_t order = order_find(e, id);
    if (order == 0 || !hash128_equal(key_of_order(e, order), key)) {
        return 0;
    }
    return sale_retention_end(e, order_sale(e, order), order_at(e, order)->changed_ms);
}

void idempotency_retire(struct engine *e, uint32_t slot)
{
    const struct answer *a = answer_at(e, slot);
    int64_t due_ms = a->sale != 0 ? sale_retention_end(e, a->sale, 0) : 0;
    if (due_ms <= e->root->time_ms) {
        due_ms = paid_order_end_ms(e, a->key);
    }
    if (due_ms > e->root->time_ms) { /* the sale or the order goes on longer than it did then */
        answer_edit(e, slot)->due_ms = due_ms;
        due_heap_put(&e->answer_ends, slot, due_ms);
        return;
    }
    answer_forget(e, slot);
}

/* key_find for a caller from outside. */
static uint32_t key_look_up(const struct engine *e, struct str scope, struct str key)
{
    bool possible = e->root->initialized != 0 && key.len > 0 && scope.len <= SCOPE_SIZE_MAX &&
                    key.len <= KEY_SIZE_MAX;
    uint32_t value = possible ? key_find(e, idempotency_key_hash(e, scope, key)) : 0;
    return is_cleared(e, value) ? 0 : value;
}

bool engine_knows_key(const struct engine *e, struct str scope, struct str key)
{
    return key_look_up(e, scope, key) != 0;
}

bool engine_get_answer(const struct engine *e, struct str scope, struct str key, struct reply *out)
{
    uint32_t value = key_look_up(e, scope, key);
    if (value == 0) {
        return false;
    }
    *out = (struct reply){.index = e->root->index, .time_ms = e->root->time_ms};
    if (value <= e->layout.orders_max) {
        placed_reply(e, value, out);
    } else {
        answer_reply(e, value - e->layout.orders_max, out);
    }
    out->flags |= REPLY_REPLAYED;
    return true;
}

bool engine_get_placed(const struct engine *e, struct str scope, struct str key, struct reply *out)
{
    if (!engine_get_answer(e, scope, key, out)) {
        return false;
    }
    return out->result != RESULT_OK || (out->flags & REPLY_ENTERED) != 0 ||
           key_look_up(e, scope, key) <= e->layout.orders_max; /* else it is of another command */
}
