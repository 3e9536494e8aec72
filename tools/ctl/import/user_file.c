/* See user_file.h. */
#include "tools/ctl/import/user_file.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "proto/record/new_id.h"
#include "proto/record/user_id.h"
#include "tools/ctl/import/stock_columns.h"
#include "tools/ctl/import/stock_file.h"
#include "tools/sheet/sheet.h"
#include "tools/sheet/sheet_date.h"
#include "tools/sheet/sheet_garbled.h"

#define FAULTS_SHOWN_MAX 20
#define DOUBTS_SHOWN_MAX 10 /* rows in one warning */
#define DIGITS           "0123456789"

/* ann@example.com, 1001, K-1001, and all else. */
enum shape { SHAPE_ADDRESS, SHAPE_NUMBER, SHAPE_CODE, SHAPE_TEXT, SHAPES };

enum doubt {
    DOUBT_HEADING,
    DOUBT_EMPTY,
    DOUBT_NO_VALUE,
    DOUBT_CHANGED,
    DOUBT_CAPITALS,
    DOUBT_SHAPE,
    DOUBT_TOTAL,
    DOUBTS
};

static const char *const doubt_texts[DOUBTS] = {
    [DOUBT_HEADING] = "this is read as a user. If it is a heading, name it with --column",
    [DOUBT_EMPTY] = "rows with nothing in this column are skipped",
    [DOUBT_NO_VALUE] = "these look like missing values, but are read as user ids",
    [DOUBT_CHANGED] = "an export or a spreadsheet seems to have changed these ids",
    [DOUBT_CAPITALS] = "user ids are case-sensitive, and these addresses have capital letters",
    [DOUBT_SHAPE] = "these do not look like user ids of this list",
    [DOUBT_TOTAL] = "these rows look like totals, but are read as users",
};

struct reader {
    struct user_file *file;
    json_t *seen;    /* an object whose keys are the users */
    size_t capacity; /* of file->users */
    uint32_t column; /* of the first value, from 1; 0: there was none yet */
    bool has_heading;
    const char *name;   /* the heading of the column that is read; NULL: there is only one */
    struct text widest; /* see note_headings */
    uint32_t widest_values, widest_line;
    struct {
        size_t count;
        struct text rows;
    } doubts[DOUBTS];
};

static void add_fault(struct user_file *f, uint32_t line, const char *what)
{
    if (f->faults_count++ >= FAULTS_SHOWN_MAX) {
        return;
    }
    if (line != 0) {
        text_appendf(&f->faults, "line %u: ", line);
    }
    text_appendf(&f->faults, "%s\n", what);
}

/* context: the heading that the user has named, or NULL for a usual one. In those, case, spaces, hyphens and underscores do
 * not matter. */
