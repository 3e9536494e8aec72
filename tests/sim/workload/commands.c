/* commands: random commands for the engine. Its limits are tiny, so that every limit is met. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "engine/cluster/limits.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/format.h"
#include "tests/sim/sim_machine.h"
#include "tests/sim/workload/workload.h"

#define SHARDS      SIM_ENGINE_SHARDS
#define SKUS        SIM_PLAIN_SKUS
#define SALES       2    /* at a time */
#define SALE_ERA_MS 1000 /* then one of them gives way to a new one: who is closed stays so */
#define SALES_MAX   SIM_SALES_MAX
#define USERS       SIM_USERS
#define LEASES      4

struct names {
    char sku[16], sale[24], user[16], lease[16], key[24];
};

static struct str name_str(char *to, size_t size, const char *prefix, uint64_t number)
{
    snprintf(to, size, "%s%llu", prefix, (unsigned long long)number);
    return str_from(to);
}

/* A recent order, or none. */
static uint64_t random_order(struct prng *prng, const struct engine *e, struct event_view *view)
{
    uint64_t first = engine_events_first(e);
    uint64_t next = engine_events_next(e);
    if (engine_format(e) >= 2 && prng_one_in(prng, 3)) {
        return sim_machine_old_order(prng, &view->order);
    }
    if (next <= first ||
        engine_read_events(e, first + prng_below(prng, next - first), view, 1) != 1) {
        return 0;
    }
    return view->order.id;
}

/* Of a refund: a unit, or a little money. */
static void random_part(struct prng *prng, const struct order_view *order, struct command *c)
{
    if (prng_one_in(prng, 3)) {
        c->order_refund.restock = false;
        c->order_refund.amount = 1 + (int64_t)prng_below(prng, 100);
        return;
    }
    c->order_refund.lines_count = 1;
    c->order_refund.lines[0] =
        (struct command_line){order->lines[prng_below(prng, order->lines_count)].sku, 1};
}

static uint64_t sale_of(struct prng *prng, int64_t now_ms)
{
    return (uint64_t)now_ms / SALE_ERA_MS + prng_below(prng, SALES);
}

/* Of the first ones that a sale offers: most orders should find something to buy. */
static uint64_t sku_of(uint64_t sale, uint64_t offer)
{
    return (2 * sale + offer) % SKUS;
}

static void random_sale(struct prng *prng, int64_t now_ms, struct names *n, struct command *c)
{
    static char skus[3][16];
    struct command_sale *sale = &c->sale_put;
    uint64_t number = sale_of(prng, now_ms);
    sale->id = name_str(n->sale, sizeof n->sale, "sale", number);
    sale->title = STR_LITERAL("a sale");
    sale->expected_version = COMMAND_VERSION_ANY;
    memcpy(sale->currency, "EUR", 4);
    sale->opens_ms = 1;
    sale->closes_ms = now_ms + 500 + (int64_t)prng_below(prng, 3000);
    sale->payment_timeout_ms = 50 + prng_below(prng, 1500);
    sale->late_payment = (uint8_t)prng_below(prng, 2);
    sale->eligibility_required = prng_one_in(prng, 3);
    sale->orders_per_user_max = 1 + (uint32_t)prng_below(prng, 4);
    sale->units_per_user_max = (uint32_t)prng_below(prng, 10);
    sale->eligibility_limit = prng_below(prng, 30);
    sale->strikes_max = (uint32_t)prng_below(prng, 4);
    sale->denial_ms = 1 + prng_below(prng, 5000);
    sale->offers_count = 2 + (uint8_t)prng_below(prng, 2);
    for (uint8_t i = 0; i < sale->offers_count; i++) {
        sale->offers[i] = (struct command_offer){
            .sku = name_str(skus[i], sizeof skus[i], "sku", sku_of(number, i)),
            .unit_price = (int64_t)prng_below(prng, 500),
            .units_per_order_max = 1 + (uint32_t)prng_below(prng, 5),
            .oversell_allowance = (uint32_t)prng_below(prng, 3),
        };
    }
}

