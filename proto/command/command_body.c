/* Describes each command body once, for encoding, decoding and validation. A command that does
 * not use a later field keeps its earlier bytes. Later fields are announced as follows:
 *
 * - An order: by the mask after the reference (PLACE_*). A replacement has a negative number in
 *   place of the price, and a description uses the highest bits of its mask of texts.
 * - A payment report, a SKU and a recalled order: the fields of formats 5 and 6 follow without a
 *   mask. An older program stops at the format raise before it reads one.
 * - The price of an order line: by the highest bit of its quantity.
 * - A sale: see command_sale.c. */
#include "proto/command/command_internal.h"
#include "proto/command/command_place.h"
#include "proto/credential.h"
#include "proto/format.h"
#include "proto/record/audit.h"

/* Among the bits that say which texts an ORDER_DESCRIBE changes. */
#define DESCRIBE_EXTRAS    (1u << 31)
#define DESCRIBE_EXCHANGES (1u << 30)
/* In place of the low_units of a SKU_PUT that has later fields and does not set it. */
#define LOW_UNITS_NOT_SET (-1)
/* An ORDER_REPLACE has the price there, or, below zero, this and the mask. */
#define REPLACE_HAS_MASK (1ull << 63)
/* In the format of a FORMAT_RAISE. A program that does not know this bit sees an unknown format, and stops. */
#define RAISE_MAKES_ROOM (1u << 31)

/* ---- what bodies are made of ---- */

static void code_format_raise(struct codec *c, struct command *p)
{
    uint32_t coded = 0;
    if (!c->reading) {
        code_only_if(c, p->format_raise.format < RAISE_MAKES_ROOM);
        coded = p->format_raise.format | (p->format_raise.makes_room ? RAISE_MAKES_ROOM : 0);
    }
    code_u32(c, &coded, 0, UINT32_MAX);
    if (c->reading) {
        p->format_raise.format = coded & ~RAISE_MAKES_ROOM;
        p->format_raise.makes_room = (coded & RAISE_MAKES_ROOM) != 0;
    }
    code_rule(c, p->format_raise.format > FORMAT_INITIAL);
}

bool command_code_texts(struct codec *c, struct str texts[static ORDER_TEXT_COUNT])
{
    uint8_t last = ORDER_TEXT_REFERENCE, next = 0;
    do {
        next = (uint8_t)(last + 1);
        while (!c->reading && next < ORDER_TEXT_COUNT && texts[next].len == 0) {
            next++;
        }
        next = next < ORDER_TEXT_COUNT ? next : 0;
        code_u8(c, &next, 0, UINT8_MAX);
        if (next >= ORDER_TEXT_COUNT) {
            return true;
        }
        if (next != 0) {
            struct str text = code_str(c, &texts[next]);
            code_only_if(c, next > last && text.len > 0);
            code_rule(c, str_is_name(text, order_text_rules[next].size_max));
            last = next;
        }
    } while (next != 0 && !c->failed);
    code_only_if(c, last != ORDER_TEXT_REFERENCE);
    return false;
}

void command_code_masked(struct codec *c, struct command *p, uint64_t mask,
                         struct command_price *price, struct str texts[static ORDER_TEXT_COUNT])
{
    if (c->reading) {
        *price = (struct command_price){(mask & PLACE_PRICE) != 0, 0};
    }
    if (price->agreed) {
        code_i64(c, &price->amount_max, 0, INT64_MAX);
    }
    if ((mask & PLACE_TEXTS) != 0 && command_code_texts(c, texts)) {
        p->newer_bits |= PLACE_TEXTS;
    }
}

static void code_order(struct codec *c, uint64_t *order)
{
    code_u64(c, order, 1, UINT64_MAX);
}

