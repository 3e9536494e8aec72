/* Keys of identity providers (gateway/auth/jwks.h): a file that somebody else wrote.
 *
 * Input: the file. Asserted: what is refused has a reason; what is taken has keys, which do not take a
 * signature that nobody has made. */
#include <sodium.h>
#include <stdio.h>

#include "gateway/auth/jwks.h"
#include "tests/fuzz/fuzz.h"

void fuzz_begin(void)
{
    CHECK(sodium_init() >= 0);
}

void fuzz_one(const uint8_t *data, size_t size)
{
    static const enum token_algorithm algorithms[] = {TOKEN_OTHER, TOKEN_HS256, TOKEN_EDDSA,
                                                      TOKEN_RS256, TOKEN_ES256};
    char why[128] = "";
    uint8_t signature[256];
    struct jwks *k = jwks_parse((struct str){(const char *)data, (uint32_t)size}, why, sizeof why);
    CHECK((k == NULL) == (why[0] != '\0'));
    if (k == NULL) {
        return;
    }
    CHECK(jwks_count(k) >= 1 && jwks_count(k) <= JWKS_KEYS_MAX);
    crypto_hash_sha512(signature, data, size);
    memset(signature + 64, 'x', sizeof signature - 64);
    for (size_t i = 0; i < ARRAY_COUNT(algorithms); i++) {
        for (size_t n = 64; n <= sizeof signature; n += 192) {
            CHECK(jwks_verify(k, algorithms[i], i % 2 == 0 ? "1" : NULL, STR_LITERAL("a.b"),
                              signature, n) != JWKS_GOOD);
        }
    }
    jwks_free(k);
}

static void seed(const char *name, const char *text)
{
    fuzz_seed(name, text, strlen(text));
}

void fuzz_seeds(void)
{
    seed("rsa", "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"1\",\"use\":\"sig\",\"alg\":\"RS256\",\"e\":"
                "\"AQAB\",\"n\":\""
                "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-"
                "4qPCJrcS2mJPMEzP1Pt0Bm4"
                "d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-"
                "bSf63kpaSHSXndS5z5re"
                "xMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_"
                "I5IhlJH7aGhyxX"
                "FvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ\"}]}");
    seed("ec",
         "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"kid\":\"1\",\"key_ops\":[\"verify\"],"
         "\"x\":\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\","
         "\"y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"}]}");
    seed("okp", "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"1\","
                "\"x\":\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\"}]}");
    seed("secret", "{\"keys\":[{\"kty\":\"oct\",\"k\":\"AAAA\"}]}");
    seed("none", "{\"keys\":[{\"kty\":\"RSA\",\"use\":\"enc\"},{}]}");
}
