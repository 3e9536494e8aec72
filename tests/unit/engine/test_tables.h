/* Tables that only the engine of side_tables.c has: one of each use (engine/state/schema.h). */
#ifndef TESTS_UNIT_ENGINE_TEST_TABLES_H
#define TESTS_UNIT_ENGINE_TEST_TABLES_H

#include <stdint.h>

struct order_note { /* more of an order */
    uint64_t text;
};
struct event_note { /* of an event, whose slots go round in a ring */
    uint64_t text;
};
struct entry { /* comes and goes by itself */
    uint64_t id;
    uint32_t next, unused;
};

/* clang-format off */
#define TEST_TABLES(KEPT, SLAB, SIDE) \
    SIDE(65, ORDER_NOTE, order_note, 64, ORDER, 2) \
    SIDE(66, EVENT_NOTE, event_note, 32, EVENT, 2) \
    SLAB(67, ENTRY,      entry,      16, r->orders_max + 1, next, 2)
/* clang-format on */

#endif
