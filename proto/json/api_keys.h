/* api_keys: the file of API keys, and the roles that a key can have. A key is an opaque secret of a back
 * end or an operator; the file holds name, role and SHA-256 of each, never the secret:
 *
 *     shop-backend backend 9f86d081…     # a comment
 *
 * Lines with one name are keys of one caller, so that a key can be replaced: idempotency keys belong to
 * the name. One wrong line makes the whole file invalid: a gateway goes on with the keys that it had. */
#ifndef GATEWAY_API_KEYS_H
#define GATEWAY_API_KEYS_H

#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"

#define API_KEYS_MAX           256
#define API_KEYS_FILE_SIZE_MAX 65536

/* Bits, so that a route can name all it admits. */
enum role {
    ROLE_ANYONE = 1,      /* no token at all */
    ROLE_USER = 2,        /* a user token: only what is the user's own */
    ROLE_VIEWER = 4,      /* reads everything */
    ROLE_PAYMENTS = 8,    /* reads orders */
    ROLE_BACKEND = 16,    /* acts for users */
    ROLE_ADMIN = 32,      /* everything */
    ROLE_SUPPORT = 64,    /* looks orders up, cancels and refunds them */
    ROLE_FINANCE = 128,   /* sees payments, refunds */
    ROLE_MANAGER = 256,   /* edits sales and stock */
    ROLE_WAREHOUSE = 512, /* edits stock; sees no sales, so no prices */
    ROLE_OPERATOR = 1024, /* sees how the cluster is, and moves its leader */
    ROLE_SHOP = 2048,     /* a back end that also pays, extends, refunds and exchanges orders */
};
/* Whose keys belong to persons that change something: what they do is logged with their names. */
#define ROLES_OF_PEOPLE                                                                            \
    (ROLE_ADMIN | ROLE_SUPPORT | ROLE_FINANCE | ROLE_MANAGER | ROLE_WAREHOUSE | ROLE_OPERATOR)

/* Writes the names of the roles that API keys have, out of these bits, as "a, b or c"; "" for none. */
void roles_list(unsigned roles, char *buffer, size_t size);

struct api_key {
    char name[ID_SIZE_MAX + 1];
    enum role role;
    uint8_t digest[32];
};
struct api_keys {
    struct api_key keys[API_KEYS_MAX]; /* by digest */
    size_t count;
};

/* Reads the text of such a file. Returns 0, or -1: why gets "line 4: …". */
int api_keys_parse(struct api_keys *k, struct str text, char *why, size_t why_size);

/* The key with this SHA-256; NULL: none. */
const struct api_key *api_keys_find(const struct api_keys *k, const uint8_t digest[static 32]);

#endif
