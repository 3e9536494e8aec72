/* See shop.h. */
#include "tests/unit/engine/warehouse/shop.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "proto/command/catalogue.h"
#include "proto/format_rules.h"

#define KEY_SIZE 24

/* The simulator's books know these IDs and parts (tests/sim/workload/kits.c). */
static const char *const sku_ids[SKUS] = {[CUP] = "sku0", [SAUCER] = "sku1", [KIT] = "kit0"};
static const uint32_t kit_parts[PARTS] = {[CUP] = 1, [SAUCER] = 2};

struct str shop_sku_id(int sku)
{
    return str_from(sku_ids[sku]);
}

int64_t basket_parts(struct basket b, int part)
{
    return b.of[part] + b.of[KIT] * kit_parts[part];
}

int64_t basket_units(struct basket b)
{
    return b.of[CUP] + b.of[SAUCER] + b.of[KIT];
}

static uint8_t write_lines(struct basket b, bool has_prices, struct command_line *lines)
{
    uint8_t count = 0;
    for (int sku = 0; sku < SKUS; sku++) {
        if (b.of[sku] > 0) {
            lines[count++] = (struct command_line){.sku = shop_sku_id(sku),
                                                   .quantity = (uint32_t)b.of[sku],
                                                   .has_price = has_prices,
                                                   .unit_price = has_prices ? SHOP_UNIT_PRICE : 0};
        }
    }
    CHECK(count > 0); /* No order lines would mean all units. */
    return count;
}

struct reply shop_send(struct shop *s, struct command *c)
{
    static char key[KEY_SIZE];
    if (c->key.len == 0) {
        (void)snprintf(key, sizeof key, "k%" PRIu64, ++s->commands);
        c->scope = STR_LITERAL("k:shop");
        c->key = str_from(key);
    }
    struct reply reply;
    s->backend->send(s->backend, c, &reply);
    return reply;
}

static void prepare(struct shop *s, struct command *c)
{
    struct reply reply;
    s->backend->send(s->backend, c, &reply);
    CHECK(reply.result == RESULT_OK);
}

static void create_catalogue(struct shop *s)
{
    for (int sku = 0; sku < SKUS; sku++) {
        struct command c = {.kind = COMMAND_SKU_PUT, .sku_put.sku = shop_sku_id(sku)};
        for (int part = 0; sku == KIT && part < PARTS; part++) {
            c.sku_put.parts.items[c.sku_put.parts.count++] =
                (struct sku_part){.sku = shop_sku_id(part), .quantity = kit_parts[part]};
        }
        prepare(s, &c);
    }
    prepare(s, &(struct command){.kind = COMMAND_SALE_PUT,
                                 .sale_put = {.id = STR_LITERAL("shop"),
                                              .catalogue = true,
                                              .currency = "EUR",
                                              .closes_ms = CATALOGUE_CLOSES_MS,
                                              .payment_timeout_ms = SHOP_PAYMENT_TIMEOUT_MS,
                                              .late_payment = LATE_PAYMENT_ACCEPT_IF_AVAILABLE,
                                              .orders_per_user_max = CATALOGUE_ORDERS_PER_USER}});
}

void shop_open(struct shop *s, struct shop_backend *backend, uint32_t format)
{
    *s = (struct shop){.backend = backend};
    prepare(s, &(struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise.format = format});
    create_catalogue(s);
}

/* ---- reads ---- */

struct sku_view shop_read_sku(const struct shop *s, int sku)
{
    struct sku_view v;
    CHECK(engine_get_sku(s->backend->engine, shop_sku_id(sku), &v));
    return v;
}

static const struct order_view *read_order(const struct shop *s, uint64_t order)
{
    static struct order_view v;
    CHECK(s->backend->read_order(s->backend, order, &v));
    return &v;
}

enum order_status shop_read_order(const struct shop *s, uint64_t order, struct basket *held,
                                  struct basket *shipped)
{
    const struct order_view *v = read_order(s, order);
    *held = *shipped = (struct basket){.of = {0}};
    for (const struct line_view *l = v->lines; l < v->lines + v->lines_count; l++) {
        for (int sku = 0; sku < SKUS; sku++) {
            if (str_equal(l->sku, shop_sku_id(sku))) {
                held->of[sku] =
                    v->status == ORDER_REFUNDED ? l->consumed : l->quantity - l->refunded;
                shipped->of[sku] = l->shipped + l->consumed_shipped;
            }
        }
    }
    return v->status;
}

