/* See tls_client.h. */
#define OPENSSL_SUPPRESS_DEPRECATED /* for RAND_set_rand_method, whose successor is a whole provider */
#include "tests/unit/gateway/tls_client.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <stdio.h>

#include "base/check.h"

static uint64_t random_state;

static int random_bytes(unsigned char *to, int size)
{
    for (int i = 0; i < size; i++) {
        random_state = random_state * 6364136223846793005u + 1442695040888963407u;
        to[i] = (unsigned char)(random_state >> 56);
    }
    return 1;
}

void tls_client_fix_random(void)
{
    static const RAND_METHOD method = {.bytes = random_bytes};
    CHECK(RAND_set_rand_method(&method) == 1);
    random_state = 0;
}

struct tls_server *tls_client_open_server(const char *directory)
{
    char path[PATH_MAX];
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *certificate = X509_new();
    CHECK(key != NULL && certificate != NULL);
    X509_NAME *name = X509_get_subject_name(certificate);
    CHECK(X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)"localhost",
                                     -1, -1, 0) == 1);
    CHECK(X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1);
    CHECK(ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "20000101000000Z") == 1);
    CHECK(ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "22000101000000Z") == 1);
    CHECK(X509_sign(certificate, key, EVP_sha256()) > 0);

    snprintf(path, sizeof path, "%s/tls.pem", directory);
    FILE *file = fopen(path, "we");
    CHECK(file != NULL && PEM_write_X509(file, certificate) == 1);
    CHECK(PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL) == 1 && fclose(file) == 0);
    X509_free(certificate);
    EVP_PKEY_free(key);
    struct tls_server *server = tls_server_open(path, path, false);
    CHECK(server != NULL);
    return server;
}

SSL *tls_client_create(int version)
{
    static SSL_CTX *context;
    if (context == NULL) {
        context = SSL_CTX_new(TLS_client_method());
        /* The host's configuration may prefer a group that costs a further round trip. */
        CHECK(context != NULL && SSL_CTX_set1_groups_list(context, "X25519:P-256") == 1);
    }
    SSL *client = SSL_new(context);
    CHECK(client != NULL && SSL_set_min_proto_version(client, version) == 1 &&
          SSL_set_max_proto_version(client, version) == 1);
    SSL_set_bio(client, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(client);
    return client;
}

void tls_client_take(SSL *client, struct text *wire)
{
    char part[4096];
    size_t size;
    while (BIO_read_ex(SSL_get_wbio(client), part, sizeof part, &size) == 1) {
        text_append(wire, part, size);
    }
}

enum tls_result tls_client_give(SSL *client, struct str wire, struct text *plain)
{
    char part[TLS_RECORD_SIZE];
    size_t size;
    CHECK(wire.len == 0 || BIO_write_ex(SSL_get_rbio(client), wire.ptr, wire.len, &size) == 1);
    while (SSL_read_ex(client, part, sizeof part, &size) == 1) {
        if (plain != NULL) {
            text_append(plain, part, size);
        }
    }
    int error = SSL_get_error(client, 0);
    ERR_clear_error(); /* the server shares this thread's queue */
    return error == SSL_ERROR_WANT_READ     ? TLS_OK
           : error == SSL_ERROR_ZERO_RETURN ? TLS_CLOSED
                                            : TLS_FAILED;
}

enum tls_result tls_client_send(SSL *client, struct tls_session *session, struct text *plain)
{
    char memory[64];
    struct out data;
    struct text wire = TEXT_INIT;
    out_init(&data, memory, sizeof memory);
    tls_client_take(client, &wire);
    enum tls_result result =
        tls_session_read(session, (struct str){wire.data, (uint32_t)wire.len}, &data);
    if (plain != NULL) {
        text_append(plain, data.data, data.size);
    }
    text_close(&wire);
    out_close(&data);
    return result;
}

enum tls_result tls_client_receive(SSL *client, struct tls_session *session, struct text *plain)
{
    char memory[64];
    struct out wire;
    out_init(&wire, memory, sizeof memory);
    (void)tls_session_write(session, (struct str){NULL, 0}, &wire);
    enum tls_result result =
        tls_client_give(client, (struct str){wire.data, (uint32_t)wire.size}, plain);
    out_close(&wire);
    return result;
}

struct tls_session *tls_client_connect(SSL *client, const struct tls_server *server)
{
    struct tls_session *session = tls_session_create(server);
    CHECK(tls_client_receive(client, session, NULL) == TLS_OK);
    for (unsigned flights = 0; !tls_session_is_established(session); flights++) {
        CHECK(flights < 3);
        CHECK(tls_client_send(client, session, NULL) == TLS_OK);
        CHECK(tls_client_receive(client, session, NULL) == TLS_OK);
    }
    CHECK(SSL_is_init_finished(client));
    return session;
}