static void code_limits(struct codec *c, struct command_limits *l, enum engine_limit last)
{
    for (enum engine_limit i = LIMIT_SKUS; i <= last; i++) {
        uint32_t limit = c->reading ? 0 : command_limits_get(l, i);
        code_u32(c, &limit, 1, LIMIT_VALUE_MAX);
        if (c->reading) {
            command_limits_set(l, i, limit);
        }
    }
}

/* ---- bodies ---- */

static void code_init(struct codec *c, struct command *p)
{
    code_bytes(c, p->init.cluster_id, sizeof p->init.cluster_id);
    code_bytes(c, p->init.hash_seed, sizeof p->init.hash_seed);
    code_u32(c, &p->init.shards, 1, SHARDS_MAX);
    code_limits(c, &p->init.limits, LIMIT_EVENTS);
    code_u32(c, &p->init.limits.expiries_per_batch_max, 1, UINT32_MAX);
    code_u64(c, &p->init.limits.idempotency_retention_ms, 0, DURATION_MS_MAX);
}

/* The mark precedes the parts, whose count never has this value. */
#define FLOOR_MARK 0

static void code_floor(struct codec *c, struct command *p)
{
    uint8_t mark = FLOOR_MARK;
    if (c->reading) {
        p->sku_put.sets_floor = codec_left(c) > 0 && *c->at == FLOOR_MARK;
    }
    if (p->sku_put.sets_floor) {
        code_bytes(c, &mark, sizeof mark);
        code_i64(c, &p->sku_put.floor, -FLOOR_MAX, FLOOR_MAX);
    }
}

static bool has_parts_or_floor(const struct command *p)
{
    return p->sku_put.parts.count > 0 || p->sku_put.sets_floor;
}

static void code_sku_put(struct codec *c, struct command *p)
{
    code_id(c, &p->sku_put.sku);
    code_prose(c, &p->sku_put.title, TITLE_SIZE_MAX);
    code_u64(c, &p->sku_put.expected_version, 0, UINT64_MAX);
    int64_t low_units =
        !c->reading && p->sku_put.sets_low_units ? p->sku_put.low_units : LOW_UNITS_NOT_SET;
    if (c->reading) {
        p->sku_put.parts.count = 0;
        p->sku_put.sets_floor = false;
        p->sku_put.floor = 0;
    }
    if (CODE_MORE(c, p->sku_put.sets_low_units || has_parts_or_floor(p))) {
        code_i64(c, &low_units, LOW_UNITS_NOT_SET, STOCK_MAX);
        code_floor(c, p);
        if (CODE_MORE(c, p->sku_put.parts.count > 0)) {
            command_code_parts(c, &p->sku_put.parts);
        }
        code_only_if(c, low_units != LOW_UNITS_NOT_SET || has_parts_or_floor(p));
    }
    if (c->reading) {
        p->sku_put.sets_low_units = low_units != LOW_UNITS_NOT_SET;
        p->sku_put.low_units = p->sku_put.sets_low_units ? low_units : 0;
    }
    code_rule(c, p->sku_put.sets_low_units ? p->sku_put.low_units >= 0 : p->sku_put.low_units == 0);
    code_rule(c, p->sku_put.sets_floor || p->sku_put.floor == 0);
}

static void code_shelf_count(struct codec *c, struct command *p)
{
    if (CODE_MORE(c, command_counts_shelf(p))) {
        code_flag(c, &p->stock_count.is_on_hand);
        code_u64(c, &p->stock_count.stock_version, 0, UINT64_MAX);
        code_only_if(c, command_counts_shelf(p));
        code_rule(c, !p->stock_count.is_on_hand || p->stock_count.unshipped == -1);
        /* Withheld units are part of on_hand, which must end up as counted. */
        code_rule(c, !p->stock_count.is_on_hand || !command_changes_lost_units(p));
    } else if (c->reading) {
        p->stock_count.is_on_hand = false;
        p->stock_count.stock_version = 0;
    }
}

