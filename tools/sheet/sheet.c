/* Texts from spreadsheets: see sheet.h. */
#include "tools/sheet/sheet.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/str.h"
#include "tools/sheet/sheet_date.h"

#define CHANCE         16  /* one letter among so many foreign bytes: see detect_and_convert */
#define HEAD_LINES_MAX 100 /* with a text, above the headings */

#define REPLACEMENT "\xEF\xBF\xBD"

static const char separators[] = ",;\t|";

/* ---- encodings ---- */

static const struct {
    const char *begin, *what;
    uint32_t size;
} not_text[] = {
    {"PK\x03\x04", "a workbook (.xlsx or .ods)", 4},
    {"\xD0\xCF\x11\xE0", "an old workbook (.xls)", 4},
    {"\x1F\x8B", "compressed (gzip)", 2},
    {"%PDF", "a PDF", 4},
};

static uint32_t count_lines(const char *data, size_t size)
{
    uint32_t lines = 0;
    for (size_t i = 0; i < size; i++) {
        bool carriage = data[i] == '\r' && !(i + 1 < size && data[i + 1] == '\n');
        lines += data[i] == '\n' || carriage ? 1 : 0;
    }
    return lines;
}

/* Returns 0, or -1 with a sentence in *wrong. */
static int convert(struct sheet *s, const char *bytes, size_t size, const char *encoding,
                   struct text *wrong)
{
    iconv_t tool = iconv_open("UTF-8", encoding);
    if (tool == (iconv_t)-1) {
        CHECK(errno != ENOMEM);
        text_appendf(wrong, "unknown encoding '%s' (iconv -l lists the available encodings)",
                     encoding);
        return -1;
    }
    /* iconv only reads through `from`. */
    size_t capacity = 3 * size + 16; /* no character gets longer than that */
    s->data = check_malloc(capacity);
    char *from = (char *)(uintptr_t)bytes, *to = s->data;
    size_t left = size, room = capacity;
    size_t rv = iconv(tool, &from, &left, &to, &room);
    iconv_close(tool);
    s->size = (size_t)(to - s->data);
    if (rv == (size_t)-1 || left > 0) {
        text_appendf(wrong,
                     "line %u is not valid %s: save the file as CSV UTF-8, or name its encoding "
                     "with --encoding",
                     1 + count_lines(s->data, s->size), encoding);
        return -1;
    }
    return 0;
}

/* Bytes of the well-formed letter of UTF-8 at p, which is beyond ASCII; 0: it is none. */
static uint32_t wide_letter_size(const char *p, size_t left)
{
    for (uint32_t size = 2; size <= 4 && size <= left; size++) {
        if (str_is_utf8((struct str){p, size})) {
            return size;
        }
    }
    return 0;
}

/* What the bytes beyond ASCII say of a file that names no encoding. */
struct evidence {
    size_t letters;     /* well-formed in UTF-8 */
    size_t foreign;     /* bytes that are not */
    size_t first;       /* where the first of these is */
    bool excludes_1252; /* Windows-1252 has no character for one of the bytes */
};

static struct evidence read_evidence(const char *data, size_t size)
{
    struct evidence e = {.letters = 0};
    for (size_t at = 0; at < size;) {
        uint32_t letter =
            (unsigned char)data[at] < 0x80 ? 1 : wide_letter_size(data + at, size - at);
        if (letter == 0) {
            e.first = e.foreign++ == 0 ? at : e.first;
        }
        e.letters += letter > 1 ? 1 : 0;
        at += letter > 0 ? letter : 1;
    }
    for (const char *byte = "\x81\x8D\x8F\x90\x9D"; *byte != '\0'; byte++) {
        e.excludes_1252 |= memchr(data, *byte, size) != NULL;
    }
    return e;
}

/* Keeps ASCII, and well-formed letters if the file is UTF-8. Every other byte becomes U+FFFD. */
static void decode_partly(struct sheet *s, const char *data, size_t size, bool is_utf8)
{
    s->data = check_malloc(strlen(REPLACEMENT) * size + 1);
    s->has_undecoded = true;
    for (size_t at = 0; at < size;) {
        uint32_t kept = (unsigned char)data[at] < 0x80 ? 1 : 0;
        if (kept == 0 && is_utf8) {
            kept = wide_letter_size(data + at, size - at);
        }
        struct str letter = kept > 0 ? (struct str){data + at, kept} : STR_LITERAL(REPLACEMENT);
        memcpy(s->data + s->size, letter.ptr, letter.len);
        s->size += letter.len;
        at += kept > 0 ? kept : 1;
    }
}

