/* What a user token costs: its first check, and every further request with it; likewise a claim that a sale
 * asks for. Processor time, so that a
 * busy machine matters little.
 *
 *     build/tests/bench/token_bench */
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "gateway/auth/auth.h"

#define NOW_S      1800000000
#define FIRST      5000
#define REMEMBERED 1000000

static const char claims[] = "{\"iss\":\"https://login.example.com/realms/"
                             "shop\",\"aud\":\"shop\",\"sub\":\"5f0c7d1e-3b1a-4f0e-9d0a-"
                             "7d1f0e5b9a11\",\"exp\":1800003600,\"iat\":1800000000,\"scope\":"
                             "\"openid profile email\",\"azp\":\"web\",\"captcha_at\":1800000000}";

static size_t base64(char *out, size_t size, const void *data, size_t n)
{
    CHECK(sodium_bin2base64(out, size, data, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != NULL);
    return strlen(out);
}

static struct jwks *publish(EVP_PKEY *key, bool rsa)
{
    static const char *const params[2][2] = {{OSSL_PKEY_PARAM_EC_PUB_X, OSSL_PKEY_PARAM_EC_PUB_Y},
                                             {OSSL_PKEY_PARAM_RSA_N, OSSL_PKEY_PARAM_RSA_E}};
    char text[1024], why[128], numbers[2][512];
    for (int i = 0; i < 2; i++) {
        BIGNUM *n = NULL;
        uint8_t bytes[256];
        CHECK(EVP_PKEY_get_bn_param(key, params[rsa][i], &n) == 1);
        int size = rsa ? BN_bn2bin(n, bytes) : BN_bn2binpad(n, bytes, 32);
        base64(numbers[i], sizeof numbers[i], bytes, (size_t)size);
        BN_free(n);
    }
    snprintf(text, sizeof text,
             rsa ? "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"1\",\"n\":\"%s\",\"e\":\"%s\"}]}"
                 : "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"kid\":\"1\",\"x\":\"%s\",\"y\":"
                   "\"%s\"}]}",
             numbers[0], numbers[1]);
    struct jwks *k = jwks_parse(str_from(text), why, sizeof why);
    CHECK(k != NULL);
    return k;
}

static size_t sign(EVP_PKEY *key, const char *text, size_t text_size, uint8_t out[static 512])
{
    size_t size = 512;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    CHECK(EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
          EVP_DigestSign(context, out, &size, (const uint8_t *)text, text_size) == 1);
    EVP_MD_CTX_free(context);
    if (EVP_PKEY_is_a(key, "EC")) {
        const uint8_t *at = out;
        ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &at, (long)size);
        CHECK(pair != NULL && BN_bn2binpad(ECDSA_SIG_get0_r(pair), out, 32) == 32 &&
              BN_bn2binpad(ECDSA_SIG_get0_s(pair), out + 32, 32) == 32);
        ECDSA_SIG_free(pair);
        size = 64;
    }
    return size;
}

static double now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

static void measure_claim(struct auth_cache *cache, struct str authorization)
{
    const struct str name = STR_LITERAL("captcha_at"),
                     token = {authorization.ptr + 7, authorization.len - 7};
    double start = now_us();
    for (int i = 0; i < FIRST; i++) {
        CHECK(user_token_claim(token, name) > 0);
    }
    double first = (now_us() - start) / FIRST;
    start = now_us();
    for (int i = 0; i < REMEMBERED; i++) {
        CHECK(auth_claim(cache, authorization, name) > 0);
    }
    printf("       a claim: first request %6.1f us, further ones %.2f us\n", first,
           (now_us() - start) / REMEMBERED);
}

/* key NULL: HS256. */
static void measure(const char *alg, EVP_PKEY *key)
{
    static struct api_keys none;
    struct user_tokens tokens = {.issuer = "https://login.example.com/realms/shop",
                                 .audience = "shop"};
    char head[64], value[2048] = "Bearer ";
    uint8_t signature[512];
    struct caller caller;
    int64_t expires_s;
    snprintf(head, sizeof head, "{\"alg\":\"%s\",\"kid\":\"1\"}", alg);
    size_t n = 7;
    n += base64(value + n, sizeof value - n, head, strlen(head));
    value[n++] = '.';
    n += base64(value + n, sizeof value - n, claims, sizeof claims - 1);
    size_t size = sizeof(uint8_t[32]);
    if (key != NULL) {
        tokens.jwks = publish(key, EVP_PKEY_is_a(key, "RSA") == 1);
        size = sign(key, value + 7, n - 7, signature);
    } else {
        tokens.secrets[0].size = 32;
        crypto_auth_hmacsha256(signature, (const uint8_t *)value + 7, n - 7,
                               tokens.secrets[0].bytes);
    }
    value[n++] = '.';
    base64(value + n, sizeof value - n, signature, size);
    struct auth_cache *cache = auth_cache_create();
    double start = now_us();
    for (int i = 0; i < FIRST; i++) {
        CHECK(user_token_verify(&tokens, str_from(value + 7), NOW_S, &caller, &expires_s) == NULL);
    }
    double first = (now_us() - start) / FIRST;
    CHECK(auth_identify(&none, &tokens, cache, str_from(value), NOW_S, &caller) == NULL);
    start = now_us();
    for (int i = 0; i < REMEMBERED; i++) {
        CHECK(auth_identify(&none, &tokens, cache, str_from(value), NOW_S, &caller) == NULL);
    }
    printf("%-6s %4zu bytes: first request %6.1f us, further ones %.2f us\n", alg,
           strlen(value) - 7, first, (now_us() - start) / REMEMBERED);
    if (key == NULL) {
        measure_claim(cache, str_from(value));
    }
    auth_cache_destroy(cache);
    jwks_free(tokens.jwks);
}

int main(void)
{
    CHECK(sodium_init() >= 0);
    EVP_PKEY *rsa = EVP_RSA_gen(2048), *ec = EVP_EC_gen("prime256v1");
    CHECK(rsa != NULL && ec != NULL);
    measure("HS256", NULL);
    measure("RS256", rsa);
    measure("ES256", ec);
    EVP_PKEY_free(rsa);
    EVP_PKEY_free(ec);
    return 0;
}