static void code_stock_change(struct codec *c, struct command *p)
{
    if (p->kind == COMMAND_STOCK_ADJUST) {
        code_id(c, &p->stock_adjust.sku);
        code_prose(c, &p->stock_adjust.reason, REASON_SIZE_MAX);
        code_i64(c, &p->stock_adjust.delta, -STOCK_MAX, STOCK_MAX);
        code_rule(c, p->stock_adjust.delta != 0);
        code_later_prose(c, &p->stock_adjust.by, BY_SIZE_MAX);
    } else if (p->kind == COMMAND_STOCK_COUNT) {
        code_id(c, &p->stock_count.sku);
        code_prose(c, &p->stock_count.reason, REASON_SIZE_MAX);
        code_prose(c, &p->stock_count.by, BY_SIZE_MAX);
        code_i64(c, &p->stock_count.counted, 0, STOCK_MAX);
        code_i64(c, &p->stock_count.unshipped, -1, STOCK_MAX);
        code_shelf_count(c, p);
    } else {
        code_id(c, &p->stock_write_off.sku);
        code_prose(c, &p->stock_write_off.reason, REASON_SIZE_MAX);
        code_prose(c, &p->stock_write_off.by, BY_SIZE_MAX);
        code_i64(c, &p->stock_write_off.units, 1, STOCK_MAX);
    }
}

static void code_order_cancel(struct codec *c, struct command *p)
{
    code_order(c, &p->order_cancel.order);
    code_id_or_none(c, &p->order_cancel.user);
    if (CODE_MORE(c, p->order_cancel.lines_count > 0)) {
        code_lines(c, p->order_cancel.lines, &p->order_cancel.lines_count, 1, WITHOUT_PRICES);
    } else if (c->reading) {
        p->order_cancel.lines_count = 0;
    }
}

static void code_order_replace(struct codec *c, struct command *p)
{
    struct command_price *price = &p->order_replace.price;
    struct str *texts = p->order_replace.texts;
    code_order(c, &p->order_replace.order);
    code_id_or_none(c, &p->order_replace.user);
    code_lines(c, p->order_replace.lines, &p->order_replace.lines_count, 1, WITH_PRICES);
    for (int i = 0; c->reading && i < ORDER_TEXT_COUNT; i++) {
        texts[i] = no_text;
    }
    code_reference(c, &texts[ORDER_TEXT_REFERENCE]);
    bool ends =
        c->reading &&
        codec_left(c) < sizeof(uint64_t); /* little-endian: the last byte has the highest bit */
    if (c->reading ? ends || (c->at[7] & 0x80) == 0 : !order_texts_more(texts)) {
        code_price(c, price);
        return;
    }
    uint64_t known = REPLACE_HAS_MASK | PLACE_PRICE | PLACE_TEXTS;
    uint64_t mask = REPLACE_HAS_MASK | PLACE_TEXTS |
                    (!c->reading && price->agreed ? PLACE_PRICE : 0); /* read over */
    code_u64(c, &mask, 0, UINT64_MAX);
    p->newer_bits |= (mask & ~known) != 0 || (mask & PLACE_TEXTS) == 0 ? 1 : 0;
    command_code_masked(c, p, mask, price, texts);
}

