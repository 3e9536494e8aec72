/* new_id: what nothing new may be called.
 *
 * "." and ".." are ids as far as the state machine knows. In a URL they mean this folder and the one above it, also
 * when they are encoded, so clients never reach what has such an id (RFC 3986 §5.2.4). Whoever sends commands for
 * others asks here first; what has such an id already goes on. */
#ifndef PROTO_NEW_ID_H
#define PROTO_NEW_ID_H

#include "base/str.h"

#define NEW_ID_RULE "the names . and .. are not allowed, because they cannot be used in a URL"

struct command;

bool new_id_is_good(struct str id);

/* What the command makes with an id that is not good: "sku", "sale", "user" or "lease"; NULL: nothing.
 * any_is_new: a SKU or sale that is put whatever its version is (COMMAND_VERSION_ANY) may not exist yet. */
const char *new_id_find_bad(const struct command *c, bool any_is_new);

#endif
