/* A sale's definition as bytes, the largest part of any command. What came later stands behind the rest, and
 * only when it is used: fingerprints of older commands stay as they are.
 *
 *     format 1   nothing
 *     format 2   u8 bits, not 0, and the fields of these bits, lowest first
 *     format 3   u8 0, u32 bits, and the fields likewise; only when a bit beyond the first 8 is used
 *     format 5   one more bit, and a u64 that is not 0, for each of SALE_LATER_OPTIONS that is used */
#include "proto/command/catalogue.h"
#include "proto/command/codec.h"
#include "proto/command/command_internal.h"
#include "proto/format.h"

enum {
    SALE_BIT_DRAFT = 1,
    SALE_BIT_FIGURES_HIDDEN = 2,
    SALE_BIT_REOPEN = 4,
    SALE_BIT_BY = 8,           /* a text follows */
    SALE_BIT_OPEN_TO_ALL = 16, /* a time follows, behind that text */
    SALE_BIT_REHEARSAL = 32,
    SALE_BIT_LINE = 64,    /* how units are given out follows, behind that time */
    SALE_BIT_CLAIMS = 128, /* claims follow, behind that */
    /* since format 3 */
    SALE_BIT_GRANTED_BY = 256, /* a byte follows, behind them */
    /* since format 5 */
    SALE_BIT_LATER = 512, /* the first of SALE_LATER_OPTIONS */
    SALE_BITS_END = SALE_BIT_LATER << SALE_LATER_COUNT
};
#define LATER_BIT(member) ((uint32_t)SALE_BIT_LATER << SALE_LATER_##member)

/* The format that each bit came with, lowest bit first. */
#define LATER_FORMAT(kind, member, flag, heading, format, ...) format,
static const uint8_t bit_formats[] = {2, 2, 2, 2, 2, 2, 2, 2, 3, SALE_LATER_OPTIONS(LATER_FORMAT)};
_Static_assert(1u << sizeof bit_formats == SALE_BITS_END, "each bit has a format");

#define SALE_BITS_OF_FORMAT_2 UINT8_MAX

static uint32_t later_bits(const struct command_sale *s)
{
    uint32_t bits = 0;
#define ADD_BIT(kind, member, ...) bits |= s->member != 0 ? LATER_BIT(member) : 0u;
    SALE_LATER_OPTIONS(ADD_BIT)
#undef ADD_BIT
    return bits;
}

/* Those that the sale uses. */
static uint32_t sale_bits(const struct command_sale *s)
{
    bool has_line = s->allocation != ALLOCATION_FIRST_COME || s->line_payment_timeout_ms != 0;
    return (s->draft ? SALE_BIT_DRAFT : 0u) | (s->rehearsal ? SALE_BIT_REHEARSAL : 0u) |
           (s->figures_hidden ? SALE_BIT_FIGURES_HIDDEN : 0u) | (s->reopen ? SALE_BIT_REOPEN : 0u) |
           (s->by.len > 0 ? SALE_BIT_BY : 0u) |
           (s->open_to_all_ms != 0 ? SALE_BIT_OPEN_TO_ALL : 0u) | (has_line ? SALE_BIT_LINE : 0u) |
           (s->claims.count > 0 ? SALE_BIT_CLAIMS : 0u) |
           (s->granted_by != GRANTED_BY_UNNAMED ? SALE_BIT_GRANTED_BY : 0u) | later_bits(s);
}

uint32_t command_sale_format(const struct command_sale *s)
{
    uint32_t bits = sale_bits(s), format = FORMAT_INITIAL;
    for (size_t i = 0; i < sizeof bit_formats; i++) {
        if ((bits >> i & 1) != 0) {
            format = format_max(format, bit_formats[i]);
        }
    }
    return format;
}

static uint32_t code_bits(struct codec *c, uint32_t bits)
{
    uint8_t few = bits <= SALE_BITS_OF_FORMAT_2 ? (uint8_t)bits : 0;
    if (CODE_MORE(c, bits != 0)) {
        code_u8(c, &few, 0, UINT8_MAX);
        if (few == 0) {
            code_u32(c, &bits, 0, UINT32_MAX);
            code_only_if(c, bits > SALE_BITS_OF_FORMAT_2);
        } else {
            bits = few;
        }
    }
    return bits;
}

/* What the bits say by themselves, and nothing in what may follow them. */
static void take_bits(struct command_sale *s, uint32_t bits)
{
    const struct str no_text = {"", 0};
    s->draft = (bits & SALE_BIT_DRAFT) != 0;
    s->rehearsal = (bits & SALE_BIT_REHEARSAL) != 0;
    s->figures_hidden = (bits & SALE_BIT_FIGURES_HIDDEN) != 0;
    s->reopen = (bits & SALE_BIT_REOPEN) != 0;
    s->by = s->draw_source = no_text;
    s->open_to_all_ms = s->draws_ms = 0;
    s->line_payment_timeout_ms = 0;
    s->allocation = ALLOCATION_FIRST_COME;
    s->granted_by = GRANTED_BY_UNNAMED;
    s->claims.count = 0;
#define CLEAR(kind, member, ...) s->member = 0;
    SALE_LATER_OPTIONS(CLEAR)
#undef CLEAR
}

