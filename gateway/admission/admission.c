#include "gateway/admission/admission.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>
#include <xxhash.h>

#include "base/check.h"
#include "gateway/admission/shared_memory.h"
#include "net/shared_lock.h"

#define AT_ONCE_SLOTS (1u << 20) /* of each worker; half of them can be used */

#define RESERVE_PART 16 /* of the rate of an `all` limit, for anonymous requests */

enum step {
    STEP_ANNOUNCE, /* limits are checked, but do not count the request */
    STEP_ENTER,
    STEP_SALE, /* only the limits of one sale apply */
};

struct admission_shared {
    uint64_t seed;
    unsigned workers;
    struct rates *rates;
    struct tally_slot *slots; /* of at_once */
    struct shared_lock lock;  /* for rates and at_once */
    struct tally at_once[];   /* by worker, so that a dead one's can be dropped */
};

static size_t shared_size(unsigned workers)
{
    return sizeof(struct admission_shared) + workers * sizeof(struct tally);
}

static size_t slots_size(unsigned workers)
{
    return (size_t)workers * AT_ONCE_SLOTS * sizeof(struct tally_slot);
}

struct admission_shared *admission_shared_create(unsigned workers)
{
    struct admission_shared *s = shared_memory_create(shared_size(workers));
    CHECK(uv_random(NULL, NULL, &s->seed, sizeof s->seed, 0, NULL) == 0);
    s->workers = workers;
    s->rates = rates_create();
    s->slots = shared_memory_create(slots_size(workers));
    shared_lock_init(&s->lock);
    for (unsigned i = 0; i < workers; i++) {
        CHECK(admission_shared_forget_worker(s, i));
    }
    return s;
}

bool admission_shared_forget_worker(struct admission_shared *s, unsigned worker)
{
    bool is_intact;
    CHECK(worker < s->workers);
    if (!shared_lock_try(&s->lock, &is_intact)) {
        return false;
    }
    tally_init_in(&s->at_once[worker], s->slots + (size_t)worker * AT_ONCE_SLOTS, AT_ONCE_SLOTS);
    shared_lock_release(&s->lock);
    return true;
}

void admission_shared_destroy(struct admission_shared *s)
{
    rates_destroy(s->rates);
    shared_memory_destroy(s->slots, slots_size(s->workers));
    shared_memory_destroy(s, shared_size(s->workers));
}

void admission_init(struct admission *a, struct admission_shared *shared, unsigned worker)
{
    CHECK(worker < shared->workers);
    tally_init(&a->clients);
    tally_init(&a->arriving);
    a->shared = shared;
    a->at_once = &shared->at_once[worker];
    a->seed = shared->seed;
}

void admission_close(struct admission *a)
{
    tally_close(&a->clients);
    tally_close(&a->arriving);
}

void admission_set_limits(struct admission *a, const struct limit *limits, size_t count)
{
    CHECK(count <= LIMITS_MAX);
    memcpy(a->limits, limits, count * sizeof *limits);
    a->limits_count = count;
    a->generation++;
}

uint64_t admission_name(const struct admission *a, unsigned kind, const void *name, size_t size)
{
    uint64_t hash = XXH3_64bits_withSeed(name, size, a->seed + kind);
    return hash != 0 ? hash : 1;
}

/* ---- limits ---- */

/* Whom the limit counts here; 0: the limit is not for this caller. */
static uint64_t subject_of(const struct limit *l, const struct admission_ticket *t)
{
    switch (l->subject) {
    case LIMIT_ADDRESS:
        return t->caller == 0 || l->with_token ? t->address : 0;
    case LIMIT_USER:
        return t->is_user ? t->caller : 0;
    case LIMIT_KEY:
        return t->is_user ? 0 : t->caller;
    case LIMIT_ALL:
        return 1;
    }
    CHECK_UNREACHABLE();
}

/* The name of a subject under this limit. */
static uint64_t name_under(const struct admission *a, const struct limit *l, uint64_t subject)
{
    return XXH3_64bits_withSeed(l->text, strlen(l->text), a->seed ^ subject);
}