/* Which texts change, a bit each, and then these. */
static void code_order_describe(struct codec *c, struct command *p)
{
    uint32_t *given = &p->order_describe.given;
    code_order(c, &p->order_describe.order);
    uint32_t mask = 0;
    if (!c->reading) {
        mask = *given | (p->order_describe.sets_extras ? DESCRIBE_EXTRAS : 0) |
               (p->order_describe.sets_exchanges ? DESCRIBE_EXCHANGES : 0);
    }
    code_u32(c, &mask, 1, UINT32_MAX);
    if (c->reading) {
        *given = mask & ~(DESCRIBE_EXTRAS | DESCRIBE_EXCHANGES);
        p->order_describe.sets_extras = (mask & DESCRIBE_EXTRAS) != 0;
        p->order_describe.extras.count = 0;
        p->order_describe.sets_exchanges = (mask & DESCRIBE_EXCHANGES) != 0;
        p->order_describe.exchanges_closed = false;
    }
    code_only_if(c, (*given & (DESCRIBE_EXTRAS | DESCRIBE_EXCHANGES)) == 0);
    p->newer_bits |= *given >> ORDER_TEXT_COUNT;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        struct str *text = &p->order_describe.texts[i];
        if ((*given >> i & 1) != 0) {
            code_str(c, text);
            code_rule(c, text->len == 0 || str_is_name(*text, order_text_rules[i].size_max));
        } else if (c->reading) {
            *text = no_text;
        }
    }
    if (p->order_describe.sets_extras) {
        command_code_extras(c, &p->order_describe.extras, 0, EXTRA_AMOUNT_MAX);
    }
    if (p->order_describe.sets_exchanges) {
        code_flag(c, &p->order_describe.exchanges_closed);
    }
}

/* The byte had only the first flag before format 9. */
static void code_exchange_flags(struct codec *c, struct command *p)
{
    enum { RESTOCK = 1, ACCEPT_OUTDATED = 2, SHIPPED_FIRST = 4 };
    uint8_t flags = 0;
    if (!c->reading) {
        flags = (p->order_exchange.restock ? RESTOCK : 0) |
                (p->order_exchange.accept_outdated ? ACCEPT_OUTDATED : 0) |
                (p->order_exchange.shipped_first ? SHIPPED_FIRST : 0);
    }
    code_u8(c, &flags, 0, RESTOCK | ACCEPT_OUTDATED | SHIPPED_FIRST);
    if (c->reading) {
        p->order_exchange.restock = (flags & RESTOCK) != 0;
        p->order_exchange.accept_outdated = (flags & ACCEPT_OUTDATED) != 0;
        p->order_exchange.shipped_first = (flags & SHIPPED_FIRST) != 0;
    }
}

static void code_order_exchange(struct codec *c, struct command *p)
{
    code_order(c, &p->order_exchange.order);
    code_id_or_none(c, &p->order_exchange.user);
    code_flag(c, &p->order_exchange.waive_difference);
    code_exchange_flags(c, p);
    code_lines(c, p->order_exchange.lines, &p->order_exchange.lines_count, 0, WITH_PRICES);
    code_later_prose(c, &p->order_exchange.by, BY_SIZE_MAX);
    code_rule(c, p->order_exchange.lines_count > 0 || p->order_exchange.user.len > 0);
}

/* Which fields change, a bit each, and then these. */
static void code_page_set(struct codec *c, struct command *p)
{
    struct sale_page *page = &p->page_set.page;
    code_id_or_none(c, &p->page_set.sale);
    code_u32(c, &page->named, 1, UINT32_MAX);
    if (c->reading) {
        p->newer_bits |= page->named >> PAGE_FIELD_COUNT;
    }
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        if ((page->named >> i & 1) != 0) {
            code_long_prose(c, &page->texts[i], page_rules[i].size_max);
        } else if (c->reading) {
            page->texts[i] = no_text;
        }
    }
}

/* An amount of 0 has always meant that none is given, so no money is encoded as -1. */
static void code_refund_amount(struct codec *c, struct command *p)
{
    int64_t amount = c->reading ? 0 : p->order_refund.no_money ? -1 : p->order_refund.amount;
    code_i64(c, &amount, -1, INT64_MAX);
    if (c->reading) {
        p->order_refund.no_money = amount < 0;
        p->order_refund.amount = amount < 0 ? 0 : amount;
    }
}

