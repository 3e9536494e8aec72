/* Owns: reading JWK Sets, and signatures by their keys: RSA and P-256 by libcrypto, Ed25519 by libsodium.
 *
 * Happy path: jwks_read → for each key: its algorithm, its numbers → jwks_verify: the key that the
 * token names.
 *
 * Failure modes: a private or a secret key in the file → refused, for such a file must not exist. RSA
 * keys under 2048 bits, points that are not on the curve → passed over, as RFC 7517 §5 asks. */
#include "gateway/auth/jwks.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"

#define RSA_BITS_MIN 2048 /* RFC 7518 §3.3 */
#define RSA_SIZE_MAX 1024 /* bytes */
#define ES256_SIZE   64   /* r and s */

struct jwk {
    enum token_algorithm algorithm;
    char kid[JWKS_KID_SIZE_MAX + 1]; /* "": none */
    uint8_t ed25519[crypto_sign_PUBLICKEYBYTES];
    EVP_PKEY *key; /* of RS256 and ES256 */
};
struct jwks {
    size_t count;
    struct jwk keys[JWKS_KEYS_MAX];
};

enum token_algorithm token_algorithm_of(const char *alg)
{
    static const struct {
        const char *name;
        enum token_algorithm algorithm;
    } names[] = {{"HS256", TOKEN_HS256},
                 {"EdDSA", TOKEN_EDDSA},
                 {"Ed25519", TOKEN_EDDSA}, /* RFC 9864 */
                 {"RS256", TOKEN_RS256},
                 {"ES256", TOKEN_ES256}};
    for (size_t i = 0; alg != NULL && i < ARRAY_COUNT(names); i++) {
        if (strcmp(alg, names[i].name) == 0) {
            return names[i].algorithm;
        }
    }
    return TOKEN_OTHER;
}

bool token_decode(struct str part, uint8_t *out, size_t capacity, size_t *size)
{
    const char *end;
    return part.len > 0 &&
           sodium_base642bin(out, capacity, part.ptr, part.len, NULL, size, &end,
                             sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
           end == part.ptr + part.len;
}

/* ---- reading ---- */

static bool read_bytes(const json_t *object, const char *name, uint8_t *out, size_t capacity,
                       size_t *size)
{
    const json_t *value = json_object_get(object, name);
    return json_is_string(value) &&
           token_decode((struct str){json_string_value(value), (uint32_t)json_string_length(value)},
                        out, capacity, size);
}

/* NULL: libcrypto does not take these numbers. */
static EVP_PKEY *make_key(const char *type, OSSL_PARAM_BLD *builder)
{
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(builder);
    CHECK(context != NULL && params != NULL);
    if (EVP_PKEY_fromdata_init(context) != 1 ||
        EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, params) != 1) {
        key = NULL;
    }
    OSSL_PARAM_free(params);
    EVP_PKEY_CTX_free(context);
    return key;
}

static EVP_PKEY *read_rsa(const json_t *object)
{
    uint8_t n[RSA_SIZE_MAX], e[8];
    size_t n_size, e_size;
    if (!read_bytes(object, "n", n, sizeof n, &n_size) ||
        !read_bytes(object, "e", e, sizeof e, &e_size)) {
        return NULL;
    }
    BIGNUM *modulus = BN_bin2bn(n, (int)n_size, NULL), *exponent = BN_bin2bn(e, (int)e_size, NULL);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY *key = NULL;
    CHECK(modulus != NULL && exponent != NULL && builder != NULL);
    if (BN_num_bits(modulus) >= RSA_BITS_MIN && BN_is_odd(modulus) && BN_is_odd(exponent) &&
        !BN_is_one(exponent)) {
        CHECK(OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) == 1 &&
              OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent) == 1);
        key = make_key("RSA", builder);
    }
    OSSL_PARAM_BLD_free(builder);
    BN_free(modulus);
    BN_free(exponent);
    return key;
}

