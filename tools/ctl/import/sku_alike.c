/* SKUs that look alike: see sku_alike.h. */
#include "tools/ctl/import/sku_alike.h"

#include <ctype.h>
#include <string.h>

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* How many bytes an apostrophe takes at the beginning, straight or curly; 0: there is none. */
static uint32_t apostrophe_size(struct str t)
{
    static const char *const marks[] = {"'", "\xE2\x80\x98", "\xE2\x80\x99", "`", "\xC2\xB4"};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        size_t size = strlen(marks[i]);
        if (t.len > size && memcmp(t.ptr, marks[i], size) == 0) {
            return (uint32_t)size;
        }
    }
    return 0;
}

/* "123.0" and "123,00" have three digits that count. "1.000" may be a thousand: none, as for any other
 * text. */
static uint32_t whole_digits(struct str t)
{
    uint32_t digits = 0, at;
    while (digits < t.len && is_digit(t.ptr[digits])) {
        digits++;
    }
    if (digits == 0 || digits + 1 >= t.len || (t.ptr[digits] != '.' && t.ptr[digits] != ',')) {
        return 0;
    }
    for (at = digits + 1; at < t.len && t.ptr[at] == '0'; at++) {
    }
    return at == t.len && at - digits != 4 ? digits : 0;
}

struct str sku_without_marks(struct str sku)
{
    uint32_t front = apostrophe_size(sku);
    struct str rest = {sku.ptr + front, sku.len - front};
    uint32_t digits = whole_digits(rest);
    return digits != 0 ? (struct str){rest.ptr, digits} : rest;
}

/* 4.006.381: one to three digits, then groups of three behind one and the same separator. */
static bool has_thousands(const char *t, size_t size)
{
    size_t first = 0;
    while (first < size && is_digit(t[first])) {
        first++;
    }
    if (first < 1 || first > 3 || first == size || strchr(".,'", t[first]) == NULL ||
        (size - first) % 4 != 0) {
        return false;
    }
    for (size_t i = first; i < size; i++) {
        bool separates = (i - first) % 4 == 0;
        if (separates ? t[i] != t[first] : !is_digit(t[i])) {
            return false;
        }
    }
    return true;
}

/* The size without decimals of zeros: 4,006.00. */
static size_t without_decimals(const char *t, size_t size)
{
    size_t at = size;
    while (at > 0 && t[at - 1] == '0') {
        at--;
    }
    bool mark = at > 0 && at < size && (t[at - 1] == '.' || t[at - 1] == ',');
    return mark && memchr(t, t[at - 1], at - 1) == NULL ? at - 1 : size;
}

static void plain_number(char *text)
{
    size_t size = strlen(text), count = 0, zeros = 0;
    if (!has_thousands(text, size) && has_thousands(text, without_decimals(text, size))) {
        size = without_decimals(text, size);
    }
    bool grouped = has_thousands(text, size);
    if (!grouped && strspn(text, "0123456789") < size) {
        return;
    }
    for (size_t i = 0; i < size; i++) {
        if (is_digit(text[i])) {
            text[count++] = text[i];
        }
    }
    while (zeros + 1 < count && text[zeros] == '0') {
        zeros++;
    }
    memmove(text, text + zeros, count - zeros);
    text[count - zeros] = '\0';
}

/* What a character of several bytes becomes that looks like one of ASCII, and how long it was; 0: it
 * stays. A blank becomes '\0', and so does an accent that follows its letter, as Macs write it. */
static uint32_t look_alike(struct str t, uint32_t at, char *out)
{
    static const char letters[] = "aaaaaa.ceeeeiiii.nooooo..uuuuy.."; /* U+00C0 and U+00E0 on */
    const unsigned char *c = (const unsigned char *)t.ptr + at;
    uint32_t left = t.len - at;
    if (left >= 2 && c[0] == 0xC3 && letters[c[1] & 31] != '.') {
        *out = letters[c[1] & 31];
        return 2;
    }
    if (left >= 2 && (c[0] == 0xCC || (c[0] == 0xCD && c[1] < 0xB0))) { /* U+0300 to U+036F */
        *out = '\0';
        return 2;
    }
    if (left >= 3 && c[0] == 0xEF && c[1] == 0xBC && c[2] >= 0x90 &&
        c[2] <= 0x99) { /* wide digits */
        *out = (char)('0' + c[2] - 0x90);
        return 3;
    }
    static const struct {
        const char *bytes;
        char plain;
    } rows[] = {
        {"\xC2\xA0", '\0'},     {"\xE2\x80\x89", '\0'}, {"\xE2\x80\xAF", '\0'},
        {"\xE2\x80\x90", '-'},  {"\xE2\x80\x91", '-'},  {"\xE2\x80\x92", '-'},
        {"\xE2\x80\x93", '-'},  {"\xE2\x80\x94", '-'},  {"\xE2\x88\x92", '-'},
        {"\xE2\x80\x98", '\''}, {"\xE2\x80\x99", '\''},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint32_t size = (uint32_t)strlen(rows[i].bytes);
        if (t.len - at >= size && memcmp(t.ptr + at, rows[i].bytes, size) == 0) {
            *out = rows[i].plain;
            return size;
        }
    }
    return 0;
}

void sku_plain(struct str sku, char out[static SKU_PLAIN_SIZE])
{
    bool has_sign = sku.len > 1 && strchr("=+-", sku.ptr[0]) != NULL; /* typed as a formula */
    struct str t = sku_without_marks((struct str){sku.ptr + has_sign, sku.len - has_sign});
    uint32_t size = 0;
    for (uint32_t i = 0; i < t.len && size < ID_SIZE_MAX;) {
        char plain;
        uint32_t used = look_alike(t, i, &plain);
        if (used == 0) {
            unsigned char c = (unsigned char)t.ptr[i];
            /* The other capital letters of Western Europe: U+00C6, U+00D0, U+00D8, U+00DE. */
            bool capital = i > 0 && (unsigned char)t.ptr[i - 1] == 0xC3 && c >= 0x80 && c <= 0x9E;
            plain = (char)(capital && c != 0x97 ? c + 0x20 : tolower(c));
            plain = c == ' ' ? '\0' : plain;
            used = 1;
        }
        if (plain != '\0') {
            out[size++] = plain;
        }
        i += used;
    }
    out[size] = '\0';
    plain_number(out);
}
