/* extras: what an order costs besides its order lines, such as delivery, tax, a fee or a discount. Since format 5. */
#ifndef PROTO_EXTRAS_H
#define PROTO_EXTRAS_H

#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"

struct extra {
    struct str label; /* 1..EXTRA_LABEL_SIZE_MAX bytes of UTF-8 */
    int64_t amount;   /* minor units; a discount is negative */
};

struct extras {
    uint32_t count; /* 0..EXTRAS_MAX */
    struct extra items[EXTRAS_MAX];
};

/* An order that an exchange created costs nothing, because the first order keeps the payment. Its first extra is the credit
 * for the units that were given back. If the shop has waived a difference, that is the second. */
#define EXTRA_LABEL_EXCHANGE "Exchange credit"
#define EXTRA_LABEL_WAIVED   "Difference waived"

static inline int64_t extras_sum(const struct extras *x)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < x->count; i++) {
        sum += x->items[i].amount;
    }
    return sum;
}

#endif