/* After an exchange, that is another order. */
static uint64_t find_payer(const struct shop *s, uint64_t order)
{
    uint64_t paid_with = read_order(s, order)->paid_with;
    return paid_with != 0 ? paid_with : order;
}

int64_t shop_read_debt(const struct shop *s, uint64_t order)
{
    uint64_t payer = find_payer(s, order);
    uint64_t cursor = 0;
    struct return_view v;
    do {
        if (engine_list_returns(s->backend->engine, &cursor, &v, 1) == 1 && v.order == payer &&
            str_equal(v.reason, STR_LITERAL("REFUND_FAILED"))) {
            return v.amount - v.refunded_amount;
        }
    } while (cursor != 0);
    return 0;
}

/* ---- stock ---- */

struct reply shop_set_floor(struct shop *s, int part, int64_t floor)
{
    return shop_send(s, &(struct command){.kind = COMMAND_SKU_PUT,
                                          .sku_put = {.sku = shop_sku_id(part),
                                                      .expected_version = COMMAND_VERSION_ANY,
                                                      .sets_floor = true,
                                                      .floor = floor}});
}

struct reply shop_adjust(struct shop *s, int part, int64_t units)
{
    return shop_send(s,
                     &(struct command){.kind = COMMAND_STOCK_ADJUST,
                                       .stock_adjust = {.sku = shop_sku_id(part), .delta = units}});
}

struct reply shop_write_off(struct shop *s, int part, int64_t units)
{
    return shop_send(
        s, &(struct command){.kind = COMMAND_STOCK_WRITE_OFF,
                             .stock_write_off = {.sku = shop_sku_id(part), .units = units}});
}

/* ---- orders ---- */

struct reply shop_place(struct shop *s, struct basket b)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE,
                        .order_place = {.sale = STR_LITERAL("shop"), .user = STR_LITERAL("ann")}};
    c.order_place.lines_count = write_lines(b, true, c.order_place.lines);
    return shop_send(s, &c);
}

struct reply shop_replace(struct shop *s, uint64_t order, struct basket b)
{
    struct command c = {.kind = COMMAND_ORDER_REPLACE, .order_replace.order = order};
    c.order_replace.lines_count = write_lines(b, true, c.order_replace.lines);
    return shop_send(s, &c);
}

struct reply shop_cancel(struct shop *s, uint64_t order)
{
    return shop_send(s,
                     &(struct command){.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = order});
}

static struct str payment_id(uint64_t order)
{
    static char id[KEY_SIZE];
    (void)snprintf(id, sizeof id, "p%" PRIx64, order);
    return str_from(id);
}

struct reply shop_pay(struct shop *s, uint64_t order)
{
    struct command c = {.kind = COMMAND_PAYMENT_REPORT,
                        .scope = STR_LITERAL("pay"),
                        .key = payment_id(order),
                        .payment = {.order = order, .currency = "EUR"}};
    c.payment.amount = read_order(s, order)->amount;
    return shop_send(s, &c);
}

struct reply shop_ship(struct shop *s, enum command_kind kind, uint64_t order, struct basket b)
{
    struct command c = {.kind = kind, .order_ship.order = order};
    c.order_ship.lines_count = write_lines(b, false, c.order_ship.lines);
    return shop_send(s, &c);
}

/* ---- refunds and exchanges ---- */

static bool has_rule(const struct shop *s, enum format_rule rule)
{
    return format_has_rule(engine_format(s->backend->engine), rule);
}

static bool states(const struct return_terms *terms, enum shop_field field)
{
    return (terms->omitted & field) == 0 || (terms->asked & field) != 0;
}

static bool takes_shipped_first(const struct shop *s, const struct return_terms *terms)
{
    return states(terms, SHOP_SHIPPED) && terms->shipped_first && has_rule(s, RULE_SHELF_IS_KNOWN);
}

