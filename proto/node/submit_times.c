#include "proto/node/submit_times.h"

#include "base/check.h"
#include "proto/node.pb-c.h"

size_t submit_times_write(const struct submit_times *t, uint8_t out[static SUBMIT_TIMES_SIZE_MAX])
{
    Holdfast__FollowerTimes followers[SUBMIT_TIMES_FOLLOWERS_MAX];
    Holdfast__FollowerTimes *pointers[SUBMIT_TIMES_FOLLOWERS_MAX];
    Holdfast__SubmitTimes times = HOLDFAST__SUBMIT_TIMES__INIT;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    times.node = t->node;
    times.came_ns = t->came_ns;
    times.proposed_ns = t->proposed_ns;
    times.stored_ns = t->stored_ns;
    times.committed_ns = t->committed_ns;
    times.answered_ns = t->answered_ns;
    times.n_followers = t->followers_count;
    times.followers = pointers;
    for (uint32_t i = 0; i < t->followers_count; i++) {
        followers[i] = (Holdfast__FollowerTimes)HOLDFAST__FOLLOWER_TIMES__INIT;
        followers[i].node = t->followers[i].node;
        followers[i].acknowledged_ns = t->followers[i].acknowledged_ns;
        followers[i].held_ns = t->followers[i].held_ns;
        pointers[i] = &followers[i];
    }
    response.times = &times;
    CHECK(holdfast__response__get_packed_size(&response) <= SUBMIT_TIMES_SIZE_MAX);
    return holdfast__response__pack(&response, out);
}

int submit_times_read(struct submit_times *t, const void *data, size_t size)
{
    *t = (struct submit_times){0};
    Holdfast__SubmitTimes *m = holdfast__submit_times__unpack(NULL, size, data);
    if (m == NULL) {
        return -1;
    }
    t->node = m->node;
    t->came_ns = m->came_ns;
    t->proposed_ns = m->proposed_ns;
    t->stored_ns = m->stored_ns;
    t->committed_ns = m->committed_ns;
    t->answered_ns = m->answered_ns;
    for (size_t i = 0; i < m->n_followers && i < SUBMIT_TIMES_FOLLOWERS_MAX; i++) {
        t->followers[t->followers_count++] = (struct submit_times_follower){
            m->followers[i]->node, m->followers[i]->acknowledged_ns, m->followers[i]->held_ns};
    }
    holdfast__submit_times__free_unpacked(m, NULL);
    return 0;
}
