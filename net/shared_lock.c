/* See shared_lock.h. The kernel releases a robust mutex when its holder ends. */
#include "net/shared_lock.h"

#include <errno.h>
#include <time.h>

#include "base/check.h"

#define TRIES    100 /* a holder on another core is done sooner than this process could sleep */
#define SLEEP_NS 50000000

void shared_lock_init(struct shared_lock *l)
{
    pthread_mutexattr_t attributes;
    CHECK(pthread_mutexattr_init(&attributes) == 0);
    CHECK(pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED) == 0);
    CHECK(pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST) == 0);
    CHECK(pthread_mutex_init(&l->mutex, &attributes) == 0);
    CHECK(pthread_mutexattr_destroy(&attributes) == 0);
}

/* error: of the call that has taken the lock. */
static bool settle(struct shared_lock *l, int error)
{
    CHECK(error == 0 || (error == EOWNERDEAD && pthread_mutex_consistent(&l->mutex) == 0));
    return error == 0;
}

bool shared_lock_try(struct shared_lock *l, bool *is_intact)
{
    for (unsigned i = 0; i < TRIES; i++) {
        int error = pthread_mutex_trylock(&l->mutex);
        if (error != EBUSY) {
            *is_intact = settle(l, error);
            return true;
        }
    }
    return false;
}

/* A release wakes one waiter. If that one is stopped before it runs, nobody wakes the others, so they sleep
 * only for a while. */
bool shared_lock_take(struct shared_lock *l)
{
    bool is_intact;
    while (!shared_lock_try(l, &is_intact)) {
        struct timespec until;
        CHECK(clock_gettime(CLOCK_REALTIME, &until) == 0);
        until.tv_nsec += SLEEP_NS;
        until.tv_sec += until.tv_nsec / 1000000000;
        until.tv_nsec %= 1000000000;
        int error = pthread_mutex_timedlock(&l->mutex, &until);
        if (error != ETIMEDOUT) {
            return settle(l, error);
        }
    }
    return is_intact;
}

void shared_lock_release(struct shared_lock *l)
{
    CHECK(pthread_mutex_unlock(&l->mutex) == 0);
}
