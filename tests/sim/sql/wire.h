/* wire: reads the SQL texts, COPY BINARY rows and arrays that the persister sends to the simulated database. */
#ifndef TESTS_SIM_SQL_WIRE_H
#define TESTS_SIM_SQL_WIRE_H

#include <stdlib.h>
#include <string.h>

#include "tests/sim/sim_database.h"

struct cursor {
    const uint8_t *at, *end;
    bool failed;
};

static inline uint64_t take(struct cursor *c, size_t size)
{
    uint64_t value = 0;
    if (c->failed || (size_t)(c->end - c->at) < size) {
        c->failed = true;
        return 0;
    }
    for (size_t i = 0; i < size; i++) {
        value = value << 8 | *c->at++;
    }
    return value;
}

/* A field: its size, then a big-endian number. null: may be NULL. */
static inline uint64_t field_number(struct cursor *c, bool *null)
{
    uint64_t size = take(c, 4);
    if (null != NULL) {
        *null = size == UINT32_MAX;
    }
    if (size == UINT32_MAX && null != NULL) {
        return 0;
    }
    c->failed = c->failed || size > 8;
    return c->failed ? 0 : take(c, (size_t)size);
}

static inline void field_text(struct cursor *c, char *out, size_t out_size)
{
    uint64_t size = take(c, 4);
    memset(out, 0, out_size);
    if (size == UINT32_MAX) {
        return;
    }
    if (c->failed || size >= out_size || size > (uint64_t)(c->end - c->at)) {
        c->failed = true;
        return;
    }
    memcpy(out, c->at, (size_t)size);
    c->at += size;
}

#define EPOCH_2000_MS  946684800000ll
#define TEXT(c, field) field_text(c, field, sizeof(field))

/* The elements of a binary array. */
static inline struct cursor array_of(const struct text *t, uint64_t *count)
{
    struct cursor c = {(const uint8_t *)t->data, (const uint8_t *)t->data + t->len, false};
    c.failed = take(&c, 4) != 1;
    (void)take(&c, 4);
    (void)take(&c, 4);
    *count = take(&c, 4);
    (void)take(&c, 4);
    return c;
}

static inline bool starts(const char *sql, const char *with)
{
    return strncmp(sql, with, strlen(with)) == 0;
}

static inline uint64_t argument(const char **at)
{
    while (**at != '\0' && (**at < '0' || **at > '9')) {
        (*at)++;
    }
    char *end;
    uint64_t value = strtoull(*at, &end, 10);
    *at = end;
    return value;
}

static inline _Noreturn void unknown(struct sim_session *x, const char *sql)
{
    sim_violation(x->db->sim, "the database does not understand: %.200s", sql);
}

/* A COPY statement and its rows (copy.c). */
enum sim_outcome sim_statement_copy(struct sim_session *x, const char *sql, size_t size);

#endif
