/* The gateway's certificate: self-signed, or from files. docs/operations/gateways.md
 *
 * setup renews its own self-signed certificate by itself. It replaces any other only on request. */
#include "net/certificate.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "tools/ctl/setup/setup.h"

#define DAY_S            86400L
#define SELF_SIGNED_DAYS 820                 /* Apple's clients accept at most 825 */
#define RENEWAL_MS       (14 * DAY_S * 1000) /* before it expires, when the gateway begins to warn */

/* ---- a self-signed certificate ---- */

static void add_extension(X509 *certificate, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, certificate, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    CHECK(extension != NULL && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

static void append_name(struct text *names, const char *name)
{
    char bare[ADDRESS_HOST_SIZE];
    name += name[0] == '[' ? 1 : 0;
    CHECK(str_copy(bare, sizeof bare, (struct str){name, (uint32_t)strcspn(name, "]")}));
    text_appendf(names, "%s%s:%s", names->len > 0 ? "," : "",
                 address_is_numeric(bare) ? "IP" : "DNS", bare);
}

static void add_names(const struct setup *s, X509 *certificate)
{
    struct text names = TEXT_INIT;
    append_name(&names, s->domain);
    for (size_t i = 0; i < s->hosts_count; i++) {
        if (strcmp(s->hosts[i], s->domain) != 0) {
            append_name(&names, s->hosts[i]);
        }
    }
    append_name(&names, "localhost");
    append_name(&names, "127.0.0.1");
    add_extension(certificate, NID_subject_alt_name, text_cstring(&names));
    text_close(&names);
}

void certificate_generate(const struct setup *s, const char *common_name, long days,
                          struct text *pem)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    BIO *out = BIO_new(BIO_s_secmem());
    CHECK(key != NULL && certificate != NULL && out != NULL);
    uint64_t serial;
    randombytes_buf(&serial, sizeof serial);
    X509_NAME *name = X509_get_subject_name(certificate);
    /* It is valid from yesterday, for clients whose clocks are behind. */
    CHECK(X509_set_version(certificate, X509_VERSION_3) == 1 &&
          ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial >> 1 | 1) == 1 &&
          X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S) != NULL &&
          X509_gmtime_adj(X509_getm_notAfter(certificate), days * DAY_S) != NULL &&
          X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)common_name,
                                     -1, -1, 0) == 1 &&
          X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1);
    add_names(s, certificate);
    /* A client that trusts it must not trust the gateway for other names. */
    add_extension(certificate, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(certificate, NID_ext_key_usage, "serverAuth");
    add_extension(certificate, NID_subject_key_identifier, "hash");
    CHECK(X509_sign(certificate, key, EVP_sha256()) > 0 &&
          PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL) == 1 &&
          PEM_write_bio_X509(out, certificate) == 1);
    char *data;
    long size = BIO_get_mem_data(out, &data);
    text_append(pem, data, (size_t)size);
    BIO_free(out);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

const char *certificate_public_part(const char *pem)
{
    const char *public = strstr(pem, "-----BEGIN CERTIFICATE-----");
    return public != nullptr ? public : "";
}

/* ---- certificates from elsewhere ---- */

static bool has_domain(const struct setup *s, X509 *certificate)
{
    /* The address parser has turned localhost into this address. */
    bool is_local = strcmp(s->domain, "127.0.0.1") == 0;
    return X509_check_host(certificate, s->domain, 0, 0, NULL) == 1 ||
           (is_local && X509_check_host(certificate, "localhost", 0, 0, NULL) == 1) ||
           X509_check_ip_asc(certificate, s->domain, 0) == 1;
}

static bool check_files(const struct setup *s, const char *chain, const char *key, const char *cure)
{
    struct certificate_info info = {0};
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    CHECK(context != NULL);
    bool good = certificate_load(context, chain, key, clock_wall_ms(), false, &info);
    X509 *own = good ? SSL_CTX_get0_certificate(context) : NULL;
    if (!good) {
        ctl_say("the gateway cannot use the certificate: %s", info.error);
        ctl_hint("%s", cure);
    } else if (!has_domain(s, own)) {
        ctl_say("the certificate is for %s, not for %s", info.name, s->domain);
        ctl_hint("--domain with a name that the certificate covers, or another certificate");
        good = false;
    }
    SSL_CTX_free(context);
    return good;
}

