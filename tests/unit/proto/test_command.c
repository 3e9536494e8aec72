/* Commands: what goes in comes out, and nothing else gets in. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/prng.h"
#include "proto/command/batch.h"
#include "proto/command/catalogue.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"
#include "proto/format.h"
#include "proto/record/audit.h"
#include "tests/unit/proto/command_samples.h"

/* Decodes and encodes again: the same bytes, or it was refused. Returns whether it was a
 * command. */
static bool decodes_to_itself(const uint8_t *data, size_t size)
{
    uint8_t *exact = malloc(size > 0 ? size : 1); /* so that reading past the end is seen */
    memcpy(exact, data, size);
    static struct command c;
    bool ok = command_decode(&c, exact, size) == 0;
    if (ok) {
        static uint8_t again[COMMAND_SIZE_MAX];
        assert_int_equal(command_encode(&c, again, sizeof again), size);
        assert_memory_equal(again, data, size);
    }
    free(exact);
    return ok;
}

static void test_round_trip_of_every_kind(void **state)
{
    (void)state;
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        struct command c = command_sample((enum command_kind)kind), d;
        uint8_t data[COMMAND_SIZE_MAX];
        size_t size = command_encode(&c, data, sizeof data);
        assert_true(size > 0);
        assert_int_equal(command_decode(&d, data, size), 0);
        assert_int_equal(d.kind, kind);
        assert_true(str_equal(c.scope, d.scope) && str_equal(c.key, d.key));
        assert_int_equal(d.body_size, size - 3 - d.scope.len - d.key.len);
        assert_ptr_equal(d.body + d.body_size, data + size);
        assert_true(decodes_to_itself(data, size));
        assert_int_equal(command_encode(&c, data, size - 1), 0); /* no room */
        assert_int_equal(command_encode(&c, data, size), size);
    }
}

static void test_fields_survive(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    static struct command c, d;
    c = command_sample(COMMAND_SALE_PUT);
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(d.sale_put.closes_ms == TIME_MS_MAX && d.sale_put.opens_ms == 3);
    assert_true(d.sale_put.eligibility_opens_ms == 1 && d.sale_put.eligibility_closes_ms == 2);
    assert_true(d.sale_put.payment_timeout_ms == DURATION_MS_MAX && d.sale_put.denial_ms == 6);
    assert_int_equal(d.sale_put.late_payment, LATE_PAYMENT_ACCEPT_IF_AVAILABLE);
    assert_true(d.sale_put.eligibility_required && d.sale_put.expected_version == 3);
    assert_int_equal(d.sale_put.orders_per_user_max, 1);
    assert_int_equal(d.sale_put.units_per_user_max, 2);
    assert_int_equal(d.sale_put.eligibility_limit, 3);
    assert_int_equal(d.sale_put.eligibility_ratio_permille, 4);
    assert_int_equal(d.sale_put.strikes_max, 5);
    assert_string_equal(d.sale_put.currency, "EUR");
    assert_int_equal(d.sale_put.offers_count, 2);
    assert_true(d.sale_put.offers[0].unit_price == UNIT_PRICE_MAX);
    assert_int_equal(d.sale_put.offers[0].units_per_order_max, QUANTITY_MAX);
    assert_int_equal(d.sale_put.offers[0].oversell_allowance, 7);
    c = command_sample(COMMAND_ORDER_PLACE);
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_int_equal(d.order_place.lines_count, 3);
    assert_true(str_equal(d.order_place.lines[1].sku, STR_LITERAL("B")));
    assert_int_equal(d.order_place.lines[1].quantity, QUANTITY_MAX);
    c = command_sample(COMMAND_PAYMENT_APPLY);
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(d.payment.order == 77 && d.payment.amount == INT64_MAX);
    assert_string_equal(d.payment.currency, "JPY");
    c = command_sample(COMMAND_STOCK_ADJUST);
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(d.stock_adjust.delta == -STOCK_MAX);
}

/* Claims that a sale asks for; and that a token was checked for them, which is no part of the body. */
static void test_claims_survive(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX], plain[COMMAND_SIZE_MAX];
    static struct command c, d;
    c = command_sample(COMMAND_SALE_PUT);
    c.sale_put.claims = (struct command_claims){
        2, {{STR_LITERAL("captcha_at"), 600000}, {id_sample('c', CLAIM_SIZE_MAX), 0}}};
    size_t size = command_encode(&c, data, sizeof data);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_true(command_claims_equal(&c.sale_put.claims, &d.sale_put.claims));
    assert_int_equal(command_format(&c), 2);
    d.sale_put.claims.items[1].max_age_ms = 1000;
    assert_false(command_claims_equal(&c.sale_put.claims, &d.sale_put.claims));

    c = command_sample(COMMAND_ORDER_PLACE);
    size_t without = command_encode(&c, plain, sizeof plain);
    assert_int_equal(command_format(&c), 1);
    c.claims_version = 4711;
    size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, without + 4);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_int_equal(d.claims_version, 4711);
    assert_int_equal(command_format(&d), 2);
    assert_int_equal(command_kind_of(data, size), COMMAND_ORDER_PLACE);
    assert_true(d.body_size < without &&
                memcmp(d.body, plain + without - d.body_size, d.body_size) == 0);
    assert_int_equal(command_decode(&d, plain, without), 0);
    assert_int_equal(d.claims_version, 0);
    memset(data + 1, 0, 4); /* there is one way to say nothing */
    assert_int_equal(command_decode(&d, data, size), -1);
}