static void random_order_place(struct prng *prng, int64_t now_ms, struct names *n,
                               struct command *c)
{
    static char skus[3][16];
    uint64_t sale = sale_of(prng, now_ms);
    c->order_place.sale = name_str(n->sale, sizeof n->sale, "sale", sale);
    c->order_place.user = name_str(n->user, sizeof n->user, "user", prng_below(prng, USERS));
    c->order_place.lines_count = 1 + (uint8_t)prng_below(prng, 2);
    for (uint8_t i = 0; i < c->order_place.lines_count; i++) {
        c->order_place.lines[i] = (struct command_line){
            .sku = name_str(skus[i], sizeof skus[i], "sku", sku_of(sale, prng_below(prng, 3))),
            .quantity = 1 + (uint32_t)prng_below(prng, 4),
        };
    }
}

/* Renewed and released by its owner as often as by somebody else. */
static void random_lease(struct prng *prng, const struct engine *e, struct names *n,
                         struct command *c)
{
    struct lease_view held;
    c->kind = COMMAND_LEASE_ACQUIRE + (enum command_kind)prng_below(prng, 3);
    c->lease.name = name_str(n->lease, sizeof n->lease, "lease", prng_below(prng, LEASES));
    c->lease.owner = name_str(n->user, sizeof n->user, "user", prng_below(prng, 3));
    c->lease.ttl_ms = c->kind == COMMAND_LEASE_RELEASE ? 0 : 1 + prng_below(prng, 3000);
    if (c->kind == COMMAND_LEASE_ACQUIRE) {
        return;
    }
    c->lease.token = 1 + prng_below(prng, 20);
    if (prng_one_in(prng, 2) && engine_get_lease(e, c->lease.name, &held)) {
        c->lease.owner = held.owner;
        c->lease.token = held.token;
    }
}

bool sim_machine_engine_persisted;

/* A payment as platforms report it, sometimes for no order; or one of those to return goes
 * back, or a part of it. */
static void random_report(struct prng *prng, const struct engine *e, int64_t now_ms,
                          struct command *c)
{
    struct return_view first;
    uint64_t cursor = 0;
    if (prng_one_in(prng, 4) && engine_list_returns(e, &cursor, &first, 1) == 1) {
        if (prng_one_in(prng, 2)) {
            *c = (struct command){.kind = COMMAND_PAYMENT_REFUNDED, .scope = STR_LITERAL("pay")};
            c->payment_refunded.payment = first.payment;
            c->payment_refunded.amount = 1 + (int64_t)prng_below(prng, (uint64_t)first.amount + 9);
            memcpy(c->payment_refunded.currency, "EUR", 4);
            return;
        }
        c->kind = COMMAND_PAYMENT_RETURNED;
        c->payment_returned.payment = first.payment;
        c->payment_returned.by = STR_LITERAL("sim");
        return;
    }
    c->kind = COMMAND_PAYMENT_REPORT;
    c->payment.order = prng_one_in(prng, 8) ? 0 : c->payment.order;
    c->payment.paid_ms = prng_one_in(prng, 2) ? now_ms - (int64_t)prng_below(prng, 2000) : 0;
    c->payment.event = (struct str){"", 0};
}

static struct str random_reference(struct prng *prng)
{
    static const char *const references[] = {"cart-1", "cart-2", "R 2026/3", ""};
    return str_from(references[prng_below(prng, ARRAY_COUNT(references))]);
}

