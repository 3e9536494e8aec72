/* Which data format a command needs. */
#include "base/check.h"
#include "proto/command/command_internal.h"
#include "proto/format.h"

/* Whether a kind of format 1 uses what it got later. */
static bool has_newer_field(const struct command *c)
{
    return (c->kind == COMMAND_ELIGIBILITY_GRANT && c->eligibility.use_by_ms != 0) ||
           (c->kind == COMMAND_SKU_PUT && c->sku_put.sets_low_units) ||
           (c->kind == COMMAND_ORDER_PLACE && command_place_is_newer(c)) ||
           (c->kind == COMMAND_ORDER_CANCEL && c->order_cancel.lines_count > 0) ||
           (c->kind == COMMAND_ORDER_REFUND && is_partial_refund(c)) || command_by(c).len > 0 ||
           c->claims_version != 0;
}

/* Money of refunds that came again. */
static bool regains_money(const struct command *c)
{
    return (c->kind == COMMAND_PAYMENT_REFUNDED && c->payment_refunded.as_of_ms != 0) ||
           (c->kind == COMMAND_ORDER_RECALL && command_recall_is_newer(&c->order_recall.order));
}

/* Whether an older kind carries extras, parts or an exchange. */
static bool has_format_5_field(const struct command *c)
{
    return (c->kind == COMMAND_ORDER_PLACE && c->order_place.extras.count > 0) ||
           (c->kind == COMMAND_ORDER_DESCRIBE && c->order_describe.sets_extras) ||
           (c->kind == COMMAND_PAYMENT_REPORT && c->payment.has_extras) ||
           (c->kind == COMMAND_SKU_PUT && c->sku_put.parts.count > 0) ||
           (c->kind == COMMAND_ORDER_RECALL && command_recall_has_format_5(&c->order_recall.order));
}

static bool has_version_of_extras(const struct command *c)
{
    return (c->kind == COMMAND_PAYMENT_REPORT && c->payment.has_extras &&
            c->payment.order_version != 0) ||
           (c->kind == COMMAND_ORDER_RECALL && c->order_recall.order.extras_version != 0);
}

/* Whether it closes an order to its buyer's exchanges, opens one, or recalls one that is closed. */
static bool sets_exchanges(const struct command *c)
{
    const struct order_view *recalled = &c->order_recall.order;
    return (c->kind == COMMAND_ORDER_DESCRIBE && c->order_describe.sets_exchanges) ||
           (c->kind == COMMAND_ORDER_RECALL && recalled->status != ORDER_NONE &&
            recalled->exchanges_closed);
}

static bool raises_events_max(const struct command *c)
{
    return c->kind == COMMAND_LIMITS_RAISE && c->limits_raise.events_max != 0;
}

/* Of the texts of an order that the command carries or changes. */
static uint32_t texts_format(const struct command *c)
{
    switch ((int)c->kind) { /* an int: the others have none */
    case COMMAND_ORDER_PLACE:
        return order_texts_format(c->order_place.texts);
    case COMMAND_ORDER_REPLACE:
        return order_texts_format(c->order_replace.texts);
    case COMMAND_ORDER_RECALL:
        return order_texts_format(c->order_recall.order.texts);
    case COMMAND_ORDER_DESCRIBE:
        return order_texts_given_format(c->order_describe.given);
    default:
        return FORMAT_INITIAL;
    }
}

uint32_t command_format(const struct command *c)
{
    /* A new field adds a line here, unless one of these parts has a table of its fields. */
    const uint32_t parts[] = {
        command_kind_format(c->kind),
        texts_format(c),
        c->kind == COMMAND_SALE_PUT ? command_sale_format(&c->sale_put) : FORMAT_INITIAL,
        c->kind == COMMAND_PAGE_SET ? sale_page_format(&c->page_set.page) : FORMAT_INITIAL,
        has_newer_field(c) ? 2 : FORMAT_INITIAL,
        c->if_version != 0 || regains_money(c) ? 3 : FORMAT_INITIAL,
        author_is_known(&c->author) ? 4 : FORMAT_INITIAL,
        has_format_5_field(c) ? 5 : FORMAT_INITIAL,
        has_version_of_extras(c) ? 6 : FORMAT_INITIAL,
        sets_exchanges(c) ? 6 : FORMAT_INITIAL,
        c->kind == COMMAND_ORDER_REFUND && command_refund_states_both(c) ? 6 : FORMAT_INITIAL,
        raises_events_max(c) ? engine_limit_raise_format(LIMIT_EVENTS) : FORMAT_INITIAL,
    };
    uint32_t format = FORMAT_INITIAL;
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        format = format_max(format, parts[i]);
    }
    /* Last, because it encodes the whole command. */
    return format == FORMAT_INITIAL && !command_has_plain_ids(c) ? 2 : format;
}
