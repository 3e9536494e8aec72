/* limits: what an operator allows each client, as text and as numbers.
 *
 *     WHO      WHAT              [sale ID] [N/s|N/m|N/h] [burst N] [at-once N]
 *     user     POST /v1/orders   1/s burst 5
 *     address  reads             50/s burst 200
 *     address  waits             at-once 20
 *     all      POST /v1/orders   sale launch 5000/s
 *
 * WHO: each `address`, each `user` (of a user token), each `key` (API key), or `all` together. WHAT: a
 * route as docs/reference/routes.md writes it, `orders` (all that changes something), `reads`, `waits`, or `any`
 * of these; or `forward`, which counts in `any` only for an address. Probes and the administration listener have no limits.
 *
 * Thousands of people can share an address. So its reads, its waits and `any` are those without a token, and
 * static files are none of them. Where only callers with a token can do what is limited, the address counts all. */
#ifndef GATEWAY_LIMITS_H
#define GATEWAY_LIMITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "gateway/admission/rates.h"
#include "proto/limits.h"

#define LIMITS_MAX          64
#define LIMIT_TEXT_SIZE_MAX 256

/* What a request does, as far as others notice. */
enum request_class {
    CLASS_ORDERS,  /* changes something */
    CLASS_READS,   /* is answered as soon as a node has answered */
    CLASS_WAITS,   /* stays until something happens */
    CLASS_FORWARD, /* is passed to another service */
    CLASS_FILES, /* gets what is the same for everybody, without a node: only limits that name its route count it */
    CLASS_FORWARD_EVENTS, /* a webhook for the other service: no limit counts it */
    CLASS_SERVICE,        /* probes and administration */
    CLASSES,
};
const char *request_class_name(enum request_class c); /* "orders" */

enum limit_subject { LIMIT_ADDRESS, LIMIT_USER, LIMIT_KEY, LIMIT_ALL };

struct limit {
    char text[LIMIT_TEXT_SIZE_MAX +
              1]; /* as given, single blanks: its name in answers and metrics */
    enum limit_subject subject;
    unsigned classes; /* bits, by enum request_class */
    int route;        /* only this; -1: any */
    bool with_token;  /* of an address: requests of callers who have authenticated count, too */
    char sale[ID_SIZE_MAX + 1]; /* only this; "": any */
    struct rate rate;           /* interval_ns 0: no rate */
    uint32_t at_once;           /* 0: any number */
};

/* Number of the route "POST /v1/orders"; -1: there is none. */
typedef int (*limit_find_route)(struct str method, struct str pattern);

/* Reads one limit. False: why says what is wrong. */
bool limit_parse(struct limit *l, const char *text, limit_find_route find_route, char *why,
                 size_t why_size);

#endif
