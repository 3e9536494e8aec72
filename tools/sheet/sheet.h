/* sheet: a table as spreadsheets save it as text (CSV), read cell by cell and written again.
 *
 * What it owns: encodings, separators, quotes, line ends, and how a text gets through a spreadsheet
 * unchanged. What it refuses: to know what the columns mean (stock_file.h).
 *
 * Happy path: sheet_open → sheet_next until it returns 0 → sheet_close. sheet_write_cell writes what
 * sheet_text reads back.
 *
 * Failure modes: a workbook instead of text, bytes that are not in a named encoding, a quote that does
 * not end: -1 and a sentence that names the line and the cure. */
#ifndef TOOLS_CTL_SHEET_H
#define TOOLS_CTL_SHEET_H

#include "base/text.h"

#define SHEET_COLUMNS_MAX 16384 /* as many as a spreadsheet has */

/* Whether a cell's text depends on an encoding that is not known. A reader refuses only the cells that it uses. */
enum sheet_decoding {
    SHEET_DECODED,
    SHEET_GUESSED,   /* as Windows-1252 */
    SHEET_UNDECODED, /* U+FFFD replaces some of its bytes */
};

struct sheet_cell {
    struct str text; /* without quotes; blanks around an unquoted text are gone */
    bool quoted;
    enum sheet_decoding decoding;
};

struct sheet_row {
    uint32_t line;                  /* of the file, where the row begins: from 1 */
    uint32_t count;                 /* of cells; further ones are empty */
    const struct sheet_cell *cells; /* valid until the next sheet_next */
};

struct sheet {
    char *data; /* UTF-8; quotes are removed in place */
    size_t size, at;
    struct sheet_cell *cells; /* of the row that was read last */
    uint32_t line;
    char separator;
    /* The file was neither UTF-8 nor UTF-16 and no encoding was given: it was read as Windows-1252.
     * The first line that shows it, or 0. */
    uint32_t guessed_line;
    bool has_undecoded; /* some cells may be SHEET_UNDECODED */
};

/* What names a column that the table must have: whether a cell is such a heading. */
struct sheet_headings {
    bool (*has)(const void *context, struct str cell);
    const void *context;
};

/* Decodes the bytes and finds out the separator, from the first line that has such a heading.
 * encoding: a name that iconv knows, NULL to find out. Returns 0, or -1 with a sentence in *wrong;
 * close it either way. */
int sheet_open(struct sheet *s, const void *bytes, size_t size, const char *encoding,
               const struct sheet_headings *headings, struct text *wrong);
void sheet_close(struct sheet *s);

/* Reads the next row that is not empty. 1: there is one; its texts live as long as the sheet. 0: the
 * end. -1: with a sentence in *wrong, and nothing more can be read. */
int sheet_next(struct sheet *s, struct sheet_row *row, struct text *wrong);

/* The line of the file with this number, without its end, cut after 60 characters. Only before the
 * first sheet_next. */
struct str sheet_line(const struct sheet *s, uint32_t line);

/* Takes away blanks around a text, also those that only look like nothing (U+00A0, U+FEFF…). */
struct str sheet_trim(struct str text);

/* At most size bytes of a text, and no part of a letter. */
struct str sheet_shorten(struct str text, uint32_t size);

/* "A", "B", ... "AA": as spreadsheets call the columns, from 1. */
#define SHEET_LETTERS_SIZE 4
const char *sheet_column_letters(uint32_t column, char out[static SHEET_LETTERS_SIZE]);

/* Whether a cell is the error of a formula: "#REF!", "#NAME?", "#N/A". */
bool sheet_is_error(struct str cell);

/* What a cell's text means: takes back what sheet_write_cell added, and ="00123", by which other
 * programs keep leading zeros. `room`: where the text goes when it is not a part of the cell. */
struct str sheet_text(struct str cell, struct text *room);

/* Writes a text so that no spreadsheet runs it as a formula or takes it for a number or date that it
 * would shorten: an apostrophe stands in front of such a text. */
void sheet_write_cell(struct text *out, struct str text);

#endif
