/* payment_version: what the gateway remembers while it checks a payment's order_version. See payment_version.c. */
#ifndef GATEWAY_HANDLERS_PAYMENT_VERSION_H
#define GATEWAY_HANDLERS_PAYMENT_VERSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/limits.h"

struct version_check {
    uint32_t reads;
    uint64_t named_order, named_version; /* from the payment */
    uint64_t order, extras_version;      /* of the order that takes the payment */
    bool covers_total;                   /* the payment is at least that order's total */
    bool reached_named;                  /* the walk back has read named_order */

    /* Of the order that was read last. */
    char user[ID_SIZE_MAX + 1];
    char currency[CURRENCY_SIZE + 1];
    int64_t goods_amount;
    size_t extras_count;
    int64_t extras[EXTRAS_MAX];
};

#endif
