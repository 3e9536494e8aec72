/* json_payment: the body of POST /v1/payments/events, as payment platforms write it.
 *
 * Everything that is signed and is one JSON object can be read: a platform repeats what is refused
 * for days, and then gives the endpoint up. So fields that are not known are passed over, even if
 * what they hold cannot be kept (json_mend.h), and a
 * field that cannot be read becomes "nothing", with a fault for whoever writes the adapter. Money
 * whose amount or currency cannot be read is still a payment: 0 of CURRENCY_UNREADABLE, and what
 * the platform wrote goes with it for whoever looks into it. */
#ifndef GATEWAY_JSON_PAYMENT_H
#define GATEWAY_JSON_PAYMENT_H

#include "proto/json/json_read.h"
#include "proto/limits.h"
#include "proto/record/extras.h"

enum payment_fault {
    PAYMENT_ORDER_MISSING = 1,
    PAYMENT_ORDER_UNREADABLE = 2,
    PAYMENT_AMOUNT_UNREADABLE = 4,
    PAYMENT_CURRENCY_UNREADABLE = 8,
    PAYMENT_ID_UNREADABLE = 16,
    PAYMENT_TIME_UNREADABLE = 32,
    PAYMENT_REFUND_UNREADABLE = 64,
    PAYMENT_ID_MISSING = 128, /* of money that came, the event's id stands for it */
    PAYMENT_AS_OF_UNREADABLE = 256,
    PAYMENT_REFERENCE_UNKNOWN =
        512, /* no order has it, or several: json_payment_read does not know */
    PAYMENT_REFERENCE_SHARED = 1024,
    PAYMENT_VERSION_UNREADABLE = 2048,
};
#define PAYMENT_FAULTS_SIZE 1400 /* of all sentences */
#define PAYMENT_ID_SIZE     (KEY_SIZE_MAX + 4)

struct payment_body {
    bool succeeded;       /* money came */
    bool refunded;        /* money went back: amount is the payment's refunded_amount */
    bool pending, failed; /* a payment is under way, or is not any more: it has no amount */
    struct str type;      /* ptr NULL: there is none */
    struct str id;        /* the payment's own; empty: the event's stands for it */
    uint64_t order;       /* 0: none that could be */
    struct str reference; /* the shop's own name for the order, if there is no order; else empty */
    int64_t amount;       /* minor units */
    char currency[CURRENCY_SIZE + 1];
    int64_t paid_ms;   /* when the money was sent; 0: not known */
    int64_t as_of_ms;  /* of a refund: when its amount was true; 0: not known */
    struct str reason; /* of a refund; empty: none that can be kept */
    bool has_extras;   /* of money that came: it names extras that can be used */
    struct extras extras;
    uint64_t order_version;         /* from which the checkout of these extras began; 0: not told */
    struct json_fault extras_fault; /* why those that it names cannot */
    uint16_t faults;                /* enum payment_fault, several */
    /* The fields that nobody can read, as the platform wrote them: "amount 19.99, currency EUR". */
    char unreadable[KEY_SIZE_MAX + 1];
    char id_text[PAYMENT_ID_SIZE]; /* where the id stands */
};

/* The id of a payment or event as a key, which has fewer characters than platforms may use: all others are written as
 * ~ and two hexadecimal digits, and so are . and .. as a whole. What is too long then ends with a hash of the whole. */
struct str json_payment_keep_id(struct str id, char out[static PAYMENT_ID_SIZE]);

/* Reads {"type", "payment_id"?, "order_id" or "reference", "amount", "currency", "paid_at"?, "extras"?, "order_version"?},
 * flat or within "data" as Standard Webhooks recommends. Returns false with a fault when the body is not one JSON
 * object. Texts borrow from *root, which is the caller's: json_decref, also after a fault. */
bool json_payment_read(struct str body, json_t **root, struct payment_body *out,
                       struct json_fault *fault);

/* A sentence for each fault. */
void json_payment_explain(uint16_t faults, char out[static PAYMENT_FAULTS_SIZE]);

#endif