static bool is_heading(const void *context, struct str cell)
{
    static const char *const headings[] = {
        "user",     "users",     "userid",     "userids", "username",    "id",
        "email",    "emails",    "mail",       "member",  "members",     "memberid",
        "customer", "customers", "customerid", "name",    "emailaddress"};
    char word[24];
    size_t size = 0;
    if (context != NULL) {
        return stock_columns_is_called(cell, context);
    }
    for (uint32_t i = 0; i < cell.len && size < sizeof word - 1; i++) {
        if (strchr(" -_", cell.ptr[i]) == NULL) {
            word[size++] = (char)tolower((unsigned char)cell.ptr[i]);
        }
    }
    word[size] = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(headings); i++) {
        if (strcmp(word, headings[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* "1.23457E+15" is what a spreadsheet leaves of a long number. */
static bool is_rounded_number(const char *id)
{
    size_t mantissa = strspn(id, "0123456789.,");
    const char *rest = id + mantissa;
    return mantissa > 0 && toupper((unsigned char)rest[0]) == 'E' && rest[1] == '+' &&
           rest[2] != '\0' && rest[2 + strspn(rest + 2, "0123456789")] == '\0';
}

/* Returns what is wrong with a value, or NULL after writing its id. */
static const char *parse_user(const struct reader *r, struct str text,
                              char id[static ID_SIZE_MAX + 1])
{
    if (is_heading(r->name, text)) {
        return "this looks like a heading, which must be the first line. Delete the lines above "
               "it, or this line. If it is a user, name that user on the command line";
    }
    if (sheet_is_error(text)) {
        return "this is a formula error";
    }
    if (!user_id_make(text, id)) {
        return "a user id must be 1 to 255 bytes of visible text";
    }
    if (is_rounded_number(id)) {
        return "a spreadsheet has rounded this number. Format the column as text, and enter the "
               "ids again";
    }
    return new_id_is_good(str_from(id)) ? NULL : NEW_ID_RULE;
}

static void add_user(struct reader *r, const struct user_line *user)
{
    struct user_file *f = r->file;
    if (json_object_get(r->seen, user->id) != NULL) {
        f->repeated++;
        return;
    }
    CHECK(json_object_set_new(r->seen, user->id, json_true()) == 0);
    if (f->count == r->capacity) {
        r->capacity = r->capacity * 2 + 1024;
        struct user_line *users = realloc(f->users, r->capacity * sizeof *users);
        CHECK(users != NULL);
        f->users = users;
    }
    f->users[f->count++] = *user;
}

/* ---- warnings ---- */

static void add_doubt(struct reader *r, enum doubt doubt, uint32_t line, const char *id)
{
    if (r->doubts[doubt].count++ < DOUBTS_SHOWN_MAX) {
        struct text *rows = &r->doubts[doubt].rows;
        text_appendf(rows, "%sline %u", rows->len > 0 ? ", " : "", line);
        if (id != NULL) {
            text_appendf(rows, " (%s)", id);
        }
    }
}

static enum shape shape_of(const char *id)
{
    if (strchr(id, '@') != NULL) {
        return strpbrk(id, " <:,;") == NULL ? SHAPE_ADDRESS : SHAPE_TEXT;
    }
    if (id[strspn(id, DIGITS)] == '\0') {
        return SHAPE_NUMBER;
    }
    return strpbrk(id, DIGITS) != NULL && strchr(id, ' ') == NULL ? SHAPE_CODE : SHAPE_TEXT;
}

/* Number formats group digits with these, and nobody can tell them from a space. */
static bool has_special_space(const char *id)
{
    static const char *const spaces[] = {"\u00A0", "\u2007", "\u2009", "\u202F"};
    for (size_t i = 0; i < ARRAY_COUNT(spaces); i++) {
        if (strstr(id, spaces[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* The word for a total is in the id's own cell, or in any cell beside a number. */
static bool has_total_label(const struct sheet_row *row, const char *id)
{
    bool found = stock_file_is_subtotal(str_from(id));
    bool is_number = shape_of(id) == SHAPE_NUMBER;
    for (uint32_t i = 0; is_number && !found && i < row->count; i++) {
        found = stock_file_is_subtotal(sheet_trim(row->cells[i].text));
    }
    return found;
}

/* A total without a label. The list 1, 2, 3 has none. */
static bool ends_with_sum(const struct user_file *f)
{
    uint64_t sum = 0, last = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (__builtin_add_overflow(sum, last, &sum) ||
            !str_to_u64(str_from(f->users[i].id), &last)) {
            return false;
        }
    }
    return f->count > 2 && last == sum && last > f->count;
}

/* usual: the shape of most users in the file. Returns DOUBTS if there is none. */
static enum doubt find_doubt(const char *id, enum shape usual)
{
    static const char *const no_values[] = {"null", "nil",       "none", "nan",
                                            "n/a",  "undefined", "\\N",  "-"};
    for (size_t i = 0; i < ARRAY_COUNT(no_values); i++) {
        if (strcasecmp(id, no_values[i]) == 0) {
            return DOUBT_NO_VALUE;
        }
    }
    enum shape shape = shape_of(id);
    struct text repaired = TEXT_INIT;
    bool is_garbled = sheet_garbled(str_from(id), &repaired);
    text_close(&repaired);
    if (is_garbled || id[0] == '\'' || sheet_date_is_written(str_from(id)) ||
        has_special_space(id) ||
        (shape != SHAPE_NUMBER && id[strspn(id, DIGITS ".,' \u2019")] == '\0')) {
        return DOUBT_CHANGED;
    }
    if (shape == SHAPE_ADDRESS && strpbrk(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL) {
        return DOUBT_CAPITALS;
    }
    bool is_odd = shape != usual && (usual == SHAPE_ADDRESS || usual == SHAPE_NUMBER);
    return is_odd || (shape == SHAPE_TEXT && strchr(id, '@') != NULL) ? DOUBT_SHAPE : DOUBTS;
}

static void write_warnings(struct reader *r)
{
    struct user_file *f = r->file;
    size_t counts[SHAPES] = {0};
    enum shape usual = SHAPE_TEXT;
    for (size_t i = 0; i < f->count; i++) {
        enum shape shape = shape_of(f->users[i].id);
        usual = ++counts[shape] > counts[usual] ? shape : usual;
    }
    for (size_t i = 0; i < f->count; i++) {
        const struct user_line *user = &f->users[i];
        enum shape shape = shape_of(user->id);
        enum doubt doubt = find_doubt(user->id, usual);
        if (user->has_total_label || (i == f->count - 1 && ends_with_sum(f))) {
            doubt = DOUBT_TOTAL;
        }
        if (i == 0 && !r->has_heading &&
            (shape == SHAPE_TEXT || (shape == SHAPE_CODE && doubt == DOUBT_SHAPE))) {
            doubt = DOUBT_HEADING;
        }
        if (doubt != DOUBTS && strncmp(user->id, "sha256:", strlen("sha256:")) != 0) {
            add_doubt(r, doubt, user->line, user->id);
        }
    }
    for (enum doubt d = 0; d < DOUBTS; d++) {
        size_t count = r->doubts[d].count;
        if (count > 0) {
            text_appendf(&f->warnings, "%s: %s", doubt_texts[d], text_cstring(&r->doubts[d].rows));
            if (count > DOUBTS_SHOWN_MAX) {
                text_appendf(&f->warnings, " and %zu more", count - DOUBTS_SHOWN_MAX);
            }
            text_appendf(&f->warnings, "\n");
        }
        text_close(&r->doubts[d].rows);
    }
}

/* ---- rows ---- */

/* A row above the column's heading, or one with too many values. Messages list the widest, which probably has the headings. */
static void note_headings(struct reader *r, const struct sheet_row *row, uint32_t values)
{
    if (values > r->widest_values) {
        r->widest_values = values;
        r->widest_line = row->line;
        text_clear(&r->widest);
        stock_columns_list(NULL, row, false, &r->widest);
    }
}

static void find_named_column(struct reader *r, const struct sheet_row *row)
{
    for (uint32_t i = 1; i <= row->count; i++) {
        if (is_heading(r->name, sheet_trim(row->cells[i - 1].text))) {
            if (r->has_heading) {
                add_fault(r->file, row->line, "two columns have this heading: rename one of them");
            }
            r->column = i;
            r->has_heading = true;
        }
    }
}

static void read_cell(struct reader *r, const struct sheet_row *row, uint32_t column)
{
    struct text room = TEXT_INIT;
    struct str cell =
        column <= row->count ? sheet_trim(row->cells[column - 1].text) : STR_LITERAL("");
    struct str text = sheet_trim(sheet_text(cell, &room));
    struct user_line user = {.line = row->line};
    if (r->column == 0 && is_heading(NULL, text)) {
        r->has_heading = true;
    } else if (column <= row->count && row->cells[column - 1].decoding != SHEET_DECODED) {
        /* Ids are compared byte by byte, so a guess will not do. */
        add_fault(r->file, row->line,
                  "this is not UTF-8. Save the file as CSV UTF-8, or name its encoding, such as "
                  "--encoding windows-1252");
    } else if (r->name != NULL && text.len == 0) {
        add_doubt(r, DOUBT_EMPTY, row->line, NULL);
    } else {
        const char *wrong = parse_user(r, text, user.id);
        if (wrong != NULL) {
            add_fault(r->file, row->line, wrong);
        } else {
            user.has_total_label = has_total_label(row, user.id);
            add_user(r, &user);
        }
    }
    r->column = column;
    text_close(&room);
}

static void read_row(struct reader *r, const struct sheet_row *row)
{
    uint32_t column = 0, values = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        if (sheet_trim(row->cells[i].text).len > 0) {
            column = i + 1;
            values++;
        }
    }
    if (values == 0) {
        return;
    }
    if (r->name != NULL && r->has_heading) {
        read_cell(r, row, r->column);
    } else if (r->name != NULL) {
        note_headings(r, row, values);
        find_named_column(r, row);
    } else if (values > 1 || (r->column != 0 && column != r->column)) {
        note_headings(r, row, values);
    } else {
        read_cell(r, row, column);
    }
}

static void check_columns(const struct reader *r)
{
    struct text what = TEXT_INIT;
    if (r->widest_values == 0 || (r->name != NULL && r->has_heading)) {
        return;
    }
    if (r->name != NULL) {
        text_appendf(&what, "no column is named '%s'. The columns are ", r->name);
    } else {
        text_appendf(
            &what,
            "the file must have only one column, unless you name one with --column "
            "HEADING. An id with a comma or a semicolon needs double quotes. The columns are ");
    }
    text_append(&what, r->widest.data, r->widest.len);
    add_fault(r->file, r->widest_line, text_cstring(&what));
    text_close(&what);
}

static bool has_digit_or_at(const struct user_line *user)
{
    return strpbrk(user->id, "0123456789@") != NULL;
}

/* A heading in another language is a word above numbers or addresses. */
static void check_first_line(struct user_file *f)
{
    bool differs = f->count > 1 && !has_digit_or_at(&f->users[0]);
    for (size_t i = 1; differs && i < f->count; i++) {
        differs = has_digit_or_at(&f->users[i]);
    }
    if (differs) {
        add_fault(f, f->users[0].line,
                  "this may be a heading. If it is, change it to user_id. If it is a user, add "
                  "the line user_id above it");
    }
}

bool user_file_read(struct user_file *f, const void *data, size_t size, const char *encoding,
                    const char *column)
{
    *f = (struct user_file){.faults = TEXT_INIT};
    struct reader r = {.file = f, .seen = json_object(), .name = column};
    struct sheet sheet;
    struct sheet_row row;
    struct text wrong = TEXT_INIT;
    const struct sheet_headings headings = {is_heading, column};
    int status = sheet_open(&sheet, data, size, encoding, &headings, &wrong);
    while (status >= 0 && f->count <= USER_FILE_USERS_MAX &&
           (status = sheet_next(&sheet, &row, &wrong)) > 0) {
        read_row(&r, &row);
    }
    check_columns(&r);
    if (status < 0) {
        add_fault(f, 0, text_cstring(&wrong));
    } else if (f->count > USER_FILE_USERS_MAX) {
        add_fault(f, 0, "the file has more than 1,000,000 users: split it");
    } else if (f->count == 0 && f->faults_count == 0) {
        add_fault(f, 0, "the file contains no users");
    } else if (!r.has_heading && f->faults_count == 0) {
        check_first_line(f);
    }
    write_warnings(&r);
    sheet_close(&sheet);
    text_close(&wrong);
    text_close(&r.widest);
    json_decref(r.seen);
    return f->faults_count == 0;
}

void user_file_close(struct user_file *f)
{
    free(f->users);
    text_close(&f->faults);
    text_close(&f->warnings);
}
