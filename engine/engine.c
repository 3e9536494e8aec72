/* engine_apply: one batch in, one reply per command out.
 *
 * Memory is the cost of an order, not arithmetic: user, membership, key and order each live in
 * another cache line. So a batch is worked through in windows: all commands of a window are decoded
 * and hashed, then what they will touch is fetched in rounds (map entries → user → membership →
 * order before), then they are applied one after the other.
 *
 * Each round issues its prefetches back to back. An AMD EPYC waits for the address translation
 * after each one, and issuing them together gave 1.4 times the throughput in engine_bench. */
#include "engine/engine.h"

#include <stdlib.h>

#include "base/pages.h"
#include "engine/audit_log.h"
#include "engine/checkpoint.h"
#include "engine/cluster/database.h"
#include "engine/cluster/format.h"
#include "engine/cluster/limits.h"
#include "engine/credentials.h"
#include "engine/deadline.h"
#include "engine/event_queue.h"
#include "engine/lease.h"
#include "engine/orders/cart.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/idempotency.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_place.h"
#include "engine/orders/order_recall.h"
#include "engine/orders/order_replace.h"
#include "engine/orders/order_update.h"
#include "engine/payments/hand_over.h"
#include "engine/payments/payment.h"
#include "engine/payments/payment_progress.h"
#include "engine/payments/payment_regain.h"
#include "engine/payments/returnable.h"
#include "engine/precondition.h"
#include "engine/recovery/hold.h"
#include "engine/recovery/withheld.h"
#include "engine/refunds/order_exchange.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/denial.h"
#include "engine/sales/draw.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/line.h"
#include "engine/sales/parts.h"
#include "engine/sales/rehearsal.h"
#include "engine/sales/sale.h"
#include "engine/sales/sale_command.h"
#include "engine/sales/sale_page.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"
#include "engine/sales/user_past.h"
#include "engine/shelf/shipment.h"
#include "engine/state/derived.h"
#include "engine/state/layout.h"
#include "engine/state/status.h"
#include "engine/turns/turns_run.h"
#include "proto/command/batch.h"
#include "proto/format.h"
#include "proto/record/order_id.h"

struct engine *engine_create(void)
{
    struct engine *e = calloc(1, sizeof *e);
    CHECK(e != NULL);
    table_place(&e->tables, &e->root_memory, TABLE_ROOT, sizeof(struct root), 1, 1);
    memory_reserve(&e->root_memory);
    table_place(&e->tables, &e->root_memory, TABLE_ROOT, sizeof(struct root), 1, 1);
    e->root = (struct root *)(void *)e->tables.table[TABLE_ROOT].data;
    return e;
}

void engine_destroy(struct engine *e)
{
    if (e == NULL) {
        return;
    }
    memory_release(&e->memory);
    memory_release(&e->later_memory);
    memory_release_retired(&e->retired_memory);
    memory_release(&e->root_memory);
    free(e);
}

void engine_make_room(struct engine *e, const struct command_limits *room)
{
    CHECK(e->memory.base == NULL);
    e->room = *room;
}

void engine_populate(struct engine *e)
{
    if (e->memory.base != NULL) {
        pages_populate(e->memory.base, e->memory.size);
        if (rule_in_force(e, RULE_LATER_TABLES)) {
            pages_populate(e->later_memory.base, e->later_memory.size);
        }
    }
}

struct engine_memory engine_index_memory(const struct engine *e)
{
    return e->index_memory;
}

/* The part of an array of `count` items of which the first `used` were in use. */
static struct engine_memory ahead_of(void *array, size_t count, size_t used, size_t item_size,
                                     size_t size)
{
    size_t left = used < count ? (count - used) * item_size : 0;
    return (struct engine_memory){(uint8_t *)array + used * item_size, left < size ? left : size};
}