static bool applies(const struct limit *l, const struct admission_ticket *t, struct str sale,
                    bool sale_only)
{
    bool right_sale = l->sale[0] == '\0' ? !sale_only : str_equal(str_from(l->sale), sale);
    return right_sale && (l->classes >> t->class & 1) && (l->route < 0 || l->route == t->route) &&
           subject_of(l, t) != 0;
}

/* Remembers the limit that leaves least room, for the answer to tell. */
static void note_nearest(struct admission_ticket *t, const struct limit *l,
                         const struct rate_state *state)
{
    if (t->limit == NULL || state->remaining < t->state.remaining) {
        t->limit = l;
        t->state = *state;
    }
}

static enum admission_verdict refuse(struct admission *a, struct admission_ticket *t,
                                     enum admission_verdict verdict, const struct limit *l,
                                     struct rate_state state)
{
    a->refused[verdict]++;
    t->limit = l;
    t->state = state;
    return verdict;
}

/* A limit that applies to a request, and a name under which it counts the request. The name of a total is the
 * complement of that of the authenticated requests, and the next number names its reserve. */
struct match {
    const struct limit *limit;
    uint64_t name;
    bool can_refuse;
};

/* Too fast for this limit. A limit of each user is about one person; all others are about many, who are not to come
 * again at one time. */
static enum admission_verdict put_off(struct admission *a, struct admission_ticket *t,
                                      const struct match *m, uint64_t now_ns)
{
    const struct limit *l = m->limit;
    struct rate_state state = rates_look(a->shared->rates, m->name, &l->rate, now_ns);
    if (l->subject != LIMIT_USER) {
        state.wait_ns = rates_put_off(a->shared->rates, m->name, &l->rate, now_ns);
    }
    return refuse(a, t, ADMISSION_TOO_FAST, l, state);
}

static bool is_full(const struct admission *a, const struct match *m, size_t names)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < a->shared->workers; i++) {
        count += tally_count(&a->shared->at_once[i], m->name);
    }
    return count >= m->limit->at_once || !tally_has_room(a->at_once, names);
}

/* Without a reserve, buyers at the full rate would keep a cache from renewing the sale that they poll. */
static bool has_reserve(const struct admission_ticket *t, const struct limit *l)
{
    return t->is_anonymous && t->class != CLASS_ORDERS && l->subject == LIMIT_ALL &&
           l->rate.interval_ns != 0;
}

static struct rate reserve_of(const struct limit *l)
{
    return (struct rate){.interval_ns = RESERVE_PART * l->rate.interval_ns, .burst = 1};
}

static bool is_too_fast(const struct rates *rates, const struct admission_ticket *t,
                        const struct match *m, uint64_t now_ns)
{
    struct rate reserve = reserve_of(m->limit);
    if (has_reserve(t, m->limit) && rates_look(rates, m->name + 1, &reserve, now_ns).wait_ns == 0) {
        return false;
    }
    return rates_look(rates, m->name, &m->limit->rate, now_ns).wait_ns != 0;
}

/* What the total has no room for is charged to the authenticated requests, so that the rate holds. */
static void take_reserve(struct rates *rates, const struct match *total, uint64_t now_ns)
{
    struct rate reserve = reserve_of(total->limit);
    rates_take(rates, total->name + 1, &reserve, now_ns);
    if (rates_look(rates, total->name, &total->limit->rate, now_ns).wait_ns != 0) {
        rates_take(rates, ~total->name, &total->limit->rate, now_ns);
    }
}

