/* script_commands: well-formed commands of every kind, made from the bytes of a script. They refer to the orders, leases
 * and events that the engine has, so that long sequences of them succeed. */
#ifndef TESTS_FUZZ_SCRIPT_COMMANDS_H
#define TESTS_FUZZ_SCRIPT_COMMANDS_H

#include "proto/command/command.h"
#include "tests/fuzz/fuzz.h"

struct engine;

#define SCRIPT_ORDERS 8

struct script {
    struct reader in;
    const struct engine *engine;
    uint32_t keys; /* fresh idempotency keys made so far */
    char key[16];
    /* The newest orders as PostgreSQL would have them, which outlasts their time in memory. */
    struct script_order {
        uint64_t id;
        char payment[KEY_SIZE_MAX + 1];
        uint8_t recall[3328]; /* an encoded COMMAND_ORDER_RECALL */
        size_t recall_size;
    } orders[SCRIPT_ORDERS];
    uint32_t orders_count;
    uint64_t next_event;
};

/* Reads the new events. Call it after each batch. */
void script_observe(struct script *s);

/* Parts for a new SKU, or none. They are mostly the SKUs from this number on, which the caller has created. */
void script_parts(struct script *s, uint32_t first, struct sku_parts *parts);

/* Makes a command of this kind that uses only fields of the format in force. Its texts are valid until the engine or the
 * script is used again. An unlucky combination of fields may not encode. */
void script_command(struct script *s, enum command_kind kind, struct command *c);

#endif
