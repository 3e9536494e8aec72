/* Owns: verification of user tokens (JWT: RFC 7519, 7515, 8725).
 *
 * Happy path: three base64url parts → header names an algorithm for which a key is configured, and
 * perhaps which one → the signature over the first two parts is good → payload: exp is ahead, nbf is not, sub is a user id.
 *
 * Failure modes: anything else is refused. Of the header only alg, kid, typ and crit are looked at: a key
 * that a token brings along (jwk, x5c, jku) is never used, extensions that must be understood (crit)
 * are not, and "none" is not an algorithm. `typ` tells access tokens from others that the same issuer
 * signs (logout+jwt). The signature is verified before the payload is parsed. */
#include <jansson.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "gateway/auth/auth.h"
#include "gateway/auth/token_claim.h"
#include "gateway/auth/token_json.h"
#include "proto/record/user_id.h"

static const char malformed[] = "The user token is not a well-formed JWT.";

struct header {
    enum token_algorithm algorithm;
    bool has_kid;
    char kid[JWKS_KID_SIZE_MAX + 1];
};

/* Absent, JWT (RFC 7519) or at+jwt (RFC 9068), each with or without "application/". */
static bool is_access_token(const json_t *typ)
{
    static const char family[] = "application/";
    const char *word = json_string_value(typ);
    if (typ == NULL || word == NULL) {
        return typ == NULL;
    }
    word += strncasecmp(word, family, sizeof family - 1) == 0 ? sizeof family - 1 : 0;
    return strcasecmp(word, "JWT") == 0 || strcasecmp(word, "at+jwt") == 0;
}

/* The members of a JSON object that have these names; NULL: it is none. */
static json_t *read_part(struct str part, const char *const *names)
{
    uint8_t bytes[USER_TOKEN_SIZE_MAX];
    size_t size;
    bool good = token_decode(part, bytes, sizeof bytes, &size);
    return good ? token_json_load(bytes, size, names) : NULL;
}

/* NULL, or what is wrong. */
static const char *read_header(struct str part, struct header *out)
{
    static const char *const names[] = {"alg", "kid", "typ", "crit", NULL};
    json_t *header = read_part(part, names);
    const char *alg = json_string_value(json_object_get(header, "alg")), *wrong = NULL;
    const json_t *kid = json_object_get(header, "kid");
    out->algorithm = token_algorithm_of(alg);
    out->has_kid = kid != NULL;
    if (alg == NULL ||
        (kid != NULL && (!json_is_string(kid) || json_string_length(kid) > JWKS_KID_SIZE_MAX))) {
        wrong = malformed;
    } else if (json_object_get(header, "crit") != NULL) {
        wrong = "The user token needs an extension (crit) that is not supported.";
    } else if (!is_access_token(json_object_get(header, "typ"))) {
        wrong = "The user token has an unsupported type (typ). Send an access token.";
    } else if (kid != NULL) {
        memcpy(out->kid, json_string_value(kid), json_string_length(kid) + 1);
    }
    json_decref(header);
    return wrong;
}

static bool is_signed_with_secret(const struct user_tokens *t, struct str text,
                                  const uint8_t *signature, size_t size)
{
    for (const struct user_secret *s = t->secrets; size == 32 && s->size != 0; s++) {
        uint8_t computed[32];
        crypto_auth_hmacsha256_state state;
        crypto_auth_hmacsha256_init(&state, s->bytes, s->size);
        crypto_auth_hmacsha256_update(&state, (const uint8_t *)text.ptr, text.len);
        crypto_auth_hmacsha256_final(&state, computed);
        if (sodium_memcmp(signature, computed, 32) == 0) {
            return true;
        }
    }
    return false;
}

/* NULL, or what is wrong. The secret and the single public key serve tokens of any kid. */
static const char *check_signature(const struct user_tokens *t, const struct header *header,
                                   struct str text, struct str signature)
{
    static const char forged[] = "The user token's signature does not match.";
    static const char no_key[] = "This gateway has no key for the user token's algorithm (alg).";
    uint8_t given[1024];
    size_t size;
    if (!token_decode(signature, given, sizeof given, &size)) {
        return forged;
    }
    if (header->algorithm == TOKEN_HS256) {
        return t->secrets[0].size == 0                       ? no_key
               : is_signed_with_secret(t, text, given, size) ? NULL
                                                             : forged;
    }
    bool single = header->algorithm == TOKEN_EDDSA && t->has_public_key;
    if (single && size == crypto_sign_BYTES &&
        crypto_sign_verify_detached(given, (const uint8_t *)text.ptr, text.len, t->public_key) ==
            0) {
        return NULL;
    }
    if (t->jwks == NULL || header->algorithm == TOKEN_OTHER) {
        return single ? forged : no_key;
    }
    switch (jwks_verify(t->jwks, header->algorithm, header->has_kid ? header->kid : NULL, text,
                        given, size)) {
    case JWKS_GOOD:
        return NULL;
    case JWKS_FORGED:
        return forged;
    case JWKS_NO_KID:
        return "The user token has no key ID (kid), and this gateway has several keys.";
    case JWKS_NO_KEY:
        return single ? forged
                      : "This gateway has no key with the user token's alg and kid. Check that its "
                        "key file is up to date.";
    }
    CHECK_UNREACHABLE();
}

