/* Unit tests of jwks: sets as real providers publish them, and keys that must not do what they are not
 * for. Keys and signatures are made by libcrypto; the examples of RFC 7515 are from elsewhere. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "gateway/auth/auth.h"

#define NOW 1800000000

static EVP_PKEY *rsa, *other_rsa, *small_rsa, *ec;
static uint8_t ed_public[32], ed_secret[64];

static void base64(char *out, size_t size, const void *data, size_t n)
{
    CHECK(sodium_bin2base64(out, size, data, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != NULL);
}

/* Appends ,"NAME":"number". */
static void add_number(char *to, size_t size, const EVP_PKEY *key, const char *param,
                       const char *name, int width)
{
    BIGNUM *n = NULL;
    uint8_t bytes[1024];
    char text[1400];
    assert_int_equal(EVP_PKEY_get_bn_param(key, param, &n), 1);
    int length = width > 0 ? BN_bn2binpad(n, bytes, width) : BN_bn2bin(n, bytes);
    base64(text, sizeof text, bytes, (size_t)length);
    size_t at = strlen(to);
    snprintf(to + at, size - at, ",\"%s\":\"%s\"", name, text);
    BN_free(n);
}

/* Members of a key, without the braces. */
static char *rsa_members(const EVP_PKEY *key)
{
    static char text[4][2048];
    static unsigned next;
    char *to = text[next++ % 4];
    snprintf(to, sizeof text[0], "\"kty\":\"RSA\"");
    add_number(to, sizeof text[0], key, OSSL_PKEY_PARAM_RSA_N, "n", 0);
    add_number(to, sizeof text[0], key, OSSL_PKEY_PARAM_RSA_E, "e", 0);
    return to;
}

static const char *ec_members(void)
{
    static char text[512];
    snprintf(text, sizeof text, "\"kty\":\"EC\",\"crv\":\"P-256\"");
    add_number(text, sizeof text, ec, OSSL_PKEY_PARAM_EC_PUB_X, "x", 32);
    add_number(text, sizeof text, ec, OSSL_PKEY_PARAM_EC_PUB_Y, "y", 32);
    return text;
}

static const char *ed_members(void)
{
    static char text[256], x[64];
    base64(x, sizeof x, ed_public, sizeof ed_public);
    snprintf(text, sizeof text, "\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"%s\"", x);
    return text;
}

static int setup(void **state)
{
    (void)state;
    CHECK(sodium_init() >= 0);
    rsa = EVP_RSA_gen(2048);
    other_rsa = EVP_RSA_gen(2048);
    small_rsa = EVP_RSA_gen(1024);
    ec = EVP_EC_gen("prime256v1");
    CHECK(rsa != NULL && other_rsa != NULL && small_rsa != NULL && ec != NULL);
    crypto_sign_keypair(ed_public, ed_secret);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    EVP_PKEY_free(rsa);
    EVP_PKEY_free(other_rsa);
    EVP_PKEY_free(small_rsa);
    EVP_PKEY_free(ec);
    return 0;
}

static struct jwks *parse(const char *format, ...) __attribute__((format(printf, 1, 2)));
static struct jwks *parse(const char *format, ...)
{
    char text[16384], why[128];
    va_list args;
    va_start(args, format);
    int n = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    CHECK(n > 0 && (size_t)n < sizeof text);
    return jwks_parse(str_from(text), why, sizeof why);
}

static size_t sign_sha256(EVP_PKEY *key, const char *text, uint8_t *out, size_t size)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    CHECK(EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1);
    CHECK(EVP_DigestSign(context, out, &size, (const uint8_t *)text, strlen(text)) == 1);
    EVP_MD_CTX_free(context);
    return size;
}

/* r and s, as tokens have them. */
static size_t sign_es256(const char *text, uint8_t out[64])
{
    uint8_t der[128];
    const uint8_t *at = der;
    size_t size = sign_sha256(ec, text, der, sizeof der);
    ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &at, (long)size);
    CHECK(pair != NULL && BN_bn2binpad(ECDSA_SIG_get0_r(pair), out, 32) == 32 &&
          BN_bn2binpad(ECDSA_SIG_get0_s(pair), out + 32, 32) == 32);
    ECDSA_SIG_free(pair);
    return 64;
}