static EVP_PKEY *read_p256(const json_t *object)
{
    uint8_t point[65] = {4}; /* uncompressed */
    size_t x_size, y_size;
    const char *curve = json_string_value(json_object_get(object, "crv"));
    if (curve == NULL || strcmp(curve, "P-256") != 0 ||
        !read_bytes(object, "x", point + 1, 32, &x_size) ||
        !read_bytes(object, "y", point + 33, 32, &y_size) || x_size != 32 || y_size != 32) {
        return NULL;
    }
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    CHECK(builder != NULL &&
          OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) ==
              1 &&
          OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point) ==
              1);
    EVP_PKEY *key = make_key("EC", builder);
    OSSL_PARAM_BLD_free(builder);
    return key;
}

static bool read_ed25519(const json_t *object, uint8_t out[static 32])
{
    size_t size;
    const char *curve = json_string_value(json_object_get(object, "crv"));
    return curve != NULL && strcmp(curve, "Ed25519") == 0 &&
           read_bytes(object, "x", out, 32, &size) && size == 32 &&
           crypto_core_ed25519_is_valid_point(out) == 1;
}

/* Whether it is meant for signatures of tokens. */
static bool is_for_signatures(const json_t *object)
{
    const json_t *use = json_object_get(object, "use"), *ops = json_object_get(object, "key_ops");
    bool verifies = ops == NULL;
    for (size_t i = 0; i < json_array_size(ops); i++) {
        const char *op = json_string_value(json_array_get(ops, i));
        verifies = verifies || (op != NULL && strcmp(op, "verify") == 0);
    }
    return verifies &&
           (use == NULL || (json_is_string(use) && strcmp(json_string_value(use), "sig") == 0));
}

/* False: it is of no use here. */
static bool read_key(const json_t *object, struct jwk *out)
{
    const char *type = json_string_value(json_object_get(object, "kty"));
    const json_t *alg = json_object_get(object, "alg"), *kid = json_object_get(object, "kid");
    *out = (struct jwk){.algorithm = TOKEN_OTHER};
    if (type == NULL || !is_for_signatures(object) ||
        (kid != NULL && (!json_is_string(kid) || json_string_length(kid) > JWKS_KID_SIZE_MAX))) {
        return false;
    }
    if (kid != NULL) {
        memcpy(out->kid, json_string_value(kid), json_string_length(kid) + 1);
    }
    if (strcmp(type, "RSA") == 0) {
        out->algorithm = TOKEN_RS256;
    } else if (strcmp(type, "EC") == 0) {
        out->algorithm = TOKEN_ES256;
    } else if (strcmp(type, "OKP") == 0) {
        out->algorithm = TOKEN_EDDSA;
    }
    if (out->algorithm == TOKEN_OTHER ||
        (alg != NULL && token_algorithm_of(json_string_value(alg)) != out->algorithm)) {
        return false;
    }
    if (out->algorithm == TOKEN_EDDSA) {
        return read_ed25519(object, out->ed25519);
    }
    out->key = out->algorithm == TOKEN_RS256 ? read_rsa(object) : read_p256(object);
    return out->key != NULL;
}

/* NULL, or what is wrong with all of the file. */
static const char *read_keys(const json_t *root, struct jwks *k)
{
    const json_t *list = json_object_get(root, "keys");
    if (!json_is_array(list)) {
        return "it has no array \"keys\": a JWK Set is {\"keys\": […]}";
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *object = json_array_get(list, i);
        if (json_object_get(object, "d") != NULL) {
            return "it has a private key: include only public keys";
        }
        if (json_object_get(object, "k") != NULL) {
            return "it has a secret key (oct), which belongs in user-token-secret-file";
        }
        if (k->count == JWKS_KEYS_MAX) {
            return "it has more than 64 keys";
        }
        if (read_key(object, &k->keys[k->count])) {
            k->count++;
        }
    }
    return k->count > 0 ? NULL
                        : "it has no key for RS256 (2048 bits or more), ES256 or EdDSA signatures";
}

