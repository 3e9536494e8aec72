/* Owns: secrets and signatures of Standard Webhooks.
 *
 * Happy path of verifying: the signature is checked before the timestamp, so that nobody learns
 * anything about our clock without a good signature.
 *
 * Failure modes: see enum webhook_result. Signatures of other schemes (v1a, …) in the list are
 * passed over: a sender may send several. */
#include "net/webhook.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"
#include "proto/limits.h"

int webhook_secrets_parse(struct webhook_secrets *s, struct str text)
{
    s->count = 0;
    while (text.len > 0) {
        const char *lf = memchr(text.ptr, '\n', text.len);
        uint32_t len = lf != NULL ? (uint32_t)(lf - text.ptr) : text.len;
        uint32_t step = lf != NULL ? len + 1 : len;
        struct str line = {text.ptr, len};
        text = (struct str){text.ptr + step, text.len - step};
        if (line.len > 0 && line.ptr[line.len - 1] == '\r') {
            line.len--;
        }
        if (line.len == 0 || line.ptr[0] == '#') {
            continue;
        }
        const char *end;
        if (s->count == WEBHOOK_SECRETS_MAX || line.len < 6 || memcmp(line.ptr, "whsec_", 6) != 0 ||
            sodium_base642bin(s->secrets[s->count].bytes, WEBHOOK_SECRET_SIZE_MAX, line.ptr + 6,
                              line.len - 6, NULL, &s->secrets[s->count].size, &end,
                              sodium_base64_VARIANT_ORIGINAL) != 0 ||
            end != line.ptr + line.len || s->secrets[s->count].size < WEBHOOK_SECRET_SIZE_MIN) {
            return -1;
        }
        s->count++;
    }
    return s->count > 0 ? 0 : -1;
}

int webhook_secrets_read(struct webhook_secrets *s, const char *path)
{
    char buffer[1024];
    ssize_t n = file_read(path, buffer, sizeof buffer);
    if (n < 0 && errno != EFBIG) {
        log_error("cannot read %s: %s", path, strerror(errno));
        return -1;
    }
    int result = n >= 0 ? webhook_secrets_parse(s, (struct str){buffer, (uint32_t)n}) : -1;
    sodium_memzero(buffer, sizeof buffer);
    if (result != 0) {
        log_error("%s: must have one to four lines, each with a webhook secret: whsec_ followed by "
                  "24 to 64 bytes in base64",
                  path);
    }
    return result;
}

void webhook_secret_generate(char out[static WEBHOOK_SECRET_TEXT_SIZE])
{
    static const char prefix[] = "whsec_";
    uint8_t random[32];
    randombytes_buf(random, sizeof random);
    memcpy(out, prefix, sizeof prefix);
    sodium_bin2base64(out + sizeof prefix - 1, WEBHOOK_SECRET_TEXT_SIZE - (sizeof prefix - 1),
                      random, sizeof random, sodium_base64_VARIANT_ORIGINAL);
    sodium_memzero(random, sizeof random);
}

static void compute(const struct webhook_secrets *s, size_t i, struct str id, struct str timestamp,
                    struct str body, uint8_t out[static crypto_auth_hmacsha256_BYTES])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, s->secrets[i].bytes, s->secrets[i].size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)id.ptr, id.len);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)".", 1);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)timestamp.ptr, timestamp.len);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)".", 1);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)body.ptr, body.len);
    crypto_auth_hmacsha256_final(&state, out);
}

void webhook_sign(const struct webhook_secrets *s, struct str id, struct str timestamp,
                  struct str body, char out[static WEBHOOK_SIGNATURE_TEXT_SIZE])
{
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    const size_t encoded_size =
        sodium_base64_ENCODED_LEN(sizeof mac, sodium_base64_VARIANT_ORIGINAL);
    char *p = out;
    *p = '\0';
    for (size_t i = 0; i < s->count; i++) {
        if (i > 0) {
            *p++ = ' ';
        }
        compute(s, i, id, timestamp, body, mac);
        memcpy(p, "v1,", 3);
        sodium_bin2base64(p + 3, encoded_size, mac, sizeof mac, sodium_base64_VARIANT_ORIGINAL);
        p += 3 + encoded_size - 1;
    }
}

/* Any visible characters of ASCII: platforms use UUIDs, base64, paths. */
static bool is_event_id(struct str s)
{
    for (uint32_t i = 0; i < s.len; i++) {
        if (s.ptr[i] <= ' ' || s.ptr[i] > '~') {
            return false;
        }
    }
    return s.len > 0 && s.len <= KEY_SIZE_MAX;
}

enum webhook_result webhook_verify(const struct webhook_secrets *s, struct str id,
                                   struct str timestamp, struct str signature, struct str body,
                                   int64_t now_s)
{
    uint64_t at;
    bool good = false;
    if (id.ptr == NULL || timestamp.ptr == NULL || signature.ptr == NULL || !is_event_id(id) ||
        timestamp.len > 12 || !str_to_u64(timestamp, &at)) {
        return WEBHOOK_MALFORMED;
    }
    uint8_t computed[WEBHOOK_SECRETS_MAX][crypto_auth_hmacsha256_BYTES];
    for (size_t i = 0; i < s->count; i++) {
        compute(s, i, id, timestamp, body, computed[i]);
    }
    const char *p = signature.ptr, *end = p + signature.len;
    while (p < end && !good) {
        const char *space = memchr(p, ' ', (size_t)(end - p));
        const char *stop = space != NULL ? space : end;
        uint8_t given[crypto_auth_hmacsha256_BYTES];
        size_t size;
        const char *decoded;
        if (stop - p > 3 && memcmp(p, "v1,", 3) == 0 &&
            sodium_base642bin(given, sizeof given, p + 3, (size_t)(stop - p - 3), NULL, &size,
                              &decoded, sodium_base64_VARIANT_ORIGINAL) == 0 &&
            decoded == stop && size == sizeof given) {
            for (size_t i = 0; i < s->count && !good; i++) {
                good = sodium_memcmp(given, computed[i], sizeof given) == 0;
            }
        }
        p = stop + (space != NULL ? 1 : 0);
    }
    if (!good) {
        return WEBHOOK_BAD_SIGNATURE;
    }
    return llabs((int64_t)at - now_s) <= WEBHOOK_TOLERANCE_S ? WEBHOOK_OK : WEBHOOK_STALE_TIMESTAMP;
}
