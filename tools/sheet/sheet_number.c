/* Whole numbers with separators: see sheet_number.h. */
#include "tools/sheet/sheet_number.h"

#include <ctype.h>

#include "base/check.h"
#include "proto/limits.h"

static void tell_decimal(struct number_format *f, char decimal)
{
    f->contrary = f->contrary || (f->decimal != 0 && f->decimal != decimal);
    f->decimal = decimal;
}

bool sheet_number_is_shortened(struct str t)
{
    uint32_t i = 0;
    while (i < t.len && (isdigit((unsigned char)t.ptr[i]) || strchr(".,", t.ptr[i]) != NULL)) {
        i++;
    }
    if (i == 0 || i + 2 > t.len || (t.ptr[i] != 'E' && t.ptr[i] != 'e')) {
        return false;
    }
    for (i += t.ptr[i + 1] == '+' || t.ptr[i + 1] == '-' ? 2 : 1; i < t.len; i++) {
        if (!isdigit((unsigned char)t.ptr[i])) {
            return false;
        }
    }
    return isdigit((unsigned char)t.ptr[t.len - 1]);
}

struct digits {
    char text[24]; /* without separators */
    uint32_t count;
    char mark;            /* the last '.' or ',' */
    uint32_t marks;       /* how many there are of it */
    uint32_t first, last; /* digits before the first separator of any kind, behind the last mark */
    bool others;          /* there is another kind of separator before it */
    bool bad_group;       /* of digits between two separators */
};

/* Sorts the characters of a number without sign. False: it is none. */
static bool split_number(struct str t, struct digits *d)
{
    uint32_t group = 0, groups = 0;
    *d = (struct digits){.count = 0};
    for (uint32_t i = 0; i < t.len; i++) {
        if (isdigit((unsigned char)t.ptr[i])) {
            if (d->count == sizeof d->text - 1) {
                return false;
            }
            d->text[d->count++] = t.ptr[i];
            group++;
            continue;
        }
        /* ' and the blanks of U+00A0, U+202F, U+2009, and the apostrophe U+2019 part thousands only */
        uint32_t wide = 0;
        static const char *const spaces[] = {
            " ", "'", "\xC2\xA0", "\xE2\x80\xAF", "\xE2\x80\x89", "\xE2\x80\x99"};
        for (size_t s = 0; s < ARRAY_COUNT(spaces); s++) {
            uint32_t size = (uint32_t)strlen(spaces[s]);
            wide = t.len - i >= size && memcmp(t.ptr + i, spaces[s], size) == 0 ? size : wide;
        }
        if (wide == 0 && t.ptr[i] != '.' && t.ptr[i] != ',') {
            return false;
        }
        if (groups++ == 0) {
            d->first = group;
        } else {
            d->bad_group = d->bad_group || group < 2 || group > 3;
        }
        if (wide > 0) {
            d->others = true;
            if (d->mark != 0) {
                return false; /* nothing parts the digits behind a decimal mark */
            }
            i += wide - 1;
        } else {
            d->others = d->others || (d->mark != 0 && d->mark != t.ptr[i]);
            d->marks = d->mark == t.ptr[i] ? d->marks + 1 : 1;
            d->mark = t.ptr[i];
        }
        group = 0;
    }
    d->last = group;
    return d->count > 0 && (groups == 0 || (d->first >= 1 && group >= 1));
}

/* Reads a number without knowing, or (decimal not 0) knowing what its marks mean. */
enum number_kind sheet_number_read(struct str t, char decimal, struct number_format *format,
                                   int64_t *value)
{
    static const char minus[] = "\xE2\x88\x92";
    if (t.len > 0 && t.ptr[0] == '\'') { /* '-2: the exporting program protected it as a text */
        t = (struct str){t.ptr + 1, t.len - 1};
    }
    bool negative = t.len > 0 && t.ptr[0] == '-';
    uint32_t sign = negative || (t.len > 0 && t.ptr[0] == '+') ? 1 : 0;
    if (t.len >= 3 && memcmp(t.ptr, minus, 3) == 0) {
        negative = true;
        sign = 3;
    }
    t = (struct str){t.ptr + sign, t.len - sign};
    struct digits d;
    if (sheet_number_is_shortened(t)) {
        return NUMBER_SHORTENED;
    }
    if (!split_number(t, &d)) {
        return NUMBER_NONE;
    }
    uint32_t fraction = 0;
    if (d.mark == 0) {
        if (!d.others) {
            format->small = format->small || d.count <= 3;
            format->large = format->large || d.count > 3;
        }
    } else if (d.marks > 1) { /* 1,234,567 */
        tell_decimal(format, d.mark == ',' ? '.' : ',');
        if (d.others || (decimal != 0 && decimal == d.mark)) {
            return NUMBER_NONE;
        }
    } else if (d.others || d.last != 3 || d.first > 3 || d.text[0] == '0') { /* 1.234,0 or 1,0 */
        tell_decimal(format, d.mark);
        fraction = d.last;
        if (decimal != 0 && decimal != d.mark) {
            return NUMBER_NONE;
        }
    } else if (decimal == 0) {
        return NUMBER_UNCLEAR;
    } else {
        fraction = decimal == d.mark ? d.last : 0;
    }
    if (d.bad_group || (d.mark != 0 && fraction == 0 && d.last != 3) ||
        (d.mark == 0 && d.others && d.last != 3) || (d.first > 3 && d.first + fraction < d.count)) {
        return NUMBER_NONE;
    }
    for (; fraction > 0; fraction--) {
        if (d.text[--d.count] != '0') {
            return NUMBER_FRACTION;
        }
    }
    uint64_t number;
    if (!str_to_u64((struct str){d.text, d.count}, &number) || number > STOCK_MAX) {
        return NUMBER_TOO_LARGE;
    }
    *value = negative ? -(int64_t)number : (int64_t)number;
    return NUMBER_WHOLE;
}
