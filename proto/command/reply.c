/* Owns: the encoding of replies, and the codes of their results. */
#include "proto/command/reply.h"

#include <string.h>

#include "base/check.h"
#include "proto/record/words.h"

const char *reply_subject_name(uint32_t subject)
{
    static const char *const names[] = {NULL,    "sku",         "sale",  "order",   "lease",
                                        "user",  "eligibility", "order", "payment", "sku",
                                        "order", NULL,          NULL,    "order"};
    return subject < ARRAY_COUNT(names) ? names[subject] : NULL;
}

#define CHECK_FIRST " Check your own records before you refund it."

static const struct {
    const char *code, *advice;
} reviews[] = {
    [REVIEW_NONE] = {"", ""},
    [REVIEW_ORDER_LOST] = {"ORDER_LOST",
                           "The order was probably lost in a restore or in a data loss of "
                           "PostgreSQL, and this payment may have paid it." CHECK_FIRST},
    [REVIEW_ORDER_DELETED] = {"ORDER_DELETED", "Orders of that age have been deleted, and this "
                                               "payment may have paid one." CHECK_FIRST},
    [REVIEW_PAYMENT_UNKNOWN] =
        {"PAYMENT_UNKNOWN", "Another report may describe the same money. holdfast lacks the "
                            "payment ID of one of the two, and cannot compare them." CHECK_FIRST},
    [REVIEW_REFUND_FAILED] = {"REFUND_FAILED",
                              "You may have sent this money by other means." CHECK_FIRST},
};

const char *payment_review_code(enum payment_review review)
{
    return reviews[review].code;
}

const char *payment_review_advice(enum payment_review review)
{
    return reviews[review].advice;
}

const char *deduction_code(uint32_t deduction)
{
    if (deduction == DEDUCTION_EARLIER_REFUND) {
        return "EARLIER_REFUND";
    }
    return deduction == DEDUCTION_PRICE_CUT ? "PRICE_CUT" : "NO_MONEY_LEFT";
}

const char *deduction_explanation(uint32_t deduction)
{
    if (deduction == DEDUCTION_EARLIER_REFUND) {
        return "An earlier refund named no units, and an exchange does not pay that money again. "
               "If it was for something else, refund the deducted amount as goodwill.";
    }
    if (deduction == DEDUCTION_PRICE_CUT) {
        return "The price of these units has fallen, and an earlier refund counts as that price "
               "cut. If it was for something else, refund the deducted amount as goodwill.";
    }
    return "After its earlier refunds, the order holds no more money.";
}

const char *ambiguity_field(uint32_t ambiguity)
{
    switch (ambiguity) {
    case AMBIGUOUS_SHIPPED:
        return "shipped";
    case AMBIGUOUS_AMOUNT:
        return "amount";
    case AMBIGUOUS_FALL:
        return "reason";
    case AMBIGUOUS_REPETITION:
        return "additional";
    default:
        return "restock";
    }
}

/* Release 0.7.0 sends and expects RESULT_ORDER_OUTDATED as a detail of RESULT_INVALID, and runs beside this one in an upgrade. */
void reply_encode(const struct reply *r, uint8_t out[static REPLY_SIZE])
{
    memcpy(out, r, sizeof *r);
    if (r->result == RESULT_ORDER_OUTDATED) {
        const uint32_t detail = INVALID_ORDER_OUTDATED;
        out[offsetof(struct reply, result)] = RESULT_INVALID;
        memcpy(out + offsetof(struct reply, detail), &detail, sizeof detail);
    }
    memset(out + sizeof *r, 0, REPLY_SIZE - sizeof *r);
}

int reply_decode(struct reply *r, const void *data, size_t size)
{
    if (size != REPLY_SIZE) {
        return -1;
    }
    memcpy(r, data, sizeof *r);
    r->currency[3] = '\0';
    if (r->result == RESULT_ORDER_OUTDATED) {
        return -1;
    }
    if (r->result == RESULT_INVALID && r->detail == INVALID_ORDER_OUTDATED) {
        r->result = RESULT_ORDER_OUTDATED;
        r->detail = 0;
    }
    return r->result <= RESULT_MAX && r->order_status <= ORDER_REFUNDED &&
                   r->sale_phase <= SALE_CLOSED
               ? 0
               : -1;
}
