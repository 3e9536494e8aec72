/* rights: what the owner of a credential may ask of a node, by the kind of it: the part of its name before the slash.
 * docs/operations/credentials.md has the same table for people. */
#ifndef SERVER_RIGHTS_H
#define SERVER_RIGHTS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/command/command_kind.h"
#include "proto/credential.h"
#include "proto/node.pb-c.h"

#define RIGHTS_ALL UINT32_MAX /* of whoever has the cluster's key */

/* Several enum credential_kind. name: of a credential; empty: it is the cluster's key. */
uint32_t rights_of(const char *name);

bool rights_allow_request(uint32_t rights, Holdfast__Request__BodyCase what);
/* In addition, with a redacted response: redact.h. */
bool rights_allow_redacted(uint32_t rights, Holdfast__Request__BodyCase what);
/* Whether at least some commands of this kind are permitted. */
bool rights_allow_command(uint32_t rights, enum command_kind kind);
/* Whether this command is permitted: a gateway/ credential exchanges only in a buyer's scope, and a manager sets no extras. */
bool rights_allow_encoded(uint32_t rights, const void *data, size_t size);

#endif