/* An order is paid later, or gets another reference, or a different order takes its place. */
static void random_change(struct prng *prng, int64_t now_ms, struct names *n, struct command *c)
{
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    uint64_t order = c->order_cancel.order;
    *c = (struct command){.kind = COMMAND_ORDER_REFERENCE, .scope = c->scope, .key = c->key};
    switch (prng_below(prng, 4)) {
    case 0:
        c->order_reference.order = order;
        c->order_reference.reference = random_reference(prng);
        return;
    case 1:
        random_order_place(prng, now_ms, n, &place);
        c->kind = COMMAND_ORDER_REPLACE;
        c->order_replace.order = order;
        c->order_replace.lines_count = place.order_place.lines_count;
        memcpy(c->order_replace.lines, place.order_place.lines, sizeof c->order_replace.lines);
        return;
    default:
        c->kind = COMMAND_ORDER_EXTEND;
        c->order_extend.order = order;
        c->order_extend.pay_by_ms = now_ms + (int64_t)prng_below(prng, 3000);
        return;
    }
}

static void random_body(struct prng *prng, const struct engine *e, int64_t now_ms, struct names *n,
                        struct command *c)
{
    static struct event_view view;
    if (engine_format(e) >= 2 && prng_one_in(prng, 12) && sim_machine_recall(prng, e, c)) {
        return;
    }
    switch (prng_below(prng, 16)) {
    case 0:
        c->kind = COMMAND_SKU_PUT;
        c->sku_put.sku =
            name_str(n->sku, sizeof n->sku, "sku", prng_below(prng, SKUS + prng_one_in(prng, 50)));
        c->sku_put.title = STR_LITERAL("a thing");
        c->sku_put.expected_version = COMMAND_VERSION_ANY;
        return;
    case 1:
        c->kind = COMMAND_STOCK_ADJUST;
        c->stock_adjust.sku = name_str(n->sku, sizeof n->sku, "sku", prng_below(prng, SKUS));
        c->stock_adjust.reason = STR_LITERAL("delivery");
        c->stock_adjust.delta = 1 + (int64_t)prng_below(prng, 40);
        if (prng_one_in(prng, 4)) {
            c->stock_adjust.delta = -c->stock_adjust.delta;
        }
        if (engine_format(e) >= 2 && prng_one_in(prng, 8)) {
            *c = (struct command){.kind = COMMAND_STOCK_WRITE_OFF,
                                  .stock_write_off = {.sku = c->stock_adjust.sku,
                                                      .by = STR_LITERAL("ann"),
                                                      .units = 1 + (int64_t)prng_below(prng, 60)}};
        } else if (engine_format(e) >= 2 && prng_one_in(prng, 4)) {
            *c = (struct command){.kind = COMMAND_STOCK_COUNT,
                                  .stock_count = {.sku = c->stock_adjust.sku,
                                                  .by = STR_LITERAL("ann"),
                                                  .counted = (int64_t)prng_below(prng, 200),
                                                  .unshipped = (int64_t)prng_below(prng, 3) - 1}};
        }
        return;
    case 2:
        c->kind = COMMAND_SALE_PUT;
        random_sale(prng, now_ms, n, c);
        c->sale_put.rehearsal = engine_format(e) >= 2 && prng_one_in(prng, 6);
        return;
    case 3:
        c->kind = prng_one_in(prng, 300) ? COMMAND_SALE_CLOSE
                  : prng_one_in(prng, 4) ? COMMAND_SALE_PAUSE
                                         : COMMAND_SALE_RESUME;
        c->sale_control.sale = name_str(n->sale, sizeof n->sale, "sale", sale_of(prng, now_ms));
        c->sale_control.expected_version = COMMAND_VERSION_ANY;
        if (engine_format(e) >= 2 && prng_one_in(prng, 6)) {
            c->kind = COMMAND_SALE_CLEAR; /* refused unless it is a rehearsal */
        }
        return;
    case 4:
        c->kind = prng_one_in(prng, 4) ? COMMAND_ELIGIBILITY_REVOKE : COMMAND_ELIGIBILITY_GRANT;
        c->eligibility.sale = name_str(n->sale, sizeof n->sale, "sale", sale_of(prng, now_ms));
        c->eligibility.user = name_str(n->user, sizeof n->user, "user", prng_below(prng, USERS));
        if (c->kind == COMMAND_ELIGIBILITY_GRANT && engine_format(e) >= 2 && prng_one_in(prng, 3)) {
            c->eligibility.use_by_ms = now_ms + 1 + (int64_t)prng_below(prng, 2000);
        }
        return;
    case 5:
        c->kind = COMMAND_ORDER_CANCEL;
        c->order_cancel.order = random_order(prng, e, &view);
        if (engine_format(e) >= 2 && c->order_cancel.order != 0 && prng_one_in(prng, 2)) {
            random_change(prng, now_ms, n, c);
        }
        return;
    case 6:
    case 7:
        c->kind = COMMAND_PAYMENT_APPLY;
        c->payment.order = random_order(prng, e, &view);
        c->payment.amount = view.order.amount + (prng_one_in(prng, 10) ? 1 : 0);
        memcpy(c->payment.currency, "EUR", 4);
        if (engine_format(e) >= 2 && prng_one_in(prng, 2)) {
            random_report(prng, e, now_ms, c);
        }
        return;
    case 8:
        c->kind = COMMAND_ORDER_REFUND;
        c->order_refund.order = random_order(prng, e, &view);
        c->order_refund.restock = prng_one_in(prng, 2);
        c->order_refund.reason = STR_LITERAL("changed mind");
        if (engine_format(e) >= 2 && c->order_refund.order != 0 && prng_one_in(prng, 2)) {
            random_part(prng, &view.order, c);
        }
        return;
    case 9:
        random_lease(prng, e, n, c);
        return;
    case 10:
        c->kind = prng_one_in(prng, 3) ? COMMAND_DENY_REMOVE : COMMAND_DENY_PUT;
        c->deny.user = name_str(n->user, sizeof n->user, "user", prng_below(prng, USERS));
        c->deny.reason = STR_LITERAL("a robot");
        c->deny.until_ms = now_ms + (int64_t)prng_below(prng, 2000);
        return;
    case 11:
        if (sim_machine_engine_persisted) {
            c->kind = COMMAND_ORDER_PLACE;
            random_order_place(prng, now_ms, n, c);
            return;
        }
        c->kind = COMMAND_PERSIST_ACK;
        c->key = c->scope = (struct str){NULL, 0};
        c->persist_ack.count = SHARDS;
        for (uint32_t i = 0; i < SHARDS; i++) {
            uint64_t first = engine_events_first(e);
            uint64_t next = engine_events_next(e);
            c->persist_ack.acks[i] = (struct command_ack){
                .shard = i,
                .sequence = first + (next > first ? prng_below(prng, next - first) : 0),
            };
        }
        return;
    default:
        c->kind = COMMAND_ORDER_PLACE;
        random_order_place(prng, now_ms, n, c);
        return;
    }
}

