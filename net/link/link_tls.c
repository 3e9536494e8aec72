/* OpenSSL reads from borrowed bytes and writes into a buffer (a BIO of our own): no copy more than needed, and never a
 * socket. */
#include "net/link/link_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define SUITE_NAME "TLS_AES_128_GCM_SHA256" /* an external key fits only suites with its hash */

/* AES-GCM is safe for some 24 million records of full size under one key (RFC 8446 §5.5). */
#define RENEW_WRITES (1u << 22)

struct link_tls {
    SSL *ssl;
    bool ready; /* the handshake is over; OpenSSL says otherwise while a new key is on its way */
    uint32_t writes;                      /* with the present key */
    struct credential credential;         /* of the client */
    const struct credential_roots *roots; /* of the server; borrowed */
    const uint8_t *in;
    size_t in_size;
    struct link_buffer out;
    char claimed[CREDENTIAL_IDENTITY_SIZE];
    char trouble[128];
};

/* ---- the way in and out ---- */

static int bio_read(BIO *bio, char *to, int size)
{
    struct link_tls *t = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    if (t->in_size == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    size_t n = (size_t)size < t->in_size ? (size_t)size : t->in_size;
    memcpy(to, t->in, n);
    t->in += n;
    t->in_size -= n;
    return (int)n;
}

static int bio_write(BIO *bio, const char *data, int size)
{
    struct link_tls *t = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    link_buffer_append(&t->out, data, (size_t)size);
    return size;
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

/* ---- the key ---- */

static SSL_SESSION *session_of(SSL *ssl, const struct credential *c)
{
    static const unsigned char suite[2] = {0x13, 0x01}; /* as SUITE_NAME */
    SSL_SESSION *session = SSL_SESSION_new();
    const SSL_CIPHER *cipher = SSL_CIPHER_find(ssl, suite);
    CHECK(session != NULL && cipher != NULL);
    CHECK(SSL_SESSION_set1_master_key(session, c->key, sizeof c->key) == 1);
    CHECK(SSL_SESSION_set_cipher(session, cipher) == 1);
    CHECK(SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1);
    return session;
}

/* A client names its credential. The text stays until the handshake is over. */
static int use_session_cb(SSL *ssl, const EVP_MD *digest, const unsigned char **id, size_t *id_size,
                          SSL_SESSION **session)
{
    static _Thread_local char identity[CREDENTIAL_IDENTITY_SIZE];
    const struct link_tls *t = SSL_get_app_data(ssl);
    (void)digest; /* with one suite there is one */
    *id_size = credential_identity(&t->credential, identity);
    *id = (const unsigned char *)identity;
    *session = session_of(ssl, &t->credential);
    return 1;
}

/* Up to the blank. */
static size_t name_size(const unsigned char *id, size_t size)
{
    const unsigned char *blank = memchr(id, ' ', size);
    return blank != NULL ? (size_t)(blank - id) : size;
}

/* A server makes the key that belongs to the name. Whether the client knows it shows later. */
static int find_session_cb(SSL *ssl, const unsigned char *id, size_t id_size, SSL_SESSION **session)
{
    struct link_tls *t = SSL_get_app_data(ssl);
    struct str identity = {(const char *)id, id_size < 256 ? (uint32_t)id_size : 0};
    struct str name = {identity.ptr, (uint32_t)(id_size < 256 ? name_size(id, id_size) : 0)};
    if (credential_name_is_valid(name)) {
        (void)str_copy(t->claimed, sizeof t->claimed, name);
    }
    *session = credential_of_identity(&t->credential, t->roots, identity)
                   ? session_of(ssl, &t->credential)
                   : NULL;
    return 1;
}

/* ---- life ---- */

static SSL_CTX *contexts[2]; /* client, server */
static BIO_METHOD *method;

static void prepare(void)
{
    method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "link");
    CHECK(method != NULL && BIO_meth_set_read(method, bio_read) == 1 &&
          BIO_meth_set_write(method, bio_write) == 1 &&
          BIO_meth_set_ctrl(method, bio_control) == 1);
    for (int server = 0; server < 2; server++) {
        SSL_CTX *c = SSL_CTX_new(server ? TLS_server_method() : TLS_client_method());
        CHECK(c != NULL && SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_max_proto_version(c, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_ciphersuites(c, SUITE_NAME) == 1 && SSL_CTX_set_num_tickets(c, 0) == 1);
        SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
        SSL_CTX_set_options(c, SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF);
        if (!server) {
            SSL_CTX_set_verify(c, SSL_VERIFY_PEER, NULL); /* no certificate is ever good enough */
        }
        SSL_CTX_set_psk_use_session_callback(c, use_session_cb);
        SSL_CTX_set_psk_find_session_callback(c, find_session_cb);
        contexts[server] = c;
    }
}

static struct link_tls *create(bool server)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, prepare);
    struct link_tls *t = check_calloc(1, sizeof *t);
    BIO *bio = BIO_new(method);
    t->ssl = SSL_new(contexts[server]);
    CHECK(t->ssl != NULL && bio != NULL);
    BIO_set_data(bio, t);
    BIO_set_init(bio, 1);
    SSL_set_bio(t->ssl, bio, bio);
    SSL_set_app_data(t->ssl, t);
    if (server) {
        SSL_set_accept_state(t->ssl);
    } else {
        SSL_set_connect_state(t->ssl);
    }
    return t;
}

