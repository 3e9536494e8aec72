/* hide_buyers: a node's response without its buyers, for callers who may not read orders.
 *
 * A node applies it by the credential (server/session/redact.h), and a gateway by the role of the API key
 * (gateway/api/upstream/upstream_read.c). Both do so for every response, before any code sees what it is about. Fields are
 * found by their names in node.proto, so a new message is covered as well. */
#ifndef PROTO_NODE_HIDE_BUYERS_H
#define PROTO_NODE_HIDE_BUYERS_H

#include "proto/node.pb-c.h"
#include "proto/node/arena.h"

/* Returns a copy in the arena, in which every `user`, `reference` and `note` is empty. It borrows from the original. */
[[nodiscard]] Holdfast__Response *hide_buyers(const Holdfast__Response *response,
                                              struct arena *arena);

#endif