static void random_init(struct command *c)
{
    c->kind = COMMAND_INIT;
    c->key = c->scope = (struct str){NULL, 0};
    memset(c->init.cluster_id, SIM_ENGINE_CLUSTER, sizeof c->init.cluster_id);
    memset(c->init.hash_seed, 2, sizeof c->init.hash_seed);
    c->init.shards = SHARDS;
    c->init.limits = (struct command_limits){
        .skus_max = SKUS + SIM_KITS,
        .sales_max = SALES_MAX,
        .users_max = USERS - 4,
        .eligibilities_max = 48,
        .orders_max = 128,
        .idempotency_max = 2048,
        .leases_max = LEASES - 1,
        .events_max = 512,
        .expiries_per_batch_max = 6,
        .idempotency_retention_ms = 300,
    };
}

#define LINE_EVERY 4 /* commands: one is about somebody who waits */

/* Draws no chances, so those of everything else stay. */
static void wait_in_line(uint64_t id, int64_t now_ms, struct names *n, struct command *c)
{
    uint64_t turn = id / LINE_EVERY, sale = (uint64_t)now_ms / SALE_ERA_MS + turn % SALES;
    struct str name = name_str(n->sale, sizeof n->sale, "sale", sale);
    *c = (struct command){.kind = COMMAND_SALE_DRAW, .scope = c->scope, .key = c->key};
    if (turn % 9 == 0) {
        c->sale_draw.sale = name;
        c->sale_draw.value = STR_LITERAL("drand 4711: 5f7c");
        return;
    }
    c->kind = turn % 9 == 1 ? COMMAND_LINE_LEAVE : COMMAND_LINE_ENTER;
    c->line.sale = name;
    c->line.user = name_str(n->user, sizeof n->user, "user", turn * 7 % USERS);
    if (c->kind == COMMAND_LINE_ENTER) {
        c->line.wish.sku = name_str(n->sku, sizeof n->sku, "sku", sku_of(sale, turn % 3));
        c->line.wish.quantity = 1 + (uint32_t)(turn % 3);
    }
}