/* The version that an order must have; it stands in front of the part that makes two commands the same. */
static void test_condition_survives(void **state)
{
    uint8_t plain[COMMAND_SIZE_MAX], data[COMMAND_SIZE_MAX];
    struct command c = command_sample(COMMAND_ORDER_CANCEL), d;
    (void)state;
    size_t without = command_encode(&c, plain, sizeof plain);
    assert_int_equal(command_format(&c), 1);
    c.if_version = COMMAND_IF_ABSENT;
    size_t size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, without + 8);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_true(d.if_version == COMMAND_IF_ABSENT && d.claims_version == 0);
    assert_int_equal(command_format(&d), 3);
    assert_int_equal(command_kind_of(data, size), COMMAND_ORDER_CANCEL);
    assert_int_equal(command_has_key(data, size), command_has_key(plain, without));
    assert_memory_equal(d.body, plain + without - d.body_size, d.body_size);
    memset(data + 1, 0, 8);
    assert_int_equal(command_decode(&d, data, size), -1);
}

/* How a sale gives out its units, and orders that may become entries of its line. */
static void test_line_survives(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    static struct command c, d;
    c = command_sample(COMMAND_SALE_PUT);
    size_t without = command_encode(&c, data, sizeof data);
    c.sale_put.line_payment_timeout_ms = DURATION_MS_MAX; /* of a sale that is no draw */
    size_t size = command_encode(&c, data, sizeof data);
    assert_true(size > without && decodes_to_itself(data, size));
    c.sale_put.allocation = ALLOCATION_DRAW;
    c.sale_put.draws_ms = 4711;
    c.sale_put.draw_source = id_sample('s', DRAW_TEXT_SIZE_MAX);
    c.sale_put.open_to_all_ms = 5;
    size = command_encode(&c, data, sizeof data);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_int_equal(d.sale_put.allocation, ALLOCATION_DRAW);
    assert_true(d.sale_put.line_payment_timeout_ms == DURATION_MS_MAX);
    assert_true(d.sale_put.draws_ms == 4711 && d.sale_put.open_to_all_ms == 5);
    assert_true(str_equal(d.sale_put.draw_source, c.sale_put.draw_source));
    assert_int_equal(command_format(&c), 2);
    c = command_sample(COMMAND_ORDER_PLACE);
    c.order_place.lines_count = 1;
    for (int refers = 0; refers < 2; refers++) {
        c.order_place.or_line = true;
        c.order_place.reference = refers ? STR_LITERAL("cart/17") : STR_LITERAL("");
        size = command_encode(&c, data, sizeof data);
        assert_true(decodes_to_itself(data, size));
        assert_int_equal(command_decode(&d, data, size), 0);
        assert_true(d.order_place.or_line);
        assert_true(str_equal(d.order_place.reference, c.order_place.reference));
        assert_int_equal(command_format(&c), 2);
    }
    for (int waits = 0; waits < 2; waits++) {
        c.order_place.or_line = waits;
        c.order_place.reference = STR_LITERAL("");
        c.order_place.price = (struct command_price){true, 0};
        size = command_encode(&c, data, sizeof data);
        assert_true(decodes_to_itself(data, size));
        assert_int_equal(command_decode(&d, data, size), 0);
        assert_int_equal(d.order_place.or_line, waits);
        assert_true(d.order_place.price.agreed && d.order_place.price.amount_max == 0);
        assert_int_equal(command_format(&c), 2);
    }
    c = command_sample(COMMAND_LINE_ENTER);
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(str_equal(d.line.wish.sku, STR_LITERAL("A")));
    assert_int_equal(d.line.wish.quantity, QUANTITY_MAX);
    c = command_sample(COMMAND_ORDER_RECALL);
    c.order_recall.order.from_line = true;
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(d.order_recall.order.from_line);
    assert_int_equal(command_format(&c), 2);
    c.order_recall.order.status = ORDER_PAID; /* money of units that went back is here again */
    c.order_recall.order.lines[0].refunded = c.order_recall.order.lines[0].quantity;
    c.order_recall.order.refunded_amount = 0;
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_int_equal(command_format(&d), 3);
    c = command_sample(COMMAND_PAYMENT_REFUNDED);
    assert_int_equal(command_format(&c), 2);
    c.payment_refunded.amount = 0;
    c.payment_refunded.as_of_ms = TIME_MS_MAX;
    assert_int_equal(command_decode(&d, data, command_encode(&c, data, sizeof data)), 0);
    assert_true(d.payment_refunded.as_of_ms == TIME_MS_MAX && d.payment_refunded.amount == 0);
    assert_int_equal(command_format(&d), 3);
}

/* The sale's last fields are a mask that can grow; what only format 2 brought keeps its bytes. */
static void test_sale_bits(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    static struct command c, d;
    c = command_sample(COMMAND_SALE_PUT);
    size_t plain = command_encode(&c, data, sizeof data);
    c.sale_put.draft = true;
    size_t size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, plain + 1);
    assert_int_equal(data[plain], 1);
    assert_int_equal(command_format(&c), 2);
    c.sale_put.granted_by = GRANTED_BY_SHOP;
    c.sale_put.open_to_all_ms = 5;
    size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, plain + 1 + 4 + 8 + 1);
    assert_int_equal(data[plain], 0);
    assert_int_equal(command_format(&c), 3);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_true(d.sale_put.draft && d.sale_put.open_to_all_ms == 5);
    assert_int_equal(d.sale_put.granted_by, GRANTED_BY_SHOP);
    data[plain + 2] = 0; /* nothing of format 3 is left: this has another encoding */
    assert_int_equal(command_decode(&d, data, size - 1), -1);
    c.sale_put.granted_by = GRANTED_BY_MAX + 1;
    assert_int_equal(command_encode(&c, data, sizeof data), 0);
}

