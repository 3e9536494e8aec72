/* See user_file.h. */
#include "tools/ctl/import/user_file.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/new_id.h"
#include "proto/record/user_id.h"
#include "tools/sheet/sheet.h"

#define FAULTS_SHOWN_MAX 20

struct reader {
    struct user_file *file;
    json_t *seen;    /* an object whose keys are the users */
    size_t capacity; /* of file->users */
    uint32_t column; /* of the first value, from 1; 0: there was none yet */
    bool has_heading;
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

/* Case, spaces, hyphens and underscores do not matter. */
static bool is_heading(const void *context, struct str cell)
{
    static const char *const headings[] = {
        "user",     "users",     "userid",     "userids", "username",    "id",
        "email",    "emails",    "mail",       "member",  "members",     "memberid",
        "customer", "customers", "customerid", "name",    "emailaddress"};
    char word[24];
    size_t size = 0;
    (void)context;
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
static const char *parse_user(struct str text, char id[static ID_SIZE_MAX + 1])
{
    if (is_heading(NULL, text)) {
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
    if (values > 1 || (r->column != 0 && column != r->column)) {
        add_fault(r->file, row->line,
                  "the file must have only one column. Delete the others, and put double quotes "
                  "around a user id that contains a comma or a semicolon");
        return;
    }
    struct text room = TEXT_INIT;
    struct str text = sheet_trim(sheet_text(sheet_trim(row->cells[column - 1].text), &room));
    struct user_line user = {.line = row->line};
    if (r->column == 0 && is_heading(NULL, text)) {
        r->has_heading = true;
    } else {
        const char *wrong = parse_user(text, user.id);
        if (wrong != NULL) {
            add_fault(r->file, row->line, wrong);
        } else {
            add_user(r, &user);
        }
    }
    r->column = column;
    text_close(&room);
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

bool user_file_read(struct user_file *f, const void *data, size_t size, const char *encoding)
{
    *f = (struct user_file){.faults = TEXT_INIT};
    struct reader r = {.file = f, .seen = json_object()};
    struct sheet sheet;
    struct sheet_row row;
    struct text wrong = TEXT_INIT;
    const struct sheet_headings headings = {is_heading, NULL};
    int status = sheet_open(&sheet, data, size, encoding, &headings, &wrong);
    while (status >= 0 && f->count <= USER_FILE_USERS_MAX &&
           (status = sheet_next(&sheet, &row, &wrong)) > 0) {
        read_row(&r, &row);
    }
    if (status < 0) {
        add_fault(f, 0, text_cstring(&wrong));
    } else if (f->count > USER_FILE_USERS_MAX) {
        add_fault(f, 0, "the file has more than 1,000,000 users: split it");
    } else if (f->count == 0 && f->faults_count == 0) {
        add_fault(f, 0, "the file contains no users");
    } else if (!r.has_heading && f->faults_count == 0) {
        check_first_line(f);
    }
    f->guessed_line = sheet.guessed_line;
    sheet_close(&sheet);
    text_close(&wrong);
    json_decref(r.seen);
    return f->faults_count == 0;
}

void user_file_close(struct user_file *f)
{
    free(f->users);
    text_close(&f->faults);
}