/* by: 'r' rsa, 'o' the other, 'e' ec, 'd' Ed25519, 'h' HMAC with the text of `key` */
static void make_token(char out[4096], const char *header, char by, const char *key)
{
    static const char claims[] = "{\"sub\":\"u1\",\"exp\":1800000060,\"iss\":\"https://id\"}";
    char h[512], p[256], s[1024];
    uint8_t signature[512];
    size_t size = 0;
    base64(h, sizeof h, header, strlen(header));
    base64(p, sizeof p, claims, sizeof claims - 1);
    int n = snprintf(out, 4096, "%s.%s", h, p);
    if (by == 'r' || by == 'o') {
        size = sign_sha256(by == 'r' ? rsa : other_rsa, out, signature, sizeof signature);
    } else if (by == 'e') {
        size = sign_es256(out, signature);
    } else if (by == 'd') {
        crypto_sign_detached(signature, NULL, (const uint8_t *)out, (unsigned long long)n,
                             ed_secret);
        size = 64;
    } else {
        crypto_auth_hmacsha256_state state;
        crypto_auth_hmacsha256_init(&state, (const uint8_t *)key, strlen(key));
        crypto_auth_hmacsha256_update(&state, (const uint8_t *)out, (unsigned long long)n);
        crypto_auth_hmacsha256_final(&state, signature);
        size = 32;
    }
    base64(s, sizeof s, signature, size);
    snprintf(out + n, 4096 - (size_t)n, ".%s", s);
}

static const char *verify(struct jwks *k, const char *token)
{
    struct user_tokens t = {.jwks = k, .issuer = "https://id"};
    struct caller caller = {.role = ROLE_ANYONE};
    int64_t expires_s;
    const char *wrong = user_token_verify(&t, str_from(token), NOW, &caller, &expires_s);
    assert_int_equal(caller.role, wrong == NULL ? ROLE_USER : ROLE_ANYONE);
    return wrong;
}

/* What Google, Microsoft and Keycloak publish, with keys of our own in it. */
static void test_sets_of_providers(void **state)
{
    (void)state;
    struct jwks *google =
        parse("{\"keys\":[{%s,\"alg\":\"RS256\",\"kid\":\"f833e8b7\",\"use\":\"sig\"},"
              "{\"use\":\"sig\",\"kid\":\"0d8a6739\",\"alg\":\"RS256\",%s}]}",
              rsa_members(rsa), rsa_members(other_rsa));
    assert_int_equal(jwks_count(google), 2);
    struct jwks *microsoft = parse(
        "{\"keys\":[{\"use\":\"sig\",\"kid\":\"2ZQpJ3Up\",\"x5t\":\"2ZQpJ3Up\",%s,\"x5c\":[\"MII="
        "\"],"
        "\"issuer\":\"https://login.example/{tenantid}/v2.0\",\"cloud_instance_name\":\"x\"}]}",
        rsa_members(rsa));
    assert_int_equal(jwks_count(microsoft), 1);
    struct jwks *keycloak =
        parse("{\"keys\":[{\"kid\":\"enc\",\"alg\":\"RSA-OAEP\",\"use\":\"enc\",%s},"
              "{\"kid\":\"ps\",\"alg\":\"PS256\",\"use\":\"sig\",%s},"
              "{\"kid\":\"ec\",\"alg\":\"ES256\",\"use\":\"sig\",%s},"
              "{\"kid\":\"ed\",\"alg\":\"EdDSA\",\"use\":\"sig\",%s}]}",
              rsa_members(rsa), rsa_members(rsa), ec_members(), ed_members());
    assert_int_equal(jwks_count(keycloak), 2);
    char token[4096];
    make_token(token, "{\"alg\":\"RS256\",\"kid\":\"0d8a6739\",\"typ\":\"JWT\"}", 'o', NULL);
    assert_null(verify(google, token));
    make_token(token,
               "{\"typ\":\"JWT\",\"alg\":\"RS256\",\"x5t\":\"2ZQpJ3Up\",\"kid\":\"2ZQpJ3Up\"}", 'r',
               NULL);
    assert_null(verify(microsoft, token));
    make_token(token, "{\"alg\":\"ES256\",\"kid\":\"ec\"}", 'e', NULL);
    assert_null(verify(keycloak, token));
    make_token(token, "{\"alg\":\"EdDSA\",\"kid\":\"ed\"}", 'd', NULL);
    assert_null(verify(keycloak, token));
    make_token(token, "{\"alg\":\"Ed25519\",\"kid\":\"ed\"}", 'd', NULL);
    assert_null(verify(keycloak, token));
    jwks_free(google);
    jwks_free(microsoft);
    jwks_free(keycloak);
}

