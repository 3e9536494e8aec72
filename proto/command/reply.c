/* Owns: the encoding of replies, and the codes of their results. */
#include "proto/command/reply.h"

#include <string.h>

#include "base/check.h"
#include "proto/record/words.h"

const char *reply_subject_name(uint32_t subject)
{
    static const char *const names[] = {NULL,          "sku",   "sale",    "order", "lease", "user",
                                        "eligibility", "order", "payment", "sku",   "order"};
    return subject < ARRAY_COUNT(names) ? names[subject] : NULL;
}

void reply_encode(const struct reply *r, uint8_t out[static REPLY_SIZE])
{
    memcpy(out, r, sizeof *r);
    memset(out + sizeof *r, 0, REPLY_SIZE - sizeof *r);
}

int reply_decode(struct reply *r, const void *data, size_t size)
{
    if (size != REPLY_SIZE) {
        return -1;
    }
    memcpy(r, data, sizeof *r);
    r->currency[3] = '\0';
    return r->result <= RESULT_MAX && r->order_status <= ORDER_REFUNDED &&
                   r->sale_phase <= SALE_CLOSED
               ? 0
               : -1;
}
