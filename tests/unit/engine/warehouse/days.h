/* days: random work in the shop and its warehouse. A seed always gives the same day. */
#ifndef TESTS_UNIT_ENGINE_WAREHOUSE_DAYS_H
#define TESTS_UNIT_ENGINE_WAREHOUSE_DAYS_H

#include "base/prng.h"
#include "tests/unit/engine/warehouse/returns.h"

/* What all days have done, so that a test can tell that they reach the interesting cases. */
struct day_totals {
    uint64_t shipments, shipments_refused, corrections, refunds, restocks, exchanges, disputes_won;
    uint64_t current_counts, outdated_counts, questions, failed_refunds;
};

struct day {
    struct warehouse warehouse;
    struct prng prng;
    struct day_totals *totals;
    bool has_failures; /* not on every day, so that they do not hide rarer violations */
};

void day_open(struct day *d, struct shop_backend *backend, uint32_t format, uint64_t seed,
              struct day_totals *totals);
/* Does one piece of work, and checks the shelves. */
enum violation day_step(struct day *d);

#endif