/* A damaged file of UTF-8, read as Windows-1252, would have rubbish in every title with such letters. Windows-1252 has
 * well-formed letters of UTF-8 only by chance, such as an accented capital before a trademark sign: one or two among
 * many others. Returns as convert does. */
static int detect_and_convert(struct sheet *s, const char *data, size_t size, bool marked,
                              struct text *wrong)
{
    const unsigned char *b = (const unsigned char *)data;
    if (size >= 2 && ((b[0] == 0xFF && b[1] == 0xFE) || (b[0] != 0 && b[1] == 0))) {
        return convert(s, data, size, "UTF-16LE", wrong);
    }
    if (size >= 2 && ((b[0] == 0xFE && b[1] == 0xFF) || (b[0] == 0 && b[1] != 0))) {
        return convert(s, data, size, "UTF-16BE", wrong);
    }
    struct evidence e = read_evidence(data, size);
    if (e.foreign == 0) {
        return convert(s, data, size, "UTF-8", wrong);
    }
    bool is_utf8 = marked || e.letters > e.foreign / CHANCE;
    if (is_utf8 || e.excludes_1252) {
        decode_partly(s, data, size, is_utf8);
        return 0;
    }
    s->guessed_line = 1 + count_lines(data, e.first);
    return convert(s, data, size, "WINDOWS-1252", wrong);
}

static int decode(struct sheet *s, const void *bytes, size_t size, const char *encoding,
                  struct text *wrong)
{
    for (size_t i = 0; i < ARRAY_COUNT(not_text); i++) {
        if (size >= not_text[i].size && memcmp(bytes, not_text[i].begin, not_text[i].size) == 0) {
            text_appendf(wrong, "this is %s, not a CSV file: save it as CSV UTF-8",
                         not_text[i].what);
            return -1;
        }
    }
    const char *data = bytes;
    uint32_t mark = str_mark_size((struct str){data, (uint32_t)size});
    data += mark; /* no letters, whatever the encoding */
    size -= mark;
    int rv = encoding != NULL ? convert(s, data, size, encoding, wrong)
                              : detect_and_convert(s, data, size, mark > 0, wrong);
    if (rv != 0) {
        return -1;
    }
    const char *zero = memchr(s->data, '\0', s->size);
    if (zero != NULL) {
        text_appendf(wrong, "line %u has a NUL byte: the file is damaged, or not text",
                     1 + count_lines(s->data, (size_t)(zero - s->data)));
        return -1;
    }
    s->at = str_mark_size((struct str){s->data, (uint32_t)s->size}); /* that of UTF-16 */
    return 0;
}

/* ---- separators ---- */

static size_t line_end(const struct sheet *s, size_t at)
{
    while (at < s->size && s->data[at] != '\n' && s->data[at] != '\r') {
        at++;
    }
    return at;
}

static size_t next_line(const struct sheet *s, size_t end)
{
    bool two = end + 1 < s->size && s->data[end] == '\r' && s->data[end + 1] == '\n';
    return end + (two ? 2 : end < s->size ? 1 : 0);
}

/* The separator that a line has most of, outside of quotes, and how many; 0: none. */
static uint32_t most_frequent(struct str line, char *separator)
{
    uint32_t counts[sizeof separators] = {0}, best = 0;
    bool quoted = false;
    for (uint32_t i = 0; i < line.len; i++) {
        quoted = quoted != (line.ptr[i] == '"');
        const char *which = quoted ? NULL : strchr(separators, line.ptr[i]);
        if (which != NULL) {
            counts[which - separators]++;
        }
    }
    for (uint32_t i = 1; separators[i] != '\0'; i++) {
        best = counts[i] > counts[best] ? i : best;
    }
    *separator = separators[best];
    return counts[best];
}

/* The separator by which the line has a cell that is a heading; 0: none. *alone: the line has no other cell. */
static char separator_around(struct str line, const struct sheet_headings *headings, bool *alone)
{
    for (const char *separator = separators; *separator != '\0'; separator++) {
        uint32_t cells = 0;
        for (uint32_t at = 0, end; at <= line.len && cells++ < SHEET_COLUMNS_MAX; at = end + 1) {
            for (end = at; end < line.len && line.ptr[end] != *separator; end++) {
            }
            struct str cell = sheet_trim((struct str){line.ptr + at, end - at});
            if (cell.len >= 2 && cell.ptr[0] == '"' && cell.ptr[cell.len - 1] == '"') {
                cell = sheet_trim((struct str){cell.ptr + 1, cell.len - 2});
            }
            if (cell.len > 0 && headings->has(headings->context, cell)) {
                *alone = at == 0 && end == line.len;
                return *separator;
            }
        }
    }
    return '\0';
}

