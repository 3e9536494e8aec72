/* author: the person for whom the gateway asks the cluster to do something, as the audit log names them: the name of the
 * API key, and the address that the request came from. docs/internals/design/security.md
 *
 * What buyers and back ends do has no author: it is too much for that log. A shop key is named when it changes an
 * existing order, and is marked as a program, which a cluster on hold refuses. Payments have their own record. */
#ifndef GATEWAY_AUTHOR_H
#define GATEWAY_AUTHOR_H

#include "gateway/http/peers.h"
#include "proto/command/command.h"
#include "proto/limits.h"

struct exchange;

struct author {
    struct command_author names; /* borrows the texts below; lent to the client */
    char person[ID_SIZE_MAX + 1], from[PEER_ADDRESS_TEXT_SIZE];
};

/* The author of what the exchange submits, valid as long as the exchange; NULL: it has none. */
const struct command_author *author_of(struct exchange *x);

/* The same of any API key, into memory that outlives the exchange. */
void author_write(struct author *a, const struct exchange *x);

#endif
