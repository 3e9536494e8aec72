/* sale_options: what can be set of a sale, said once. By this table the gateway reads definitions in JSON, holdfastctl
 * files and flags, and a sale that a node tells becomes the command that would put it again (sale_definition.h).
 *
 * Not here: offers and token_claims, which are lists; what must fit together (command_check.c). */
#ifndef PROTO_SALE_OPTIONS_H
#define PROTO_SALE_OPTIONS_H

#include "proto/command/command.h"

enum sale_option_type {
    SALE_OPTION_TEXT,
    SALE_OPTION_CURRENCY,
    SALE_OPTION_TIME,   /* RFC 3339 in JSON; 0: none */
    SALE_OPTION_NUMBER, /* also of milliseconds */
    SALE_OPTION_YES,
    SALE_OPTION_WORD,
};

struct sale_option {
    const char *name; /* in JSON */
    const char *flag; /* of holdfastctl sale put */
    enum sale_option_type type;
    bool needed;                       /* every sale has it */
    int64_t min, max;                  /* of a number or word; of a text: max bytes */
    int64_t initial;                   /* of a new sale */
    const char *const *words;          /* from `min` to `max` */
    uint16_t at, size;                 /* in struct command_sale */
    uint16_t message_at, message_size; /* in Holdfast__Sale */
};
extern const struct sale_option sale_options[];
extern const size_t sale_options_count;

/* NULL: there is none. */
const struct sale_option *sale_option_find(const char *name);
/* All but texts and currencies. */
void sale_option_set(const struct sale_option *o, struct command_sale *sale, int64_t value);
/* What a sale has that says nothing of this. */
void sale_option_reset(const struct sale_option *o, struct command_sale *sale);
/* Also a text and a currency, whose members have these types. */
void *sale_option_member(const struct sale_option *o, struct command_sale *sale);
/* False: this option has no such word. */
bool sale_option_set_word(const struct sale_option *o, struct command_sale *sale, struct str word);

#endif