static void test_a_key_has_one_algorithm(void **state)
{
    (void)state;
    const char *numbers = rsa_members(rsa);
    struct jwks *k = parse("{\"keys\":[{\"kid\":\"r\",%s},{\"kid\":\"e\",%s},{\"kid\":\"d\",%s}]}",
                           numbers, ec_members(), ed_members());
    assert_int_equal(jwks_count(k), 3);
    static const struct {
        const char *header;
        char by;
        bool good;
    } cases[] = {
        {"{\"alg\":\"RS256\",\"kid\":\"r\"}", 'r', true},
        {"{\"alg\":\"RS256\"}", 'r', true}, /* the only one of RS256 */
        {"{\"alg\":\"RS256\",\"kid\":\"x\"}", 'r', false},
        {"{\"alg\":\"RS256\",\"kid\":\"e\"}", 'r', false},
        {"{\"alg\":\"RS256\",\"kid\":\"r\"}", 'o', false},
        {"{\"alg\":\"RS256\",\"kid\":\"r\"}", 'e', false},
        {"{\"alg\":\"ES256\",\"kid\":\"r\"}", 'r', false},
        {"{\"alg\":\"ES256\",\"kid\":\"e\"}", 'r', false},
        {"{\"alg\":\"ES256\",\"kid\":\"e\"}", 'd', false},
        {"{\"alg\":\"EdDSA\",\"kid\":\"d\"}", 'e', false},
        {"{\"alg\":\"RS512\",\"kid\":\"r\"}", 'r', false},
        {"{\"alg\":\"PS256\",\"kid\":\"r\"}", 'r', false},
        {"{\"alg\":\"none\",\"kid\":\"r\"}", 'r', false},
        /* a public key is nobody's secret */
        {"{\"alg\":\"HS256\",\"kid\":\"r\"}", 'h', false},
        {"{\"alg\":\"HS256\"}", 'h', false},
        {"{\"alg\":\"RS256\",\"kid\":\"r\"}", 'h', false},
        {"{\"alg\":\"RS256\",\"kid\":7}", 'r', false},
        {"{\"alg\":\"RS256\",\"kid\":null}", 'r', false},
    };
    char token[4096];
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        make_token(token, cases[i].header, cases[i].by, numbers);
        if ((verify(k, token) == NULL) != cases[i].good) {
            fail_msg("case %zu: %s", i, cases[i].header);
        }
    }
    jwks_free(k);
}

static void test_several_need_a_kid(void **state)
{
    char token[4096];
    (void)state;
    struct jwks *k =
        parse("{\"keys\":[{%s},{\"kid\":\"2\",%s}]}", rsa_members(rsa), rsa_members(other_rsa));
    make_token(token, "{\"alg\":\"RS256\"}", 'r', NULL);
    assert_non_null(strstr(verify(k, token), "(kid)"));
    make_token(token, "{\"alg\":\"RS256\",\"kid\":\"2\"}", 'o', NULL);
    assert_null(verify(k, token));
    jwks_free(k);
}