struct jwks *jwks_parse(struct str text, char *why, size_t why_size)
{
    json_error_t error;
    json_t *root =
        json_loadb(text.ptr, text.len, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &error);
    if (root == NULL) {
        snprintf(why, why_size, "it is not JSON: line %d, column %d", error.line, error.column);
        return NULL;
    }
    struct jwks *k = check_calloc(1, sizeof *k);
    const char *wrong = read_keys(root, k);
    json_decref(root);
    if (wrong != NULL) {
        snprintf(why, why_size, "%s", wrong);
        jwks_free(k);
        return NULL;
    }
    return k;
}

struct jwks *jwks_read(const char *path)
{
    char why[128], *text = check_malloc(JWKS_FILE_SIZE_MAX + 1);
    ssize_t size = file_read(path, text, JWKS_FILE_SIZE_MAX + 1);
    struct jwks *k = NULL;
    if (size < 0) {
        log_error("cannot read %s: %s", path, strerror(errno));
    } else {
        k = jwks_parse((struct str){text, (uint32_t)size}, why, sizeof why);
        if (k == NULL) {
            log_error("%s cannot be used: %s", path, why);
        }
    }
    free(text);
    return k;
}

void jwks_free(struct jwks *k)
{
    for (size_t i = 0; k != NULL && i < k->count; i++) {
        EVP_PKEY_free(k->keys[i].key);
    }
    free(k);
}

size_t jwks_count(const struct jwks *k)
{
    return k->count;
}

/* ---- verifying ---- */

/* From r and s (RFC 7518 §3.4) to what libcrypto reads. Returns the size, or 0. */
static size_t encode_ecdsa(const uint8_t *signature, size_t size, uint8_t out[static 80])
{
    if (size != ES256_SIZE) {
        return 0;
    }
    ECDSA_SIG *pair = ECDSA_SIG_new();
    CHECK(pair != NULL);
    CHECK(ECDSA_SIG_set0(pair, BN_bin2bn(signature, 32, NULL),
                         BN_bin2bn(signature + 32, 32, NULL)) == 1);
    int n = i2d_ECDSA_SIG(pair, &out);
    ECDSA_SIG_free(pair);
    return n > 0 ? (size_t)n : 0;
}

static bool is_signed_by(const struct jwk *key, struct str text, const uint8_t *signature,
                         size_t size)
{
    const uint8_t *bytes = (const uint8_t *)text.ptr;
    uint8_t ecdsa[80];
    if (key->algorithm == TOKEN_EDDSA) {
        return size == crypto_sign_BYTES &&
               crypto_sign_verify_detached(signature, bytes, text.len, key->ed25519) == 0;
    }
    if (key->algorithm == TOKEN_ES256) {
        size = encode_ecdsa(signature, size, ecdsa);
        signature = ecdsa;
    }
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    CHECK(context != NULL);
    bool good = size > 0 &&
                EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, key->key) == 1 &&
                EVP_DigestVerify(context, signature, size, bytes, text.len) == 1;
    EVP_MD_CTX_free(context);
    return good;
}

enum jwks_verdict jwks_verify(const struct jwks *k, enum token_algorithm algorithm, const char *kid,
                              struct str text, const uint8_t *signature, size_t signature_size)
{
    const struct jwk *found = NULL;
    for (size_t i = 0; i < k->count; i++) {
        const struct jwk *key = &k->keys[i];
        if (key->algorithm != algorithm || (kid != NULL && strcmp(kid, key->kid) != 0)) {
            continue;
        }
        if (found != NULL && kid == NULL) {
            return JWKS_NO_KID;
        }
        found = found != NULL ? found : key;
    }
    return found == NULL                                          ? JWKS_NO_KEY
           : is_signed_by(found, text, signature, signature_size) ? JWKS_GOOD
                                                                  : JWKS_FORGED;
}
