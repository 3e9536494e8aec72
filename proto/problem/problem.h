/* problem: what a caller is told when something was not done: the same over HTTP (RFC 9457) and in holdfastctl.
 * refusals.py has all of it: code, status, sentences, fields. */
#ifndef PROTO_PROBLEM_H
#define PROTO_PROBLEM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/command/reply.h"

struct command;

struct problem_info {
    uint16_t status;
    bool
        try_again; /* nothing happened, and no answer is kept: the same request may succeed later */
    const char *code; /* "SOLD_OUT" */
    const char *slug; /* "sold-out": type is /problems/sold-out */
    const char *title;
};
const struct problem_info *problem_info(enum problem p);
enum problem problem_of_result(enum result r);

/* What nodes of any release say, with UNSUPPORTED, of a request that they do not know. Other
 * messages with that status name the cause. */
#define PROBLEM_UNKNOWN_REQUEST "this version does not know the request"

/* About a sale with cannot_reopen. */
#define PROBLEM_SALE_IS_FINAL                                                                      \
    "The sale has ended and can no longer be reopened. Choose a new ID for the next sale."

#define PROBLEM_RETRY_MS 1000 /* for refusals that an operator or the database must end */

/* A field of one problem, besides those that all problems have. */
struct problem_field {
    const char *name;
    char text[32]; /* "": it is a number */
    int64_t number;
};
#define PROBLEM_FIELDS_MAX 6
struct problem_fields {
    size_t count;
    struct problem_field at[PROBLEM_FIELDS_MAX];
};
struct problem_fields problem_fields_of(const struct reply *r);

/* The sentences about a refusal, with {names} of fields in them. NULL: there is none. */
struct problem_says {
    const char *detail; /* over HTTP */
    const char *text;   /* the same without what to do over HTTP */
    const char *next;   /* to try with holdfastctl */
};
struct problem_says problem_says_of(const struct reply *r);
#define PROBLEM_TEXT_SIZE 320
/* The sentence with the values of the fields; written to text if it has any. */
const char *problem_fill(const struct reply *r, const char *sentence,
                         char text[static PROBLEM_TEXT_SIZE]);

/* The SKU in a line of the refused command, or of the sale's offer at that place; empty: there is none. c may be NULL. */
struct str problem_sku(const struct command *c, uint32_t line);
/* The sentence, if the refused command tells more than the reply: a sale has no lines, so the SKU is named. Else NULL. */
const char *problem_of_command(const struct reply *r, const struct command *c,
                               char text[static PROBLEM_TEXT_SIZE]);

/* ---- for what is written from refusals.py ---- */

extern const struct problem_info problem_table[PROBLEM_COUNT];
extern const enum problem problem_of_results[RESULT_MAX + 1];
void problem_put_fields(struct problem_fields *f, const struct reply *r);
void problem_put_number(struct problem_fields *f, const char *name, int64_t number);
/* These leave the field out if there is none. */
void problem_put_text(struct problem_fields *f, const char *name, const char *text);
void problem_put_time(struct problem_fields *f, const char *name, int64_t ms);
void problem_put_order(struct problem_fields *f, const char *name, uint64_t order);

#endif