/* The byte had only the first flag before format 8. */
static void code_refund_flags(struct codec *c, struct command *p)
{
    enum { RESTOCK = 1, GOODWILL = 2, ACCEPT_OUTDATED = 4, SHIPPED_FIRST = 8 };
    uint8_t flags = 0;
    if (!c->reading) {
        flags = (p->order_refund.restock ? RESTOCK : 0) | (p->order_refund.goodwill ? GOODWILL : 0);
        flags |= p->order_refund.accept_outdated ? ACCEPT_OUTDATED : 0;
        flags |= p->order_refund.shipped_first ? SHIPPED_FIRST : 0;
    }
    code_u8(c, &flags, 0, RESTOCK | GOODWILL | ACCEPT_OUTDATED | SHIPPED_FIRST);
    if (c->reading) {
        p->order_refund.restock = (flags & RESTOCK) != 0;
        p->order_refund.goodwill = (flags & GOODWILL) != 0;
        p->order_refund.accept_outdated = (flags & ACCEPT_OUTDATED) != 0;
        p->order_refund.shipped_first = (flags & SHIPPED_FIRST) != 0;
    }
}

static void code_order_refund(struct codec *c, struct command *p)
{
    code_order(c, &p->order_refund.order);
    code_refund_flags(c, p);
    code_prose(c, &p->order_refund.reason, REASON_SIZE_MAX);
    if (CODE_MORE(c, is_partial_refund(p) || p->order_refund.by.len > 0)) {
        code_lines(c, p->order_refund.lines, &p->order_refund.lines_count, 0, WITHOUT_PRICES);
        code_refund_amount(c, p);
        code_later_prose(c, &p->order_refund.by, BY_SIZE_MAX);
        code_only_if(c, is_partial_refund(p) || p->order_refund.by.len > 0);
    } else if (c->reading) {
        p->order_refund.lines_count = 0;
        p->order_refund.amount = 0;
        p->order_refund.no_money = false;
        p->order_refund.by = no_text;
    }
    bool has_lines = p->order_refund.lines_count > 0;
    code_rule(c, p->order_refund.no_money ? has_lines && p->order_refund.amount == 0
                                          : p->order_refund.amount >= 0);
    /* Money alone names no units to put on sale. */
    code_rule(c, has_lines || p->order_refund.amount == 0 || !p->order_refund.restock);
    code_rule(c, !p->order_refund.goodwill || (!has_lines && p->order_refund.amount > 0));
}

static void code_order_ship(struct codec *c, struct command *p)
{
    code_order(c, &p->order_ship.order);
    code_flag(c, &p->order_ship.is_import);
    code_flag(c, &p->order_ship.accept_outdated);
    code_lines(c, p->order_ship.lines, &p->order_ship.lines_count, 0, WITHOUT_PRICES);
    code_rule(c, p->kind == COMMAND_ORDER_SHIP || !p->order_ship.is_import);
}

/* The mark precedes the extras, whose count never has this value. */
#define ACCEPT_LATE_MARK UINT8_MAX
_Static_assert(EXTRAS_MAX < ACCEPT_LATE_MARK, "a count of extras is not taken for the mark");

static void code_accept_late(struct codec *c, bool *accept_late)
{
    uint8_t mark = ACCEPT_LATE_MARK;
    if (c->reading) {
        struct codec ahead = *c;
        code_bytes(&ahead, &mark, sizeof mark);
        *accept_late = mark == ACCEPT_LATE_MARK;
    }
    if (*accept_late) {
        code_bytes(c, &mark, sizeof mark);
    }
}

