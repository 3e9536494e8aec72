#include "proto/command/command_kind.h"

#include "base/bytes.h"
#include "proto/command/command.h"

#define AT(field) offsetof(struct command, field)

static const struct {
    uint8_t format, traits;
    /* Where these fields are; 0: there is none. about: a SKU and so on. number: of 64 bits. */
    uint16_t order, user, by, about, reason, number;
} kinds[COMMAND_KIND_MAX + 1] = {
    [COMMAND_INIT] = {1, KIND_OF_NODES},
    [COMMAND_SKU_PUT] = {1, KIND_GROWS, .about = AT(sku_put.sku), .reason = AT(sku_put.title)},
    [COMMAND_STOCK_ADJUST] = {1, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_CONDITION,
                              .by = AT(stock_adjust.by), .about = AT(stock_adjust.sku),
                              .reason = AT(stock_adjust.reason), .number = AT(stock_adjust.delta)},
    [COMMAND_SALE_PUT] = {1, KIND_GROWS, .about = AT(sale_put.id), .reason = AT(sale_put.title)},
    [COMMAND_SALE_PAUSE] = {1, KIND_REPEATABLE, .by = AT(sale_control.by),
                            .about = AT(sale_control.sale)},
    [COMMAND_SALE_RESUME] = {1, KIND_REPEATABLE, .by = AT(sale_control.by),
                             .about = AT(sale_control.sale)},
    [COMMAND_SALE_CLOSE] = {1, KIND_REPEATABLE, .by = AT(sale_control.by),
                            .about = AT(sale_control.sale)},
    [COMMAND_ELIGIBILITY_GRANT] = {1, KIND_GROWS | KIND_REPEATABLE | KIND_TAKES_PART,
                                   .user = AT(eligibility.user), .about = AT(eligibility.sale)},
    [COMMAND_ELIGIBILITY_REVOKE] = {1, KIND_REPEATABLE | KIND_TAKES_CONDITION,
                                    .user = AT(eligibility.user), .about = AT(eligibility.sale)},
    [COMMAND_ORDER_PLACE] = {1, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_PART,
                             .user = AT(order_place.user), .about = AT(order_place.sale)},
    [COMMAND_ORDER_CANCEL] = {1, KIND_MOVES_STOCK | KIND_TAKES_CONDITION, AT(order_cancel.order),
                              AT(order_cancel.user)},
    [COMMAND_PAYMENT_APPLY] = {1, KIND_MOVES_STOCK, AT(payment.order)},
    [COMMAND_ORDER_REFUND] = {1, KIND_MOVES_STOCK | KIND_TAKES_CONDITION, AT(order_refund.order),
                              .by = AT(order_refund.by), .reason = AT(order_refund.reason),
                              .number = AT(order_refund.amount)},
    [COMMAND_LEASE_ACQUIRE] = {1, KIND_GROWS, .about = AT(lease.name)},
    /* Whoever holds one must not lose it for our want of space. */
    [COMMAND_LEASE_RENEW] = {1, KIND_TAKES_CONDITION, .about = AT(lease.name)},
    [COMMAND_LEASE_RELEASE] = {1, KIND_TAKES_CONDITION, .about = AT(lease.name)},
    [COMMAND_DENY_PUT] = {1, KIND_GROWS | KIND_REPEATABLE | KIND_TAKES_CONDITION,
                          .user = AT(deny.user), .reason = AT(deny.reason)},
    [COMMAND_DENY_REMOVE] = {1, KIND_REPEATABLE | KIND_TAKES_CONDITION, .user = AT(deny.user)},
    [COMMAND_PERSIST_ACK] = {1, KIND_OF_NODES},
    [COMMAND_DIGEST_MARK] = {1, 0},
    [COMMAND_FORMAT_RAISE] = {2, KIND_OF_NODES},
    [COMMAND_ORDER_RECALL] = {2, KIND_OF_NODES},
    [COMMAND_STOCK_COUNT] = {2, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_CONDITION,
                             .by = AT(stock_count.by), .about = AT(stock_count.sku),
                             .reason = AT(stock_count.reason), .number = AT(stock_count.counted)},
    [COMMAND_DATABASE_SET] = {2, KIND_OF_NODES},
    [COMMAND_ORDER_REPLACE] = {2, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_CONDITION,
                               AT(order_replace.order), AT(order_replace.user)},
    [COMMAND_PAYMENT_REPORT] = {2, KIND_MOVES_STOCK, AT(payment.order)},
    [COMMAND_PAYMENT_RETURNED] = {2, 0, .by = AT(payment_returned.by),
                                  .about = AT(payment_returned.payment)}, /* only the engine knows
                                                                           which order it paid */
    [COMMAND_ORDER_EXTEND] = {2, KIND_TAKES_CONDITION, AT(order_extend.order)},
    [COMMAND_ORDER_REFERENCE] = {2, KIND_GROWS | KIND_TAKES_CONDITION, AT(order_reference.order)},
    [COMMAND_STOCK_WRITE_OFF] = {2, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_CONDITION,
                                 .by = AT(stock_write_off.by), .about = AT(stock_write_off.sku),
                                 .reason = AT(stock_write_off.reason),
                                 .number = AT(stock_write_off.units)},
    [COMMAND_ORDERS_PRUNE] = {2, 0},
    /* Of many SKUs: none is its witness. */
    [COMMAND_SALE_CLEAR] = {2, KIND_REPEATABLE | KIND_TAKES_CONDITION, .by = AT(sale_control.by),
                            .about = AT(sale_control.sale)},
    /* The order that may follow has a witness of its own. */
    [COMMAND_LINE_ENTER] = {2, KIND_GROWS | KIND_REPEATABLE | KIND_TAKES_PART,
                            .user = AT(line.user), .about = AT(line.sale)},
    [COMMAND_LINE_LEAVE] = {2, KIND_REPEATABLE | KIND_TAKES_CONDITION, .user = AT(line.user),
                            .about = AT(line.sale)},
    [COMMAND_SALE_DRAW] = {2, KIND_REPEATABLE | KIND_TAKES_CONDITION, .by = AT(sale_draw.by),
                           .about = AT(sale_draw.sale), .reason = AT(sale_draw.value)},
    [COMMAND_PAYMENT_REFUNDED] = {2, KIND_MOVES_STOCK | KIND_REPEATABLE,
                                  AT(payment_refunded.order)},
    [COMMAND_LIMITS_RAISE] = {3, KIND_OF_NODES},
    [COMMAND_ORDER_DESCRIBE] = {3, KIND_GROWS | KIND_TAKES_CONDITION, AT(order_describe.order)},
    [COMMAND_NOTE] = {4, 0, AT(note.order), AT(note.user), .about = AT(note.about),
                      .reason = AT(note.reason), .number = AT(note.amount)},
    [COMMAND_CREDENTIAL_REVOKE] = {4, KIND_REPEATABLE, .about = AT(credential_revoke.name)},
    [COMMAND_AUTHOR_ERASE] = {4, KIND_REPEATABLE, .about = AT(author_erase.pseudonym)},
    [COMMAND_PAGE_SET] = {4, KIND_GROWS | KIND_REPEATABLE, .about = AT(page_set.sale)},
    [COMMAND_ORDER_EXCHANGE] = {5, KIND_GROWS | KIND_MOVES_STOCK | KIND_TAKES_CONDITION,
                                AT(order_exchange.order), AT(order_exchange.user),
                                .by = AT(order_exchange.by)},
    [COMMAND_PAYMENT_PROGRESS] = {5, KIND_MOVES_STOCK | KIND_REPEATABLE, AT(payment_progress.order),
                                  .about = AT(payment_progress.payment)},
};

