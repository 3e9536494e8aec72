/* json_explain: what is wrong with a body, in words that name the cause and the field. */
#ifndef GATEWAY_JSON_EXPLAIN_H
#define GATEWAY_JSON_EXPLAIN_H

#include <jansson.h>
#include <stdbool.h>

#include "base/str.h"

struct json_fault {
    bool set;
    char field[96];   /* JSON pointer (RFC 6901): "/lines/0/quantity"; "" is the whole body */
    char detail[160]; /* a sentence for the caller */
};

/* Says what is wrong with a field from outside, unless something is already. */
void json_fault_set(struct json_fault *fault, const char *path, const char *name,
                    const char *detail);

/* Why it is no JSON object. For bodies that jansson has refused, so it may take its time. */
void json_explain(struct str body, const json_error_t *error, struct json_fault *fault);

#endif