/* Each option since format 5 has a bit and a u64, in the order of the table, and only if it is set. */
static void test_sale_later_options(void **state)
{
    (void)state;
    static const uint8_t tail[] = {0,    0,    0x0e, 0,    0,          /* the mask */
                                   0x00, 0x90, 0xfd, 0x34, 1, 0, 0, 0, /* 60 days */
                                   7,    0,    0,    0,    0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0};
    uint8_t data[COMMAND_SIZE_MAX];
    static struct command c, d;
    c = command_sample(COMMAND_SALE_PUT);
    size_t plain = command_encode(&c, data, sizeof data);
    c.sale_put.pending_payment_timeout_ms = 5184000000;
    c.sale_put.line_hold_ms = 7;
    c.sale_put.buyer_exchange_until = 1;
    size_t size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, plain + sizeof tail);
    assert_memory_equal(data + plain, tail, sizeof tail);
    assert_true(decodes_to_itself(data, size));
    assert_int_equal(command_decode(&d, data, size), 0);
    assert_int_equal(command_decode(&d, data, plain), 0); /* nothing stays of the one before */
    assert_int_equal(command_format(&d), 1);
    data[size - 8] = 0; /* an option that is 0 is left out */
    assert_int_equal(command_decode(&d, data, size), -1);
    data[size - 1] = 1; /* beyond the last time */
    assert_int_equal(command_decode(&d, data, size), -1);
#define CHECK_ROW(kind, member, flag, heading, format, min, max, about)                            \
    c = command_sample(COMMAND_SALE_PUT);                                                          \
    c.sale_put.member = min;                                                                       \
    assert_int_equal(command_encode(&c, data, sizeof data),                                        \
                     c.sale_put.catalogue ? 0 : plain + 5 + 8);                                    \
    assert_int_equal(command_format(&c), format);
    SALE_LATER_OPTIONS(CHECK_ROW)
#undef CHECK_ROW
}

static void test_catalogue(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    struct command c = {.kind = COMMAND_SALE_PUT,
                        .sale_put = {.id = STR_LITERAL("shop"),
                                     .catalogue = true,
                                     .currency = "EUR",
                                     .closes_ms = CATALOGUE_CLOSES_MS,
                                     .payment_timeout_ms = 1,
                                     .orders_per_user_max = CATALOGUE_ORDERS_PER_USER}};
    assert_true(decodes_to_itself(data, command_encode(&c, data, sizeof data)));
    c.sale_put.strikes_max = 1;
    assert_string_equal(catalogue_foreign_option(&c.sale_put), "strikes_max");
    assert_int_equal(command_encode(&c, data, sizeof data), 0);
}

/* It stands before the rest, with or without what else does, and changes nothing in the body. */
static void test_author(void **state)
{
    (void)state;
    static const struct command_author author = {{"support/ann", 11}, {"ann", 3}, {"::1", 3}};
    uint8_t data[COMMAND_SIZE_MAX], plain[COMMAND_SIZE_MAX];
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        struct command c = command_sample((enum command_kind)kind), d;
        for (int more = 0; more < 3; more++) {
            c.claims_version = more == 1 && command_kind_is(c.kind, KIND_TAKES_PART) ? 7 : 0;
            c.if_version = more == 2 && command_kind_is(c.kind, KIND_TAKES_CONDITION) ? 9 : 0;
            c.author.from.len = 0;
            size_t plain_size = command_encode(&c, plain, sizeof plain);
            c.author = author;
            size_t size = command_encode(&c, data, sizeof data);
            assert_true(size > plain_size);
            assert_true(decodes_to_itself(data, size));
            assert_int_equal(command_kind_of(data, size), kind);
            assert_int_equal(command_has_key(data, size), c.key.len > 0);
            assert_int_equal(command_decode(&d, data, size), 0);
            assert_true(str_equal(d.author.credential, author.credential));
            assert_true(str_equal(d.author.person, author.person));
            assert_true(str_equal(d.author.from, author.from));
            assert_true(d.claims_version == c.claims_version && d.if_version == c.if_version);
            assert_memory_equal(d.body, plain + plain_size - d.body_size, d.body_size);
            assert_int_equal(command_format(&d), format_max(4, command_kind_format(d.kind)));
            assert_int_equal(command_decode(&d, plain, plain_size), 0);
            assert_false(author_is_known(&d.author));
        }
    }
}

/* The fields of a mask that only a newer program knows: the command is named as its, in a frame and in the log. */
static void judge_newer(const uint8_t *data, size_t size, enum command_kind kind)
{
    static struct command c;
    uint8_t buffer[COMMAND_SIZE_MAX + 64];
    char what[128] = "", wanted[128];
    struct batch_builder b;
    assert_int_equal(command_decode(&c, data, size), COMMAND_NEWER);
    batch_begin(&b, buffer, sizeof buffer);
    assert_true(batch_add(&b, data, size));
    assert_int_equal(batch_judge(buffer, batch_end(&b, 5), what, sizeof what), -1);
    snprintf(wanted, sizeof wanted, "a command of kind %d with a field that is not known", kind);
    assert_string_equal(what, wanted);
}

