/* capacity: the limits of the state machine, agreed by all replicas. */
#ifndef PROTO_CAPACITY_H
#define PROTO_CAPACITY_H

#include <stdbool.h>
#include <stdint.h>

#define LIMIT_VALUE_MAX (1u << 28) /* of each capacity */

/* Which limit a RESULT_CAPACITY is about, in `detail`. Wire values. LIMIT_NONE: COMMAND_INIT was not applied yet. */
enum engine_limit {
    LIMIT_NONE = 0,
    LIMIT_SKUS = 1,
    LIMIT_SALES = 2,
    LIMIT_USERS = 3,
    LIMIT_ELIGIBILITIES = 4,
    LIMIT_ORDERS = 5,
    LIMIT_IDEMPOTENCY = 6,
    LIMIT_LEASES = 7,
    LIMIT_EVENTS = 8,
    LIMIT_RETURNS = 9,
    LIMIT_SALE_CHANGES = 10, /* not yet persisted: BACKLOG_FULL, never a detail of CAPACITY */
};
const char *engine_limit_name(enum engine_limit l); /* "orders_max" */

/* Agreed by all replicas: part of the replicated state. Those from skus_max to events_max stand in the order of enum
 * engine_limit. */
struct command_limits {
    uint32_t skus_max;
    uint32_t sales_max;
    uint32_t users_max; /* users with an eligibility, order, strike or denial */
    uint32_t eligibilities_max;
    uint32_t orders_max;      /* orders in memory: live, or finished and still retained */
    uint32_t idempotency_max; /* remembered keys of commands that are not orders, and refusals */
    uint32_t leases_max;
    uint32_t events_max; /* events not yet persisted: the backlog before BACKLOG_FULL */
    uint32_t expiries_per_batch_max;
    /* after its command, or after the end of the sale it names */
    uint64_t idempotency_retention_ms;
};
uint32_t command_limits_get(const struct command_limits *l, enum engine_limit which);
void command_limits_set(struct command_limits *l, enum engine_limit which, uint32_t value);
/* Raises each capacity that is larger in `by`. Returns whether there was one. */
bool command_limits_raise(struct command_limits *l, const struct command_limits *by);

#endif