/* One of several with commas between them, or all of the text: an issuer may have a comma in its name. */
static bool is_issuer(const struct user_tokens *t, const char *iss)
{
    struct str given = str_from(iss);
    bool found = iss != NULL && strcmp(iss, t->issuer) == 0;
    for (const char *p = t->issuer; iss != NULL && !found && *p != '\0';) {
        p += strspn(p, ", ");
        uint32_t size = (uint32_t)strcspn(p, ",");
        struct str one = {p, size};
        while (one.len > 0 && one.ptr[one.len - 1] == ' ') {
            one.len--;
        }
        found = one.len > 0 && str_equal(one, given);
        p += size;
    }
    return found;
}

static bool is_audience(const struct user_tokens *t, const json_t *value)
{
    const char *one = json_string_value(value);
    return t->audience != NULL && one != NULL && strcmp(one, t->audience) == 0;
}

/* NULL, or what is wrong. A token with an aud is for nobody else: RFC 7519 §4.1.3. */
static const char *check_audience(const struct user_tokens *t, const json_t *aud)
{
    bool found = is_audience(t, aud) || (aud == NULL && t->audience == NULL);
    for (size_t i = 0; i < json_array_size(aud); i++) {
        found = found || is_audience(t, json_array_get(aud, i));
    }
    return found                 ? NULL
           : t->audience != NULL ? "The user token is for another audience."
                                 : "The user token has an audience (aud), but this gateway has "
                                   "none configured. Set --user-token-audience.";
}

/* A NumericDate: seconds, perhaps with a fraction, which is rounded up: neither `exp` nor `nbf` is
 * reached before that. */
static bool read_date(const json_t *payload, const char *name, int64_t *out)
{
    const json_t *value = json_object_get(payload, name);
    double seconds = json_number_value(value);
    if (!json_is_number(value) || !(seconds >= 0 && seconds <= 253402300799)) {
        return false;
    }
    *out = (int64_t)seconds;
    *out += (double)*out < seconds;
    return true;
}

static const char *read_payload(const struct user_tokens *t, const json_t *payload, int64_t now_s,
                                struct caller *caller, int64_t *expires_s)
{
    int64_t not_before = 0;
    if (!read_date(payload, "exp", expires_s)) {
        return "The user token has no valid exp.";
    }
    *expires_s += t->leeway_s;
    if (*expires_s <= now_s) {
        return "The user token has expired.";
    }
    if (json_object_get(payload, "nbf") != NULL &&
        (!read_date(payload, "nbf", &not_before) || not_before - t->leeway_s > now_s)) {
        return "The user token is not valid yet.";
    }
    if (t->issuer != NULL && !is_issuer(t, json_string_value(json_object_get(payload, "iss")))) {
        return "The user token is from another issuer.";
    }
    const char *wrong = check_audience(t, json_object_get(payload, "aud"));
    if (wrong != NULL) {
        return wrong;
    }
    const json_t *subject = json_object_get(payload, "sub");
    struct str user = {json_string_value(subject), (uint32_t)json_string_length(subject)};
    if (user.ptr == NULL || !user_id_make_of_token(user, caller->name)) {
        return "The user token's sub is not a valid user ID.";
    }
    caller->role = ROLE_USER;
    return NULL;
}

struct parts {
    struct str header, payload, signature;
    struct str signed_part; /* the first two */
};

static bool split(struct str token, struct parts *p)
{
    const char *end = token.ptr + token.len, *dot1 = memchr(token.ptr, '.', token.len);
    const char *dot2 = dot1 != NULL ? memchr(dot1 + 1, '.', (size_t)(end - dot1 - 1)) : NULL;
    if (dot2 == NULL || token.len > USER_TOKEN_SIZE_MAX) {
        return false;
    }
    *p = (struct parts){.header = {token.ptr, (uint32_t)(dot1 - token.ptr)},
                        .payload = {dot1 + 1, (uint32_t)(dot2 - dot1 - 1)},
                        .signature = {dot2 + 1, (uint32_t)(end - dot2 - 1)},
                        .signed_part = {token.ptr, (uint32_t)(dot2 - token.ptr)}};
    return true;
}

const char *user_token_verify(const struct user_tokens *t, struct str token, int64_t now_s,
                              struct caller *caller, int64_t *expires_s)
{
    static const char *const names[] = {"sub", "exp", "nbf", "iss", "aud", NULL};
    struct parts p;
    struct header head;
    if (!split(token, &p)) {
        return malformed;
    }
    const char *wrong = read_header(p.header, &head);
    wrong = wrong != NULL ? wrong : check_signature(t, &head, p.signed_part, p.signature);
    if (wrong != NULL) {
        return wrong;
    }
    json_t *claims = read_part(p.payload, names);
    if (claims == NULL) {
        return malformed;
    }
    wrong = read_payload(t, claims, now_s, caller, expires_s);
    json_decref(claims);
    return wrong;
}

int64_t user_token_claim(struct str token, struct str name)
{
    char key[CLAIM_SIZE_MAX + 1];
    const char *const names[] = {key, NULL};
    struct parts p;
    if (!split(token, &p) || !str_copy(key, sizeof key, name)) {
        return TOKEN_CLAIM_ABSENT;
    }
    json_t *claims = read_part(p.payload, names);
    int64_t claim = token_claim_read(json_object_get(claims, key));
    json_decref(claims);
    return claim;
}