/* From the line of the headings: a title above it may have other separators, or be one of the words. When no line has
 * a heading, the line with the most cells tells. */
static void find_separator(struct sheet *s, const struct sheet_headings *headings)
{
    char alone_by = '\0', most_by = '\0';
    uint32_t most = 0;
    size_t end = line_end(s, s->at);
    struct str first = {s->data + s->at, (uint32_t)(end - s->at)};
    if (first.len >= 2 && first.ptr[0] == '"' && first.ptr[first.len - 1] == '"') {
        first = (struct str){first.ptr + 1, first.len - 2};
    }
    if (first.len == 5 && strncasecmp(first.ptr, "sep=", 4) == 0) { /* a line for Excel */
        s->separator = first.ptr[4];
        s->at = next_line(s, end);
        s->line++;
        return;
    }
    uint32_t lines = 0;
    for (size_t at = s->at; at < s->size && lines < HEAD_LINES_MAX; at = next_line(s, end)) {
        end = line_end(s, at);
        struct str line = {s->data + at, (uint32_t)(end - at)};
        bool alone = false;
        char found = separator_around(line, headings, &alone), by;
        if (found != '\0' && !alone) {
            s->separator = found;
            return;
        }
        alone_by = alone_by != '\0' ? alone_by : found;
        uint32_t count = most_frequent(line, &by);
        most_by = count > most ? by : most_by;
        most = count > most ? count : most;
        lines += line.len > 0 ? 1 : 0;
    }
    s->separator = alone_by != '\0' ? alone_by : most_by != '\0' ? most_by : ',';
}

int sheet_open(struct sheet *s, const void *bytes, size_t size, const char *encoding,
               const struct sheet_headings *headings, struct text *wrong)
{
    *s = (struct sheet){.line = 1, .separator = ','};
    if (size > UINT32_MAX / 4) {
        text_appendf(wrong, "the file is too large");
        return -1;
    }
    if (decode(s, bytes, size, encoding, wrong) != 0) {
        return -1;
    }
    find_separator(s, headings);
    s->cells = check_malloc(SHEET_COLUMNS_MAX * sizeof s->cells[0]);
    return 0;
}

void sheet_close(struct sheet *s)
{
    free(s->data);
    free(s->cells);
    s->data = NULL;
    s->cells = NULL;
}

struct str sheet_line(const struct sheet *s, uint32_t line)
{
    size_t at = 0;
    for (uint32_t i = 1; i < line && at < s->size; i++) {
        at = next_line(s, line_end(s, at));
    }
    size_t end = line_end(s, at), most = at + 60 < end ? at + 60 : end;
    while (most < end && ((unsigned char)s->data[most] & 0xC0) == 0x80) {
        most++; /* not within a character */
    }
    return (struct str){s->data + at, (uint32_t)(most - at)};
}

/* ---- rows ---- */

/* Bytes of a blank at p, 0: it is none. */
static uint32_t blank_size(const char *p, uint32_t left)
{
    static const char *const wide[] = {"\xC2\xA0",     "\xEF\xBB\xBF", "\xE2\x80\x8B",
                                       "\xE2\x80\xAF", "\xE2\x80\x89", "\xE3\x80\x80"};
    if (left > 0 && (*p == ' ' || *p == '\t' || *p == '\r' || *p == '\n')) {
        return 1;
    }
    for (size_t i = 0; i < ARRAY_COUNT(wide); i++) {
        uint32_t size = (uint32_t)strlen(wide[i]);
        if (left >= size && memcmp(p, wide[i], size) == 0) {
            return size;
        }
    }
    return 0;
}

struct str sheet_trim(struct str t)
{
    for (uint32_t n; (n = blank_size(t.ptr, t.len)) > 0;) {
        t = (struct str){t.ptr + n, t.len - n};
    }
    for (uint32_t size = 1; size <= 3 && size <= t.len;) {
        if (blank_size(t.ptr + t.len - size, size) == size) {
            t.len -= size;
            size = 1;
        } else {
            size++;
        }
    }
    return t;
}

struct str sheet_shorten(struct str t, uint32_t size)
{
    if (t.len > size) {
        for (t.len = size; t.len > 0 && ((unsigned char)t.ptr[t.len] & 0xC0) == 0x80; t.len--) {
        }
    }
    return t;
}

