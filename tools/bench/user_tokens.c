#include "tools/bench/user_tokens.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/file.h"
#include "proto/limits.h"

#define TOKEN_LIFE_S 86400

int user_tokens_open(struct user_tokens *u, const struct target *t, const char *secret_path)
{
    char secret[TARGET_KEY_SIZE_MAX];
    const char *path = secret_path;
    if (path == NULL) {
        path = json_string_value(
            json_object_get(json_object_get(t->state, "secrets"), "user_token_secret_file"));
    }
    if (path == NULL) {
        fprintf(stderr, "buyers need user tokens; give --state or --user-token-secret-file\n");
        return -1;
    }
    if (file_read_line(path, secret, sizeof secret) != 0) {
        perror(path);
        return -1;
    }
    crypto_auth_hmacsha256_init(&u->keyed, (const uint8_t *)secret, strlen(secret));
    u->expires = (long long)time(NULL) + TOKEN_LIFE_S;
    sodium_memzero(secret, sizeof secret);
    return 0;
}

static size_t encode(char *to, size_t size, const void *data, size_t data_size)
{
    sodium_bin2base64(to, size, data, data_size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    return strlen(to);
}

size_t user_tokens_write(const struct user_tokens *u, const char *user,
                         char to[static USER_TOKEN_SIZE])
{
    static const char head[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    char claims[ID_SIZE_MAX + 64];
    uint8_t signature[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state hmac = u->keyed;
    int n = snprintf(claims, sizeof claims, "{\"sub\":\"%s\",\"exp\":%lld}", user, u->expires);
    size_t size = encode(to, USER_TOKEN_SIZE, head, sizeof head - 1);
    to[size++] = '.';
    size += encode(to + size, USER_TOKEN_SIZE - size, claims, (size_t)n);
    crypto_auth_hmacsha256_update(&hmac, (const uint8_t *)to, size);
    crypto_auth_hmacsha256_final(&hmac, signature);
    to[size++] = '.';
    return size + encode(to + size, USER_TOKEN_SIZE - size, signature, sizeof signature);
}

void user_tokens_close(struct user_tokens *u)
{
    sodium_memzero(u, sizeof *u);
}
