/* Owns: API keys, and the way from an Authorization header to a caller. The JWT part is jwt.c.
 *
 * Happy path: "Bearer T" → cache hit, or: two dots → user_token_verify, else SHA-256 of T is looked
 * up among the keys → caller, remembered until it expires.
 *
 * Failure modes: no header is a caller of its own kind (the route decides); everything else that is
 * not a good token is 401 with one of few fixed sentences, the same for an unknown and a malformed
 * key. The look-up of a key compares digests of what was sent: its timing tells nothing about a
 * secret. */
#include "gateway/auth/auth.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "base/check.h"
#include "base/file.h"
#include "base/log.h"

static ssize_t read_file(const char *path, char *buffer, size_t size)
{
    ssize_t n = file_read(path, buffer, size);
    if (n < 0) {
        log_error("cannot read %s: %s", path, strerror(errno));
    }
    return n;
}

int api_keys_read(struct api_keys *k, const char *path)
{
    static char buffer[API_KEYS_FILE_SIZE_MAX + 1];
    char why[128];
    ssize_t size = read_file(path, buffer, sizeof buffer);
    if (size < 0) {
        return -1;
    }
    if (api_keys_parse(k, (struct str){buffer, (uint32_t)size}, why, sizeof why) != 0) {
        log_error("%s: %s", path, why);
        return -1;
    }
    return 0;
}

static bool is_secret(struct str s)
{
    return s.len >= USER_SECRET_SIZE_MIN && s.len <= USER_SECRET_SIZE_MAX;
}

static void add_secret(struct user_secret *s, struct str text)
{
    s->size = text.len;
    memcpy(s->bytes, text.ptr, text.len);
}

/* The file's content without the newlines at its end. ptr NULL after logging. */
static struct str read_secret_file(const char *path, char *buffer, size_t buffer_size)
{
    ssize_t size = read_file(path, buffer, buffer_size);
    struct str s = {size >= 0 ? buffer : NULL, (uint32_t)(size > 0 ? size : 0)};
    while (s.len > 0 && (s.ptr[s.len - 1] == '\n' || s.ptr[s.len - 1] == '\r')) {
        s.len--;
    }
    return s;
}

int user_secret_read(struct user_secret *s, const char *path)
{
    char buffer[USER_SECRET_SIZE_MAX + 3]; /* "\r\n" may end it */
    struct str text = read_secret_file(path, buffer, sizeof buffer);
    if (text.ptr == NULL) {
        return -1;
    }
    if (!is_secret(text)) {
        log_error("%s: a secret must have 32 to 128 bytes, but this one has %u", path, text.len);
        return -1;
    }
    add_secret(s, text);
    sodium_memzero(buffer, sizeof buffer);
    return 0;
}

/* Each line that is not empty, if all of them are secrets. Returns how many. */
static size_t take_lines(struct user_secret secrets[static USER_SECRETS_MAX], struct str text)
{
    size_t count = 0;
    while (text.len > 0) {
        const char *end = memchr(text.ptr, '\n', text.len);
        struct str line = {text.ptr, end != NULL ? (uint32_t)(end - text.ptr) : text.len};
        uint32_t used = end != NULL ? line.len + 1 : line.len;
        text = (struct str){text.ptr + used, text.len - used};
        line.len -= line.len > 0 && line.ptr[line.len - 1] == '\r';
        if (line.len == 0) {
            continue;
        }
        if (!is_secret(line) || count == USER_SECRETS_MAX) {
            return 0;
        }
        add_secret(&secrets[count++], line);
    }
    return count;
}

int user_tokens_read_secrets(struct user_tokens *t, const char *path)
{
    char buffer[USER_SECRETS_MAX * (USER_SECRET_SIZE_MAX + 4)];
    struct str text = read_secret_file(path, buffer, sizeof buffer);
    if (text.ptr == NULL) {
        return -1;
    }
    memset(t->secrets, 0, sizeof t->secrets);
    size_t count = take_lines(t->secrets, text);
    if (count == 0) {
        memset(t->secrets, 0, sizeof t->secrets);
    }
    if (count != 1 && is_secret(text)) { /* random bytes may have a newline among them */
        add_secret(&t->secrets[count++], text);
    }
    sodium_memzero(buffer, sizeof buffer);
    if (count == 0) {
        log_error("%s: a user token secret must have 32 to 128 bytes. For rotation, the file may "
                  "have up to %d secrets, one per line",
                  path, USER_SECRETS_MAX);
        return -1;
    }
    return 0;
}

int user_tokens_read_public_key(struct user_tokens *t, const char *path)
{
    char buffer[80];
    size_t bin_size;
    ssize_t size = read_file(path, buffer, sizeof buffer);
    if (size < 0) {
        return -1;
    }
    const char *end;
    if (sodium_hex2bin(t->public_key, sizeof t->public_key, buffer, (size_t)size, NULL, &bin_size,
                       &end) != 0 ||
        bin_size != sizeof t->public_key ||
        (end != buffer + size && strspn(end, "\r\n") < (size_t)(buffer + size - end))) {
        log_error("%s: this is not an Ed25519 public key as 64 hex digits", path);
        return -1;
    }
    t->has_public_key = true;
    return 0;
}

/* ---- cache ---- */

#define CACHE_SLOTS 65536

