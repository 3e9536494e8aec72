/* See shared_lock.h. The kernel releases a robust mutex when its holder ends. */
#include "net/shared_lock.h"

#include <errno.h>

#include "base/check.h"

#define TRIES 100 /* a holder on another core is done sooner than this process could sleep */

void shared_lock_init(struct shared_lock *l)
{
    pthread_mutexattr_t attributes;
    CHECK(pthread_mutexattr_init(&attributes) == 0);
    CHECK(pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED) == 0);
    CHECK(pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST) == 0);
    CHECK(pthread_mutex_init(&l->mutex, &attributes) == 0);
    CHECK(pthread_mutexattr_destroy(&attributes) == 0);
}

bool shared_lock_take(struct shared_lock *l)
{
    int error = EBUSY;
    for (unsigned i = 0; error == EBUSY && i < TRIES; i++) {
        error = pthread_mutex_trylock(&l->mutex);
    }
    if (error == EBUSY) {
        error = pthread_mutex_lock(&l->mutex);
    }
    CHECK(error == 0 || (error == EOWNERDEAD && pthread_mutex_consistent(&l->mutex) == 0));
    return error == 0;
}

void shared_lock_release(struct shared_lock *l)
{
    CHECK(pthread_mutex_unlock(&l->mutex) == 0);
}
