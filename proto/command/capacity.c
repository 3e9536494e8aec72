#include "proto/command/capacity.h"

#include "base/check.h"

const char *engine_limit_name(enum engine_limit l)
{
    static const char *const names[] = {
        "none",        "skus_max",        "sales_max",  "users_max",  "eligibilities_max",
        "orders_max",  "idempotency_max", "leases_max", "events_max", "payments_to_return",
        "sale_changes"};
    return (unsigned)l < ARRAY_COUNT(names) ? names[l] : "unknown";
}

uint32_t command_limits_get(const struct command_limits *l, enum engine_limit which)
{
    CHECK(which >= LIMIT_SKUS && which <= LIMIT_EVENTS);
    return ((const uint32_t *)l)[which - LIMIT_SKUS];
}

void command_limits_set(struct command_limits *l, enum engine_limit which, uint32_t value)
{
    CHECK(which >= LIMIT_SKUS && which <= LIMIT_EVENTS);
    ((uint32_t *)l)[which - LIMIT_SKUS] = value;
}

bool command_limits_raise(struct command_limits *l, const struct command_limits *by)
{
    bool raised = false;
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) {
        if (command_limits_get(by, i) > command_limits_get(l, i)) {
            command_limits_set(l, i, command_limits_get(by, i));
            raised = true;
        }
    }
    return raised;
}
