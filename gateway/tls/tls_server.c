/* Owns: the OpenSSL context, and the decision to replace it. See tls_server.h.
 *
 * Happy path: a renewal replaces both files → the next poll loads them into a new context → new
 * connections use it, while open ones keep their reference to the old one.
 *
 * Failure modes: a poll comes between the two files of a renewal → the load fails, and nothing is
 * logged unless the next poll finds the same files. Files that cannot be used are tried at every
 * poll, because time or a change of permissions can repair them. */
#include "gateway/tls/tls_server.h"

#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/config/secret_file.h"
#include "base/log.h"
#include "gateway/tls/tickets.h"
#include "net/certificate.h"

/* Forward secrecy and authenticated encryption only, the cheapest first. */
#define SUITES_TLS13 "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"
#define SUITES_TLS12 "ECDHE+AES128+AESGCM:ECDHE+AES256+AESGCM:ECDHE+CHACHA20"
/* Only groups with fast implementations: with P-384 or a finite-field group, a client could make a
 * handshake cost ten times as much. The hybrid group, which resists quantum computers, needs
 * OpenSSL 3.5. */
#define GROUPS         "X25519:P-256"
#define GROUPS_HYBRID  "X25519MLKEM768:" GROUPS
#define SECURITY_LEVEL 2 /* 112 bits, as in RSA keys of 2048 bits */

/* For ALPN, in the order of preference, each behind its length. */
#define PROTOCOLS       "\x08http/1.1\x08http/1.0"
#define PROTOCOLS_HTTP2 "\x02h2" PROTOCOLS

/* ACME clients renew when a third of the lifetime, or 30 days, remain. */
#define EXPIRY_MARGIN_FRACTION 5
#define EXPIRY_MARGIN_MAX_MS   (14 * 86400000ll)
#define EXPIRY_REMINDER_MS     3600000

/* Identifies a version of both files. */
struct versions {
    int64_t values[2][4];
};

struct tls_server {
    char *paths[2]; /* the chain and the key */
    SSL_CTX *context;
    const char *protocols;
    int64_t expires_ms, warn_from_ms; /* on the wall clock */
    uint64_t next_warning_ms;
    uint64_t next_poll_ms;
    struct versions loaded, refused;
    unsigned failures; /* consecutive polls that could not use the refused versions */
};

static struct versions read_versions(const struct tls_server *t)
{
    struct versions v = {0};
    for (size_t i = 0; i < ARRAY_COUNT(t->paths); i++) {
        struct stat status;
        if (stat(t->paths[i], &status) == 0) {
            v.values[i][0] = (int64_t)status.st_ino;
            v.values[i][1] = status.st_size;
            v.values[i][2] = status.st_ctim.tv_sec;
            v.values[i][3] = status.st_ctim.tv_nsec;
        }
    }
    return v;
}

/* A client that offers none of the protocols would not understand the responses. */
static int select_protocol_cb(SSL *ssl, const unsigned char **chosen, unsigned char *chosen_size,
                              const unsigned char *offered, unsigned offered_size, void *ours)
{
    unsigned char *match;
    (void)ssl;
    if (SSL_select_next_proto(&match, chosen_size, ours, (unsigned)strlen(ours), offered,
                              offered_size) != OPENSSL_NPN_NEGOTIATED) {
        return SSL_TLSEXT_ERR_ALERT_FATAL;
    }
    *chosen = match;
    return SSL_TLSEXT_ERR_OK;
}