/* Like the gateway, the shop marks omitted fields only in a data format that knows the mark. */
static uint8_t mark_omitted(const struct shop *s, const struct return_terms *terms)
{
    const struct command probe = {.kind = COMMAND_ORDER_REFUND, .omitted = COMMAND_FIELD_RESTOCK};
    if (!command_can_be_applied(&probe, (uint32_t)engine_format(s->backend->engine))) {
        return 0;
    }
    return (uint8_t)((states(terms, SHOP_RESTOCK) ? 0 : COMMAND_FIELD_RESTOCK) |
                     (states(terms, SHOP_SHIPPED) ? 0 : COMMAND_FIELD_SHIPPED));
}

/* Returns whether the reply asks for a field that the request has left out, and notes that field. */
static bool note_question(struct return_terms *terms, const struct reply *reply)
{
    static const enum shop_field fields[] = {[AMBIGUOUS_RETURN] = SHOP_RESTOCK,
                                             [AMBIGUOUS_UNSHIPPED] = SHOP_RESTOCK,
                                             [AMBIGUOUS_SHIPPED] = SHOP_SHIPPED,
                                             [AMBIGUOUS_AMOUNT] = SHOP_AMOUNT};
    if (reply->result != RESULT_AMBIGUOUS_REQUEST) {
        return false;
    }
    CHECK(reply->detail < ARRAY_COUNT(fields));
    bool is_new = !states(terms, fields[reply->detail]);
    terms->asked |= fields[reply->detail];
    return is_new;
}

static struct reply send_refund(struct shop *s, uint64_t order, struct basket b,
                                const struct return_terms *terms)
{
    struct command c = {.kind = COMMAND_ORDER_REFUND,
                        .omitted = mark_omitted(s, terms),
                        .order_refund = {.order = order,
                                         .restock = states(terms, SHOP_RESTOCK) && terms->restock,
                                         .shipped_first = takes_shipped_first(s, terms)}};
    if (states(terms, SHOP_AMOUNT)) {
        c.order_refund.amount = terms->amount;
        c.order_refund.no_money = terms->amount == 0;
    }
    if (states(terms, SHOP_LINES) || states(terms, SHOP_AMOUNT)) {
        c.order_refund.lines_count = write_lines(b, false, c.order_refund.lines);
    }
    return shop_send(s, &c);
}

struct reply shop_refund(struct shop *s, uint64_t order, struct basket b,
                         struct return_terms *terms)
{
    struct reply reply;
    do {
        reply = send_refund(s, order, b, terms);
    } while (note_question(terms, &reply));
    return reply;
}

static struct reply send_exchange(struct shop *s, uint64_t order, struct basket b,
                                  const struct return_terms *terms)
{
    struct command c = {
        .kind = COMMAND_ORDER_EXCHANGE,
        .omitted = mark_omitted(s, terms),
        .order_exchange = {.order = order,
                           .waive_difference = true,
                           .restock = !states(terms, SHOP_RESTOCK) || terms->restock,
                           .shipped_first = takes_shipped_first(s, terms)}};
    c.order_exchange.lines_count = write_lines(b, true, c.order_exchange.lines);
    return shop_send(s, &c);
}

struct reply shop_exchange(struct shop *s, uint64_t order, struct basket b,
                           struct return_terms *terms)
{
    struct reply reply;
    do {
        reply = send_exchange(s, order, b, terms);
    } while (note_question(terms, &reply));
    return reply;
}

struct reply shop_refund_amount(struct shop *s, uint64_t order, int64_t amount, bool is_goodwill)
{
    return shop_send(
        s, &(struct command){
               .kind = COMMAND_ORDER_REFUND,
               .order_refund = {.order = order, .amount = amount, .goodwill = is_goodwill}});
}

struct reply shop_report_refunded(struct shop *s, uint64_t order, int64_t total, const char *reason)
{
    uint64_t payer = find_payer(s, order);
    s->reported_ms = MAX(s->reported_ms, engine_time_ms(s->backend->engine)) + 1;
    struct command c = {.kind = COMMAND_PAYMENT_REFUNDED,
                        .payment_refunded = {.payment = payment_id(payer),
                                             .order = payer,
                                             .amount = total,
                                             .currency = "EUR",
                                             .as_of_ms = s->reported_ms}};
    const struct reply reply = shop_send(s, &c);
    if (reply.result != RESULT_AMBIGUOUS_REQUEST) {
        return reply;
    }
    c.payment_refunded.reason = str_from(reason);
    return shop_send(s, &c);
}