void engine_memory_ahead(const struct engine *e, size_t size,
                         struct engine_memory out[ENGINE_AHEAD_COUNT])
{
    memset(out, 0, ENGINE_AHEAD_COUNT * sizeof *out);
    if (e->memory.base == NULL) {
        return;
    }
    for (unsigned id = 1; id < TABLE_COUNT; id++) {
        const struct table *t = &e->tables.table[id];
        enum table_id slots = table_slots(id);
        size_t used = slots == TABLE_EVENT ? event_slot(e, e->root->event_next)
                                           : (size_t)slab_of(e, slots)->used_max + 1;
        if (table_rows[id].format > 1 && t->blocks_live == 0) {
            continue; /* nothing uses it yet */
        }
        out[id - 1] = ahead_of(t->data, t->records_max, used, t->record_size, size);
    }
    const struct due_heap *h = &e->pending;
    out[TABLE_COUNT - 1] = ahead_of(h->due, h->count_max, h->count, sizeof *h->due, size);
    out[TABLE_COUNT] = ahead_of(h->slot, h->count_max, h->count, sizeof *h->slot, size);
    out[TABLE_COUNT + 1] =
        ahead_of(h->place, (size_t)h->count_max + 1,
                 (size_t)e->root->slabs[TABLE_ORDER].used_max + 1, sizeof *h->place, size);
}
_Static_assert(TABLE_COUNT + 2 <= ENGINE_AHEAD_COUNT, "tables but the root, three arrays");

int engine_memory_warm(struct engine_memory part)
{
    return pages_warm(part.at, part.size);
}

static enum result init(struct engine *e, const struct command *c, struct reply *r)
{
    const struct command_limits *l = &c->init.limits;
    (void)r;
    if (e->root->initialized != 0 || l->sales_max > SALES_MAX) {
        return RESULT_INVALID;
    }

    /* Must succeed from here. */
    struct root *root = e->root;
    root->format = FORMAT_INITIAL; /* not this program's newest: all replicas must agree */
    root->initialized = 1;
    memcpy(root->cluster_id, c->init.cluster_id, sizeof root->cluster_id);
    memcpy(root->hash_seed, c->init.hash_seed, sizeof root->hash_seed);
    root->shards = c->init.shards;
    limits_write(root, l);
    root->event_first = 1;
    root->event_next = 1;
    state_place(e);
    return RESULT_OK;
}

void engine_try_limits(const struct command_limits *limits, uint32_t shards)
{
    struct command c = {.kind = COMMAND_INIT};
    struct reply r;
    c.init.limits = *limits;
    c.init.shards = shards;
    struct engine *e = engine_create();
    (void)init(e, &c, &r);
    engine_destroy(e);
}

/* A payment can refund too, but checks for itself, so that ordinary ones never wait. */
static bool can_refund(enum command_kind kind)
{
    return kind == COMMAND_ORDER_REFUND || kind == COMMAND_ORDER_EXCHANGE ||
           kind == COMMAND_PAYMENT_REFUNDED || kind == COMMAND_PAYMENT_RETURNED;
}

/* The refusals that precede those of the command's own rule. */
static enum result admit(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    if (c->if_version != 0 && !precondition_holds(e, c, r)) {
        return RESULT_STALE_VERSION;
    }
    if (in->archived != 0) {
        r->order = in->archived;
        return RESULT_ARCHIVED;
    }
    if (e->root->format < FORMAT_NEWEST && !command_can_be_applied(c, (uint32_t)e->root->format)) {
        if (c->kind == COMMAND_ORDER_RECALL) { /* each of its replies names the order */
            r->order = c->order_recall.order.id;
        }
        return RESULT_INVALID;
    }
    if (c->kind == COMMAND_ORDER_PLACE || !rule_in_force(e, RULE_CATALOGUE_SALES)) {
        return RESULT_OK;
    }
    if (can_refund(c->kind) && !event_room_for_refund(e)) {
        return RESULT_BACKLOG_FULL;
    }
    return cart_check_command(e, c, r);
}

