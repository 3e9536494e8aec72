/* What the state machine counts for metrics and audit. */
#ifndef ENGINE_STATS_H
#define ENGINE_STATS_H

#include <stdint.h>

#include "proto/command/command_kind.h"
#include "proto/command/reply.h"

struct engine_stats {
    uint64_t skus, sales, users, eligibilities, orders, orders_pending, idempotency_keys, leases,
        denials, events;
    uint64_t commands[COMMAND_KIND_MAX + 1]; /* since the process started: not part of the state */
    uint64_t results[RESULT_MAX + 1];
    uint64_t replays, expired_reservations;
    uint64_t orders_placed; /* without those that took the place of another */
    uint64_t orders_paid;   /* without those that an exchange created */
    int64_t expiry_lag_ms;  /* how late the last reservation ended: 0 unless more was due at once */
};

#endif
