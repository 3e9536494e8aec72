/* sheet_number: a whole number as people and spreadsheets of all countries write it.
 *
 * 1,000 and 1.000 are a thousand or one, depending on the country: the caller reads all numbers of a
 * column first, and then again with the decimal mark that they told. */
#ifndef TOOLS_CTL_SHEET_NUMBER_H
#define TOOLS_CTL_SHEET_NUMBER_H

#include "base/str.h"

enum number_kind {
    NUMBER_WHOLE,
    NUMBER_UNCLEAR, /* one separator before three digits */
    NUMBER_FRACTION,
    NUMBER_SHORTENED, /* 1E+05 */
    NUMBER_TOO_LARGE,
    NUMBER_NONE
};

/* What the numbers of a column tell of its format. */
struct number_format {
    char decimal;      /* '.' or ','; 0: not known */
    bool contrary;     /* they do not agree */
    bool small, large; /* there are numbers without separator, below and from 1000 */
};

/* decimal: '.' or ',', 0: not known. Adds to *format what this number tells. Sets *value with
 * NUMBER_WHOLE, from -STOCK_MAX to STOCK_MAX. */
enum number_kind sheet_number_read(struct str text, char decimal, struct number_format *format,
                                   int64_t *value);

/* Whether a spreadsheet has written a number as 1E+05: digits may be lost. */
bool sheet_number_is_shortened(struct str text);

#endif