static void code_claims(struct codec *c, struct command_claims *claims)
{
    code_u8(c, &claims->count, 1, SALE_CLAIMS_MAX);
    code_only_if(c, claims->count <= SALE_CLAIMS_MAX);
    for (uint32_t i = 0; !c->failed && i < claims->count; i++) {
        struct command_claim *claim = &claims->items[i];
        code_str(c, &claim->name);
        code_rule(c, str_is_name(claim->name, CLAIM_SIZE_MAX));
        code_u64(c, &claim->max_age_ms, 0, DURATION_MS_MAX);
        code_rule(c, claim->max_age_ms == 0 || claim->max_age_ms >= CLAIM_AGE_MS_MIN);
        for (uint32_t j = 0; j < i; j++) {
            code_rule(c, !str_equal(claims->items[j].name, claim->name));
        }
    }
}

static void code_allocation(struct codec *c, struct command_sale *s)
{
    code_u8(c, &s->allocation, 0, ALLOCATION_MAX);
    code_u64(c, &s->line_payment_timeout_ms, 0, DURATION_MS_MAX);
    if (s->allocation == ALLOCATION_DRAW) {
        code_time(c, &s->draws_ms);
        code_rule(c, s->draws_ms < s->closes_ms);
        code_prose(c, &s->draw_source, DRAW_TEXT_SIZE_MAX);
    }
}

static void code_later_options(struct codec *c, struct command_sale *s, uint32_t bits)
{
#define CODE(kind, member, flag, heading, format, min, max, about)                                 \
    if ((bits & LATER_BIT(member)) != 0) {                                                         \
        uint64_t value = (uint64_t)s->member;                                                      \
        code_u64(c, &value, min, max);                                                             \
        if (c->reading) {                                                                          \
            s->member = (SALE_TYPE_##kind)value;                                                   \
        }                                                                                          \
    }
    SALE_LATER_OPTIONS(CODE)
#undef CODE
}

static void code_offers(struct codec *c, struct command_sale *s)
{
    code_u8(c, &s->offers_count, 0, SALE_OFFERS_MAX);
    code_only_if(c, s->offers_count <= SALE_OFFERS_MAX);
    for (uint32_t i = 0; !c->failed && i < s->offers_count; i++) {
        struct command_offer *o = &s->offers[i];
        code_id(c, &o->sku);
        code_i64(c, &o->unit_price, 0, UNIT_PRICE_MAX);
        code_u32(c, &o->units_per_order_max, 1, QUANTITY_MAX);
        code_u32(c, &o->oversell_allowance, 0, UINT32_MAX);
        for (uint32_t j = 0; j < i; j++) {
            code_rule(c, !str_equal(s->offers[j].sku, o->sku));
        }
    }
}

static void code_terms(struct codec *c, struct command_sale *s)
{
    code_id(c, &s->id);
    code_prose(c, &s->title, TITLE_SIZE_MAX);
    code_u64(c, &s->expected_version, 0, UINT64_MAX);
    code_currency(c, s->currency);
    code_time(c, &s->eligibility_opens_ms);
    code_time(c, &s->eligibility_closes_ms);
    code_time(c, &s->opens_ms);
    code_time(c, &s->closes_ms);
    code_rule(c, s->closes_ms > s->opens_ms && s->closes_ms >= s->eligibility_closes_ms &&
                     s->eligibility_closes_ms >= s->eligibility_opens_ms);
    code_u64(c, &s->payment_timeout_ms, 1, DURATION_MS_MAX);
    code_u8(c, &s->late_payment, 0, LATE_PAYMENT_ACCEPT_IF_AVAILABLE);
    code_flag(c, &s->eligibility_required);
    code_u32(c, &s->orders_per_user_max, 1, UINT32_MAX);
    code_u32(c, &s->units_per_user_max, 0, UINT32_MAX);
    code_u64(c, &s->eligibility_limit, 0, UINT64_MAX);
    code_u32(c, &s->eligibility_ratio_permille, 0, UINT32_MAX);
    code_u32(c, &s->strikes_max, 0, UINT32_MAX);
    code_u64(c, &s->denial_ms, 0, DURATION_MS_MAX);
    code_offers(c, s);
}

uint32_t command_code_sale(struct codec *c, struct command_sale *s)
{
    code_terms(c, s);
    uint32_t bits = code_bits(c, c->reading ? 0 : sale_bits(s));
    if (c->reading) {
        take_bits(s, bits);
    }
    if ((bits & SALE_BIT_BY) != 0) {
        code_prose(c, &s->by, BY_SIZE_MAX);
    }
    if ((bits & SALE_BIT_OPEN_TO_ALL) != 0) {
        code_time(c, &s->open_to_all_ms);
    }
    if ((bits & SALE_BIT_LINE) != 0) {
        code_allocation(c, s);
    }
    if ((bits & SALE_BIT_CLAIMS) != 0) {
        code_claims(c, &s->claims);
    }
    if ((bits & SALE_BIT_GRANTED_BY) != 0) {
        code_u8(c, &s->granted_by, 0, GRANTED_BY_MAX);
    }
    code_later_options(c, s, bits);
    code_rule(c, s->catalogue ? catalogue_foreign_option(s) == NULL : s->offers_count > 0);
    code_rule(c, (s->allocation == ALLOCATION_DRAW) == (s->draws_ms != 0) &&
                     (s->allocation == ALLOCATION_DRAW) == (s->draw_source.len > 0));
    code_only_if(c, (bits & (SALE_BITS_END - 1u)) == sale_bits(s));
    return c->failed ? 0 : bits & ~(SALE_BITS_END - 1u);
}
