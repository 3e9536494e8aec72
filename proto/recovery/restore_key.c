/* See restore_key.h. The key of a step is restore-INDEX-STEP-HASH. After a failure, a retry appends a dot and a number. */
#include "proto/recovery/restore_key.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define PREFIX      "restore-"
#define DIGITS      "0123456789"
#define HASH_DIGITS 16

void restore_key_write(char out[static KEY_SIZE_MAX + 1], int64_t last_index, const char *step,
                       const char *id)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char hex[HASH_DIGITS + 1];
    crypto_generichash(hash, sizeof hash, (const uint8_t *)id, strlen(id), NULL, 0);
    sodium_bin2hex(hex, sizeof hex, hash, HASH_DIGITS / 2);
    snprintf(out, KEY_SIZE_MAX + 1, PREFIX "%" PRId64 "-%s-%s", last_index, step, hex);
}

void restore_key_write_applied(char out[static KEY_SIZE_MAX + 1],
                               const uint8_t cluster_id[static CLUSTER_ID_SIZE])
{
    char hex[2 * CLUSTER_ID_SIZE + 1];
    sodium_bin2hex(hex, sizeof hex, cluster_id, CLUSTER_ID_SIZE);
    snprintf(out, KEY_SIZE_MAX + 1, PREFIX "applied-%s", hex);
}

struct str restore_key_payment_event(void)
{
    return STR_LITERAL(PREFIX "replayed");
}

bool restore_key_has_prefix(const struct command *c)
{
    bool is_payment = c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
    struct str key = is_payment ? c->payment.event : c->key;
    return key.len > strlen(PREFIX) && memcmp(key.ptr, PREFIX, strlen(PREFIX)) == 0;
}

static bool is_tool_key(const struct command *c)
{
    return str_equal(c->scope, STR_LITERAL(RESTORE_KEY_SCOPE)) && restore_key_has_prefix(c);
}

/* name: what the name of the step must begin with. */
static bool is_step_key(const struct command *c, const char *name)
{
    char key[KEY_SIZE_MAX + 1];
    if (!is_tool_key(c) || !str_copy(key, sizeof key, c->key)) {
        return false;
    }
    const char *index = key + strlen(PREFIX);
    const char *step = index + strspn(index, DIGITS);
    const char *hash = strrchr(key, '-') + 1;
    if (step == index || *step != '-' || hash <= step + 1 ||
        strncmp(step + 1, name, strlen(name)) != 0) {
        return false;
    }
    return strspn(hash, DIGITS "abcdef") == HASH_DIGITS && strcspn(hash, ".") == HASH_DIGITS;
}

bool restore_key_marks(const struct command *c)
{
    if (c->kind == COMMAND_PAYMENT_REPORT) {
        return str_equal(c->payment.event, restore_key_payment_event());
    }
    if (c->kind == COMMAND_ORDER_EXCHANGE || c->kind == COMMAND_ORDER_SHIP) {
        return is_tool_key(c); /* The runbook lets staff choose the rest of this key. */
    }
    bool is_step = c->kind == COMMAND_STOCK_ADJUST || c->kind == COMMAND_STOCK_COUNT ||
                   c->kind == COMMAND_ORDER_REFUND || c->kind == COMMAND_ORDER_UNSHIP;
    return is_step && is_step_key(c, "");
}

bool restore_key_is_booked(const struct command *c)
{
    bool takes_units = c->kind == COMMAND_ORDER_REFUND || c->kind == COMMAND_ORDER_EXCHANGE ||
                       c->kind == COMMAND_PAYMENT_REFUNDED;
    return takes_units && is_step_key(c, RESTORE_STEP_BOOKED);
}