/* The body is the same with and without them, so a retry is recognized across the raise. */
static void test_omitted_fields_are_in_the_head(void **state)
{
    (void)state;
    static struct command stated, omitted;
    uint8_t stated_data[COMMAND_SIZE_MAX], omitted_data[COMMAND_SIZE_MAX];
    struct command c = command_sample(COMMAND_ORDER_EXCHANGE);
    size_t size = command_encode(&c, stated_data, sizeof stated_data);
    assert_int_equal(command_decode(&stated, stated_data, size), 0);
    assert_int_equal(stated.omitted, 0);

    c.omitted = COMMAND_FIELD_RESTOCK | COMMAND_FIELD_SHIPPED;
    size = command_encode(&c, omitted_data, sizeof omitted_data);
    assert_int_equal(command_decode(&omitted, omitted_data, size), 0);
    assert_int_equal(omitted.omitted, c.omitted);
    assert_int_equal(command_format(&omitted), 10);
    assert_int_equal(omitted.body_size, stated.body_size);
    assert_memory_equal(omitted.body, stated.body, stated.body_size);

    c = command_sample(COMMAND_DENY_REMOVE);
    c.omitted = COMMAND_FIELD_RESTOCK;
    assert_int_equal(command_encode(&c, omitted_data, sizeof omitted_data), 0);
}

static void test_newer_fields(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    struct command c = command_sample(COMMAND_SALE_PUT);
    c.sale_put.granted_by = GRANTED_BY_USERS;
    size_t size = command_encode(&c, data, sizeof data);
    data[size - 2] = 0x80; /* the highest bit of the mask */
    judge_newer(data, size, COMMAND_SALE_PUT);

    c = command_sample(COMMAND_PAGE_SET);
    c.page_set.page.named |= 1u << PAGE_FIELD_COUNT;
    size = command_encode(&c, data, sizeof data);
    judge_newer(data, size, COMMAND_PAGE_SET);

    c = command_sample(COMMAND_ORDER_REFUND);
    c.author.from = STR_LITERAL("::1");
    c.omitted = COMMAND_FIELD_RESTOCK;
    size = command_encode(&c, data, sizeof data);
    data[1 + 1 + 1 + 4 + 1] =
        0x80; /* behind kind, nobody, nobody, the address and the first mask */
    judge_newer(data, size, COMMAND_ORDER_REFUND);

    c = command_sample(COMMAND_ORDER_PLACE);
    c.order_place.price = (struct command_price){true, 700};
    size = command_encode(&c, data, sizeof data);
    for (uint8_t bit = 2; bit != 0; bit = (uint8_t)(bit << 1)) {
        if (bit == 8) { /* extras */
            continue;
        }
        data[size - 9] = bit; /* in front of the price */
        judge_newer(data, size, COMMAND_ORDER_PLACE);
    }

    c = command_sample(COMMAND_ORDER_REPLACE);
    for (int64_t low = 0; low <= 700; low += 700) { /* bits of the lower half, or none */
        c.order_replace.price = (struct command_price){true, low};
        size = command_encode(&c, data, sizeof data);
        data[size - 1] = 0x80; /* no price is below 0 */
        judge_newer(data, size, COMMAND_ORDER_REPLACE);
    }
}

/* Cut short, made longer, each bit flipped, random bytes: refused, or another well-formed command
 * that has exactly this encoding. */
static void test_mutations(void **state)
{
    (void)state;
    struct prng p = prng_init(1);
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        struct command c = command_sample((enum command_kind)kind);
        uint8_t data[COMMAND_SIZE_MAX + 8], mutant[COMMAND_SIZE_MAX + 8];
        size_t size = command_encode(&c, data, COMMAND_SIZE_MAX);
        for (size_t cut = 0; cut < size; cut++) {
            assert_false(decodes_to_itself(data, cut));
        }
        data[size] = 0;
        /* After a reported payment, that byte is an empty list of extras. */
        assert_int_equal(decodes_to_itself(data, size + 1), kind == COMMAND_PAYMENT_REPORT);
        for (size_t bit = 0; bit < size * 8; bit++) {
            memcpy(mutant, data, size);
            mutant[bit / 8] ^= (uint8_t)(1u << bit % 8);
            decodes_to_itself(mutant, size);
        }
        for (int i = 0; i < 2000; i++) {
            memcpy(mutant, data, size);
            for (uint64_t n = 1 + prng_below(&p, 6); n > 0; n--) {
                mutant[prng_below(&p, size)] = (uint8_t)prng_next(&p);
            }
            decodes_to_itself(mutant, 1 + prng_below(&p, size));
        }
    }
    for (int i = 0; i < 20000; i++) {
        uint8_t noise[200];
        for (size_t j = 0; j < sizeof noise; j++) {
            noise[j] = (uint8_t)prng_below(&p, prng_one_in(&p, 3) ? 256 : 24);
        }
        decodes_to_itself(noise, prng_below(&p, sizeof noise));
    }
}

/* One field out of range: neither encodes, nor (where bytes can say it) decodes. */
#define REFUSED(kind_, statement)                                                                  \
    do {                                                                                           \
        struct command c = command_sample(kind_);                                                  \
        statement;                                                                                 \
        uint8_t data_[COMMAND_SIZE_MAX];                                                           \
        assert_int_equal(command_encode(&c, data_, sizeof data_), 0);                              \
    } while (0)

