/* orders: the newest orders of a script, for the generator. They are kept as PostgreSQL would have them, which outlasts their
 * time in memory. */
#ifndef TESTS_FUZZ_SCRIPT_ORDERS_H
#define TESTS_FUZZ_SCRIPT_ORDERS_H

#include "tests/generator/generator.h"

#define SCRIPT_ORDERS 8

struct script_orders {
    const struct engine *engine;
    struct script_order {
        uint64_t id;
        char payment[KEY_SIZE_MAX + 1];
        uint8_t recall[6144]; /* an encoded COMMAND_ORDER_RECALL */
        size_t recall_size;
    } orders[SCRIPT_ORDERS];
    uint32_t count;
    uint64_t next_event;
};

/* Reads the new events. Call it after each batch. */
void script_orders_observe(struct script_orders *s);
struct generator_orders script_orders_source(struct script_orders *s);

#endif
