/* tool_key: the idempotency key that holdfastctl makes up for a command that was given none. For a payment, it stands in the
 * place of the payment ID, so the engine must recognize it. Its form is therefore part of the data format. */
#ifndef PROTO_TOOL_KEY_H
#define PROTO_TOOL_KEY_H

#include "base/str.h"

#define TOOL_KEY_PREFIX "ctl-"
constexpr uint32_t TOOL_KEY_PREFIX_SIZE = sizeof TOOL_KEY_PREFIX - 1;
constexpr uint32_t TOOL_KEY_LETTERS = 24; /* random ones, after the prefix */

static inline bool tool_key_matches(struct str key)
{
    return key.len == TOOL_KEY_PREFIX_SIZE + TOOL_KEY_LETTERS &&
           memcmp(key.ptr, TOOL_KEY_PREFIX, TOOL_KEY_PREFIX_SIZE) == 0;
}

#endif
