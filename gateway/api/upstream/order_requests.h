/* order_requests: orders that were answered with 202 before their outcome was known, until somebody
 * may want to know it no more. What it knows is only what passed through this gateway; what it does
 * not know, the engine is asked. */
#ifndef GATEWAY_ORDER_REQUESTS_H
#define GATEWAY_ORDER_REQUESTS_H

#include "gateway/api/exchange.h"
#include "gateway/auth/token_claim.h"

#define ORDER_REQUESTS_MAX 16384 /* remembered; when all of them are pending: 503 QUEUE_FULL */

enum order_request_state {
    ORDER_REQUEST_PENDING,
    ORDER_REQUEST_ANSWERED, /* reply is there; result_is_try_again: as FAILED */
    ORDER_REQUEST_FAILED,   /* nothing happened, and the same request may have succeeded since */
    ORDER_REQUEST_UNKNOWN,  /* may have happened: ask the engine */
};

/* Why a token was refused: CLAIM_REQUIRED. */
struct lacking_claim {
    enum claim_fault fault;
    uint64_t max_age_ms; /* 0: any age will do */
    char name[CLAIM_SIZE_MAX + 1];
};

struct order_request {
    bool used;
    enum order_request_state state;
    uint32_t attempts;    /* with this key, whose outcome is not known yet */
    bool maybe;           /* one of them may have happened */
    uint64_t answered_ms; /* uv_now */
    int64_t until_ms;     /* what the latest 202 said; 0: there was none */
    struct reply reply;
    struct lacking_claim lacking; /* if the reply is CLAIM_REQUIRED */
    uint64_t content;             /* hash of the request's body */
    uint64_t hash;
    char scope[SCOPE_SIZE_MAX + 1], key[KEY_SIZE_MAX + 1];
    struct order_request *next; /* of the same bucket */
    struct waiters waiters;     /* for the outcome, while it is pending */
};

struct order_requests *order_requests_create(void);
void order_requests_destroy(struct order_requests *o);

/* Whether its key stands for another request here, which may have been carried out. This one must not be tracked
 * then: whoever asks what became of the key would hear of the other one's order. */
bool order_requests_has_other(const struct exchange *x);
/* Remembers the exchange's request as pending. Returns false when that many are pending. */
bool order_requests_track(struct exchange *x);
/* Its outcome; the exchange is not tracked any more, and need not be answered with 202. Wakes those who wait, unless
 * another attempt with the same key may still succeed. reply: with CLIENT_OK. */
void order_requests_finish(struct exchange *x, enum client_outcome outcome,
                           const struct reply *reply);
/* NULL: not known here. Valid until the next call. */
struct order_request *order_requests_find(struct order_requests *o, struct str scope,
                                          struct str key);
/* Wakes all who wait for an outcome. */
void order_requests_wake(struct order_requests *o);

#endif