static void test_out_of_range(void **state)
{
    (void)state;
    REFUSED(COMMAND_SKU_PUT, c.sku_put.sku = id_sample('s', ID_SIZE_MAX + 1));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.sku = STR_LITERAL(""));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.sku = STR_LITERAL("a b "));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.sku = STR_LITERAL("a\0b"));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.sku = STR_LITERAL("\xC3"));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.title = id_sample('t', TITLE_SIZE_MAX + 1));
    REFUSED(COMMAND_SKU_PUT, c.sku_put.title = STR_LITERAL("\xC3"));
    REFUSED(COMMAND_SKU_PUT, c.key = id_sample('k', KEY_SIZE_MAX + 1));
    REFUSED(COMMAND_SKU_PUT, c.scope = id_sample('k', SCOPE_SIZE_MAX + 1));
    REFUSED(COMMAND_SKU_PUT, c.key = STR_LITERAL("a/b"));
    REFUSED(COMMAND_STOCK_ADJUST, c.stock_adjust.delta = 0);
    REFUSED(COMMAND_STOCK_ADJUST, c.stock_adjust.delta = STOCK_MAX + 1);
    REFUSED(COMMAND_STOCK_ADJUST, c.stock_adjust.delta = INT64_MIN);
    REFUSED(COMMAND_STOCK_ADJUST, c.stock_adjust.by = id_sample('b', BY_SIZE_MAX + 1));
    REFUSED(COMMAND_STOCK_WRITE_OFF, c.stock_write_off.units = 0);
    REFUSED(COMMAND_STOCK_WRITE_OFF, c.stock_write_off.units = STOCK_MAX + 1);
    REFUSED(COMMAND_SKU_PUT, c.sku_put.low_units = 1); /* without saying so */
    REFUSED(COMMAND_SKU_PUT, (c.sku_put.sets_low_units = true, c.sku_put.low_units = -1));
    REFUSED(COMMAND_STOCK_COUNT, c.stock_count.counted = -1);
    REFUSED(COMMAND_STOCK_COUNT, c.stock_count.counted = STOCK_MAX + 1);
    REFUSED(COMMAND_STOCK_COUNT, c.stock_count.unshipped = -2);
    REFUSED(COMMAND_STOCK_COUNT, c.stock_count.by = id_sample('b', BY_SIZE_MAX + 1));
    REFUSED(COMMAND_SALE_PAUSE, c.sale_control.by = id_sample('b', BY_SIZE_MAX + 1));
    REFUSED(COMMAND_ELIGIBILITY_GRANT, c.eligibility.use_by_ms = -1);
    REFUSED(COMMAND_ELIGIBILITY_REVOKE, c.eligibility.use_by_ms = 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.open_to_all_ms = -1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.by = id_sample('b', BY_SIZE_MAX + 1));
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers_count = 0);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers_count = SALE_OFFERS_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers[1].sku = STR_LITERAL("A"));
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers[0].unit_price = -1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers[0].unit_price = UNIT_PRICE_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers[0].units_per_order_max = 0);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.offers[0].units_per_order_max = QUANTITY_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.closes_ms = c.sale_put.opens_ms);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.closes_ms = TIME_MS_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.opens_ms = -1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.eligibility_closes_ms = 0);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.payment_timeout_ms = 0);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.payment_timeout_ms = DURATION_MS_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.late_payment = 2);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.orders_per_user_max = 0);
    REFUSED(COMMAND_SALE_PUT, memcpy(c.sale_put.currency, "eur", 4));
    REFUSED(COMMAND_ORDER_PLACE, c.order_place.lines_count = 0);
    REFUSED(COMMAND_ORDER_PLACE, c.order_place.lines_count = ORDER_LINES_MAX + 1);
    REFUSED(COMMAND_ORDER_PLACE, c.order_place.lines[2].quantity = 0);
    REFUSED(COMMAND_ORDER_PLACE, c.order_place.lines[2].quantity = QUANTITY_MAX + 1);
    REFUSED(COMMAND_ORDER_PLACE, c.order_place.or_line = true); /* with several lines */
    REFUSED(COMMAND_ORDER_PLACE, (c.order_place.price = (struct command_price){true, -1}));
    REFUSED(COMMAND_ORDER_REPLACE, (c.order_replace.price = (struct command_price){false, 1}));
    REFUSED(COMMAND_SALE_PUT, c.sale_put.allocation = ALLOCATION_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.line_payment_timeout_ms = DURATION_MS_MAX + 1);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.pending_payment_timeout_ms = 999);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.pending_payment_timeout_ms = 5184000001);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.line_hold_ms = 86400001);
    REFUSED(COMMAND_SALE_PUT, c.sale_put.draws_ms = 5); /* of no draw */
    REFUSED(COMMAND_SALE_PUT, c.sale_put.draw_source = STR_LITERAL("drand"));
    REFUSED(COMMAND_SALE_PUT,
            c.sale_put.allocation = ALLOCATION_DRAW); /* without time and source */
    REFUSED(COMMAND_SALE_PUT, (c.sale_put.allocation = ALLOCATION_DRAW, c.sale_put.draws_ms = 5));
    REFUSED(COMMAND_SALE_PUT,
            (c.sale_put.allocation = ALLOCATION_DRAW, c.sale_put.draws_ms = c.sale_put.closes_ms,
             c.sale_put.draw_source = STR_LITERAL("drand")));
    const struct command_claim claim = {STR_LITERAL("captcha_at"), 600000};
    REFUSED(COMMAND_SALE_PUT,
            c.sale_put.claims = ((struct command_claims){2, {claim, claim}})); /* the same twice */
    REFUSED(COMMAND_SALE_PUT, (c.sale_put.claims = (struct command_claims){1, {claim}},
                               c.sale_put.claims.items[0].max_age_ms = CLAIM_AGE_MS_MIN - 1));
    REFUSED(COMMAND_SALE_PUT, (c.sale_put.claims = (struct command_claims){1, {claim}},
                               c.sale_put.claims.items[0].max_age_ms = DURATION_MS_MAX + 1));
    REFUSED(COMMAND_SALE_PUT,
            (c.sale_put.claims = (struct command_claims){1, {claim}},
             c.sale_put.claims.items[0].name = id_sample('c', CLAIM_SIZE_MAX + 1)));
    REFUSED(COMMAND_SALE_PUT, c.sale_put.claims.count = SALE_CLAIMS_MAX + 1);
    REFUSED(COMMAND_ORDER_CANCEL, c.claims_version = 1); /* only who takes part has them */
    REFUSED(COMMAND_ORDER_PLACE, c.if_version = 1);      /* there is no order yet */
    REFUSED(COMMAND_LINE_ENTER, c.line.wish.quantity = 0);
    REFUSED(COMMAND_LINE_ENTER, c.line.user = STR_LITERAL(""));
    REFUSED(COMMAND_LINE_LEAVE, c.line.wish.sku = STR_LITERAL("A"));
    REFUSED(COMMAND_HOLD_SET, c.hold_set.reason = HOLD_REASON_RESTORE);
    REFUSED(COMMAND_WITHHELD_IMPORT, c.withheld_import.units = -STOCK_MAX - 1);
    REFUSED(COMMAND_WITHHELD_IMPORT, c.withheld_import.sku = STR_LITERAL(""));
    REFUSED(COMMAND_STOCK_ADJUST, c.withheld_change = STOCK_MAX + 1);
    REFUSED(COMMAND_STOCK_WRITE_OFF, c.withheld_change = 1);
    REFUSED(COMMAND_STOCK_ADJUST, c.departed_change = 1);
    REFUSED(COMMAND_STOCK_COUNT, c.departed_change = -1);
    REFUSED(COMMAND_WITHHELD_IMPORT, c.withheld_import.departed = -1);
    REFUSED(COMMAND_LOSS_RECORD, c.loss_record.before_index = 0);
    REFUSED(COMMAND_ORDER_SHIP, c.order_ship.order = 0);
    REFUSED(COMMAND_ORDER_SHIP, c.order_ship.lines[0].quantity = 0);
    REFUSED(COMMAND_ORDER_SHIP, c.order_ship.lines_count = ORDER_LINES_MAX + 1);
    REFUSED(COMMAND_ORDER_UNSHIP, c.order_ship.is_import = true);
    REFUSED(COMMAND_SHIPPED_IMPORT, c.shipped_import.units = 0);
    REFUSED(COMMAND_SHIPPED_IMPORT, c.shipped_import.units = STOCK_MAX + 1);
    REFUSED(COMMAND_SKU_PUT, c.sku_put.floor = 1); /* without sets_floor */
    REFUSED(COMMAND_SKU_PUT, (c.sku_put.sets_floor = true, c.sku_put.floor = -FLOOR_MAX - 1));
    REFUSED(COMMAND_STOCK_COUNT, (c.stock_count.is_on_hand = true, c.stock_count.unshipped = 0));
    REFUSED(COMMAND_STOCK_COUNT,
            (c.stock_count.is_on_hand = true, c.stock_count.unshipped = -1, c.withheld_change = 1));
    REFUSED(COMMAND_ORDER_RECALL, c.order_recall.order.lines[1].shipped = QUANTITY_MAX + 1);
    REFUSED(COMMAND_ORDER_RECALL, c.order_recall.order.lines[1].consumed_shipped = 1);
    REFUSED(COMMAND_ORDER_RECALL, c.order_recall.order.written_off_event = 1); /* it is paid */
    REFUSED(COMMAND_DRAW_STORED, c.draw_stored.sale = STR_LITERAL(""));
    REFUSED(COMMAND_SALE_DRAW, c.sale_draw.value = STR_LITERAL(""));
    REFUSED(COMMAND_SALE_DRAW, c.sale_draw.value = id_sample('v', DRAW_TEXT_SIZE_MAX + 1));
    REFUSED(COMMAND_ORDER_CANCEL, c.order_cancel.order = 0);
    REFUSED(COMMAND_PAYMENT_APPLY, c.payment.amount = -1);
    REFUSED(COMMAND_PAYMENT_APPLY, c.key = STR_LITERAL(""));
    REFUSED(COMMAND_PAYMENT_APPLY, memcpy(c.payment.currency, "EU\0", 4));
    REFUSED(COMMAND_PAYMENT_REPORT, c.payment.paid_ms = -1);
    REFUSED(COMMAND_PAYMENT_REPORT, c.payment.event = STR_LITERAL("a b"));
    REFUSED(COMMAND_PAYMENT_REPORT, c.payment.unreadable = STR_LITERAL("\xFF"));
    REFUSED(COMMAND_PAYMENT_REPORT, c.key = STR_LITERAL(""));
    REFUSED(COMMAND_PAYMENT_RETURNED, c.payment_returned.payment = STR_LITERAL(""));
    REFUSED(COMMAND_PAYMENT_REFUNDED, c.payment_refunded.payment = STR_LITERAL(""));
    REFUSED(COMMAND_PAYMENT_REFUNDED, c.payment_refunded.amount = 0);
    REFUSED(COMMAND_PAYMENT_REFUNDED, c.payment_refunded.as_of_ms = TIME_MS_MAX + 1);
    REFUSED(COMMAND_PAYMENT_REFUNDED, c.payment_refunded.currency[0] = 'e');
    REFUSED(COMMAND_PAYMENT_REFUNDED,
            c.payment_refunded.reason = id_sample('r', REASON_SIZE_MAX + 1));
    REFUSED(COMMAND_ORDER_REFUND, c.order_refund.reason = id_sample('r', REASON_SIZE_MAX + 1));
    REFUSED(COMMAND_ORDER_REFUND, c.order_refund.by = id_sample('b', BY_SIZE_MAX + 1));
    REFUSED(COMMAND_LEASE_ACQUIRE, c.lease.token = 1);
    REFUSED(COMMAND_LEASE_ACQUIRE, c.lease.ttl_ms = 0);
    REFUSED(COMMAND_LEASE_RENEW, c.lease.token = 0);
    REFUSED(COMMAND_LEASE_RENEW, c.lease.ttl_ms = DURATION_MS_MAX + 1);
    REFUSED(COMMAND_LEASE_RELEASE, c.lease.ttl_ms = 1);
    REFUSED(COMMAND_DENY_PUT, c.deny.until_ms = -1);
    REFUSED(COMMAND_DENY_REMOVE, c.deny.until_ms = 1);
    REFUSED(COMMAND_PERSIST_ACK, c.persist_ack.count = 0);
    REFUSED(COMMAND_PERSIST_ACK, c.persist_ack.count = PERSIST_ACKS_MAX + 1);
    REFUSED(COMMAND_PERSIST_ACK, c.persist_ack.acks[0].shard = SHARDS_MAX);
    REFUSED(COMMAND_NOTE, c.note.action = 0);
    REFUSED(COMMAND_NOTE, c.note.about = id_sample('a', KEY_SIZE_MAX + 1));
    REFUSED(COMMAND_CREDENTIAL_REVOKE, c.credential_revoke.name = STR_LITERAL("ann"));
    REFUSED(COMMAND_PAGE_SET, c.page_set.page.named = 0);
    REFUSED(COMMAND_PAGE_SET, c.page_set.page.shop = id_sample('s', TITLE_SIZE_MAX + 1));
    REFUSED(COMMAND_PAGE_SET, c.page_set.page.shop = STR_LITERAL("M\xfcller"));
    REFUSED(COMMAND_AUTHOR_ERASE, c.author_erase.person = STR_LITERAL(""));
    REFUSED(COMMAND_AUTHOR_ERASE, c.author_erase.as = 0);
    REFUSED(COMMAND_AUTHOR_ERASE, c.author_erase.as = 4);
    REFUSED(COMMAND_DENY_PUT, c.author.from = id_sample('1', AUTHOR_FROM_SIZE_MAX + 1));
    REFUSED(COMMAND_DENY_PUT, c.author = ((struct command_author){{"ann", 3}, {"", 0}, {"1", 1}}));
    REFUSED(COMMAND_INIT, c.init.shards = 0);
    REFUSED(COMMAND_INIT, c.init.shards = SHARDS_MAX + 1);
    REFUSED(COMMAND_INIT, c.init.limits.orders_max = 0);
    REFUSED(COMMAND_INIT, c.init.limits.users_max = (1u << 28) + 1);
    REFUSED(COMMAND_INIT, c.init.limits.expiries_per_batch_max = 0);
}

