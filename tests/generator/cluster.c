/* cluster: commands about the cluster and its database, leases, denials and the audit log. */
#include "engine/cluster/limits.h"
#include "proto/format.h"
#include "proto/format_rules.h"
#include "proto/record/order_id.h"
#include "tests/generator/internal.h"

/* A second one, which is refused. */
void make_init(struct generator *g, struct command *c)
{
    c->init.shards = 1;
    engine_get_limits(g->engine, &c->init.limits);
}

uint32_t generator_format_of_seed(uint64_t seed)
{
    if (seed % 3 == 0) {
        return 5;
    }
    return seed % 6 == 1 ? 6 : FORMAT_NEWEST;
}

void make_format_raise(struct generator *g, struct command *c)
{
    c->format_raise.format = FORMAT_NEWEST - below(g, FORMAT_NEWEST - FORMAT_INITIAL);
}

/* Some limits rise, or none. The limit of SKUs mostly stays, because their names are few. */
void make_limits(struct generator *g, struct command *c)
{
    struct command_limits now;
    engine_get_limits(g->engine, &now);
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_LEASES; i++) {
        bool rises = i == LIMIT_SKUS ? is_hostile(g) : one_in(g, 3);
        uint32_t more = rises ? 1 + below(g, 3) : 0;
        command_limits_set(&c->limits_raise, i, command_limits_get(&now, i) + more);
    }
    if (format_has_rule(g->format, RULE_EVENTS_MAX_CAN_GROW) && one_in(g, 2)) {
        c->limits_raise.events_max = now.events_max + below(g, 9);
    }
}

/* It acknowledges all shards or one, and all events or fewer, even fewer than before. A few name what does not exist. */
void make_ack(struct generator *g, struct command *c)
{
    uint32_t shards = engine_shards(g->engine);
    uint32_t last = (uint32_t)engine_events_next(g->engine) - 1;
    if (one_in(g, 3)) {
        c->persist_ack.count = 1;
        c->persist_ack.acks[0].shard = one_in(g, 30) ? shards : below(g, shards);
        c->persist_ack.acks[0].sequence = one_in(g, 30) ? last + 1 : below(g, last + 1);
        return;
    }
    c->persist_ack.count = shards;
    uint32_t behind_max = one_in(g, 4) ? 32 : 1;
    for (uint32_t i = 0; i < shards; i++) {
        uint32_t behind = below(g, behind_max);
        c->persist_ack.acks[i].shard = i;
        c->persist_ack.acks[i].sequence = behind < last ? last - behind : 0;
    }
}

void make_database(struct generator *g, struct command *c)
{
    c->database_set.none = one_in(g, 2);
}

void make_hold(struct generator *g, struct command *c)
{
    bool ends = engine_hold(g->engine) != HOLD_REASON_NONE ? !one_in(g, 4) : one_in(g, 4);
    c->hold_set.reason = ends ? HOLD_REASON_NONE : HOLD_REASON_ROLLBACK;
}

/* The texts that read_order has not copied. */
static void keep_texts(struct generator *g, struct order_view *o)
{
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        o->texts[i] = keep(g, o->texts[i]);
    }
    for (uint32_t i = 0; i < o->extras.count; i++) {
        o->extras.items[i].label = keep(g, o->extras.items[i].label);
    }
}

bool generator_recall(struct generator *g, uint64_t order, struct command *c)
{
    struct order_view *o = &c->order_recall.order;
    *c = (struct command){.kind = COMMAND_ORDER_RECALL, .scope = STR_LITERAL("sys")};
    c->order_recall.read_index = g->index;
    bool of_this_batch = order_id_index(order) == g->index; /* the engine may not have it yet */
    if (of_this_batch || engine_get_order(g->engine, order, o) || !read_order(g, order, o)) {
        return false;
    }
    keep_texts(g, o);
    return o->status != ORDER_PENDING_PAYMENT;
}

static void recall_user(struct generator *g, struct str sale, struct str user, struct command *c)
{
    /* Orders may still leave or come back in the batch that is being built. */
    c->user_recall =
        (struct command_user_recall){sale, user, g->index > 1 ? g->index - 1 : 1, 0, 0};
    if (g->orders.sum_past != NULL) {
        g->orders.sum_past(g->orders.context, &c->user_recall);
    }
}

bool generator_recall_user(struct generator *g, uint64_t order, const struct command *needing,
                           struct command *c)
{
    struct order_view o;
    if (!format_has_rule(g->format, RULE_LIMITS_OUTLAST_RETENTION) || order == 0 ||
        !read_order(g, order, &o)) {
        return false;
    }
    keep_texts(g, &o);
    bool hands_over =
        needing->kind == COMMAND_ORDER_EXCHANGE && needing->order_exchange.user.len > 0;
    struct str user = hands_over ? needing->order_exchange.user : o.user;
    *c = (struct command){.kind = COMMAND_USER_RECALL, .scope = STR_LITERAL("sys")};
    recall_user(g, o.sale, user, c);
    return true;
}

void make_user_recall(struct generator *g, struct command *c)
{
    struct str sale = some_sale(g);
    recall_user(g, sale, some_user(g), c);
    if (one_in(g, 4)) {
        c->user_recall.read_index = 1;
    }
}

