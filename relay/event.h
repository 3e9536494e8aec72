/* event: one row of holdfast.outbox on its way to a sink (docs/reference/sql-columns.md#outbox). */
#ifndef RELAY_EVENT_H
#define RELAY_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"

#define EVENT_ID_SIZE 37 /* a UUID as text, with its NUL */

struct event {
    int64_t sequence;
    uint32_t shard;
    uint32_t attempts;                             /* that failed */
    bool retried;                                  /* it stands in `undelivered` */
    struct str id, type, aggregate, time, payload; /* each followed by a NUL */
};

#endif