/* Every byte at every place of identifiers of every length: they are checked many bytes at a
 * time. */
static void test_identifier_bytes(void **state)
{
    (void)state;
    static const char good[] = "abzAZ09._:@|+~-";
    for (uint32_t len = 1; len <= 40; len++) {
        char *id = malloc(len); /* exact, so that reading past the end is seen */
        for (uint32_t at = 0; at < len; at++) {
            for (uint32_t i = 0; i < len; i++) {
                id[i] = good[(i * 7 + len) % (sizeof good - 1)];
            }
            for (int byte = 0; byte < 256; byte++) {
                id[at] = (char)byte;
                bool letter = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
                              (byte >= '0' && byte <= '9');
                bool wanted = letter || (byte != 0 && strchr("._:@|+~-", byte) != NULL);
                assert_int_equal(str_is_identifier((struct str){id, len}, ID_SIZE_MAX), wanted);
            }
        }
        free(id);
    }
}

static void test_largest_commands_fit(void **state)
{
    (void)state;
    static struct command c;
    c = command_sample(COMMAND_SALE_PUT);
    c.scope = id_sample('s', SCOPE_SIZE_MAX);
    c.key = id_sample('k', KEY_SIZE_MAX);
    c.sale_put.offers_count = SALE_OFFERS_MAX;
    static char ids[SALE_OFFERS_MAX][ID_SIZE_MAX];
    for (int i = 0; i < SALE_OFFERS_MAX; i++) {
        memset(ids[i], 'a', ID_SIZE_MAX);
        ids[i][0] = (char)('0' + i / 10);
        ids[i][1] = (char)('0' + i % 10);
        c.sale_put.offers[i] = (struct command_offer){{ids[i], ID_SIZE_MAX}, 1, 1, 0};
    }
    static uint8_t data[COMMAND_SIZE_MAX];
    size_t size = command_encode(&c, data, sizeof data);
    assert_true(size > SALE_OFFERS_MAX * ID_SIZE_MAX);
    assert_true(decodes_to_itself(data, size));
}

