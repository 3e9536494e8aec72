/* auth: who asks. Two kinds of bearer token (RFC 6750):
 *
 *     API key     an opaque secret of a back end or an operator: api_keys.h
 *     user token  a JWT (RFC 7519), HS256, EdDSA, RS256 or ES256, whose `sub` is the user id (proto/record/user_id.h)
 *
 * What it refuses: to issue tokens, to keep sessions, any other algorithm. */
#ifndef GATEWAY_AUTH_H
#define GATEWAY_AUTH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"
#include "gateway/auth/jwks.h"
#include "proto/json/api_keys.h"
#include "proto/limits.h"

#define API_KEY_SIZE_MIN     16
#define API_KEY_SIZE_MAX     128
#define USER_TOKEN_SIZE_MAX  6144 /* of the 8192 bytes that a head may have */
#define USER_SECRET_SIZE_MIN 32
#define USER_SECRET_SIZE_MAX 128
#define USER_SECRETS_MAX     4 /* lines of a file */

struct caller {
    enum role role;
    char name[ID_SIZE_MAX + 1]; /* user id or name of the API key; "" for anyone */
};

struct user_secret {
    size_t size; /* 0: there is none */
    uint8_t bytes[USER_SECRET_SIZE_MAX];
};

struct user_tokens {
    struct user_secret
        secrets[USER_SECRETS_MAX + 1]; /* HS256, any of them; those behind size 0 do not count */
    bool has_public_key;
    uint8_t public_key[32]; /* EdDSA */
    struct jwks *jwks;      /* RS256, ES256, EdDSA; or NULL */
    int64_t leeway_s;       /* between the issuer's clock and ours */
    const char *issuer;     /* one, or several with commas; NULL: not looked at */
    const char *audience;   /* NULL: tokens that have an aud are for others */
};

/* Reads a file of API keys. Returns 0, or -1 after logging what is wrong and where. */
int api_keys_read(struct api_keys *k, const char *path);

/* Reads a secret of 32 to 128 bytes: the file's content without a final newline. Returns 0, or -1 after logging. */
int user_secret_read(struct user_secret *s, const char *path);
/* Likewise one secret or, while it is being changed, one in each line. */
int user_tokens_read_secrets(struct user_tokens *t, const char *path);
/* An Ed25519 public key as 64 hex digits. */
int user_tokens_read_public_key(struct user_tokens *t, const char *path);

/* Verifies a user token at wall time now_s. On success caller is filled and *expires_s is set.
 * NULL, or what is wrong, fit for the caller to see. */
const char *user_token_verify(const struct user_tokens *t, struct str token, int64_t now_s,
                              struct caller *caller, int64_t *expires_s);

/* A claim of a token that was verified: see token_claim_read. */
int64_t user_token_claim(struct str token, struct str name);

/* Callers by the keyed hash of their token, until it expires: a signature is checked once. */
struct auth_cache;
struct auth_cache *auth_cache_create(void);
void auth_cache_destroy(struct auth_cache *c);

/* Reads an Authorization value (ptr NULL: absent, which is ROLE_ANYONE). NULL, or what is wrong. */
const char *auth_identify(const struct api_keys *keys, const struct user_tokens *tokens,
                          struct auth_cache *cache, struct str authorization, int64_t now_s,
                          struct caller *caller);

/* A claim of a token that auth_identify has taken: see token_claim_read. It is remembered with the caller,
 * so a crowd's tokens are read once. */
int64_t auth_claim(struct auth_cache *cache, struct str authorization, struct str name);

#endif