static void test_signatures_changed(void **state)
{
    char token[4096];
    (void)state;
    struct jwks *k =
        parse("{\"keys\":[{%s},{%s},{%s}]}", rsa_members(rsa), ec_members(), ed_members());
    static const struct {
        const char *header;
        char by;
    } kinds[] = {
        {"{\"alg\":\"RS256\"}", 'r'}, {"{\"alg\":\"ES256\"}", 'e'}, {"{\"alg\":\"EdDSA\"}", 'd'}};
    for (size_t kind = 0; kind < ARRAY_COUNT(kinds); kind++) {
        make_token(token, kinds[kind].header, kinds[kind].by, NULL);
        assert_null(verify(k, token));
        size_t size = strlen(token), dot = (size_t)(strrchr(token, '.') - token);
        for (size_t i = 0; i<size; i += i> dot ? 17 : 5) {
            char kept = token[i];
            token[i] = kept == 'A' ? 'B' : 'A';
            assert_non_null(verify(k, token));
            token[i] = kept;
        }
        for (size_t cut = size - 1; cut > dot; cut -= cut > dot + 9 ? 9 : 1) {
            token[cut] = '\0';
            assert_non_null(verify(k, token));
        }
    }
    jwks_free(k);
}

/* RFC 7515, appendices A.2 and A.3: signed by others. */
static void test_examples_of_the_rfc(void **state)
{
    static const char payload[] = "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFt"
                                  "cGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
    char text[512];
    uint8_t signature[256];
    size_t size;
    (void)state;
    struct jwks *k = parse("{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":"
                           "\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\","
                           "\"y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"},{\"kty\":"
                           "\"RSA\",\"e\":\"AQAB\",\"n\":\""
                           "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-"
                           "4qPCJrcS2mJPMEzP1Pt0Bm4d4Q"
                           "lL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-"
                           "bSf63kpaSHSXndS5z5rexMdbBYU"
                           "sLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_"
                           "I5IhlJH7aGhyxXFvUK-DWNmou"
                           "dF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ\"}]}");
    assert_int_equal(jwks_count(k), 2);
    snprintf(text, sizeof text, "eyJhbGciOiJFUzI1NiJ9.%s", payload);
    assert_true(
        token_decode(STR_LITERAL("DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8IS"
                                 "lSApmWQxfKTUJqPP3-Kg6NU1Q"),
                     signature, sizeof signature, &size));
    assert_int_equal(jwks_verify(k, TOKEN_ES256, NULL, str_from(text), signature, size), JWKS_GOOD);
    snprintf(text, sizeof text, "eyJhbGciOiJSUzI1NiJ9.%s", payload);
    assert_true(token_decode(
        STR_LITERAL("cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_"
                    "lF5YKt_O8W2Fp5"
                    "jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_"
                    "nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb"
                    "1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-"
                    "eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QO"
                    "YEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw"),
        signature, sizeof signature, &size));
    assert_int_equal(jwks_verify(k, TOKEN_RS256, NULL, str_from(text), signature, size), JWKS_GOOD);
    jwks_free(k);
}

static void test_files_that_are_refused(void **state)
{
    static const struct {
        const char *text, *why;
    } cases[] = {
        {"", "not JSON"},
        {"{\"keys\":[", "not JSON"},
        {"[]", "no array"},
        {"{\"kty\":\"RSA\"}", "no array"},
        {"{\"keys\":{}}", "no array"},
        {"{\"keys\":[]}", "no key"},
        {"{\"keys\":[7,null,{},{\"kty\":\"EC\",\"crv\":\"P-384\"}]}", "no key"},
        {"{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AA\",\"d\":\"AA\"}]}", "private"},
        {"{\"keys\":[{\"kty\":\"oct\",\"k\":\"AA\"}]}", "secret"},
        /* not on the curve */
        {"{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":"
         "\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE\",\"y\":"
         "\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE\"}]}",
         "no key"},
        {"{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":"
         "\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}]}",
         "no key"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char why[128] = "";
        if (jwks_parse(str_from(cases[i].text), why, sizeof why) != NULL ||
            strstr(why, cases[i].why) == NULL) {
            fail_msg("%s: %s", cases[i].text, why);
        }
    }
    assert_null(parse("{\"keys\":[{%s}]}", rsa_members(small_rsa)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sets_of_providers),   cmocka_unit_test(test_a_key_has_one_algorithm),
        cmocka_unit_test(test_several_need_a_kid),  cmocka_unit_test(test_signatures_changed),
        cmocka_unit_test(test_examples_of_the_rfc), cmocka_unit_test(test_files_that_are_refused),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
