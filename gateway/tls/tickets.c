/* Owns: the keys of the current and the previous period. See tickets.h.
 *
 * Failure modes: a ticket names an unknown key, or was issued under another private key and so fails
 * authentication → the client gets a full handshake. */
#include "gateway/tls/tickets.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

struct ticket_key {
    unsigned char name[16]; /* public: it is sent in the ticket */
    unsigned char secret[crypto_generichash_KEYBYTES];
    unsigned char seed[32]; /* of the next key */
};

#define KEY_HASH_SIZE crypto_generichash_BYTES

/* What OpenSSL expects of ticket_cb. */
enum { TICKET_FAILED = -1, TICKET_UNKNOWN = 0, TICKET_GOOD = 1, TICKET_GOOD_RENEW = 2 };

static struct {
    EVP_CIPHER *algorithm; /* NULL until the keys exist */
    int key_hash_index;    /* where a context keeps the hash of its private key */
    uint64_t period_ends_ms;
    struct ticket_key current, previous;
} keys;

static bool use_key(const SSL *ssl, const struct ticket_key *key, const unsigned char *iv,
                    EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int encrypt)
{
    struct {
        unsigned char cipher[32], mac[32];
    } derived;
    const unsigned char *key_hash = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), keys.key_hash_index);
    CHECK(crypto_generichash((unsigned char *)&derived, sizeof derived, key_hash, KEY_HASH_SIZE,
                             key->secret, sizeof key->secret) == 0);
    char digest[] = "SHA256";
    const OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_octet_string(OSSL_MAC_PARAM_KEY, derived.mac, sizeof derived.mac),
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_end()};
    bool ok = EVP_CipherInit_ex(cipher, keys.algorithm, NULL, derived.cipher, iv, encrypt) == 1 &&
              EVP_MAC_CTX_set_params(mac, parameters) == 1;
    sodium_memzero(&derived, sizeof derived);
    return ok;
}

static int ticket_cb(SSL *ssl, unsigned char *name, unsigned char *iv, EVP_CIPHER_CTX *cipher,
                     EVP_MAC_CTX *mac, int encrypt)
{
    const struct ticket_key *key = &keys.current;
    if (encrypt) {
        memcpy(name, key->name, sizeof key->name);
        randombytes_buf(iv, (size_t)EVP_CIPHER_get_iv_length(keys.algorithm));
        return use_key(ssl, key, iv, cipher, mac, 1) ? TICKET_GOOD : TICKET_FAILED;
    }
    if (memcmp(name, key->name, sizeof key->name) != 0) {
        key = &keys.previous;
    }
    if (memcmp(name, key->name, sizeof key->name) != 0) {
        return TICKET_UNKNOWN;
    }
    /* Browsers use a ticket only once, so each resumed session gets a new one. */
    return use_key(ssl, key, iv, cipher, mac, 0) ? TICKET_GOOD_RENEW : TICKET_FAILED;
}

static void free_key_hash_cb(void *context, void *key_hash, CRYPTO_EX_DATA *data, int index,
                             long number, void *pointer)
{
    (void)context;
    (void)data;
    (void)index;
    (void)number;
    (void)pointer;
    if (key_hash != NULL) {
        sodium_memzero(key_hash, KEY_HASH_SIZE);
        free(key_hash);
    }
}

/* Encoding the key is too slow to do for each ticket. */
static void keep_key_hash(SSL_CTX *context)
{
    unsigned char *encoded = NULL;
    int size = i2d_PrivateKey(SSL_CTX_get0_privatekey(context), &encoded);
    CHECK(size > 0);
    unsigned char *key_hash = check_malloc(KEY_HASH_SIZE);
    CHECK(crypto_generichash(key_hash, KEY_HASH_SIZE, encoded, (unsigned)size, NULL, 0) == 0);
    OPENSSL_clear_free(encoded, (size_t)size);
    CHECK(SSL_CTX_set_ex_data(context, keys.key_hash_index, key_hash) == 1);
}

void tickets_create(uint64_t monotonic_ms)
{
    if (keys.algorithm == NULL) {
        keys.algorithm = EVP_CIPHER_fetch(NULL, "AES-256-CBC", NULL);
        keys.key_hash_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_key_hash_cb);
        CHECK(keys.algorithm != NULL && keys.key_hash_index >= 0 && sodium_init() >= 0);
        randombytes_buf(&keys.current, sizeof keys.current);
        randombytes_buf(&keys.previous, sizeof keys.previous);
        keys.period_ends_ms = monotonic_ms + TICKETS_PERIOD_MS;
    }
}

void tickets_enable(SSL_CTX *context, uint64_t monotonic_ms)
{
    tickets_create(monotonic_ms);
    keep_key_hash(context);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_timeout(context, TICKETS_PERIOD_MS / 1000);
    CHECK(SSL_CTX_set_num_tickets(context, 1) == 1 &&
          SSL_CTX_set_tlsext_ticket_key_evp_cb(context, ticket_cb) == 1);
}

void tickets_rotate(uint64_t monotonic_ms)
{
    _Static_assert(sizeof keys.current.seed == randombytes_SEEDBYTES, "a seed for libsodium");
    while (keys.algorithm != NULL && monotonic_ms >= keys.period_ends_ms) {
        keys.previous = keys.current;
        randombytes_buf_deterministic(&keys.current, sizeof keys.current, keys.previous.seed);
        keys.period_ends_ms += TICKETS_PERIOD_MS;
    }
}
