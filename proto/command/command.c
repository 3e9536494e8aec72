/* Encodes and decodes a command: the head, which all kinds share, and then the body (command_body.c).
 *
 * The bits 64 and 128 of the kind announce later fields of the head (command.h), so kinds must stay below 64.
 * An unknown bit in any mask gives COMMAND_NEWER, which is handled like an unknown kind. */
#include "proto/command/command.h"

#include "base/check.h"
#include "proto/command/codec.h"
#include "proto/command/command_internal.h"
#include "proto/command/command_place.h"
#include "proto/credential.h"
#include "proto/format.h"

/* In the byte of the kind: claims_version or if_version stands behind it. No command has both, so both bits say that an
 * author does, and a mask. */
#define KIND_HAS_CLAIMS    128u
#define KIND_HAS_CONDITION 64u
#define KIND_HAS_AUTHOR    (KIND_HAS_CLAIMS | KIND_HAS_CONDITION)
enum {
    HEAD_CONDITION = 1,
    HEAD_CLAIMS = 2,
    HEAD_REPEATED = 4,
    HEAD_WITHHELD = 8,
    HEAD_DEPARTED = 16,
    HEAD_BOOKED = 32,
    HEAD_OVERSOLD = 64,
    HEAD_MORE = 128 /* a second mask follows, whose bits are those of enum command_field */
};
constexpr uint32_t HEAD_MORE_KNOWN =
    COMMAND_FIELD_RESTOCK | COMMAND_FIELD_SHIPPED | COMMAND_FIELD_ADDITIONAL;
_Static_assert(COMMAND_KIND_MAX < KIND_HAS_CONDITION, "kinds leave room for these bits");

static void code_recovery_fields(struct codec *c, struct command *p, uint8_t mask)
{
    if (c->reading) {
        p->is_repeated = (mask & HEAD_REPEATED) != 0;
        p->is_booked = (mask & HEAD_BOOKED) != 0;
        p->states_oversold = (mask & HEAD_OVERSOLD) != 0;
    }
    if ((mask & HEAD_WITHHELD) != 0) {
        code_i64(c, &p->withheld_change, -STOCK_MAX, STOCK_MAX);
        code_only_if(c, p->withheld_change != 0);
        code_rule(c, p->kind == COMMAND_STOCK_ADJUST || p->kind == COMMAND_STOCK_COUNT);
    }
    if ((mask & HEAD_DEPARTED) != 0) {
        code_i64(c, &p->departed_change, 1, STOCK_MAX);
        code_rule(c, p->kind == COMMAND_STOCK_COUNT);
    }
    if ((mask & HEAD_OVERSOLD) != 0) {
        code_u32(c, &p->oversold, 0, UINT32_MAX);
        code_rule(c, p->kind == COMMAND_STOCK_COUNT);
    }
}

static void code_omitted(struct codec *c, struct command *p)
{
    code_u8(c, &p->omitted, 1, UINT8_MAX);
    code_rule(c, p->kind == COMMAND_ORDER_REFUND || p->kind == COMMAND_ORDER_EXCHANGE);
    if (c->reading) {
        p->newer_bits = p->omitted & ~HEAD_MORE_KNOWN;
    }
}

/* Whether the head needs its mask even without an author. */
static bool needs_mask(const struct command *c)
{
    return command_has_recovery_fields(c) || c->omitted != 0;
}

