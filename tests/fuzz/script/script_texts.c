#include "tests/fuzz/script/script_texts.h"

#include "base/check.h"
#include "proto/credential.h"
#include "proto/limits.h"

#define TIMES_4(s)   s s s s
#define TIMES_16(s)  TIMES_4(TIMES_4(s))
#define TIMES_256(s) TIMES_16(TIMES_16(s))
#define X64          "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"

#define PICK(in, texts) str_from((texts)[fuzz_below(in, ARRAY_COUNT(texts))])

bool script_one_in(struct reader *in, uint32_t count)
{
    return fuzz_below(in, count) == count - 1;
}

int64_t script_number(struct reader *in, int64_t low, int64_t usual, int64_t high)
{
    uint8_t byte = reader_u8(in);
    if (byte >= 252) {
        return high - (byte & 1);
    }
    int64_t span = usual - low + 1;
    return low + (span <= 252 ? byte % span : byte * (span / 252));
}

/* The last `size` bytes of a text, less a character that this would cut. */
static struct str tail_of(struct str text, uint32_t size)
{
    CHECK(size <= text.len);
    struct str tail = {text.ptr + text.len - size, size};
    while (tail.len > 0 && (tail.ptr[0] & 0xC0) == 0x80) {
        tail = (struct str){tail.ptr + 1, tail.len - 1};
    }
    return tail;
}

struct str script_name(struct reader *in, uint32_t size_max)
{
    static const char *const usual[] = {"ann", "bob", "u3", "u4"};
    static const char *const odd[] = {"/",       "a/ann", "/ann",          "ann/",
                                      "a/b/bob", "k:",    "\xC3\xA9 '\"\\"};
    static const char
        *const longest[] =
            {
                TIMES_256("xxxx"),
                TIMES_256("xxxx") "/ann", /* as a pseudonym, it can be erased again */
                TIMES_256("////") "bob",
                TIMES_256("\xF0\x9F\x98\x80") "x",
                TIMES_256("\xE2\x82\xAC/"),
            };
    switch (fuzz_below(in, 8)) {
    case 5:
        return str_utf8_prefix(PICK(in, odd), size_max);
    case 6:
    case 7:
        return tail_of(PICK(in, longest), size_max);
    default:
        return PICK(in, usual);
    }
}

struct str script_name_or_none(struct reader *in, uint32_t size_max)
{
    return script_one_in(in, 2) ? script_name(in, size_max) : STR_LITERAL("");
}

struct str script_prose(struct reader *in, uint32_t size_max)
{
    return script_one_in(in, 16) ? STR_LITERAL(" \0\n\t") : script_name_or_none(in, size_max);
}

struct str script_identifier(struct reader *in)
{
    static const char *const identifiers[] = {"p1", "p2",           "p3",       "p4",
                                              "p5", "p1-corrected", "p2-again", (X64 X64)};
    _Static_assert(sizeof(X64 X64) - 1 == KEY_SIZE_MAX, "the longest");
    return PICK(in, identifiers);
}

struct str script_credential(struct reader *in)
{
    static const char *const credentials[] = {
        "admin/ann", "warehouse/bob",          "gateway/ann",        "node/1",
        "a/" X64,    "support/" X64 "xxxxxxx", X64 "xxxxxxxxxxx/ann"};
    _Static_assert(sizeof(X64 "xxxxxxxxxxx/ann") == CREDENTIAL_NAME_SIZE, "the longest");
    return PICK(in, credentials);
}

struct str script_scope(struct reader *in)
{
    static const char *const scopes[] = {"k:shop", "u:ann", "pay", "", "k:" X64, "u:" X64};
    return script_one_in(in, 8) ? script_name(in, SCOPE_SIZE_MAX) : PICK(in, scopes);
}

struct str script_sale(struct reader *in)
{
    static const char *const sales[] = {"t", "drop/ann", X64};
    return script_one_in(in, 6) ? PICK(in, sales) : STR_LITERAL("s");
}

struct str script_sku_at(uint32_t number)
{
    static const char letters[SCRIPT_SKUS + 1] = "ABCDEFGHIJKLMNOPQR";
    CHECK(number < SCRIPT_SKUS);
    return number == 2                 ? STR_LITERAL(X64)
           : number == SCRIPT_SKUS - 1 ? STR_LITERAL("shoe/ann")
                                       : (struct str){&letters[number], 1};
}

struct str script_sku(struct reader *in)
{
    uint32_t number = fuzz_below(in, 4 * SCRIPT_SKUS);
    return script_sku_at(number < 3 * SCRIPT_SKUS ? number % 3 : number % SCRIPT_SKUS);
}