/* With the lock. All limits are asked before any counts the request. */
static enum admission_verdict check_matches(struct admission *a, struct admission_ticket *t,
                                            const struct match *matches, size_t count,
                                            uint64_t now_ns)
{
    struct rates *rates = a->shared->rates;
    const struct match *too_fast = NULL;
    for (const struct match *m = matches; m < matches + count; m++) {
        const struct limit *l = m->limit;
        if (!m->can_refuse) {
            continue;
        }
        if (l->at_once != 0 && is_full(a, m, count)) {
            return refuse(a, t, ADMISSION_CLIENT_FULL, l, (struct rate_state){0});
        }
        /* Who exceeds a limit of its own does not stand in the way of those who wait for one they share. */
        if (l->rate.interval_ns != 0 && (too_fast == NULL || l->subject == LIMIT_USER) &&
            is_too_fast(rates, t, m, now_ns)) {
            too_fast = m;
        }
    }
    return too_fast != NULL ? put_off(a, t, too_fast, now_ns) : ADMISSION_GRANTED;
}

/* With the lock. */
static void count_matches(struct admission *a, struct admission_ticket *t,
                          const struct match *matches, size_t count, uint64_t now_ns)
{
    struct rates *rates = a->shared->rates;
    for (const struct match *m = matches; m < matches + count; m++) {
        const struct limit *l = m->limit;
        if (l->at_once != 0) {
            tally_add(a->at_once, m->name);
        }
        if (has_reserve(t, l)) {
            take_reserve(rates, m, now_ns);
        }
        if (l->rate.interval_ns != 0) {
            rates_take(rates, m->name, &l->rate, now_ns);
        }
        if (l->rate.interval_ns != 0 && m->can_refuse) {
            struct rate_state state = rates_look(rates, m->name, &l->rate, now_ns);
            note_nearest(t, l, &state);
        }
    }
}

static enum admission_verdict enter_limits(struct admission *a, struct admission_ticket *t,
                                           struct str sale, enum step step, uint64_t now_ns)
{
    struct match matches[2 * LIMITS_MAX];
    size_t count = 0;
    for (const struct limit *l = a->limits; l < a->limits + a->limits_count; l++) {
        if (!applies(l, t, sale, step == STEP_SALE)) {
            continue;
        }
        uint64_t name = name_under(a, l, subject_of(l, t));
        if (!t->is_anonymous) {
            matches[count++] = (struct match){.limit = l, .name = name, .can_refuse = true};
        }
        if (l->subject == LIMIT_ADDRESS || l->subject == LIMIT_ALL) { /* the total */
            matches[count++] =
                (struct match){.limit = l, .name = ~name, .can_refuse = t->is_anonymous};
        }
    }
    if (count == 0) {
        return ADMISSION_GRANTED;
    }
    (void)shared_lock_take(&a->shared->lock);
    enum admission_verdict verdict = check_matches(a, t, matches, count, now_ns);
    bool counts = verdict == ADMISSION_GRANTED && step != STEP_ANNOUNCE;
    if (counts) {
        count_matches(a, t, matches, count, now_ns);
    }
    shared_lock_release(&a->shared->lock);
    /* The names are kept, because the limits may be others when the request leaves. */
    for (size_t i = 0; counts && i < count; i++) {
        if (matches[i].limit->at_once != 0) {
            t->counted = check_realloc(t->counted, (t->counted_count + 1) * sizeof *t->counted);
            t->counted[t->counted_count++] = matches[i].name;
        }
    }
    return verdict;
}

static void leave_limits(struct admission *a, struct admission_ticket *t)
{
    (void)shared_lock_take(&a->shared->lock);
    while (t->counted_count > 0) {
        tally_remove(a->at_once, t->counted[--t->counted_count]);
    }
    shared_lock_release(&a->shared->lock);
    free(t->counted);
    t->counted = NULL;
}

/* ---- shares ---- */

/* Whose share it counts in. Each class has one of its own: who waits all day at some address does not cost its
 * neighbours their pages, and a balancer there finds the gateway healthy. */
static uint64_t client_of(const struct admission_ticket *t)
{
    uint64_t name = t->caller != 0 ? t->caller : t->address;
    return (t->is_anonymous ? ~name : name) + (uint64_t)t->class * 0x9E3779B97F4A7C15ull;
}

/* The places that count as free for this request. What is left for anonymous requests counts twice, so that their
 * first class gets half of all places like any other, and each further class still finds some. */