struct cache_slot {
    uint8_t
        hash[crypto_shorthash_siphashx24_BYTES]; /* 128 bits: nobody finds another token for one */
    int64_t expires_s;                           /* 0: empty */
    struct caller caller;
    uint32_t
        claims_count; /* that were asked for; the next one goes to this place, modulo their number */
    struct {
        uint64_t name; /* its hash: names come from the shop's own sales */
        int64_t claim;
    } claims[SALE_CLAIMS_MAX];
};
struct auth_cache {
    uint8_t key[crypto_shorthash_siphashx24_KEYBYTES]; /* nobody else can tell a token's slot */
    struct cache_slot slots[CACHE_SLOTS];
};

struct auth_cache *auth_cache_create(void)
{
    struct auth_cache *c = check_calloc(1, sizeof *c); /* untouched pages cost nothing */
    randombytes_buf(c->key, sizeof c->key);
    return c;
}

void auth_cache_destroy(struct auth_cache *c)
{
    if (c != NULL) {
        sodium_memzero(c, sizeof *c);
        free(c);
    }
}

static const char *verify(const struct api_keys *keys, const struct user_tokens *tokens,
                          struct str token, int64_t now_s, struct caller *caller,
                          int64_t *expires_s)
{
    if (memchr(token.ptr, '.', token.len) != NULL) {
        return user_token_verify(tokens, token, now_s, caller, expires_s);
    }
    uint8_t digest[crypto_hash_sha256_BYTES];
    if (token.len < API_KEY_SIZE_MIN || token.len > API_KEY_SIZE_MAX) {
        return "This API key is not known.";
    }
    crypto_hash_sha256(digest, (const unsigned char *)token.ptr, token.len);
    const struct api_key *key = api_keys_find(keys, digest);
    if (key == NULL) {
        return "This API key is not known.";
    }
    caller->role = key->role;
    memcpy(caller->name, key->name, sizeof caller->name);
    *expires_s = INT64_MAX;
    return NULL;
}

/* The place of a token, and its hash. */
static struct cache_slot *slot_of(struct auth_cache *cache, struct str token,
                                  uint8_t hash[static crypto_shorthash_siphashx24_BYTES])
{
    uint64_t place;
    crypto_shorthash_siphashx24(hash, (const uint8_t *)token.ptr, token.len, cache->key);
    memcpy(&place, hash, sizeof place);
    return &cache->slots[place % CACHE_SLOTS];
}

/* What stands behind "Bearer" and at least one space (RFC 9110 §11.4); ptr NULL: there is no such thing. */
static struct str token_in(struct str authorization)
{
    static const char scheme[] = "Bearer ";
    struct str none = {NULL, 0}, token = authorization;
    if (token.len < sizeof scheme - 1 || strncasecmp(token.ptr, scheme, sizeof scheme - 1) != 0) {
        return none;
    }
    token = (struct str){token.ptr + sizeof scheme - 1, token.len - (uint32_t)(sizeof scheme - 1)};
    while (token.len > 0 && token.ptr[0] == ' ') {
        token = (struct str){token.ptr + 1, token.len - 1};
    }
    return token.len > 0 ? token : none;
}

const char *auth_identify(const struct api_keys *keys, const struct user_tokens *tokens,
                          struct auth_cache *cache, struct str authorization, int64_t now_s,
                          struct caller *caller)
{
    *caller = (struct caller){.role = ROLE_ANYONE};
    if (authorization.ptr == NULL) {
        return NULL;
    }
    struct str token = token_in(authorization);
    if (token.ptr == NULL) {
        return "The Authorization header must be: Bearer, a space, an API key or a user token.";
    }
    uint8_t hash[crypto_shorthash_siphashx24_BYTES];
    struct cache_slot *slot = slot_of(cache, token, hash);
    if (slot->expires_s > now_s && memcmp(slot->hash, hash, sizeof hash) == 0) {
        *caller = slot->caller;
        return NULL;
    }
    int64_t expires_s;
    const char *wrong = verify(keys, tokens, token, now_s, caller, &expires_s);
    if (wrong != NULL) {
        *caller = (struct caller){.role = ROLE_ANYONE};
        return wrong;
    }
    memcpy(slot->hash, hash, sizeof hash);
    slot->expires_s = expires_s;
    slot->caller = *caller;
    slot->claims_count = 0;
    return NULL;
}

int64_t auth_claim(struct auth_cache *cache, struct str authorization, struct str name)
{
    uint8_t hash[crypto_shorthash_siphashx24_BYTES];
    struct str token = token_in(authorization);
    struct cache_slot *slot = slot_of(cache, token, hash);
    uint64_t key = XXH3_64bits(name.ptr, name.len);
    if (memcmp(slot->hash, hash, sizeof hash) != 0) { /* another token has taken its place */
        return user_token_claim(token, name);
    }
    for (uint32_t i = 0; i < slot->claims_count && i < SALE_CLAIMS_MAX; i++) {
        if (slot->claims[i].name == key) {
            return slot->claims[i].claim;
        }
    }
    uint32_t at = slot->claims_count++ % SALE_CLAIMS_MAX;
    slot->claims[at].name = key;
    slot->claims[at].claim = user_token_claim(token, name);
    return slot->claims[at].claim;
}
