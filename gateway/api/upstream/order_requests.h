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
    ORDER_REQUEST_ANSWERED, /* reply is there; order_reply_leaves_key_free: as FAILED */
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
    enum order_request_state state;
    int64_t until_ms;     /* what the latest 202 said; 0: there was none */
    uint64_t answered_ms; /* uv_now, of the worker that got the reply */
    uint64_t cluster;     /* client_cluster_tag of the reply */
    struct reply reply;
    struct lacking_claim lacking; /* if the reply is CLAIM_REQUIRED */
    size_t slot;                  /* for order_requests_wait, … */
    uint64_t since_ms;            /* … as is the uv_now of the latest attempt */
};

/* Whether the same key can still get another outcome after this reply. */
static inline bool order_reply_leaves_key_free(const struct reply *r)
{
    return result_is_try_again(r->result) || (r->result == RESULT_INVALID && r->detail != 0);
}

/* Before the first fork. */
struct order_requests *order_requests_create(unsigned workers);
/* The worker has ended, and nobody will learn the outcome of its attempts. False: the lock is busy. */
bool order_requests_forget_worker(struct order_requests *o, unsigned worker);
void order_requests_destroy(struct order_requests *o);

enum order_tracking {
    ORDER_TRACKED,
    /* Its key stands for another request here, which may have been carried out. Whoever asks what became of the key would
     * hear of the other one's order. */
    ORDER_KEY_HAS_OTHER,
    ORDER_TOO_MANY_PENDING,
};
/* Remembers the exchange's request as pending, or says why not. */
enum order_tracking order_requests_track(struct exchange *x);
/* Its 202 says that it may be placed until then. */
void order_requests_promise(const struct exchange *x, int64_t until_ms);
/* Its outcome; the exchange is not tracked any more, and need not be answered with 202. Wakes those who wait, unless
 * another attempt with the same key may still succeed. reply: with CLIENT_OK. */
void order_requests_finish(struct exchange *x, enum client_outcome outcome,
                           const struct reply *reply);
/* The same for CLAIM_REQUIRED. */
void order_requests_finish_lacking(struct exchange *x, const struct reply *reply,
                                   const struct lacking_claim *lacking);

/* What is known now of the caller's request with this key. False: nothing. */
bool order_requests_find(const struct exchange *x, struct str key, struct order_request *out);
/* Calls woken when the pending request may have its outcome, and at until_ms at the latest. */
void order_requests_wait(struct exchange *x, const struct order_request *r, uint64_t until_ms,
                         void (*woken)(struct exchange *x));
/* Wakes all who wait for an outcome in this worker. */
void order_requests_wake(struct order_requests *o);

#endif
