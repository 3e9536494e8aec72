/* admission: who may have how much of this gateway.
 *
 * Shares need no setting. Of the places for requests, each class (limits.h) may hold as many as are free, so it
 * never takes more than half, and each client, in each class, as many as are left of that: whatever the others do,
 * somebody who has little finds room. API keys are the shop's own programs, and may use up what a class has.
 * A client is whoever has authenticated, else an address. Limits are what an operator adds.
 *
 * Anonymous requests are counted apart from the others in every class, and together they leave a quarter of the
 * places. A request whose body is still arriving counts only against its own client.
 *
 * A limit checks an anonymous request against the total of all requests, and an authenticated one against the
 * authenticated ones alone. The total can thus exceed the limit by one burst, which anonymous requests then wait out.
 * A sixteenth of the rate of an `all` limit is reserved for them, except for forged payment events.
 *
 * Workers count limits together, in shared memory. Each has its own places and shares them out by itself, so a request
 * that meets no limit touches nothing shared.
 *
 * Happy path: admission_announce if it may have to wait after its head → admission_enter when the request is complete →
 * it runs → admission_leave.
 *
 * Knows no route and no HTTP: routes are numbers, names are hashes. */
#ifndef GATEWAY_ADMISSION_H
#define GATEWAY_ADMISSION_H

#include "gateway/admission/limits.h"
#include "gateway/admission/tally.h"

#define ADMISSION_ANONYMOUS_MAX 12288 /* places, however many the worker has */

enum admission_verdict {
    ADMISSION_GRANTED,
    ADMISSION_CLIENT_FULL, /* this client holds its share, or a limit's at-once */
    ADMISSION_CLASS_FULL,  /* the gateway has no place for such requests now */
    ADMISSION_TOO_FAST,    /* a limit's rate */
    ADMISSION_VERDICTS,
};

/* One request. Zeroed before the first call; admission's own after that. */
struct admission_ticket {
    /* set by the caller */
    enum request_class class;
    int route;
    uint64_t address;  /* admission_name of it */
    uint64_t caller;   /* admission_name of it; 0: nobody has authenticated */
    bool is_user;      /* caller is a user, not an API key */
    bool is_anonymous; /* its sender has shown no token, key or signature */
    bool is_stream;    /* class_places does not apply, because streams have a limit of their own */
    /* what admission says */
    const struct limit *limit; /* that refused, or is nearest to do so; NULL: none */
    struct rate_state state;   /* of limit, if it has a rate */
    /* its own */
    bool announced, entered;
    unsigned generation;
    unsigned counted_count;
    uint64_t *counted; /* the names under which at-once limits count it */
};

struct admission {
    uint64_t places; /* of this worker; set by the owner */
    /* A further limit for the anonymous requests of a class, or 0; set by the owner. */
    uint64_t class_places[CLASSES];
    /* for the owner to read */
    uint64_t count, class_count[CLASSES];
    uint64_t refused[ADMISSION_VERDICTS];
    /* private */
    uint64_t seed;
    uint64_t anonymous_count, anonymous_class_count[CLASSES];
    struct tally clients, arriving;
    struct admission_shared *shared;
    struct tally *at_once; /* this worker's, in shared */
    struct limit limits[LIMITS_MAX];
    size_t limits_count;
    unsigned generation; /* of the limits */
};

/* Before the first fork. */
struct admission_shared *admission_shared_create(unsigned workers);
/* The worker has ended: its requests no longer count against at-once limits. False: the lock is busy. */
bool admission_shared_forget_worker(struct admission_shared *s, unsigned worker);
void admission_shared_destroy(struct admission_shared *s);

void admission_init(struct admission *a, struct admission_shared *shared, unsigned worker);
void admission_close(struct admission *a);

/* From now on these limits count. Limits that stay go on with what they have counted. */
void admission_set_limits(struct admission *a, const struct limit *limits, size_t count);

/* The hash by which a client is known. Never 0. kind keeps addresses, users and keys apart. */
uint64_t admission_name(const struct admission *a, unsigned kind, const void *name, size_t size);

/* Whether the request's body is worth reading. It takes no place and nothing of a limit, but
 * admission_leave is due. */
enum admission_verdict admission_announce(struct admission *a, struct admission_ticket *t,
                                          struct str sale, uint64_t now_ns);
/* Whether the request may run; sale: "" when it is of none, or not known yet. Refused: nothing is
 * counted, and admission_leave does nothing. */
enum admission_verdict admission_enter(struct admission *a, struct admission_ticket *t,
                                       struct str sale, uint64_t now_ns);
/* The sale became known after admission_enter: only the limits of this sale are looked at. Refused: the
 * request must not run; admission_leave is due as before. */
enum admission_verdict admission_enter_sale(struct admission *a, struct admission_ticket *t,
                                            struct str sale, uint64_t now_ns);
void admission_leave(struct admission *a, struct admission_ticket *t);

#endif
