/* shared_lock: a mutex in memory that several processes have mapped. It survives the death of its holder.
 *
 * It is meant for a few instructions without a system call. A free lock is taken without a system call, too. */
#ifndef NET_SHARED_LOCK_H
#define NET_SHARED_LOCK_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

struct shared_lock {
    pthread_mutex_t mutex;
};

/* Once, before another process uses it. */
void shared_lock_init(struct shared_lock *l);
/* Returns false if the previous holder died with the lock. The caller has it in both cases, and repairs what it protects
 * unless that is valid after each single store. */
bool shared_lock_take(struct shared_lock *l);
/* Never waits. Returns whether the caller has the lock; *is_intact is then what shared_lock_take would return. */
bool shared_lock_try(struct shared_lock *l, bool *is_intact);
void shared_lock_release(struct shared_lock *l);

/* A holder that dies has made either all stores before this point, or none of those after it. */
static inline void shared_lock_order_stores(void)
{
    atomic_thread_fence(memory_order_release);
}

#endif