static uint64_t free_places(const struct admission *a, const struct admission_ticket *t)
{
    uint64_t free = a->places > a->count ? a->places - a->count : 0;
    if (!t->is_anonymous) {
        return free;
    }
    if (a->class_places[t->class] != 0 && !t->is_stream) {
        free = MIN(free, a->class_places[t->class]);
    }
    uint64_t anonymous_max = MIN(a->places - a->places / 4, ADMISSION_ANONYMOUS_MAX);
    return MIN(free, 2 * (anonymous_max - a->anonymous_count));
}

/* How many places this client may hold in the class of the request; 0: the class has none left. */
static uint64_t share_of(const struct admission *a, const struct admission_ticket *t)
{
    uint64_t free = free_places(a, t);
    if (t->class == CLASS_SERVICE && !t->is_anonymous) {
        return free;
    }
    uint64_t anonymous = a->anonymous_class_count[t->class];
    uint64_t taken = t->is_anonymous ? anonymous : a->class_count[t->class] - anonymous;
    if (free <= taken) {
        return 0;
    }
    if (t->caller != 0 && !t->is_user) {
        return free;
    }
    /* The last places go to one client each. Otherwise seven clients could take a thousand. */
    return free - taken < free / 5 ? 1 : free - taken;
}

static enum admission_verdict decide(struct admission *a, struct admission_ticket *t,
                                     struct str sale, enum step step, uint64_t now_ns)
{
    t->limit = NULL;
    uint64_t share = share_of(a, t);
    if (share == 0) {
        return refuse(a, t, ADMISSION_CLASS_FULL, NULL, (struct rate_state){0});
    }
    if (tally_count(step == STEP_ANNOUNCE ? &a->arriving : &a->clients, client_of(t)) >= share) {
        return refuse(a, t, ADMISSION_CLIENT_FULL, NULL, (struct rate_state){0});
    }
    t->generation = a->generation;
    return enter_limits(a, t, sale, step, now_ns);
}

enum admission_verdict admission_announce(struct admission *a, struct admission_ticket *t,
                                          struct str sale, uint64_t now_ns)
{
    enum admission_verdict verdict = decide(a, t, sale, STEP_ANNOUNCE, now_ns);
    if (verdict == ADMISSION_GRANTED) {
        t->announced = true;
        tally_add(&a->arriving, client_of(t));
    }
    return verdict;
}

static void end_arrival(struct admission *a, struct admission_ticket *t)
{
    if (t->announced) {
        t->announced = false;
        tally_remove(&a->arriving, client_of(t));
    }
}

enum admission_verdict admission_enter(struct admission *a, struct admission_ticket *t,
                                       struct str sale, uint64_t now_ns)
{
    end_arrival(a, t);
    enum admission_verdict verdict = decide(a, t, sale, STEP_ENTER, now_ns);
    if (verdict == ADMISSION_GRANTED) {
        t->entered = true;
        a->count++;
        a->class_count[t->class]++;
        a->anonymous_count += t->is_anonymous;
        a->anonymous_class_count[t->class] += t->is_anonymous;
        tally_add(&a->clients, client_of(t));
    }
    return verdict;
}

enum admission_verdict admission_enter_sale(struct admission *a, struct admission_ticket *t,
                                            struct str sale, uint64_t now_ns)
{
    return t->generation == a->generation ? enter_limits(a, t, sale, STEP_SALE, now_ns)
                                          : ADMISSION_GRANTED;
}

void admission_leave(struct admission *a, struct admission_ticket *t)
{
    end_arrival(a, t);
    if (!t->entered) {
        return;
    }
    t->entered = false;
    a->count--;
    a->class_count[t->class]--;
    a->anonymous_count -= t->is_anonymous;
    a->anonymous_class_count[t->class] -= t->is_anonymous;
    tally_remove(&a->clients, client_of(t));
    if (t->counted != NULL) {
        leave_limits(a, t);
    }
}