const char *sheet_column_letters(uint32_t column, char out[static SHEET_LETTERS_SIZE])
{
    char reversed[SHEET_LETTERS_SIZE];
    int count = 0, size = 0;
    for (uint32_t n = column; n > 0; n = (n - 1) / 26) {
        reversed[count++] = (char)('A' + (n - 1) % 26);
    }
    while (count > 0) {
        out[size++] = reversed[--count];
    }
    out[size] = '\0';
    return out;
}

/* text: before it is trimmed, because a guessed blank may be a letter. */
static enum sheet_decoding decoding_of(const struct sheet *s, struct str text)
{
    if (s->has_undecoded && memmem(text.ptr, text.len, REPLACEMENT, strlen(REPLACEMENT)) != NULL) {
        return SHEET_UNDECODED;
    }
    for (uint32_t i = 0; s->guessed_line != 0 && i < text.len; i++) {
        if ((unsigned char)text.ptr[i] >= 0x80) {
            return SHEET_GUESSED;
        }
    }
    return SHEET_DECODED;
}

/* Reads a cell whose opening quote is at s->at. */
static int read_quoted(struct sheet *s, struct sheet_cell *cell, struct text *wrong)
{
    uint32_t begin_line = s->line;
    char *begin = s->data + s->at + 1, *to = begin;
    for (s->at++;; s->at++) {
        if (s->at >= s->size) {
            text_appendf(wrong, "line %u has an unclosed quote (\")", begin_line);
            return -1;
        }
        char c = s->data[s->at];
        if (c == '"') {
            if (s->at + 1 >= s->size || s->data[s->at + 1] != '"') {
                break;
            }
            s->at++; /* two stand for one */
        }
        bool carriage = c == '\r' && !(s->at + 1 < s->size && s->data[s->at + 1] == '\n');
        s->line += c == '\n' || carriage ? 1 : 0;
        *to++ = c;
    }
    struct str text = {begin, (uint32_t)(to - begin)};
    *cell = (struct sheet_cell){.text = text, .quoted = true, .decoding = decoding_of(s, text)};
    for (s->at++; s->at < s->size && s->data[s->at] == ' '; s->at++) {
    }
    if (s->at < s->size && strchr("\r\n", s->data[s->at]) == NULL &&
        s->data[s->at] != s->separator) {
        text_appendf(wrong,
                     "line %u has text after a closing quote: a quote inside quoted text must be "
                     "doubled (\"\")",
                     s->line);
        return -1;
    }
    return 0;
}

static int read_cell(struct sheet *s, struct sheet_cell *cell, struct text *wrong)
{
    size_t begin = s->at, at = s->at;
    while (at < s->size && s->data[at] == ' ') {
        at++;
    }
    if (at < s->size && s->data[at] == '"') {
        s->at = at;
        return read_quoted(s, cell, wrong);
    }
    while (s->at < s->size && s->data[s->at] != s->separator && s->data[s->at] != '\n' &&
           s->data[s->at] != '\r') {
        s->at++;
    }
    struct str text = {s->data + begin, (uint32_t)(s->at - begin)};
    *cell = (struct sheet_cell){.text = sheet_trim(text), .decoding = decoding_of(s, text)};
    return 0;
}

/* Returns how many columns have a text, or -1. */
static int read_row(struct sheet *s, struct sheet_row *row, struct text *wrong)
{
    *row = (struct sheet_row){.line = s->line, .cells = s->cells};
    int texts = 0;
    for (uint32_t column = 0;; column++) {
        struct sheet_cell cell;
        if (read_cell(s, &cell, wrong) != 0) {
            return -1;
        }
        if (cell.text.len > 0 && column >= SHEET_COLUMNS_MAX) {
            text_appendf(wrong, "line %u has more than %d columns", row->line, SHEET_COLUMNS_MAX);
            return -1;
        }
        if (cell.text.len > 0) {
            texts++;
            row->count = column + 1;
        }
        if (column < SHEET_COLUMNS_MAX) {
            s->cells[column] = cell;
        }
        if (s->at >= s->size || s->data[s->at] != s->separator) {
            break;
        }
        s->at++;
    }
    if (s->at < s->size) {
        s->at = next_line(s, s->at);
        s->line++;
    }
    return texts;
}

int sheet_next(struct sheet *s, struct sheet_row *row, struct text *wrong)
{
    while (s->at < s->size) {
        int texts = read_row(s, row, wrong);
        if (texts != 0) {
            return texts > 0 ? 1 : -1;
        }
    }
    return 0;
}

/* ---- what spreadsheets would change ---- */

