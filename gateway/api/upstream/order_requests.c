/* Owns: a ring of the latest asynchronous order requests and an index over it, which all workers share. The oldest makes
 * room for the newest, unless it is still pending.
 *
 * Failure modes: a worker dies → its attempts may have happened, so the engine is asked. It dies with the lock → the next
 * holder rebuilds the index, and discards the outcome that was being written.
 *
 * Refuses: to be the truth. After its entry is gone, or at another gateway, the engine answers. */
#include "gateway/api/upstream/order_requests.h"

#include <stdlib.h>
#include <xxhash.h>

#include "gateway/admission/shared_memory.h"
#include "net/client/client_shared.h"
#include "net/shared_lock.h"

#define BUCKETS 16384

/* Another worker cannot wake a waiter, who therefore looks again after a part of the time that has passed so far. */
#define LOOK_PARTS  8
#define LOOK_MIN_MS 2
#define LOOK_MAX_MS 250

struct order_request_slot {
    bool used;
    bool maybe;        /* an attempt may have happened */
    uint64_t content;  /* hash of the request's body */
    uint64_t since_ms; /* uv_now of the latest attempt */
    uint64_t hash;
    char scope[SCOPE_SIZE_MAX + 1], key[KEY_SIZE_MAX + 1];
    struct order_request_slot *next; /* of the same bucket */
    struct order_request request;
};

struct table {
    struct shared_lock lock;
    struct order_request_slot *changing; /* by the holder of the lock */
    uint64_t next;                       /* slot to be taken next, modulo the ring */
    struct order_request_slot *buckets[BUCKETS];
    struct order_request_slot ring[ORDER_REQUESTS_MAX];
    uint32_t attempts[]; /* whose outcome is not known yet: by slot, then by worker */
};

/* Each process has its own, from the fork on. */
struct order_requests {
    struct table *table;
    unsigned workers;
    struct waiters waiters[ORDER_REQUESTS_MAX]; /* by slot */
};

static size_t table_size(unsigned workers)
{
    return sizeof(struct table) + (size_t)workers * ORDER_REQUESTS_MAX * sizeof(uint32_t);
}

struct order_requests *order_requests_create(unsigned workers)
{
    struct order_requests *o = check_calloc(1, sizeof *o); /* untouched pages cost nothing */
    o->workers = workers;
    o->table = shared_memory_create(table_size(workers));
    shared_lock_init(&o->table->lock);
    return o;
}

void order_requests_destroy(struct order_requests *o)
{
    shared_memory_destroy(o->table, table_size(o->workers));
    free(o);
}

/* ---- the table ---- */

static uint32_t *attempts_of(const struct order_requests *o, const struct order_request_slot *s)
{
    return &o->table->attempts[(size_t)(s - o->table->ring) * o->workers];
}

static bool has_attempts(const struct order_requests *o, const struct order_request_slot *s)
{
    for (unsigned i = 0; i < o->workers; i++) {
        if (attempts_of(o, s)[i] > 0) {
            return true;
        }
    }
    return false;
}

static size_t slots_touched(const struct table *t)
{
    return t->next < ORDER_REQUESTS_MAX ? (size_t)t->next : ORDER_REQUESTS_MAX;
}

static void link_slot(struct table *t, struct order_request_slot *s)
{
    s->next = t->buckets[s->hash % BUCKETS];
    t->buckets[s->hash % BUCKETS] = s;
}

static void unlink_slot(struct table *t, const struct order_request_slot *s)
{
    struct order_request_slot **at = &t->buckets[s->hash % BUCKETS];
    while (*at != s) {
        at = &(*at)->next;
    }
    *at = s->next;
}