static void code_payment(struct codec *c, struct command *p)
{
    bool reported = p->kind == COMMAND_PAYMENT_REPORT;
    code_u64(c, &p->payment.order, reported ? 0 : 1, UINT64_MAX);
    code_i64(c, &p->payment.amount, 0, INT64_MAX);
    code_currency(c, p->payment.currency);
    code_rule(c, p->key.len > 0);
    if (reported) {
        code_time(c, &p->payment.paid_ms);
        code_key_or_none(c, &p->payment.event);
        code_prose(c, &p->payment.unreadable, KEY_SIZE_MAX);
        code_accept_late(c, &p->payment.accept_late);
    } else if (c->reading) {
        p->payment.accept_late = false;
        p->payment.paid_ms = 0;
        p->payment.event = p->payment.unreadable = no_text;
    }
    bool has_extras = reported && CODE_MORE(c, p->payment.has_extras);
    if (c->reading) {
        p->payment.has_extras = has_extras;
        p->payment.extras.count = 0;
        p->payment.order_version = 0;
        p->payment.is_outdated = false;
    }
    if (has_extras) {
        command_code_extras(c, &p->payment.extras, 0, EXTRA_AMOUNT_MAX);
    }
    if (has_extras && CODE_MORE(c, p->payment.order_version != 0)) {
        code_u64(c, &p->payment.order_version, 1, ORDER_VERSION_MAX);
    }
}

static void code_payment_refunded(struct codec *c, struct command *p)
{
    code_key(c, &p->payment_refunded.payment);
    code_u64(c, &p->payment_refunded.order, 0, UINT64_MAX);
    code_i64(c, &p->payment_refunded.amount, 0, INT64_MAX);
    code_currency(c, p->payment_refunded.currency);
    code_prose(c, &p->payment_refunded.reason, REASON_SIZE_MAX);
    code_later_time(c, &p->payment_refunded.as_of_ms);
    code_rule(c, p->payment_refunded.amount > 0 || p->payment_refunded.as_of_ms != 0);
}

static void code_line_entry(struct codec *c, struct command *p)
{
    code_id(c, &p->line.sale);
    code_id(c, &p->line.user);
    if (p->kind == COMMAND_LINE_ENTER) {
        code_line(c, &p->line.wish, WITHOUT_PRICES);
    } else if (c->reading) {
        p->line.wish = (struct command_line){.sku = no_text, .quantity = 0};
    } else {
        code_rule(c, p->line.wish.sku.len == 0);
    }
}

static void code_lease(struct codec *c, struct command *p)
{
    bool has_token = p->kind != COMMAND_LEASE_ACQUIRE, has_ttl = p->kind != COMMAND_LEASE_RELEASE;
    code_id(c, &p->lease.name);
    code_id(c, &p->lease.owner);
    code_u64(c, &p->lease.token, has_token ? 1 : 0, has_token ? UINT64_MAX : 0);
    code_u64(c, &p->lease.ttl_ms, has_ttl ? 1 : 0, has_ttl ? DURATION_MS_MAX : 0);
}

static void code_persist_ack(struct codec *c, struct command *p)
{
    code_u32(c, &p->persist_ack.count, 1, PERSIST_ACKS_MAX);
    code_only_if(c, p->persist_ack.count <= PERSIST_ACKS_MAX);
    for (uint32_t i = 0; !c->failed && i < p->persist_ack.count; i++) {
        code_u32(c, &p->persist_ack.acks[i].shard, 0, SHARDS_MAX - 1);
        code_u64(c, &p->persist_ack.acks[i].sequence, 0, UINT64_MAX);
    }
}

static void code_credential(struct codec *c, struct str *name)
{
    struct str text = code_str(c, name);
    code_rule(c, c->wrong || credential_name_is_valid(text));
}

