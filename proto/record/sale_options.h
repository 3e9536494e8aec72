/* sale_options: the rows of sale_option_table.h and a sale's texts, as an array. The gateway uses it to read JSON,
 * holdfastctl to read files and flags, and the build to write the OpenAPI schema.
 *
 * Not here: offers and token_claims, which are lists, and checks of several options (sale_document.c). */
#ifndef PROTO_SALE_OPTIONS_H
#define PROTO_SALE_OPTIONS_H

#include "proto/record/sale_definition.h"

enum sale_option_type {
    SALE_OPTION_TEXT,
    SALE_OPTION_CURRENCY,
    SALE_OPTION_TIME,   /* RFC 3339 in JSON; 0: none */
    SALE_OPTION_NUMBER, /* also of milliseconds */
    SALE_OPTION_YES,
    SALE_OPTION_WORD,
};

struct sale_option {
    const char *name;  /* in JSON */
    const char *flag;  /* of holdfastctl sale put */
    const char *about; /* for OpenAPI; NULL: nothing */
    enum sale_option_type type;
    bool needed;          /* every sale has it */
    bool later;           /* it is one of SALE_LATER_OPTIONS */
    int64_t min, max;     /* of a number or word; of a text: max bytes */
    int64_t nonzero_min;  /* of a number: the smallest value other than 0 */
    int64_t initial;      /* of a new sale */
    const char *words[3]; /* from `min` to `max` */
    uint16_t at, size;    /* in struct command_sale */
};
extern const struct sale_option sale_options[];
extern const size_t sale_options_count;

/* NULL: there is none. */
const struct sale_option *sale_option_find(const char *name);
/* All but texts and currencies. */
void sale_option_set(const struct sale_option *o, struct command_sale *sale, int64_t value);
/* Also a text and a currency, whose members have these types. */
void *sale_option_member(const struct sale_option *o, struct command_sale *sale);
/* The word for a value of an option that takes words. NULL: there is none. */
const char *sale_option_word(const struct sale_option *o, int64_t value);

#endif