static void test_every_command_has_its_format(void **state)
{
    (void)state;
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        struct command c = command_sample((enum command_kind)kind);
        assert_int_equal(command_format(&c), kind <= COMMAND_DIGEST_MARK        ? 1
                                             : kind <= COMMAND_PAYMENT_REFUNDED ? 2
                                             : kind <= COMMAND_ORDER_DESCRIBE   ? 3
                                             : kind <= COMMAND_PAGE_SET         ? 4
                                             : kind <= COMMAND_PAYMENT_PROGRESS ? 5
                                             : kind <= COMMAND_DRAW_STORED      ? 7
                                                                                : 9);
    }
    struct command c = command_sample(COMMAND_ORDER_PLACE);
    c.order_place.user = STR_LITERAL("o'neil@m\xC3\xBCller.example");
    assert_int_equal(command_format(&c), 2); /* an id that format 1 does not know */
    c = command_sample(COMMAND_ELIGIBILITY_GRANT);
    c.eligibility.use_by_ms = 5; /* a field that it does not know */
    assert_int_equal(command_format(&c), 2);
    c = command_sample(COMMAND_SALE_PAUSE);
    c.sale_control.by = STR_LITERAL("anna");
    assert_int_equal(command_format(&c), 2);
    c = command_sample(COMMAND_ORDER_REFUND);
    c.order_refund.by = STR_LITERAL("anna");
    assert_int_equal(command_format(&c), 2);
    c = command_sample(COMMAND_SALE_PUT);
    c.sale_put.offers[c.sale_put.offers_count - 1].sku = STR_LITERAL("A/B");
    assert_int_equal(command_format(&c), 2);
}