static void repair(struct order_requests *o)
{
    struct table *t = o->table;
    if (t->changing != NULL) {
        t->changing->maybe = true;
        t->changing->request.state =
            has_attempts(o, t->changing) ? ORDER_REQUEST_PENDING : ORDER_REQUEST_UNKNOWN;
    }
    if (t->next > 0 && !t->ring[(t->next - 1) % ORDER_REQUESTS_MAX].used) {
        t->next--; /* The slot was taken but not filled, and would stay empty for a whole turn. */
    }
    memset(t->buckets, 0, sizeof t->buckets);
    for (size_t i = 0; i < slots_touched(t); i++) {
        if (t->ring[i].used) {
            link_slot(t, &t->ring[i]);
        }
    }
}

static void begin_change(struct table *t, struct order_request_slot *s)
{
    shared_lock_order_stores();
    t->changing = s;
    shared_lock_order_stores();
}

static struct table *lock(struct order_requests *o)
{
    if (!shared_lock_take(&o->table->lock)) {
        repair(o);
    }
    return o->table;
}

static void unlock(struct table *t)
{
    begin_change(t, NULL);
    shared_lock_release(&t->lock);
}

static uint64_t hash_of(struct str scope, struct str key)
{
    return XXH3_64bits_withSeed(key.ptr, key.len, XXH3_64bits(scope.ptr, scope.len));
}

static struct order_request_slot *find(const struct table *t, struct str scope, struct str key)
{
    uint64_t hash = hash_of(scope, key);
    struct order_request_slot *s = t->buckets[hash % BUCKETS];
    while (s != NULL && !(s->hash == hash && str_equal(str_from(s->scope), scope) &&
                          str_equal(str_from(s->key), key))) {
        s = s->next;
    }
    return s;
}

/* NULL: the oldest is still pending. */
static struct order_request_slot *add(struct order_requests *o, struct str scope, struct str key)
{
    struct table *t = o->table;
    struct order_request_slot *s = &t->ring[t->next % ORDER_REQUESTS_MAX];
    if (has_attempts(o, s)) {
        return NULL;
    }
    if (s->used) {
        unlink_slot(t, s);
    }
    s->used = false;
    begin_change(t, s);
    t->next++;
    s->maybe = false;
    s->request.until_ms = 0;
    s->hash = hash_of(scope, key);
    str_copy(s->scope, sizeof s->scope, scope);
    str_copy(s->key, sizeof s->key, key);
    shared_lock_order_stores();
    s->used = true;
    link_slot(t, s);
    return s;
}

/* ---- attempts ---- */

/* What the same request gets whenever it is sent again. */
static bool is_for_good(enum client_outcome outcome, const struct reply *reply)
{
    return outcome == CLIENT_OK && !order_reply_leaves_key_free(reply);
}

static bool has_failed(const struct order_request *r)
{
    return r->state == ORDER_REQUEST_FAILED ||
           (r->state == ORDER_REQUEST_ANSWERED && !is_for_good(CLIENT_OK, &r->reply));
}

enum order_tracking order_requests_track(struct exchange *x)
{
    struct order_requests *o = x->gateway->shared->order_requests;
    uint64_t content = XXH3_64bits(x->http.request.body.ptr, x->http.request.body.len);
    struct table *t = lock(o);
    struct order_request_slot *s = find(t, x->scope, x->key);
    if (s != NULL && !has_failed(&s->request) && s->content != content) {
        unlock(t);
        return ORDER_KEY_HAS_OTHER;
    }
    s = s != NULL ? s : add(o, x->scope, x->key);
    if (s != NULL) {
        begin_change(t, s);
        s->request.state = ORDER_REQUEST_PENDING;
        s->content = content;
        s->since_ms = uv_now(x->gateway->http.loop);
        attempts_of(o, s)[x->gateway->worker]++;
    }
    unlock(t);
    x->tracked = s;
    return s != NULL ? ORDER_TRACKED : ORDER_TOO_MANY_PENDING;
}

void order_requests_promise(const struct exchange *x, int64_t until_ms)
{
    struct table *t = lock(x->gateway->shared->order_requests);
    struct order_request *r = &x->tracked->request;
    r->until_ms = until_ms > r->until_ms ? until_ms : r->until_ms;
    unlock(t);
}

