/* stock_columns: which column of a file is which.
 *
 * Files that people write for holdfast name their columns as `sku export` does. Exports of shops and ERP systems have
 * names of their own. The usual ones are known, the others are given (--column sku=Artikelcode). Such a file is a count:
 * its units are those that are there now, not all that ever came in
 * (docs/internals/design/stock.md).
 *
 * Pure: a row of headings in, numbers of columns and sentences out. */
#ifndef TOOLS_CTL_STOCK_COLUMNS_H
#define TOOLS_CTL_STOCK_COLUMNS_H

#include "tools/sheet/sheet.h"

struct stock_file;

enum stock_column {
    COLUMN_SKU,
    COLUMN_TITLE,
    COLUMN_RECEIVED,
    COLUMN_ADD,
    COLUMN_EXPORT,
    /* only of counts */
    COLUMN_STOCK,
    COLUMN_RECOUNT, /* takes the place of COLUMN_STOCK where it has a number */
    COLUMN_COMMITTED,
    COLUMN_UNAVAILABLE,
    COLUMN_LOCATION,
    COLUMN_PRODUCT, /* rows with the same one are variants of a product, whose title only the first may have */
    COLUMN_OPTION_1,
    COLUMN_OPTION_2,
    COLUMN_OPTION_3,
    COLUMN_PRODUCT_TYPE, /* Magento's: some types have no stock of their own */
    COLUMNS
};

#define STOCK_HEADING_SIZE   64
#define STOCK_PLACES_MAX     32 /* columns with units, one a location */
#define STOCK_DEDUCTIONS_MAX 16 /* columns with unavailable units, besides the first */

struct stock_columns {
    const char *const *given; /* "sku=Artikelcode", each checked by stock_columns_check */
    size_t given_count;
    bool is_on_hand;      /* as in struct stock_hints */
    uint32_t at[COLUMNS]; /* which column of the sheet, from 1; 0: none */
    uint32_t
        places[STOCK_PLACES_MAX]; /* all that are COLUMN_STOCK: at[] has one of them at a time */
    uint32_t places_count;
    uint32_t deductions[STOCK_DEDUCTIONS_MAX]; /* further columns like COLUMN_UNAVAILABLE */
    uint32_t deductions_count;
    struct str place_names[STOCK_PLACES_MAX]; /* their headings, which the file keeps */
    char headings[SHEET_COLUMNS_MAX];         /* whether there is one */
    uint32_t count;                           /* that have a heading */
    bool counts;                              /* the units are those that are there now */
};

const char *stock_column_name(enum stock_column c);
/* Whether a heading is this name, in any case. */
bool stock_columns_is_called(struct str heading, const char *name);
/* The form in which headings are compared: "On hand (current)" is onhandcurrent. */
void stock_columns_simplify(struct str heading, char out[static STOCK_HEADING_SIZE]);
/* Whether a column of the sheet, counted from 1, is read or was named by the user. */
bool stock_columns_has_meaning(const struct stock_columns *c, uint32_t column);
/* Whether the user has said, with an empty heading, that the file has no such column. */
bool stock_columns_is_denied(const struct stock_columns *c, enum stock_column column);
/* Appends "B (Damaged)". */
void stock_columns_describe(const struct sheet_row *row, uint32_t column, struct text *out);
/* Whether "NAME=HEADING" names a column that can be given. */
bool stock_columns_check(const char *given);
/* Whether this heading may be that of the SKUs: for sheet_open. */
bool stock_columns_has_sku(const void *columns, struct str heading);
/* Returns whether this row has the headings. Faults go to the file, and what was not read, or how a count was read. */
bool stock_columns_find(struct stock_columns *c, const struct sheet_row *row, struct stock_file *f);
/* "A (sku), B (price)": the columns of a row, or only those that have no meaning yet in c, which else can be NULL. */
void stock_columns_list(const struct stock_columns *c, const struct sheet_row *row,
                        bool only_unknown, struct text *out);

#endif