/* The order's row was changed by hand. Formats before 6 accept three such changes that engine_check then reports, and
 * released formats are final, so these are left out there:
 * - another status for an order that was replaced;
 * - a change to or from refund_due for an order with a payment;
 * - before format 5, a change to expired or cancelled for an order with a payment. */
static void change_status(struct generator *g, struct order_view *o)
{
    enum order_status status = (enum order_status)below(g, ORDER_REFUNDED + 1);
    if (g->format >= 6) {
        o->status = status;
        return;
    }
    if (o->replaced_by != 0 && status != ORDER_NONE) {
        return;
    }
    bool unpaid = status == ORDER_EXPIRED || status == ORDER_CANCELLED;
    if (status == ORDER_REFUND_DUE || o->status == ORDER_REFUND_DUE || (unpaid && g->format < 5)) {
        o->payment = NO_TEXT;
    }
    o->status = status;
}

/* Mostly an order as it left memory, or else one that never existed. A hostile one is in memory, was read long ago, or was
 * changed in the database. */
void make_recall(struct generator *g, struct command *c)
{
    struct order_view *o = &c->order_recall.order;
    c->order_recall.read_index = is_hostile(g) ? 1 : g->index;
    if (one_in(g, 10) || !find_order(g, ANY_STATUS, !is_hostile(g), NULL, o)) {
        *o = (struct order_view){.id = unknown_order(g)};
        return;
    }
    keep_texts(g, o);
    if (is_hostile(g)) {
        change_status(g, o);
    }
}

/* It mostly prunes only old orders, so that others can still be recalled. Sometimes it separates the orders of an exchange. */
void make_pruning(struct generator *g, struct command *c)
{
    struct order_view o;
    uint32_t range = (uint32_t)(one_in(g, 8) ? g->index : g->index / 6);
    c->orders_prune.before_index = 1 + below(g, range + 2);
    if (one_in(g, 2) && find_order(g, PAID | REFUNDED, true, was_exchanged, &o)) {
        c->orders_prune.before_index = order_id_index(o.paid_with != 0 ? o.paid_with : o.id) + 1;
    }
}

/* The loss is mostly a recent one, and sometimes from the future. */
void make_loss(struct generator *g, struct command *c)
{
    uint64_t index = one_in(g, 4) ? below(g, (uint32_t)g->index + 3) : g->index;
    c->loss_record.before_index = 1 + index;
}

/* The owner mostly renews and releases a lease, sometimes with the token of an earlier grant. */
void make_lease(struct generator *g, struct command *c)
{
    static const char *const names[] = {"L", "M", "N", "O"};
    const struct generator_names leases = GENERATOR_NAMES(names);
    const struct generator_names owners = {.items = g->population.users.items, .count = 3};
    struct lease_view held;
    c->lease.name = is_hostile(g) ? some_name(g, ID_SIZE_MAX) : some_of(g, leases);
    c->lease.owner = one_in(g, 2) ? some_user(g) : some_of(g, owners);
    c->lease.ttl_ms = c->kind == COMMAND_LEASE_RELEASE ? 0 : some_duration(g);
    if (c->kind == COMMAND_LEASE_ACQUIRE) {
        return;
    }
    c->lease.token = 1 + below(g, 4);
    uint64_t cursor = 0;
    if (one_in(g, 4) || (!engine_get_lease(g->engine, c->lease.name, &held) &&
                         engine_list_leases(g->engine, &cursor, &held, 1) == 0)) {
        return;
    }
    c->lease.name = keep(g, held.name);
    c->lease.owner = one_in(g, 8) ? c->lease.owner : keep(g, held.owner);
    c->lease.token = held.token > 1 && one_in(g, 4) ? held.token - 1 : held.token;
}

void make_denial(struct generator *g, struct command *c)
{
    c->deny.user = some_user(g);
    if (c->kind == COMMAND_DENY_PUT) {
        c->deny.reason = some_prose(g, REASON_SIZE_MAX);
        c->deny.until_ms = one_in(g, 4) ? 0 : some_time(g, 0, g->population.timeout_ms);
    }
}

void make_note(struct generator *g, struct command *c)
{
    c->note.action = (uint8_t)generator_number(g, 1, 200, UINT8_MAX);
    c->note.outcome = (uint8_t)below(g, UINT8_MAX + 1);
    c->note.about = one_in(g, 2) ? some_credential(g) : some_user(g);
    if (is_hostile(g)) {
        c->note.about = some_prose(g, KEY_SIZE_MAX);
    }
    c->note.reason = some_prose(g, REASON_SIZE_MAX);
    c->note.user = one_in(g, 2) ? some_user(g) : NO_TEXT;
    c->note.order = one_in(g, 2) ? some_order(g, ANY_STATUS).id : 0;
    c->note.amount = generator_number(g, -4, 4, INT64_MAX);
}

void make_revocation(struct generator *g, struct command *c)
{
    c->credential_revoke.name = some_credential(g);
}

void make_erasure(struct generator *g, struct command *c)
{
    c->author_erase.person = some_person(g);
    c->author_erase.pseudonym = is_hostile(g) ? some_person(g) : STR_LITERAL("erased-1");
    c->author_erase.as = (uint8_t)(1 + below(g, PERSON_STAFF | PERSON_BUYER));
}
