/* See shared_state.h. */
#include "gateway/api/shared_state.h"

#include "base/check.h"
#include "gateway/admission/shared_memory.h"

struct shared_state {
    unsigned workers;
};

struct shared_state *shared_state_create(unsigned workers)
{
    struct shared_state *s = shared_memory_create(sizeof *s);
    s->workers = workers;
    return s;
}

void shared_state_forget_worker(struct shared_state *s, unsigned worker)
{
    CHECK(worker < s->workers);
}

void shared_state_destroy(struct shared_state *s)
{
    shared_memory_destroy(s, sizeof *s);
}
