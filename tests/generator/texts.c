/* texts: the texts that commands are made of. Ordinary ones come from small sets, so that commands meet. Hostile ones are as long
 * as their field allows, or have slashes, quotes and multi-byte characters. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/credential.h"
#include "tests/generator/internal.h"

#define TIMES_4(s)   s s s s
#define TIMES_16(s)  TIMES_4(TIMES_4(s))
#define TIMES_256(s) TIMES_16(TIMES_16(s))
#define X64          TIMES_16("xxxx")

#define PICK(g, array) str_from((array)[below(g, ARRAY_COUNT(array))])

#define RECENT_KEYS 64

struct str join(struct generator *g, struct str first, struct str second)
{
    struct str text = {(const char *)g->texts.at, first.len + second.len};
    writer_bytes(&g->texts, first.ptr, first.len);
    writer_bytes(&g->texts, second.ptr, second.len);
    CHECK(!g->texts.failed);
    return text;
}

struct str keep(struct generator *g, struct str text)
{
    return join(g, text, NO_TEXT);
}

struct str some_of(struct generator *g, struct generator_names names)
{
    return str_from(names.items[below(g, names.count)]);
}

/* Cuts a text to what its field and the population allow. A name must not end with a blank. */
static struct str fit(const struct generator *g, struct str text, uint32_t size_max)
{
    text = str_utf8_prefix(str_utf8_prefix(text, size_max), g->population.text_size_max);
    if (text.len > 0 && text.ptr[text.len - 1] == ' ') {
        text.len--;
    }
    return text;
}

static struct str hostile_name(struct generator *g, uint32_t size_max)
{
    static const char *const odd[] = {"/",       "a/ann", "/ann",          "ann/",
                                      "a/b/bob", "k:",    "\xC3\xA9 '\"\\"};
    static const char *const longest[] = {
        (TIMES_256("xxxx")),
        (TIMES_256("xxxx") "/ann"), /* as a pseudonym, it can be erased again */
        (TIMES_256("////") "bob"),
        (TIMES_256("\xF0\x9F\x98\x80") "x"),
        (TIMES_256("\xE2\x82\xAC/")),
    };
    if (one_in(g, 3)) {
        return str_utf8_prefix(PICK(g, odd), size_max);
    }
    struct str text = PICK(g, longest);
    CHECK(size_max <= text.len);
    struct str tail = {text.ptr + text.len - size_max, size_max};
    while (tail.len > 0 && (tail.ptr[0] & 0xC0) == 0x80) { /* the rest of a character */
        tail = (struct str){tail.ptr + 1, tail.len - 1};
    }
    return tail;
}

struct str some_name(struct generator *g, uint32_t size_max)
{
    static const char *const names[] = {
        "cart 1", "R/2", "größer",
        "a name that is longer than the label of an extra may be, and longer than a reference"};
    return is_hostile(g) ? hostile_name(g, size_max) : fit(g, PICK(g, names), size_max);
}

struct str longest_prose(uint32_t size_max)
{
    return str_utf8_prefix(STR_LITERAL(TIMES_256("long")), size_max);
}

struct str some_prose(struct generator *g, uint32_t size_max)
{
    static const char *const texts[] = {
        "", "why not", "a text that takes more than one of the small classes of texts",
        (TIMES_16("a text that fills any field, even the description on a sale page. "))};
    if (is_hostile(g)) {
        return one_in(g, 4) ? STR_LITERAL(" \0\n\t") : hostile_name(g, size_max);
    }
    return fit(g, PICK(g, texts), size_max);
}

struct str some_user(struct generator *g)
{
    return is_hostile(g) ? hostile_name(g, ID_SIZE_MAX) : some_of(g, g->population.users);
}

struct str some_person(struct generator *g)
{
    static const char *const staff[] = {
        "ann", "bob", "a name as long as it may be: sixty-four bytes, and not one more!"};
    return one_in(g, 2) ? some_user(g) : fit(g, PICK(g, staff), BY_SIZE_MAX);
}

struct str some_by(struct generator *g)
{
    if (!uses(g, 2, 2)) {
        return NO_TEXT;
    }
    return is_hostile(g) ? some_prose(g, BY_SIZE_MAX) : some_person(g);
}

struct str some_credential(struct generator *g)
{
    static const char *const usual[] = {"admin/ann",  "warehouse/bob", "support/u1",
                                        "gateway/g1", "gateway/ann",   "node/1"};
    static const char *const longest[] = {("a/" X64), ("support/" X64 "xxxxxxx"),
                                          (X64 "xxxxxxxxxxx/ann")};
    _Static_assert(sizeof(X64 "xxxxxxxxxxx/ann") == CREDENTIAL_NAME_SIZE, "the longest");
    return is_hostile(g) ? PICK(g, longest) : PICK(g, usual);
}

struct str some_scope(struct generator *g)
{
    static const char *const odd[] = {"u:ann", "pay", "", ("k:" X64), ("u:" X64)};
    if (!is_hostile(g)) {
        return STR_LITERAL("k:test"); /* the only API key that the model knows */
    }
    return one_in(g, 4) ? hostile_name(g, SCOPE_SIZE_MAX) : PICK(g, odd);
}

/* Every seventh identifier is long, if the population allows it. */
static struct str identifier(struct generator *g, char letter, uint64_t number)
{
    const struct str padding = STR_LITERAL(X64 "-");
    char text[24];
    (void)snprintf(text, sizeof text, "%c%" PRIx64, letter, number);
    bool padded = number % 7 == 0 && g->population.text_size_max >= KEY_SIZE_MAX;
    return join(g, padded ? padding : NO_TEXT, str_from(text));
}

struct str new_key(struct generator *g)
{
    return identifier(g, 'k', ++g->keys);
}

struct str used_key(struct generator *g)
{
    _Static_assert(sizeof(X64 X64) - 1 == KEY_SIZE_MAX, "the longest");
    if (is_hostile(g)) {
        return STR_LITERAL(X64 X64);
    }
    uint64_t range = g->keys < RECENT_KEYS || one_in(g, 2) ? g->keys : RECENT_KEYS;
    return identifier(g, 'k', g->keys - below(g, (uint32_t)range));
}

struct str usual_payment(struct generator *g, uint64_t order)
{
    return identifier(g, 'p', order);
}