static SSL_CTX *create_context(void)
{
    SSL_CTX *c = SSL_CTX_new(TLS_server_method());
    CHECK(c != NULL);
    CHECK(SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION) == 1);
    CHECK(SSL_CTX_set_ciphersuites(c, SUITES_TLS13) == 1);
    CHECK(SSL_CTX_set_cipher_list(c, SUITES_TLS12) == 1);
    CHECK(SSL_CTX_set1_groups_list(c, GROUPS_HYBRID) == 1 ||
          SSL_CTX_set1_groups_list(c, GROUPS) == 1);
    SSL_CTX_set_security_level(c, SECURITY_LEVEL);
    SSL_CTX_set_options(c, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA |
                               SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    /* An idle connection keeps no record buffers, and no handshake tries to build a chain. */
    SSL_CTX_set_mode(c, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    return c;
}

static void offer_protocols(struct tls_server *t, const char *protocols)
{
    t->protocols = protocols;
    SSL_CTX_set_alpn_select_cb(t->context, select_protocol_cb, (void *)(uintptr_t)protocols);
}

void tls_server_offer_http2(struct tls_server *t)
{
    offer_protocols(t, PROTOCOLS_HTTP2);
}

static void warn_of_expiry(struct tls_server *t, uint64_t monotonic_ms)
{
    if (monotonic_ms < t->next_warning_ms || !tls_server_expires_soon(t)) {
        return;
    }
    char expires[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(t->expires_ms, expires);
    t->next_warning_ms = monotonic_ms + EXPIRY_REMINDER_MS;
    if (clock_wall_ms() >= t->expires_ms) {
        log_error("the TLS certificate expired at %s, so clients refuse it", expires);
    } else {
        log_warn("the TLS certificate expires soon, at %s, and has not been renewed", expires);
    }
}

/* versions: of the files before they are read, so that a change meanwhile causes another load. */
static bool load(struct tls_server *t, const struct versions *versions, bool accepts_expired,
                 struct certificate_info *info)
{
    SSL_CTX *next = create_context();
    if (!certificate_load(next, t->paths[0], t->paths[1], clock_wall_ms(), accepts_expired, info)) {
        SSL_CTX_free(next);
        return false;
    }
    tickets_enable(next, clock_monotonic_ms());
    SSL_CTX_free(t->context);
    t->context = next;
    offer_protocols(t, t->protocols);
    t->expires_ms = info->expires_ms;
    int64_t margin_ms = (info->expires_ms - info->begins_ms) / EXPIRY_MARGIN_FRACTION;
    t->warn_from_ms =
        info->expires_ms - (margin_ms < EXPIRY_MARGIN_MAX_MS ? margin_ms : EXPIRY_MARGIN_MAX_MS);
    t->next_warning_ms = 0;
    t->loaded = *versions;
    t->failures = 0;
    char expires[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(info->expires_ms, expires);
    log_info("loaded the TLS certificate name=%s expires=%s", info->name, expires);
    secret_file_warn(t->paths[1], SECRET_FILE);
    if (strcmp(t->paths[0], t->paths[1]) != 0) {
        secret_file_warn(t->paths[0], TRUST_FILE);
    }
    warn_of_expiry(t, clock_monotonic_ms());
    return true;
}

struct tls_server *tls_server_open(const char *chain_path, const char *key_path,
                                   bool accepts_expired)
{
    struct certificate_info info;
    struct tls_server *t = check_calloc(1, sizeof *t);
    t->protocols = PROTOCOLS;
    t->paths[0] = check_strdup(chain_path);
    t->paths[1] = check_strdup(key_path);
    struct versions versions = read_versions(t);
    if (!load(t, &versions, accepts_expired, &info)) {
        log_error("%s", info.error);
        tls_server_close(t);
        return NULL;
    }
    return t;
}

void tls_server_close(struct tls_server *t)
{
    if (t != NULL) {
        SSL_CTX_free(t->context);
        free(t->paths[0]);
        free(t->paths[1]);
        free(t);
    }
}

static bool poll_files(struct tls_server *t)
{
    struct certificate_info info;
    struct versions versions = read_versions(t);
    if (memcmp(&versions, &t->loaded, sizeof versions) == 0) {
        t->failures = 0;
        return false;
    }
    if (load(t, &versions, false, &info)) {
        return true;
    }
    t->failures = memcmp(&versions, &t->refused, sizeof versions) == 0 ? t->failures + 1 : 1;
    t->refused = versions;
    if (t->failures == 2) {
        log_error("%s; the previous certificate stays in use", info.error);
    }
    return false;
}

bool tls_server_tick(struct tls_server *t, uint64_t monotonic_ms)
{
    tickets_rotate(monotonic_ms);
    if (monotonic_ms >= t->next_poll_ms) {
        t->next_poll_ms = monotonic_ms + TLS_SERVER_POLL_MS;
        bool loaded = poll_files(t);
        warn_of_expiry(t, monotonic_ms);
        return loaded;
    }
    return false;
}

void tls_server_stop_polling(struct tls_server *t)
{
    t->next_poll_ms = UINT64_MAX;
}

SSL_CTX *tls_server_context(const struct tls_server *t)
{
    return t->context;
}

int64_t tls_server_expires_ms(const struct tls_server *t)
{
    return t->expires_ms;
}

bool tls_server_expires_soon(const struct tls_server *t)
{
    return clock_wall_ms() >= t->warn_from_ms;
}

bool tls_server_reload_failed(const struct tls_server *t)
{
    return t->failures >= 2;
}