#define REFUND_EVERY                                                                               \
    12 /* commands: the platform says what went back of a payment, more or less than before */
#define CONDITION_EVERY 5 /* commands: one expects something of what it is about, if it can */

/* Draws no chances either. */
static void refund_payment(const struct engine *e, uint64_t id, int64_t now_ms, struct names *n,
                           struct command *c)
{
    static struct event_view views[32];
    uint64_t next = engine_events_next(e), first = engine_events_first(e);
    uint64_t from = next > first + ARRAY_COUNT(views) ? next - ARRAY_COUNT(views) : first;
    size_t count = engine_read_events(e, from, views, ARRAY_COUNT(views));
    const struct event_view *v = NULL;
    for (size_t i = 0; i < count; i++) {
        v = views[i].payment.len > 0 && (v == NULL || (id / REFUND_EVERY + i) % 3 != 0) ? &views[i]
                                                                                        : v;
    }
    if (v == NULL) {
        return;
    }
    CHECK(str_copy(n->key, sizeof n->key, v->payment)); /* the event may go */
    *c = (struct command){.kind = COMMAND_PAYMENT_REFUNDED, .scope = STR_LITERAL("pay")};
    c->payment_refunded.payment = str_from(n->key);
    c->payment_refunded.order = v->order.id;
    c->payment_refunded.amount = (int64_t)(id * 37 % ((uint64_t)v->amount + 9));
    c->payment_refunded.as_of_ms = now_ms - (int64_t)(id % 5) * 50;
    memcpy(c->payment_refunded.currency, "EUR", 4);
}

static void choose_allocation(uint64_t id, int64_t now_ms, struct command_sale *s)
{
    s->allocation = (uint8_t)(id % 4 <= ALLOCATION_MAX ? id % 4 : ALLOCATION_FIRST_COME);
    s->line_payment_timeout_ms = id % 3 * 400;
    if (s->allocation == ALLOCATION_DRAW) {
        s->draws_ms = now_ms + 100;
        s->draw_source = STR_LITERAL("drand 4711");
    }
}

#define FORMAT_RAISE_EVERY 200 /* commands: a run begins with the oldest format */
#define LIMITS_RAISE_EVERY 70
#define PRUNE_EVERY        90

/* Mostly old ones, so that others still come back. */
static void prune(const struct engine *e, uint64_t id, struct command *c)
{
    uint64_t eighths = id / PRUNE_EVERY % 12 == 11 ? 8 : 2;
    *c = (struct command){.kind = COMMAND_ORDERS_PRUNE,
                          .orders_prune = {1 + engine_index(e) * eighths / 8}};
}

/* Users and keys are refused for want of room at times: a few more will not be. */
static void raise_limits(const struct engine *e, struct command *c)
{
    *c = (struct command){.kind = COMMAND_LIMITS_RAISE};
    engine_get_limits(e, &c->limits_raise);
    c->limits_raise.users_max++;
    c->limits_raise.orders_max += 8;
    c->limits_raise.idempotency_max += 8;
}

