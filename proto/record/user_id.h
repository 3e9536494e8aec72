/* user_id: how a user is called here whose name elsewhere is longer than an id may be, such as the `sub` that
 * Keycloak gives to users of another directory (f:UUID:NAME).
 *
 * Such a name becomes "sha256:" and the SHA-256 of its bytes as base64url without padding: the same for everybody who
 * works it out, and no two names share one. */
#ifndef PROTO_USER_ID_H
#define PROTO_USER_ID_H

#include <stdbool.h>

#include "base/str.h"
#include "proto/limits.h"

#define USER_NAME_SIZE_MAX 255 /* of a `sub`: OpenID Connect Core 1.0, §2 */

/* The id of the user whom a back end or a person names. False: nobody can have this name. */
bool user_id_make(struct str name, char id[static ID_SIZE_MAX + 1]);

/* The same of the `sub` of a token. People may choose the names in it, and so somebody else's short form: that is
 * a name like any other here, and gets a short form of its own. */
bool user_id_make_of_token(struct str subject, char id[static ID_SIZE_MAX + 1]);

#endif