/* Bytes of a character that begins a formula, 0: it does not. Also the wide ones of East Asia. */
static uint32_t formula_size(const char *p, uint32_t left)
{
    static const char *const wide[] = {"\xEF\xBC\x9D", "\xEF\xBC\x8B", "\xEF\xBC\x8D",
                                       "\xEF\xBC\xA0"};
    if (left > 0 && strchr("=+-@", *p) != NULL) {
        return *p != '\0' ? 1 : 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(wide); i++) {
        if (left >= 3 && memcmp(p, wide[i], 3) == 0) {
            return 3;
        }
    }
    return 0;
}

/* In every language an error is one word in capitals; "not available" alone has no sign at its end. */
bool sheet_is_error(struct str t)
{
    static const char *const not_available[] = {"#N/A", "#NV", "#N/D", "#N/V", "#I/T"};
    bool error = t.len > 2 && t.ptr[0] == '#' && strchr("!?", t.ptr[t.len - 1]) != NULL;
    for (uint32_t i = 0; error && i < t.len; i++) {
        error = t.ptr[i] != ' ' && !islower((unsigned char)t.ptr[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(not_available); i++) {
        error = error || str_equal(t, str_from(not_available[i]));
    }
    return error;
}

/* Whether a spreadsheet takes the text, behind its apostrophes, for a number, a date or an error, and
 * saves something else: 00123, 4006381333931, 1E5, 3-4, MAR1, #N/A. */
static bool would_change(struct str t)
{
    while (t.len > 0 && t.ptr[0] == '\'') {
        t = (struct str){t.ptr + 1, t.len - 1};
    }
    if (t.len == 0 || formula_size(t.ptr, t.len) > 0) {
        return false; /* formulas have a rule of their own */
    }
    bool digits = true;
    for (uint32_t i = 0; i < t.len; i++) {
        digits = digits && isdigit((unsigned char)t.ptr[i]);
    }
    if (digits) {
        return t.len > 11 || (t.ptr[0] == '0' && t.len > 1);
    }
    return sheet_date_may_become(t) || sheet_is_error(t);
}

/* Whether a cell could begin at `at`: at the beginning, or behind a separator, for a spreadsheet may
 * split the line at another one than was meant. Apostrophes and quotes do not count. */
static bool begins_cell(struct str t, uint32_t at)
{
    while (at > 0 && (t.ptr[at - 1] == '\'' || t.ptr[at - 1] == '"')) {
        at--;
    }
    return at == 0 || strchr(",;\t|\r\n", t.ptr[at - 1]) != NULL;
}

struct str sheet_text(struct str cell, struct text *room)
{
    if (cell.len >= 3 && memcmp(cell.ptr, "=\"", 2) == 0 && cell.ptr[cell.len - 1] == '"') {
        return (struct str){cell.ptr + 2, cell.len - 3};
    }
    if (cell.len > 0 && cell.ptr[0] == '\'' && would_change(cell)) {
        cell = (struct str){cell.ptr + 1, cell.len - 1};
    }
    text_clear(room);
    uint32_t copied = 0;
    for (uint32_t i = 1; i < cell.len; i++) {
        if (cell.ptr[i - 1] == '\'' && formula_size(cell.ptr + i, cell.len - i) > 0 &&
            begins_cell(cell, i)) {
            text_append(room, cell.ptr + copied, i - 1 - copied);
            copied = i;
        }
    }
    if (copied == 0) {
        return cell;
    }
    text_append(room, cell.ptr + copied, cell.len - copied);
    return (struct str){text_cstring(room), (uint32_t)room->len};
}

void sheet_write_cell(struct text *out, struct str text)
{
    struct text safe = TEXT_INIT;
    uint32_t copied = 0;
    for (uint32_t i = 0; i < text.len; i++) {
        if (formula_size(text.ptr + i, text.len - i) > 0 && begins_cell(text, i)) {
            text_append(&safe, text.ptr + copied, i - copied);
            text_append(&safe, "'", 1);
            copied = i;
        }
    }
    text_append(&safe, text.ptr + copied, text.len - copied);
    struct str all = {text_cstring(&safe), (uint32_t)safe.len};
    const char *apostrophe = would_change(all) ? "'" : "";
    struct str trimmed = sheet_trim(all);
    bool quote = trimmed.len != all.len;
    for (uint32_t i = 0; i < all.len; i++) {
        quote = quote || strchr(",;\t|\r\n\"", all.ptr[i]) != NULL;
    }
    text_appendf(out, "%s%s", quote ? "\"" : "", apostrophe);
    for (uint32_t i = 0; i < all.len; i++) {
        text_append(out, all.ptr + i, 1);
        if (all.ptr[i] == '"') {
            text_append(out, "\"", 1);
        }
    }
    text_append(out, "\"", quote ? 1 : 0);
    text_close(&safe);
}