/* Who has the command carried out. Returns, as bits of the kind, what else stands before the scope. */
static uint8_t code_author(struct codec *c, struct command *p)
{
    struct command_author nobody = {STR_LITERAL(""), STR_LITERAL(""), STR_LITERAL("")};
    struct command_author *a = c->reading || author_is_known(&p->author) ? &p->author : &nobody;
    uint8_t mask = 0;
    if (!c->reading) {
        mask =
            (uint8_t)((p->if_version != 0 ? HEAD_CONDITION : 0) |
                      (p->claims_version != 0 ? HEAD_CLAIMS : 0) |
                      (p->is_repeated ? HEAD_REPEATED : 0) |
                      (p->withheld_change != 0 ? HEAD_WITHHELD : 0) |
                      (p->departed_change != 0 ? HEAD_DEPARTED : 0) |
                      (p->is_booked ? HEAD_BOOKED : 0) | (p->states_oversold ? HEAD_OVERSOLD : 0) |
                      (p->omitted != 0 ? HEAD_MORE : 0));
    }
    struct str credential = code_str(c, &a->credential), person = code_str(c, &a->person),
               from = code_str(c, &a->from);
    code_u8(c, &mask, 0, UINT8_MAX);
    code_recovery_fields(c, p, mask);
    if ((mask & HEAD_MORE) != 0) {
        code_omitted(c, p);
    }
    if (from.len == 0) {
        code_rule(c, credential.len == 0 && person.len == 0 && needs_mask(p));
    } else {
        code_rule(c, c->wrong || ((credential.len == 0 || credential_name_is_valid(credential)) &&
                                  (person.len == 0 || str_is_name(person, BY_SIZE_MAX)) &&
                                  str_is_name(from, AUTHOR_FROM_SIZE_MAX)));
    }
    return (uint8_t)(((mask & HEAD_CONDITION) != 0 ? KIND_HAS_CONDITION : 0) |
                     ((mask & HEAD_CLAIMS) != 0 ? KIND_HAS_CLAIMS : 0));
}

/* What stands before the body; the kind is known. */
CODEC_INLINE void code_head(struct codec *c, struct command *p)
{
    uint8_t kind = (uint8_t)p->kind;
    if (!c->reading) {
        kind |= p->claims_version != 0 ? KIND_HAS_CLAIMS : 0;
        kind |= p->if_version != 0 ? KIND_HAS_CONDITION : 0;
        kind |= author_is_known(&p->author) || needs_mask(p) ? KIND_HAS_AUTHOR : 0;
    }
    code_u8(c, &kind, 0, UINT8_MAX);
    if (c->reading) {
        p->claims_version = 0;
        p->if_version = 0;
        p->author.from.len = 0;
        p->is_repeated = false;
        p->is_booked = false;
        p->states_oversold = false;
        p->oversold = 0;
        p->withheld_change = 0;
        p->departed_change = 0;
        p->omitted = 0;
        p->newer_bits = 0;
    }
    if ((kind & KIND_HAS_AUTHOR) == KIND_HAS_AUTHOR) {
        kind = code_author(c, p);
    }
    if ((kind & KIND_HAS_CLAIMS) != 0) {
        code_u32(c, &p->claims_version, 1, UINT32_MAX);
        code_rule(c, command_kind_is(p->kind, KIND_TAKES_PART));
    }
    if ((kind & KIND_HAS_CONDITION) != 0) {
        code_u64(c, &p->if_version, 1, UINT64_MAX);
        code_rule(c, command_kind_is(p->kind, KIND_TAKES_CONDITION));
    }
    struct str scope = code_str(c, &p->scope), key = code_str(c, &p->key);
    code_rule(c, c->wrong || ((scope.len == 0 || str_is_name(scope, SCOPE_SIZE_MAX)) &&
                              (key.len == 0 || str_is_identifier(key, KEY_SIZE_MAX))));
}

static void code_command(struct codec *c, struct command *p)
{
    code_head(c, p);
    if (c->reading) {
        p->body = c->at;
        p->body_size = (uint32_t)codec_left(c);
    }
    command_code_body(c, p);
}

/* The same for the orders of a rush. Inline, so that the compiler makes one of it that only reads. */
CODEC_INLINE void read_order_place(struct codec *c, struct command *p)
{
    code_head(c, p);
    p->body = c->at;
    p->body_size = (uint32_t)codec_left(c);
    code_order_place(c, p);
}

/* The same, and one that only writes. */
CODEC_INLINE void write_order_place(struct codec *c, struct command *p)
{
    code_head(c, p);
    code_order_place(c, p);
}

/* Encoding changes nothing in the command. */
static struct command *lend(const struct command *c)
{
    return (struct command *)(uintptr_t)c;
}

