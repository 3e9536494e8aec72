/* Owns: reading and checking the two files. See certificate.h.
 *
 * Each file is read once into memory, so a file that is replaced meanwhile cannot be checked in one
 * version and used in another. */
#include "net/certificate.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"

/* One of the two files. */
struct source {
    const char *option, *path;
    struct certificate_info *info;
};

__attribute__((format(printf, 2, 3))) static bool refuse(const struct source *from,
                                                         const char *format, ...)
{
    char reason[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    snprintf(from->info->error, sizeof from->info->error, "%s %.400s: %s", from->option, from->path,
             reason);
    return false;
}

static const char *openssl_reason(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    return reason != NULL ? reason : "unknown error";
}

/* Returns the content of the file, which is erased when it is freed, or NULL. */
static BIO *read_file(const struct source *from)
{
    struct stat status;
    if (stat(from->path, &status) == 0 && !S_ISREG(status.st_mode)) {
        refuse(from, "this is not a regular file");
        return NULL;
    }
    size_t capacity = CERTIFICATE_FILE_SIZE_MAX + 1;
    char *text = OPENSSL_malloc(capacity);
    CHECK(text != NULL);
    BIO *content = NULL;
    ssize_t size = file_read(from->path, text, capacity);
    if (size < 0 && errno == EFBIG) {
        refuse(from, "the file is larger than %d bytes", CERTIFICATE_FILE_SIZE_MAX);
    } else if (size < 0) {
        refuse(from, "%s", strerror(errno));
    } else if (size == 0) {
        refuse(from, "the file is empty");
    } else {
        content = BIO_new(BIO_s_secmem());
        CHECK(content != NULL && BIO_write(content, text, (int)size) == size);
        BIO_set_mem_eof_return(content, 0);
    }
    OPENSSL_clear_free(text, capacity);
    return content;
}

/* Keeps OpenSSL from prompting on the terminal, and records that it wanted to. */
/* NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL defines the signature. */
static int refuse_passphrase_cb(char *buffer, int size, int writing, void *asked)
{
    (void)buffer;
    (void)size;
    (void)writing;
    *(bool *)asked = true;
    return -1;
}

/* ---- the certificate ---- */

static int64_t time_ms(const ASN1_TIME *time)
{
    struct tm parts;
    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) * 1000 : 0;
}

static void copy_name(X509 *leaf, struct certificate_info *info)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(leaf, NID_subject_alt_name, NULL, NULL);
    info->name[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && info->name[0] == '\0'; i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_DNS) {
            snprintf(info->name, sizeof info->name, "%.*s", ASN1_STRING_length(name->d.dNSName),
                     (const char *)ASN1_STRING_get0_data(name->d.dNSName));
        }
    }
    GENERAL_NAMES_free(names);
    if (info->name[0] == '\0') {
        (void)X509_NAME_get_text_by_NID(X509_get_subject_name(leaf), NID_commonName, info->name,
                                        sizeof info->name);
    }
    for (char *at = info->name; *at != '\0'; at++) {
        *at = isgraph((unsigned char)*at) ? *at : '_';
    }
}

static bool check_leaf(const struct source *from, X509 *leaf, int64_t wall_ms, bool accepts_expired)
{
    char when[CLOCK_RFC3339_SIZE];
    int64_t begins_ms = time_ms(X509_get0_notBefore(leaf));
    from->info->begins_ms = begins_ms;
    from->info->expires_ms = time_ms(X509_get0_notAfter(leaf));
    copy_name(leaf, from->info);
    if (from->info->expires_ms <= wall_ms && !accepts_expired) {
        clock_format_rfc3339(from->info->expires_ms, when);
        return refuse(from, "the certificate for %s expired at %s; renew it", from->info->name,
                      when);
    }
    if (begins_ms > wall_ms) {
        clock_format_rfc3339(begins_ms, when);
        return refuse(from, "the certificate for %s is not valid before %s; check the clock",
                      from->info->name, when);
    }
    if (X509_check_purpose(leaf, X509_PURPOSE_SSL_SERVER, 0) != 1) {
        return refuse(from,
                      "the first certificate, for %s, is not for a TLS server; the server's own "
                      "certificate must come first",
                      from->info->name);
    }
    return true;
}

static bool use_intermediates(const struct source *from, BIO *content, SSL_CTX *context)
{
    X509 *issuer;
    bool asked = false;
    while ((issuer = PEM_read_bio_X509(content, NULL, refuse_passphrase_cb, &asked)) != NULL) {
        if (SSL_CTX_add0_chain_cert(context, issuer) != 1) {
            X509_free(issuer);
            return refuse(from, "an intermediate certificate cannot be used: %s", openssl_reason());
        }
    }
    return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE ||
           refuse(from, "an intermediate certificate is damaged or incomplete");
}

static bool use_chain(const struct source *from, SSL_CTX *context, int64_t wall_ms,
                      bool accepts_expired)
{
    BIO *content = read_file(from);
    if (content == NULL) {
        return false;
    }
    bool asked = false, good = false;
    X509 *leaf = PEM_read_bio_X509(content, NULL, refuse_passphrase_cb, &asked);
    if (leaf == NULL) {
        refuse(from, "the file has no complete certificate in PEM format, which begins with "
                     "-----BEGIN CERTIFICATE-----");
    } else if (check_leaf(from, leaf, wall_ms, accepts_expired)) {
        good = SSL_CTX_use_certificate(context, leaf) == 1
                   ? use_intermediates(from, content, context)
                   : refuse(from,
                            "the certificate cannot be used: %s; use an ECDSA key, or an RSA key "
                            "of at least 2048 bits",
                            openssl_reason());
    }
    X509_free(leaf);
    BIO_free(content);
    return good;
}

/* ---- the key ---- */

static bool use_key(const struct source *from, SSL_CTX *context, const char *chain_path)
{
    BIO *content = read_file(from);
    if (content == NULL) {
        return false;
    }
    bool asked = false, good = false;
    EVP_PKEY *key = PEM_read_bio_PrivateKey(content, NULL, refuse_passphrase_cb, &asked);
    if (key == NULL && asked) {
        refuse(from, "the key is encrypted with a passphrase; decrypt it with `openssl pkey`");
    } else if (key == NULL) {
        refuse(from, "the file has no complete private key in PEM format, which begins with "
                     "-----BEGIN PRIVATE KEY-----");
    } else if (X509_check_private_key(SSL_CTX_get0_certificate(context), key) != 1) {
        refuse(from, "the key does not belong to the first certificate in %.300s", chain_path);
    } else {
        good = SSL_CTX_use_PrivateKey(context, key) == 1 ||
               refuse(from, "the key cannot be used: %s", openssl_reason());
    }
    EVP_PKEY_free(key);
    BIO_free(content);
    return good;
}

bool certificate_load(SSL_CTX *context, const char *chain_path, const char *key_path,
                      int64_t wall_ms, bool accepts_expired, struct certificate_info *info)
{
    const struct source chain = {"tls-cert-file", chain_path, info};
    const struct source key = {"tls-key-file", key_path, info};
    ERR_clear_error();
    bool good =
        use_chain(&chain, context, wall_ms, accepts_expired) && use_key(&key, context, chain_path);
    ERR_clear_error();
    return good;
}