static void finish(struct exchange *x, enum client_outcome outcome, const struct reply *reply,
                   const struct lacking_claim *lacking)
{
    struct gateway *g = x->gateway;
    struct order_requests *o = g->shared->order_requests;
    struct order_request_slot *s = x->tracked;
    struct order_request *r = &s->request;
    x->tracked = NULL;
    wait_cancel(x);
    struct table *t = lock(o);
    begin_change(t, s);
    attempts_of(o, s)[g->worker]--;
    s->maybe = s->maybe || outcome == CLIENT_UNKNOWN;
    if (!is_for_good(outcome, reply) && (has_attempts(o, s) || r->state != ORDER_REQUEST_PENDING)) {
        unlock(t);
        return; /* another attempt tells more, or has told it */
    }
    if (outcome == CLIENT_OK) {
        r->reply = *reply;
        r->cluster = client_cluster_tag(g->client);
        r->answered_ms = uv_now(g->http.loop);
        r->state = ORDER_REQUEST_ANSWERED;
    } else {
        r->state = s->maybe ? ORDER_REQUEST_UNKNOWN : ORDER_REQUEST_FAILED;
    }
    if (lacking != NULL) {
        r->lacking = *lacking;
    }
    unlock(t);
    waiters_wake(&o->waiters[s - t->ring]);
}

void order_requests_finish(struct exchange *x, enum client_outcome outcome,
                           const struct reply *reply)
{
    finish(x, outcome, reply, NULL);
}

void order_requests_finish_lacking(struct exchange *x, const struct reply *reply,
                                   const struct lacking_claim *lacking)
{
    finish(x, CLIENT_OK, reply, lacking);
}

bool order_requests_forget_worker(struct order_requests *o, unsigned worker)
{
    struct table *t = o->table;
    bool is_intact;
    CHECK(worker < o->workers);
    if (!shared_lock_try(&t->lock, &is_intact)) {
        return false;
    }
    if (!is_intact) {
        repair(o);
    }
    for (size_t i = 0; i < slots_touched(t); i++) {
        struct order_request_slot *s = &t->ring[i];
        if (attempts_of(o, s)[worker] > 0) {
            attempts_of(o, s)[worker] = 0;
            s->maybe = true;
            if (s->request.state == ORDER_REQUEST_PENDING && !has_attempts(o, s)) {
                s->request.state = ORDER_REQUEST_UNKNOWN;
            }
        }
    }
    unlock(t);
    return true;
}

/* ---- who asks ---- */

bool order_requests_find(const struct exchange *x, struct str key, struct order_request *out)
{
    struct table *t = lock(x->gateway->shared->order_requests);
    const struct order_request_slot *s = find(t, x->scope, key);
    if (s != NULL) {
        *out = s->request;
        out->slot = (size_t)(s - t->ring);
        out->since_ms = s->since_ms;
    }
    unlock(t);
    return s != NULL && (out->state != ORDER_REQUEST_ANSWERED ||
                         out->cluster == client_cluster_tag(x->gateway->client));
}

void order_requests_wait(struct exchange *x, const struct order_request *r, uint64_t until_ms,
                         void (*woken)(struct exchange *x))
{
    struct order_requests *o = x->gateway->shared->order_requests;
    if (o->workers > 1) {
        uint64_t now_ms = uv_now(x->gateway->http.loop);
        uint64_t part_ms = now_ms > r->since_ms ? (now_ms - r->since_ms) / LOOK_PARTS : 0;
        uint64_t look_ms = now_ms + LOOK_MIN_MS + (part_ms < LOOK_MAX_MS ? part_ms : LOOK_MAX_MS);
        until_ms = look_ms < until_ms ? look_ms : until_ms;
    }
    wait_begin(x, until_ms, &o->waiters[r->slot], woken);
}

void order_requests_wake(struct order_requests *o)
{
    for (size_t i = 0; i < ORDER_REQUESTS_MAX; i++) {
        if (o->waiters[i].count > 0) {
            waiters_wake(&o->waiters[i]);
        }
    }
}