bool certificate_check(const struct setup *s, const char *pem)
{
    char path[64];
    int fd = memfd_create("certificate", MFD_CLOEXEC);
    CHECK(fd >= 0 && dprintf(fd, "%s", pem) >= 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    bool good = check_files(
        s, path, path, "write new bundles with a valid certificate, on the host that wrote these");
    close(fd);
    return good;
}

static bool append_file(const char *path, struct text *pem)
{
    struct text content = TEXT_INIT, wrong = TEXT_INIT;
    bool good = ctl_read_file(path, CERTIFICATE_FILE_SIZE_MAX, &content, &wrong);
    const char *text = text_cstring(&content), *first = strstr(text, "-----BEGIN");
    if (good) { /* without a byte order mark, which is valid only at the start of a file */
        text_appendf(pem, "%s\n", first != NULL ? first : text);
    } else {
        ctl_say("cannot read %s: %s", path, text_cstring(&wrong));
    }
    text_close(&content);
    text_close(&wrong);
    return good;
}

static bool append_files(const char *chain, const char *key, struct text *pem)
{
    return (strcmp(key, chain) == 0 || append_file(key, pem)) && append_file(chain, pem);
}

bool certificate_provide(const struct setup *s, struct text *pem)
{
    if (s->certificate != CERTIFICATE_FILE) {
        certificate_generate(s, s->domain, SELF_SIGNED_DAYS, pem);
        return true;
    }
    return check_files(s, s->chain_file, s->key_file,
                       "--certificate with one of: CHAIN,KEY (two PEM files), one PEM file with "
                       "both, certbot, self-signed") &&
           append_files(s->chain_file, s->key_file, pem);
}

/* ---- the installed certificate ---- */

/* Its unusual lifetime tells it from one that the administrator has signed. */
static bool is_generated(X509 *certificate, const struct certificate_info *info)
{
    return X509_self_signed(certificate, 0) == 1 &&
           (info->expires_ms - info->begins_ms) / (DAY_S * 1000) == SELF_SIGNED_DAYS + 1;
}

struct certificate_state certificate_inspect_files(const struct setup *s, const char *chain,
                                                   const char *key)
{
    struct certificate_info info = {0};
    struct certificate_state state = {.origin = ORIGIN_OWN};
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    CHECK(context != NULL);
    if (certificate_load(context, chain, key, clock_wall_ms(), true, &info)) {
        X509 *certificate = SSL_CTX_get0_certificate(context);
        int64_t left_ms = info.expires_ms - clock_wall_ms();
        state = (struct certificate_state){
            .origin = is_generated(certificate, &info) ? ORIGIN_SELF_SIGNED : ORIGIN_OWN,
            .is_complete = true,
            .is_valid = left_ms > 0,
            .is_overdue = left_ms < RENEWAL_MS && left_ms < (info.expires_ms - info.begins_ms) / 5,
            .has_domain = has_domain(s, certificate),
            .begins_ms = info.begins_ms,
            .expires_ms = info.expires_ms};
    }
    SSL_CTX_free(context);
    return state;
}

struct certificate_state certificate_inspect(const struct setup *s)
{
    const struct setup_path path = files_path(s, SETUP_CERTIFICATE);
    struct certificate_state state = certificate_inspect_files(s, path.text, path.text);
    char line[sizeof SETUP_CERTBOT_MARK + 2];
    if (!files_exist(s, SETUP_CERTIFICATE)) {
        state.origin = ORIGIN_MISSING;
    } else if (file_read_line(path.text, line, sizeof line) == 0 &&
               strcmp(line, SETUP_CERTBOT_MARK) == 0) {
        state.origin = ORIGIN_CERTBOT;
    }
    return state;
}

/* The administrator may have given the gateway other files, or put it behind a proxy. */
static bool is_in_use(const struct setup *s)
{
    return s->progress < PROGRESS_CONFIGURED ||
           settings_names_file(s, "gateway.ini", "tls-cert-file", SETUP_CERTIFICATE);
}

static bool lacks_new_domain(const struct setup *s, const struct certificate_state *installed)
{
    return s->before != NULL && strcmp(s->domain, s->before->domain) != 0 && !installed->has_domain;
}

struct digest {
    char text[SETUP_DIGEST_SIZE];
};

/* White space does not count. */
static struct digest digest_pem(const char *pem)
{
    crypto_hash_sha256_state state;
    uint8_t hash[crypto_hash_sha256_BYTES];
    struct digest digest;
    crypto_hash_sha256_init(&state);
    for (const char *c = pem; *c != '\0'; c++) {
        if (!isspace((unsigned char)*c)) {
            crypto_hash_sha256_update(&state, (const uint8_t *)c, 1);
        }
    }
    crypto_hash_sha256_final(&state, hash);
    sodium_bin2hex(digest.text, sizeof digest.text, hash, sizeof hash);
    return digest;
}

static struct digest digest_files(const char *chain, const char *key)
{
    struct text pem = TEXT_INIT;
    (void)append_files(chain, key, &pem);
    const struct digest digest = digest_pem(text_cstring(&pem));
    text_close(&pem);
    return digest;
}

/* Both the files of the answer and tls.pem must exist. */
static bool are_files_installed(const struct setup *s)
{
    const struct setup_path path = files_path(s, SETUP_CERTIFICATE);
    return strcmp(digest_files(s->chain_file, s->key_file).text,
                  digest_files(path.text, path.text).text) == 0;
}

/* The record of an earlier release has no digest, so there the dates must show that the files are the newer ones. */
static bool have_files_changed(const struct setup *s, const struct certificate_state *source,
                               const struct certificate_state *installed)
{
    if (s->certificate_digest[0] != '\0') {
        return strcmp(digest_files(s->chain_file, s->key_file).text, s->certificate_digest) != 0;
    }
    return installed->has_domain &&
           (source->begins_ms > installed->begins_ms || source->expires_ms > installed->expires_ms);
}

/* The flag installs the files if they have changed since setup last installed them. A flag that a compose file only repeats
 * therefore does not undo a renewal that was written to tls.pem. */
static bool needs_files(const struct setup *s, const struct certificate_state *installed)
{
    const struct certificate_state source =
        certificate_inspect_files(s, s->chain_file, s->key_file);
    if (!source.is_valid || !source.has_domain) {
        return false;
    }
    if (installed->origin == ORIGIN_MISSING || lacks_new_domain(s, installed)) {
        return true;
    }
    return answers_is_given(s, "certificate") &&
           (!installed->is_valid ||
            (have_files_changed(s, &source, installed) && !are_files_installed(s)));
}

static bool needs_self_signed(const struct setup *s, const struct certificate_state *installed)
{
    bool is_given = answers_is_given(s, "certificate");
    if (installed->origin == ORIGIN_MISSING || installed->origin == ORIGIN_SELF_SIGNED) {
        return !installed->has_domain || installed->is_overdue;
    }
    if (s->certificate ==
        CERTIFICATE_CERTBOT) { /* the gateway must start to answer the challenge */
        return !installed->is_complete && (is_given || installed->origin == ORIGIN_CERTBOT);
    }
    return is_given && (!installed->is_valid || lacks_new_domain(s, installed));
}

static bool is_pending(const struct setup *s)
{
    if (s->progress < PROGRESS_CONFIGURED &&
        !(s->progress == PROGRESS_ANSWERED && files_exist(s, SETUP_CERTIFICATE))) {
        return false; /* it is written with the other files */
    }
    const struct certificate_state installed = certificate_inspect(s);
    bool is_changed = answers_is_changed(s, "certificate");
    /* New hosts get tls.pem even if this gateway does not use it, so the flag must be able to renew it. */
    bool is_needed = is_in_use(s) || (answers_is_given(s, "certificate") && !installed.is_valid &&
                                      installed.origin != ORIGIN_MISSING);
    if (s->certificate == CERTIFICATE_FILE) {
        return is_changed || (is_needed && needs_files(s, &installed));
    }
    if (is_changed && s->certificate == CERTIFICATE_SELF_SIGNED &&
        installed.origin != ORIGIN_SELF_SIGNED) {
        return true;
    }
    return is_needed && needs_self_signed(s, &installed);
}

bool certificate_is_replaced(const struct setup *s)
{
    return s->certificate == CERTIFICATE_FILE && is_pending(s);
}

/* The flag names files that will not be installed. */
static void warn_of_unused_files(const struct setup *s)
{
    const struct certificate_state source =
        certificate_inspect_files(s, s->chain_file, s->key_file);
    const struct setup_path path = files_path(s, SETUP_CERTIFICATE);
    if (!source.is_valid) {
        ctl_say("warning: %s has no valid certificate with its key, so the installed one stays",
                s->chain_file);
    } else if (!source.has_domain) {
        ctl_say("warning: the certificate in %s is not for %s, so the installed one stays",
                s->chain_file, s->domain);
    } else if (!are_files_installed(s)) {
        ctl_say(
            "warning: %s has another certificate than %s. It stays, because it may be a renewal",
            path.text, s->chain_file);
        ctl_hint("to install the files anyway, move %s away and repeat this command", path.text);
    }
}

/* Changed files win, because they may hold the replacement for a leaked key. */
static void warn_of_older_files(const struct setup *s, const struct certificate_state *installed)
{
    const struct certificate_state source =
        certificate_inspect_files(s, s->chain_file, s->key_file);
    if (installed->is_valid && installed->origin != ORIGIN_SELF_SIGNED &&
        (installed->begins_ms > source.begins_ms || installed->expires_ms > source.expires_ms)) {
        ctl_say("warning: the certificate in %s is older or expires earlier than the one in %s, "
                "which it replaces",
                s->chain_file, files_path(s, SETUP_CERTIFICATE).text);
    }
}

bool certificate_check_installed(const struct setup *s)
{
    const struct setup_path path = files_path(s, SETUP_CERTIFICATE);
    const struct certificate_state installed = certificate_inspect(s);
    if (answers_is_changed(s, "certificate") && !is_in_use(s)) {
        ctl_say("warning: the gateway does not use %s", path.text);
        ctl_hint("set tls-cert-file and tls-key-file in gateway.ini to that file, and restart the "
                 "gateway");
    }
    if (is_pending(s)) {
        struct text pem = TEXT_INIT;
        bool good = certificate_provide(s, &pem);
        text_close(&pem);
        if (good && s->certificate == CERTIFICATE_FILE) {
            warn_of_older_files(s, &installed);
        }
        return good;
    }
    if (!is_in_use(s) || certbot_is_pending(s)) {
        return true;
    }
    if (installed.origin != ORIGIN_MISSING && lacks_new_domain(s, &installed)) {
        ctl_say("the certificate in %s is not for %s", path.text, s->domain);
        ctl_hint("add --certificate with files for that domain, or --certificate self-signed");
        return false;
    }
    if (!installed.is_valid && s->progress >= PROGRESS_CONFIGURED) {
        ctl_say("warning: the certificate in %s is missing, damaged or expired", path.text);
        ctl_hint("run setup with --certificate and valid files, or with --certificate self-signed");
    } else if (installed.is_valid && !installed.has_domain) {
        ctl_say("warning: the certificate in %s is not for %s", path.text, s->domain);
        ctl_hint(
            "run setup with --domain and the name that buyers use, or with another --certificate");
    } else if (s->certificate == CERTIFICATE_FILE && answers_is_given(s, "certificate") &&
               installed.is_valid) {
        warn_of_unused_files(s);
    }
    return true;
}

/* Whether the clients' copy of a self-signed certificate is missing, or is that of an earlier one. */
static bool lacks_public_part(struct setup *s)
{
    if (s->certificate == CERTIFICATE_FILE || certificate_inspect(s).origin != ORIGIN_SELF_SIGNED) {
        return false;
    }
    const char *pem = files_content(s, SETUP_CERTIFICATE);
    const char *part = pem != NULL ? strstr(pem, "-----BEGIN CERTIFICATE-----") : NULL;
    const char *copy = files_exist(s, SETUP_SELF_SIGNED) ? files_content(s, SETUP_SELF_SIGNED) : "";
    return part != NULL && copy != NULL && strstr(copy, part) == NULL;
}

/* The administrator has written the same renewal to the files and to tls.pem. Unless the record says so, the files would
 * count as changed, and undo the next renewal. */
static bool is_record_outdated(const struct setup *s)
{
    return s->certificate == CERTIFICATE_FILE && answers_is_given(s, "certificate") &&
           s->certificate_digest[0] != '\0' && certificate_inspect(s).is_valid &&
           certificate_inspect_files(s, s->chain_file, s->key_file).is_valid &&
           are_files_installed(s) &&
           strcmp(digest_files(s->chain_file, s->key_file).text, s->certificate_digest) != 0;
}

void certificate_describe(struct setup *s, struct text *t)
{
    if (!is_pending(s) && is_record_outdated(s)) {
        text_appendf(t, "record that %s is installed already", s->chain_file);
    } else if (!is_pending(s)) {
        text_appendf(t, "%s", lacks_public_part(s) ? "restore " SETUP_SELF_SIGNED : "");
    } else if (s->certificate == CERTIFICATE_FILE) {
        text_appendf(t, "install the certificate %s", s->chain_file);
    } else {
        text_appendf(t, "install a new self-signed certificate for %s", s->domain);
    }
}

void certificate_note_installed(struct setup *s)
{
    const char *pem =
        s->certificate == CERTIFICATE_FILE ? files_content(s, SETUP_CERTIFICATE) : NULL;
    snprintf(s->certificate_digest, sizeof s->certificate_digest, "%s",
             pem != NULL ? digest_pem(pem).text : "");
}

/* The record keeps its previous answers until the correction is complete. */
static bool record_certificate(struct setup *s)
{
    certificate_note_installed(s);
    memcpy(s->before->certificate_digest, s->certificate_digest, sizeof s->certificate_digest);
    return state_write(s->before, s->progress);
}

bool certificate_install(struct setup *s)
{
    bool was_self_signed = certificate_inspect(s).origin == ORIGIN_SELF_SIGNED;
    bool installs = is_pending(s);
    if (installs && !files_generate_again(s, SETUP_CERTIFICATE)) {
        return false;
    }
    if ((installs || is_record_outdated(s)) && !record_certificate(s)) {
        return false;
    }
    if (was_self_signed && s->certificate == CERTIFICATE_FILE) {
        (void)unlink(files_path(s, SETUP_SELF_SIGNED).text);
    }
    return !lacks_public_part(s) || files_generate_again(s, SETUP_SELF_SIGNED);
}