bool command_kind_is(enum command_kind k, enum kind_trait trait)
{
    return (unsigned)k <= COMMAND_KIND_MAX && (kinds[k].traits & (unsigned)trait) != 0;
}

uint32_t command_kind_format(enum command_kind k)
{
    return kinds[k].format;
}

uint64_t command_order(const struct command *c)
{
    uint16_t at = kinds[c->kind].order;
    return at != 0 ? load_u64((const uint8_t *)c + at) : 0;
}

static struct str text_at(const struct command *c, uint16_t at)
{
    struct str s = {"", 0};
    if (at != 0) {
        memcpy(&s, (const uint8_t *)c + at, sizeof s);
    }
    return s;
}

struct str command_user(const struct command *c)
{
    return text_at(c, kinds[c->kind].user);
}

struct str command_owner(const struct command *c)
{
    if (c->kind != COMMAND_ORDER_EXCHANGE) { /* whose user is the next owner */
        return command_user(c);
    }
    return command_is_of_user(c) ? (struct str){c->scope.ptr + 2, c->scope.len - 2}
                                 : (struct str){"", 0};
}

struct str command_by(const struct command *c)
{
    return text_at(c, kinds[c->kind].by);
}

void command_set_by(struct command *c, struct str by)
{
    uint16_t at = c->kind == COMMAND_SALE_PUT ? AT(sale_put.by) : kinds[c->kind].by;
    if (at != 0) {
        memcpy((uint8_t *)c + at, &by, sizeof by);
    }
}

struct str command_about(const struct command *c)
{
    return text_at(c, kinds[c->kind].about);
}

struct str command_reason(const struct command *c)
{
    return text_at(c, kinds[c->kind].reason);
}

int64_t command_number(const struct command *c)
{
    if (c->kind == COMMAND_SKU_PUT) { /* by it a restore knows that a lost SKU had parts */
        return c->sku_put.parts.count;
    }
    uint16_t at = kinds[c->kind].number;
    return at != 0 ? (int64_t)load_u64((const uint8_t *)c + at) : 0;
}
