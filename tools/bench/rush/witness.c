#include "tools/bench/rush/witness.h"

#include <stdlib.h>

#include "base/check.h"

void witness_init(struct witness *w, uint32_t end_ms)
{
    *w = (struct witness){.end_ms = end_ms};
    w->free = check_calloc(end_ms + (size_t)1, sizeof *w->free);
    w->held = check_calloc(end_ms + (size_t)1, sizeof *w->held);
    w->refused = check_calloc(end_ms + (size_t)1, sizeof *w->refused);
}

void witness_close(struct witness *w)
{
    free(w->free);
    free(w->held);
    free(w->refused);
}

/* after: what is only certain at the end of a millisecond counts from the next one on. */
static void change(const struct witness *w, int32_t *by_ms, uint32_t ms, uint32_t after, int by)
{
    if (ms <= w->end_ms && ms + after <= w->end_ms) {
        by_ms[ms + after] += by;
    }
}

void witness_granted(struct witness *w, uint32_t sent_ms, uint32_t answered_ms)
{
    change(w, w->free, sent_ms, 0, -1);
    change(w, w->held, answered_ms, 1, 1);
}

void witness_returned(struct witness *w, uint32_t may_ms, uint32_t known_ms)
{
    change(w, w->held, may_ms, 0, -1);
    change(w, w->free, known_ms, 1, 1);
}

void witness_refused(struct witness *w, uint32_t sent_ms, uint32_t answered_ms)
{
    if (answered_ms <= w->end_ms && w->refused[answered_ms] <= sent_ms) {
        w->refused[answered_ms] = sent_ms + 1;
    }
}

uint64_t witness_count_wrong(const struct witness *w, uint64_t stock)
{
    uint64_t wrong = 0;
    int64_t free = (int64_t)stock;
    int64_t none_ms = INT64_MIN; /* the last moment at which there may have been none */
    for (uint32_t ms = 0; ms <= w->end_ms; ms++) {
        free += w->free[ms];
        none_ms = free <= 0 ? ms : none_ms;
        wrong += w->refused[ms] != 0 && none_ms < (int64_t)w->refused[ms] - 1 - WITNESS_ALLOWED_MS;
    }
    return wrong;
}

uint64_t witness_count_oversold(const struct witness *w, uint64_t stock)
{
    int64_t held = 0, most = 0;
    for (uint32_t ms = 0; ms <= w->end_ms; ms++) {
        held += w->held[ms];
        most = held > most ? held : most;
    }
    return most > (int64_t)stock ? (uint64_t)most - stock : 0;
}