/* A run goes from format 1 to the newest, directly or through the one before it. */
static void raise_format(uint64_t id, int64_t now_ms, struct command *c)
{
    bool halfway = id < FORMAT_RAISE_EVERY && now_ms % 2 == 0;
    *c = (struct command){.kind = COMMAND_FORMAT_RAISE,
                          .format_raise = {halfway ? FORMAT_NEWEST - 1 : FORMAT_NEWEST}};
}

/* Turns some commands into what later formats can do. i: its position in batch `id`. */
static void use_formats(const struct engine *e, uint64_t id, uint64_t i, int64_t now_ms,
                        struct names *n, struct command *c)
{
    if (c->kind == COMMAND_SALE_PUT && engine_format(e) >= 2) {
        choose_allocation(id, now_ms, &c->sale_put);
    } else if (c->kind == COMMAND_ORDER_PLACE && id % LINE_EVERY == 0 && engine_format(e) >= 2) {
        wait_in_line(id, now_ms, n, c);
    }
    if (engine_format(e) >= 3 && id % REFUND_EVERY == 0 && i == 1) {
        refund_payment(e, id, now_ms, n, c);
    }
    if (engine_format(e) >= 3 && id % CONDITION_EVERY == 0 &&
        command_kind_is(c->kind, KIND_TAKES_CONDITION)) {
        c->if_version = id % 2 == 0 ? COMMAND_IF_PRESENT : 1 + id / 2 % 3;
    }
    if (engine_format(e) >= 4) {
        sim_machine_staff(id * 8 + i, c);
    }
}

void sim_batch_add(struct batch_builder *b, const struct command *c)
{
    uint8_t bytes[4096];
    size_t size = command_encode(c, bytes, sizeof bytes);
    if (size > 0) {
        (void)batch_add(b, bytes, size);
    }
}

void sim_workload_add(struct prng *prng, const struct engine *e, uint64_t id, int64_t now_ms,
                      struct batch_builder *b)
{
    uint64_t commands = prng_below(prng, 6);
    if (commands > 2 && engine_format(e) >= 5 && prng_one_in(prng, 2)) {
        sim_shop_add(prng, e, id, now_ms, b);
        commands -= 2;
    }
    for (uint64_t i = 0; i < commands; i++) {
        struct names names;
        struct command c = {0};
        /* Now and then an old key: the same command, or another one under it. */
        uint64_t key = prng_one_in(prng, 12) ? prng_below(prng, id) : id * 8 + i;
        c.scope = STR_LITERAL("u:sim");
        c.key = name_str(names.key, sizeof names.key, "k", key);
        random_body(prng, e, now_ms, &names, &c);
        bool natural = c.kind == COMMAND_SKU_PUT || c.kind == COMMAND_SALE_PUT ||
                       c.kind == COMMAND_SALE_PAUSE || c.kind == COMMAND_SALE_RESUME ||
                       c.kind == COMMAND_ELIGIBILITY_GRANT || c.kind == COMMAND_DENY_PUT;
        if (natural && !prng_one_in(prng, 4)) {
            c.key = c.scope = (struct str){NULL, 0};
        }
        if (c.kind == COMMAND_PAYMENT_APPLY || c.kind == COMMAND_PAYMENT_REPORT) {
            c.scope = STR_LITERAL("pay");
        }
        if (!engine_initialized(e) && i == 0) {
            random_init(&c);
        } else if (id % FORMAT_RAISE_EVERY == FORMAT_RAISE_EVERY - 1) {
            raise_format(id, now_ms, &c);
        } else if (id % LIMITS_RAISE_EVERY == 0 && i == 0 && engine_format(e) >= 3) {
            raise_limits(e, &c);
        } else if (id % PRUNE_EVERY == 0 && i == 0 && engine_format(e) >= 2) {
            prune(e, id, &c);
        }
        use_formats(e, id, i, now_ms, &names, &c);
        if (engine_format(e) >= 5) {
            sim_shop_adapt(prng, e, &c);
        }
        sim_batch_add(b, &c);
    }
}
