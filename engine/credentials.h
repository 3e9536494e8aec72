/* credentials: credentials that are revoked. */
#ifndef ENGINE_CREDENTIALS_H
#define ENGINE_CREDENTIALS_H

#include "engine/state/state.h"

enum result credential_revoke(struct engine *e, const struct command *c, struct reply *r);

#endif