static enum result run(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    enum result refusal = admit(e, in, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    switch (c->kind) {
    case COMMAND_INIT:
        return init(e, c, r);
    case COMMAND_SKU_PUT:
        return sku_put(e, c, r);
    case COMMAND_STOCK_ADJUST:
        return stock_adjust(e, c, r);
    case COMMAND_STOCK_COUNT:
        return stock_count(e, c, r);
    case COMMAND_STOCK_WRITE_OFF:
        return stock_write_off(e, c, r);
    case COMMAND_SALE_PUT:
        return sale_put(e, c, r);
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
        return sale_control(e, c, r);
    case COMMAND_SALE_CLEAR:
        return sale_clear(e, c, r);
    case COMMAND_ELIGIBILITY_GRANT:
        return eligibility_grant(e, in, r);
    case COMMAND_ELIGIBILITY_REVOKE:
        return eligibility_revoke(e, in, r);
    case COMMAND_ORDER_PLACE:
        return order_place(e, in, r);
    case COMMAND_ORDER_CANCEL:
        return order_cancel(e, c, r);
    case COMMAND_ORDER_REPLACE:
        return order_replace(e, c, r);
    case COMMAND_ORDER_EXCHANGE:
        return order_exchange(e, c, r);
    case COMMAND_PAYMENT_PROGRESS:
        return payment_progress(e, c, r);
    case COMMAND_ORDER_EXTEND:
        return order_extend(e, c, r);
    case COMMAND_ORDER_REFERENCE:
        return order_refer(e, c, r);
    case COMMAND_ORDER_DESCRIBE:
        return order_describe(e, c, r);
    case COMMAND_PAYMENT_APPLY:
    case COMMAND_PAYMENT_REPORT:
        return order_pay(e, in, r);
    case COMMAND_PAYMENT_RETURNED:
        return payment_mark_returned(e, c, r);
    case COMMAND_PAYMENT_REFUNDED:
        return payment_refund(e, c, r);
    case COMMAND_ORDER_REFUND:
        return order_refund(e, c, r);
    case COMMAND_ORDER_SHIP:
    case COMMAND_ORDER_UNSHIP:
        return order_ship(e, c, r);
    case COMMAND_SHIPPED_IMPORT:
        return shipped_import(e, c, r);
    case COMMAND_LEASE_ACQUIRE:
        return lease_acquire(e, c, r);
    case COMMAND_LEASE_RENEW:
        return lease_renew(e, c, r);
    case COMMAND_LEASE_RELEASE:
        return lease_release(e, c, r);
    case COMMAND_DENY_PUT:
        return denial_put(e, c, r);
    case COMMAND_DENY_REMOVE:
        return denial_remove(e, c, r);
    case COMMAND_PERSIST_ACK:
        return persist_ack(e, c, r);
    case COMMAND_DIGEST_MARK:
        e->digest_wanted = true;
        return RESULT_OK;
    case COMMAND_FORMAT_RAISE:
        return format_raise(e, c, r);
    case COMMAND_LIMITS_RAISE:
        return limits_raise(e, c, r);
    case COMMAND_ORDER_RECALL:
        return order_recall(e, c, r);
    case COMMAND_USER_RECALL:
        return user_recall(e, c, r);
    case COMMAND_DATABASE_SET:
        return database_set(e, c, r);
    case COMMAND_HOLD_SET:
        return hold_set(e, c, r);
    case COMMAND_WITHHELD_IMPORT:
        return withheld_import(e, c, r);
    case COMMAND_ORDERS_PRUNE:
        return orders_prune(e, c, r);
    case COMMAND_LOSS_RECORD:
        return loss_record(e, c);
    case COMMAND_LINE_ENTER:
        return line_enter(e, c, r);
    case COMMAND_LINE_LEAVE:
        return line_leave(e, c, r);
    case COMMAND_SALE_DRAW:
        return sale_draw(e, c, r);
    case COMMAND_DRAW_STORED:
        return draw_stored(e, c, r);
    case COMMAND_NOTE: /* its author makes the entry */
        return RESULT_OK;
    case COMMAND_CREDENTIAL_REVOKE:
        return credential_revoke(e, c, r);
    case COMMAND_AUTHOR_ERASE:
        return author_erase(e, c, r);
    case COMMAND_PAGE_SET:
        return page_set(e, c, r);
    }
    CHECK_UNREACHABLE();
}

/* The hashes that a command needs. */
static void hash_intent(struct engine *e, struct intent *in)
{
    const struct command *c = &in->command;
    in->hashed = e->root->initialized != 0;
    if (!in->hashed) {
        return;
    }
    if (c->key.len > 0) {
        /* Scope and key stand side by side in the encoding, each behind its length. */
        const uint8_t *at = (const uint8_t *)c->scope.ptr - 1;
        in->key = hash_bytes128(&e->secret, at, 2 + (size_t)c->scope.len + c->key.len);
        fingerprint_take(e, in);
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        in->user_hash = hash_str(&e->secret, c->order_place.user);
        in->sku_hash = hash_str(&e->secret, c->order_place.lines[0].sku);
    } else if (c->kind == COMMAND_ELIGIBILITY_GRANT || c->kind == COMMAND_ELIGIBILITY_REVOKE) {
        in->user_hash = hash_str(&e->secret, c->eligibility.user);
    }
}

static bool is_about_user(enum command_kind kind)
{
    return kind == COMMAND_ORDER_PLACE || kind == COMMAND_ELIGIBILITY_GRANT ||
           kind == COMMAND_ELIGIBILITY_REVOKE;
}

/* Memory is fetched ahead in steps, each for the whole window and with little else in it. Some
 * processors go on behind a prefetch only when its address is translated, and that takes long where
 * so much memory is used at random: fetches that follow each other closely wait together. */

static void fetch_entries(struct engine *e, const struct intent *in, uint32_t position)
{
    const struct command *c = &in->command;
    if (!in->hashed) {
        return;
    }
    if (c->key.len > 0) {
        map_prefetch(&e->keys, in->key.low);
    }
    if (is_about_user(c->kind)) {
        map_prefetch(&e->users, in->user_hash);
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        map_prefetch(&e->skus, in->sku_hash);
        /* Where its id will stand; any shard will do, for it has no part in the hash. */
        map_prefetch(&e->orders, order_hash(e, order_id_make(e->root->index, position, 0)));
    } else if (command_reports_payment(c)) {
        map_prefetch(&e->orders, order_hash(e, c->payment.order));
    }
}

static void fetch_user(struct engine *e, struct intent *in)
{
    const struct command *c = &in->command;
    in->user_hint = in->member_hint = 0;
    if (!in->hashed) {
        return;
    }
    if (is_about_user(c->kind)) {
        struct map_walk w = map_find(&e->users, in->user_hash);
        in->user_hint = map_next(&w);
        prefetch_to_read(user_at(e, in->user_hint)); /* read, hardly ever written again */
    } else if (command_reports_payment(c)) {
        struct map_walk w = map_find(&e->orders, order_hash(e, c->payment.order));
        in->user_hint = map_next(&w);
        table_prefetch(&e->tables.table[TABLE_ORDER], in->user_hint);
    }
}

/* The sale, and the SKU of the first line. *last_sale: the one that was found before, or 0; it is usually the same. */
static void find_names(struct engine *e, struct intent *in, uint32_t *last_sale)
{
    const struct command *c = &in->command;
    in->sale = in->sku = 0;
    if (!in->hashed) {
        return;
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        in->sku = sku_find(e, c->order_place.lines[0].sku, in->sku_hash);
        table_prefetch(&e->tables.table[TABLE_SKU], in->sku);
    }
    if (is_about_user(c->kind)) {
        struct str id = c->kind == COMMAND_ORDER_PLACE ? c->order_place.sale : c->eligibility.sale;
        if (!str_equal(sale_id(sale_at(e, *last_sale)), id)) {
            *last_sale = sale_find(e, id);
        }
        in->sale = *last_sale;
    }
}

/* A user who is not known yet will get the slot that is free then: newcomers are counted, so that
 * the place of their first membership can be fetched, too. */
static void fetch_member_entry(struct engine *e, struct intent *in, uint32_t *newcomers)
{
    const struct command *c = &in->command;
    if (in->hashed && in->sale != 0 && is_about_user(c->kind)) {
        uint32_t user = in->user_hint;
        if (user == 0) {
            user = e->root->slabs[TABLE_USER].used_max + ++*newcomers;
        }
        in->member_hash = hash_pair(&e->secret, in->sale, user);
        map_prefetch(&e->members, in->member_hash);
    }
}

static void fetch_member(struct engine *e, struct intent *in)
{
    if (in->user_hint == 0) {
        return;
    }
    if (is_about_user(in->command.kind)) {
        if (in->sale == 0) {
            return;
        }
        struct map_walk w = map_find(&e->members, in->member_hash);
        in->member_hint = map_next(&w);
    } else {
        in->member_hint = order_at(e, in->user_hint)->member; /* of the order that is paid */
    }
    table_prefetch(&e->tables.table[TABLE_MEMBER], in->member_hint);
}

/* The user's order before, which gets a link to the new one. */
static void fetch_older_order(struct engine *e, const struct intent *in)
{
    if (in->member_hint != 0 && in->command.kind == COMMAND_ORDER_PLACE) {
        uint32_t older = member_at(e, in->member_hint)->newest_order;
        const struct table *t = &e->tables.table[TABLE_ORDER];
        prefetch_to_write(&order_at(e, older)->newer);
        prefetch_to_write(&t->marks[older >> t->shift]);
    }
}

/* The caller can correct such a request, and send it under the same key. */
static bool is_correctable(const struct reply *r)
{
    return (r->result == RESULT_INVALID && r->detail != 0) || r->result == RESULT_ORDER_OUTDATED ||
           r->result == RESULT_NOT_ON_HAND || r->result == RESULT_ORDER_NOT_SHIPPABLE ||
           r->result == RESULT_AMBIGUOUS_REQUEST;
}

/* The key belongs to a payment whose answer has expired. Stored in its place, the refusal would hide the order that it paid. */
static bool is_key_taken(const struct engine *e, const struct reply *r)
{
    return r->result == RESULT_IDEMPOTENCY_KEY_REUSED &&
           rule_in_force(e, RULE_OLD_PAYMENTS_STAY_MATCHED);
}

/* Runs a command whose key, if it has one, is new, and keeps the answer. */
static void run_and_keep(struct engine *e, struct intent *in, struct reply *r)
{
    bool keyed = in->command.key.len > 0;
    bool placing =
        in->command.kind == COMMAND_ORDER_PLACE; /* if it succeeds, the order is the key */
    bool only_places = placing && !in->command.order_place.or_line;
    /* A payment is known without an answer, by the key in its order or in the list of those to return. */
    bool reports =
        command_reports_payment(&in->command) && rule_in_force(e, RULE_PAYMENTS_ARE_LISTED);
    if (keyed && !only_places && !reports && e->root->initialized != 0 &&
        !idempotency_has_room(e, false)) {
        r->result = (uint8_t)refuse_capacity(r, LIMIT_IDEMPOTENCY);
        return;
    }
    r->result = (uint8_t)run(e, in, r);
    if (e->about.sku != 0) {
        bool said = r->result == RESULT_SOLD_OUT && rule_in_force(e, RULE_REFUSALS_GIVE_DETAILS);
        int64_t to_order = r->available;
        stock_witness(e, e->about.sku, r);
        r->available = said ? to_order : r->available;
        sale_hide_witness(e, e->about.sale, r);
    }
    bool placed = placing && r->result == RESULT_OK && (r->flags & REPLY_ENTERED) == 0;
    bool kept = keyed && !placed && !result_is_try_again(r->result) && !is_correctable(r) &&
                !is_key_taken(e, r) && !payment_is_none(e, in, r->result);
    if (!kept || e->root->initialized == 0) {
        return;
    }
    if (!idempotency_has_room(e, placing && r->result != RESULT_OK)) {
        if (!reports) { /* a refused order: nothing has changed */
            *r = e->blank;
            r->result = (uint8_t)refuse_capacity(r, LIMIT_IDEMPOTENCY);
        }
        return;
    }
    if (!in->hashed) { /* the command that brought the hash seed */
        hash_intent(e, in);
    }
    idempotency_store(e, in, r);
}

static void apply_command(struct engine *e, struct intent *in, struct reply *r)
{
    *r = e->blank;
    e->about.sale = 0;
    e->about.sku = 0;
    if (!in->hashed) {
        hash_intent(e, in);
    }
    /* Not when it is decoded: the format may be raised before it. */
    if (in->hashed && in->command.key.len > 0 && rule_in_force(e, RULE_ORDER_LINES_ARE_SUMMED)) {
        fingerprint_unite_lines(e, in);
    }
    in->archived = 0;
    if (in->command.kind != COMMAND_ORDER_PLACE) {
        hand_over_redirect(e, in);
    }
    if (!in->hashed && in->command.kind != COMMAND_INIT) {
        r->result = (uint8_t)refuse_capacity(r, LIMIT_NONE);
    } else {
        bool is_new = !in->hashed || in->command.key.len == 0 || !idempotency_answer(e, in, r);
        if (is_new) {
            run_and_keep(e, in, r);
        }
        if (r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
            hand_over_check_conflict(e, in, r);
        }
        /* The node repeats such a command after the recall. */
        bool awaits_recall =
            r->result == RESULT_ARCHIVED && rule_in_force(e, RULE_RECALL_IS_NOT_AUDITED);
        if (is_new && !awaits_recall && author_is_known(&in->command.author)) {
            audit_log_add(e, &in->command, r);
        }
    }
    e->stats.commands[in->command.kind]++;
    e->stats.results[r->result]++;
}

/* Decodes up to WINDOW commands; returns how many. */
static uint32_t fill_window(struct engine *e, struct batch_reader *b)
{
    const void *data;
    size_t size;
    uint32_t count = 0;
    while (count < WINDOW) {
        int got = batch_next(b, &data, &size);
        CHECK(got >= 0);
        if (got == 0) {
            break;
        }
        CHECK(command_decode(&e->window[count].command, data, size) == 0);
        hash_intent(e, &e->window[count++]);
    }
    return count;
}

/* A mark that was under way is worked out when everything of it is folded. */
static void take_mark(struct engine *e)
{
    if (e->mark_pending != NULL && !e->tables.marking) {
        e->mark_pending->digest = e->tables.mark_digest;
        e->mark_pending = NULL;
    }
}

static void mark_digest(struct engine *e, uint64_t index)
{
    if (e->mark_pending != NULL) {
        (void)tables_digest(&e->tables);
        take_mark(e);
    }
    tables_mark(&e->tables);
    e->mark_pending = &e->marks[e->marks_next++ % DIGEST_MARKS];
    e->mark_pending->index = index;
    take_mark(e);
}

void engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                  engine_reply_cb reply, void *ctx)
{
    struct batch_reader b;
    CHECK(batch_open(&b, batch, size) == 0);
    CHECK(index > e->root->index);
    CHECK(b.leader_time_ms >= 0 && b.leader_time_ms <= TIME_MS_MAX);
    table_edit(&e->tables.table[TABLE_ROOT], 0); /* e->root may be written until the end */
    if (index - e->root->index >= RESTORE_GAP_MIN && rule_in_force(e, RULE_PAYMENTS_GET_REVIEWS)) {
        orders_note_restore(e, index);
    }
    e->root->index = index;
    e->batch_time_ms = b.leader_time_ms;
    bool was_frozen = hold_freezes_state(e);
    if (b.leader_time_ms > e->root->time_ms && !was_frozen) {
        e->root->time_ms = b.leader_time_ms;
    }
    if (e->root->initialized != 0) {
        deadlines_run(e);
    }
    e->blank.index = index;
    e->blank.origin_index = index;
    e->blank.time_ms = e->root->time_ms;
    e->position = 0;
    for (uint32_t count; (count = fill_window(e, &b)) > 0;) {
        for (uint32_t i = 0; i < count; i++) {
            fetch_entries(e, &e->window[i], e->position + i);
        }
        for (uint32_t i = 0; i < count; i++) {
            fetch_user(e, &e->window[i]);
        }
        for (uint32_t i = 0, last_sale = 0; i < count; i++) {
            find_names(e, &e->window[i], &last_sale);
        }
        for (uint32_t i = 0, newcomers = 0; i < count; i++) {
            fetch_member_entry(e, &e->window[i], &newcomers);
        }
        for (uint32_t i = 0; i < count; i++) {
            fetch_member(e, &e->window[i]);
        }
        for (uint32_t i = 0; i < count; i++) {
            fetch_older_order(e, &e->window[i]);
        }
        for (uint32_t i = 0; i < count; i++, e->position++) {
            struct reply r;
            apply_command(e, &e->window[i], &r);
            if (reply != NULL) {
                reply(ctx, e->position, &r);
            }
        }
    }
    if (due_heap_first_due(&e->draws_due) <= e->root->time_ms) {
        draws_run(e);
    }
    /* The batch that ends a hold still has the old time, so the orders of its turns would be overdue. */
    bool is_frozen = was_frozen || hold_freezes_state(e);
    if (due_heap_first_due(&e->turns_due) <= e->root->time_ms && !is_frozen) {
        turns_run(e, e->position);
    }
    if (e->digest_wanted) {
        e->digest_wanted = false;
        mark_digest(e, index);
    }
}

uint64_t engine_digest(struct engine *e)
{
    uint64_t digest = tables_digest(&e->tables);
    take_mark(e);
    return digest;
}

size_t engine_settle(struct engine *e, size_t blocks_max)
{
    size_t returned = e->tables.returning ? tables_return(&e->tables, blocks_max) : 0;
    size_t left = tables_fold(&e->tables, blocks_max);
    take_mark(e);
    return left + returned;
}

enum engine_mark engine_get_mark(const struct engine *e, uint64_t index, uint64_t *digest)
{
    for (int i = 0; i < DIGEST_MARKS; i++) {
        if (index != 0 && e->marks[i].index == index) {
            *digest = e->marks[i].digest;
            return &e->marks[i] == e->mark_pending ? ENGINE_MARK_PENDING : ENGINE_MARK_KNOWN;
        }
    }
    return ENGINE_MARK_UNKNOWN;
}