/* A raise that leaves events_max out keeps the bytes of format 3. */
static void test_raise_of_events_max(void **state)
{
    (void)state;
    uint8_t data[COMMAND_SIZE_MAX];
    struct command c = command_sample(COMMAND_LIMITS_RAISE);
    struct command decoded;
    size_t without = command_encode(&c, data, sizeof data);
    c.limits_raise.events_max = 77;
    size_t size = command_encode(&c, data, sizeof data);
    assert_int_equal(size, without + sizeof(uint32_t));
    assert_int_equal(command_decode(&decoded, data, size), 0);
    assert_int_equal(decoded.limits_raise.events_max, 77);
    assert_int_equal(command_format(&decoded), 7);
    memset(data + without, 0, sizeof(uint32_t));
    assert_int_not_equal(command_decode(&decoded, data, size), 0);
}

/* What people write about an order stands behind its price, and has no bytes where there is none. */
static void test_texts_of_an_order(void **state)
{
    (void)state;
    static const enum command_kind kinds[] = {COMMAND_ORDER_PLACE, COMMAND_ORDER_REPLACE,
                                              COMMAND_ORDER_RECALL};
    uint8_t data[COMMAND_SIZE_MAX], without[COMMAND_SIZE_MAX];
    for (int i = 0; i < 3 * 4; i++) {
        struct command c = command_sample(kinds[i % 3]), d;
        struct command_price price = {i % 4 / 2 != 0, i % 4 / 2 != 0 ? 77 : 0};
        c.order_place.price = c.kind == COMMAND_ORDER_PLACE ? price : c.order_place.price;
        c.order_replace.price = c.kind == COMMAND_ORDER_REPLACE ? price : c.order_replace.price;
        struct str *texts = c.kind == COMMAND_ORDER_PLACE     ? c.order_place.texts
                            : c.kind == COMMAND_ORDER_REPLACE ? c.order_replace.texts
                                                              : c.order_recall.order.texts;
        texts[ORDER_TEXT_REFERENCE] = str_from(i % 2 == 0 ? "cart 1" : "");
        size_t shorter = command_encode(&c, without, sizeof without);
        assert_true(command_format(&c) < 3);
        texts[ORDER_TEXT_NOTE] = STR_LITERAL("für Oma");
        size_t size = command_encode(&c, data, sizeof data);
        assert_true(size > shorter && shorter > 0);
        assert_int_equal(command_format(&c), 3);
        assert_int_equal(command_decode(&d, data, size), 0);
        struct str *read = c.kind == COMMAND_ORDER_PLACE     ? d.order_place.texts
                           : c.kind == COMMAND_ORDER_REPLACE ? d.order_replace.texts
                                                             : d.order_recall.order.texts;
        assert_true(str_equal(read[ORDER_TEXT_NOTE], texts[ORDER_TEXT_NOTE]));
        assert_true(str_equal(read[ORDER_TEXT_REFERENCE], texts[ORDER_TEXT_REFERENCE]));
        uint8_t again[COMMAND_SIZE_MAX];
        assert_int_equal(command_encode(&d, again, sizeof again), size);
        assert_memory_equal(again, data, size);
        data[size - 1] = ORDER_TEXT_COUNT; /* in the place of the end: a text of a later release */
        assert_int_equal(command_decode(&d, data, size), COMMAND_NEWER);
        assert_true(command_is_newer(data, size));
        texts[ORDER_TEXT_NOTE] = STR_LITERAL(" blank");
        assert_int_equal(command_encode(&c, data, sizeof data), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_texts_of_an_order),
        cmocka_unit_test(test_round_trip_of_every_kind),
        cmocka_unit_test(test_fields_survive),
        cmocka_unit_test(test_condition_survives),
        cmocka_unit_test(test_line_survives),
        cmocka_unit_test(test_claims_survive),
        cmocka_unit_test(test_sale_bits),
        cmocka_unit_test(test_sale_later_options),
        cmocka_unit_test(test_catalogue),
        cmocka_unit_test(test_author),
        cmocka_unit_test(test_omitted_fields_are_in_the_head),
        cmocka_unit_test(test_newer_fields),
        cmocka_unit_test(test_mutations),
        cmocka_unit_test(test_out_of_range),
        cmocka_unit_test(test_identifier_bytes),
        cmocka_unit_test(test_largest_commands_fit),
        cmocka_unit_test(test_every_command_has_its_format),
        cmocka_unit_test(test_raise_of_events_max),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
