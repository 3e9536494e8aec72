/* Owns: a ring of the latest asynchronous order requests and an index over it. The oldest makes
 * room for the newest, unless it is still pending.
 *
 * Refuses: to be the truth. After its entry is gone, or at another gateway, the engine answers. */
#include "gateway/api/upstream/order_requests.h"

#include <stdlib.h>
#include <xxhash.h>

#define BUCKETS 16384

struct order_requests {
    uint64_t next; /* slot to be taken next, modulo the ring */
    struct order_request *buckets[BUCKETS];
    struct order_request ring[ORDER_REQUESTS_MAX];
};

struct order_requests *order_requests_create(void)
{
    struct order_requests *o = check_calloc(1, sizeof *o); /* untouched pages cost nothing */
    return o;
}

void order_requests_destroy(struct order_requests *o)
{
    free(o);
}

static uint64_t hash_of(struct str scope, struct str key)
{
    return XXH3_64bits_withSeed(key.ptr, key.len, XXH3_64bits(scope.ptr, scope.len));
}

struct order_request *order_requests_find(struct order_requests *o, struct str scope,
                                          struct str key)
{
    uint64_t hash = hash_of(scope, key);
    struct order_request *r = o->buckets[hash % BUCKETS];
    while (r != NULL && !(r->hash == hash && str_equal(str_from(r->scope), scope) &&
                          str_equal(str_from(r->key), key))) {
        r = r->next;
    }
    return r;
}

static void unlink_entry(struct order_requests *o, struct order_request *r)
{
    struct order_request **at = &o->buckets[r->hash % BUCKETS];
    while (*at != r) {
        at = &(*at)->next;
    }
    *at = r->next;
    r->used = false;
}

static uint64_t content_of(const struct exchange *x)
{
    return XXH3_64bits(x->http.request.body.ptr, x->http.request.body.len);
}

/* What the same request gets whenever it is sent again. */
static bool is_for_good(enum client_outcome outcome, const struct reply *reply)
{
    return outcome == CLIENT_OK && !result_is_try_again(reply->result);
}

bool order_requests_has_other(const struct exchange *x)
{
    const struct order_request *r =
        order_requests_find(x->gateway->order_requests, x->scope, x->key);
    bool failed =
        r != NULL && (r->state == ORDER_REQUEST_FAILED ||
                      (r->state == ORDER_REQUEST_ANSWERED && !is_for_good(CLIENT_OK, &r->reply)));
    return r != NULL && !failed && r->content != content_of(x);
}

bool order_requests_track(struct exchange *x)
{
    struct order_requests *o = x->gateway->order_requests;
    struct order_request *r = order_requests_find(o, x->scope, x->key);
    if (r == NULL) {
        r = &o->ring[o->next % ORDER_REQUESTS_MAX];
        if (r->used && r->attempts > 0) {
            return false;
        }
        if (r->used) {
            unlink_entry(o, r);
        }
        o->next++;
        r->used = true;
        r->maybe = false;
        r->until_ms = 0;
        r->hash = hash_of(x->scope, x->key);
        str_copy(r->scope, sizeof r->scope, x->scope);
        str_copy(r->key, sizeof r->key, x->key);
        r->next = o->buckets[r->hash % BUCKETS];
        o->buckets[r->hash % BUCKETS] = r;
    }
    r->state = ORDER_REQUEST_PENDING;
    r->content = content_of(x);
    r->attempts++;
    x->tracked = r;
    return true;
}

void order_requests_finish(struct exchange *x, enum client_outcome outcome,
                           const struct reply *reply)
{
    struct order_request *r = x->tracked;
    x->tracked = NULL;
    wait_cancel(x);
    r->attempts--;
    r->maybe = r->maybe || outcome == CLIENT_UNKNOWN;
    if (!is_for_good(outcome, reply) && (r->attempts > 0 || r->state != ORDER_REQUEST_PENDING)) {
        return; /* another attempt tells more, or has told it */
    }
    if (outcome == CLIENT_OK) {
        r->reply = *reply;
        r->answered_ms = uv_now(x->gateway->http.loop);
        r->state = ORDER_REQUEST_ANSWERED;
    } else {
        r->state = r->maybe ? ORDER_REQUEST_UNKNOWN : ORDER_REQUEST_FAILED;
    }
    waiters_wake(&r->waiters);
}

void order_requests_wake(struct order_requests *o)
{
    for (size_t i = 0; i < ORDER_REQUESTS_MAX && i < o->next; i++) {
        waiters_wake(&o->ring[i].waiters);
    }
}