/* Before you add a field to a body, read docs/internals/design/engine.md. */
void command_code_body(struct codec *c, struct command *p)
{
    bool denies = p->kind == COMMAND_DENY_PUT;
    uint32_t newer_bits;
    switch (p->kind) {
    case COMMAND_INIT:
        code_init(c, p);
        return;
    case COMMAND_SKU_PUT:
        code_sku_put(c, p);
        return;
    case COMMAND_STOCK_ADJUST:
    case COMMAND_STOCK_COUNT:
    case COMMAND_STOCK_WRITE_OFF:
        code_stock_change(c, p);
        return;
    case COMMAND_SALE_PUT:
        newer_bits = command_code_sale(c, &p->sale_put);
        if (c->reading) {
            p->newer_bits |= newer_bits;
        }
        return;
    case COMMAND_SALE_PAUSE:
    case COMMAND_SALE_RESUME:
    case COMMAND_SALE_CLOSE:
    case COMMAND_SALE_CLEAR:
        code_id(c, &p->sale_control.sale);
        code_u64(c, &p->sale_control.expected_version, 0, UINT64_MAX);
        code_later_prose(c, &p->sale_control.by, BY_SIZE_MAX);
        return;
    case COMMAND_ELIGIBILITY_GRANT:
    case COMMAND_ELIGIBILITY_REVOKE:
        code_id(c, &p->eligibility.sale);
        code_id(c, &p->eligibility.user);
        code_later_time(c, &p->eligibility.use_by_ms);
        code_rule(c, p->kind == COMMAND_ELIGIBILITY_GRANT || p->eligibility.use_by_ms == 0);
        return;
    case COMMAND_ORDER_PLACE:
        code_order_place(c, p);
        return;
    case COMMAND_LINE_ENTER:
    case COMMAND_LINE_LEAVE:
        code_line_entry(c, p);
        return;
    case COMMAND_SALE_DRAW:
        code_id(c, &p->sale_draw.sale);
        code_prose(c, &p->sale_draw.value, DRAW_TEXT_SIZE_MAX);
        code_rule(c, p->sale_draw.value.len > 0);
        code_prose(c, &p->sale_draw.by, BY_SIZE_MAX);
        return;
    case COMMAND_DRAW_STORED:
        code_id(c, &p->draw_stored.sale);
        return;
    case COMMAND_ORDER_CANCEL:
        code_order_cancel(c, p);
        return;
    case COMMAND_ORDER_REPLACE:
        code_order_replace(c, p);
        return;
    case COMMAND_ORDER_EXCHANGE:
        code_order_exchange(c, p);
        return;
    case COMMAND_PAYMENT_PROGRESS:
        code_order(c, &p->payment_progress.order);
        code_key(c, &p->payment_progress.payment);
        code_flag(c, &p->payment_progress.failed);
        return;
    case COMMAND_ORDER_EXTEND:
        code_order(c, &p->order_extend.order);
        code_time(c, &p->order_extend.pay_by_ms);
        code_u64(c, &p->order_extend.extend_ms, 0, DURATION_MS_MAX);
        code_rule(c, (p->order_extend.pay_by_ms != 0) != (p->order_extend.extend_ms != 0));
        return;
    case COMMAND_ORDER_REFERENCE:
        code_order(c, &p->order_reference.order);
        code_reference(c, &p->order_reference.reference);
        return;
    case COMMAND_ORDER_DESCRIBE:
        code_order_describe(c, p);
        return;
    case COMMAND_PAYMENT_APPLY:
    case COMMAND_PAYMENT_REPORT:
        code_payment(c, p);
        return;
    case COMMAND_PAYMENT_RETURNED:
        code_key(c, &p->payment_returned.payment);
        code_key_or_none(c, &p->payment_returned.by);
        return;
    case COMMAND_PAYMENT_REFUNDED:
        code_payment_refunded(c, p);
        return;
    case COMMAND_ORDER_REFUND:
        code_order_refund(c, p);
        return;
    case COMMAND_ORDER_SHIP:
    case COMMAND_ORDER_UNSHIP:
        code_order_ship(c, p);
        return;
    case COMMAND_SHIPPED_IMPORT:
        code_id(c, &p->shipped_import.sku);
        code_i64(c, &p->shipped_import.units, 1, STOCK_MAX);
        return;
    case COMMAND_LEASE_ACQUIRE:
    case COMMAND_LEASE_RENEW:
    case COMMAND_LEASE_RELEASE:
        code_lease(c, p);
        return;
    case COMMAND_DENY_PUT:
    case COMMAND_DENY_REMOVE:
        code_id(c, &p->deny.user);
        code_prose(c, &p->deny.reason, denies ? REASON_SIZE_MAX : 0);
        code_i64(c, &p->deny.until_ms, 0, denies ? TIME_MS_MAX : 0);
        return;
    case COMMAND_PERSIST_ACK:
        code_persist_ack(c, p);
        return;
    case COMMAND_DIGEST_MARK:
        return;
    case COMMAND_FORMAT_RAISE:
        code_format_raise(c, p);
        return;
    case COMMAND_ORDER_RECALL:
        p->newer_bits |= command_code_recall(c, &p->order_recall) ? 1 : 0;
        return;
    case COMMAND_USER_RECALL:
        code_id(c, &p->user_recall.sale);
        code_id(c, &p->user_recall.user);
        code_u64(c, &p->user_recall.read_index, 1, UINT64_MAX);
        code_u32(c, &p->user_recall.orders, 0, INT32_MAX);
        code_u64(c, &p->user_recall.units, 0, INT64_MAX);
        return;
    case COMMAND_DATABASE_SET:
        code_flag(c, &p->database_set.none);
        return;
    case COMMAND_HOLD_SET:
        code_u8(c, &p->hold_set.reason, HOLD_REASON_NONE, HOLD_REASON_ROLLBACK);
        code_rule(c, p->hold_set.reason != HOLD_REASON_RESTORE);
        return;
    case COMMAND_WITHHELD_IMPORT:
        code_id_or_none(c, &p->withheld_import.sku);
        code_i64(c, &p->withheld_import.units, -STOCK_MAX, STOCK_MAX);
        code_i64(c, &p->withheld_import.departed, 0, STOCK_MAX);
        code_rule(c, p->withheld_import.sku.len > 0 ||
                         (p->withheld_import.units == 0 && p->withheld_import.departed == 0));
        return;
    case COMMAND_ORDERS_PRUNE:
        code_u64(c, &p->orders_prune.before_index, 1, UINT64_MAX);
        return;
    case COMMAND_LOSS_RECORD:
        code_u64(c, &p->loss_record.before_index, 1, UINT64_MAX);
        return;
    case COMMAND_NOTE:
        code_u8(c, &p->note.action, 1, UINT8_MAX);
        code_u8(c, &p->note.outcome, 0, UINT8_MAX);
        code_prose(c, &p->note.about, KEY_SIZE_MAX);
        code_id_or_none(c, &p->note.user);
        code_prose(c, &p->note.reason, REASON_SIZE_MAX);
        code_u64(c, &p->note.order, 0, UINT64_MAX);
        code_i64(c, &p->note.amount, INT64_MIN, INT64_MAX);
        return;
    case COMMAND_CREDENTIAL_REVOKE:
        code_credential(c, &p->credential_revoke.name);
        return;
    case COMMAND_AUTHOR_ERASE:
        code_prose(c, &p->author_erase.person, BY_SIZE_MAX);
        code_prose(c, &p->author_erase.pseudonym, BY_SIZE_MAX);
        code_u8(c, &p->author_erase.as, PERSON_STAFF, PERSON_STAFF | PERSON_BUYER);
        code_rule(c, p->author_erase.person.len > 0 && p->author_erase.pseudonym.len > 0);
        return;
    case COMMAND_PAGE_SET:
        code_page_set(c, p);
        return;
    case COMMAND_LIMITS_RAISE:
        if (c->reading) {
            p->limits_raise = (struct command_limits){.skus_max = 0};
        }
        code_limits(c, &p->limits_raise, LIMIT_LEASES);
        if (CODE_MORE(c, p->limits_raise.events_max != 0)) {
            code_u32(c, &p->limits_raise.events_max, 1, LIMIT_VALUE_MAX);
        }
        return;
    }
    c->wrong = true; /* no such kind */
}