struct link_tls *link_tls_connect(const struct credential *own)
{
    struct link_tls *t = create(false);
    t->credential = *own;
    return t;
}

struct link_tls *link_tls_accept(const struct credential_roots *roots)
{
    struct link_tls *t = create(true);
    t->roots = roots;
    return t;
}

void link_tls_free(struct link_tls *t)
{
    if (t != NULL) {
        SSL_free(t->ssl);
        free(t->out.data);
        sodium_memzero(t, sizeof *t);
        free(t);
    }
}

/* ---- use ---- */

/* SSL_get_error needs an empty queue. To look at it costs much less than to clear it. */
static void forget_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

static int judge(struct link_tls *t, int result)
{
    int error = SSL_get_error(t->ssl, result);
    if (error == SSL_ERROR_WANT_READ) {
        return 0;
    }
    const char *why = ERR_reason_error_string(ERR_peek_last_error());
    snprintf(t->trouble, sizeof t->trouble, "%s",
             error == SSL_ERROR_ZERO_RETURN ? "the peer ended the encrypted connection"
             : why != NULL                  ? why
                                            : "the encrypted connection is broken");
    ERR_clear_error();
    return -1;
}

bool link_tls_is_ready(const struct link_tls *t)
{
    return t->ready;
}

void link_tls_renew(struct link_tls *t)
{
    t->writes = 0;
    CHECK(SSL_key_update(t->ssl, SSL_KEY_UPDATE_NOT_REQUESTED) ==
          1); /* leaves with the next write */
}

const struct credential *link_tls_credential(const struct link_tls *t)
{
    return &t->credential;
}

void link_tls_feed(struct link_tls *t, const void *data, size_t size)
{
    CHECK(t->in_size == 0);
    t->in = data;
    t->in_size = size;
}

ssize_t link_tls_read(struct link_tls *t, void *out, size_t size)
{
    if (t->ready && t->in_size == 0 && SSL_has_pending(t->ssl) == 0) {
        return 0; /* each reading ends with this question */
    }
    forget_errors();
    int n = SSL_read(t->ssl, out, size < INT32_MAX ? (int)size : INT32_MAX);
    t->ready = t->ready || SSL_is_init_finished(t->ssl) == 1;
    return n > 0 ? n : judge(t, n);
}

int link_tls_write(struct link_tls *t, const void *data, size_t size)
{
    forget_errors();
    if (!link_tls_is_ready(t)) {
        CHECK(size == 0);
        int n = SSL_do_handshake(t->ssl);
        t->ready = SSL_is_init_finished(t->ssl) == 1;
        return n == 1 ? 0 : judge(t, n);
    }
    if (size > 0 && ++t->writes >= RENEW_WRITES) {
        link_tls_renew(t);
    }
    for (size_t done = 0; done < size;) {
        size_t n;
        int result = SSL_write_ex(t->ssl, (const uint8_t *)data + done, size - done, &n);
        if (result != 1) {
            (void)judge(t, result); /* our buffer takes everything, so it is broken */
            return -1;
        }
        done += n;
    }
    return 0;
}

struct link_buffer *link_tls_output(struct link_tls *t)
{
    return &t->out;
}

const char *link_tls_claimed(const struct link_tls *t)
{
    return t->claimed;
}

const char *link_tls_trouble(const struct link_tls *t)
{
    return t->trouble;
}
