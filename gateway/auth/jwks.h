/* jwks: the public keys of an identity provider, from a file as it publishes them (JWK Set: RFC 7517).
 *
 * A key is bound to one algorithm when it is read, by its own type: what a token's header says only
 * chooses among the keys of that algorithm, so no key is ever used in another way (RFC 8725 §3.1). */
#ifndef GATEWAY_JWKS_H
#define GATEWAY_JWKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"

#define JWKS_KEYS_MAX      64
#define JWKS_FILE_SIZE_MAX 262144
#define JWKS_KID_SIZE_MAX  255

enum token_algorithm { TOKEN_OTHER, TOKEN_HS256, TOKEN_EDDSA, TOKEN_RS256, TOKEN_ES256 };

/* "RS256" → TOKEN_RS256. NULL and what is not known: TOKEN_OTHER. */
enum token_algorithm token_algorithm_of(const char *alg);

/* base64url without padding. False: it is none, or does not fit. */
bool token_decode(struct str part, uint8_t *out, size_t capacity, size_t *size);

struct jwks;

/* Keys that are for something else, or of a kind that is not known here, are passed over; one that can
 * be used must be there. NULL: `why` has a sentence. */
struct jwks *jwks_parse(struct str text, char *why, size_t why_size);
/* The same from a file; NULL after logging. */
struct jwks *jwks_read(const char *path);
void jwks_free(struct jwks *k); /* NULL: nothing */
size_t jwks_count(const struct jwks *k);

enum jwks_verdict {
    JWKS_GOOD,
    JWKS_FORGED,
    JWKS_NO_KEY, /* no key has this algorithm and this kid */
    JWKS_NO_KID, /* the token names no key, and several have its algorithm */
};

/* kid NULL: the token has none. */
enum jwks_verdict jwks_verify(const struct jwks *k, enum token_algorithm algorithm, const char *kid,
                              struct str text, const uint8_t *signature, size_t signature_size);

#endif