size_t command_encode(const struct command *c, void *out, size_t size)
{
    struct codec w = codec_writer(out, size < COMMAND_SIZE_MAX ? size : COMMAND_SIZE_MAX);
    if (c->kind == COMMAND_ORDER_PLACE) {
        write_order_place(&w, lend(c));
    } else {
        code_command(&w, lend(c));
    }
    return w.failed || w.wrong ? 0 : (size_t)(w.at - (uint8_t *)out);
}

uint8_t command_kind_of(const void *data, size_t size)
{
    return size > 0 ? *(const uint8_t *)data & (uint8_t) ~(KIND_HAS_CLAIMS | KIND_HAS_CONDITION)
                    : 0;
}

bool command_has_key(const void *data, size_t size)
{
    struct command c; /* only its head is filled in */
    struct codec r = codec_reader(data, size);
    c.kind = (enum command_kind)command_kind_of(data, size);
    r.wrong = true;
    code_head(&r, &c);
    return c.key.len > 0;
}

int command_decode(struct command *c, const void *data, size_t size)
{
    struct codec r = codec_reader(data, size);
    uint8_t kind = command_kind_of(data, size);
    if (size > COMMAND_SIZE_MAX || kind < 1 || kind > COMMAND_KIND_MAX) {
        return -1;
    }
    c->kind = (enum command_kind)kind;
    if (kind == COMMAND_ORDER_PLACE) {
        read_order_place(&r, c);
    } else {
        code_command(&r, c);
    }
    if (c->newer_bits != 0) {
        return COMMAND_NEWER;
    }
    return r.failed || r.wrong || codec_left(&r) != 0 ? -1 : 0;
}

void command_decode_own(struct command *c, const void *data, size_t size)
{
    if (command_kind_of(data, size) != COMMAND_ORDER_PLACE) {
        CHECK(command_decode(c, data, size) == 0);
        return;
    }
    struct codec r = codec_reader(data, size);
    r.wrong = true;
    c->kind = COMMAND_ORDER_PLACE;
    read_order_place(&r, c);
    CHECK(!r.failed && codec_left(&r) == 0);
}

bool command_is_admissible(const struct command *c)
{
    if (c->kind ==
        COMMAND_AUTHOR_ERASE) { /* with a slash, each erasure can lengthen the same text */
        struct str pseudonym = c->author_erase.pseudonym;
        if (memchr(pseudonym.ptr, '/', pseudonym.len) != NULL) {
            return false;
        }
    }
    /* The histories of sales and stock record the scope, less a prefix such as "k:", as who made a change. */
    return c->scope.len <= BY_SIZE_MAX || c->scope.ptr[1] == ':';
}

bool command_is_newer(const void *data, size_t size)
{
    /* Only written to. On the stack it would have to be cleared for the static analyser, which cannot see that. */
    static _Thread_local struct command c;
    struct codec r = codec_reader(data, size);
    c.kind = (enum command_kind)command_kind_of(data, size);
    c.newer_bits = 0;
    r.wrong = true;
    bool authored = size > 0 && (*(const uint8_t *)data & KIND_HAS_AUTHOR) == KIND_HAS_AUTHOR;
    if (c.kind == COMMAND_ORDER_PLACE) {
        read_order_place(&r, &c);
    } else if (authored || c.kind == COMMAND_SALE_PUT || c.kind == COMMAND_ORDER_REPLACE ||
               c.kind == COMMAND_ORDER_DESCRIBE || c.kind == COMMAND_ORDER_RECALL ||
               c.kind == COMMAND_PAGE_SET) { /* the others have no mask */
        code_command(&r, &c);
    }
    return c.newer_bits != 0;
}

/* ---- for command_format.c ---- */

bool command_has_plain_ids(const struct command *c)
{
    uint8_t body[COMMAND_SIZE_MAX];
    struct codec w = codec_writer(body, sizeof body);
    if (command_kind_format(c->kind) == FORMAT_INITIAL) {
        command_code_body(&w, lend(c));
    }
    return !w.odd_id && (c->scope.len == 0 || str_is_identifier(c->scope, SCOPE_SIZE_MAX));
}

bool command_place_is_newer(const struct command *c)
{
    return c->order_place.reference.len > 0 || c->order_place.or_line ||
           c->order_place.price.agreed || order_texts_more(c->order_place.texts) ||
           c->order_place.extras.count > 0;
}
