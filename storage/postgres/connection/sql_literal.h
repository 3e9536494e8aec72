/* sql_literal: people's text within an SQL statement. */
#ifndef STORAGE_SQL_LITERAL_H
#define STORAGE_SQL_LITERAL_H

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"

/* As an E'' literal, which reads backslashes in one way whatever the server's settings are. */
static inline void sql_put_literal(struct text *sql, struct str s)
{
    text_append(sql, "E'", 2);
    for (uint32_t i = 0; i < s.len; i++) {
        if (s.ptr[i] == '\'' || s.ptr[i] == '\\') {
            text_append(sql, &s.ptr[i], 1);
        }
        text_append(sql, &s.ptr[i], 1);
    }
    text_append(sql, "'", 1);
}

struct sql_value {
    const char *name; /* NULL: behind the last one */
    uint64_t number;
    struct str text; /* ptr not NULL: this is the value */
};

/* Appends a statement in which $name stands for the value of that name. */
static inline void sql_put(struct text *sql, const char *statement, const struct sql_value *values)
{
    for (const char *at; (at = strchr(statement, '$')) != NULL;) {
        size_t size = strspn(at + 1, "abcdefghijklmnopqrstuvwxyz_");
        const struct sql_value *v = values;
        text_append(sql, statement, (size_t)(at - statement));
        while (v->name != NULL && (strlen(v->name) != size || memcmp(v->name, at + 1, size) != 0)) {
            v++;
        }
        CHECK(v->name != NULL);
        if (v->text.ptr != NULL) {
            sql_put_literal(sql, v->text);
        } else {
            text_appendf(sql, "%" PRIu64, v->number);
        }
        statement = at + 1 + size;
    }
    text_append_str(sql, str_from(statement));
}

#endif
