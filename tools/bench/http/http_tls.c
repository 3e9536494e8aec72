#include "tools/bench/http/http_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"

#define READ_SIZE 4096

struct http_tls {
    SSL *ssl;
    BIO *received, *to_send; /* owned by ssl */
};

/* One for the process, because loading the trusted certificates is slow. */
static SSL_CTX *context(void)
{
    static SSL_CTX *shared;
    if (shared == NULL) {
        shared = SSL_CTX_new(TLS_client_method());
        CHECK(shared != NULL && SSL_CTX_set_default_verify_paths(shared) == 1);
        SSL_CTX_set_verify(shared, SSL_VERIFY_PEER, NULL);
        SSL_CTX_set_read_ahead(shared, 1);
        /* As a browser: with another first choice, a handshake may take a second round trip. */
        CHECK(SSL_CTX_set1_groups_list(shared, "X25519:P-256:P-384") == 1);
    }
    return shared;
}

static void take_output(struct http_tls *t, struct text *out)
{
    char piece[READ_SIZE];
    size_t size;
    while (BIO_read_ex(t->to_send, piece, sizeof piece, &size) == 1) {
        text_append(out, piece, size);
    }
}

static void explain_failure(const struct http_tls *t)
{
    static bool explained;
    if (explained) {
        return;
    }
    explained = true;
    long verdict = SSL_get_verify_result(t->ssl);
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    if (verdict != X509_V_OK) {
        fprintf(stderr,
                "the server's certificate is not accepted: %s (SSL_CERT_FILE names the authority "
                "to trust)\n",
                X509_verify_cert_error_string(verdict));
    } else {
        fprintf(stderr, "the TLS handshake failed: %s\n", reason != NULL ? reason : "closed");
    }
}

struct http_tls *http_tls_create(const char *host, struct text *out)
{
    struct http_tls *t = check_calloc(1, sizeof *t);
    t->ssl = SSL_new(context());
    t->received = BIO_new(BIO_s_mem());
    t->to_send = BIO_new(BIO_s_mem());
    CHECK(t->ssl != NULL && t->received != NULL && t->to_send != NULL);
    SSL_set_bio(t->ssl, t->received, t->to_send);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(t->ssl), host) != 1) {
        CHECK(SSL_set1_host(t->ssl, host) == 1);
        CHECK(SSL_ctrl(t->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                       (void *)(uintptr_t)host) == 1);
    }
    ERR_clear_error();
    CHECK(SSL_get_error(t->ssl, SSL_connect(t->ssl)) == SSL_ERROR_WANT_READ);
    take_output(t, out);
    return t;
}

void http_tls_destroy(struct http_tls *t)
{
    if (t != NULL) {
        SSL_free(t->ssl);
        free(t);
    }
}

enum http_tls_result http_tls_receive(struct http_tls *t, struct str received, struct text *plain,
                                      struct text *out)
{
    bool established = SSL_is_init_finished(t->ssl);
    size_t size;
    CHECK(BIO_write_ex(t->received, received.ptr, received.len, &size) == 1);
    char piece[READ_SIZE];
    int rc;
    while ((rc = SSL_read_ex(t->ssl, piece, sizeof piece, &size)) == 1) {
        text_append(plain, piece, size);
        if (!SSL_has_pending(t->ssl) && BIO_eof(t->received)) {
            break;
        }
    }
    int error = SSL_get_error(t->ssl, rc);
    /* After close_notify the socket reports the end. */
    if (error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ && error != SSL_ERROR_ZERO_RETURN) {
        if (!established) {
            explain_failure(t);
        }
        ERR_clear_error();
        return HTTP_TLS_FAILED;
    }
    if (!established) {
        take_output(t, out);
    }
    return SSL_is_init_finished(t->ssl) ? HTTP_TLS_ESTABLISHED : HTTP_TLS_HANDSHAKING;
}

bool http_tls_send(struct http_tls *t, struct str plain, struct text *out)
{
    size_t size;
    if (SSL_write_ex(t->ssl, plain.ptr, plain.len, &size) != 1) {
        ERR_clear_error();
        return false;
    }
    take_output(t, out);
    return true;
}
